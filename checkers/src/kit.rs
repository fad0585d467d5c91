//! Parts for your own checks. They work in an [`Invariant`](sim_core::Invariant) and in a
//! [`ClientCheck`](crate::model::ClientCheck).
//!
//! | type | what it remembers |
//! |---|---|
//! | [`Ledger`] | how often each property was checked, and its first violation |
//! | [`Highlights`] | the first events that the timeline of a run should show |
//! | [`Outages`] | which nodes and clients are down or paused, and since when |
//! | [`DamagedDisks`] | whether a node has restarted from a damaged disk |
//!
//! [`Tampered`] tests that your invariants notice a wrong step.

mod damaged_disks;
mod ledger;
mod outages;
mod tampered;

pub use damaged_disks::DamagedDisks;
pub use ledger::{Highlights, Ledger};
pub use outages::Outages;
pub use tampered::Tampered;
