//! The state and the operations that all lock servers share.

use super::key::{Command, Key};
use crate::resources::payments::{Pay, Payments};
use serde::Serialize;
use sim_core::Data;

/// How the servers keep the lock.
pub trait Kind: Data + Default {
    /// Whether they agree on one order of all commands. Only then can they hand out tokens that always grow.
    const AGREE: bool = false;
    /// Whether a client must ask all of them.
    const INDEPENDENT: bool = false;
}

/// The servers run a consensus protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Consensus;

impl Kind for Consensus {
    const AGREE: bool = true;
}

/// The lock as a service of a replicated log (Burrows, "The Chubby lock service", 2006, section 2.4: sequencers).
pub type LockService = Lock<Consensus>;

/// The lock, together with the payment database that it protects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Lock<K> {
    kind: K,
    pub(super) key: Key,
    pub(super) payments: Payments,
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Op {
    /// A command for the lock.
    Lock(Command),
    /// A payment.
    Pay(Pay),
}
