//! Systems outside the cluster that a recipe protects. Each is a client that other clients ask.

pub mod payments;
pub mod tasks;

/// The lock in facts. There is only one.
pub const LOCK: u64 = 1;
