//! A bank transfer as a saga: the withdrawal can be undone, the deposit cannot.
//!
//! Between the two steps, the money is in no account, and an audit misses it. Sagas cannot append to lists
//! and read them in the same operation. A value that a step has read may be undone before the saga ends, and
//! then no order of operations could explain the result.

use super::Bug;
use super::steps::{Kind, Sagas, Step, Steps, Why};
use checkers::model::bank::{Bank, BankOp, BankReply, Found, Item, Step as Action};
use checkers::safety::AuditsAddUp;
use smallvec::SmallVec;

/// The action of a step.
fn action(op: &BankOp, step: u32) -> Option<Action> {
    match op {
        BankOp::Transfer { .. } => op.steps().get(step as usize - 1).copied(),
        BankOp::Audit { .. } | BankOp::Lists(_) => None,
    }
}

/// The key of an account or a list. Their numbers overlap, so the key also contains the kind.
fn name(item: Item) -> u64 {
    match item {
        Item::Account(number) => u64::from(number),
        Item::List(number) => 1 << 32 | u64::from(number),
        Item::Row { order, .. } => order,
    }
}

impl Sagas for Bank {
    const SERVICES: Option<u32> = None;
    const STEP_NAMES: &'static [&'static str] = &["debit", "credit"];
    type Views = AuditsAddUp;

    fn steps(op: &BankOp, services: u32) -> Steps {
        let kinds = [Kind::Compensatable, Kind::Pivot];
        let steps = kinds.iter().zip(1..).filter_map(|(kind, step)| {
            let service = action(op, step)?.item().site(services);
            Some(Step { service, kind: *kind })
        });
        steps.collect()
    }

    fn unoffered(op: &BankOp) -> Option<BankReply> {
        let BankOp::Lists(steps) = op else { return None };
        steps.iter().any(Action::writes).then_some(BankReply::Aborted)
    }

    /// A transfer has no step after the pivot, and its second step is never refused, so these bugs have no
    /// effect. Nor has it parallel steps.
    fn shows(bug: Bug) -> bool {
        !matches!(
            bug,
            Bug::CompensateForwardOrder
                | Bug::RetryAfterPivotAborts
                | Bug::OutboxParallelRelay
                | Bug::RunningStepForgotten
        )
    }

    fn allows(&self, op: &BankOp, step: u32) -> bool {
        action(op, step).is_some_and(|action| self.clone().run(&action).is_ok())
    }

    fn execute(&mut self, op: &BankOp, step: u32) {
        if let Some(action) = action(op, step) {
            // If a planted bug checked the step against an old balance, the action may fail. Then it changes
            // nothing.
            let _ = self.run(&action);
        }
    }

    fn compensate(&mut self, op: &BankOp, step: u32) {
        if let Some(Action::Debit { account, amount }) = action(op, step) {
            let _ = self.run(&Action::Credit { account, amount });
        }
    }

    fn touches(op: &BankOp, step: u32) -> Option<u64> {
        action(op, step).map(|action| name(action.item()))
    }

    fn asks(op: &BankOp, services: u32) -> SmallVec<[u32; 1]> {
        op.parts(services).into_keys().collect()
    }

    fn look(&self, op: &BankOp, service: u32, services: u32) -> BankReply {
        let part = op.parts(services).remove(&service).unwrap_or_default();
        let found = part.iter().map(|step| match step.item() {
            Item::Account(account) => vec![self.balance(account)],
            Item::List(key) => self.list(key).to_vec(),
            Item::Row { .. } => Vec::new(),
        });
        match op {
            BankOp::Lists(_) => BankReply::Lists(found.collect()),
            BankOp::Audit { .. } | BankOp::Transfer { .. } => {
                BankReply::Balances(found.flatten().collect())
            }
        }
    }

    fn looks_at(op: &BankOp, service: u32, services: u32) -> Vec<u64> {
        let part = op.parts(services).remove(&service).unwrap_or_default();
        part.iter().map(|step| name(step.item())).collect()
    }

    fn gather(op: &BankOp, services: u32, parts: Vec<BankReply>) -> Option<BankReply> {
        let found = parts.into_iter().map(|part| match part {
            BankReply::Balances(balances) => balances.into_iter().map(Found::Balance).collect(),
            BankReply::Lists(lists) => lists.into_iter().map(Found::List).collect(),
            BankReply::Done | BankReply::Declined | BankReply::Aborted => Vec::new(),
        });
        let found = Self::asks(op, services).into_iter().zip(found).collect();
        Some(op.reply(services, &found))
    }

    fn completed(_: &BankOp) -> BankReply {
        BankReply::Done
    }

    /// A declined transfer is final: there is too little money. After other reasons, the transfer may succeed
    /// at the next attempt.
    fn rejected(_: &BankOp, step: u32, why: Why) -> BankReply {
        match why {
            Why::Refused if step == 1 => BankReply::Declined,
            Why::Refused | Why::Busy | Why::Late => BankReply::Aborted,
        }
    }

    fn tells(reply: &BankReply) -> Option<bool> {
        match reply {
            BankReply::Done => Some(true),
            BankReply::Declined | BankReply::Aborted => Some(false),
            BankReply::Balances(_) | BankReply::Lists(_) => None,
        }
    }

    /// Balances are never negative: an action that would overdraw an account does nothing, and the missing
    /// amount shows elsewhere.
    fn can_run_short() -> bool {
        false
    }

    fn shortage(&self) -> Option<String> {
        None
    }

    fn imbalance(services: &[&Bank]) -> Option<String> {
        let surplus: i64 = services.iter().map(|bank| bank.surplus()).sum();
        let more = if surplus > 0 { "more" } else { "less" };
        (surplus != 0).then(|| {
            format!("the accounts hold {} {more} than at the start", surplus.unsigned_abs())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::Service;

    #[test]
    fn an_audit_lists_balances_in_the_order_of_the_accounts() {
        let op = Bank::read_op("audit 5").unwrap();
        let mut banks = [Bank::default(), Bank::default()];
        banks[0].set_balance(3, 7);
        banks[1].set_balance(4, 8);
        let part = |service: &u32| banks[*service as usize].look(&op, *service, 2);
        let parts = Bank::asks(&op, 2).iter().map(part).collect();
        let balances = BankReply::Balances(vec![100, 100, 7, 8, 100]);
        assert_eq!(Bank::gather(&op, 2, parts), Some(balances));
    }

    #[test]
    fn a_withdrawal_is_undone_by_a_deposit() {
        let op = Bank::read_op("transfer 1 2 30").unwrap();
        let mut bank = Bank::default();
        assert!(bank.allows(&op, 1));
        bank.execute(&op, 1);
        assert_eq!(bank.surplus(), -30);
        bank.compensate(&op, 1);
        assert_eq!(bank.surplus(), 0);
        assert!(!bank.allows(&Bank::read_op("transfer 1 2 101").unwrap(), 1));
    }
}
