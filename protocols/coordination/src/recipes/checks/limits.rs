//! How many clients work at a time: `mutual-exclusion` between readers and writers, and `within-limit`.

use super::{Check, Note, Observation, Report, Run};
use crate::recipes::load::Recipe;
use sim_core::words::join;
use sim_core::{Fact, NodeId, VecSet};

#[derive(Default)]
pub struct Limits {
    writers: VecSet<NodeId>,
    sharers: VecSet<NodeId>,
}

impl Limits {
    fn exclude(&self, report: &mut Report) {
        let both = self.writers.first().zip(self.sharers.first());
        let why = |(writer, reader)| {
            format!("{writer} held the lock to write while {reader} held it to read")
        };
        report.judge("mutual-exclusion", both.map(why));
    }
}

impl Check for Limits {
    fn see(&mut self, client: NodeId, seen: Observation<'_>, run: &mut Run, report: &mut Report) {
        match seen {
            Observation::Claim(Fact::Enters { .. }) => {
                self.writers.insert(client);
                self.exclude(report);
            }
            Observation::Claim(Fact::Leaves { .. }) => drop(self.writers.remove(&client)),
            Observation::Outside(true) => report.complete(true),
            Observation::Note(Note::Shares(_)) => {
                self.sharers.insert(client);
                report.peak("most-holders", self.sharers.len());
                report.highlight(
                    "shared holds",
                    client,
                    self.sharers.len() as u64,
                    |client, holders| format!("{client} gets shared access, as holder {holders}"),
                );
                if run.load.recipe != Recipe::Semaphore {
                    return self.exclude(report);
                }
                let permits = run.load.permits;
                let why = || {
                    let names: Vec<String> = self.sharers.iter().map(NodeId::to_string).collect();
                    format!(
                        "{} held the semaphore together, but its limit is {permits}",
                        join(&names)
                    )
                };
                report.judge("within-limit", (self.sharers.len() > permits as usize).then(why));
            }
            Observation::Note(Note::Releases) => report.complete(self.sharers.remove(&client)),

            _ => {}
        }
    }
}
