//! The leader election of Kubernetes: candidates compare and set one record, and no server measures any time.
//!
//! **Source.** client-go, `tools/leaderelection`. The API server keeps the record in etcd; here candidates ask etcd.
//!
//! The leader rewrites the record in each retry period. A candidate takes over when it has seen the same record for
//! the lease duration, by its own clock. A leader that cannot renew until its deadline exits, and starts again as a new
//! candidate. Kubernetes has no fencing token; here the revision of the takeover serves as one.

use super::load::Load;
use super::service::{Context, EtcdOp, EtcdReply, EtcdService};
use super::store::{Compare, Edit, Entry, Keys, StoreOp, StoreResult};
use crate::resources::payments::{Paid, Pay};
use crate::session::{Input, Session, SessionEvent, TIMERS, Timer};
use checkers::client::Sends;
use serde::Serialize;
use sim_core::{ClientSettings, NodeId, Span, SpanRange, Time};

const KEY: &str = "leader";

/// A candidate, which pays again and again while it leads.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Elector {
    session: Session<EtcdService, Load>,
    database: NodeId,
    /// Each start of the process has a new identity.
    starts: u32,
    /// The revision of the record, and when it first saw this one.
    observed: Option<(u64, Time)>,
    /// Whether the deadline of a renewal runs.
    is_renewing: bool,
    /// Whether it has left the election at its deadline, and still works.
    is_deposed: bool,
}

impl Elector {
    pub(super) fn new(settings: &ClientSettings<Load>, database: NodeId) -> Elector {
        let session = Session::new(settings, TIMERS, settings.load.expiry);
        Elector {
            session,
            database,
            starts: 0,
            observed: None,
            is_renewing: false,
            is_deposed: false,
        }
    }

    /// Handles an input of the candidate: a timer, or the end of a request.
    pub(crate) fn on(&mut self, input: Input<'_, EtcdService>, ctx: &mut Context) {
        match self.session.on(input, ctx) {
            SessionEvent::Start => self.start(ctx),
            SessionEvent::Timer(Timer::Turn) => self.read(ctx),

            // The library calls `OnStoppedLeading` and returns. It is the application that must exit.
            SessionEvent::Timer(Timer::Lapse) if self.session.goes_on() => {
                self.is_deposed = true;
                self.session.cancel(&[Timer::Turn], ctx);
            }
            SessionEvent::Timer(Timer::Lapse) => self.exit(ctx),

            // The leader pays after each piece of work.
            SessionEvent::Timer(Timer::Work) => {
                let Some(token) = self.session.token else { return };
                let pay = Pay { token, fenced: self.session.load().fenced };
                self.session.caller.call(EtcdOp::Pay(pay), Sends::To(self.database), ctx);
            }

            // A deposed leader no longer takes part in the election. It exits when a payment fails.
            SessionEvent::Ended(_, EtcdOp::Store(_), _) if self.is_deposed => {}
            SessionEvent::Ended(_, EtcdOp::Pay(_), reply) => {
                if self.is_deposed && !matches!(reply, Some(EtcdReply::Paid(Paid::Made(_)))) {
                    return self.exit(ctx);
                }
                let work = self.session.load().work.draw(ctx.rng());
                self.session.set(Timer::Work, work, ctx);
            }

            // Examine the record that was read, or lead after a successful write. Otherwise try again later.
            SessionEvent::Ended(_, _, Some(EtcdReply::Store(reply))) => match reply.result {
                StoreResult::Found(found) => {
                    self.on_record(found.first().map(|(_, entry)| entry), ctx)
                }
                StoreResult::Txn { done: true, .. } => self.lead(reply.revision, ctx),
                _ => self.retry(ctx),
            },
            SessionEvent::Ended(..) => self.retry(ctx),
            _ => {}
        }
    }

    pub(super) fn view(&self) -> sim_core::Status {
        self.session.view("candidate")
    }

    fn identity(&self, ctx: &Context) -> String {
        format!("{}.{}", ctx.id(), self.starts)
    }

    fn start(&mut self, ctx: &mut Context) {
        (self.starts, self.observed, self.is_renewing) = (self.starts + 1, None, false);
        self.is_deposed = false;
        let pause = self.session.settings.think.draw(ctx.rng());
        self.session.set(Timer::Turn, pause.max(Span::micros(1)), ctx);
    }

    /// `tryAcquireOrRenew` starts with a read.
    fn read(&mut self, ctx: &mut Context) {
        if self.session.token.is_some() && !std::mem::replace(&mut self.is_renewing, true) {
            self.session.lapses = ctx.now() + self.session.load().renew_deadline;
            self.session.set(Timer::Lapse, self.session.load().renew_deadline, ctx);
        }
        let read = StoreOp::Range { keys: Keys::One(KEY.to_owned()), at: 0 };
        self.session.call(EtcdOp::Store(read), ctx);
    }

    fn on_record(&mut self, record: Option<&Entry>, ctx: &mut Context) {
        let revision = record.map_or(0, |record| record.changed);
        self.observed.take_if(|(known, _)| *known != revision);
        let (_, since) = *self.observed.get_or_insert((revision, ctx.now()));
        let is_others = record.is_some_and(|record| record.value != self.identity(ctx));
        if is_others && ctx.now() < since + self.session.load().lease_duration {
            return self.retry(ctx);
        }
        let key = KEY.to_owned();
        let value = self.identity(ctx);
        let when = vec![Compare::Changed(key.clone(), revision)];
        let then = vec![Edit::Put { key: key.clone(), value, lease: 0 }];
        self.session.call(EtcdOp::Store(StoreOp::Txn { when, then, get: key }), ctx);
    }

    fn lead(&mut self, revision: u64, ctx: &mut Context) {
        if self.session.token.is_none() {
            self.session.enter(revision, self.session.load().work, ctx);
        }
        self.is_renewing = false;
        self.session.lapses =
            ctx.now() + self.session.load().retry_period + self.session.load().renew_deadline;
        self.session.cancel(&[Timer::Lapse], ctx);
        self.retry(ctx);
    }

    fn retry(&mut self, ctx: &mut Context) {
        let period = self.session.load().retry_period;
        let jitter = if self.session.token.is_some() { 0 } else { period.0 / 5 * 6 };
        let pause = SpanRange { from: period, to: period + Span(jitter) }.draw(ctx.rng());
        self.session.set(Timer::Turn, pause, ctx);
    }

    fn exit(&mut self, ctx: &mut Context) {
        self.session.leave(ctx);
        self.session.caller.abandon(ctx);
        self.session.cancel(&[Timer::Work], ctx);
        self.start(ctx);
    }
}
