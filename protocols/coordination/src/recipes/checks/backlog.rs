//! The work queue. `progress`: producers add items, and each item is processed and removed. `within-limit`: they add
//! none to a full queue. `first-come`: consumers claim the oldest free item.

use super::{Call, CallResult, Check, Note, Observation, Report, Run};
use crate::properties::{FIRST_COME, WITHIN_LIMIT};
use crate::recipes::coordinator::{Edit, Entry};
use crate::recipes::programs::queue::ITEM;
use sim_core::{NodeId, VecMap, VecSet};
use std::collections::BTreeSet;

pub(crate) const CAPACITY: usize = 16;

#[derive(Default)]
pub(crate) struct Backlog {
    processed: BTreeSet<String>,
    /// The items that were acknowledged before all faults had healed, and are not processed.
    waiting: VecSet<String>,
    /// By producer: the number of its acknowledged items.
    added: VecMap<NodeId, u64>,
}

fn items(keys: &[Entry]) -> impl Iterator<Item = &Entry> {
    keys.iter().filter(|entry| entry.key.starts_with(ITEM))
}

/// Judges the edits of a producer or a consumer by the keys that it has last read.
fn judge_edits(client: NodeId, edits: &[Edit], run: &Run, report: &mut Report) {
    let keys = run.last_read(client);
    match edits {
        // A producer adds an item.
        [Edit::Create(..), ..] => {
            let why = || format!("{client} added an item to a queue that already had {CAPACITY}");
            report.judge(WITHIN_LIMIT, (items(keys).count() >= CAPACITY).then(why));
        }

        // A consumer claims an item. It must be the oldest one without a claim.
        [.., Edit::Ephemeral(claim, _)] => {
            let mut claims = items(keys).map(|item| item.key.replace("item", "claim"));
            let oldest = claims.find(|claim| keys.iter().all(|entry| entry.key != *claim));
            let why = || format!("{client} created {claim}, which is not for the oldest free item");
            report.judge(FIRST_COME, (oldest.as_ref() != Some(claim)).then(why));
        }

        // A consumer removes an item. It must own the claim, and remove it, too.
        [Edit::Check(claim, _), .., Edit::Delete(item)] => {
            let owner = keys.iter().find(|entry| entry.key == *claim).map(|entry| entry.number(0));
            if owner != run.session(client) || !edits.contains(&Edit::Delete(claim.clone())) {
                let why =
                    format!("{client} did not remove {item} together with a claim of its own");
                report.judge(FIRST_COME, Some(why));
            }
        }
        _ => {}
    }
}

impl Backlog {
    /// Ends the turn of a producer whose item is in the queue. An item from before the faults healed must be processed.
    fn add(&mut self, producer: NodeId, run: &mut Run) {
        run.progress.end_turn(producer);
        let added = self.added.entry(producer).or_default();
        *added += 1;

        let name = format!("item {added} of {producer}");
        if !run.progress.has_healed() && !self.processed.contains(&name) {
            self.waiting.insert(name);
        }
    }
}

impl Check for Backlog {
    /// Follows each item from its producer until it is processed and removed.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        match seen {
            Observation::Call(Call::Edit(_, edits)) => judge_edits(client, edits, run, report),

            // Count an item that a producer has added. A conflict means that an earlier attempt has added it.
            Observation::Result(
                Call::Edit(_, edits),
                _,
                result @ (CallResult::Done | CallResult::Conflict),
            ) => {
                let adds_item = matches!(edits.first(), Some(Edit::Create(..)));
                if adds_item && run.session(client).is_some() {
                    self.add(client, run);
                }
                run.progress.attempt(client);

                // A consumer has completed its work when the item is removed.
                let removes_item =
                    matches!(edits.last(), Some(Edit::Delete(key)) if key.starts_with(ITEM));
                if removes_item && *result == CallResult::Done {
                    run.progress.complete(client);
                }
            }

            // An item may be processed again after its consumer has failed.
            Observation::Note(Note::Processes(name)) => {
                self.waiting.remove(name);
                let is_first = self.processed.insert(name.clone());
                if !is_first {
                    report.highlight("repeated items", client, 0, |client, _| {
                        format!(
                            "{client} processes an item that was processed before, but not removed"
                        )
                    });
                }
            }
            _ => {}
        }
    }

    fn missing(&self, Run { progress, .. }: &Run) -> Option<String> {
        // Consumers and producers alternate.
        progress.all().step_by(2).find(|consumer| progress.runs(*consumer))?;
        if let Some(item) = self.waiting.first() {
            return Some(format!("{item} was not processed"));
        }
        progress.all().skip(1).step_by(2).find(|producer| progress.owes(*producer))?;
        progress.any("move an item through the queue")
    }
}
