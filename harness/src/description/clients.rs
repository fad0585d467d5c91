//! The methods of a description that say what the protocol assumes about its clients.

use super::Description;
use crate::protocol::Protocol;
use sim_core::{Client, Service};

impl<P: Protocol> Description<'_, P> {
    /// The workloads that the protocol serves, such as `&["register", "reads"]` if it can only read and write. The
    /// first is the default, and `compare` chooses one that all its protocols serve. Default: all of the service.
    ///
    /// # Panics
    ///
    /// If the list is empty, or if the service has no such workload.
    #[track_caller]
    pub fn loads(mut self, names: &[&'static str]) -> Self {
        let known = <P::Service as Service>::Client::loads();
        check_loads(names, &Vec::from_iter(known.iter().map(|(name, _)| *name)));
        self.info.loads = names.to_vec();
        self
    }

    /// The protocol cannot recognise a repeated write, so each write must reach it at most once.
    ///
    /// By default, a client sends a request again after a timeout, perhaps to another node, and the network can
    /// duplicate it. With this assumption, a write that times out ends with an unknown result instead. Clients still
    /// repeat reads, and writes that a node has refused.
    pub fn writes_sent_once(mut self) -> Self {
        self.info.are_writes_sent_once = true;
        self
    }
}

#[track_caller]
fn check_loads(names: &[&str], known: &[&str]) {
    assert!(!names.is_empty(), "`loads` needs at least one of the workloads {known:?}");
    for name in names {
        assert!(
            known.contains(name),
            "the service has no workload `{name}`; choose from {known:?}"
        );
    }
}
