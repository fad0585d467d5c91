//! The measures of locks: how often two clients believed that they held the same one, and what became of late writes.

use super::faults::Changes;
use crate::fact::Fact;
use crate::fault::FaultKind;
use crate::observe::{FaultPhase, FaultStep};
use crate::outcome::{Outcome, Samples};
use crate::process::NodeId;
use crate::time::Time;
use crate::{VecMap, VecSet};

/// The locks of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Locks {
    /// By lock: the clients that believe that they hold it.
    holders: VecMap<u64, VecSet<NodeId>>,
    /// By lock: the newest fencing token of an accepted write.
    newest: VecMap<u64, u64>,
    /// By lock: a holder that has crashed or is paused, and since when.
    stopped: VecMap<u64, (NodeId, Time)>,
    takeovers: Vec<u64>,
    /// The pauses of holders that lasted until all faults healed, without a takeover.
    missed: Vec<u64>,
    double_holders: u64,
    late_writes: u64,
    refused_writes: u64,
}

impl Locks {
    pub(crate) fn note(&mut self, client: NodeId, at: Time, fact: &Fact) {
        match *fact {
            Fact::Enters { lock, .. } => {
                let holders = self.holders.entry(lock).or_default();
                holders.insert(client);
                self.double_holders += u64::from(holders.len() > 1);
                self.takeovers.extend(self.stopped.remove(&lock).map(|(_, since)| (at - since).0));
            }
            Fact::Leaves { lock, .. } => {
                if let Some(holders) = self.holders.get_mut(&lock) {
                    holders.remove(&client);
                }
            }
            Fact::Writes { lock, token } => {
                let newest = self.newest.entry(lock).or_default();
                self.late_writes += u64::from(token < *newest);
                *newest = token.max(*newest);
            }
            Fact::Rejects { .. } => self.refused_writes += 1,
            _ => {}
        }
    }

    pub(super) fn fault(&mut self, step: &FaultStep<'_>, changes: &Changes, healed: Time) {
        for (lock, holders) in &mut self.holders {
            if let Some(holder) = holders.iter().find(|holder| changes.stopped.contains(holder)) {
                self.stopped.entry(*lock).or_insert((*holder, step.at));
            }
            if step.phase == FaultPhase::Starts && step.kind.is_crash() {
                holders.retain(|holder| !step.hit.contains(holder));
            }
        }

        // A holder that continues after a pause needs no successor.
        if step.kind == FaultKind::Pause {
            self.stopped.retain(|lock, (holder, since)| {
                let continues =
                    changes.resumed.contains(holder) && self.holders[lock].contains(holder);
                if continues && step.at >= healed {
                    self.missed.push((step.at - *since).0);
                }
                !continues
            });
        }
    }

    /// Runs without locks do not have these measures.
    pub(crate) fn finish(self, end: Time, outcome: &mut Outcome) {
        if self.holders.is_empty() {
            return;
        }
        let numbers = [
            ("double-holders", self.double_holders),
            ("late-writes", self.late_writes),
            ("refused-writes", self.refused_writes),
        ];
        outcome.counts.extend(numbers.map(|(name, n)| (name.to_owned(), n)));
        outcome.samples.insert("takeover-time".to_owned(), Samples(self.takeovers));
        outcome.add_overdue_waits("takeover-time", &self.missed);
        for (_, since) in self.stopped.values() {
            outcome.add_open_wait("takeover-time", end - *since);
        }
    }
}
