//! The violations of many runs in sentences. Violations with the same fingerprint are one group.

use crate::collect_btree::tree;
use crate::layout::Layout;
use crate::story::properties::{self, depth};
use crate::text::{Runs, in_runs, is_general, is_seen, of_runs};
use crate::verdict::named;
use crate::words::{self, count, join};
use results::CompactSort;
use results::sorted::VecMap;
use results::stored_text;
use results::summary::{PropertyTally, SeedViolation, Summary};
use std::collections::BTreeSet;

/// Whether a scenario is meant to show a violation of this property.
pub(crate) fn is_meant(summary: &Summary, property: &str) -> bool {
    summary.expects("breaks", property)
}

/// The violations that count, by property and fingerprint, in the order of their first seeds. Violations that the
/// scenario is meant to show are left out.
pub(crate) fn fingerprints(summary: &Summary) -> Vec<Vec<&SeedViolation>> {
    let mut places = VecMap::new();
    let mut groups: Vec<Vec<&SeedViolation>> = Vec::new();
    for breach in summary.failures() {
        let key = (&breach.property, &breach.fingerprint);
        let place = *places.entry(key).or_insert_with(|| {
            groups.push(Vec::new());
            groups.len() - 1
        });
        groups[place].push(breach);
    }
    groups
}

/// One line for each property that has failed in another way than the story shows. What clients can see comes first.
pub(crate) fn in_lines(summary: &Summary, layout: Layout) -> String {
    let groups = fingerprints(summary);
    let mut firsts: Vec<&SeedViolation> = Vec::new();
    for group in groups.iter().skip(1) {
        let is_new = firsts.iter().all(|known| known.property != group[0].property);
        if is_new && !summary.is_limit(group[0]) {
            firsts.push(group[0]);
        }
    }
    firsts.compact_sort_by_key(|violation| depth(&violation.property, &summary.properties));

    let mut lines = Vec::new();
    for SeedViolation { property, seed, why, .. } in firsts {
        let how = if *property == groups[0][0].property { " differently" } else { "" };
        lines.push(properties::line(property, &format!("{how} in seed {seed}"), why));
    }
    properties::list("Other violations (--verbose shows their stories)", &lines, layout)
}

/// A sentence for each group of violations. When the first violation `has_story` already, only its other seeds are
/// listed. Another property then gets only one sentence for the runs in which the first one failed, too: these
/// violations are most likely consequences.
pub(crate) fn others(summary: &Summary, has_story: bool) -> Vec<String> {
    let groups = fingerprints(summary);
    let known =
        groups.first().map(|group| seeds_of(summary, &group[0].property)).unwrap_or_default();
    let mut sentences = Vec::new();
    for (place, group) in groups.iter().enumerate() {
        let first = group[0];
        let seeds: Vec<u64> = group.iter().map(|breach| breach.seed).collect();
        if place == 0 && has_story {
            let (run, seeds) = match summary.reduced {
                Some(_) => (format!("seed {}", first.seed), &seeds[..]),
                None => ("the same run".to_owned(), &seeds[1..]),
            };
            sentences.extend(followed(&groups, &run));
            if !seeds.is_empty() && super::causes::of(summary, first).is_empty() {
                let seeds = words::seeds(seeds);
                let print = &first.fingerprint;
                sentences.push(format!("Same failure in {seeds} (fingerprint {print})."));
            }
            continue;
        }
        let is_other = groups[0][0].property != first.property;
        let is_explained = first.seed == groups[0][0].seed
            || groups[..place].iter().any(|earlier| earlier[0].property == first.property);
        if has_story && is_other && is_explained && seeds.iter().all(|seed| known.contains(seed)) {
            continue;
        }
        let at = first.at.map(|at| format!(" at {}", at.short())).unwrap_or_default();
        let mut why = stored_text::headline(&first.why).to_owned();
        // Only these lines distinguish two exits.
        for line in stored_text::exit_in(&first.why).map_or(Vec::new(), |(_, lines)| lines) {
            why += &format!(", `{line}`");
        }
        let property = named(&first.property);
        let print = &first.fingerprint;
        let all = words::seeds(&seeds);
        let seed = first.seed;
        let how = if seeds.len() < seeds_of(summary, &first.property).len() {
            " in this way"
        } else {
            ""
        };
        let first = if seeds.len() > 1 { format!("In seed {seed}{at}: ") } else { String::new() };
        sentences
            .push(format!("{property} failed{how} in {all} (fingerprint {print}). {first}{why}"));
    }
    if summary.broken.len() >= Summary::MAX_BREACHES {
        let kept = count(summary.broken.len() as u64);
        sentences.push(format!("Only the first {kept} violations are listed."));
    }
    sentences
}

/// What else failed in the run of the first violation, and why. It is most likely a consequence.
fn followed(groups: &[Vec<&SeedViolation>], run: &str) -> Vec<String> {
    let later =
        groups[1..].iter().map(|group| group[0]).filter(|one| one.seed == groups[0][0].seed);
    let later = later.map(|breach| {
        let at = breach.at.map(|at| format!(" at {}", at.short())).unwrap_or_default();
        let why = stored_text::headline(&breach.why);
        format!("Later in {run}, {} failed{at}: {}", named(&breach.property), why)
    });
    later.collect()
}

/// The seeds in which a promised property failed.
fn seeds_of(summary: &Summary, property: &str) -> BTreeSet<u64> {
    tree(summary.failures().filter(|one| one.property == property).map(|one| one.seed))
}

/// What held beside the first property that failed; none when nothing failed or nothing else is promised.
pub(crate) fn held(summary: &Summary) -> Option<String> {
    let groups = fingerprints(summary);
    let first = groups.first()?[0];
    let seeds_of = |property: &str| seeds_of(summary, property);
    let known = seeds_of(&first.property);
    let mut whole = 0;
    let mut parts = Vec::new();
    let mut open = Vec::new();
    let mut runs_of_all = in_runs(summary.seeds.run, summary.seeds.run);
    for tally in summary.properties.iter().filter(|tally| tally.promised && tally.rule.is_none()) {
        let runs = Runs::of(summary, tally);
        if tally.property == first.property || !summary.applies(tally) {
            continue;
        }
        if runs.is_open() {
            open.push(tally.property.clone());
            continue;
        }
        if runs.held + runs.not_judged == runs.all {
            whole += 1;
            if runs.held < summary.seeds.run {
                runs_of_all = "all runs with a verdict on them".to_owned();
            }
            continue;
        }
        let seeds = seeds_of(&tally.property);
        let shared = match seeds.intersection(&known).count() {
            0 => String::new(),
            _ if seeds == known => " (the same seeds)".to_owned(),
            n => format!(" ({n} of the same seeds)"),
        };
        let (verb, some) = match runs.broken + runs.unpromised {
            0 => ("is undecided", runs.unknown),
            failed => ("failed", failed),
        };
        parts.push(format!("{} {verb} in {}{shared}.", tally.property, of_runs(some, runs.all)));
    }
    match whole {
        0 => {}
        1 => parts.insert(0, format!("1 other promise held in {runs_of_all}.")),
        _ => parts.insert(0, format!("The other {whole} promises held in {runs_of_all}.")),
    }
    if !open.is_empty() {
        parts.push(format!("Not judged: {}.", join(&open)));
    }
    (!parts.is_empty()).then(|| parts.join(" "))
}

/// The properties that clients can see and that held in all runs, promised or not. A story leaves open whether a
/// violation reached the clients.
pub(crate) fn seen(summary: &Summary) -> Option<String> {
    let seen = summary
        .properties
        .iter()
        .filter(|one| is_seen(one) && one.property != "no-panic" && one.rule.is_none());
    let mut held: Vec<&PropertyTally> =
        seen.filter(|one| Runs::of(summary, one).held == summary.seeds.run).collect();
    held.compact_sort_by_key(|one| !is_general(&one.property));
    let names: Vec<String> = held.iter().map(|one| one.property.clone()).collect();
    let runs = in_runs(summary.seeds.run, summary.seeds.run);
    (!names.is_empty()).then(|| format!("Held in {runs}: {}.", join(&names)))
}
