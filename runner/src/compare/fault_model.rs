//! What a contender's promises say about faults and assumptions. A comparison shows the rows in which they differ.

use crate::run::Runner;
use sim_core::fault::FaultKind::{self, *};

/// The classes of fault, each with its kinds. Crashes, Byzantine nodes, drift and delay have rows with numbers instead.
const CLASSES: [(&str, &[FaultKind]); 6] = [
    ("tolerates partitions", &[Cut, OneWayCut]),
    ("tolerates lost messages", &[Loss, Corrupt]),
    ("tolerates duplicates", &[Duplicate]),
    ("tolerates pauses", &[Pause, SlowNode]),
    ("tolerates clock jumps", &[ClockJump]),
    ("tolerates lost disks", &[WipedCrash, LyingSync, BitRot]),
];

/// A protocol with this bound tolerates any drift.
const ANY_DRIFT: u32 = 1_000_000;

/// Returns the label and the cell of each row. There are none if the protocol promises nothing of its own.
pub(super) fn of(runner: &Runner<'_>) -> Vec<(&'static str, String)> {
    let protocol = runner.protocol();
    let options = runner.options();
    let promises = protocol.contract(options).promises();
    if runner.external().is_some() || promises.iter().all(|promise| promise.property == "no-panic")
    {
        return Vec::new();
    }

    // A fault is tolerated if all promises hold under it.
    let tolerated = protocol.contract(options).tolerated_faults();
    let mut rows = Vec::new();
    for (label, kinds) in CLASSES {
        let cell = match kinds.iter().filter(|kind| tolerated.contains(kind)).count() {
            0 => "no".to_owned(),
            some if some < kinds.len() => "partly".to_owned(),
            // Such a node counts against the limit for Byzantine nodes.
            _ if kinds.iter().all(|kind| protocol.info().is_byzantine(*kind)) => {
                "as Byzantine".to_owned()
            }
            _ => "yes".to_owned(),
        };
        rows.push((label, cell));
    }

    let drift = match protocol.contract(options).max_drift() {
        _ if !tolerated.contains(&ClockDrift) => "none".to_owned(),
        ANY_DRIFT.. => "any".to_owned(),
        ppm => format!("up to {}%", f64::from(ppm) / 10_000.0),
    };
    rows.push(("clock drift tolerated", drift));

    let delay = match protocol.contract(options).max_delay {
        Some((bound, _)) => bound.short(),
        None if tolerated.contains(&Delay) => "any".to_owned(),
        None => "not promised".to_owned(),
    };
    rows.push(("message delay tolerated", delay));
    rows
}
