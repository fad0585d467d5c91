//! Eventual consistency. A read may be stale, but shows only updates that were made. The *final reads*, after the
//! updates have ended, show all of them.

pub(crate) mod counter;
pub(crate) mod queue;
pub(crate) mod set;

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
    /// Finds the end of the updates, the finished reads, and the final ones among them.
    fn of(history: &History, indices: &[usize]) -> Phases {
        let all = &history.operations;
        let quiet = Self::end_of_updates(history, indices);
        let mut reads =
            Vec::from_iter(indices.iter().copied().filter(|at| all[*at].verb == Verb::Read));
        let mut finals = Self::final_reads(history, indices, &reads, quiet);

        // Drop the failed reads only now, so that earlier reads do not take the place of failed final ones.
        finals.retain(|at| all[*at].is_ok());
        reads.retain(|at| all[*at].is_ok());
        Phases { reads, quiet, finals }
    }

    /// Returns the position and the time at which the last update ended. One without an end counts with its call.
    fn end_of_updates(history: &History, indices: &[usize]) -> (u32, i64) {
        let all = &history.operations;
        let ended = |operation: &Operation| {
            let [call_time, end_time] = operation.times;
            if operation.end == NEVER {
                (operation.call, call_time)
            } else {
                (operation.end, end_time)
            }
        };
        let updates =
            indices.iter().map(|at| &all[*at]).filter(|operation| operation.verb != Verb::Read);
        let start = indices.first().map_or(0, |at| all[*at].times[0]);
        updates.map(ended).max().unwrap_or((0, start))
    }

    /// Selects the final reads: the marked ones. Without marks, a read is final if it is the last operation of its
    /// client, and starts in the second half of the time between the last update and the last read.
    fn final_reads(
        history: &History,
        indices: &[usize],
        reads: &[usize],
        (quiet_index, quiet_time): (u32, i64),
    ) -> Vec<usize> {
        let all = &history.operations;
        let mut finals =
            Vec::from_iter(reads.iter().copied().filter(|at| all[*at].call > quiet_index));
        if finals.iter().any(|at| all[*at].is_final) {
            finals.retain(|at| all[*at].is_final);
        } else if let Some(&last) = finals.last() {
            let middle = quiet_time.midpoint(all[last].times[0]);
            let last_of_client: FxHashMap<u32, usize> =
                indices.iter().map(|at| (all[*at].client, *at)).collect();
            let ends_client = |at: usize| last_of_client[&all[at].client] == at;
            let is_late = |at: usize| !history.has_times || all[at].times[0] >= middle;
            finals.retain(|at| *at == last || (ends_client(*at) && is_late(*at)));
        }
        finals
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
        "no final read finished after the last update, so a missing update may be lost or only late. End the test \
         with a quiet period, followed by a read on each node",
    )
}
