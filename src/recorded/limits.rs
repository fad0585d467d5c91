//! The time and the memory that the search in a recorded history may take.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // these limits are real

use std::cell::Cell;
use std::time::{Duration, Instant};

/// The time between two measurements of the memory.
const INTERVAL: Duration = Duration::from_millis(5);

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub time: Duration,
    /// The resident memory of the whole process, in bytes.
    pub memory: u64,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits { time: Duration::from_secs(60), memory: 4_000_000_000 }
    }
}

impl Limits {
    /// Starts the clock. The function returns which limit was reached, if any.
    pub fn start(self) -> impl Fn() -> Option<String> {
        let (begun, measured) = (Instant::now(), Cell::new(Duration::ZERO));
        move || {
            let now = begun.elapsed();
            if now >= self.time {
                return Some(format!("the time limit of {:?} was reached (--max-time)", self.time));
            }
            if now >= measured.get() + INTERVAL {
                if memory_stats::memory_stats()?.physical_mem as u64 > self.memory {
                    let limit = self.memory / 1_000_000;
                    return Some(format!(
                        "the memory limit of {limit} MB was reached (--max-memory)"
                    ));
                }
                measured.set(now);
            }
            None
        }
    }
}
