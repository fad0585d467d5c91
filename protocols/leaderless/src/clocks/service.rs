//! Clients cause the events of the nodes, and can state which clock they expect.

use checkers::client::{Paced, Sends, Workload};
use checkers::model::{Judged, Model};
use common::vector_clock::VectorClock;
use serde::Serialize;
use sim_core::{ClientContext, NoOptions, NodeId, Service};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Events;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Command {
    /// A local event that changes the node's data.
    Update,
    Send(NodeId),
    /// No event. It fails unless the clock has this value.
    Expect(Reading),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Reading {
    Lamport(u32),
    Vector(VectorClock),
    Version(VectorClock),
}

fn read_node(text: &str) -> Option<NodeId> {
    let number: u32 = text.strip_prefix('n')?.parse().ok()?;
    (1..=super::MAX_NODES).contains(&number).then(|| NodeId(number - 1))
}

impl Service for Events {
    type Op = (NodeId, Command);
    /// Whether the command succeeded.
    type Reply = bool;
    type Client = Paced<RandomEvents>;

    fn apply(&mut self, _: &Self::Op) -> bool {
        true
    }

    fn is_read((_, command): &Self::Op) -> bool {
        matches!(command, Command::Expect(_))
    }

    fn is_failure(succeeded: &bool) -> bool {
        !succeeded
    }

    fn show_op((node, command): &Self::Op) -> String {
        match command {
            Command::Update => format!("update {node}"),
            Command::Send(to) => format!("send {node} {to}"),
            Command::Expect(Reading::Lamport(time)) => format!("expect {node} lamport {time}"),
            Command::Expect(Reading::Vector(clock)) => format!("expect {node} vector {clock:?}"),
            Command::Expect(Reading::Version(clock)) => format!("expect {node} version {clock:?}"),
        }
    }

    fn show_reply(succeeded: &bool) -> String {
        if *succeeded { "done" } else { "failed" }.into()
    }

    fn read_op(text: &str) -> Option<Self::Op> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let clock = || VectorClock::read(&words[3..].concat());
        let command = match words[..] {
            ["update", _] => Command::Update,
            ["send", _, to] => Command::Send(read_node(to)?),
            ["expect", _, "lamport", time] => Command::Expect(Reading::Lamport(time.parse().ok()?)),
            ["expect", _, "vector", ..] => Command::Expect(Reading::Vector(clock()?)),
            ["expect", _, "version", ..] => Command::Expect(Reading::Version(clock()?)),
            _ => return None,
        };
        Some((read_node(words[1])?, command))
    }
}

impl Model for Events {
    const JUDGED: Judged<Events> = Judged::Beliefs;
}

/// Updates and messages at random nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct RandomEvents {
    nodes: u32,
}

impl Workload for RandomEvents {
    type Service = Events;
    type Load = NoOptions;

    fn loads() -> Vec<(&'static str, NoOptions)> {
        vec![("events", NoOptions {})]
    }

    fn new(_: &NoOptions, _: u32, _: u32) -> Self {
        RandomEvents { nodes: 0 }
    }

    fn next(&mut self, ctx: &mut ClientContext<Events>) -> (NodeId, Command) {
        let nodes = u64::from(ctx.nodes());
        let [node, to] = [(); 2].map(|()| NodeId(ctx.rng().below(nodes) as u32));
        let is_local = node == to || ctx.rng().below(4) == 0;
        (node, if is_local { Command::Update } else { Command::Send(to) })
    }

    fn prepare(&mut self, _: &mut (NodeId, Command), ctx: &ClientContext<Events>) {
        self.nodes = ctx.nodes();
    }

    /// A command for a node that does not exist fails at any other.
    fn sends(&self, (node, _): &(NodeId, Command)) -> Sends {
        if node.0 < self.nodes { Sends::To(*node) } else { Sends::Anywhere }
    }
}
