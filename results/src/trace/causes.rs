//! What a trace needs to give each message and each sync its cause.

use super::{Trace, TraceCause};
use crate::id::{NodeId, RequestId};
use std::collections::BTreeMap;

/// What a message is for. Reports of small runs count it there.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Purpose {
    /// The same as the message, request or timer that made its node send it.
    Inherited,
    /// These requests.
    Requests(Vec<RequestId>),
    /// The request for which a node has claimed [`Fact::Begins`](crate::Fact::Begins) with this transaction.
    Transaction(u64),
    /// An election.
    Election,
    /// Nothing: the node would send it anyway, like a heartbeat.
    Idle,
}

/// The keys of the tables are places of steps. They end where a run is no longer small.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Causes {
    /// The purposes that the protocol declares, by step and place of the effect.
    pub purposes: BTreeMap<(usize, usize), Purpose>,
    /// The machine of a step, and how many of its effects wait for a sync afterwards. A step that has nothing to do
    /// with a sync has no entry.
    pub held: BTreeMap<usize, (u32, usize)>,
    /// The answers that clients received. A Byzantine node may have changed them. None is a refusal.
    pub answers: BTreeMap<usize, Option<String>>,
    /// Why a node reacts to a message as it does, if its protocol says that.
    pub reasons: BTreeMap<usize, String>,
}

impl Trace {
    /// For the end of each sync: the step that requested each of its effects. They leave their node in order.
    #[doc(hidden)]
    pub fn origins(&self) -> BTreeMap<usize, Vec<usize>> {
        let mut origins = BTreeMap::new();
        let mut waiting = BTreeMap::<usize, Vec<usize>>::new();
        for (&index, &(machine, held)) in self.details.causes.iter().flat_map(|causes| &causes.held)
        {
            let queue = waiting.entry(machine as usize).or_default();
            match self.steps.get(index).map(|step| &step.cause) {
                Some(TraceCause::Synced) => drop(
                    origins
                        .insert(index, queue.drain(..queue.len().saturating_sub(held)).collect()),
                ),
                Some(TraceCause::Boot) => *queue = vec![index; held],
                _ => queue.resize(held, index),
            }
        }
        origins
    }
}

/// What the operations and elections of a small run have caused.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sequence {
    /// The indices of their steps and of the faults, in order.
    pub steps: Vec<usize>,
    /// Their messages, in the order of sending.
    pub arrows: Vec<Arrow>,
    /// The first step of each election.
    pub elections: Vec<usize>,
}

/// A message to one receiver.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)]
pub struct Arrow {
    /// The indices of the steps that sent and received it.
    pub sent: usize,
    pub received: Option<usize>,
    pub from: NodeId,
    pub to: NodeId,
    pub kind: &'static str,
    /// As it was received.
    pub text: String,
    /// Whether a Byzantine sender changed it, or did not send it.
    pub is_false: bool,
}
