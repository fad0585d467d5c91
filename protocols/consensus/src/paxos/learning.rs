//! Learning chosen values ("Paxos Made Simple", section 2.3).

use super::bugs::Bug;
use super::config::Learning;
use super::message::Message;
use super::{Key, Paxos, Value};
use common::ballot::Ballot;
use sim_core::{Context, NodeId, narrate};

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
        if self.node.learner.decided(key).is_some() {
            return;
        }

        // Votes are counted for each ballot separately. `bugs.counts` changes nothing unless a bug is planted.
        let acceptors = self.node.nodes as usize;
        let quorum = match self.bugs.on(Bug::QuorumHalf) {
            true => acceptors.div_ceil(2),
            false => self.config.quorums().commit().size(acceptors),
        };
        let bugs = self.bugs;
        let (counted, value, voter) =
            bugs.counts(self.node.learner.tallies(key), ballot, value, from);
        let votes = self.node.learner.count(key, counted, value, voter).len();
        if from == self.node.id {
            narrate!(ctx, Routine, "counts its own vote in ballot {ballot}");
        }
        narrate!(ctx, Routine, "has {votes} of {} votes for value {value}", self.node.nodes);

        // The value is chosen. A distinguished learner alone gets the votes, so it informs the others.
        if votes >= quorum {
            self.node.decide(key, value, ctx);
            if self.config.learning == Learning::Distinguished {
                ctx.broadcast(Message::Learn { decided: [(key, value)].into() });
            }
        }
    }
}
