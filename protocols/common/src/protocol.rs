//! What a protocol defines in addition to its [`Process`]: promises, checkers, planted bugs, targets and limits.

use crate::description::{self, Configured, Description, has_majority, own};
use crate::promise::Promise;
use crate::run::{Job, RunOutput, Simulate};
use checkers::Model;
pub use checkers::model::BugAbout;
use checkers::model::ClientsOf;
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::foreign::is_foreign;
use sim_core::history::History;
use sim_core::measure::OwnMeasure;
use sim_core::trace::Trace;
use sim_core::{
    Added, Matching, NodeSet, Nodes, Process, Safety, SettingWarning, Settings, Span, Time,
};
use std::ops::RangeInclusive;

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
    /// The added options of the protocol and its clients.
    pub added: &'a Added,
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
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        description::from_hooks(options)
    }

    // Older protocols implement the following items in place of `describe`. For a protocol that has a description,
    // the functions read it, and splitbrain does not call them.

    #[doc(hidden)]
    const ENDINGS: &'static [&'static str] = &[];
    #[doc(hidden)]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[];
    #[doc(hidden)]
    const ADDED_KINDS: &'static [&'static str] = &[];
    #[doc(hidden)]
    const CLOSED_FORMS: &'static [ClosedForm] = &[];
    #[doc(hidden)]
    const USUAL_CAUSES: &'static str = "";
    #[doc(hidden)]
    const FIRST_NODE: u32 = 1;

    #[doc(hidden)]
    fn promises(config: &Self::Config) -> Vec<Promise> {
        own::<Self, _>(config, &Added::default(), |description, _| description.promised().to_vec())
    }
    #[doc(hidden)]
    fn promises_with(config: &Self::Config, added: &Added) -> Vec<Promise> {
        own::<Self, _>(config, added, |description, is_own| {
            is_own.then(|| description.promised().to_vec())
        })
        .unwrap_or_else(|| Self::promises(config))
    }
    #[doc(hidden)]
    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        own::<Self, _>(setup.config, setup.added, |description, _| {
            description.applies(setup, property)
        })
    }
    #[doc(hidden)]
    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        any::<Self, _>(|description| description.warnings)
            .map_or(Vec::new(), |warnings| warnings(setup))
    }
    #[doc(hidden)]
    fn own_measures() -> Vec<OwnMeasure> {
        any::<Self, _>(|description| description.fixed.measures.clone())
    }
    #[doc(hidden)]
    fn bugs() -> Vec<BugAbout> {
        any::<Self, _>(|description| description.fixed.bugs.clone())
    }
    #[doc(hidden)]
    fn plant(config: &mut Self::Config, bug: &str) -> bool {
        any::<Self, _>(|description| description.planting.plant(config, bug))
    }
    #[doc(hidden)]
    fn plant_added(added: &Added, bug: &str) -> Option<Added> {
        any::<Self, _>(|description| description.planting.plant_added(added, bug))
    }
    #[doc(hidden)]
    fn unmask(config: &mut Self::Config, bug: &str) {
        any::<Self, _>(|description| description.planting.unmask(config, bug));
    }
    #[doc(hidden)]
    fn is_mutated(config: &Self::Config) -> bool {
        any::<Self, _>(|description| description.planting.is_planted(config, &Added::default()))
    }
    #[doc(hidden)]
    fn is_mutated_with(config: &Self::Config, added: &Added) -> bool {
        any::<Self, _>(|description| description.planting.is_planted(config, added))
            || Self::is_mutated(config)
    }
    #[doc(hidden)]
    fn implied_by(property: &str) -> &'static [&'static str] {
        match any::<Self, _>(|description| description.fixed.implied_by.is_empty()) {
            true => &[],
            false => description::fixed::<Self>().causes(property),
        }
    }
    #[doc(hidden)]
    fn service_bugs(config: &mut Self::Config) -> Option<&mut Vec<String>> {
        any::<Self, _>(|description| description.planting.of_service(config))
    }
    #[doc(hidden)]
    fn roles() -> Vec<(&'static str, Target)> {
        any::<Self, _>(|description| description.fixed.roles.clone())
    }
    #[doc(hidden)]
    fn sizes() -> RangeInclusive<u32> {
        any::<Self, _>(|description| description.fixed.nodes.clone())
    }
    #[doc(hidden)]
    fn tolerating(faults: u32) -> u32 {
        any::<Self, _>(|description| (description.fixed.nodes_to_tolerate)(faults))
    }
    #[doc(hidden)]
    fn liars(config: &Self::Config, nodes: u32) -> u32 {
        own::<Self, _>(config, &Added::default(), |description, _| {
            (description.terms.byzantine_nodes)(nodes)
        })
    }
    #[doc(hidden)]
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        let can = any::<Self, _>(|description| description.can_make_progress);
        can.map_or_else(|| has_majority(Self::members(nodes), nodes), |can| can(nodes))
    }
    #[doc(hidden)]
    fn decides_in_order() -> bool {
        any::<Self, _>(|description| description.fixed.decides_in_order)
    }
    #[doc(hidden)]
    fn members(nodes: &Nodes<Self>) -> Option<NodeSet> {
        any::<Self, _>(|description| description.members_of(nodes))
    }
    #[doc(hidden)]
    fn voters(nodes: &Nodes<Self>) -> Option<NodeSet> {
        any::<Self, _>(|description| description.voters).unwrap_or(Self::members)(nodes)
    }
    #[doc(hidden)]
    fn open_change(nodes: &Nodes<Self>) -> Option<String> {
        any::<Self, _>(|description| description.open_change)?(nodes)
    }
    #[doc(hidden)]
    fn unfinished(
        safety: &Self::Safety,
        nodes: &Nodes<Self>,
        before: Time,
    ) -> Vec<(&'static str, String)> {
        any::<Self, _>(|description| description.unmet(safety, nodes, before))
    }
    #[doc(hidden)]
    fn matching(config: &Self::Config, nodes: u32) -> Matching {
        own::<Self, _>(config, &Added::default(), |description, _| {
            (description.terms.matching)(nodes)
        })
    }
    #[doc(hidden)]
    fn settle(config: &Self::Config, settings: &Settings) -> Span {
        own::<Self, _>(config, &Added::default(), |description, _| {
            description.recovery_time_with(settings)
        })
    }
    #[doc(hidden)]
    fn settle_with(config: &Self::Config, added: &Added, settings: &Settings) -> Span {
        own::<Self, _>(config, added, |description, is_own| {
            is_own.then(|| description.recovery_time_with(settings))
        })
        .unwrap_or_else(|| Self::settle(config, settings))
    }
    #[doc(hidden)]
    fn bring_up(config: &Self::Config, settings: &Settings, slots: u64) -> Span {
        own::<Self, _>(config, &Added::default(), |description, _| {
            (description.terms.catch_up_time)(settings, slots)
        })
    }
    #[doc(hidden)]
    fn afterglow(config: &Self::Config, settings: &Settings) -> Span {
        own::<Self, _>(config, &Added::default(), |description, _| {
            (description.terms.time_after_recovery)(settings)
        })
    }
    #[doc(hidden)]
    fn check_every(config: &Self::Config) -> Option<Span> {
        own::<Self, _>(config, &Added::default(), |description, _| description.terms.check_every)
    }
    #[doc(hidden)]
    fn shortest_timer(config: &Self::Config) -> Span {
        own::<Self, _>(config, &Added::default(), |description, _| description.terms.shortest_timer)
    }
    #[doc(hidden)]
    fn drift_bound(config: &Self::Config, property: &str) -> Option<u32> {
        own::<Self, _>(config, &Added::default(), |description, _| {
            description.terms.drift_bound(property)
        })
    }
    #[doc(hidden)]
    fn delay_bound(config: &Self::Config) -> Option<Span> {
        own::<Self, _>(config, &Added::default(), |description, _| {
            Some(description.terms.max_delay?.0)
        })
    }
    #[doc(hidden)]
    fn complaint(config: &Self::Config) -> Option<String> {
        any::<Self, _>(|description| description.invalid(config, &Added::default()))
    }
    #[doc(hidden)]
    fn complaint_with(config: &Self::Config, added: &Added) -> Option<String> {
        any::<Self, _>(|description| description.invalid(config, added))
            .or_else(|| Self::complaint(config))
    }
    #[doc(hidden)]
    fn derive(config: &Self::Config, added: Added) -> Added {
        any::<Self, _>(|description| description.derived(config, added))
    }
    #[doc(hidden)]
    fn refuses(kind: FaultKind) -> Option<&'static str> {
        any::<Self, _>(|description| description.fixed.refuses(kind, is_foreign::<Self>()))
    }
    #[doc(hidden)]
    fn around_run(
        job: &Job<'_>,
        trace: Option<Trace>,
        go_on: &dyn Fn(Time) -> bool,
        simulate: Simulate,
    ) -> RunOutput {
        any::<Self, _>(|description| description.fixed.adapter.around_run)(
            job, trace, go_on, simulate,
        )
    }
    #[doc(hidden)]
    fn runs_twice(job: &Job<'_>) -> bool {
        any::<Self, _>(|description| description.fixed.adapter.runs_twice)(job)
    }
    #[doc(hidden)]
    fn external(config: &Self::Config) -> Option<Result<External, String>> {
        own::<Self, _>(config, &Added::default(), |description, _| (description.terms.program)())
    }
    #[doc(hidden)]
    fn versions() -> Vec<(String, String)> {
        any::<Self, _>(|description| description.fixed.adapter.versions)()
    }
}

/// Reads a part of a protocol's own description that does not depend on the options.
fn any<P: Protocol, T>(read: impl FnOnce(&Description<'_, P>) -> T) -> T {
    own(&P::Config::default(), &Added::default(), |description, _| read(description))
}
