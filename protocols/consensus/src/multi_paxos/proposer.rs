//! The proposer: ballots, and the leader's stream of proposals.
//!
//! A leader runs phase 1 once, for all slots that it does not know to be chosen ("Paxos Made Simple", section 3).
//! After that it needs only phase 2, for one slot after another, and does not wait for earlier slots. While several
//! messages of phase 2 are in flight, new requests wait, and then travel together as one batch.

use super::bugs::{Bug, Bugs, Noted};
use super::log::{Command, Slot, Value, Vote};
use super::message::{Message, Timer};
use super::{MultiPaxos, Role, words};
use common::ballot::Ballot;
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, NodeSet, Service, Span, SpanRange, VecMap, narrate};
use std::ops::Range;
use std::sync::Arc;

/// The promises for a ballot, and the votes that they report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Promises<S: Service> {
    /// The acceptors that have promised.
    pub(super) from: NodeSet,
    /// The highest-numbered reported vote for each slot.
    pub(super) reports: VecMap<Slot, Vote<S>>,
    /// The highest slot with a reported vote. The leader fills the gaps below it.
    pub(super) last: Slot,
    /// The highest slot up to which an acceptor has compacted its votes, and how far each one has.
    pub(super) base: Slot,
    bases: VecMap<NodeId, Slot>,
    /// The server that has executed most, and its last executed slot.
    pub(super) ahead: Option<(NodeId, Slot)>,
    /// The memory of a planted bug; otherwise empty.
    pub(super) noted: Noted,
}

impl<S: Service> Promises<S> {
    /// The highest slot up to which another server has executed or compacted the chosen values.
    pub(super) fn known_chosen(&self) -> Slot {
        self.ahead.map_or(0, |(_, slot)| slot).max(self.base)
    }

    /// Adds an acceptor's promise. Of all reported votes for a slot, the highest is kept (P2c).
    #[inline]
    fn add(&mut self, from: NodeId, votes: &[(Slot, Vote<S>)], base: Slot, bugs: Bugs) {
        self.from.insert(from);
        self.base = self.base.max(base);
        if base > 0 {
            self.bases.insert(from, base);
        }

        for (slot, vote) in votes {
            self.last = self.last.max(*slot);
            bugs.note_vote(&mut self.noted, *slot, from, vote);
            match self.reports.get_mut(slot) {
                Some(known) if !bugs.replaces(known, vote) => {}
                Some(known) => *known = vote.clone(),
                None => {
                    self.reports.insert(*slot, vote.clone());
                }
            }
        }
    }
}

/// A proposal that is not known to be chosen yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Open<S: Service> {
    pub(super) value: Value<S>,
    accepted: NodeSet,
    /// Number of heartbeats since the proposal was sent.
    idle: u32,
    /// Whether it is the first proposal of its message.
    pub(super) starts_batch: bool,
}

/// The values of consecutive slots that have the same acceptors, and so can travel in one message.
struct Batch<S: Service> {
    first: Slot,
    values: Vec<Value<S>>,
}

/// With this many batches in flight, the leader sends only full ones. With more, a request waits less, but the leader
/// handles more messages. This value gives about the same balance as Raft's default `window`.
pub(super) const BATCHES_IN_FLIGHT: usize = 5;

/// Number of heartbeats after which an Accept message counts as lost.
const LOST_AFTER: u32 = 2;

impl<S: Service> MultiPaxos<S> {
    /// The first slot with a proposal of this server that it does not count as chosen yet.
    pub fn first_open(&self) -> Option<Slot> {
        self.open.keys().next().copied()
    }

    /// The acceptors whose votes this server has counted for its open proposal in a slot.
    pub fn votes_counted(&self, slot: Slot) -> Option<NodeSet> {
        self.open.get(&slot).map(|open| open.accepted)
    }

    /// Restarts the election timer.
    pub(super) fn await_leader(&mut self, ctx: &mut Context<Self>) {
        let patience = self.config.election_timeout.draw(ctx.rng());
        ctx.set_timer(Timer::Election, patience);
    }

    /// Phase 1a, with a number above all that this server has seen. Its own acceptor promises first. The number is
    /// therefore on disk before another server sees it, and is not used again after a crash. A ballot that was not
    /// overtaken is repeated unchanged, because messages may have been lost.
    pub(super) fn run_ballot(&mut self, ctx: &mut Context<Self>) {
        if self.role != Role::Candidate || self.ballot < self.seen {
            self.ballot = self.seen.next(self.id);
            self.promises = Promises::default();
        }
        self.role = Role::Candidate;
        self.await_leader(ctx);
        self.leader = None;

        // The own acceptor may hold back its promise, because of a lease. The timer then tries again.
        let ballot = self.ballot;
        let first = self.executed + 1;
        self.on_prepare(self.id, ballot, first, ctx);
        if self.promised != ballot {
            return;
        }

        ctx.claim(Fact::Campaigns { epoch: ballot.epoch() });
        ctx.broadcast(Message::Prepare { ballot, first });
    }

    /// Handles a promise. The first majority makes the proposer a leader. A leader may still need promises of
    /// acceptors that were added later.
    pub(super) fn on_promise(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        votes: &Arc<[(Slot, Vote<S>)]>,
        (base, executed): (Slot, Slot),
        ctx: &mut Context<Self>,
    ) {
        // A promise for an earlier ballot says nothing about this one.
        if self.role == Role::Follower || ballot != self.ballot {
            return;
        }
        let promises = &mut self.promises;
        promises.add(from, votes, base, self.bugs);

        // Remember the server that has executed most, because it can supply chosen values.
        let is_ahead = from != self.id && promises.ahead.is_none_or(|(_, slot)| executed > slot);
        if is_ahead {
            promises.ahead = Some((from, executed));
        }

        // A majority ends phase 1. A later promise may let the leader propose in slots that had to wait.
        match self.role {
            Role::Candidate if self.is_promised(self.executed + 1) => self.lead(ctx),
            Role::Leader => {
                if is_ahead && executed > self.executed {
                    ctx.send(from, Message::CatchUp { from: self.executed + 1 });
                }
                self.propose(ctx);
            }
            _ => {}
        }
    }

    /// Whether a majority of the acceptors of a slot has promised.
    pub(super) fn is_promised(&self, slot: Slot) -> bool {
        let acceptors = self.acceptors_of(slot);
        let quorum = self.bugs.election_quorum(&self.config, acceptors.len());
        acceptors.and(self.promises.from).len() >= quorum
    }

    /// Whether a majority of the acceptors of a slot has promised and reported its votes there. An acceptor that has
    /// compacted the slot reports none: the value is chosen and must be learned, unless enough other acceptors still
    /// report their votes.
    fn is_reported(&self, slot: Slot) -> bool {
        if slot > self.promises.base || self.bugs.on(Bug::NoopOverCompacted) {
            return self.is_promised(slot);
        }
        let bases = &self.promises.bases;
        let has_reported = |server: &NodeId| bases.get(server).is_none_or(|base| *base < slot);
        let reported: NodeSet = self.promises.from.iter().filter(has_reported).collect();
        let acceptors = self.acceptors_of(slot);
        acceptors.and(reported).len() >= self.bugs.election_quorum(&self.config, acceptors.len())
    }

    /// The acceptors that have promised to this leader of a ballot.
    pub(super) fn electors(&self, epoch: u64) -> Option<NodeSet> {
        (self.role == Role::Leader && self.ballot.epoch() == epoch).then_some(self.promises.from)
    }

    /// Ends phase 1 for all slots and starts to lead.
    fn lead(&mut self, ctx: &mut Context<Self>) {
        self.role = Role::Leader;
        self.leader = Some(self.id);
        self.next_slot = self.executed + 1;
        self.peers.iter_mut().for_each(|peer| peer.heard = ctx.now());

        ctx.cancel_timer(Timer::Election);
        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
        ctx.claim(Fact::Leads { epoch: self.ballot.epoch() });

        // Fetch the values that another server already knows to be chosen.
        if let Some((server, slot)) = self.promises.ahead
            && slot > self.executed
        {
            ctx.send(server, Message::CatchUp { from: self.executed + 1 });
        }

        self.begin_round(ctx);
        self.propose(ctx);
    }

    /// Whether this server has executed everything that earlier ballots may have chosen. At least one acceptor that
    /// promised has voted for each such value, and has reported or compacted it.
    pub(super) fn is_established(&self) -> bool {
        let before = self.promises.last.max(self.promises.base);
        self.executed >= before && self.is_promised(self.executed + 1)
    }

    /// Phase 2a, for as many slots as the window allows. The leader first proposes values that earlier ballots may
    /// have chosen, with no-ops in the gaps, and then new requests.
    pub(super) fn propose(&mut self, ctx: &mut Context<Self>) {
        if self.role != Role::Leader {
            return;
        }

        self.next_slot = self.next_slot.max(self.executed + 1);
        if self.waits_for_batch() {
            return;
        }

        let mut batches = Vec::new();
        while self.next_slot <= self.executed + self.config.window {
            let slot = self.next_slot;
            if self.log.chosen(slot).is_none() {
                // Without the votes of a majority, the leader cannot know which value is safe.
                if !self.is_reported(slot) && !self.bugs.on(Bug::NewcomersUnprepared) {
                    break;
                }

                // Stop when neither an old vote nor a request is left.
                match self.value_for(slot) {
                    Some(value) => self.add_to_batches(&mut batches, slot, value),
                    None if slot > self.promises.last => break,
                    None => {}
                }
            }
            self.next_slot = slot + 1;
        }

        for batch in batches {
            self.propose_batch(&batch, ctx);
        }
    }

    /// Whether new requests should wait, so that they can share a message. A leader that is not busy never waits, and
    /// neither do the slots of earlier ballots.
    fn waits_for_batch(&self) -> bool {
        let mut in_flight = self.open.values().filter(|open| open.starts_batch);
        self.next_slot > self.promises.last
            && (self.queue.len() as u64) < self.config.batch
            && in_flight.nth(BATCHES_IN_FLIGHT - 1).is_some()
    }

    /// Adds the value of a slot to the last batch if it fits there, and otherwise starts a new batch.
    fn add_to_batches(&self, batches: &mut Vec<Batch<S>>, slot: Slot, value: Value<S>) {
        if let Some(Batch { first, values }) = batches.last_mut()
            && slot == *first + values.len() as u64
            && (values.len() as u64) < self.config.batch
            && self.acceptors_of(slot) == self.acceptors_of(*first)
        {
            return values.push(value);
        }
        batches.push(Batch { first: slot, values: vec![value] });
    }

    /// P2c: if the promises report votes for a slot, the leader must propose the value of the one with the highest
    /// ballot. Otherwise it is free to choose (section 2.2).
    fn value_for(&mut self, slot: Slot) -> Option<Value<S>> {
        // No earlier ballot can have chosen a value after the last reported vote, so a new request may go there.
        if slot > self.promises.last || self.prefers_own_value() {
            return self.queue.pop_front().map(Value::new);
        }

        // Before it, the leader keeps the reported value, or fills the gap with a no-op.
        match self.promises.reports.get(&slot).filter(|_| self.heeds_report(slot)) {
            Some(vote) => Some(vote.value.clone()),
            None => (!self.bugs.on(Bug::NoNoopFill)).then(|| Value::new(Command::Noop)),
        }
    }

    /// Proposes the values of a batch, and votes for them if this server is an acceptor of their slots.
    fn propose_batch(&mut self, batch: &Batch<S>, ctx: &mut Context<Self>) {
        let Batch { first, values } = batch;
        narrate!(ctx, Routine, "proposes {}", words::slots(*first, values));
        for (slot, value) in (*first..).zip(values) {
            let accepted = self.promises.noted.voters(slot, value);
            let starts_batch = slot == *first;
            self.open.insert(slot, Open { value: value.clone(), accepted, idle: 0, starts_batch });
        }

        self.send_accept(batch, ctx);
        if self.acceptors_of(*first).contains(self.id) {
            // The other acceptors write to their disks while this server writes to its own.
            self.on_accept(self.id, self.ballot, *first, values, ctx);
        }
    }

    fn send_accept(&self, batch: &Batch<S>, ctx: &mut Context<Self>) {
        let message = Message::accept(self.ballot, batch.first, &batch.values, self.executed);
        let acceptors = self.acceptors_of(batch.first);
        if acceptors.len() == self.peers.len() {
            return ctx.broadcast(message);
        }
        for acceptor in acceptors.iter().filter(|acceptor| *acceptor != self.id) {
            ctx.send(acceptor, message.clone());
        }
    }

    /// Handles the votes of an acceptor. A value is chosen when a majority has voted for it in one ballot.
    pub(super) fn on_accepted(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        slots: Range<Slot>,
        ctx: &mut Context<Self>,
    ) {
        // Votes of different ballots must not be added up.
        let is_stale = ballot != self.ballot && !self.bugs.on(Bug::StaleAcceptedCounted);
        if self.role != Role::Leader || is_stale {
            return;
        }

        let mut has_chosen = false;
        for slot in slots.clone() {
            // Count the vote. Only the acceptors of this slot form its majority.
            let Some(open) = self.open.get_mut(&slot) else { continue };
            open.accepted.insert(self.bugs.voter(from, &open.accepted));
            let voters = open.accepted;
            let acceptors = self.acceptors_of(slot);
            let (votes, all) = (acceptors.and(voters).len(), acceptors.len());
            if slot == slots.start {
                narrate!(
                    ctx,
                    Routine,
                    "counts {votes} of {all} acceptors for {}",
                    words::range(&slots)
                );
            }

            // Record the chosen value. It is executed once all earlier slots are.
            if votes >= self.bugs.commit_quorum(&self.config, all)
                && let Some(open) = self.open.remove(&slot)
            {
                if slot > self.executed + 1 {
                    ctx.claim(Fact::Overtakes { slot });
                }
                self.log.choose(slot, open.value);
                self.execute(ctx);
                has_chosen = true;
            }
        }

        // A chosen value makes room for more proposals.
        if has_chosen {
            self.propose(ctx);
        }
    }

    /// Handles a refusal: an acceptor has promised a higher number, so this ballot has failed. Before the next
    /// ballot, the proposer waits for a random time. The range doubles with each failure; otherwise two proposers
    /// could overtake each other forever (section 2.4).
    pub(super) fn on_nack(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        promised: Ballot,
        ctx: &mut Context<Self>,
    ) {
        if self.bugs.on(Bug::NackCountsAsPromise) && self.role == Role::Candidate {
            return self.on_promise(from, ballot, &Arc::default(), (0, 0), ctx);
        }

        // The next ballot must be above the one named here, even if this refusal is for an old ballot.
        self.seen = self.seen.max(promised);
        if self.role == Role::Follower || ballot != self.ballot || promised <= ballot {
            return;
        }

        narrate!(ctx, Refusal, "gives up ballot {ballot}, because ballot {promised} is higher");
        self.yield_to(None, ctx);
        let widest = self.config.back_off * (1 << self.duels.min(16));
        let widest = widest.min(self.config.election_timeout.to);
        self.duels += 1;
        let wait = SpanRange { from: Span(1), to: widest }.draw(ctx.rng());
        ctx.set_timer(Timer::Election, wait);
    }

    /// Ends the ballot, in favour of the given leader if one is known.
    pub(super) fn yield_to(&mut self, leader: Option<NodeId>, ctx: &mut Context<Self>) {
        let was = std::mem::replace(&mut self.role, Role::Follower);
        self.leader = leader;
        if was == Role::Follower {
            return;
        }

        // Drop the work of the ballot. Clients whose requests were not proposed yet may ask another server.
        ctx.claim(Fact::Follows { epoch: self.seen.epoch() });
        self.promises = Promises::default();
        self.open.clear();
        for command in std::mem::take(&mut self.queue) {
            if let Command::Request(request) = command {
                ctx.refuse(request.id, leader);
            }
        }

        if was == Role::Leader {
            ctx.cancel_timer(Timer::Heartbeat);
            self.give_up_lease();
            self.await_leader(ctx);
        }
    }

    /// Handles a message from a leader whose ballot is at least the promised one.
    #[inline]
    pub(super) fn hear(&mut self, leader: NodeId, ctx: &mut Context<Self>) {
        if self.role != Role::Follower || self.leader != Some(leader) {
            self.yield_to(Some(leader), ctx);
        }
        self.duels = 0;
        self.heard_leader = Some(ctx.now());
        self.await_leader(ctx);
    }

    /// Asks a server that answered recently for the next chosen values. The server that was ahead in phase 1 may be
    /// down.
    fn ask_for_values(&self, ctx: &mut Context<Self>) {
        let me = self.id;
        let now = ctx.now();
        let patience = self.config.election_timeout.to;
        let is_near =
            |server: &NodeId| *server != me && now - self.peers[server.index()].heard <= patience;
        let near: Vec<NodeId> = (0..self.peers.len() as u32).map(NodeId).filter(is_near).collect();
        if let Some(server) = near.get(ctx.rng().index(near.len())) {
            ctx.send(*server, Message::CatchUp { from: self.executed + 1 });
        }
    }

    /// Sends heartbeats, repeats messages that seem lost, and ends the ballot if no majority answers.
    pub(super) fn on_heartbeat_due(&mut self, ctx: &mut Context<Self>) {
        // A leader that is cut off steps down, so that its clients try another server.
        let patience = self.config.election_timeout.to;
        let heard = |server: &NodeId| {
            *server == self.id || ctx.now() - self.peers[server.index()].heard <= patience
        };
        let acceptors = self.acceptors_of(self.executed + 1);
        let answering: NodeSet = acceptors.iter().filter(heard).collect();
        if !self.config.quorums().commit().is_met(*acceptors, answering) {
            narrate!(ctx, Refusal, "steps down, because no quorum has responded in time");
            return self.yield_to(None, ctx);
        }

        narrate!(ctx, Routine, "sends heartbeats");
        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
        self.begin_round(ctx);

        // Repeat whatever still lacks an answer: proposals, requests for chosen values, and requests for promises.
        self.repeat_late_proposals(ctx);
        if self.promises.known_chosen() > self.executed {
            self.ask_for_values(ctx);
        }
        if self.needs_promises() {
            self.prepare_newcomers(ctx);
        }

        self.propose(ctx);
    }

    /// Counts a heartbeat for each open proposal, and sends those again that have waited too long.
    fn repeat_late_proposals(&mut self, ctx: &mut Context<Self>) {
        let mut late = Vec::new();
        for (slot, open) in &mut self.open {
            open.idle += 1;
            if open.idle >= LOST_AFTER {
                open.idle = 0;
                late.push((*slot, open.value.clone()));
            }
        }

        let mut batches = Vec::new();
        for (slot, value) in late {
            self.add_to_batches(&mut batches, slot, value);
        }
        for batch in batches {
            self.send_accept(&batch, ctx);
        }
    }
}
