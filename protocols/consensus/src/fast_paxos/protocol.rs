//! Fast Paxos's entry in the catalogue of protocols.

use super::FastPaxos;
use super::bugs::Bug;
use super::config::Config;
use super::message::{Message, Vote};
use super::round::Round;
use crate::single_decree::Key;
use crate::single_decree::promises;
use crate::single_decree::rules::{Decides, Rules, Saying};
use common::plants;
use common::promise::Promise;
use common::protocol::Protocol;
use sim_core::fault::{Role, Target};
use sim_core::{Settings, Span};
use std::ops::RangeInclusive;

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

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("commits", &["agreement", "validity", "integrity", "learner-consistency"]),
        ("commits", &["ballot-uniqueness", "promise-integrity", "proposal-rule"]),
    ];

    fn about() -> &'static str {
        "Paxos that sends proposals directly to the acceptors and saves one message delay (Lamport, 2006)"
    }

    fn promises(_: &Config) -> Vec<Promise> {
        promises::promises(true)
    }

    plants!(Bug);

    fn implied_by(property: &str) -> &'static [&'static str] {
        promises::implied_by(property)
    }

    fn roles() -> Vec<(&'static str, Target)> {
        vec![
            ("proposer", Target::A(Role::Candidate)),
            ("proposers", Target::Every(Role::Candidate)),
        ]
    }

    /// Decisions are independent.
    fn decides_in_order() -> bool {
        false
    }

    fn sizes() -> RangeInclusive<u32> {
        1..=101
    }

    fn settle(config: &Config, settings: &Settings) -> Span {
        config.pace().settle(settings)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.pace().shortest_timer()
    }

    fn complaint(config: &Config) -> Option<String> {
        config.pace().complaint()
    }
}
