//! Comparisons of protocols, variants or scenarios with the same seeds. All formats show one overview.
//!
//! | module | content |
//! |---|---|
//! | `overview` | the verdict, and the following parts together |
//! | `tables` `notes` | a table for each place on the other axes; the warnings and the set-up |
//! | `rows` | the fixed rows of each service |
//! | `situations` | the rows for the times without faults, during each fault, and afterwards |
//! | `cells` `series` | what a row shows of a contender, and the values of its seeds |
//! | `plots` | the curves of a sweep |
//! | `details` | the tables of the set-up, of formulas and of small runs |
//! | `text` `markdown` `csv` `json` `page` | the formats |
//! | `narrow` | a table that is too large for a terminal |
//!
//! It has a fixed list of rows, hides the empty ones, and writes no conclusions of its own. A cell depends only on its
//! column and on the first column, so adding a protocol changes no other cell. `tests/it/laws.rs` tests this.

mod cells;
mod csv;
mod details;
mod json;
mod markdown;
mod narrow;
mod notes;
pub(crate) mod overview;
mod page;
mod plots;
mod rows;
mod series;
mod situations;
mod tables;
mod text;

pub use csv::csv;
pub use json::json;
pub use markdown::markdown;
pub use overview::verdict;
pub(crate) use page::TEMPLATE;
pub use page::page;
pub use text::text;
