//! Every command and option, with its help text.

mod advice;
mod check;
mod explore;
mod groups;
pub mod parse;
mod replay;
mod shared;
#[cfg(feature = "programs")]
mod test;
mod unused;
mod values;
pub mod wildcards;

pub use advice::instead;
pub use check::Check;
use clap::builder::styling::{AnsiColor, Styles};
use clap::{Arg, Args, Parser, Subcommand, ValueEnum};
pub use explore::Explore;
pub use replay::{Inside, Replay};
use scenarios::campaign::Search;
pub use shared::*;
use std::path::PathBuf;
#[cfg(feature = "programs")]
pub use test::{Distribution, Engine, Nemesis, Test};
pub use unused::unused;
pub use values::{Export, Shard};

/// The exit codes, printed below the list of commands.
pub const EXIT_CODES: &str = "\
Exit codes:
    0  Nothing failed: HOLDS or NOT JUDGED (see --strict)
    1  A promise was violated, or an expectation of the scenario was not met
    2  Wrong arguments, or an invalid file
    3  Undecided: a check reached its limit, or a server did not start
    4  Not deterministic: the same seed gave two different runs
  130  Interrupted; no failure until then";

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Yellow.on_default())
    .usage(AnsiColor::Yellow.on_default())
    .literal(AnsiColor::Green.on_default());

/// Simulate distributed systems under faults, check every run, and replay each failure from its seed
#[derive(Debug, Parser)]
#[command(name = "splitbrain", version, styles = STYLES)]
#[command(bin_name = crate::cli::output::invocation::name())] // without `.exe`
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// Options of every command.
    #[command(flatten)]
    pub manner: Manner,
    /// The values of `--allow`, from before and after the command.
    #[arg(skip)]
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
    /// Run failures or one seed again and show how they happened
    Replay(Replay),
    /// Run several protocols or scenarios on the same seeds and show how they differ
    Compare(Compare),
    /// Search many seeds for failures and store each distinct failure once
    Fuzz(Fuzz),
    /// Test your own program in any language, with the options of `maelstrom test`
    #[cfg(feature = "programs")]
    Test(Box<Test>),
    /// Watch a run in your browser and inject faults with a click
    Play(Play),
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
    /// Write a scenario to start from, also for a real server or a compose file (`--from`)
    New(New),
    /// List protocols, scenarios, bugs, faults and more
    List(List),
    /// Describe a protocol, scenario, key, bug, property, fault, measure or topology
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

impl Command {
    /// The scenarios, files or program that it names without an option.
    pub fn operands(&self) -> Vec<String> {
        let texts =
            |paths: &[PathBuf]| paths.iter().map(|path| path.display().to_string()).collect();
        match self {
            Command::Run(Run { scenarios, .. })
            | Command::Fuzz(Fuzz { scenarios, .. })
            | Command::Compare(Compare { scenarios, .. })
            | Command::Mutants(Mutants { scenarios, .. }) => scenarios.clone(),
            Command::Replay(args) => args.what.clone(),
            Command::Explore(Explore { what, .. }) | Command::Play(Play { what, .. }) => {
                Vec::from_iter(what.clone())
            }
            Command::Shrink(args) => vec![args.what.clone()],
            Command::Merge(args) => texts(&args.shards),
            Command::Check(args) => texts(&args.files),
            #[cfg(feature = "programs")]
            Command::Test(args) => vec![args.bin.clone()],
            _ => Vec::new(),
        }
    }

    /// Its changes to the scenario, if it takes any.
    pub fn settings(&self) -> Option<&Settings> {
        match self {
            Command::Run(Run { settings, .. })
            | Command::Fuzz(Fuzz { settings, .. })
            | Command::Compare(Compare { settings, .. })
            | Command::Replay(Replay { settings, .. })
            | Command::Explore(Explore { settings, .. })
            | Command::Shrink(Shrink { settings, .. })
            | Command::Play(Play { settings, .. }) => Some(settings),
            #[cfg(feature = "programs")]
            Command::Test(args) => Some(&args.settings),
            _ => None,
        }
    }
}

/// Gives a shared option the help that fits one command.
fn help(text: &'static str) -> impl FnOnce(Arg) -> Arg {
    move |arg| arg.help(text)
}

/// Arguments of `run`.
#[derive(Debug, Args)]
pub struct Run {
    /// Scenario files, shipped scenarios such as `raft/minority-leader`, or protocols; `-` reads standard input
    #[arg(required_unless_present = "protocol", value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    #[command(flatten)]
    pub subjects: Subjects,
    #[command(flatten)]
    pub settings: Settings,
    #[command(flatten)]
    pub runs: Runs,
}

/// Arguments of `play`.
#[derive(Debug, Args)]
#[command(mut_arg("protocol", help("Protocol to run, if the scenario has several")))]
pub struct Play {
    /// A scenario, a lesson such as `kill-leader`, a protocol for its first lesson, a failure file, or `last` for the
    /// latest failure [default: a cluster without faults]
    #[arg(value_name = "SCENARIO|LESSON|FAILURE|last")]
    pub what: Option<String>,
    #[command(flatten)]
    pub seed: Seed,
    #[command(flatten)]
    pub subjects: Subjects,
    #[command(flatten)]
    pub settings: Settings,
    /// Port of the page on this machine; 0 chooses a free one
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub port: u16,
    /// Print the address of the page, but do not open it
    #[arg(long)]
    pub no_open: bool,
    #[command(flatten)]
    pub failures: Failures,
}

/// Arguments of `fuzz`.
#[derive(Debug, Args)]
#[command(mut_arg(
    "max-time",
    help(
        "Stop after this real time, such as `90s` or `8h`; without `--seeds`, the search continues until then"
    )
))]
pub struct Fuzz {
    /// Scenario files, shipped scenarios or protocols [default: the swarm test of each protocol]
    #[arg(value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    #[command(flatten)]
    pub subjects: Subjects,
    #[command(flatten)]
    pub settings: Settings,
    #[command(flatten)]
    pub seeds: SeedRange,
    #[command(flatten)]
    pub max_time: MaxTime,
    /// `uniform` draws every run independently; `guided` varies earlier runs, is usually slower, and does not help
    /// with real servers
    #[arg(long, value_enum, default_value_t, value_name = "HOW", ignore_case = true)]
    pub search: Searches,
    /// Run shard I of N, for example `1/4`; `merge` combines the results of all shards
    #[arg(long, value_name = "I/N")]
    pub shard: Option<Shard>,
    #[command(flatten)]
    pub strict: Strict,
    #[command(flatten)]
    pub jobs: Jobs,
    #[command(flatten)]
    pub failures: Failures,
    #[command(flatten)]
    pub no_shrink: shared::NoShrink,
    #[command(flatten)]
    pub regressions: Regressions,
    /// Directory of earlier findings: replay its failures first, then add new failures and inputs that reach new states
    #[arg(long, value_name = "DIR")]
    pub corpus: Option<PathBuf>,
    #[command(flatten)]
    pub views: Views,
    #[command(flatten)]
    pub junit: Junit,
    /// Write the complete result to a file, as input for `merge`
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// Arguments of `merge`.
#[derive(Debug, Args)]
#[command(mut_arg("output", help("Write the combined result in the same format")))]
pub struct Merge {
    /// Result files of all shards, written by `fuzz --shard I/N --json FILE`
    #[arg(required = true, value_name = "SHARD.json")]
    pub shards: Vec<PathBuf>,
    #[command(flatten)]
    pub no_shrink: shared::NoShrink,
    #[command(flatten)]
    pub output: Output,
    #[command(flatten)]
    pub failures: Failures,
    #[command(flatten)]
    pub strict: Strict,
    #[command(flatten)]
    pub views: Views,
    #[command(flatten)]
    pub junit: Junit,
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
#[command(mut_arg(
    "output",
    help("File or directory for the scenario, for example `regressions/` [default: print it]")
))]
#[command(mut_arg(
    "max-time",
    help(
        "Stop after this real time, such as `90s`, and keep the best result [default: 10m for real programs]"
    )
))]
#[command(mut_arg("report", help("Write an HTML page about the reduced run")))]
#[command(mut_arg("output", |arg| arg.value_name("FILE|DIR")))]
pub struct Shrink {
    /// A failure file, a scenario together with `--seed`, or `last` for the latest failure
    #[arg(value_name = "FAILURE|SCENARIO|last")]
    pub what: String,
    #[command(flatten)]
    pub output: Output,
    /// Maximum number of runs; a few more check the result
    #[arg(long, value_name = "N", default_value_t = scenarios::shrink::BUDGET)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    pub runs: u64,
    #[command(flatten)]
    pub nearby: Nearby,
    #[command(flatten)]
    pub max_time: MaxTime,
    #[command(flatten)]
    pub seed: Seed,
    #[command(flatten)]
    pub subjects: Subjects,
    #[command(flatten)]
    pub settings: Settings,
    #[command(flatten)]
    pub views: Views,
    #[command(flatten)]
    pub failures: Failures,
}

/// Arguments of `mutants`.
#[derive(Debug, Args)]
#[command(mut_arg("bug", help("Test only these bugs")))]
pub struct Mutants {
    /// Scenarios in which to search [default: all shipped scenarios]
    #[arg(value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    #[command(flatten)]
    pub subjects: Subjects,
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
    #[command(flatten)]
    pub junit: Junit,
    #[command(flatten)]
    pub jobs: Jobs,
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
    /// Write a scenario for these commands, one for each node, as you would type them [default FILE: cluster.toml]
    #[arg(long, value_name = "COMMAND", num_args = 1.., conflicts_with_all = ["protocol", "from", "server", "start"])]
    pub terminals: Vec<String>,
    /// What these commands implement: raft, paxos, multi-paxos, pbft, bully, ring, two-phase-commit or saga
    #[arg(long, value_name = "NAME", requires = "terminals")]
    pub algorithm: Option<String>,
    /// Write a folder with a ready scenario and its client for this real server, or for the example of a guide
    #[arg(long, value_name = "NAME", conflicts_with_all = ["protocol", "from"], ignore_case = true)]
    #[arg(value_parser = crate::cli::templates::servers::ALL.map(|example| example.name))]
    pub server: Option<String>,
    /// Write a folder with a small, correct implementation of this algorithm, for you to change
    #[arg(long, value_name = "KIND", conflicts_with_all = ["protocol", "from", "server"], ignore_case = true)]
    pub start: Option<crate::cli::templates::starter_projects::Start>,
    /// Language of --start [default: rust]
    #[arg(long, value_name = "NAME", requires = "start", ignore_case = true)]
    pub language: Option<crate::cli::templates::starter_projects::Language>,
}

/// Arguments of `list`.
#[derive(Debug, Args)]
pub struct List {
    /// What to list [default: show what can be listed]
    #[arg(value_enum, ignore_case = true)]
    pub what: Option<Kind>,
    /// List only entries of this protocol
    #[arg(value_name = "PROTOCOL", conflicts_with = "protocol")]
    pub of: Option<String>,
    /// The same as PROTOCOL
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
    /// A protocol, a scenario, a key, `PROTOCOL/BUG`, `PROTOCOL/PROPERTY`, a fault, a measure or a topology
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
#[command(mut_arg(
    "output",
    help(
        "Also write the comparison to a file: HTML (.html), Markdown (.md), JSON (.json), or all numbers (.csv)"
    )
))]
#[command(mut_arg("report", help("Write the comparison as an HTML page")))]
pub struct Compare {
    /// Protocols with the same service (`raft pbft`), a scenario with several protocols or variants, several scenarios,
    /// or a family: `consensus`, `elections`, `locks` or `transactions`. The first one is the baseline
    #[arg(required_unless_present_any = ["matrix", "protocol"], value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    /// Show which kinds of fault each protocol tolerates, as a table. Name protocols, or a scenario with one variant
    /// for each kind of fault [default scenario: `survival/matrix`]
    #[arg(long, conflicts_with_all = ["show", "strict"])]
    pub matrix: bool,
    #[command(flatten)]
    pub subjects: Subjects,
    #[command(flatten)]
    pub settings: Settings,
    #[command(flatten)]
    pub seeds: SeedRange,
    #[command(flatten)]
    pub strict: Strict,
    #[command(flatten)]
    pub show: Show,
    #[command(flatten)]
    pub output: Output,
    #[command(flatten)]
    pub report: Report,
    #[command(flatten)]
    pub junit: Junit,
    #[command(flatten)]
    pub jobs: Jobs,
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
