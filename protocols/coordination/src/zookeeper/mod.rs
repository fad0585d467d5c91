//! ZooKeeper: the [`tree`], its clients ([`lock`], [`editor`]) and their [`checks`].
//!
//! This module connects the service to its clients and checks, so that the state machine imports neither.

pub mod bugs;
pub mod checks;
pub mod client;
pub mod editor;
pub mod load;
pub mod lock;
pub mod service;
pub mod tree;

pub use service::{ZooKeeperOp, ZooKeeperReply, ZooKeeperService};

use crate::properties::{Combined, FENCED, MUTUAL_EXCLUSION, always, in_time};
use crate::resources::payments::Payments;
use bugs::{Bug, Bugs};
use checkers::model::{BugAbout, ClientCheck, Model, ServicePromise};
use checkers::safety::Locks;
use checks::{events::Events, queue::Queue, session_order::SessionOrder};
use sim_core::{Service, Span};
use tree::{Tree, TreeOp};

impl Service for ZooKeeperService {
    type Op = ZooKeeperOp;
    type Reply = ZooKeeperReply;
    type Client = client::Participant;

    fn with_bugs(bugs: &[String]) -> Self {
        Self { tree: Tree::with_bugs(Bugs::named(bugs)), payments: Payments::default() }
    }
    fn apply(&mut self, op: &ZooKeeperOp) -> ZooKeeperReply {
        match op {
            ZooKeeperOp::Tree(op) => ZooKeeperReply::Tree(self.tree.apply(op)),
            ZooKeeperOp::Pay(pay) => ZooKeeperReply::Paid(self.payments.pay(pay)),
        }
    }
    fn key(op: &ZooKeeperOp) -> u64 {
        u64::from(matches!(op, ZooKeeperOp::Pay(_)))
    }
    fn timeouts(&self) -> Vec<(ZooKeeperOp, Span)> {
        self.tree.timeouts().into_iter().map(|(op, after)| (ZooKeeperOp::Tree(op), after)).collect()
    }
    fn is_watch(op: &ZooKeeperOp) -> bool {
        matches!(op, ZooKeeperOp::Tree(TreeOp::Read { .. } | TreeOp::Watch { .. }))
    }
    fn news(&self, watch: &mut ZooKeeperOp) -> Option<ZooKeeperReply> {
        let ZooKeeperOp::Tree(watch) = watch else { return None };
        self.tree.news(watch).map(ZooKeeperReply::Tree)
    }
    fn show_op(op: &ZooKeeperOp) -> String {
        match op {
            ZooKeeperOp::Tree(op) => op.to_string(),
            ZooKeeperOp::Pay(pay) => pay.to_string(),
        }
    }
    fn show_reply(reply: &ZooKeeperReply) -> String {
        match reply {
            ZooKeeperReply::Tree(reply) => reply.to_string(),
            ZooKeeperReply::Paid(paid) => paid.to_string(),
        }
    }
}

impl Model for ZooKeeperService {
    fn promises() -> &'static [ServicePromise] {
        const PROMISES: &[ServicePromise] = &[
            MUTUAL_EXCLUSION,
            FENCED,
            in_time(
                "first-come",
                "clients get the lock in the order in which they joined its queue, unless one was paused",
            ),
            always(
                "no-herd",
                "when a client leaves the queue of the lock, at most one other client wakes up",
            ),
            always(
                "no-orphans",
                "no session has two places in the queue of the lock, so that no place is forgotten",
            ),
            always(
                "session-order",
                "a client never reads a state that is older than what it has seen, its own changes included",
            ),
            always(
                "true-events",
                "a watch reports only a change that happened after the state that its client had seen",
            ),
        ];
        PROMISES
    }
    fn bugs() -> &'static [BugAbout] {
        Bug::ABOUT
    }
    fn client_check() -> Option<Box<dyn ClientCheck<ZooKeeperService>>> {
        Some(Box::new(Combined(vec![
            Box::new(Locks::default()),
            Box::new(Queue::default()),
            Box::new(SessionOrder::default()),
            Box::new(Events::default()),
        ])))
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        [common::lock_measures(), crate::measures::zookeeper()].concat()
    }
}
