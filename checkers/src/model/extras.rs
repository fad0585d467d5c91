//! What a service can add to its model: promises of its own, checks of its clients, and planted bugs.

use sim_core::fault::FaultKind;
use sim_core::history::{History, Operation};
use sim_core::observe::ClientCause;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::TraceBlame;
use sim_core::{
    Client, ClientEffect, ClientPolicy, ClientSettings, Evidence, FaultStep, Highlight, NodeId,
    RequestId, Service, Settings, Span, Time, Violation,
};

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

/// The result of checking a history.
#[derive(Clone, Debug, Default)]
pub struct HistoryVerdict {
    /// The checked property. None if the service has no property to check.
    pub property: Option<&'static str>,
    /// The verdict.
    pub verdict: Verdict,
    /// The reason, unless the property holds.
    pub why: String,
    /// When the problem became visible.
    pub at: Option<Time>,
    /// The number of operations that were checked.
    pub operations: u64,
    /// The number of their keys.
    pub keys: u64,
    /// Whether an operation has succeeded.
    pub has_replies: bool,
    /// The operations that conflict.
    pub blame: Option<TraceBlame>,
}

/// The settings of a service's clients, with the options of their load.
pub type ClientsOf<S> = ClientSettings<<<S as Service>::Client as Client>::Load>;

/// What a service must answer, written without any of its code.
///
/// The check of linearizability executes the operations with the service's own `apply`, so it cannot find a mistake
/// there. The specification then sees these operations in the order that was found, and judges each reply.
pub trait Specification<S: Service> {
    /// Executes the next operation. Each key starts with a new specification.
    ///
    /// # Errors
    ///
    /// If the reply is wrong: what it should be, as the end of "…, but the specification requires".
    fn check(&mut self, op: &S::Op, reply: &S::Reply) -> Result<(), String>;
}

/// Checks what clients claim and what they are answered.
pub trait ClientCheck<S: Service> {
    /// Called before [`start`](ClientCheck::start), with the policy of the clients.
    fn configure(&mut self, _policy: &ClientPolicy) {}

    /// Called before the first step, if there are clients. All faults heal at `clients.persists_from`.
    fn start(&mut self, _clients: &ClientsOf<S>, _settings: &Settings) {}

    /// Looks at a step of a client.
    fn observe(&mut self, act: &ClientAct<'_, S>);

    /// Looks at a fault that starts or heals.
    fn fault(&mut self, _step: &FaultStep<'_>) {}

    /// Called after the last step, with the operations in the order in which the log executed them. This includes
    /// timeouts, but not reads that bypass the log.
    fn on_order(&mut self, _order: &[&Operation<S>]) {}

    /// For [`Judged::ByLoad`](super::Judged::ByLoad): checks the whole history. A search examines at most `budget`
    /// states for each key, and ends when `is_cancelled` returns true.
    fn judge(
        &self,
        _: &History<S>,
        _budget: u64,
        _is_cancelled: &dyn Fn() -> bool,
    ) -> HistoryVerdict {
        HistoryVerdict::default()
    }

    /// The first violation of each property so far.
    fn found(&self) -> Vec<TimedViolation>;

    /// Whether a promise of the service applies to the load of these clients. If not, reports do not list it.
    fn concerns(&self, _property: &str) -> bool {
        true
    }

    /// How often the run put a property to the test. With a count of 0, it is not judged. None: this is not counted.
    fn evidence(&self, _property: &str) -> Option<Evidence> {
        None
    }

    /// Whether the faults of this kind, which the promise does not cover, can have caused a violation of the property.
    /// If not, the property is still promised: the pause of a server does not excuse two holders of a lock.
    fn excuses(&self, _property: &str, _kind: FaultKind) -> bool {
        true
    }

    /// The events that the timeline of the run should show. It is called only for runs with a trace.
    fn highlights(&self) -> Vec<Highlight> {
        Vec::new()
    }

    /// What must happen after all faults healed at `healed`, and has not happened yet. Each entry has a property from
    /// [`Model::ENDINGS`](super::Model::ENDINGS) and a description, to which reports append "within 5s after all
    /// faults had healed". The run goes on until the list is empty. A client that is paused forever owes nothing.
    fn unfinished(&self, _healed: Time) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// The time that this may take in addition to the recovery time of the cluster, such as the expiry of a lock.
    fn extra_time(&self) -> Span {
        Span::ZERO
    }

    /// Its measures that are one number in each run.
    fn counts(&self) -> Vec<(&'static str, u64)> {
        Vec::new()
    }

    /// Its other measures: the name of each, with all samples of the run.
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        Vec::new()
    }

    /// Adds the measures that depend on the end of the run, such as [open waits](Outcome::add_open_wait).
    fn add_measures(&self, _end: Time, _outcome: &mut Outcome) {}
}
