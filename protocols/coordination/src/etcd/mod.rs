//! The store together with the payment database that its clients use.
//!
//! A run has one service. The log replicates only the operations of the store; the database is a client.

use crate::bugs::{Bug, Bugs};
use crate::checks::watches::Watches;
use crate::checks::{FENCED, MUTUAL_EXCLUSION, always};
use crate::clients::lock::Participant;
use crate::resources::payments::{Paid, Pay, Payments, Till};
use crate::services::store::{Store, StoreOp, StoreReply};
use checkers::model::{BugAbout, ClientAct, ClientCheck, Found, Model, ServicePromise};
use checkers::safety::Locks;
use serde::Serialize;
use sim_core::{Service, Span};

/// What one correct copy of the store and one of the database would do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Site {
    store: Store,
    payments: Payments,
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum SiteOp {
    /// An operation of the store.
    Store(StoreOp),
    /// A payment.
    Pay(Pay),
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum SiteReply {
    /// A reply of the store.
    Store(StoreReply),
    /// The result of a payment.
    Paid(Paid),
}

impl Till for Site {
    fn payment(op: &SiteOp) -> Option<&Pay> {
        match op {
            SiteOp::Pay(pay) => Some(pay),
            SiteOp::Store(_) => None,
        }
    }
    fn paid(paid: Paid) -> SiteReply {
        SiteReply::Paid(paid)
    }
}

impl Service for Site {
    type Op = SiteOp;
    type Reply = SiteReply;
    type Client = Participant;

    fn with_bugs(bugs: &[String]) -> Site {
        Site { store: Store::with_bugs(Bugs::named(bugs)), payments: Payments::default() }
    }
    fn apply(&mut self, op: &SiteOp) -> SiteReply {
        match op {
            SiteOp::Store(op) => SiteReply::Store(self.store.apply(op)),
            SiteOp::Pay(pay) => SiteReply::Paid(self.payments.pay(pay)),
        }
    }
    fn key(op: &SiteOp) -> u64 {
        u64::from(matches!(op, SiteOp::Pay(_)))
    }
    fn is_read(op: &SiteOp) -> bool {
        matches!(op, SiteOp::Store(StoreOp::Range { .. }))
    }
    fn timeouts(&self) -> Vec<(SiteOp, Span)> {
        self.store.timeouts().into_iter().map(|(op, after)| (SiteOp::Store(op), after)).collect()
    }
    fn is_watch(op: &SiteOp) -> bool {
        matches!(op, SiteOp::Store(StoreOp::Watch { .. }))
    }
    fn news(&self, watch: &mut SiteOp) -> Option<SiteReply> {
        let SiteOp::Store(watch) = watch else { return None };
        self.store.news(watch).map(SiteReply::Store)
    }
    fn show_op(op: &SiteOp) -> String {
        match op {
            SiteOp::Store(op) => op.to_string(),
            SiteOp::Pay(pay) => pay.to_string(),
        }
    }
    fn show_reply(reply: &SiteReply) -> String {
        match reply {
            SiteReply::Store(reply) => reply.to_string(),
            SiteReply::Paid(paid) => paid.to_string(),
        }
    }
}

impl Model for Site {
    fn promises() -> &'static [ServicePromise] {
        const PROMISES: &[ServicePromise] = &[
            MUTUAL_EXCLUSION,
            always(
                "gapless-watches",
                "a watch reports all changes in the order of their revisions, also after it was opened again",
            ),
            FENCED,
        ];
        PROMISES
    }
    fn bugs() -> &'static [BugAbout] {
        Bug::ABOUT
    }
    fn client_check() -> Option<Box<dyn ClientCheck<Site>>> {
        Some(Box::new(Checks::default()))
    }
}

/// All checks of what clients claim and are answered.
#[derive(Default)]
struct Checks {
    locks: Locks,
    watches: Watches,
}

impl ClientCheck<Site> for Checks {
    fn see(&mut self, act: &ClientAct<'_, Site>) {
        self.locks.see(act);
        self.watches.see(act);
    }
    fn found(&self) -> Vec<Found> {
        let locks = ClientCheck::<Site>::found(&self.locks);
        [locks, self.watches.found().to_vec()].concat()
    }
}
