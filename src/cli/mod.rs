//! The command line. `args` defines the commands and options, `commands` has one file for each command, and `app` and
//! the other modules are what several commands share.

pub mod app;
pub mod args;
mod between;
pub mod campaign;
pub mod commands;
pub mod corpus;
mod deadline;
mod departure;
pub mod dry_run;
#[cfg(feature = "programs")]
mod dump;
pub mod error;
pub mod external;
pub mod failure_file;
pub mod files;
mod junit;
#[cfg_attr(not(feature = "programs"), path = "no_look.rs")]
mod look;
pub mod measures;
mod members;
pub mod names;
mod nearby;
mod outputs;
pub mod parse;
pub mod program;
pub mod progress;
mod ready;
mod reduced;
pub mod regress;
pub mod report;
pub mod serve;
pub mod settings;
pub mod sites;
mod smallest;
pub mod sources;
pub mod starts;
pub mod summary;
pub mod terminal;
pub mod twice;
pub mod warnings;
