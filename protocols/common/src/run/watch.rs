//! What observes a run.

use super::{Job, does_transactions};
use crate::protocol::Protocol;
use checkers::Model;
use checkers::liveness::{AllEnd, CatchUp};
use checkers::model::{ClientAct, ClientCheck, Found};
use sim_core::context::Kinds;
use sim_core::drive::replay::{Digest, Recording};
use sim_core::history::History;
use sim_core::measure::Measures;
use sim_core::observe::Lost;
use sim_core::outcome::{Outcome, Samples};
use sim_core::reach::Reach;
use sim_core::trace::Trace;
use sim_core::{
    Claim, ClientStep, Effect, Fact, FaultStep, NodeId, Nodes, Observer, Process, RequestId,
    Safety, Service, Step, Time, Violation,
};
use std::collections::BTreeMap;

/// Declares the observers of a run. Each sees every step, in this order.
macro_rules! watch {
    ($($(#[$about:meta])* $name:ident: $type:ty,)*) => {
        /// All observers of a run.
        pub(super) struct Watch<P: Protocol> {
            $($(#[$about])* pub $name: $type,)*
        }

        impl<P: Protocol> Observer<P> for Watch<P> {
            #[inline]
            fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
                $(self.$name.observe(nodes, step);)*
            }
            #[inline]
            fn client(&mut self, step: &ClientStep<'_, P>) {
                $(Observer::<P>::client(&mut self.$name, step);)*
            }
            #[inline]
            fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
                $(self.$name.fault(nodes, step);)*
            }
            #[inline]
            fn lost(&mut self, lost: &Lost) {
                $(Observer::<P>::lost(&mut self.$name, lost);)*
            }
        }
    };
}

watch! {
    digest: Option<Digest>,
    measures: Measures,
    history: History<P::Service>,
    safety: Judge<P::Safety>,
    /// For services with promises of their own.
    by_clients: ByClients<P::Service>,
    catch_up: CatchUp,
    order: Order,
    /// For protocols with transactions.
    all_end: Option<AllEnd>,
    trace: Option<Trace>,
    recording: Option<Recording>,
    reach: Option<Reach>,
}

impl<P: Protocol> Watch<P> {
    pub fn new(job: &Job<'_>) -> Self {
        let heal = job.plan.heal;
        Watch {
            digest: job.digest.then(Digest::default),
            measures: Measures::new(heal),
            history: History::default(),
            safety: Judge { checks: P::Safety::default(), found: Vec::new() },
            by_clients: ByClients(P::Service::client_check()),
            catch_up: CatchUp::new(heal, P::decides_in_order()),
            order: Order::default(),
            all_end: does_transactions::<P>().then(|| AllEnd::new(heal)),
            trace: job.trace.then(|| if job.show { Trace::showing() } else { Trace::default() }),
            recording: job.record.then(Recording::default),
            reach: job.reach.then(Reach::default),
        }
    }
}

/// Keeps the first violation of each property, with its time and step.
pub(super) struct Judge<S> {
    pub checks: S,
    pub found: Vec<Found>,
}

impl<S> Judge<S> {
    fn keep(found: &mut Vec<Found>, violation: Violation, at: Time, step: u64) {
        if found.iter().all(|known| known.violation.property != violation.property) {
            found.push(Found { violation, at, step });
        }
    }
}

impl<P: Protocol> Observer<P> for Judge<P::Safety> {
    #[inline]
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        // No promise covers what a Byzantine node believes or claims.
        if nodes.is_liar(step.machine) {
            return;
        }
        let (found, at, number) = (&mut self.found, step.at, step.number);
        self.checks.check(nodes, step, &mut |violation| Self::keep(found, violation, at, number));
    }
    #[inline]
    fn client(&mut self, step: &ClientStep<'_, P>) {
        let (found, at, number) = (&mut self.found, step.at, step.number);
        self.checks.check_client(step, &mut |violation| Self::keep(found, violation, at, number));
    }
    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        self.checks.fault(nodes, step);
    }
}

/// The check of what clients claim and are answered.
pub(super) struct ByClients<S: Service>(Option<Box<dyn ClientCheck<S>>>);

impl<S: Model> ByClients<S> {
    pub fn found(&self) -> Vec<Found> {
        self.0.as_ref().map(|check| check.found()).unwrap_or_default()
    }

    /// Whether this is a promise of the service that the clients of this run did not put to the test.
    pub fn is_unused(&self, property: &str) -> bool {
        let is_own = S::promises().iter().any(|promise| promise.property == property);
        is_own && self.0.as_ref().is_some_and(|check| !check.concerns(property))
    }

    pub fn add_measures(&self, outcome: &mut Outcome) {
        let Some(check) = &self.0 else { return };
        let samples = check.samples().into_iter();
        outcome.samples.extend(samples.map(|(name, list)| (name.to_owned(), Samples(list))));
        outcome.counts.extend(check.counts().into_iter().map(|(name, n)| (name.to_owned(), n)));
    }
}

impl<P: Process> Observer<P> for ByClients<P::Service> {
    #[inline]
    fn observe(&mut self, _: &Nodes<P>, _: &Step<'_, P>) {}
    #[inline]
    fn client(&mut self, step: &ClientStep<'_, P>) {
        let ClientStep { at, number, client, answered, cause, effects, .. } = *step;
        if let Some(check) = &mut self.0 {
            check.see(&ClientAct { at, number, client, answered, cause, effects });
        }
    }
    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        if let Some(check) = &mut self.0 {
            check.fault(step);
        }
    }
}

/// The order in which requests were executed. The first node that executes a slot defines it. A node executes all
/// requests of a slot in one step.
#[derive(Default)]
pub(super) struct Order {
    pub requests: Vec<RequestId>,
    /// By group of processes: the highest slot that was executed.
    slots: BTreeMap<u16, u64>,
}

impl<P: Process> Observer<P> for Order {
    #[inline]
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        if nodes.is_liar(step.machine) || !step.kinds.any_of(Kinds::CLAIMS) {
            return;
        }
        let mut newest = None;
        for effect in step.effects {
            if let Effect::Claim(Claim { group, fact }) = *effect
                && let Fact::Executes { slot, client, number } = fact
                && slot > self.slots.get(&group).copied().unwrap_or(0)
            {
                newest = Some((group, slot));
                self.requests.push(RequestId { client: NodeId::client(client), number });
            }
        }
        self.slots.extend(newest);
    }
}
