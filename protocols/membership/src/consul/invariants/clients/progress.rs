//! `calls-answered` and `lock-progress`: what each application and each data center owes after all faults have healed.

use super::{Act, Clients, Duty, Open, Places, Record};
use crate::consul::api::{Call, Reply};
use crate::consul::catalog::Catalog;
use crate::consul::config::SessionChecks;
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
    pub fn see(&mut self, act: &Act<'_>) {
        let Some((open @ Open { call, at, .. }, reply)) = act.ended else { return };
        let counts = at >= act.settings.persists_from;
        let is_denied = reply == Some(&Reply::Denied);
        self.has_failed = reply.is_none();
        self.answers += u64::from(counts && reply.is_some());
        match call {
            _ if !open.is_for_lock() => return,
            Call::Acquire(_) | Call::Release(_) => self.is_denied_key = is_denied,
            _ => self.is_denied_session = is_denied,
        }
        match (call, reply) {
            (Call::Acquire(_), None) => self.may_hold = true,
            (_, Some(Reply::Acquired(_))) => self.holds = true,
            (_, Some(Reply::NoSession)) | (Call::Destroy(_), Some(Reply::Done)) => {
                (self.holds, self.may_hold) = (false, false)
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

pub fn unfinished(clients: &Clients) -> Vec<(&'static str, String)> {
    let Some(config) = &clients.config else { return Vec::new() };
    let places = Places::new(config, clients.nodes);
    let is_up = |one| clients.outages.since(one).is_none();
    let runs = |client| is_up(client) && is_up(places.host(client));
    let waits = |(client, one): &(NodeId, &Record)| {
        let tries_again = one.progress.has_failed && one.duties.has(Duty::LookUp);
        runs(*client) && one.progress.answers == 0 && (tries_again || !one.open.is_empty())
    };
    let mut all = Vec::new();
    if let Some((client, _)) = clients.all().find(waits) {
        all.push((CALLS_ANSWERED.name, format!("no new call of {client} succeeded")));
    }

    let fits =
        |wait: Span| (wait + config.lock_delay + config.renew * HOPELESS.into()) * 2 <= HANDOVER;
    let expires = config.session_ttl.is_some_and(|ttl| fits(ttl * 2));
    // By design, a session keeps the lock until its owner, a check or its time to live ends it.
    let blocks = |(client, one): (NodeId, &Record)| {
        let acquires = one.open.values().any(|open| matches!(open.call, Call::Acquire(_)));
        let fails_check = match config.session_checks {
            SessionChecks::None => false,
            SessionChecks::Node => !is_up(places.host(client)),
            SessionChecks::Service => fits(config.check_interval * 2),
        };
        let is_stuck =
            if runs(client) { one.progress.is_denied() } else { !expires && !fails_check };
        is_stuck && (one.progress.holds || one.progress.may_hold || acquires)
            || one.progress.has_orphan && !expires
    };
    let wants = |(client, one): &(NodeId, &Record)| {
        let calls = one.open.values().any(Open::is_for_lock);
        let can =
            runs(*client) && !one.progress.is_denied() && one.progress.lost_sessions < HOPELESS;
        can && (calls || one.duties.has(Duty::Call))
    };
    for dc in (0..config.datacenters).map(Dc).filter(|_| fits(Span::ZERO)) {
        let workers = || clients.all().filter(|(client, _)| places.dc(*client) == dc);
        if !workers().any(|worker| worker.1.progress.uses > 0 || blocks(worker))
            && let Some((client, _)) = workers().find(wants)
        {
            all.push((
                LOCK_PROGRESS.name,
                format!("{client} wanted the lock of {dc:?}, but no worker used it"),
            ));
        }
    }
    all
}
