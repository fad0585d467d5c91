//! The building blocks that protocols share, such as ballots, quorums, leases and the sessions of clients.

pub mod ballot;
pub mod front;
#[doc(hidden)]
pub mod kinds;
pub mod lease;
mod options;
#[doc(hidden)]
pub mod per_machine;
#[doc(hidden)]
pub mod piece;
pub mod quorum;
pub mod session;
#[doc(hidden)]
pub mod vector_clock;

#[doc(hidden)]
pub use options::first_complaint;
