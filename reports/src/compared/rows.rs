//! The rows of a table. The service decides which there can be.

use super::series::{Series, main_value};
use crate::text::measure_ranking;
use results::compared::service::Service::{self, Election, Lock, Other, Store, Transactions};
use results::compared::{Compared, Contender, Guarantee, own_measures};
use results::compared::{IN_FLIGHT, PER_MESSAGE};
use results::latency::KINDS;
use results::measure::{OwnMeasure, Stake};

#[derive(Clone, Copy)]
pub(super) enum Source<'a> {
    Verdict,
    Guarantee(&'a Guarantee),
    Crashes,
    FatalSites,
    ByzantineNodes,
    Timeout,
    Nodes,
    /// The median of the runs.
    Measure(&'a str),
    /// A statistic of the values of all runs together.
    Pooled(&'a str),
    /// The median of the runs in the situation that is the group of the row.
    Within(&'a str),
    Capacity,
    Setting(&'a str),
    /// A row of the fault model, by its label.
    Tolerates(&'a str),
}
use Source::{ByzantineNodes, Crashes, FatalSites, Measure, Nodes, Timeout};

pub(super) const GUARANTEES: &str = "Guarantees";
pub(super) const SETTINGS: &str = "Settings";
pub(super) const SPEED: &str = "Speed";
pub(super) const CAPACITY: &str = "capacity per second";
pub(super) const PACE: &str = "clients' pace per second";
pub(super) const COST: &str = "Cost";
pub(super) const OTHERS: &str = "All others";
pub(super) const PROMISES: &str = "promises in this scenario";
pub(super) const BYZANTINE: &str = "Byzantine nodes tolerated";
const ANY: &[Service] = &[Store, Election, Transactions, Lock, Other];
const WITH_LOAD: &[Service] = &[Store, Transactions, Lock, Other];

#[rustfmt::skip]
const FIXED: &[(&str, &str, Source<'_>, &[Service])] = &[
    (GUARANTEES, "crashes tolerated", Crashes, &[Store, Election, Transactions, Lock]),
    (GUARANTEES, "sites whose loss can stop it", FatalSites, &[Store, Election, Transactions, Lock]),
    (GUARANTEES, BYZANTINE, ByzantineNodes, &[Store]),
    ("Availability", "time without a leader", Measure("leaderless"), &[Election]),
    ("Availability", "time with two leaders", Measure("leaders-overlap"), &[Election]),
    ("Availability", "requests that succeed", Measure("success-rate"), WITH_LOAD),
    ("Availability", "aborted by conflict or fault", Measure("abort-rate"), &[Transactions]),
    ("Availability", "refused by the application", Measure("refusal-rate"), &[Transactions]),
    ("Availability", "longest outage", Measure("unavailable.p50"), WITH_LOAD),
    ("Availability", "longest outage of writes", Measure("write-outage.p50"), &[Store]),
    ("Availability", "outage at the worst client", Measure("client-outage.p50"), WITH_LOAD),
    ("Availability", "longest time in doubt", Measure("in-doubt.max"), &[Transactions]),
    ("Availability", "longest wait for a lock", Measure("lock-wait.max"), &[Transactions]),
    ("Availability", "longest lock handover", Measure("takeover-time.max"), &[Lock]),
    ("Availability", "longest failover", Measure("failover.max"), &[Store, Lock]),
    ("Availability", "failure-detection timeout", Timeout, &[Store, Election, Transactions, Lock]),
    (SPEED, "longest re-election", Measure("election-time.max"), &[Election]),
    (SPEED, "read latency", Measure("read-response-time.p50"), &[Store]),
    (SPEED, "write latency", Measure("write-response-time.p50"), &[Store]),
    (SPEED, "latency", Measure("response-time.p50"), &[Transactions, Lock, Other]),
    (SPEED, "p99 latency", Measure("response-time.p99"), WITH_LOAD),
    (SPEED, "operations per second", Measure("goodput"), &[Store, Transactions, Other]),
    (SPEED, CAPACITY, Source::Capacity, WITH_LOAD),
    ("Cost", "nodes", Nodes, ANY),
    ("Cost", "elections", Measure("elections"), &[Store, Election]),
    ("Cost", "messages per election", Measure("messages-per-election"), &[Election]),
    ("Cost", "messages per operation", Measure("messages-per-op"), WITH_LOAD),
    ("Cost", "bytes per operation", Measure("bytes-per-op"), &[Store]),
    ("Cost", "fsyncs per operation", Measure("syncs-per-op"), &[Store, Transactions, Lock]),
    ("Cost", "total messages", Measure("messages"), &[Election]),
];

/// The rows that scripts may read in JSON and CSV, although people get others in their place: the measure that people
/// get, and the label and measure for scripts.
pub(super) const RELEASED: [(&str, &str, &str); 6] = [
    ("read-response-time.p50", "read-latency.p50", "read-latency.p50"),
    ("write-response-time.p50", "write-latency.p50", "write-latency.p50"),
    ("response-time.p50", "latency.p50", "latency.p50"),
    ("response-time.p99", "latency.p99", "latency.p99"),
    ("goodput", "throughput", "throughput"),
    ("abort-rate", "transactions aborted", "aborted"),
];

/// The row of the timeout has no measure, so scripts can find it only by this label. JSON and CSV keep a row with it.
pub(super) const RELEASED_TIMEOUT: &str = "timeout for a silent node";

/// The costs of written operations replace the rates.
const SMALL: [&str; 3] = ["request-messages", "request-syncs", "request-delays"];

/// The costs of one request or election, with the labels under which people find them among the other costs.
pub(super) const TEXTBOOK_COSTS: [(&str, &str); 7] = [
    ("request-messages.p50", "messages of one request"),
    ("request-delays.p50", "message delays of one request"),
    ("request-syncs.p50", "fsyncs of one request"),
    ("election-messages.p50", "messages of one election"),
    ("election-messages.max", "messages of the costliest election"),
    ("election-delays.p50", "message delays of one election"),
    ("election-syncs.p50", "fsyncs of one election"),
];

/// The group, the label and the source of each fixed row.
pub(super) fn fixed(compared: &Compared) -> Vec<(&str, &str, Source<'_>)> {
    let services = Service::all_of(&compared.contenders);
    let mut all = vec![(GUARANTEES, PROMISES, Source::Verdict)];
    all.extend(
        compared
            .guarantees
            .iter()
            .map(|guarantee| (GUARANTEES, &*guarantee.label, Source::Guarantee(guarantee))),
    );

    for (group, label, source, of) in FIXED {
        let applies = |Contender { summary, declared, capacity, .. }: &Contender| match source {
            Measure(name) => {
                !measure_ranking::misleads(name.split('.').next().unwrap_or(name), summary)
                    && (summary.max_clients() > 0 || of.contains(&Election) || !of.contains(&Other))
            }
            FatalSites => declared.fatal_sites.is_some(),
            Source::Capacity => capacity.is_some(),
            _ => true,
        };
        if services.iter().all(|service| of.contains(service))
            && compared.contenders.iter().any(applies)
        {
            all.push((group, label, *source));
        }
    }

    // The guarantees end with the differences between the fault models.
    for label in different_faults(&compared.contenders) {
        let end = all.iter().take_while(|(group, ..)| *group == GUARANTEES).count();
        all.insert(end, (GUARANTEES, label, Source::Tolerates(label)));
    }
    all
}

/// The labels of the rows of the fault model in which some contenders differ.
fn different_faults(contenders: &[Contender]) -> Vec<&'static str> {
    let mut labels = Vec::new();
    let all = || contenders.iter().flat_map(|contender| &contender.declared.fault_model);
    for (label, cell) in all() {
        if !labels.contains(label) && all().any(|other| other.0 == *label && other.1 != *cell) {
            labels.push(*label);
        }
    }
    labels
}

/// The measures that `--show` names, and then those that the scenario is about.
pub(super) fn asked(compared: &Compared) -> Vec<String> {
    let own = own_measures(&compared.contenders);
    let names = compared
        .contenders
        .iter()
        .flat_map(|contender| contender.summary.chosen.iter().chain(&contender.asked));
    Vec::from_iter(names.map(|name| match measure_ranking::of(&own, name) {
        Some(measure) if !name.contains('.') || !measure.measure.distribution => {
            main_value(measure)
        }
        _ => name.clone(),
    }))
}

/// Whether `--show` names this statistic, or the scenario names this percentile or mean. It then covers all runs.
pub(super) fn is_pooled(compared: &Compared, name: &str) -> bool {
    let Some((_, statistic)) = name.split_once('.') else { return false };
    let is_among = |names: &[String]| names.iter().any(|known| known == name);
    compared.contenders.iter().any(|contender| match statistic {
        "count" => false,
        "min" | "max" => is_among(&contender.summary.chosen),
        _ => is_among(&contender.summary.chosen) || is_among(&contender.asked),
    })
}

/// Returns the group and the measure of each added row. With `all`, each measure gets one that is not always 0.
pub(super) fn added(compared: &Compared, all: bool) -> Vec<(&'static str, String)> {
    let own = own_measures(&compared.contenders);
    let contenders = &compared.contenders;
    let (main, others): (Vec<_>, Vec<_>) =
        measure_ranking::all(&own).into_iter().partition(|declared| is_main(declared, contenders));

    // The measures that were asked for come first, even if they are always 0.
    let asked = asked(compared);
    let mut rows = Vec::from_iter(asked.iter().map(|name| ("More", name.clone())));

    // Add the main measures, and with `all` the others. Skip those that were asked for, or that are always 0.
    let others = if all { others } else { Vec::new() };
    for (group, measures) in [("More", main), (OTHERS, others)] {
        for declared in measures {
            let is_asked =
                asked.iter().any(|name| name.split('.').next() == Some(declared.measure.name));
            let name = main_value(declared);
            if !is_asked && is_ever_positive(compared, &name) {
                rows.push((group, name));
            }
        }
    }

    // Add the most costly election below the median one, if they differ. The election after a crash can cost many
    // times as much as that after the leader's return.
    let [median, max] = ["election-messages.p50", "election-messages.max"];
    let differs =
        |contender| Series::of(contender, median).range() != Series::of(contender, max).range();
    if let Some(index) = rows.iter().position(|(_, name)| name == median)
        && contenders.iter().any(differs)
    {
        let (group, _) = rows[index];
        rows.insert(index + 1, (group, max.to_owned()));
    }

    // Drop repeated rows, and those that a fixed row already shows.
    let mut seen = results::sorted::VecSet::new();
    for (.., source) in fixed(compared) {
        if let Measure(name) = source
            && !is_pooled(compared, name)
        {
            seen.insert(name.to_owned());
        }
    }
    rows.retain(|(_, name)| seen.insert(name.clone()));
    rows
}

/// Whether any run of any contender has a value above 0 for this measure.
fn is_ever_positive(compared: &Compared, measure: &str) -> bool {
    let mut ranges =
        compared.contenders.iter().filter_map(|contender| Series::of(contender, measure).range());
    ranges.any(|[.., max]| max > 0)
}

/// Whether a measure gets a row by default.
fn is_main(declared: &OwnMeasure, contenders: &[Contender]) -> bool {
    let name = declared.measure.name;
    let stake = measure_ranking::stake(declared);
    if SMALL.contains(&name) || stake == Stake::Loss {
        return true;
    }

    // This measure replaces the usual cost of an election where that one misleads.
    let misleads = |contender: &Contender| {
        measure_ranking::misleads("messages-per-election", &contender.summary)
    };
    if ["election-messages", "election-delays", "election-syncs"].contains(&name)
        && contenders.iter().any(misleads)
    {
        return true;
    }

    // Any other must be declared by all contenders. It must be marked as first, unless the service has no fixed rows.
    let mut declaring =
        contenders.iter().filter(|contender| contender.summary.own_measures.contains(declared));
    let is_shared = declaring.nth(contenders.len().saturating_sub(1)).is_some();
    let has_no_table = Service::all_of(contenders) == [Other];
    is_shared && (declared.is_first || has_no_table && stake <= Stake::Cost)
}

/// The label and the measure of the response time at each site. Reads and writes stand apart if they differ.
pub(super) fn by_site(compared: &Compared) -> Vec<(String, String)> {
    let mut sites = Vec::new();
    let mut do_kinds_differ = false;
    for contender in &compared.contenders {
        for site in &contender.sites {
            if !sites.contains(&site) {
                sites.push(site);
            }

            // Reads and writes differ if one takes over 1.5 times as long as the other, plus 5 ms.
            let median = |kind| {
                Some(Series::of(contender, &format!("response-time.{site} {kind}")).range()?[0])
            };
            if let [Some(reads), Some(writes)] = KINDS.map(median) {
                do_kinds_differ |= reads.max(writes) > reads.min(writes) * 3 / 2 + 5_000_000;
            }
        }
    }

    let mut rows = Vec::new();
    let kinds = if do_kinds_differ { &KINDS[..] } else { &["requests"] };
    for kind in kinds {
        for site in &sites {
            let word = if do_kinds_differ { kind } else { "latency" };
            rows.push((format!("{word} at {site}"), format!("response-time.{site} {kind}")));
        }
    }
    rows
}

/// The label and the measure of the successful requests of each site. With `all`, also of each kind and phase.
pub(super) fn successes_by_site(compared: &Compared, all: bool) -> Vec<(String, String)> {
    let mut rows = Vec::new();
    for part in compared.contenders.iter().flat_map(|contender| &contender.summary.latencies) {
        let label = match &*part.kind {
            "" => format!("successes at {}", part.site),
            kind => format!("{kind} at {} {} faults", part.site, part.phase),
        };

        let row = (label, part.name());
        if (part.kind.is_empty() || all) && !rows.contains(&row) {
            rows.push(row);
        }
    }
    rows
}

/// The keys of the settings in which these contenders differ, unless the heads of the columns show them.
pub(super) fn settings<'a>(contenders: &[&'a Contender]) -> Vec<&'a str> {
    let all = || contenders.iter().flat_map(|contender| &contender.settings);
    let axis = contenders[0].axes.first().map_or("", |(key, _)| key);
    let option = axis.strip_prefix(&format!("{}.", contenders[0].summary.protocol));

    // The limits of a leader make no difference while no column has enough clients to reach one.
    let is_busy = contenders.iter().any(|contender| contender.declared.fills_pipeline);

    let mut keys = Vec::new();
    for (key, value) in all() {
        let differs = all().any(|other| other.0 == *key && other.1 != *value);
        let is_idle_limit = [PER_MESSAGE, IN_FLIGHT].contains(&key.as_str()) && !is_busy;
        let is_axis = key == axis || option == Some(key);
        let is_own = |it: &&Contender| key.starts_with(&format!("{}.", it.summary.protocol));
        let is_of_some = contenders.iter().any(is_own) && !contenders.iter().all(is_own);
        if differs && !is_idle_limit && !is_axis && !is_of_some && !keys.contains(&key.as_str()) {
            keys.push(key.as_str());
        }
    }
    keys
}
