//! What a protocol promises, and under which faults.
//!
//! A *promise* is a property that the protocol guarantees under named faults.
//!
//! A violation under another fault is reported as "not promised", and counts only if the scenario requires the
//! property. A promise that no run exercised is not judged.

use sim_core::CompactSort;
use sim_core::fault::FaultKind;

/// A property that a protocol guarantees as long as only these kinds of fault occur.
///
/// If other faults occur, reports show a violation as "not promised". Many teaching scenarios show such
/// violations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Promise {
    /// The name of the property. It never changes.
    pub property: &'static str,
    /// The kinds of fault under which the property is promised.
    pub under: Vec<FaultKind>,
    /// What the protocol promises, and under which conditions, in one sentence.
    pub words: &'static str,
}

impl Promise {
    /// Several promises under the same kinds of fault: the name of each property, and what is promised.
    pub fn all_under(
        under: &[FaultKind],
        promises: impl IntoIterator<Item = (&'static str, &'static str)>,
    ) -> Vec<Promise> {
        let promise = |(property, words)| Promise { property, under: under.to_vec(), words };
        promises.into_iter().map(promise).collect()
    }
}

/// The fault model of crash-recovery protocols. Messages may be lost, delayed, duplicated, damaged and
/// reordered. Processes may crash, pause and be slow. Disks may be slow or full. Clocks may jump and drift. A
/// disk that loses synced data is not part of the model: no quorum could recover from it.
pub const CRASH_RECOVERY: &[FaultKind] = &[
    FaultKind::Crash,
    FaultKind::TornCrash,
    FaultKind::Restart,
    FaultKind::Pause,
    FaultKind::SlowNode,
    FaultKind::Cut,
    FaultKind::OneWayCut,
    FaultKind::Loss,
    FaultKind::Delay,
    FaultKind::Duplicate,
    FaultKind::Reorder,
    FaultKind::Corrupt,
    FaultKind::SlowDisk,
    FaultKind::FullDisk,
    FaultKind::ClockJump,
    FaultKind::ClockDrift,
];

/// The fault model of elections among nodes that answer within a known time (Garcia-Molina, "Elections in a
/// Distributed Computing System", 1982, section II). Nodes may crash and restart, and their disks may fail,
/// because they store nothing there. No message is lost, messages arrive in time, and nodes do not pause.
pub const SYNCHRONOUS: &[FaultKind] = &[
    FaultKind::Crash,
    FaultKind::TornCrash,
    FaultKind::WipedCrash,
    FaultKind::Restart,
    FaultKind::Duplicate,
    FaultKind::SlowDisk,
    FaultKind::FullDisk,
    FaultKind::LyingSync,
    FaultKind::BitRot,
    FaultKind::ClockJump,
];

/// Compares a protocol's `PROMISES.md` with the promises in its code, in the tests of the families.
#[doc(hidden)]
pub mod table {
    use super::*;

    /// The rows of the table: each property with the kinds of fault under which it is promised.
    fn rows(text: &str) -> Vec<(String, Vec<FaultKind>)> {
        let rows = text.lines().filter(|line| line.starts_with("| "));
        let cells = rows.skip(1).map(|row| row.split('|').map(str::trim).collect::<Vec<_>>());
        cells
            .map(|cells| {
                let kinds = cells[2].split(' ');
                let kinds = kinds.map(|name| FaultKind::named(name).expect("a kind of fault"));
                (cells[1].to_owned(), kinds.collect())
            })
            .collect()
    }

    /// Checks that the table and the code contain the same promises, each under the same faults.
    pub fn assert_says(text: &str, promised: &[Promise]) {
        let rows = rows(text);
        assert_eq!(rows.len(), promised.len());
        for promise in promised {
            let named = rows.iter().filter(|(property, _)| property == promise.property).count();
            assert_eq!(named, 1, "rows for {}", promise.property);
        }
        for (property, mut kinds) in rows {
            let promise = promised.iter().find(|promise| promise.property == property);
            let mut under = promise.expect("the code promises it").under.clone();
            kinds.compact_sort_by(Ord::cmp);
            under.compact_sort_by(Ord::cmp);
            assert_eq!(kinds, under, "{property}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crash_recovery_needs_honest_nodes_and_disks_that_keep_synced_data() {
        for kind in FaultKind::BASIC {
            let is_outside = kind.loses_synced_data() || kind.is_lie();
            assert_eq!(CRASH_RECOVERY.contains(&kind), !is_outside, "{kind}");
        }
    }
}
