//! The check of watches: `gapless-watches`.
//!
//! An answer to a watch covers a range of revisions. It must contain each change in this range that any client has
//! learned of, in the order of the revisions, and none twice. A client that opens a watch again must continue where it
//! stopped.

use super::service::{EtcdOp, EtcdReply, EtcdService};
use super::store::{Edit, Keys, StoreOp, StoreReply, StoreResult};
use crate::properties::GAPLESS_WATCHES;
use crate::properties::report::evidence;
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::{
    Answer, ClientCause, ClientEffect, Ending, Evidence, NodeId, RequestId, VecMap, VecSet,
};
use std::collections::BTreeMap;

/// A change of a key: its revision and the key.
type Place = (u64, String);

/// An answer to a watch.
#[derive(Clone, Debug)]
struct WatchAnswer {
    client: NodeId,
    keys: Keys,
    after: u64,
    until: u64,
    places: VecSet<Place>,
}

/// What clients have learned about the changes of the store.
#[derive(Clone, Debug, Default)]
pub(crate) struct Watches {
    calls: VecMap<RequestId, StoreOp>,
    opened: BTreeMap<RequestId, Keys>,
    changes: VecSet<Place>,
    /// By their last revision and their number.
    answers: VecMap<(u64, usize), WatchAnswer>,
    /// By client that copies keys: the revision up to which it has seen all changes.
    seen: VecMap<NodeId, u64>,
    pub(crate) found: Vec<TimedViolation>,
}

impl ClientCheck<EtcdService> for Watches {
    /// Judges the answers to a client's watches, and where it opens them again.
    fn observe(&mut self, act: &ClientAct<'_, EtcdService>) {
        let mut wrong = None;

        // Compare an answer to a watch with the changes that clients have learned of.
        if let (Some((_, id)), ClientCause::Answer(Answer::Done(EtcdReply::Store(reply)))) =
            (act.answered, act.cause)
            && let Some(keys) = self.opened.get(&id).cloned()
        {
            wrong = self.answer(act.client, keys, reply);
        }

        // The results of other operations reveal more changes, which earlier answers must contain.
        for effect in act.effects {
            let mistake = match effect {
                ClientEffect::Invoke { id, op: EtcdOp::Store(op) } => {
                    self.calls.insert(*id, op.clone());
                    None
                }
                ClientEffect::Return { id, ending } => self.end(*id, ending),
                ClientEffect::Ask { request, .. } => match &request.op {
                    EtcdOp::Store(StoreOp::Watch { keys, after, .. }) => {
                        self.opened.insert(request.id, keys.clone());
                        self.open(act.client, keys, *after)
                    }
                    _ => None,
                },
                _ => None,
            };
            wrong = wrong.or(mistake);
        }

        // Report only the first violation.
        if let Some(why) = wrong
            && self.found.is_empty()
        {
            let violation = GAPLESS_WATCHES.violation(why);
            self.found.push(TimedViolation { violation, at: act.at, step: act.number });
        }
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        evidence(GAPLESS_WATCHES, self.answers.len(), property)
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.found.clone()
    }
}

impl Watches {
    /// A client opens a watch. What a client of a lock has seen is not recorded: it asks for the lock again anyway.
    fn open(&self, client: NodeId, keys: &Keys, after: u64) -> Option<String> {
        let seen = *self.seen.get(&client)?;
        (matches!(keys, Keys::Prefix(_)) && after > seen).then(|| {
            format!("{client} watches the changes after revision {after}, but it has seen only those up to {seen}")
        })
    }

    /// An operation has ended.
    fn end(&mut self, id: RequestId, ending: &Ending<EtcdReply>) -> Option<String> {
        let op = self.calls.remove(&id)?;
        let Ending::Ok(EtcdReply::Store(StoreReply { revision, result })) = ending else {
            return None;
        };
        match (op, result) {
            (StoreOp::Txn { then, .. }, StoreResult::Txn { done: true, .. }) => {
                // A deletion of a missing key changes nothing.
                let puts = then.into_iter().filter_map(|edit| match edit {
                    Edit::Put { key, .. } => Some((*revision, key)),
                    Edit::Delete(_) => None,
                });
                puts.filter_map(|place| self.learn(place)).next()
            }
            (StoreOp::Range { keys: Keys::Prefix(_), at: 0 }, StoreResult::Found(_)) => {
                self.seen.insert(id.client, *revision);
                None
            }
            _ => None,
        }
    }

    /// A change is known. All answers whose range contains it must have reported it.
    fn learn(&mut self, place: Place) -> Option<String> {
        if !self.changes.insert(place.clone()) {
            return None;
        }
        self.answers.range((place.0, 0)..).find_map(|(_, answer)| answer.lacks(&place))
    }

    /// Judges an answer to a client's watch of these keys, and returns its first mistake.
    fn answer(&mut self, client: NodeId, keys: Keys, reply: &StoreReply) -> Option<String> {
        let StoreResult::Changes { after, changes } = &reply.result else { return None };
        let after = *after;
        let until = reply.revision;

        // Advance the revision that the client has seen, if the answer continues from there without a gap.
        if let Some(seen) = self.seen.get_mut(&client)
            && after <= *seen
        {
            *seen = until.max(*seen);
        }

        // Check that the changes are sorted, distinct and in range. A place is the revision and the key of a change.
        let places: VecSet<Place> =
            changes.iter().map(|change| (change.revision, change.key.clone())).collect();
        let is_sorted = changes.is_sorted_by_key(|change| change.revision);
        let is_distinct = places.len() == changes.len();
        let is_in_range =
            places.iter().all(|(revision, _)| *revision > after && *revision <= until);
        if !is_sorted || !is_distinct || !is_in_range {
            return Some(format!(
                "the watch of {client} reported changes twice, in the wrong order, or outside of the revisions from \
                 {} to {until}",
                after + 1
            ));
        }

        // Look for a known change that the answer lacks, and keep the answer for changes that become known later.
        let answer = WatchAnswer { client, keys, after, until, places: places.clone() };
        let mut known = self.changes.range((after + 1, String::new())..(until + 1, String::new()));
        let mut mistake = known.find_map(|place| answer.lacks(place));
        self.answers.insert((until, self.answers.len()), answer);

        // Learn the changes of this answer. This may show that an earlier answer lacks one of them.
        for place in places {
            mistake = mistake.or(self.learn(place));
        }
        mistake
    }
}

impl WatchAnswer {
    fn lacks(&self, place: &Place) -> Option<String> {
        let (revision, key) = place;
        let is_covered =
            *revision > self.after && *revision <= self.until && self.keys.contains(key);
        (is_covered && !self.places.contains(place)).then(|| {
            let WatchAnswer { client, after, until, .. } = self;
            format!(
                "{key} changed at revision {revision}, but the watch of {client} did not report this, although it \
                 reported all changes from revision {} to {until}",
                after + 1
            )
        })
    }
}
