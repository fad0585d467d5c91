//! How clients retry, keep their sessions and use locks, whatever their workload is.

mod application;
mod retries;
mod sessions;

pub use application::{Application, OnLost};
pub use retries::{Backoff, Reconnect};
pub use sessions::{Deadline, Renewals, SessionRules, Watches};

use crate::Span;

/// The behaviour of all clients of a run. The scenario's `[clients]` sets a part of it, and the protocol the rest,
/// because a product's client library follows the configuration of its servers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClientPolicy {
    /// The pause after a failed attempt, as the scenario sets it.
    pub backoff: Backoff,
    /// The pauses of the product's client library. They apply without `backoff`.
    pub reconnect: Option<Reconnect>,
    /// Clients do not repeat a write unless a node has refused it, and the network does not duplicate one.
    pub sends_writes_once: bool,
    /// The servers store any key, so clients may go beyond `clients.keys`.
    pub has_any_key: bool,

    /// How servers and clients keep sessions or leases.
    pub sessions: SessionRules,
    /// Clients ask that a server without a leader ends their watches.
    pub requires_leader: bool,

    /// What a worker does with its lock.
    pub application: Application,
    /// Each worker creates a key of its own and waits for the one before it. Otherwise all race for one key.
    pub queues_for_lock: bool,
    /// Holders stop in time only if their renewals get prompt answers, whatever the sessions are.
    pub needs_timely_answers: bool,
    /// The longest delay of a network that does not hinder renewals. None if no promise depends on it.
    pub max_renewal_delay: Option<Span>,
}
