//! Reads the bytes of a file as a scenario.

use super::check::Run;
use super::expect::{self, Expect, Known};
use super::file::{Chosen, File, Nodes, options_of};
use super::keys::Keys;
use super::known_failures::{self, KnownFailures};
use super::problem::{Diagnostics, Problems};
use super::scenario::{Clients, Scenario, Subject};
use super::swarm::{Choices, Laid, Swarm};
use super::target::NameScope;
use super::value::read as value;
use super::variants::Variants;
use super::written::Around;
use super::{Nemesis, clients, encoding, migration, sites, slips};
use crate::near::ABBREVIATED;
use harness::{Catalogue, DynProtocol, Options, Services};
use sim_core::measure::with_own;
use sim_core::settings::NetworkSettings;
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
        each.for_each(|variant| each_value(&variant.swarm, catalogue, &mut found));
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
pub fn read_options(
    text: &str,
    path: &str,
    protocol: &dyn DynProtocol,
) -> Result<Options, Problems> {
    let mut found = Diagnostics::default();
    let (table, errors) = DeTable::parse_recoverable(text);
    slips::report(text, &errors, &mut found);
    let section = Spanned::new(table.span(), DeValue::Table(table.into_inner()));
    let options = errors.is_empty().then(|| options_of(protocol, section, &mut found)).flatten();
    match found.finish(path, text) {
        Some(problems) => Err(problems),
        None => Ok(options.expect("a section without errors has options")),
    }
}

/// Reads a scenario with all its variants. An error that several variants share is reported once.
fn whole(text: &str, catalogue: &Catalogue, found: &mut Diagnostics) -> Option<Scenario> {
    let table = parse(text, catalogue, found)?;
    if !["variants", "sweep"].iter().any(|section| table.contains_key(*section)) {
        return document(text, table, None, &[], catalogue, found);
    }

    // Count the variants. Errors in their sections end the reading.
    let names: Vec<&str> = catalogue.iter().map(|entry| entry.name()).collect();
    let count = Variants::take(&mut table.clone(), text, &names, found).list().len();
    if !found.is_empty() {
        return None;
    }
    if count == 0 {
        return document(text, table, None, &[], catalogue, found);
    }

    // Read the whole file once for each variant, with the changes of that variant.
    let mut variants = Vec::new();
    for which in 0..count {
        variants.extend(document(text, table.clone(), Some(which), &[], catalogue, found));
        if !found.is_empty() {
            return None;
        }
    }

    let siblings: std::sync::Arc<[Scenario]> = variants.as_slice().into();
    for variant in &mut variants {
        variant.keys.siblings = siblings.clone();
    }

    // Let the first variant stand for the whole file, but with the file's title, because a variant may have its own.
    let mut first = variants.first()?.clone();
    first.keys.axes.clear();
    let title = table.get("title").and_then(|title| title.get_ref().as_str());
    let title = title.map_or(first.title.clone(), str::to_owned);
    Some(Scenario { title, variant: None, variants, ..first })
}

/// The table of a file; nothing if the file is not TOML.
pub(super) fn parse<'t>(
    text: &'t str,
    catalogue: &Catalogue,
    found: &mut Diagnostics,
) -> Option<DeTable<'t>> {
    let (table, errors) = DeTable::parse_recoverable(text);
    slips::report(text, &errors, found);
    let mut table = errors.is_empty().then(|| table.into_inner())?;
    migration::migrate(&mut table, found);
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
    for (index, draw) in swarm.draws.iter().enumerate() {
        for value in 0..draw.values.len() {
            let mut choices: Choices = vec![None; swarm.draws.len()];
            choices[index] = Some(value);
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

    // Drop the first choice that does not fit those before it, until all of them fit.
    let mut fitting = 0;
    loop {
        if let Some(scenario) = with_first(choices.len(), &choices) {
            return Some((scenario, choices));
        }
        let misfits =
            |index: &usize| choices[*index].is_some() && with_first(index + 1, &choices).is_none();
        fitting = (fitting..choices.len()).find(misfits)?;
        choices[fitting] = None;
    }
}

/// Reads the file, or its variant number `which`. `choices` selects a value for each key of `[swarm]`, and is empty for
/// the file as it is written. Returns nothing if a required key is missing or wrong.
fn document<'t>(
    text: &'t str,
    mut table: DeTable<'t>,
    which: Option<usize>,
    choices: &[Option<usize>],
    catalogue: &Catalogue,
    found: &mut Diagnostics,
) -> Option<Scenario> {
    // Apply the changes of the variant first, so that they get the same checks as all other values.
    let names: Vec<&str> = catalogue.iter().map(|entry| entry.name()).collect();
    let variants = Variants::take(&mut table, text, &names, found);
    let variant_names = Vec::from_iter(variants.list().into_iter().map(|variant| variant.name));
    let (variant, axes) = which.and_then(|which| variants.overlay(which, &mut table)).unzip();

    // Do the same with the choices of `[swarm]`. Only the file as it is written keeps its keys and its swarm.
    let is_as_written = choices.is_empty();
    let mut keys = if is_as_written { Keys::of(&table, text) } else { Keys::default() };
    keys.axes = axes.unwrap_or_default();
    let swarm_keys = Laid::take(&mut table, &names, found);
    let swarm = if is_as_written { swarm_keys.swarm(text, which) } else { Swarm::default() };
    swarm_keys.overlay(choices, &mut table);

    // Read the keys of the top level. The sites must wait until the nodes and the clients are known.
    let sites = sites::Written::take(&mut table);
    let mut file = File::split(table, catalogue, found)?;
    let title = file.title(found);
    let claim = file.take("claim").and_then(|(_, claim)| value(claim, found));
    let duration = file.duration(found);
    let recovery_time = file.span("settle", found);
    let seeds = file.seeds(found);
    let seed = file.seed(found);

    // Read what runs, and its surroundings.
    let system = System::read(&mut file, catalogue, found);
    let mut network = file.network(&system.protocols, found);
    let costs = file.plain("costs", found);
    let clocks = file.plain("clocks", found);
    let explore = file.plain("explore", found);
    let regression = file.plain("regression", found);
    let (clients, loads) = system.read_clients(&mut file, found);
    keys.assumptions = system.read_sites(&sites, &mut network, &clients, found);

    // Read faults, messages and operations, which name the nodes and clients from above.
    let scope = system.scope(text, &clients, &network);
    let scoped_keys = scoped_nemesis_keys(&mut file, &scope, found);
    let faults = file.faults(scope, duration.clone(), found);
    let around = system.around(&clients, &network);
    let messages = file.take("messages").map(|list| around.messages(list, found));
    let operations = file.take("operations").and_then(|list| around.operations(list, found));
    let nemesis = file.nemesis(scoped_keys, &system.subjects, duration.clone(), found);

    let (expect, known_failures) =
        system.read_expectations(&mut file, &variant_names, catalogue, found);

    // Check that a run would not take too long, which only all settings together show.
    let run = Run {
        subjects: &system.subjects,
        duration: &duration,
        recovery_time: &recovery_time,
        clients: &clients,
        random_clients: clients.random(operations.as_deref()).count() as u32,
        nodes: system.nodes.as_ref().map_or(1, |nodes| nodes.max),
    };
    run.check(&network, &costs, &file.spans, found);

    Some(Scenario {
        title: title?,
        claim,
        subjects: subjects(system.subjects, loads),
        nodes: system.nodes?.count,
        duration: duration?.0,
        recovery_time: recovery_time.map(|(recovery_time, _)| recovery_time),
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
        expect,
        explore,
        regression,
        known_failures,
        variant,
        variants: Vec::new(),
        keys,
    })
}

/// Takes the keys out of `[nemesis]` that depend on what runs. The other fields have their defaults.
fn scoped_nemesis_keys(
    file: &mut File<'_>,
    scope: &NameScope<'_>,
    found: &mut Diagnostics,
) -> Nemesis {
    let aim = file.aim(scope, found);
    let forever = file.forever(found);
    let crash_points = file.crash_points(scope, found);
    let (spared, spared_services) = file.spared(scope, found).unwrap_or_default();
    Nemesis { aim, forever, crash_points, spared, spared_services, ..Nemesis::default() }
}

/// What a scenario runs. The other sections are checked against it.
struct System {
    protocols: Vec<&'static dyn DynProtocol>,
    /// The protocols whose options have no errors.
    subjects: Vec<Chosen>,
    nodes: Option<Nodes>,
    services: Services,
    /// Whether the names of the services are known. They are not if the section of real servers has errors.
    has_names: bool,
}

impl System {
    /// Reads the protocols, their options and the number of nodes.
    fn read(file: &mut File<'_>, catalogue: &Catalogue, found: &mut Diagnostics) -> System {
        let (protocols, names_at) = file.protocols(catalogue, found);
        sim_core::id::name_nodes_from(
            protocols.first().map_or(1, |protocol| protocol.info().adapter.first_node()),
        );
        let servers = protocols.iter().find(|protocol| runs_servers(**protocol));
        let written_servers = servers.and_then(|protocol| file.section_of(*protocol));
        let mut subjects = file.options(&protocols, &names_at, found);
        for (protocol, options) in &mut subjects {
            *options = protocol.with_model(options.clone(), catalogue);
        }

        // The services of real servers can give the number of nodes, and they give the nodes their labels.
        let servers = subjects.iter().find(|(protocol, _)| runs_servers(*protocol));
        let services = match servers {
            Some((protocol, options)) => Some(Services::of(*protocol, options)),
            None if protocols.iter().any(|protocol| runs_servers(*protocol)) => None,
            None => Some(Services::default()),
        };
        let nodes = file.nodes(&subjects, services.as_ref(), found);
        if let (Some(servers), Some(written), Some(nodes)) = (servers, written_servers, &nodes)
            && found.is_empty()
        {
            super::node_names::check(servers, written, nodes.min, found);
        }
        let has_names = services.is_some();
        let services = services.unwrap_or_default();
        services.label_nodes(nodes.as_ref().map_or(0, |nodes| nodes.max));

        System { protocols, subjects, nodes, services, has_names }
    }

    /// Reads `[clients]`, with the options of the load for each protocol.
    fn read_clients(
        &self,
        file: &mut File<'_>,
        found: &mut Diagnostics,
    ) -> (Clients, Vec<Option<harness::LoadOptions>>) {
        let services = &self.services;
        let by_default =
            services.has_client || !services.is_application() && !services.has_terminals;
        let written = file.take("clients").map(|(_, clients)| clients);
        clients::read(written, &self.protocols, by_default, found)
    }

    /// Stores the sites in the network. Returns what was assumed about a table of round trips.
    fn read_sites(
        &self,
        sites: &sites::Written<'_>,
        network: &mut NetworkSettings,
        clients: &Clients,
        found: &mut Diagnostics,
    ) -> Vec<String> {
        let Some(nodes) = self.nodes.as_ref().filter(|_| self.has_names) else { return Vec::new() };
        let roles = self
            .protocols
            .iter()
            .flat_map(|protocol| protocol.info().roles.clone())
            .map(|role| role.0)
            .collect();
        let cluster =
            sites::Cluster { nodes, clients: clients.count, services: &self.services, roles };
        sites.read(network, &cluster, found)
    }

    /// The names that faults can use.
    fn scope<'a>(
        &'a self,
        text: &'a str,
        clients: &Clients,
        network: &NetworkSettings,
    ) -> NameScope<'a> {
        let System { protocols, subjects, nodes, services, has_names } = self;
        let mut scope =
            super::file::scope(text, protocols, services, nodes.as_ref(), clients, network);
        scope.add_services(subjects);

        // A scope without protocols accepts any name.
        if !has_names {
            scope.protocols.clear();
        }
        scope
    }

    /// What listed messages and operations are checked against.
    fn around<'a>(&'a self, clients: &'a Clients, network: &NetworkSettings) -> Around<'a> {
        Around {
            nodes: self.nodes.as_ref(),
            clients,
            transport: network.transport,
            protocols: &self.protocols,
            subjects: &self.subjects,
        }
    }

    /// Reads `[expect]` and `[known-failures]`, which may name the properties and measures of these protocols.
    fn read_expectations(
        &self,
        file: &mut File<'_>,
        variants: &[String],
        catalogue: &Catalogue,
        found: &mut Diagnostics,
    ) -> (Expect, KnownFailures) {
        let System { protocols, services, has_names, .. } = self;

        // Put the protocols' own measures first, because hints list only the first names.
        let own: Vec<_> =
            protocols.iter().flat_map(|protocol| protocol.info().measures.clone()).collect();
        let mut measures = with_own(&own);
        measures.sort_by_key(|measure| own.iter().all(|declared| declared.measure != *measure));

        // Accept unknown names that may be rules of a user's code, which states its rules only while it runs.
        let are_own = protocols.iter().all(|it| !it.info().is_built_in && it.info().has_marks());
        let are_servers = protocols.iter().all(|protocol| runs_servers(*protocol));
        let is_rule = |name: &str| {
            let is_sentence =
                name.contains(|letter: char| !letter.is_ascii_lowercase() && letter != '-');
            are_own && is_sentence
                || are_servers && (is_sentence || services.is_application() || !has_names)
        };

        // Collect all that the two sections may name, and read them.
        let closed_forms = protocols.iter().map(|protocol| {
            let forms = protocol.info().closed_forms.iter();
            (protocol.name(), forms.map(|form| form.measure).collect())
        });
        let known = Known {
            properties: protocols
                .iter()
                .map(|protocol| (protocol.name(), protocol.info().properties.clone()))
                .collect(),
            variants,
            closed_forms: closed_forms.collect(),
            measures,
            catalogue,
            is_rule: &is_rule,
        };

        let expect = file.take("expect").map(|(_, value)| expect::section(value, &known, found));
        let failures = file
            .take("known-failures")
            .map(|(_, value)| known_failures::section(value, &known, found));
        (expect.unwrap_or_default(), failures.unwrap_or_default())
    }
}

fn runs_servers(protocol: &dyn DynProtocol) -> bool {
    protocol.info().adapter.runs_servers()
}

/// The protocols with their options and the options of their loads.
fn subjects(chosen: Vec<Chosen>, loads: Vec<Option<harness::LoadOptions>>) -> Vec<Subject> {
    let subject = |((entry, options), load): (Chosen, Option<harness::LoadOptions>)| Subject {
        protocol: entry.name().to_string(),
        options,
        load,
    };
    chosen.into_iter().zip(loads).map(subject).collect()
}
