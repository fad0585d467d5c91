//! Compares health checks with what instances really did, and measures how well discovery avoids failed ones.

use super::Newest;
use crate::checking::require;
use crate::consul::Agent;
use crate::consul::agent::message::Timer;
use crate::consul::api::{Asker, Direct, Op, Reply};
use crate::consul::config::Check;
use crate::consul::layout::host;
use common::Measured;
use sim_core::fault::FaultId;
use sim_core::observe::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::{
    Answer, Cause, ClientCause, ClientEffect, ClientStep, FaultStep, Invariant, NodeId, Nodes,
    Request, RequestId, Span, Step, Time, VecMap, Violation,
};

/// A call to an instance has failed if it takes longer than this.
const CALL_TIMEOUT: Span = Span::secs(1);

/// What an instance did in the current interval of its agent.
#[derive(Default)]
struct Evidence {
    heartbeat: bool,
    was_asked: bool,
    reached_database: bool,
}

/// Checks `truthful-checks`.
#[derive(Default)]
pub struct Health {
    newest: Newest,
    evidence: VecMap<NodeId, Evidence>,
    has_database: bool,
    /// The faults that have not healed, with their starts and targets.
    faults: Vec<(FaultId, Time, Vec<NodeId>)>,
    deregistrations: Vec<u64>,
    /// The calls to instances: when each was sent, and whether it was served in time.
    calls: VecMap<RequestId, (Time, bool)>,
}

impl Health {
    fn end_interval(&mut self, node: NodeId, agent: &Agent) -> Result<(), Violation> {
        agent.registry.iter().try_for_each(|(instance, passes)| {
            let evidence = self.evidence.remove(instance).unwrap_or_default();
            let (has_succeeded, lack) = match agent.config.check {
                Check::Passive => (evidence.heartbeat, "delivered no heartbeat"),
                Check::Synthetic if self.has_database => {
                    (evidence.reached_database, "did not reach its database")
                }
                Check::Active | Check::Synthetic => (evidence.was_asked, "answered no check"),
            };
            require(has_succeeded || !passes, "truthful-checks", || {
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
    const PROPERTIES: &'static [&'static str] = &["truthful-checks"];

    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        if let Some((_, old, new)) = self.newest.advance(nodes, step) {
            let healthy = new.healthy();
            for instance in old.healthy().into_iter().filter(|one| !healthy.contains(one)) {
                self.note_deregistration(instance, host(instance, nodes.len() as u32), step.at);
            }
        }
        match (&step.cause, nodes.process(step.machine)) {
            (Cause::Request(Request { id, op: Op::Direct(Direct::Register), .. }), _) => {
                self.evidence.entry(id.client).or_default().heartbeat = true;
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
            let evidence = self.evidence.entry(step.client).or_default();
            evidence.was_asked |= matches!(reply, Reply::Check(_));
            evidence.reached_database |= matches!(reply, Reply::Row(Asker::Check(_)));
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
        self.faults.retain(|(id, ..)| *id != step.id);
        if step.phase == FaultPhase::Strikes && step.kind.lasts() {
            self.faults.push((step.id, step.at, step.hit.to_vec()));
        }
    }

    fn add_measures(&self, _: &Nodes<Agent>, end: Time, outcome: &mut Outcome) {
        let decided = self.calls.values().filter(|(sent, _)| *sent + CALL_TIMEOUT <= end);
        let failed = decided.clone().filter(|(_, is_served)| !is_served).count();
        outcome.ratio("unserved-calls", failed as u64, decided.count() as u64);
        outcome.distribution("deregistration-time", &self.deregistrations);
    }
}
