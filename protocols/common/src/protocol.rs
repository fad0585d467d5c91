//! What a protocol defines in addition to its [`Process`]: promises, checkers, planted bugs, targets and limits.

use crate::promise::Promise;
use crate::run::{Job, RunOutput, Simulate};
use checkers::Model;
pub use checkers::model::BugAbout;
use checkers::model::ClientsOf;
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::foreign::{NO_TWINS, is_foreign};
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
    pub fn calls(&self, is_it: fn(&sim_core::Op<P>) -> bool) -> bool {
        self.history.operations.iter().any(|one| is_it(&one.op))
    }

    /// A warning if the run has ended before some of the changes that `key` plans for these times.
    pub fn too_late(&self, key: &str, times: &[Span]) -> Option<SettingWarning> {
        let begun = times.iter().filter(|at| Time::ZERO + **at <= self.now).count();
        let why = "the run ended before the others; raise `duration`";
        (begun < times.len())
            .then(|| SettingWarning::changed(key, format!("{begun} of {}", times.len()), why))
    }
}

/// The default of [`Protocol::roles`]: leader, followers and candidate.
pub fn election_roles() -> Vec<(&'static str, Target)> {
    vec![
        ("leader", Target::The(Role::Leader)),
        ("a-follower", Target::A(Role::Follower)),
        ("followers", Target::Every(Role::Follower)),
        ("candidate", Target::A(Role::Candidate)),
    ]
}

/// A protocol: a process, its promises, and the checks of these promises.
///
/// Only [`Safety`](Protocol::Safety), [`about`](Protocol::about) and [`promises`](Protocol::promises) are required.
/// All other items have defaults for a protocol with equal nodes and majorities.
pub trait Protocol: Process<Service: Model> {
    /// The invariants that are checked at every step, as a tuple; `()` for none.
    type Safety: Safety<Self>;

    /// The properties that require something to end. [`unfinished`](Protocol::unfinished) reports their violations.
    const ENDINGS: &'static [&'static str] = &[];

    /// The rules inside the protocol, by the fact that puts them to the test: `("leads", &["election-safety"])`. The
    /// names are those of [`Fact::EVENTS`](sim_core::Fact::EVENTS). A run without the fact does not judge these rules.
    /// An invariant can also count its own [evidence](sim_core::Invariant::evidence).
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[];

    /// The kinds of message that only added options cause. They must be the last of `KINDS`. Random faults do not
    /// single them out, so that the seeds of stored scenarios keep their faults.
    const ADDED_KINDS: &'static [&'static str] = &[];

    /// Formulas for the cost of operations without faults.
    const CLOSED_FORMS: &'static [ClosedForm] = &[];

    /// For [foreign code](sim_core::foreign): what usually makes two runs of one seed differ, as a sentence.
    const USUAL_CAUSES: &'static str = "";

    /// The number in the name of the first node.
    const FIRST_NODE: u32 = 1;

    /// What the protocol is, in one sentence.
    fn about() -> &'static str;

    /// The promises with these options, and the faults under which they hold. Other properties are checked too. If
    /// one of them fails, reports say "not promised".
    fn promises(config: &Self::Config) -> Vec<Promise>;

    /// The same with added options.
    fn promises_with(config: &Self::Config, _added: &Added) -> Vec<Promise> {
        Self::promises(config)
    }

    /// Whether a property can apply to any run with these settings. If not, reports list it only if it fails.
    fn applies(_setup: &Setup<'_, Self>, _property: &str) -> bool {
        true
    }

    /// The settings that the protocol changes or ignores. Reports warn about them, and `--strict` fails.
    fn warnings(_setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        Vec::new()
    }

    /// The measures that its invariants add to a run, and how reports show them; see [`OwnMeasure`].
    fn own_measures() -> Vec<OwnMeasure> {
        Vec::new()
    }

    /// The bugs that can be planted.
    fn bugs() -> Vec<BugAbout> {
        Vec::new()
    }

    /// Plants a bug and changes nothing else. Returns false if there is no such bug.
    fn plant(_config: &mut Self::Config, _bug: &str) -> bool {
        false
    }

    /// The same for a protocol whose list of bugs is an added option. Returns the added options with the bug.
    fn plant_added(_added: &Added, _bug: &str) -> Option<Added> {
        None
    }

    /// Disables everything that would hide a bug, such as a second check or another option.
    fn unmask(_config: &mut Self::Config, _bug: &str) {}

    /// Whether the options contain a planted bug.
    fn is_mutated(_config: &Self::Config) -> bool {
        false
    }

    /// The same with added options.
    fn is_mutated_with(config: &Self::Config, _added: &Added) -> bool {
        Self::is_mutated(config)
    }

    /// The properties that can fail only if this one also fails or has already failed. If a bug should violate one
    /// of them, a violation of this property also counts as finding the bug.
    fn implied_by(_property: &str) -> &'static [&'static str] {
        &[]
    }

    /// The planted bugs of the service and its clients in these options, if the protocol can run such services.
    fn service_bugs(_config: &mut Self::Config) -> Option<&mut Vec<String>> {
        None
    }

    /// The roles that faults can target.
    fn roles() -> Vec<(&'static str, Target)> {
        election_roles()
    }

    /// The minimum and maximum number of nodes.
    fn sizes() -> RangeInclusive<u32> {
        1..=1_000
    }

    /// The number of nodes that the protocol needs to tolerate this many faulty ones.
    fn tolerating(faults: u32) -> u32 {
        faults.saturating_mul(2).saturating_add(1)
    }

    /// The number of Byzantine nodes, out of `nodes`, that the promises tolerate.
    fn liars(_config: &Self::Config, _nodes: u32) -> u32 {
        0
    }

    /// Whether the cluster can make progress with the correct nodes that are up. A node that was ever Byzantine
    /// does not count, because it may continue to send wrong messages.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        let Some(members) = Self::members(nodes) else {
            return nodes.live().count() > nodes.len() / 2;
        };
        let live = nodes.live().map(|(machine, _)| nodes.identity(machine));
        members.has_majority_in(live.collect())
    }

    /// Whether a node that has decided a slot has also decided all earlier slots.
    fn decides_in_order() -> bool {
        true
    }

    /// The current members, if the membership can change: those of the newest configuration that is final. They
    /// must catch up and make progress. None if every node is a member.
    fn members(_nodes: &Nodes<Self>) -> Option<NodeSet> {
        None
    }

    /// The members with a vote. The story of a run shows how they change with each fact `Reconfigures`.
    fn voters(nodes: &Nodes<Self>) -> Option<NodeSet> {
        Self::members(nodes)
    }

    /// Describes a membership change that has not ended. Used only if `change-over` is promised.
    fn open_change(_nodes: &Nodes<Self>) -> Option<String> {
        None
    }

    /// What started before this time and has not ended. Each entry has the property from
    /// [`ENDINGS`](Protocol::ENDINGS) that it violates, and a description. Reports append "within 5s after all
    /// faults had healed" to it. An entry with another name violates nothing, and only keeps the run going.
    fn unfinished(
        _safety: &Self::Safety,
        _nodes: &Nodes<Self>,
        _before: Time,
    ) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// When clients accept an answer, in a cluster with this many nodes.
    fn matching(_config: &Self::Config, _nodes: u32) -> Matching {
        Matching::default()
    }

    /// The maximum time, after all faults have healed, until clients get answers again and all nodes have caught
    /// up.
    fn settle(_config: &Self::Config, _settings: &Settings) -> Span {
        Span::secs(10)
    }

    /// The same with added options.
    fn settle_with(config: &Self::Config, _added: &Added, settings: &Settings) -> Span {
        Self::settle(config, settings)
    }

    /// The additional time if a live node lacks this many decided slots when all faults heal.
    fn bring_up(_config: &Self::Config, _settings: &Settings, _slots: u64) -> Span {
        Span::ZERO
    }

    /// How long a run continues after the cluster has recovered. In this time, clients and checkers can see late
    /// effects of the faults. The run never exceeds the recovery time.
    fn afterglow(_config: &Self::Config, _settings: &Settings) -> Span {
        Span::secs(1)
    }

    /// How often a run checks whether the cluster has recovered, if that should be more often than every 50 ms. A large
    /// cluster takes millions of steps in this time.
    fn check_every(_config: &Self::Config) -> Option<Span> {
        None
    }

    /// The shortest timer that the protocol sets regularly.
    fn shortest_timer(_config: &Self::Config) -> Span {
        Span::millis(1)
    }

    /// The maximum clock drift under which a property is promised, in parts per million. None if the property does
    /// not depend on clocks.
    fn drift_bound(_config: &Self::Config, _property: &str) -> Option<u32> {
        None
    }

    /// The maximum message delay that the promises allow. None if they do not depend on time.
    fn delay_bound(_config: &Self::Config) -> Option<Span> {
        None
    }

    /// The option from which [`delay_bound`](Protocol::delay_bound) follows. Reports name it if the network is slower.
    const DELAY_OPTION: &'static str = "";

    /// Why the protocol cannot run with this configuration. None if it can.
    fn complaint(_config: &Self::Config) -> Option<String> {
        None
    }

    /// The same with the added options of its section.
    fn complaint_with(config: &Self::Config, _added: &Added) -> Option<String> {
        Self::complaint(config)
    }

    /// The added options, together with what follows from them and the other options. Clients do not see `config`.
    fn derive(_config: &Self::Config, added: Added) -> Added {
        added
    }

    /// Why a kind of fault cannot be injected into this protocol. None if it can.
    fn refuses(kind: FaultKind) -> Option<&'static str> {
        (kind == FaultKind::Twins && is_foreign::<Self>()).then_some(NO_TWINS)
    }

    /// For [foreign code](sim_core::foreign): calls `simulate`, for example on a new thread.
    fn around_run(
        job: &Job<'_>,
        trace: Option<Trace>,
        go_on: &dyn Fn(Time) -> bool,
        simulate: Simulate,
    ) -> RunOutput {
        simulate(job, trace, go_on)
    }

    /// For [foreign code](sim_core::foreign): whether to run this job twice even if it does not fail.
    fn runs_twice(_job: &Job<'_>) -> bool {
        false
    }

    /// For [foreign code](sim_core::foreign): prepares the program that the options name, if it runs one. The error
    /// says why it cannot run.
    fn external(_config: &Self::Config) -> Option<Result<External, String>> {
        None
    }

    /// The versions of other software on which its runs depend, by name. Failure files record them.
    fn versions() -> Vec<(String, String)> {
        Vec::new()
    }
}
