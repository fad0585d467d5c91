//! `[clients]`: the keys that all loads share, and the options of the load.

use super::limits::{self, grouped};
use super::problem::{Diagnostics, Draft, clip};
use super::scenario::Clients;
use super::value::{TOP, Value, nothing, parse, section, suggestion, unknown};
use common::{Entry, Options};
use schemars::JsonSchema;
use serde::Deserialize;
use sim_core::{ScriptedOperation, Span, SpanRange};
use std::collections::BTreeSet;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// `[clients]` without the options of the load.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub(super) struct Section {
    /// The number of clients: c1, c2, and so on. Default: `4`, or 0 if the protocol serves no clients.
    #[schemars(with = "Option<u32>", range(max = 10_000))]
    count: Option<Spanned<u32>>,
    /// What clients ask for; `splitbrain list workloads` shows all loads. Write the options of the load here too.
    /// Default: the first load of the protocol.
    #[schemars(with = "Option<String>")]
    load: Option<Spanned<String>>,
    /// The pause between an answer and the next request. Default: `"5ms..15ms"`.
    think: Option<SpanRange>,
    /// How long a client waits for an answer before it asks another node. Default: `"500ms"`.
    #[schemars(with = "Option<Span>")]
    timeout: Option<Spanned<Span>>,
    /// When a client gives up an operation, whose outcome is then unknown. Operations that start after all faults have
    /// healed are never given up. Default: `"5s"`.
    #[schemars(with = "Option<Span>")]
    patience: Option<Spanned<Span>>,
    /// Requests per second from each client, whether answers arrive or not; replaces `think`.
    #[schemars(with = "Option<u32>", range(min = 1))]
    rate: Option<Spanned<u32>>,
    /// Time between the starts of a client's requests, whether answers arrive or not; replaces `think`.
    #[schemars(with = "Option<Span>")]
    interval: Option<Spanned<Span>>,
    /// The most operations that each client starts. Default: no limit.
    operations: Option<u32>,
    /// If true, clients without exact requests in `operations` send random ones. If false, they send none.
    others_random: bool,
    /// How many of the clients, the last ones, are guests: they send only exact requests, and the run is as without
    /// them until they do. At most `count`. Default: `0`.
    #[schemars(with = "Option<u32>")]
    guests: Option<Spanned<u32>>,
}

pub(super) const OWN: [&str; 10] = [
    "count",
    "load",
    "think",
    "timeout",
    "patience",
    "rate",
    "interval",
    "operations",
    "others-random",
    "guests",
];

/// Reads `[clients]`, with the options of the load for each protocol. Without the section, there are clients only
/// `by_default`.
pub(super) fn read(
    written: Option<Value<'_>>,
    protocols: &[&dyn Entry],
    by_default: bool,
    found: &mut Diagnostics,
) -> (Clients, Vec<Option<Options>>) {
    // `new --terminals` writes the pace before the scenario has a client.
    let table = written.as_ref().and_then(|value| value.get_ref().as_table());
    let is_only_pace = table.is_some_and(|keys| keys.len() == 1 && keys.contains_key("interval"));
    let are_wanted = by_default || written.is_some() && !is_only_pace;

    // The keys that all loads share are read here. The others are options of the load.
    let value = written.unwrap_or_else(nothing);
    let place = value.span();
    let (own, rest) = split_keys(value.into_inner());
    let own = section("clients", Spanned::new(place.clone(), own), &[], parse::<Section>, found);
    let own = own.unwrap_or_default();

    // There are four clients by default, if every protocol serves clients.
    let serves = are_wanted && protocols.iter().all(|entry| !entry.loads().is_empty());
    let count = own.count.as_ref().map_or(if serves { 4 } else { 0 }, |count| *count.get_ref());
    if let Some(at) = own.count.as_ref().filter(|_| count > limits::CLIENTS) {
        let most = grouped(u64::from(limits::CLIENTS));
        let wrong = Draft::at(at.span(), "these are too many clients");
        found.say(wrong.help(format!("the maximum is {most}")));
    }

    // Each protocol reads the options of the load for itself.
    let load = if count > 0 { load(&own, protocols, found) } else { None };
    let loads = match &load {
        Some(load) => load_options(load.as_deref(), rest, &place, protocols, found),
        None => {
            // Without a valid load its options are unknown, so only keys of the top level are reported.
            for key in rest.keys().filter(|key| TOP.contains(&key.get_ref().as_ref())) {
                found.say(unknown(key.span(), "key", key.get_ref(), OWN));
            }
            protocols.iter().map(|_| None).collect()
        }
    };

    (own.settings(count, load.flatten(), found), loads)
}

/// Divides the section into the keys that all loads share and the options of the load. A value that is no table stays
/// as it is, so that reading it reports the error.
fn split_keys(section: DeValue<'_>) -> (DeValue<'_>, DeTable<'_>) {
    let mut rest = DeTable::new();
    let DeValue::Table(table) = section else { return (section, rest) };

    let mut shared = DeTable::new();
    for (key, value) in table {
        if OWN.contains(&key.get_ref().as_ref()) {
            shared.insert(key, value);
        } else {
            rest.insert(key, value);
        }
    }
    (DeValue::Table(shared), rest)
}

/// The name of the load, if every protocol has it. If the file names no load and the default loads of the protocols
/// differ, each protocol uses its own, and there is no name.
fn load(
    own: &Section,
    protocols: &[&dyn Entry],
    found: &mut Diagnostics,
) -> Option<Option<String>> {
    // Report the first protocol that serves no clients, or lacks the named load.
    for entry in protocols {
        let known = entry.loads();
        let (message, at, help) = match (&own.load, &own.count) {
            (_, count) if known.is_empty() => {
                let at = own.load.as_ref().map(Spanned::span).or(count.as_ref().map(Spanned::span));
                let message = format!("{} serves no clients", entry.name());
                (message, at?, "remove [clients]".to_string())
            }
            (Some(load), _) if !known.contains(&load.get_ref().as_str()) => {
                let message =
                    format!("{} has no load `{}`", entry.name(), clip(load.get_ref(), 60));
                (message, load.span(), suggestion(load.get_ref(), &known))
            }
            _ => continue,
        };
        found.say(Draft::at(at, message).help(help));
        return None;
    }

    // Without a name in the file, use the default load of the first protocol, if all others have it too.
    match &own.load {
        Some(load) => Some(Some(load.get_ref().clone())),
        None => {
            let first = protocols.first()?.loads().first()?.to_string();
            let all = protocols.iter().all(|entry| entry.loads().contains(&first.as_str()));
            Some(all.then_some(first))
        }
    }
}

/// The options of the load for each protocol. After the first error, the others get none.
fn load_options(
    load: Option<&str>,
    rest: DeTable<'_>,
    place: &Range<usize>,
    protocols: &[&dyn Entry],
    found: &mut Diagnostics,
) -> Vec<Option<Options>> {
    let rest = Spanned::new(place.clone(), DeValue::Table(rest));
    let mut loads = Vec::new();
    let mut failed = false;

    for entry in protocols {
        // Without a common load, each protocol uses its own default.
        let load = load.or(entry.loads().first().copied()).unwrap_or_default();
        if !entry.loads().contains(&load) {
            let known = entry.loads().join(", ");
            let message = format!("{} has no load `{load}`", entry.name());
            found.say(Draft::at(place.clone(), message).help(format!("choose from {known}")));
            failed = true;
        }

        // Errors in the options are reported for one protocol only.
        let read = |value: Value<'_>| entry.read_load(load, value);
        let [_, added] = entry.added_keys();
        let beside: Vec<&str> = added.iter().map(String::as_str).chain(OWN).collect();
        let options =
            if failed { None } else { section("clients", rest.clone(), &beside, read, found) };
        failed |= options.is_none();
        loads.push(options);
    }
    loads
}

impl Clients {
    /// The clients that draw their operations, in a scenario with these written ones.
    pub(crate) fn random(&self, listed: Option<&[ScriptedOperation]>) -> impl Iterator<Item = u32> {
        let are_random = self.others_random || listed.is_none();
        let with_own: BTreeSet<u32> =
            listed.unwrap_or_default().iter().map(|operation| operation.client).collect();
        let others = 0..self.count.min(limits::CLIENTS).saturating_sub(self.guests);
        others.filter(move |client| are_random && !with_own.contains(client))
    }
}

impl Section {
    /// The settings of the clients, with defaults for the missing keys. Reports values that cannot work.
    fn settings(self, count: u32, load: Option<String>, found: &mut Diagnostics) -> Clients {
        if let (Some(rate), Some(interval)) = (&self.rate, &self.interval) {
            let wrong =
                Draft::at(rate.span(), "`rate` and `interval` both set how often clients ask");
            found.say(wrong.also(Some(interval.span()), "the other").help("remove one of them"));
        }

        // A time or a rate of zero would give endless requests, or none.
        for (name, span) in
            [("timeout", &self.timeout), ("patience", &self.patience), ("interval", &self.interval)]
        {
            if let Some(zero) = span.as_ref().filter(|span| *span.get_ref() == Span::ZERO) {
                let wrong =
                    format!("with a {name} of zero, clients would send requests without end");
                let wrong = Draft::at(zero.span(), wrong);
                found.say(wrong.help(format!("write {name} = \"1ms\" or more")));
            }
        }

        if let Some(zero) = self.rate.as_ref().filter(|rate| *rate.get_ref() == 0) {
            let wrong =
                Draft::at(zero.span(), "with `rate = 0`, clients would never send a request");
            found.say(wrong.help("write rate = 1 or more, or count = 0 for no clients"));
        }

        if let Some(guests) = self.guests.as_ref().filter(|guests| *guests.get_ref() > count) {
            let wrong =
                format!("{guests} guests are more than all clients", guests = guests.get_ref());
            let wrong = Draft::at(guests.span(), wrong);
            found.say(wrong.help(format!("write a number from 0 to {count}, which is `count`")));
        }

        // A rate is another way to write the interval. It counts requests per second.
        let rated = self
            .rate
            .map(|rate| Span(1_000_000_000 / u64::from(rate.into_inner().clamp(1, 1_000_000_000))));
        Clients {
            count,
            load,
            think: self.think.unwrap_or(Clients::NONE.think),
            interval: self.interval.map(Spanned::into_inner).or(rated),
            timeout: self.timeout.map_or(Clients::NONE.timeout, Spanned::into_inner),
            patience: self.patience.map_or(Clients::NONE.patience, Spanned::into_inner),
            operations: self.operations.unwrap_or(0),
            others_random: self.others_random,
            guests: self.guests.map_or(0, Spanned::into_inner),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::value::explain;
    use super::*;

    #[test]
    fn the_shared_keys_of_clients_are_those_of_their_section() {
        let error = parse::<Section>(Spanned::new(0..0, {
            let mut table = DeTable::new();
            table.insert(Spanned::new(0..0, "nothing".into()), nothing());
            DeValue::Table(table)
        }));
        let told = explain(&error.unwrap_err(), 0..0, &[]);
        for key in OWN {
            assert!(format!("{told:?}").contains(key), "{key}");
        }
    }
}
