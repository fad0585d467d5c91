//! Zab: the atomic broadcast of ZooKeeper. A primary gives its history to a quorum, and then broadcasts transactions.
//!
//! **Papers.** Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems", DSN 2011, is
//! the protocol. Hunt, Konar, Junqueira and Reed, "ZooKeeper: Wait-free coordination for Internet-scale systems",
//! USENIX ATC 2010, describes what is built on it. ZooKeeper itself adds the election, and differs from the paper in
//! details ("Zab 1.0" in its wiki). Where they differ, this code follows ZooKeeper. Names are those of its sources.
//!
//! **Roles.** A server that is *looking* takes part in an election (phase 0). The elected server is *leading*: it waits
//! until a quorum has accepted a new epoch (phase 1, discovery), gives these servers its history (phase 2,
//! synchronisation), and is then established. It proposes each transaction to all *followers* and commits it when a
//! quorum has it on disk (phase 3, broadcast). *Observers* receive committed transactions, but do not vote.
//!
//! **Promises** are in `promises`: safety under every crash, delay, loss and partition, and liveness once a quorum is
//! connected again.
//!
//! **Limits.** A server whose disk loses synced data may forget an epoch or a transaction that it acknowledged. Zab
//! promises nothing in this case. The members are fixed: dynamic reconfiguration is not included.
//!
//! | in the papers and in ZooKeeper | here |
//! |---|---|
//! | "Zab", section II: FIFO channels; TCP | `channel` |
//! | phase 0; `FastLeaderElection` | `election` |
//! | phases 1 to 3 at the leader; `Leader`, `LearnerHandler` | `leader` |
//! | phases 1 to 3 at the others; `Learner`, `Follower`, `Observer` | `learner` |
//! | histories, zxids; `committedLog` | `log` |
//! | snapshots ("ZooKeeper", section 4.3) | `snapshot` |
//! | local reads and `sync` ("ZooKeeper", section 4.4) | `reads` |
//! | the pings of clients; `SessionTracker` | `sessions`, [`zookeeper`] |
//! | "Zab", section III: integrity, total order, primary order | [`invariants`], `promises` |
//! | known implementation mistakes | [`bugs`], `misread` |

pub mod bugs;
pub(crate) mod channel;
pub mod config;
pub(crate) mod election;
#[doc(hidden)]
pub mod invariants;
pub(crate) mod leader;
mod learner;
pub(crate) mod log;
pub(crate) mod message;
mod misread;
pub(crate) mod promises;
mod protocol;
pub(crate) mod reads;
mod sessions;
mod show;
pub(crate) mod snapshot;
pub mod zookeeper;

use bugs::Bugs;
use channel::{Channel, Connection};
use common::front::{FIRST_RENEWAL, WatchesAndTimeouts};
use common::session::{self, Sessions};
pub use config::Config;
use election::Election;
use leader::Learner;
use log::{Epoch, Index, Log, Txn, Zxid};
use message::{Frame, Message, Packet, Record, Timer};
use serde::Serialize;
use sim_core::{
    Abilities, Context, Fact, NodeId, NodeSet, Process, Reporting, Request, RequestId, Service,
    Time, VecSet, Wording,
};
use snapshot::Snapshot;
use std::collections::BTreeSet;
use std::sync::Arc;

/// What a server does (`ServerState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub enum Role {
    /// It looks for a leader.
    Looking,
    /// It follows a leader.
    Following,
    /// It was elected. It is established when its phase is [`Phase::Broadcast`].
    Leading,
    /// It follows a leader without a vote.
    Observing,
}

/// The phase of the protocol in which a server is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub enum Phase {
    /// Phase 0: servers elect a leader.
    Election,
    /// Phase 1: the leader proposes an epoch.
    Discovery,
    /// Phase 2: followers receive the leader's history.
    Synchronisation,
    /// Phase 2: a learner has this history and waits for UPTODATE.
    AwaitingUpToDate,
    /// Phase 3: the leader broadcasts transactions.
    Broadcast,
}

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Zab<S: Service> {
    id: NodeId,
    config: Arc<Config>,
    bugs: Bugs,
    voters: NodeSet,

    // These are on disk before a message that depends on them is sent.
    /// `acceptedEpoch`: the last epoch that it has accepted; in the paper `f.p`.
    accepted_epoch: Epoch,
    /// `currentEpoch`: the last epoch whose initial history it has; in the paper `f.a`.
    current_epoch: Epoch,
    log: Log<S>,
    snapshot: Option<Arc<Snapshot<S>>>,

    // The committed part of the history, and the state that results from it.
    committed: Index,
    applied: Index,
    /// The hash of the last transaction that the newest snapshot covers.
    last_checksum: u64,
    service: S,
    sessions: Sessions<S::Reply>,
    front: WatchesAndTimeouts<S>,
    /// Writes that clients have sent to this server. It answers them when it executes them.
    unanswered: BTreeSet<RequestId>,

    role: Role,
    phase: Phase,
    leader: Option<NodeId>,
    election: Election,
    /// When a learner last heard from its leader, or when a leader was elected.
    since: Time,

    // A learner.
    channel: Option<Channel<S>>,
    /// The sessions whose pings it has answered since the last ping of the leader.
    touched: VecSet<u64>,
    /// The number of its last connection.
    connections: u64,

    // A leader.
    /// The epoch that it proposes; 0 before that.
    epoch: Epoch,
    /// The highest epoch that any server has accepted, as far as this one knows.
    highest_epoch: Epoch,
    /// The last position of the history with which its epoch starts.
    initial: Index,
    /// The position up to which its own disk has the history. None until this includes the start of the epoch.
    own_acked: Option<Index>,
    /// `tickSkip`: whether this round of pings is the first of its tick.
    skips_tick: bool,
    learners: Vec<Option<Box<Learner<S>>>>,
    reads: reads::Pending<S>,
    /// Transactions that a planted bug leaves out when this server sends its history.
    left_out: VecSet<Zxid>,
}

impl<S: Service> Process for Zab<S> {
    type Message = Message<S>;
    type Timer = Timer;
    type Record = Record<S>;
    type Service = S;
    type Config = Config;

    const KINDS: &'static [&'static str] = Message::<S>::KINDS;
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .wording(Wording::DEFAULT.epoch("epoch"))
        .status(show::status)
        .election_messages(elects);
    const ABILITIES: Abilities<Self> = Abilities::<Self>::DEFAULT
        .has_connections(|config| config.resets)
        .resets(resets)
        // A leader logs its proposals in a thread of its own (`SyncRequestProcessor`).
        .syncs_in_background(|zab, message| {
            let is_proposal = matches!(message, Message::Logged { zxid } if zxid.counter() > 0);
            is_proposal.then_some(zab.config.tick)
        })
        .goes_ahead_of_disk(goes_ahead_of_disk);

    fn boot(config: &Config, disk: &[Record<S>], ctx: &mut Context<Self>) -> Self {
        let mut zab = Zab::new(config, ctx);
        zab.recover(disk, ctx);
        zab.look_for_leader(ctx);
        zab
    }

    fn on_message(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        match message {
            Message::Notification(heard) => self.on_notification(from, *heard, ctx),
            Message::Packet(frame) => self.on_frame(from, frame, ctx),
            Message::Ping { connection, received } => {
                self.on_ping(from, *connection, *received, ctx);
            }
            Message::Closed { connection } => self.on_closed(from, *connection, ctx),
            Message::Logged { zxid } => {
                if self.role == Role::Leading && self.epoch > 0 && zxid.epoch() >= self.epoch {
                    self.on_ack(self.id, *zxid, ctx);
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match (timer, self.role) {
            (Timer::Election, Role::Looking) => self.on_election_timeout(ctx),
            (Timer::Tick, Role::Leading) => self.on_leader_tick(ctx),
            (Timer::Tick, Role::Following | Role::Observing) => self.on_learner_tick(ctx),
            _ => {}
        }
    }

    /// Handles a client's request. Reads are served as the option `reads` says, and writes become transactions.
    fn on_request(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        // Answer the question who leads, at any server. A leader counts only once it broadcasts.
        let leader = if self.phase == Phase::Broadcast { self.leader } else { None };
        let believed = leader.map(|leader| (leader, self.current_epoch));
        if let Some(belief) = S::belief(&request.op, believed) {
            return ctx.reply(request.id, belief);
        }

        // Serve watches and pings without the log. As in ZooKeeper, a server without a leader serves no watches.
        if leader.is_some() && self.front.try_open(request, &self.service, ctx) {
            return;
        }
        let is_ping = S::session(&request.op).is_some() && request.id.number >= FIRST_RENEWAL;
        if is_ping {
            return self.on_client_ping(request, leader, ctx);
        }
        if S::is_watch(&request.op) {
            return ctx.refuse(request.id, None);
        }

        // Serve a read without the log, if the option `reads` allows it. Everything else becomes a transaction.
        match self.config.reads {
            config::Reads::Local if S::is_read(&request.op) => {
                self.serve(request, sim_core::ReadPath::Local, ctx);
            }
            config::Reads::Sync | config::Reads::LeaderSync if S::is_read(&request.op) => {
                self.on_read(request, ctx);
            }
            _ => self.submit(request, leader, ctx),
        }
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

#[inline]
fn elects<S: Service>(message: &Message<S>) -> bool {
    match message {
        Message::Notification(_) => true,
        Message::Packet(frame) => matches!(
            frame.packet,
            Packet::FollowerInfo { .. }
                | Packet::LeaderInfo { .. }
                | Packet::AckEpoch { .. }
                | Packet::NewLeader { .. }
                | Packet::UpToDate
        ),
        _ => false,
    }
}

fn resets<S: Service>(zab: &Zab<S>) -> Vec<(NodeId, Message<S>)> {
    zab.open_connections()
        .into_iter()
        .map(|(to, connection)| (to, Message::Closed { connection }))
        .collect()
}

fn goes_ahead_of_disk<S: Service>(zab: &Zab<S>, message: &Message<S>) -> bool {
    let is_touch = matches!(message, Message::Packet(Frame { packet: Packet::Touch(_), .. }));
    !zab.config.pings_wait_for_disk && (is_touch || matches!(message, Message::Ping { .. }))
}

impl<S: Service> Zab<S> {
    /// Creates a server with an empty history, as on the first start.
    fn new(config: &Config, ctx: &Context<Self>) -> Self {
        Zab {
            id: ctx.id(),
            config: Arc::new(config.clone()),
            skips_tick: false,
            bugs: Bugs::of(&config.bugs),
            voters: config.voters(ctx.nodes()),

            // `recover` fills in the durable state from the disk.
            accepted_epoch: 0,
            current_epoch: 0,
            log: Log::default(),
            snapshot: None,

            // Nothing is known to be committed yet.
            committed: 0,
            applied: 0,
            last_checksum: 0,
            service: S::with_bugs(&config.service_bugs),
            front: WatchesAndTimeouts::new(zookeeper::session_rules(config)),
            touched: VecSet::new(),
            sessions: Sessions::default(),
            unanswered: BTreeSet::new(),

            // The server starts by looking for a leader.
            role: Role::Looking,
            phase: Phase::Election,
            leader: None,
            election: Election::new(ctx.id(), ctx.nodes()),
            since: ctx.now(),

            // It is neither a learner nor a leader yet.
            channel: None,
            connections: 0,
            epoch: 0,
            highest_epoch: 0,
            initial: 0,
            own_acked: None,
            learners: (0..ctx.nodes()).map(|_| None).collect(),
            reads: reads::Pending::default(),
            left_out: VecSet::new(),
        }
    }

    /// Restores the state from the journal. What was committed after the newest snapshot is learned again.
    fn recover(&mut self, disk: &[Record<S>], ctx: &mut Context<Self>) {
        for record in disk {
            match record {
                Record::AcceptedEpoch(epoch) => self.accepted_epoch = *epoch,
                Record::CurrentEpoch(epoch) => self.current_epoch = *epoch,
                Record::Snapshot(snapshot) => self.restore(snapshot.clone()),
                Record::Truncated { after } => self.log.truncate_after(*after),
                Record::Txn { index, txn } if *index == self.log.last_index() + 1 => {
                    self.log.push(txn.clone());
                }
                Record::Txn { .. } => {}
            }
        }

        if let Some(snapshot) = &self.snapshot {
            let slot = snapshot.index;
            let epoch = snapshot.zxid.epoch();
            let value = snapshot.checksum;
            ctx.claim(Fact::Decides { slot, epoch, value, state: self.digest() });
        }
    }

    /// This end of a connection, if it is open.
    #[inline]
    fn channel(&mut self, other: NodeId, connection: Connection) -> Option<&mut Channel<S>> {
        let channel = match self.role {
            Role::Leading => &mut self.learners.get_mut(other.index())?.as_mut()?.channel,
            _ => self.channel.as_mut().filter(|_| self.leader == Some(other))?,
        };
        channel.owns(connection).then_some(channel)
    }

    /// Proposes a client's request as a transaction, or forwards it to the leader.
    fn submit(&mut self, request: &Request<S>, leader: Option<NodeId>, ctx: &mut Context<Self>) {
        let leads = self.role == Role::Leading;
        let can_forward = leader.is_some() && self.config.forward;
        if !leads && !can_forward {
            return ctx.refuse(request.id, leader);
        }

        // Answer a request that was executed before from its session.
        if session::answer_old(&self.sessions, request.id, ctx) {
            return;
        }

        if leads {
            let is_taken = self.on_write(request, ctx);
            if !is_taken {
                return ctx.refuse(request.id, None);
            }
        } else {
            self.send_to_leader(Packet::Request(request.clone()), ctx);
        }

        // This server answers the client when it executes the transaction.
        self.unanswered.insert(request.id);
    }

    /// Handles a packet, and those after it that have overtaken it.
    fn on_frame(&mut self, from: NodeId, frame: &Frame<S>, ctx: &mut Context<Self>) {
        let connection = frame.connection;

        // FOLLOWERINFO opens a connection, which only a leader accepts.
        if let Packet::FollowerInfo { .. } = frame.packet {
            match self.role {
                // The server may not know yet that it was elected. The learner tries again.
                Role::Looking => return,
                Role::Leading => self.open(from, connection, ctx),
                Role::Following | Role::Observing => {}
            }
        }

        // Packets of any other connection are refused.
        let Some(channel) = self.channel(from, connection) else {
            self.misread_late(&frame.packet, ctx);
            return self.refuse(from, connection, ctx);
        };

        // Any packet shows that its sender is alive, but packets are handled only in their order.
        channel.confirm(frame.received);
        let is_next = channel.is_next(frame.number, &frame.packet);
        self.hear(from, ctx);
        if !is_next {
            return;
        }
        self.read(from, &frame.packet, ctx);
        while let Some(packet) = self.channel(from, connection).and_then(Channel::next_early) {
            self.read(from, &packet, ctx);
        }
    }

    /// Opens a connection that a learner asks for. Later connections have higher numbers, so an old packet cannot close
    /// a new connection.
    fn open(&mut self, learner: NodeId, asked: Connection, ctx: &Context<Self>) {
        let place = &mut self.learners[learner.index()];
        let is_new = place.as_ref().is_none_or(|known| asked.learner > known.channel.id.learner);
        if asked.leader == 0 && is_new {
            let connection = Connection { leader: ctx.now().0.max(1), ..asked };
            *place = Some(Box::new(Learner::new(connection, ctx.now())));
            self.reads.forget(learner);
        }
    }

    /// Answers a message of a connection that this server does not have.
    fn refuse(&mut self, from: NodeId, connection: Connection, ctx: &mut Context<Self>) {
        ctx.send(from, Message::Closed { connection });
        let own = self.channel.as_ref().filter(|_| self.leader == Some(from));
        if own.is_some_and(|channel| channel.id.is_replaced_by(connection)) {
            self.look_for_leader(ctx);
        }
    }

    #[inline]
    fn hear(&mut self, from: NodeId, ctx: &Context<Self>) {
        match (self.role, &mut self.learners[from.index()]) {
            (Role::Leading, Some(learner)) => learner.heard = ctx.now(),
            (Role::Leading, None) => {}
            _ => self.since = ctx.now(),
        }
    }

    fn on_ping(
        &mut self,
        from: NodeId,
        connection: Connection,
        received: u64,
        ctx: &mut Context<Self>,
    ) {
        let Some(channel) = self.channel(from, connection) else {
            return self.refuse(from, connection, ctx);
        };
        channel.confirm(received);
        let answer = channel.ping();
        self.hear(from, ctx);
        if self.role != Role::Leading {
            ctx.send(from, answer);
            self.send_touched(ctx);
        }
    }

    /// The other end has closed a connection.
    fn on_closed(&mut self, from: NodeId, connection: Connection, ctx: &mut Context<Self>) {
        if self.channel(from, connection).is_none() {
            return;
        }
        match self.role {
            Role::Leading => self.learners[from.index()] = None,
            _ => {
                self.channel = None;
                self.look_for_leader(ctx);
            }
        }
    }

    #[inline]
    fn read(&mut self, from: NodeId, packet: &Packet<S>, ctx: &mut Context<Self>) {
        match self.bugs == Bugs::default() {
            true => self.handle(from, packet, ctx),
            false => self.misread(from, packet, ctx),
        }
    }

    /// Handles a packet by the rules of its kind.
    fn handle(&mut self, from: NodeId, packet: &Packet<S>, ctx: &mut Context<Self>) {
        match packet {
            // Discovery agrees on a new epoch.
            Packet::FollowerInfo { accepted_epoch } => {
                self.on_follower_info(from, *accepted_epoch, ctx);
            }
            Packet::LeaderInfo { epoch } => self.on_leader_info(*epoch, ctx),
            Packet::AckEpoch { current_epoch, last_zxid, .. } => {
                self.on_ack_epoch(from, *current_epoch, *last_zxid, ctx);
            }

            // Synchronisation gives a learner the leader's history.
            Packet::Diff => {}
            Packet::Trunc { zxid } => self.on_trunc(*zxid, ctx),
            Packet::Snap(snapshot) => self.on_snap(snapshot, ctx),
            Packet::NewLeader { epoch } => self.on_new_leader(*epoch, ctx),
            Packet::UpToDate => self.on_up_to_date(ctx),

            // Broadcast commits transactions.
            Packet::Proposal(txn) => self.on_proposal(txn, ctx),
            Packet::Ack { zxid } => self.on_ack(from, *zxid, ctx),
            Packet::Commit { zxid } => self.on_commit(*zxid, ctx),
            Packet::Inform(txn) => self.on_inform(txn, ctx),

            // Learners pass on what their clients ask.
            Packet::Request(request) => self.on_forwarded(request, ctx),
            Packet::Sync { ticket } => self.on_sync(from, *ticket, ctx),
            Packet::Synced { ticket } => self.on_synced(*ticket, ctx),
            Packet::Touch(sessions) => self.on_touch(sessions, ctx),
        }
    }

    /// Appends a transaction to the history and writes it to disk.
    fn append(&mut self, txn: Txn<S>, ctx: &mut Context<Self>) {
        ctx.append(Record::Txn { index: self.log.last_index() + 1, txn: txn.clone() });
        self.log.push(txn);
    }

    /// Executes the committed transactions, in order. A client gets its answer from the server that it has asked.
    fn deliver(&mut self, ctx: &mut Context<Self>) {
        while self.applied < self.committed {
            let slot = self.applied + 1;
            let Some(txn) = self.log.get(slot) else { break };
            let epoch = txn.zxid.epoch();
            let value = txn.checksum;

            // The sessions ensure that a request is executed once, even if it is in the history twice.
            if let Some(request) = &txn.request {
                let answers = self.unanswered.remove(&request.id);
                let service = &mut self.service;
                let sessions = &mut self.sessions;
                let max_sessions = self.config.sessions;
                session::execute(service, sessions, request, slot, max_sessions, answers, ctx);
            }

            // Report the transaction to the checkers. Hashing the state is slow, so it is done only where a snapshot is
            // due.
            self.applied = slot;
            let state = if self.snapshot_is_due() { self.digest() } else { 0 };
            ctx.claim(Fact::Decides { slot, epoch, value, state });
            if state != 0 {
                self.take_snapshot(ctx);
            }
        }

        // Watches and timeouts may have waited for these transactions.
        self.front.applied(&self.service, ctx);
        if self.role == Role::Leading {
            self.front.applied_at_leader(&self.service, ctx.now());
        }
    }

    /// Whether these servers are a quorum. Observers do not count.
    #[inline]
    fn is_quorum(&self, servers: NodeSet) -> bool {
        self.bugs.is_quorum(self.voters, servers)
    }

    fn is_observer(&self) -> bool {
        !self.voters.contains(self.id)
    }

    /// The servers without a vote.
    fn observers(&self) -> NodeSet {
        match self.config.observers {
            0 => NodeSet::default(),
            _ => NodeSet::first(self.learners.len() as u32).without(self.voters),
        }
    }
}

/// The state that observers of a run may read.
impl<S: Service> Zab<S> {
    /// `acceptedEpoch`.
    pub fn accepted_epoch(&self) -> Epoch {
        self.accepted_epoch
    }
    /// `currentEpoch`.
    pub fn current_epoch(&self) -> Epoch {
        self.current_epoch
    }
    /// The last epoch that it has proposed as a leader since it started; 0 if there is none.
    pub fn proposed_epoch(&self) -> Epoch {
        self.epoch
    }
    /// What it does.
    pub fn role(&self) -> Role {
        self.role
    }
    /// The phase in which it is.
    pub fn phase(&self) -> Phase {
        self.phase
    }
    /// Its history.
    pub fn log(&self) -> &Log<S> {
        &self.log
    }
    /// The position up to which it knows that transactions are committed.
    pub fn committed(&self) -> Index {
        self.committed
    }
    /// The position of the last transaction that it has executed.
    pub fn applied(&self) -> Index {
        self.applied
    }
    /// Its copy of the service.
    pub fn service(&self) -> &S {
        &self.service
    }
    /// The servers with a vote.
    pub fn voters(&self) -> NodeSet {
        self.voters
    }
}
