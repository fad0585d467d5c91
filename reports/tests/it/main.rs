//! Tests of all reports.

mod build;
mod counterexamples;
mod exports;
mod limits;
mod machine;
mod page;
mod texts;
