//! The time and the memory that reading and judging a recorded history may take.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // these limits are real

use std::cell::Cell;
use std::fs;
use std::path::Path;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

/// The time between two measurements of the memory.
const INTERVAL: Duration = Duration::from_millis(2);

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub time: Duration,
    /// The resident memory of the whole process, in bytes.
    pub memory: u64,
}

impl Default for Limits {
    fn default() -> Limits {
        static GROUP: OnceLock<Option<u64>> = OnceLock::new();
        // The kernel ends a process at the limit of its group, so half of it is left for growth between two
        // measurements.
        let allowed = GROUP.get_or_init(group_limit).map_or(u64::MAX, |limit| limit / 2);
        Limits { time: Duration::from_secs(60), memory: allowed.min(4_000_000_000) }
    }
}

impl Limits {
    /// Starts the clock. The function returns which limit was reached, if any.
    pub fn start(self) -> impl Fn() -> Option<String> {
        let begun = Instant::now();
        let measured = Cell::new(Duration::ZERO);

        // If `ulimit` limits the address space, allow a third of what is left. A table that grows needs its old and its
        // new memory at once, which is three times its size.
        let space = address_space().and_then(|limit| {
            let used = memory_stats::memory_stats()?.virtual_mem as u64;
            Some((limit, used + limit.saturating_sub(used) / 3))
        });

        move || {
            let now = begun.elapsed();
            if now >= self.time {
                return Some(format!("the time limit of {:?} was reached (--max-time)", self.time));
            }

            // Measure the memory only at intervals.
            if now < measured.get() + INTERVAL {
                return None;
            }

            let used = memory_stats::memory_stats()?;
            if used.physical_mem as u64 > self.memory {
                return Some(format!(
                    "the memory limit of {} MB was reached (--max-memory)",
                    self.memory / 1_000_000
                ));
            }
            if let Some((limit, allowed)) = space
                && used.virtual_mem as u64 > allowed
            {
                return Some(format!(
                    "the memory limit of the process ({} MB, set by ulimit) leaves no room to \
                     continue",
                    limit / 1_000_000
                ));
            }

            measured.set(now);
            None
        }
    }
}

/// The limit of `ulimit -v` or `ulimit -d`, on Linux.
fn address_space() -> Option<u64> {
    static LIMIT: OnceLock<Option<u64>> = OnceLock::new();
    *LIMIT.get_or_init(|| {
        let limits = fs::read_to_string("/proc/self/limits").ok()?;
        let soft = |name| limits.split_once(name)?.1.split_whitespace().next()?.parse().ok();
        ["Max address space", "Max data size"].into_iter().filter_map(soft).min()
    })
}

/// The memory limit of the control groups of the process, as containers set it on Linux.
fn group_limit() -> Option<u64> {
    let groups = fs::read_to_string("/proc/self/cgroup").ok()?;
    let limit = |line: &str| {
        let (root, file) = match line.split(':').nth(1)? {
            "" => ("/sys/fs/cgroup", "memory.max"),
            "memory" => ("/sys/fs/cgroup/memory", "memory.limit_in_bytes"),
            _ => return None,
        };
        let group = Path::new(line.splitn(3, ':').nth(2)?.trim_start_matches('/'));
        let read = |group: &Path| {
            fs::read_to_string(Path::new(root).join(group).join(file)).ok()?.trim().parse().ok()
        };
        group.ancestors().filter_map(read).min()
    };
    groups.lines().filter_map(limit).min()
}
