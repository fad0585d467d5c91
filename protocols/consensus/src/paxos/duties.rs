//! What a node must do, in each of its three roles, when a message or a timer arrives.

use super::config::Learning;
use super::message::{Message, Record, Timer, Vote};
use super::{Key, Paxos};
use crate::single_decree::node::Phase;
use common::conduct::{self, Due, must};
use sim_core::{Cause, NodeId};

type Turn<'a> = conduct::Turn<'a, Paxos>;

#[derive(Default)]
pub struct Duties;

impl conduct::Duties<Paxos> for Duties {
    fn check(&mut self, turn: &Turn<'_>) -> Due {
        let learner = &turn.node.node.learner;
        must(
            "sync before it answered",
            turn.forces(&|record| !matches!(record, Record::Decided(..))),
        )?;
        match *turn.cause {
            Cause::Message { from, message } => receive(from, message, turn),
            Cause::Request(request) => {
                must(
                    "answer or wait",
                    turn.replies(request.id) || learner.is_awaited(request.op.key()),
                )?;
                pursue(request.op.key(), turn)
            }
            Cause::Timer(Timer::Retry(key)) => {
                must(
                    "try again",
                    turn.broadcasts(&|it| {
                        matches!(it, Message::Prepare { .. } | Message::Accept { .. })
                    }),
                )?;
                pursue(key, turn)
            }
            Cause::Timer(Timer::CatchUp) => {
                let asks = turn
                    .peers()
                    .any(|peer| turn.sends(peer, &|it| matches!(it, Message::Lacks { .. })));
                must(
                    "look for missing decisions",
                    (asks || turn.nodes.len() == 1) && turn.awaits(Timer::CatchUp),
                )
            }
            _ => must("look for missing decisions", turn.awaits(Timer::CatchUp)),
        }
    }
}

fn receive(from: NodeId, message: &Message, turn: &Turn<'_>) -> Due {
    let node = &turn.node.node;
    let config = &turn.node.config;
    let acceptor = |key: Key| node.acceptors.get(&key).copied().unwrap_or_default();
    let running = |key: Key| node.proposals.get(&key).filter(|it| it.phase != Phase::Waiting);
    match *message {
        Message::Prepare { key, ballot } | Message::Accept { key, ballot, .. } => {
            let is_answer = |it: &Message| match (message, it) {
                (_, Message::Nack { promised, .. }) => {
                    *promised > ballot && *promised == acceptor(key).promised
                }
                (Message::Prepare { .. }, Message::Promise { vote, .. }) => {
                    *vote == acceptor(key).vote
                }
                (&Message::Accept { value, .. }, Message::Accepted { .. }) => {
                    acceptor(key).vote == Some(Vote { ballot, value })
                        && (config.learning == Learning::Distinguished
                            || turn.broadcasts(&|other| other == it)
                                && turn.sends(turn.me, &|other| other == it))
                }
                _ => false,
            };
            must(
                "accept the ballot, or name a higher one",
                acceptor(key).promised >= ballot && turn.sends(from, &is_answer),
            )?;
            must("end its lower ballot", running(key).is_none_or(|it| it.duel.ballot >= ballot))?;
            pursue(key, turn)
        }
        Message::Promise { key, ballot, .. } => {
            let open =
                running(key).filter(|it| (it.phase, it.duel.ballot) == (Phase::Preparing, ballot));
            let waits_rightly = open.is_none_or(|it| {
                it.promises.contains_key(&from) && it.promises.len() * 2 <= turn.nodes.len()
            });
            must("count the promise, and propose at a majority", waits_rightly)?;
            pursue(key, turn)
        }
        Message::Nack { key, ballot, .. } => {
            must(
                "end the ballot that was refused",
                running(key).is_none_or(|it| it.duel.ballot != ballot),
            )?;
            pursue(key, turn)
        }
        Message::Accepted { key, ballot, .. } => {
            let mut tallies = node.learner.tallies(key).iter();
            let waits_rightly = tallies.any(|it| {
                it.ballot == ballot
                    && it.voters.contains(from)
                    && it.voters.len() * 2 <= turn.nodes.len()
            });
            must(
                "count the vote, and decide at a majority",
                waits_rightly || node.learner.decided(key).is_some(),
            )?;
            let is_news =
                config.learning == Learning::Distinguished && turn.records().next().is_some();
            must(
                "announce the decision",
                !is_news || turn.broadcasts(&|it| matches!(it, Message::Learn { .. })),
            )?;
            pursue(key, turn)
        }
        Message::Learn { ref decided } => must(
            "learn the decisions",
            decided.iter().all(|(key, _)| node.learner.decided(*key).is_some()),
        ),
        Message::Lacks { beyond, ref missing } => {
            let knows = node.learner.highest() > beyond
                || missing.iter().any(|key| node.learner.decided(*key).is_some());
            must(
                "send the missing decisions",
                !knows || turn.sends(from, &|it| matches!(it, Message::Learn { .. })),
            )
        }
    }
}

fn pursue(key: Key, turn: &Turn<'_>) -> Due {
    let node = &turn.node.node;
    match node.proposals.contains_key(&key) {
        true if node.learner.decided(key).is_some() => Err("end its ballot after the decision"),
        true => must("set a timer for its ballot", turn.awaits(Timer::Retry(key))),
        false => must("run a ballot for a client that waits", !node.learner.is_awaited(key)),
    }
}
