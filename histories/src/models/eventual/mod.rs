//! Eventual consistency. A read may be stale, but shows only updates that were made. The *final reads*, after the
//! updates have ended, show all of them.

pub mod counter;
pub mod queue;
pub mod set;

use super::{Finding, Task};
use crate::history::{History, NEVER, Operation, Verb};
use results::outcome::Verdict;
use rustc_hash::FxHashMap;

/// The operations on one key.
struct Phases {
    /// The finished reads, sorted by call.
    reads: Vec<usize>,
    /// The position and the time at which the last update ended.
    quiet: (u32, i64),
    finals: Vec<usize>,
}

impl Phases {
    /// The final reads are the marked ones. Without marks, a read is final if it is the last operation of its client,
    /// and starts in the second half of the time between the last update and the last read.
    fn of(history: &History, indices: &[usize]) -> Phases {
        let all = &history.operations;

        // Find the end of the last update.
        let ended = |operation: &Operation| {
            if operation.end == NEVER {
                (operation.call, operation.times[0])
            } else {
                (operation.end, operation.times[1])
            }
        };
        let updates =
            indices.iter().map(|at| &all[*at]).filter(|operation| operation.verb != Verb::Read);
        let start = indices.first().map_or(0, |at| all[*at].times[0]);
        let quiet = updates.map(ended).max().unwrap_or((0, start));

        let mut reads =
            Vec::from_iter(indices.iter().copied().filter(|at| all[*at].verb == Verb::Read));
        let mut finals = Vec::from_iter(reads.iter().copied().filter(|at| all[*at].call > quiet.0));
        if finals.iter().any(|at| all[*at].is_final) {
            finals.retain(|at| all[*at].is_final);
        } else if let Some(last) = finals.last() {
            let middle = quiet.1.midpoint(all[*last].times[0]);
            let lasts: FxHashMap<u32, usize> =
                indices.iter().map(|at| (all[*at].client, *at)).collect();
            let last = *last;
            let is_late = |at: usize| !history.has_times || all[at].times[0] >= middle;
            finals.retain(|at| *at == last || (lasts[&all[*at].client] == *at && is_late(*at)));
        }

        // If the final reads have failed, the earlier ones must not take their place.
        finals.retain(|at| all[*at].is_ok());
        reads.retain(|at| all[*at].is_ok());
        Phases { reads, quiet, finals }
    }
}

/// The worst finding on any key.
fn worst(task: &Task<'_>, judge: &mut dyn FnMut(&[usize]) -> Finding) -> Finding {
    let mut worst = Finding::default();
    for indices in task.history.by_key_with(|operation| operation.verb == Verb::Read) {
        let found =
            if task.spend(indices.len()) { judge(&indices) } else { Finding::undecided("") };
        if found.verdict > worst.verdict {
            worst = found;
        }
        if task.is_stopped() && worst.verdict != Verdict::Broken {
            return Finding::undecided("");
        }
    }
    worst
}

fn without_final_read() -> Finding {
    Finding::undecided(
        "no final read has finished after the last update, so an update that is missing may be lost or only late. \
         End the test with a pause, and then with a read on each node",
    )
}
