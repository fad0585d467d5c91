//! P1, P2 and what follows from them, checked at every step.
//!
//! The checks remember for the whole run what acceptors have reported. If a majority has voted for a value in one
//! ballot, the value counts as chosen from then on, even if no server is left to count the votes, or the acceptors
//! forget them.

mod acceptors;
mod choices;
pub(super) mod duties;
mod execution;
mod leases;
mod premises;

pub use acceptors::PromiseIntegrity;
pub use choices::Choices;
pub use execution::{PrefixExecution, StateEquality};

use checkers::safety::ExactlyOnce;
pub use common::lease::LeaseDisjointness;
pub use leases::Leases;

type Nodes<S> = sim_core::Nodes<super::MultiPaxos<S>>;
type Step<'a, S> = sim_core::Step<'a, super::MultiPaxos<S>>;

/// Every safety property of Multi-Paxos except linearizability, which is checked against the history of the clients.
pub type Invariants =
    (Choices, PromiseIntegrity, PrefixExecution, StateEquality, ExactlyOnce, Leases);
