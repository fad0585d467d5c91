//! Learning chosen values ("Paxos Made Simple", section 2.3), and catching up.

use super::bugs::Bug;
use super::config::Learning;
use super::message::{Message, Record};
use super::{Key, Paxos, Value};
use crate::single_decree::duel::give_up;
use crate::single_decree::learner::{another_node, look_again};
use common::ballot::Ballot;
use sim_core::{Context, NodeId};

impl Paxos {
    /// Handles a vote. The votes of a majority in one ballot make a decision.
    pub(super) fn on_accepted(
        &mut self,
        from: NodeId,
        key: Key,
        ballot: Ballot,
        value: Value,
        ctx: &mut Context<Self>,
    ) {
        if self.learner.decided(key).is_some() {
            return;
        }
        let (quorum, bugs) = (self.quorum(), self.bugs);
        let (counted, value, voter) = bugs.counts(self.learner.tallies(key), (ballot, value, from));
        let votes = self.learner.count(key, counted, value, voter).len();
        if votes >= quorum {
            self.decide(key, value, ctx);
            if self.config.learning == Learning::Distinguished {
                ctx.broadcast(Message::Learn { decided: [(key, value)].into() });
            }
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
            let most = if self.bugs.on(Bug::GapsNotAskedFor) { 0 } else { self.config.batch };
            let missing = self.learner.missing(most);
            ctx.send(node, Message::Lacks { beyond: self.learner.highest(), missing });
        }
        for key in self.learner.overdue(|key| self.proposals.contains_key(key)) {
            self.pursue(key, None, ctx);
        }
    }
}
