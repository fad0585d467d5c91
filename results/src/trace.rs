//! The record of a run, for counterexamples, diagrams and replays. It is plain data without the types of a protocol.

mod causes;
mod details;
mod label;
mod narration;
mod period;
mod premises;
#[doc(hidden)]
pub mod programs;
mod shown;
mod status;
mod stores;
mod wording;

pub use self::causes::Purpose;
pub use self::period::Period;
pub use self::status::{Row, Status, StatusChange};
pub use self::wording::Wording;
use crate::fault::{FaultKind, FaultPhase};
#[doc(hidden)]
pub use {
    self::causes::{Arrow, Sequence},
    self::label::{Label, Tone},
    self::narration::{Action, ActionKind, Narration, Topic, Variable},
    self::premises::{Argument, Premise},
    self::stores::{DiskState, LogEntry},
    details::Recorded,
};

use self::shown::Shown;
use crate::fact::Fact;
use crate::id::{NodeId, RequestId};
use crate::time::Time;
use serde::Serialize;
use std::collections::BTreeMap;
use std::ops::Range;

/// A run, step by step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Trace {
    /// The steps, in order.
    pub steps: Vec<TraceStep>,
    /// Messages that never arrived.
    pub lost: Vec<TraceLost>,
    /// The operations of the clients, in the order of their calls. Only if the trace should show them.
    pub operations: Vec<TraceOperation>,
    /// Why no order explains these operations. None if an order does.
    pub blame: Option<TraceBlame>,
    /// The main events of the run that its checks report, in the order of their times.
    #[serde(skip)]
    pub highlights: Vec<Highlight>,
    /// The events that explain why the history has no valid order, such as where a lost value was dropped.
    #[serde(skip)]
    #[doc(hidden)]
    pub clues: Vec<Highlight>,
    /// Whether the nodes are real servers. Their packets explain little, so a counterexample shows their logs.
    #[serde(skip)]
    #[doc(hidden)]
    pub is_of_servers: bool,
    /// Votes, cuts, timers and the words of the protocol.
    #[serde(skip)]
    #[doc(hidden)]
    pub details: details::Details,
    /// The latest state of each machine. None if the trace should not show states.
    #[serde(skip)]
    shown: Option<Shown>,
    /// The changes of the statuses of nodes and clients.
    #[serde(skip)]
    statuses: Vec<StatusChange>,
    /// The index of the latest status of each node and client.
    #[serde(skip)]
    latest: BTreeMap<NodeId, usize>,
    /// The steps that have their details.
    #[serde(skip)]
    period: Period,
    /// The indices of these steps, once the first of them is recorded.
    #[serde(skip)]
    detailed: Option<Range<usize>>,
    /// Whether the step that is being recorded lies outside the period.
    #[serde(skip)]
    is_outside: bool,
    /// For each kind: how many messages outside the period have their text.
    #[serde(skip)]
    quoted: Vec<u8>,
}

/// An event that the timeline of a run should show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Highlight {
    /// When it occurred.
    pub at: Time,
    /// What happened, in the present tense: `n2 declares n1 dead, although n1 is up`.
    pub text: String,
    /// Events of the same kind, in the plural: `false deaths`. A counterexample shows a few of each kind and counts the
    /// others.
    pub kind: &'static str,
}

/// One operation, as its client saw it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TraceOperation {
    /// The client and the number of the operation.
    pub id: RequestId,
    /// The operation.
    pub op: String,
    /// The reply; empty if there was none.
    pub reply: String,
    /// When the client called the operation.
    pub invoked: Time,
    /// When the operation ended; none while it is open.
    pub returned: Option<Time>,
    /// Whether the operation took effect; none if this is unknown.
    pub done: Option<bool>,
    /// The key under which the operation was checked; 0 if the check did not use keys.
    pub key: u64,
    /// When the operation can have taken effect, in an order that explains all replies. None if it has no place in
    /// this order, or if no order was found.
    pub point: Option<Time>,
    /// Its position in this order, among the operations on its key. Several of them can have the same `point`.
    #[serde(skip)]
    #[doc(hidden)]
    pub position: Option<usize>,
}

/// Why no order explains what clients saw.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TraceBlame {
    /// The key of these operations.
    pub key: u64,
    /// The smallest set of operations that have no valid order.
    pub operations: Vec<RequestId>,
    /// The time of the first reply that no order explains.
    pub at: Time,
    /// What is wrong, as a sentence for people.
    pub sentence: String,
}

/// One step, as text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TraceStep {
    /// When, in true time.
    pub at: Time,
    /// The number of the step in the run.
    pub number: u64,
    /// The number of the event that caused the step; 0 if no event of the run did.
    pub event: u64,
    /// The first number of the events that this step creates. They end before the `next_event` of the next step.
    pub next_event: u64,
    /// The node or client that took the step; none for a fault.
    pub node: Option<NodeId>,
    /// The cause of the step.
    pub cause: TraceCause,
    /// What was sent, claimed, replied or written in this step, in order.
    pub effects: Vec<TraceEffect>,
    /// The state of the node after the step; long lists are reduced to their end. None if the state has not changed
    /// or should not be shown.
    pub state: Option<String>,
}

/// The cause of a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs)] // the simulator documents the causes with the same names
pub enum TraceCause {
    Boot,
    Message {
        from: NodeId,
        kind: &'static str,
        text: String,
    },
    Request {
        client: NodeId,
        text: String,
    },
    Answer {
        from: NodeId,
        text: String,
    },
    Timer {
        text: String,
    },
    Synced,
    /// A client acts on its own.
    Client,
    Fault {
        id: String,
        kind: FaultKind,
        phase: FaultPhase,
        hit: Vec<NodeId>,
        text: String,
    },
    /// The operating system kills the process, and resets its connections.
    Killed,
}

/// An effect of a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs)]
pub enum TraceEffect {
    Send {
        to: Option<NodeId>,
        kind: &'static str,
        text: String,
    },
    Reply {
        client: NodeId,
        text: String,
    },
    Claim {
        fact: Fact,
    },
    Write {
        text: String,
    },
    Sync,
    Timer {
        text: String,
    },
    Invoke {
        text: String,
    },
    Ask {
        to: NodeId,
        text: String,
    },
    Return {
        text: String,
        ok: bool,
    },
    /// A change of files. `lost`: the text says what the last crash undid.
    File {
        text: String,
        lost: bool,
    },
    /// A line of the log of foreign code.
    Log {
        text: String,
    },
}

/// A message that never arrived.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[allow(missing_docs)]
pub struct TraceLost {
    pub at: Time,
    pub event: u64,
    pub from: NodeId,
    pub to: NodeId,
    pub why: &'static str,
}

impl Trace {
    /// A trace of who did what and when, which is much quicker to record. It omits timers and writes. Only faults and
    /// the first messages of each kind have a text.
    pub fn outline() -> Trace {
        Trace::default().during(Period::NONE)
    }

    /// Whether this is an [outline](Trace::outline).
    pub fn is_outline(&self) -> bool {
        self.period == Period::NONE
    }

    /// Limits the details to a period. Before and after it, the trace is an [outline](Trace::outline).
    #[must_use]
    pub fn during(self, period: Period) -> Trace {
        Trace { period, ..self }
    }

    /// Whether each step has its details.
    pub fn is_whole(&self) -> bool {
        self.detailed().len() == self.steps.len() && !self.is_outline()
    }

    /// The indices of the steps that have their details.
    pub fn detailed(&self) -> Range<usize> {
        if self.period == Period::ALL {
            return 0..self.steps.len();
        }
        self.detailed.clone().unwrap_or(self.steps.len()..self.steps.len())
    }

    /// Announces the next step, which decides whether it gets its details.
    #[doc(hidden)]
    #[inline]
    pub fn begin_step(&mut self, at: Time, number: u64) {
        let index = self.steps.len();
        let count = self.detailed.as_ref().map_or(0, Range::len);
        self.is_outside = !self.period.has(at, number) || count >= self.period.max_steps;
        if !self.is_outside {
            self.detailed.get_or_insert(index..index).end = index + 1;
        }
    }

    /// Whether the current step gets its texts, timers and writes.
    #[doc(hidden)]
    #[inline]
    pub fn wants_texts(&self) -> bool {
        !self.is_outside
    }

    /// Whether the current step also gets the state of its node.
    #[doc(hidden)]
    #[inline]
    pub fn wants_states(&self) -> bool {
        !self.is_outside && self.shown.is_some()
    }

    /// Whether the trace wants states, but lacks those that the nodes had when its period began.
    #[doc(hidden)]
    #[inline]
    pub fn lacks_earlier_states(&self) -> bool {
        !self.is_outside
            && self.detailed().start > 0
            && self.shown.as_ref().is_some_and(Shown::is_empty)
    }

    /// Counts a message of this kind that is sent. Returns whether the trace keeps its text.
    pub fn count_message(&mut self, kind: usize) -> bool {
        const QUOTED: u8 = 16;
        if self.wants_texts() {
            return true;
        }
        let quoted = &mut self.quoted;
        if quoted.len() <= kind {
            quoted.resize(kind + 1, 0);
        }
        quoted[kind] = quoted[kind].saturating_add(1);
        quoted[kind] <= QUOTED
    }

    /// An empty trace that will also record the states of nodes.
    pub fn showing() -> Trace {
        Trace { shown: Some(Shown::default()), ..Trace::default() }
    }

    /// The state of a machine after a step, in the form that the trace keeps. None if it has not changed or should not
    /// be shown. `revision` changes whenever the text changes, if the process counts this.
    pub fn state(
        &mut self,
        machine: u32,
        revision: Option<u64>,
        text: impl FnOnce() -> String,
    ) -> Option<String> {
        if self.is_outside {
            return None;
        }
        self.shown.as_mut()?.another(machine, revision, text)
    }

    /// Whether it records states and statuses.
    pub fn is_showing(&self) -> bool {
        self.shown.is_some()
    }

    /// Records the status of a node or client, if it has changed. `clock` is the time of its clock at the time `at`.
    pub fn add_status(&mut self, node: NodeId, at: Time, clock: Time, status: Status) {
        let status = status.in_true_time(clock, at);
        if self.latest.get(&node).is_none_or(|index| self.statuses[*index].status != status) {
            self.latest.insert(node, self.statuses.len());
            self.statuses.push(StatusChange { at, node, status });
        }
    }

    /// The changes of the statuses of nodes and clients, in the order of time.
    pub fn statuses(&self) -> &[StatusChange] {
        &self.statuses
    }

    /// The index of the step that created an event; none for events of the fault plan.
    pub fn maker(&self, event: u64) -> Option<usize> {
        let late = &self.details.late_sends;
        if let Ok(found) = late.binary_search_by_key(&event, |send| send.0) {
            return self.steps.partition_point(|step| step.number <= late[found].1).checked_sub(1);
        }
        self.steps.partition_point(|step| step.next_event <= event).checked_sub(1)
    }

    /// The index of the step that sent what the step at this index has received.
    #[doc(hidden)]
    pub fn sender(&self, index: usize) -> Option<usize> {
        let step = &self.steps[index];
        let (TraceCause::Message { from, .. }
        | TraceCause::Answer { from, .. }
        | TraceCause::Request { client: from, .. }) = step.cause
        else {
            return None;
        };
        let maker = self.maker(step.event).filter(|maker| *maker < index)?;
        // An earlier message of the same step can have caused a fault, which is a step of its own.
        let mut at_once =
            (0..=maker).rev().take_while(|other| self.steps[*other].at == self.steps[maker].at);
        at_once.find(|other| self.steps[*other].node == Some(from))
    }
}
