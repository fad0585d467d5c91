//! Servers that offer one lock with an expiry. The same worker uses all of them, so that they can be compared.
//!
//! | module | contents |
//! |---|---|
//! | [`key`] | the lock itself: take, extend and release |
//! | [`redis`] | one primary with asynchronous replicas and failover |
//! | [`redlock`] | independent instances, of which a client needs a majority |
//! | [`LockService`] | the lock as a service of a replicated log, with fencing tokens as in Chubby |
//! | [`worker`], `majority` | the clients |
//! | [`bugs`] | planted bugs of Redlock |

pub mod bugs;
pub mod key;
mod majority;
pub mod redis;
pub mod redlock;
pub mod worker;

use crate::checks::{FENCED, MUTUAL_EXCLUSION};
use crate::resources::payments::{Paid, Pay, Payments, Till};
use checkers::model::{BugAbout, ClientCheck, Judged, Model, ServicePromise};
use checkers::safety::Locks;
use key::{Command, Key};
use serde::Serialize;
use sim_core::{Data, Service, Span};

/// How the servers keep the lock.
pub trait Kind: Data + Default {
    /// Whether they agree on one order of all commands. Only then can they hand out tokens that always grow.
    const AGREE: bool = false;
    /// Whether a client must ask all of them.
    const INDEPENDENT: bool = false;
}

/// The servers run a consensus protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Consensus;

impl Kind for Consensus {
    const AGREE: bool = true;
}

/// The lock as a service of a replicated log (Burrows, "The Chubby lock service", 2006, section 2.4: sequencers).
pub type LockService = Lock<Consensus>;

/// The lock, together with the payment database that it protects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Lock<K> {
    kind: K,
    key: Key,
    payments: Payments,
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Op {
    /// A command for the lock.
    Lock(Command),
    /// A payment.
    Pay(Pay),
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Reply {
    /// The command took effect. The server has granted the lock this many times.
    Yes(u64),
    /// The lock is not the client's.
    No,
    /// The result of a payment.
    Paid(Paid),
}

impl<K: Kind> Service for Lock<K> {
    type Op = Op;
    type Reply = Reply;
    type Client = worker::Participant<K>;

    fn apply(&mut self, op: &Op) -> Reply {
        match op {
            Op::Lock(command) => self.key.apply(command),
            Op::Pay(pay) => Reply::Paid(self.payments.pay(pay)),
        }
    }
    fn key(op: &Op) -> u64 {
        u64::from(matches!(op, Op::Pay(_)))
    }
    fn timeouts(&self) -> Vec<(Op, Span)> {
        Vec::from_iter(self.key.expiry().map(|(expire, after)| (Op::Lock(expire), after)))
    }
    fn show_op(op: &Op) -> String {
        match op {
            Op::Lock(command) => command.to_string(),
            Op::Pay(pay) => pay.to_string(),
        }
    }
    fn show_reply(reply: &Reply) -> String {
        match reply {
            Reply::Yes(token) if K::AGREE => format!("yes, token {token}"),
            Reply::Yes(_) => "yes".to_owned(),
            Reply::No => "no".to_owned(),
            Reply::Paid(paid) => paid.to_string(),
        }
    }
}

impl<K: Kind> Till for Lock<K> {
    fn payment(op: &Op) -> Option<&Pay> {
        if let Op::Pay(pay) = op { Some(pay) } else { None }
    }
    fn paid(paid: Paid) -> Reply {
        Reply::Paid(paid)
    }
}

impl<K: Kind> Model for Lock<K> {
    fn judged() -> Judged<Self> {
        if K::AGREE { Judged::Linearizable } else { Judged::Beliefs }
    }
    fn promises() -> &'static [ServicePromise] {
        // Servers that do not agree name the faults themselves, in their own promises.
        const CHECKED: ServicePromise = ServicePromise { except: &[], ..MUTUAL_EXCLUSION };
        if K::AGREE { &[MUTUAL_EXCLUSION, FENCED] } else { &[CHECKED, FENCED] }
    }
    fn bugs() -> &'static [BugAbout] {
        if K::INDEPENDENT { bugs::Bug::ABOUT } else { &[] }
    }
    fn client_check() -> Option<Box<dyn ClientCheck<Self>>> {
        Some(Box::new(Locks::default()))
    }
}

const EXCLUSIVE: (&str, &str) =
    ("mutual-exclusion", "two clients never believe at the same time that they hold the lock");
const LIVE_AGAIN: (&str, &str) = ("live-again", "clients are served again after the faults");
