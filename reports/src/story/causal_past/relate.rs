//! Relations between steps and between facts.

use results::stored_text;
use results::summary::SeedViolation;
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use results::{Fact, Time};

/// The facts of a step.
pub(crate) fn facts(step: &TraceStep) -> impl Iterator<Item = &Fact> {
    step.effects.iter().filter_map(|effect| match effect {
        TraceEffect::Claim { fact } => Some(fact),
        _ => None,
    })
}

/// The transaction that a fact decides something about.
pub(super) fn transaction_of(fact: &Fact) -> Option<u64> {
    match *fact {
        Fact::Begins { transaction }
        | Fact::Ends { transaction }
        | Fact::Votes { transaction, .. }
        | Fact::Concludes { transaction, .. }
        | Fact::Does { transaction, .. }
        | Fact::Undoes { transaction, .. }
        | Fact::Declines { transaction, .. }
        | Fact::DeadLetters { transaction, .. } => Some(transaction),
        _ => None,
    }
}

/// Whether a text starts with the name of this request: `c1#5 put x 1`.
pub(super) fn is_of(text: &str, request: &str) -> bool {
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

/// Returns the requests that a violation names, as `c1#5` or as `c1's put x 2`. The latter means those that the checker
/// blames, or else the last such request before the violation.
pub(crate) fn involved(trace: &Trace, violation: &SeedViolation) -> Vec<String> {
    let mut found = stored_text::requests(&violation.why);
    let until = violation.at.unwrap_or(Time::NEVER);

    // The checker's blame counts only if it is about this violation.
    let blame = trace.blame.iter().filter(|blame| blame.sentence == violation.why);
    let blamed: Vec<String> =
        blame.flat_map(|blame| &blame.operations).map(ToString::to_string).collect();
    let is_blamed = |request: &str| blamed.iter().any(|known| known == request);

    // Find the requests that the violation names by their text. A later request replaces an earlier one, unless that
    // one is blamed.
    let mut named: Vec<(String, &str)> = Vec::new();
    for step in trace.steps.iter().take_while(|step| step.at <= until) {
        for effect in &step.effects {
            let (TraceEffect::Invoke { text }, Some(client)) = (effect, step.node) else {
                continue;
            };
            let Some((request, op)) = text.split_once(' ') else { continue };
            let phrase = format!("{client}'s {op}");
            if !stored_text::mentions(&violation.why, &phrase) {
                continue;
            }

            match named.iter_mut().find(|(known, _)| *known == phrase) {
                Some((_, last)) if !is_blamed(last) => *last = request,
                // The earlier request is blamed. Add this one only if it is blamed too.
                Some(_) if !is_blamed(request) => {}
                _ => named.push((phrase, request)),
            }
        }
    }

    // Add them to those that it names by their id.
    for (_, request) in named {
        if !found.iter().any(|known| known == request) {
            found.push(request.to_owned());
        }
    }
    found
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
