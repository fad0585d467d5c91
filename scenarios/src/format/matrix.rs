//! A table of round trips in a file. Its text becomes a part of the scenario, so a failure needs no other file.

mod names;
mod table;
mod times;

use super::problem::clip;
use sim_core::Span;
use std::collections::{BTreeMap, BTreeSet};
use table::Table;
use toml::de::{DeTable, DeValue};

/// The section that has the text of each file, by its path.
pub(super) const SECTION: &str = "matrices";
/// The largest file, in bytes. It must fit into a scenario.
pub const MAX_BYTES: usize = 768 << 10;
/// If no round trip between two sites is longer, numbers without a unit may be seconds.
const SUSPICIOUS: Span = Span::millis(3);

/// The scenario with each file that it names, as `read` returns it.
pub fn include(
    text: &str,
    read: &dyn Fn(&str) -> Result<Vec<u8>, String>,
) -> Result<String, String> {
    let mut all = text.to_owned();
    let mut paths = BTreeSet::new();
    let Ok(table) = DeTable::parse(text).map(|table| DeValue::Table(table.into_inner())) else {
        return Ok(all);
    };

    find_paths(&table, false, &mut paths);
    for path in paths.iter().filter(|path| {
        table.get(SECTION).and_then(|section| section.get_ref().get(**path)).is_none()
    }) {
        let bytes = read(path)?;
        let content = results::text::decode(&bytes)
            .map_err(|wrong| format!("cannot read {path} for `round-trips`: {wrong}"))?;
        let [path, content] = [path, &*content].map(super::write::quoted);

        all += &format!("\n[{SECTION}.{path}]\ntext = {content}\n");
    }
    Ok(all)
}

/// Whether a value of `round-trips` names a file.
pub(super) fn is_path(text: &str) -> bool {
    [".csv", ".tsv", ".txt", ".md"].iter().any(|ending| text.to_lowercase().ends_with(ending))
}

fn find_paths<'a>(value: &'a DeValue<'_>, is_named: bool, paths: &mut BTreeSet<&'a str>) {
    match value {
        DeValue::String(path) if is_named && is_path(path) => _ = paths.insert(path),
        DeValue::Array(all) => {
            all.iter().for_each(|item| find_paths(item.get_ref(), is_named, paths))
        }
        DeValue::Table(all) => all.iter().for_each(|(key, inner)| {
            find_paths(inner.get_ref(), key.get_ref() == "round-trips", paths)
        }),
        _ => {}
    }
}

/// `East US` as `east-us`.
pub(super) fn plain(name: &str) -> String {
    let name = name.to_lowercase();
    Vec::from_iter(
        name.split(|letter: char| !letter.is_alphanumeric()).filter(|part| !part.is_empty()),
    )
    .join("-")
}

/// The tables of one file. Manuals divide a wide matrix into several.
pub(super) struct Matrix {
    tables: Vec<Table>,
    /// The names from which round trips start, and those to which they go.
    names: [BTreeSet<String>; 2],
}

/// What a file calls a site at the start of a round trip, and at its other end.
pub(super) type Labels<'a> = [Option<&'a str>; 2];

/// The round trips between some sites, by their places.
#[derive(Default)]
pub(super) struct Reading {
    pub trips: BTreeMap<(usize, usize), Span>,
    /// What the user should check.
    pub assumptions: Vec<String>,
}

impl Matrix {
    pub(crate) fn read(text: &str) -> Result<Matrix, String> {
        let tables = table::all_in(text)?;
        let mut names = [BTreeSet::new(), BTreeSet::new()];
        for table in &tables {
            for (all, own) in names.iter_mut().zip(table.names()) {
                all.extend(own.into_iter().map(str::to_owned));
            }
        }
        Ok(Matrix { tables, names })
    }

    /// All names, as a scenario would write them.
    pub(crate) fn names(&self) -> BTreeSet<String> {
        self.names.iter().flatten().map(|name| plain(name)).collect()
    }

    pub(crate) fn labels(&self, site: &str) -> Result<Labels<'_>, String> {
        let [sources, targets] = &self.names;
        Ok([names::find(site, sources)?, names::find(site, targets)?])
    }

    pub(crate) fn between(&self, sites: &[(&str, Labels<'_>)]) -> Result<Reading, String> {
        let mut reading = Reading::default();
        let mut longest_without_unit = Span::ZERO;
        for (from, (_, [source, _])) in sites.iter().enumerate() {
            for (to, (_, [_, target])) in sites.iter().enumerate() {
                let Some((source, target)) = source.zip(*target) else { continue };
                let Some(trip) = self.trip(source, target)? else { continue };
                reading.trips.insert((from, to), trip.length);
                if from != to && !trip.has_unit {
                    longest_without_unit = longest_without_unit.max(trip.length);
                }
            }
        }

        if longest_without_unit > Span::ZERO && longest_without_unit < SUSPICIOUS {
            reading.assumptions.push(format!(
                "its numbers are read as milliseconds, so the sites are at most {longest_without_unit} apart. If \
                 they are seconds, write `RTT (s)` in its first line, and otherwise `RTT (ms)`"
            ));
        }
        reading.assumptions.extend(names::guesses(sites));
        Ok(reading)
    }

    fn trip(&self, source: &str, target: &str) -> Result<Option<times::Trip>, String> {
        let way = format!("from `{}` to `{}`", clip(source, 60), clip(target, 60));
        let mut found: Option<times::Trip> = None;
        for table in &self.tables {
            for (cell, unit) in table.cells(source, target) {
                let trip = times::read(cell, unit, table.thousands);
                let trip = trip.map_err(|why| format!("`{}` {way} {why}", clip(cell, 60)))?;
                if let Some((first, second)) = found.zip(trip)
                    && first.length != second.length
                {
                    return Err(format!(
                        "it has two round trips {way}, {} and {}; keep one, or give each site a name of its own",
                        first.length, second.length
                    ));
                }
                found = found.or(trip);
            }
        }
        Ok(found)
    }
}
