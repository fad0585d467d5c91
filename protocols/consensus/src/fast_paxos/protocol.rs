//! Fast Paxos's entry in the catalogue of protocols.

use super::FastPaxos;
use super::message::{Message, Vote};
use super::round::Round;
use crate::single_decree::rules::{Decides, Rules, Saying};
use crate::single_decree::{Key, promises};
use harness::{Configured, Description, Protocol};

impl Decides for FastPaxos {
    type Number = Round;

    fn saying(message: &Message) -> Option<(Key, Saying<Round>)> {
        Some(match *message {
            Message::Prepare { key, ballot } => (key, Saying::Begins(Round::fast(ballot))),
            Message::Promise { key, ballot, vote } => {
                (key, Saying::Promises { ballot: Round::fast(ballot), vote })
            }
            Message::Any { key, ballot } => {
                (key, Saying::Proposes { ballot: Round::fast(ballot), value: None })
            }
            Message::Accept { key, ballot, value } => {
                let ballot = Round::classic(ballot);
                (key, Saying::Proposes { ballot, value: Some(value) })
            }
            Message::Accepted { key, vote: Vote { ballot, value } } => {
                (key, Saying::Votes(Vote { ballot, value }))
            }
            Message::Nack { key, promised, .. } => (key, Saying::HasPromised(promised)),
            _ => return None,
        })
    }
}

impl Protocol for FastPaxos {
    type Safety = (Rules<Round>,);

    fn about() -> &'static str {
        "Paxos that sends proposals directly to the acceptors and saves one message delay (Lamport, 2006)"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        promises::describe::<Self>(options.pace(), true)
            .durable("its promises and votes", |a, b| a.node.has_acceptors_of(&b.node))
            .durable("its decisions", |a, b| {
                a.node.learner.decisions() == b.node.learner.decisions()
            })
            .validate(|options| options.pace().complaint())
            .bugs(|config| &mut config.bugs)
    }
}
