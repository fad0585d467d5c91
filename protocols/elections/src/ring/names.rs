//! The ring election with names (Chang and Roberts, section 3).

use super::{Bug, Ring, Says, Standing, Token};
use sim_core::{Context, NodeId, narrate};

impl Ring {
    /// Forwards a higher name and drops a lower one.
    pub(super) fn on_name(&mut self, token: &Token, name: NodeId, ctx: &mut Context<Self>) {
        if name == self.id {
            // This node's own name has passed all others. If the election is already over, the name is old
            // and is ignored.
            if self.standing == Standing::TakesPart {
                self.accept_leader(self.id, token.epoch, ctx);
                self.pass(Token { hops: 0, says: Says::Elected(self.id), ..token.clone() }, ctx);
            }
            return;
        }

        // A higher name may win, so it travels on.
        if name > self.id {
            self.take_part(ctx);
            // A name that has gone all the way around without reaching its owner belongs to a dead node.
            if token.hops < self.nodes || self.bugs.on(Bug::CrDeadMax) {
                self.pass(token.clone(), ctx);
            } else {
                narrate!(
                    ctx,
                    Refusal,
                    "drops the candidate {name}, because it has gone around without reaching {name}"
                );
            }
            return;
        }

        // A lower name cannot win. The node sends its own instead, unless it already takes part.
        let takes_part = self.standing == Standing::TakesPart;
        if !takes_part || self.bugs.on(Bug::CrParticipantFlagMissing) {
            self.begin(ctx);
        }
        if self.bugs.on(Bug::CrForwardSmaller) {
            self.pass(token.clone(), ctx);
        } else {
            narrate!(ctx, Refusal, "drops the candidate {name}, because {name} is lower");
        }
    }

    /// The ELECTED message goes around once. It stops at the node that sent it or, if that node has died,
    /// after one round.
    pub(super) fn on_elected(&mut self, token: &Token, leader: NodeId, ctx: &mut Context<Self>) {
        let is_home = leader == self.id;
        if !is_home {
            self.accept_leader(leader, token.epoch, ctx);
        }

        let goes_on = !is_home && token.hops < self.nodes;
        if goes_on || self.bugs.on(Bug::CrElectedNotStopped) {
            self.pass(token.clone(), ctx);
        }
    }
}
