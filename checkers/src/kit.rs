//! Parts for your own checks. They work in an [`Invariant`](sim_core::Invariant) and in a
//! [`ClientCheck`](crate::model::ClientCheck).
//!
//! | type | what it remembers |
//! |---|---|
//! | [`Ledger`] | how often each property was checked, and its first violation |
//! | [`Highlights`] | the first events that the story of a run should show |
//! | [`Outages`] | which nodes and clients are down or paused, and since when |

mod ledger;
mod outages;

pub use ledger::{Highlights, Ledger};
pub use outages::Outages;
