//! ZooKeeper: the [`tree`], its clients (`lock`, `editor`) and their `checks`.
//!
//! This module connects the service to its clients and checks, so that the state machine imports neither.

pub mod bugs;
pub(crate) mod checks;
pub(crate) mod client;
pub(crate) mod editor;
pub mod load;
pub(crate) mod lock;
pub mod service;
mod specification;
pub mod tree;

pub use service::{ZooKeeperOp, ZooKeeperReply, ZooKeeperService};

use crate::locks::checks::LockCheck;
use crate::locks::checks::progress::Turns;
use crate::properties::oracle::Exactly;
use crate::properties::progress::{Goal, Workers};
use crate::properties::replay::Replay;
use crate::properties::sessions::{Purpose, SessionOps, Status};
use crate::properties::{Combined, *};
use crate::resources::payments::{Paid, Payments};
use crate::session::{application, unused_settings};
use bugs::{Bug, Bugs};
use checkers::model::{BugAbout, ClientCheck, ClientsOf, Model, ServicePromise, Specification};
use checks::events::Events;
use checks::queue::Queue;
use checks::session_order::SessionOrder;
use load::Recipe;
use sim_core::{ClientPolicy, Service, SettingWarning, Settings, Span};
use specification::TreeRules;
use tree::{Ask, Edit, Tree, TreeOp, TreeReply, TreeResult};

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
    fn session(op: &ZooKeeperOp) -> Option<u64> {
        match op {
            ZooKeeperOp::Tree(
                TreeOp::Ask { session, what: Ask::Ping } | TreeOp::Expire { session, .. },
            ) => Some(*session),
            _ => None,
        }
    }
    fn renewal(&self) -> Option<ZooKeeperReply> {
        Some(ZooKeeperReply::Tree(TreeReply { zxid: self.tree.zxid(), result: TreeResult::Done }))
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
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(self.tree.view())
    }
}

impl Model for ZooKeeperService {
    const ENDINGS: &'static [&'static str] = &[LOCK_AGAIN.name, PROGRESS.name];

    fn specification() -> Option<Box<dyn Specification<Self>>> {
        Some(Box::new(Exactly(Box::new(TreeRules::default()))))
    }
    fn warnings(clients: &ClientsOf<Self>, _: &Settings) -> Vec<SettingWarning> {
        let locks = clients.load.recipe == Recipe::Lock;
        let patience = lock::patience(clients);
        let mut all =
            unused_settings(&[("work", locks), ("fenced", locks), ("local-reads", locks)], false);
        if locks && patience != clients.patience {
            let why =
                "ZooKeeper's client abandons a request after two thirds of the session's expiry";
            all.push(SettingWarning::changed("clients.patience", patience, why));
        }

        let locks = clients.load.recipe == Recipe::Lock;
        all.extend(application::warnings(locks, locks, &clients.policy));
        all.push(SettingWarning::ignored(
            "clients.renew",
            "ZooKeeper's client always renews its session",
        ));
        all
    }
    fn promises_with(policy: &ClientPolicy) -> Vec<ServicePromise> {
        application::promises(Self::promises(), policy)
    }
    fn promises() -> &'static [ServicePromise] {
        const PROMISES: &[ServicePromise] = &[
            in_time(MUTUAL_EXCLUSION),
            always(FENCED),
            in_time(FIRST_COME),
            always(NO_HERD),
            always(NO_ORPHANS),
            always(SESSION_ORDER),
            always(TRUE_EVENTS),
            always(TRUE_READS),
            undisturbed(WATCHES_FIRE),
            timed(TIMELY_EXPIRY),
            always(SESSIONS_KEPT),
            timed(LOCK_AGAIN),
            always(PROGRESS),
        ];
        PROMISES
    }
    fn bugs() -> &'static [BugAbout] {
        Bug::ABOUT
    }
    /// Combines the checks of all loads of ZooKeeper.
    fn client_check() -> Option<Box<dyn ClientCheck<ZooKeeperService>>> {
        // The recipe decides what counts as progress.
        let goal = |ClientsOf::<Self> { load, .. }: &ClientsOf<Self>| {
            let goal = if load.recipe == Recipe::Lock { Goal::EachPays } else { Goal::Answers };
            (goal, load.expiry, load.work.to)
        };

        // The lock has a queue, so each waiting client must get a turn.
        let lock = LockCheck::<Self>::new(
            |load| {
                (load.recipe == Recipe::Lock).then_some(Turns {
                    expiry: load.expiry,
                    work: load.work.to,
                    is_fair: true,
                })
            },
            |reply| if let ZooKeeperReply::Paid(paid) = reply { Some(paid) } else { None },
        );

        let checks: Vec<Box<dyn ClientCheck<Self>>> = vec![
            Box::new(lock.with_waits(joins_queue)),
            Box::new(Queue::default()),
            Box::new(SessionOrder::default()),
            Box::new(Events::default()),
            Box::new(Replay::new(
                Some(Box::new(TreeRules::default())),
                &[TIMELY_EXPIRY, TRUE_READS],
            )),
            Box::new(Workers::new(goal)),
        ];
        Some(Box::new(Combined::new(applies, checks)))
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        [harness::lock_measures(), crate::measures::zookeeper(), crate::measures::waits()].concat()
    }
}

fn joins_queue(op: &ZooKeeperOp) -> bool {
    let ZooKeeperOp::Tree(TreeOp::Ask { what: Ask::Edit(edits), .. }) = op else { return false };
    matches!(edits[..], [Edit::Create { sequential: true, .. }])
}

fn applies(clients: &ClientsOf<ZooKeeperService>, count: u32, property: &str) -> bool {
    let locks = clients.load.recipe == Recipe::Lock;
    match property {
        _ if is_one_of(property, &[PROGRESS, TIMELY_EXPIRY]) => true,
        // A single worker does not wait.
        _ if is_one_of(property, &[TRUE_EVENTS, WATCHES_FIRE]) => !locks || count > 2,
        _ if property == NO_HERD.name => locks && count > 2,
        _ if is_one_of(property, &[SESSION_ORDER, TRUE_READS]) => {
            !locks || clients.load.local_reads
        }
        _ if property == LOCK_AGAIN.name => locks && clients.operations == 0,
        _ => locks,
    }
}

impl SessionOps for ZooKeeperService {
    fn purpose(op: &ZooKeeperOp) -> Purpose {
        match *op {
            ZooKeeperOp::Tree(TreeOp::Connect { .. }) => Purpose::Open,
            ZooKeeperOp::Tree(TreeOp::Ask { session, what: Ask::Close }) => Purpose::Close(session),
            ZooKeeperOp::Tree(TreeOp::Ask { session, .. }) => Purpose::Renew(session),
            ZooKeeperOp::Tree(_) => Purpose::Other,
            ZooKeeperOp::Pay(_) => Purpose::Outside,
        }
    }
    fn status(reply: &ZooKeeperReply) -> Status {
        match reply {
            ZooKeeperReply::Tree(reply) => match reply.result {
                TreeResult::Connected(session) => Status::Opened(session),
                TreeResult::SessionExpired => Status::Outdated,
                _ => Status::Accepted,
            },
            ZooKeeperReply::Paid(Paid::Made(_)) => Status::Accepted,
            ZooKeeperReply::Paid(Paid::Refused { .. }) => Status::Outdated,
        }
    }
}
