//! Writes a scenario as a file. Reading the file gives the same scenario.
//!
//! Default values are left out. Sections come in the order of the documentation, and each entry of a list has one line.

mod parts;
mod verbs;

use super::fault::{FaultLine, LineLasts};
use super::known_failures::KnownFailures;
use super::scenario::{Clients, Count, FaultKinds, Nemesis, Scenario};
use super::swarm::Swarm;
use super::{Bound, Expect, Explore, Op, Quantity, Regression};
use harness::catalogue::Section;
use harness::{Catalogue, DynProtocol};
pub(super) use parts::quoted;
use parts::{Block, wrapped};
use sim_core::fault::{Disturbance, Trouble};
use sim_core::settings::{Clocks, Costs, Delay};
use sim_core::sites::Sites;
use sim_core::{ScriptedOperation, Span, SpanRange, Time};
use std::fmt::Write as _;
use verbs::Speaker;

/// The name of a fault and what it hits, such as `crash (leader)`. The usual roles have the same name in all protocols.
pub fn fault_title(what: &super::What, protocol: &dyn harness::DynProtocol) -> String {
    verbs::Speaker::with_usual_roles(protocol).title(what)
}

/// Returns the text of a scenario, with these lines as a comment at its top. Reading it gives the same scenario.
///
/// # Errors
///
/// What a file cannot contain: a protocol or a role that the catalogue does not have, or a seed that is too large for
/// TOML.
pub fn write(
    scenario: &Scenario,
    catalogue: &(impl AsRef<Catalogue> + ?Sized),
    comment: &[String],
) -> Result<String, String> {
    let catalogue = catalogue.as_ref();
    let mut protocols = Vec::new();
    for subject in &scenario.subjects {
        let Some(protocol) = catalogue.get(&subject.protocol) else {
            return Err(format!("there is no protocol `{}`", subject.protocol));
        };
        protocols.push(protocol);
    }
    let first = *protocols.first().ok_or("the scenario runs no protocol")?;
    scenario.name_nodes(first, &scenario.subjects[0].options);

    // The keys of the top level must come before all sections.
    let mut out = String::new();
    for line in comment.iter().flat_map(|text| text.split('\n')) {
        // A comment may quote a violation, and TOML allows no control characters in it.
        let line = line.replace(char::is_control, " ");
        let _ = writeln!(out, "{}", format!("# {line}").trim_end());
    }
    out.push_str(&head(scenario)?);

    for (protocol, subject) in protocols.iter().zip(&scenario.subjects) {
        let mut block = Block::section(protocol.name());
        block.options(&protocol.format().write_options(&subject.options));
        block.end(&mut out);
    }

    // Write the surroundings of the nodes, and then the faults.
    network(scenario, &mut out);
    costs(&scenario.costs, &mut out);
    clocks(&scenario.clocks, &mut out);
    clients(scenario, first, &protocols, &mut out);
    let speaker = Speaker::new(first);
    for (index, line) in (1..).zip(&scenario.faults) {
        fault(line, index, scenario.duration, &speaker, &mut out)?;
    }
    if let Some(nemesis) = &scenario.nemesis {
        self::nemesis(nemesis, &mut out);
    }
    explore(&scenario.explore, &mut out);
    swarm(&scenario.swarm, &mut out);

    // Write how the results are judged.
    expect(&scenario.expect, &mut out);
    known_failures(&scenario.known_failures, &mut out);
    regression(&scenario.regression, &mut out);
    Ok(out)
}

fn explore(settings: &Explore, out: &mut String) {
    let Ok(serde_json::Value::Object(keys)) = serde_json::to_value(settings) else { return };
    let is_default = |key: &str, value| {
        matches!((key, value), ("timeouts", Some(1)) | ("duplicates" | "lies", Some(0)))
    };
    let changed = keys
        .into_iter()
        .filter(|(key, value)| !value.is_null() && !is_default(key, value.as_u64()));

    let mut block = Block::section("explore");
    block.options(&changed.collect());
    block.end(out);
}

fn known_failures(failures: &KnownFailures, out: &mut String) {
    for (name, entry) in failures {
        let mut block = Block::section(&format!("known-failures.{}", parts::quoted(name)));
        if let Ok(serde_json::Value::Object(keys)) = serde_json::to_value(entry) {
            block.options(&keys);
        }
        block.end(out);
    }
}

fn regression(measured: &Regression, out: &mut String) {
    let Ok(serde_json::Value::Object(keys)) = serde_json::to_value(measured) else { return };
    let mut block = Block::section("regression");
    block.options(&keys.into_iter().filter(|(_, value)| !value.is_null()).collect());
    block.end(out);
}

/// Writes the keys of the top level. `messages` and `operations` come last, with one line for each entry.
fn head(scenario: &Scenario) -> Result<String, String> {
    let mut block = Block::top();
    block.text("title", &scenario.title);
    if let Some(claim) = &scenario.claim {
        block.text("claim", claim);
    }

    let names: Vec<&str> =
        scenario.subjects.iter().map(|subject| subject.protocol.as_str()).collect();
    match names.as_slice() {
        [only] => block.text("protocol", only),
        several => block.value("protocols", list(several.iter().copied())),
    }
    block.value("nodes", count(&scenario.nodes));

    block.text("duration", &scenario.duration.to_string());
    if let Some(recovery_time) = scenario.recovery_time {
        block.text("settle", &recovery_time.to_string());
    }

    // The numbers of TOML have a sign, so not every seed fits.
    match scenario.seed {
        Some(seed) if i64::try_from(seed).is_err() => {
            return Err(format!("seed {seed} is too large for a scenario file"));
        }
        Some(seed) => block.value("seed", seed.to_string()),
        None => block.value("seeds", scenario.seeds.to_string()),
    }

    let mut out = String::new();
    block.end(&mut out);

    // An empty list of operations is written too, because without it the clients would draw theirs.
    if let Some(operations) = &scenario.operations {
        let lines = operations.iter().map(operation);
        out.push('\n');
        table_list("operations", lines.collect(), &mut out);
    }
    if !scenario.messages.is_empty() {
        out.push('\n');
        table_list("messages", scenario.messages.iter().map(message).collect(), &mut out);
    }
    Ok(out)
}

/// A list of inline tables, one on each line.
fn table_list(key: &str, lines: Vec<String>, out: &mut String) {
    if lines.is_empty() {
        let _ = writeln!(out, "{key} = []");
        return;
    }
    let _ = writeln!(out, "{key} = [");
    for line in lines {
        let _ = writeln!(out, "    {line},");
    }
    out.push_str("]\n");
}

fn operation(written: &ScriptedOperation) -> String {
    let ScriptedOperation { at, client, op, draws } = written;
    let draws = draws.map(|draws| format!(", draws = \"{draws:016x}\"")).unwrap_or_default();
    format!("{{ at = \"{at}\", client = \"c{}\", do = {}{draws} }}", client + 1, quoted(op))
}

fn message(message: &Disturbance) -> String {
    let Disturbance { from, to, at, nth, what } = message;
    let what = match what {
        Trouble::Lost => "lose = true".to_owned(),
        Trouble::Damaged => "damage = true".to_owned(),
        Trouble::Late(by) => format!("late = \"{by}\""),
        Trouble::HeldBack(by) => format!("held-back = \"{by}\""),
        Trouble::Again(after) => format!("again = \"{after}\""),
        Trouble::Stale(after) => format!("stale = \"{after}\""),
    };
    let nth = if *nth == 1 { String::new() } else { format!(", nth = {nth}") };
    format!("{{ link = \"{from} > {to}\", at = \"{at}\"{nth}, {what} }}")
}

fn count(count: &Count) -> String {
    match count {
        Count::N(nodes) => nodes.to_string(),
        Count::Any(counts) => {
            let counts: Vec<String> = counts.iter().map(u32::to_string).collect();
            format!("{{ any = [{}] }}", counts.join(", "))
        }
        Count::Tolerate(faults) => format!("{{ tolerate = {faults} }}"),
    }
}

fn list<'a>(texts: impl Iterator<Item = &'a str>) -> String {
    let texts: Vec<String> = texts.map(quoted).collect();
    format!("[{}]", texts.join(", "))
}

/// The keys whose values differ from the defaults.
fn departures<T: serde::Serialize + Default>(settings: &T) -> Section {
    let [first, now] =
        [&T::default(), settings].map(|settings| match serde_json::to_value(settings) {
            Ok(serde_json::Value::Object(keys)) => keys,
            _ => Section::new(),
        });
    now.into_iter()
        .filter(|(key, value)| !value.is_null() && first.get(key) != Some(value))
        .collect()
}

/// A reduced scenario can have fewer nodes and clients than its sites.
fn sites(scenario: &Scenario, sites: &Sites, block: &mut Block) {
    let nodes = if let Count::N(nodes) = scenario.nodes { nodes } else { u32::MAX };
    let nodes = nodes.min(sites.nodes.len() as u32);
    let clients = if sites.clients.is_empty() { 0 } else { scenario.clients.count };
    let key = |name: &str| if name.is_ascii() { name.to_owned() } else { quoted(name) };
    for name in &sites.names {
        let members =
            Vec::from_iter(sites.at(name, nodes, clients).iter().map(ToString::to_string));
        block.text(&format!("sites.{}", key(name)), &members.join(" "));
    }

    // Write the way back only if it differs.
    for (from, source) in sites.names.iter().enumerate() {
        for (to, target) in sites.names.iter().enumerate() {
            let delay = sites.delay(from, to);
            if from <= to || delay != sites.delay(to, from) {
                let trip = SpanRange { from: delay.from * 2, to: delay.to * 2 };
                block.text(
                    &format!("round-trips.{}.{}", key(source), key(target)),
                    &trip.to_string(),
                );
            }
        }
    }
}

fn network(scenario: &Scenario, out: &mut String) {
    let network = &scenario.network;
    let mut block = Block::section("network");
    let mut keys = departures(network);
    keys.remove("delay");
    if let Some(own) = &network.sites {
        sites(scenario, own, &mut block);
    }
    if network.delay.of_others() != Delay::default() {
        block.value("delay", network.delay.to_string());
    }
    block.options(&keys);
    block.end(out);

    let mut block = Block::section("network.delay-of");
    for (kind, own) in network.delay.of_kinds() {
        let is_bare = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
        let is_bare = !kind.is_empty() && kind.chars().all(is_bare);
        block.value(&if is_bare { kind } else { quoted(&kind) }, own.to_string());
    }
    block.end(out);
}

fn costs(costs: &Costs, out: &mut String) {
    let mut block = Block::section("costs");
    block.options(&departures(costs));
    block.end(out);
}

fn clocks(clocks: &Clocks, out: &mut String) {
    let mut block = Block::section("clocks");
    block.options(&departures(clocks));
    block.end(out);
}

/// Writes the keys of `[clients]` that differ from their defaults. `first` is the first of the protocols.
fn clients(
    scenario: &Scenario,
    first: &dyn DynProtocol,
    protocols: &[&dyn DynProtocol],
    out: &mut String,
) {
    let Clients {
        count,
        load,
        think,
        interval,
        timeout,
        patience,
        operations,
        others_random,
        guests,
    } = &scenario.clients;

    let serves = protocols.iter().all(|protocol| !protocol.info().loads.is_empty());
    let mut block = Block::section("clients");

    // The defaults of the number and of the load depend on the protocols.
    let default_count = if serves { 4 } else { 0 };
    if *count != default_count {
        block.value("count", count.to_string());
    }
    if let Some(load) = load
        && first.info().loads.first() != Some(&load.as_str())
    {
        block.text("load", load);
    }

    // The pace of the requests.
    if *think != Clients::NONE.think {
        block.text("think", &think.to_string());
    }
    if let Some(interval) = interval {
        block.text("interval", &interval.to_string());
    }
    if *timeout != Clients::NONE.timeout {
        block.text("timeout", &timeout.to_string());
    }
    if *patience != Clients::NONE.patience {
        block.text("patience", &patience.to_string());
    }

    // Which clients ask, and how often.
    if *operations != 0 {
        block.value("operations", operations.to_string());
    }
    if *others_random {
        block.value("others-random", "true".to_owned());
    }
    if *guests != 0 {
        block.value("guests", guests.to_string());
    }

    // The options of the load share this section.
    let options = scenario.subjects.first().and_then(|subject| subject.load.as_ref());
    if let (Some(load), Some(options)) = (load, options) {
        block.options(&first.format().write_load(load, options));
    }
    block.end(out);
}

/// Writes the fault at this index of the file. Places count from 1.
fn fault(
    line: &FaultLine,
    index: u32,
    duration: Span,
    speaker: &Speaker<'_>,
    out: &mut String,
) -> Result<(), String> {
    let mut block = Block::element("faults");

    if line.id != index {
        block.value("id", line.id.to_string());
    }
    if line.nth != 1 {
        block.value("nth", line.nth.to_string());
    }

    // When it starts, and what it does.
    if line.on.is_none() || line.at != SpanRange::default() {
        block.text("at", &line.at.to_string());
    }
    if let Some(wait) = &line.on {
        block.value("on", speaker.moment(wait)?);
    }
    let (verb, value) = speaker.verb(&line.what)?;
    block.value(verb, value);

    // How long it lasts. By default, Byzantine behaviour lasts for ever, and all else until the faults heal.
    match line.lasts {
        LineLasts::For(span) => block.text("for", &span.to_string()),
        LineLasts::Forever if !line.what.kind().is_lie() => block.text("for", "forever"),
        LineLasts::UntilHealed if line.what.kind().is_lie() => {
            return Err("a scenario file cannot contain Byzantine behaviour that heals".into());
        }
        LineLasts::Forever | LineLasts::UntilHealed => {}
    }

    if let Some(repeat) = &line.repeat {
        block.text("every", &repeat.every.to_string());
        if repeat.until != Time(duration.0) {
            block.text("until", &repeat.until.to_string());
        }
    }
    if let Some(name) = &line.name {
        block.text("as", name);
    }
    block.end(out);
    Ok(())
}

/// Writes `[nemesis]`. Its kinds are always written, so that the section exists; other keys only if they are set.
fn nemesis(nemesis: &Nemesis, out: &mut String) {
    let Nemesis { kinds, except, every, lasts, at_once, beyond, moments, swarm, .. } = nemesis;
    let defaults = Nemesis::default();
    let mut block = Block::section("nemesis");

    match kinds {
        FaultKinds::Promised => block.text("kinds", "promised"),
        FaultKinds::All => block.text("kinds", "all"),
        FaultKinds::These(kinds) => {
            block.value("kinds", list(kinds.iter().map(|kind| kind.name())))
        }
    }
    if !except.is_empty() {
        block.value("except", list(except.iter().map(|kind| kind.name())));
    }

    // What the faults hit.
    if let Some(how) = nemesis.crash_points {
        block.text("crash-points", &format!("{how:?}").to_lowercase());
    }
    let mut spared = Vec::from_iter(nemesis.spared.iter().map(ToString::to_string));
    spared.extend_from_slice(&nemesis.spared_services);
    if !spared.is_empty() {
        block.text("spare", &spared.join(" "));
    }
    if let Some(forever) = nemesis.forever {
        block.value("forever", forever.to_string());
    }
    if let Some(aim) = nemesis.aim {
        block.value("aim", aim.to_string());
    }
    if let Some(interval) = nemesis.partitions {
        block.text("partitions", &interval.to_string());
    }

    // The pace of the faults.
    if *every != defaults.every {
        block.text("every", &every.to_string());
    }
    if *lasts != defaults.lasts {
        block.text("for", &lasts.to_string());
    }
    if *at_once != defaults.at_once {
        block.value("at-once", at_once.to_string());
    }

    // How the faults are drawn.
    if *beyond {
        block.value("beyond", "true".into());
    }
    if *swarm {
        block.value("swarm", "true".into());
    }
    if !moments.is_empty() {
        block.value("moments", list(moments.iter().map(String::as_str)));
    }
    block.end(out);
}

fn swarm(swarm: &Swarm, out: &mut String) {
    let mut block = Block::section("swarm");
    for draw in &swarm.draws {
        block.value(&draw.key, format!("[{}]", draw.values.join(", ")));
    }
    block.end(out);
}

fn expect(expect: &Expect, out: &mut String) {
    let mut block = Block::section("expect");
    for (key, properties) in [("holds", &expect.holds), ("breaks", &expect.breaks)] {
        if !properties.is_empty() {
            block.value(key, wrapped(properties));
        }
    }
    block.end(out);

    for (name, wanted) in [("expect.each", &expect.each), ("expect.all", &expect.all)] {
        let mut block = Block::section(name);
        for wanted in wanted {
            block.value(&measure(&wanted.measure, wanted.statistic), bound(&wanted.bound));
        }
        block.end(out);
    }

    let mut block = Block::section("expect.between");
    for comparison in &expect.between {
        block.text(&measure(&comparison.measure, comparison.statistic), &comparison.relation());
    }
    block.end(out);
}

fn measure(name: &str, statistic: Option<super::Statistic>) -> String {
    statistic.map_or_else(|| name.to_owned(), |statistic| format!("{name}.{}", statistic.name()))
}

/// The bound as a plain number, where this is possible.
fn bound(bound: &Bound) -> String {
    match bound {
        Bound::Is(Op::Equal, Quantity::Number(number)) if number.abs() < 1e15 => number.to_string(),
        Bound::Is(Op::Equal, value) => quoted(&value.to_string()),
        other => quoted(&other.to_string()),
    }
}
