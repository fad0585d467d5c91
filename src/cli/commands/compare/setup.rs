//! What the figures of a comparison depend on: nodes, network, load, faults and timeouts.

use crate::cli::app::App;
use reports::words::{counted, drawn, join};
use scenarios::format;
use scenarios::run::Runner;
use sim_core::SpanRange;
use sim_core::compared::{Compared, Contender};
use sim_core::fault::{Disturbs, FaultKind};
use sim_core::settings::NetworkSettings;

/// With more different values, a line only says that they differ.
const MOST_VALUES: usize = 4;

/// The families of fault that a reader may miss.
type Family = (&'static str, fn(FaultKind) -> bool);
const FAMILIES: [Family; 7] = [
    ("crashes", FaultKind::is_crash),
    ("partitions", |kind| kind.verb() == FaultKind::Cut),
    ("lost or late messages", |kind| kind.disturbs() == Disturbs::Messages),
    ("pauses", |kind| kind == FaultKind::Pause),
    ("clock faults", |kind| kind.disturbs() == Disturbs::Clock),
    ("disk faults", |kind| matches!(kind.disturbs(), Disturbs::Disk | Disturbs::SyncedData)),
    ("Byzantine nodes", FaultKind::makes_liars),
];

/// Adds the set-up, and the timeouts of each contender.
pub fn add(app: &App, compared: &mut Compared, runners: &[(String, Runner<'_>)]) {
    for (contender, (_, runner)) in compared.contenders.iter_mut().zip(runners) {
        contender.timeouts = timeouts(runner);
    }
    let line = |name: &str, value: &dyn Fn(&Contender, &Runner<'_>) -> String| {
        let each = compared
            .contenders
            .iter()
            .zip(runners)
            .map(|(one, (_, runner))| (one, value(one, runner)));
        (name.to_owned(), together(each))
    };
    let fired = || compared.contenders.iter().flat_map(|one| &one.summary.fired);
    let untried =
        FAMILIES.iter().filter(|(_, is_it)| !fired().any(|one| one.times > 0 && is_it(one.kind)));
    let mut all = vec![
        line("nodes", &|one, _| drawn(&one.summary.nodes, "node")),
        line("network", &|_, runner| network(app, runner)),
        line("costs", &|_, runner| sections(app, runner, "[costs]").concat().join(", ")),
        line("load", &load),
        line("load options", &|_, runner| load_options(app, runner)),
        line("written faults", &|_, runner| written_faults(app, runner)),
        line("faults tried", &|one, _| faults(one)),
        ("not tried".to_owned(), Vec::from_iter(untried.map(|(name, _)| *name)).join(", ")),
        line("timeouts", &|one, _| {
            Vec::from_iter(one.timeouts.iter().map(|(key, value)| format!("{key} {value}")))
                .join(", ")
        }),
    ];
    all.retain(|(_, value)| !value.is_empty());
    compared.setup = all;
}

/// One value if all have the same. Otherwise a line for each value, with its contenders.
fn together<'a>(each: impl Iterator<Item = (&'a Contender, String)>) -> String {
    let mut values: Vec<(String, Vec<String>)> = Vec::new();
    for (contender, value) in each {
        match values.iter_mut().find(|(known, _)| *known == value) {
            Some((_, names)) => names.push(contender.name.clone()),
            None => values.push((value, vec![contender.name.clone()])),
        }
    }
    if let [(value, _)] = values.as_slice() {
        return value.clone();
    }
    values.retain(|(value, _)| !value.is_empty());
    let shown = if values.len() > MOST_VALUES { 1 } else { values.len() };
    let mut lines = Vec::from_iter(
        values[..shown].iter().map(|(value, names)| format!("{}: {value}", join(names))),
    );
    lines.extend((shown < values.len()).then(|| "the others differ from this".to_owned()));
    lines.join("\n")
}

/// The keys of each section with this header, as a scenario has them.
fn sections(app: &App, runner: &Runner<'_>, header: &str) -> Vec<Vec<String>> {
    let text = format::write(runner.scenario, &app.catalogue, &[]).unwrap_or_default();
    let plain = |line: &str| Vec::from_iter(line.split_whitespace()).join(" ").replace('"', "");
    let sections = text.split("\n\n").filter_map(|section| section.strip_prefix(header));
    sections.map(|keys| keys.trim().lines().map(plain).collect()).collect()
}

/// The keys of `[clients]` that no other line shows.
fn load_options(app: &App, runner: &Runner<'_>) -> String {
    let mut keys = sections(app, runner, "[clients]").concat();
    keys.retain(|key| {
        !["count ", "load ", "think ", "timeout "].iter().any(|shown| key.starts_with(shown))
    });
    keys.join(", ")
}

fn written_faults(app: &App, runner: &Runner<'_>) -> String {
    let faults = sections(app, runner, "[[faults]]");
    let mut shown: Vec<String> =
        faults.iter().take(MOST_VALUES).map(|keys| keys.join(", ")).collect();
    if faults.len() > shown.len() {
        shown.push(format!("and {} more", faults.len() - shown.len()));
    }
    shown.join("; ")
}

fn network(app: &App, runner: &Runner<'_>) -> String {
    let mut keys = sections(app, runner, "[network]").concat();
    let network = &runner.scenario.network;
    if network.topology.is_none() && network.delay == NetworkSettings::default().delay {
        keys.insert(0, format!("the default delays, up to {}", network.longest_delay().short()));
    }
    keys.join(", ")
}

fn load(Contender { summary, .. }: &Contender, runner: &Runner<'_>) -> String {
    match (summary.most_clients(), summary.listed) {
        (0, _) => "no clients".to_owned(),
        (_, Some(written)) => counted(written, "written operation"),
        _ => {
            let (clients, think) =
                (drawn(&summary.clients, "client"), runner.scenario.clients.think);
            format!("{clients} ({}), with {think} between operations", summary.load)
        }
    }
}

fn faults(contender: &Contender) -> String {
    let fired = contender.summary.fired.iter().filter(|one| one.times > 0);
    let kinds = Vec::from_iter(fired.map(|one| one.kind.name()));
    if kinds.is_empty() { "none".to_owned() } else { kinds.join(", ") }
}

/// The options of a protocol that are times, and the timeout of its clients.
fn timeouts(runner: &Runner<'_>) -> Vec<(String, String)> {
    let (entry, mut all) = (runner.entry(), Vec::new());
    // A product has defaults of its own.
    let product = entry.product(runner.options());
    all.extend(product.map(|product| ("like".to_owned(), product.name.to_owned())));
    let mut options = if product.is_some() { Default::default() } else { entry.defaults() };
    options.extend(entry.write_options(runner.options()));
    for (key, value) in options {
        if let Some(text) = value.as_str()
            && text.parse::<SpanRange>().is_ok_and(|range| range.to.0 > 0)
        {
            all.push((key, text.to_owned()));
        }
    }
    let clients = &runner.scenario.clients;
    all.extend(
        (clients.count > 0).then(|| ("clients.timeout".to_owned(), clients.timeout.to_string())),
    );
    all
}
