//! The facts that several checks cite for their counterexamples.

use crate::saga::{Message, Sagas, number};
use sim_core::fact::Number;
use sim_core::{Fact, Past};

/// What a fact says about a saga. None if it changes neither a step nor the outcome.
pub(super) fn words(fact: &Fact) -> Option<String> {
    let saga = Number(fact.transaction()?);
    Some(match *fact {
        Fact::Does { step, .. } => format!("does step {step} of saga {saga}"),
        Fact::Undoes { step, .. } => format!("undoes step {step} of saga {saga}"),
        Fact::Declines { step, .. } => format!("declines step {step} of saga {saga}"),
        Fact::Concludes { commits: true, .. } => format!("ends saga {saga} as completed"),
        Fact::Concludes { commits: false, .. } => format!("ends saga {saga} as undone"),
        _ => return None,
    })
}

/// Cites what has become of a step of a saga so far, and the end of the saga.
pub(super) fn step(past: &Past, transaction: u64, step: u32) {
    let local = 0;
    let all = [
        Fact::Does { transaction, step, local },
        Fact::Undoes { transaction, step, local },
        Fact::Declines { transaction, step, local },
        Fact::Concludes { transaction, commits: true },
        Fact::Concludes { transaction, commits: false },
    ];

    // The words leave out the number of the local transaction. A restart claims old facts again, so the first counts.
    let mut is_done = false;
    for fact in all {
        // A node that has done a step may decline another request for it, which does not change the step.
        let is_beside = is_done && matches!(fact, Fact::Declines { .. });
        let Some(wanted) = words(&fact).filter(|_| !is_beside) else { continue };
        let is_wanted = |fact: &Fact| {
            fact.transaction() == Some(transaction) && words(fact).as_ref() == Some(&wanted)
        };
        let claims = past.claimed(is_wanted).earlier();
        is_done |= matches!(fact, Fact::Does { .. }) && !claims.is_empty();
        claims.first(wanted.as_str());
    }
}

/// Cites the requests for a step, if their idempotency keys differ. A service cannot connect them then.
pub(super) fn keys<S: Sagas>(past: &Past, saga: u64, step: u32) {
    let key = |message: &Message<S>| match message {
        Message::Command(order) | Message::Compensate(order)
            if (number(order.saga), order.step) == (saga, step) =>
        {
            Some(order.key)
        }
        _ => None,
    };

    let first = std::cell::Cell::new(None);
    let others = past.sent(|message| {
        let Some(key) = key(message) else { return false };
        first.set(first.get().or(Some(key)));
        first.get() != Some(key)
    });
    if let Some(first) = first.get().filter(|_| !others.is_empty()) {
        let requests = past.sent(|message| key(message).is_some());
        requests.first(format!("requests step {step} with the idempotency key {first}"));
        others.first(format!("sends a message about step {step} with another idempotency key"));
    }
}
