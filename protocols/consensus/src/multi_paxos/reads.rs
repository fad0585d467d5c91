//! Reads without a slot.
//!
//! **Quorum reads** (Charapko, Ailijiang, Demirbas, "Linearizable Quorum Reads in Paxos", HotStorage 2019). A reader
//! asks a majority of the acceptors for the last slot in which they have voted. It answers when it has executed
//! everything up to the highest of these slots. A majority voted for each completed write, and the reader has asked
//! at least one of these acceptors. No leader is needed. If the acceptors change meanwhile, the acceptors that were
//! asked must still be those of the next slot.
//!
//! **Lease** ("Paxos Made Live", section 5.2). Acceptors that answer a heartbeat ignore other proposers within the
//! shortest election timeout. When a majority has answered, the leader may therefore serve reads alone for this time.
//! The time counts from the *sending* of the heartbeat and is shortened by the possible clock drift. The lease ends
//! when other acceptors decide the next slot, because they have not agreed to wait.

use super::bugs::Bug;
use super::config::Reads;
use super::log::Slot;
use super::message::Message;
use super::{MultiPaxos, Role};
use common::ballot::Ballot;
use common::lease::Lessee;
use common::quorum::agreed;
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, NodeSet, ReadPath, Request, Service, Time, narrate};
use std::collections::VecDeque;

/// Waiting reads, and the rounds of heartbeats.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Pending<S: Service> {
    /// The newest heartbeat round. Numbers are never reused until the process restarts.
    round: u64,
    /// Rounds that no majority has answered yet, with their start times.
    begun: VecDeque<(u64, Time)>,
    /// The newest round that a majority has answered.
    confirmed: u64,
    /// The end of the lease, and the acceptors of which a majority has granted it.
    lease: Option<(Time, NodeSet)>,
    /// The number of the next read. The first number is random. Otherwise an answer to a read from before a restart
    /// could be taken for the answer to a new one.
    pub(super) ticket: u64,
    asked: Vec<Asked<S>>,
}

/// A client's read at this server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Asked<S: Service> {
    ticket: u64,
    at: Time,
    request: Request<S>,
    /// The acceptors of the next slot when the read arrived, and those that have answered.
    acceptors: NodeSet,
    answers: NodeSet,
    /// The highest slot in the answers.
    slot: Slot,
}

/// Maximum number of unanswered rounds that are remembered.
const ROUNDS: usize = 256;

impl<S: Service> Pending<S> {
    pub(super) fn new(ticket: u64) -> Self {
        Pending {
            round: 0,
            begun: VecDeque::new(),
            confirmed: 0,
            lease: None,
            ticket,
            asked: Vec::new(),
        }
    }
}

impl<S: Service> MultiPaxos<S> {
    /// Handles a client's read.
    pub(super) fn on_read(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        match self.config.reads {
            Reads::Local => self.serve(request, ReadPath::Local, ctx),
            Reads::Lease if self.role != Role::Leader => ctx.refuse(request.id, self.leader),
            Reads::Lease if self.may_serve_alone(ctx) => {
                self.serve(request, ReadPath::Lease, ctx);
            }
            _ => self.ask_quorum(request.clone(), ctx),
        }
    }

    fn serve(&mut self, request: &Request<S>, by: ReadPath, ctx: &mut Context<Self>) {
        let reply = self.service.apply(&request.op);
        ctx.claim(Fact::Reads { by });
        ctx.reply(request.id, reply);
    }

    /// Starts a quorum read: it asks the acceptors of the next slot for their last votes.
    fn ask_quorum(&mut self, request: Request<S>, ctx: &mut Context<Self>) {
        let now = ctx.now();
        let patience = self.config.election_timeout.to;
        self.reads.asked.retain(|read| now - read.at <= patience && read.request.id != request.id);

        narrate!(ctx, Routine, "asks the acceptors for the last slot in which they have voted");
        let ticket = self.reads.ticket;
        self.reads.ticket = ticket.wrapping_add(1);
        let acceptors = *self.memberships.of(self.executed + 1);
        for acceptor in acceptors.iter().filter(|acceptor| *acceptor != self.id) {
            ctx.send(acceptor, Message::Query { ticket });
        }

        // The reader answers its own question at once.
        let answers = NodeSet::default();
        self.reads.asked.push(Asked { ticket, at: now, request, acceptors, answers, slot: 0 });
        let slot = self.voted_to();
        self.on_voted(self.id, ticket, slot, ctx);
    }

    fn voted_to(&self) -> Slot {
        self.log.last_voted().max(self.executed)
    }

    /// Handles a reader's question for the last slot in which this acceptor has voted.
    pub(super) fn on_query(&mut self, from: NodeId, ticket: u64, ctx: &mut Context<Self>) {
        let slot =
            if self.bugs.on(Bug::QuorumReadsExecuted) { self.executed } else { self.voted_to() };
        ctx.send(from, Message::Voted { ticket, slot });
    }

    pub(super) fn on_voted(
        &mut self,
        from: NodeId,
        ticket: u64,
        slot: Slot,
        ctx: &mut Context<Self>,
    ) {
        if let Some(read) = self.reads.asked.iter_mut().find(|read| read.ticket == ticket) {
            read.answers.insert(from);
            read.slot = read.slot.max(slot);
            self.serve_reads_at_hand(ctx);
        }
    }

    /// Serves the reads that a majority has answered, once all reported slots are executed.
    #[inline]
    pub(super) fn serve_reads_at_hand(&mut self, ctx: &mut Context<Self>) {
        let executed = self.executed;
        let quorum = self.config.quorums().election();
        let is_at_hand =
            |read: &Asked<S>| quorum.is_met(read.acceptors, read.answers) && read.slot <= executed;
        while let Some(index) = self.reads.asked.iter().position(is_at_hand) {
            let read = self.reads.asked.remove(index);
            let leads = self.role == Role::Leader;
            if *self.memberships.of(executed + 1) != read.acceptors {
                return self.ask_quorum(read.request, ctx);
            }
            let by = if leads { ReadPath::ReadIndex } else { ReadPath::FollowerReadIndex };
            self.serve(&read.request, by, ctx);
        }
    }

    /// Sends a heartbeat to every server. An answer shows that no other proposer had overtaken this leader there at
    /// this moment.
    pub(super) fn begin_round(&mut self, ctx: &mut Context<Self>) {
        self.reads.round += 1;
        if self.reads.begun.len() == ROUNDS {
            self.reads.begun.pop_front();
        }
        self.reads.begun.push_back((self.reads.round, ctx.now()));

        let round = self.reads.round;
        self.peers[self.id.index()].round = round;
        let ballot = self.ballot;
        let chosen = self.executed;
        ctx.broadcast(Message::Heartbeat { ballot, round, chosen });
        self.confirm_rounds(ctx);
    }

    /// Handles the answer to a heartbeat. The answering server may have voted in a slot that this leader has not
    /// reached. That value was never chosen, but a reader may wait for the slot, so the leader fills it.
    pub(super) fn on_alive(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        round: u64,
        voted: Slot,
        ctx: &mut Context<Self>,
    ) {
        if self.role != Role::Leader || ballot != self.ballot {
            return;
        }

        // Record the answer, and decide the slots up to the server's last vote.
        let peer = &mut self.peers[from.index()];
        peer.heard = ctx.now();
        if voted >= self.next_slot {
            self.promises.last = self.promises.last.max(voted);
            self.propose(ctx);
        }

        let peer = &mut self.peers[from.index()];
        if round > peer.round {
            peer.round = round;
            self.confirm_rounds(ctx);
        }
    }

    /// Checks which rounds a majority has answered.
    fn confirm_rounds(&mut self, ctx: &mut Context<Self>) {
        let acceptors = *self.acceptors_of(self.executed + 1);
        let rounds = acceptors.iter().map(|server| self.peers[server.index()].round);
        let confirmed = agreed(rounds, self.config.quorums().commit().size(acceptors.len()));
        if confirmed <= self.reads.confirmed {
            return;
        }
        self.reads.confirmed = confirmed;
        self.duels = 0;

        // The newest of the confirmed rounds gives the longest lease.
        let mut began = None;
        while let Some((round, at)) = self.reads.begun.front().copied()
            && round <= confirmed
        {
            began = Some(at);
            self.reads.begun.pop_front();
        }
        if let Some(began) = began
            && self.config.reads == Reads::Lease
        {
            self.extend_lease(began, acceptors, ctx);
        }
    }

    /// Extends the lease. It counts from the start of the round, because an acceptor may have answered long ago.
    fn extend_lease(&mut self, began: Time, acceptors: NodeSet, ctx: &mut Context<Self>) {
        let from = if self.bugs.on(Bug::LeaseFromAnswers) { ctx.now() } else { began };
        let until = match self.bugs.on(Bug::LeaseWithoutDrift) {
            true => from + self.config.election_timeout.from,
            false => from + self.config.lease(),
        };
        if self.lease_until().is_none_or(|held| held < until) {
            self.reads.lease = Some((until, acceptors));
            narrate!(
                ctx,
                Routine,
                "extends its lease to {} from now",
                until.since(ctx.now()).short()
            );
            ctx.claim(Fact::Leases { until: until.0 });
        }
    }

    fn may_serve_alone(&self, ctx: &Context<Self>) -> bool {
        let holds = self.lease_until().is_some_and(|until| ctx.now() < until);
        holds || self.bugs.on(Bug::ReadWithoutQuorum)
    }

    /// Gives up the lease, because this server no longer leads.
    pub(super) fn give_up_lease(&mut self) {
        self.reads.begun.clear();
        self.reads.lease = None;
    }
}

impl<S: Service> Lessee for MultiPaxos<S> {
    /// The end of the lease. A leader has none until it has executed everything that earlier ballots may have chosen.
    fn lease_until(&self) -> Option<Time> {
        if self.role != Role::Leader || !self.is_established() {
            return None;
        }
        let (until, acceptors) = self.reads.lease.as_ref()?;
        (self.memberships.of(self.executed + 1) == acceptors).then_some(*until)
    }

    fn relies_on(&self, node: NodeId) -> bool {
        self.peers[node.index()].round >= self.reads.confirmed
    }

    fn can_decide(&self) -> bool {
        self.role == Role::Leader && self.is_established()
    }
}
