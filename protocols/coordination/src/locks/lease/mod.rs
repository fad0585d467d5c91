//! Leadership by a lease: it lapses unless the leader renews it.
//!
//! **Sources.** Gray and Cheriton, "Leases", SOSP 1989; Burrows, "The Chubby lock service", OSDI 2006.
//!
//! The first node is the *grantor*, and also the storage that the leader writes to. All others are *candidates*. The
//! leader and the grantor measure the lease with their own clocks, so the leader gives it up a little early.
//!
//! A leader that pauses can still write late. Two things stop this: the storage compares fencing tokens, or the grantor
//! has the old leader powered off before it names a new one (STONITH, "shoot the other node in the head"). With
//! the option `power-switch`, the second node is the *switch*, and the grantor waits for its confirmation. Without it,
//! the grantor waits for a fixed time, and a scenario models the switch as a crash on the event `sends power-off`.

pub mod bugs;
mod candidate;
mod checks;
mod config;
mod grantor;
mod protocol;
mod switch;

pub use config::{Config, Fencing};

use candidate::Candidate;
use grantor::{Grantor, Stored};
use serde::Serialize;
use sim_core::Abilities;
use sim_core::{Context, NodeId, Process, Span, Time};
use switch::Switch;

const GRANTOR: NodeId = NodeId(0);
const SWITCH: NodeId = NodeId(1);

/// A node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Node {
    /// The first node.
    Grantor(Grantor),
    /// Every other node.
    Candidate(Candidate),
    /// The second node, with the option `power-switch`.
    Switch(Switch),
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Message {
    /// Asks for the lease or renews it, at this time of the sender's clock.
    Acquire(Time),
    /// The receiver has the lease.
    Granted {
        /// The number of the leadership, which is also its fencing token.
        epoch: u64,
        /// The time in the request.
        asked: Time,
        /// The end by the grantor's wall clock. Only a planted bug uses it.
        deadline: Time,
    },
    /// A write of the leader of this epoch.
    Write(u64),
    /// An order to the power switch of the receiver.
    PowerOff,
    /// An order to the switch.
    Order {
        /// Identifies the takeover. It is random, so that confirmations from before a restart match no order.
        order: u64,
        /// The node to power off.
        target: NodeId,
    },
    /// The switch reports that the power is off.
    Confirmed {
        /// The order.
        order: u64,
    },
    /// The receiver loses its power for this time, whatever happens to the message.
    PowerCut(Span),
}

/// A timer of a candidate, or of the switch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// It asks for the lease.
    Ask,
    /// Its next write is ready.
    Work,
    /// Its lease may end.
    Lapse,
    /// The switch cuts the power.
    Switch,
}

impl Process for Node {
    type Message = Message;
    type Timer = Timer;
    type Record = Stored;
    type Service = checkers::model::parley::NoService;
    type Config = Config;

    const KINDS: &'static [&'static str] = &["acquire", "granted", "write", "power-off"];
    const ABILITIES: Abilities<Self> = Abilities::<Self>::DEFAULT
        .can_lead(|node| matches!(node, Node::Candidate(_)))
        .cuts_power(|message| if let Message::PowerCut(off) = message { Some(*off) } else { None });

    fn boot(config: &Config, disk: &[Stored], ctx: &mut Context<Self>) -> Self {
        let has_switch = config.has_switch(ctx.nodes());
        match ctx.id() {
            GRANTOR => Node::Grantor(Grantor::new(config, has_switch, disk, ctx)),
            SWITCH if has_switch => Node::Switch(Switch::new(config)),
            _ => Node::Candidate(Candidate::new(config, ctx)),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match (self, message) {
            (Node::Grantor(grantor), Message::Acquire(asked)) => {
                grantor.on_acquire(from, *asked, ctx)
            }
            (Node::Grantor(grantor), Message::Write(epoch)) => grantor.on_write(*epoch, ctx),
            (Node::Candidate(candidate), &Message::Granted { epoch, asked, deadline }) => {
                candidate.on_granted(epoch, asked, deadline, ctx);
            }
            (Node::Grantor(grantor), Message::Confirmed { order }) => grantor.on_confirmed(*order),
            (Node::Switch(switch), &Message::Order { order, target }) => {
                switch.on_order(order, target, ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match self {
            Node::Candidate(candidate) => candidate.on_timer(timer, ctx),
            Node::Switch(switch) => switch.on_timer(ctx),
            Node::Grantor(_) => {}
        }
    }

    fn kind(message: &Message) -> usize {
        match message {
            Message::Acquire(_) => 0,
            Message::Granted { .. } => 1,
            Message::Write(_) => 2,
            Message::PowerOff
            | Message::Order { .. }
            | Message::Confirmed { .. }
            | Message::PowerCut(_) => 3,
        }
    }

    fn state_summary(&self) -> String {
        match self {
            Node::Grantor(grantor) => grantor.state_summary(),
            Node::Switch(switch) => switch.state_summary(),
            Node::Candidate(Candidate { leads: Some(epoch), .. }) => {
                format!("leads in epoch {epoch}")
            }
            Node::Candidate(_) => "waits for the lease".to_owned(),
        }
    }
}
