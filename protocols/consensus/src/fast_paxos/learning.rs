//! Learning chosen values, noticing collisions, and catching up.

use super::FastPaxos;
use super::message::{Message, Record, Vote};
use crate::single_decree::duel::give_up;
use crate::single_decree::learner::{another_node, look_again};
use crate::single_decree::rules::Number;
use crate::single_decree::{Key, Value};
use sim_core::{Context, NodeId};

impl FastPaxos {
    /// Handles a vote. The votes of a quorum in one round make a decision. In a fast round, votes may collide.
    pub(super) fn on_accepted(
        &mut self,
        from: NodeId,
        key: Key,
        vote: Vote,
        ctx: &mut Context<Self>,
    ) {
        if self.learner.decided(key).is_some() {
            return;
        }
        let round = vote.ballot;
        let quorum = self.quorum(round);
        if self.learner.count(key, round, vote.value, from).len() >= quorum {
            self.decide(key, vote.value, ctx);
        } else if round.is_free() && round.ballot.proposer == self.id {
            self.recover(key, round.ballot, ctx);
        }
    }

    /// Handles a value that is known to be chosen.
    pub(super) fn decide(&mut self, key: Key, value: Value, ctx: &mut Context<Self>) {
        if self.learner.learn((key, value), Record::Decided(key, value), ctx) {
            give_up(&mut self.proposals, key, ctx);
        }
    }

    /// Asks another node for missing decisions, and starts ballots to learn the outcome of old votes.
    pub(super) fn on_catch_up_due(&mut self, ctx: &mut Context<Self>) {
        look_again(self.config.catch_up, ctx);
        if let Some(node) = another_node(ctx) {
            let missing = self.learner.missing(self.config.batch);
            ctx.send(node, Message::Lacks { beyond: self.learner.highest(), missing });
        }
        for key in self.learner.overdue(|key| self.proposals.contains_key(key)) {
            self.pursue(key, ctx);
        }
    }
}
