//! Says what no run has tested, and what to write so that one does.

use super::{LONGEST, listed, named};
use crate::words::cut;
use results::fault::FaultKind;
use results::judge::{Check, Judgement, Source, State};
use results::summary::Summary;

/// The most checks that get a line of their own.
const MAX: usize = 5;

/// The open check that the first line names. One that has its cure comes first, because it often causes the others.
fn first(judgement: &Judgement) -> Option<&Check> {
    let open = judgement.checks.iter().filter(|check| check.withholds());
    open.min_by_key(|check| {
        (check.source == Source::Strict, check.name == Check::PROMISES, check.advice.is_empty())
    })
}

/// The first line of the verdict NOT JUDGED.
pub fn sentence(judgement: &Judgement) -> String {
    let Some(check) = first(judgement) else { return "no run tested a promise".to_owned() };

    // If the scenario requires a promise, the check of that promise says best why it is open.
    let is_required = |other: &&Check| {
        check.source == Source::Expectation
            && other.source == Source::Promise
            && other.name == check.name
    };
    let check = judgement.with(State::Open).find(is_required).unwrap_or(check);

    let Check { name, why, advice, .. } = check;
    let what = match check.source {
        Source::Strict => format!("--strict requires that {name}"),
        Source::Regression => format!("no run shows a fix of {name}"),
        _ if name == Check::PROMISES => "no run tested a promise".to_owned(),
        _ => format!("no run tested {}", name_of(check)),
    };

    // The reason follows in a line of its own. Without advice, it is the best hint for the first line too.
    let (what, advice) = match check.source {
        _ if !advice.is_empty() => (what, advice.as_str()),
        Source::Regression => return format!("{what}; make it run as it did, or delete it"),
        Source::Test if what.len() + why.len() >= LONGEST => {
            (what, "make sure that it runs and reaches the system")
        }
        Source::Operation => (what, "let its client run, or raise `duration`"),
        Source::Expectation => (
            format!("the runs cannot decide {}", name_of(check)),
            "change it, the faults or `seeds`",
        ),
        _ if why.is_empty() => return what,
        _ => return cut(&format!("{what}: {why}"), LONGEST),
    };
    format!("{}; {advice}", cut(&what, LONGEST.saturating_sub(advice.len()).max(LONGEST / 2)))
}

/// Whether the runs have tested no promise, and nothing else is open.
pub(super) fn lacks_only_promises(judgement: &Judgement) -> bool {
    first(judgement).is_some_and(|check| check.name == Check::PROMISES)
}

/// A line for each open check that keeps the verdict from HOLDS.
pub fn withheld(judgement: &Judgement) -> Vec<String> {
    let open =
        judgement.checks.iter().filter(|check| check.withholds() && check.name != Check::PROMISES);
    let mut lines =
        Vec::from_iter(open.map(|check| format!("not judged: {} ({})", name_of(check), check.why)));
    if lines.len() > MAX {
        let more = format!("not judged: {} others", lines.len() + 1 - MAX);
        lines.splice(MAX - 1.., [more]);
    }
    lines
}

/// Names what these few seeds have left untested. The first line already names the planted bugs, and the kinds of
/// fault that never occurred.
pub(super) fn pending(summary: &Summary) -> Option<String> {
    let mut names = Vec::new();
    for check in summary.untested.iter().filter(|check| check.state == State::Pending) {
        let is_kind = |kind: &FaultKind| check.name == Check::of_kind(*kind);
        if check.source != Source::Bug && !summary.missing_faults.iter().any(is_kind) {
            names.push(format!("{} ({})", name_of(check), check.why));
        }
    }
    (!names.is_empty()).then(|| format!("more runs are needed to test {}", listed(&names)))
}

/// The names that splitbrain gives to faults, bugs and files need no quotes.
pub(super) fn name_of(check: &Check) -> String {
    match check.source {
        Source::Fault | Source::Bug | Source::Setting | Source::Regression => check.name.clone(),
        _ => named(&check.name),
    }
}
