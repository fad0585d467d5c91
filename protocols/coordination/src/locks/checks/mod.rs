//! The checks of locks. [`LockCheck`] serves every lock of this crate whose holders are clients.

pub(super) mod answers;
pub(super) mod clients;
mod occupancy;
pub(crate) mod progress;
mod waits;
pub(super) mod workers;

use crate::properties::{FENCED, LIVE_AGAIN, LOCK_AGAIN, MUTUAL_EXCLUSION, is_one_of};
use crate::resources::LOCK;
use crate::resources::payments::{Paid, PaymentOps};
use crate::session::application::stops_in_time;
use checkers::model::{ClientAct, ClientCheck, ClientsOf, TimedViolation};
use checkers::safety::locks::Holders;
use occupancy::Occupancy;
use progress::{Progress, Turns};
use sim_core::fault::FaultKind;
use sim_core::outcome::Outcome;
use sim_core::{
    Client, ClientCause, ClientEffect, ClientPolicy, Evidence, Fact, FaultStep, Highlight,
    RequestId, Service, Settings, Span, Time, VecMap,
};
use std::collections::BTreeMap;
use waits::Waits;

/// The maximum number of events of one kind that a check keeps for the timeline of a run.
pub(crate) const MAX_SHOWN: usize = 1_000;

/// The events of one kind that a check keeps for the timeline of a run.
pub(crate) type Shown<T> = checkers::kit::Highlights<T, MAX_SHOWN>;

/// Fails with these words unless the condition holds.
pub(crate) fn require(holds: bool, otherwise: &'static str) -> Result<(), &'static str> {
    if holds { Ok(()) } else { Err(otherwise) }
}

type LoadOf<S> = <<S as Service>::Client as Client>::Load;

/// `mutual-exclusion`, `fenced` and `lock-again`. The last client is the database, and all others are workers.
pub(crate) struct LockCheck<S: Service> {
    pub holders: Holders,
    pub progress: Progress,
    turns: fn(&LoadOf<S>) -> Option<Turns>,
    paid: fn(&S::Reply) -> Option<&Paid>,
    has_lock: bool,
    /// Recognises the request with which a worker asks for the lock.
    asks: fn(&S::Op) -> bool,
    /// Only for workers with a timeout or with backoff.
    waits: Option<Waits>,
    backoff: Span,
    occupancy: Occupancy,
    /// The step in which each open operation was called.
    open: VecMap<RequestId, u64>,
    /// The answers of the database. A repeated answer is no new write.
    answers: BTreeMap<RequestId, Paid>,
}

impl<S: Service> LockCheck<S> {
    /// `turns` describes a load that uses a lock. `paid` recognises the answers of the database.
    pub(crate) fn new(
        turns: fn(&LoadOf<S>) -> Option<Turns>,
        paid: fn(&S::Reply) -> Option<&Paid>,
    ) -> Self {
        LockCheck {
            holders: Holders::default(),
            progress: Progress::default(),
            turns,
            paid,
            has_lock: true,
            asks: |_| false,
            waits: None,
            backoff: Span::ZERO,
            occupancy: Occupancy::default(),
            open: VecMap::new(),
            answers: BTreeMap::new(),
        }
    }

    /// Also measures the waits that start with such a request.
    pub(crate) fn with_waits(self, asks: fn(&S::Op) -> bool) -> Self {
        LockCheck { asks, ..self }
    }
}

impl<S: PaymentOps> ClientCheck<S> for LockCheck<S> {
    fn configure(&mut self, policy: &ClientPolicy) {
        self.holders.trusts_servers = !stops_in_time(policy);
        let timeout = policy.application.acquire_timeout;
        let backoff = policy.backoff.backoff;
        self.waits = (timeout.is_some() || backoff.is_some()).then(|| Waits::new(timeout));
        self.backoff = backoff.map_or(Span::ZERO, |range| range.to);
    }
    fn start(&mut self, clients: &ClientsOf<S>, settings: &Settings) {
        let turns = (self.turns)(&clients.load);
        self.has_lock = turns.is_some();
        if let Some(mut turns) = turns {
            let timeout = self.waits.as_ref().and_then(|waits| waits.timeout);
            // A worker that leaves the queue loses its place.
            turns.is_fair &= timeout.is_none();
            self.progress = Progress::new(turns, clients, settings);
            self.progress.time += self.backoff * 4;
            self.progress.is_possible &=
                timeout.is_none_or(|timeout| timeout > self.progress.shortest_wait);
        }
    }
    /// Follows who asks for the lock, who holds it, and which payments the database accepts.
    fn observe(&mut self, act: &ClientAct<'_, S>) {
        self.holders.lock = LOCK;
        self.holders.advance(act.at, act.number);

        // Find the step in which the client called the operation that is answered here. It may grant the lock.
        let asked = act.answered.and_then(|(_, id)| self.open.get(&id).copied());

        for effect in act.effects {
            match effect {
                ClientEffect::Invoke { id, op } => {
                    self.open.insert(*id, act.number);
                    if let Some(waits) = &mut self.waits
                        && (self.asks)(op)
                    {
                        waits.ask(act.client, act.at);
                    }
                }
                ClientEffect::Return { id, .. } => _ = self.open.remove(id),

                // A worker says that it takes or leaves the lock.
                ClientEffect::Claim(Fact::Enters { token, .. }) => {
                    self.holders.enter(act.client, *token, asked);
                    self.progress.enter(act.client, act.at);
                    if let Some(waits) = &mut self.waits {
                        waits.enter(act.client, act.at);
                    }
                }
                ClientEffect::Claim(Fact::Leaves { .. }) => self.holders.leave(act.client),

                // Record the database's decision on a payment. Skip a repeated answer, which is no new write.
                ClientEffect::Reply { id, reply } => {
                    let ClientCause::Request(request) = act.cause else { continue };
                    let Some(pay) = S::payment(&request.op) else { continue };
                    let Some(paid) = (self.paid)(reply) else { continue };
                    let earlier = self.answers.insert(*id, paid.clone());
                    if earlier.as_ref() == Some(paid) {
                        continue;
                    }

                    let accepted = matches!(paid, Paid::Made(_));
                    self.holders.write(id.client, pay.token, accepted);
                    if accepted {
                        self.progress.finish(id.client);
                    }
                }
                _ => {}
            }
        }

        self.occupancy.set(self.holders.count(), act.at);
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.holders.fault(step);
        self.occupancy.set(self.holders.count(), step.at);
        for &client in step
            .hit
            .iter()
            .filter(|client| client.is_client() && self.holders.outages().is_down(**client))
        {
            self.waits.iter_mut().for_each(|waits| waits.crash(client));
        }
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.holders.found()
    }
    fn concerns(&self, property: &str) -> bool {
        self.has_lock || !is_one_of(property, &[MUTUAL_EXCLUSION, FENCED, LOCK_AGAIN])
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        // Answers that never give a client the lock are no service.
        if property == LIVE_AGAIN.name && self.has_lock {
            return self.holders.evidence(MUTUAL_EXCLUSION.name);
        }
        let turns = (property == LOCK_AGAIN.name).then(|| self.progress.evidence());
        turns.or_else(|| self.holders.evidence(property))
    }
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        self.holders.excuses(property, kind)
    }
    fn highlights(&self) -> Vec<Highlight> {
        self.holders.highlights()
    }
    fn unfinished(&self, _: Time) -> Vec<(&'static str, String)> {
        let missing = self.progress.missing(&|client| self.holders.outages().is_stopped(client));
        Vec::from_iter(missing.map(|why| (LOCK_AGAIN.name, why)))
    }
    fn extra_time(&self) -> Span {
        self.progress.time
    }
    fn counts(&self) -> Vec<(&'static str, u64)> {
        let limited = self.waits.as_ref().filter(|waits| waits.timeout.is_some());
        Vec::from_iter(limited.map(|waits| ("abandoned-waits", waits.abandoned)))
    }
    fn add_measures(&self, end: Time, outcome: &mut Outcome) {
        let Some(times) = self.occupancy.until(end) else { return };
        outcome.counts.insert("overlap-time".to_owned(), times.doubled.0);
        outcome.counts.insert("longest-vacancy".to_owned(), times.longest_vacancy.0);
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        Vec::from_iter(self.waits.as_ref().map(|waits| ("acquire-time", waits.lengths.clone())))
    }
}
