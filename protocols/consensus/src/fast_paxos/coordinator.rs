//! The coordinator: which value it proposes, and how it resolves a collision ("Fast Paxos", sections 2.2.2 and 3.1 to
//! 3.2).

use super::FastPaxos;
use super::bugs::Bug;
use super::config::First;
use super::message::{Message, Timer, Vote};
use super::round::Round;
use crate::single_decree::duel::Duel;
use crate::single_decree::node::{Node, Phase};
use crate::single_decree::rules::Number;
use crate::single_decree::synod::Synod;
use crate::single_decree::{Key, Value};
use common::ballot::Ballot;
use common::quorum::majority;
use sim_core::{Context, VecMap};
use std::sync::Arc;

/// What the coordinator may propose after the reports of a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Choice {
    /// Only this value, because it may have been chosen.
    Only(Value),
    /// Any value. An acceptor has voted for this one.
    Free(Value),
    /// Any value. No acceptor has voted.
    Nothing,
}

impl Synod<Round> for FastPaxos {
    const PREPARE: fn(Key, Ballot) -> Message = |key, ballot| Message::Prepare { key, ballot };
    const PROMISE: fn(Key, Ballot, Option<Vote>) -> Message =
        |key, ballot, vote| Message::Promise { key, ballot, vote };
    const NACK: fn(Key, Ballot, Round) -> Message =
        |key, ballot, promised| Message::Nack { key, ballot, promised };
    const LACKS: fn(Key, Arc<[Key]>) -> Message =
        |beyond, missing| Message::Lacks { beyond, missing };

    fn node(&mut self) -> &mut Node<Round> {
        &mut self.node
    }

    fn first_round(ballot: Ballot) -> Round {
        Round::fast(ballot)
    }

    fn next_ballot(&self, promised: Round, duel: Duel) -> Ballot {
        duel.higher(promised.ballot.max(self.first_ballot()), self.node.id)
    }

    fn election_quorum(&self) -> usize {
        majority(self.node.nodes as usize)
    }

    /// Phase 2a. If no votes were reported, every second ballot is fast again. The others are classic, because there
    /// may be a majority but no fast quorum.
    fn begin_phase_two(&mut self, key: Key, ctx: &mut Context<Self>) {
        let Some(proposal) = self.node.proposals.get(&key) else { return };
        let ballot = proposal.duel.ballot;
        let own = proposal.own;
        let votes: Vec<Vote> = proposal.promises.values().flatten().copied().collect();
        let choice = self.choice(proposal.promises.len(), &votes);
        if let Some(own) = own.filter(|_| self.bugs.on(Bug::OwnValueDespitePromises)) {
            return self.propose(key, ballot, own, ctx);
        }
        let is_fast_again = self.config.first == First::Fast && proposal.ballots % 2 == 1;
        let may_be_any = choice == Choice::Nothing || self.bugs.on(Bug::FastAnyWithoutPhase1);
        match (choice, own) {
            (_, Some(own)) if is_fast_again && may_be_any => self.open(key, ballot, own, ctx),
            (Choice::Only(value), _) => self.propose(key, ballot, value, ctx),
            (Choice::Free(_) | Choice::Nothing, Some(own)) => self.propose(key, ballot, own, ctx),
            (Choice::Free(value), None) => self.propose(key, ballot, value, ctx),
            (Choice::Nothing, None) => self.find_nothing(key, ctx),
        }
    }

    /// Phase 2a of a classic round. The node's own acceptor votes first, so that the round gets no second value after
    /// a crash.
    fn propose(&mut self, key: Key, ballot: Ballot, value: Value, ctx: &mut Context<Self>) {
        if let Some(proposal) = self.node.proposals.get_mut(&key)
            && proposal.duel.ballot == ballot
        {
            proposal.phase = Phase::Proposing(value);
            ctx.set_timer(Timer::Retry(key), self.config.retry);
        }
        self.on_accept(self.node.id, key, ballot, value, ctx);
        ctx.broadcast(Message::Accept { key, ballot, value });
    }
}

impl FastPaxos {
    /// Sends a client's value directly to the acceptors or, if the first round is classic, to its coordinator. If
    /// this does not lead to a decision, the node later runs a ballot.
    pub(super) fn offer(&mut self, key: Key, value: Value, ctx: &mut Context<Self>) {
        if self.node.start_proposal(key, Some(value)) {
            ctx.set_timer(Timer::Retry(key), self.config.retry);
            self.tell_value(key, value, ctx);
        }
    }

    fn tell_value(&mut self, key: Key, value: Value, ctx: &mut Context<Self>) {
        let coordinator = self.first_ballot().proposer;
        match self.config.first {
            First::Classic if coordinator == self.node.id => self.on_forwarded(key, value, ctx),
            First::Classic => ctx.send(coordinator, Message::Propose { key, value }),
            First::Fast => {
                ctx.broadcast(Message::Propose { key, value });
                self.on_offer(key, value, ctx);
            }
        }
    }

    /// Handles a value at the coordinator of a classic first round. There is no lower round to ask about. If its own
    /// acceptor has not voted yet, the round is still unused.
    pub(super) fn on_forwarded(&mut self, key: Key, value: Value, ctx: &mut Context<Self>) {
        let ballot = self.first_ballot();
        if self.node.acceptor(key).promised < Round::classic(ballot) {
            self.propose(key, ballot, value, ctx);
        }
    }

    /// The rule for the proposed value (section 2.2.2; Vieira and Buzato, 2008). It counts the votes in the highest
    /// round. A value may have been chosen if its votes, together with all acceptors that have not answered, could
    /// form a quorum of that round. The size of quorums ensures that this is true for at most one value.
    pub(super) fn choice(&self, heard: usize, votes: &[Vote]) -> Choice {
        let Some(highest) = votes.iter().map(|vote| vote.ballot).max() else {
            return Choice::Nothing;
        };

        let mut counts = VecMap::new();
        for vote in votes.iter().filter(|vote| vote.ballot == highest) {
            *counts.entry(vote.value).or_insert(0) += 1;
        }
        let most_voted = counts.iter().max_by_key(|(_, count)| **count).map(|(value, _)| *value);
        if self.bugs.on(Bug::FastRecoveryPlainRule) {
            return counts.keys().next().map_or(Choice::Nothing, |value| Choice::Only(*value));
        }

        // Only one value can have been chosen. If none can, any is safe, and the one with the most votes is taken.
        let unheard = self.node.nodes as usize - heard;
        let quorum = self.quorum(highest);
        let may_be_chosen = |count: usize| !highest.is_free() || count + unheard >= quorum;
        match counts.iter().find(|(_, count)| may_be_chosen(**count)) {
            Some((value, _)) => Choice::Only(*value),
            None => most_voted.map_or(Choice::Nothing, Choice::Free),
        }
    }

    /// Phase 2a of a fast round. The client's value is sent again, because acceptors may have lost it.
    fn open(&mut self, key: Key, ballot: Ballot, own: Value, ctx: &mut Context<Self>) {
        if let Some(proposal) = self.node.proposals.get_mut(&key) {
            proposal.phase = Phase::Open;
        }
        ctx.set_timer(Timer::Retry(key), self.config.retry);
        ctx.broadcast(Message::Any { key, ballot });
        self.tell_value(key, own, ctx);
        self.on_any(key, ballot, ctx);
    }

    /// Coordinated recovery: no value can reach a fast quorum any more, and a majority has voted. These votes serve
    /// as promises for the following classic round.
    pub(super) fn recover(&mut self, key: Key, ballot: Ballot, ctx: &mut Context<Self>) {
        let fast = Round::fast(ballot);
        let is_used = self.node.acceptor(key).promised > fast;

        // Wait for the votes of a majority, unless the acceptor has moved on to a later round.
        let tallies = self.node.learner.tallies(key).iter().filter(|tally| tally.ballot == fast);
        let votes: Vec<Vote> = tallies
            .flat_map(|tally| {
                let vote = Vote { ballot: fast, value: tally.value };
                tally.voters.iter().map(move |_| vote)
            })
            .collect();
        let nodes = self.node.nodes as usize;
        if is_used || votes.len() < majority(nodes) {
            return;
        }

        // Wait as long as the missing votes could still complete a fast quorum.
        let count = |vote: &Vote| votes.iter().filter(|other| other.value == vote.value).count();
        let max = votes.iter().map(count).max().unwrap_or(0);
        if max + (nodes - votes.len().min(nodes)) >= self.quorum(fast) {
            return;
        }

        if let Choice::Only(value) | Choice::Free(value) = self.choice(votes.len(), &votes) {
            self.propose(key, ballot, value, ctx);
        }
    }
}
