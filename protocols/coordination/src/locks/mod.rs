//! Servers that offer one lock with an expiry. The same worker uses all of them, so that they can be compared.
//!
//! | module | contents |
//! |---|---|
//! | [`key`] | the lock itself: take, extend and release |
//! | [`redis`] | one primary with asynchronous replicas and failover |
//! | [`redlock`] | independent instances, of which a client needs a majority |
//! | [`LockService`] | the lock as a service of a replicated log, with fencing tokens as in Chubby |
//! | [`worker`], `majority` | the clients |
//! | `promises`, `specification` | what the servers guarantee, and what they must answer |
//! | `checks` | the checks; those of holders and of progress serve all locks of this crate |
//! | [`bugs`] | planted bugs of Redlock |
//! | [`lease`] | leadership by a lease, among nodes whose clocks drift |

pub mod bugs;
pub(crate) mod checks;
pub mod key;
pub mod lease;
mod majority;
mod promises;
pub mod redis;
pub mod redlock;
mod service;
pub(crate) mod specification;
pub mod worker;

pub use key::Reply;
pub use service::{Consensus, Kind, Lock, LockService, Op};

use crate::properties::*;
use crate::resources::payments::{Paid, Pay, PaymentOps};
use crate::session::application;
use checkers::model::{
    BugAbout, ClientCheck, ClientsOf, Judged, Model, ServicePromise, Specification,
};
use sim_core::{ClientPolicy, Service, SettingWarning, Settings, Span};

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
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(self.key.view(K::AGREE))
    }
}

impl<K: Kind> PaymentOps for Lock<K> {
    fn payment(op: &Op) -> Option<&Pay> {
        if let Op::Pay(pay) = op { Some(pay) } else { None }
    }
    fn paid(paid: Paid) -> Reply {
        Reply::Paid(paid)
    }
}

impl<K: Kind> Model for Lock<K> {
    const JUDGED: Judged<Self> = if K::AGREE { Judged::Linearizable } else { Judged::Beliefs };
    const ENDINGS: &'static [&'static str] = &[LOCK_AGAIN.name];

    fn specification() -> Option<Box<dyn Specification<Self>>> {
        Some(Box::new(specification::Rules::default()))
    }
    fn warnings(clients: &ClientsOf<Self>, _: &Settings) -> Vec<SettingWarning> {
        let mut all = vec![
            SettingWarning::ignored(
                "clients.interval",
                "a worker waits for the think time (`think`) between its attempts",
            ),
            SettingWarning::ignored(".operations", "the workers choose their own requests"),
        ];
        if clients.think.to < Span::micros(1) {
            all.push(SettingWarning::changed(
                "clients.think",
                "1us",
                "that is the shortest think time of a worker",
            ));
        }
        all.extend(application::warnings(true, true, &clients.policy));
        all
    }
    fn promises_with(policy: &ClientPolicy) -> Vec<ServicePromise> {
        application::promises(Self::promises(), policy)
    }
    fn promises() -> &'static [ServicePromise] {
        const {
            // Servers that do not agree name the faults themselves, in their own promises.
            &[
                if K::AGREE { in_time(MUTUAL_EXCLUSION) } else { timed(MUTUAL_EXCLUSION) },
                always(FENCED),
                timed(LOCK_AGAIN),
                always(VALID_GRANT),
                always(RENEW_AND_RELEASE),
            ]
        }
    }
    fn bugs() -> &'static [BugAbout] {
        if K::INDEPENDENT { bugs::Bug::ABOUT } else { &[] }
    }
    fn client_check() -> Option<Box<dyn ClientCheck<Self>>> {
        Some(Box::new(checks::clients::Clients::default()))
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        [harness::lock_measures(), crate::measures::waits()].concat()
    }
}
