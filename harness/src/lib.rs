//! Connects a protocol to the simulator, and runs one seed: a [`Job`] goes in, and a [`RunOutput`] comes out.
//!
//! | modules | contents |
//! |---|---|
//! | [`protocol`] `description` [`promise`] [`planted`] | what a protocol declares: its checks, promises and planted bugs |
//! | [`mod@catalogue`] | protocols by name, without their own types |
//! | [`conduct`] | checks of single steps: what is due, and what a restart must recover |
//! | [`run`] | runs one seed and judges it |

mod adapter;
#[doc(hidden)]
pub mod catalogue;
#[doc(hidden)]
pub mod conduct;
#[doc(hidden)]
pub mod described;
mod description;
#[doc(hidden)]
pub mod fingerprint;
mod job;
mod lock_measures;
mod measured;
mod monitor;
#[doc(hidden)]
pub mod planted;
#[doc(hidden)]
pub mod promise;
#[doc(hidden)]
pub mod protocol;
#[doc(hidden)]
pub mod run;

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
    protocol::External,
};
