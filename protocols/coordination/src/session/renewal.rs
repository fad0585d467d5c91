//! Renewals that bypass the log, and the deadlines of a client library that polls.
//!
//! A client sends such a renewal to its server. If this fails, it renews through the log, and is then connected to the
//! server that has answered. ZooKeeper's client confirms its session at a new server in the same way.

use super::watch::send_direct;
use super::{RESEND, Session, SessionEvent, reliable};
use common::front::FIRST_RENEWAL;
use sim_core::policy::{Deadline, Renewals};
use sim_core::service::CONNECTION;
use sim_core::{Answer, ClientContext, NodeId, RequestId, Service, Span, Time};

impl<S: Service, L: Clone> Session<S, L> {
    /// Sends an operation whose reply can renew the session.
    pub(crate) fn call_renewing(&mut self, op: S::Op, ctx: &mut ClientContext<S>) {
        self.asked = ctx.now();
        match self.caller.server() {
            Some(server) if self.rules.renewals != Renewals::Log && S::session(&op).is_some() => {
                self.renewals += 1;
                self.renewal = Some((server, op));
                self.send_renewal(ctx);
            }
            _ => self.call(op, ctx),
        }
    }

    fn send_renewal(&self, ctx: &mut ClientContext<S>) {
        let Some((server, op)) = self.renewal.clone() else { return };
        send_direct(server, FIRST_RENEWAL + self.renewals, op, ctx);
        ctx.set_timer(RESEND, self.settings.timeout);
    }

    fn end_renewal(
        &mut self,
        reply: Option<S::Reply>,
        ctx: &mut ClientContext<S>,
    ) -> SessionEvent<'static, S> {
        let Some((_, op)) = self.renewal.take() else { return SessionEvent::Nothing };
        ctx.cancel_timer(RESEND);
        if reply.is_none() && S::session(&op) == self.id {
            self.asked = ctx.now();
            self.call(op, ctx);
            return SessionEvent::Nothing;
        }
        let id = RequestId { client: ctx.id(), number: FIRST_RENEWAL + self.renewals };
        SessionEvent::Ended(id, op, reply)
    }

    /// Handles an answer if it ends the open renewal.
    pub(super) fn on_renewal_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<S::Reply>,
        ctx: &mut ClientContext<S>,
    ) -> SessionEvent<'static, S> {
        let is_asked = self.renewal.as_ref().is_some_and(|(server, _)| *server == from);
        let is_own = id.number == FIRST_RENEWAL + self.renewals;
        match answer {
            Answer::Done(reply) if is_asked && is_own => self.end_renewal(Some(reply.clone()), ctx),
            Answer::Refused(_) if is_asked && id.number == CONNECTION => {
                self.end_renewal(None, ctx)
            }
            _ if is_asked && is_own => self.end_renewal(None, ctx),
            _ => SessionEvent::Nothing,
        }
    }

    /// The server has not answered. TCP repeats a ping. A member of etcd would find the new leader for its client.
    pub(super) fn on_renewal_silence(
        &mut self,
        ctx: &mut ClientContext<S>,
    ) -> SessionEvent<'static, S> {
        let is_needed = self.renewal.as_ref().is_some_and(|(_, op)| S::session(op) == self.id);
        if self.rules.renewals == Renewals::Connected && is_needed && ctx.now() < self.lapses {
            self.send_renewal(ctx);
            return SessionEvent::Nothing;
        }
        self.end_renewal(None, ctx)
    }

    /// The session was renewed. Its next renewal is due a third of its expiry after `start`.
    pub(crate) fn renewed(&mut self, expiry: Span, start: Time, ctx: &mut ClientContext<S>) {
        let lapses = match self.rules.deadline {
            Deadline::FromRequest => self.asked + reliable(expiry),
            Deadline::FromAnswer => ctx.now() + expiry,
            Deadline::TwoThirds => ctx.now() + Span(expiry.0 / 3 * 2),
        };
        let renewal = self.polled(start + Span(expiry.0 / 3), self.rules.renewal_check);
        self.extend(self.polled(lapses, self.rules.deadline_check), renewal, ctx);
    }

    /// When a loop with this period notices that a time has come.
    fn polled(&self, due: Time, period: Span) -> Time {
        let phase = self.phase.0;
        Time((due.0 + phase).next_multiple_of(period.0.max(1)) - phase)
    }
}
