//! Transfers neither create nor lose money. Every audit sees the full amount, and the accounts hold the full amount
//! whenever no transaction is in progress.

use crate::model::bank::{Bank, BankReply, OPENING};
use crate::properties::{AUDITS_ADD_UP, CONSERVES_MONEY};
use sim_core::context::Kinds;
use sim_core::{
    Answer, Cause, Effect, Evidence, Invariant, NodeId, Nodes, Process, RequestId, Step, Violation,
};

/// Every audit returns the total with which its accounts opened. Any other total means that it saw half a transfer.
///
/// An audit reads the first N accounts. It is checked only if no transfer so far has used an account beyond these N.
#[derive(Clone, Debug, Default)]
pub struct AuditsAddUp {
    /// The highest account of any transfer that clients have requested.
    highest: u32,
    audits: u64,
}

impl AuditsAddUp {
    fn judge(&self, node: NodeId, id: RequestId, balances: &[u64]) -> Result<(), String> {
        let held = balances.iter().sum::<u64>();
        let opened = balances.len() as u64 * OPENING;
        if held == opened || balances.len() < self.highest as usize {
            return Ok(());
        }
        let accounts = balances.len();
        Err(format!(
            "{node} answered {id} that the {accounts} accounts hold {held} in total, \
             but they opened with {opened}: {balances:?}"
        ))
    }
}

impl<P: Process<Service = Bank>> Invariant<P> for AuditsAddUp {
    const PROPERTIES: &'static [&'static str] = &[AUDITS_ADD_UP.name];

    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        if let Cause::Request(request) = step.cause {
            self.highest = self.highest.max(request.op.highest_account());
        }
        for effect in step.effects {
            if let Effect::Reply { id, answer: Answer::Done(BankReply::Balances(balances)) } =
                effect
            {
                self.audits += 1;
                let judged = self.judge(step.node, *id, balances);
                judged.map_err(|why| AUDITS_ADD_UP.violation(why))?;
            }
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == AUDITS_ADD_UP.name)
            .then(|| Evidence::new(self.audits, "reads of all accounts"))
    }
}

/// A node that holds a part of the accounts.
pub trait Teller: Process<Service = Bank> {
    /// The current total of its accounts minus their opening total. None while a transaction that may change it is in
    /// progress, here or on another node, as far as this node knows.
    fn surplus(&self) -> Option<i64>;
}

/// Whenever all nodes are up and no transaction is in progress, the accounts hold their opening total.
#[derive(Clone, Debug, Default)]
pub struct ConservesMoney;

impl<P: Teller> Invariant<P> for ConservesMoney {
    const PROPERTIES: &'static [&'static str] = &[CONSERVES_MONEY.name];
    /// Every transaction ends with a claim, so it is enough to check steps with claims.
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(&mut self, nodes: &Nodes<P>, _: &Step<'_, P>) -> Result<(), Violation> {
        let mut up = 0;
        let mut surplus = 0;
        for (_, process) in nodes.live() {
            let Some(own) = process.surplus() else { return Ok(()) };
            up += 1;
            surplus += own;
        }
        if up < nodes.len() || surplus == 0 {
            return Ok(());
        }

        let more = if surplus > 0 { "more" } else { "less" };
        let why = format!(
            "no transaction is in progress, but the accounts hold {} {more} than they opened with",
            surplus.unsigned_abs()
        );
        Err(CONSERVES_MONEY.violation(why))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_a_transfer_is_reported_unless_the_audit_misses_accounts() {
        let id = RequestId { client: NodeId::client(0), number: 1 };
        let judge = |highest, balances: &[u64]| {
            AuditsAddUp { highest, audits: 0 }.judge(NodeId(0), id, balances)
        };
        assert_eq!(judge(2, &[40, 160]), Ok(()));
        let why = judge(2, &[40, 100]).unwrap_err();
        assert!(why.contains("hold 140 in total, but they opened with 200"), "{why}");
        assert_eq!(judge(3, &[40, 100]), Ok(()), "account 3 may hold the rest");
        assert!(judge(0, &[101]).is_err());
    }
}
