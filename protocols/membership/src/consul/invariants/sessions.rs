//! The contract of sessions and locks, in true time.

use super::Newest;
use crate::checking::require;
use crate::consul::Agent;
use crate::consul::api::{Call, Op, Reply, SessionId, Terms};
use crate::consul::catalog::{Catalog, Lock};
use crate::consul::config::{SessionChecks, drift_during};
use crate::consul::layout::Dc;
use checkers::model::ClientCheck;
use checkers::safety::Locks;
use common::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    ClientEffect, ClientStep, Ending, Invariant, Nodes, RequestId, Span, Step, Time, VecMap,
    VecSet, Violation,
};

/// Checks `session-health`, `session-ttl`, `lock-delay` and `growing-sequencer`.
#[derive(Default)]
pub struct Sessions {
    newest: Newest,
    /// The open renewals, with the times of their calls.
    renewing: VecMap<RequestId, ((Dc, SessionId), Time)>,
    /// For each session: the call of its last successful renewal.
    renewed: VecMap<(Dc, SessionId), Time>,
    /// The sessions whose owners have asked to release the lock, and to destroy them.
    released: VecSet<(Dc, SessionId)>,
    destroyed: VecSet<(Dc, SessionId)>,
    /// The locks that were taken from their holder: when, and with which lock-delay.
    taken: VecMap<Dc, (Time, Span)>,
    invalidated: u64,
    waits: Vec<u64>,
}

impl Sessions {
    fn check_end(
        &mut self,
        key: (Dc, SessionId),
        terms: &Terms,
        held: bool,
        at: Time,
    ) -> Result<(), Violation> {
        let (dc, id) = key;
        // One step can apply a release and the end of the session. No lock-delay is due then.
        if !self.released.remove(&key) && held {
            self.taken.insert(dc, (at, terms.lock_delay));
        }
        let renewed = self.renewed.remove(&key);
        if self.destroyed.remove(&key) {
            return Ok(());
        }
        self.invalidated += 1;
        let (SessionChecks::None, Some(renewed)) = (terms.checks, renewed) else { return Ok(()) };
        require(terms.ttl.is_some_and(|ttl| at >= renewed + ttl), "session-ttl", || {
            let (owner, lived) = (terms.owner, (at - renewed).short());
            format!(
                "session {id} of {owner} ended {lived} after a renewal, before its time to live was over"
            )
        })
    }

    fn check_lock(
        &mut self,
        dc: Dc,
        old: &Catalog,
        new: &Catalog,
        at: Time,
    ) -> Result<(), Violation> {
        let is_acquired = matches!(new.lock, Lock::Held(_)) && new.lock != old.lock;
        let (before, after) = (old.lock_index, new.lock_index);
        require(after >= before + u64::from(is_acquired), "growing-sequencer", || {
            format!(
                "the lock of {dc:?} changed its holder, and its index went from {before} to {after}"
            )
        })?;
        if after > before
            && let Some((since, delay)) = self.taken.remove(&dc)
        {
            let waited = at - since;
            self.waits.push(waited.0);
            require(waited + drift_during(delay) >= delay, "lock-delay", || {
                let waited = waited.short();
                format!(
                    "the lock of {dc:?} was acquired {waited} after a session lost it, but the delay is {delay}"
                )
            })?;
        }
        Ok(())
    }
}

fn check_state(dc: Dc, catalog: &Catalog) -> Result<(), Violation> {
    for (id, session) in &catalog.sessions {
        require(catalog.supports(&session.terms), "session-health", || {
            format!(
                "session {id} of {} continues, although one of its checks has failed",
                session.terms.owner
            )
        })?;
    }
    let Lock::Held(id) = catalog.lock else { return Ok(()) };
    require(catalog.sessions.contains_key(&id), "session-health", || {
        format!("session {id} has ended, but still holds the lock of {dc:?}")
    })
}

impl Invariant<Agent> for Sessions {
    const PROPERTIES: &'static [&'static str] =
        &["session-health", "session-ttl", "lock-delay", "growing-sequencer"];

    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        let Some((dc, old, new)) = self.newest.advance(nodes, step) else { return Ok(()) };
        let mut result = check_state(dc, new);
        for (id, session) in old.sessions.iter().filter(|(id, _)| !new.sessions.contains_key(id)) {
            let held = old.lock == Lock::Held(*id);
            result = result.and(self.check_end((dc, *id), &session.terms, held, step.at));
        }
        result = result.and(self.check_lock(dc, &old, new, step.at));
        // The holder may have asked for a release that did not arrive in time.
        if let Lock::Delayed(_, session) = new.lock {
            self.taken.entry(dc).or_insert((step.at, session.terms.lock_delay));
        }
        result
    }

    fn check_client(&mut self, step: &ClientStep<'_, Agent>) -> Result<(), Violation> {
        for effect in step.effects {
            match effect {
                ClientEffect::Invoke { id, op: Op::Call(dc, _, call) } => match *call {
                    Call::Renew(session) => {
                        _ = self.renewing.insert(*id, ((*dc, session), step.at))
                    }
                    Call::Release(session) => _ = self.released.insert((*dc, session)),
                    Call::Destroy(session) => _ = self.destroyed.insert((*dc, session)),
                    _ => {}
                },
                ClientEffect::Return { id, ending } => {
                    let renewal = self.renewing.remove(id);
                    self.renewed.extend(renewal.filter(|_| *ending == Ending::Ok(Reply::Done)));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn add_measures(&self, _: &Nodes<Agent>, _: Time, outcome: &mut Outcome) {
        outcome.count("invalidated-sessions", self.invalidated);
        outcome.distribution("lock-delay-wait", &self.waits);
    }
}

/// Checks `mutual-exclusion` and `fenced`, from the claims of the clients.
#[derive(Default)]
pub struct Holders {
    locks: Locks,
    reported: usize,
}

impl Invariant<Agent> for Holders {
    const PROPERTIES: &'static [&'static str] = &["mutual-exclusion", "fenced"];

    fn check(&mut self, _: &Nodes<Agent>, _: &Step<'_, Agent>) -> Result<(), Violation> {
        Ok(())
    }

    fn check_client(&mut self, step: &ClientStep<'_, Agent>) -> Result<(), Violation> {
        for effect in step.effects {
            let ClientEffect::Claim(fact) = effect else { continue };
            self.locks.claim(step.client, step.at, step.number, fact);
            if let Some(found) = ClientCheck::<Catalog>::found(&self.locks).get(self.reported) {
                self.reported += 1;
                return Err(found.violation.clone());
            }
        }
        Ok(())
    }
}
