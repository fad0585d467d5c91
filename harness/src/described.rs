//! Reads single parts of a protocol's description, for its tests.

use crate::{Configured, Promise, Protocol};
use sim_core::Matching;

/// The promises with these options.
pub fn promises<P: Protocol>(config: &P::Config) -> Vec<Promise> {
    P::describe(Configured::new(config)).promised().to_vec()
}

/// Why these options are invalid, if they are.
pub fn complaint<P: Protocol>(config: &P::Config) -> Option<String> {
    P::describe(Configured::new(config)).invalid(config)
}

/// How many of these nodes may be Byzantine.
pub fn byzantine_nodes<P: Protocol>(config: &P::Config, nodes: u32) -> u32 {
    (P::describe(Configured::new(config)).contract.byzantine_nodes)(nodes)
}

/// How many equal replies a client needs from these nodes.
pub fn matching<P: Protocol>(config: &P::Config, nodes: u32) -> Matching {
    (P::describe(Configured::new(config)).contract.matching)(nodes)
}
