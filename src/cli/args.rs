//! Every command and option, with its help text.

mod advice;
mod check;
mod explore;
mod groups;
pub(crate) mod parse;
mod replay;
mod shared;
#[cfg(feature = "programs")]
mod test;
mod unused;
mod values;

pub(crate) use advice::instead;
pub(crate) use check::Check;
use clap::builder::styling::{AnsiColor, Styles};
use clap::{Arg, Args, Parser, Subcommand, ValueEnum};
pub(crate) use explore::Explore;
pub(crate) use replay::{Inside, Replay};
use runner::campaign::Search;
pub(crate) use shared::*;
use std::path::PathBuf;
#[cfg(feature = "programs")]
pub(crate) use test::{Distribution, Engine, Nemesis, Test};
pub(crate) use unused::unused;
pub(crate) use values::{Export, Shard};

/// The exit codes, printed below the list of commands.
pub(crate) const EXIT_CODES: &str = "Exit codes:
    0  HOLDS: all that you wrote was tested, and nothing failed
    1  A promise was violated, or an expectation of the scenario was not met
    2  Invalid arguments, or an invalid file
    3  Nothing failed, but something was not tested, or a check could not finish
    4  Not deterministic: the same seed gave two different runs
  130  Interrupted; nothing had failed so far";

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Yellow.on_default())
    .usage(AnsiColor::Yellow.on_default())
    .literal(AnsiColor::Green.on_default());

/// A deterministic simulator of distributed systems: it injects faults, checks every run, and replays any failure from
/// its seed
#[derive(Debug, Parser)]
#[command(name = "splitbrain", version, styles = STYLES)]
#[command(bin_name = crate::cli::output::invocation::name())] // without `.exe`
pub(crate) struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// Options of every command.
    #[command(flatten)]
    pub style: OutputStyle,
    /// The values of `--allow`, from before and after the command.
    #[arg(skip)]
    pub allow: Vec<String>,
    /// Whether `--allow-real-files` is given.
    #[arg(skip)]
    pub allows_real_files: bool,
    /// The values of `--env`.
    #[arg(skip)]
    pub env: Vec<Variable>,
}

/// A value of `--env`.
#[derive(Clone, Debug)]
#[cfg_attr(not(feature = "programs"), allow(dead_code))]
pub(crate) struct Variable {
    /// Its name.
    pub name: String,
    /// None if the value comes from the shell.
    pub value: Option<String>,
}

/// How results are printed.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct OutputStyle {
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
    /// Print more details, including internal counters
    #[arg(short, long, global = true)]
    pub verbose: bool,
}

/// When to use colours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs)]
pub(crate) enum Color {
    #[default]
    Auto,
    Always,
    Never,
}

/// The format of the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs)]
pub(crate) enum Format {
    #[default]
    Text,
    Json,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Simulate a scenario for a fixed number of seeds, and report verdicts and metrics
    Run(Run),
    /// Repeat one run exactly, from a failure file or a seed, and show what happened
    Replay(Replay),
    /// Run several protocols or scenarios with the same seeds, and compare their metrics
    Compare(Compare),
    /// Search for bugs with random faults, and shrink and save each distinct failure
    Fuzz(Fuzz),
    /// Simulate your own Maelstrom node, with the options of `maelstrom test`
    #[cfg(feature = "programs")]
    Test(Box<Test>),
    /// Watch a run in your browser, and inject faults with a click
    Play(Play),
    /// Model-check a small cluster: try every order of events, within bounds
    Explore(Explore),
    /// Combine the results of a search that was split with `fuzz --shard`
    Merge(Merge),
    /// Shrink a failure to a small scenario that fails in the same way
    Shrink(Shrink),
    /// Test the checks: plant each known bug, and report which check detects it
    Mutants(Mutants),
    /// Check a history recorded elsewhere, such as by Jepsen, without simulating anything
    Check(Check),
    /// Create a scenario for a built-in protocol, your own program or a Compose file
    New(New),
    /// List protocols, scenarios, bugs, faults and more
    List(List),
    /// Describe a protocol, scenario, key, bug, property, fault, metric or topology
    Explain(Explain),
    /// Print the JSON Schema of a file format
    Schema(Schema),
    /// Print a completion script for your shell
    Completions(Completions),
    /// Print the man page of the program, or of one command
    Man {
        /// A command, such as `fuzz`
        #[arg(value_name = "COMMAND")]
        of: Option<String>,
    },
}

impl Command {
    /// The scenarios, files or program that it names without an option.
    pub(crate) fn operands(&self) -> Vec<String> {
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
    pub(crate) fn settings(&self) -> Option<&Settings> {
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
pub(crate) struct Run {
    /// Scenario files, built-in scenarios such as `raft/minority-leader`, or protocols such as `raft`; `-` reads
    /// standard input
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
pub(crate) struct Play {
    /// What to watch: a scenario, a guided lesson such as `kill-leader`, a protocol (opens its first lesson), a failure
    /// file, or `last` for the latest failure [default: a cluster without faults]
    #[arg(value_name = "SCENARIO|LESSON|FAILURE|last")]
    pub what: Option<String>,
    #[command(flatten)]
    pub seed: Seed,
    #[command(flatten)]
    pub subjects: Subjects,
    #[command(flatten)]
    pub settings: Settings,
    /// Local port on which to serve the web page; 0 chooses a free one
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub port: u16,
    /// Print the URL, but do not open a browser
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
        "Stop after this much real time, such as `90s` or `8h`; without `--seeds`, the search uses all of it"
    )
))]
pub(crate) struct Fuzz {
    /// Scenario files, built-in scenarios or protocols. A protocol runs its swarm test, in which each seed has random
    /// faults and settings [default: the swarm tests of all protocols]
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
    /// How to choose the runs: `uniform` chooses each one independently at random; `guided` mutates earlier runs that
    /// reached new states. `guided` is usually slower, and does not help with unmodified programs
    #[arg(long, value_enum, default_value_t, value_name = "HOW", ignore_case = true)]
    pub search: Searches,
    /// Split the seeds into N shards and run only shard I, for example `1/4`; `merge` combines the results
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
    /// Directory that carries findings from one search to the next, which then reports each bug as new, still failing
    /// or fixed. With --max-time and without --seeds, the search continues after the seeds that were tried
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
#[command(mut_arg(
    "output",
    help("Write the combined result to this file, in the format of `fuzz --json`")
))]
pub(crate) struct Merge {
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
    help("File or directory for the shrunk scenario, such as `regressions/` [default: print it]")
))]
#[command(mut_arg(
    "max-time",
    help(
        "Stop after this much real time, such as `90s`, and keep the smallest scenario so far \
         [default: 10m for unmodified programs, no limit for built-in protocols]"
    )
))]
#[command(mut_arg("report", help("Write an HTML report of the shrunk run")))]
#[command(mut_arg("output", |arg| arg.value_name("FILE|DIR")))]
pub(crate) struct Shrink {
    /// A failure file, a scenario together with `--seed`, or `last` for the latest failure
    #[arg(value_name = "FAILURE|SCENARIO|last")]
    pub what: String,
    #[command(flatten)]
    pub output: Output,
    /// Maximum number of runs to spend on shrinking; confirming the result takes a few more
    #[arg(long, value_name = "N", default_value_t = runner::shrink::BUDGET)]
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
#[command(mut_arg("bug", help("Plant only these bugs")))]
pub(crate) struct Mutants {
    /// Scenarios in which to search for the bugs [default: all built-in scenarios]
    #[arg(value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    #[command(flatten)]
    pub subjects: Subjects,
    /// Search only the swarm test of each protocol, and compare how fast uniform and guided search find each bug
    #[arg(long)]
    pub swarm: bool,
    /// With `--swarm`: search for each bug N times, on different seeds, and report the medians
    #[arg(long, value_name = "N", default_value_t = 1, requires = "swarm")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub repeat: u64,
    /// With `--swarm`: the seed at which the search starts
    #[arg(long, value_name = "SEED", default_value_t = 0, requires = "swarm")]
    #[arg(value_parser = clap::value_parser!(u64).range(..1 << 60))]
    pub first: u64,
    /// Number of seeds to try in each scenario before a bug counts as not detected
    #[arg(long, value_name = "N", default_value_t = 2_000)]
    pub seeds: u64,
    #[command(flatten)]
    pub junit: Junit,
    #[command(flatten)]
    pub jobs: Jobs,
}

/// Arguments of `new`.
#[derive(Debug, Args)]
pub(crate) struct New {
    /// File to write, or a protocol: `new raft` writes `raft.toml` [default: print the scenario]
    #[arg(value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Protocol of the scenario [default: the first one in `splitbrain list protocols`]
    #[arg(long, value_name = "P")]
    pub protocol: Option<String>,
    /// Write a scenario for the services of this Compose file [default FILE: compose.toml]
    #[arg(long, value_name = "COMPOSE_FILE", conflicts_with = "protocol")]
    pub from: Option<String>,
    /// Write a scenario for your own cluster: give one command for each node, as you would type it in a terminal
    /// [default FILE: cluster.toml]
    #[arg(long, value_name = "COMMAND", num_args = 1.., conflicts_with_all = ["protocol", "from", "server", "start"])]
    pub terminals: Vec<String>,
    /// The algorithm that the nodes of `--terminals` implement: raft, paxos, multi-paxos, pbft, bully, ring,
    /// two-phase-commit or saga
    #[arg(long, value_name = "NAME", requires = "terminals")]
    pub algorithm: Option<String>,
    /// Write a folder with a ready-made scenario and client for this server, or for an example from the guides
    #[arg(long, value_name = "NAME", conflicts_with_all = ["protocol", "from"], ignore_case = true)]
    #[arg(value_parser = crate::cli::templates::servers::ALL.map(|example| example.name))]
    pub server: Option<String>,
    /// Write a starter project: a folder with a small, correct implementation of this algorithm, for you to change
    #[arg(long, value_name = "KIND", conflicts_with_all = ["protocol", "from", "server"], ignore_case = true)]
    pub start: Option<crate::cli::templates::starter_projects::Start>,
    /// Language of the starter project of `--start` [default: rust]
    #[arg(long, value_name = "NAME", requires = "start", ignore_case = true)]
    pub language: Option<crate::cli::templates::starter_projects::Language>,
}

/// Arguments of `list`.
#[derive(Debug, Args)]
pub(crate) struct List {
    /// What to list [default: show what can be listed]
    #[arg(value_enum, ignore_case = true)]
    pub what: Option<Kind>,
    /// List only entries of this protocol
    #[arg(value_name = "PROTOCOL", conflicts_with = "protocol")]
    pub of: Option<String>,
    /// The same as the argument PROTOCOL
    #[arg(long, value_name = "P")]
    pub protocol: Option<String>,

    /// Group scenarios by the question that they answer [default: on in a terminal]
    #[arg(long)]
    pub by_topic: bool,
}

/// What `list` can show. The comments are the texts that `list` without an argument prints.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Kind {
    /// built-in protocols, with what they guarantee
    #[value(alias = "protocol")]
    Protocols,
    /// built-in scenarios
    #[value(alias = "scenario")]
    Scenarios,
    /// known bugs that can be planted in a protocol
    #[value(alias = "bug")]
    Bugs,
    /// properties that are checked in every run
    #[value(alias = "property")]
    Properties,
    /// kinds of fault that a scenario can inject
    #[value(alias = "fault")]
    Faults,
    /// ways to name the nodes and clients that a fault affects
    #[value(alias = "target")]
    Targets,
    /// events that can trigger a fault
    #[value(alias = "event")]
    Events,
    /// metrics that are recorded in every run
    #[value(alias = "measure")]
    Measures,
    /// workloads: the mixes of requests that clients can send
    #[value(alias = "workload")]
    Workloads,
    /// real systems whose settings a scenario can copy with the key `like`
    #[value(alias = "product")]
    Products,
    /// networks that span several sites
    #[value(alias = "topology")]
    Topologies,
    /// formats in which a run can be exported to other tools
    #[value(alias = "export")]
    Exports,
}

/// Arguments of `explain`.
#[derive(Debug, Args)]
pub(crate) struct Explain {
    /// A protocol, a scenario, a key of scenario files, `PROTOCOL/BUG`, `PROTOCOL/PROPERTY`, a fault, a metric or a
    /// topology
    pub what: String,
}

/// Arguments of `schema`.
#[derive(Debug, Args)]
pub(crate) struct Schema {
    /// File format to describe
    #[arg(value_enum, default_value_t, ignore_case = true)]
    pub what: Schemas,
}

/// The file formats that have a schema.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs)]
pub(crate) enum Schemas {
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
pub(crate) struct Completions {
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
#[command(mut_arg("report", help("Write the comparison as an HTML report")))]
pub(crate) struct Compare {
    /// What to compare: protocols that offer the same service (`raft pbft`), a scenario with several protocols or
    /// variants, several scenarios, or a comparison group (`consensus`, `elections`, `locks` or `transactions`). Ratios
    /// are relative to the first column
    #[arg(required_unless_present_any = ["matrix", "protocol"], value_name = "SCENARIO")]
    pub scenarios: Vec<String>,
    /// Show a table of which kinds of fault each protocol tolerates. Name protocols, or a scenario with one variant for
    /// each kind of fault [default scenario: `survival/matrix`]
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
