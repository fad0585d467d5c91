//! Jepsen's bank test: transfers move money between accounts. So each read of all balances has the same total, and its
//! balances follow from the transfers.

mod search;
mod transfers;

use super::{Finding, Task};
use crate::Error;
use crate::history::{Operation, Verb};
use crate::value::Value;
use results::outcome::Verdict;

/// A finished read: its index, its total, and its lowest balance.
type Audit = (usize, i128, Option<i64>);

pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let all = &task.history.operations;
    let given = given_total(task)?;
    let mut has_compared_totals = false;
    let mut worst: Option<Finding> = None;

    for indices in task.history.by_key_with(|operation| operation.verb == Verb::Transfer) {
        if !task.spend(indices.len()) {
            return Ok(Finding::undecided(""));
        }
        let first_transfer =
            indices.iter().find(|at| all[**at].verb == Verb::Transfer).map(|at| all[*at].call);
        let is_read = |at: &usize| all[*at].verb == Verb::Read && all[*at].is_ok();
        let mut reads = Vec::from_iter(indices.iter().copied().filter(is_read));
        reads.sort_by_key(|at| all[*at].end);

        let audits = reads.iter().map(|at| audit(*at, &all[*at])).collect::<Result<Vec<_>, _>>()?;
        if let Some(found) = violation(task, &audits, given, first_transfer) {
            return Ok(found);
        }
        has_compared_totals |= reads.len() + usize::from(given.is_some()) > 1;

        // A history without any transfer claims nothing about them.
        if first_transfer.is_some() && !task.history.is_simulated {
            let found = transfers::judge(task, &indices, &reads)?;
            if found.verdict == Verdict::Broken {
                return Ok(found);
            }
            // One bank whose transfers were checked is evidence enough.
            let rank = |found: &Finding| (found.verdict != Verdict::NotJudged, found.verdict);
            worst = worst.into_iter().chain([found]).max_by_key(rank);
        }
    }

    let worst = worst.unwrap_or_default();
    if worst.verdict == Verdict::Holds && !has_compared_totals {
        let why = "a single read cannot have a wrong total; give the right one with --initial";
        return Ok(Finding::not_judged(why));
    }
    Ok(worst)
}

/// The total that `--initial` or the stored test gives.
fn given_total(task: &Task<'_>) -> Result<Option<i128>, Error> {
    let initial = &task.options.initial;
    let Some(balances) = balances(initial) else {
        return Ok(task.initial_number()?.or(task.options.test.total).map(i128::from));
    };
    let total: Option<i128> = balances.iter().map(|(_, one)| one.int().map(i128::from)).sum();
    let wrong = || format!("--initial is {initial}; expected whole numbers as balances");
    total.map(Some).ok_or_else(|| Error::new(0, wrong()))
}

/// The accounts of a map or a list, with their balances. The accounts of a list are its positions.
fn balances(value: &Value) -> Option<Vec<(Value, &Value)>> {
    match value {
        Value::Map(accounts) => Some(accounts.iter().map(|(key, to)| (key.clone(), to)).collect()),
        Value::List(balances) => Some((0..).map(Value::Int).zip(balances).collect()),
        _ => None,
    }
}

fn audit(index: usize, read: &Operation) -> Result<Audit, Error> {
    let balances =
        balances(&read.value).ok_or_else(|| read.expected("a map from accounts to balances"))?;
    if balances.iter().any(|(_, balance)| balance.int().is_none() && !balance.is_nil()) {
        return Err(read.expected("whole numbers as balances"));
    }
    let numbers = balances.iter().map(|(_, balance)| balance.int());
    Ok((index, numbers.clone().flatten().map(i128::from).sum(), numbers.min().unwrap_or(Some(0))))
}

/// Finds the first read with a missing balance, a wrong total or a negative balance.
fn violation(
    task: &Task<'_>,
    audits: &[Audit],
    given: Option<i128>,
    first_transfer: Option<u32>,
) -> Option<Finding> {
    let history = task.history;

    // Without a given total, expect that of the first read.
    let &(first, first_total, _) = audits.first()?;
    let expected = given.unwrap_or(first_total);
    let reference = &history.operations[first];
    if given.is_none() {
        let note = format!(
            "assumed that the total is {expected}, as in the first read; set it with --initial"
        );
        task.notes.borrow_mut().add(&note, reference.end_line);
    }

    let allows_negative = task.options.allow_negative || task.options.test.allows_negative;
    for &(index, total, lowest) in audits {
        let Some(lowest) = lowest else {
            let why = format!("{} has an account without a balance", history.cite(index));
            return Some(Finding::anomaly("nil-balance", vec![index], why));
        };

        if total != expected {
            let mut conflict = vec![index];
            let mut why = format!("{} has the total {total}", history.cite(index));

            // Say where the expected total comes from. The first read is certainly right only if it ended before all
            // transfers, because most reads are wrong after a lost update.
            if given.is_some() {
                why += &format!(" instead of {expected}");
            } else {
                conflict.push(first);
                let first_read = history.cite(first);
                let is_certain = first_transfer.is_none_or(|transfer| reference.end < transfer);
                why += &if is_certain {
                    format!(" instead of {expected}, which {first_read} shows before any transfer")
                } else {
                    format!(", but {first_read} has {expected}; one of them is wrong")
                };
            }
            return Some(Finding::anomaly("wrong-total", conflict, why));
        }

        if lowest < 0 && !allows_negative {
            let read = history.cite(index);
            let why = format!("{read} has the balance {lowest}; --allow-negative accepts this");
            return Some(Finding::anomaly("negative-balance", vec![index], why));
        }
    }
    None
}
