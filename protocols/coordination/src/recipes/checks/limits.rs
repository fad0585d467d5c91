//! How many clients work at a time: `mutual-exclusion` between readers and writers, and `within-limit`.

use super::{Check, Note, Observation, Report};
use sim_core::words::join;
use sim_core::{Fact, NodeId, VecSet};

#[derive(Default)]
pub struct Limits {
    writers: VecSet<NodeId>,
    sharers: VecSet<NodeId>,
    /// The last window of a rate limit in which requests were admitted, and their number.
    admitted: (u64, u32),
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
    fn see(&mut self, client: NodeId, seen: Observation<'_>, report: &mut Report) {
        match seen {
            Observation::Claim(Fact::Enters { .. }) => {
                self.writers.insert(client);
                self.exclude(report);
            }
            Observation::Claim(Fact::Leaves { .. }) => drop(self.writers.remove(&client)),
            // `Locks` checks the order of the tokens, and that there is only one writer.
            Observation::Claim(Fact::Writes { .. }) => report.judge("fenced", None),
            Observation::Paid => report.complete(true),
            Observation::Note(&Note::Shares(permits)) => {
                self.sharers.insert(client);
                report.peak("most-holders", self.sharers.len());
                let Some(permits) = permits else { return self.exclude(report) };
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
            Observation::Note(&Note::Admits(limit, period)) => {
                let window = report.now.0 / period.0;
                let count = if self.admitted.0 == window { self.admitted.1 + 1 } else { 1 };
                self.admitted = (window, count);
                report.complete(true);
                report.count("throttled", false);
                let why = || {
                    format!(
                        "{client} sent request {count} in a window of {period}, but the limit is {limit}"
                    )
                };
                report.judge("within-limit", (count > limit).then(why));
            }
            Observation::Note(Note::Throttles) => report.count("throttled", true),
            _ => {}
        }
    }
}
