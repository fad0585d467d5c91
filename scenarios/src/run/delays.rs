//! Points to `max_delay` if a user's protocol fails that needs timely messages, and has not said how timely.

use super::{Case, Runner};
use sim_core::fault::FaultKind;
use sim_core::outcome::{Outcome, Verdict};

pub(super) fn add_note(runner: &Runner<'_>, case: &Case<'_>, outcome: &mut Outcome) {
    let entry = runner.entry();
    if entry.is_shipped()
        || outcome.verdict() != Verdict::Broken
        || entry.delay_bound(&case.options).is_some()
    {
        return;
    }
    let has_failed =
        |name: &str| outcome.finding(name).is_some_and(|one| one.verdict == Verdict::Broken);
    if entry
        .promises(&case.options)
        .iter()
        .any(|one| has_failed(one.property) && !one.under.contains(&FaultKind::Delay))
    {
        let note = format!(
            "messages took up to {} in a failed run, and the promise does not cover `delay`. If the protocol needs \
             faster messages, declare their limit with `Description::max_delay`",
            case.scenario.network.longest_delay().short()
        );
        outcome.notes.add(&note, None);
    }
}
