//! Reports about runs: text for people, counterexamples of failures, diagrams in characters, and JSON for machines.
//!
//! This crate turns plain data of the crate `results` ([`Summary`](results::summary::Summary),
//! [`Outcome`](results::outcome::Outcome), [`Trace`](results::trace::Trace)) into text. It does not know the types of
//! any protocol, and it does not read files, clocks or the terminal. The same data always gives the same text.
//!
//! | module | content |
//! |---|---|
//! | [`text`] | the report of many runs of one scenario |
//! | [`verdict`] | the verdict in words, for all formats |
//! | [`typical`] | what happened in a typical run |
//! | `small` | a small run, whole: its sequence diagram, its answers and its costs |
//! | [`counterexample`] | how a failure happened: words, and a space-time diagram in characters |
//! | [`compared`] | several protocols or variants with the same seeds, and their differences |
//! | [`matrix`] | which protocol tolerates which faults |
//! | [`measures`] | the measures of each run, as tables for other programs |
//! | [`export`] | a run in the formats of other tools |
//! | [`page`] | the report of one run as an HTML page |
//! | [`checked`] | the verdict on a history that a real system recorded |
//! | `explored` | the verdict of a search of all orders of events |
//! | [`steps`] | a plain list of steps |
//! | [`known`] | the results of known failures that ran again |
//! | [`mutants`] | which planted bugs were found |
//! | [`json`] [`trace`] | the formats for machines, and their schemas |
//! | [`layout`] [`colour`] [`columns`] | the width, the colours and the columns of a report |
//! | [`words`] | numbers, times and lists in the form that people write them |
//!
//! All formats share their wording, so that the terminal and the HTML report cannot disagree. The words come from
//! `verdict` for a verdict, `compared/overview` for a comparison, `small` for a small run, and `counterexample/outline`
//! for steps and captions.

pub mod compared;
pub mod counterexample;
pub mod export;
pub mod json;
pub mod page;
pub mod small;
pub mod steps;
pub mod text;
pub mod typical;
pub mod verdict;

mod collect_btree;
mod commands;
mod data;
mod style;

pub use colour::Colour;
pub use commands::{bugs, explore as explored};
pub use commands::{check as checked, known_failures as known, matrix, mutants};
pub use data::{junit, measures, trace};
pub use layout::Layout;
pub use style::{colour, columns, layout, words};
