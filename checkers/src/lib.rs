//! Checks histories and facts. A *history* is what clients asked and were answered; it is compared with what a single
//! correct copy of the service would have done. A *fact* is what a node claims, such as "I lead term 3"; it is
//! compared with what must never happen.
//!
//! | module | what it checks or holds |
//! |---|---|
//! | [`linearizable`] | whether one order of the operations explains a history, and if not, why |
//! | [`serializable`] | whether transactions saw what their isolation level promises, or which anomaly |
//! | [`shrink`] | the fewest operations that still show a violation |
//! | [`safety`] | properties that must hold in every run: one file per checker, from facts alone |
//! | [`properties`] | the constants for these properties |
//! | [`kit`] | parts for your own checks |
//! | [`liveness`] | whether the cluster recovered after all faults had healed |
//! | [`model`] | services as sequential specifications, such as the key-value store of most scenarios |
//! | [`client`] | client sessions: timeouts, retries, redirection |
//!
//! A checker shares no code with what it checks. It ignores the reports of Byzantine nodes.

#[doc(hidden)]
pub mod balances;
pub mod client;
#[doc(hidden)]
pub mod final_check;
pub mod kit;
pub mod linearizable;
pub mod liveness;
pub mod model;
pub mod properties;
pub mod safety;
pub mod serializable;
pub mod shrink;

pub use linearizable::{Judgement, check};
pub use model::Model;
