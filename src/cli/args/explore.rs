//! The arguments of `explore`.

use super::{Export, Settings, check, values};
use clap::Args;
use sim_core::Span;
use std::path::PathBuf;

/// Arguments of `explore`. The bounds replace those of the section `[explore]`.
#[derive(Debug, Args)]
pub struct Explore {
    /// A scenario file, a shipped scenario such as `paxos/explore`, or a protocol
    #[arg(value_name = "SCENARIO")]
    pub what: String,
    /// Number of nodes [default: the smallest of the scenario]
    #[arg(long, value_name = "N")]
    pub nodes: Option<u32>,
    /// The request of one client, such as `put x 1`, or `put x 1 @ n2` for one node; repeat it for more clients
    #[arg(long, value_name = "TEXT")]
    pub request: Vec<String>,
    /// Call at most N of the requests
    #[arg(long, value_name = "N")]
    pub operations: Option<u8>,
    /// Let at most N timers expire
    #[arg(long, value_name = "N")]
    pub timeouts: Option<u8>,
    /// Crash a node at most N times
    #[arg(long, value_name = "N")]
    pub crashes: Option<u8>,
    /// Deliver at most N messages or requests once more
    #[arg(long, value_name = "N")]
    pub duplicates: Option<u8>,
    /// Let Byzantine nodes send at most N wrong messages
    #[arg(long, value_name = "N")]
    pub lies: Option<u8>,
    /// Show a shortest order in which a node claims this fact, such as `commits`, `concludes abort` or `leads @ n2`
    #[arg(long, value_name = "FACT")]
    pub reach: Vec<String>,
    /// Plant these bugs
    #[arg(long, value_name = "ID", value_delimiter = ',', alias = "bugs")]
    pub bug: Vec<String>,
    /// Changes to the scenario.
    #[command(flatten)]
    pub settings: Settings,
    /// Fail also if a bound or a bug had no effect, a fault was not tried, or a promise was never judged
    #[arg(long)]
    pub strict: bool,
    /// Stop after this time, and report what was covered
    #[arg(long, value_name = "T")]
    pub max_time: Option<Span>,
    /// Stop when the process uses this much memory [default: 4GB, or less if the process has a limit]
    #[arg(long, value_name = "SIZE", value_parser = check::bytes)]
    pub max_memory: Option<u64>,
    /// Write the first order that is shown as an HTML page
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Write the same order for another tool, for example `mermaid=order.mmd` or `svg=order.svg`
    #[arg(long, value_name = "FORM=FILE")]
    pub export: Vec<Export>,
    /// Write a JUnit report for continuous integration (CI)
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Number of worker threads [default: all cores]
    #[arg(short, long, value_name = "N", env = "SPLITBRAIN_JOBS", value_parser = values::threads)]
    pub jobs: Option<usize>,
    /// Directory for failure files
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_FAILURES", default_value = "failures")]
    pub failures: PathBuf,
}
