//! Recipes: programs that clients run on a coordination service. Each runs unchanged on etcd and on ZooKeeper.
//!
//! | module | contents |
//! |---|---|
//! | [`coordinator`] | the calls that recipes make, and how the store and the tree execute them |
//! | `runner` | runs a program in a session |
//! | `programs` | the recipes, one in each file |
//! | [`note`] | what programs report about themselves, and send to each other |
//! | `checks` | the checks of these reports |
//! | [`client`] | which client runs what |
//! | [`load`], [`bugs`] | the options, and the usual mistakes |

pub mod bugs;
mod checks;
pub mod client;
pub mod coordinator;
pub mod load;
pub mod note;
mod programs;
mod runner;
mod service;

pub use service::{Op, Recipes, Reply};

use crate::resources::payments::{Paid, Pay, PaymentOps};
use crate::resources::tasks::Task;
use checkers::model::{BugAbout, ClientCheck, Model, ServicePromise};
use coordinator::{CallResult, Coordinator, Watch};
use sim_core::{Service, Span};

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
                let what =
                    number.map_or("get the next task".to_owned(), |n| format!("do task {n}"));
                what + &token.map_or_else(String::new, |token| format!(" with token {token}"))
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
    fn promises() -> &'static [ServicePromise] {
        checks::PROMISES
    }
    fn bugs() -> &'static [BugAbout] {
        bugs::harmful(C::EDITS_NEED_SESSION)
    }
    fn client_check() -> Option<Box<dyn ClientCheck<Self>>> {
        Some(Box::new(checks::Checks::default()))
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        [common::lock_measures(), crate::measures::recipes()].concat()
    }
}
