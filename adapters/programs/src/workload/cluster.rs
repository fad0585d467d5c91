//! What clients need to know of the nodes, and what they report to them.

use super::Requests;
use sim_core::history::Operation;
use sim_core::{NodeId, RequestId};

/// The nodes of the current run. By default, clients ask each node directly, from the start.
pub(crate) trait Cluster {
    /// The nodes that clients ask, of this many.
    fn asked(&self, nodes: u32) -> Vec<NodeId> {
        (0..nodes).map(NodeId).collect()
    }
    /// What has become of the program of a node. None if the node only runs tests.
    fn presence(&self, _node: NodeId) -> Option<super::facts::Presence> {
        Some(super::facts::Presence::Running)
    }
    /// Whether clients may start.
    fn is_open(&self) -> bool {
        true
    }
    /// Whether a node has finished its start. Until then, it may refuse requests.
    fn is_ready(&self, _node: NodeId) -> bool {
        true
    }
    /// Whether each client gives its requests to a library, which sends them over the network.
    fn has_libraries(&self) -> bool {
        false
    }
    /// Whether clients test its [recovery](super::recovery).
    fn must_recover(&self) -> bool {
        false
    }
    /// Whether a report will quote the lines of its nodes.
    fn has_counterexample(&self) -> bool {
        false
    }
    /// What the clients add to each value before they store it.
    fn value_offset(&self) -> i64 {
        0
    }
    fn election(&self) -> super::facts::Election {
        Default::default()
    }
    /// Whether a node that has served must not refuse after the faults.
    fn must_all_serve(&self) -> bool {
        false
    }
    /// The number of requests to services such as `lin-kv`.
    fn service_calls(&self) -> u64 {
        0
    }
    /// Takes what the clients and the checks of facts know at the end.
    fn on_end(&self, _run: super::run::Run) {}
    fn on_call(&self, _id: RequestId, _node: NodeId) {}
    /// The history is wrong, because of the `cited` operations.
    fn on_blame(&self, _cited: &[RequestId], _is_lost: bool, _all: &[Operation<Requests>]) {}
}

/// Outside of runs, clients still draw examples of their operations.
impl Cluster for () {}
