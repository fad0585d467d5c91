//! What clients, agents and servers ask each other, and the replies.

use super::config::{Config, SessionChecks};
use super::layout::Dc;
use super::rules::{Access, Resource, Rules, Token};
use serde::Serialize;
use sim_core::{NodeId, RequestId, Span, Time};
use std::collections::BTreeMap;
use std::fmt;

/// The instances on one node, each with whether its check passes.
pub type Registry = BTreeMap<NodeId, bool>;

/// The number of a session in its data center.
pub type SessionId = u64;

/// An operation.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Op {
    /// A client calls the servers of a data center.
    Call(Dc, Token, Call),
    /// The leader of a data center updates its catalog.
    Update(Dc, Update),
    /// A request that involves no server. It is not part of the history.
    Direct(Direct),
}

/// What a client asks the servers for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Call {
    /// The healthy instances.
    Lookup,
    /// A new session.
    Create(Terms),
    /// Starts the session's time to live again.
    Renew(SessionId),
    /// Ends the session.
    Destroy(SessionId),
    /// Takes the lock for the session.
    Acquire(SessionId),
    /// Frees the lock, if the session holds it. No lock-delay follows.
    Release(SessionId),
    /// Sets a rule for the token of this client.
    SetRule(NodeId, Resource, Access),
}

impl Call {
    /// The access that the call needs. None: it needs the management token.
    pub fn needs(&self) -> Option<(Resource, Access)> {
        match self {
            Call::Lookup => Some((Resource::Service, Access::Read)),
            Call::Create(_) | Call::Renew(_) | Call::Destroy(_) => {
                Some((Resource::Session, Access::Write))
            }
            Call::Acquire(_) | Call::Release(_) => Some((Resource::Key, Access::Write)),
            Call::SetRule(..) => None,
        }
    }
}

/// When a session ends, and what follows.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub struct Terms {
    /// The client that creates it.
    pub owner: NodeId,
    /// The node of this client.
    pub node: NodeId,
    /// The checks that must pass.
    pub checks: SessionChecks,
    /// Its time to live.
    pub ttl: Option<Span>,
    /// How long its lock stays blocked after its end.
    pub lock_delay: Span,
}

/// What a leader writes without a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Update {
    /// SWIM lists this node as dead.
    NodeFailed(NodeId),
    /// SWIM lists this node as alive again.
    NodeAlive(NodeId),
    /// This agent has these instances.
    Instances(NodeId, Registry),
    /// The session's time ran out after this number of renewals.
    Expire(SessionId, u64),
    /// The lock-delay of this session is over.
    EndDelay(SessionId),
    /// The primary data center has these rules.
    CopyRules(Rules),
}

/// A request of a client to its agent or to another client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Direct {
    /// Asks the agent for its options.
    Hello,
    /// Registers the instance with its agent. It is repeated, and is the heartbeat of a passive check.
    Register,
    /// Answers the check that the agent started at this time.
    Pass(Time),
    /// Asks an instance for its service.
    Serve,
    /// Asks the database for what an instance needs to serve.
    Query(Asker),
    /// Writes to the database under the lock of this data center, with this lock index.
    Write(Dc, u64),
}

/// Why an instance queries its database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Asker {
    /// For the synthetic check that started at this time.
    Check(Time),
    /// For this request of another application.
    Application(RequestId),
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Reply {
    /// It is done.
    Done,
    /// The healthy instances.
    Instances(Vec<NodeId>),
    /// The new session.
    Session(SessionId),
    /// The session holds the lock, with this lock index.
    Acquired(u64),
    /// Another session holds the lock, or its lock-delay lasts.
    Busy,
    /// The session has ended, or a failed check prevents its creation.
    NoSession,
    /// The access rules forbid the call.
    Denied,
    /// All servers of the other data center count as dead.
    NoPath,
    /// The agent's options.
    Options(Box<Config>),
    /// The agent checks the instance at this time.
    Check(Time),
    /// The database's answer.
    Row(Asker),
    /// An instance has served a request.
    Served,
}

/// The id of direct requests that need no number. Calls are numbered from 1.
pub fn unnumbered(client: NodeId) -> RequestId {
    RequestId { client, number: 0 }
}

impl fmt::Debug for Op {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Op::Call(dc, _, call) => write!(f, "{call:?} in {dc:?}"),
            Op::Update(dc, update) => write!(f, "{update:?} in {dc:?}"),
            Op::Direct(direct) => write!(f, "{direct:?}"),
        }
    }
}

impl fmt::Debug for Terms {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "session of {} on {}", self.owner, self.node)
    }
}
