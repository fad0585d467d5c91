//! The steps of a saga's operation, and the services that run them.

use super::{Bug, Saga};
use checkers::Model;
use serde::Serialize;
use sim_core::Invariant;
use smallvec::SmallVec;

/// The kind of a step (Richardson, "Microservices Patterns", section 4.3.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// It may be refused, and can be undone.
    Compensatable,
    /// It may be refused, but cannot be undone. Once it is done, the saga must complete.
    Pivot,
    /// It is never refused, and is repeated until it succeeds.
    Retriable,
}

/// A step: one local transaction of a saga.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step {
    /// The service that runs it, from 0.
    pub service: u32,
    /// Whether it may be refused and undone.
    pub kind: Kind,
}

/// The steps of an operation, T1 to Tn.
pub type Steps = SmallVec<[Step; 5]>;

/// The step after which a saga must complete, from 1: its pivot, or its last step if it has no pivot.
pub(crate) fn point_of_no_return(steps: &Steps) -> u32 {
    let before = steps.iter().filter(|step| step.kind < Kind::Pivot).count();
    ((before + 1) as u32).min(steps.len() as u32)
}

/// Why a step was not done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Why {
    /// The service's data does not allow it.
    Refused,
    /// Another saga holds a semantic lock on the data.
    Busy,
    /// It was not done in time, and is no longer allowed.
    Late,
}

/// A data model whose operations are sagas over several services, each with its own data. Every service holds
/// a value of this type and uses only its own part.
pub trait Sagas: Model {
    /// Number of services; `None` if every node that hosts services is one service.
    const SERVICES: Option<u32>;

    /// What diagrams call its services.
    const SERVICE_NAMES: &'static [&'static str] = &[];

    /// What timelines call its steps.
    const STEP_NAMES: &'static [&'static str] = &[];

    /// Whether a scenario lists its steps.
    #[doc(hidden)]
    const IS_LISTED: bool = false;

    /// Gives the clients what they must know about the steps that a scenario lists.
    fn inform_clients(_: &super::Config, _: &mut <Self::Client as sim_core::Client>::Load) {}

    /// Checks of what clients see, whether it is promised or not.
    type Views: Invariant<Saga<Self>>;

    /// The steps of an operation, with this many services; none for a question.
    fn steps(op: &Self::Op, services: u32) -> Steps;

    /// The reply to an operation that is not available as a saga.
    fn unoffered(_op: &Self::Op) -> Option<Self::Reply> {
        None
    }

    /// Whether a planted bug can cause a failure in its sagas. Some bugs need certain numbers or kinds of
    /// steps.
    fn shows(bug: Bug) -> bool {
        bug != Bug::RunningStepForgotten
    }

    /// Whether the current data allows a step, counted from 1. Changes nothing.
    fn allows(&self, op: &Self::Op, step: u32) -> bool;

    /// Runs a step (T).
    fn execute(&mut self, op: &Self::Op, step: u32);

    /// Undoes a step (C). It is called only for compensatable steps, and always succeeds.
    fn compensate(&mut self, op: &Self::Op, step: u32);

    /// The key of the row that a step changes at its service. Semantic locks use it.
    fn touches(op: &Self::Op, step: u32) -> Option<u64>;

    /// The item that the events of a step are about. Events about the same item are sent in order.
    fn aggregate(op: &Self::Op, step: u32) -> u64 {
        Self::touches(op, step).unwrap_or_default()
    }

    /// The services that answer a question, in order.
    fn asks(op: &Self::Op, services: u32) -> SmallVec<[u32; 1]>;

    /// A service's part of the answer to a question.
    fn look(&self, op: &Self::Op, service: u32, services: u32) -> Self::Reply;

    /// The keys of the rows that a question reads at a service, as for [`touches`](Sagas::touches).
    fn looks_at(op: &Self::Op, service: u32, services: u32) -> Vec<u64>;

    /// Combines the parts of an answer, in the order of the services.
    fn gather(op: &Self::Op, services: u32, parts: Vec<Self::Reply>) -> Option<Self::Reply>;

    /// The reply after all steps are done.
    fn completed(op: &Self::Op) -> Self::Reply;

    /// The reply after a step was not done and the earlier ones were undone.
    fn rejected(op: &Self::Op, step: u32, why: Why) -> Self::Reply;

    /// Whether a reply says that the saga completed or that it was undone; `None` if it says neither.
    fn tells(reply: &Self::Reply) -> Option<bool>;

    /// Whether a bug could make an amount negative. If not, there is nothing to promise.
    fn can_run_short() -> bool {
        true
    }

    /// Describes a negative amount, if there is one.
    fn shortage(&self) -> Option<String>;

    /// Describes what does not add up when no saga is open, given the services in order.
    fn imbalance(services: &[&Self]) -> Option<String>;
}
