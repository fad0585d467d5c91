//! Combines the checks of the clients of Redis, Redlock and the lock service.

use super::progress::Turns;
use super::workers::WorkerCheck;
use super::{LockCheck, Shown};
use crate::locks::key::{Command, Reply};
use crate::locks::service::{Kind, Lock, Op};
use crate::locks::worker::Load;
use crate::properties::{LOCK_AGAIN, MUTUAL_EXCLUSION, RENEW_AND_RELEASE, VALID_GRANT};
use crate::session::application::CARE;
use checkers::kit::Ledger;
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::{
    ClientPolicy, ClientSettings, Evidence, FaultStep, Highlight, NodeId, Settings, Span, Time,
    VecSet,
};

pub(crate) struct Clients<K: Kind> {
    lock: LockCheck<Lock<K>>,
    workers: Vec<WorkerCheck>,
    ledger: Ledger,
    expiry: Span,
    max_attempts: u32,
    is_careless: bool,
    /// The workers whose clocks have drifted. Their times say nothing about true time.
    drifting: VecSet<NodeId>,
    /// Whether the pause of a server can have started a failover that lost the lock.
    paused_primary: bool,
    /// When a holder had held the lock for a whole expiry.
    renewed: Shown<NodeId>,
}

impl<K: Kind> Default for Clients<K> {
    fn default() -> Self {
        let lock = LockCheck::<Lock<K>>::new(
            |load| Some(Turns { expiry: load.expiry, work: load.work.to, is_fair: false }),
            |reply| if let Reply::Paid(paid) = reply { Some(paid) } else { None },
        )
        .with_waits(|op| matches!(op, Op::Lock(Command::Take(..))));
        let workers = Default::default();
        let ledger = Default::default();
        let expiry = Default::default();
        let renewed = Default::default();
        let is_careless = false;
        let drifting = Default::default();
        Clients {
            lock,
            workers,
            ledger,
            expiry,
            max_attempts: 0,
            paused_primary: false,
            renewed,
            is_careless,
            drifting,
        }
    }
}

impl<K: Kind> ClientCheck<Lock<K>> for Clients<K> {
    fn configure(&mut self, policy: &ClientPolicy) {
        self.lock.configure(policy);
        self.is_careless = policy.application.is_careless();
    }
    fn start(&mut self, clients: &ClientSettings<Load>, settings: &Settings) {
        self.lock.start(clients, settings);
        let progress = &mut self.lock.progress;
        let network = &settings.network;
        if K::INDEPENDENT {
            // Redlock does not repeat a release. On such a network, old keys can block the instances in turn.
            progress.is_possible &= network.loss.0 + network.corrupt.0 + network.duplicate.0 == 0;
        } else if !K::AGREE {
            // A new primary compares the end of the lock with its own wall clock.
            progress.time += settings.clocks.skew * 2;
        }
        let servers = if K::INDEPENDENT { settings.nodes as usize } else { 1 };
        self.expiry = clients.load.expiry;
        self.workers = vec![WorkerCheck::new(self.expiry, servers); settings.clients as usize];
        self.max_attempts = clients.operations;
    }
    fn observe(&mut self, act: &ClientAct<'_, Lock<K>>) {
        self.lock.observe(act);
        let ClientAct { at, client, number: step, .. } = *act;
        let Some(worker) = self.workers.get_mut(client.index()) else { return };

        let since = worker.holds_since;
        let is_stalled = self.lock.holders.is_stalled(client);
        if let Err((property, mistake)) = worker.observe(act, is_stalled)
            && !self.is_careless
            && !self.drifting.contains(&client)
        {
            self.ledger.advance(at, step);
            self.ledger.fail(property, format!("{client} {mistake}"));
        }

        if self.max_attempts > 0 {
            self.lock.progress.wants(client, (1..self.max_attempts).contains(&worker.attempts));
        }

        if worker.holds_since.is_none()
            && !is_stalled
            && !self.is_careless
            && let Some(end) = since.map(|since| since + self.expiry).filter(|end| *end < at)
        {
            self.renewed.push(end, client);
        }
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.lock.fault(step);
        for &client in
            step.hit.iter().filter(|node| node.is_client() && step.phase == FaultPhase::Starts)
        {
            if step.kind == FaultKind::ClockDrift {
                self.drifting.insert(client);
            } else if step.kind.is_crash() {
                self.workers[client.index()].crash();
            }
        }
        let pauses_server =
            step.kind == FaultKind::Pause && step.hit.iter().any(|hit| !hit.is_client());
        self.paused_primary |= pauses_server && !K::AGREE && !K::INDEPENDENT;
    }
    fn found(&self) -> Vec<TimedViolation> {
        [self.lock.found(), self.ledger.found()].concat()
    }
    fn concerns(&self, property: &str) -> bool {
        !(self.is_careless && CARE.contains(&property))
    }
    fn counts(&self) -> Vec<(&'static str, u64)> {
        self.lock.counts()
    }
    fn add_measures(&self, end: Time, outcome: &mut sim_core::outcome::Outcome) {
        self.lock.add_measures(end, outcome);
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        self.lock.samples()
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        let is_own = [VALID_GRANT.name, RENEW_AND_RELEASE.name].contains(&property);
        self.lock.evidence(if is_own { MUTUAL_EXCLUSION.name } else { property })
    }
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        self.paused_primary || self.lock.excuses(property, kind)
    }
    fn highlights(&self) -> Vec<Highlight> {
        let expiry = self.expiry;
        let renewed = self.renewed.show(|client| {
            let text = format!(
                "{client} keeps the lock beyond its expiry of {expiry} only because it renews it"
            );
            ("turns that depend on renewals", text)
        });
        [self.lock.highlights(), renewed].concat()
    }
    /// These locks have no queue, so a worker may never get one. But it must keep asking.
    fn unfinished(&self, healed: Time) -> Vec<(&'static str, String)> {
        let mut all = self.lock.unfinished(healed);
        let waiting =
            self.lock.progress.waiting(&|client| self.lock.holders.outages().is_stopped(client));
        if let Some(client) =
            waiting.iter().find(|client| self.workers[client.index()].last_attempt < healed)
        {
            all.push((LOCK_AGAIN.name, format!("{client} did not ask for the lock")));
        }
        all
    }
    fn extra_time(&self) -> Span {
        self.lock.extra_time()
    }
}
