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

/// The first read with a missing balance, a wrong total or a negative balance.
///
/// Without a given total, only a read before all transfers is certainly right. After a lost update, most reads are
/// wrong.
fn violation(
    task: &Task<'_>,
    audits: &[Audit],
    given: Option<i64>,
    first_transfer: Option<u32>,
) -> Option<Finding> {
    let history = task.history;

    // The total is given, or else that of the first read.
    let &(first, first_total, _) = audits.first()?;
    let expected = given.map_or(first_total, i128::from);
    let reference = &history.operations[first];
    if given.is_none() {
        let note = format!("assumed the total {expected} of the first read; --initial sets it");
        task.notes.borrow_mut().add(&note, reference.end_line);
    }

    let allows_negative = task.options.allow_negative || task.options.test.allows_negative;
    let is_certain = first_transfer.is_none_or(|transfer| reference.end < transfer);

    audits.iter().find_map(|&(index, total, lowest)| {
        let mut conflict = vec![index];
        let (name, why) = match lowest {
            None => ("nil-balance", "an account without a balance".into()),

            // If the total comes from the first read, that read belongs to the conflict.
            _ if total != expected => {
                conflict.extend(given.is_none().then_some(first));
                let first_read = history.cite(first);
                let how = match (given, is_certain) {
                    (Some(_), _) => format!(" instead of {expected}"),
                    (_, true) => {
                        format!(
                            " instead of {expected}, which {first_read} shows before any transfer"
                        )
                    }
                    _ => format!(", but {first_read} has {expected}; one of them is wrong"),
                };
                ("wrong-total", format!("the total {total}{how}"))
            }

            Some(lowest @ ..0) if !allows_negative => {
                ("negative-balance", format!("the balance {lowest}; --allow-negative accepts this"))
            }
            _ => return None,
        };
        Some(Finding::anomaly(name, conflict, format!("{} has {why}", history.cite(index))))
    })
}
