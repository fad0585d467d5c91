//! What a service can add to its model: promises of its own, checks of its clients, and planted bugs.

use sim_core::fault::FaultKind;
use sim_core::observe::ClientCause;
use sim_core::{ClientEffect, FaultStep, NodeId, RequestId, Service, Time, Violation};

/// A bug that can be planted, with its source and the properties that it violates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BugAbout {
    /// The id, as in `bugs = ["vote-not-persisted"]`.
    pub id: &'static str,
    /// What is wrong, in one sentence.
    pub about: &'static str,
    /// Where the bug is documented.
    pub origin: &'static str,
    /// The properties that it violates.
    pub breaks: &'static [&'static str],
    /// The faults that are needed to find it.
    pub needs: &'static [FaultKind],
}

/// A property that a service and its clients guarantee. It holds under the same faults as linearizability, which the
/// log must provide, except for some.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServicePromise {
    /// The name of the property.
    pub property: &'static str,
    /// The faults under which the property is not promised although the log tolerates them.
    pub except: &'static [FaultKind],
    /// The largest clock drift under which it is promised, in parts per million. None: any.
    pub drift: Option<u32>,
    /// What is promised, in one sentence.
    pub words: &'static str,
}

/// One step of a client.
#[derive(Debug)]
pub struct ClientAct<'a, S: Service> {
    /// When, in true time.
    pub at: Time,
    /// The number of the step in the run.
    pub number: u64,
    /// The client.
    pub client: NodeId,
    /// The node that answered and the request that it answered, if an answer caused the step.
    pub answered: Option<(NodeId, RequestId)>,
    /// The cause of the step.
    pub cause: ClientCause<'a, S>,
    /// The effects of the step.
    pub effects: &'a [ClientEffect<S>],
}

/// A violation with its time and step.
#[derive(Clone, Debug)]
pub struct TimedViolation {
    /// What is wrong.
    pub violation: Violation,
    /// When, in true time.
    pub at: Time,
    /// The number of the step in the run.
    pub step: u64,
}

/// Checks what clients claim and what they are answered.
pub trait ClientCheck<S: Service> {
    /// Looks at a step of a client.
    fn see(&mut self, act: &ClientAct<'_, S>);

    /// Looks at a fault that starts or heals.
    fn fault(&mut self, _step: &FaultStep<'_>) {}

    /// The first violation of each property so far.
    fn found(&self) -> Vec<TimedViolation>;

    /// Whether clients did anything that this property is about. If not, the run has no verdict on it.
    fn concerns(&self, _property: &str) -> bool {
        true
    }

    /// Its measures that are one number in each run.
    fn counts(&self) -> Vec<(&'static str, u64)> {
        Vec::new()
    }

    /// Its other measures: the name of each, with all samples of the run.
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        Vec::new()
    }
}
