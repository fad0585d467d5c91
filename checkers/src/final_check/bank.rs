//! Each account and list of a bank works again, and the final balances follow from the answers to the transfers.

use super::keys::{self, Used};
use super::{Cluster, Exam, has_succeeded};
use crate::balances::{Books, Fate, PROPERTIES};
use crate::model::bank::{Bank, BankOp, BankReply, Item, OPENING, Step};
use sim_core::history::Operation;
use sim_core::outcome::Verdict;
use sim_core::{Ending, Service};

/// A larger audit would be a load of its own.
const MAX_ACCOUNTS: u32 = 10_000;
/// The pauses between two audits. With them, each wait is about twice as long as the one before.
const PAUSES: usize = 10;

pub(crate) fn check(cluster: &mut dyn Cluster<Bank>, exam: &mut Exam) {
    try_items(cluster, exam);
    let accounts =
        cluster.history().iter().map(|operation| operation.op.highest_account()).max().unwrap_or(0);
    match exam.obstacle {
        _ if accounts == 0 => {}
        Some(obstacle) => exam.skip(PROPERTIES, obstacle),
        None if !exam.is_whole => exam.skip(PROPERTIES, "a node stayed down"),
        None if accounts > MAX_ACCOUNTS => {
            exam.skip(PROPERTIES, "there were more than 10,000 accounts")
        }
        None => audit(cluster, exam, accounts),
    }
}

/// Tries each account and list that has not worked since all faults healed. It uses only the kinds of operation that
/// the protocol has served.
fn try_items(cluster: &mut dyn Cluster<Bank>, exam: &mut Exam) {
    if !exam.tries_keys {
        return;
    }

    // Find the items that were used, and those that have worked again.
    let mut accounts = Used::default();
    let mut lists = Used::default();
    let mut last_transfer = None;
    let mut has_lists = false;
    for operation in cluster.history() {
        let is_success = has_succeeded(operation);
        let works = is_success && operation.invoked >= exam.healed;
        match operation.op {
            // A transfer reaches its second account only if the money has moved.
            BankOp::Transfer { from, to, .. } => {
                let has_moved =
                    matches!(operation.returned, Some((_, Ending::Ok(BankReply::Done))));
                accounts.observe(from.into(), works);
                accounts.observe(to.into(), works && has_moved);
                if is_success {
                    last_transfer = Some((from, to));
                }
            }
            BankOp::Lists(ref steps) => {
                for step in steps {
                    let Item::List(key) = step.item() else { continue };
                    has_lists |= is_success;
                    lists.observe(key.into(), works);
                }
            }
            BankOp::Audit { .. } => {}
        }
    }

    // Read each list that has not worked again.
    if has_lists {
        for key in lists.doubtful() {
            keys::demand(cluster, exam, &BankOp::Lists(vec![Step::Read { key }]));
        }
    }

    // Transfer from each doubtful account to another one, which the last successful transfer has used.
    let Some((first, second)) = last_transfer else { return };
    for from in accounts.doubtful() {
        let to = if from == first { second } else { first };
        keys::demand(cluster, exam, &BankOp::Transfer { from, to, amount: 1 });
    }
}

/// A saga may still be on its way, so the audit is repeated until it fits.
fn audit(cluster: &mut dyn Cluster<Bank>, exam: &mut Exam, accounts: u32) {
    let op = BankOp::Audit { accounts };
    let mut last = None;
    exam.is_new_question = !cluster
        .history()
        .iter()
        .any(|operation| matches!(operation.op, BankOp::Audit { .. }) && has_succeeded(operation));

    exam.begin(cluster);
    while let Some(BankReply::Balances(_)) = exam.ask(cluster, &op, None) {
        if last.insert(books(cluster.history())).verdict() == Verdict::Holds {
            break;
        }
        (0..PAUSES).for_each(|_| _ = exam.pause(cluster));
    }

    match (last, exam.obstacle) {
        (_, Some(obstacle)) => exam.skip(PROPERTIES, obstacle),
        (Some(books), _) => exam.verdicts.extend(books.judge()),
        (None, _) => {
            exam.skip(PROPERTIES, "no final read of all accounts succeeded");
            if !exam.is_new_question {
                keys::report(exam, &Bank::show_op(&op));
            }
        }
    }
}

/// Enters the transfers and the audits of a history into the books.
fn books(history: &[Operation<Bank>]) -> Books {
    let mut books = Books::new(1, OPENING as i64);
    for Operation { id, op, invoked, returned, .. } in history {
        match (op, returned) {
            // Each transfer counts from its call, because it may take effect without an answer.
            (&BankOp::Transfer { from, to, amount }, returned) => {
                let amount = amount.min(u32::MAX.into()) as i64;
                books.call(*id, *invoked, [from.into(), to.into(), amount]);
                match returned {
                    Some((at, Ending::Ok(BankReply::Done))) => books.end(*id, *at, Fate::Done),
                    Some((at, Ending::Ok(BankReply::Declined) | Ending::Fail)) => {
                        books.end(*id, *at, Fate::Refused)
                    }
                    Some((at, _)) => books.end(*id, *at, Fate::Unknown),
                    None => {}
                }
            }

            // An audit counts only if it has returned balances.
            (_, Some((at, Ending::Ok(BankReply::Balances(all))))) => {
                books.read(*invoked, *at, all.iter().map(|balance| *balance as i64).collect());
            }
            _ => {}
        }
    }
    books
}
