//! What programs report about themselves, like lines in a log, and what they send to each other.
//!
//! Reports go to the last client. The checks see them when they are sent, so a lost report changes no verdict.

use serde::Serialize;
use sim_core::{NodeId, Span};
use std::fmt::{Display, Formatter, Result};

/// A report or a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Note {
    /// It gives up its session, and the work that depends on it.
    LosesSession,
    /// The end of this key woke it while it waited for exclusive access.
    Wakes(String),
    /// It holds a lock as a reader, or one of this many permits.
    Shares(Option<u32>),
    /// It no longer does.
    Releases,
    /// It sends one of this many requests that are allowed in a window of this length.
    Admits(u32, Span),
    /// The rate limit refused a request.
    Throttles,
    /// It arrives at the barrier of this round.
    Arrives(u64),
    /// It starts the work of this round, which has this many members.
    Starts(u64, u32),
    /// It has finished the work of this round.
    Finishes(u64),
    /// It leaves the barrier of this round.
    Departs(u64),
    /// It has processed this item.
    Processes(String),
    /// It uses these values of a configuration.
    Uses(Vec<String>),
    /// It delivers the message with this number.
    Delivers(u64, String),
    /// A health check.
    Probe,
    /// The answer to a health check.
    Healthy,
    /// A call of a service: the caller, and the number of the call.
    Call(NodeId, u64),
    /// The answer to this call.
    Served(NodeId, u64),
    /// A call took this long, or got no answer.
    Called(Option<Span>),
}

impl Display for Note {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Note::LosesSession => f.write_str("log: gives up its session"),
            Note::Wakes(key) => write!(f, "log: woken by {key}"),
            Note::Shares(None) => f.write_str("log: holds the lock as a reader"),
            Note::Shares(Some(permits)) => write!(f, "log: holds one of {permits} permits"),
            Note::Releases => f.write_str("log: releases"),
            Note::Admits(..) => f.write_str("log: admits a request"),
            Note::Throttles => f.write_str("log: refuses a request"),
            Note::Arrives(round) => write!(f, "log: arrives in round {round}"),
            Note::Starts(round, _) => write!(f, "log: starts round {round}"),
            Note::Finishes(round) => write!(f, "log: finishes round {round}"),
            Note::Departs(round) => write!(f, "log: leaves round {round}"),
            Note::Processes(item) => write!(f, "log: processes {item}"),
            Note::Uses(values) => write!(f, "log: uses {}", values.join(" and ")),
            Note::Delivers(number, text) => write!(f, "log: delivers {number}: {text}"),
            Note::Probe => f.write_str("health check"),
            Note::Healthy => f.write_str("healthy"),
            Note::Call(caller, number) => write!(f, "call {number} of {caller}"),
            Note::Served(caller, number) => write!(f, "answer to call {number} of {caller}"),
            Note::Called(Some(took)) => write!(f, "log: a call took {}", took.short()),
            Note::Called(None) => f.write_str("log: a call failed"),
        }
    }
}
