//! A bank: accounts and lists on several sites, and transactions that use several of them.
//!
//! This is the service for atomic commitment and sagas. Transfers do not change the sum of all balances, so an audit
//! shows whether it saw half a transfer. Lists that are only appended to show the order of transactions to every
//! reader (Kingsbury and Alvaro, "Elle", VLDB 2020). A linearizability search over all accounts at once would take
//! too long. So the histories are checked as transactions: the lists by [`serializable`](crate::serializable), and
//! the accounts by [`money`](crate::safety::money). No check covers whether a declined transfer had enough money.

mod client;
mod load;

pub use client::BankClient;
pub use load::BankLoad;

use super::ClientsOf;
use crate::final_check::{self, FinalCheck};
use crate::model::{Judged, Model};
use crate::serializable::Micro;
use serde::Serialize;
use sim_core::{Rng, Service};
use sim_core::{SettingWarning, Settings};
use std::collections::BTreeMap;
use std::fmt;

/// The highest number of accounts that an audit may name in a text.
const MAX_AUDITED: u32 = 1_000_000;

/// The balance with which each account opens.
pub const OPENING: u64 = 100;

/// An item that a transaction can read, write and lock. Accounts and lists are both numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Item {
    /// An account.
    Account(u32),
    /// A list.
    List(u32),
    /// The row of an order at a service. No other order uses it.
    #[doc(hidden)]
    Row { service: u32, order: u64 },
}

impl Item {
    /// The site of the item, from 0 to `sites` - 1. Neighbouring items are at different sites.
    pub fn site(self, sites: u32) -> u32 {
        let (Item::Account(number) | Item::List(number) | Item::Row { service: number, .. }) = self;
        number.saturating_sub(1) % sites.max(1)
    }
}

impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Item::Account(number) => write!(f, "account {number}"),
            Item::List(number) => write!(f, "list {number}"),
            Item::Row { service, .. } => write!(f, "its row at service {service}"),
        }
    }
}

/// One step of a transaction, on one item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Step {
    /// Takes money from an account. Fails if the account does not hold enough.
    Debit {
        /// The account.
        account: u32,
        /// The amount.
        amount: u64,
    },
    /// Adds money to an account.
    Credit {
        /// The account.
        account: u32,
        /// The amount.
        amount: u64,
    },
    /// Reads the balance of an account.
    Balance {
        /// The account.
        account: u32,
    },
    /// Appends a number to a list.
    Append {
        /// The list.
        key: u32,
        /// The number.
        value: u64,
    },
    /// Reads a list.
    Read {
        /// The list.
        key: u32,
    },
    /// A step that a scenario lists.
    #[doc(hidden)]
    Task(Task),
}

/// A step of an order. The protocol's options say how long it takes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub struct Task {
    /// Its place in the list, and its service. Both count from 1.
    pub step: u8,
    pub service: u8,
    pub only_reads: bool,
    pub is_refused: bool,
    pub order: u64,
}

impl Step {
    /// The item that it uses.
    pub fn item(&self) -> Item {
        match *self {
            Step::Debit { account, .. }
            | Step::Credit { account, .. }
            | Step::Balance { account } => Item::Account(account),
            Step::Append { key, .. } | Step::Read { key } => Item::List(key),
            Step::Task(Task { service, order, .. }) => Item::Row { service: service.into(), order },
        }
    }

    /// Whether it changes this item.
    pub fn writes(&self) -> bool {
        !matches!(
            self,
            Step::Balance { .. } | Step::Read { .. } | Step::Task(Task { only_reads: true, .. })
        )
    }

    /// These steps as an infinitive: `append 7 to list 1, read list 2`. Reads of several items share their verb.
    #[doc(hidden)]
    pub fn describe_all(steps: &[Step]) -> String {
        let mut parts = Vec::new();
        for group in steps.chunk_by(|step, next| !step.writes() && !next.writes()) {
            let item = group[0].item();
            parts.push(match group[0] {
                Step::Debit { amount, .. } => format!("take {amount} from {item}"),
                Step::Credit { amount, .. } => format!("add {amount} to {item}"),
                Step::Append { value, .. } => format!("append {value} to {item}"),
                Step::Task(_) => join(group),
                Step::Balance { .. } | Step::Read { .. } => {
                    let mut items =
                        Vec::from_iter(group.iter().map(|step| step.item().to_string()));
                    items.dedup();
                    format!("read {}", sim_core::words::join(&items))
                }
            });
        }
        parts.join(", ")
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Step::Debit { account, amount } => write!(f, "debit {account} {amount}"),
            Step::Credit { account, amount } => write!(f, "credit {account} {amount}"),
            Step::Balance { account } => write!(f, "balance {account}"),
            Step::Append { key, value } => write!(f, "append {key} {value}"),
            Step::Read { key } => write!(f, "read {key}"),
            Step::Task(task) => write!(f, "run step {}", task.step),
        }
    }
}

/// The result of a step that reads.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Found {
    /// The balance of an account.
    Balance(u64),
    /// The numbers in a list.
    List(Vec<u64>),
    /// Whether the service has refused a step of an order.
    #[doc(hidden)]
    Task { is_refused: bool },
}

/// The account does not hold enough money.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Declined;

/// An operation of the bank: one transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum BankOp {
    /// Moves money, if the first account holds enough.
    Transfer {
        /// The account that pays.
        from: u32,
        /// The account that receives.
        to: u32,
        /// The amount.
        amount: u64,
    },
    /// Reads the balances of several accounts.
    Audit {
        /// The number of accounts to read, from the first one on.
        accounts: u32,
    },
    /// Appends to lists and reads others in one transaction. The steps are only [`Step::Append`] and [`Step::Read`].
    Lists(Vec<Step>),
}

/// The replies of the bank.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum BankReply {
    /// The money was moved.
    Done,
    /// The account did not hold enough, and nothing has changed.
    Declined,
    /// The transaction was aborted. It has changed nothing and never will.
    Aborted,
    /// The balances, in the order of the accounts.
    Balances(Vec<u64>),
    /// The lists that were read, in the order of the reads.
    Lists(Vec<Vec<u64>>),
}

impl BankOp {
    /// Its steps, in order.
    pub fn steps(&self) -> Vec<Step> {
        match self {
            BankOp::Transfer { from, to, amount } => vec![
                Step::Debit { account: *from, amount: *amount },
                Step::Credit { account: *to, amount: *amount },
            ],
            BankOp::Audit { accounts } => {
                (1..=*accounts).map(|account| Step::Balance { account }).collect()
            }
            BankOp::Lists(steps) => steps.clone(),
        }
    }

    /// Its steps, if they are those that a scenario lists. Only a protocol with the option `steps` gets such an order,
    /// so it has no variant of its own, which each other protocol would have to match.
    #[doc(hidden)]
    pub fn order(&self) -> Option<&[Step]> {
        match self {
            BankOp::Lists(steps) if matches!(steps[..], [Step::Task(_), ..]) => Some(steps),
            _ => None,
        }
    }

    /// Its steps at each of `sites` sites.
    pub fn parts(&self, sites: u32) -> BTreeMap<u32, Vec<Step>> {
        let mut parts = BTreeMap::<u32, Vec<Step>>::new();
        for step in self.steps() {
            parts.entry(step.item().site(sites)).or_default().push(step);
        }
        parts
    }

    /// Its reply, from the results of its steps at each site, in the order of the steps there.
    pub fn reply(&self, sites: u32, found: &BTreeMap<u32, Vec<Found>>) -> BankReply {
        let mut indices = BTreeMap::<u32, usize>::new();
        let mut balances = Vec::new();
        let mut lists = Vec::new();
        for step in self.steps().iter().filter(|step| !step.writes()) {
            let site = step.item().site(sites);
            let index = indices.entry(site).or_default();
            match found.get(&site).and_then(|found| found.get(*index)) {
                Some(Found::Balance(balance)) => balances.push(*balance),
                Some(Found::List(list)) => lists.push(list.clone()),
                Some(Found::Task { .. }) | None => {}
            }
            *index += 1;
        }
        match self {
            BankOp::Transfer { .. } => BankReply::Done,
            BankOp::Lists(_) if self.order().is_some() => BankReply::Done,
            BankOp::Audit { .. } => BankReply::Balances(balances),
            BankOp::Lists(_) => BankReply::Lists(lists),
        }
    }

    /// The highest account that it moves money from or to.
    pub fn highest_account(&self) -> u32 {
        match self {
            BankOp::Transfer { from, to, .. } => *from.max(to),
            BankOp::Audit { .. } | BankOp::Lists(_) => 0,
        }
    }
}

/// The accounts and lists of one site, or of all sites. Items that were never written are left out.
#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Bank {
    balances: BTreeMap<u32, u64>,
    lists: BTreeMap<u32, Vec<u64>>,
}

/// Shows only the newest lists and their last numbers, because a trace has this text for each step.
impl fmt::Debug for Bank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const LISTS: usize = 4;
        const NUMBERS: usize = 4;

        write!(f, "Bank {{ balances: {:?}, lists: {{", self.balances)?;
        let older = self.lists.len().saturating_sub(LISTS);
        if older > 0 {
            write!(f, "{older} more, ")?;
        }
        for (index, (key, list)) in self.lists.iter().skip(older).enumerate() {
            let separator = if index == 0 { "" } else { ", " };
            match list.len().saturating_sub(NUMBERS) {
                0 => write!(f, "{separator}{key}: {list:?}")?,
                earlier => {
                    write!(f, "{separator}{key}: {earlier} more and {:?}", &list[earlier..])?
                }
            }
        }
        f.write_str("} }")
    }
}

impl Bank {
    /// The balance of an account.
    pub fn balance(&self, account: u32) -> u64 {
        self.balances.get(&account).copied().unwrap_or(OPENING)
    }

    /// The numbers in a list.
    pub fn list(&self, key: u32) -> &[u64] {
        self.lists.get(&key).map_or(&[], Vec::as_slice)
    }

    /// The accounts that were written, with their balances.
    #[doc(hidden)]
    pub fn balances(&self) -> &BTreeMap<u32, u64> {
        &self.balances
    }

    /// Sets the balance of an account.
    pub fn set_balance(&mut self, account: u32, balance: u64) {
        self.balances.insert(account, balance);
    }

    /// A bank that contains only these items, unchanged.
    pub fn excerpt(&self, items: impl Iterator<Item = Item>) -> Bank {
        let mut excerpt = Bank::default();
        for item in items {
            match item {
                Item::Account(account) => excerpt.set_balance(account, self.balance(account)),
                Item::List(key) => {
                    excerpt.lists.insert(key, self.list(key).to_vec());
                }
                Item::Row { .. } => {}
            }
        }
        excerpt
    }

    /// The current total of all accounts minus their opening total. This is 0 for a complete bank.
    pub fn surplus(&self) -> i64 {
        self.balances.values().map(|balance| *balance as i64 - OPENING as i64).sum()
    }

    /// Executes one step. Returns its result, if it reads.
    ///
    /// # Errors
    ///
    /// If the account does not hold enough. Then nothing has changed.
    pub fn run(&mut self, step: &Step) -> Result<Option<Found>, Declined> {
        match *step {
            Step::Debit { account, amount } => {
                let left = self.balance(account).checked_sub(amount).ok_or(Declined)?;
                self.set_balance(account, left);
            }
            Step::Credit { account, amount } => {
                self.set_balance(account, self.balance(account).saturating_add(amount));
            }
            Step::Append { key, value } => self.lists.entry(key).or_default().push(value),
            Step::Balance { account } => return Ok(Some(Found::Balance(self.balance(account)))),
            Step::Read { key } => return Ok(Some(Found::List(self.list(key).to_vec()))),
            Step::Task(Task { is_refused, .. }) => return Ok(Some(Found::Task { is_refused })),
        }
        Ok(None)
    }
}

impl Service for Bank {
    type Op = BankOp;
    type Reply = BankReply;
    type Client = BankClient;

    fn apply(&mut self, op: &BankOp) -> BankReply {
        let mut found = Vec::new();
        for step in op.steps() {
            match self.run(&step) {
                Ok(seen) => found.extend(seen),
                // Only the first step of a transfer can fail, and then nothing has changed.
                Err(Declined) => return BankReply::Declined,
            }
        }
        if found.contains(&Found::Task { is_refused: true }) {
            return BankReply::Declined;
        }
        op.reply(1, &BTreeMap::from_iter([(0, found)]))
    }

    fn is_read(op: &BankOp) -> bool {
        op.order().is_none() && op.steps().iter().all(|step| !step.writes())
    }

    fn is_declined(reply: &BankReply) -> bool {
        *reply == BankReply::Declined
    }

    fn is_failure(reply: &BankReply) -> bool {
        *reply == BankReply::Aborted
    }

    fn falsify(reply: &BankReply, rng: &mut Rng) -> BankReply {
        match reply {
            BankReply::Done => BankReply::Declined,
            BankReply::Declined | BankReply::Aborted => BankReply::Done,
            BankReply::Balances(balances) => {
                let mut balances = balances.clone();
                balances.iter_mut().take(1).for_each(|balance| *balance += 1 + rng.below(9));
                BankReply::Balances(balances)
            }
            BankReply::Lists(lists) => {
                let mut lists = lists.clone();
                lists.iter_mut().take(1).for_each(|list| list.push(rng.bits() >> 1));
                BankReply::Lists(lists)
            }
        }
    }

    fn show_op(op: &BankOp) -> String {
        match op {
            BankOp::Transfer { from, to, amount } => format!("transfer {from} {to} {amount}"),
            BankOp::Audit { accounts } => format!("audit {accounts}"),
            BankOp::Lists(_) if op.order().is_some() => "order".into(),
            BankOp::Lists(steps) => join(steps),
        }
    }

    fn describe_op(op: &BankOp) -> Option<String> {
        Some(match op {
            BankOp::Transfer { from, to, amount } => {
                format!("move {amount} from account {from} to account {to}")
            }
            BankOp::Audit { accounts } => format!("read all {accounts} accounts"),
            BankOp::Lists(_) if op.order().is_some() => "run an order".into(),
            BankOp::Lists(steps) => Step::describe_all(steps),
        })
    }

    fn describe_reply(reply: &BankReply) -> Option<String> {
        let BankReply::Balances(balances) = reply else { return None };
        let total = balances.iter().fold(0_u64, |sum, balance| sum.saturating_add(*balance));
        Some(format!("they hold {total} in total"))
    }

    fn show_reply(reply: &BankReply) -> String {
        match reply {
            BankReply::Done => "done".into(),
            BankReply::Declined => "declined".into(),
            BankReply::Aborted => "aborted".into(),
            BankReply::Balances(balances) => format!("{balances:?}"),
            BankReply::Lists(lists) => {
                let lists: Vec<String> = lists.iter().map(|list| format!("{list:?}")).collect();
                if lists.is_empty() { "done".into() } else { lists.join(" ") }
            }
        }
    }

    fn read_op(text: &str) -> Option<BankOp> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let number = |index: usize| words.get(index)?.parse().ok().filter(|number| *number > 0);
        match words.as_slice() {
            ["transfer", _, _, amount] => Some(BankOp::Transfer {
                from: number(1)?,
                to: number(2)?,
                amount: amount.parse().ok()?,
            }),
            ["audit", _] => {
                Some(BankOp::Audit { accounts: number(1).filter(|n| *n <= MAX_AUDITED)? })
            }
            _ => text.split(',').map(read_list_step).collect::<Option<_>>().map(BankOp::Lists),
        }
    }
}

fn join(steps: &[Step]) -> String {
    steps.iter().map(Step::to_string).collect::<Vec<_>>().join(", ")
}

/// Reads `append 1 7` and `read 2`.
fn read_list_step(text: &str) -> Option<Step> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let key = words.get(1)?.parse().ok().filter(|key| *key > 0)?;
    match words.as_slice() {
        ["append", _, value] => Some(Step::Append { key, value: value.parse().ok()? }),
        ["read", _] => Some(Step::Read { key }),
        _ => None,
    }
}

impl Model for Bank {
    const FINAL_CHECK: Option<FinalCheck<Self>> =
        FinalCheck::new(crate::balances::PROPERTIES, final_check::bank::check);
    const JUDGED: Judged<Bank> = Judged::Transactions(micros);

    fn warnings(clients: &ClientsOf<Self>, _: &Settings) -> Vec<SettingWarning> {
        clients.load.warnings()
    }
}

/// The steps of a transaction on lists. Transfers and audits have none, because they use no lists.
fn micros(op: &BankOp, reply: Option<&BankReply>) -> Vec<Micro> {
    let BankOp::Lists(steps) = op else { return Vec::new() };
    let mut read = match reply {
        Some(BankReply::Lists(lists)) => lists.iter(),
        _ => [].iter(),
    };
    let mut micro = |step: &Step| match *step {
        Step::Append { key, value } => {
            Some(Micro::Append { key: key.to_string(), value: value as i64 })
        }
        Step::Read { key } => {
            let list = read.next().map_or(&[][..], Vec::as_slice);
            let seen = list.iter().map(|value| *value as i64).collect();
            Some(Micro::List { key: key.to_string(), seen })
        }
        Step::Debit { .. } | Step::Credit { .. } | Step::Balance { .. } | Step::Task(_) => None,
    };
    steps.iter().filter_map(&mut micro).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn op(text: &str) -> BankOp {
        Bank::read_op(text).unwrap_or_else(|| panic!("{text} is an operation"))
    }

    #[test]
    fn operations_read_what_they_show() {
        for text in ["transfer 1 2 5", "audit 8", "append 1 7, read 2", "read 3"] {
            assert_eq!(Bank::show_op(&op(text)), text);
        }
        let wrong =
            ["", "audit", "audit 0", "transfer 1 2", "append 1", "read 1, audit 2", "x 1 2"];
        for text in wrong {
            assert_eq!(Bank::read_op(text), None, "{text}");
        }
    }

    #[test]
    fn a_transfer_needs_enough_money_and_keeps_the_sum() {
        let mut bank = Bank::default();
        assert_eq!(bank.apply(&op("transfer 1 2 60")), BankReply::Done);
        assert_eq!(bank.apply(&op("transfer 1 2 60")), BankReply::Declined);
        assert_eq!(bank.apply(&op("audit 3")), BankReply::Balances(vec![40, 160, 100]));
        assert_eq!(bank.surplus(), 0);
        assert!(Bank::is_read(&op("audit 3")) && !Bank::is_read(&op("append 1 2, read 1")));
    }

    #[test]
    fn sites_together_answer_what_the_whole_bank_would() {
        let texts = ["append 1 7, read 2, read 1, append 2 8, read 2", "audit 5", "read 4, read 1"];
        for (text, sites) in texts.into_iter().flat_map(|text| [1, 2, 3].map(|n| (text, n))) {
            let op = op(text);
            let mut whole = Bank::default();
            whole.set_balance(3, 7);
            let mut parts = vec![whole.clone(); sites as usize];
            let found = op.parts(sites).into_iter().map(|(site, steps)| {
                let bank = &mut parts[site as usize];
                let found = steps.iter().filter_map(|step| bank.run(step).unwrap());
                (site, found.collect())
            });
            let found: BTreeMap<u32, Vec<Found>> = found.collect();
            assert_eq!(op.reply(sites, &found), whole.apply(&op), "{text} at {sites} sites");
        }
    }

    #[test]
    fn only_transactions_on_lists_have_steps_for_the_checker() {
        assert!(micros(&op("transfer 1 2 5"), Some(&BankReply::Done)).is_empty());
        let reply = BankReply::Lists(vec![vec![1, 2]]);
        let did = micros(&op("append 1 7, read 2"), Some(&reply));
        let append = Micro::Append { key: "1".into(), value: 7 };
        assert_eq!(did, [append.clone(), Micro::List { key: "2".into(), seen: vec![1, 2] }]);
        let unknown = micros(&op("append 1 7, read 2"), None);
        assert_eq!(unknown, [append, Micro::List { key: "2".into(), seen: vec![] }]);
        assert_eq!(Bank::judged().property(), Some("serializable"));
    }
}
