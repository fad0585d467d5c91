//! `[clients]`: the keys that all loads share, and the options of the load.

use super::limits::{self, grouped};
use super::problem::{Diagnostics, Draft, clip};
use super::scenario::Clients;
use super::value::{TOP, Value, nothing, parse, section, suggestion, unknown};
use harness::{DynProtocol, LoadOptions};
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
    /// The number of clients. They are named c1, c2, and so on. Default: `4`, or 0 if the protocol serves no clients.
    #[schemars(with = "Option<u32>", range(max = 10_000))]
    count: Option<Spanned<u32>>,
    /// The workload, which decides what requests the clients send. `splitbrain list workloads` shows all workloads. The
    /// workload's own options also go into this section. Default: the first workload of the protocol.
    #[schemars(with = "Option<String>")]
    load: Option<Spanned<String>>,
    /// The think time: how long a client waits after a response before it sends its next request. Default:
    /// `"5ms..15ms"`.
    think: Option<SpanRange>,
    /// How long a client waits for a response before it retries at another node. Default: `"500ms"`.
    #[schemars(with = "Option<Span>")]
    timeout: Option<Spanned<Span>>,
    /// How long a client keeps retrying an operation before it gives up and records the outcome as unknown. Clients
    /// never give up an operation that starts after all faults have healed. Default: `"5s"`.
    #[schemars(with = "Option<Span>")]
    patience: Option<Spanned<Span>>,
    /// How many requests each client starts per second, without waiting for responses (an open loop). It replaces
    /// `think`.
    #[schemars(with = "Option<u32>", range(min = 1))]
    rate: Option<Spanned<u32>>,
    /// The time from one request of a client to its next, without waiting for responses (an open loop). It replaces
    /// `think`.
    #[schemars(with = "Option<Span>")]
    interval: Option<Spanned<Span>>,
    /// The maximum number of operations that each client starts. Default: no limit.
    operations: Option<u32>,
    /// Whether the clients that have no scripted request in the list `operations` still send random requests. If false,
    /// they stay idle.
    others_random: bool,
    /// How many of the clients, counted from the last, send only scripted requests. Until its first request, such a
    /// client has no effect on the run, so you can add one to a seed without changing what happens before. At most
    /// `count`. Default: `0`.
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
    protocols: &[&dyn DynProtocol],
    by_default: bool,
    found: &mut Diagnostics,
) -> (Clients, Vec<Option<LoadOptions>>) {
    // A section with only `interval` asks for no clients: `new --terminals` writes it before the scenario has any.
    let table = written.as_ref().and_then(|value| value.get_ref().as_table());
    let is_only_pace = table.is_some_and(|keys| keys.len() == 1 && keys.contains_key("interval"));
    let asks_for_clients = written.is_some() && !is_only_pace;

    // Read the keys that all loads share. The others are options of the load.
    let value = written.unwrap_or_else(nothing);
    let span = value.span();
    let (shared_keys, load_keys) = split_keys(value.into_inner());
    let shared_keys = Spanned::new(span.clone(), shared_keys);
    let shared = section("clients", shared_keys, &[], parse::<Section>, found).unwrap_or_default();
    let count = client_count(&shared, by_default || asks_for_clients, protocols, found);

    // Let each protocol read the options of the load for itself.
    let load = if count > 0 { load(&shared, protocols, found) } else { None };
    let Some(load_name) = load else {
        // Without a valid load its options are unknown, so report only keys that belong to the top level.
        for key in load_keys.keys().filter(|key| TOP.contains(&key.get_ref().as_ref())) {
            found.say(unknown(key.span(), "key", key.get_ref(), OWN));
        }
        return (shared.settings(count, None, found), vec![None; protocols.len()]);
    };
    let options = load_options(load_name.as_deref(), load_keys, &span, protocols, found);
    (shared.settings(count, load_name, found), options)
}

/// Returns the number of clients, and reports one that is too large. The default is four, if clients are wanted and
/// every protocol serves them.
fn client_count(
    shared: &Section,
    are_wanted: bool,
    protocols: &[&dyn DynProtocol],
    found: &mut Diagnostics,
) -> u32 {
    let Some(count) = &shared.count else {
        let all_serve = protocols.iter().all(|protocol| !protocol.info().loads.is_empty());
        return if are_wanted && all_serve { 4 } else { 0 };
    };

    if *count.get_ref() > limits::CLIENTS {
        let max = grouped(u64::from(limits::CLIENTS));
        let wrong = Draft::at(count.span(), "the simulator cannot run this many clients");
        found.say(wrong.help(format!("the maximum is {max}")));
    }
    *count.get_ref()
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

/// Returns the name of the load, or `None` after an error. `Some(None)` means that each protocol uses its own default,
/// because the file names no load and the defaults differ.
fn load(
    own: &Section,
    protocols: &[&dyn DynProtocol],
    found: &mut Diagnostics,
) -> Option<Option<String>> {
    // Report the first protocol that serves no clients, or lacks the named load.
    for protocol in protocols {
        let known = &protocol.info().loads;
        if known.is_empty() {
            let load_at = own.load.as_ref().map(Spanned::span);
            let at = load_at.or(own.count.as_ref().map(Spanned::span))?;
            let message = format!("{} serves no clients", protocol.name());
            found.say(Draft::at(at, message).help("remove [clients]"));
            return None;
        }
        if let Some(load) = &own.load
            && !known.contains(&load.get_ref().as_str())
        {
            let message =
                format!("{} has no workload `{}`", protocol.name(), clip(load.get_ref(), 60));
            found.say(Draft::at(load.span(), message).help(suggestion(load.get_ref(), known)));
            return None;
        }
    }
    if let Some(load) = &own.load {
        return Some(Some(load.get_ref().clone()));
    }

    // Without a name in the file, use the default load of the first protocol, if all others have it too. Protocols with
    // one service may also share another one, because each can declare the loads that it serves.
    let first = protocols.first()?;
    let mut candidates = first.info().loads.clone();
    if protocols.iter().any(|protocol| protocol.info().service != first.info().service) {
        candidates.truncate(1);
    }
    let is_shared =
        |load: &&str| protocols.iter().all(|protocol| protocol.info().loads.contains(load));
    Some(candidates.into_iter().find(is_shared).map(str::to_owned))
}

/// Reads the options of the load for each protocol. After the first error, the others get none.
fn load_options(
    load: Option<&str>,
    rest: DeTable<'_>,
    span: &Range<usize>,
    protocols: &[&dyn DynProtocol],
    found: &mut Diagnostics,
) -> Vec<Option<LoadOptions>> {
    let rest = Spanned::new(span.clone(), DeValue::Table(rest));
    let mut loads = Vec::new();
    let mut failed = false;

    for protocol in protocols {
        // Without a common load, each protocol uses its own default.
        let load = load.or(protocol.info().loads.first().copied()).unwrap_or_default();
        if !protocol.info().loads.contains(&load) {
            let known = protocol.info().loads.join(", ");
            let message = format!("{} has no workload `{load}`", protocol.name());
            found.say(Draft::at(span.clone(), message).help(format!("choose from {known}")));
            failed = true;
        }

        // Report errors in the options for one protocol only.
        if failed {
            loads.push(None);
            continue;
        }

        // Read the options. The other keys of `[clients]` serve only as suggestions for a misspelt key.
        let further = protocol.format().further_client_keys();
        let other_keys: Vec<&str> = further.iter().map(String::as_str).chain(OWN).collect();
        let read = |value: Value<'_>| protocol.format().read_load(load, value);
        let options = section("clients", rest.clone(), &other_keys, read, found);
        failed = options.is_none();
        loads.push(options);
    }
    loads
}

impl Clients {
    /// The clients that draw their operations, in a scenario with these written ones.
    pub fn random(&self, listed: Option<&[ScriptedOperation]>) -> impl Iterator<Item = u32> {
        let are_random = self.others_random || listed.is_none();
        let with_own: BTreeSet<u32> =
            listed.unwrap_or_default().iter().map(|operation| operation.client).collect();
        let others = 0..self.count.min(limits::CLIENTS).saturating_sub(self.guests);
        others.filter(move |client| are_random && !with_own.contains(client))
    }
}

impl Section {
    /// Returns the settings of the clients, with defaults for the missing keys. Reports values that cannot work.
    fn settings(self, count: u32, load: Option<String>, found: &mut Diagnostics) -> Clients {
        self.check_pace(found);
        if let Some(guests) = &self.guests
            && *guests.get_ref() > count
        {
            let message = format!(
                "`guests` is {}, which is more than the number of clients",
                guests.get_ref()
            );
            let wrong = Draft::at(guests.span(), message);
            found.say(wrong.help(format!("write a number from 0 to {count}, which is `count`")));
        }

        // A rate is another way to write the interval. It counts requests per second.
        let rate = self.rate.map(|rate| rate.into_inner().clamp(1, 1_000_000_000));
        let interval_of_rate = rate.map(|rate| Span(1_000_000_000 / u64::from(rate)));
        Clients {
            count,
            load,
            think: self.think.unwrap_or(Clients::NONE.think),
            interval: self.interval.map(Spanned::into_inner).or(interval_of_rate),
            timeout: self.timeout.map_or(Clients::NONE.timeout, Spanned::into_inner),
            patience: self.patience.map_or(Clients::NONE.patience, Spanned::into_inner),
            operations: self.operations.unwrap_or(0),
            others_random: self.others_random,
            guests: self.guests.map_or(0, Spanned::into_inner),
        }
    }

    /// Reports a pace that is set twice, and a time or a rate of zero, which would give endless requests or none.
    fn check_pace(&self, found: &mut Diagnostics) {
        if let (Some(rate), Some(interval)) = (&self.rate, &self.interval) {
            let wrong = Draft::at(
                rate.span(),
                "`rate` and `interval` both set how often clients send requests",
            );
            found.say(wrong.also(Some(interval.span()), "the other").help("remove one of them"));
        }

        for (name, span) in
            [("timeout", &self.timeout), ("patience", &self.patience), ("interval", &self.interval)]
        {
            if let Some(zero) = span.as_ref().filter(|span| *span.get_ref() == Span::ZERO) {
                let message =
                    format!("with a {name} of zero, clients would send requests without end");
                let wrong = Draft::at(zero.span(), message);
                found.say(wrong.help(format!("write {name} = \"1ms\" or more")));
            }
        }

        if let Some(zero) = self.rate.as_ref().filter(|rate| *rate.get_ref() == 0) {
            let wrong =
                Draft::at(zero.span(), "with `rate = 0`, clients would never send a request");
            found.say(wrong.help("write rate = 1 or more, or count = 0 for no clients"));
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
