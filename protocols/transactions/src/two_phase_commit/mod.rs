//! Two-phase commit: a transaction takes effect at every participant or at none (Gray, "Notes on Data Base
//! Operating Systems", 1978; Mohan, Lindsay and Obermarck, "Transaction Management in the R* Distributed
//! Database Management System", TODS 11(4), 1986; Lampson and Lomet, "A New Presumed Commit Optimization",
//! VLDB 1993; Bernstein, Hadzilacos and Goodman, "Concurrency Control and Recovery in Database Systems",
//! 1987, chapter 7).
//!
//! **The problem.** A transfer changes accounts on two nodes, and either node may crash or refuse. Neither may commit
//! before it knows that the other one will. So each node first promises that it can commit (phase one), and then a
//! single node decides for all (phase two). Each promise and each commit is on disk before another node hears of it.
//!
//! **Roles.** n1 is always the *coordinator* (`coordinator`). Every other node is a *participant*
//! (`participant`) and holds a part of the bank's accounts. Clients send their requests to n1.
//!
//! **Phases.** The coordinator sends each participant its part of the work. The participants run it under
//! strict two-phase locking (`locks`), each in its own workspace. When all work is done, the coordinator
//! sends PREPARE to ask for votes. A participant that votes yes has first synced everything that it needs for
//! the commit. It is now *in doubt*: it keeps its locks, even after a crash, until it knows the decision.
//! When all have voted yes, the coordinator writes and syncs a COMMIT record. At this instant, the
//! transaction commits. The coordinator then answers the client and sends the decision to the participants
//! that voted yes. Until its vote, a participant may abort.
//!
//! **Presumptions.** If the coordinator's log does not contain a transaction, the coordinator presumes its
//! outcome. Under *presumed nothing* and *presumed abort*, it answers that the transaction has aborted, so it
//! must remember a commit until all participants have acknowledged it. Under presumed abort, an abort needs
//! neither a record nor acknowledgements. Under *presumed commit*, the coordinator answers that the
//! transaction has committed. A commit then needs no acknowledgements, but the list of participants is synced
//! before PREPARE, so that no crash makes the coordinator forget a transaction that did not commit. A
//! participant that only read data votes "read-only" and is finished.
//!
//! **Recovery** (`recovery`). The coordinator sends its decisions again. A participant locks the data of its
//! transactions in doubt and asks for their outcomes (`termination`). It asks the coordinator and, with
//! cooperative termination, the other participants. One of them may know the outcome, or may abort because it
//! has not voted yes.
//!
//! **Transaction identifiers.** A transaction's identifier consists of the number of the coordinator's start
//! and a count since then. No identifier is therefore used twice, and smaller identifiers belong to older
//! transactions. Messages contain the oldest identifier whose transaction has not ended. Messages about older
//! transactions are ignored, so participants need not remember these.
//!
//! **Promises** are listed in `PROMISES.md`: atomicity, durability, strict serializability and correct
//! answers to clients, under all faults of the crash-recovery model. **Limits.** The protocol blocks. While
//! the coordinator is down, participants in doubt must wait and keep their locks, unless a participant that
//! they can reach knows the outcome. No participant ever guesses an outcome (heuristic decision).
//!
//! **Not implemented.** No other node can take over from the coordinator, so two nodes never recover the same
//! transaction at once. Three-phase commit and Paxos Commit solve that problem. Participants send their votes
//! only to the coordinator: there is neither linear nor decentralised two-phase commit, and no tree of
//! subordinates as in R*.
//!
//! **Reading order.** Start with `message.rs`. Then follow a transaction through `coordinator.rs` (the work and phase
//! one), `participant.rs` and `decision.rs` (phase two). `termination.rs` and `recovery.rs` handle failures, and
//! `locks.rs` isolates transactions. `orders.rs` runs the steps of a user's saga. The folder `invariants` has the
//! checks that run after each step.

mod bugs;
pub mod config;
pub(crate) mod coordinator;
mod decision;
#[doc(hidden)]
pub mod invariants;
pub(crate) mod locks;
pub(crate) mod message;
mod orders;
pub(crate) mod participant;
mod promises;
mod protocol;
mod recovery;
mod show;
mod termination;
mod words;

pub use bugs::{Bug, Bugs};
pub use config::{Config, Deadlock, Variant};
#[doc(hidden)]
pub use {
    coordinator::Coordinator,
    message::{Message, Record, Tx, Vote},
    participant::Participant,
};

use checkers::model::bank::Bank;
use serde::Serialize;
use sim_core::{Context, NodeId, Process, Reporting, Request, Span, Time, Wording};
use std::sync::Arc;

/// The coordinator's node.
#[doc(hidden)]
pub const COORDINATOR: NodeId = NodeId(0);

/// A node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum TwoPhaseCommit {
    /// n1.
    Coordinator(Coordinator),
    /// Every other node.
    Participant(Participant),
}

type Ctx = Context<TwoPhaseCommit>;

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[doc(hidden)]
pub enum Timer {
    /// Coordinator: an answer is missing.
    Retry,
    /// Participant: a transaction has waited too long for a lock.
    Lock,
    /// Participant: PREPARE has not arrived after the work was done.
    Idle,
    /// Participant: the decision has not arrived.
    Doubt,
    /// Participant: the steps of an order are done.
    Work,
}

/// The options and the planted bugs, shared by all parts of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Options {
    config: Arc<Config>,
    bugs: Bugs,
}

impl Options {
    fn new(config: &Config) -> Options {
        Options { config: Arc::new(config.clone()), bugs: Bugs::of(&config.bugs) }
    }

    fn on(&self, bug: Bug) -> bool {
        self.bugs.on(bug)
    }
}

/// The due time of a timer, so that the timer is set only when this changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Alarm(Option<Time>);

impl Alarm {
    fn set(&mut self, timer: Timer, due: Option<Time>, ctx: &mut Ctx) {
        if self.0 == due {
            return;
        }
        self.0 = due;
        match due {
            Some(due) => ctx.set_timer(timer, due.since(ctx.now()).max(Span(1))),
            None => ctx.cancel_timer(timer),
        }
    }

    /// The timer has expired. Returns the time up to which messages are due. A script can fire a timer early.
    fn rung(&mut self, ctx: &Ctx) -> Time {
        self.0.take().map_or(ctx.now(), |due| due.max(ctx.now()))
    }
}

impl Process for TwoPhaseCommit {
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Service = Bank;
    type Config = Config;

    const KINDS: &'static [&'static str] = Message::KINDS;
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .answers(|record| matches!(record, Record::Answered(_)))
        .wording(Wording::DEFAULT.roles("coordinator", "participant"))
        .purpose(Message::purpose)
        .label(show::label)
        .phrases(words::PHRASES)
        .status(show::status)
        .name(|node| matches!(node, Self::Coordinator(_)).then(|| "coordinator".into()));

    fn boot(config: &Config, disk: &[Record], ctx: &mut Ctx) -> Self {
        let options = Options::new(config);
        match ctx.id() {
            COORDINATOR => TwoPhaseCommit::Coordinator(Coordinator::recover(options, disk, ctx)),
            _ => TwoPhaseCommit::Participant(Participant::recover(options, disk, ctx)),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Ctx) {
        match self {
            TwoPhaseCommit::Coordinator(node) => node.on_message(from, message, ctx),
            TwoPhaseCommit::Participant(node) => node.on_message(from, message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx) {
        match self {
            TwoPhaseCommit::Coordinator(node) => node.on_retry(ctx),
            TwoPhaseCommit::Participant(node) => node.on_timer(timer, ctx),
        }
    }

    fn on_request(&mut self, request: &Request<Bank>, ctx: &mut Ctx) {
        match self {
            TwoPhaseCommit::Coordinator(node) => node.on_request(request, ctx),
            TwoPhaseCommit::Participant(_) => ctx.refuse(request.id, Some(COORDINATOR)),
        }
    }

    fn kind(message: &Message) -> usize {
        message.kind()
    }

    fn size(message: &Message) -> u32 {
        message.size()
    }

    fn state_summary(&self) -> String {
        match self {
            TwoPhaseCommit::Coordinator(node) => node.state_summary(),
            TwoPhaseCommit::Participant(node) => node.state_summary(),
        }
    }
}
