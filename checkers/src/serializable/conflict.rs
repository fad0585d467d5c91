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

/// Completes and shrinks the conflict of a broken history. If `is_proof`, it has an anomaly, whose transactions stay.
/// Otherwise it gets one.
pub fn explain(
    check: Check<'_>,
    history: &[Transaction],
    judgement: &mut Judgement,
    is_proof: bool,
) -> Option<()> {
    let demand = Demand { lists_allowed: false, ..*check.demand };
    let check = Check { demand: &demand, ..check };
    let known = Known::of(history, None, &mut Findings::default(), check.meter)?;

    // A candidate is judged as a history of its own, together with the transactions that must stay.
    let fixed = if is_proof { judgement.conflict.clone() } else { Vec::new() };
    let with_fixed =
        |others: &[usize]| Vec::from_iter(BTreeSet::from_iter(fixed.iter().chain(others).copied()));
    let is_broken = |others: &[usize]| {
        check.decide(&Excerpt::of(&known, &with_fixed(others)).transactions).0.verdict
            == Verdict::Broken
    };

    // Find a start that is broken on its own: the conflict, then also its witnesses, and at last the whole history.
    let mut others = judgement.conflict.clone();
    if !is_broken(&others) {
        others.extend(witnesses(&known, &judgement.conflict));
    }
    if !is_broken(&others) {
        others = (0..history.len()).collect();
    }
    others = with_fixed(&others);
    others.retain(|txn| fixed.binary_search(txn).is_err());

    // Shrink it within a limit of work, and describe the anomaly of the result.
    let limit = check.meter.spent() + EFFORT;
    let goes_on = || check.meter.spend(0).is_some() && check.meter.spent() < limit;
    // The anomaly can name a stand-in. As a member, that may make another transaction needless.
    for _ in 0..ROUNDS {
        let fewest = with_fixed(&shrink(others, &mut |fewer| goes_on().then(|| is_broken(fewer))));
        judgement.conflict = fewest.clone();
        if is_proof {
            break;
        }
        judgement.anomalies = check.illustrate(&Excerpt::of(&known, &fewest))?;
        others = with_fixed(&[&fewest[..], &judgement.forbidden().next()?.transactions].concat());
        judgement.conflict = others.clone();
        if others == fewest {
            break;
        }
    }
    Some(())
}
