//! What a scenario is about: the measures and properties that its expectations name.

use super::ranking;
use results::compared::Compared;
use results::summary::Expectation;

/// Scenarios require these of all contenders to make sure that the runs did something.
const ACTIVITY: [&str; 6] =
    ["ok", "operations", "completed", "last-completion", "elections", "faults-struck"];

/// The measures, the most important first: those that miss their bound, those that the scenario compares, those of
/// which it expects different values, and those that it bounds for all contenders.
pub(super) fn measures(compared: &Compared) -> Vec<String> {
    let chosen = super::chosen(compared);
    let of_contenders = || compared.contenders.iter().flat_map(|one| &one.summary.expectations);
    let bounds = || of_contenders().filter(|one| one.scope == "each" || one.scope == "all");
    let is_shared = |bound: &&Expectation| {
        let mut each = compared.contenders.iter().map(|one| &one.summary.expectations);
        each.all(|own| own.iter().any(|one| one.text == bound.text))
    };
    let different = bounds().filter(|one| !is_shared(one));
    let shared = bounds().filter(is_shared).filter(|one| !ACTIVITY.contains(&measure(one)));
    let missed = bounds().filter(|one| one.met == Some(false));
    let mut all =
        once(missed.chain(&compared.expected).chain(different).chain(shared).map(measure));
    if !chosen.is_empty() {
        all = chosen;
    }
    all.retain(|measure| {
        compared.contenders.iter().any(|one| ranking::median(one, measure).is_some())
    });
    all
}

/// Whether the scenario expects a relation between the contenders in this measure.
pub(super) fn is_compared(compared: &Compared, name: &str) -> bool {
    compared.expected.iter().any(|one| measure(one) == name)
}

/// The properties that must fail or hold in some contender. Those that must fail are first.
pub(super) fn properties(compared: &Compared) -> Vec<String> {
    let all = || compared.contenders.iter().flat_map(|one| &one.summary.expectations);
    let with = |scope: &'static str| all().filter(move |one| one.scope == scope);
    once(with("breaks").chain(with("holds")).map(|one| one.text.as_str()))
}

/// `messages-per-op: pbft > 4 x raft` and `ok >= 300` start with their measure.
fn measure(expectation: &Expectation) -> &str {
    expectation.text.split([' ', ':']).next().unwrap_or_default()
}

/// Each name once, at its first place.
pub(super) fn once<'a>(names: impl Iterator<Item = &'a str>) -> Vec<String> {
    let mut all: Vec<String> = Vec::new();
    for name in names {
        if !all.iter().any(|known| known == name) {
            all.push(name.to_owned());
        }
    }
    all
}
