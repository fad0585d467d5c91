//! The acceptor: its votes ("Paxos Made Simple", sections 2.2 and 2.5).
//!
//! An acceptor keeps two things for each decision, and neither may be lost in a crash: its last vote and the ballot
//! that it has promised. Both are therefore on disk before the response is sent.

use super::bugs::Bug;
use super::config::Learning;
use super::message::{Message, Vote};
use super::{Key, Paxos, Value};
use crate::single_decree::synod::Synod;
use common::ballot::Ballot;
use sim_core::{Context, NodeId, narrate};

impl Paxos {
    /// Phase 2b: the acceptor votes for a proposal if its ballot is at least the promised one.
    pub(super) fn on_accept(
        &mut self,
        from: NodeId,
        key: Key,
        ballot: Ballot,
        value: Value,
        ctx: &mut Context<Self>,
    ) {
        // Keep the promise. The refusal names it, so that the proposer can choose a higher ballot.
        let acceptor = *self.node.acceptor(key);
        let promised = acceptor.promised;
        if ballot < self.bugs.bound(acceptor) || self.bugs.demands_more(ballot, promised) {
            narrate!(
                ctx,
                Refusal,
                "refuses ballot {ballot}, because it has promised ballot {promised}"
            );
            return ctx.send(from, Message::Nack { key, ballot, promised });
        }

        // Vote. The vote is a promise as well, and must be on disk before the answer leaves.
        if from != self.node.id {
            narrate!(ctx, Routine, "accepts value {value} in ballot {ballot}");
        }
        let vote = Vote { ballot, value };
        self.node.vote(key, vote, ctx);
        if self.bugs.on(Bug::VoteKeepsOldPromise) {
            self.node.acceptor(key).promised = promised;
        }
        if !self.bugs.on(Bug::AcceptorForgetsVote) {
            ctx.sync();
        }

        // Report the vote to the proposer, or to every learner (section 2.3).
        let accepted = Message::Accepted { key, ballot, value };
        match self.config.learning {
            Learning::Distinguished => ctx.send(ballot.proposer, accepted),
            Learning::All => {
                ctx.send(self.node.id, accepted.clone());
                ctx.broadcast(accepted);
            }
        }

        // If this node runs a lower ballot itself, that ballot is overtaken.
        if from != self.node.id {
            self.overtaken(key, ballot, ctx);
        }
    }
}
