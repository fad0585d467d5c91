//! Whether the final balances of the load `bank` follow from the answers to its transfers.

use super::wire::FOUND_OTHER;
use super::{Op, Requests, Workload, run};
use crate::json::Json;
use checkers::balances::{Books, Fate, PROPERTIES};
use checkers::final_check::{Cluster, Exam};
use serde_json::Value;
use sim_core::outcome::Verdict;
use sim_core::{Ending, NodeId, RequestId, Time, VecMap};

#[derive(Default)]
pub(crate) struct Bank {
    books: Books,
    /// Faults change the clocks of clients, so this counts calls and ends instead.
    now: Time,
    calls: VecMap<NodeId, Time>,
    /// The verdict on the last final read. Later reads may be stale, so only final ones follow it into the books.
    verdict: Option<Verdict>,
    /// Whether a read has named its accounts, so that their order is certain.
    has_names: bool,
}

impl Bank {
    pub(crate) fn new(opening: u32) -> Bank {
        Bank { books: Books::new(0, opening.into()), ..Bank::default() }
    }

    pub(crate) fn on_call(&mut self, id: RequestId, op: &Op) {
        self.now.0 += 1;
        self.calls.insert(id.client, self.now);
        if let Op::Transfer { from, to, amount } = *op {
            self.books.call(id, self.now, [from, to, amount]);
        }
    }

    pub(crate) fn on_end(&mut self, id: RequestId, op: &Op, ending: &Ending<Json>, is_final: bool) {
        self.now.0 += 1;
        match (op, ending) {
            (Op::Transfer { .. }, Ending::Unknown) => self.books.end(id, self.now, Fate::Unknown),
            (Op::Transfer { .. }, Ending::Ok(it)) if it.0 != FOUND_OTHER => {
                self.books.end(id, self.now, Fate::Done)
            }
            (Op::Transfer { .. }, _) => self.books.end(id, self.now, Fate::Refused),
            (Op::Read, Ending::Ok(result)) if is_final || self.verdict.is_none() => {
                let read = result.value();
                self.has_names = read.is_object();
                self.books.read(self.calls[&id.client], self.now, balances(&read));
                self.verdict = is_final.then(|| self.books.verdict());
            }
            _ => {}
        }
    }

    fn is_unordered(&self) -> bool {
        !self.has_names && self.verdict != Some(Verdict::Holds) && self.books.has_unordered_reads()
    }

    /// A replica may only be late.
    pub(crate) fn needs_another_read(&self) -> bool {
        matches!(self.verdict, Some(Verdict::Broken | Verdict::Unknown)) && !self.is_unordered()
    }
}

/// The balances from account 0 on.
fn balances(read: &Value) -> Vec<i64> {
    (0_usize..)
        .map_while(|account| read.get(account).or(read.get(account.to_string()))?.as_i64())
        .collect()
}

/// The clients have sent the final reads already, as tasks of the [recovery](super::recovery).
pub(crate) fn judge(_: &mut dyn Cluster<Requests>, exam: &mut Exam) {
    run::with(|run| match run.bank.verdict {
        _ if run.workload != Workload::Bank => {}
        None => exam.skip(PROPERTIES, "no final read succeeded"),
        Some(Verdict::Holds) => exam.verdicts.extend(run.bank.books.judge()),
        _ if run.bank.is_unordered() => {
            exam.skip(PROPERTIES, "reads do not list the balances in the order of the accounts")
        }
        _ => match exam.obstacle {
            Some(obstacle) => exam.skip(PROPERTIES, obstacle),
            None => exam.verdicts.extend(run.bank.books.judge()),
        },
    });
}
