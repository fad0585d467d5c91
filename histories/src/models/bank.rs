//! Jepsen's bank test: transfers move money between accounts, so each read of all balances has the same total.

use super::{Finding, Task};
use crate::Error;
use crate::history::{Operation, Verb};
use crate::value::Value;
use rustc_hash::FxHashMap;

/// A finished read: its index, its total, and its lowest balance.
type Audit = (usize, i128, Option<i64>);

pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let (all, given) = (&task.history.operations, task.initial_number()?);
    for indices in task.history.by_key() {
        let reads =
            indices.into_iter().filter(|at| all[*at].verb == Verb::Read && all[*at].is_ok());
        let audits = reads.map(|at| audit(at, &all[at])).collect::<Result<Vec<_>, _>>()?;
        if let Some(found) = violation(task, &audits, given) {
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

fn violation(task: &Task<'_>, audits: &[Audit], given: Option<i64>) -> Option<Finding> {
    let history = task.history;
    let mut counts = FxHashMap::<i128, usize>::default();
    audits.iter().for_each(|(_, total, _)| *counts.entry(*total).or_default() += 1);
    let (usual, common, _) = *audits.iter().rev().max_by_key(|(_, total, _)| counts[total])?;
    let expected = given.map_or(common, i128::from);
    if given.is_none() {
        let what = format!("assumed the total {common}, which most reads have; --initial sets it");
        task.notes.borrow_mut().add(&what, history.operations[usual].end_line);
    }
    audits.iter().find_map(|&(index, total, lowest)| {
        let mut conflict = vec![index];
        let (name, why) = match lowest {
            None => ("nil-balance", "an account without a balance".into()),
            _ if total != expected => {
                conflict.extend(given.is_none().then_some(usual));
                ("wrong-total", format!("the total {total} instead of {expected}"))
            }
            Some(lowest @ ..0) if !task.options.allow_negative => {
                ("negative-balance", format!("the balance {lowest}; --allow-negative accepts this"))
            }
            _ => return None,
        };
        Some(Finding::anomaly(name, conflict, format!("{} has {why}", history.cite(index))))
    })
}
