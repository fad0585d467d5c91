//! How many clients work at a time: `within-limit` for a semaphore.

use super::{Check, Note, Observation, Report, Run};
use crate::properties::WITHIN_LIMIT;
use crate::recipes::load::Recipe;
use sim_core::words::join;
use sim_core::{NodeId, VecSet};

#[derive(Default)]
pub(crate) struct Limits {
    sharers: VecSet<NodeId>,
}

impl Limits {
    /// Judges that a semaphore has no more holders than permits.
    fn judge_permits(&self, permits: u32, report: &mut Report) {
        let why = || {
            let names: Vec<String> = self.sharers.iter().map(NodeId::to_string).collect();
            format!("{} held the semaphore together, but its limit is {permits}", join(&names))
        };
        report.judge(WITHIN_LIMIT, (self.sharers.len() > permits as usize).then(why));
    }
}

impl Check for Limits {
    /// Counts the clients with shared access, and compares this with the permits of a semaphore.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        match seen {
            Observation::Outside(true) => report.complete(true),

            // A client gets a permit, or the lock as a reader.
            Observation::Note(Note::Shares(_)) => {
                self.sharers.insert(client);
                let holders = self.sharers.len();
                report.peak("most-holders", holders);
                report.highlight("shared holds", client, holders as u64, |client, holders| {
                    format!("{client} gets shared access, as holder {holders}")
                });

                // A shared lock has no limit.
                if run.load.recipe == Recipe::Semaphore {
                    self.judge_permits(run.load.permits, report);
                }
            }

            Observation::Note(Note::Releases) => {
                let had_access = self.sharers.remove(&client);
                report.complete(had_access);
            }
            Observation::Crashed => _ = self.sharers.remove(&client),
            _ => {}
        }
    }
}
