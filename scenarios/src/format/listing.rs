//! Reads only what a list of scenarios shows. Checking a whole scenario takes 50 times as long.

use super::document::parse;
use super::problem::Diagnostics;
use super::variants::Variants;
use harness::Catalogue;
use toml::de::{DeTable, DeValue};

/// What a list says about a scenario.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// Its title.
    pub title: String,
    /// The statement that it tests.
    pub claim: Option<String>,
    /// The protocols of all its variants, each once.
    pub protocols: Vec<&'static str>,
    /// The names of its variants.
    pub variants: Vec<String>,
}

/// The listing of a scenario that is known to be valid. None if the catalogue lacks one of its protocols.
pub fn listing(text: &str, catalogue: &Catalogue) -> Option<Listing> {
    let found = &mut Diagnostics::default();
    let mut table = parse(text, catalogue, found)?;
    let string = |key: &str| Some(table.get(key)?.get_ref().as_str()?.to_owned());
    let mut listing =
        Listing { title: string("title")?, claim: string("claim"), ..Listing::default() };

    // A variant can replace the protocols of the file.
    let names = Vec::from_iter(catalogue.iter().map(|protocol| protocol.name()));
    let variants = Variants::take(&mut table, text, &names, found);
    listing.variants = variants.list().into_iter().map(|variant| variant.name).collect();
    let mut values = variants.protocols();
    if values.is_empty() {
        values.push(None);
    }

    for value in values {
        for name in protocol_names(value.or(protocols_of(&table))?) {
            let name = catalogue.get(name)?.name();
            if !listing.protocols.contains(&name) {
                listing.protocols.push(name);
            }
        }
    }
    found.is_empty().then_some(listing)
}

fn protocols_of<'a, 't>(table: &'a DeTable<'t>) -> Option<&'a DeValue<'t>> {
    Some(table.get("protocol").or(table.get("protocols"))?.get_ref())
}

fn protocol_names<'a>(value: &'a DeValue<'_>) -> Vec<&'a str> {
    match value {
        DeValue::Array(names) => names.iter().filter_map(|name| name.get_ref().as_str()).collect(),
        single => Vec::from_iter(single.as_str()),
    }
}
