//! Finds the transactions that a violation needs: together they are broken, and without any one of them they are not.

use crate::serializable::attempt::Check;
use crate::serializable::excerpt::{Excerpt, witnesses};
use crate::serializable::known::{Findings, Known};
use crate::serializable::transaction::Transaction;
use crate::serializable::{Demand, Judgement};
use crate::shrink::shrink;
use sim_core::outcome::Verdict;
use std::collections::BTreeSet;

/// The most work for shrinking one conflict, in the units of the meter.
const EFFORT: usize = 20_000_000;
const ROUNDS: usize = 3;

/// Completes and shrinks the conflict of a broken history. If `is_proof`, the judgement has an anomaly whose
/// transactions must stay in the conflict. Otherwise it gets an anomaly. Returns none if the limit on work ends this
/// early.
pub(crate) fn explain(
    check: Check<'_>,
    history: &[Transaction],
    judgement: &mut Judgement,
    is_proof: bool,
) -> Option<()> {
    let demand = Demand { lists_allowed: false, ..*check.demand };
    let check = Check { demand: &demand, ..check };
    let known = Known::of(history, None, &mut Findings::default(), check.meter)?;

    // Judge each candidate as a history of its own, together with the transactions that must stay.
    let fixed = if is_proof { judgement.conflict.clone() } else { Vec::new() };
    let is_broken = |others: &[usize]| {
        let excerpt = Excerpt::of(&known, &union(&fixed, others));
        let (judgement, _) = check.decide(&excerpt.transactions);
        judgement.verdict == Verdict::Broken
    };

    // Find a start that is broken on its own: the conflict, then also its witnesses, and at last the whole history.
    let mut others = judgement.conflict.clone();
    if !is_broken(&others) {
        others.extend(witnesses(&known, &judgement.conflict));
    }
    if !is_broken(&others) {
        others = (0..history.len()).collect();
    }
    others = union(&fixed, &others);
    others.retain(|txn| fixed.binary_search(txn).is_err());

    // Shrink it within a limit of work. Without a verdict, `shrink` stops.
    let limit = check.meter.spent() + EFFORT;
    let mut still_fails = |fewer: &[usize]| {
        let may_proceed = check.meter.spend(0).is_some() && check.meter.spent() < limit;
        if may_proceed { Some(is_broken(fewer)) } else { None }
    };
    for _ in 0..ROUNDS {
        let fewest = union(&fixed, &shrink(others, &mut still_fails));
        judgement.conflict = fewest.clone();
        if is_proof {
            break;
        }

        // Describe the anomaly of the result. If it names further transactions, add them and shrink again, because they
        // may make another one needless.
        judgement.anomalies = check.illustrate(&Excerpt::of(&known, &fewest))?;
        others = union(&fewest, &judgement.forbidden().next()?.transactions);
        judgement.conflict = others.clone();
        if others == fewest {
            break;
        }
    }
    Some(())
}

/// The transactions of both lists, sorted and without repetitions.
fn union(first: &[usize], second: &[usize]) -> Vec<usize> {
    Vec::from_iter(BTreeSet::from_iter(first.iter().chain(second).copied()))
}
