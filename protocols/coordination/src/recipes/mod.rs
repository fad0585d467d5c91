//! Recipes: programs that clients run on a coordination service. Each runs unchanged on etcd and on ZooKeeper.
//!
//! | module | contents |
//! |---|---|
//! | [`coordinator`] | the calls that recipes make, and how the store and the tree execute them |
//! | `runner` | runs a program in a session |
//! | `programs` | the recipes, one in each file |
//! | `note` | what programs report about themselves, and send to each other |
//! | `checks` | the checks of what clients send and receive |
//! | `specification` | what the calls must return |
//! | `client` | which client runs what |
//! | [`load`], [`bugs`] | the options, and the usual mistakes |

pub mod bugs;
mod checks;
pub(crate) mod client;
pub mod coordinator;
pub mod load;
pub(crate) mod note;
mod programs;
mod runner;
mod service;
mod specification;

pub use service::{Op, Recipes, Reply};

use crate::properties::oracle::Exactly;
use crate::properties::replay::Replay;
use crate::properties::sessions::{Purpose, SessionOps, Status};
use crate::properties::{Combined, PROGRESS, TIMELY_EXPIRY, TRUE_EVENTS};
use crate::resources::payments::{Paid, Pay, PaymentOps};
use crate::resources::tasks::Task;
use crate::session::application;
use checkers::model::{BugAbout, ClientCheck, ClientsOf, Model, ServicePromise, Specification};
use coordinator::{Call, CallResult, Coordinator, Watch};
use sim_core::{ClientPolicy, Service, SettingWarning, Settings, Span};
use specification::CallRules;

impl<C: Coordinator> Service for Recipes<C> {
    type Op = Op;
    type Reply = Reply;
    type Client = client::Participant<C>;

    fn apply(&mut self, op: &Op) -> Reply {
        match op {
            Op::Call(call) => Reply::Call(self.coordinator.call(call)),
            Op::Pay(pay) => Reply::Paid(self.payments.pay(pay)),
            Op::Task(task) => Reply::Task(self.tasks.apply(*task)),
            Op::Watch(_) | Op::Note(_) => Reply::Call(CallResult::Done),
        }
    }
    fn key(op: &Op) -> u64 {
        u64::from(matches!(op, Op::Pay(_) | Op::Task(_)))
    }
    fn timeouts(&self) -> Vec<(Op, Span)> {
        let expiries = self.coordinator.expiries().into_iter();
        expiries.map(|(call, after)| (Op::Call(call), after)).collect()
    }
    fn session(op: &Op) -> Option<u64> {
        match op {
            Op::Call(Call::Renew(session) | Call::Expire { session, .. }) => Some(*session),
            _ => None,
        }
    }
    fn renewal(&self) -> Option<Reply> {
        Some(Reply::Call(CallResult::Done))
    }
    fn is_watch(op: &Op) -> bool {
        matches!(op, Op::Watch(_))
    }
    fn news(&self, op: &mut Op) -> Option<Reply> {
        let Op::Watch(watch) = op else { return None };
        let outcome = self.coordinator.fires(watch.as_mut()?)?;
        *watch = None;
        Some(Reply::Call(outcome))
    }
    fn show_op(op: &Op) -> String {
        match op {
            Op::Call(call) => call.to_string(),
            Op::Watch(watch) => watch.as_ref().map_or_else(String::new, Watch::to_string),
            Op::Pay(pay) => pay.to_string(),
            Op::Task(Task { number, token }) => {
                let action =
                    number.map_or("get the next task".to_owned(), |n| format!("do task {n}"));
                action + &token.map_or_else(String::new, |token| format!(" with token {token}"))
            }
            Op::Note(note) => note.to_string(),
        }
    }
    fn show_reply(reply: &Reply) -> String {
        match reply {
            Reply::Call(outcome) => outcome.to_string(),
            Reply::Paid(paid) => paid.to_string(),
            Reply::Task(Some(next)) => format!("task {next} is next"),
            Reply::Task(None) => "refused, another token is newer".to_owned(),
        }
    }
    fn show_status(&self) -> Option<sim_core::Status> {
        self.coordinator.show_status()
    }
}

impl<C: Coordinator> PaymentOps for Recipes<C> {
    fn payment(op: &Op) -> Option<&Pay> {
        if let Op::Pay(pay) = op { Some(pay) } else { None }
    }
    fn paid(paid: Paid) -> Reply {
        Reply::Paid(paid)
    }
}

impl<C: Coordinator> Model for Recipes<C> {
    const ENDINGS: &'static [&'static str] = &[PROGRESS.name];

    fn specification() -> Option<Box<dyn Specification<Self>>> {
        Some(Box::new(Exactly(CallRules::of()?)))
    }
    fn warnings(clients: &ClientsOf<Self>, settings: &Settings) -> Vec<SettingWarning> {
        let mut all = clients.load.warnings(settings.clients);
        all.extend(application::warnings(false, clients.load.has_holders(), &clients.policy));
        all
    }
    fn promises_with(policy: &ClientPolicy) -> Vec<ServicePromise> {
        application::promises(Self::promises(), policy)
    }
    fn promises() -> &'static [ServicePromise] {
        checks::PROMISES
    }
    fn bugs() -> &'static [BugAbout] {
        bugs::harmful(C::EDITS_NEED_SESSION)
    }
    fn client_check() -> Option<Box<dyn ClientCheck<Self>>> {
        let checks: Vec<Box<dyn ClientCheck<Self>>> = vec![
            Box::new(checks::Holding::default()),
            Box::new(checks::Checks::default()),
            Box::new(Replay::new(CallRules::of(), &[TIMELY_EXPIRY, TRUE_EVENTS])),
        ];
        Some(Box::new(Combined::new(checks::applies, checks)))
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        [harness::lock_measures(), crate::measures::recipes()].concat()
    }
}

impl<C: Coordinator> SessionOps for Recipes<C> {
    fn purpose(op: &Op) -> Purpose {
        match *op {
            Op::Call(Call::Open(_)) => Purpose::Open,
            Op::Call(Call::Renew(session)) => Purpose::Renew(session),
            Op::Call(Call::Close(session)) => Purpose::Close(session),
            Op::Note(note::Note::LosesSession) => Purpose::GiveUp,
            Op::Pay(_) | Op::Task(_) => Purpose::Outside,
            _ => Purpose::Other,
        }
    }
    fn status(reply: &Reply) -> Status {
        match *reply {
            Reply::Call(CallResult::Opened(session)) => Status::Opened(session),
            Reply::Call(CallResult::Expired)
            | Reply::Paid(Paid::Refused { .. })
            | Reply::Task(None) => Status::Outdated,
            _ => Status::Accepted,
        }
    }
}
