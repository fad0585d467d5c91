//! Reads the bytes of a file as a scenario.

use super::check::Run;
use super::clients;
use super::encoding;
use super::expect::{self, Known};
use super::file::{Chosen, File, options_of};
use super::keys::Keys;
use super::problem::{Diagnostics, Problems};
use super::scenario::{Scenario, Subject};
use super::swarm::{Choices, Laid, Swarm};
use super::value::read as value;
use super::variants::Variants;
use super::written::Around;
use super::{sites, slips};
use crate::near::ABBREVIATED;
use common::{Catalogue, Entry, Options, Services};
use sim_core::measure::with_own;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Reads a scenario file. Errors call the file `path`; nothing is read from there.
///
/// # Errors
/// All errors in the file, in its order, up to [`limits::PROBLEMS`](super::limits::PROBLEMS).
pub fn read(
    text: &[u8],
    path: &str,
    catalogue: &(impl AsRef<Catalogue> + ?Sized),
) -> Result<Scenario, Problems> {
    let catalogue = catalogue.as_ref();
    let text = &*encoding::checked(text, path)?;
    let mut found = Diagnostics::default();
    let scenario = whole(text, catalogue, &mut found);
    if found.is_empty() {
        let each = scenario.iter().flat_map(Scenario::each);
        each.for_each(|one| each_value(&one.swarm, catalogue, &mut found));
    }
    match found.finish(path, text) {
        Some(problems) => Err(problems),
        None => Ok(scenario.expect("a file without errors is a scenario")),
    }
}

/// Reads the keys of a protocol's section, without its heading. Errors call the text `path`.
///
/// # Errors
/// As for [`read`].
#[doc(hidden)]
pub fn read_options(text: &str, path: &str, entry: &dyn Entry) -> Result<Options, Problems> {
    let mut found = Diagnostics::default();
    let (table, errors) = DeTable::parse_recoverable(text);
    slips::report(text, &errors, &mut found);
    let section = Spanned::new(table.span(), DeValue::Table(table.into_inner()));
    let options = errors.is_empty().then(|| options_of(entry, section, &mut found)).flatten();
    match found.finish(path, text) {
        Some(problems) => Err(problems),
        None => Ok(options.expect("a section without errors has options")),
    }
}

/// A scenario with all its variants. An error that several variants share is reported once.
fn whole(text: &str, catalogue: &Catalogue, found: &mut Diagnostics) -> Option<Scenario> {
    let table = parse(text, catalogue, found)?;
    if !["variants", "sweep"].iter().any(|section| table.contains_key(*section)) {
        return document(text, table, None, &[], catalogue, found);
    }
    let names: Vec<&str> = catalogue.iter().map(|entry| entry.name()).collect();
    let count = Variants::take(&mut table.clone(), text, &names, found).list().len();
    if !found.is_empty() {
        return None;
    }
    if count == 0 {
        return document(text, table, None, &[], catalogue, found);
    }
    let mut variants = Vec::new();
    for which in 0..count {
        variants.extend(document(text, table.clone(), Some(which), &[], catalogue, found));
        if !found.is_empty() {
            return None;
        }
    }
    let mut first = variants.first()?.clone();
    first.keys.axes.clear();
    // A variant may have a title of its own.
    let title = table.get("title").and_then(|title| title.get_ref().as_str());
    let title = title.map_or(first.title.clone(), str::to_owned);
    Some(Scenario { title, variant: None, variants, ..first })
}

/// The table of a file; nothing if the file is not TOML.
fn parse<'t>(text: &'t str, catalogue: &Catalogue, found: &mut Diagnostics) -> Option<DeTable<'t>> {
    let (table, errors) = DeTable::parse_recoverable(text);
    slips::report(text, &errors, found);
    let mut table = errors.is_empty().then(|| table.into_inner())?;
    if text.contains(ABBREVIATED.0) && catalogue.get(ABBREVIATED.0).is_none() {
        spell_out(&mut table);
    }
    Some(table)
}

/// Gives the section of an abbreviated protocol its full name, also in `[swarm]`, `[sweep]` and each variant.
fn spell_out(table: &mut DeTable<'_>) {
    let (short, full) = ABBREVIATED;
    if !table.contains_key(full)
        && let Some((key, value)) = table.remove_entry(short)
    {
        table.insert(Spanned::new(key.span(), full.into()), value);
    }
    for (key, value) in table.iter_mut() {
        match (key.get_ref().as_ref(), value.get_mut()) {
            ("swarm" | "rare" | "sweep", DeValue::Table(section)) => spell_out(section),
            ("variants", DeValue::Table(variants)) => {
                for (_, variant) in variants.iter_mut() {
                    if let DeValue::Table(variant) = variant.get_mut() {
                        spell_out(variant);
                    }
                }
            }
            _ => {}
        }
    }
}

/// Checks every value that a seed may draw, one at a time, so that errors are reported before the first run.
fn each_value(swarm: &Swarm, catalogue: &Catalogue, found: &mut Diagnostics) {
    let Some(table) = parse(&swarm.text, catalogue, found) else { return };
    for (place, draw) in swarm.draws.iter().enumerate() {
        for value in 0..draw.values.len() {
            let mut choices: Choices = vec![None; swarm.draws.len()];
            choices[place] = Some(value);
            let mut alone = Diagnostics::default();
            document(&swarm.text, table.clone(), swarm.variant, &choices, catalogue, &mut alone);
            if !alone.is_empty() {
                found.take(alone);
                break;
            }
        }
    }
}

/// The scenario with the values that were chosen for the keys of its `[swarm]`. A value that does not fit the values
/// before it is left out; the second result has the choices that remain.
pub fn drawn(
    swarm: &Swarm,
    mut choices: Choices,
    catalogue: &Catalogue,
) -> Option<(Scenario, Choices)> {
    let table = parse(&swarm.text, catalogue, &mut Diagnostics::default())?;
    let with_first = |count: usize, choices: &Choices| {
        let mut found = Diagnostics::default();
        let mut choices = choices.clone();
        choices[count..].fill(None);
        let scenario =
            document(&swarm.text, table.clone(), swarm.variant, &choices, catalogue, &mut found);
        scenario.filter(|_| found.is_empty())
    };
    let mut fitting = 0;
    loop {
        if let Some(scenario) = with_first(choices.len(), &choices) {
            return Some((scenario, choices));
        }
        let misfits =
            |place: &usize| choices[*place].is_some() && with_first(place + 1, &choices).is_none();
        fitting = (fitting..choices.len()).find(misfits)?;
        choices[fitting] = None;
    }
}

/// The file, or one variant of it; nothing if a required key is missing or wrong.
fn document<'t>(
    text: &'t str,
    mut table: DeTable<'t>,
    which: Option<usize>,
    choices: &[Option<usize>],
    catalogue: &Catalogue,
    found: &mut Diagnostics,
) -> Option<Scenario> {
    let names: Vec<&str> = catalogue.iter().map(|entry| entry.name()).collect();
    let variants = Variants::take(&mut table, text, &names, found);
    let called: Vec<String> = variants.list().into_iter().map(|one| one.name).collect();
    let (variant, axes) = which.and_then(|which| variants.lay(which, &mut table)).unzip();
    let keys = if choices.is_empty() { Keys::of(&table, text) } else { Keys::default() };
    let laid = Laid::take(&mut table, &names, found);
    let swarm = if choices.is_empty() { laid.swarm(text, which) } else { Swarm::default() };
    laid.lay(choices, &mut table);
    let sites = sites::Written::take(&mut table);
    let mut file = File::split(table, catalogue, found)?;
    let title = file.title(found);
    let claim = file.take("claim").and_then(|(_, claim)| value(claim, found));
    let duration = file.duration(found);
    let settle = file.span("settle", found);
    let seeds = file.seeds(found);
    let seed = file.seed(found);
    let (protocols, names_at) = file.protocols(catalogue, found);
    sim_core::id::name_nodes_from(protocols.first().map_or(1, |entry| entry.first_node()));
    let mut subjects = file.options(&protocols, &names_at, found);
    for (entry, options) in &mut subjects {
        *options = crate::run::foreign::with_model(options.clone(), *entry, catalogue);
    }
    let runs_servers = |entry: &dyn Entry| entry.adapter().services.is_some();
    let services = match subjects.iter().find(|(entry, _)| runs_servers(*entry)) {
        Some((entry, options)) => Some(Services::of(*entry, options)),
        None if protocols.iter().any(|entry| runs_servers(*entry)) => None,
        None => Some(Services::default()),
    };
    let nodes = file.nodes(&subjects, services.as_ref(), found);
    let has_names = services.is_some();
    let services = services.unwrap_or_default();
    services.label_nodes(nodes.as_ref().map_or(0, |nodes| nodes.most));
    let mut network = file.network(&protocols, found);
    let costs = file.plain("costs", found);
    let clocks = file.plain("clocks", found);
    let explore = file.plain("explore", found);
    let regression = file.plain("regression", found);
    let clients = file.take("clients").map(|(_, clients)| clients);
    let (clients, loads) = clients::read(
        clients,
        &protocols,
        services.has_client || !services.is_application() && !services.has_terminals,
        found,
    );
    let mut assumptions = Vec::new();
    if let Some(nodes) = nodes.as_ref().filter(|_| has_names) {
        let roles = protocols.iter().flat_map(|entry| entry.roles()).map(|role| role.0).collect();
        assumptions = sites.read(
            &mut network,
            &sites::Cluster { nodes, clients: clients.count, services: &services, roles },
            found,
        );
    }
    let own: Vec<_> = protocols.iter().flat_map(|entry| entry.own_measures()).collect();
    // Hints list only the first names.
    let mut measures = with_own(&own);
    measures.sort_by_key(|measure| own.iter().all(|one| one.measure != *measure));
    let known = Known {
        properties: protocols.iter().map(|entry| (entry.name(), entry.properties())).collect(),
        variants: &called,
        closed_forms: protocols
            .iter()
            .map(|entry| {
                let forms = entry.closed_forms().iter();
                (entry.name(), forms.map(|form| form.measure).collect())
            })
            .collect(),
        measures,
        is_rule: &|name| {
            let is_sentence =
                name.contains(|letter: char| !letter.is_ascii_lowercase() && letter != '-');
            protocols.iter().all(|entry| runs_servers(*entry))
                && (is_sentence || services.is_application() || !has_names)
        },
    };
    let mut scope =
        super::file::scope(text, (&protocols, &services), nodes.as_ref(), (&clients, &network));
    scope.add_services(&subjects);
    if !has_names {
        scope.protocols.clear();
    }
    let aim = file.aim(&scope, found);
    let forever = file.forever(found);
    let crash_points = file.crash_points(&scope, found);
    let (spared, spared_services) = file.spared(&scope, found).unwrap_or_default();
    let faults = file.faults(scope, duration.clone(), found);
    let around = Around {
        nodes: nodes.as_ref(),
        clients: &clients,
        transport: network.transport,
        protocols: &protocols,
        subjects: &subjects,
    };
    let messages = file.take("messages").map(|list| around.messages(list, found));
    let operations = file.take("operations").and_then(|list| around.operations(list, found));
    let (nemesis, partitions) = file.nemesis(&subjects, duration.clone(), found).unzip();
    let expect = file.take("expect").map(|(_, value)| expect::section(value, &known, found));
    let known_failures = match file.take("known-failures") {
        Some((_, value)) => super::known_failures::section(value, &known, found),
        None => Default::default(),
    };
    let run = Run {
        subjects: &subjects,
        duration: &duration,
        settle: &settle,
        clients: &clients,
        random_clients: clients.random(operations.as_deref()).count() as u32,
        nodes: nodes.as_ref().map_or(1, |nodes| nodes.most),
    };
    run.check(&network, &costs, &file.places, found);
    Some(Scenario {
        title: title?,
        claim,
        subjects: self::subjects(subjects, loads),
        nodes: nodes?.count,
        duration: duration?.0,
        settle: settle.map(|(settle, _)| settle),
        seeds,
        seed,
        network,
        costs,
        clocks,
        clients,
        faults,
        messages: messages.unwrap_or_default(),
        operations,
        nemesis,
        swarm,
        expect: expect.unwrap_or_default(),
        variant,
        variants: Vec::new(),
        keys: Keys {
            partitions: partitions.flatten(),
            spared,
            spared_services,
            assumptions,
            aim,
            forever,
            crash_points,
            explore,
            regression,
            known_failures,
            axes: axes.unwrap_or_default(),
            ..keys
        },
    })
}

/// The protocols with their options and the options of their loads.
fn subjects(chosen: Vec<Chosen>, loads: Vec<Option<Options>>) -> Vec<Subject> {
    let subject = |((entry, options), load): (Chosen, Option<Options>)| Subject {
        protocol: entry.name().to_string(),
        options,
        load,
    };
    chosen.into_iter().zip(loads).map(subject).collect()
}
