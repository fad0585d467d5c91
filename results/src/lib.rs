//! The results of runs as plain data, without the simulator that produces them.
//!
//! With this crate, a program can read the JSON output of splitbrain:
//!
//! ```
//! # let output = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/run.json"));
//! // The output of `splitbrain run raft/soak --seeds 5 --bug vote-not-persisted --format json`
//! let run: results::json::Run = serde_json::from_str(output)?;
//! assert_eq!(run.seeds.run, 5);
//! for broken in &run.broken {
//!     println!("seed {} violates {}: {}", broken.seed, broken.property, broken.why);
//! }
//! # assert!(!run.broken.is_empty());
//! # Ok::<(), serde_json::Error>(())
//! ```
//!
//! [`json`] lists the types for the other commands. The simulator and the reports use the other modules:
//!
//! | module | contents |
//! |---|---|
//! | [`outcome`] [`state_coverage`] | the result of one run, and the coarse states that it reached |
//! | [`summary`] [`bug`] | the result of one scenario over many seeds, and its failed runs grouped into bugs |
//! | [`compared`] [`matrix`] | several protocols with the same seeds, and which of them tolerate which faults |
//! | [`measure`] [`measured`] | the catalogue of measures, and the measures of single runs |
//! | [`trace`] [`fact`] | every step of a run, and the events that nodes report |
//! | [`fault`] | the faults that can occur, and the plan of a run |
//! | [`id`] [`time`] [`words`] | names of nodes and requests, virtual time, and numbers as text |

pub mod bug;
#[doc(hidden)]
pub mod cause;
#[doc(hidden)]
pub mod compared;
pub mod explored;
pub mod fact;
pub mod fault;
mod finding;
pub mod id;
pub mod involved;
pub mod json;
#[doc(hidden)]
pub mod judge;
#[doc(hidden)]
pub mod known_failure;
#[doc(hidden)]
pub mod latency;
#[doc(hidden)]
pub mod logs;
pub mod matrix;
pub mod measure;
pub mod measured;
#[doc(hidden)]
pub mod moments;
mod notes;
#[doc(hidden)]
pub mod outage;
pub mod outcome;
#[doc(hidden)]
pub mod reason;
#[doc(hidden)]
pub mod requests;
mod rule;
pub mod small;
mod sort;
#[doc(hidden)]
pub mod sorted;
pub mod state_coverage;
#[doc(hidden)]
pub mod stored_text;
pub mod summary;
#[doc(hidden)]
pub mod text;
pub mod time;
pub mod trace;
pub mod words;

pub use fact::{Claim, Fact, ReadPath};
pub use id::{NodeId, RequestId};
#[doc(hidden)]
pub use sort::CompactSort;
pub use time::{Chance, Span, SpanRange, Time};
