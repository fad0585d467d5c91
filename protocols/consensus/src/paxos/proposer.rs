//! The proposer: its ballot numbers, and phase 2 ("Paxos Made Simple", section 2.2).

use super::bugs::Bug;
use super::config::BackOff;
use super::message::{Message, Timer, Vote};
use super::{Key, Paxos, Value, words};
use crate::single_decree::duel::Duel;
use crate::single_decree::node::{Node, Phase};
use crate::single_decree::synod::{Deviations, Synod};
use common::ballot::Ballot;
use common::quorum::majority_or_half;
use sim_core::{Context, NodeId, narrate};
use std::sync::Arc;

impl Synod<Ballot> for Paxos {
    const PREPARE: fn(Key, Ballot) -> Message = |key, ballot| Message::Prepare { key, ballot };
    const PROMISE: fn(Key, Ballot, Option<Vote>) -> Message =
        |key, ballot, vote| Message::Promise { key, ballot, vote };
    const NACK: fn(Key, Ballot, Ballot) -> Message =
        |key, ballot, promised| Message::Nack { key, ballot, promised };
    const LACKS: fn(Key, Arc<[Key]>) -> Message =
        |beyond, missing| Message::Lacks { beyond, missing };

    fn node(&mut self) -> &mut Node<Ballot> {
        &mut self.node
    }

    fn first_round(ballot: Ballot) -> Ballot {
        ballot
    }

    fn next_ballot(&self, promised: Ballot, duel: Duel) -> Ballot {
        let reused = self.bugs.number(promised, duel.ballot, self.node.id);
        reused.unwrap_or_else(|| duel.higher(promised, self.node.id))
    }

    fn election_quorum(&self) -> usize {
        let acceptors = self.node.nodes as usize;
        match self.bugs.on(Bug::QuorumHalf) || self.bugs.on(Bug::ElectsByMajority) {
            true => majority_or_half(acceptors, self.bugs.on(Bug::QuorumHalf)),
            false => self.config.quorums().election().size(acceptors),
        }
    }

    fn deviations(&self) -> Deviations {
        Deviations {
            retries_at_once: self.config.back_off == BackOff::None,
            forgets_promises: self.bugs.on(Bug::AcceptorForgetsPromise),
            keeps_first_vote: self.bugs.on(Bug::ValueFromFirstPromise),
            ignores_gaps: self.bugs.on(Bug::GapsNotAskedFor),
        }
    }

    /// P2c: if the promises report votes, the proposer must take the value of the one with the highest ballot.
    /// Otherwise it is free to choose.
    fn begin_phase_two(&mut self, key: Key, ctx: &mut Context<Self>) {
        let Some(proposal) = self.node.proposals.get_mut(&key) else { return };
        narrate!(ctx, Choice, "{}", words::promises(proposal));
        let reported = proposal.highest.map(|vote| vote.value);
        let value = match self.bugs.on(Bug::OwnValueDespitePromises) {
            true => proposal.own.or(reported),
            false => reported.or(proposal.own),
        };

        // A ballot that only serves a reader has no value if no vote was reported.
        match value {
            None => self.find_nothing(key, ctx),
            Some(value) => {
                proposal.phase = Phase::Proposing(value);
                let ballot = proposal.duel.ballot;
                narrate!(ctx, Choice, "proposes value {value} in ballot {ballot}");
                self.propose(key, ballot, value, ctx);
            }
        }
    }

    /// Phase 2a: asks every acceptor, including this node's own, to vote for the value.
    fn propose(&mut self, key: Key, ballot: Ballot, value: Value, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Retry(key), self.config.retry);
        ctx.broadcast(Message::Accept { key, ballot, value });
        self.on_accept(self.node.id, key, ballot, value, ctx);
    }
}

impl Paxos {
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
        if self.node.proposals.get(&key).is_some_and(|proposal| proposal.duel.ballot == ballot) {
            self.overtaken(key, promised, ctx);
        }
    }
}
