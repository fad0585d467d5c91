//! At read uncommitted, a list may show appends that never commit, and they may vanish again. The level is judged on
//! the history without them.

use crate::serializable::known::Known;
use crate::serializable::transaction::{Micro, Status, Transaction};

/// What becomes of a value that both a committed and an uncommitted transaction appended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Retried {
    /// Reads show the committed append. If this history holds, the original does.
    Kept,
    /// All its appends and elements are left out. If this history is broken, the original is.
    Dropped,
}

/// The history without uncommitted appends and their elements. None if it has none.
pub fn committed_part(known: &Known<'_>, retried: Retried) -> Option<Vec<Transaction>> {
    let is_append = |step: &Micro| matches!(step, Micro::Append { .. });
    let has_uncommitted_append = |transaction: &Transaction| {
        transaction.status != Status::Ok && transaction.micros.iter().any(is_append)
    };
    if !known.transactions.iter().any(has_uncommitted_append) {
        return None;
    }

    // A value with an uncommitted append is dropped. If it also has a committed one, `retried` decides.
    let is_dropped = |step: &Micro, value: i64| {
        let mut commits =
            known.key_of(step).writers(value).map(|at| known.status(at.txn) == Status::Ok);
        commits.clone().any(|commits| !commits)
            && (retried == Retried::Dropped || !commits.any(|commits| commits))
    };

    // Remove such appends, and their elements from the reads.
    let without = |step: &Micro, status| match step {
        Micro::Append { value, .. } if status != Status::Ok || is_dropped(step, *value) => None,
        Micro::List { key, seen } => {
            // An element that occurs more often than it was appended stays, and is reported as garbage.
            let is_excess = |value: i64| {
                seen.iter().filter(|other| **other == value).count()
                    > known.key_of(step).writers(value).count()
            };
            let remaining =
                seen.iter().copied().filter(|value| !is_dropped(step, *value) || is_excess(*value));
            Some(Micro::List { key: key.clone(), seen: remaining.collect() })
        }
        _ => Some(step.clone()),
    };

    let part = |transaction: &Transaction| Transaction {
        micros: transaction
            .micros
            .iter()
            .filter_map(|step| without(step, transaction.status))
            .collect(),
        ..*transaction
    };
    Some(known.transactions.iter().map(part).collect())
}
