//! The learner: it counts votes, keeps decisions, answers the clients that wait for them, and asks other nodes for
//! decisions that it missed.

use super::{Key, Timer, Value};
use checkers::model::decisions::{DecisionOp, DecisionReply, Decisions};
use serde::Serialize;
use sim_core::{
    Context, Fact, NodeId, NodeSet, Process, Request, RequestId, SpanRange, VecMap, VecSet,
};
use smallvec::SmallVec;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of ballots that a node runs at once to learn the outcome of old votes.
const AT_ONCE: usize = 8;

/// What a node knows of decisions. `R` is the type of ballot numbers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Learner<R> {
    decided: BTreeMap<Key, Value>,
    /// Undecided keys below the highest decided one, as far as this node knows.
    missing: VecSet<Key>,
    /// The last of these keys for which it has asked.
    asked: Key,
    /// The highest decided key at the time when it last asked for the lowest gap.
    round_end: Key,
    tallies: VecMap<Key, SmallVec<[Tally<R>; 1]>>,
    askers: VecMap<Key, SmallVec<[Asker; 1]>>,
    /// Keys for which this node has voted but does not know the decision.
    open: VecSet<Key>,
    /// Keys that were already open at the previous check.
    overdue: VecSet<Key>,
}

/// The voters for a value in one ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Tally<R> {
    /// The ballot.
    pub ballot: R,
    /// The value.
    pub value: Value,
    /// The voters.
    pub voters: NodeSet,
}

/// A client that waits for a decision.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Asker {
    id: RequestId,
    is_read: bool,
    /// Whether a ballot has started since the client asked. Its answers report every value that was chosen before.
    is_covered: bool,
}

impl<R> Default for Learner<R> {
    fn default() -> Self {
        Learner {
            decided: BTreeMap::new(),
            missing: VecSet::new(),
            asked: 0,
            round_end: 0,
            tallies: VecMap::new(),
            askers: VecMap::new(),
            open: VecSet::new(),
            overdue: VecSet::new(),
        }
    }
}

impl<R: Copy + Ord> Learner<R> {
    /// The decision for a key, if the node knows it.
    pub fn decided(&self, key: Key) -> Option<Value> {
        self.decided.get(&key).copied()
    }

    /// All decisions that the node knows.
    pub fn decisions(&self) -> &BTreeMap<Key, Value> {
        &self.decided
    }

    /// The highest key with a known decision; 0 if there is none.
    pub fn highest(&self) -> Key {
        self.decided.last_key_value().map_or(0, |(key, _)| *key)
    }

    /// Stores a decision. Returns false if it was already known.
    pub fn decide(&mut self, key: Key, value: Value) -> bool {
        if self.decided.contains_key(&key) {
            return false;
        }
        self.missing.extend(self.highest() + 1..key);
        self.missing.remove(&key);
        self.decided.insert(key, value);
        self.tallies.remove(&key);
        self.open.remove(&key);
        true
    }

    /// Stores a decision in memory and, as this record, on disk. Then reports it to observers and to the clients that
    /// wait for it. Returns false if it was already known.
    pub(crate) fn learn<P: Process<Service = Decisions>>(
        &mut self,
        (key, value): (Key, Value),
        record: P::Record,
        ctx: &mut Context<P>,
    ) -> bool {
        if !self.decide(key, value) {
            return false;
        }
        ctx.append(record);
        ctx.claim(Fact::Decides { slot: key.into(), epoch: 0, value, state: 0 });
        for id in self.take_askers(key) {
            ctx.reply(id, DecisionReply::Decided(value));
        }
        true
    }

    /// All decisions as facts for observers, after the journal has been read.
    pub fn recovered(&self) -> impl Iterator<Item = Fact> {
        let decided = self.decided.iter().map(|(key, value)| (u64::from(*key), *value));
        decided.map(|(slot, value)| Fact::Decides { slot, epoch: 0, value, state: 0 })
    }

    /// Records that this node has voted.
    pub fn note_vote(&mut self, key: Key) {
        if !self.decided.contains_key(&key) {
            self.open.insert(key);
        }
    }

    /// Some of the keys that were already open at the previous check. A learner finds out what became of such a key
    /// by running a ballot for it ("Paxos Made Simple", section 2.3).
    pub fn overdue(&mut self, is_pursued: impl Fn(&Key) -> bool) -> Vec<Key> {
        let both = self.open.iter().filter(|key| self.overdue.contains(key));
        let overdue = both.filter(|key| !is_pursued(key)).take(AT_ONCE).copied().collect();
        self.overdue.clone_from(&self.open);
        overdue
    }

    /// At most `max` of the missing keys. Each call continues after the last one, because some keys may never be
    /// decided. New gaps wait for the next round. Otherwise the node might never ask again for an old one.
    pub fn missing(&mut self, max: usize) -> Arc<[Key]> {
        if self.missing.len() <= max {
            return self.missing.iter().copied().collect();
        }

        // Continue this round after the last key that was asked for. If too few keys are left, start the next round.
        let after = self.missing.range(self.asked.saturating_add(1)..).copied();
        let mut keys = Vec::from_iter(after.take_while(|key| *key <= self.round_end).take(max));
        if keys.len() < max {
            self.round_end = self.highest();
            let others = self.missing.iter().filter(|key| !keys.contains(key));
            keys.extend(Vec::from_iter(others.take(max - keys.len()).copied()));
        }
        self.asked = keys.last().copied().unwrap_or(0);
        keys.into()
    }

    /// At most `max` of the decisions that another node needs.
    pub fn those(&self, beyond: Key, missing: &[Key], max: usize) -> Arc<[(Key, Value)]> {
        let gaps = missing.iter().filter_map(|key| Some((*key, self.decided(*key)?)));
        let later = self.decided.range(beyond.saturating_add(1)..);
        gaps.chain(later.map(|(key, value)| (*key, *value))).take(max).collect()
    }

    /// Counts a vote. Returns all voters for this value so far.
    pub fn count(&mut self, key: Key, ballot: R, value: Value, voter: NodeId) -> &NodeSet {
        let tallies = self.tallies.entry(key).or_default();
        let is_same = |tally: &Tally<R>| (tally.ballot, tally.value) == (ballot, value);
        let index = tallies.iter().position(is_same).unwrap_or_else(|| {
            tallies.push(Tally { ballot, value, voters: NodeSet::default() });
            tallies.len() - 1
        });
        tallies[index].voters.insert(voter);
        &tallies[index].voters
    }

    /// The votes for a key without a known decision.
    pub fn tallies(&self, key: Key) -> &[Tally<R>] {
        self.tallies.get(&key).map_or(&[], SmallVec::as_slice)
    }

    /// Adds a client that waits for a decision. It may ask several times.
    pub fn wait(&mut self, request: &Request<Decisions>) {
        let askers = self.askers.entry(request.op.key()).or_default();
        if askers.iter().all(|asker| asker.id != request.id) {
            let is_read = matches!(request.op, DecisionOp::Read { .. });
            askers.push(Asker { id: request.id, is_read, is_covered: false });
        }
    }

    /// Whether a client waits for a decision.
    pub fn is_awaited(&self, key: Key) -> bool {
        self.askers.contains_key(&key)
    }

    /// Records the start of a ballot.
    pub fn cover(&mut self, key: Key) {
        for asker in self.askers.get_mut(&key).into_iter().flatten() {
            asker.is_covered = true;
        }
    }

    /// Answers the readers that waited for a ballot. It has found that nothing was chosen, because a majority has
    /// reported no votes. Readers that asked after its start wait for the next one. Returns whether a client still
    /// waits.
    pub(crate) fn report_nothing<P: Process<Service = Decisions>>(
        &mut self,
        key: Key,
        ctx: &mut Context<P>,
    ) -> bool {
        for id in self.take_covered_readers(key) {
            ctx.reply(id, DecisionReply::Undecided);
        }
        self.is_awaited(key)
    }

    /// Removes and returns the readers that can be answered after a ballot has found no vote.
    pub fn take_covered_readers(&mut self, key: Key) -> Vec<RequestId> {
        let Some(askers) = self.askers.get_mut(&key) else { return Vec::new() };
        let is_answered = |asker: &Asker| asker.is_read && asker.is_covered;
        let answered =
            askers.iter().filter(|asker| is_answered(asker)).map(|asker| asker.id).collect();
        askers.retain(|asker| !is_answered(asker));
        if askers.is_empty() {
            self.askers.remove(&key);
        }
        answered
    }

    /// Removes and returns all clients that wait for a decision, because it is now known.
    pub fn take_askers(&mut self, key: Key) -> impl Iterator<Item = RequestId> {
        self.askers.remove(&key).into_iter().flatten().map(|asker| asker.id)
    }
}

/// Sets the time of the next look for missing decisions.
pub(crate) fn look_again<P: Process<Timer = Timer>>(after: SpanRange, ctx: &mut Context<P>) {
    let after = after.draw(ctx.rng());
    ctx.set_timer(Timer::CatchUp, after);
}

/// Another node, drawn at random, that may know missing decisions; none in a cluster of one node.
pub(crate) fn another_node<P: Process>(ctx: &mut Context<P>) -> Option<NodeId> {
    let me = ctx.id().0;
    let others = ctx.nodes() - 1;
    if others == 0 {
        return None;
    }
    let drawn = ctx.rng().below(u64::from(others)) as u32;
    Some(NodeId(drawn + u32::from(drawn >= me)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_gaps_do_not_starve_an_old_one() {
        let mut learner = Learner::<u64>::default();
        let mut asked = 0;
        for key in (5..100).step_by(4) {
            learner.decide(key, 0);
            asked += usize::from(learner.missing(2).contains(&1));
        }
        assert!(asked >= 3, "{asked}");
    }

    #[test]
    fn a_learner_knows_what_it_lacks() {
        let mut learner = Learner::<u64>::default();
        assert!(learner.decide(2, 20) && learner.decide(5, 50) && !learner.decide(5, 50));
        assert_eq!(*learner.missing(9), [1, 3, 4]);
        assert_eq!(*learner.missing(2), [1, 3]);
        assert_eq!(*learner.missing(2), [4, 1]);
        assert_eq!(*learner.missing(2), [3, 4], "no key is skipped forever");
        let mut other = Learner::<u64>::default();
        (1..=7).for_each(|key| assert!(other.decide(key, u64::from(key) * 10)));
        let found = other.those(5, &[1, 3, 4], 4);
        assert_eq!(*found, [(1, 10), (3, 30), (4, 40), (6, 60)]);
        assert_eq!(*learner.those(5, &[1], 4), []);
    }

    #[test]
    fn votes_are_counted_for_each_ballot_and_value_apart() {
        let mut learner = Learner::<u64>::default();
        assert_eq!(learner.count(1, 1, 7, NodeId(0)).len(), 1);
        assert_eq!(learner.count(1, 1, 7, NodeId(0)).len(), 1);
        assert_eq!(learner.count(1, 2, 7, NodeId(1)).len(), 1);
        assert_eq!(learner.count(1, 1, 8, NodeId(2)).len(), 1);
        assert_eq!(learner.count(1, 1, 7, NodeId(1)).len(), 2);
    }
}
