//! The messages between nodes.

use super::record::{Entry, What};
use super::steps::Why;
use serde::Serialize;
use sim_core::{NodeId, Purpose, RequestId, Service};
use std::fmt;

/// Identifies a saga by the request that started it.
pub type SagaId = RequestId;

/// A message.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Message<S: Service> {
    /// Run this step (T).
    Command(Order<S>),
    /// The result of a command.
    Reply {
        /// The saga.
        saga: SagaId,
        /// The step.
        step: u32,
        /// The result.
        verdict: Verdict,
    },
    /// Undo this step (C). If it was not done, make sure that it never will be.
    Compensate(Order<S>),
    /// The result of a compensation.
    Compensated {
        /// The saga.
        saga: SagaId,
        /// The step.
        step: u32,
        /// The result.
        verdict: Verdict,
    },
    /// The saga has completed: release its semantic locks.
    Release {
        /// The saga.
        saga: SagaId,
    },
    /// The locks are released.
    Released {
        /// The saga.
        saga: SagaId,
    },
    /// An event of a choreographed saga.
    Event(Event<S>),
    /// The receiver's event with this number was handled.
    Ack {
        /// The number of the event.
        number: u64,
    },
    /// The watchdog's inquiry: what became of this step of the saga?
    Inquiry(Order<S>),
    /// Forwards a client's question to a service.
    Query {
        /// The client's request.
        id: RequestId,
        /// The question.
        op: S::Op,
        /// The service that answers.
        service: u32,
    },
    /// A service's part of the answer.
    Part {
        /// The client's request.
        id: RequestId,
        /// The service that answers.
        service: u32,
        /// Its part of the answer.
        reply: S::Reply,
    },
    /// To the other orchestrator: I am active.
    Heartbeat {
        /// The sender's epoch.
        epoch: u64,
    },
    /// An orchestrator to the store: I want to be active in this epoch.
    Acquire {
        /// The requested epoch.
        epoch: u64,
        /// The number of the orchestrator's start.
        life: u32,
    },
    /// The store grants the epoch and sends the log.
    Acquired {
        /// The granted epoch.
        epoch: u64,
        /// The number of the start from the request.
        life: u32,
        /// The log entries of every saga.
        log: Vec<(SagaId, Vec<Entry<S>>)>,
    },
    /// An orchestrator to the store: append this entry to the saga's log.
    Append {
        /// The orchestrator's epoch.
        epoch: u64,
        /// The saga.
        saga: SagaId,
        /// The position in the saga's log, from 0.
        at: u32,
        /// The entry.
        entry: Entry<S>,
    },
    /// The store has appended the entry.
    Appended {
        /// The epoch of the request.
        epoch: u64,
        /// The saga.
        saga: SagaId,
        /// The position in the saga's log.
        at: u32,
    },
    /// The store refuses: another epoch is active.
    Fenced {
        /// The active epoch.
        epoch: u64,
        /// The orchestrator that holds it; `None` if no epoch was granted yet.
        holder: Option<NodeId>,
    },
}

/// A step to run or to undo.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Order<S: Service> {
    /// The saga.
    pub saga: SagaId,
    /// The operation of the saga.
    pub op: S::Op,
    /// The step, from 1.
    pub step: u32,
    /// Part of the idempotency key, together with the saga and the step. Always 0, except with planted bugs.
    pub key: u64,
}

/// Something that happened to a step. The transaction that caused it also writes a row for the event to the
/// outbox.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Event<S: Service> {
    /// The number of the transaction at the sender, which also identifies the event.
    pub number: u64,
    /// The saga.
    pub saga: SagaId,
    /// The operation of the saga.
    pub op: S::Op,
    /// The step, from 1.
    pub step: u32,
    /// What happened to the step.
    pub what: What,
}

/// A service's answer to a command or a compensation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Verdict {
    /// The step is done.
    Done,
    /// The step was not done, and never will be.
    Declined(Why),
    /// The step is undone, or will never be done.
    Undone,
    /// The step is done and cannot be undone.
    TooLate,
    /// The service cannot do this at the moment; ask again.
    NotNow,
}

impl<S: Service> Message<S> {
    /// What it is for, in the costs of a small run.
    pub(super) fn purpose(&self) -> Purpose {
        let request = match self {
            Message::Command(order) | Message::Compensate(order) | Message::Inquiry(order) => {
                order.saga
            }
            Message::Event(Event { saga, .. })
            | Message::Reply { saga, .. }
            | Message::Compensated { saga, .. }
            | Message::Release { saga }
            | Message::Released { saga }
            | Message::Append { saga, .. }
            | Message::Appended { saga, .. } => *saga,
            Message::Query { id, .. } | Message::Part { id, .. } => *id,
            Message::Acquire { .. } | Message::Acquired { .. } => return Purpose::Election,
            Message::Heartbeat { .. } => return Purpose::Idle,
            Message::Ack { .. } | Message::Fenced { .. } => return Purpose::Inherited,
        };
        Purpose::Requests(vec![request])
    }

    common::message_kinds! {
        Message::Command(_) => "command",
        Message::Reply { .. } => "reply",
        Message::Compensate(_) => "compensate",
        Message::Compensated { .. } => "compensated",
        Message::Release { .. } => "release",
        Message::Released { .. } => "released",
        Message::Event(_) => "event",
        Message::Ack { .. } => "ack",
        Message::Inquiry(_) => "inquiry",
        Message::Query { .. } => "query",
        Message::Part { .. } => "part",
        Message::Heartbeat { .. } => "heartbeat",
        Message::Acquire { .. } => "acquire",
        Message::Acquired { .. } => "acquired",
        Message::Append { .. } => "append",
        Message::Appended { .. } => "appended",
        Message::Fenced { .. } => "fenced",
    }
}

impl<S: Service> fmt::Debug for Message<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Message::<S>::KINDS[self.kind()])?;
        match self {
            // Steps and semantic locks.
            Message::Command(order) | Message::Compensate(order) | Message::Inquiry(order) => {
                write!(f, " {order:?}")
            }
            Message::Reply { saga, step, verdict }
            | Message::Compensated { saga, step, verdict } => {
                write!(f, " {saga} step {step}: {verdict}")
            }
            Message::Release { saga } | Message::Released { saga } => write!(f, " {saga}"),

            // Events and questions.
            Message::Event(event) => write!(f, " {event:?}"),
            Message::Ack { number } => write!(f, " {number}"),
            Message::Query { id, op, service } => {
                write!(f, " {id} {} to service {service}", S::show_op(op))
            }
            Message::Part { id, service, reply } => {
                write!(f, " {id} of service {service}: {}", S::show_reply(reply))
            }

            // Fail-over.
            Message::Heartbeat { epoch } | Message::Fenced { epoch, .. } => write!(f, " {epoch}"),
            Message::Acquire { epoch, life } => write!(f, " {epoch} for start {life}"),
            Message::Acquired { epoch, life, log } => {
                write!(f, " {epoch} for start {life}, {} sagas", log.len())
            }
            Message::Append { epoch, saga, at, entry } => {
                write!(f, " in {epoch}, {saga} at {at}: {entry:?}")
            }
            Message::Appended { epoch, saga, at } => write!(f, " in {epoch}, {saga} at {at}"),
        }
    }
}

impl<S: Service> fmt::Debug for Order<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} step {} of {}", self.saga, self.step, S::show_op(&self.op))?;
        if self.key == 0 { Ok(()) } else { write!(f, ", key {}", self.key) }
    }
}

impl<S: Service> fmt::Debug for Event<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} step {} {}", self.number, self.saga, self.step, self.what)
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Verdict::Done => f.write_str("done"),
            Verdict::Declined(why) => write!(f, "declined, {why}"),
            Verdict::Undone => f.write_str("undone"),
            Verdict::TooLate => f.write_str("too late"),
            Verdict::NotNow => f.write_str("not now"),
        }
    }
}

impl fmt::Display for Why {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Why::Refused => "refused",
            Why::Busy => "busy",
            Why::Late => "late",
        })
    }
}
