//! Reads the keys and sections of a file, one after the other.

use super::fault::FaultLine;
use super::line::{self, Bounds, Unresolved};
use super::problem::{Diagnostics, Draft, clip};
use super::scenario::{Clients, Count, Nemesis, SEEDS};
use super::target::NameScope;
use super::value::{
    TOP, Value, nothing, parse, plain, read as value, section, suggestion, unknown,
};
use super::{check, like, limits};
use crate::nemesis::crash_points::CrashPoints;
use harness::catalogue::LIKE;
use harness::{Catalogue, DynProtocol, Options, Services};
use sim_core::fault::Target;
use sim_core::settings::NetworkSettings;
use sim_core::sites::Sites;
use sim_core::topology::{TOPOLOGIES, Topology};
use sim_core::{NodeId, Span};
use std::collections::BTreeMap;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The newest file format that this version reads.
const FORMAT: u64 = 1;

/// A protocol and its options.
pub(super) type Chosen = (&'static dyn DynProtocol, Options);

/// The number of nodes in a file.
pub(super) struct Nodes {
    /// As the file has it.
    pub(super) count: Count,
    /// The smallest number that a seed may draw.
    pub(super) min: u32,
    /// The largest.
    pub(super) max: u32,
    /// The place of `nodes` in the file.
    pub(super) span: Range<usize>,
}

/// The keys of a file with their values, which are not read yet.
pub(super) struct File<'t> {
    known: BTreeMap<&'static str, (Range<usize>, Value<'t>)>,
    /// The sections of protocols, in the order of the file.
    sections: Vec<(String, Range<usize>, Value<'t>)>,
    /// The places of all keys and sections that the file has.
    pub(super) spans: BTreeMap<String, Range<usize>>,
}

impl<'t> File<'t> {
    /// Sorts the keys of a file. Returns nothing if it has another format or too many errors.
    pub(super) fn split(
        table: DeTable<'t>,
        catalogue: &Catalogue,
        found: &mut Diagnostics,
    ) -> Option<File<'t>> {
        // Stop at another format, because it may have other keys, and errors about them would mislead.
        if let Some(format) = table.get("format") {
            check_format(format, found)?;
        }

        // Each key is a known key of the top level, the section of a protocol, or an error.
        let protocols: Vec<&str> = catalogue.iter().map(|protocol| protocol.name()).collect();
        let mut file =
            File { known: BTreeMap::new(), sections: Vec::new(), spans: BTreeMap::new() };
        for (key, value) in table {
            if found.full() {
                return None;
            }

            let name = key.get_ref().as_ref();
            let at = key.span();
            if let Some(name) = TOP.into_iter().find(|known| *known == name) {
                file.spans.insert(name.to_string(), at.clone());
                if !["format", "$schema"].contains(&name) {
                    file.known.insert(name, (at, value));
                }
            } else if protocols.contains(&name) {
                file.spans.insert(name.to_string(), at.clone());
                file.sections.push((name.to_string(), at, value));
            } else {
                let known = TOP.into_iter().chain(protocols.iter().copied());
                found.say(unknown(at, "key", name, known.filter(|name| *name != "$schema")));
            }
        }
        Some(file)
    }

    /// The value of a key, with the key's place.
    pub(super) fn take(&mut self, key: &str) -> Option<(Range<usize>, Value<'t>)> {
        self.known.remove(key)
    }

    /// A section that its type describes completely.
    pub(super) fn plain<T>(&mut self, name: &str, found: &mut Diagnostics) -> T
    where
        T: Default + for<'a> serde::Deserialize<'a>,
    {
        let section =
            self.take(name).and_then(|(_, value)| section(name, value, &[], parse, found));
        section.unwrap_or_default()
    }

    pub(super) fn span(
        &mut self,
        key: &str,
        found: &mut Diagnostics,
    ) -> Option<(Span, Range<usize>)> {
        let (_, written) = self.take(key)?;
        let location = written.span();
        let span: Span = value(written, found)?;
        if span == Span::ZERO && key == "duration" {
            let wrong = Draft::at(location.clone(), "a run cannot have zero length");
            found.say(wrong.fix("20s", ""));
        }
        Some((span, location))
    }

    pub(super) fn duration(&mut self, found: &mut Diagnostics) -> Option<(Span, Range<usize>)> {
        let duration = self.span("duration", found);
        if duration.is_none() && !self.spans.contains_key("duration") {
            let wrong =
                Draft::whole("`duration` is missing: it sets for how long faults may occur");
            found.say(wrong.help("add duration = \"20s\" above the first [section]"));
        }
        duration
    }

    /// The title. Reports start with it, so an empty one gets a text.
    pub(super) fn title(&mut self, found: &mut Diagnostics) -> Option<String> {
        let Some((_, title)) = self.take("title") else {
            let help = "add what the scenario shows: title = \"A cut-off leader commits nothing\"";
            found.say(Draft::whole("`title` is missing").help(help));
            return None;
        };
        let title: String = value(title, found)?;
        Some(if title.trim().is_empty() { "(no title)".to_owned() } else { title })
    }

    /// The only seed to run, if the file names one.
    pub(super) fn seed(&mut self, found: &mut Diagnostics) -> Option<u64> {
        let (_, written) = self.take("seed")?;
        if let Some(seeds) = self.spans.get("seeds") {
            let wrong = Draft::at(written.span(), "a file has either `seed` or `seeds`");
            let wrong = wrong.also(Some(seeds.clone()), "the other");
            found.say(wrong.help("remove `seeds` to run one seed, or `seed` to run many"));
        }
        value(written, found)
    }

    pub(super) fn seeds(&mut self, found: &mut Diagnostics) -> u64 {
        let default = if self.spans.contains_key("seed") { 1 } else { SEEDS };
        let Some((_, written)) = self.take("seeds") else { return default };
        let span = written.span();
        let Some(seeds) = value::<u64>(written, found) else { return SEEDS };
        if !limits::SEEDS.contains(&seeds) {
            let max = limits::grouped(*limits::SEEDS.end());
            let wrong = Draft::at(span, "this number of seeds is out of range");
            found.say(wrong.help(format!("write a number from 1 to {max}, such as seeds = 100")));
        }
        seeds
    }

    /// The names in `protocol` or in `protocols`. A file must have exactly one of these keys.
    fn protocol_names(&mut self, found: &mut Diagnostics) -> Vec<Spanned<String>> {
        match (self.take("protocol"), self.take("protocols")) {
            (Some((single, _)), Some((many, _))) => {
                let wrong = Draft::at(many, "a file has either `protocol` or `protocols`");
                let wrong = wrong.also(Some(single), "the other");
                found.say(wrong.help("list all protocols in `protocols`, and remove `protocol`"));
                Vec::new()
            }
            (Some((key, list)), None) if matches!(list.get_ref(), DeValue::Array(_)) => {
                let wrong = Draft::at(key, "`protocol` takes one name, not a list");
                found.say(wrong.help("to run several protocols, name the key `protocols`"));
                Vec::new()
            }
            (Some((_, single)), None) => value(single, found).into_iter().collect(),
            (None, Some((_, many))) => {
                let span = many.span();
                let names: Option<Vec<Spanned<String>>> = value(many, found);
                if names.as_ref().is_some_and(Vec::is_empty) {
                    let wrong = Draft::at(span, "this list is empty");
                    found.say(wrong.fix("[\"raft\", \"pbft\"]", ""));
                }
                names.unwrap_or_default()
            }
            (None, None) => {
                let help = "add protocol = \"raft\"; `splitbrain list protocols` shows all";
                found.say(Draft::whole("`protocol` is missing").help(help));
                Vec::new()
            }
        }
    }

    /// Reads the protocols that the scenario runs. Also returns the place of each name in the file.
    pub(super) fn protocols(
        &mut self,
        catalogue: &Catalogue,
        found: &mut Diagnostics,
    ) -> (Vec<&'static dyn DynProtocol>, Vec<Range<usize>>) {
        let mut protocols = Vec::<&dyn DynProtocol>::new();
        let mut spans = Vec::new();
        for name in self.protocol_names(found) {
            if found.full() {
                break;
            }

            // Accept other spellings, such as `RAFT` and `Multi_Paxos`.
            let written = name.get_ref().as_str();
            let at = name.span();
            let spelt = plain(written);
            let word = if catalogue.get(written).is_some() { written } else { &spelt };

            // Each protocol must be known, and may be listed only once.
            if let Some(first) = protocols.iter().position(|known| known.name() == word) {
                let first = spans.get(first).cloned();
                let wrong = Draft::at(at, format!("`{word}` is in the list twice"));
                found.say(wrong.also(first, "the first").help("remove one of them"));
            } else if let Some(entry) = catalogue.get(word) {
                protocols.push(entry);
                spans.push(at);
            } else {
                let known: Vec<&str> = catalogue.iter().map(|p| p.name()).collect();
                let wrong = format!("unknown protocol `{}`", clip(written, 60));
                let help =
                    crate::library::left_out(word).unwrap_or_else(|| suggestion(word, &known));
                found.say(Draft::at(at, wrong).help(help));
            }
        }
        (protocols, spans)
    }

    /// The section of a protocol as it is written. [`File::options`] consumes it.
    pub(super) fn section_of(&self, protocol: &dyn DynProtocol) -> Option<Value<'t>> {
        let (.., value) = self.sections.iter().find(|(name, ..)| name == protocol.name())?;
        Some(value.clone())
    }

    /// Reads the options of each protocol. A protocol with errors in its section is left out.
    pub(super) fn options(
        &mut self,
        protocols: &[&'static dyn DynProtocol],
        spans: &[Range<usize>],
        found: &mut Diagnostics,
    ) -> Vec<Chosen> {
        // A section is only allowed for a protocol that runs.
        let mut written = BTreeMap::new();
        for (name, at, value) in std::mem::take(&mut self.sections) {
            if protocols.iter().any(|entry| entry.name() == name) {
                written.insert(name, value);
            } else if let Some(span) = spans.first() {
                let wrong =
                    format!("this scenario does not run `{name}`, so it cannot set its options");
                let wrong = Draft::at(at, wrong).also(Some(span.clone()), "it runs this protocol");
                found.say(wrong.help(format!("remove [{name}], or run it: protocol = \"{name}\"")));
            }
        }

        // Copy the product from `like` at the top into each section, unless the section names its own.
        let like = self.take(LIKE);
        let products = like::read(like.as_ref().map(|(_, value)| value), protocols, found);
        let mut chosen: Vec<Chosen> = Vec::new();
        for (entry, product) in protocols.iter().zip(products) {
            let mut value = written.remove(entry.name()).unwrap_or_else(nothing);
            if let (DeValue::Table(table), Some(product)) = (value.get_mut(), product) {
                table.entry(Spanned::new(product.span(), LIKE.into())).or_insert(product);
            }
            if let Some(options) = options_of(*entry, value, found) {
                chosen.push((*entry, options));
            }
        }
        chosen
    }

    /// Reads the number of nodes. `services` is None if their section has errors.
    pub(super) fn nodes(
        &mut self,
        subjects: &[Chosen],
        services: Option<&Services>,
        found: &mut Diagnostics,
    ) -> Option<Nodes> {
        // Without the key, the services of real servers may give the number.
        let Some((_, written)) = self.take("nodes") else {
            let count = services?.nodes;
            if count > 0 {
                let (first_protocol, _) = subjects[0];
                let span = self.spans.get(first_protocol.name()).cloned().unwrap_or_default();
                return Some(Nodes { count: Count::N(count), min: count, max: count, span });
            }
            let help = "add nodes = 5, or nodes = { tolerate = 1 } to tolerate one faulty node";
            found.say(Draft::whole("`nodes` is missing").help(help));
            return None;
        };

        let span = written.span();
        let count: Count = value(written, found)?;
        let (min, max) = check::nodes(&count, &span, subjects, found)?;

        // Report a number that differs from that of the given start states.
        let mut given = subjects
            .iter()
            .filter_map(|(protocol, options)| protocol.contract(options).given_nodes);
        if let Some(given) = given.find(|given| (min, max) != (*given, *given)) {
            let wrong = Draft::at(span.clone(), format!("`start` has the states of {given} nodes"));
            found.say(wrong.help(format!("write nodes = {given}, or give each node a state")));
        }

        let nodes = Nodes { count, min, max, span };
        if let Some(services) = services {
            check_nodes_of_services(&nodes, services, found);
        }
        Some(nodes)
    }

    /// Reads `[network]`, except its sites.
    pub(super) fn network(
        &mut self,
        protocols: &[&dyn DynProtocol],
        found: &mut Diagnostics,
    ) -> NetworkSettings {
        let Some((key, mut value)) = self.take("network") else {
            return NetworkSettings::default();
        };

        // Reading consumes the section, so note the places of some keys for later errors.
        let delay_of = super::delay_of::take(&mut value);
        let place = |name| {
            let table = value.get_ref().as_table()?;
            table.get(name).map(Spanned::span)
        };
        let topology_at = place("topology");
        let delay_at = place("delay");
        let bandwidth_at = place("bandwidth");

        let read_elsewhere = ["delay-of", "sites", "round-trips"];
        let network = section("network", value, &read_elsewhere, parse::<NetworkSettings>, found);
        let mut network = network.unwrap_or_default();
        super::delay_of::read(delay_of, &mut network.delay, protocols, found);

        if let Some(topology) = &network.topology {
            check_topology(topology, topology_at.unwrap_or(key.clone()), delay_at, found);
        }

        if network.bandwidth == Some(0) {
            let wrong = Draft::at(
                bandwidth_at.unwrap_or(key),
                "with `bandwidth = 0`, no message would arrive",
            );
            found.say(wrong.help("remove `bandwidth` for links without a limit"));
        }
        network
    }

    /// Reads `[[faults]]`, and leaves out the faults with errors.
    pub(super) fn faults(
        &mut self,
        mut scope: NameScope<'_>,
        duration: Option<(Span, Range<usize>)>,
        found: &mut Diagnostics,
    ) -> Vec<FaultLine> {
        let Some((key, written)) = self.take("faults") else { return Vec::new() };
        let span = written.span();
        let tables = match written.into_inner() {
            DeValue::Array(tables) => tables,
            // `[faults]` with single brackets is one fault.
            table @ DeValue::Table(_) => [Spanned::new(span, table)].into_iter().collect(),
            _ => {
                let wrong = Draft::at(key, "`faults` is a list of tables");
                found.say(wrong.help("write [[faults]] above the keys of each fault"));
                return Vec::new();
            }
        };

        // Read all tables first, so that an error can point out a name that only a later fault gives.
        let mut lines: Vec<Unresolved<'t>> = Vec::new();
        for (id, table) in (1..).zip(tables) {
            if found.full() {
                return Vec::new();
            }
            lines.extend(line::read(id, table, &scope, found));
        }

        // Then look up their nodes and events, and check their times.
        scope.names = lines.iter().filter_map(|line| line.name.clone()).collect();
        let mut bounds =
            Bounds { duration, protocols: scope.entries, faults: 0, ids: BTreeMap::new() };
        let mut faults = Vec::new();
        for line in lines {
            if found.full() {
                break;
            }
            faults.extend(line.resolve(&mut scope, &mut bounds, found));
        }
        faults
    }

    /// Takes the key `crash-points` out of `[nemesis]`.
    pub(super) fn crash_points(
        &mut self,
        scope: &NameScope<'_>,
        found: &mut Diagnostics,
    ) -> Option<CrashPoints> {
        let DeValue::Table(table) = self.known.get_mut("nemesis")?.1.get_mut() else { return None };
        let written = table.remove("crash-points")?;

        if let Some(protocol) =
            scope.entries.iter().find(|protocol| !protocol.info().adapter.runs_servers())
        {
            let wrong = format!(
                "{} has no crash points, because only unmodified programs have them",
                protocol.name()
            );
            found.say(
                Draft::at(written.span(), wrong)
                    .help("write swarm = true, which also triggers faults at fsyncs"),
            );
        }

        if !written.get_ref().is_str() {
            found.say(
                Draft::at(written.span(), "`crash-points` takes one of three words")
                    .help("write \"all\", \"some\" or \"none\""),
            );
            return None;
        }
        value(written, found)
    }

    /// Takes the key `forever` out of `[nemesis]`. None for its default.
    pub(super) fn forever(&mut self, found: &mut Diagnostics) -> Option<bool> {
        let DeValue::Table(table) = self.known.get_mut("nemesis")?.1.get_mut() else { return None };
        value(table.remove("forever")?, found).filter(|forever: &bool| !forever)
    }

    /// Takes the key `aim` out of `[nemesis]`.
    pub(super) fn aim(&mut self, scope: &NameScope<'_>, found: &mut Diagnostics) -> Option<bool> {
        let DeValue::Table(table) = self.known.get_mut("nemesis")?.1.get_mut() else { return None };
        let written = table.remove("aim")?;
        if scope.entries.iter().any(|protocol| !protocol.info().adapter.has_unknown_messages()) {
            let wrong = Draft::at(
                written.span(),
                "`aim` is only for Maelstrom nodes, whose messages have a `type`",
            );
            found.say(
                wrong.help(
                    "write swarm = true, which aims faults at the messages of other protocols",
                ),
            );
        }
        value(written, found)
    }

    /// Takes the key `spare` out of `[nemesis]`. Returns its nodes, and its services of a model.
    pub(super) fn spared(
        &mut self,
        scope: &NameScope<'_>,
        found: &mut Diagnostics,
    ) -> Option<(Vec<NodeId>, Vec<String>)> {
        let (_, nemesis) = self.known.get_mut("nemesis")?;
        let DeValue::Table(table) = nemesis.get_mut() else { return None };
        let written = table.remove("spare")?;
        let span = written.span();

        // The targets must be the same in every run, so roles such as `leader` are not allowed.
        let mut spared = Vec::new();
        let mut services = Vec::new();
        for target in scope.nodes(&value(written, found)?, found)? {
            match target {
                Target::Node(node) => spared.push(node),
                Target::Site(name) if scope.hosted.contains(&name) => services.push(name),
                Target::Clients => spared.extend((0..scope.clients).map(NodeId::client)),
                // After an error in the protocols, the meaning of other names is unknown.
                _ if scope.protocols.is_empty() => {}
                _ => found.say(
                    Draft::at(span.clone(), "`spare` needs fixed names, not roles")
                        .help("name nodes, services or `clients`"),
                ),
            }
        }

        if (0..scope.nodes?).all(|node| spared.contains(&NodeId(node))) {
            found.say(
                Draft::at(span, "this leaves no node for random faults").help("spare fewer nodes"),
            );
        }
        Some((spared, services))
    }

    /// Reads `[nemesis]`. Returns its key `partitions` separately, because `Nemesis` has no field for it.
    pub(super) fn nemesis(
        &mut self,
        scoped: Nemesis,
        subjects: &[Chosen],
        duration: Option<(Span, Range<usize>)>,
        found: &mut Diagnostics,
    ) -> Option<Nemesis> {
        let (key, mut value) = self.take("nemesis")?;
        let partitions = match value.get_mut() {
            DeValue::Table(table) => table.remove("partitions"),
            _ => None,
        };

        // Reading consumes the section, so note the places of its keys for later errors.
        let location = |name: &str| {
            let table = value.get_ref().as_table()?;
            table.get(name).map(Spanned::span)
        };
        let spans = ["kinds", "except", "every", "for", "at-once", "moments"].map(location);
        let nemesis = section(
            "nemesis",
            value,
            &["partitions", "spare", "aim", "forever", "crash-points"],
            parse::<Nemesis>,
            found,
        )?;
        let Nemesis { aim, forever, crash_points, spared, spared_services, .. } = scoped;
        let nemesis = Nemesis { aim, forever, crash_points, spared, spared_services, ..nemesis };

        // An error about a missing key points to the heading.
        let spans = spans.map(|location| location.unwrap_or(key.clone()));
        let duration = duration.map(|(span, _)| span);
        check::nemesis(&nemesis, &spans, subjects, duration, found);

        // Read the interval of the partitions, and check it against the other keys.
        let Some(partitions) = partitions else { return Some(nemesis) };
        let location = partitions.span();
        let interval = super::value::read(partitions, found);
        if let Some(interval) = interval {
            check::partitions(&nemesis, interval, location, duration, found);
        }
        Some(Nemesis { partitions: interval, ..nemesis })
    }
}

/// Reads the section of a protocol.
pub(super) fn options_of(
    protocol: &dyn DynProtocol,
    value: Value<'_>,
    found: &mut Diagnostics,
) -> Option<Options> {
    let further = protocol.format().further_keys();
    let further: Vec<&str> = further.iter().map(String::as_str).collect();
    section(protocol.name(), value, &further, |value| protocol.format().read_options(value), found)
}

/// Checks the key `format`. Returns nothing after an error.
fn check_format(format: &Value<'_>, found: &mut Diagnostics) -> Option<()> {
    let number: u64 = value(format.clone(), found)?;
    if number == FORMAT {
        return Some(());
    }

    let message = format!("this file has format {number}; this splitbrain reads format {FORMAT}");
    let wrong = Draft::at(format.span(), message);
    found.say(match number {
        0 => wrong.fix("1", ""),
        _ => wrong.help("install a newer splitbrain"),
    });
    None
}

/// Reports a number of nodes that differs from that of the terminals, or leaves a service without a node.
fn check_nodes_of_services(nodes: &Nodes, services: &Services, found: &mut Diagnostics) {
    let Nodes { min, max, .. } = *nodes;
    if services.has_terminals && (min, max) != (services.nodes, services.nodes) {
        let wrong = Draft::at(
            nodes.span.clone(),
            "`nodes` differs from the number of commands in `terminals`",
        );
        found.say(wrong.help("remove `nodes`"));
    } else if services.is_application() && (min < services.nodes || min < max) {
        let message = "this number of nodes does not fit the services or their tests";
        let help = format!("remove `nodes`, or write one number of at least {}", services.nodes);
        found.say(Draft::at(nodes.span.clone(), message).help(help));
    }
}

/// Reports a topology that is not built-in, and one beside the key `delay`.
fn check_topology(
    topology: &str,
    at: Range<usize>,
    delay_at: Option<Range<usize>>,
    found: &mut Diagnostics,
) {
    let known: Vec<&str> = TOPOLOGIES.iter().map(|topology| topology.name).collect();
    if !known.contains(&topology) {
        let message = format!("unknown topology `{}`", clip(topology, 60));
        found.say(Draft::at(at.clone(), message).help(suggestion(topology, &known)));
    }
    if delay_at.is_some() {
        let wrong = Draft::at(at, "`topology` and `delay` both set how long messages take");
        found.say(wrong.also(delay_at, "the other").help("remove one of them"));
    }
}

/// Collects the names that faults can use.
pub(super) fn scope<'t>(
    text: &'t str,
    protocols: &'t [&'t dyn DynProtocol],
    services: &'t Services,
    nodes: Option<&Nodes>,
    clients: &Clients,
    network: &NetworkSettings,
) -> NameScope<'t> {
    let (roles, foreign) = check::roles(protocols);
    let kinds =
        protocols.iter().flat_map(|protocol| protocol.info().kinds).map(ToString::to_string);
    let lies =
        protocols.iter().flat_map(|protocol| protocol.info().lies).map(|(lie, _)| lie.to_string());

    NameScope {
        kinds: kinds.collect(),
        entries: protocols,
        lies: lies.collect(),
        text,

        // Faults may name only the nodes that every seed has.
        nodes: nodes.map(|nodes| nodes.min),
        nodes_at: nodes.map(|nodes| nodes.span.clone()),
        clients: clients.count,
        topology: Sites::of(network),
        built_in: network.topology.as_deref().and_then(Topology::named),
        roles,
        foreign,
        protocols: check::listed(protocols),

        // The faults fill these in while they are read.
        waits: false,
        named: BTreeMap::new(),
        givers: BTreeMap::new(),
        names: Default::default(),

        services,
        hosted: Vec::new(),
    }
}
