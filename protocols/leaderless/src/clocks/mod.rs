//! Three logical clocks on the same events: Lamport clocks (Lamport, 1978), vector clocks (Fidge and Mattern, 1988) and
//! version vectors (Parker et al., 1983).

mod bugs;
mod commands;
mod invariants;
pub(crate) mod properties;
mod protocol;
mod service;

use bugs::{Bug, Bugs};
use common::vector_clock::VectorClock;
use protocol::Config;
use serde::Serialize;
use service::{Command, Events, Reading};
use sim_core::{Context, NodeId, Process, Request};
use std::fmt;

const MAX_NODES: u32 = 32;

/// An event with its clocks. A message is the event of its sending.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Event {
    /// Only for checkers: identifies the event without its clocks.
    id: u64,
    lamport: u32,
    /// Counts the events of each node.
    vector: VectorClock,
    /// Counts only the updates of each node.
    version: VectorClock,
}

impl fmt::Debug for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "vector {:?}, lamport {}, version {:?}", self.vector, self.lamport, self.version)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Clocks {
    last: Event,
    bugs: Bugs,
}

impl Clocks {
    /// Counts an event.
    fn tick(&mut self, ctx: &mut Context<Self>) {
        self.last.id = ctx.rng().bits();
        self.last.lamport += 1;
        self.last.vector.increment(ctx.id());
        ctx.append(self.last.clone());
        if !self.bugs.on(Bug::ClockNotSynced) {
            ctx.sync();
        }
    }

    /// Returns whether the command succeeded.
    fn execute(&mut self, command: &Command, ctx: &mut Context<Self>) -> bool {
        match command {
            Command::Update => {
                self.last.version.increment(ctx.id());
                self.tick(ctx);
                true
            }
            Command::Send(to) if to.0 >= ctx.nodes() => false,
            Command::Send(to) => {
                self.tick(ctx);
                ctx.send(*to, self.last.clone());
                true
            }
            Command::Expect(Reading::Lamport(time)) => self.last.lamport == *time,
            Command::Expect(Reading::Vector(clock)) => self.last.vector == *clock,
            Command::Expect(Reading::Version(clock)) => self.last.version == *clock,
        }
    }
}

impl Process for Clocks {
    type Message = Event;
    type Timer = ();
    type Record = Event;
    type Service = Events;
    type Config = Config;

    fn boot(config: &Config, disk: &[Event], ctx: &mut Context<Self>) -> Clocks {
        let zero = VectorClock::zero(ctx.nodes());
        let start = Event { id: 0, lamport: 0, vector: zero.clone(), version: zero };
        Clocks { last: disk.last().cloned().unwrap_or(start), bugs: Bugs::of(&config.bugs) }
    }

    fn on_request(&mut self, request: &Request<Events>, ctx: &mut Context<Self>) {
        let (node, command) = &request.op;
        let succeeded = *node == ctx.id() && self.execute(command, ctx);
        ctx.reply(request.id, succeeded);
    }

    fn on_message(&mut self, from: NodeId, sent: &Event, ctx: &mut Context<Self>) {
        let Clocks { last, bugs } = self;
        last.lamport =
            last.lamport.max(sent.lamport - u32::from(bugs.on(Bug::LamportTickBeforeMax)));
        if !bugs.on(Bug::NoMergeOnReceive) {
            last.vector.merge(&sent.vector);
        }
        if bugs.on(Bug::MergeOverwrites) {
            last.vector.set(ctx.id(), sent.vector.get(ctx.id()));
        }
        if bugs.on(Bug::VersionOfSenderOnly) {
            last.version.set(from, last.version.get(from).max(sent.version.get(from)));
        } else {
            last.version.merge(&sent.version);
        }
        self.tick(ctx);
    }

    fn size(sent: &Event) -> u32 {
        36 + 4 * (sent.vector.width() + sent.version.width()) as u32
    }

    fn state_summary(&self) -> String {
        format!("{:?}", self.last)
    }
}
