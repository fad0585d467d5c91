//! The safety properties of Paxos, and the meaning of its messages for them.

use super::Paxos;
use super::message::{Message, Vote};
use crate::single_decree::Key;
use common::ballot::Ballot;

pub use crate::single_decree::rules::{Decides, Number, Rules, Saying};

/// Every safety property of Paxos except linearizability, which is checked against the history of the clients.
pub type Invariants = (Rules<Ballot>,);

impl Decides for Paxos {
    type Number = Ballot;

    fn given(config: &super::Config) -> Option<(Key, crate::single_decree::rules::Given<Ballot>)> {
        let given = config.given_acceptors().ok().filter(|given| !given.is_empty())?;
        Some((super::start::KEY, given))
    }

    fn commit_quorum(config: &super::Config, acceptors: usize) -> Option<usize> {
        Some(config.quorums().commit().size(acceptors))
    }

    fn saying(message: &Message) -> Option<(Key, Saying<Ballot>)> {
        Some(match *message {
            Message::Prepare { key, ballot } => (key, Saying::Begins(ballot)),
            Message::Promise { key, ballot, vote } => (key, Saying::Promises { ballot, vote }),
            Message::Accept { key, ballot, value } => {
                (key, Saying::Proposes { ballot, value: Some(value) })
            }
            Message::Accepted { key, ballot, value } => {
                (key, Saying::Votes(Vote { ballot, value }))
            }
            Message::Nack { key, promised, .. } => (key, Saying::HasPromised(promised)),
            _ => return None,
        })
    }
}
