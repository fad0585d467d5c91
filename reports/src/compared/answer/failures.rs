//! The part of the answer about checks: broken promises, lost data, and properties that fail in some contenders.

use super::sentence::{Sentence, separator};
use super::wording::{self, Damage};
use crate::compared::{completed, subject};
use crate::text::{Runs, is_general, is_seen, of_runs};
use crate::verdict::{listed, nothing_promised, standing};
use crate::words::{count, counted};
use results::CompactSort;
use results::compared::Compared;
use results::json::compared::State;

/// At most this many sentences are about lost data. Failed properties fill them up to that number.
const LOSSES: usize = 3;
const SENTENCES: usize = 2;

/// What failed, the worst first.
pub(super) fn sentences(compared: &Compared) -> Vec<Sentence<'_>> {
    let (broken, missed) = (with(compared, State::Broken), with(compared, State::Missed));
    let mut all = Vec::new();
    let mut named: Vec<String> = Vec::new();
    if let [first, others @ ..] = broken.as_slice() {
        let summary = |place: &usize| &compared.contenders[*place].summary;
        let each: Vec<String> =
            broken.iter().flat_map(|place| standing(summary(place)).properties).collect();
        named = subject::once(each.iter().map(String::as_str));
        let seeds = summary(first).seeds;
        let on = format!(" on {} of {}", count(seeds.broken), counted(seeds.run, "seed"));
        let on = if others.is_empty() { &on } else { "" };
        let words = format!("break a promise{on} ({})", listed(&named));
        all.push(Sentence::new(compared).clause(&broken, &words, "checks"));
    }
    if !missed.is_empty() {
        let words = "fail a requirement of the scenario";
        all.push(Sentence::new(compared).clause(&missed, words, "checks"));
    }
    if compared.expected.iter().any(|one| one.met == Some(false)) {
        let words = "do not compare as the scenario requires";
        all.push(Sentence::new(compared).text("The results ").link(words, "checks"));
    }
    let mut losses = losses(compared);
    losses.truncate(LOSSES);
    let mut failed = failed(compared);
    failed.retain(|one| {
        let is_loss = losses.iter().any(|(who, damages)| {
            *who == one.who && damages.iter().any(|damage| damage.property == one.property)
        });
        let is_named = named.contains(&one.property) && one.who == broken;
        !(is_loss || is_named || is_background(compared, one))
    });
    let room = SENTENCES.saturating_sub(losses.len());
    let lost = losses.iter().map(|(who, damages)| loss(compared, who, damages));
    // Lost data matters more than a requirement about a measure.
    let after = usize::from(!broken.is_empty());
    all.splice(after..after, lost);
    all.extend(properties(compared, failed, room));
    all
}

/// A failure that all contenders share decides nothing, unless the scenario is about it.
fn is_background(compared: &Compared, one: &Checked) -> bool {
    one.who.len() == compared.contenders.len()
        && !subject::properties(compared).contains(&one.property)
}

/// These failures, if there are no others.
pub(super) fn background(compared: &Compared) -> Vec<Sentence<'_>> {
    let failed = failed(compared);
    let is_only = failed.iter().all(|one| is_background(compared, one))
        && with(compared, State::Broken).is_empty();
    properties(compared, failed, is_only.into())
}

/// The contenders with this result.
pub(super) fn with(compared: &Compared, state: State) -> Vec<usize> {
    let is_it = |place: &usize| standing(&compared.contenders[*place].summary).state == state;
    (0..compared.contenders.len()).filter(is_it).collect()
}

/// The kinds of damage that occurred, together if the same contenders cause them.
fn losses(compared: &Compared) -> Vec<(Vec<usize>, Vec<Damage>)> {
    let mut all: Vec<(Vec<usize>, Vec<Damage>)> = Vec::new();
    for damage in wording::damages(compared) {
        // Where the property holds, the service allows what the measure counts.
        let keepers = checked(compared, &damage.property).keepers;
        let causes = |place: &usize| {
            let measure = compared.contenders[*place]
                .summary
                .measure(crate::compared::ranking::name(&damage.measure));
            measure.is_some_and(|measure| measure.max > 0) && !keepers.contains(place)
        };
        let who: Vec<usize> = (0..compared.contenders.len()).filter(causes).collect();
        match all.iter_mut().find(|(known, _)| *known == who) {
            Some((_, damages)) => damages.push(damage),
            None if who.is_empty() => {}
            None => all.push((who, vec![damage])),
        }
    }
    all
}

/// `a loses updates; b does not`.
fn loss<'a>(compared: &'a Compared, who: &[usize], damages: &[Damage]) -> Sentence<'a> {
    let mut sentence = Sentence::new(compared).group(who).text(" ");
    for (position, Damage { words, measure, .. }) in damages.iter().enumerate() {
        sentence = sentence.text(separator(position, damages.len())).does(who, words, measure);
    }
    let is_safe = |place: &usize| {
        let summary = &compared.contenders[*place].summary;
        !who.contains(place) && damages.iter().all(|one| summary.measure(&one.measure).is_some())
    };
    let safe: Vec<usize> = (0..compared.contenders.len()).filter(is_safe).collect();
    if safe.is_empty() { sentence } else { sentence.text("; ").clause(&safe, "do not", "") }
}

/// The results of one property.
struct Checked {
    property: String,
    /// The contenders in which it failed, and the largest number of runs in which it did.
    who: Vec<usize>,
    runs: u64,
    /// The contenders in which it held and never failed.
    keepers: Vec<usize>,
    is_seen: bool,
}

fn checked(compared: &Compared, property: &str) -> Checked {
    let (who, keepers) = (Vec::new(), Vec::new());
    let mut found =
        Checked { property: property.to_owned(), who, runs: 0, keepers, is_seen: false };
    for (place, one) in compared.contenders.iter().enumerate() {
        let tally = one.summary.properties.iter().find(|tally| tally.property == property);
        let Some(tally) = tally else { continue };
        let runs = Runs::of(&one.summary, tally);
        found.is_seen |= is_seen(tally);
        match runs.broken + runs.unpromised {
            0 if runs.held > 0 && runs.unknown == 0 => found.keepers.push(place),
            0 => {}
            failed => {
                found.who.push(place);
                found.runs = found.runs.max(failed);
            }
        }
    }
    found
}

/// The properties that failed. What all contenders fail must not hide what only some of them fail.
fn failed(compared: &Compared) -> Vec<Checked> {
    let subjects = subject::properties(compared);
    let tallies = compared.contenders.iter().flat_map(|one| &one.summary.properties);
    let failed = tallies.filter(|one| one.broken + one.unpromised > 0);
    let names = subject::once(failed.map(|one| one.property.as_str()));
    let mut all: Vec<Checked> = names.iter().map(|name| checked(compared, name)).collect();
    all.compact_sort_by_key(|one| {
        let place = subjects.iter().position(|subject| *subject == one.property);
        let is_common = one.who.len() == compared.contenders.len();
        (place.is_none(), is_common, place, !is_general(&one.property), !one.is_seen)
    });
    all
}

/// `a fails mutual-exclusion in 3 of 6 runs; b keeps it`, in at most this many sentences.
fn properties(compared: &Compared, mut failed: Vec<Checked>, room: usize) -> Vec<Sentence<'_>> {
    let mut all = Vec::new();
    while !failed.is_empty() && all.len() < room {
        let who = failed[0].who.clone();
        let same: Vec<Checked>;
        (same, failed) = failed.into_iter().partition(|one| one.who == who);
        let names: Vec<String> = same.iter().map(|one| one.property.clone()).collect();
        let runs = match (who.as_slice(), same.as_slice()) {
            ([place], [one]) => {
                format!(" in {}", of_runs(one.runs, compared.contenders[*place].summary.seeds.run))
            }
            _ => String::new(),
        };
        let words = format!("fail {}{runs}", listed(&names));
        let sentence = Sentence::new(compared).clause(&who, &words, "checks");
        let mut keepers = same[0].keepers.clone();
        keepers.retain(|place| same.iter().all(|one| one.keepers.contains(place)));
        let words = if same.len() == 1 { "keep it" } else { "keep them" };
        // Otherwise a contender without this check would look better.
        let is_unchecked = |place: &usize| {
            let tallies = &compared.contenders[*place].summary.properties;
            tallies.iter().all(|tally| !names.contains(&tally.property))
        };
        let unchecked = Vec::from_iter((0..compared.contenders.len()).filter(is_unchecked));
        all.push(match keepers.is_empty() {
            true if !unchecked.is_empty() => {
                sentence.text("; ").clause(&unchecked, "have no such check", "")
            }
            true => sentence,
            false => sentence.text("; ").clause(&keepers, words, ""),
        });
    }
    all
}

/// The properties that the scenario is about, if none of them failed.
pub(super) fn kept(compared: &Compared) -> Option<Sentence<'_>> {
    let names = subject::properties(compared);
    let mut all: Vec<Checked> = names.iter().map(|name| checked(compared, name)).collect();
    if all.iter().any(|one| !one.who.is_empty()) {
        return None;
    }
    let most = all.iter().map(|one| &one.keepers).max_by_key(|keepers| keepers.len())?.clone();
    all.retain(|one| one.keepers == most);
    let names: Vec<String> = all.into_iter().map(|one| one.property).collect();
    let words = format!("keep {} in {}", listed(&names), counted(completed(compared), "run"));
    (!most.is_empty()).then(|| Sentence::new(compared).clause(&most, &words, "checks"))
}

/// The contenders whose checks say little.
pub(super) fn open(compared: &Compared) -> Vec<Sentence<'_>> {
    let is_empty = |place: &usize| nothing_promised(&compared.contenders[*place].summary).is_some();
    let (empty, mut untested): (Vec<usize>, Vec<usize>) =
        with(compared, State::NotJudged).into_iter().partition(is_empty);
    if with(compared, State::Passed).is_empty() {
        untested.clear();
    }
    let all = [
        (empty, "promise nothing here"),
        (with(compared, State::Unknown), "have checks that reached their limit"),
        (untested, "have promises that no run put to the test"),
    ];
    let all = all.iter().filter(|(who, _)| !who.is_empty());
    all.map(|(who, words)| Sentence::new(compared).clause(who, words, "checks")).collect()
}

/// That all contenders passed all checks, or at least that no check or no promise failed.
pub(super) fn none(compared: &Compared) -> Option<Sentence<'_>> {
    let (passed, open) = (with(compared, State::Passed), with(compared, State::NotJudged));
    let sentence = Sentence::new(compared);
    match compared.contenders.len() {
        all if all == passed.len() => Some(sentence.clause(&passed, "pass every check", "checks")),
        all if all == passed.len() + open.len() => Some(sentence.link("No check fails", "checks")),
        all if all == passed.len() + with(compared, State::Failed).len() => {
            Some(sentence.link("No promise is broken", "checks"))
        }
        _ => None,
    }
}
