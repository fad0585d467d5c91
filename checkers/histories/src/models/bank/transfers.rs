//! Whether the balances of each read follow from the transfers.
//!
//! A bank promises snapshots, but not recent ones. So a read may show any of the transfers that have not failed and
//! that started before it ended, each at most once. A final read must also show all that succeeded before it started.

use super::search::{Found, Payment, search};
use super::{Finding, Task, balances};
use crate::Error;
use crate::history::{Operation, Status, Verb};
use crate::value::{Numbering, Value};
use results::outcome::Verdict;

/// How many transfers of each kind the first search for a read considers.
const NARROWEST: usize = 4;
/// The limits of the searches for a read, in looks at a transfer.
const EFFORTS: [usize; 2] = [100_000, 5_000_000];
/// How many transfers back the search for a stale read can start.
const STALEST: usize = 2_000;

#[derive(Clone, Copy)]
struct Transfer {
    /// Its index in the history.
    index: usize,
    payment: Payment,
    /// For a transfer with an unknown result: whether the previous read was explained with it.
    is_assumed: bool,
}

/// The transfers that had started when a read ended. Reads are visited in the order of their ends.
struct Ledger<'t> {
    task: &'t Task<'t>,
    /// The balances after the finished and the assumed transfers. Each search starts from them.
    expected: Vec<i128>,
    /// The successful transfers that had ended when one of the reads so far started.
    finished: Vec<Transfer>,
    /// The other successful transfers.
    running: Vec<Transfer>,
    unknown: Vec<Transfer>,
}

/// Judges the operations on one bank. `reads` are the successful ones, in the order of their ends.
pub(crate) fn judge(task: &Task<'_>, indices: &[usize], reads: &[usize]) -> Result<Finding, Error> {
    let history = task.history;
    let all = &history.operations;
    let Some(&last) = reads.iter().max() else { return Ok(unchecked()) };

    // Start from the given balances, or else from those of the first read.
    let first = balances(&task.options.initial).is_none().then_some(reads[0]);
    let opening = first.map_or(&task.options.initial, |first| &all[first].value);
    let opened = first.map_or(0, |first| all[first].end);

    let mut accounts = Numbering::default();
    for value in reads.iter().map(|read| &all[*read].value).chain([opening]) {
        by_account(value, &mut accounts);
    }
    let transfers = transfers(task, indices, opening, &mut accounts)?;
    let expected = by_account(opening, &mut accounts);
    let mut ledger =
        Ledger { task, expected, finished: Vec::new(), running: Vec::new(), unknown: Vec::new() };
    if let Some(first) = first {
        ledger.take_back(&transfers, &all[first]);
    }

    // Without a final read, the last one is the only evidence that no transfer is lost.
    let has_final = reads.iter().any(|read| all[*read].is_final);
    let mut worst = Finding::default();
    let mut has_reached_limit = false;
    let mut waiting = transfers.iter().peekable();
    for &read in reads {
        while let Some(transfer) = waiting.next_if(|next| all[next.index].call < all[read].end) {
            ledger.start(*transfer);
        }
        ledger.finish_before(&all[read]);

        // After one search has reached its limit, only a read that must be recent is worth another.
        let must_be_recent = all[read].is_final || (!has_final && read == last);
        if has_reached_limit && !must_be_recent {
            continue;
        }

        let seen = by_account(&all[read].value, &mut accounts);
        let recent = must_be_recent.then(|| ledger.explain(&seen, Some(&all[read])));
        let stale = match recent {
            Some(Verdict::Holds) => continue,
            Some(Verdict::Unknown) => return Ok(too_hard(task, read)),
            _ => ledger.explain(&seen, None),
        };

        match (stale, all[read].is_final) {
            (Verdict::Broken, _) | (_, true) => {
                let found =
                    ledger.violation(read, first, stale != Verdict::Broken, &seen, &accounts);
                return Ok(found);
            }
            (Verdict::Holds, false) if must_be_recent => worst = lost_or_late(task, read),
            (Verdict::Holds, false) => {}
            _ => {
                has_reached_limit = true;
                worst = too_hard(task, read);
            }
        }
    }

    // A lost transfer shows only if it lies between the known balances and a read that must contain it.
    let decisive = reads.iter().filter(|read| all[**read].is_final).max().unwrap_or(&last);
    let mut succeeded = transfers.iter().map(|one| &all[one.index]).filter(|one| one.is_ok());
    let is_unchecked = succeeded.clone().next().is_some()
        && !succeeded.any(|transfer| opened < transfer.call && transfer.end < all[*decisive].call);
    Ok(if is_unchecked && worst.verdict == Verdict::Holds { unchecked() } else { worst })
}

/// The balances in the order of the accounts' numbers. An account that is left out has nothing.
fn by_account(value: &Value, accounts: &mut Numbering) -> Vec<i128> {
    let mut all = vec![0; accounts.values.len()];
    for (account, balance) in balances(value).unwrap_or_default() {
        let number = account_number(&account, accounts);
        all.resize(accounts.values.len(), 0);
        all[number] += i128::from(balance.int().unwrap_or(0));
    }
    all
}

/// The names of an object in JSON are texts, even if the transfers have numbers as accounts.
fn account_number(account: &Value, accounts: &mut Numbering) -> usize {
    accounts.number(&account.text().parse().map_or_else(|_| account.clone(), Value::Int)) as usize
}

/// The transfers that may have taken effect, in the order of their calls.
fn transfers(
    task: &Task<'_>,
    indices: &[usize],
    opening: &Value,
    accounts: &mut Numbering,
) -> Result<Vec<Transfer>, Error> {
    let mut transfers = Vec::new();
    for &index in indices {
        let operation = &task.history.operations[index];
        if operation.verb != Verb::Transfer || operation.status == Status::Fail {
            continue;
        }

        let [from, to, amount] = match operation.value.items() {
            [from, to, amount] => [from, to, amount],
            _ => ["from", "to", "amount"].map(|name| operation.value.get(name)),
        };
        let Some(amount) = amount.int().filter(|_| !from.is_nil() && !to.is_nil()) else {
            return Err(operation.expected(
                "`from`, `to` and a whole number as `amount`. To check only the totals, write --ignore transfer",
            ));
        };

        let [from, to] = [from, to].map(|account| account_number(account, accounts));
        if matches!(opening, Value::List(list) if from.max(to) >= list.len()) {
            return Err(operation.expected("accounts that are positions in the reads, from 0"));
        }
        let payment = Payment { from, to, amount: i128::from(amount).abs() };
        let payment = if amount < 0 { payment.reversed() } else { payment };
        if from != to && amount != 0 {
            transfers.push(Transfer { index, payment, is_assumed: false });
        }
    }
    Ok(transfers)
}

impl Ledger<'_> {
    fn operation(&self, transfer: &Transfer) -> &Operation {
        &self.task.history.operations[transfer.index]
    }

    /// Derives the opening balances from the first read. That read may or may not show a transfer that had started, so
    /// taking the transfer back is like another transfer with an unknown result.
    fn take_back(&mut self, transfers: &[Transfer], first: &Operation) {
        for transfer in transfers {
            let operation = self.operation(transfer);
            let is_assumed = operation.ret() < first.call;
            let payment = transfer.payment.reversed();
            if operation.call < first.end && !(is_assumed && first.is_final) {
                self.unknown.push(Transfer { payment, is_assumed, ..*transfer });
            }
            if is_assumed {
                payment.apply(&mut self.expected);
            }
        }
    }

    fn start(&mut self, transfer: Transfer) {
        if self.operation(&transfer).is_ok() {
            self.running.push(transfer);
        } else {
            self.unknown.push(transfer);
        }
    }

    fn finish_before(&mut self, read: &Operation) {
        let all = &self.task.history.operations;
        for transfer in self.running.extract_if(.., |one| all[one.index].end < read.call) {
            transfer.payment.apply(&mut self.expected);
            self.finished.push(transfer);
        }
    }

    /// Whether some of the transfers lead to these balances. They include all that succeeded before `recent` started.
    fn explain(&mut self, seen: &[i128], recent: Option<&Operation>) -> Verdict {
        let mut surplus =
            Vec::from_iter(self.expected.iter().zip(seen).map(|(has, seen)| has - seen));
        if !self.task.spend(surplus.len()) {
            return Verdict::Unknown;
        }

        // Most reads differ from the expected balances only by the latest transfers.
        let mut shown = self.finished.len();
        if self.attempt(&surplus, shown, NARROWEST, EFFORTS[0], recent) == Verdict::Holds {
            return Verdict::Holds;
        }
        if recent.is_none() {
            shown = self.rewind(&mut surplus);
        }

        // Try ever more transfers, and then again with more effort.
        for effort in EFFORTS {
            let mut window = NARROWEST;
            loop {
                let is_all = window >= self.unknown.len().max(self.finished.len());
                match self.attempt(&surplus, shown, window, effort, recent) {
                    Verdict::Holds => return Verdict::Holds,
                    Verdict::Broken if is_all => return Verdict::Broken,
                    _ if self.task.is_stopped() => return Verdict::Unknown,
                    _ if is_all => break,
                    _ => window *= 2,
                }
            }
        }
        Verdict::Unknown
    }

    /// Guesses how many of the finished transfers a stale read shows, and takes the others out of its surplus.
    fn rewind(&self, surplus: &mut [i128]) -> usize {
        let mut earlier = surplus.to_vec();
        let mut distance = 0;
        let mut nearest = (0, self.finished.len());
        for (at, transfer) in self.finished.iter().enumerate().rev().take(STALEST) {
            let Payment { from, to, .. } = transfer.payment;
            distance -= earlier[from].abs() + earlier[to].abs();
            transfer.payment.reversed().apply(&mut earlier);
            distance += earlier[from].abs() + earlier[to].abs();
            if distance < nearest.0 {
                nearest = (distance, at);
            }
        }

        let (_, shown) = nearest;
        for transfer in &self.finished[shown..] {
            transfer.payment.reversed().apply(surplus);
        }
        shown
    }

    /// Searches among the running transfers, the last `window` unknown ones, and as many finished ones on each side of
    /// `shown`. The surplus is that after the first `shown` finished transfers.
    fn attempt(
        &mut self,
        surplus: &[i128],
        shown: usize,
        window: usize,
        effort: usize,
        recent: Option<&Operation>,
    ) -> Verdict {
        let older = self.unknown.len().saturating_sub(window);
        let mut payments = Vec::from_iter(self.unknown[older..].iter().map(Transfer::change));

        let (before, after) = self.finished.split_at(shown);
        let hidden = self.running.iter().chain(after.iter().take(window));
        payments.extend(hidden.map(|transfer| transfer.payment));
        let plausible = payments.len() + 2 * NARROWEST;
        for transfer in before.iter().rev().take(window) {
            if recent.is_none_or(|read| read.call < self.operation(transfer).end) {
                payments.push(transfer.payment.reversed());
            }
        }

        match search(surplus, &payments, effort, &|work| self.task.spend(work)) {
            Found::Payments(chosen) => {
                // A choice that omits old transfers fits only by chance, and would mislead all later searches.
                if chosen.iter().all(|at| *at < plausible) {
                    self.assume(chosen.into_iter().map(|at| older + at));
                }
                Verdict::Holds
            }
            Found::Nothing => Verdict::Broken,
            Found::Unknown => Verdict::Unknown,
        }
    }

    /// Keeps what a search has chosen for the unknown transfers, because the next read probably agrees.
    fn assume(&mut self, chosen: impl Iterator<Item = usize>) {
        for at in chosen {
            if let Some(transfer) = self.unknown.get_mut(at) {
                transfer.change().apply(&mut self.expected);
                transfer.is_assumed ^= true;
            }
        }
    }

    /// The violation of a read. `is_lost` means that it could be a stale read if it were not final.
    fn violation(
        &self,
        read: usize,
        first: Option<usize>,
        is_lost: bool,
        seen: &[i128],
        accounts: &Numbering,
    ) -> Finding {
        let history = self.task.history;
        let start = first.map_or("--initial".into(), |first| history.cite(first));
        let (name, transfers) = match is_lost {
            true => ("lost-transfer", "all transfers that succeeded before this final read"),
            false => ("unexplained-balance", "any choice of the transfers that did not fail"),
        };
        let mut why =
            format!("{} does not follow from {start} and {transfers}", history.cite(read));

        let wrong = Vec::from_iter((0..seen.len()).filter(|at| seen[*at] != self.expected[*at]));
        if let Some(&account) = wrong.first() {
            let name = accounts.value(account as u32).name();
            let (seen, expected) = (seen[account], self.expected[account]);
            why += &format!(". Account {name} has {seen} where {expected} would fit");
        }

        // Cite the latest transfer that makes up the whole difference, because it was probably lost or repeated.
        let is_suspect = |transfer: &&Transfer| {
            let Payment { from, to, amount } = transfer.payment;
            let surplus = seen[from] - self.expected[from];
            wrong == [from.min(to), from.max(to)]
                && surplus == if is_lost { amount } else { -amount }
        };
        let suspect = self.finished.iter().rfind(is_suspect).map(|transfer| transfer.index);
        Finding::anomaly(name, [first, suspect, Some(read)].into_iter().flatten().collect(), why)
    }
}

impl Transfer {
    /// The payment that turns the assumption about it into its opposite.
    fn change(&self) -> Payment {
        if self.is_assumed { self.payment.reversed() } else { self.payment }
    }
}

fn unchecked() -> Finding {
    Finding::not_judged(
        "no successful transfer lies between two reads; read all balances before and after the transfers, \
         or give the opening balances with --initial",
    )
}

fn lost_or_late(task: &Task<'_>, read: usize) -> Finding {
    Finding::undecided(&format!(
        "the last read, {}, lacks a successful transfer, which may be lost or only late. End the test with a \
         quiet period, followed by a read that is marked as final",
        task.history.cite(read)
    ))
}

fn too_hard(task: &Task<'_>, read: usize) -> Finding {
    Finding::undecided(&format!(
        "the search for the transfers that {} shows reached its limit. To check only the totals, write \
         --ignore transfer",
        task.history.cite(read)
    ))
}
