//! The check of the clients' copies. `true-copies`: a client acts on the changes that it has received. `progress`: it
//! receives all changes that were made before the faults had healed.

use super::service::{EtcdOp, EtcdReply, EtcdService};
use super::store::{Compare, Keys, StoreOp, StoreReply, StoreResult};
use crate::properties::faults::Faults;
use crate::properties::report::Report;
use crate::properties::{GAPLESS_WATCHES, PROGRESS, TRUE_COPIES};
use checkers::model::{ClientAct, ClientCheck, ClientsOf, TimedViolation};
use sim_core::{
    Answer, ClientCause, ClientEffect, Ending, Evidence, FaultStep, Highlight, NodeId, RequestId,
    Settings, Time, VecMap,
};

#[derive(Default)]
pub(crate) struct Copies {
    copies: VecMap<NodeId, Received>,
    /// The open requests that read all keys.
    reads: VecMap<RequestId, Keys>,
    healed: Time,
    /// The revision of the last change of a copied key that a transaction had returned by then.
    goal: u64,
    /// Whether clients always have another turn, in which they can read all keys again.
    is_endless: bool,
    /// The clients of other loads read keys, too, but keep no copies.
    is_off: bool,
    faults: Faults,
    report: Report,
}

struct Received {
    /// The keys that the client has read.
    keys: Keys,
    revision: u64,
    /// By key: the revision of its last change, or 0.
    changed: VecMap<String, u64>,
    is_compacted: bool,
}

impl Copies {
    /// Applies an answer to a client's watch to the expected copy. `reacts` is whether the client acted in this step.
    fn receive(&mut self, client: NodeId, reply: &StoreReply, reacts: bool) {
        let Some(copy) = self.copies.get_mut(&client) else { return };
        if copy.is_compacted {
            return;
        }

        match &reply.result {
            // Apply changes that continue the copy. A deleted key gets revision 0.
            StoreResult::Changes { after, changes }
                if (*after..reply.revision).contains(&copy.revision) =>
            {
                for change in changes {
                    let revision = if change.entry.is_some() { change.revision } else { 0 };
                    copy.changed.insert(change.key.clone(), revision);
                }
                copy.revision = reply.revision;
            }

            // Report a client that ignores a gap: the answer starts after the end of its copy, so one was lost.
            StoreResult::Changes { after, .. } if *after > copy.revision && !reacts => {
                let why = format!(
                    "{client} did not open its watch again, although it had missed an answer"
                );
                self.report.judge(GAPLESS_WATCHES, Some(why));
            }

            // Mark the copy as outdated if the store no longer has the changes that it lacks.
            &StoreResult::Compacted(gone) if gone > copy.revision => {
                copy.is_compacted = true;
                self.report.highlight("compacted watches", client, gone, |client, gone| {
                    format!("a compaction up to revision {gone} ends the watch of {client}")
                });
            }
            _ => {}
        }
    }

    fn call(&mut self, id: RequestId, op: &StoreOp) {
        let client = id.client;
        if let StoreOp::Range { keys, at: 0 } = op {
            self.reads.insert(id, keys.clone());
        } else if let (StoreOp::Txn { when, .. }, Some(copy)) = (op, self.copies.get(&client))
            && let (Some(Compare::Changed(key, used)), false) = (when.first(), copy.is_compacted)
        {
            let is_copied = match &copy.keys {
                Keys::One(copied) => key == copied,
                Keys::Prefix(prefix) => key.starts_with(prefix),
            };
            if !is_copied {
                let why =
                    format!("{client} relied on its copy of {key}, but had not read this key");
                return self.report.judge(TRUE_COPIES, Some(why));
            }

            let right = copy.changed.get(key).copied().unwrap_or(0);
            let why = || {
                format!(
                    "{client} had {key} of revision {used} in its copy, but had received revision {right}"
                )
            };
            self.report.judge(TRUE_COPIES, (*used != right).then(why));
        }
    }
}

impl ClientCheck<EtcdService> for Copies {
    fn start(&mut self, clients: &ClientsOf<EtcdService>, _: &Settings) {
        (self.healed, self.is_endless) = (clients.persists_from, clients.operations == 0);
        self.is_off = clients.load.recipe != super::load::Recipe::Copies;
    }
    /// Follows what a client receives, and judges the transactions that rely on its copy.
    fn observe(&mut self, act: &ClientAct<'_, EtcdService>) {
        if self.is_off {
            return;
        }
        self.report.advance(act.at, act.number);

        if let Some((_, id)) = act.answered
            && let ClientCause::Answer(Answer::Done(EtcdReply::Store(reply))) = act.cause
        {
            // Raise the revision that all copies must reach, for a change from before the faults had healed.
            if let StoreResult::Txn { entry: Some(entry), .. } = &reply.result
                && act.at < self.healed
            {
                self.goal = self.goal.max(entry.changed);
            }

            // Apply the answer to a watch to the expected copy of this client.
            let is_watch = id.number > crate::session::watch::FIRST_DIRECT;
            if is_watch {
                let reacts = !act.effects.is_empty();
                self.receive(act.client, reply, reacts);
            }
        }

        for effect in act.effects {
            match effect {
                ClientEffect::Invoke { id, op: EtcdOp::Store(op) } => self.call(*id, op),

                // A successful read of the current keys replaces the copy.
                ClientEffect::Return { id, ending } => {
                    let Some(keys) = self.reads.remove(id) else { continue };
                    let Ending::Ok(EtcdReply::Store(reply)) = ending else { continue };
                    let StoreResult::Found(found) = &reply.result else { continue };

                    let changed =
                        found.iter().map(|(key, entry)| (key.clone(), entry.changed)).collect();
                    self.copies.insert(
                        act.client,
                        Received { keys, revision: reply.revision, changed, is_compacted: false },
                    );
                }
                _ => {}
            }
        }
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.faults.observe(step);
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.report.found()
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        self.report.evidence(property)
    }
    fn highlights(&self) -> Vec<Highlight> {
        self.report.highlights()
    }
    fn unfinished(&self, _: Time) -> Vec<(&'static str, String)> {
        let late = self.copies.iter().find(|(client, copy)| {
            let is_hindered = self.faults.is_paused(**client) || self.faults.disturb_others();
            copy.revision < self.goal && (self.is_endless || !copy.is_compacted) && !is_hindered
        });
        let why = |(client, _)| {
            (PROGRESS.name, format!("the copy of {client} did not reach revision {}", self.goal))
        };
        Vec::from_iter(late.map(why))
    }
}
