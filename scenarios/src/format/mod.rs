//! Reads and writes scenario files.
//!
//! A file is TOML, written by hand. Reading has three steps:
//!
//! 1. The parser makes a table in which every key and value knows its place.
//! 2. [`read`] goes through the sections. Each section is an ordinary type that serde fills; the section of a protocol
//!    is the protocol's own type.
//! 3. Checks that types cannot make follow: whether a node, role, event or measure exists, whether two lines contradict
//!    each other, and whether a run would end in reasonable time.
//!
//! An error does not stop the reading, so that one call reports all errors, each with its place and the corrected line.
//! Input that can have only one meaning is accepted, such as `crash = ["n1", "n2"]` or `protocol = "RAFT"`.
//!
//! A value with several forms (`nodes = 5` or `{ tolerate = 1 }`) is recognised by its TOML type. Trying one form after
//! the other would report only the error of the last one.
//!
//! [`write()`] turns a scenario into a file again.
//!
//! The [`Catalogue`](harness::Catalogue) has the names that a scenario may use, so the reader does not depend on any
//! protocol. The result is plain data with ranges; [`plan`](crate::plan) draws the values for a seed.

pub mod limits;

mod bound;
mod check;
mod clients;
mod comparison;
mod delay_of;
mod document;
mod encoding;
mod expect;
mod explore;
mod fault;
mod file;
mod guesses;
mod keys;
pub mod known_failures;
mod like;
mod line;
#[doc(hidden)]
mod listing;
pub mod matrix;
mod migration;
mod node_names;
#[doc(hidden)]
pub mod other_name;
mod overlay;
mod problem;
mod regression;
mod scenario;
mod schema;
mod section;
mod setting;
mod sites;
mod slips;
mod swarm;
mod target;
mod value;
mod variants;
mod verb;
mod with_faults;
mod with_model;
mod write;
mod written;

pub use bound::{Bound, Op, Quantity};
pub use comparison::Comparison;
pub use document::{drawn, read, read_options};
pub use encoding::text_of;
pub use expect::{Expect, MetricBound, Statistic};
pub use explore::Explore;
pub use fault::{FaultLine, Leap, LineLasts, Repeat, Wait, What};
pub use keys::Keys;
pub use listing::{Listing, listing};
#[doc(hidden)]
pub use migration::is_title_of_shrink;
pub use problem::{Mark, Problem, Problems};
pub use regression::Regression;
pub use scenario::{Clients, Count, FaultKinds, Nemesis, Scenario, Subject};
pub use schema::schema;
pub use section::with_section;
pub use setting::Setting;
pub use swarm::{Choices, Draw, Swarm};
pub use target::numbered;
pub use value::usual_names;
pub use variants::Variant;
pub use with_faults::with_faults;
pub use with_model::with_model;
pub use write::{fault_title, write};
