//! Bully: the highest live node leads (Garcia-Molina, "Elections in a Distributed Computing System", IEEE
//! Transactions on Computers C-31(1), 1982; Tanenbaum and van Steen, "Distributed Systems", on election
//! algorithms).
//!
//! **The idea.** Every node has a number, and all nodes know all numbers. A node may lead only after it has made sure
//! that no higher node is alive. It cannot see a crash, so it asks, and treats silence as death. A higher node that
//! comes back takes over at once, which gives the algorithm its name.
//!
//! **The textbook variant** (`textbook`). A node that no longer hears from the leader sends ELECTION to all
//! higher nodes. A higher node answers OK and runs an election itself. If no OK arrives within *T*, the node
//! is the highest live one: it becomes the leader and sends COORDINATOR to all lower nodes. If an OK arrives,
//! the node waits for the new leader for at most *T'*, and then starts again. A node that starts or restarts
//! runs an election. The highest node of all does not need to ask; it announces itself at once. If the
//! election is started by a node with m - 1 live nodes and one dead node above it, it takes m² + n - 2
//! messages among n nodes.
//!
//! **The original variant** (`original`). A node that finds no higher live node first halts all lower nodes,
//! so that none of them obeys an old leader. Then it appoints itself, and when all have accepted, it defines
//! their task. At every instant, nodes that work together have the same coordinator (assertion 1) and the
//! same task (assertion 2). The textbook variant promises this only after an election has ended: while two
//! announcements are on their way, nodes may name different leaders. A node sends all its halts at once, so those
//! of two elections can cross. Each node but the highest therefore waits for the whole time *T* before it appoints.
//!
//! **Assumptions** (section II of the paper). Messages arrive within a known time, no message is lost, and a
//! node that does not answer in time is dead. Because no majority is needed, a network partition, a lost
//! message, or a node that pauses for longer than *T* can each lead to a second leader. Elections are
//! numbered by their start time, on clocks that agree. A node that was down therefore chooses a later number
//! than all elections before, and nothing needs to be stored on disk.
//!
//! **Limits.** A client may receive the name of a leader that has died since. An epoch is not a lease and
//! does not fence an old leader, so clients use the answer at their own risk. The paper's second algorithm,
//! Invitation (section V), is not implemented. It needs no bound on delays and lets groups, each with its own
//! coordinator, merge.
//!
//! **Roles.** The coordinator is the leader, a node in an election is a candidate, and all others are
//! followers.
//!
//! **Reading order.** This file has the state of a node, and starts elections. Then read `message.rs` and
//! `textbook.rs`, which are enough for the usual algorithm, and `original.rs` for that of the paper. `invariants.rs`
//! and `duties.rs` have the checks that run after each step.

mod bugs;
mod config;
mod duties;
mod invariants;
mod message;
mod original;
mod protocol;
mod textbook;
mod words;

pub use bugs::{Bug, Bugs};
pub use config::{Config, Variant};
#[doc(hidden)]
pub use message::{Ask, Message};

use checkers::model::election::Election;
use original::Reorganisation;
use serde::Serialize;
use sim_core::trace::Label;
use sim_core::{Abilities, Context, Fact, NodeId, Process, Reporting, Request, Service, VecSet};

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[doc(hidden)]
pub enum Timer {
    /// The leader has been silent for too long.
    Silence,
    /// T: no higher node has answered. In the original variant also: a node that must answer has not done so.
    Answer,
    /// T': a higher node has answered, but there is still no new leader.
    Coordinator,
    /// The leader's next heartbeat is due.
    Heartbeat,
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub enum Standing {
    /// It runs an election and waits for answers.
    Asks,
    /// A higher node has answered or halted it, and it waits for the new leader.
    Waits,
    /// It leads.
    Leads,
    /// It follows this node.
    Follows(NodeId),
}

/// A node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Bully {
    config: Config,
    bugs: Bugs,
    id: NodeId,
    standing: Standing,
    /// The number of the last election that it knows. It leads or follows under this number.
    epoch: u64,
    /// Higher nodes that did not answer. Only a planted bug keeps them after the election.
    silent: VecSet<NodeId>,
    reorganisation: Reorganisation,
}

impl Process for Bully {
    type Message = Message;
    type Timer = Timer;
    type Record = ();
    type Service = Election;
    type Config = Config;
    const KINDS: &'static [&'static str] = Message::KINDS;
    const REPORTING: Reporting<Self> =
        Reporting::<Self>::DEFAULT.election_messages(elects).label(label).phrases(words::PHRASES);
    const ABILITIES: Abilities<Self> = Abilities::<Self>::DEFAULT.election_timer(|node| {
        node.leads_or_follows()
            .map(|_| (Timer::Silence, node.config.answer + node.config.patience()))
    });

    fn boot(config: &Config, _: &[()], ctx: &mut Context<Self>) -> Self {
        let mut bully = Bully {
            config: config.clone(),
            bugs: Bugs::of(&config.bugs),
            id: ctx.id(),
            standing: Standing::Waits,
            epoch: 0,
            silent: VecSet::new(),
            reorganisation: Reorganisation::default(),
        };

        // A node that starts runs an election, because it may be higher than the current leader.
        let stays_silent = bully.bugs.on(Bug::BullyRecoverSilently) && ctx.now().0 > 0;
        if stays_silent {
            ctx.claim(Fact::Follows { epoch: 0 });
            return bully;
        }
        bully.hold_election(ctx);
        bully
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match *message {
            Message::Election => self.on_election(from, ctx),
            Message::Ok => self.on_ok(ctx),
            Message::Coordinator { epoch } | Message::Heartbeat { epoch } => {
                self.on_coordinator(from, epoch, ctx);
            }
            Message::Ask { what, number } => self.on_ask(from, what, number, ctx),
            Message::Answer { what, number, yes } => {
                self.on_answer(from, what, number, yes, ctx);
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match (timer, self.config.variant) {
            (Timer::Silence | Timer::Coordinator, _) => self.hold_election(ctx),
            (Timer::Answer, Variant::Textbook) => self.win(ctx),
            (Timer::Answer, Variant::Original) => self.on_answers_due(ctx),
            (Timer::Heartbeat, Variant::Textbook) => self.send_heartbeat(ctx),
            (Timer::Heartbeat, Variant::Original) => self.check_members(ctx),
        }
    }

    fn on_request(&mut self, request: &Request<Election>, ctx: &mut Context<Self>) {
        let leader = self.leads_or_follows().map(|node| (node, self.epoch));
        if let Some(belief) = Election::belief(&request.op, leader) {
            ctx.reply(request.id, belief);
        }
    }

    fn kind(message: &Message) -> usize {
        message.kind()
    }

    fn state_summary(&self) -> String {
        let standing = match self.standing {
            Standing::Asks => "runs an election".to_owned(),
            Standing::Waits => "waits for a leader".to_owned(),
            Standing::Leads => format!("leads in epoch {}", self.epoch),
            Standing::Follows(leader) => format!("follows {leader} in epoch {}", self.epoch),
        };
        format!("{standing}{}", self.reorganisation)
    }
}

/// What a node does, in a few words.
fn label(node: &Bully) -> Label {
    match node.standing {
        Standing::Asks => Label::plain(format_args!("runs an election")),
        Standing::Waits => Label::plain(format_args!("waits for a leader")),
        Standing::Leads => Label::default(),
        Standing::Follows(leader) => Label::plain(format_args!("follows {leader}")),
    }
}

/// All messages belong to elections, except heartbeats and the original variant's periodic check with its answer.
fn elects(message: &Message) -> bool {
    !matches!(
        message,
        Message::Heartbeat { .. }
            | Message::Ask { what: Ask::AreYouNormal, .. }
            | Message::Answer { what: Ask::AreYouNormal, .. }
    )
}

impl Bully {
    /// The node that it considers the leader.
    pub fn leads_or_follows(&self) -> Option<NodeId> {
        match self.standing {
            Standing::Leads => Some(self.id),
            Standing::Follows(leader) => Some(leader),
            Standing::Asks | Standing::Waits => None,
        }
    }

    /// Its role.
    pub fn standing(&self) -> Standing {
        self.standing
    }

    /// The options.
    pub fn config(&self) -> &Config {
        &self.config
    }

    fn higher(&self, ctx: &Context<Self>) -> impl Iterator<Item = NodeId> + use<> {
        (self.id.0 + 1..ctx.nodes()).map(NodeId)
    }

    fn lower(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.id.0).map(NodeId)
    }

    /// The number of a new election. It is higher than all that the node knows. It is also higher than those
    /// that the node missed while it was down, because it is at least the clock time in milliseconds.
    fn new_number(&self, ctx: &Context<Self>) -> u64 {
        (self.epoch + 1).max(ctx.now().0 / 1_000_000)
    }

    /// Gives up the current role and starts an election.
    fn hold_election(&mut self, ctx: &mut Context<Self>) {
        for timer in [Timer::Silence, Timer::Answer, Timer::Coordinator, Timer::Heartbeat] {
            ctx.cancel_timer(timer);
        }

        self.standing = Standing::Asks;
        ctx.claim(Fact::Campaigns { epoch: self.new_number(ctx) });

        match self.config.variant {
            Variant::Textbook => self.ask_higher_nodes(ctx),
            Variant::Original => self.find_higher_nodes(ctx),
        }
    }
}
