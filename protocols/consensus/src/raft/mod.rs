//! Raft: a replicated log with one elected leader at a time.
//!
//! **Papers.** Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)", 2014;
//! its Fig. 2 is the protocol. Ongaro's thesis, "Consensus: Bridging Theory and Practice", Stanford 2014, adds what a
//! real system needs.
//!
//! **The idea.** Every server keeps a log of commands and applies them, in order, to its copy of the service. If the
//! logs agree, so do the copies. Raft elects one *leader*, which alone appends to the log. The other servers are
//! *followers*, and the leader makes their logs equal to its own.
//!
//! **Election.** Time is divided into numbered *terms*. A follower that hears from no leader for a random time becomes
//! a *candidate*: it starts the next term and asks for votes. Each server votes once per term, and a majority of the
//! votes makes the candidate the leader. So a term has at most one leader. Every message carries a term, which shows an
//! old leader that it was replaced.
//!
//! **Replication.** The leader sends new entries together with the index and the term of the entry before them. A
//! follower accepts them only if it has that entry. Otherwise the leader goes back until the logs match, and the
//! follower replaces the rest. An entry of the leader's term is *committed* when a majority has stored it durably, and
//! all earlier entries are committed with it. Servers apply only committed entries.
//!
//! **Why it is safe.** A server votes only for a candidate whose log is at least as up to date as its own. The majority
//! that stored a committed entry and the majority that elects a later leader have a server in common. So every later
//! leader has the entry.
//!
//! **Reading order.** Start with [`Raft`], `handle` and `on_request` in this file, and with the messages in
//! `message.rs`. Then read `election.rs` and `replication.rs`, which complete Fig. 2. Each of `snapshot.rs`,
//! `reads.rs`, `members.rs` with `change.rs`, and `transfer.rs` adds one feature. `invariants/` checks the properties.
//! On a first reading, take every `bugs.on(..)` as false: it is true only if a scenario plants that bug.
//!
//! **Promises** are in [`promises`]: safety under every crash, delay, loss and partition, and liveness once a majority
//! is connected again.
//!
//! **Limits.** A server whose disk loses synced data, or reports a sync that did not happen, may vote twice or forget
//! what it acknowledged. Raft promises nothing in this case. Lease reads need clocks with a bounded drift. A removed
//! server that returns must have its old disk; with an empty disk it needs a new name.
//!
//! | in the papers | here |
//! |---|---|
//! | Fig. 2, state | [`Raft`], `log`, [`message::Record`] |
//! | Fig. 2, leader election; sections 5.2, 5.4.1; Pre-Vote (thesis 9.6); disruptive servers (4.2.3) | `election` |
//! | Fig. 2, log replication; sections 5.3, 5.4.2; batching and pipelining (thesis 10.2) | `replication` |
//! | Fig. 13, section 7, log compaction and snapshots | `snapshot` |
//! | section 6; thesis, chapter 4: configurations, joint majorities | `members` |
//! | section 6; thesis, chapter 4: membership changes, learners, removal of the leader | `change` |
//! | section 8, client sessions (thesis 6.3) | [`session`] |
//! | section 8, read-only requests; read-index and leases (thesis 6.4) | `reads` |
//! | leadership transfer (thesis 3.10) | `transfer` |
//! | Fig. 3, the safety properties | [`invariants`], [`promises`] |
//! | known implementation mistakes | [`bugs`], `misread` |

pub mod bugs;
pub(crate) mod change;
pub mod config;
mod election;
pub mod etcd;
#[doc(hidden)]
pub mod invariants;
pub(crate) mod log;
pub(crate) mod members;
#[doc(hidden)]
pub mod message;
mod misread;
#[doc(hidden)]
pub mod promises;
mod protocol;
pub(crate) mod reads;
mod replication;
mod show;
pub(crate) mod snapshot;
pub(crate) mod start;
mod transfer;
mod words;

use bugs::{Bug, Bugs};
use change::Change;
use common::front::WatchesAndTimeouts;
use common::lease::Lessee;
use common::session::{self, Sessions};
pub use config::Config;
use log::{Index, Log, Payload, Term};
use members::{Members, Membership};
use message::{Message, Record, Timer};
use replication::Progress;
use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use sim_core::{
    Abilities, Context, Fact, NodeId, NodeSet, Process, Reporting, Request, Service, Span, Time,
    Wording, narrate,
};
use snapshot::{Incoming, Snapshot};
use std::sync::Arc;
use transfer::Transfer;

/// The current role of a server (section 5.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub enum Role {
    /// It answers requests of leaders and candidates.
    Follower,
    /// It asks whether it could win an election (Pre-Vote).
    PreCandidate,
    /// It asks for votes.
    Candidate,
    /// It leads its term.
    Leader,
}

/// A server. The field names are those of Fig. 2.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Raft<S: Service> {
    id: NodeId,
    config: Arc<Config>,
    bugs: Bugs,
    /// Reports show a log whole up to this length.
    #[serde(skip)]
    shown_whole: Index,

    // These are on disk before a message that depends on them is sent.
    term: Term,
    voted_for: Option<NodeId>,
    log: Log<S>,
    snapshot: Option<Arc<Snapshot<S>>>,
    // The configurations in the log and in the snapshot.
    members: Members,

    // The committed part of the log, and the state that results from it.
    commit_index: Index,
    last_applied: Index,
    service: S,
    sessions: Sessions<S::Reply>,

    // Elections.
    role: Role,
    leader: Option<NodeId>,
    heard_leader: Option<Time>,
    booted: Time,
    votes: NodeSet,

    // What a leader knows of each server, including itself.
    progress: Vec<Progress<S>>,
    /// The servers to which it sends its log.
    peers: NodeSet,
    change: Option<Change<S>>,
    reads: reads::Pending<S>,
    transfer: Option<Transfer>,
    incoming: Option<Incoming<S>>,
    /// The watches and timeouts of the service.
    front: WatchesAndTimeouts<S>,
}

impl<S: Service> Process for Raft<S> {
    type Message = Message<S>;
    type Timer = Timer;
    type Record = Record<S>;
    type Service = S;
    type Config = Config;

    const KINDS: &'static [&'static str] = Message::<S>::KINDS;
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .wording(Wording::DEFAULT.epoch("term").slot("entry"))
        .voters(Self::electors)
        .status(show::status)
        .label(show::label)
        .phrases(words::phrases())
        .log("term", show::log_end)
        .revision(|raft| Some(show::revision(raft)))
        .election_messages(elects)
        .purpose(Message::purpose);
    const ABILITIES: Abilities<Self> = Abilities::<Self>::DEFAULT
        .has_connections(|config| config.connections.resets)
        .changes_members()
        .hands_over()
        .election_timer(Self::election_timer)
        .syncs_in_background(syncs_in_background)
        .goes_ahead_of_disk(goes_ahead_of_disk);

    fn boot(config: &Config, disk: &[Record<S>], ctx: &mut Context<Self>) -> Self {
        // Only the disk survives a crash. A snapshot on it restores applied state.
        let mut raft = Raft::new(config, ctx);
        raft.recover(disk);
        if raft.last_applied > 0 {
            ctx.claim(Fact::Recovers { slot: raft.last_applied, state: raft.digest() });
        }

        // Every server starts as a follower that waits for a leader.
        raft.await_leader(ctx);
        if let Some(period) = raft.config.transfer_every {
            ctx.set_timer(Timer::Rebalance, period);
        }
        raft
    }

    fn on_message(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        // Some planted bugs change a message before the rules see it.
        match self.bugs == Bugs::default() {
            true => self.handle(from, message, ctx),
            false => self.misread(from, message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Election => self.on_election_timeout(ctx),
            Timer::Heartbeat => self.on_heartbeat_due(ctx),
            Timer::Rebalance => self.on_rebalance_due(ctx),
            Timer::TransferLate => self.on_transfer_late(ctx),
        }
    }

    /// Handles a client's request. Writes go through the log. Reads are served as the option `reads` says.
    fn on_request(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        // Any server says which leader it believes in.
        let leader = self.leader.map(|leader| (leader, self.term));
        if let Some(belief) = S::belief(&request.op, leader) {
            return ctx.reply(request.id, belief);
        }

        // A watch needs no log entry. A server that has long had no leader may refuse it, because no events will come.
        let patience = self.config.election_timeout.from * 3;
        if S::is_watch(&request.op)
            && self.front.lacks_leader(leader.is_some(), patience, ctx.now())
            && self.config.ends_leaderless_watches
        {
            return ctx.refuse(request.id, None);
        }
        if self.front.try_open(request, &self.service, ctx) {
            return;
        }

        // Depending on the options, the renewal of a session and a read bypass the log too.
        if S::session(&request.op).is_some()
            && self.front.answers(request, self.role == Role::Leader)
        {
            self.front.try_renew(request, &self.service, true, ctx);
            return;
        }
        if S::is_read(&request.op) && self.config.reads != config::Reads::Log {
            return self.on_read(request, ctx);
        }

        self.on_write(request, ctx);
    }

    fn state_summary(&self) -> String {
        show::state_summary(self)
    }

    #[inline]
    fn kind(message: &Message<S>) -> usize {
        message.kind()
    }

    #[inline]
    fn size(message: &Message<S>) -> u32 {
        message.size()
    }
}

/// Whether a message belongs to an election. AppendEntries does not, although it announces a new leader.
#[inline]
fn elects<S: Service>(message: &Message<S>) -> bool {
    matches!(
        message,
        Message::PreVote(_)
            | Message::PreVoteReply { .. }
            | Message::RequestVote(_)
            | Message::Vote { .. }
            | Message::TimeoutNow { .. }
    )
}

/// Only a leader's own vote for an entry depends on its disk (thesis, section 10.2.1).
fn syncs_in_background<S: Service>(raft: &Raft<S>, message: &Message<S>) -> Option<Span> {
    let is_own_entry = matches!(message, Message::OwnSync { .. });
    (is_own_entry && !raft.config.blocking_fsync).then_some(raft.config.election_timeout.from)
}

/// A heartbeat mentions only the term and entries that are known to be on disk.
fn goes_ahead_of_disk<S: Service>(raft: &Raft<S>, message: &Message<S>) -> bool {
    let is_heartbeat =
        |append: &message::AppendEntries<S>| raft.leads() && append.entries.is_empty();
    !raft.config.heartbeats_wait_for_disk
        && matches!(message, Message::AppendEntries(append) if is_heartbeat(append))
}

impl<S: Service> Raft<S> {
    /// Creates a follower with an empty log, as on the first start.
    fn new(config: &Config, ctx: &mut Context<Self>) -> Self {
        let now = ctx.now();
        Raft {
            // The identity and the options never change.
            id: ctx.id(),
            config: Arc::new(config.of_server(ctx.id())),
            bugs: Bugs::of(&config.bugs),
            shown_whole: start::shown_whole(&config.start),

            // `recover` fills in the durable state from the disk.
            term: 0,
            voted_for: None,
            log: Log::default(),
            snapshot: None,
            members: Members::from(0, Membership::of(config.first_voters(ctx.nodes()))),

            // Nothing is known to be committed yet.
            commit_index: 0,
            last_applied: 0,
            service: S::with_bugs(&config.service_bugs),
            sessions: Sessions::default(),

            // The server has not heard from a leader yet.
            role: Role::Follower,
            leader: None,
            heard_leader: None,
            booted: now,
            votes: NodeSet::default(),

            // No replication, change, read or transfer is in progress.
            progress: (0..ctx.nodes()).map(|_| Progress::new(1, now)).collect(),
            peers: NodeSet::default(),
            change: None,
            reads: reads::Pending::new(ctx.rng().bits()),
            transfer: None,
            incoming: None,
            front: WatchesAndTimeouts::new(config.lessor.rules(config)),
        }
    }

    /// Restores the state from the journal.
    fn recover(&mut self, disk: &[Record<S>]) {
        for record in disk {
            match record {
                Record::Hard { term, voted_for } => {
                    (self.term, self.voted_for) = (*term, *voted_for);
                }
                Record::Snapshot(snapshot) => self.restore(snapshot.clone()),
                // A later record for an index replaces the earlier entry and all that follow it.
                Record::Entry { index, entry } if *index <= self.log.last_index() + 1 => {
                    self.truncate_from(*index);
                    self.push(entry.clone());
                }
                // An entry after a gap cannot be used.
                Record::Entry { .. } => {}
            }
        }

        if self.bugs.on(Bug::TermResetOnRestart) {
            (self.term, self.voted_for) = (self.log.last_term(), None);
        }
    }

    /// Handles a request that needs the leader: it normally becomes an entry of the log.
    #[inline]
    fn on_write(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        // Only the leader appends. A refusal names the server that the client should try next.
        if self.role != Role::Leader {
            return ctx.refuse(request.id, self.leader);
        }

        // The log must not grow during a transfer, or the next leader might never catch up (thesis, section 3.10).
        if let Some(transfer) = &self.transfer {
            narrate!(
                ctx,
                Refusal,
                "takes no write, because it is handing over to {}",
                transfer.target
            );
            return ctx.refuse(request.id, Some(transfer.target));
        }
        if let Some(target) = S::successor(&request.op) {
            return self.on_hand_over(request, target, ctx);
        }

        // A client may repeat a request that was already executed (section 8).
        if session::answer_old(&self.sessions, request.id, ctx) {
            return;
        }

        // Limit the uncommitted entries, or retries could grow the log faster than the followers receive it.
        if self.log.last_index().saturating_sub(self.commit_index) >= self.config.longest_tail() {
            return ctx.refuse(request.id, None);
        }

        match S::members(&request.op) {
            Some(wanted) => self.on_change(request, wanted, ctx),
            None => self.propose(Payload::Request(request.clone()), ctx),
        }
    }

    /// Handles a message by the rules of its kind.
    pub(super) fn handle(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        // A higher term makes any server a follower, before it looks at the rest of the message.
        if self.is_bound_by_term(message) && message.term() > self.term {
            self.step_down(message.term(), ctx);
        }

        match message {
            // These messages elect a leader.
            Message::PreVote(ask) => self.on_pre_vote(from, ask, ctx),
            Message::PreVoteReply { term, granted } => {
                self.on_pre_vote_reply(from, *term, *granted, ctx);
            }
            Message::RequestVote(ask) => self.on_request_vote(from, ask, ctx),
            Message::Vote { term, granted } => self.on_vote(from, *term, *granted, ctx),

            // These replicate the leader's log.
            Message::AppendEntries(append) => self.on_append_entries(from, append, ctx),
            Message::Appended { term, round, outcome } => {
                self.on_appended(from, *term, *round, *outcome, ctx);
            }
            Message::OwnSync { term, index } => self.on_own_sync(*term, *index, ctx),

            // A snapshot replaces entries that the leader has compacted.
            Message::InstallSnapshot { term, round, snapshot, offset, data, done } => {
                let reply = (*term, *round);
                self.on_install_snapshot(from, reply, snapshot, *offset, data, *done, ctx);
            }
            Message::Installed { term, round, last_index, wanted } => {
                self.on_installed(from, *term, *round, *last_index, *wanted, ctx);
            }

            // The leader hands over to this server.
            Message::TimeoutNow { term } => self.on_timeout_now(*term, ctx),

            // A follower needs the leader's commit index to serve a read.
            Message::ReadIndex { term, ticket } => self.on_read_index(from, *term, *ticket, ctx),
            Message::ReadIndexReply { ticket, index, .. } => {
                self.on_read_index_reply(*ticket, *index, ctx);
            }
        }
    }

    /// Whether a higher term in this message makes its receiver adopt that term and step down, as Fig. 2 demands. The
    /// thesis has exceptions: a Pre-Vote and a granted answer to it only mention a term (9.6), and a voter may ignore
    /// a candidate (4.2.3).
    fn is_bound_by_term(&self, message: &Message<S>) -> bool {
        !matches!(
            message,
            Message::PreVote(_)
                | Message::PreVoteReply { granted: true, .. }
                | Message::RequestVote(_)
        )
    }

    /// Writes the term and the vote. Messages that are sent after this call wait for the disk.
    fn save_term(&mut self, ctx: &mut Context<Self>) {
        ctx.append(Record::Hard { term: self.term, voted_for: self.voted_for });
        ctx.sync();
    }

    /// Appends an entry to the log and writes it to disk.
    fn append(&mut self, entry: log::Entry<S>, ctx: &mut Context<Self>) {
        ctx.append(Record::Entry { index: self.log.last_index() + 1, entry: entry.clone() });
        self.push(entry);
    }

    /// Adds an entry to the log in memory. A configuration takes effect at once.
    #[inline]
    fn push(&mut self, entry: log::Entry<S>) {
        if let Payload::Members(change) = &entry.payload {
            self.members.push(self.log.last_index() + 1, change.members);
        }
        self.log.push(entry);
    }

    /// Drops the entries from this index on, together with their configurations.
    fn truncate_from(&mut self, index: Index) {
        self.log.truncate_from(index);
        if !self.bugs.on(Bug::ConfigNotReverted) {
            self.members.truncate_from(index);
        }
    }

    /// Executes the committed entries that were not applied yet, in the order of the log (Fig. 2). The leader answers
    /// the client.
    fn apply_committed(&mut self, ctx: &mut Context<Self>) {
        while self.last_applied < self.commit_index {
            let slot = self.last_applied + 1;
            let Some(entry) = self.log.get(slot) else { break };
            let epoch = entry.term;
            let value = entry.checksum;

            // Find the request that this entry answers. A membership change is not finished while it is joint.
            let request = match &entry.payload {
                Payload::Nothing => None,
                Payload::Request(request) => Some(request),
                Payload::Members(change) if change.members.is_joint() => None,
                Payload::Members(change) => {
                    let members = change.members.voters.len() as u32;
                    ctx.claim(Fact::Reconfigures { slot, members });
                    change.request.as_ref()
                }
            };

            // The sessions ensure that a request is executed once, even if it is in the log twice.
            if let Some(request) = request {
                let leads = self.role == Role::Leader;
                let max_sessions = self.config.sessions;
                self.bugs.reopen_sessions(&mut self.sessions);
                let service = &mut self.service;
                let sessions = &mut self.sessions;
                session::execute(service, sessions, request, slot, max_sessions, leads, ctx);
            }

            // Report the entry to the checkers. Hashing the state is slow, so it is done only where a snapshot is due.
            self.last_applied = slot;
            let state = if self.snapshot_is_due() { self.digest() } else { 0 };
            ctx.claim(Fact::Decides { slot, epoch, value, state });
            if state != 0 {
                self.take_snapshot(ctx);
            }
        }

        // Reads, watches and timeouts may have waited for these entries.
        self.serve_reads_at_hand(ctx);
        self.front.applied(&self.service, ctx);
        if self.role == Role::Leader {
            self.front.applied_at_leader(&self.service, ctx.now());
        }
    }

    /// A hash of the replicated state: the service and the sessions. It is never 0.
    fn digest(&self) -> u64 {
        stable_hash(&(&self.service, &self.sessions)).max(1)
    }
}

/// The state that observers may read.
impl<S: Service> Raft<S> {
    /// `currentTerm`.
    pub fn term(&self) -> Term {
        self.term
    }
    fn leads(&self) -> bool {
        self.role == Role::Leader
    }
    /// `votedFor`.
    pub fn voted_for(&self) -> Option<NodeId> {
        self.voted_for
    }
    /// Its role.
    pub fn role(&self) -> Role {
        self.role
    }
    /// The leader of its term, if it knows one.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }
    /// Its log.
    pub fn log(&self) -> &Log<S> {
        &self.log
    }
    /// `commitIndex`.
    pub fn commit_index(&self) -> Index {
        self.commit_index
    }
    /// `lastApplied`.
    pub fn last_applied(&self) -> Index {
        self.last_applied
    }
    /// Its copy of the service.
    pub fn service(&self) -> &S {
        &self.service
    }
    /// The last index that its newest snapshot covers; 0 without a snapshot.
    pub fn snapshot_index(&self) -> Index {
        self.snapshot.as_ref().map_or(0, |snapshot| snapshot.index)
    }
    /// `matchIndex` of a server, while it leads.
    pub fn match_index(&self, server: NodeId) -> Index {
        self.progress.get(server.index()).map_or(0, |progress| progress.match_index)
    }
    /// The servers to which it sends its log, while it leads.
    pub fn peers(&self) -> NodeSet {
        self.peers
    }
    /// The server to which it transfers its leadership, if a transfer is in progress.
    pub fn successor(&self) -> Option<NodeId> {
        self.transfer.as_ref().map(|transfer| transfer.target)
    }
    /// Its options.
    pub fn config(&self) -> &Config {
        &self.config
    }
}

impl<S: Service> Lessee for Raft<S> {
    fn lease_until(&self) -> Option<Time> {
        (self.role == Role::Leader).then_some(self.reads.lease_until).flatten()
    }

    fn relies_on(&self, node: NodeId) -> bool {
        self.progress[node.index()].round >= self.reads.confirmed
    }

    fn can_decide(&self) -> bool {
        self.leads()
    }
}
