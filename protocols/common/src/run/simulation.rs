//! A world with its observers, behind a trait without type parameters. The rest of a run is compiled only once.

use super::judged;
use super::observers::{General, Observers};
use super::{Job, TestedBy, clients};
use crate::catalogue::{Section, additions};
use crate::promise::{self, Promise};
use crate::protocol::{Protocol, Setup};
use checkers::liveness::live;
use checkers::model::{ClientsOf, HistoryVerdict, Model, TimedViolation};
use sim_core::drive::timed::{self, Stopped};
use sim_core::environment::Environment;
use sim_core::fault::FaultKind;
use sim_core::measure::OwnMeasure;
use sim_core::outcome::Outcome;
use sim_core::trace::{Trace, TraceOperation};
use sim_core::{
    Added, Client, Evidence, Highlight, NodeId, NodeSet, Safety, Service, SettingWarning, Span,
    Time, World, Written,
};

/// What a protocol declares for the options of a run. The fields are explained in [`Protocol`].
pub(super) struct Rules {
    pub promises: Vec<Promise>,
    pub safety: Vec<&'static str>,
    pub endings: &'static [&'static str],
    /// The endings of the service, and their time in addition to the recovery time.
    pub client_endings: &'static [&'static str],
    pub extra_time: Span,
    pub tested_by: TestedBy,
    pub can_have_clients: bool,
    pub measures: Vec<OwnMeasure>,
    pub liars: u32,
    pub delay_bound: Option<Span>,
    /// The same, only for the promises that do not cover delays.
    pub timely: Option<Span>,
    pub check_every: Option<Span>,
    pub afterglow: Span,
    pub makes_liars: fn(FaultKind) -> bool,
    pub tolerating: fn(u32) -> u32,
    /// Whether a text is an operation of the service.
    pub is_op: fn(&str) -> bool,
}

/// The honest nodes that are up.
pub(super) struct LiveNodes {
    pub all: Vec<NodeId>,
    members: Option<NodeSet>,
    pub can_go_on: bool,
}

impl LiveNodes {
    /// Those that belong to the cluster.
    pub fn members(&self) -> Vec<NodeId> {
        let is_member = |node: &NodeId| self.members.is_none_or(|all| all.contains(*node));
        self.all.iter().copied().filter(is_member).collect()
    }
}

/// One run of a protocol. Methods without a comment call the one of [`Protocol`] or [`World`] with the same name.
pub(super) trait Simulation {
    fn rules(&self) -> Rules;
    /// The protocol's options, by key.
    fn options(&self) -> Section;
    fn settle(&self) -> Span;
    fn bring_up(&self, slots: u64) -> Span;
    fn drift_bound(&self, property: &str) -> Option<u32>;
    fn start(&mut self);
    /// Runs until this time, for at most `limit` events.
    fn advance(&mut self, until: Time, limit: u64) -> Stopped;
    fn environment(&self) -> &Environment;
    fn observers(&self) -> &General;
    fn count_pending(&self) -> usize;
    fn invoked(&self) -> &[Written];
    /// With `only_well`, without the nodes that permanent faults affect.
    fn live(&self, only_well: bool) -> LiveNodes;
    fn open_change(&self) -> Option<String>;
    fn unfinished(&self, before: Time) -> Vec<(&'static str, String)>;
    /// The violations of the service's promises.
    fn client_violations(&self) -> Vec<TimedViolation>;
    /// What the clients still owe.
    fn unfinished_by_clients(&self, healed: Time) -> Vec<(&'static str, String)>;
    /// Gives the observers what is known only at the end: the order of the log, and the nodes that are up.
    fn conclude(&mut self, is_half_served: bool);
    fn applies(&self, property: &str) -> bool;
    fn evidence(&self, property: &str) -> Option<Evidence>;
    fn excuses(&self, property: &str, kind: FaultKind) -> bool;
    fn highlights(&self) -> Vec<Highlight>;
    fn warnings(&self) -> Vec<SettingWarning>;
    fn judge_history(&self, budget: u64, go_on: &dyn Fn() -> bool) -> HistoryVerdict;
    fn show_history(&self) -> Vec<TraceOperation>;
    /// Adds the measures to the outcome, and gives access to the records of the run.
    fn finish(&mut self, outcome: &mut Outcome) -> &mut General;
}

pub(super) struct Typed<'a, P: Protocol> {
    config: &'a P::Config,
    clients: Option<ClientsOf<P::Service>>,
    /// What the servers do not grant as the clients ask for it.
    limits: Vec<SettingWarning>,
    world: World<P>,
    observers: Observers<P>,
}

impl<'a, P: Protocol> Typed<'a, P> {
    pub fn new(job: &Job<'a>, trace: Option<Trace>) -> Self {
        let config = additions::base::<P::Config>(job.options);
        let mut added = job.added();
        let mut observers = Observers::<P>::new(job, trace);
        let mut own = config.clone();
        let mut limits = Vec::new();
        let clients = clients::settings::<P>(job, (&mut own, &mut added), &mut limits);
        if let (Some(check), Some(clients)) = (&mut observers.client_check, &clients) {
            check.configure(&added);
            check.start(clients, &job.settings);
        }
        let all = clients::all::<P::Service>(job, clients.as_ref());
        let (settings, plan) = job.settings_and_plan();
        let mut world = World::new(settings, own, all, plan, job.seed)
            .with_guests(clients::guests(job))
            .with_added(&added);
        if job.write_out {
            world.write_out();
        }
        Typed { config, clients, limits, world, observers }
    }

    fn added(&self) -> &Added {
        self.world.nodes().added()
    }

    fn setup(&self) -> Setup<'_, P> {
        Setup {
            config: self.config,
            settings: self.world.settings(),
            clients: self.clients.as_ref(),
            added: self.added(),
            now: self.world.now(),
            history: &self.observers.history,
        }
    }
}

impl<P: Protocol> Simulation for Typed<'_, P> {
    fn rules(&self) -> Rules {
        let (config, settings) = (self.config, self.world.settings());
        Rules {
            liars: P::liars(config, settings.nodes),
            delay_bound: P::delay_bound(config),
            timely: self.added().find::<crate::front::Timely>().map(|timely| timely.0),
            check_every: P::check_every(config),
            afterglow: P::afterglow(config, settings),
            promises: promise::all::<P>(config, self.added()),
            safety: super::safety::<P>(),
            measures: super::measures::<P>(),
            endings: P::ENDINGS,
            tested_by: P::TESTED_BY,
            can_have_clients: !<P::Service as Service>::Client::loads().is_empty(),
            client_endings: P::Service::ENDINGS,
            extra_time: self
                .observers
                .client_check
                .as_ref()
                .map_or(Span::ZERO, |check| check.extra_time().in_tenths()),
            makes_liars: World::<P>::makes_liars,
            tolerating: P::tolerating,
            is_op: |text| P::Service::read_op(text).is_some(),
        }
    }
    fn options(&self) -> Section {
        additions::table(serde_json::to_value(self.config))
    }
    fn settle(&self) -> Span {
        P::settle_with(self.config, self.added(), self.world.settings())
    }
    fn bring_up(&self, slots: u64) -> Span {
        P::bring_up(self.config, self.world.settings(), slots)
    }
    fn drift_bound(&self, property: &str) -> Option<u32> {
        promise::drift_bound::<P>(self.config, property)
    }
    fn start(&mut self) {
        self.world.start(&mut self.observers);
        self.observers.general.voters.see(Time::ZERO, P::voters(self.world.nodes()));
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
    fn invoked(&self) -> &[Written] {
        self.world.invoked()
    }
    fn live(&self, only_well: bool) -> LiveNodes {
        let nodes = if only_well { &self.world.well() } else { self.world.nodes() };
        LiveNodes {
            members: P::members(nodes),
            can_go_on: P::can_go_on(nodes),
            all: live(nodes, None),
        }
    }
    fn open_change(&self) -> Option<String> {
        P::open_change(self.world.nodes())
    }
    fn unfinished(&self, before: Time) -> Vec<(&'static str, String)> {
        P::unfinished(&self.observers.safety, self.world.nodes(), before)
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
        if !live.can_go_on {
            general.measures.doubt_recovery(self.world.now());
        }
        if is_half_served {
            general.measures.deny_recovery();
        }
        if let Some(check) = client_check {
            check.see_order(&judged::in_order(history, &general.order.requests));
        }
    }
    fn applies(&self, property: &str) -> bool {
        let is_of_other_load = P::Service::promises().iter().any(|one| one.property == property)
            && self.observers.client_check.as_ref().is_some_and(|check| !check.concerns(property));
        !is_of_other_load && P::applies(&self.setup(), property)
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        let Observers { safety, client_check, .. } = &self.observers;
        safety.evidence(property).or_else(|| client_check.as_ref()?.evidence(property))
    }
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        let Observers { safety, client_check, .. } = &self.observers;
        safety.excuses(property, kind)
            && client_check.as_ref().is_none_or(|check| check.excuses(property, kind))
    }
    fn highlights(&self) -> Vec<Highlight> {
        let mut all = self.observers.safety.highlights();
        if let Some(check) = &self.observers.client_check {
            all.append(&mut check.highlights());
        }
        all
    }
    fn warnings(&self) -> Vec<SettingWarning> {
        let mut all = [P::warnings(&self.setup()), self.limits.clone()].concat();
        if let Some(clients) = &self.clients {
            all.append(&mut P::Service::warnings(clients, self.world.settings()));
            all.append(&mut P::Service::added_warnings(clients, self.added()));
        }
        all
    }
    fn judge_history(&self, budget: u64, go_on: &dyn Fn() -> bool) -> HistoryVerdict {
        judged::judge(
            &self.observers.history,
            &self.observers.general.order.requests,
            self.observers.client_check.as_deref(),
            budget,
            go_on,
        )
    }
    fn show_history(&self) -> Vec<TraceOperation> {
        judged::shown(&self.observers.history)
    }
    fn finish(&mut self, outcome: &mut Outcome) -> &mut General {
        let Observers { general, safety, client_check, .. } = &mut self.observers;
        let of_clients = client_check.as_ref().map(|check| (check.samples(), check.counts()));
        general.finish(self.world.now(), of_clients, outcome);
        if let Some(check) = client_check {
            check.add_measures(self.world.now(), outcome);
        }
        safety.add_measures(self.world.nodes(), self.world.now(), outcome);
        general
    }
}
