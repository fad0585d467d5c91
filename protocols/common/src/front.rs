//! What a replicated log does for a service beyond the log itself: it answers watches, and ends what has a timeout,
//! such as leases.
//!
//! Every replica has a [`WatchesAndTimeouts`] in memory. The log calls it in four places:
//!
//! | when | call |
//! |---|---|
//! | a request arrives | [`WatchesAndTimeouts::try_open`] |
//! | entries were applied | [`WatchesAndTimeouts::applied`] |
//! | the replica becomes the leader | [`WatchesAndTimeouts::leads`] |
//! | regularly, while it leads | [`WatchesAndTimeouts::due`], and append the requests that it returns to the log |
//!
//! With other [`SessionRules`] than the defaults, renewals bypass the log: see [`WatchesAndTimeouts::try_renew`].

use serde::Serialize;
use sim_core::policy::{Renewals, SessionRules};
use sim_core::service::CONNECTION;
use sim_core::{Context, NodeId, Process, Request, RequestId, Service, Span, Time};

/// Renewals that bypass the log have request numbers from here on.
pub const FIRST_RENEWAL: u32 = 3 << 30;

/// A replica drops a watch that its client has not opened again for this long.
const FORGOTTEN: Span = Span::secs(5);

/// The open watches, and on a leader the running timeouts. A crash loses both: clients open their watches again, and
/// the next leader starts all timeouts again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct WatchesAndTimeouts<S: Service> {
    /// Each with the time when it was opened.
    watches: Vec<(RequestId, Time, S::Op)>,
    timeouts: Vec<Timeout<S::Op>>,
    proposed: u32,
    rules: SessionRules,
    /// When it next looks for sessions that have expired. None until the first step of a leadership.
    next_check: Option<Time>,
    /// Since when it has had watches but no leader.
    leaderless: Option<Time>,
}

/// What the leader will propose.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Timeout<Op> {
    op: Op,
    since: Time,
    after: Span,
    is_proposed: bool,
}

impl<S: Service> Default for WatchesAndTimeouts<S> {
    fn default() -> Self {
        WatchesAndTimeouts::new(SessionRules::default())
    }
}

impl<S: Service> WatchesAndTimeouts<S> {
    /// For a replica that keeps sessions by these rules.
    pub fn new(rules: SessionRules) -> Self {
        let (watches, timeouts, proposed, next_check, leaderless) = Default::default();
        WatchesAndTimeouts { watches, timeouts, proposed, rules, next_check, leaderless }
    }

    /// Opens a watch, and answers it if there is news. Returns false for any other request, which is for the log.
    pub fn try_open<P: Process<Service = S>>(
        &mut self,
        request: &Request<S>,
        service: &S,
        ctx: &mut Context<P>,
    ) -> bool {
        let Request { id, oldest, op } = request;
        if !S::is_watch(op) {
            return false;
        }
        if id.number == CONNECTION {
            // The client only asks whether this replica is alive.
            ctx.expire(*id);
            return true;
        }

        // A watch replaces its own repetition, and the watches that its client has given up.
        self.watches.retain(|(open, ..)| {
            let is_replaced = open.client == id.client && open.number < *oldest;
            open != id && !is_replaced
        });
        self.watches.push((*id, ctx.now(), op.clone()));
        self.applied(service, ctx);
        true
    }

    /// Whether the replica has had watches but no leader for `patience`.
    pub fn lacks_leader(&mut self, has_leader: bool, patience: Span, now: Time) -> bool {
        self.leaderless = (!has_leader).then(|| self.leaderless.unwrap_or(now));
        self.leaderless.is_some_and(|since| now - since >= patience)
    }

    /// Whether the request is a renewal that bypasses the log, and this replica may answer it.
    #[inline]
    pub fn answers(&self, request: &Request<S>, leads: bool) -> bool {
        request.id.number >= FIRST_RENEWAL && (leads || self.rules.renewals == Renewals::Connected)
    }

    /// Answers such a renewal. Returns its session if this is alive. Otherwise the client must ask the log.
    pub fn try_renew<P: Process<Service = S>>(
        &mut self,
        request: &Request<S>,
        service: &S,
        leads: bool,
        ctx: &mut Context<P>,
    ) -> Option<u64> {
        let session = S::session(&request.op).filter(|&session| match leads {
            true => self.renew(session, service, ctx.now()),
            false => service.timeouts().iter().any(|(op, _)| S::session(op) == Some(session)),
        });
        match session.and(service.renewal()) {
            Some(reply) => ctx.reply(request.id, reply),
            None => ctx.expire(request.id),
        }
        session
    }

    /// At the leader: starts the timeout of a session again. Returns false if it is too late for this.
    pub fn renew(&mut self, session: u64, service: &S, now: Time) -> bool {
        self.track(service, now);
        let mut all = self.timeouts.iter_mut();
        let own =
            all.find(|timeout| S::session(&timeout.op) == Some(session) && !timeout.is_proposed);
        own.map(|timeout| timeout.since = now).is_some()
    }

    /// Starts the timeouts that are new, and forgets those that have ended.
    fn track(&mut self, service: &S, now: Time) {
        let is_new_leader = self.next_check.is_none();
        let since = if is_new_leader { now + self.rules.extension } else { now };
        self.next_check.get_or_insert(now);
        let mut old = std::mem::take(&mut self.timeouts);
        for (op, after) in service.timeouts() {
            self.timeouts.push(match old.iter().position(|known| known.op == op) {
                Some(index) => Timeout { after, ..old.remove(index) },
                None => Timeout { op, since, after, is_proposed: false },
            });
        }
    }

    /// At the leader: entries were applied. If it looks for expired sessions only now and then, it must note at once
    /// when they start.
    #[inline]
    pub fn applied_at_leader(&mut self, service: &S, now: Time) {
        if self.rules.expiry_check != Span::ZERO {
            self.track(service, now);
        }
    }

    /// Answers the open watches for which there is news.
    #[inline]
    pub fn applied<P: Process<Service = S>>(&mut self, service: &S, ctx: &mut Context<P>) {
        if self.watches.is_empty() {
            return;
        }
        self.watches.retain(|(_, opened, _)| ctx.now() - *opened < FORGOTTEN);
        for (id, _, watch) in &mut self.watches {
            if let Some(reply) = service.news(watch) {
                ctx.reply(*id, reply);
            }
        }
    }

    /// This replica leads from now on. Every timeout starts again, because the last leader may have renewed it just
    /// before.
    pub fn leads(&mut self) {
        self.timeouts.clear();
        self.next_check = None;
    }

    /// The requests that the leader must append to the log now. Each waits for its time again, in case it gets lost.
    /// `epoch` is the number of the leadership, which no other leadership may have.
    pub fn due<P: Process<Service = S>>(
        &mut self,
        service: &S,
        epoch: u64,
        ctx: &mut Context<P>,
    ) -> Vec<Request<S>> {
        let now = ctx.now();
        let mut due = Vec::new();
        self.track(service, now);

        // With `expiry_check`, look at the timeouts only once in each period.
        let period = self.rules.expiry_check;
        if period != Span::ZERO
            && let Some(next_check) = self.next_check
        {
            if now < next_check {
                return due;
            }
            let missed_periods = (now - next_check).0 / period.0;
            self.next_check = Some(next_check + period * (missed_periods + 1));
        }

        // Propose the operation of each expired timeout, as if the leader were a client. Restart the timeout, so that
        // a lost proposal is repeated.
        for timeout in &mut self.timeouts {
            if now < timeout.since + timeout.after {
                continue;
            }
            timeout.since = now;
            timeout.is_proposed = true;
            self.proposed += 1;
            let id = RequestId { client: NodeId::leader_of(epoch), number: self.proposed };
            ctx.propose(id, timeout.op.clone());
            due.push(Request { id, oldest: 0, op: timeout.op.clone() });
        }
        due
    }
}
