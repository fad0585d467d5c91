//! Relations between steps and between facts.

use results::Fact;
use results::summary::SeedViolation;
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};

/// The facts of a step.
pub(crate) fn facts(step: &TraceStep) -> impl Iterator<Item = &Fact> {
    step.effects.iter().filter_map(|effect| match effect {
        TraceEffect::Claim { fact } => Some(fact),
        _ => None,
    })
}

/// Whether a text starts with the name of this request: `c1#5 put x 1`.
pub(crate) fn is_of(text: &str, request: &str) -> bool {
    text.strip_prefix(request).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
}

/// Whether a step sent the message that caused another step.
pub(crate) fn sends(step: &TraceStep, caused: &TraceStep) -> bool {
    let receiver = caused.node;
    step.effects.iter().any(|effect| match (effect, &caused.cause) {
        (TraceEffect::Send { to, text, .. }, TraceCause::Message { text: arrived, .. }) => {
            (to.is_none() || *to == receiver) && text == arrived
        }
        (TraceEffect::Ask { to, text }, TraceCause::Request { text: arrived, .. }) => {
            Some(*to) == receiver && text == arrived
        }
        (TraceEffect::Reply { client, text }, TraceCause::Answer { text: id, .. }) => {
            Some(*client) == receiver && is_of(text, id)
        }
        _ => false,
    })
}

/// Whether two facts contradict each other. `by_two` says whether two different nodes claim them.
pub(super) fn contradict(fact: &Fact, other: &Fact, by_two: bool) -> bool {
    match (fact, other) {
        (Fact::Leads { epoch: a }, Fact::Leads { epoch: b }) => by_two && a == b,
        (
            Fact::Decides { slot: a, value: x, state: s, .. },
            Fact::Decides { slot: b, value: y, state: t, .. },
        ) => a == b && (x != y || (*s != 0 && *t != 0 && s != t)),
        (
            Fact::Executes { slot: a, client: c, number: n },
            Fact::Executes { slot: b, client: d, number: m },
        ) => (c, n) == (d, m) && a != b,
        (
            Fact::Concludes { transaction: a, commits: x },
            Fact::Concludes { transaction: b, commits: y },
        ) => a == b && x != y,
        (Fact::Pays { account: a, .. }, Fact::Pays { account: b, .. }) => a == b,
        (Fact::Enters { lock: a, .. }, Fact::Enters { lock: b, .. }) => by_two && a == b,
        (
            Fact::Undoes { transaction: a, step: s, .. },
            Fact::Does { transaction: b, step: t, .. },
        ) => a == b && *s + 1 >= *t,
        (Fact::Leases { .. }, Fact::Leases { .. }) => by_two,
        _ => false,
    }
}

/// The names of the requests that a violation is about, as the texts of a trace have them.
pub(crate) fn involved(violation: &SeedViolation) -> Vec<String> {
    violation.involved.requests.iter().map(ToString::to_string).collect()
}

/// The requests that shrinking has kept. Later ones only probe the recovery.
pub(crate) fn kept_operations(trace: &Trace) -> Vec<String> {
    let of_clients =
        trace.steps.iter().filter(|step| step.node.is_some_and(|node| node.is_client()));
    let calls = of_clients.flat_map(|step| &step.effects).filter_map(|effect| match effect {
        TraceEffect::Invoke { text } => text.split(' ').next().map(str::to_owned),
        _ => None,
    });
    calls.take(trace.details.kept_operations).collect()
}
