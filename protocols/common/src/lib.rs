//! What all protocols share.
//!
//! | modules | contents |
//! |---|---|
//! | [`protocol`] `description` [`promise`] [`planted`] | what a protocol declares: its checks, promises and planted bugs |
//! | [`mod@catalogue`] | protocols by name, without their own types |
//! | [`run`] | runs one seed and judges it |
//! | [`ballot`] [`quorum`] [`lease`] [`session`] [`piece`] [`front`] [`per_machine`] [`vector_clock`] | building blocks |

pub mod ballot;
pub mod catalogue;
mod description;
pub mod front;
#[doc(hidden)]
pub mod kinds;
pub mod lease;
mod lock_measures;
mod measured;
mod options;
pub mod per_machine;
pub mod piece;
pub mod planted;
pub mod promise;
pub mod protocol;
pub mod quorum;
pub mod run;
pub mod session;
pub mod vector_clock;

pub use catalogue::{AddedConfig, AddedOptions, Additions, Catalogue, Entry, Product};
pub use description::{Adapter, Configured, Description, PlantedBug};
pub use lock_measures::lock_measures;
pub use measured::Measured;
pub use options::first_complaint;
pub use promise::Promise;
pub use protocol::{BugAbout, ClosedForm, External, Protocol, Setup};
pub use run::{Job, Options, RunOutput, WrittenOut};

#[doc(hidden)]
pub use run::Ran;
