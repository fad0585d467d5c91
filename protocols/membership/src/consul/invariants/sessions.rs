//! The contract of sessions and locks, in true time.

use super::{Newest, passes};
use crate::checking::{Timeline, evidence_of};
use crate::consul::Agent;
use crate::consul::api::{Call, Op, Reply, SessionId, Terms};
use crate::consul::catalog::{Catalog, Lock};
use crate::consul::config::SessionChecks;
use crate::consul::layout::Dc;
use crate::consul::specification::may_exist;
use crate::properties::{GROWING_SEQUENCER, LOCK_DELAY, SESSION_HEALTH, SESSION_TTL};
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    ClientEffect, ClientStep, Ending, Evidence, Highlight, Invariant, NodeId, Nodes, RequestId,
    Span, Step, Time, VecMap, VecSet, Violation,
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
    renewals: u64,
    created: u64,
    grants: u64,
    /// The owners of the sessions that ended while they held the lock.
    timeline: Timeline<NodeId>,
}

impl Sessions {
    /// Judges the end of a session. `held` is whether it had the lock.
    fn check_end(
        &mut self,
        key: (Dc, SessionId),
        terms: &Terms,
        held: bool,
        at: Time,
    ) -> Result<(), Violation> {
        let (dc, id) = key;

        // Start a lock-delay if the session has lost the lock. One step can apply a release and the end of the
        // session, and no lock-delay is due then.
        let has_released = self.released.remove(&key);
        let loses_lock = held && !has_released;
        if loses_lock {
            self.taken.insert(dc, (at, terms.lock_delay));
        }

        // Accept the end if the owner has destroyed its session, which it may do at any time.
        let renewed = self.renewed.remove(&key);
        let was_destroyed = self.destroyed.remove(&key);
        if was_destroyed {
            return Ok(());
        }
        self.invalidated += 1;
        if loses_lock {
            self.timeline.push(at, terms.owner);
        }

        // Without health checks, only the time to live can have ended the session.
        let (SessionChecks::None, Some(renewed)) = (terms.checks, renewed) else { return Ok(()) };
        SESSION_TTL.require(terms.ttl.is_some_and(|ttl| at >= renewed + ttl), || {
            let owner = terms.owner;
            let lived = (at - renewed).short();
            format!(
                "session {id} of {owner} ended {lived} after a renewal, before its time to live was over"
            )
        })
    }

    /// Judges how the lock changes from one state of the catalog to the next.
    fn check_lock(
        &mut self,
        dc: Dc,
        old: &Catalog,
        new: &Catalog,
        at: Time,
    ) -> Result<(), Violation> {
        let is_acquired = matches!(new.lock, Lock::Held(_)) && new.lock != old.lock;
        self.grants += u64::from(is_acquired);

        // Each new holder gets a higher lock index.
        let before = old.lock_index;
        let after = new.lock_index;
        GROWING_SEQUENCER.require(after >= before + u64::from(is_acquired), || {
            format!(
                "the lock of {dc:?} changed its holder, and its index went from {before} to {after}"
            )
        })?;

        // After a session has lost the lock, the next holder must wait for the lock-delay. A clock may be 1 % fast.
        if after > before
            && let Some((since, delay)) = self.taken.remove(&dc)
        {
            let waited = at - since;
            self.waits.push(waited.0);
            LOCK_DELAY.require(waited + Span(delay.0.div_ceil(100)) >= delay, || {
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
        let Terms { node, owner, .. } = session.terms;
        let is_healthy =
            may_exist(&session.terms, catalog.failed.contains(&node), passes(catalog, node, owner));
        SESSION_HEALTH.require(is_healthy, || {
            format!(
                "session {id} of {} continues, although one of its checks has failed",
                session.terms.owner
            )
        })?;
    }
    let Lock::Held(id) = catalog.lock else { return Ok(()) };
    SESSION_HEALTH.require(catalog.sessions.contains_key(&id), || {
        format!("session {id} has ended, but still holds the lock of {dc:?}")
    })
}

impl Invariant<Agent> for Sessions {
    const PROPERTIES: &'static [&'static str] =
        &[SESSION_HEALTH.name, SESSION_TTL.name, LOCK_DELAY.name, GROWING_SEQUENCER.name];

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
                    Call::Destroy(session) | Call::Close(session) => {
                        _ = self.destroyed.insert((*dc, session))
                    }
                    _ => {}
                },
                ClientEffect::Return { id, ending } => {
                    let renewal =
                        self.renewing.remove(id).filter(|_| *ending == Ending::Ok(Reply::Done));
                    self.renewals += u64::from(renewal.is_some());
                    self.renewed.extend(renewal);
                    self.created += u64::from(matches!(ending, Ending::Ok(Reply::Session(_))));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let rows = [
            (SESSION_HEALTH, self.created, "sessions"),
            (SESSION_TTL, self.renewals, "renewals of sessions"),
            (
                LOCK_DELAY,
                (self.waits.len() + self.taken.len()) as u64,
                "sessions that ended while they held the lock",
            ),
            (GROWING_SEQUENCER, self.grants, "grants of the lock"),
        ];
        evidence_of(property, &rows)
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.timeline.show(|owner| {
            let text =
                format!("the catalog ends the session of {owner} and takes the lock from it");
            ("ended sessions", text)
        })
    }

    fn add_measures(&self, _: &Nodes<Agent>, end: Time, outcome: &mut Outcome) {
        outcome.count("invalidated-sessions", self.invalidated);
        outcome.distribution("lock-delay-wait", &self.waits);
        // Without a session, no worker waits. Each wait lasts at least for the delay.
        for (_, (since, delay)) in
            self.taken.iter().filter(|(dc, _)| !self.newest.0[dc].1.sessions.is_empty())
        {
            outcome.add_open_wait("lock-delay-wait", (end - *since).max(*delay));
        }
    }
}
