//! Says what no run has tested, and what to write so that one does.

use super::{LONGEST, listed, named};
use crate::words::cut;
use results::fault::FaultKind;
use results::judge::{Claim, Judgement, Source, State};
use results::summary::Summary;

/// The most claims that get a line of their own.
const MOST: usize = 5;

/// The first line of the verdict NOT JUDGED. A claim that names its cure comes first, because it is often the cause of
/// the others.
pub fn sentence(judgement: &Judgement) -> String {
    let open = judgement.claims.iter().filter(|claim| claim.withholds());
    let first = open.min_by_key(|claim| {
        (claim.source == Source::Strict, claim.name == Claim::PROMISES, claim.advice.is_empty())
    });
    let Some(claim) = first else { return "no run tested a promise".to_owned() };

    let Claim { name, why, advice, .. } = claim;
    let what = match claim.source {
        Source::Strict => format!("--strict requires that {name}"),
        Source::Regression => format!("{name} shows no fix"),
        _ if name == Claim::PROMISES => "no run tested a promise".to_owned(),
        _ => format!("no run tested {}", name_of(claim)),
    };
    match (advice.as_str(), why.as_str()) {
        ("", "") => what,
        ("", why) => cut(&format!("{what}: {why}"), LONGEST),
        (advice, _) => format!("{what}; {advice}"),
    }
}

/// Whether nothing is open but the claim that the runs have tested any promise.
pub(super) fn lacks_only_promises(judgement: &Judgement) -> bool {
    let mut open = judgement.claims.iter().filter(|claim| claim.withholds());
    open.all(|claim| claim.name == Claim::PROMISES || claim.source == Source::Strict)
}

/// A line for each open claim that keeps the verdict from HOLDS.
#[doc(hidden)]
pub fn withheld(judgement: &Judgement) -> Vec<String> {
    let open =
        judgement.claims.iter().filter(|claim| claim.withholds() && claim.name != Claim::PROMISES);
    let mut lines =
        Vec::from_iter(open.map(|claim| format!("not judged: {} ({})", name_of(claim), claim.why)));
    if lines.len() > MOST {
        let more = format!("not judged: {} others", lines.len() + 1 - MOST);
        lines.splice(MOST - 1.., [more]);
    }
    lines
}

/// Names what these few seeds have left untested. The first line already names the planted bugs, and the kinds of
/// fault that never occurred.
pub(super) fn pending(summary: &Summary) -> Option<String> {
    let mut names = Vec::new();
    for claim in summary.open_claims.iter().filter(|claim| claim.state == State::Pending) {
        let is_kind = |kind: &FaultKind| claim.name == Claim::of_kind(*kind);
        if claim.source != Source::Bug && !summary.missing_faults.iter().any(is_kind) {
            names.push(format!("{} ({})", name_of(claim), claim.why));
        }
    }
    (!names.is_empty()).then(|| format!("more runs are needed to test {}", listed(&names)))
}

/// The names that splitbrain gives to faults, bugs and files need no quotes.
pub(super) fn name_of(claim: &Claim) -> String {
    match claim.source {
        Source::Fault | Source::Bug | Source::Setting | Source::Regression => claim.name.clone(),
        _ => named(&claim.name),
    }
}
