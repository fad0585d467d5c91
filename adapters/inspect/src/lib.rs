//! Looks into the programs of a replay. `docs/guides/debugging.md` is the guide.
//!
//! All tools only read the machines, or work on copies, and the caller compares the digests. If a failure file has the
//! digest and the time of the violation, one execution is enough ([`look_at_once`]). Otherwise a [`survey`] finds them.
//! It also lists the steps and the processes, so that gdb knows where to stop in a [`look`].

#[cfg_attr(not(all(target_os = "linux", target_arch = "x86_64")), path = "elsewhere.rs")]
mod linux;

pub use linux::{History, check_gdb, look, look_at_once, show_stacks, survey};

use sim_core::Time;
use std::path::PathBuf;

/// What the command line asks for.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Request {
    /// The name of a node. None: all nodes.
    pub on: Option<String>,
    /// Empty: the time of the violation.
    pub at: Vec<Time>,
    /// The time of the violation, or else the end of the run. Before a run, that end is `Time::NEVER`.
    pub end: Time,
    /// The violated property.
    pub property: Option<String>,
    /// The folder for core files.
    pub dump: Option<PathBuf>,
    /// A command for the shell.
    pub exec: Option<String>,
    /// The debugger.
    pub gdb: Option<String>,
    /// A file with commands, after which the debugger ends.
    pub script: Option<PathBuf>,
    /// The id of a process, or a part of its command line.
    pub process: Option<String>,
}

/// What a look has found.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Seen {
    /// The output of the command at each time, with a heading.
    pub outputs: Vec<String>,
    /// For each core file: what it shows, and the words of the command that opens it. The most useful one is first.
    pub cores: Vec<(String, Vec<String>)>,
    /// What did not work.
    pub errors: Vec<String>,
}
