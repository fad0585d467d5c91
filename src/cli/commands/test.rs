//! `test`: turns the command line of `maelstrom test` into a scenario, and runs it.

use super::run::run_all;
use super::{App, Exit};
use crate::cli::args::{Distribution, Nemesis, Run, Test};
use crate::cli::files::{self, write_whole};
use crate::cli::sources::{self, Source};
use crate::cli::{program, terminal};
use programs::Workload;
use reports::steps::{self, Logged};
use scenarios::run::{Extras, Runner};
use serde_json::json;
use sim_core::fault::FaultKind;
use sim_core::summary::Summary;
use sim_core::{Chance, Span};
use std::fmt::Write as _;

/// The default of `--nemesis-interval` in Maelstrom.
const INTERVAL: Span = Span::secs(10);

/// Runs the test.
pub fn run(app: &App, args: &Test) -> Exit {
    test(app, args).unwrap_or_else(|why| app.complain(&why))
}

fn test(app: &App, args: &Test) -> Result<Exit, String> {
    if args.jepsen.names_nodes() {
        let why = "the nodes are called n0, n1 and so on; use --node-count";
        return Err(format!("--node, --nodes and --nodes-file cannot apply: {why}"));
    }
    if let Some(strictest) = args.consistency_models.iter().min()
        && let Some(other) = args.consistency_models.iter().find(|one| !strictest.implies(**one))
    {
        let (one, other) = (strictest.name(), other.name());
        return Err(format!(
            "--consistency-models: neither of {one} and {other} implies the other; run one test for each"
        ));
    }
    for (option, why) in without_effect(args) {
        app.warn(&format!("{option} has no effect: {why}"));
    }
    if args.clients() < args.node_count {
        let (clients, nodes) = (args.clients(), args.node_count);
        app.warn(&format!(
            "only {clients} of {nodes} nodes have a client, because each client keeps to one node"
        ));
    }
    if let Some(note) = programs::note(&args.bin).filter(|_| !app.manner.quiet) {
        terminal::note(note);
    }
    let saved = args.save.as_ref().filter(|path| !files::is_standard(path));
    let name = saved.map_or(args.bin.clone(), |path| path.display().to_string());
    let read = |seeds| {
        sources::read(app.catalogue, &name, scenario(args, seeds).as_bytes(), app.colours_errors())
    };
    let is_real_time = runner(app, &read(1)?)?.is_real_time();
    let source = read(if is_real_time { 1 } else { 10 })?;
    if let Some(path) = &args.save {
        write_whole(path, source.text.as_bytes())?;
    }
    if saved.is_none() {
        program::repeat_seeds_with_this_command();
    }
    let Test { seed, twice, strict, dry_run, jobs, .. } = *args;
    let as_run = Run {
        scenarios: vec![name],
        seeds: args.seeds.clone(),
        report: args.report.clone(),
        export: args.export.clone(),
        junit: args.junit.clone(),
        failures: args.failures.clone(),
        regressions: args.regressions.clone(),
        bug: Vec::new(),
        trace: None,
        measures: None,
        seed,
        twice,
        strict,
        dry_run,
        jobs,
    };
    let log = |runner: &Runner<'_>, summary: &Summary| log(app, args, runner, summary);
    Ok(run_all(app, &as_run, &[source], None, &log))
}

fn runner<'a>(app: &App, source: &'a Source) -> Result<Runner<'a>, String> {
    Runner::new(app.catalogue, &source.name, &source.scenario, &source.scenario.subjects[0], &[])
}

/// The options that were given and cannot apply, each with the reason.
fn without_effect(args: &Test) -> Vec<(&'static str, String)> {
    let (workload, name) = (args.workload, args.workload.name());
    let of_others = [
        (args.topology.is_some() && workload != Workload::Broadcast, "--topology"),
        (
            !args.consistency_models.is_empty() && !workload.has_transactions(),
            "--consistency-models",
        ),
        (args.max_txn_length.is_some() && !workload.has_transactions(), "--max-txn-length"),
        (args.key_count.is_some() && !workload.has_keys(), "--key-count"),
        (args.max_writes_per_key.is_some() && !workload.has_keys(), "--max-writes-per-key"),
    ];
    let cuts = args.nemesis.contains(&Nemesis::Kind(FaultKind::Cut));
    let others = [
        (
            args.nemesis_interval.is_some() && args.nemesis.is_empty(),
            "--nemesis-interval",
            "--nemesis names no fault",
        ),
        (
            args.latency_dist != Distribution::Constant && args.latency == 0,
            "--latency-dist",
            "--latency is 0",
        ),
        (cuts && args.node_count == 1, "--nemesis partition", "there is only one node"),
    ];
    let of_others = of_others.into_iter().filter(|(is_given, _)| *is_given);
    let others =
        others.into_iter().filter_map(|(is_given, option, why)| is_given.then_some((option, why)));
    let others = others.chain(args.jepsen.given()).map(|(option, why)| (option, why.to_owned()));
    of_others
        .map(|(_, option)| (option, format!("the workload {name} does not use it")))
        .chain(others)
        .collect()
}

/// The test as a scenario file.
fn scenario(args: &Test, seeds: u64) -> String {
    let Test { bin, node_count, time_limit, .. } = args;
    let seeds =
        args.seeds.as_ref().filter(|seeds| seeds.0.start == 0).map_or(seeds, |seeds| seeds.0.end);
    let title = format!("A program serves the workload {}", args.workload.name());
    let mut text = format!(
        "title    = {}\nprotocol = \"program\"\nnodes    = {node_count}\nduration = \"{time_limit}\"\n\
         seeds    = {seeds}\n",
        string(&title)
    );
    if args.rate == 0.0 {
        text += "operations = []\n";
    }
    let arguments =
        Vec::from_iter(args.arguments().iter().map(|argument| string(argument))).join(", ");
    section(
        &mut text,
        "[program]",
        &[
            ("bin", Some(string(bin))),
            ("args", (!arguments.is_empty()).then(|| format!("[{arguments}]"))),
            ("real-time", args.real_time.then(|| "true".into())),
            ("max-messages", args.max_messages.map(|most| most.to_string())),
        ],
    );
    network(args, &mut text);
    clients(args, &mut text);
    faults(args, &mut text);
    text
}

fn network(args: &Test, text: &mut String) {
    let mean = Span::millis(args.latency.into());
    let delay = match args.latency_dist {
        // Maelstrom's messages then still pass through pipes and threads, which keep their order.
        _ if args.latency == 0 => "{ median = \"250us\", p99 = \"2ms\" }".to_owned(),
        Distribution::Constant => format!("\"{mean}\""),
        Distribution::Uniform => format!("\"0s..{}\"", mean * 2),
        Distribution::Exponential => format!("{{ mean = \"{mean}\" }}"),
    };
    let transport = (args.latency == 0).then(|| string("ordered"));
    section(text, "[network]", &[("delay", Some(delay)), ("transport", transport)]);
}

fn clients(args: &Test, text: &mut String) {
    let count = args.clients();
    let interval =
        (args.rate > 0.0).then(|| Span::micros((1e6 * f64::from(count) / args.rate) as u64));
    let timeout = match args.workload {
        Workload::LinKv => Span::secs(1).max(Span::millis(args.latency.into()) * 10),
        _ => Span::secs(5),
    };
    // Conflicts abort operations, so a required share is meant for an even pace.
    let is_even = args.availability.is_some_and(|share| share != Chance::ALWAYS);
    let number = |number: Option<u32>| number.map(|number| number.to_string());
    section(
        text,
        "[clients]",
        &[
            ("load", Some(string(args.workload.name()))),
            ("count", number(Some(count))),
            ("interval", interval.map(|interval| format!("\"{interval}\""))),
            ("timeout", Some(format!("\"{timeout}\""))),
            ("delay", Some(string("0s..400us"))),
            ("bursts", is_even.then(|| "false".into())),
            ("availability", args.availability.map(|share| format!("\"{share}\""))),
            ("consistency", args.consistency_models.iter().min().map(|model| string(model.name()))),
            ("topology", args.topology.as_deref().map(string)),
            ("key-count", number(args.key_count)),
            ("max-txn-length", number(args.max_txn_length)),
            ("max-writes-per-key", number(args.max_writes_per_key)),
        ],
    );
}

fn faults(args: &Test, text: &mut String) {
    if args.nemesis.is_empty() {
        return;
    }
    let mut kinds = Vec::from_iter(args.nemesis.iter().map(|one| match one {
        Nemesis::Kill => string(FaultKind::Crash.name()),
        Nemesis::Kind(kind) => string(kind.name()),
    }));
    kinds.sort();
    kinds.dedup();
    let quarter = Span(args.time_limit.0 / 4);
    let range = |from: Span, to: Span| Some(format!("\"{from}..{to}\""));
    let cut = Nemesis::Kind(FaultKind::Cut);
    let partitions = args.nemesis_interval.unwrap_or(INTERVAL);
    let partitions = args.nemesis.contains(&cut).then(|| format!("\"{partitions}\""));
    // The other kinds must occur also in a short test.
    let half = Span(args.nemesis_interval.unwrap_or(quarter.min(INTERVAL)).0 / 2);
    let has_others = args.nemesis.iter().any(|one| *one != cut);
    section(
        text,
        "[nemesis]",
        &[
            ("kinds", Some(format!("[{}]", kinds.join(", ")))),
            ("partitions", partitions),
            ("every", range(half.min(quarter), (half * 5).min(quarter * 3)).filter(|_| has_others)),
            ("for", range(half, half * 3).filter(|_| has_others)),
        ],
    );
    // While one node keeps its data, a missing fsync on the others stays hidden.
    if args.nemesis.contains(&Nemesis::Kill) {
        section(
            text,
            "[[faults]]",
            &[
                ("at", range(quarter, quarter * 3)),
                ("crash", Some(string("all"))),
                ("for", Some(format!("\"{}\"", quarter.min(Span::millis(500))))),
            ],
        );
    }
}

fn section(text: &mut String, heading: &str, keys: &[(&str, Option<String>)]) {
    let keys = keys.iter().filter_map(|(key, value)| Some((key, value.as_ref()?)));
    let width = keys.clone().map(|(key, _)| key.len()).max().unwrap_or(0);
    let _ = writeln!(text, "\n{heading}");
    keys.for_each(|(key, value)| _ = writeln!(text, "{key:width$} = {value}"));
}

/// A string of TOML. It escapes what JSON escapes, and one more character.
fn string(text: &str) -> String {
    json!(text).to_string().replace('\u{7f}', "\\u007f")
}

/// Prints what `--log-stderr`, `--log-net-send` and `--log-net-recv` ask for.
fn log(app: &App, args: &Test, runner: &Runner<'_>, summary: &Summary) {
    if !(args.log_stderr || args.log_net_send || args.log_net_recv) || app.is_stopped() {
        return;
    }
    let seed = summary.broken.first().map_or(summary.first_seed, |failure| failure.seed);
    let trace =
        runner.run(seed, Extras { trace: true, ..Extras::default() }).trace.unwrap_or_default();
    terminal::note(&format!("The log of seed {seed}:"));
    let logged =
        Logged { received: args.log_net_recv, written: args.log_stderr, sent: args.log_net_send };
    steps::log(&trace, logged).for_each(|line| terminal::note(&line));
}
