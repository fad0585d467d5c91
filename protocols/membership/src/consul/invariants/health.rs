//! Compares health checks with what instances really did, and measures how well discovery avoids failed ones.

use super::{Newest, listed};
use crate::checking::{Timeline, evidence_of};
use crate::consul::Agent;
use crate::consul::agent::message::Timer;
use crate::consul::api::{Asker, Direct, Op, Reply};
use crate::consul::config::Check;
use crate::properties::TRUTHFUL_CHECKS;
use checkers::kit::Outages;
use harness::Measured;
use sim_core::fault::FaultId;
use sim_core::observe::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::{
    Answer, Cause, ClientCause, ClientEffect, ClientStep, Evidence, FaultStep, Highlight,
    Invariant, NodeId, Nodes, Request, RequestId, Span, Step, Time, VecMap, Violation,
};
use std::collections::BTreeMap;

/// A call to an instance has failed if it takes longer than this.
const CALL_TIMEOUT: Span = Span::secs(1);

/// What an instance did in the current interval of its agent.
#[derive(Default)]
struct Signs {
    heartbeat: bool,
    was_asked: bool,
    reached_database: bool,
}

/// Checks `truthful-checks`.
#[derive(Default)]
pub struct Health {
    newest: Newest,
    signs: VecMap<NodeId, Signs>,
    has_database: bool,
    /// The faults that have not healed, with their starts and targets.
    faults: Vec<(FaultId, Time, Vec<NodeId>)>,
    deregistrations: Vec<u64>,
    /// The calls to instances: when each was sent, and whether it was served in time.
    calls: BTreeMap<RequestId, (Time, bool)>,
    outages: Outages,
    passed: u64,
    /// The instances that the catalog stopped listing, each with its node if that was the reason.
    timeline: Timeline<(NodeId, Option<NodeId>)>,
}

impl Health {
    fn end_interval(&mut self, node: NodeId, agent: &Agent) -> Result<(), Violation> {
        agent.registry.iter().try_for_each(|(instance, passes)| {
            let signs = self.signs.remove(instance).unwrap_or_default();
            self.passed += u64::from(*passes);
            let (has_succeeded, lack) = match agent.config.check {
                Check::Passive => (signs.heartbeat, "delivered no heartbeat"),
                Check::Synthetic if self.has_database => {
                    (signs.reached_database, "did not reach its database")
                }
                Check::Active | Check::Synthetic => (signs.was_asked, "answered no check"),
            };
            TRUTHFUL_CHECKS.require(has_succeeded || !passes, || {
                format!(
                    "{node} keeps {instance} as passing, but {instance} {lack} in the last interval"
                )
            })
        })
    }

    fn note_deregistration(&mut self, instance: NodeId, node: NodeId, at: Time) {
        let cause =
            self.faults.iter().rfind(|(.., hit)| hit.contains(&instance) || hit.contains(&node));
        self.deregistrations.extend(cause.map(|(_, since, _)| (at - *since).0));
    }
}

impl Invariant<Agent> for Health {
    const PROPERTIES: &'static [&'static str] = &[TRUTHFUL_CHECKS.name];

    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        if let Some((_, old, new)) = self.newest.advance(nodes, step) {
            let healthy = listed(new);
            for (node, instance) in
                listed(&old).into_iter().filter(|entry| !healthy.contains(entry))
            {
                self.note_deregistration(instance, node, step.at);
                self.timeline.push(step.at, (instance, new.failed.contains(&node).then_some(node)));
            }
        }
        match (&step.cause, nodes.process(step.machine)) {
            (Cause::Request(Request { id, op: Op::Direct(Direct::Register), .. }), _) => {
                self.signs.entry(id.client).or_default().heartbeat = true;
            }
            (Cause::Timer(Timer::Check), Some(agent)) => self.end_interval(step.node, agent)?,
            _ => {}
        }
        Ok(())
    }

    fn check_client(&mut self, step: &ClientStep<'_, Agent>) -> Result<(), Violation> {
        self.has_database |= step.client.index() > 0;
        if let (ClientCause::Answer(Answer::Done(reply)), Some((_, id))) =
            (step.cause, step.answered)
        {
            let signs = self.signs.entry(step.client).or_default();
            signs.was_asked |= matches!(reply, Reply::Check(_));
            signs.reached_database |= matches!(reply, Reply::Row(Asker::Check(_)));
            if let (Reply::Served, Some((sent, is_served))) = (reply, self.calls.get_mut(&id)) {
                *is_served |= step.at <= *sent + CALL_TIMEOUT;
            }
        }

        for effect in step.effects {
            if let ClientEffect::Ask { request, .. } = effect
                && request.op == Op::Direct(Direct::Serve)
            {
                self.calls.insert(request.id, (step.at, false));
            }
        }
        Ok(())
    }

    fn fault(&mut self, _: &Nodes<Agent>, step: &FaultStep<'_>) {
        self.outages.observe(step);
        self.faults.retain(|(id, ..)| *id != step.id);
        if step.phase == FaultPhase::Starts && step.kind.lasts() {
            self.faults.push((step.id, step.at, step.hit.to_vec()));
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        evidence_of(property, &[(TRUTHFUL_CHECKS, self.passed, "passing checks")])
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.timeline.show(|(instance, node)| {
            let why = node.map_or("its check does not pass".to_owned(), |node| {
                format!("{node} counts as dead")
            });
            ("deregistrations", format!("the catalog stops listing {instance}, because {why}"))
        })
    }

    fn add_measures(&self, _: &Nodes<Agent>, end: Time, outcome: &mut Outcome) {
        let decided = self.calls.values().filter(|(sent, _)| *sent + CALL_TIMEOUT <= end);
        let failed = decided.clone().filter(|(_, is_served)| !is_served).count();
        outcome.ratio("unserved-calls", failed as u64, decided.count() as u64);
        outcome.distribution("deregistration-time", &self.deregistrations);
        for (node, instance) in self.newest.0.values().flat_map(|(_, catalog)| listed(catalog)) {
            if let Some(since) = self.outages.since(instance).or(self.outages.since(node)) {
                outcome.add_open_wait("deregistration-time", end - since);
            }
        }
    }
}
