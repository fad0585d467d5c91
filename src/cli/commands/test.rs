//! `test`: turns the command line of `maelstrom test` into a scenario, and runs it.

use super::run::run_all;
use crate::cli::app::{App, Exit};
use crate::cli::args::{Distribution, Engine, Nemesis, Subjects, Test};
use crate::cli::error::Error;
use crate::cli::files::{self, write_whole};
use crate::cli::output::{invocation, terminal};
use crate::cli::select::overrides;
use crate::cli::select::scenario_files::{self, Source};
use programs::{Load, Workload};
use reports::steps::{self, Logged};
use runner::run::{Extras, Runner, TraceDetail};
use scenarios::format::{self, Clients, FaultKinds, FaultLine, LineLasts, Scenario, Subject, What};
use sim_core::fault::{DiskLoss, Disturbs, Fault, FaultKind, Target};
use sim_core::settings::{Delay, LogNormal, NetworkSettings, Transport};
use sim_core::summary::Summary;
use sim_core::{Chance, Span, SpanRange};

/// The default of `--nemesis-interval` in Maelstrom.
const INTERVAL: Span = Span::secs(10);

/// Runs the test.
pub(crate) fn run(app: &App, args: &Test) -> Exit {
    test(app, args).unwrap_or_else(|why| app.complain(why))
}

/// Builds the scenario of the test, saves it if the user has asked for that, and runs it.
fn test(app: &App, args: &Test) -> Result<Exit, Error> {
    check_options(app, args)?;

    // A saved scenario has the name of its file. Otherwise it has that of the program.
    let saved = args.save.as_ref().filter(|path| !files::is_standard(path));
    let name = saved.map_or(args.bin.clone(), |path| path.display().to_string());

    // Write the scenario as text, which failure files store, and read it back. That checks the limits, and shows
    // which keys the warnings can name.
    let source_with = |seeds| {
        let text = format::write(&scenario(args, seeds), &app.catalogue, &[])?;
        let source = scenario_files::read(app.catalogue, &name, text.as_bytes())?;
        overrides::apply(app.catalogue, source)
    };

    // Runs in real time are slow, so such a program gets only one seed by default.
    let is_real_time = runner(app, &source_with(1)?)?.is_real_time();
    let default_seeds = if is_real_time { 1 } else { 10 };
    let source = source_with(default_seeds)?;

    // Save the scenario. Without a file, the commands that repeat a seed must repeat this command line.
    if let Some(path) = &args.save {
        write_whole(path, source.text.as_bytes())?;
    }
    if saved.is_none() {
        invocation::repeat_seeds_with_this_command();
    }

    let log = |runner: &Runner<'_>, summary: &Summary| log(app, args, runner, summary);
    Ok(run_all(app, &args.runs, &Subjects::default(), &[source], &log)?)
}

/// Refuses options that cannot apply or that conflict, and warns of those that may not do what the user expects.
fn check_options(app: &App, args: &Test) -> Result<(), Error> {
    if args.jepsen.names_nodes() {
        let why = "the nodes are called n0, n1 and so on; use --node-count";
        return Err(format!("--node and --nodes-file cannot apply: {why}").into());
    }

    // Only the strictest model is checked, so it must imply all others.
    if let Some(strictest) = args.consistency_models.iter().min()
        && let Some(unrelated) =
            args.consistency_models.iter().find(|model| !strictest.implies(**model))
    {
        let first = strictest.name();
        let second = unrelated.name();
        return Err(format!(
            "--consistency-models: neither {first} nor {second} implies the other; run one test for each"
        ).into());
    }

    if let Some((option, why)) = without_effect(args).first() {
        return Err(format!("{option} has no effect, because {why}; remove it").into());
    }

    // Jepsen's own options test nothing, and are accepted so that existing command lines work.
    for (option, why) in args.jepsen.given() {
        app.warn(&format!("{option} has no effect: {why}"));
    }
    let clients = args.clients();
    let nodes = args.nodes();
    if clients < nodes {
        app.warn(&format!(
            "only {clients} of {nodes} nodes have a client, because each client talks to one node"
        ));
    }
    if !app.style.quiet
        && let Some(note) = programs::note(&args.bin)
    {
        terminal::note(note);
    }
    Ok(())
}

fn runner<'a>(app: &App, source: &'a Source) -> Result<Runner<'a>, String> {
    Runner::new(app.catalogue, &source.name, &source.scenario, &source.scenario.subjects[0], &[])
}

/// Lists the options that were given and cannot apply, each with the reason.
fn without_effect(args: &Test) -> Vec<(&'static str, String)> {
    let mut all = Vec::new();

    // Add the options that belong to other workloads.
    let workload = args.workload;
    let has_transactions = workload.has_transactions();
    for (option, is_given, is_used) in [
        ("--topology", args.topology.is_some(), workload == Workload::Broadcast),
        ("--consistency-models", !args.consistency_models.is_empty(), has_transactions),
        ("--max-txn-length", args.max_txn_length.is_some(), has_transactions),
        ("--key-count", args.key_count.is_some(), workload.has_keys()),
        ("--max-writes-per-key", args.max_writes_per_key.is_some(), workload.has_keys()),
    ] {
        if is_given && !is_used {
            all.push((option, format!("the workload {} does not use it", workload.name())));
        }
    }

    // Add the options that lose their effect through the value of another option.
    if args.nemesis_interval.is_some() && args.nemesis.is_empty() {
        all.push(("--nemesis-interval", "--nemesis names no fault".to_owned()));
    }
    if args.latency_dist != Distribution::Constant && args.latency == 0 {
        all.push(("--latency-dist", "--latency is 0".to_owned()));
    }
    if args.nemesis.contains(&Nemesis::Kind(FaultKind::Cut)) && args.nodes() == 1 {
        all.push(("--nemesis partition", "there is only one node".to_owned()));
    }
    all
}

/// Builds the scenario of the test. It has this number of seeds, unless `--seeds` names others from 0.
fn scenario(args: &Test, seeds: u64) -> Scenario {
    // The scenario has one protocol: the user's program, under the load of the workload.
    let defaults = programs::Options::default();
    let options = programs::Options {
        bin: args.bin.clone(),
        args: args.arguments(),
        real_time: args.real_time,
        max_messages: args.max_messages.unwrap_or(defaults.max_messages),
        ..defaults
    };
    let subject = Subject {
        protocol: programs::NAME.to_owned(),
        options: protocols::Options::new(with_machine(options, args)),
        load: Some(protocols::LoadOptions::new(load(args))),
    };

    let title = format!("A program serves the workload {}", args.workload.name());
    let mut scenario = Scenario::new(title, subject, args.nodes(), args.time_limit);
    scenario.seeds = match &args.runs.seeds.several {
        Some(named) if named.0.start == 0 => named.0.end,
        _ => seeds,
    };

    // With a rate of 0, the clients get an empty list of operations.
    scenario.operations = if args.rate == 0.0 { Some(Vec::new()) } else { None };
    set_network(args, &mut scenario.network);
    set_clients(args, &mut scenario.clients);
    if !args.nemesis.is_empty() {
        set_faults(args, &mut scenario);
    }
    scenario
}

impl Nemesis {
    fn affects_disk(&self) -> bool {
        let Nemesis::Kind(kind) = self else { return true };
        kind.is_crash() || matches!(kind.disturbs(), Disturbs::Disk | Disturbs::SyncedData)
    }
}

/// Adds the options that describe the program's machine.
fn with_machine(mut options: programs::Options, args: &Test) -> programs::Options {
    options.journal = args.journal;
    // Of a variable of the shell, the scenario has only the name, because failure files store the scenario.
    for crate::cli::args::Variable { name, value } in &args.env {
        options.env.insert(name.clone(), value.clone().unwrap_or(format!("${{{name}}}")));
    }
    options.engine = match args.engine {
        Some(Engine::Native) => programs::Engine::Native,
        Some(Engine::Wasi) => programs::Engine::Wasi,
        Some(Engine::LockStep) => programs::Engine::LockStep,
        None => programs::Engine::Auto,
    };
    options
}

fn set_network(args: &Test, network: &mut NetworkSettings) {
    let mean = Span::millis(args.latency.into());
    network.delay = match args.latency_dist {
        // Maelstrom's messages then still pass through pipes and threads, which keep their order.
        _ if args.latency == 0 => {
            network.transport = Transport::Ordered;
            Delay::LogNormal(LogNormal { median: Span::micros(250), p99: Span::millis(2) })
        }
        Distribution::Constant => Delay::Uniform(SpanRange::exactly(mean)),
        Distribution::Uniform => Delay::Uniform(SpanRange { from: Span::ZERO, to: mean * 2 }),
        Distribution::Exponential => Delay::Exponential(mean),
    };
}

fn set_clients(args: &Test, clients: &mut Clients) {
    clients.count = args.clients();
    clients.load = Some(args.workload.name().to_owned());
    clients.interval = (args.rate > 0.0)
        .then(|| Span::micros((1e6 * f64::from(args.clients()) / args.rate) as u64));
    clients.timeout = match args.workload {
        Workload::LinKv => Span::secs(1).max(Span::millis(args.latency.into()) * 10),
        _ => Span::secs(5),
    };
}

fn load(args: &Test) -> Load {
    let mut load = Load::of(args.workload);
    load.delay = SpanRange { from: Span::ZERO, to: Span::micros(400) };
    // Conflicts abort operations, so a required share is meant for an even pace.
    load.bursts = args.availability.is_none_or(|share| share == Chance::ALWAYS);
    load.availability = args.availability;
    load.consistency = args.consistency_models.iter().min().copied().unwrap_or_default();
    load.topology = args.topology.unwrap_or_default();
    load.key_count = args.key_count;
    load.max_txn_length = args.max_txn_length.unwrap_or(load.max_txn_length);
    load.max_writes_per_key = args.max_writes_per_key;
    load
}

/// Adds the random faults that `--nemesis` names.
fn set_faults(args: &Test, scenario: &mut Scenario) {
    let mut kinds = Vec::from_iter(args.nemesis.iter().map(|nemesis| match nemesis {
        Nemesis::Kill => FaultKind::Crash,
        Nemesis::Kind(kind) => *kind,
    }));
    kinds.sort_by_key(|kind| kind.name());
    kinds.dedup();

    let has_cuts = kinds.contains(&FaultKind::Cut);
    let cut_interval = args.nemesis_interval.unwrap_or(INTERVAL);
    let partitions = has_cuts.then_some(cut_interval);

    // Choose how often the faults occur, and how long they last.
    let mut nemesis = format::Nemesis { partitions, aim: Some(true), ..Default::default() };
    let quarter = Span(args.time_limit.0 / 4);
    if kinds != [FaultKind::Cut] {
        // Shorten the interval in a short test, so that the other kinds still occur.
        let interval = args.nemesis_interval.unwrap_or(quarter.min(INTERVAL));
        let half = Span(interval.0 / 2);
        nemesis.every = SpanRange { from: half.min(quarter), to: (half * 5).min(quarter * 3) };
        nemesis.lasts = SpanRange { from: half, to: half * 3 };
    }
    scenario.nemesis = Some(format::Nemesis { kinds: FaultKinds::These(kinds), ..nemesis });

    // Make a sync as slow as on a hard disk. Otherwise a crash would rarely fall between an early answer and its end.
    if args.nemesis.iter().any(Nemesis::affects_disk) {
        scenario.costs.sync = SpanRange::millis(1, 15);
    }

    // Crash all nodes at once, too: while one node keeps its data, a missing fsync on the others stays hidden.
    if args.nemesis.contains(&Nemesis::Kill) {
        scenario.faults.push(FaultLine {
            id: 1,
            nth: 1,
            at: SpanRange { from: quarter, to: quarter * 3 },
            on: None,
            what: What::Fixed(Fault::Crash { nodes: vec![Target::All], disk: DiskLoss::Synced }),
            lasts: LineLasts::For(SpanRange::exactly(quarter.min(Span::millis(500)))),
            repeat: None,
            name: None,
        });
    }
}

/// Prints what `--log-stderr`, `--log-net-send` and `--log-net-recv` ask for.
fn log(app: &App, args: &Test, runner: &Runner<'_>, summary: &Summary) {
    if !(args.log_stderr || args.log_net_send || args.log_net_recv) || app.is_stopped() {
        return;
    }

    let seed = summary.broken.first().map_or(summary.first_seed, |failure| failure.seed);
    let trace = runner.run(seed, Extras::traced(TraceDetail::Steps)).trace.unwrap_or_default();

    terminal::note(&format!("The log of seed {seed}:"));
    let logged =
        Logged { received: args.log_net_recv, written: args.log_stderr, sent: args.log_net_send };
    steps::log(&trace, logged).for_each(|line| terminal::note(&line));
}
