//! The tree of ZooKeeper together with the payment database that its clients use.

use crate::checks::events::Events;
use crate::checks::queue::Queue;
use crate::checks::session_order::SessionOrder;
use crate::checks::{FENCED, MUTUAL_EXCLUSION, always, in_time};
use crate::clients::keeper_clients::Participant;
use crate::resources::payments::{Paid, Pay, Payments, Till};
use crate::services::tree::{Tree, TreeOp, TreeReply};
use crate::tree_bugs::{Bug, Bugs};
use checkers::model::{BugAbout, ClientAct, ClientCheck, Found, Model, ServicePromise};
use checkers::safety::Locks;
use serde::Serialize;
use sim_core::{Service, Span};

/// What one correct copy of the tree and one of the database would do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Keeper {
    tree: Tree,
    payments: Payments,
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum KeeperOp {
    /// An operation of the tree.
    Tree(TreeOp),
    /// A payment.
    Pay(Pay),
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum KeeperReply {
    /// A reply of the tree.
    Tree(TreeReply),
    /// The result of a payment.
    Paid(Paid),
}

impl Till for Keeper {
    fn payment(op: &KeeperOp) -> Option<&Pay> {
        match op {
            KeeperOp::Pay(pay) => Some(pay),
            KeeperOp::Tree(_) => None,
        }
    }
    fn paid(paid: Paid) -> KeeperReply {
        KeeperReply::Paid(paid)
    }
}

impl Service for Keeper {
    type Op = KeeperOp;
    type Reply = KeeperReply;
    type Client = Participant;

    fn with_bugs(bugs: &[String]) -> Keeper {
        Keeper { tree: Tree::with_bugs(Bugs::named(bugs)), payments: Payments::default() }
    }
    fn apply(&mut self, op: &KeeperOp) -> KeeperReply {
        match op {
            KeeperOp::Tree(op) => KeeperReply::Tree(self.tree.apply(op)),
            KeeperOp::Pay(pay) => KeeperReply::Paid(self.payments.pay(pay)),
        }
    }
    fn key(op: &KeeperOp) -> u64 {
        u64::from(matches!(op, KeeperOp::Pay(_)))
    }
    fn timeouts(&self) -> Vec<(KeeperOp, Span)> {
        self.tree.timeouts().into_iter().map(|(op, after)| (KeeperOp::Tree(op), after)).collect()
    }
    fn is_watch(op: &KeeperOp) -> bool {
        matches!(op, KeeperOp::Tree(TreeOp::Read { .. } | TreeOp::Watch { .. }))
    }
    fn news(&self, watch: &mut KeeperOp) -> Option<KeeperReply> {
        let KeeperOp::Tree(watch) = watch else { return None };
        self.tree.news(watch).map(KeeperReply::Tree)
    }
    fn show_op(op: &KeeperOp) -> String {
        match op {
            KeeperOp::Tree(op) => op.to_string(),
            KeeperOp::Pay(pay) => pay.to_string(),
        }
    }
    fn show_reply(reply: &KeeperReply) -> String {
        match reply {
            KeeperReply::Tree(reply) => reply.to_string(),
            KeeperReply::Paid(paid) => paid.to_string(),
        }
    }
}

impl Model for Keeper {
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
    fn client_check() -> Option<Box<dyn ClientCheck<Keeper>>> {
        Some(Box::new(Checks::default()))
    }
}

/// All checks of what clients claim and are answered.
#[derive(Default)]
struct Checks {
    locks: Locks,
    queue: Queue,
    order: SessionOrder,
    events: Events,
}

impl ClientCheck<Keeper> for Checks {
    fn see(&mut self, act: &ClientAct<'_, Keeper>) {
        self.locks.see(act);
        self.queue.see(act);
        self.order.see(act);
        self.events.see(act);
    }
    fn found(&self) -> Vec<Found> {
        [
            ClientCheck::<Keeper>::found(&self.locks),
            self.queue.found(),
            self.order.found(),
            self.events.found(),
        ]
        .concat()
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        [self.queue.samples(), self.order.samples()].concat()
    }
}
