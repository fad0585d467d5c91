//! Says in a headline what has failed: the bugs of a search, or else the properties.

use super::{LEADING, is_required, listed, named};
use crate::text::prominence;
use crate::text::violations::is_meant;
use crate::words::{counted, join};
use results::CompactSort;
use results::summary::{PropertyCounts, SeedViolation, Summary};

/// Names the properties that failed, and what the failures of unmodified programs mean for their users.
pub(super) fn harm(summary: &Summary) -> String {
    if let Some(bugs) = summary.hunt.as_ref().and_then(|_| crate::bugs::in_headline(summary)) {
        return format!(" ({bugs}){}", harm_of_servers(summary));
    }

    // The user's own rules say it best, so name them first: ": a and b did not hold".
    let is_broken =
        |counts: &&PropertyCounts| counts.broken > 0 && !is_meant(summary, &counts.property);
    let (own, others): (Vec<_>, Vec<_>) =
        summary.properties.iter().filter(is_broken).partition(|counts| counts.rule.is_some());
    if !own.is_empty() {
        let mut names = Vec::from_iter(own.iter().map(|counts| named(&counts.property)));
        names.extend(others.iter().map(|counts| counts.property.clone()));
        return format!(": {} did not hold", listed(&names));
    }

    failed_properties(summary) + &harm_of_servers(summary)
}

/// Returns " (violation of linearizable and 2 other properties)". It first names that of the counterexample.
fn failed_properties(summary: &Summary) -> String {
    let mut failed = Vec::from_iter(summary.properties.iter().filter(|counts| {
        let misses_expectation = counts.unpromised > 0 && is_required(summary, counts);
        (counts.broken > 0 || misses_expectation) && !is_meant(summary, &counts.property)
    }));
    failed.compact_sort_by_key(|counts| {
        let is_other = |shown: Option<&SeedViolation>| {
            shown.is_none_or(|shown| shown.property != counts.property)
        };
        (is_other(summary.shrunk.as_ref()), is_other(summary.failures().next()), prominence(counts))
    });

    if failed.is_empty() {
        String::new()
    } else {
        format!(" (violation of {})", leading_names(&failed))
    }
}

/// Describes the first harm that users of an unmodified program have suffered, such as lost writes.
fn harm_of_servers(summary: &Summary) -> String {
    let lost = match summary.measure("lost-writes").map_or(0, |lost| lost.total) {
        0 => String::new(),
        1 => "1 acknowledged write was lost".to_owned(),
        many => format!("{} were lost", counted(many, "acknowledged write")),
    };
    let harms = [
        ("eventual", &*lost),
        ("ordered-logs", &*lost),
        ("at-least-once", &*lost),
        ("exactly-once", &*lost),
        ("final-reads", &*lost),
        ("nodes-recover", "a node did not recover"),
        ("writes-again", "the cluster accepted no write again"),
        ("final-reads", "the data could not be read again"),
    ];
    for (name, text) in harms.iter().filter(|(_, text)| !text.is_empty()) {
        let has_failed = |counts: &&PropertyCounts| counts.property == *name && counts.broken > 0;
        if let Some(counts) = summary.properties.iter().find(has_failed) {
            if counts.broken < summary.seeds.broken {
                return format!("; in {} of them, {text}", counts.broken);
            }
            return format!(": {text}");
        }
    }
    String::new()
}

/// Names one or two properties. Of more, it names the first: "linearizable and 4 other properties".
pub(super) fn leading_names(properties: &[&PropertyCounts]) -> String {
    let names = Vec::from_iter(properties.iter().map(|counts| named(&counts.property)));
    match names.len() {
        ..=LEADING => join(&names),
        all => format!("{} and {} other properties", names[0], all - 1),
    }
}
