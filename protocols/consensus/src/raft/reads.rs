//! Reads without a log entry (section 8; thesis, section 6.4).
//!
//! **Read-index.** The leader notes its commit index, which is up to date once it has committed an entry of its own
//! term. It then confirms with a round of heartbeats that it still leads, and serves the read. A follower asks the
//! leader for such an index, and serves the read when it has applied the log up to there.
//!
//! **Lease.** Voters that answer a heartbeat round do not vote for another server within the shortest election
//! timeout. When a majority has answered, the leader may therefore serve reads alone for this time. The time counts
//! from the *start* of the round and is shortened by the possible clock drift.

use super::bugs::Bug;
use super::config;
use super::log::{Index, Term};
use super::message::Message;
use super::{Raft, Role};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, ReadPath, Request, Service, Time, narrate};
use std::collections::VecDeque;

/// Waiting reads, and the heartbeat rounds that confirm them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Pending<S: Service> {
    /// The newest heartbeat round. Numbers are never reused until the process restarts.
    pub(super) round: u64,
    /// Rounds that no majority has answered yet, with their start times.
    begun: VecDeque<(u64, Time)>,
    /// The newest round that a majority has answered.
    pub(super) confirmed: u64,
    /// Reads that arrived before the leader had committed an entry of its term.
    pub(super) early: Vec<Reader<S>>,
    /// Reads that wait for a round to be confirmed.
    pub(super) waiting: VecDeque<Waiting<S>>,
    /// The end of the leader's lease. Until then, it may serve reads alone.
    pub(super) lease_until: Option<Time>,
    /// Whether the leader has asked another server to start an election. Voters answer that server at once, so this
    /// leader takes no lease for the rest of the term.
    lease_given_up: bool,
    /// The number of the next read for which this follower asks the leader. The first number is random. Otherwise an
    /// answer to a read from before a restart could be taken for the answer to a new one.
    pub(super) ticket: u64,
    /// Reads for which this follower has asked the leader.
    pub(super) asked: Vec<Asked<S>>,
}

/// The client or follower that reads.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Reader<S: Service> {
    Client(Request<S>),
    Follower { node: NodeId, ticket: u64 },
}

/// A read that waits at the leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Waiting<S: Service> {
    pub round: u64,
    index: Index,
    reader: Reader<S>,
}

/// A read that waits at a follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Asked<S: Service> {
    ticket: u64,
    at: Time,
    request: Request<S>,
    /// The index in the leader's answer.
    pub index: Option<Index>,
}

/// Maximum number of unanswered rounds that are remembered.
const ROUNDS: usize = 256;

impl<S: Service> Pending<S> {
    pub(super) fn new(ticket: u64) -> Self {
        Pending {
            round: 0,
            begun: VecDeque::new(),
            confirmed: 0,
            early: Vec::new(),
            waiting: VecDeque::new(),
            lease_until: None,
            lease_given_up: false,
            ticket,
            asked: Vec::new(),
        }
    }
}

impl<S: Service> Raft<S> {
    /// The newest round that this server counts as answered by a majority.
    pub fn confirmed_round(&self) -> u64 {
        self.reads.confirmed
    }

    /// Handles a client's read.
    pub(super) fn on_read(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        // A local read asks no other server, so its result may be stale.
        let reads = self.config.reads;
        if reads == config::Reads::Local {
            return self.serve(request, ReadPath::Local, ctx);
        }

        // The leader passes the read to a follower, serves it under its lease, or first confirms that it still leads.
        if self.role == Role::Leader {
            return match (reads, self.best_follower()) {
                (config::Reads::FollowerReadIndex, Some(follower)) => {
                    ctx.refuse(request.id, Some(follower));
                }
                (config::Reads::Lease, _) if self.holds_lease(ctx) => {
                    self.serve(request, ReadPath::Lease, ctx);
                }
                _ => self.begin_read(Reader::Client(request.clone()), ctx),
            };
        }

        // A follower's commit index may be behind, so it needs the leader's. With leases, only the leader serves reads.
        if self.bugs.on(Bug::FollowerReadOwnCommit) {
            return self.serve(request, ReadPath::Local, ctx);
        }
        if reads == config::Reads::Lease {
            return ctx.refuse(request.id, self.leader);
        }
        self.ask_leader(request, ctx);
    }

    fn serve(&mut self, request: &Request<S>, by: ReadPath, ctx: &mut Context<Self>) {
        let reply = self.service.apply(&request.op);
        ctx.claim(Fact::Reads { by });
        ctx.reply(request.id, reply);
    }

    /// Whether the leader knows what is committed. It does once it has committed an entry of its own term.
    fn knows_what_is_committed(&self) -> bool {
        self.log.term_at(self.commit_index) == Some(self.term)
            || self.bugs.on(Bug::ReadindexBeforeTermCommit)
    }

    /// Starts a read at the leader: it notes the commit index, and waits for a round of heartbeats.
    fn begin_read(&mut self, reader: Reader<S>, ctx: &mut Context<Self>) {
        if !self.knows_what_is_committed() {
            narrate!(
                ctx,
                Routine,
                "lets the read wait until it has committed an entry of its term"
            );
            return self.reads.early.push(reader);
        }

        // The round must start after the read has arrived: older answers do not show that the server still leads.
        let is_new = !self.bugs.on(Bug::ReadindexReusesOldAcks);
        let round = self.reads.round + u64::from(is_new);
        self.reads.waiting.push_back(Waiting { round, index: self.commit_index, reader });
        narrate!(ctx, Routine, "takes its commit index {} as the read index", self.commit_index);
        if is_new {
            narrate!(ctx, Routine, "sends new heartbeats to confirm that it leads");
            self.begin_round(ctx);
        }
        self.serve_confirmed(ctx);
    }

    /// Starts the reads that waited for the first committed entry of the term.
    #[inline]
    pub(super) fn begin_early_reads(&mut self, ctx: &mut Context<Self>) {
        for reader in std::mem::take(&mut self.reads.early) {
            self.begin_read(reader, ctx);
        }
    }

    /// Sends a heartbeat to every follower. The answers show that this server still led after this moment.
    pub(super) fn begin_round(&mut self, ctx: &mut Context<Self>) {
        // Remember when the round starts, because a lease counts from there.
        self.reads.round += 1;
        if self.reads.begun.len() == ROUNDS {
            self.reads.begun.pop_front();
        }
        let now = self.bugs.lease_clock(ctx);
        self.reads.begun.push_back((self.reads.round, now));

        // The leader counts as having answered its own round.
        let me = self.id.index();
        self.progress[me].round = self.reads.round;
        for server in (0..self.progress.len()).filter(|server| *server != me) {
            let server = NodeId(server as u32);
            if self.peers.contains(server) {
                self.send_heartbeat(server, ctx);
            }
        }

        // A single voter is a majority already.
        self.confirm_rounds(ctx);
    }

    /// Checks which rounds a majority has answered.
    pub(super) fn confirm_rounds(&mut self, ctx: &mut Context<Self>) {
        let answered = self.agreed_beyond(self.reads.confirmed, |progress| progress.round);
        let Some(confirmed) = answered else { return };
        self.reads.confirmed = confirmed;

        // The newest of the confirmed rounds gives the longest lease.
        let mut began = None;
        while let Some((round, at)) = self.reads.begun.front()
            && *round <= confirmed
        {
            began = Some(*at);
            self.reads.begun.pop_front();
        }
        if let Some(began) = began {
            self.extend_lease(began, ctx);
        }

        self.serve_confirmed(ctx);
    }

    /// Answers the waiting reads whose round a majority has confirmed.
    fn serve_confirmed(&mut self, ctx: &mut Context<Self>) {
        while let Some(read) = self.reads.waiting.front()
            && read.round <= self.reads.confirmed
            && let Some(read) = self.reads.waiting.pop_front()
        {
            match read.reader {
                Reader::Client(request) => self.serve(&request, ReadPath::ReadIndex, ctx),
                Reader::Follower { node, ticket } => {
                    let term = self.term;
                    let index = read.index;
                    ctx.send(node, Message::ReadIndexReply { term, ticket, index });
                }
            }
        }
    }

    /// Extends the lease. It counts from the start of the round, not from the arrival of the answers, because a voter
    /// may have answered long ago (thesis, Fig. 6.3).
    fn extend_lease(&mut self, began: Time, ctx: &mut Context<Self>) {
        if self.config.reads != config::Reads::Lease || self.reads.lease_given_up {
            return;
        }
        let from = if self.bugs.on(Bug::LeaseFromAckArrival) { ctx.now() } else { began };
        let until = from + self.bugs.lease(&self.config);
        if self.reads.lease_until.is_none_or(|held| held < until) {
            self.reads.lease_until = Some(until);
            narrate!(
                ctx,
                Routine,
                "extends its lease to {} from now",
                until.since(self.bugs.lease_clock(ctx)).short()
            );
            ctx.claim(Fact::Leases { until: until.0 });
        }
    }

    fn holds_lease(&self, ctx: &Context<Self>) -> bool {
        let now = self.bugs.lease_clock(ctx);
        self.knows_what_is_committed() && self.reads.lease_until.is_some_and(|until| now < until)
    }

    /// Gives up the lease for the rest of this term.
    pub(super) fn give_up_lease(&mut self) {
        if self.bugs.on(Bug::TransferKeepsLease) {
            return;
        }
        self.reads.lease_until = None;
        self.reads.lease_given_up = true;
    }

    /// Refuses all waiting reads, because this server no longer leads. The clients may ask another server.
    pub(super) fn give_up_reads(&mut self, ctx: &mut Context<Self>) {
        let early = std::mem::take(&mut self.reads.early);
        let waiting = std::mem::take(&mut self.reads.waiting);
        for reader in early.into_iter().chain(waiting.into_iter().map(|read| read.reader)) {
            if let Reader::Client(request) = reader {
                ctx.refuse(request.id, None);
            }
        }
        self.reads.begun.clear();
        self.reads.lease_until = None;
        self.reads.lease_given_up = false;
    }

    /// Handles a client's read at a follower: it asks the leader for an index.
    fn ask_leader(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        let Some(leader) = self.leader else { return ctx.refuse(request.id, None) };

        // Forget reads that have waited too long, and an earlier attempt of this one.
        let now = ctx.now();
        let patience = self.config.election_timeout.to;
        self.reads.asked.retain(|read| now - read.at <= patience && read.request.id != request.id);

        let ticket = self.reads.ticket;
        self.reads.ticket = ticket.wrapping_add(1);
        self.reads.asked.push(Asked { ticket, at: now, request: request.clone(), index: None });
        narrate!(ctx, Routine, "asks {leader} for the read index");
        ctx.send(leader, Message::ReadIndex { term: self.term, ticket });
    }

    /// Handles a follower's request for an index.
    pub(super) fn on_read_index(
        &mut self,
        from: NodeId,
        term: Term,
        ticket: u64,
        ctx: &mut Context<Self>,
    ) {
        if self.role == Role::Leader && term == self.term {
            self.begin_read(Reader::Follower { node: from, ticket }, ctx);
        }
    }

    /// Handles the leader's answer.
    pub(super) fn on_read_index_reply(
        &mut self,
        ticket: u64,
        index: Index,
        ctx: &mut Context<Self>,
    ) {
        if let Some(read) = self.reads.asked.iter_mut().find(|read| read.ticket == ticket) {
            read.index = Some(index);
            self.serve_reads_at_hand(ctx);
        }
    }

    /// Serves the reads whose index this follower has applied.
    #[inline]
    pub(super) fn serve_reads_at_hand(&mut self, ctx: &mut Context<Self>) {
        let applied = self.last_applied;
        let is_at_hand = |read: &Asked<S>| read.index.is_some_and(|index| index <= applied);
        while let Some(position) = self.reads.asked.iter().position(is_at_hand) {
            let read = self.reads.asked.remove(position);
            self.serve(&read.request, ReadPath::FollowerReadIndex, ctx);
        }
    }

    /// Sets the known leader. Reads for which another leader was asked are refused, because no answer will come.
    #[inline]
    pub(super) fn set_leader(&mut self, leader: Option<NodeId>, ctx: &mut Context<Self>) {
        if self.leader != leader {
            self.leader = leader;
            for read in std::mem::take(&mut self.reads.asked) {
                ctx.refuse(read.request.id, leader);
            }
        }
    }
}
