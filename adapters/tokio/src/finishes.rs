//! The property `finishes`. A test that hangs never reaches its assertions, so `no-panic` alone would hold.
//!
//! A server also waits for ever, and only the test knows which nodes are servers. If it does not say so, and nothing
//! else checks that it makes progress, a run with waiting tasks is not judged. It fails if it has certainly hung.

use sim_core::{NodeId, Property};
use std::collections::BTreeMap;

pub(crate) const FINISHES: Property =
    Property::liveness("finishes", "each node that must finish returns from `App::node` in time");

const ADVICE: &str = "call `node.must_finish()` or `node.runs_forever()`";

#[derive(Default)]
pub(crate) struct Finishes {
    /// Whether the app has neither clients nor deadlines.
    pub has_only_assertions: bool,
    /// Whether any node has said what it does, and whether any had to finish.
    is_declared: bool,
    is_required: bool,
    /// Whether a message has let any task continue.
    pub has_traffic: bool,
    /// The nodes that are up.
    pub nodes: BTreeMap<NodeId, Progress>,
}

/// How far a node has got since its start.
#[derive(Default)]
pub(crate) struct Progress {
    must_finish: bool,
    pub has_returned: bool,
    pub has_tasks: bool,
    /// Whether only a message can let one of its tasks continue.
    pub is_idle: bool,
}

impl Finishes {
    pub fn starts(&mut self, node: NodeId, has_only_assertions: bool) {
        self.has_only_assertions = has_only_assertions;
        self.nodes.insert(node, Progress::default());
    }

    pub fn declare(&mut self, node: NodeId, must_finish: bool) {
        self.of(node).must_finish = must_finish;
        self.is_declared = true;
        self.is_required |= must_finish;
    }

    pub fn of(&mut self, node: NodeId) -> &mut Progress {
        self.nodes.entry(node).or_default()
    }

    fn is_guessed(&self) -> bool {
        self.has_only_assertions && !self.is_declared
    }

    pub fn applies(&self) -> bool {
        self.is_required || self.is_guessed()
    }

    fn waiting(&self) -> Option<NodeId> {
        let waits = |it: &Progress| {
            if self.is_guessed() { it.has_tasks } else { it.must_finish && !it.has_returned }
        };
        self.nodes.iter().find(|(_, progress)| waits(progress)).map(|(node, _)| *node)
    }

    /// An entry without the name of the property only keeps the run going.
    pub fn unfinished(&self, nodes: usize) -> Option<(&'static str, String)> {
        let node = self.waiting()?;
        let hangs = !self.has_traffic && self.nodes.values().all(|it| it.is_idle || !it.has_tasks);
        Some(match self.is_guessed() {
            // It may wait for a node that stays down.
            _ if self.nodes.len() < nodes => ("", String::new()),
            false => (FINISHES.name, format!("{node} did not return from `App::node`")),
            true if hangs => {
                let intended = "if this is intended, call `node.runs_forever()`";
                (
                    FINISHES.name,
                    format!(
                        "no node ever received a message, and {node} did not finish ({intended})"
                    ),
                )
            }
            true => ("", String::new()),
        })
    }

    /// Why the property is not judged.
    pub fn doubt(&self) -> Option<String> {
        self.waiting().map(|node| match self.is_guessed() {
            true => {
                format!("{node} did not finish, and may not have reached its assertions; {ADVICE}")
            }
            false => format!("{node} did not finish, but another node stayed down"),
        })
    }
}
