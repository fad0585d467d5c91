//! Runs a scenario over many seeds, and does all else that needs several runs: judging, comparing, searching,
//! shrinking.
//!
//! | module | content |
//! |---|---|
//! | [`run`] | runs a scenario over many seeds |
//! | [`summarize`] | merges the outcomes of all seeds into a summary |
//! | `judge` | which failures of a run count, its limits, and the control runs that test its excuses |
//! | [`measured`] | the measures of one run as single numbers |
//! | `benchmark` | speed and availability as a load generator measures them |
//! | [`mod@compare`] | compares protocols or scenarios on the same seeds |
//! | [`campaign`] | searches many seeds for failures, uniformly or guided, on one machine or several |
//! | `explore` | tries every order of events of a small cluster |
//! | [`mutants`] | planted bugs, and the checks that detect them |
//! | [`explicit`] | the run of one seed as a scenario without random choices |
//! | [`mod@shrink`] | reduces a failure to a small scenario |
//! | `nearby` | tests a fix with runs that are similar to its failure |
//! | [`failure`] | failure files, from which a run is replayed |

mod benchmark;
pub mod between;
pub mod campaign;
pub mod compare;
pub mod explicit;
#[doc(hidden)]
pub mod explore;
pub mod failure;
pub mod fingerprint;
mod judge;
pub mod measured;
pub mod mutants;
#[doc(hidden)]
pub mod nearby;
pub mod run;
pub mod shrink;
mod small;
pub mod summarize;

pub use judge::{earliest, witness::read_witnesses_with};
