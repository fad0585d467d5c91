//! Search for failures, and run scenarios from your own code.
//!
//! Start with [`fuzz()`], which searches for failures inside `cargo test`. To run a scenario file, [`read`] it, and
//! make a [`Runner`] for its protocol, which runs one seed or many. [`hunt`] checks that a planted bug is found.
//! [`explore()`] tries every order of events of a small cluster.

mod campaign;
mod explore;
mod fuzz;
mod known;
mod places;
mod report;
#[doc(hidden)]
pub mod seeds;
mod watching;

pub use explore::{Explore, explore};
pub use fuzz::{Fuzz, fuzz};
#[doc(inline)]
pub use protocols::{Catalogue, DynProtocol, Monitor, RunOutput, TraceDetail};
#[doc(inline)]
pub use runner::campaign::Search;
#[doc(inline)]
pub use runner::failure::Failure;
#[doc(inline)]
pub use runner::mutants::{Catch, Stage, hunt};
#[doc(inline)]
pub use runner::run::{Case, Extras, Runner};
#[doc(inline)]
pub use runner::shrink::{Shrunk, Task, shrink};
#[doc(inline)]
pub use scenarios::format::{Nemesis, Problems, Scenario, read, write};
