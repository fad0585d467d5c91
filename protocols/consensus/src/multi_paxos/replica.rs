//! The replica: it learns the chosen values and executes them in order.
//!
//! Slots may be chosen in any order, but they are executed without gaps. The leader reports what is chosen with its
//! next Accept or heartbeat. A server that has voted in the leader's ballot already knows the value, because a ballot
//! has one value per slot. Other servers ask for it.

use super::bugs::Bug;
use super::log::{Command, Slot, Value};
use super::message::Message;
use super::{MultiPaxos, Role};
use common::ballot::Ballot;
use common::session;
use sim_core::drive::replay::stable_hash;
use sim_core::{Context, Fact, NodeId, Service, narrate};
use std::sync::Arc;

impl<S: Service> MultiPaxos<S> {
    /// Handles the report that the leader of this ballot knows the chosen values up to this slot.
    #[inline]
    pub(super) fn learn_from_votes(&mut self, ballot: Ballot, to: Slot, ctx: &mut Context<Self>) {
        self.known_chosen = self.known_chosen.max(to);
        if self.executed >= to {
            return;
        }

        // A ballot has one value per slot, so a vote in the leader's ballot is a vote for the chosen value.
        for slot in self.executed + 1..=to {
            let Some(vote) = self.log.vote(slot) else { continue };
            let is_of_ballot =
                vote.ballot == ballot || self.bugs.on(Bug::CommitIndexImpliesOwnValue);
            if is_of_ballot && self.log.chosen(slot).is_none() {
                narrate!(
                    ctx,
                    Routine,
                    "takes what it accepted in ballot {} as chosen for slot {slot}",
                    vote.ballot
                );
                let value = vote.value.clone();
                self.log.choose(slot, value);
            }
        }
        self.execute(ctx);
    }

    /// Asks for missed values: those that were chosen at the last heartbeat and are still unknown at this one.
    pub(super) fn look_for_gaps(&mut self, from: NodeId, chosen: Slot, ctx: &mut Context<Self>) {
        if self.executed < self.due {
            ctx.send(from, Message::CatchUp { from: self.executed + 1 });
        }
        self.due = chosen;
    }

    /// Handles a server's request for the chosen values from a slot on. Any server that knows them may answer.
    pub(super) fn on_catch_up(&mut self, from: NodeId, first: Slot, ctx: &mut Context<Self>) {
        if first <= self.log.base() {
            return self.ship_piece(from, 0, ctx);
        }
        let values = self.log.run_of_chosen(first, self.config.batch);
        if !values.is_empty() {
            ctx.send(from, Message::Learn { first, values: values.into() });
        }
    }

    /// Handles chosen values from another server. If one differs from the value that this leader has proposed, a
    /// higher ballot has chosen it. The leader must then end its own ballot. Otherwise servers that voted in this
    /// ballot would take their own votes for the chosen value.
    pub(super) fn on_learn(
        &mut self,
        from: NodeId,
        first: Slot,
        values: &Arc<[Value<S>]>,
        ctx: &mut Context<Self>,
    ) {
        // Record the values, and compare them with this server's own proposals.
        let before = self.executed;
        let mut is_overtaken = false;
        for (slot, value) in (first..).zip(values.iter()) {
            let is_known = slot <= before || self.log.chosen(slot).is_some();
            if is_known {
                continue;
            }
            self.log.choose(slot, value.clone());
            let own_proposal = self.open.remove(&slot);
            is_overtaken |= own_proposal.is_some_and(|open| open.value != *value);
        }
        if is_overtaken && !self.bugs.on(Bug::OvertakenLeaderGoesOn) {
            narrate!(ctx, Refusal, "steps down, because another value than its own was chosen");
            self.yield_to(None, ctx);
        }

        self.execute(ctx);

        // Ask for the next batch, as long as the answers bring progress.
        let is_behind = self.executed < self.known_chosen.max(self.promises.known_chosen());
        if self.executed > before && is_behind {
            ctx.send(from, Message::CatchUp { from: self.executed + 1 });
        }
        self.propose(ctx);
    }

    /// Executes the chosen values up to the first gap. The leader answers the clients.
    pub(super) fn execute(&mut self, ctx: &mut Context<Self>) {
        while let Some(value) = self.log.chosen(self.executed + 1).cloned() {
            let slot = self.executed + 1;
            match &value.command {
                Command::Noop => {}
                Command::Request(request) => {
                    let leads = self.role == Role::Leader;
                    let max_sessions = self.config.sessions;
                    let service = &mut self.service;
                    let sessions = &mut self.sessions;
                    session::execute(service, sessions, request, slot, max_sessions, leads, ctx);
                }
                Command::Acceptors(acceptors) => {
                    self.change_acceptors(slot, *acceptors, ctx);
                }
            }
            self.executed = slot;
            self.last_value = value.checksum;

            // Report the slot to the checkers. Hashing the state is slow, so it is done only where a snapshot is due.
            let state = if self.snapshot_is_due() { self.digest() } else { 0 };
            let epoch = self.promised.epoch();
            ctx.claim(Fact::Decides { slot, epoch, value: value.checksum, state });
            if state != 0 {
                self.take_snapshot(ctx);
            }
        }

        // New acceptors must promise before they vote, and reads may have waited for these slots.
        if self.must_prepare {
            self.prepare_newcomers(ctx);
        }
        self.serve_reads_at_hand(ctx);
    }

    /// A hash of the replicated state: the service, the sessions and the acceptors. It is never 0.
    pub(super) fn digest(&self) -> u64 {
        stable_hash(&(&self.service, &self.sessions, &self.memberships)).max(1)
    }
}
