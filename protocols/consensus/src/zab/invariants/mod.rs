//! The properties of "Zab", section III, and the rules on which they rest, checked at every step.
//!
//! The checks remember for the whole run what leaders have broadcast and what quorums have acknowledged. Otherwise they
//! would miss servers that lose a committed transaction together and then agree on another one.

mod delivery;
mod durability;
mod epochs;
mod histories;
mod reads;

pub use delivery::{PrimaryIntegrity, ReplayDeterminism, TotalOrder};
pub use durability::Durability;
pub use epochs::{EpochMonotonicity, Synchronisation};
pub use histories::Histories;
pub use reads::ReadConfirmation;

use checkers::safety::{ExactlyOnce, SingleLeader};
use common::per_machine::PerMachine;

/// Every safety property of Zab except linearizability, which is checked against the history of the clients.
pub type Invariants = (
    SingleLeader,
    EpochMonotonicity,
    Synchronisation,
    Histories,
    Durability,
    TotalOrder,
    PrimaryIntegrity,
    ReplayDeterminism,
    ExactlyOnce,
    ReadConfirmation,
);
