//! What the figures of a comparison depend on: nodes, network, load, faults and timeouts.

use super::axes::Axis;
use crate::run::Runner;
use scenarios::format;
use sim_core::SpanRange;
use sim_core::compared::{Compared, Contender};
use sim_core::fault::{Disturbs, FaultKind, Role, Target};
use sim_core::settings::NetworkSettings;
use sim_core::sites::Sites;
use sim_core::summary::Summary;
use sim_core::words::{either, join};

/// With more different values, a line only says that they differ.
const MAX_VALUES: usize = 4;

/// The families of fault that a reader may miss.
type Family = (&'static str, fn(FaultKind) -> bool);
const FAMILIES: [Family; 7] = [
    ("crashes", FaultKind::is_crash),
    ("partitions", |kind| kind.verb() == FaultKind::Cut),
    ("lost or late messages", |kind| kind.disturbs() == Disturbs::Messages),
    ("pauses", |kind| kind == FaultKind::Pause),
    ("clock faults", |kind| kind.disturbs() == Disturbs::Clock),
    ("disk faults", |kind| matches!(kind.disturbs(), Disturbs::Disk | Disturbs::SyncedData)),
    ("Byzantine nodes", FaultKind::is_byzantine),
];

/// Returns the lines of the set-up, each as a name and a value. The first one says what varies.
pub(super) fn of(
    compared: &Compared,
    runners: &[(String, Runner<'_>)],
    axes: &[Axis],
) -> Vec<(String, String)> {
    // `line` describes each contender and joins the descriptions. If they differ, it notes that the line varies.
    let mut varies = Vec::from_iter(axes.iter().map(|(name, _)| name.clone()));
    let mut line = |name: &str, describe: &dyn Fn(&Contender, &Runner<'_>) -> String| {
        let mut values = Vec::new();
        for (contender, (_, runner)) in compared.contenders.iter().zip(runners) {
            values.push((contender, describe(contender, runner)));
        }
        let differs =
            values.windows(2).any(|pair| matches!(pair, [(_, left), (_, right)] if left != right));
        if differs && !varies.iter().any(|known| known == name) {
            varies.push(name.to_owned());
        }
        (name.to_owned(), together(values.into_iter()))
    };

    let mut all = vec![
        line("nodes", &|contender, _| drawn(&contender.summary.nodes, "node")),
        line("duration", &|contender, _| contender.summary.duration.short()),
        line("options", &|_, runner| protocol_options(runner)),
        line("network", &|_, runner| network(runner)),
        line("costs", &|_, runner| sections(runner, "[costs]").concat().join(", ")),
        line("load", &load),
        line("clients ask", &|contender, _| contender.routes.clone()),
        line("load options", &|_, runner| load_options(runner)),
        line("written faults", &|_, runner| written_faults(runner)),
        line("faults tried", &|contender, _| faults(contender)),
        ("not tried".to_owned(), untried_faults(compared)),
        line("timeouts", &|contender, _| list_timeouts(contender)),
    ];

    all.insert(0, ("varies".to_owned(), varies.join(", ")));
    all.retain(|(_, value)| !value.is_empty());
    all
}

/// Lists the keys in the section of the protocol.
fn protocol_options(runner: &Runner<'_>) -> String {
    sections(runner, &format!("[{}]", runner.protocol().name())).concat().join(", ")
}

/// Lists the families of faults that no contender has met.
fn untried_faults(compared: &Compared) -> String {
    let fault_counts =
        || compared.contenders.iter().flat_map(|contender| &contender.summary.fault_counts);
    let untried = FAMILIES.iter().filter(|(_, includes)| {
        !fault_counts().any(|fault| fault.times > 0 && includes(fault.kind))
    });
    let names = Vec::from_iter(untried.map(|(name, _)| *name)).join(", ");

    let mut guarantees = compared.guarantees.iter().flat_map(|row| &row.results);
    if !names.is_empty() && guarantees.any(|cell| cell.runs > 0) {
        return format!("{names} (apart from the extra runs that test the guarantees)");
    }
    names
}

/// Lists the timeouts of a contender with their values.
fn list_timeouts(contender: &Contender) -> String {
    Vec::from_iter(contender.timeouts.iter().map(|(key, value)| format!("{key} {value}")))
        .join(", ")
}

fn drawn(numbers: &[u32], what: &str) -> String {
    let all = either(&Vec::from_iter(numbers.iter().map(u32::to_string)));
    format!("{all} {what}{}", if numbers == [1] { "" } else { "s" })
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

    values.iter_mut().filter(|group| group.0.is_empty()).for_each(|group| group.0 = "none".into());
    let shown = if values.len() > MAX_VALUES { 1 } else { values.len() };
    let mut lines = Vec::from_iter(
        values[..shown].iter().map(|(value, names)| format!("{}: {value}", join(names))),
    );
    lines.extend((shown < values.len()).then(|| "the others have different values".to_owned()));
    lines.join("\n")
}

/// The keys of each section with this header, as a scenario has them.
fn sections(runner: &Runner<'_>, header: &str) -> Vec<Vec<String>> {
    let text = format::write(runner.scenario, &runner.catalogue, &[]).unwrap_or_default();
    let plain = |line: &str| Vec::from_iter(line.split_whitespace()).join(" ").replace('"', "");
    let sections = text.split("\n\n").filter_map(|section| section.strip_prefix(header));
    sections.map(|keys| keys.trim().lines().map(plain).collect()).collect()
}

/// The keys of `[clients]` that no other line shows.
fn load_options(runner: &Runner<'_>) -> String {
    let mut keys = sections(runner, "[clients]").concat();
    keys.retain(|key| {
        !["count ", "load ", "think ", "timeout "].iter().any(|shown| key.starts_with(shown))
    });
    keys.join(", ")
}

fn written_faults(runner: &Runner<'_>) -> String {
    let faults = sections(runner, "[[faults]]");
    let mut shown: Vec<String> =
        faults.iter().take(MAX_VALUES).map(|keys| keys.join(", ")).collect();
    if faults.len() > shown.len() {
        shown.push(format!("and {} more", faults.len() - shown.len()));
    }

    // Two protocols can have different names for the same role. The text has those of the scenario's first one.
    let first = runner.catalogue.get(&runner.scenario.subjects[0].protocol);
    let mut text = shown.join("; ");
    for (name, target) in first.iter().flat_map(|protocol| &protocol.info().roles) {
        match target {
            Target::The(Role::Leader) => text = text.replace(&format!(" {name}"), " leader"),
            Target::A(Role::Follower) => text = text.replace(&format!(" {name}"), " a-follower"),
            _ => {}
        }
    }
    text
}

fn network(runner: &Runner<'_>) -> String {
    let mut keys = sections(runner, "[network]").concat();
    let network = &runner.scenario.network;
    if let Some(sites) = &network.sites {
        keys.retain(|key| !key.starts_with("sites") && !key.starts_with("round-trips"));
        keys.insert(0, describe(sites));
    }
    if !network.has_sites() && network.delay == NetworkSettings::default().delay {
        keys.insert(0, format!("delays up to {}", network.longest_delay().short()));
    }
    keys.join(", ")
}

/// The sites with the nodes that the scenario places there, and the longest round trip.
fn describe(sites: &Sites) -> String {
    let mut names = Vec::new();
    for name in &sites.names {
        let placed = sites.at(name, sites.nodes.len() as u32, sites.clients.len() as u32);
        let placed = Vec::from_iter(placed.iter().map(ToString::to_string)).join(" ");
        names.push(if placed.is_empty() { name.clone() } else { format!("{name} ({placed})") });
    }

    let longest = sites.delays.iter().map(|delay| delay.to).max().unwrap_or_default();
    format!("sites {}, round trips up to {}", join(&names), (longest * 2).short())
}

fn load(Contender { summary, .. }: &Contender, runner: &Runner<'_>) -> String {
    let lists_steps = runner.protocol().contract(runner.options()).work.is_some();
    pace(
        summary,
        runner,
        &format!(" ({})", if lists_steps { "the listed steps" } else { &summary.load }),
    )
}

/// The number of clients and how often they ask. `workload` stands between the two.
pub(super) fn pace(summary: &Summary, runner: &Runner<'_>, workload: &str) -> String {
    match (summary.max_clients(), summary.listed) {
        (0, _) => "no clients".to_owned(),
        (_, Some(written)) => drawn(&[written as u32], "scripted request"),
        _ => {
            let format::Clients { interval, think, .. } = &runner.scenario.clients;
            let pace = interval.map_or(format!("a think time of {think}"), |every| {
                format!("a request every {every}")
            });
            format!("{}{workload} with {pace}", drawn(&summary.clients, "client"))
        }
    }
}

fn faults(contender: &Contender) -> String {
    let fault_counts = contender.summary.fault_counts.iter().filter(|fault| fault.times > 0);
    let kinds = Vec::from_iter(fault_counts.map(|fault| fault.kind.name()));
    if kinds.is_empty() { "none".to_owned() } else { kinds.join(", ") }
}

/// The options of a protocol that are times, and the timeout of its clients.
pub(super) fn timeouts(runner: &Runner<'_>) -> Vec<(String, String)> {
    let protocol = runner.protocol();
    let mut all = Vec::new();

    // A product has defaults of its own.
    let product = runner.options().product;
    all.extend(product.map(|product| ("like".to_owned(), product.name.to_owned())));
    let mut options =
        if product.is_some() { Default::default() } else { protocol.format().defaults() };
    options.extend(protocol.format().write_options(runner.options()));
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
