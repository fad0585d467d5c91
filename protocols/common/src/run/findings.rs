//! Which properties hold, and which of them are promised under the faults that occurred.

use super::safety;
use super::watch::Judge;
use crate::promise;
use crate::protocol::Protocol;
use checkers::model::Found;
use sim_core::fault::FaultKind;
use sim_core::outcome::{Finding, Verdict};
use sim_core::{Time, World};
use std::any::Any;

/// The verdicts of a run.
pub(super) struct Findings<'a, P: Protocol> {
    pub config: &'a P::Config,
    pub world: &'a World<P>,
    pub list: Vec<Finding>,
}

impl<P: Protocol> Findings<'_, P> {
    pub fn add(
        &mut self,
        property: &str,
        verdict: Verdict,
        why: String,
        at: Option<Time>,
        step: Option<u64>,
    ) {
        let struck = self.world.fired().by(at.unwrap_or(Time::NEVER));
        let promises = promise::all::<P>(self.config);
        let promise = promises.iter().find(|promise| promise.property == property);
        let by = at.unwrap_or(Time::NEVER);
        let liars = self.world.liars(by) > P::liars(self.config, self.world.nodes().len() as u32);
        // With more Byzantine nodes than the protocol tolerates, their messages may cause a panic.
        let always = property == "no-panic" && !liars;
        let bound = promise::drift_bound::<P>(self.config, property).map(u64::from);
        let drifts = bound.is_some_and(|bound| self.world.worst_drift() > bound);
        let network = &self.world.settings().network;
        let is_slow =
            P::delay_bound(self.config).is_some_and(|bound| network.longest_delay() > bound);
        let under = |kind: &FaultKind| {
            always
                || promise.is_some_and(|promise| promise.under.contains(kind))
                    && !(drifts && *kind == FaultKind::ClockDrift)
                    && !(liars && World::<P>::makes_liars(*kind))
        };
        let mut beyond: Vec<FaultKind> = struck.filter(|kind| !under(kind)).collect();
        // The checks ignore a node from the moment when it becomes Byzantine, even before it sends a wrong message.
        for kind in self.world.became_liars(by).filter(|_| liars) {
            if !beyond.contains(&kind) {
                beyond.push(kind);
            }
        }
        if drifts && !beyond.contains(&FaultKind::ClockDrift) {
            // The clocks already had this drift at the start.
            beyond.push(FaultKind::ClockDrift);
        }
        if is_slow && !beyond.contains(&FaultKind::Delay) {
            beyond.push(FaultKind::Delay);
        }
        self.list.push(Finding {
            property: property.to_owned(),
            verdict,
            promised: (always || promise.is_some()) && beyond.is_empty(),
            why,
            at,
            step,
            beyond,
        });
    }

    pub fn safety(&mut self, judge: &Judge<P::Safety>, by_clients: &[Found]) {
        for property in safety::<P>() {
            let mut found = judge.found.iter().chain(by_clients);
            match found.find(|found| found.violation.property == property) {
                None => self.add(property, Verdict::Holds, String::new(), None, None),
                Some(Found { violation, at, step }) => {
                    let why = violation.why.clone();
                    self.add(property, Verdict::Broken, why, Some(*at), Some(*step));
                }
            }
        }
    }

    pub fn panic(&mut self, panicked: Option<Box<dyn Any + Send>>) {
        let Some(payload) = panicked else {
            return self.add("no-panic", Verdict::Holds, String::new(), None, None);
        };
        let words = payload.downcast_ref::<String>().map(String::as_str);
        let words = words.or_else(|| payload.downcast_ref::<&str>().copied());
        let why = format!("the protocol's code panicked: {}", words.unwrap_or("without a message"));
        let (at, step) = (self.world.now(), self.world.steps());
        self.add("no-panic", Verdict::Broken, why, Some(at), Some(step));
    }
}
