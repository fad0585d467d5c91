//! What became of each request of a run. The measures of a benchmark are computed from this.

use crate::fault::FaultKind;
use crate::outage::Outage;
use crate::{NodeId, Time};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Requests {
    /// In the order of their ends.
    pub calls: Vec<Call>,
    /// The times in which a client was down or paused, in the order of their starts.
    pub stops: Vec<(NodeId, std::ops::Range<Time>)>,
    /// The start of the first lasting fault. One that is active from the time 0 does not count.
    pub first_fault: Option<Time>,
    pub first_healing: Option<Time>,
    /// A node whose processor fell far behind.
    pub overloaded: Option<NodeId>,
    /// Where the clients sent their writes, and their reads. None if they do not say.
    pub routes: [Option<Route>; 2],
    /// What only a comparison records.
    pub course: Course,
}

/// How a run went from one fault to the next.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Course {
    /// In the order of time. Each lasts until the next one starts.
    pub periods: Vec<Period>,
    /// The longest wait for any response and for a write, of those that ended in each period.
    pub waits: Vec<Outage>,
    /// The node that handled the most messages, requests and timers after the first response, and their number.
    pub busiest_node: (NodeId, u64),
    /// The most bytes on one link after the first response, and their sender.
    pub busiest_link: (NodeId, u64),
    /// The time from the first response to the end of the run.
    pub serving: crate::Span,
}

/// A time in which the same faults are active.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Period {
    pub from: Time,
    /// The number and the kind of each active fault.
    pub faults: Vec<(u32, FaultKind)>,
    /// What was spent in it. The start-up of the cluster does not count.
    pub spent: Spent,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Spent {
    pub successes: u64,
    pub messages: u64,
    pub bytes: u64,
    pub syncs: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Call {
    pub client: NodeId,
    pub is_read: bool,
    pub called: Time,
    pub ended: Time,
    pub fate: Fate,
}

impl Call {
    #[inline]
    pub fn new(client: NodeId, is_read: bool, time: std::ops::Range<Time>, fate: Fate) -> Call {
        Call { client, is_read, called: time.start, ended: time.end, fate }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fate {
    Succeeded,
    /// The application said no, for example because an account is empty.
    Refused,
    /// The answer was an error, such as an abort after a conflict or a timeout.
    Aborted,
    /// The client stopped waiting for an answer.
    GivenUp,
    /// The run ended first.
    Open,
}

/// The node that a client asks first.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize,
)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Route {
    /// The node that has answered last, or that another node has named as the leader.
    Leader,
    Random,
    Nearest,
    All,
    /// The load chooses the node.
    Chosen,
}
