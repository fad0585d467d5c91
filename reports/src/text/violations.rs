//! The violations of many runs in sentences. Violations with the same fingerprint are one group.

use crate::collect_btree::tree;
use crate::counterexample::properties::{self, depth};
use crate::layout::Layout;
use crate::text::{Runs, in_runs, is_general, is_seen, of_runs};
use crate::verdict::named;
use crate::words::{self, count, join};
use results::sorted::VecMap;
use results::summary::{PropertyCounts, SeedViolation, Summary};
use results::{CompactSort, Time, stored_text};
use std::collections::BTreeSet;

/// Whether a scenario is meant to show a violation of this property.
pub(crate) fn is_meant(summary: &Summary, property: &str) -> bool {
    summary.expects("breaks", property)
}

/// The violations that count, by property and fingerprint, in the order of their first seeds. Violations that the
/// scenario is meant to show are left out.
pub(crate) fn fingerprints(summary: &Summary) -> Vec<Vec<&SeedViolation>> {
    let mut indices = VecMap::new();
    let mut groups: Vec<Vec<&SeedViolation>> = Vec::new();
    for violation in summary.failures() {
        let key = (&violation.property, &violation.fingerprint);
        let index = *indices.entry(key).or_insert_with(|| {
            groups.push(Vec::new());
            groups.len() - 1
        });
        groups[index].push(violation);
    }
    groups
}

/// Lists the properties that have failed in another way than the counterexample shows. What clients can see comes
/// first. It names no seeds, so that the only seed of the report is the one to replay.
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
    let Some(shown) = groups.first().map(|group| group[0]) else { return String::new() };

    // The table of a search lists its other bugs, so only their consequences are left.
    if summary.hunt.is_some() {
        let is_listed = |property: &str| {
            summary.found.iter().any(|bug| bug.runs > 0 && bug.id.property == property)
                || summary.shrunk.as_ref().is_some_and(|shrunk| shrunk.property == property)
        };
        firsts.retain(|violation| !is_listed(&violation.property));
    }

    // The counterexample of a shrunk run lists its own violations. The reasons from other runs would only distract from
    // them.
    if summary.shrunk.is_some() {
        let names = Vec::from_iter(firsts.iter().map(|violation| named(&violation.property)));
        if names.is_empty() {
            return String::new();
        }
        let text = format!("Consequences in the search (see --verbose): {}.", join(&names));
        return format!("\n{}\n", words::fill(&text, layout.width, 2).trim_end());
    }

    let mut lines = Vec::new();
    for other in firsts {
        let place = if other.seed != shown.seed {
            if other.property == shown.property {
                " differently in another run"
            } else {
                " in another run"
            }
        } else if when(other) < when(shown) {
            " earlier in this run"
        } else {
            " in this run"
        };
        lines.push(properties::line(&other.property, place, &other.why));
    }
    properties::list("Other violations (--verbose shows how they happened)", &lines, layout)
}

fn when(violation: &SeedViolation) -> (Time, u64) {
    properties::moment(violation.at, violation.step)
}

/// A sentence for each group of violations. When the first violation `has_counterexample` already, only its other seeds
/// are listed. Another property then gets only one sentence for the runs in which the first one failed, too: these
/// violations are most likely consequences.
pub(crate) fn others(summary: &Summary, has_counterexample: bool) -> Vec<String> {
    let groups = fingerprints(summary);
    let first_seeds =
        groups.first().map(|group| seeds_of(summary, &group[0].property)).unwrap_or_default();

    let mut sentences = Vec::new();
    for (index, group) in groups.iter().enumerate() {
        if has_counterexample && index == 0 {
            sentences.extend(beside_counterexample(summary, &groups));
        } else if !(has_counterexample && is_consequence(&groups, index, &first_seeds)) {
            sentences.push(sentence(summary, group));
        }
    }

    if summary.broken.len() >= Summary::MAX_VIOLATIONS {
        let listed = count(summary.broken.len() as u64);
        sentences.push(format!("Only the first {listed} violations are listed."));
    }
    sentences
}

/// What the counterexample of the first violation leaves out: what else failed in its run, and the other seeds of its
/// group.
fn beside_counterexample(summary: &Summary, groups: &[Vec<&SeedViolation>]) -> Vec<String> {
    let first = groups[0][0];
    let seeds: Vec<u64> = groups[0].iter().map(|violation| violation.seed).collect();

    // The counterexample of a reduced run is not that of the first seed, so this seed is listed, too.
    let (run, seeds) = match summary.shrunk {
        Some(_) => (format!("seed {}", first.seed), &seeds[..]),
        None => ("the same run".to_owned(), &seeds[1..]),
    };
    let mut sentences = followed(groups, &run);

    // If the causes are known, their own list has the seeds.
    if !seeds.is_empty() && super::causes::of(summary, first).is_empty() {
        let seeds = words::seeds(seeds);
        let fingerprint = &first.fingerprint;
        sentences.push(format!("Same failure in {seeds} (fingerprint {fingerprint})."));
    }
    sentences
}

/// Whether the group at this index needs no sentence: it is about another property, which is already mentioned, and it
/// has only seeds in which the first property failed. Those are the `first_seeds`.
fn is_consequence(
    groups: &[Vec<&SeedViolation>],
    index: usize,
    first_seeds: &BTreeSet<u64>,
) -> bool {
    let first = groups[0][0];
    let own = groups[index][0];
    let is_mentioned = own.seed == first.seed
        || groups[..index].iter().any(|earlier| earlier[0].property == own.property);

    own.property != first.property
        && is_mentioned
        && groups[index].iter().all(|violation| first_seeds.contains(&violation.seed))
}

/// The sentence of a group: "no-panic failed in seeds 3 and 8 (fingerprint 1a2b). In seed 3 at 1.2s: why".
fn sentence(summary: &Summary, group: &[&SeedViolation]) -> String {
    let first = group[0];
    let seeds: Vec<u64> = group.iter().map(|violation| violation.seed).collect();

    // Only the quoted lines of output distinguish two exits.
    let mut why = first.headline().to_owned();
    for line in stored_text::exit_in(&first.why).map_or(Vec::new(), |(_, lines)| lines) {
        why += &format!(", `{line}`");
    }

    // The property may have failed in other ways in other seeds.
    let has_other_ways = seeds.len() < seeds_of(summary, &first.property).len();
    let how = if has_other_ways { " in this way" } else { "" };

    let at = first.at.map(|at| format!(" at {}", at.short())).unwrap_or_default();
    let example =
        if seeds.len() > 1 { format!("In seed {}{at}: ", first.seed) } else { String::new() };
    let property = named(&first.property);
    let all = words::seeds(&seeds);
    let fingerprint = &first.fingerprint;
    format!("{property} failed{how} in {all} (fingerprint {fingerprint}). {example}{why}")
}

/// What else failed in the run of the first violation, and why. It is most likely a consequence.
fn followed(groups: &[Vec<&SeedViolation>], run: &str) -> Vec<String> {
    let later = groups[1..]
        .iter()
        .map(|group| group[0])
        .filter(|violation| violation.seed == groups[0][0].seed);
    let later = later.map(|violation| {
        let at = violation.at.map(|at| format!(" at {}", at.short())).unwrap_or_default();
        let why = violation.headline();
        let order = if when(violation) < when(groups[0][0]) { "Earlier" } else { "Later" };
        format!("{order} in {run}, {} failed{at}: {}", named(&violation.property), why)
    });
    later.collect()
}

/// The seeds in which a promised property failed.
fn seeds_of(summary: &Summary, property: &str) -> BTreeSet<u64> {
    tree(
        summary
            .failures()
            .filter(|violation| violation.property == property)
            .map(|violation| violation.seed),
    )
}

/// Says what held beside the first property that failed. Returns None if nothing failed or nothing else is promised.
pub(crate) fn held(summary: &Summary) -> Option<String> {
    let groups = fingerprints(summary);
    let first = groups.first()?[0];

    // Sort the other promises: those that were never judged, those that held, and those that get a sentence.
    let mut always_held = 0;
    let mut parts = Vec::new();
    let mut open = Vec::new();
    let mut runs_of_all = in_runs(summary.seeds.run, summary.seeds.run);
    for counts in
        summary.properties.iter().filter(|counts| counts.promised && counts.rule.is_none())
    {
        let runs = Runs::of(summary, counts);
        if counts.property == first.property || !summary.applies(counts) {
            continue;
        }
        if runs.is_open() {
            open.push(counts.property.clone());
        } else if runs.held + runs.not_judged == runs.all {
            always_held += 1;
            if runs.held < summary.seeds.run {
                runs_of_all = "all runs that checked them".to_owned();
            }
        } else {
            parts.push(describe_other_failure(summary, &counts.property, &runs, &first.property));
        }
    }

    // The number of the promises that held comes first, and those without a verdict come last.
    match always_held {
        0 => {}
        1 => parts.insert(0, format!("1 other promise held in {runs_of_all}.")),
        _ => parts.insert(0, format!("{always_held} other promises held in {runs_of_all}.")),
    }
    if !open.is_empty() {
        parts.push(format!("Not judged: {}.", join(&open)));
    }
    (!parts.is_empty()).then(|| parts.join(" "))
}

/// Compares a property with the `first` that failed: "durability failed in 3 of 100 runs (the same seeds)."
fn describe_other_failure(summary: &Summary, property: &str, runs: &Runs, first: &str) -> String {
    let seeds = seeds_of(summary, property);
    let seeds_of_first = seeds_of(summary, first);
    let shared = match seeds.intersection(&seeds_of_first).count() {
        0 => String::new(),
        _ if seeds == seeds_of_first => " (the same seeds)".to_owned(),
        n => format!(" ({n} of the same seeds)"),
    };
    let (verb, some) = match runs.broken + runs.unpromised {
        0 => ("is undecided", runs.unknown),
        failed => ("failed", failed),
    };
    format!("{property} {verb} in {}{shared}.", of_runs(some, runs.all))
}

/// The properties that clients can see and that held in all runs, promised or not. A counterexample leaves open whether
/// a violation reached the clients.
pub(crate) fn seen(summary: &Summary) -> Option<String> {
    let seen = summary
        .properties
        .iter()
        .filter(|counts| is_seen(counts) && counts.property != "no-panic" && counts.rule.is_none());
    let mut held: Vec<&PropertyCounts> =
        seen.filter(|counts| Runs::of(summary, counts).held == summary.seeds.run).collect();
    held.compact_sort_by_key(|counts| !is_general(&counts.property));
    let names: Vec<String> = held.iter().map(|counts| counts.property.clone()).collect();
    let runs = in_runs(summary.seeds.run, summary.seeds.run);
    (!names.is_empty()).then(|| format!("Properties that held in {runs} include {}.", join(&names)))
}
