//! How messages are printed: in one line each. `7@2.n1f` is a vote for value 7 in the fast round
//! of ballot 2.n1.

use super::message::Message;
use crate::single_decree::show_vote;
use std::fmt::{Debug, Formatter, Result};

impl Debug for Message {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{}: ", Self::KINDS[self.kind()])?;
        match self {
            Message::Propose { key, value } => write!(f, "{key}: {value}"),
            Message::Prepare { key, ballot } | Message::Any { key, ballot } => {
                write!(f, "{key}: {ballot}")
            }
            Message::Promise { key, ballot, vote } => {
                write!(f, "{key}: {ballot}, {}", show_vote(*vote))
            }
            Message::Nack { key, ballot, promised } => {
                write!(f, "{key}: {ballot}, promised {promised}")
            }
            Message::Accept { key, ballot, value } => write!(f, "{key}: {value}@{ballot}c"),
            Message::Accepted { key, vote } => write!(f, "{key}: {vote:?}"),
            Message::Learn { decided } => f.debug_map().entries(decided.iter().copied()).finish(),
            Message::Lacks { beyond, missing } => write!(f, "{missing:?} and beyond {beyond}"),
        }
    }
}
