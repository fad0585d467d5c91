//! etcd: the [`store`], its clients (`lock`, `copies`, `elector`) and their `checks`.
//!
//! This module connects the service to its clients and checks, so that the state machine imports neither.

pub mod bugs;
pub(crate) mod checks;
pub(crate) mod client;
pub(crate) mod copies;
mod copy_check;
pub(crate) mod elector;
pub mod load;
pub(crate) mod lock;
pub mod service;
mod show;
mod specification;
pub mod store;
pub(crate) mod watch;

pub use service::{EtcdOp, EtcdReply, EtcdService};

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
use checks::Watches;
use load::Recipe;
use sim_core::{ClientPolicy, Service, SettingWarning, Settings, Span};
use specification::StoreRules;
use store::{Store, StoreError, StoreOp, StoreReply, StoreResult};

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
    fn session(op: &EtcdOp) -> Option<u64> {
        match op {
            EtcdOp::Store(StoreOp::KeepAlive { lease } | StoreOp::Expire { lease, .. }) => {
                Some(*lease)
            }
            _ => None,
        }
    }
    fn renewal(&self) -> Option<EtcdReply> {
        let revision = self.store.revision();
        let result = StoreResult::WasAlive(true);
        Some(EtcdReply::Store(StoreReply { revision, result }))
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
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(self.store.view())
    }
}

impl Model for EtcdService {
    const ENDINGS: &'static [&'static str] = &[LOCK_AGAIN.name, PROGRESS.name];

    fn specification() -> Option<Box<dyn Specification<Self>>> {
        Some(Box::new(Exactly(Box::new(StoreRules::default()))))
    }
    fn warnings(clients: &ClientsOf<Self>, _: &Settings) -> Vec<SettingWarning> {
        let [copies, elects] =
            [Recipe::Copies, Recipe::Kubernetes].map(|recipe| clients.load.recipe == recipe);
        let options = [
            ("work", !copies),
            ("fenced", !copies),
            ("keys", copies),
            ("expiry", !elects),
            ("operations", !elects),
            ("require-leader", !elects),
            ("lease-duration", elects),
            ("renew-deadline", elects),
            ("retry-period", elects),
        ];
        let mut all = unused_settings(&options, true);
        if copies && clients.load.keys == 0 {
            all.push(SettingWarning::changed(
                "clients.keys",
                1,
                "clients need at least one key to copy",
            ));
        }

        let locks = clients.load.recipe == Recipe::Lock;
        all.extend(application::warnings(
            locks,
            clients.load.recipe != Recipe::Copies,
            &clients.policy,
        ));
        all.extend(SettingWarning::all_ignored(&[
            (!locks, "mutex", "only the workload `lock` uses it"),
            (
                locks && !clients.policy.queues_for_lock,
                "reads",
                "the log treats all operations of this workload as writes",
            ),
        ]));
        all
    }
    fn promises_with(policy: &ClientPolicy) -> Vec<ServicePromise> {
        application::promises(Self::promises(), policy)
    }
    fn promises() -> &'static [ServicePromise] {
        const PROMISES: &[ServicePromise] = &[
            in_time(MUTUAL_EXCLUSION),
            always(GAPLESS_WATCHES),
            always(FENCED),
            undisturbed(WATCHES_FIRE),
            always(TRUE_COPIES),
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
    /// Combines the checks of all loads of etcd.
    fn client_check() -> Option<Box<dyn ClientCheck<EtcdService>>> {
        // The recipe decides what counts as progress.
        let goal = |ClientsOf::<Self> { load, .. }: &ClientsOf<Self>| {
            let goal = match load.recipe {
                Recipe::Lock => Goal::AnyPays,
                Recipe::Copies => Goal::Answers,
                Recipe::Kubernetes => Goal::LeaderPays,
            };
            (goal, load.expiry, load.work.to)
        };

        // Clients that keep copies take no lock. The others have no queue that the check could rely on.
        let lock = LockCheck::<Self>::new(
            |load| {
                (load.recipe != Recipe::Copies).then_some(Turns {
                    expiry: load.expiry,
                    work: load.work.to,
                    is_fair: false,
                })
            },
            |reply| if let EtcdReply::Paid(paid) = reply { Some(paid) } else { None },
        );
        // A wait for the lock starts with the request for a lease.
        let lock = lock.with_waits(|op| matches!(op, EtcdOp::Store(StoreOp::Grant { .. })));

        let checks: Vec<Box<dyn ClientCheck<Self>>> = vec![
            Box::new(lock),
            Box::new(Watches::default()),
            Box::new(copy_check::Copies::default()),
            Box::new(Replay::new(Some(Box::new(StoreRules::default())), &[TIMELY_EXPIRY])),
            Box::new(Workers::new(goal)),
        ];
        Some(Box::new(Combined::new(applies, checks)))
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        [harness::lock_measures(), crate::measures::waits()].concat()
    }
}

fn applies(clients: &ClientsOf<EtcdService>, count: u32, property: &str) -> bool {
    let locks = clients.load.recipe == Recipe::Lock;
    match property {
        _ if clients.load.recipe == Recipe::Kubernetes => {
            is_one_of(property, &[MUTUAL_EXCLUSION, FENCED, PROGRESS])
        }
        _ if is_one_of(property, &[PROGRESS, TIMELY_EXPIRY]) => true,
        // A single worker does not wait.
        _ if is_one_of(property, &[GAPLESS_WATCHES, WATCHES_FIRE]) => !locks || count > 2,
        _ if property == TRUE_COPIES.name => !locks,
        _ if property == LOCK_AGAIN.name => locks && clients.operations == 0,
        _ => locks,
    }
}

impl SessionOps for EtcdService {
    fn purpose(op: &EtcdOp) -> Purpose {
        match *op {
            EtcdOp::Store(StoreOp::Grant { .. }) => Purpose::Open,
            EtcdOp::Store(StoreOp::KeepAlive { lease }) => Purpose::Renew(lease),
            EtcdOp::Store(StoreOp::Revoke { lease }) => Purpose::Close(lease),
            EtcdOp::Store(_) => Purpose::Other,
            EtcdOp::Pay(_) => Purpose::Outside,
        }
    }
    fn status(reply: &EtcdReply) -> Status {
        match reply {
            EtcdReply::Store(reply) => match reply.result {
                StoreResult::Lease(lease) => Status::Opened(lease),
                StoreResult::WasAlive(false) | StoreResult::Refused(StoreError::LeaseNotFound) => {
                    Status::Outdated
                }
                _ => Status::Accepted,
            },
            EtcdReply::Paid(Paid::Made(_)) => Status::Accepted,
            EtcdReply::Paid(Paid::Refused { .. }) => Status::Outdated,
        }
    }
}
