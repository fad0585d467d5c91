//! The ring election with a list (Tanenbaum and van Steen).

use super::{Bug, Ring, Says, Token};
use sim_core::{Context, NodeId, narrate};
use std::sync::Arc;

impl Ring {
    /// Handles the first round, in which every live node appends itself to the list and passes it on.
    pub(super) fn on_list(&mut self, token: &Token, list: &[NodeId], ctx: &mut Context<Self>) {
        let is_on_it = list.contains(&self.id);
        let has_its_place = !is_on_it && self.comes_after(list);

        // The message has gone around when it reaches the node that started it. If that node is dead, the
        // round ends at the first node that is already on the list, or that was dead when the message passed
        // its place.
        let has_been_round = match self.bugs.on(Bug::RingInitiatorDeadLoop) {
            true => list.first() == Some(&self.id),
            false => !has_its_place,
        };
        let with_own_name = || list.iter().copied().chain([self.id]).collect::<Arc<[NodeId]>>();
        let adds_itself_again = self.bugs.on(Bug::RingListDuplicate);

        // After one round, the list is complete and decides the election.
        if has_been_round {
            let list = if adds_itself_again { with_own_name() } else { list.into() };
            return self.announce(token.epoch, list, ctx);
        }

        // Otherwise, the node joins the election and passes the list on.
        let list = if has_its_place { with_own_name() } else { list.into() };
        self.take_part(ctx);
        self.pass(Token { says: Says::Up(list), ..token.clone() }, ctx);
    }

    /// Whether this node's place on the ring is between the end and the start of the list.
    fn comes_after(&self, list: &[NodeId]) -> bool {
        let mut before_me = self.successors.iter().rev().skip_while(|node| **node == self.id);
        let ends = [list.first(), list.last()];
        before_me.find(|node| ends.contains(&Some(node))) == list.last()
    }

    /// Starts the second round (COORDINATOR), which announces the highest node on the list as the leader.
    fn announce(&mut self, epoch: u64, list: Arc<[NodeId]>, ctx: &mut Context<Self>) {
        let Some(leader) = list.iter().max().copied() else { return };
        narrate!(ctx, Routine, "ends the round with the list {list:?}");
        self.accept_leader(leader, epoch, ctx);
        self.pass(Token { epoch, hops: 0, says: Says::Leads { leader, list } }, ctx);
    }

    /// Accepts the announced leader, and passes the announcement on until it has gone around the ring.
    pub(super) fn on_coordinator(
        &mut self,
        token: &Token,
        leader: NodeId,
        listed: usize,
        ctx: &mut Context<Self>,
    ) {
        self.accept_leader(leader, token.epoch, ctx);
        if (token.hops as usize) < listed {
            self.pass(token.clone(), ctx);
        }
    }
}
