//! What all protocols share.
//!
//! | modules | contents |
//! |---|---|
//! | [`protocol`] `description` [`promise`] [`planted`] | what a protocol declares: its checks, promises and planted bugs |
//! | [`mod@catalogue`] | protocols by name, without their own types |
//! | [`conduct`] | checks of single steps: what is due, and what a restart must recover |
//! | [`run`] | runs one seed and judges it |
//! | [`ballot`] [`quorum`] [`lease`] [`session`] [`piece`] [`front`] [`per_machine`] [`vector_clock`] | building blocks |

mod adapter;
pub mod ballot;
#[doc(hidden)]
pub mod catalogue;
#[doc(hidden)]
pub mod conduct;
#[doc(hidden)]
pub mod described;
mod description;
#[doc(hidden)]
pub mod fingerprint;
pub mod front;
mod job;
#[doc(hidden)]
pub mod kinds;
pub mod lease;
mod lock_measures;
mod measured;
mod monitor;
mod options;
#[doc(hidden)]
pub mod per_machine;
#[doc(hidden)]
pub mod piece;
#[doc(hidden)]
pub mod planted;
#[doc(hidden)]
pub mod promise;
#[doc(hidden)]
pub mod protocol;
pub mod quorum;
#[doc(hidden)]
pub mod run;
pub mod session;
#[doc(hidden)]
pub mod vector_clock;

pub use catalogue::{Catalogue, DynProtocol};
pub use description::{Configured, Description, PlantedBug};
pub use job::{Confirm, DigestDetail, Extras, RunOutput, TraceDetail};
pub use monitor::Monitor;
pub use promise::Promise;
pub use protocol::{BugAbout, ClosedForm, Protocol, Setup};
#[doc(hidden)]
pub use {
    adapter::{Adapter, Services, Simulate},
    catalogue::{Extension, KeyGroup, Keys, LoadOptions, Options, Product},
    description::{Contract, ProtocolInfo},
    job::{ForeignInputs, Job, OtherRuns, OtherSeed, RandomEvents, Recorded, RunLimits, RunMode},
    lock_measures::lock_measures,
    measured::Measured,
    monitor::Latch,
    options::first_complaint,
    protocol::External,
};
