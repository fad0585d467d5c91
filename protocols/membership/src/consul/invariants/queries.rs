//! Blocking queries, counters and lookups of one service, as servers hold them and clients see them.

use crate::checking::evidence_of;
use crate::consul::Agent;
use crate::consul::api::{Call, Index, Key, Op, Reply, Write};
use crate::consul::clients::load::Edits;
use crate::consul::layout::Dc;
use crate::properties::{BLOCKING_QUERIES, NO_LOST_UPDATE, SEPARATE_SERVICES};
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    Cause, ClientEffect, ClientStep, Ending, Evidence, Invariant, NodeId, Nodes, RequestId, Span,
    Step, Time, VecMap, Violation,
};
use std::collections::BTreeMap;

/// Checks `blocking-queries`, `no-lost-update` and `separate-services`.
#[derive(Default)]
pub struct Queries {
    services: u32,
    has_counters: bool,
    open: VecMap<RequestId, (Dc, Call, Time)>,
    /// When the first server applied each index.
    applied: BTreeMap<(Dc, Index), Time>,
    /// The client that has written each number to each counter.
    written: BTreeMap<(Dc, Key, u64), NodeId>,
    lost: u64,
    answers: u64,
    delays: Vec<u64>,
    instances: u64,
}

/// A client that repeats its query would hide a missed change, so this looks at the server.
fn check_held(agent: &Agent, node: NodeId, now: Time) -> Result<(), Violation> {
    let Some(raft) = agent.raft() else { return Ok(()) };
    agent.blocked().iter().try_for_each(|held| {
        let Op::Call(.., Call::Watch(query, known, _)) = held.request.op else { return Ok(()) };
        let client = held.request.id.client;
        let index = raft.service().store.index(query);
        BLOCKING_QUERIES.require(index <= known, || {
            format!(
                "{node} holds the query of {client} for {query:?} after index {known}, but has index {index}"
            )
        })?;
        BLOCKING_QUERIES.require(now < held.until, || {
            format!("{node} holds the query of {client} for longer than its wait time")
        })
    })
}

impl Queries {
    /// Judges the reply to a blocking query, an increment or a lookup of one service.
    fn check_end(&mut self, id: RequestId, reply: &Reply, now: Time) -> Result<(), Violation> {
        let Some(&(dc, call, sent)) = self.open.get(&id) else { return Ok(()) };
        let client = id.client;

        match (call, reply) {
            // Measure how long a blocking query took to show a change. `known` is the index that the client had.
            (Call::Watch(_, known, wait), Reply::Entry(index, _) | Reply::Service(index, _)) => {
                self.answers += 1;
                let has_changed = *index > known;
                if has_changed
                    && known > 0
                    && let Some(changed_at) = self.applied.get(&(dc, *index))
                {
                    self.delays.push((now - *changed_at).0);
                }

                // It may return only after a change, or when its wait is over. A clock may be 1 % fast.
                let is_over = now - sent + Span(wait.0.div_ceil(100)) >= wait;
                BLOCKING_QUERIES.require(has_changed || is_over, || {
                    let waited = (now - sent).short();
                    format!(
                        "the query of {client} returned after {waited} of {wait}, without a change"
                    )
                })
            }

            // Two increments that write the same number have lost an update.
            (Call::Write(key, Write::Put(value) | Write::Cas(value, _)), Reply::Done)
                if self.has_counters =>
            {
                let Some(earlier) = self.written.insert((dc, key, value), client) else {
                    return Ok(());
                };
                self.lost += 1;
                let why = format!("{earlier} and {client} both incremented key {key} to {value}");
                Err(NO_LOST_UPDATE.violation(why))
            }

            // A lookup returns only instances of the service that it names.
            (Call::LookupIn(service), Reply::Instances(instances)) => {
                for instance in instances {
                    self.instances += 1;
                    let belongs = instance.index() as u32 % self.services == service;
                    SEPARATE_SERVICES.require(belongs, || {
                        format!(
                            "{client} looked up service {service}, but got {instance} of another service"
                        )
                    })?;
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

impl Invariant<Agent> for Queries {
    const PROPERTIES: &'static [&'static str] =
        &[BLOCKING_QUERIES.name, NO_LOST_UPDATE.name, SEPARATE_SERVICES.name];

    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        if let Cause::Boot = step.cause {
            self.services = nodes.config().tuning.services;
            self.has_counters = matches!(nodes.config().load.edits, Edits::Cas | Edits::Put);
        }
        let Some(agent) = nodes.process(step.machine) else { return Ok(()) };
        let Some(raft) = agent.raft() else { return Ok(()) };
        for index in (0..=raft.service().store.newest()).rev() {
            if self.applied.contains_key(&(agent.dc, index)) {
                break;
            }
            self.applied.insert((agent.dc, index), step.at);
        }
        // A server looks at the deadlines when it reconciles.
        let looks = matches!(step.cause, Cause::Timer(super::Timer::Reconcile));
        let now = if looks { nodes.clock(step.machine, step.at) } else { Time::ZERO };
        check_held(agent, step.node, now)
    }

    fn check_client(&mut self, step: &ClientStep<'_, Agent>) -> Result<(), Violation> {
        let mut result = Ok(());
        for effect in step.effects {
            match effect {
                ClientEffect::Invoke { id, op: Op::Call(dc, _, call) } => {
                    self.open.insert(*id, (*dc, *call, step.at));
                }
                ClientEffect::Return { id, ending } => {
                    if let Ending::Ok(reply) = ending {
                        result = result.and(self.check_end(*id, reply, step.at));
                    }
                    self.open.remove(id);
                }
                _ => {}
            }
        }
        result
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let rows = [
            (BLOCKING_QUERIES, self.answers, "responses to blocking queries"),
            (NO_LOST_UPDATE, self.written.len() as u64, "increments of counters"),
            (SEPARATE_SERVICES, self.instances, "instances returned by lookups"),
        ];
        evidence_of(property, &rows)
    }

    fn add_measures(&self, _: &Nodes<Agent>, _: Time, outcome: &mut Outcome) {
        if self.has_counters {
            outcome.count("lost-updates", self.lost);
        }
        if self.answers > 0 {
            outcome.count("watch-wakeups", self.delays.len() as u64);
            outcome.distribution("watch-delay", &self.delays);
        }
    }
}
