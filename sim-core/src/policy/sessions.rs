//! How a product keeps its sessions or leases, in its servers and in its client library.
//!
//! A log derives these rules from its options. The defaults describe the safest design: each renewal is an entry of the
//! log, and a client counts the expiry from its request.

use crate::Span;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The rules.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct SessionRules {
    /// Who answers a renewal.
    pub renewals: Renewals,
    /// How often the leader looks for sessions that have expired. Zero: at each heartbeat.
    pub expiry_check: Span,
    /// A new leader adds this time to all sessions.
    pub extension: Span,
    /// The shortest expiry that servers grant.
    pub shortest: Span,
    /// The longest one.
    pub longest: Option<Span>,
    /// They grant only multiples of this time.
    pub step: Span,
    /// When a client gives up its session.
    pub deadline: Deadline,
    /// How often it looks at this deadline. Zero: it has a timer.
    pub deadline_check: Span,
    /// How often it looks whether a renewal is due.
    pub renewal_check: Span,
    /// Whether a watch stays at its server.
    pub watches: Watches,
    /// Clients start at this time, when the cluster is up.
    pub start: Span,
}

/// Who answers the renewal of a session.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Renewals {
    /// The leader, after a majority has the renewal in its log.
    #[default]
    Log,
    /// The leader alone, from its memory.
    Leader,
    /// The server to which the client is connected. It informs the leader later.
    Connected,
}

/// When a client gives up a session that it cannot renew.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Deadline {
    /// 99 % of the expiry after the request of the last renewal.
    #[default]
    FromRequest,
    /// The whole expiry after the last answer.
    FromAnswer,
    /// Two thirds of the expiry after the last answer.
    TwoThirds,
}

/// Where a client keeps its watch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub enum Watches {
    /// It moves to the next server each second.
    #[default]
    Move,
    /// It stays until the server refuses it, or is silent for this time. None: for two thirds of the expiry.
    Stay(Option<Span>),
}

impl SessionRules {
    /// The expiry that servers grant to a client that asks for this one.
    pub fn grant(&self, asked: Span) -> Span {
        let rounded = Span(asked.0.next_multiple_of(self.step.0.max(1))).max(self.shortest);
        self.longest.map_or(rounded, |longest| rounded.min(longest))
    }

    /// Whether a client stops using its session before a server can end it, whatever the network does.
    pub fn is_safe(&self) -> bool {
        self.renewals == Renewals::Log
            && self.deadline == Deadline::FromRequest
            && self.deadline_check == Span::ZERO
    }
}
