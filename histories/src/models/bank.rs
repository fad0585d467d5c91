//! Jepsen's bank test: transfers move money between accounts, so each read of all balances has the same total.

use super::{Finding, Task};
use crate::Error;
use crate::history::{Operation, Verb};
use crate::value::Value;

/// A finished read: its index, its total, and its lowest balance.
type Audit = (usize, i128, Option<i64>);

pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let all = &task.history.operations;
    let given = task.initial_number()?.or(task.options.test.total);
    for indices in task.history.by_key() {
        if !task.spend(indices.len()) {
            return Ok(Finding::undecided(""));
        }
        let first_transfer =
            indices.iter().find(|at| all[**at].verb == Verb::Transfer).map(|at| all[*at].call);
        let reads =
            indices.into_iter().filter(|at| all[*at].verb == Verb::Read && all[*at].is_ok());
        let mut audits = reads.map(|at| audit(at, &all[at])).collect::<Result<Vec<_>, _>>()?;
        audits.sort_by_key(|(at, ..)| all[*at].end);
        if let Some(found) = violation(task, &audits, given, first_transfer) {
            return Ok(found);
        }
    }
    Ok(Finding::default())
}

fn audit(index: usize, read: &Operation) -> Result<Audit, Error> {
    let balances: Vec<&Value> = match &read.value {
        Value::Map(accounts) => accounts.iter().map(|(_, balance)| balance).collect(),
        Value::List(balances) => balances.iter().collect(),
        _ => return Err(read.expected("a map from accounts to balances")),
    };
    if balances.iter().any(|balance| balance.int().is_none() && !balance.is_nil()) {
        return Err(read.expected("whole numbers as balances"));
    }
    let numbers = balances.iter().map(|balance| balance.int());
    Ok((index, numbers.clone().flatten().map(i128::from).sum(), numbers.min().unwrap_or(Some(0))))
}

/// Finds the first read with a missing balance, a wrong total or a negative balance.
fn violation(
    task: &Task<'_>,
    audits: &[Audit],
    given: Option<i64>,
    first_transfer: Option<u32>,
) -> Option<Finding> {
    let history = task.history;

    // Without a given total, expect that of the first read.
    let &(first, first_total, _) = audits.first()?;
    let expected = given.map_or(first_total, i128::from);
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
