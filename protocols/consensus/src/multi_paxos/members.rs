//! Reconfiguration: the acceptors of each slot ("Paxos Made Simple", section 3, last paragraphs).
//!
//! The acceptors are part of the replicated state, and a change in slot i takes effect at slot i + alpha. So each
//! proposer knows the acceptors of the slots for which it may propose, and it may propose at most alpha slots ahead
//! of the last executed one.

use super::bugs::Bug;
use super::log::{Command, Slot};
use super::message::{Message, Timer};
use super::{MultiPaxos, Role};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, NodeSet, Service, Time};

/// The acceptors of all slots that may still be decided: sets in order, each with its first slot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Memberships(Vec<(Slot, NodeSet)>);

impl Memberships {
    /// These acceptors, from the first slot on.
    pub(super) fn new(acceptors: NodeSet) -> Self {
        Memberships(vec![(1, acceptors)])
    }

    /// The acceptors of a slot.
    #[inline]
    pub fn of(&self, slot: Slot) -> &NodeSet {
        let index = self.0.iter().rposition(|(from, _)| *from <= slot).unwrap_or(0);
        &self.0[index].1
    }

    /// The newest acceptors, and the first slot that they decide.
    pub fn newest(&self) -> (Slot, &NodeSet) {
        let (from, acceptors) = &self.0[self.0.len() - 1];
        (*from, acceptors)
    }

    /// The sets of acceptors that decide this slot and later ones.
    fn since(&self, slot: Slot) -> impl Iterator<Item = (Slot, &NodeSet)> {
        let first = self.0.iter().rposition(|(from, _)| *from <= slot).unwrap_or(0);
        self.0[first..].iter().map(move |(from, acceptors)| ((*from).max(slot), acceptors))
    }

    /// Sets other acceptors from this slot on.
    fn change(&mut self, from: Slot, acceptors: NodeSet) {
        self.0.retain(|(known, _)| *known < from);
        self.0.push((from, acceptors));
    }

    /// Forgets acceptors whose slots are all executed.
    fn forget_before(&mut self, slot: Slot) {
        let now = self.0.iter().rposition(|(from, _)| *from <= slot).unwrap_or(0);
        self.0.drain(..now);
    }
}

impl<S: Service> MultiPaxos<S> {
    /// The acceptors of a slot.
    #[inline]
    pub(super) fn acceptors_of(&self, slot: Slot) -> &NodeSet {
        if self.bugs.on(Bug::ConfigAtChooseTime) {
            return self.memberships.newest().1;
        }
        self.memberships.of(slot)
    }

    /// Handles an executed change of the acceptors. A leader asks the new acceptors for the promise that the others
    /// have already given. Without it, their votes would not be safe.
    pub(super) fn change_acceptors(
        &mut self,
        slot: Slot,
        acceptors: NodeSet,
        ctx: &mut Context<Self>,
    ) {
        let members = acceptors.len() as u32;
        ctx.claim(Fact::Reconfigures { slot: slot + self.config.window, members });
        self.memberships.forget_before(slot + 1);
        self.memberships.change(slot + self.config.window, acceptors);
        self.must_prepare |= self.role == Role::Leader;
    }

    /// Whether a change of the acceptors is proposed or waits to be proposed.
    fn is_changing(&self) -> bool {
        let open = self.open.values().map(|open| &open.value.command);
        self.queue.iter().chain(open).any(|command| matches!(command, Command::Acceptors(_)))
    }

    /// Whether a majority is missing that has promised the ballot: of the newest acceptors, or of earlier ones whose
    /// slots are not all executed.
    pub(super) fn needs_promises(&self) -> bool {
        self.memberships.since(self.executed + 1).any(|(slot, _)| !self.is_promised(slot))
    }

    /// Asks for the missing promises of acceptors that later slots need.
    pub(super) fn prepare_newcomers(&mut self, ctx: &mut Context<Self>) {
        let ballot = self.ballot;
        let first = self.executed + 1;
        let needed = self.memberships.since(first).flat_map(|(_, acceptors)| acceptors.iter());
        let needed: NodeSet =
            needed.filter(|acceptor| !self.promises.from.contains(*acceptor)).collect();
        for acceptor in needed.iter() {
            if acceptor == self.id {
                self.on_prepare(acceptor, ballot, first, ctx);
            } else {
                ctx.send(acceptor, Message::Prepare { ballot, first });
            }
        }
        self.must_prepare = false;
    }

    /// The replacement policy: the acceptor that has been silent for the longest time is replaced by the server that
    /// answered last and is not an acceptor, if that answer is recent. Only one change runs at a time.
    pub(super) fn on_replacement_due(&mut self, ctx: &mut Context<Self>) {
        let Some(period) = self.config.replace_every else { return };
        ctx.set_timer(Timer::Replacement, period);

        // Only an established leader starts a change, and only after the last one has taken effect.
        let (effective_from, acceptors) = self.memberships.newest();
        let is_under_way = self.executed + 1 < effective_from || self.is_changing();
        if self.role != Role::Leader || is_under_way || !self.is_established() {
            return;
        }

        // Propose the new acceptors. The change is chosen in a slot, like any other command.
        let Some((silent, spare)) = self.pick_replacement(*acceptors, ctx.now()) else { return };
        let staying = acceptors.iter().filter(|acceptor| *acceptor != silent);
        let acceptors = staying.chain([spare]).collect();
        self.queue.push_back(Command::Acceptors(acceptors));
        self.propose(ctx);
    }

    /// Returns the acceptor that has been silent for the longest time, and the live spare server that answered last.
    fn pick_replacement(&self, acceptors: NodeSet, now: Time) -> Option<(NodeId, NodeId)> {
        let last_heard = |server: &NodeId| {
            if *server == self.id { now } else { self.peers[server.index()].heard }
        };
        let is_live = |server: &NodeId| now - last_heard(server) < self.config.election_timeout.to;

        let servers = (0..self.peers.len() as u32).map(NodeId);
        let (voting, spares): (Vec<_>, Vec<_>) =
            servers.partition(|server| acceptors.contains(*server));
        let silent = voting.into_iter().min_by_key(last_heard)?;
        let spare = spares.into_iter().filter(is_live).max_by_key(last_heard)?;
        Some((silent, spare))
    }
}
