//! How the answer names measures and contenders.

use crate::compared::{main_value, ranking, subject};
use crate::words::{count, counted, whole};
use results::CompactSort;
use results::compared::{Compared, own_measures};
use results::measure::{Headline, Measure};

/// What contenders do that have `{n}` times as much of a measure, with the verb first and in the plural.
const TIMES: [(&str, &str); 14] = [
    ("longest-vacancy", "leave the lock unused {n} times as long"),
    ("latency.p50", "take {n} times as long to answer"),
    ("messages-per-op", "send {n} times as many messages"),
    ("unavailable.p50", "leave clients without any answer {n} times as long"),
    ("failover.p50", "take {n} times as long to replace a lost leader"),
    ("latency.p99", "take {n} times as long for the slowest answers"),
    ("syncs-per-op", "need {n} times as many disk syncs"),
    ("recovery.p50", "take {n} times as long to recover"),
    ("in-doubt.p50", "leave transactions in doubt {n} times as long"),
    ("bytes-per-op", "send {n} times as many bytes"),
    ("ok", "complete {n} times as many operations"),
    ("election-time.p50", "take {n} times as long to elect a leader"),
    ("messages-per-election", "need {n} times as many messages to elect a leader"),
    ("elections", "hold {n} times as many elections"),
];

/// Measures that show nearly the same as a more important one. The answer does not name both.
pub(super) const ALIKE: [(&str, &str); 5] = [
    ("bytes-per-op", "messages-per-op"),
    ("election-time.p50", "failover.p50"),
    ("latency.p99", "latency.p50"),
    ("unavailable.p50", "latency.p50"),
    ("ok", "latency.p50"),
];

/// Elections and syncs are means. They come after what clients notice, unless the scenario is about them.
pub(super) const SIDE_EFFECTS: [&str; 3] = ["elections", "messages-per-election", "syncs-per-op"];

/// Measures that only count the failures of a property, which the answer has named by then.
pub(super) const RESTATING: [&str; 1] = ["double-holders"];

/// The measures that count lost or wrong data: the name, what contenders do, and the property that forbids it.
const DAMAGES: [(&str, &str, &str); 9] = [
    ("lost-writes", "lose acknowledged writes", "no-lost-write"),
    ("lost-updates", "lose updates", "no-lost-update"),
    ("overdraft", "pay out money beyond the balance", ""),
    ("paid-out", "pay out money beyond the balances", ""),
    ("oversold-seats", "sell more tickets than seats", ""),
    ("lost-likes", "lose confirmed likes", ""),
    ("resurrections", "bring deleted values back", "no-resurrection"),
    ("resurrected-gets", "bring deleted values back", "no-resurrection"),
    ("done-twice", "do work twice", "each-once"),
];

/// A measure of which any value above 0 is a loss.
pub(super) struct Damage {
    pub measure: String,
    /// What contenders do, with the verb first and in the plural.
    pub words: String,
    pub property: String,
}

/// The harms that the protocols declare, and the common ones. Those that the scenario is about are first.
pub(super) fn damages(compared: &Compared) -> Vec<Damage> {
    let mut all = Vec::new();
    for own in own_measures(&compared.contenders) {
        if let Some(Headline::Harm { noun, property }) = &own.headline
            && DAMAGES.iter().all(|(known, ..)| *known != own.measure.name)
        {
            let (words, property) = (format!("let {noun} through"), property.to_string());
            all.push(Damage { measure: main_value(&own), words, property });
        }
    }
    for damage in DAMAGES {
        let [measure, words, property] = <[&str; 3]>::from(damage).map(str::to_owned);
        all.push(Damage { measure, words, property });
    }
    let subjects = subject::measures(compared);
    all.compact_sort_by_key(|one| !subjects.contains(&one.measure));
    all
}

/// The measures for which [`times`] has words.
pub(super) fn measures(compared: &Compared) -> Vec<String> {
    let own = own_measures(&compared.contenders);
    let costs = own.iter().filter(|one| matches!(one.headline, Some(Headline::Cost { .. })));
    costs.map(main_value).chain(TIMES.map(|(measure, _)| measure.to_owned())).collect()
}

/// What contenders do that have `{n}` times as much of a measure.
pub(super) fn times(compared: &Compared, measure: &str) -> Option<String> {
    let own = own_measures(&compared.contenders);
    match own.iter().find(|one| main_value(one) == measure).and_then(|one| one.headline.as_ref()) {
        Some(Headline::Cost { noun }) => Some(format!("need {{n}} times as many {noun}")),
        _ => TIMES.iter().find(|(known, _)| *known == measure).map(|(_, words)| (*words).into()),
    }
}

/// What a measure means: its label, or its description if that is short.
pub(super) fn label(compared: &Compared, measure: &str) -> Option<&'static str> {
    let (own, name) = (own_measures(&compared.contenders), ranking::name(measure));
    let label = own.iter().find(|one| one.measure.name == name).and_then(|one| one.label);
    let about = Measure::find(name, &own).map(|one| one.about);
    let about = about.map(|about| about.trim_end_matches(", or to the end of the run"));
    match measure.ends_with(".count") {
        true => Some("the number of cases in a run"),
        false => label.or(about.filter(|about| about.len() <= 80)),
    }
}

/// The singular of a verb.
pub(super) fn singular(verb: &str) -> String {
    match verb {
        "have" => "has".to_owned(),
        "pass" | "do" => format!("{verb}es"),
        _ => format!("{verb}s"),
    }
}

/// A factor with two digits: `5.5`, `16`.
pub(super) fn multiple(times: f64) -> String {
    match (times * 10.0).round() as u64 {
        tenths if tenths >= 100 || tenths.is_multiple_of(10) => count(times.round() as u64),
        tenths => format!("{}.{}", tenths / 10, tenths % 10),
    }
}

/// The contenders with the value of the swept setting, smallest first. None if they also differ in something else.
pub(super) fn sizes(compared: &Compared) -> Option<Vec<(usize, f64)>> {
    let [line] = compared.growth.first()?.lines.as_slice() else { return None };
    let sizes = line.points.iter().map(|point| (point.contender, point.x));
    (line.points.len() == compared.contenders.len()).then(|| sizes.collect())
}

/// What a contender is called in a sentence, and whether this is a plural.
pub(super) fn name(compared: &Compared, place: usize) -> (String, bool) {
    let sizes = sizes(compared).filter(|_| compared.growth[0].key == "nodes");
    if let Some((_, nodes)) = sizes.iter().flatten().find(|(contender, _)| *contender == place) {
        return (counted(*nodes as u64, "node"), *nodes > 1.0);
    }
    let name = &compared.contenders[place].name;
    let proper = ["Raft", "Paxos", "Multi-Paxos", "Fast Paxos", "PBFT", "Bully", "Ring"];
    let proper = proper.into_iter().find(|one| one.to_lowercase().replace(' ', "-") == *name);
    (proper.map_or_else(|| whole(name), str::to_owned), false)
}
