//! `calls-answered` and `lock-progress`: what each application and each data center owes after all faults have healed.

use super::{Act, Clients, Duty, Open, Places, Record};
use crate::consul::api::{Call, Reply};
use crate::consul::catalog::Catalog;
use crate::consul::config::{Config, SessionChecks};
use crate::consul::layout::Dc;
use crate::properties::{CALLS_ANSWERED, LOCK_PROGRESS};
use checkers::model::ClientsOf;
use sim_core::{NodeId, Span};

/// The time for a session and its lock-delay to end. Options that need more than half of it are not judged.
const HANDOVER: Span = Span::secs(300);
/// A worker that loses this many sessions without a fault has checks or a time to live that its network cannot meet.
const HOPELESS: u32 = 5;

#[derive(Default)]
pub(crate) struct Progress {
    /// These count only calls that started after all faults had healed.
    pub answers: u64,
    pub uses: u64,
    lost_sessions: u32,
    has_failed: bool,
    /// Whether its session has the lock according to a reply, and whether it may have it without one.
    holds: bool,
    may_hold: bool,
    /// Whether a session from before a restart may have the lock. The application no longer knows it.
    has_orphan: bool,
    is_denied_key: bool,
    is_denied_session: bool,
}

impl Progress {
    /// Counts the call that ends in this step, and follows whether the worker's session has the lock.
    pub(crate) fn observe(&mut self, act: &Act<'_>) {
        let Some((open @ Open { call, at, .. }, reply)) = act.ended else { return };
        let is_after_faults = at >= act.settings.persists_from;
        let is_denied = reply == Some(&Reply::Denied);
        self.has_failed = reply.is_none();
        self.answers += u64::from(is_after_faults && reply.is_some());

        // The rest concerns only the calls of the lock recipe.
        if !open.is_for_lock() {
            return;
        }
        match call {
            Call::Acquire(_) | Call::Release(_) => self.is_denied_key = is_denied,
            _ => self.is_denied_session = is_denied,
        }

        // Follow whether the session has the lock. An attempt without a reply may have got it.
        match (call, reply) {
            (Call::Acquire(_), None) => self.may_hold = true,
            (_, Some(Reply::Acquired(_))) => self.holds = true,
            (_, Some(Reply::NoSession)) | (Call::Destroy(_), Some(Reply::Done)) => {
                self.holds = false;
                self.may_hold = false;
            }
            (Call::Release(_), Some(Reply::Done)) => self.holds = false,
            _ => {}
        }

        // Count lost sessions and uses of the lock after the faults. Skip a session that was refused because its node
        // counts as dead: this is temporary.
        if !is_after_faults {
            return;
        }
        let is_temporary =
            matches!(call, Call::Create(terms) if terms.checks == SessionChecks::Node);
        match reply {
            Some(Reply::NoSession) if !is_temporary => self.lost_sessions += 1,
            Some(Reply::Acquired(_) | Reply::Done) if self.holds => self.uses += 1,
            _ => {}
        }
    }

    pub(crate) fn restart(&mut self, acquires: bool) {
        self.has_orphan |= self.holds || self.may_hold || acquires;
        (self.holds, self.may_hold) = (false, false);
    }

    fn is_denied(&self) -> bool {
        self.is_denied_key || self.is_denied_session
    }
}

pub(crate) fn extra_time(settings: &ClientsOf<Catalog>) -> Span {
    let handover = if settings.load.locks { HANDOVER } else { Span::ZERO };
    settings.interval.unwrap_or(settings.think.to)
        + settings.patience
        + settings.timeout * 10
        + handover
}

/// Whether a lock can pass to the next worker in time, if its session needs `wait` to end.
fn fits_handover(config: &Config, wait: Span) -> bool {
    (wait + config.lock_delay + config.renew * HOPELESS.into()) * 2 <= HANDOVER
}

/// Whether this worker may keep the lock from all others.
/// By design, a session keeps the lock until its owner, a check or its time to live ends it.
fn may_block(record: &Record, config: &Config, runs: bool, is_host_up: bool) -> bool {
    let progress = &record.progress;
    let expires = config.session_ttl.is_some_and(|ttl| fits_handover(config, ttl * 2));
    let fails_check = match config.session_checks {
        SessionChecks::None => false,
        SessionChecks::Node => !is_host_up,
        SessionChecks::Service => fits_handover(config, config.check_interval * 2),
    };
    let is_stuck = if runs { progress.is_denied() } else { !expires && !fails_check };

    let acquires = record.open.values().any(|open| matches!(open.call, Call::Acquire(_)));
    let may_hold = progress.holds || progress.may_hold || acquires;
    is_stuck && may_hold || progress.has_orphan && !expires
}

/// Returns the promises that the clients still wait for, each with the reason.
pub(crate) fn unfinished(clients: &Clients) -> Vec<(&'static str, String)> {
    let Some(config) = &clients.config else { return Vec::new() };
    let places = Places::new(config, clients.nodes);
    let mut all = Vec::new();

    // `calls-answered`: a running client that makes calls must get an answer.
    for (client, record) in clients.all() {
        let tries_again = record.progress.has_failed && record.duties.has(Duty::LookUp);
        let makes_calls = tries_again || !record.open.is_empty();
        if is_running(clients, places, client) && makes_calls && record.progress.answers == 0 {
            all.push((CALLS_ANSWERED.name, format!("no new call of {client} succeeded")));
            break;
        }
    }

    // `lock-progress`: if the timeouts allow a handover, a worker must use the lock of each data center.
    if fits_handover(config, Span::ZERO) {
        for dc in (0..config.datacenters).map(Dc) {
            if let Some(client) = find_starved_worker(clients, config, dc) {
                let why = format!("{client} wanted the lock of {dc:?}, but no worker used it");
                all.push((LOCK_PROGRESS.name, why));
            }
        }
    }
    all
}

/// Returns the first worker that wants the lock of this data center, unless a worker has used it or may block it.
fn find_starved_worker(clients: &Clients, config: &Config, dc: Dc) -> Option<NodeId> {
    let places = Places::new(config, clients.nodes);
    let mut starved = None;
    for (client, record) in clients.all().filter(|(client, _)| places.dc(*client) == dc) {
        let progress = &record.progress;
        let runs = is_running(clients, places, client);
        let is_agent_up = clients.outages.since(places.host(client)).is_none();
        if progress.uses > 0 || may_block(record, config, runs, is_agent_up) {
            return None;
        }

        let can_get_lock = runs && !progress.is_denied() && progress.lost_sessions < HOPELESS;
        let asks = record.open.values().any(Open::is_for_lock) || record.duties.has(Duty::Call);
        if can_get_lock && asks {
            starved.get_or_insert(client);
        }
    }
    starved
}

/// Whether a client and its agent are both up.
fn is_running(clients: &Clients, places: Places, client: NodeId) -> bool {
    clients.outages.since(client).is_none() && clients.outages.since(places.host(client)).is_none()
}
