//! The client of a bank. It runs one transaction after another, chosen at random by the weights of its load.

use crate::client::{Paced, Sends, Workload};
use crate::model::bank::{Bank, BankLoad, BankOp, Step, Task};
use serde::Serialize;
use sim_core::{Chance, ClientContext, Rng, Span};

/// A read returns a whole list. So clients move to new lists after this time.
const GENERATION: Span = Span::secs(64);

/// A client of a bank.
pub type BankClient = Paced<BankWorkload>;

/// The operations of a client of a bank.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct BankWorkload {
    load: BankLoad,
    index: u32,
    count: u32,
    /// How many numbers it has appended. Each number is appended once, by one client.
    appended: u64,
}

impl Workload for BankWorkload {
    type Service = Bank;
    type Load = BankLoad;

    fn loads() -> Vec<(&'static str, BankLoad)> {
        BankLoad::named()
    }

    fn new(load: &BankLoad, index: u32, count: u32) -> BankWorkload {
        BankWorkload { load: load.clone(), index, count, appended: 0 }
    }

    fn next(&mut self, ctx: &mut ClientContext<Bank>) -> BankOp {
        let generation =
            if ctx.policy().has_any_key { (ctx.now().0 / GENERATION.0) as u32 } else { 0 };
        self.draw(generation, ctx.rng())
    }

    fn sends(&self, _: &BankOp) -> Sends {
        Sends::ToLeader
    }
}

impl BankWorkload {
    fn draw(&mut self, generation: u32, rng: &mut Rng) -> BankOp {
        if !self.load.tasks.is_empty() {
            return self.draw_order(rng);
        }
        let BankLoad { transfers, audits, lists, accounts, amount, .. } = self.load;
        let [transfers, audits, lists] = [transfers, audits, lists].map(u64::from);
        let drawn = rng.below((transfers + audits + lists).max(1));

        if drawn < transfers {
            let from = self.pick(accounts, rng);
            // The target is always another account, chosen by its distance from the first one.
            let further = 1 + rng.below(u64::from(accounts.max(2)) - 1) as u32;
            let to = (from - 1 + further) % accounts.max(2) + 1;
            let amount = 1 + rng.below(amount.max(1));
            // A hot account that only paid would soon be empty.
            if self.load.hot != Chance::NEVER && rng.below(2) == 0 {
                return BankOp::Transfer { from: to, to: from, amount };
            }
            return BankOp::Transfer { from, to, amount };
        }

        if drawn < transfers + audits || lists == 0 {
            return BankOp::Audit { accounts: accounts.max(1) };
        }
        let steps = 1 + rng.below(self.load.steps.max(1).into());
        BankOp::Lists((0..steps).map(|_| self.draw_list_step(generation, rng)).collect())
    }

    /// Draws the refused step as the client of a saga does, so that a seed refuses the same orders in both.
    fn draw_order(&mut self, rng: &mut Rng) -> BankOp {
        self.appended += 1;
        let order = u64::from(self.index) << 32 | self.appended;
        let refused = self.load.tasks.iter().position(|(_, refusal)| rng.chance(*refusal));

        let mut steps = Vec::new();
        for (index, (task, _)) in self.load.tasks.iter().enumerate() {
            steps.push(Step::Task(Task { order, is_refused: refused == Some(index), ..*task }));
        }
        BankOp::Lists(steps)
    }

    fn draw_list_step(&mut self, generation: u32, rng: &mut Rng) -> Step {
        let first = self.pick(self.load.keys, rng);
        let keys = self.load.keys.max(1);
        let key = |generation: u32| {
            generation
                .checked_mul(keys)
                .and_then(|skipped| skipped.checked_add(first))
                .unwrap_or(first)
        };
        if rng.below(2) == 0 {
            // A fault can still destroy an earlier list.
            let looks_back = generation > 0 && rng.below(8) == 0;
            return Step::Read {
                key: key(if looks_back { rng.below(generation.into()) as u32 } else { generation }),
            };
        }
        let value = self.appended * u64::from(self.count.max(1)) + u64::from(self.index) + 1;
        self.appended += 1;
        Step::Append { key: key(generation), value }
    }

    /// A random number from 1 to `count`. If the load has a hot item, the first one is more likely.
    fn pick(&self, count: u32, rng: &mut Rng) -> u32 {
        if rng.chance(self.load.hot) {
            return 1;
        }
        1 + rng.below(count.max(1).into()) as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::VecSet;

    fn client(load: BankLoad, index: u32) -> BankWorkload {
        BankWorkload::new(&load, index, 3)
    }

    #[test]
    fn shares_accounts_and_numbers_are_those_of_the_load() {
        let mut written = VecSet::new();
        let mut kinds = [0; 3];
        for index in 0..3 {
            let mut client = client(BankLoad::default(), index);
            let mut rng = Rng::named(7, index.into());
            for _ in 0..4_000 {
                match client.draw(0, &mut rng) {
                    BankOp::Transfer { from, to, amount } => {
                        kinds[0] += 1;
                        assert!(from != to && (1..=8).contains(&from) && (1..=8).contains(&to));
                        assert!((1..=60).contains(&amount));
                    }
                    BankOp::Audit { accounts } => {
                        kinds[1] += 1;
                        assert_eq!(accounts, 8);
                    }
                    BankOp::Lists(steps) => {
                        kinds[2] += 1;
                        assert!((1..=4).contains(&steps.len()));
                        for step in steps {
                            if let Step::Append { key, value } = step {
                                assert!((1..=6).contains(&key));
                                assert!(written.insert(value), "{value} is written twice");
                            }
                        }
                    }
                }
            }
        }
        let shares = kinds.map(|kind: u32| kind.div_ceil(150));
        assert!(shares[0].abs_diff(40) <= 2 && shares[1].abs_diff(10) <= 2, "{kinds:?}");
    }

    #[test]
    fn the_hot_account_pays_and_receives_more_often() {
        let hot = BankLoad { hot: sim_core::Chance::percent(50), ..BankLoad::default() };
        let mut client = client(BankLoad { transfers: 1, audits: 0, lists: 0, ..hot }, 0);
        let mut rng = Rng::named(1, 1);
        let all = Vec::from_iter((0..1_000).map(|_| client.draw(0, &mut rng)));

        // It takes part in half of the transfers, and in a quarter of the others.
        let pays = all.iter().filter(|op| matches!(op, BankOp::Transfer { from: 1, .. })).count();
        let receives = all.iter().filter(|op| matches!(op, BankOp::Transfer { to: 1, .. })).count();
        assert!((265..360).contains(&pays) && (265..360).contains(&receives), "{pays}, {receives}");
    }

    #[test]
    fn clients_stay_within_their_keys_by_default() {
        let mut client = client(BankLoad::default(), 0);
        let late = sim_core::Time(3 * GENERATION.0);
        let mut ctx = ClientContext::new(sim_core::NodeId::client(0), 3, late, Rng::at(1));
        let steps = (0..200).flat_map(|_| match client.next(&mut ctx) {
            BankOp::Lists(steps) => steps.to_vec(),
            _ => Vec::new(),
        });
        assert_eq!(steps.map(|step| step.item()).max(), Some(super::super::Item::List(6)));
    }

    #[test]
    fn earlier_lists_are_only_read() {
        let mut client = BankWorkload::new(&BankLoad::default(), 0, 1);
        let mut rng = Rng::at(1);
        let steps = Vec::from_iter((0..5_000).map(|_| client.draw_list_step(2, &mut rng)));
        let used = |writes| {
            steps
                .iter()
                .filter(|step| step.writes() == writes)
                .map(Step::item)
                .collect::<sim_core::VecSet<_>>()
        };
        assert!(used(true).into_iter().eq((13..=18).map(super::super::Item::List)));
        assert_eq!(used(false).len(), 18);
    }
}
