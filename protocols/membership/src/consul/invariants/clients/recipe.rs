//! `lock-recipe`: a worker uses the lock only after a grant, and renews, writes and releases in time.
//!
//! The end of a session frees the lock in any case, and would hide a missing renewal or release.

use super::{Act, Duties, Duty, Open};
use crate::consul::api::{Call, Direct, Reply, SessionId, Terms};
use crate::properties::LOCK_RECIPE;
use sim_core::{ClientEffect, Fact, RequestId, Span, Violation};

#[derive(Default)]
pub(crate) struct Recipe {
    /// The call that must follow. None: it must create a session.
    next: Option<Call>,
    /// The only call whose reply counts.
    newest: Option<RequestId>,
    /// The session that holds the lock, with the lock index from the reply.
    held: Option<(SessionId, u64)>,
    pub grants: u64,
}

impl Recipe {
    pub(crate) fn start(&self, act: &Act<'_>, duties: &mut Duties) {
        if act.settings.load.locks {
            duties.expect_turn(Duty::Call, act);
        }
    }

    pub(crate) fn restart(&mut self) {
        *self = Recipe { grants: self.grants, ..Recipe::default() };
    }

    /// Judges a step of a worker: when it enters and leaves the lock, and which calls it makes.
    pub(crate) fn check(&mut self, act: &Act<'_>, duties: &mut Duties) -> Result<(), Violation> {
        let client = act.step.client;
        let lock = u64::from(act.dc.0) + 1;

        let before = self.held;
        if let Some((open, reply)) = act.ended.filter(|(open, _)| Some(open.id) == self.newest) {
            self.on_reply(act, open, reply, duties);
        }

        // The worker must start to use the lock exactly when it gets a valid grant.
        let granted = self.held.filter(|_| before.is_none()).map(|(_, token)| (lock, token));
        let entered = act.step.effects.iter().find_map(|effect| match *effect {
            ClientEffect::Claim(Fact::Enters { lock, token }) => Some((lock, token)),
            _ => None,
        });
        LOCK_RECIPE.require(entered == granted, || match granted {
            Some((_, token)) => {
                format!("{client} got lock {lock} with token {token}, but did not start to use it")
            }
            None => format!("{client} used the lock without a grant that was still valid"),
        })?;

        self.check_leaving(act, lock, duties)?;
        act.calls()
            .filter(Open::is_for_lock)
            .try_for_each(|open| self.check_call(act, open, duties))
    }

    /// A call must be the next one of the recipe, in the worker's own data center.
    fn check_call(
        &mut self,
        act: &Act<'_>,
        open: Open,
        duties: &mut Duties,
    ) -> Result<(), Violation> {
        let client = act.step.client;
        self.newest = Some(open.id);
        duties.check_done(Duty::Call, act)?;

        let due = self.next.unwrap_or(Call::Create(Terms {
            owner: client,
            node: act.agent,
            checks: act.config.session_checks,
            ttl: act.config.session_ttl,
            lock_delay: act.config.lock_delay,
        }));
        LOCK_RECIPE.require((open.dc, open.call) == (act.dc, due), || match (open.call, due) {
            (Call::Create(_), Call::Create(_)) => {
                format!("{client} created a session that differs from its options")
            }
            (call, _) => format!(
                "{client} called {call:?} in {:?} instead of {due:?} in {:?}",
                open.dc, act.dc
            ),
        })
    }

    /// Derives from a reply which call must follow, and when.
    fn on_reply(&mut self, act: &Act<'_>, open: Open, reply: Option<&Reply>, duties: &mut Duties) {
        let now = act.step.at;
        let valid_until = open.at + act.config.holder_timeout;
        let at_once = Span::ZERO;
        let later = act.config.renew;

        // If the worker's clock drifts, only the worker knows whether a grant has arrived in time.
        let enters = |effect: &_| matches!(effect, &ClientEffect::Claim(Fact::Enters { .. }));
        let is_in_time = if duties.has_own_time {
            act.step.effects.iter().any(enters)
        } else {
            now < valid_until
        };

        let (next, pause) = match (open.call, reply) {
            // A turn starts with a session. When the session has ended, a holder must stop, and others need a new one.
            (Call::Create(_), Some(Reply::Session(id))) => (Some(Call::Acquire(*id)), at_once),
            (_, Some(Reply::NoSession)) if self.held.is_some() => {
                return duties.expect(Duty::Stop, now);
            }
            (_, Some(Reply::NoSession)) => (None, later),

            // A grant starts the work. With or without it, the worker then renews its session.
            (Call::Acquire(id), Some(Reply::Acquired(token))) if is_in_time => {
                self.held = Some((id, *token));
                self.grants += 1;
                duties.expect_within(Duty::Finish, now, act.settings.load.work);
                duties.expect(Duty::Stop, valid_until);
                (Some(Call::Renew(id)), later)
            }
            (Call::Acquire(id), _) => (Some(Call::Renew(id)), later),

            // A renewal lets a holder go on. A waiting worker tries again.
            (Call::Renew(_), Some(Reply::Done)) if self.held.is_some() => {
                duties.expect(Duty::Stop, valid_until.max(now));
                (self.next, later)
            }
            (Call::Renew(id), Some(Reply::Done)) => (Some(Call::Acquire(id)), at_once),

            // The turn ends with the release and the end of the session.
            (Call::Release(id), Some(_)) => (Some(Call::Destroy(id)), at_once),
            (Call::Destroy(_), Some(Reply::Done)) => {
                self.next = None;
                return duties.expect_turn(Duty::Call, act);
            }

            // In all other cases, the worker repeats its call.
            _ => (self.next, later),
        };

        self.next = next;
        duties.expect(Duty::Call, now + pause);
    }

    fn check_leaving(
        &mut self,
        act: &Act<'_>,
        lock: u64,
        duties: &mut Duties,
    ) -> Result<(), Violation> {
        let client = act.step.client;
        let now = act.step.at;
        let write = act.sent().find(|(_, direct)| matches!(direct, Direct::Write(..)));
        let Some((session, token)) =
            self.held.take_if(|(_, token)| act.claims(Fact::Leaves { lock, token: *token }))
        else {
            return LOCK_RECIPE.require(write.is_none(), || {
                format!("{client} wrote, but not at the end of its turn at the lock")
            });
        };

        let is_done = duties.take(Duty::Finish, now);
        let must_stop = duties.take(Duty::Stop, now);
        self.next = Some(Call::Release(session));
        duties.expect(Duty::Call, now);

        let due = act.database.map(|database| (database, Direct::Write(act.dc, token)));
        LOCK_RECIPE.require(is_done && write == due || must_stop && write.is_none(), || {
            format!(
                "{client} left the lock without finishing its work and writing with token {token}"
            )
        })
    }
}
