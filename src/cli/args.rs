//! Every command and option, with its help text.

mod check;
mod explore;
#[cfg(feature = "programs")]
mod test;
mod values;

use crate::testing::seeds::Seeds;
pub use check::Check;
use clap::builder::styling::{AnsiColor, Styles};
use clap::{Args, Parser, Subcommand, ValueEnum};
pub use explore::Explore;
use scenarios::campaign::Search;
use sim_core::Span;
use std::path::PathBuf;
#[cfg(feature = "programs")]
pub use test::{Distribution, Engine, Nemesis, Test};
pub use values::{Export, Shard};

/// The exit codes, printed below the list of commands.
pub const EXIT_CODES: &str = "\
Exit codes:
    0  All checks passed
    1  A promise was violated, or an expectation of the scenario was not met
    2  Wrong arguments, or an invalid file
    3  Undecided: a check reached its limit before it had a result
    4  Not deterministic: the same seed gave two different runs
  130  Interrupted; no failure until then";

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Yellow.on_default())
    .usage(AnsiColor::Yellow.on_default())
    .literal(AnsiColor::Green.on_default());

/// Simulate distributed systems under faults, check every run, and replay each failure from its seed
#[derive(Debug, Parser)]
#[command(name = "splitbrain", version, styles = STYLES)]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// Options of every command.
    #[command(flatten)]
    pub manner: Manner,
    /// Let scenario and failure files start or build this program
    #[cfg(feature = "programs")]
    #[arg(long, global = true, value_name = "PATH")]
    pub allow: Vec<String>,
}

/// How results are printed.
#[derive(Clone, Copy, Debug, Args)]
pub struct Manner {
    /// When to use colours; `auto` uses them only in a terminal
    #[arg(long, global = true, value_enum, default_value_t, value_name = "WHEN")]
    #[arg(alias = "colour", ignore_case = true)]
    pub color: Color,
    /// Output format: `text`, or `json` with one object per line
    #[arg(long, global = true, value_enum, default_value_t, value_name = "FORMAT")]
    #[arg(ignore_case = true)]
    pub format: Format,
    /// Print only failures
    #[arg(short, long, global = true)]
    pub quiet: bool,
    /// Print more details
    #[arg(short, long, global = true)]
    pub verbose: bool,
}

/// When to use colours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs)]
pub enum Color {
    #[default]
    Auto,
    Always,
    Never,
}

/// The format of the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs)]
pub enum Format {
    #[default]
    Text,
    Json,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run scenarios over many seeds and check every run
    Run(Run),
    /// Test your own program in any language, with the options of `maelstrom test`
    #[cfg(feature = "programs")]
    Test(Box<Test>),
    /// Run several protocols or scenarios on the same seeds and show how they differ
    Compare(Compare),
    /// Run one failure or one seed again and show how it happened
    Replay(Replay),
    /// Watch a run in your browser and inject faults with a click
    Play(Play),
    /// Search many seeds for failures and store each distinct failure once
    Fuzz(Fuzz),
    /// Try every order of events of a small cluster, within bounds
    Explore(Explore),
    /// Combine the results of `fuzz --shard`
    Merge(Merge),
    /// Reduce a failure to a small scenario
    Shrink(Shrink),
    /// Plant each known bug and report which check detects it
    Mutants(Mutants),
    /// Judge the recorded history of a real system, such as that of a Jepsen test
    Check(Check),
    /// Write a commented scenario to start from, also for a real server (`new server`)
    New(New),
    /// List protocols, scenarios, bugs, faults and more
    List(List),
    /// Describe one protocol, scenario, bug, property, fault, measure or topology
    Explain(Explain),
    /// Print the JSON Schema of a file format
    Schema(Schema),
    /// Print a completion script for your shell
    Completions(Completions),
    /// Print the manual page, or that of one command
    Man {
        /// A command, such as `fuzz`
        #[arg(value_name = "COMMAND")]
        of: Option<String>,
    },
}

/// Changes to a scenario.
#[derive(Debug, Default, Args)]
pub struct Settings {
    /// Change a key of the scenario, such as `nodes=3`, `network.loss=5%` or `faults.1.at=2s`
    #[arg(long, value_name = "KEY=VALUE")]
    pub set: Vec<scenarios::format::Setting>,
}

/// Arguments of `run`.
#[derive(Debug, Args)]
pub struct Run {
    /// Scenario files, shipped scenarios such as `raft/minority-leader`, or protocols; `-` reads standard input
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    /// Run only this seed
    #[arg(long, value_name = "N", env = "SPLITBRAIN_SEED", conflicts_with = "seeds")]
    #[arg(value_parser = values::one_seed)]
    pub seed: Option<u64>,
    /// Seeds to run: `100` (0 to 99), `5..10` (5 to 9), `5..=10` (5 to 10) or `5..+3` (3 seeds from 5)
    #[arg(long, value_name = "SEEDS", env = "SPLITBRAIN_SEEDS")]
    pub seeds: Option<Seeds>,
    /// Plant these bugs, for example `vote-not-persisted`; `splitbrain list bugs` shows all
    #[arg(long, value_name = "ID", value_delimiter = ',', alias = "bugs")]
    pub bug: Vec<String>,
    /// Changes to the scenario.
    #[command(flatten)]
    pub settings: Settings,
    /// Run every seed twice and fail if the two runs differ
    #[arg(long, alias = "check-determinism")]
    pub twice: bool,
    /// Fail also if a fault never had an effect, a promise was never judged, or a setting was changed or ignored
    #[arg(long)]
    pub strict: bool,
    /// Print the planned faults of the first seed without running it
    #[arg(long)]
    pub dry_run: bool,
    /// Write every step of the run to a file, as JSON lines; needs `--seed`
    #[arg(long, value_name = "FILE", requires = "seed")]
    pub trace: Option<PathBuf>,
    /// Write an HTML page about one run: the first that failed, or the first run if all passed
    #[arg(long, value_name = "FILE", conflicts_with = "dry_run")]
    pub report: Option<PathBuf>,
    /// Write the same run for another tool, for example `shiviz=run.log`; `splitbrain list exports` shows all
    #[arg(long, value_name = "FORM=FILE", conflicts_with = "dry_run")]
    pub export: Vec<Export>,
    /// Write the measurements of each run (.csv or .json), or a summary of all runs (.md)
    #[arg(long, value_name = "FILE", conflicts_with = "dry_run")]
    pub measures: Option<PathBuf>,
    /// Show only these measures, such as `committed,latency.p99`; `splitbrain list measures` shows all
    #[arg(long, value_name = "MEASURE", value_delimiter = ',')]
    pub show: Vec<String>,
    /// Write a JUnit report for continuous integration (CI)
    #[arg(long, value_name = "FILE", conflicts_with = "dry_run")]
    pub junit: Option<PathBuf>,
    /// Number of worker threads [default: all cores]
    #[arg(short, long, value_name = "N", env = "SPLITBRAIN_JOBS", value_parser = values::threads)]
    pub jobs: Option<usize>,
    /// Directory for failure files
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_FAILURES", default_value = "failures")]
    pub failures: PathBuf,
    /// Directory of stored regression scenarios; those of the same protocols run first
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_REGRESSIONS", default_value = "regressions")]
    pub regressions: PathBuf,
}

/// Arguments of `replay`.
#[derive(Debug, Args)]
pub struct Replay {
    /// A failure file, a scenario together with `--seed`, or `last` for the latest failure
    #[arg(value_name = "FAILURE|SCENARIO|last", env = "SPLITBRAIN_REPLAY")]
    pub what: String,
    /// Seed to run, if you name a scenario
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Protocol to run, if the scenario has several
    #[arg(long, value_name = "P")]
    pub protocol: Option<String>,
    /// Plant these bugs, if you name a scenario
    #[arg(long, value_name = "ID", value_delimiter = ',', alias = "bugs")]
    pub bug: Vec<String>,
    /// Changes to the scenario.
    #[command(flatten)]
    pub settings: Settings,
    /// List every step up to a time (`5.4s`) or a step number (`1207`)
    #[arg(long, value_name = "T|STEP", conflicts_with = "show")]
    pub until: Option<String>,
    /// List every step between two times, for example `5s..5.4s`
    #[arg(long, value_name = "T..T")]
    pub show: Option<String>,
    /// Write every step of the run to a file, as JSON lines
    #[arg(long, value_name = "FILE")]
    pub trace: Option<PathBuf>,
    /// Write an HTML page about the run
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Write the run for another tool, for example `shiviz=run.log`; `splitbrain list exports` shows all
    #[arg(long, value_name = "FORM=FILE")]
    pub export: Vec<Export>,
    /// Write the log and the files of each server or program, at the failure, into this new directory
    #[arg(long, value_name = "DIR")]
    pub dump: Option<PathBuf>,
    /// With --dump: also write all system calls, as strace does, and the packets of servers with all their bytes
    #[arg(long, requires = "dump")]
    pub calls: bool,
    /// Directory in which `last` looks for failure files
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_FAILURES", default_value = "failures")]
    pub failures: PathBuf,
}

/// Arguments of `play`.
#[derive(Debug, Args)]
pub struct Play {
    /// A scenario, a lesson such as `kill-leader`, a failure file, or `last` for the latest failure [default: a cluster
    /// without faults]
    #[arg(value_name = "SCENARIO|LESSON|FAILURE|last")]
    pub what: Option<String>,
    /// Seed to run [default: that of the scenario]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Protocol to run, if the scenario has several
    #[arg(long, value_name = "P")]
    pub protocol: Option<String>,
    /// Plant these bugs, for example `vote-not-persisted`; `splitbrain list bugs` shows all
    #[arg(long, value_name = "ID", value_delimiter = ',', alias = "bugs")]
    pub bug: Vec<String>,
    /// Changes to the scenario.
    #[command(flatten)]
    pub settings: Settings,
    /// Port of the page on this machine; 0 chooses a free one
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub port: u16,
    /// Print the address of the page, but do not open it
    #[arg(long)]
    pub no_open: bool,
    /// Directory in which `last` looks for failure files
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_FAILURES", default_value = "failures")]
    pub failures: PathBuf,
}

/// Arguments of `fuzz`.
#[derive(Debug, Args)]
pub struct Fuzz {
    /// Scenario files or names of shipped scenarios [default: the swarm test of each protocol]
    #[arg(value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    /// Test only these protocols
    #[arg(long, value_name = "P", value_delimiter = ',', alias = "protocols")]
    pub protocol: Vec<String>,
    /// Plant these bugs, for example `vote-not-persisted`; `splitbrain list bugs` shows all
    #[arg(long, value_name = "ID", value_delimiter = ',', alias = "bugs")]
    pub bug: Vec<String>,
    /// Changes to the scenario.
    #[command(flatten)]
    pub settings: Settings,
    /// Seeds to run, as for `run` [default: the seeds that each scenario sets]
    #[arg(long, value_name = "SEEDS", env = "SPLITBRAIN_SEEDS")]
    pub seeds: Option<Seeds>,
    /// Stop after this time, for example `90s`, `10m` or `8h`; without `--seeds`, the search continues until then
    #[arg(long, value_name = "T")]
    pub max_time: Option<Span>,
    /// `uniform` draws every run independently; `guided` varies earlier runs, and is usually slower
    #[arg(long, value_enum, default_value_t, value_name = "HOW", ignore_case = true)]
    pub search: Searches,
    /// Run part I of N, for example `1/4`; `merge` combines the results of all parts
    #[arg(long, value_name = "I/N")]
    pub shard: Option<Shard>,
    /// Fail also if a fault never had an effect, a promise was never judged, or a setting was changed or ignored
    #[arg(long)]
    pub strict: bool,
    /// Number of worker threads [default: all cores]
    #[arg(short, long, value_name = "N", env = "SPLITBRAIN_JOBS", value_parser = values::threads)]
    pub jobs: Option<usize>,
    /// Directory for failure files
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_FAILURES", default_value = "failures")]
    pub failures: PathBuf,
    /// Directory of stored regression scenarios; those of the same protocols run first
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_REGRESSIONS", default_value = "regressions")]
    pub regressions: PathBuf,
    /// Directory of earlier findings: replay its failures first, then add new failures and inputs that reach new states
    #[arg(long, value_name = "DIR")]
    pub corpus: Option<PathBuf>,
    /// Write a JUnit report for continuous integration (CI)
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write the complete result to a file, as input for `merge`
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// Arguments of `merge`.
#[derive(Debug, Args)]
pub struct Merge {
    /// Result files of all parts, written by `fuzz --shard I/N --json FILE`
    #[arg(required = true, value_name = "SHARD.json")]
    pub shards: Vec<PathBuf>,
    /// Write the combined result in the same format
    #[arg(short = 'o', long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Directory for failure files
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_FAILURES", default_value = "failures")]
    pub failures: PathBuf,
    /// Fail also if a fault never had an effect, a promise was never judged, or a setting was changed or ignored
    #[arg(long)]
    pub strict: bool,
    /// Write a JUnit report for continuous integration (CI)
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
}

/// How `fuzz` chooses its runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs)]
pub enum Searches {
    #[default]
    Uniform,
    Guided,
}

impl From<Searches> for Search {
    fn from(searches: Searches) -> Search {
        match searches {
            Searches::Uniform => Search::Uniform,
            Searches::Guided => Search::Guided,
        }
    }
}

/// Arguments of `shrink`.
#[derive(Debug, Args)]
pub struct Shrink {
    /// A failure file, or `last` for the latest failure
    #[arg(value_name = "FAILURE|last")]
    pub what: String,
    /// File or directory for the scenario, for example `regressions/` [default: print it]
    #[arg(short, long, value_name = "FILE|DIR")]
    pub output: Option<PathBuf>,
    /// Maximum number of runs; a few more check the result
    #[arg(long, value_name = "N", default_value_t = scenarios::shrink::BUDGET)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    pub runs: u64,
    /// Stop after this time, for example `90s` or `2h`, and keep the best result [default: 10m for real programs]
    #[arg(long, value_name = "T")]
    pub max_time: Option<Span>,
    /// The bugs of the failure: accepted because `run` and `replay` have this option. The failure file names them
    #[arg(long, value_name = "ID", value_delimiter = ',', alias = "bugs", hide = true)]
    pub bug: Vec<String>,
    /// Directory in which `last` looks for failure files
    #[arg(long, value_name = "DIR", env = "SPLITBRAIN_FAILURES", default_value = "failures")]
    pub failures: PathBuf,
}

/// Arguments of `mutants`.
#[derive(Debug, Args)]
pub struct Mutants {
    /// Scenarios in which to search [default: all shipped scenarios]
    #[arg(value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    /// Test only the bugs of these protocols
    #[arg(long, value_name = "P", value_delimiter = ',', alias = "protocols")]
    pub protocol: Vec<String>,
    /// Test only these bugs
    #[arg(long, value_name = "ID", value_delimiter = ',', alias = "bugs")]
    pub bug: Vec<String>,
    /// Search only the swarm test of each protocol, with uniform and with guided search
    #[arg(long)]
    pub swarm: bool,
    /// With `--swarm`: search for each bug N times, on different seeds, and report the medians
    #[arg(long, value_name = "N", default_value_t = 1, requires = "swarm")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub repeat: u64,
    /// With `--swarm`: first seed
    #[arg(long, value_name = "SEED", default_value_t = 0, requires = "swarm")]
    #[arg(value_parser = clap::value_parser!(u64).range(..1 << 60))]
    pub first: u64,
    /// Number of seeds per scenario after which a bug counts as not detected
    #[arg(long, value_name = "N", default_value_t = 2_000)]
    pub seeds: u64,
    /// Number of worker threads [default: all cores]
    #[arg(short, long, value_name = "N", env = "SPLITBRAIN_JOBS", value_parser = values::threads)]
    pub jobs: Option<usize>,
}

/// Arguments of `new`.
#[derive(Debug, Args)]
pub struct New {
    /// File to write, or a protocol: `new raft` writes `raft.toml` [default: print the scenario]
    #[arg(value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Protocol of the scenario [default: the first one in `splitbrain list protocols`]
    #[arg(long, value_name = "P")]
    pub protocol: Option<String>,
    /// Write a scenario for the services of this compose file [default FILE: compose.toml]
    #[arg(long, value_name = "COMPOSE_FILE", conflicts_with = "protocol")]
    pub from: Option<String>,
    /// Write a folder with a ready scenario and its client for this real server, or for the shop of the tutorial
    #[arg(long, value_name = "NAME", conflicts_with_all = ["protocol", "from"], ignore_case = true)]
    #[arg(value_parser = crate::cli::ready::ALL.map(|it| it.name))]
    pub server: Option<String>,
}

/// Arguments of `list`.
#[derive(Debug, Args)]
pub struct List {
    /// What to list [default: show what can be listed]
    #[arg(value_enum, ignore_case = true)]
    pub what: Option<Kind>,
    /// List only entries of this protocol
    #[arg(long, value_name = "P")]
    pub protocol: Option<String>,

    /// Group scenarios by the question that they answer [default: only in a terminal]
    #[arg(long)]
    pub by_topic: bool,
}

/// What `list` can show. The comments are the texts that `list` without an argument prints.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Kind {
    /// protocols that can be simulated, with what they guarantee
    #[value(alias = "protocol")]
    Protocols,
    /// scenarios that are shipped
    #[value(alias = "scenario")]
    Scenarios,
    /// known bugs that can be planted in a protocol
    #[value(alias = "bug")]
    Bugs,
    /// properties that are checked in every run
    #[value(alias = "property")]
    Properties,
    /// kinds of fault
    #[value(alias = "fault")]
    Faults,
    /// nodes and clients that a fault can hit
    #[value(alias = "target")]
    Targets,
    /// events that a fault can wait for
    #[value(alias = "event")]
    Events,
    /// values that are measured in every run
    #[value(alias = "measure")]
    Measures,
    /// requests that clients can send
    #[value(alias = "workload")]
    Workloads,
    /// real systems whose settings the key `like` selects
    #[value(alias = "product")]
    Products,
    /// networks of several sites
    #[value(alias = "topology")]
    Topologies,
    /// formats of other tools in which a run can be written
    #[value(alias = "export")]
    Exports,
}

/// Arguments of `explain`.
#[derive(Debug, Args)]
pub struct Explain {
    /// A protocol, a scenario, `PROTOCOL/BUG`, `PROTOCOL/PROPERTY`, a fault, a measure or a topology
    pub what: String,
}

/// Arguments of `schema`.
#[derive(Debug, Args)]
pub struct Schema {
    /// File format to describe
    #[arg(value_enum, default_value_t, ignore_case = true)]
    pub what: Schemas,
}

/// The file formats that have a schema.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs)]
pub enum Schemas {
    #[default]
    Scenario,
    Failure,
    Run,
    Known,
    Outcome,
    Between,
    Compared,
    Matrix,
    Measures,
    Mutants,
    Trace,
    History,
    Check,
    /// The JSON output of `explore`
    Explore,
}

/// Arguments of `completions`.
#[derive(Debug, Args)]
pub struct Completions {
    /// Your shell
    #[arg(value_enum, ignore_case = true)]
    pub shell: clap_complete::Shell,
}

/// Arguments of `compare`.
#[derive(Debug, Args)]
pub struct Compare {
    /// Protocols with the same service (`raft pbft`), a scenario with several protocols or variants, several scenarios,
    /// or a family: `consensus`, `elections`, `locks` or `transactions`. The first one is the baseline
    #[arg(required_unless_present = "matrix", value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    /// Show which kinds of fault each protocol tolerates, as a table. Each variant of the scenario is one kind of fault
    /// [default scenario: `survival/matrix`]
    #[arg(long)]
    pub matrix: bool,
    /// Compare only these protocols
    #[arg(long, value_name = "PROTOCOL", value_delimiter = ',', alias = "protocols")]
    pub protocol: Vec<String>,
    /// Plant these bugs in the protocols that have them; `splitbrain list bugs` shows all
    #[arg(long, value_name = "ID", value_delimiter = ',', alias = "bugs")]
    pub bug: Vec<String>,
    /// Changes to the scenario.
    #[command(flatten)]
    pub settings: Settings,
    /// Seeds to run: `100` (0 to 99), `5..10` (5 to 9), `5..=10` (5 to 10) or `5..+3` (3 seeds from 5)
    #[arg(long, value_name = "SEEDS", env = "SPLITBRAIN_SEEDS")]
    pub seeds: Option<Seeds>,
    /// Show only these measures, such as `committed,latency.p99`; `splitbrain list measures` shows all
    #[arg(long, value_name = "MEASURE", value_delimiter = ',', conflicts_with = "matrix")]
    pub show: Vec<String>,
    /// Also write the comparison to a file: HTML (.html), Markdown (.md), JSON (.json), or all numbers (.csv)
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Number of worker threads [default: all cores]
    #[arg(short, long, value_name = "N", env = "SPLITBRAIN_JOBS", value_parser = values::threads)]
    pub jobs: Option<usize>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn the_table_is_sound() {
        Cli::command().debug_assert();
    }
}
