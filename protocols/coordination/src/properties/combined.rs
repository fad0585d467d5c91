//! Several checks of clients as one.

use crate::properties::NO_ORPHANS;
use crate::session::application::CARE;
use checkers::model::{ClientAct, ClientCheck, ClientsOf, Model, TimedViolation};
use sim_core::fault::FaultKind;
use sim_core::history::Operation;
use sim_core::outcome::Outcome;
use sim_core::{ClientPolicy, Evidence, FaultStep, Highlight, Settings, Span, Time};

/// Whether a property applies to this load with this number of clients.
type Applies<S> = fn(&ClientsOf<S>, u32, &str) -> bool;

pub(crate) struct Combined<S: Model> {
    checks: Vec<Box<dyn ClientCheck<S>>>,
    applies: Applies<S>,
    listed: Vec<&'static str>,
    is_careless: bool,
}

impl<S: Model> Combined<S> {
    pub(crate) fn new(applies: Applies<S>, checks: Vec<Box<dyn ClientCheck<S>>>) -> Self {
        Combined { checks, applies, listed: Vec::new(), is_careless: false }
    }

    fn gather<T>(&self, part: impl Fn(&dyn ClientCheck<S>) -> Vec<T>) -> Vec<T> {
        let mut all = Vec::new();
        for check in &self.checks {
            all.append(&mut part(&**check));
        }
        all
    }

    /// A forgotten place blocks the queue of a lock. `no-orphans` reports the cause, so the effect is not judged.
    fn is_blocked(&self) -> bool {
        self.found().iter().any(|found| found.violation.property == NO_ORPHANS.name)
    }
}

impl<S: Model> ClientCheck<S> for Combined<S> {
    fn configure(&mut self, policy: &ClientPolicy) {
        self.is_careless = policy.application.is_careless();
        self.checks.iter_mut().for_each(|check| check.configure(policy));
    }
    fn start(&mut self, clients: &ClientsOf<S>, settings: &Settings) {
        let all = S::promises().iter().map(|promise| promise.property);
        let all = all.filter(|property| !(self.is_careless && CARE.contains(property)));
        self.listed =
            all.filter(|property| (self.applies)(clients, settings.clients, property)).collect();
        self.checks.iter_mut().for_each(|check| check.start(clients, settings));
    }
    fn observe(&mut self, act: &ClientAct<'_, S>) {
        self.checks.iter_mut().for_each(|check| check.observe(act));
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.checks.iter_mut().for_each(|check| check.fault(step));
    }
    fn on_order(&mut self, order: &[&Operation<S>]) {
        self.checks.iter_mut().for_each(|check| check.on_order(order));
    }
    fn found(&self) -> Vec<TimedViolation> {
        let mut found = self.gather(|check| check.found());
        found.retain(|timed| !(self.is_careless && CARE.contains(&timed.violation.property)));
        found
    }
    fn concerns(&self, property: &str) -> bool {
        self.listed.contains(&property) && self.checks.iter().all(|check| check.concerns(property))
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        if S::ENDINGS.contains(&property) && self.is_blocked() {
            return Some(Evidence::new(0, "queues without a forgotten place"));
        }
        self.checks
            .iter()
            .filter_map(|check| check.evidence(property))
            .max_by_key(|evidence| evidence.count)
    }
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        self.checks.iter().all(|check| check.excuses(property, kind))
    }
    fn highlights(&self) -> Vec<Highlight> {
        self.gather(|check| check.highlights())
    }
    fn unfinished(&self, healed: Time) -> Vec<(&'static str, String)> {
        let mut owed = self.gather(|check| check.unfinished(healed));
        owed.retain(|(property, _)| self.concerns(property) && !self.is_blocked());
        owed
    }
    fn extra_time(&self) -> Span {
        self.checks.iter().map(|check| check.extra_time()).max().unwrap_or_default()
    }
    fn counts(&self) -> Vec<(&'static str, u64)> {
        self.gather(|check| check.counts())
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        self.gather(|check| check.samples())
    }
    fn add_measures(&self, end: Time, outcome: &mut Outcome) {
        self.checks.iter().for_each(|check| check.add_measures(end, outcome));
    }
}
