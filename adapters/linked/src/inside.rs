//! Runs the code of a node with virtual clocks and seeded random numbers.

#![allow(clippy::disallowed_methods)] // the environment can turn the shims off

use crate::thread::{Step, is_tracing};
use shims::{Escape, Virtual};
use sim_core::{NodeId, Time};
use std::cell::RefCell;
use std::io::Write;
use std::sync::LazyLock;
use std::time::Duration;

/// The monotonic clock at the start of a run. Code may subtract from an `Instant`.
const UPTIME: Duration = Duration::from_secs(1_000_000);
/// The wall clock at the start of a run: the beginning of 2025.
const EPOCH: Duration = Duration::from_secs(1_735_689_600);

/// Whether the standard clocks and random numbers are simulated. Warns once if not.
#[inline]
pub fn has_shims() -> bool {
    static HAS_SHIMS: LazyLock<bool> = LazyLock::new(|| {
        let why = match std::env::var("SPLITBRAIN_SHIMS") {
            Ok(value) if value == "off" => "SPLITBRAIN_SHIMS is off",
            _ if shims::are_linked() => return true,
            _ => "the shims need Linux with glibc",
        };
        let _ = writeln!(
            std::io::stderr(),
            "warning: `HashMap`, `rand` and `std::time` are not simulated, because {why}. Runs of code that uses \
             them may not be reproducible."
        );
        false
    });
    *HAS_SHIMS
}

/// What the C library answers when a node's two clocks show these times.
#[inline]
pub fn clocks((now, wall): (Time, Time), seed: u64) -> Virtual {
    let [now, wall] = [now.0, wall.0].map(Duration::from_nanos);
    Virtual { monotonic: UPTIME + now, wall: EPOCH + wall, seed }
}

/// Runs code of a node under the watchdog. Also returns its first attempt to leave the simulation.
#[inline]
pub fn inside<R>(node: NodeId, answers: Virtual, code: impl FnOnce() -> R) -> (R, Option<Escape>) {
    let _step = Step::of(node);
    if has_shims() { shims::inside(answers, code) } else { (code(), None) }
}

thread_local!(static PRINTED: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) });

pub(crate) fn print(bytes: &[u8]) {
    if is_tracing() {
        PRINTED.with_borrow_mut(|printed| printed.extend(bytes));
    }
}

/// The lines that nodes have written to standard output since the last call, if the run has a trace.
pub fn printed() -> Vec<String> {
    String::from_utf8_lossy(&PRINTED.take())
        .lines()
        .map(|line| line.replace(char::is_control, " "))
        .collect()
}
