//! Learning chosen values, and noticing collisions.

use super::FastPaxos;
use super::message::Vote;
use crate::single_decree::Key;
use crate::single_decree::rules::Number;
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
        if self.node.learner.decided(key).is_some() {
            return;
        }
        let round = vote.ballot;
        let quorum = self.quorum(round);
        if self.node.learner.count(key, round, vote.value, from).len() >= quorum {
            self.node.decide(key, vote.value, ctx);
        } else if round.is_free() && round.ballot.proposer == self.node.id {
            self.recover(key, round.ballot, ctx);
        }
    }
}
