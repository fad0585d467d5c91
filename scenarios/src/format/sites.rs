//! The keys `sites` and `round-trips` of `[network]`.

use super::file::Nodes;
use super::matrix::{self, Matrix};
use super::problem::{Diagnostics, Draft, clip};
use super::target::numbered;
use super::value::{Value, read as value};
use crate::near::did_you_mean;
use harness::Services;
use sim_core::settings::NetworkSettings;
use sim_core::sites::Sites;
use sim_core::{NodeId, Span, SpanRange};
use std::collections::BTreeMap;
use std::ops::Range;
use toml::de::{DeTable, DeValue};

const MAX_SITES: usize = 32;
const LONGEST: Span = Span::secs(60);
/// The default round trip inside a site.
const WITHIN: Span = Span::micros(500);
/// Faults use these words.
const RESERVED: &str = "random rest all clients majority minority doer";

/// The keys as they are written. They are read when the nodes and clients are known.
pub(super) struct Written<'t> {
    sites: Option<Value<'t>>,
    trips: Option<Value<'t>>,
    matrices: Option<Value<'t>>,
    delay_at: Option<Range<usize>>,
}

/// What can be placed, and the roles that faults know.
pub(super) struct Cluster<'a> {
    pub nodes: &'a Nodes,
    pub clients: u32,
    pub services: &'a Services,
    pub roles: Vec<&'a str>,
}

/// The known round trips, by the places of two sites.
type Trips = BTreeMap<(usize, usize), SpanRange>;
/// A site, its place in the file, and its members.
type Site<'a, 't> = (&'a str, Range<usize>, Option<&'a Value<'t>>);

/// `text` has what is wrong, and after a semicolon what to write.
pub(super) fn wrong(at: Range<usize>, text: &str) -> Draft {
    let (what, help) = sim_core::stored_text::error_and_help(text).unwrap_or((text, ""));
    Draft::at(at, what).help(help)
}

impl<'t> Written<'t> {
    pub(crate) fn take(file: &mut DeTable<'t>) -> Written<'t> {
        let mut taken = Written {
            matrices: file.remove(matrix::SECTION),
            sites: None,
            trips: None,
            delay_at: None,
        };
        if let Some(DeValue::Table(network)) = file.get_mut("network").map(|value| value.get_mut())
        {
            taken.sites = network.remove("sites");
            taken.trips = network.remove("round-trips");
            taken.delay_at = network.get("delay").map(|delay| delay.span());
        }
        taken
    }

    /// Stores the sites in the network. After an error, it still has their names, so that faults can use them.
    /// Returns what it has assumed about a table of round trips.
    pub(crate) fn read(
        &self,
        network: &mut NetworkSettings,
        cluster: &Cluster<'_>,
        found: &mut Diagnostics,
    ) -> Vec<String> {
        let mut assumptions = Vec::new();
        if let Some(first_key) = self.sites.as_ref().or(self.trips.as_ref()) {
            let result = self.store(first_key.span(), network, cluster, &mut assumptions, found);
            if let Err(error) = result {
                found.say(error);
            }
        }
        assumptions
    }

    /// Places the nodes and clients, gives each pair of sites its delay, and stores as much of that as is valid.
    fn store(
        &self,
        at: Range<usize>,
        network: &mut NetworkSettings,
        cluster: &Cluster<'_>,
        assumptions: &mut Vec<String>,
        found: &mut Diagnostics,
    ) -> Result<(), Draft> {
        let listed = self.listed(at.clone(), cluster)?;
        let names = listed.iter().map(|(name, ..)| name.to_lowercase()).collect();
        let mut sites = Sites { names, ..Sites::default() };

        let trips_at = self.trips.as_ref().map_or(at, |trips| trips.span());
        let result = place(&mut sites, &listed, cluster)
            .and_then(|()| self.trips(&listed, Sites::of(network), assumptions, found))
            .and_then(|trips| add_delays(&mut sites, &trips).map_err(|why| wrong(trips_at, &why)));
        network.topology = None;
        network.sites = Some(sites);
        result
    }

    /// Reads the sites that the file lists, as a table with their members or as names alone, and checks their names.
    fn listed(&self, at: Range<usize>, cluster: &Cluster<'_>) -> Result<Vec<Site<'_, 't>>, Draft> {
        let all: Vec<Site<'_, 't>> = match self.sites.as_ref().map(|sites| sites.get_ref()) {
            Some(DeValue::Table(all)) => all
                .iter()
                .map(|(name, members)| (&**name.get_ref(), name.span(), Some(members)))
                .collect(),
            Some(DeValue::Array(all)) => all
                .iter()
                .map(|name| (name.get_ref().as_str().unwrap_or(""), name.span(), None))
                .collect(),
            _ => Vec::new(),
        };
        if !(1..=MAX_SITES).contains(&all.len()) {
            let why = format!(
                "the network needs 1 to {MAX_SITES} sites; write sites = {{ west = \"n1 n2\", east = \"n3\" }}"
            );
            return Err(wrong(at, &why));
        }

        for (index, site) in all.iter().enumerate() {
            check_name(site, &all[..index], cluster)?;
        }
        Ok(all)
    }

    /// Reads the round trips between the sites. They come from a built-in topology, from a table in the file, or from a
    /// matrix.
    fn trips(
        &self,
        sites: &[Site<'_, '_>],
        built_in: Option<Sites>,
        assumptions: &mut Vec<String>,
        found: &mut Diagnostics,
    ) -> Result<Trips, Draft> {
        if let Some(at) = self.delay_at.clone() {
            return Err(wrong(
                at,
                "`sites` and `delay` both set how long messages take; remove `delay`",
            ));
        }

        // Start with the round trips of the topology, if the file names one.
        let mut known = KnownTrips { sites, trips: Trips::new(), names: Vec::new() };
        if let Some(built_in) = built_in {
            known.add_topology(built_in);
        }

        // Add those that the file gives itself, which it may do only without a topology.
        if let Some(written) = &self.trips {
            let at = written.span();
            if !known.names.is_empty() {
                let why = "`topology` has round trips of its own; remove one of the two keys";
                return Err(wrong(at, why));
            }
            match written.get_ref() {
                DeValue::String(path) if matrix::is_path(path) => {
                    return self.of_matrix(path, at, sites, assumptions);
                }
                DeValue::Table(rows) => known.add_table(rows, found)?,
                _ => return Err(wrong(at, NO_TABLE)),
            }
        }
        known.finish()
    }

    /// Reads the round trips between the sites from a matrix, whose text `matrix::include` has put into the file.
    fn of_matrix(
        &self,
        path: &str,
        at: Range<usize>,
        sites: &[Site<'_, '_>],
        assumptions: &mut Vec<String>,
    ) -> Result<Trips, Draft> {
        let failed = |why: String| wrong(at.clone(), &format!("{}: {why}", clip(path, 60)));
        let Some(text) = self.matrix_text(path) else {
            let why = "only the command line reads files; write west.east = \"65ms\" \
                       in [network.round-trips]";
            return Err(failed(why.into()));
        };

        // Find the row and the column of each site.
        let matrix = Matrix::read(text).map_err(failed)?;
        let mut labelled = Vec::new();
        for site @ (name, ..) in sites {
            match matrix.labels(name).map_err(failed)? {
                [None, None] => return Err(unknown(site, matrix.names())),
                labels => labelled.push((*name, labels)),
            }
        }

        let reading = matrix.between(&labelled).map_err(failed)?;
        for assumption in reading.assumptions {
            assumptions.push(format!("{}: {assumption}", clip(path, 60)));
        }
        Ok(reading.trips.into_iter().map(|(pair, trip)| (pair, SpanRange::exactly(trip))).collect())
    }

    /// Returns the text that the file holds for the matrix with this path.
    fn matrix_text(&self, path: &str) -> Option<&str> {
        let entry = self.matrices.as_ref()?.get_ref().get(path)?;
        entry.get_ref().get("text")?.get_ref().as_str()
    }
}

fn unknown((name, at, _): &Site<'_, '_>, known: std::collections::BTreeSet<String>) -> Draft {
    let help = did_you_mean(name, known.iter().map(String::as_str));
    let help = help.unwrap_or_else(|| {
        format!(
            "add its round trips, or choose from {}",
            clip(&Vec::from_iter(known).join(", "), 300)
        )
    });
    Draft::at(at.clone(), format!("there are no round trips for the site `{name}`")).help(help)
}

/// The nodes or the client with this name.
fn members(word: &str, services: &Services) -> Vec<NodeId> {
    let group = services.groups.iter().find(|group| group.0 == word).map(|group| group.1.clone());
    let labelled = services.labels.iter().find(|label| label.1 == word).map(|label| label.0);
    let number = |letter| {
        numbered(&word.to_lowercase(), letter).flatten().filter(|number| *number < 1 << 24)
    };
    let client = number('c').and_then(|number| number.checked_sub(1)).map(NodeId::client);
    group.unwrap_or_else(|| {
        Vec::from_iter(labelled.or(number('n').and_then(NodeId::numbered)).or(client))
    })
}

/// The site of each node and of each client that the file places, by its index.
#[derive(Default)]
struct Placement {
    nodes: BTreeMap<usize, usize>,
    clients: BTreeMap<usize, usize>,
}

/// Stores the site of each node and client. If the file places any node, it must place all.
fn place(sites: &mut Sites, listed: &[Site<'_, '_>], cluster: &Cluster<'_>) -> Result<(), Draft> {
    let Placement { nodes, clients } = placement(listed, cluster)?;
    let missing = |member: NodeId, key: &str| {
        let why = format!("{member} is at no site; add it to one, or lower `{key}`");
        wrong(listed[0].1.clone(), &why)
    };

    if !nodes.is_empty() {
        for node in (0..cluster.nodes.max).map(NodeId) {
            sites.nodes.push(*nodes.get(&node.index()).ok_or_else(|| missing(node, "nodes"))?);
        }
    }

    // Further clients are often idle, and take the sites in turn.
    for client in (0..clients.len() as u32).map(NodeId::client) {
        let site = clients.get(&client.index()).ok_or_else(|| missing(client, "clients.count"))?;
        sites.clients.push(*site);
    }
    Ok(())
}

/// Checks the name of a site. Faults can use it, so it must be one word that means nothing else.
fn check_name(
    (name, at, _): &Site<'_, '_>,
    earlier: &[Site<'_, '_>],
    cluster: &Cluster<'_>,
) -> Result<(), Draft> {
    let word = &*name.to_lowercase();
    let mut reserved = RESERVED.split(' ').chain(cluster.roles.iter().copied());
    let is_taken = reserved.any(|reserved| reserved == word)
        || !members(word, cluster.services).is_empty()
        || earlier.iter().any(|(other, ..)| matrix::plain(other) == matrix::plain(word));
    if is_taken {
        let why =
            format!("`{name}` already names nodes or a site; choose another name for this site");
        return Err(wrong(at.clone(), &why));
    }

    let is_allowed = |letter: char| letter.is_alphanumeric() || "-_".contains(letter);
    if !(1..=40).contains(&word.len()) || !word.chars().all(is_allowed) {
        let why = "this cannot be the name of a site; use 1 to 40 letters, digits, `-` and `_`, as in east-us";
        return Err(wrong(at.clone(), why));
    }
    Ok(())
}

const NO_TABLE: &str =
    "this is not a table of round trips; write west.east = \"65ms\", or the path of a .csv file";

/// Collects the round trips between the listed sites.
struct KnownTrips<'s> {
    sites: &'s [Site<'s, 's>],
    trips: Trips,
    /// The names of all sites with a round trip, listed or not.
    names: Vec<String>,
}

impl KnownTrips<'_> {
    /// Adds a round trip, unless the scenario does not list one of its sites.
    fn add(&mut self, from: &str, to: &str, trip: SpanRange) {
        let place_of = |name: &str| {
            self.sites.iter().position(|(site, ..)| matrix::plain(site) == matrix::plain(name))
        };
        if let (Some(from), Some(to)) = (place_of(from), place_of(to)) {
            self.trips.insert((from, to), trip);
        }
    }

    /// Adds the round trips of a topology, which has one-way delays, row by row.
    fn add_topology(&mut self, built_in: Sites) {
        let count = built_in.names.len();
        for (at, SpanRange { from, to }) in built_in.delays.iter().enumerate() {
            let trip = SpanRange { from: *from * 2, to: *to * 2 };
            self.add(&built_in.names[at / count], &built_in.names[at % count], trip);
        }
        self.names = built_in.names;
    }

    /// Adds the round trips of a table with entries such as `west.east = "65ms"`.
    fn add_table(&mut self, rows: &DeTable<'_>, found: &mut Diagnostics) -> Result<(), Draft> {
        for (from, row) in rows {
            let targets = row.get_ref().as_table().ok_or_else(|| wrong(row.span(), NO_TABLE))?;
            for (to, trip) in targets {
                // As in a matrix, a plain number means milliseconds.
                let trip = match trip.get_ref() {
                    DeValue::Integer(_) | DeValue::Float(_) => {
                        let millis: f64 = value(trip.clone(), found).unwrap_or_default();
                        let why = "a round trip must be 0 to 60000 milliseconds; write, for example, 60 or \"60ms\"";
                        if !(0.0..=6e4).contains(&millis) {
                            return Err(wrong(trip.span(), why));
                        }
                        SpanRange::exactly(sim_core::Span((millis * 1e6).round() as u64))
                    }
                    _ => value(trip.clone(), found).unwrap_or_default(),
                };
                self.add(from.get_ref(), to.get_ref(), trip);
                self.names.extend([from, to].map(|name| matrix::plain(name.get_ref())));
            }
        }
        Ok(())
    }

    /// Returns the round trips. If there are any at all, each listed site must have some.
    fn finish(self) -> Result<Trips, Draft> {
        let missing =
            self.sites.iter().find(|(name, ..)| !self.names.contains(&matrix::plain(name)));
        match missing {
            Some(site) if !self.names.is_empty() => {
                Err(unknown(site, self.names.into_iter().collect()))
            }
            _ => Ok(self.trips),
        }
    }
}

/// Reads the members of all sites.
fn placement(listed: &[Site<'_, '_>], cluster: &Cluster<'_>) -> Result<Placement, Draft> {
    let mut placement = Placement::default();
    for (site, (_, _, written)) in listed.iter().enumerate() {
        // The members are one text, or a list of texts.
        let Some(written) = *written else { continue };
        let items = written.get_ref().as_array().map_or(vec![written], |all| all.iter().collect());
        for item in items {
            place_members(item, site, listed, cluster, &mut placement)?;
        }
    }
    Ok(placement)
}

/// Puts the nodes and clients that one text names at a site. Each of them can be at only one site.
fn place_members(
    item: &Value<'_>,
    site: usize,
    listed: &[Site<'_, '_>],
    cluster: &Cluster<'_>,
    placement: &mut Placement,
) -> Result<(), Draft> {
    let Some(text) = item.get_ref().as_str() else {
        return Err(wrong(
            item.span(),
            "a site needs the names of its nodes and clients; write \"n1 n2 c1\"",
        ));
    };

    for word in text.split([' ', ',']).filter(|word| !word.is_empty()) {
        for member in existing_members(word, item.span(), cluster)? {
            let placed =
                if member.is_client() { &mut placement.clients } else { &mut placement.nodes };
            let earlier_site = placed.insert(member.index(), site).unwrap_or(site);
            if earlier_site != site {
                let (earlier, ..) = listed[earlier_site];
                let (name, ..) = listed[site];
                let why =
                    format!("{member} is at the sites `{earlier}` and `{name}`; name it only once");
                return Err(wrong(item.span(), &why));
            }
        }
    }
    Ok(())
}

/// The nodes or the client with this name. The scenario must have all of them.
fn existing_members(
    word: &str,
    at: Range<usize>,
    cluster: &Cluster<'_>,
) -> Result<Vec<NodeId>, Draft> {
    let nodes = cluster.nodes.max;
    let clients = cluster.clients;
    let exists = |member: &NodeId| {
        (member.index() as u32) < if member.is_client() { clients } else { nodes }
    };

    let all = members(word, cluster.services);
    if all.is_empty() || !all.iter().all(exists) {
        let why = format!(
            "there is no node or client `{}`; the scenario has nodes = {nodes} and clients.count = {clients}",
            clip(word, 60)
        );
        return Err(wrong(at, &why));
    }
    Ok(all)
}

/// Each direction takes half of its own round trip, or else of that of the other direction.
fn add_delays(sites: &mut Sites, trips: &Trips) -> Result<(), String> {
    for (from, one) in sites.names.iter().enumerate() {
        for (to, other) in sites.names.iter().enumerate() {
            let trip = trips.get(&(from, to)).or(trips.get(&(to, from))).copied();
            let trip = trip.or((from == to).then_some(SpanRange::exactly(WITHIN))).ok_or_else(|| {
                format!("the round trip between `{one}` and `{other}` is missing; add it to `round-trips`, \
                    such as {one}.{other} = \"40ms\"")
            })?;
            if trip.to > LONGEST {
                return Err(format!(
                    "the round trip between `{one}` and `{other}` is too long; write at most {LONGEST}"
                ));
            }
            sites.delays.push(SpanRange { from: Span(trip.from.0 / 2), to: Span(trip.to.0 / 2) });
        }
    }
    Ok(())
}
