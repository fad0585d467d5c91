//! `sessions-kept`: a client renews its session, gives it up when it may have ended, and closes it.
//!
//! A new session repairs most mistakes of a client, and an expiry replaces a release. Without this check, both would
//! hide a mechanism that does not work.

use super::faults::Faults;
use super::report::Report;
use crate::properties::SESSIONS_KEPT;
use crate::session::application::stops_in_time;
use checkers::model::ClientAct;
use common::front::FIRST_RENEWAL;
use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::policy::{Deadline, SessionRules};
use sim_core::{
    Answer, ClientCause, ClientEffect, ClientPolicy, Ending, Fact, FaultStep, NodeId, RequestId,
    Service, Span, Time, VecMap,
};

/// What a request means for the session of its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Open,
    Renew(u64),
    Close(u64),
    /// The client reports that it no longer uses its session.
    GiveUp,
    /// A request to a system outside the cluster.
    Outside,
    Other,
}

/// What the end of a request means for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    Opened(u64),
    /// The session has ended, or its token is too old.
    Outdated,
    Accepted,
    Unknown,
}

/// A service whose clients have sessions or leases.
pub(crate) trait SessionOps: Service {
    fn purpose(op: &Self::Op) -> Purpose;
    fn status(reply: &Self::Reply) -> Status;
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions {
    pub expiry: Span,
    pub healed: Time,
    /// Whether a client may close its session because it has had its last turn.
    pub may_finish: bool,
    pub habits: Habits,
    pub faults: Faults,
    pub clients: VecMap<NodeId, Connection>,
    calls: VecMap<RequestId, (Purpose, Time)>,
    /// The first time at which the session of a paused client could end.
    overslept: Option<Time>,
    pub report: Report,
}

/// What the options say about the library and the application.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Habits {
    rules: SessionRules,
    /// Whether a client may close its session because it has waited too long for the lock.
    is_impatient: bool,
    trusts_servers: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Connection {
    /// The session that the client uses, and when it sent the last renewal that was acknowledged.
    pub session: Option<(u64, Time)>,
    unclosed: Option<u64>,
    /// Its open renewal that bypasses the log.
    direct: Option<RequestId>,
    /// Whether its clock has drifted. Its times then say nothing about true time.
    drifts: bool,
    /// Its open requests to the cluster.
    pub calls: u32,
    /// When the last of them ended, or its last pause did.
    idle_since: Time,
    /// When the last renewal was acknowledged, or its last pause ended.
    informed: Time,
    /// Whether the request that ended in this step was the last of a turn, or showed the end of the session.
    ends_turn: bool,
    is_outdated: bool,
    /// The sessions that it has lost or failed to open: all, and those after the faults had healed.
    pub losses: u32,
    pub late_losses: u32,
}

impl Sessions {
    pub(crate) fn configure(&mut self, policy: &ClientPolicy) {
        let is_impatient = policy.application.acquire_timeout.is_some();
        self.habits =
            Habits { rules: policy.sessions, is_impatient, trusts_servers: !stops_in_time(policy) };
    }

    /// How long a client may use its session after a renewal: at least, and at most.
    fn lasts(&self) -> (Span, Span) {
        let SessionRules { deadline, deadline_check, .. } = self.habits.rules;
        let thirds = if deadline == Deadline::TwoThirds { 2 } else { 3 };
        let span = self.expiry - Span(self.expiry.0 / 3) * (3 - thirds);
        (Span(span.0 / 10 * 9), span + deadline_check)
    }

    /// Follows how a client opens, renews, uses and gives up its session.
    pub(crate) fn observe<S: SessionOps>(&mut self, act: &ClientAct<'_, S>) {
        self.report.advance(act.at, act.number);
        self.wake(act.client);

        // A renewal that bypasses the log is no operation, so only its answer shows that it has ended.
        if let (ClientCause::Answer(Answer::Done(reply)), Some((_, id))) = (act.cause, act.answered)
        {
            let connection = self.clients.entry(act.client).or_default();
            if connection.direct == Some(id) {
                connection.direct = None;
                self.end(id, S::status(reply));
            }
        }

        for effect in act.effects {
            match effect {
                // Such a renewal starts when it is first sent.
                ClientEffect::Ask { request, .. }
                    if request.id.number >= FIRST_RENEWAL
                        && !self.calls.contains_key(&request.id) =>
                {
                    self.call(request.id, S::purpose(&request.op))
                }
                ClientEffect::Invoke { id, op } => self.call(*id, S::purpose(op)),
                ClientEffect::Return { id, ending: Ending::Ok(reply) } => {
                    self.end(*id, S::status(reply))
                }
                ClientEffect::Return { id, .. } => self.end(*id, Status::Unknown),

                ClientEffect::Claim(Fact::Enters { .. }) => self.enter(act.client),
                ClientEffect::Ask { request, .. } if S::purpose(&request.op) == Purpose::GiveUp => {
                    self.give_up(act.client)
                }
                _ => {}
            }
        }
    }

    fn wake(&mut self, client: NodeId) {
        let (_, lasts) = self.lasts();
        let poll = self.habits.rules.renewal_check;
        let own = self.clients.entry(client).or_default();
        let now = self.report.now();
        let expiry = self.expiry;
        (own.ends_turn, own.is_outdated) = (false, false);

        let Some((session, renewed)) = own.session.filter(|_| !own.drifts) else { return };
        let why = if now > own.informed.max(renewed + lasts) {
            let age = (now - renewed).short();
            format!(
                "{client} still used session {session} {age} after it had renewed it for {expiry}"
            )
        } else if own.calls == 0 && (now - own.idle_since) * 2 > expiry + poll * 2 {
            let idle = (now - own.idle_since).short();
            format!(
                "{client} did not try to renew session {session} for {idle}, with an expiry of {expiry}"
            )
        } else {
            return;
        };
        self.report.judge(SESSIONS_KEPT, Some(why));
    }

    /// After a pause, a client handles old answers before its timers. It must look at the time itself.
    fn enter(&mut self, client: NodeId) {
        let own = &self.clients[&client];
        let (_, lasts) = self.lasts();
        if own.session.is_none_or(|(_, renewed)| !own.drifts && self.report.now() > renewed + lasts)
        {
            let why = format!("{client} took the lock although the time of its session was over");
            self.report.judge(SESSIONS_KEPT, Some(why));
        }
    }

    fn call(&mut self, id: RequestId, purpose: Purpose) {
        let client = id.client;
        let own = self.clients.entry(id.client).or_default();
        // A renewal that bypasses the log has no end of its own. Another one replaces it.
        if matches!(purpose, Purpose::Renew(_) | Purpose::Open) {
            let new = (id.number >= FIRST_RENEWAL).then_some(id);
            let old = std::mem::replace(&mut own.direct, new);
            own.calls -= u32::from(old.is_some_and(|old| self.calls.remove(&old).is_some()));
        }

        self.calls.insert(id, (purpose, self.report.now()));
        own.calls += u32::from(purpose != Purpose::Outside);
        match (purpose, own.unclosed) {
            (Purpose::Open, Some(old)) => {
                let why = format!("{client} opened a new session without closing session {old}");
                self.report.judge(SESSIONS_KEPT, Some(why));
            }
            (Purpose::Close(session), Some(old)) if session == old => {
                own.unclosed = None;
                self.give_up(client);
            }
            _ => {}
        }
    }

    fn end(&mut self, id: RequestId, status: Status) {
        let Some((purpose, sent)) = self.calls.remove(&id) else { return };
        let (lasts, _) = self.lasts();
        let own = self.clients.entry(id.client).or_default();
        let now = self.report.now();
        (own.ends_turn, own.is_outdated) =
            (purpose == Purpose::Outside, status == Status::Outdated);
        if purpose != Purpose::Outside {
            (own.calls, own.idle_since) = (own.calls - 1, now);
        }

        let session = match (purpose, status, own.session) {
            (_, Status::Opened(session), _) => *own.unclosed.insert(session),
            (Purpose::Renew(session), Status::Accepted, Some((used, _))) if session == used => {
                session
            }
            _ => return own.losses += u32::from(purpose == Purpose::Open),
        };

        let from_answer = self.habits.rules.deadline != Deadline::FromRequest;
        let start = if from_answer { now } else { sent };
        // After a pause, a client may look at its old deadline before it reads the answer.
        own.is_outdated |= from_answer && own.session.is_some_and(|(_, old)| now - old >= lasts);
        (own.session, own.informed) = (Some((session, start)), now);
        self.report.judge(SESSIONS_KEPT, None);
    }

    fn give_up(&mut self, client: NodeId) {
        let (lasts, _) = self.lasts();
        let own = self.clients.entry(client).or_default();
        let now = self.report.now();
        let expiry = self.expiry;
        let Some((session, renewed)) = own.session.take().filter(|_| !own.ends_turn) else {
            return;
        };

        own.losses += 1;
        if own.is_outdated || now - renewed >= lasts {
            own.late_losses += u32::from(now >= self.healed);
            self.report.highlight("lost sessions", client, session, |client, session| {
                format!("{client} gives up session {session}, which it could not renew in time")
            });
        } else if self.habits.is_impatient || own.drifts {
            own.late_losses += u32::from(now >= self.healed);
        } else if !self.may_finish {
            let age = (now - renewed).short();
            let why = format!(
                "{client} gave up session {session} only {age} after it had renewed it for {expiry}"
            );
            self.report.judge(SESSIONS_KEPT, Some(why));
        }
    }

    pub(crate) fn fault(&mut self, step: &FaultStep<'_>) {
        self.overslept = self.overslept(step.at);
        for (client, own) in &mut self.clients {
            if self.faults.is_paused(*client) {
                (own.informed, own.idle_since) = (step.at, step.at);
            }
        }

        self.faults.observe(step);
        for &client in
            step.hit.iter().filter(|node| node.is_client() && step.phase == FaultPhase::Starts)
        {
            if step.kind == FaultKind::ClockDrift {
                self.clients.entry(client).or_default().drifts = true;
            } else if step.kind.is_crash() {
                let own = self.clients.entry(client).or_default();
                (own.session, own.unclosed, own.losses) = (None, None, own.losses + 1);
            }
        }
    }

    fn overslept(&self, by: Time) -> Option<Time> {
        let paused = self.clients.iter().filter(|(client, _)| self.faults.is_paused(**client));
        let lasts = Span(self.expiry.0 / 50 * 49).min(self.lasts().1);
        let ends = paused.filter_map(|(_, own)| Some(own.session?.1 + lasts));
        ends.chain(self.overslept).min().filter(|end| *end <= by)
    }

    /// A pause excuses a violation in this report only if it kept a client from giving up its session before.
    pub(crate) fn excuses(&self, report: &Report, property: &str, kind: FaultKind) -> bool {
        match report.violation(property) {
            Some(found) if kind == FaultKind::Pause && !self.habits.trusts_servers => {
                self.overslept(found.at).is_some()
            }
            _ => true,
        }
    }
}
