//! The state and the operations of a run with recipes.

use super::coordinator::{Call, CallResult, Watch};
use super::note::Note;
use crate::resources::payments::{Paid, Pay, Payments};
use crate::resources::tasks::{Task, Tasks};
use serde::Serialize;

/// A coordination service whose clients run recipes, together with the outside systems that they use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Recipes<C> {
    pub(super) coordinator: C,
    pub(super) payments: Payments,
    pub(super) tasks: Tasks,
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Op {
    /// A call of the coordination service.
    Call(Call),
    /// A watch, which stays open at a replica. None after it has fired.
    Watch(Option<Watch>),
    /// A payment.
    Pay(Pay),
    /// A task of a leader.
    Task(Task),
    /// A message to another client. It has no reply, and is not part of the history.
    Note(Note),
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Reply {
    /// The reply to a call or a watch.
    Call(CallResult),
    /// The result of a payment.
    Paid(Paid),
    /// The next task. None: the token was refused.
    Task(Option<u64>),
}
