//! What the lock and the payment database must answer. This file uses none of their code.

use super::key::{Command, Owner, Reply};
use super::service::{Kind, Lock, Op};
use crate::resources::payments::{Paid, Pay};
use checkers::model::Specification;

/// The database numbers its payments, and refuses a checked token that is lower than that of an earlier payment.
#[derive(Default)]
pub(crate) struct PaymentRules {
    payments: u64,
    highest: u64,
}

impl PaymentRules {
    pub fn check(&mut self, pay: &Pay, paid: &Paid) -> Result<(), String> {
        let required = if pay.token >= self.highest || !pay.fenced {
            (self.payments, self.highest) = (self.payments + 1, pay.token.max(self.highest));
            Paid::Made(self.payments)
        } else {
            Paid::Refused { newest: self.highest }
        };
        if *paid == required { Ok(()) } else { Err(required.to_string()) }
    }
}

/// The lock has at most one owner, and each new owner gets the next token.
#[derive(Clone, Default)]
pub(super) struct LockRules {
    owner: Option<Owner>,
    token: u64,
    /// The number of commands that took effect. An expiry is void after any further one.
    effects: u64,
}

impl LockRules {
    /// Executes a command. Returns the token if it takes effect.
    pub fn execute(&mut self, command: Command) -> Option<u64> {
        let (is_allowed, next) = match command {
            Command::Take(who, _) => (self.owner.is_none_or(|owner| owner == who), Some(who)),
            Command::Extend(who) => (self.owner == Some(who), Some(who)),
            Command::Release(who) => (self.owner == Some(who), None),
            Command::Expire(effects) => (effects == self.effects, None),
            Command::Delete => (true, None),
        };
        is_allowed.then(|| {
            self.token += u64::from(self.owner.is_none() && next.is_some());
            (self.owner, self.effects) = (next, self.effects + 1);
            self.token
        })
    }
}

/// Both together.
#[derive(Default)]
pub(super) struct Rules(LockRules, PaymentRules);

impl<K: Kind> Specification<Lock<K>> for Rules {
    fn check(&mut self, op: &Op, reply: &Reply) -> Result<(), String> {
        match (op, reply) {
            (Op::Pay(pay), Reply::Paid(paid)) => self.1.check(pay, paid),
            (Op::Pay(_), _) => Err("the result of a payment".to_owned()),
            (Op::Lock(command), _) => match self.0.execute(*command) {
                Some(token) if *reply != Reply::Yes(token) => Err(format!("yes, token {token}")),
                None if *reply != Reply::No => Err("no".to_owned()),
                _ => Ok(()),
            },
        }
    }
}
