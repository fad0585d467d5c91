//! The workers of Redis, Redlock and the lock service, judged by their requests and the answers that they received.
//!
//! `valid-grant`: a worker uses the lock only while the answers allow this. `renew-and-release`: it keeps a lock that
//! it needs, and frees one that it does not need. The expiry would hide that it does not.

use crate::locks::key::{Command, Owner, Reply};
use crate::locks::service::{Kind, Lock, Op};
use crate::properties::{RENEW_AND_RELEASE, VALID_GRANT};
use checkers::model::ClientAct;
use sim_core::Property;
use sim_core::{
    Answer, ClientCause, ClientEffect, Fact, NodeId, RequestId, Span, Time, VecMap, VecSet,
};

/// A property, and what the worker did wrong.
type Judged = Result<(), (Property, &'static str)>;

fn require(holds: bool, property: Property, otherwise: &'static str) -> Judged {
    if holds { Ok(()) } else { Err((property, otherwise)) }
}

/// An open request to take or to renew the lock.
#[derive(Clone)]
struct Asked {
    id: RequestId,
    at: Time,
    servers: VecSet<NodeId>,
    /// The servers that have refused, and those that have agreed.
    answers: VecMap<bool, VecSet<NodeId>>,
}

/// What is known of one worker.
#[derive(Clone, Default)]
pub(crate) struct WorkerCheck {
    expiry: Span,
    /// The number of servers that decide each request.
    servers: usize,
    owner: Option<Owner>,
    asked: Option<Asked>,
    /// The request of its last attempt.
    take: Option<RequestId>,
    payment: Option<RequestId>,
    granted: Time,
    valid_until: Time,
    /// Whether a server may have its key.
    has_key: bool,
    pub holds_since: Option<Time>,
    pub attempts: u32,
    pub last_attempt: Time,
}

impl WorkerCheck {
    pub(crate) fn new(expiry: Span, servers: usize) -> WorkerCheck {
        WorkerCheck { expiry, servers, ..WorkerCheck::default() }
    }

    /// The worker has forgotten its lock and its requests.
    pub(crate) fn crash(&mut self) {
        let WorkerCheck { expiry, servers, owner, attempts, last_attempt, .. } = *self;
        *self = WorkerCheck {
            expiry,
            servers,
            owner,
            attempts,
            last_attempt,
            ..WorkerCheck::default()
        };
    }

    /// Judges a step of the worker, and returns its first mistake.
    pub(crate) fn observe<K: Kind>(
        &mut self,
        act: &ClientAct<'_, Lock<K>>,
        is_stalled: bool,
    ) -> Judged {
        let now = act.at;
        let mut judged = if is_stalled { Ok(()) } else { self.waited_until(now) };

        // Count the answer of a server.
        if let Some((from, id)) = act.answered
            && let ClientCause::Answer(Answer::Done(reply)) = act.cause
        {
            let agrees = matches!(reply, Reply::Yes(_));
            self.answer(from, id, agrees, now, K::INDEPENDENT);
        }

        // Judge what the worker does in this step. `and` keeps the first mistake.
        for effect in act.effects {
            match effect {
                ClientEffect::Invoke { id, op } => judged = judged.and(self.call(*id, op, now)),
                ClientEffect::Ask { to, request } => {
                    self.note_request(*to, request.id, &request.op)
                }
                ClientEffect::Return { id, .. } => {
                    judged = judged.and(self.end(*id, act.answered.is_some(), now))
                }
                ClientEffect::Claim(Fact::Enters { .. }) => judged = judged.and(self.enter(now)),
                ClientEffect::Claim(Fact::Leaves { .. }) => {
                    self.holds_since = None;
                    self.payment = None;
                    self.asked = None;
                }
                _ => {}
            }
        }

        judged.and(self.after_step(now))
    }

    /// Notes a release of the worker's key, and the servers that the open request went to.
    fn note_request(&mut self, to: NodeId, id: RequestId, op: &Op) {
        if self.owner.is_some_and(|own| *op == Op::Lock(Command::Release(own))) {
            self.has_key = false;
        }
        if let Some(asked) = &mut self.asked
            && asked.id == id
        {
            asked.servers.insert(to);
        }
    }

    /// Judges that the worker takes the lock only once for a grant, and only while the grant is valid.
    fn enter(&mut self, now: Time) -> Judged {
        let is_valid = self.holds_since.is_none() && now < self.valid_until;
        self.holds_since = Some(now);
        require(is_valid, VALID_GRANT, "took the lock without a valid grant")
    }

    fn waited_until(&self, now: Time) -> Judged {
        if self.holds_since.is_none() {
            return Ok(());
        }
        require(now <= self.valid_until, VALID_GRANT, "kept the lock after its grant had ended")?;
        let renews = self.asked.is_some() || (now - self.granted) * 2 <= self.expiry;
        require(renews, RENEW_AND_RELEASE, "did not renew its lock after half of the expiry")
    }

    fn answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        agrees: bool,
        now: Time,
        is_one_of_many: bool,
    ) {
        self.has_key |= agrees && is_one_of_many && self.take == Some(id);
        let Some(asked) = self.asked.as_mut().filter(|asked| asked.id == id) else { return };

        let same = asked.answers.entry(agrees).or_default();
        same.insert(from);
        if agrees && same.len() * 2 > self.servers {
            // A server's clock may gain 1 %, which is 10 us in each millisecond.
            let margin = Span::micros(10) * (self.expiry.0 / Span::millis(1).0);
            (self.granted, self.valid_until) = (now, asked.at + (self.expiry - margin));
        } else if !agrees && same.len() * 2 >= self.servers {
            (self.valid_until, self.has_key) = (now, is_one_of_many);
        } else {
            return;
        }
        self.asked = None;
    }

    /// Notes an operation that the worker starts, and judges whether it may do so.
    fn call(&mut self, id: RequestId, op: &Op, now: Time) -> Judged {
        let asked = Some(Asked { id, at: now, servers: VecSet::new(), answers: VecMap::new() });
        match *op {
            Op::Pay(_) => {
                self.payment = Some(id);
                require(self.holds_since.is_some(), VALID_GRANT, "paid without the lock")
            }

            // Each attempt needs a new owner's name, or it could be mistaken for an earlier one.
            Op::Lock(Command::Take(owner, expiry)) => {
                let (named_client, ..) = owner;
                let is_new = self.owner < Some(owner) && named_client == id.client;
                self.owner = Some(owner);
                self.asked = asked;
                self.take = Some(id);
                self.has_key = true;
                self.attempts += 1;
                self.last_attempt = now;

                require(is_new, VALID_GRANT, "asked for the lock without a new name of its own")?;
                require(expiry == self.expiry, VALID_GRANT, "asked for a wrong expiry")
            }

            Op::Lock(Command::Extend(owner)) => {
                self.asked = asked;
                let holds = self.holds_since.is_some() && self.owner == Some(owner);
                require(holds, RENEW_AND_RELEASE, "renewed a lock that it did not hold")
            }

            // A release. The worker must have left the lock before, and may only remove its own key.
            Op::Lock(command) => {
                self.has_key = false;
                require(
                    self.holds_since.is_none(),
                    VALID_GRANT,
                    "kept a lock that it had released",
                )?;
                let is_own = self.owner.map(Command::Release) == Some(command);
                require(
                    is_own,
                    RENEW_AND_RELEASE,
                    "released the lock without naming itself as the owner",
                )
            }
        }
    }

    fn end(&mut self, id: RequestId, is_answer: bool, now: Time) -> Judged {
        if self.payment == Some(id) {
            self.valid_until = now;
        }
        let is_undecided = self.asked.take_if(|asked| asked.id == id).is_some();
        let is_early = is_undecided && is_answer && self.servers > 1;
        require(!is_early, VALID_GRANT, "ended a request before enough servers had answered")
    }

    fn after_step(&self, now: Time) -> Judged {
        if let Some(asked) = &self.asked {
            return require(
                asked.servers.len() >= self.servers,
                RENEW_AND_RELEASE,
                "did not ask all servers",
            );
        }

        let holds = self.holds_since.is_some();
        require(
            holds || now >= self.valid_until,
            RENEW_AND_RELEASE,
            "gave up a valid lock before it had paid",
        )?;
        require(
            holds || !self.has_key,
            RENEW_AND_RELEASE,
            "did not release a lock that it no longer used",
        )
    }
}
