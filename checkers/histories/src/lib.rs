//! Reads the histories that real systems recorded, and judges them. This crate uses no files and no clock.
//!
//! | module | its job |
//! |---|---|
//! | [`read`] | recognises a format, and turns its text into a [`History`] |
//! | `history`, `value`, `packed` | operations and their values, the same for all formats |
//! | `options` | the models and levels, and which of them fits a history |
//! | `levels` | the names that Adya and Elle give to levels |
//! | `models` | one file for each data type: what its operations mean, and its fastest check |
//! | `search` | the searches for an order that the models share |
//! | `initial` | the values that a history may have started with |
//! | `verdict` | [`judge`], and the result with the lines of its operations |
//!
//! Each data type has a fast check of its own, so the tests compare each one with an oracle that tries all orders of
//! the operations.

pub mod read;

mod error;
mod history;
mod initial;
mod levels;
mod models;
mod options;
mod packed;
mod search;
mod syntax;
mod value;
mod verdict;

pub use error::Error;
pub use history::History;
#[doc(hidden)]
pub use levels::NamedLevel;
pub use options::{Level, Model, Options};
pub use results::json::check::{Checked, Cited, Figure, Note};
pub use value::Value;
pub use verdict::{Watch, bars, judge};
