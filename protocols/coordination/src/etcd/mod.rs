//! etcd: the [`store`], its clients ([`lock`], [`copies`]) and their [`checks`].
//!
//! This module connects the service to its clients and checks, so that the state machine imports neither.

pub mod bugs;
pub mod checks;
pub mod client;
pub mod copies;
pub mod load;
pub mod lock;
pub mod service;
mod show;
pub mod store;
pub(crate) mod watch;

pub use service::{EtcdOp, EtcdReply, EtcdService};

use crate::properties::{Combined, FENCED, MUTUAL_EXCLUSION, always};
use crate::resources::payments::Payments;
use bugs::{Bug, Bugs};
use checkers::model::{BugAbout, ClientCheck, Model, ServicePromise};
use checkers::safety::Locks;
use checks::Watches;
use sim_core::{Service, Span};
use store::{Store, StoreOp};

impl Service for EtcdService {
    type Op = EtcdOp;
    type Reply = EtcdReply;
    type Client = client::Participant;

    fn with_bugs(bugs: &[String]) -> Self {
        Self { store: Store::with_bugs(Bugs::named(bugs)), payments: Payments::default() }
    }
    fn apply(&mut self, op: &EtcdOp) -> EtcdReply {
        match op {
            EtcdOp::Store(op) => EtcdReply::Store(self.store.apply(op)),
            EtcdOp::Pay(pay) => EtcdReply::Paid(self.payments.pay(pay)),
        }
    }
    fn key(op: &EtcdOp) -> u64 {
        u64::from(matches!(op, EtcdOp::Pay(_)))
    }
    fn is_read(op: &EtcdOp) -> bool {
        matches!(op, EtcdOp::Store(StoreOp::Range { .. }))
    }
    fn timeouts(&self) -> Vec<(EtcdOp, Span)> {
        self.store.timeouts().into_iter().map(|(op, after)| (EtcdOp::Store(op), after)).collect()
    }
    fn is_watch(op: &EtcdOp) -> bool {
        matches!(op, EtcdOp::Store(StoreOp::Watch { .. }))
    }
    fn news(&self, watch: &mut EtcdOp) -> Option<EtcdReply> {
        let EtcdOp::Store(watch) = watch else { return None };
        self.store.news(watch).map(EtcdReply::Store)
    }
    fn show_op(op: &EtcdOp) -> String {
        match op {
            EtcdOp::Store(op) => op.to_string(),
            EtcdOp::Pay(pay) => pay.to_string(),
        }
    }
    fn show_reply(reply: &EtcdReply) -> String {
        match reply {
            EtcdReply::Store(reply) => reply.to_string(),
            EtcdReply::Paid(paid) => paid.to_string(),
        }
    }
}

impl Model for EtcdService {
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
    fn client_check() -> Option<Box<dyn ClientCheck<EtcdService>>> {
        Some(Box::new(Combined(vec![Box::new(Locks::default()), Box::new(Watches::default())])))
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        common::lock_measures()
    }
}
