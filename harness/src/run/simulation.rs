//! A world with its observers, behind a trait without type parameters. The rest of a run is compiled only once.

use super::judged;
use super::observers::{General, Observers};
use crate::catalogue::{Section, extension};
use crate::description::{Contract, Description, ProtocolInfo};
use crate::promise::Promise;
use crate::protocol::{Protocol, Setup};
use checkers::final_check::{Cluster, Exam};
use checkers::liveness::live;
use checkers::model::{ClientsOf, HistoryVerdict, Model, TimedViolation};
use sim_core::drive::order::Order;
use sim_core::drive::timed::{self, Stopped};
use sim_core::environment::Environment;
use sim_core::fault::FaultKind;
use sim_core::foreign::{describes_later, is_foreign};
use sim_core::history::{History, Operation};
use sim_core::outcome::{Outcome, Samples};
use sim_core::requests::Route;
use sim_core::trace::TraceOperation;
use sim_core::{
    Evidence, Highlight, NodeId, NodeSet, Observer, Property, Safety, ScriptedOperation, Service,
    SettingWarning, Span, Time, World,
};

/// What a protocol declares for the options of a run. The fields are explained in [`Description`].
pub(super) struct RunRules {
    pub promises: Vec<Promise>,
    pub safety: Vec<&'static str>,
    /// The protocol's own liveness properties, and the promises that nothing checks.
    pub liveness: Vec<&'static str>,
    pub unchecked: Vec<&'static str>,
    pub info: &'static ProtocolInfo,
    /// The liveness properties of the service, and their time in addition to the recovery time.
    pub client_endings: &'static [&'static str],
    pub extra_time: Span,
    /// The properties of the service's final check, if it has one.
    pub final_check: Option<&'static [Property]>,
    pub byzantine_nodes: u32,
    pub delay_bound: Option<(Span, &'static str)>,
    /// The maximum delay for only the promises that do not cover delays.
    pub timely: Option<Span>,
    pub time_after_recovery: Span,
    /// Whether a text is an operation of the service.
    pub is_op: fn(&str) -> bool,
}

/// The honest nodes that are up.
pub(super) struct LiveNodes {
    pub all: Vec<NodeId>,
    members: Option<NodeSet>,
    pub can_make_progress: bool,
}

impl LiveNodes {
    /// Those that belong to the cluster.
    pub(crate) fn members(&self) -> Vec<NodeId> {
        let is_member = |node: &NodeId| self.members.is_none_or(|all| all.contains(*node));
        self.all.iter().copied().filter(is_member).collect()
    }
}

/// One run of a protocol. Methods without a comment call the one of [`Description`] or [`World`] with the same name.
pub(super) trait Simulation {
    fn rules(&self) -> RunRules;
    /// The protocol's options, by key.
    fn options(&self) -> Section;
    fn contract(&self) -> &Contract<'_>;
    fn start(&mut self);
    fn follow(&mut self, order: &Order) -> bool;
    fn ask_again(&mut self, order: &Order, round: Option<u32>) -> Option<u32>;
    /// Runs until this time, for at most `limit` events.
    fn advance(&mut self, until: Time, limit: u64) -> Stopped;
    fn environment(&self) -> &Environment;
    fn observers(&self) -> &General;
    fn count_pending(&self) -> usize;
    fn invoked(&self) -> &[ScriptedOperation];
    fn routes(&self) -> [Option<Route>; 2];
    /// With `only_well`, without the nodes that permanent faults affect.
    fn live(&self, only_well: bool) -> LiveNodes;
    fn is_quorum(&self, group: &[NodeId]) -> bool;
    fn open_change(&self) -> Option<String>;
    fn unfinished(&self, before: Time) -> Vec<(&'static str, String)>;
    /// The violations of the service's promises.
    fn client_violations(&self) -> Vec<TimedViolation>;
    /// Work that clients must finish after the faults.
    fn unfinished_by_clients(&self, healed: Time) -> Vec<(&'static str, String)>;
    /// Gives the observers what is known only at the end: the order of the log, and the nodes that are up.
    fn conclude(&mut self, is_half_served: bool);
    fn applies(&self, property: &str) -> bool;
    fn evidence(&self, property: &str) -> Option<Evidence>;
    fn excuses(&self, property: &str, kind: FaultKind) -> bool;
    fn doubt(&self, property: &str) -> Option<&'static str>;
    fn awaits_requests(&self) -> bool;
    /// The number of operations that this client has called.
    fn calls_of(&self, client: u32) -> usize;
    fn highlights(&self) -> Vec<Highlight>;
    fn warnings(&self) -> Vec<SettingWarning>;
    fn judge_history(&self, budget: u64, is_cancelled: &dyn Fn() -> bool) -> HistoryVerdict;
    fn show_history(&self) -> Vec<TraceOperation>;
    /// Adds the values that the measures of the protocol and its service have so far.
    fn add_own_measures(&self, outcome: &mut Outcome);
    /// Adds the measures to the outcome, and gives access to the records of the run.
    fn finish(&mut self, outcome: &mut Outcome) -> &mut General;
    fn final_check(&mut self, exam: &mut Exam);
    /// See [`Exam::succeeds_alone`].
    fn succeeds_alone(&mut self, exam: &mut Exam, reads: bool) -> bool;
}

/// [`World::follow`] and [`World::ask_again`]. Only protocols that can be explored get their code.
pub(super) type Follow<P> = (
    fn(&mut World<P>, &Order, &mut dyn Observer<P>) -> bool,
    fn(&mut World<P>, &Order, Option<u32>, &mut dyn Observer<P>) -> Option<u32>,
);

/// A world with its observers, in the protocol's own types.
pub(super) struct TypedSimulation<'a, P: Protocol> {
    pub info: &'static ProtocolInfo,
    pub follow: Option<Follow<P>>,
    pub description: Description<'a, P>,
    pub clients: Option<ClientsOf<P::Service>>,
    /// What the servers do not grant as the clients ask for it.
    pub warnings: Vec<SettingWarning>,
    pub world: World<P>,
    pub observers: Observers<P>,
}

impl<P: Protocol> TypedSimulation<'_, P> {
    fn setup(&self) -> Setup<'_, P> {
        Setup {
            config: self.world.nodes().config(),
            settings: self.world.settings(),
            clients: self.clients.as_ref(),
            now: self.world.now(),
            history: &self.observers.history,
        }
    }
}

impl<P: Protocol> Simulation for TypedSimulation<'_, P> {
    /// Collects what the protocol and its service declare, in a form without their types.
    fn rules(&self) -> RunRules {
        let contract = &self.description.contract;
        let settings = self.world.settings();

        // The description can add safety checks to the protocol's invariants.
        let mut safety = self.info.safety.clone();
        for (name, _) in &self.observers.checks {
            safety.push(name);
        }

        RunRules {
            // These are the assumptions of the promises, and the pace of the checks.
            info: self.info,
            byzantine_nodes: contract.max_byzantine(settings.nodes),
            delay_bound: contract.max_delay,
            timely: self.clients.as_ref().and_then(|clients| clients.policy.max_renewal_delay),
            time_after_recovery: (contract.time_after_recovery)(settings),

            // These are the properties.
            promises: contract.promises(),
            safety,
            liveness: self.description.info.liveness.clone(),
            unchecked: contract.unchecked(self.info),

            // These depend on the type of the service.
            client_endings: P::Service::ENDINGS,
            final_check: P::Service::FINAL_CHECK.map(|check| check.properties),
            extra_time: self
                .observers
                .client_check
                .as_ref()
                .map_or(Span::ZERO, |check| check.extra_time().in_tenths()),
            is_op: |text| ScriptedOperation::read::<P::Service>(text).is_some(),
        }
    }

    fn options(&self) -> Section {
        extension::table(serde_json::to_value(self.world.nodes().config()))
    }

    fn contract(&self) -> &Contract<'_> {
        &self.description.contract
    }

    fn start(&mut self) {
        self.world.start(&mut self.observers);
        let voters = (self.observers.voters)(self.world.nodes());
        self.observers.general.voters.observe(Time::ZERO, voters);
    }

    fn follow(&mut self, order: &Order) -> bool {
        self.follow.is_some_and(|(follow, _)| follow(&mut self.world, order, &mut self.observers))
    }

    fn ask_again(&mut self, order: &Order, round: Option<u32>) -> Option<u32> {
        self.follow?.1(&mut self.world, order, round, &mut self.observers)
    }

    fn advance(&mut self, until: Time, limit: u64) -> Stopped {
        timed::run(&mut self.world, until, limit, &mut self.observers)
    }

    fn environment(&self) -> &Environment {
        self.world.environment()
    }

    fn observers(&self) -> &General {
        &self.observers.general
    }

    fn count_pending(&self) -> usize {
        self.world.count_pending()
    }

    fn routes(&self) -> [Option<Route>; 2] {
        self.world.routes()
    }

    fn invoked(&self) -> &[ScriptedOperation] {
        self.world.invoked()
    }

    fn live(&self, only_well: bool) -> LiveNodes {
        let nodes = if only_well { &self.world.healthy_nodes() } else { self.world.nodes() };
        LiveNodes {
            members: self.description.members_of(nodes),
            can_make_progress: self.description.makes_progress(nodes),
            all: live(nodes, None),
        }
    }

    fn is_quorum(&self, group: &[NodeId]) -> bool {
        let nodes = &self.world.only_nodes(group);
        self.description
            .quorum
            .map_or_else(|| self.description.makes_progress(nodes), |is| is(nodes))
    }

    fn open_change(&self) -> Option<String> {
        self.description.open_change?(self.world.nodes())
    }

    fn unfinished(&self, before: Time) -> Vec<(&'static str, String)> {
        self.description.unmet(&self.observers.safety, self.world.nodes(), before)
    }

    fn client_violations(&self) -> Vec<TimedViolation> {
        self.observers.client_check.as_ref().map_or(Vec::new(), |check| check.found())
    }

    fn unfinished_by_clients(&self, healed: Time) -> Vec<(&'static str, String)> {
        self.observers.client_check.as_ref().map_or(Vec::new(), |check| check.unfinished(healed))
    }

    fn conclude(&mut self, is_half_served: bool) {
        let live = self.live(false);
        let Observers { general, history, client_check, .. } = &mut self.observers;
        general.measures.expect_to_catch_up(&live.members());
        if !live.can_make_progress {
            general.measures.doubt_recovery(self.world.now());
        }
        if is_half_served {
            general.measures.deny_recovery();
        }
        if let Some(check) = client_check {
            check.on_order(&judged::in_order(history, &general.order.requests));
        }
    }

    fn applies(&self, property: &str) -> bool {
        let is_of_other_load = P::Service::promises()
            .iter()
            .any(|promise| promise.property == property)
            && self.observers.client_check.as_ref().is_some_and(|check| !check.concerns(property));
        !is_of_other_load && self.description.applies(&self.setup(), property)
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let Observers { safety, client_check, checks, .. } = &self.observers;
        if let Some((_, check)) = checks.iter().find(|(name, _)| *name == property) {
            return Some(check.evidence());
        }
        safety.evidence(property).or_else(|| client_check.as_ref()?.evidence(property))
    }

    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        let Observers { safety, client_check, .. } = &self.observers;
        safety.excuses(property, kind)
            && client_check.as_ref().is_none_or(|check| check.excuses(property, kind))
    }

    fn doubt(&self, property: &str) -> Option<&'static str> {
        self.observers.safety.doubt(property)
    }

    fn awaits_requests(&self) -> bool {
        self.description.awaits_requests.is_some_and(|awaits| awaits(self.world.nodes()))
    }

    fn calls_of(&self, client: u32) -> usize {
        let all = self.observers.history.operations.iter();
        all.filter(|operation| operation.id.client == NodeId::client(client)).count()
    }

    fn highlights(&self) -> Vec<Highlight> {
        let mut all = self.observers.safety.highlights();
        if let Some(check) = &self.observers.client_check {
            all.append(&mut check.highlights());
        }
        all
    }

    fn warnings(&self) -> Vec<SettingWarning> {
        let own = self.description.warnings.map_or(Vec::new(), |own| own(&self.setup()));
        let mut all = [own, self.warnings.clone()].concat();
        if let Some(clients) = &self.clients {
            all.append(&mut P::Service::warnings(clients, self.world.settings()));
        }
        all
    }

    fn judge_history(&self, budget: u64, is_cancelled: &dyn Fn() -> bool) -> HistoryVerdict {
        judged::judge(
            &self.observers.history,
            &self.observers.general.order.requests,
            self.observers.client_check.as_deref(),
            budget,
            is_cancelled,
        )
    }

    fn show_history(&self) -> Vec<TraceOperation> {
        judged::shown(&self.observers.history)
    }

    fn add_own_measures(&self, outcome: &mut Outcome) {
        if let Some(check) = &self.observers.client_check {
            add_named(check.samples(), check.counts(), outcome);
            check.add_measures(self.world.now(), outcome);
        }
        self.observers.safety.add_measures(self.world.nodes(), self.world.now(), outcome);
    }

    fn finish(&mut self, outcome: &mut Outcome) -> &mut General {
        let Observers { general, undescribed, .. } = &mut self.observers;
        if const { describes_later::<P>() }
            && let Some((Some(trace), ..)) = &mut general.records
        {
            undescribed.describe(trace);
        }
        general.finish(self.world.now(), outcome);
        self.add_own_measures(outcome);
        &mut self.observers.general
    }

    fn succeeds_alone(&mut self, exam: &mut Exam, reads: bool) -> bool {
        if const { P::Service::FINAL_CHECK.is_some() && !is_foreign::<P>() } {
            let limit = self.world.environment().steps() + FINAL_STEPS;
            let history = &mut self.observers.history;
            return exam
                .succeeds_alone(&mut Ended { world: &mut self.world, history, limit }, reads);
        }
        false
    }

    fn final_check(&mut self, exam: &mut Exam) {
        if const { P::Service::FINAL_CHECK.is_some() }
            && let Some(check) = P::Service::FINAL_CHECK
        {
            let limit = self.world.environment().steps() + FINAL_STEPS;
            (check.run)(
                &mut Ended { world: &mut self.world, history: &mut self.observers.history, limit },
                exam,
            );
        }
    }
}

/// The most steps of a final check.
const FINAL_STEPS: u64 = 2_000_000;

/// A world after its run. Only the history observes it.
struct Ended<'a, P: Protocol> {
    world: &'a mut World<P>,
    history: &'a mut History<P::Service>,
    limit: u64,
}

impl<P: Protocol> Cluster<P::Service> for Ended<'_, P> {
    fn history(&self) -> &[Operation<P::Service>] {
        &self.history.operations
    }

    fn direct(&mut self, client: u32, next: Option<(<P::Service as Service>::Op, Option<NodeId>)>) {
        self.world.direct(client, next);
    }

    fn run_until(&mut self, until: Time) -> bool {
        let left = self.limit.saturating_sub(self.world.environment().steps());
        timed::run(self.world, until, left, self.history) != Stopped::AtLimit
    }
}

fn add_named(samples: Vec<(&str, Vec<u64>)>, counts: Vec<(&str, u64)>, outcome: &mut Outcome) {
    outcome.samples.extend(samples.into_iter().map(|(name, all)| (name.into(), Samples(all))));
    outcome.counts.extend(counts.into_iter().map(|(name, count)| (name.into(), count)));
}
