//! Client sessions: a request changes the state once, even if it arrives several times (Ongaro, "Consensus:
//! Bridging Theory and Practice", 2014, section 6.3).
//!
//! The session table is part of the state, and only executed requests change it. If the state is replicated,
//! all servers therefore have the same table at the same index and expire the same sessions.
//!
//! A session opens with a client's first request. The thesis has a RegisterClient call instead, which returns
//! a new id. Here a client keeps one id forever, so the table must remember something about an expired
//! session: the highest request number that it executed. A request with a higher number is certainly new, and
//! opens the session again. For a request with this number or a lower one, the server cannot know whether it
//! was executed.

use serde::{Deserialize, Serialize};
use sim_core::{
    Context, Data, Fact, NodeId, Process, ReadPath, Request, RequestId, Service, VecMap,
};

/// Executes a request that was decided for a slot, but only once, even if several slots contain it. Keeps at
/// most `max` sessions. Only a leader answers the client.
pub fn execute<S: Service, P: Process<Service = S>>(
    service: &mut S,
    sessions: &mut Sessions<S::Reply>,
    request: &Request<S>,
    slot: u64,
    max: u32,
    leads: bool,
    ctx: &mut Context<P>,
) {
    let id = request.id;

    // A request of the leader itself has no session.
    if id.client.names_a_leader() {
        // The service ignores it if it is outdated, so a second execution does no harm. No client waits for the reply.
        service.apply(&request.op);
        let client = id.client.index() as u32;
        let number = id.number;
        return ctx.claim(Fact::Executes { slot, client, number });
    }

    match sessions.find(id) {
        // Execute a new request, and keep its reply for a repetition.
        Known::New => {
            let reply = service.apply(&request.op);
            let client = id.client.index() as u32;
            let number = id.number;
            ctx.claim(Fact::Executes { slot, client, number });
            if leads {
                if S::is_read(&request.op) {
                    ctx.claim(Fact::Reads { by: ReadPath::Log });
                }
                ctx.reply(id, reply.clone());
            }
            sessions.record(id, request.oldest, reply, slot, max);
        }

        // A repeated request is never executed again.
        Known::Done(reply) if leads => {
            ctx.claim(deduplicates(id));
            ctx.reply(id, reply.clone());
        }
        Known::Expired if leads => ctx.expire(id),
        Known::Done(_) | Known::Expired | Known::Forgotten => {}
    }
}

/// Answers a request that does not need a new slot. Returns false if the request is new.
pub fn answer_old<S: Service, P: Process<Service = S>>(
    sessions: &Sessions<S::Reply>,
    id: RequestId,
    ctx: &mut Context<P>,
) -> bool {
    match sessions.find(id) {
        Known::New => return false,
        Known::Done(reply) => {
            ctx.claim(deduplicates(id));
            ctx.reply(id, reply.clone());
        }
        Known::Forgotten => {}
        Known::Expired => ctx.expire(id),
    }
    true
}

fn deduplicates(id: RequestId) -> Fact {
    Fact::Deduplicates { client: id.client.index() as u32, number: id.number }
}

/// What the session table knows about a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Known<'a, R> {
    /// It has not been executed.
    New,
    /// It was executed, with this reply.
    Done(&'a R),
    /// It was executed, and the client has confirmed that it received the reply.
    Forgotten,
    /// The session has expired.
    Expired,
}

/// One client's session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Session<R> {
    /// Requests below this number are answered, and their replies are deleted.
    oldest: u32,
    /// Requests up to this number belong to an expired session.
    expired: u32,
    /// The highest request number that was executed.
    highest: u32,
    /// The index at which the session was last used.
    used: u64,
    /// Replies that the client may still request.
    replies: Vec<(u32, R)>,
}

impl<R> Session<R> {
    fn record(&mut self, number: u32, oldest: u32, reply: R, index: u64) {
        if oldest > self.oldest {
            self.oldest = oldest;
            self.replies.retain(|(number, _)| *number >= oldest);
        }
        self.used = index;
        self.highest = self.highest.max(number);
        self.replies.push((number, reply));
    }
}

/// The session table, by client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sessions<R> {
    open: VecMap<u32, Session<R>>,
    /// The highest request number that each expired session had executed.
    closed: VecMap<u32, u32>,
}

impl<R> Default for Sessions<R> {
    fn default() -> Self {
        Sessions { open: VecMap::new(), closed: VecMap::new() }
    }
}

impl<R: Data> Sessions<R> {
    /// What the table knows about this request.
    #[inline]
    pub fn find(&self, id: RequestId) -> Known<'_, R> {
        let client = id.client.index() as u32;
        let Some(session) = self.open.get(&client) else {
            let is_new = self.closed.get(&client).is_none_or(|highest| id.number > *highest);
            return if is_new { Known::New } else { Known::Expired };
        };
        if id.number <= session.expired {
            return Known::Expired;
        }
        if id.number < session.oldest {
            return Known::Forgotten;
        }
        match session.replies.iter().find(|(number, _)| *number == id.number) {
            Some((_, reply)) => Known::Done(reply),
            None => Known::New,
        }
    }

    /// Stores the reply to a new request. If there are already `max` sessions, the least recently used one
    /// expires.
    pub fn record(&mut self, id: RequestId, oldest: u32, reply: R, index: u64, max: u32) {
        let client = id.client.index() as u32;
        if let Some(session) = self.open.get_mut(&client) {
            return session.record(id.number, oldest, reply, index);
        }
        while self.open.len() >= max as usize {
            self.expire_one();
        }
        let expired = self.closed.remove(&client).unwrap_or(0);
        let highest = expired;
        let replies = Vec::new();
        let mut session = Session { oldest, expired, highest, used: index, replies };
        session.record(id.number, oldest, reply, index);
        self.open.insert(client, session);
    }

    /// Expires the least recently used session, which is the same one on every server.
    fn expire_one(&mut self) {
        let oldest = self.open.iter().min_by_key(|(_, session)| session.used);
        let Some((client, highest)) = oldest.map(|(client, s)| (*client, s.highest)) else {
            return;
        };
        self.open.remove(&client);
        self.closed.insert(client, highest);
    }

    /// Deletes what is known about expired sessions.
    pub fn forget_closed(&mut self) {
        self.closed.clear();
    }

    /// Splits the table into `count` slices. All slices together are the complete table.
    pub fn slices(&self, count: usize) -> impl Fn(usize) -> Sessions<R> + '_ {
        let part = move |len: usize, nth: usize| len * nth / count..len * (nth + 1) / count;
        move |nth| {
            let open = part(self.open.len(), nth);
            let closed = part(self.closed.len(), nth);
            let open = self.open.iter().skip(open.start).take(open.len());
            let closed = self.closed.iter().skip(closed.start).take(closed.len());
            Sessions {
                open: open.map(|(client, session)| (*client, session.clone())).collect(),
                closed: closed.map(|(client, highest)| (*client, *highest)).collect(),
            }
        }
    }

    /// Adds a slice to the table.
    pub fn merge(&mut self, slice: &Sessions<R>) {
        self.open.extend(slice.open.iter().map(|(client, session)| (*client, session.clone())));
        self.closed.extend(slice.closed.clone());
    }

    /// All stored replies.
    pub fn answers(&self) -> impl Iterator<Item = (RequestId, &R)> {
        self.open.iter().flat_map(|(client, session)| {
            let id = |number| RequestId { client: NodeId::client(*client), number };
            session.replies.iter().map(move |(number, reply)| (id(*number), reply))
        })
    }

    /// Number of open sessions and remembered expired ones.
    pub fn len(&self) -> usize {
        self.open.len() + self.closed.len()
    }

    /// Whether no session was ever opened.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::NodeId;

    fn id(client: u32, number: u32) -> RequestId {
        RequestId { client: NodeId::client(client), number }
    }

    #[test]
    fn a_request_is_new_once_and_then_has_its_answer() {
        let mut sessions = Sessions::default();
        assert_eq!(sessions.find(id(0, 1)), Known::New);
        sessions.record(id(0, 1), 1, "one", 5, 9);
        sessions.record(id(0, 3), 1, "three", 6, 9);
        assert_eq!(sessions.find(id(0, 1)), Known::Done(&"one"));
        assert_eq!(sessions.find(id(0, 2)), Known::New, "requests may arrive out of order");
        sessions.record(id(0, 4), 3, "four", 7, 9);
        assert_eq!(sessions.find(id(0, 1)), Known::Forgotten);
        assert_eq!(sessions.find(id(0, 3)), Known::Done(&"three"));
    }

    #[test]
    fn a_session_that_expired_takes_new_requests_and_never_an_old_one() {
        let mut sessions = Sessions::default();
        sessions.record(id(0, 1), 1, 1, 1, 2);
        sessions.record(id(1, 1), 1, 1, 2, 2);
        sessions.record(id(0, 2), 1, 2, 3, 2);
        sessions.record(id(2, 1), 1, 1, 4, 2);
        assert_eq!(
            sessions.find(id(1, 1)),
            Known::Expired,
            "the least recently used session expired"
        );
        assert_eq!(sessions.find(id(0, 2)), Known::Done(&2));
        assert_eq!(sessions.find(id(1, 2)), Known::New);
        sessions.record(id(1, 2), 1, 2, 5, 2);
        assert_eq!(
            sessions.find(id(1, 1)),
            Known::Expired,
            "the old request stays expired after the session opens again"
        );
        assert_eq!(sessions.find(id(1, 2)), Known::Done(&2));
    }

    #[test]
    fn all_slices_together_are_the_complete_table() {
        let mut sessions = Sessions::default();
        for client in 0..7 {
            sessions.record(id(client, 1), 1, client, u64::from(client), 5);
        }
        for count in 1..10 {
            let slice = sessions.slices(count);
            let mut whole = Sessions::default();
            (0..count).for_each(|nth| whole.merge(&slice(nth)));
            assert_eq!(whole, sessions);
        }
    }
}
