//! What a protocol defines in addition to its [`Process`]: promises, checkers, planted bugs, targets and limits.

use crate::description::{Configured, Description};
use checkers::Model;
pub use checkers::model::BugAbout;
use checkers::model::ClientsOf;
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::history::History;
use sim_core::{Process, Safety, SettingWarning, Settings, Span, Time};

/// A formula for the cost of an operation without faults.
#[derive(Clone, Copy, Debug)]
pub struct ClosedForm {
    /// The measure that the formula predicts.
    pub measure: &'static str,
    /// The formula as text, with the number of nodes n: `2n(n - 1)`.
    pub formula: &'static str,
    /// The predicted value for a number of nodes.
    pub of: fn(u64) -> u64,
    /// The assumptions of the formula and its source.
    pub about: &'static str,
}

/// A program outside of splitbrain that runs as the nodes.
#[derive(Clone, Debug)]
pub struct External {
    /// The hash of the program and the version of its interpreter, by name. Failure files record them.
    pub versions: Vec<(String, String)>,
    /// Whether it runs in real time. A seed then repeats only the faults.
    pub is_real_time: bool,
    /// The kinds of fault that cannot be injected into it, each with the reason.
    pub refused: Vec<(FaultKind, &'static str)>,
}

/// All settings of a run.
pub struct Setup<'a, P: Process> {
    /// The options of the protocol.
    pub config: &'a P::Config,
    /// The network, the costs, the clocks and the numbers of nodes and clients.
    pub settings: &'a Settings,
    /// The settings of the clients, if there are any.
    pub clients: Option<&'a ClientsOf<P::Service>>,
    /// The time that the run has reached.
    pub now: Time,
    pub(crate) history: &'a History<P::Service>,
}

impl<P: Process> Setup<'_, P> {
    /// Whether the clients called such an operation in this run.
    pub fn calls(&self, is_wanted: fn(&sim_core::Op<P>) -> bool) -> bool {
        self.history.operations.iter().any(|operation| is_wanted(&operation.op))
    }

    /// A warning if the run has ended before some of the changes that `key` plans for these times.
    pub fn too_late(&self, key: &str, times: &[Span]) -> Option<SettingWarning> {
        let begun = times.iter().filter(|at| Time::ZERO + **at <= self.now).count();
        let why = "the run ended before the others; raise `duration`";
        (begun < times.len())
            .then(|| SettingWarning::changed(key, format!("{begun} of {}", times.len()), why))
    }
}

/// The default of [`Description::roles`]: leader, followers and candidate.
pub fn election_roles() -> Vec<(&'static str, Target)> {
    vec![
        ("leader", Target::The(Role::Leader)),
        ("a-follower", Target::A(Role::Follower)),
        ("followers", Target::Every(Role::Follower)),
        ("candidate", Target::A(Role::Candidate)),
    ]
}

/// A protocol: a [`Process`], its invariants, and a [`Description`] of what it promises.
pub trait Protocol: Process<Service: Model> {
    /// The [invariants](sim_core::Invariant) that are checked at every step, as a tuple; `()` for none.
    type Safety: Safety<Self>;

    /// What the protocol is, in one sentence.
    fn about() -> &'static str;

    /// What the protocol promises with these options, and what else splitbrain needs to test it.
    fn describe(_options: Configured<'_, Self>) -> Description<'_, Self> {
        Description::new()
    }
}
