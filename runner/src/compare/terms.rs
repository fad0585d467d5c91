//! The terms on which a contender runs: the settings and the clients that can decide a comparison.

use crate::run::Runner;
use checkers::model::bank::BankLoad;
use checkers::model::decisions::DecisionLoad;
use checkers::model::kv::Kv;
use serde_json::Value;
use sim_core::compared::service::Service;
use sim_core::compared::situation::Work;
use sim_core::compared::{IN_FLIGHT, PER_MESSAGE};
use sim_core::outage::{Cause, Outage};
use sim_core::requests::Route;
use sim_core::summary::Summary;
use std::any::TypeId;
use std::collections::BTreeMap;

/// Besides times, these options change the speed of the protocols that have them.
const OPTIONS: [&str; 3] = ["batch", "in-flight", "reads"];

/// Each setting with its key. `times` are the options that are times.
pub(super) fn settings(runner: &Runner<'_>, times: &[(String, String)]) -> Vec<(String, String)> {
    let protocol = runner.protocol();
    let mut all = times.to_vec();
    all.retain(|(key, _)| key != "like");

    // A product has defaults of its own.
    let mut options = protocol.format().write_options(runner.options());
    if runner.options().product.is_none() {
        options = protocol.format().defaults().into_iter().chain(options).collect();
    }
    for key in OPTIONS {
        if let Some(value) = options.get(key) {
            all.push((key.to_owned(), in_words(value)));
        }
    }

    // The other options have the protocol in their keys, because only its own variants can be compared by them.
    for (key, value) in &options {
        if !value.is_array() && all.iter().all(|(known, _)| known != key) {
            all.push((format!("{}.{key}", protocol.name()), in_words(value)));
        }
    }

    let clients = &runner.scenario.clients;
    if clients.count > 0 {
        // The options of two protocols can have the same name and different meanings, so compare their effects.
        if let Some(pipeline) = protocol.contract(runner.options()).pipeline {
            all.push((PER_MESSAGE.to_owned(), pipeline.per_message.to_string()));
            all.push((IN_FLIGHT.to_owned(), pipeline.in_flight.to_string()));
        }

        let patience = crate::benchmark::Habits::of(protocol, clients).patience;
        all.push(("clients.patience".to_owned(), patience.to_string()));
    }
    all
}

/// The value of an option. A table becomes its innermost values with their keys: `far heartbeat 1s`.
fn in_words(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Null => "none".to_owned(),
        Value::Object(table) if table.is_empty() => "none".to_owned(),
        Value::Object(table) => {
            let set = table.iter().filter(|(_, value)| !value.is_null());
            Vec::from_iter(set.map(|(key, value)| format!("{key} {}", in_words(value)))).join(", ")
        }
        other => other.to_string(),
    }
}

/// What the clients ask for. Stores and locks have one service with several sets of operations.
pub(super) fn work(runner: &Runner<'_>, summary: &Summary) -> Work {
    let protocol = runner.protocol();
    let service = Service::of(summary);
    let decisions =
        runner.subject.load.as_ref().and_then(|load| load.options.downcast::<DecisionLoad>());
    let requests = match (protocol.contract(runner.options()).work, service) {
        (Some(steps), _) => format!("its steps ({steps})"),
        _ if decisions.is_some_and(|load| load.rivals != 1) => {
            "requests about values that may be chosen already".into()
        }
        (_, Service::Store | Service::Lock) => format!("the requests of {}", service.words()),
        _ if summary.max_clients() == 0 => "no requests".into(),
        _ => format!("the workload `{}`", summary.load),
    };

    let total = |name| summary.measure(name).map_or(0, |measure| measure.total);
    let reads =
        (total("reads") * 100).checked_div(total("ok")).filter(|_| service == Service::Store);
    let has_own_clients = protocol.info().adapter.has_blocking_clients();
    let pace = if has_own_clients || summary.max_clients() == 0 {
        String::new()
    } else {
        super::setup::pace(summary, runner, "")
    };
    Work { requests, reads, pace }
}

/// Which node the clients ask first, for writes and for reads. Empty if they do not say.
pub(crate) fn routes(routes: [Option<Route>; 2], summary: &Summary) -> String {
    let has = |name| summary.measure(name).is_some_and(|measure| measure.max > 0);
    let words = |route| match route {
        Route::Leader if has("transactions") => "the node that starts transactions",
        Route::Leader if has("elections") => "the leader",
        Route::Leader => "the node that responded last",
        Route::Random => "a random node",
        Route::Nearest => "the nearest node",
        Route::All => "all nodes",
        _ => "fixed nodes",
    };

    match routes.map(|route| route.map(words)) {
        [Some(writes), Some(reads)] if writes != reads => {
            format!("{reads} for reads, {writes} for writes")
        }
        [writes, reads] => writes.or(reads).unwrap_or_default().to_owned(),
    }
}

/// Returns warnings about figures that show the set-up rather than the protocol.
pub(super) fn caveats(
    runner: &Runner<'_>,
    summary: &Summary,
    routes: [Option<Route>; 2],
    outages: &BTreeMap<u64, Vec<Outage>>,
) -> Vec<String> {
    let mut all = Vec::new();

    // Warn if most runs wait about one timeout of the clients, because the outage then measures that timeout.
    let timeout = runner.scenario.clients.timeout;
    let timed_out = outages.values().flatten().filter(|outage| is_timeout(outage, timeout)).count();
    let shows_outages = Service::of(summary) != Service::Election;
    if shows_outages && 2 * timed_out > outages.len() {
        all.push(format!(
            "the measured outage is as long as `clients.timeout` ({timeout}), so it shows the \
             clients' wait; lower the timeout to measure the cluster's recovery"
        ));
    }

    // Warn about random routes across sites, because the route then decides the latency of reads.
    let is_store = runner.protocol().info().service == Some(TypeId::of::<Kv>());
    let [_, read_route] = routes;
    if is_store && read_route == Some(Route::Random) && runner.scenario.network.has_sites() {
        all.push(
            "reads go to random sites, so their latency mostly shows the distance; set \
             `clients.reads = \"nearest\"`"
                .to_owned(),
        );
    }

    // Warn about a load with lists if the protocol does not support them.
    let protocol = runner.protocol();
    let bank = runner.subject.load.as_ref().and_then(|load| load.options.downcast::<BankLoad>());
    let has_lists = protocol
        .contract(runner.options())
        .promises()
        .iter()
        .any(|promise| promise.property == "serializable");
    if protocol.info().is_built_in && !has_lists && bank.is_some_and(|load| load.lists > 0) {
        all.push(
            "it does not support transactions on lists, so these abort; set `clients.load = \
             \"bank\"`"
                .to_owned(),
        );
    }

    // Warn if the cluster of a Byzantine protocol is too small to tolerate a fault.
    let needed = protocol.info().tolerating(1);
    if protocol.contract(runner.options()).max_byzantine(needed) > 0
        && summary.nodes.iter().any(|nodes| *nodes < needed)
    {
        all.push(format!("it needs {needed} nodes to tolerate one Byzantine node"));
    }
    all
}

/// Whether an outage is a wait for a dead node that lasts 80 to 125 % of the clients' timeout.
fn is_timeout(outage: &Outage, timeout: sim_core::Span) -> bool {
    let is_as_long = outage.length * 5 >= timeout * 4 && outage.length * 4 <= timeout * 5;
    outage.measure == "unavailable" && outage.cause == Cause::DeadNode && is_as_long
}
