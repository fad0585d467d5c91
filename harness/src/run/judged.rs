//! Checks the history of the clients, with the checker that fits the service.

use checkers::linearizable::{check_told_cancellable, places};
use checkers::model::{ClientCheck, HistoryVerdict, Judged, Model};
use checkers::serializable::{self, Level, Transaction};
use sim_core::history::{History, Operation};
use sim_core::outcome::Verdict;
use sim_core::trace::{TraceBlame, TraceOperation};
use sim_core::{Ending, RequestId, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Checks a history. `order` is a first guess for the order in which the requests took effect. `budget` limits the
/// search for a valid order.
pub(super) fn judge<S: Model>(
    history: &History<S>,
    order: &[RequestId],
    client_check: Option<&dyn ClientCheck<S>>,
    budget: u64,
    is_cancelled: &dyn Fn() -> bool,
) -> HistoryVerdict {
    // Run the checker that the service has chosen. The `const` conditions keep unused checkers out of its code.
    let judged = S::judged();
    let mut verdicts = match judged {
        _ if is_cancelled() => HistoryVerdict {
            verdict: Verdict::Unknown,
            why: "the run was stopped".to_owned(),
            ..HistoryVerdict::default()
        },
        Judged::Linearizable if const { is_ordered::<S>() } => {
            as_operations(check_told_cancellable(&history.operations, order, budget, is_cancelled))
        }
        Judged::Linearizable => panic!("`Model::judged` contradicts `Model::JUDGED`"),
        Judged::Transactions(micros) => {
            as_transactions(serializable::from_history(history, micros))
        }
        Judged::ByLoad(_) if const { matches!(S::JUDGED, Judged::ByLoad(_)) } => {
            client_check.map(|check| check.judge(history, budget, is_cancelled)).unwrap_or_default()
        }
        Judged::Beliefs | Judged::ByLoad(_) => HistoryVerdict::default(),
    };

    // Note whether any checked operation has succeeded, because otherwise the check proves nothing.
    let has_replies = history.operations.iter().any(|operation| {
        let Some((_, Ending::Ok(reply))) = &operation.returned else { return false };
        match &judged {
            // Among transactions on lists, count only those. A transfer has no micro-operations, and shows nothing.
            Judged::Transactions(micros) if verdicts.operations > 0 => {
                !micros(&operation.op, Some(reply)).is_empty()
            }
            _ => true,
        }
    });

    // Writes alone fit every order, even if all of them were lost.
    let shows_state = |operation: &Operation<S>| {
        matches!(operation.returned, Some((_, Ending::Ok(_)))) && !S::is_blind(&operation.op)
    };
    if verdicts.verdict == Verdict::Holds
        && has_replies
        && !history.operations.iter().any(shows_state)
    {
        verdicts.verdict = Verdict::NotJudged;
        verdicts.why = "only writes succeeded; add a read".to_owned();
    }

    HistoryVerdict { property: judged.property().or(verdicts.property), has_replies, ..verdicts }
}

/// The operations of these requests. A request that occurs twice counts at its first place.
pub(super) fn in_order<'a, S: Model>(
    history: &'a History<S>,
    order: &[RequestId],
) -> Vec<&'a Operation<S>> {
    let all = &history.operations;
    indices(order, all.len(), &|index| all[index].id).iter().map(|index| &all[*index]).collect()
}

fn indices(order: &[RequestId], count: usize, id: &dyn Fn(usize) -> RequestId) -> Vec<usize> {
    let mut by_id = BTreeMap::new();
    by_id.extend((0..count).map(|index| (id(index), index)));
    order.iter().filter_map(|request| by_id.remove(request)).collect()
}

const fn is_ordered<S: Model>() -> bool {
    matches!(S::JUDGED, Judged::Linearizable)
}

fn as_operations(judgement: checkers::Judgement) -> HistoryVerdict {
    HistoryVerdict {
        verdict: judgement.verdict,
        why: judgement.why(),
        at: judgement.explanation.as_ref().map(|explanation| explanation.at),
        operations: judgement.operations,
        keys: judgement.keys,
        blame: judgement.explanation.as_ref().map(|explanation| TraceBlame {
            key: explanation.key,
            operations: explanation.operations.clone(),
            at: explanation.at,
            sentence: explanation.sentence.clone(),
        }),
        ..HistoryVerdict::default()
    }
}

fn as_transactions(mut transactions: Vec<Transaction>) -> HistoryVerdict {
    transactions.retain(|transaction| !transaction.micros.is_empty());
    let judgement = serializable::judge(&transactions, Level::StrictSerializable);
    let seen = |worst: &serializable::Anomaly| {
        worst.transactions.iter().filter_map(|index| transactions[*index].returned).max()
    };
    let mut keys = BTreeSet::new();
    keys.extend(
        transactions
            .iter()
            .flat_map(|transaction| &transaction.micros)
            .map(serializable::Micro::key),
    );
    HistoryVerdict {
        verdict: judgement.verdict,
        why: judgement.why(),
        at: judgement.forbidden().next().and_then(seen),
        operations: transactions.len() as u64,
        keys: keys.len() as u64,
        ..HistoryVerdict::default()
    }
}

/// The operations of the clients as text. For linearizable histories, each has a time at which it can have taken
/// effect.
pub(super) fn shown<S: Model>(history: &History<S>) -> Vec<TraceOperation> {
    let is_ordered = matches!(S::judged(), Judged::Linearizable);
    let places = match is_ordered {
        true if const { self::is_ordered::<S>() } => places(&history.operations),
        _ => vec![None; history.operations.len()],
    };

    let operations = history.operations.iter().zip(places);
    let shown = |(operation, place): (&Operation<S>, Option<(usize, Time)>)| {
        let returned = operation.returned.as_ref();
        let (reply, done) = match returned.map(|(_, ending)| ending) {
            Some(Ending::Ok(reply)) => (S::show_reply(reply), Some(true)),
            Some(Ending::Fail) => (String::new(), Some(false)),
            Some(Ending::Unknown) | None => (String::new(), None),
        };
        TraceOperation {
            id: operation.id,
            op: S::show_op(&operation.op),
            reply,
            invoked: operation.invoked,
            returned: returned.map(|(at, _)| *at),
            done,
            key: if is_ordered { S::key(&operation.op) } else { 0 },
            point: place.map(|(_, point)| point),
            position: place.map(|(position, _)| position),
        }
    };
    operations.map(shown).collect()
}
