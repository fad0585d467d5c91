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
pub struct Progress {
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
    pub fn see(&mut self, act: &Act<'_>) {
        let Some((open @ Open { call, at, .. }, reply)) = act.ended else { return };
        let counts = at >= act.settings.persists_from;
        let is_denied = reply == Some(&Reply::Denied);
        self.has_failed = reply.is_none();
        self.answers += u64::from(counts && reply.is_some());

        // The rest concerns only the calls of the lock recipe.
        match call {
            _ if !open.is_for_lock() => return,
            Call::Acquire(_) | Call::Release(_) => self.is_denied_key = is_denied,
            _ => self.is_denied_session = is_denied,
        }

        // An attempt without a reply may have got the lock.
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

        // A node that counts as dead gets no session, but it must return.
        let is_temporary =
            matches!(call, Call::Create(terms) if terms.checks == SessionChecks::Node);
        self.lost_sessions +=
            u32::from(counts && !is_temporary && reply == Some(&Reply::NoSession));
        self.uses += u64::from(
            counts && self.holds && matches!(reply, Some(Reply::Acquired(_) | Reply::Done)),
        );
    }

    pub fn restart(&mut self, acquires: bool) {
        self.has_orphan |= self.holds || self.may_hold || acquires;
        (self.holds, self.may_hold) = (false, false);
    }

    fn is_denied(&self) -> bool {
        self.is_denied_key || self.is_denied_session
    }
}

pub fn extra_time(settings: &ClientsOf<Catalog>) -> Span {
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

/// The promises that the clients still wait for, each with the reason.
pub fn unfinished(clients: &Clients) -> Vec<(&'static str, String)> {
    let Some(config) = &clients.config else { return Vec::new() };
    let places = Places::new(config, clients.nodes);
    let is_up = |node| clients.outages.since(node).is_none();
    let runs = |client| is_up(client) && is_up(places.host(client));
    let mut all = Vec::new();

    // `calls-answered`: a running client that makes calls must get an answer.
    let waits = |(client, record): &(NodeId, &Record)| {
        let tries_again = record.progress.has_failed && record.duties.has(Duty::LookUp);
        runs(*client) && record.progress.answers == 0 && (tries_again || !record.open.is_empty())
    };
    if let Some((client, _)) = clients.all().find(waits) {
        all.push((CALLS_ANSWERED.name, format!("no new call of {client} succeeded")));
    }

    // `lock-progress`: in each data center where a worker wants the lock and none blocks it, a worker must use it.
    let uses_or_blocks = |(client, record): (NodeId, &Record)| {
        record.progress.uses > 0
            || may_block(record, config, runs(client), is_up(places.host(client)))
    };
    let wants = |(client, record): &(NodeId, &Record)| {
        let progress = &record.progress;
        let can = runs(*client) && !progress.is_denied() && progress.lost_sessions < HOPELESS;
        can && (record.open.values().any(Open::is_for_lock) || record.duties.has(Duty::Call))
    };
    for dc in (0..config.datacenters).map(Dc).filter(|_| fits_handover(config, Span::ZERO)) {
        let workers = || clients.all().filter(|(client, _)| places.dc(*client) == dc);
        if !workers().any(uses_or_blocks)
            && let Some((client, _)) = workers().find(wants)
        {
            let why = format!("{client} wanted the lock of {dc:?}, but no worker used it");
            all.push((LOCK_PROGRESS.name, why));
        }
    }
    all
}
