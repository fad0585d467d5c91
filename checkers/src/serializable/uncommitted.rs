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
    known
        .transactions
        .iter()
        .find(|one| one.status != Status::Ok && one.micros.iter().any(is_append))?;
    let is_dropped = |step: &Micro, value: i64| {
        let mut commits =
            known.key_of(step).writers(value).map(|at| known.status(at.txn) == Status::Ok);
        commits.clone().any(|commits| !commits)
            && (retried == Retried::Dropped || !commits.any(|commits| commits))
    };
    let without = |step: &Micro, status| match step {
        Micro::Append { value, .. } if status != Status::Ok || is_dropped(step, *value) => None,
        Micro::List { key, seen } => {
            // An element that occurs more often than it was appended stays, and is reported as garbage.
            let is_excess = |value: i64| {
                seen.iter().filter(|other| **other == value).count()
                    > known.key_of(step).writers(value).count()
            };
            let kept =
                seen.iter().copied().filter(|value| !is_dropped(step, *value) || is_excess(*value));
            Some(Micro::List { key: key.clone(), seen: kept.collect() })
        }
        _ => Some(step.clone()),
    };
    let part = |one: &Transaction| Transaction {
        micros: one.micros.iter().filter_map(|step| without(step, one.status)).collect(),
        ..*one
    };
    Some(known.transactions.iter().map(part).collect())
}
