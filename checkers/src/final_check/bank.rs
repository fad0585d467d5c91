//! Each account and list of a bank works again, and the final balances follow from the answers to the transfers.

use super::keys::{self, Used};
use super::{Cluster, Exam, has_succeeded};
use crate::balances::{Books, Fate, PROPERTIES};
use crate::model::bank::{Bank, BankOp, BankReply, Item, OPENING, Step};
use sim_core::history::Operation;
use sim_core::outcome::Verdict;
use sim_core::{Ending, Service};

/// A larger audit would be a load of its own.
const MOST_ACCOUNTS: u32 = 10_000;
/// The pauses between two audits. With them, each wait is about twice as long as the one before.
const PAUSES: usize = 10;

pub(crate) fn check(cluster: &mut dyn Cluster<Bank>, exam: &mut Exam) {
    try_items(cluster, exam);
    let accounts = cluster.history().iter().map(|one| one.op.highest_account()).max().unwrap_or(0);
    match exam.obstacle {
        _ if accounts == 0 => {}
        Some(obstacle) => exam.skip(PROPERTIES, obstacle),
        None if !exam.is_whole => exam.skip(PROPERTIES, "a node stayed down"),
        None if accounts > MOST_ACCOUNTS => {
            exam.skip(PROPERTIES, "there were more than 10000 accounts")
        }
        None => audit(cluster, exam, accounts),
    }
}

/// Tries only the kinds of operation that the protocol has served.
fn try_items(cluster: &mut dyn Cluster<Bank>, exam: &mut Exam) {
    let mut accounts = Used::default();
    let mut lists = Used::default();
    let mut last_transfer = None;
    let mut has_lists = false;
    for one in cluster.history().iter().filter(|_| exam.tries_keys) {
        let works = one.invoked >= exam.healed && has_succeeded(one);
        match one.op {
            BankOp::Transfer { from, to, .. } => {
                accounts.see(from.into(), works);
                accounts.see(
                    to.into(),
                    works && matches!(one.returned, Some((_, Ending::Ok(BankReply::Done)))),
                );
                last_transfer = has_succeeded(one).then_some((from, to)).or(last_transfer);
            }
            BankOp::Lists(ref steps) => {
                has_lists |= has_succeeded(one);
                for step in steps {
                    let (Item::List(key) | Item::Account(key)) = step.item();
                    lists.see(key.into(), works);
                }
            }
            BankOp::Audit { .. } => {}
        }
    }
    for key in lists.doubtful().into_iter().filter(|_| has_lists) {
        keys::demand(cluster, exam, &BankOp::Lists(vec![Step::Read { key }]));
    }
    let Some((one, other)) = last_transfer else { return };
    for from in accounts.doubtful() {
        keys::demand(
            cluster,
            exam,
            &BankOp::Transfer { from, to: if from == one { other } else { one }, amount: 1 },
        );
    }
}

/// A saga may still be on its way, so the audit is repeated until it fits.
fn audit(cluster: &mut dyn Cluster<Bank>, exam: &mut Exam, accounts: u32) {
    let op = BankOp::Audit { accounts };
    let mut last = None;
    exam.is_new_question = !cluster
        .history()
        .iter()
        .any(|one| matches!(one.op, BankOp::Audit { .. }) && has_succeeded(one));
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
            exam.skip(PROPERTIES, "no final audit succeeded");
            if !exam.is_new_question {
                keys::report(exam, &Bank::show_op(&op));
            }
        }
    }
}

fn books(history: &[Operation<Bank>]) -> Books {
    let mut books = Books::new(1, OPENING as i64);
    for one in history {
        match (&one.op, &one.returned) {
            (&BankOp::Transfer { from, to, amount }, returned) => {
                books.call(
                    one.id,
                    one.invoked,
                    [from.into(), to.into(), amount.min(u32::MAX.into()) as i64],
                );
                match returned {
                    Some((at, Ending::Ok(BankReply::Done))) => books.end(one.id, *at, Fate::Done),
                    Some((at, Ending::Ok(BankReply::Declined) | Ending::Fail)) => {
                        books.end(one.id, *at, Fate::Refused)
                    }
                    Some((at, _)) => books.end(one.id, *at, Fate::Unknown),
                    None => {}
                }
            }
            (_, Some((at, Ending::Ok(BankReply::Balances(all))))) => {
                books.read(one.invoked, *at, all.iter().map(|balance| *balance as i64).collect());
            }
            _ => {}
        }
    }
    books
}
