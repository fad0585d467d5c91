//! The part of the answer about faults that only some contenders survive, and about the settings behind a time.

use super::sentence::Sentence;
use crate::compared::ranking;
use crate::text::of_runs;
use results::compared::{Compared, Guarantee};

/// At most this many groups of contenders get a sentence.
const SENTENCES: usize = 2;

/// A protocol that stores nothing survives these. That does not weigh against another fault, so only the table says it.
const OF_DISKS: [&str; 3] = ["amnesia", "lost-writes", "bit-rot"];

/// The times that mostly consist of timeouts.
const TIMED: [&str; 6] =
    ["failover", "election-time", "unavailable", "write-outage", "recovery", "leaders-overlap"];

/// The contenders that promise to stay safe, and did.
fn safe(guarantee: &Guarantee) -> Vec<usize> {
    guarantee
        .results
        .iter()
        .filter(|one| one.is_promised && one.unsafe_runs == 0)
        .map(|one| one.contender)
        .collect()
}

/// `Only Raft promises safety under a network partition (Bully fails one-leader in 5 of 5 runs) and 2 other kinds of
/// fault`.
pub(super) fn sentences(compared: &Compared) -> Vec<Sentence<'_>> {
    let mut all = Vec::new();
    for (place, first) in compared.guarantees.iter().enumerate() {
        let who = safe(first);
        let is_alike = |other: &&Guarantee| safe(other) == who;
        let is_said = compared.guarantees[..place].iter().any(|other| is_alike(&other));
        if is_said
            || who.len() == first.results.len()
            || who.is_empty() && place > 0
            || all.len() == SENTENCES
        {
            continue;
        }
        if !all.is_empty() && OF_DISKS.contains(&first.faults.as_str()) {
            continue;
        }
        let words = format!("safety under {}", first.about);
        let sentence = match (who.len(), first.results.len()) {
            (0, 2) => Sentence::new(compared).text(&format!("Neither promises {words}")),
            (0, _) => Sentence::new(compared).text(&format!("None promises {words}")),
            _ => {
                Sentence::new(compared).text("Only ").clause(&who, &format!("promise {words}"), "")
            }
        };
        let others = match compared.guarantees.iter().filter(is_alike).count() - 1 {
            _ if who.is_empty() => String::new(),
            0 => String::new(),
            1 => " and 1 other kind of fault".to_owned(),
            many => format!(" and {many} other kinds of fault"),
        };
        all.push(evidence(sentence, first).text(&others));
    }
    all.extend(compared.guarantees.iter().find_map(|one| stops(compared, one)));
    all
}

/// The price of safety: where all are safe, some may stop serving.
fn stops<'a>(compared: &'a Compared, guarantee: &Guarantee) -> Option<Sentence<'a>> {
    let who = Vec::from_iter(
        guarantee
            .results
            .iter()
            .filter(|one| one.runs > 0 && one.blocked_runs == one.runs)
            .map(|one| one.contender),
    );
    let all = guarantee.results.len();
    let serving =
        guarantee.results.iter().filter(|one| one.runs > 0 && one.blocked_runs == 0).count();
    let words = match guarantee.faults.as_str() {
        "partition" => "stop serving when 3 of 7 nodes are cut off".to_owned(),
        _ => format!("stop serving under {}", guarantee.about),
    };
    ((1..all).contains(&who.len()) && safe(guarantee).len() == all && serving + who.len() == all)
        .then(|| Sentence::new(compared).text("Only ").clause(&who, &words, ""))
}

/// What the runs have shown, in brackets.
fn evidence<'a>(sentence: Sentence<'a>, guarantee: &Guarantee) -> Sentence<'a> {
    let failed = Vec::from_iter(
        guarantee.results.iter().filter(|one| one.unsafe_runs > 0).map(|one| one.contender),
    );
    let words = match failed[..] {
        [] if guarantee.results.iter().all(|one| one.runs == 0) => {
            return sentence.text(" (declared, not measured)");
        }
        [] => return sentence.text(" (declared; no run has failed)"),
        [only] => {
            let one = &guarantee.results[only];
            format!("fail {} in {}", one.property, of_runs(one.unsafe_runs, one.runs))
        }
        _ => "fail in runs with it".to_owned(),
    };
    sentence.text(" (").clause(&failed, &words, "").text(")")
}

/// Between protocols, a time that depends on timeouts is no property of the algorithms. The first such sentence names
/// the settings.
pub(super) fn add_timeouts<'a>(compared: &'a Compared, all: &mut Vec<Sentence<'a>>) {
    let is_timed =
        |one: &Sentence<'_>| one.bases().any(|basis| TIMED.contains(&ranking::name(basis)));
    let Some(place) = all.iter().position(is_timed).filter(|_| super::are_protocols(compared))
    else {
        return;
    };
    let (mut settings, mut is_complete) = (Vec::new(), true);
    for one in &compared.contenders {
        // These keys say when a node counts as failed.
        let main = one
            .timeouts
            .iter()
            .find(|(key, _)| ["timeout", "election-timeout", "silence"].contains(&key.as_str()));
        is_complete &= main.is_some();
        settings
            .extend(main.map(|(key, value)| format!("{}.{key} = {value}", one.summary.protocol)));
    }
    let clients = compared.contenders[0].timeouts.iter().find(|(key, _)| key == "clients.timeout");
    settings.extend(clients.map(|(key, value)| format!("{key} = {value}")));
    let words = match is_complete && settings.len() <= 4 {
        true => format!(", with the settings {}", crate::words::join(&settings)),
        false if compared.setup.is_empty() => return,
        false => ", with the timeouts of this set-up".to_owned(),
    };
    let sentence = all.remove(place).text(&words);
    all.insert(place, sentence);
}
