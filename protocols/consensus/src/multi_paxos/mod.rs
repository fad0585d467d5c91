//! Multi-Paxos: a replicated log. A stable leader gets a majority to choose the value of each slot.
//!
//! **Papers.** Lamport, "Paxos Made Simple", 2001: section 2 is the protocol for one value, section 3 for a sequence
//! of values. Van Renesse and Altinbuken, "Paxos Made Moderately Complex", Computing Surveys 47 (2015), and Chandra,
//! Griesemer and Redstone, "Paxos Made Live", PODC 2007, add what a real system needs.
//!
//! **The idea.** The log is a sequence of *slots*, and one run of [Paxos](crate::paxos) decides each slot. Read that
//! protocol first. Its phase 1 does not depend on the value, so a proposer can run it once for all slots. After that,
//! each command costs one round trip.
//!
//! **Roles.** Every server has all three roles. A *proposer* runs a ballot: it asks the acceptors for a promise and
//! for their earlier votes (phase 1, once for all slots). A majority of promises makes it the *leader* of its ballot.
//! It then proposes values slot by slot (phase 2). An *acceptor* votes for a proposal unless it has promised a higher
//! ballot. A value is *chosen* for good when a majority has voted for it in one ballot. A *learner* executes the
//! chosen values, in order, on its copy of the service. Any server may propose at any time: a single leader is
//! faster, but safety does not depend on it.
//!
//! **A new leader.** The old leader may have left slots in which some acceptors have voted. Such a value may already be
//! chosen, so the new leader proposes the value of the highest reported vote again. It fills the gaps between these
//! slots with no-ops, because learners cannot skip a slot. New requests go into the slots after them.
//!
//! **Batches.** A busy leader proposes the values of several consecutive slots in one message, as Raft does with the
//! entries of its log. Each slot is still chosen on its own, so a batch only saves messages and syncs.
//!
//! **Reading order.** Start with [`MultiPaxos`] and `on_message` in this file, and with the messages in `message.rs`.
//! Then read the three roles: `acceptor.rs`, `proposer.rs`, and the learner in `replica.rs`. Each of `snapshot.rs`,
//! `members.rs` and `reads.rs` adds one feature. `invariants/` checks the properties. On a first reading, take every
//! `bugs.on(..)` as false: it is true only if a scenario plants that bug.
//!
//! **Promises** are in `promises`: safety under every crash, delay, loss and partition, and liveness once a
//! majority is connected again.
//!
//! **Limits.** An acceptor whose disk loses synced data may break its promise. Multi-Paxos promises nothing in this
//! case: this implementation does not include the rejoining of "Paxos Made Live", section 5.1. Lease reads need
//! clocks with a bounded drift.
//!
//! | in the papers | here |
//! |---|---|
//! | ballot numbers ("Simple", 2.4) | [`ballot`](common::ballot) |
//! | the acceptor ("Simple", 2.2, 2.5) | `acceptor`, [`message::Record`] |
//! | the proposer, and the leader of a sequence ("Simple", 2.2, 3; "Complex", 2.2) | `proposer` |
//! | duelling proposers ("Simple", 2.4; "Complex", 3) | `proposer`, back-off |
//! | learning, executing in order ("Simple", 2.3, 3) | `replica`, [`log`] |
//! | reconfiguration ("Simple", 3; "Complex", 2.1: WINDOW) | `members` |
//! | snapshots ("Live", 5.3) | `snapshot` |
//! | requests executed once ("Complex", 2.1) | [`session`] |
//! | master leases ("Live", 5.2); quorum reads | `reads` |
//! | P1, P2 and their consequences | [`invariants`], `promises` |
//! | known implementation mistakes | [`bugs`] |

mod acceptor;
pub mod bugs;
pub mod config;
#[doc(hidden)]
pub mod invariants;
#[doc(hidden)]
pub mod log;
pub(crate) mod members;
#[doc(hidden)]
pub mod message;
pub(crate) mod promises;
mod proposer;
mod protocol;
pub(crate) mod reads;
mod replica;
mod show;
pub(crate) mod snapshot;
mod words;

use bugs::Bugs;
use common::ballot::Ballot;
use common::session::{self, Sessions};
pub use config::Config;
use log::{Command, Log, Slot};
use members::Memberships;
use message::{Message, Record, Timer};
use proposer::{Open, Promises};
use serde::Serialize;
use sim_core::{
    Abilities, Context, Fact, NodeId, Process, Reporting, Request, RequestId, Service, Time, VecMap,
};
use snapshot::{Incoming, Snapshot};
use std::collections::VecDeque;
use std::sync::Arc;

/// What the proposer of a server currently does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub enum Role {
    /// It runs no ballot.
    Follower,
    /// It is in phase 1 of its ballot.
    Candidate,
    /// It is in phase 2 of its ballot.
    Leader,
}

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct MultiPaxos<S: Service> {
    id: NodeId,
    config: Arc<Config>,
    bugs: Bugs,

    // The acceptor. Its state is on disk before a message that depends on it is sent. The log contains the votes.
    promised: Ballot,
    log: Log<S>,
    snapshot: Option<Arc<Snapshot<S>>>,

    // The learner: what is executed, and the state that results from it.
    executed: Slot,
    last_value: u64,
    service: S,
    sessions: Sessions<S::Reply>,
    memberships: Memberships,
    /// The highest slot that a leader reported as chosen.
    known_chosen: Slot,
    /// The last chosen slot at the last heartbeat. The server should learn it before the next one.
    due: Slot,
    incoming: Option<Incoming<S>>,

    // The proposer.
    role: Role,
    leader: Option<NodeId>,
    heard_leader: Option<Time>,
    /// When it last may have granted a lease to a proposer other than that of its promise.
    heard_earlier_leader: Option<Time>,
    booted: Time,
    /// The highest ballot that this server has seen.
    seen: Ballot,
    /// The ballot that it runs or ran last.
    ballot: Ballot,
    promises: Promises<S>,
    /// Number of times in a row that it was overtaken.
    duels: u32,
    /// The first slot for which it has not proposed a value.
    next_slot: Slot,
    open: VecMap<Slot, Open<S>>,
    queue: VecDeque<Command<S>>,
    /// Whether it must ask new acceptors for a promise.
    must_prepare: bool,
    peers: Vec<Peer>,
    reads: reads::Pending<S>,
}

/// What a leader knows of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub struct Peer {
    /// When it last answered.
    heard: Time,
    /// The newest round of heartbeats that it has answered.
    round: u64,
}

impl<S: Service> Process for MultiPaxos<S> {
    type Message = Message<S>;
    type Timer = Timer;
    type Record = Record<S>;
    type Service = S;
    type Config = Config;

    const KINDS: &'static [&'static str] = Message::<S>::KINDS;
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .wording(common::ballot::WORDING)
        .voters(Self::electors)
        .label(|server| show::label(server.role, server.ballot, server.promised))
        .log("command", words::log_end)
        .phrases(words::phrases())
        .purpose(Message::purpose);
    const ABILITIES: Abilities<Self> = Abilities::<Self>::DEFAULT
        // Only the vote of the leader's own acceptor depends on its disk.
        .syncs_in_background(|server, message| {
            let is_vote =
                matches!(message, Message::Accepted { .. } | Message::AcceptedBatch { .. });
            is_vote.then_some(server.config.election_timeout.from)
        })
        .election_timer(|server| {
            // A lease relies on followers that do not time out early.
            let may_start =
                server.role != Role::Leader && server.config.reads != config::Reads::Lease;
            may_start.then(|| (Timer::Election, server.config.election_timeout.to * 2))
        });

    fn boot(config: &Config, disk: &[Record<S>], ctx: &mut Context<Self>) -> Self {
        let mut server = MultiPaxos::new(config, ctx);
        server.recover(disk, ctx);
        server.await_leader(ctx);
        if let Some(period) = server.config.replace_every {
            ctx.set_timer(Timer::Replacement, period);
        }
        server
    }

    fn on_message(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        match message {
            // Phase 1 makes a proposer the leader.
            Message::Prepare { ballot, first } => self.on_prepare(from, *ballot, *first, ctx),
            Message::Promise { ballot, votes, base, executed, .. } => {
                self.on_promise(from, *ballot, votes, (*base, *executed), ctx);
            }
            Message::Nack { ballot, promised } => self.on_nack(from, *ballot, *promised, ctx),

            // Phase 2 chooses the value of one slot, or of each slot in a batch.
            Message::Accept { ballot, chosen, .. }
            | Message::AcceptBatch { ballot, chosen, .. } => {
                let (first, values) = message.proposals();
                self.on_accept(from, *ballot, first, values, ctx);
                self.learn_from_votes(*ballot, *chosen, ctx);
            }
            Message::Accepted { ballot, .. } | Message::AcceptedBatch { ballot, .. } => {
                self.on_accepted(from, *ballot, message.voted_slots(), ctx);
            }

            // Heartbeats keep the leader in place.
            Message::Heartbeat { ballot, round, chosen } => {
                self.on_heartbeat(from, *ballot, *round, *chosen, ctx);
            }
            Message::Alive { ballot, round, voted } => {
                self.on_alive(from, *ballot, *round, *voted, ctx);
            }

            // A learner that is behind fetches values, or a snapshot.
            Message::CatchUp { from: first } => self.on_catch_up(from, *first, ctx),
            Message::Learn { first, values } => self.on_learn(from, *first, values, ctx),
            Message::Install { slot, offset, pieces, data, frame } => {
                self.on_install(from, (*slot, *offset, *pieces), data, frame, ctx);
            }
            Message::Next { slot, offset } => self.on_next(from, *slot, *offset, ctx),

            // A reader asks a majority for their last votes.
            Message::Query { ticket } => self.on_query(from, *ticket, ctx),
            Message::Voted { ticket, slot } => self.on_voted(from, *ticket, *slot, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Election => self.run_ballot(ctx),
            Timer::Heartbeat => self.on_heartbeat_due(ctx),
            Timer::Replacement => self.on_replacement_due(ctx),
        }
    }

    /// Writes go through a slot. Reads are served as the option `reads` says. A proposer in phase 1 keeps requests
    /// until it leads, at most as many as the window has slots.
    fn on_request(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        if S::is_read(&request.op) && self.config.reads != config::Reads::Log {
            return self.on_read(request, ctx);
        }

        let is_full = self.queue.len() as u64 >= self.config.window;
        match self.role {
            Role::Follower => return ctx.refuse(request.id, self.leader),
            Role::Candidate if is_full => return ctx.refuse(request.id, None),
            Role::Candidate | Role::Leader => {}
        }

        if !session::answer_old(&self.sessions, request.id, ctx) && !self.is_under_way(request.id) {
            self.queue.push_back(Command::Request(request.clone()));
            self.propose(ctx);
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

impl<S: Service> MultiPaxos<S> {
    /// Whether a request is already proposed or waits for that. A client that repeats a slow request must not slow it
    /// down further.
    fn is_under_way(&self, id: RequestId) -> bool {
        let open = self.open.values().map(|open| &open.value.command);
        let mut commands = self.queue.iter().chain(open);
        commands.any(|command| matches!(command, Command::Request(request) if request.id == id))
    }

    /// Creates a follower without promises or votes, as on the first start.
    fn new(config: &Config, ctx: &mut Context<Self>) -> Self {
        let now = ctx.now();
        let acceptors = (0..config.first_acceptors(ctx.nodes())).map(NodeId).collect();

        MultiPaxos {
            id: ctx.id(),
            config: Arc::new(config.of_server(ctx.id())),
            bugs: Bugs::of(&config.bugs),

            // `recover` fills in the acceptor's state from the disk.
            promised: Ballot::default(),
            log: Log::default(),
            snapshot: None,

            // The learner has executed nothing.
            executed: 0,
            last_value: 0,
            service: S::default(),
            sessions: Sessions::default(),
            memberships: Memberships::new(acceptors),
            known_chosen: 0,
            due: 0,
            incoming: None,

            // The proposer runs no ballot, and knows no leader.
            role: Role::Follower,
            leader: None,
            heard_leader: None,
            heard_earlier_leader: None,
            booted: now,
            seen: Ballot::default(),
            ballot: Ballot::default(),
            promises: Promises::default(),
            duels: 0,
            next_slot: 1,
            open: VecMap::new(),
            queue: VecDeque::new(),
            must_prepare: false,
            peers: vec![Peer { heard: now, round: 0 }; ctx.nodes() as usize],
            reads: reads::Pending::new(ctx.rng().bits()),
        }
    }

    /// Restores promises, votes and the newest snapshot from the journal. The server learns again what was chosen
    /// after the snapshot.
    fn recover(&mut self, disk: &[Record<S>], ctx: &mut Context<Self>) {
        for record in disk {
            match record {
                Record::Promised(ballot) => self.promised = *ballot,
                Record::Snapshot(snapshot) => self.restore(snapshot.clone()),
                Record::Voted { slot, vote } => {
                    self.promised = self.promised.max(vote.ballot);
                    self.log.cast(*slot, vote.clone());
                }
            }
        }
        self.seen = self.promised;

        // Report the state of the snapshot to the checkers.
        if self.executed > 0 {
            let slot = self.executed;
            let epoch = self.promised.epoch();
            let value = self.last_value;
            ctx.claim(Fact::Decides { slot, epoch, value, state: self.digest() });
        }
        self.bugs.resume_ballot(self.id, self.promised, &mut self.role, &mut self.ballot);
    }
}

/// The state that observers may read.
impl<S: Service> MultiPaxos<S> {
    /// The highest ballot that it has promised.
    pub fn promised(&self) -> Ballot {
        self.promised
    }
    /// The ballot that it runs or ran last.
    pub fn ballot(&self) -> Ballot {
        self.ballot
    }
    /// What its proposer currently does.
    pub fn role(&self) -> Role {
        self.role
    }
    /// Its slots.
    pub fn log(&self) -> &Log<S> {
        &self.log
    }
    /// The last slot that it has executed.
    pub fn executed(&self) -> Slot {
        self.executed
    }
    /// Its copy of the service.
    pub fn service(&self) -> &S {
        &self.service
    }
    /// The acceptors of the slots, as far as this server has executed changes.
    pub fn memberships(&self) -> &Memberships {
        &self.memberships
    }
    /// Its options.
    pub fn config(&self) -> &Config {
        &self.config
    }
}
