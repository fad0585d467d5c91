//! Anti-entropy: two nodes compare digests, and send each other what is missing. It never stops, so it reaches every
//! node.

use super::{Exchange, Gossip, Message, Replica};
use sim_core::{Context, NodeId};

impl<R: Replica> Gossip<R> {
    pub(super) fn needs_anti_entropy(&self) -> bool {
        let direction = self.rules.anti_entropy;
        direction.pulls() || direction.pushes() && self.replica != R::default()
    }

    pub(super) fn anti_entropy_round(&mut self, ctx: &mut Context<Self>) {
        self.waited += 1;
        if self.waited < self.rules.anti_entropy_every {
            return;
        }
        self.waited = 0;
        for _ in 0..self.rules.fanout {
            let peer = self.peer(ctx);
            ctx.send(peer, Message::Digest(self.replica.digest(), self.rules.anti_entropy));
        }
    }

    pub(super) fn on_digest(
        &self,
        from: NodeId,
        digest: &R::Digest,
        direction: Exchange,
        ctx: &mut Context<Self>,
    ) {
        let offered = self.at_round_start.as_ref().unwrap_or(&self.replica);
        if direction.pulls()
            && let Some(missing) = offered.missing_in(digest, self.policy)
        {
            ctx.send(from, Message::Repair(missing));
        }
        if direction.pushes() && self.replica.lacks(digest) {
            ctx.send(from, Message::Digest(self.replica.digest(), Exchange::Pull));
        }
    }
}
