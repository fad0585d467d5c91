//! The proposer: phases 1 and 2 ("Paxos Made Simple", section 2.2), and the back-off of competing proposers (2.4).

use super::bugs::Bug;
use super::config::BackOff;
use super::message::{Message, Timer, Vote};
use super::{Key, Paxos, Value};
use crate::single_decree::duel::{Duel, give_up};
use common::ballot::Ballot;
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, NodeSet};

/// The state of a proposer for one decision.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Proposal {
    /// Its ballots, and those of its competitors.
    pub(super) duel: Duel,
    pub(super) phase: Phase,
    /// The value that it proposes if acceptors report none: that of its first client.
    own: Option<Value>,
    promises: NodeSet,
    /// The highest reported vote.
    highest: Option<Vote>,
}

/// The phase of a ballot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// The proposer was overtaken, and waits before its next ballot.
    Waiting,
    /// It has asked for promises.
    Preparing,
    /// It has proposed this value.
    Proposing(Value),
}

impl Proposal {
    fn new(own: Option<Value>) -> Proposal {
        Proposal {
            duel: Duel::default(),
            phase: Phase::Waiting,
            own,
            promises: NodeSet::default(),
            highest: None,
        }
    }
}

impl Paxos {
    /// Works towards a decision. Without an own value, it only finds out whether a value may have been chosen.
    pub(super) fn pursue(&mut self, key: Key, own: Option<Value>, ctx: &mut Context<Self>) {
        if let Some(proposal) = self.proposals.get_mut(&key) {
            proposal.own = proposal.own.or(own);
            return;
        }
        self.proposals.insert(key, Proposal::new(own));
        self.run_ballot(key, ctx);
    }

    /// Phase 1a, with a number above all that this node has seen. Its own acceptor promises first. The number is
    /// therefore on disk before another node sees it, and is not used again after a crash.
    fn run_ballot(&mut self, key: Key, ctx: &mut Context<Self>) {
        let promised = self.acceptor(key).promised;
        let (id, bugs) = (self.id, self.bugs);
        let Some(proposal) = self.proposals.get_mut(&key) else { return };
        proposal.duel.ballot = bugs
            .number(promised, proposal.duel.ballot, id)
            .unwrap_or_else(|| proposal.duel.higher(promised, id));
        proposal.phase = Phase::Preparing;
        proposal.promises = NodeSet::default();
        proposal.highest = None;
        self.learner.cover(key);
        self.prepare(key, ctx);
    }

    fn prepare(&mut self, key: Key, ctx: &mut Context<Self>) {
        let Some(proposal) = self.proposals.get(&key) else { return };
        let ballot = proposal.duel.ballot;
        ctx.set_timer(Timer::Retry(key), self.config.retry);
        self.on_prepare(self.id, key, ballot, ctx);
        ctx.claim(Fact::Campaigns { epoch: ballot.epoch() });
        ctx.broadcast(Message::Prepare { key, ballot });
    }

    /// Handles a promise.
    pub(super) fn on_promise(
        &mut self,
        from: NodeId,
        key: Key,
        ballot: Ballot,
        vote: Option<Vote>,
        ctx: &mut Context<Self>,
    ) {
        let (quorum, bugs) = (self.quorum(), self.bugs);
        let Some(proposal) = self.proposals.get_mut(&key) else { return };
        if proposal.duel.ballot != ballot || proposal.phase != Phase::Preparing {
            return;
        }
        proposal.promises.insert(from);
        proposal.highest = match (proposal.highest, vote) {
            (Some(known), Some(vote)) if bugs.replaces(known, vote) => Some(vote),
            (known, vote) => known.or(vote),
        };
        if proposal.promises.len() >= quorum {
            self.choose(key, ctx);
        }
    }

    /// P2c: the value "is the value of the highest-numbered proposal among the responses, or is any
    /// value if the responses reported no proposals".
    fn choose(&mut self, key: Key, ctx: &mut Context<Self>) {
        let Some(proposal) = self.proposals.get_mut(&key) else { return };
        let reported = proposal.highest.map(|vote| vote.value);
        let value = match self.bugs.on(Bug::OwnValueDespitePromises) {
            true => proposal.own.or(reported),
            false => reported.or(proposal.own),
        };
        match value {
            None => self.find_nothing(key, ctx),
            Some(value) => {
                proposal.phase = Phase::Proposing(value);
                self.propose(key, value, ctx);
            }
        }
    }

    /// Phase 2a.
    fn propose(&mut self, key: Key, value: Value, ctx: &mut Context<Self>) {
        let Some(proposal) = self.proposals.get(&key) else { return };
        let ballot = proposal.duel.ballot;
        ctx.set_timer(Timer::Retry(key), self.config.retry);
        ctx.broadcast(Message::Accept { key, ballot, value });
        self.on_accept(self.id, key, ballot, value, ctx);
    }

    /// Ends a ballot in which a majority has reported no votes.
    fn find_nothing(&mut self, key: Key, ctx: &mut Context<Self>) {
        match self.learner.report_nothing(key, ctx) {
            true => self.run_ballot(key, ctx),
            false => give_up(&mut self.proposals, key, ctx),
        }
    }

    /// Handles the refusal of an acceptor.
    pub(super) fn on_nack(
        &mut self,
        from: NodeId,
        key: Key,
        ballot: Ballot,
        promised: Ballot,
        ctx: &mut Context<Self>,
    ) {
        if self.bugs.on(Bug::NackCountsAsPromise) {
            return self.on_promise(from, key, ballot, None, ctx);
        }
        if self.proposals.get(&key).is_some_and(|proposal| proposal.duel.ballot == ballot) {
            self.overtaken(key, promised, ctx);
        }
    }

    /// Ends a ballot when a higher one has started: "it is probably a good idea to abandon a proposal if some
    /// proposer has begun trying to issue a higher-numbered one" (section 2.3).
    pub(super) fn overtaken(&mut self, key: Key, by: Ballot, ctx: &mut Context<Self>) {
        let Some(proposal) = self.proposals.get_mut(&key) else { return };
        if !proposal.duel.sees_higher(by) || proposal.phase == Phase::Waiting {
            return;
        }
        if !self.learner.is_awaited(key) {
            return give_up(&mut self.proposals, key, ctx);
        }
        proposal.phase = Phase::Waiting;
        match self.config.back_off {
            BackOff::None => self.run_ballot(key, ctx),
            BackOff::Random => {
                let wait = proposal.duel.back_off(self.config.pause, ctx.rng());
                ctx.set_timer(Timer::Retry(key), wait);
            }
        }
    }

    /// Continues after a wait. A ballot that was not overtaken is repeated unchanged, because messages may have been
    /// lost.
    pub(super) fn on_retry(&mut self, key: Key, ctx: &mut Context<Self>) {
        match self.proposals.get(&key).map(|proposal| proposal.phase) {
            None => {}
            Some(Phase::Waiting) => self.run_ballot(key, ctx),
            Some(Phase::Preparing) => self.prepare(key, ctx),
            Some(Phase::Proposing(value)) => self.propose(key, value, ctx),
        }
    }
}
