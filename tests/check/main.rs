//! Tests of the command `check` and of the `Recorder`.

#![allow(clippy::disallowed_methods)] // tests may look at their environment

mod command;
mod findings;
mod recorder;
#[allow(dead_code)] // the other tests use the rest
#[path = "../it/sandbox.rs"]
mod sandbox;
mod stores;
mod verdicts;
