//! A leader writes the verdicts of SWIM, expired sessions and the ends of lock-delays to the catalog, each at its time.

use super::{Places, SOON, leads, live_servers, proposals, proposes, sent, timer};
use crate::checking::evidence_of;
use crate::consul::Agent;
use crate::consul::agent::message::{Message, Timer};
use crate::consul::api::{SessionId, Update};
use crate::consul::catalog::{Catalog, Lock};
use crate::consul::layout::Dc;
use crate::properties::TIMELY_UPDATES;
use crate::swim::message::Status;
use consensus::raft::message::Timer::Heartbeat;
use sim_core::{Cause, Evidence, Invariant, Machine, Nodes, Step, Time, VecMap, Violation};
use std::collections::BTreeSet;

/// Checks `timely-updates`.
#[derive(Default)]
pub struct Leaders {
    /// By leader: the timeouts that run, each with its start on the leader's clock.
    timeouts: VecMap<Machine, Vec<(Update, Time)>>,
    /// By server, unless a new leader restarts lock-delays: when it applied the start of each delay, and the last term
    /// in which the delay was its own as the leader.
    delays: VecMap<Machine, VecMap<SessionId, (Time, Option<u64>)>>,
    rounds: u64,
}

fn check_proposals(step: &Step<'_, Agent>, due: &[Update]) -> Result<(), Violation> {
    let why = if let Some(missing) = due.iter().find(|update| !proposes(step, update)) {
        format!("the leader {} did not propose {missing:?} when it was due", step.node)
    } else if let Some(extra) = proposals(step).find(|update| !due.contains(update)) {
        format!("the leader {} proposed {extra:?}, which was not due", step.node)
    } else {
        return Ok(());
    };
    Err(TIMELY_UPDATES.violation(why))
}

/// The sessions whose lock-delay runs, each once.
fn delayed(catalog: &Catalog) -> impl Iterator<Item = SessionId> {
    let mut all = BTreeSet::<SessionId>::new();
    all.extend(catalog.store.delays.values().map(|(id, _)| *id));
    if let Lock::Delayed(id, _) = catalog.lock {
        all.insert(id);
    }
    all.into_iter()
}

fn due_verdicts(agent: &Agent, catalog: &Catalog) -> Vec<Update> {
    let list = agent.lan.list();
    let returned = catalog
        .failed
        .iter()
        .filter(|node| list.get(node).is_some_and(|belief| belief.status == Status::Alive));
    let dead = list
        .iter()
        .filter(|(node, belief)| belief.status == Status::Dead && !catalog.failed.contains(node));
    returned
        .copied()
        .map(Update::NodeAlive)
        .chain(dead.map(|(node, _)| Update::NodeFailed(*node)))
        .collect()
}

fn check_fetch(
    agent: &Agent,
    catalog: &Catalog,
    places: Places,
    step: &Step<'_, Agent>,
) -> Result<(), Violation> {
    let servers = live_servers(agent.wan.as_ref(), places, Dc(0));
    let fetch = Message::FetchRules(catalog.rules.version);
    let asks = sent(step).any(|(to, message)| servers.contains(&to) && *message == fetch);
    TIMELY_UPDATES.require(asks || servers.is_empty() || places.dc(step.node) == Dc(0), || {
        format!("the leader {} did not ask dc1 for new access rules", step.node)
    })
}

impl Leaders {
    /// Returns the updates that a leader must propose at this heartbeat, because their timeouts are over.
    fn due_timeouts(
        &mut self,
        machine: Machine,
        agent: &Agent,
        catalog: &Catalog,
        now: Time,
    ) -> Vec<Update> {
        // List the running timeouts. A session expires after twice its time to live, and each lock-delay ends.
        let mut running = Vec::new();
        if let Some(ttl) = agent.config.session_ttl {
            for (id, session) in catalog.sessions.iter() {
                running.push((Update::Expire(*id, session.renewals), ttl + ttl));
            }
        }
        for id in delayed(catalog) {
            running.push((Update::EndDelay(id), agent.config.lock_delay));
        }

        // Find those that are over. A timeout starts at the first heartbeat that sees it, and again when it was due.
        let known = self.timeouts.entry(machine).or_default();
        let before = std::mem::take(known);
        let mut due = Vec::new();
        for (update, wait) in running {
            let mut since =
                before.iter().find(|(timed, _)| *timed == update).map_or(now, |(_, since)| *since);
            if now - since >= wait {
                due.push(update.clone());
                since = now;
            }
            known.push((update, since));
        }

        // Without `lock-delay-restarts`, a new leader also ends the delays that began before its term, by its own
        // clock. `handled_in` is the term that has already taken care of a delay.
        let Some(delays) = self.delays.get_mut(&machine) else { return due };
        let term = agent.raft().map(|raft| raft.term());
        for (id, (since, handled_in)) in delays.iter_mut() {
            if *handled_in != term && now - *since >= agent.config.lock_delay {
                *handled_in = term;
                due.push(Update::EndDelay(*id));
            }
        }
        due
    }

    fn on_delays(&mut self, nodes: &Nodes<Agent>, agent: &Agent, step: &Step<'_, Agent>) {
        if matches!(step.cause, Cause::Boot) && !nodes.config().tuning.lock_delay_restarts {
            self.delays.insert(step.machine, VecMap::new());
        }
        let (Some(known), Some(raft)) = (self.delays.get_mut(&step.machine), agent.raft()) else {
            return;
        };
        let new = (nodes.clock(step.machine, step.at), leads(agent).map(|_| raft.term()));
        *known = delayed(raft.service()).map(|id| (id, *known.get(&id).unwrap_or(&new))).collect();
    }
}

impl Invariant<Agent> for Leaders {
    const PROPERTIES: &'static [&'static str] = &[TIMELY_UPDATES.name];

    /// Judges what a server proposes at its heartbeats and when it reconciles the catalog.
    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        let Some(agent) = nodes.process(step.machine) else { return Ok(()) };
        if agent.raft().is_none() {
            return Ok(());
        }

        // Each server keeps the timer of reconciliation running, whether it leads or not.
        if matches!(step.cause, Cause::Boot | Cause::Timer(Timer::Reconcile)) {
            TIMELY_UPDATES.require(timer(step, Timer::Reconcile) == Some(SOON), || {
                format!(
                    "{} does not compare its member list with the catalog every {SOON}",
                    step.node
                )
            })?;
        }

        // Only a leader has timeouts and proposes updates.
        self.on_delays(nodes, agent, step);
        match (leads(agent), &step.cause) {
            (None, _) | (_, Cause::Boot) => _ = self.timeouts.remove(&step.machine),
            (Some(catalog), Cause::Timer(Timer::Raft(Heartbeat))) => {
                let now = nodes.clock(step.machine, step.at);
                check_proposals(step, &self.due_timeouts(step.machine, agent, catalog, now))?;
            }
            (Some(catalog), Cause::Timer(Timer::Reconcile)) => {
                self.rounds += 1;
                check_proposals(step, &due_verdicts(agent, catalog))?;
                if !nodes.waits_for_disk(step.machine) {
                    check_fetch(agent, catalog, Places::new(&agent.config, nodes.len()), step)?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        evidence_of(
            property,
            &[(
                TIMELY_UPDATES,
                self.rounds,
                "comparisons of a leader's member list with the catalog",
            )],
        )
    }
}
