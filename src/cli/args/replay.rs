//! The options of `replay`.

use super::{Failures, Junit, Nearby, Seed, Settings, Subjects, Views, help};
use clap::{ArgGroup, Args};
use sim_core::Span;
use std::path::PathBuf;

/// Arguments of `replay`.
#[derive(Debug, Args)]
#[command(mut_arg("report", help("Write an HTML page about the run")))]
pub struct Replay {
    /// Failure files, scenarios together with `--seed`, or `last` for the latest failure
    #[arg(required = true, value_name = "FAILURE|SCENARIO|last", env = "SPLITBRAIN_REPLAY")]
    pub what: Vec<String>,
    #[command(flatten)]
    pub seed: Seed,
    #[command(flatten)]
    pub subjects: Subjects,
    #[command(flatten)]
    pub settings: Settings,
    /// List every step up to a time (`5.4s`) or a step number (`1207`)
    #[arg(long, value_name = "T|STEP", conflicts_with = "show")]
    pub until: Option<String>,
    /// List every step between two times, for example `5s..5.4s`; with -v, also the states of the nodes
    #[arg(long, value_name = "T..T")]
    pub show: Option<String>,
    #[command(flatten)]
    pub views: Views,
    #[command(flatten)]
    pub junit: Junit,
    /// Print only the states of the nodes before this step. A debugger can stop there, in `splitbrain_breakpoint`
    #[arg(long, value_name = "N")]
    #[arg(conflicts_with_all = ["until", "show", "tool", "report", "export", "trace", "junit"])]
    pub step: Option<u64>,
    #[command(flatten)]
    pub nearby: Nearby,
    #[command(flatten)]
    pub failures: Failures,
    #[command(flatten)]
    pub inside: Inside,
}

/// The options that look into real programs. None of them has a variable or a key, so no file can set it.
#[derive(Debug, Args)]
#[command(next_help_heading = "Look inside real programs")]
#[command(group(ArgGroup::new("tool").args(["dump", "exec", "gdb"]).multiple(true)))]
pub struct Inside {
    /// Write the log, the files and the core files of each server or program into this new directory
    #[arg(long, value_name = "DIR")]
    pub dump: Option<PathBuf>,
    /// With --dump: also write all system calls, as strace does, and the packets of servers with all their bytes
    #[arg(long, requires = "dump")]
    pub calls: bool,
    /// Run this shell command on a copy of the machine of --on
    #[arg(long, value_name = "COMMAND", requires = "on")]
    pub exec: Option<String>,
    /// Attach gdb to the program of --on. `--gdb=rust-gdb` starts another gdb
    #[arg(long, value_name = "PROGRAM", requires = "on", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "gdb")]
    pub gdb: Option<String>,
    /// With --gdb: run the commands of this file, and end gdb
    #[arg(long, value_name = "FILE", requires = "gdb")]
    pub gdb_script: Option<PathBuf>,
    /// With --gdb: the process, by its id or a part of its command line [default: the one that fails, or the server]
    #[arg(long, value_name = "ID|TEXT", requires = "gdb")]
    pub process: Option<String>,
    /// The node or service for --exec, --gdb and core files
    #[arg(long, value_name = "NODE", requires = "tool")]
    pub on: Option<String>,
    /// The time to look at, such as `2.5s`; --exec takes several [default: that of the violation]
    #[arg(long, value_name = "T", value_delimiter = ',', requires = "tool")]
    pub at: Vec<Span>,
}
