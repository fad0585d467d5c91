//! Explains violations that do not count, because the protocol does not promise the property in this scenario.
//!
//! Such a run passes, but its violation is the most surprising fact of the report. So the headline names it, and the
//! next lines say why it does not count and how to make it count.

use super::harm::leading_names;
use super::is_required;
use crate::text::violations::is_meant;
use crate::text::{Runs, guarantor, of_runs, prominence};
use crate::words::either;
use results::CompactSort;
use results::judge::Excuse;
use results::summary::{PropertyCounts, Summary};

/// The properties that failed only where they are not promised. The best-known one is first.
pub(crate) fn properties(summary: &Summary) -> Vec<&PropertyCounts> {
    let mut all = Vec::from_iter(summary.properties.iter().filter(|counts| {
        let is_expected = is_meant(summary, &counts.property) || is_required(summary, counts);
        counts.unpromised > 0 && counts.broken == 0 && !is_expected
    }));
    all.compact_sort_by_key(|counts| prominence(counts));
    all
}

/// Returns "linearizable and 4 other properties failed, but they are not promised here".
pub(super) fn sentence(summary: &Summary) -> Option<String> {
    let all = properties(summary);
    let (in_runs, they_are) = match all[..] {
        [] => return None,
        [one] if summary.seeds.run > 1 => {
            let runs = Runs::of(summary, one);
            (format!(" in {}", of_runs(runs.unpromised, summary.seeds.run)), "it is")
        }
        [_] => (String::new(), "it is"),
        _ => (String::new(), "they are"),
    };

    let names = leading_names(&all);
    Some(format!("{names} failed{in_runs}, but {they_are} not promised here"))
}

/// Returns a line that says why these failures do not count, and a line that says how to make them count.
pub(super) fn explanation(summary: &Summary) -> Vec<String> {
    let all = properties(summary);
    let Some(first) = all.first() else { return Vec::new() };

    // If nothing is promised at all, the engine knows the exact reason.
    let why = summary.nothing_promised().unwrap_or_else(|| {
        format!("{} does not count, because {}", first.property, reason(summary, first))
    });

    // The new list keeps the properties that the scenario already requires.
    let mut required = Vec::new();
    for expectation in summary.expectations.iter().filter(|one| one.scope == "holds") {
        required.push(format!("\"{}\"", expectation.text));
    }
    required.push(format!("\"{}\"", first.property));
    let required = required.join(", ");
    vec![why, format!("to make this a failure, write expect.holds = [{required}] in the scenario")]
}

/// Says why a property is not promised, as the part of a sentence after "because". Runs can have different reasons.
fn reason(summary: &Summary, counts: &PropertyCounts) -> String {
    let protocol = guarantor(summary);
    if counts.is_never_promised {
        return format!("{protocol} does not promise it with these options, even without faults");
    }

    let mut reasons = Vec::new();
    for (_, excuse) in summary.excuses.iter().filter(|(name, _)| *name == counts.property) {
        reasons.extend(match excuse {
            Excuse::UncoveredFault => uncovered_faults(summary, counts),
            Excuse::TooManyByzantine => {
                Some(format!("more nodes were Byzantine than {protocol} tolerates"))
            }
            Excuse::TooMuchDrift => Some(format!("a clock drifted more than {protocol} allows")),
            Excuse::SlowNetwork => Some(format!("the network is slower than {protocol} assumes")),
            Excuse::LossyNetwork => Some("the network never stops losing messages".to_owned()),
            // With the other excuses, a property is not judged, so it cannot have failed.
            _ => None,
        });
    }

    // Some properties are never promised, and no run records a reason for that.
    if reasons.is_empty() {
        return format!("{protocol} does not promise it in this scenario");
    }
    reasons.join(", or ")
}

/// Names the kinds of fault that occurred before the violations of a property, and that its promise does not cover.
fn uncovered_faults(summary: &Summary, counts: &PropertyCounts) -> Option<String> {
    let mut kinds = Vec::new();
    for violation in summary.broken.iter().filter(|one| one.property == counts.property) {
        for kind in &violation.uncovered_faults {
            let name = format!("`{kind}`");
            if !kinds.contains(&name) {
                kinds.push(name);
            }
        }
    }

    let protocol = guarantor(summary);
    (!kinds.is_empty()).then(|| format!("{protocol} does not promise it under {}", either(&kinds)))
}
