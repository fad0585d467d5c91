//! What a node must do, in each of its three roles, when a message or a timer arrives.

use super::config::Learning;
use super::message::{Message, Record, Timer, Vote};
use super::{Key, Paxos};
use crate::single_decree::node::{Phase, Proposal};
use common::ballot::Ballot;
use harness::conduct::{self, Due, must};
use sim_core::{Cause, NodeId};

type Turn<'a> = conduct::Turn<'a, Paxos>;

#[derive(Default)]
pub(crate) struct Duties;

impl conduct::Duties<Paxos> for Duties {
    /// Checks one step of a node.
    fn check(&mut self, turn: &Turn<'_>) -> Due {
        // Promises and votes must be on disk first. A decision need not be, because the node can learn it again.
        let is_binding = |record: &Record| !matches!(record, Record::Decided(..));
        must("sync before it answered", turn.forces(&is_binding))?;

        let learner = &turn.node.node.learner;
        match *turn.cause {
            Cause::Message { from, message } => receive(from, message, turn),

            // A request gets its answer, or waits while the node works for the decision.
            Cause::Request(request) => {
                let key = request.op.key();
                must("answer or wait", turn.replies(request.id) || learner.is_awaited(key))?;
                pursue(key, turn)
            }

            // Messages may be lost, so a proposer repeats its phase, and a learner keeps asking for decisions.
            Cause::Timer(Timer::Retry(key)) => {
                let is_request =
                    |sent: &_| matches!(sent, Message::Prepare { .. } | Message::Accept { .. });
                must("try again", turn.broadcasts(&is_request))?;
                pursue(key, turn)
            }
            Cause::Timer(Timer::CatchUp) => {
                let is_question = |sent: &_| matches!(sent, Message::Lacks { .. });
                let asks = turn.peers().any(|peer| turn.sends(peer, &is_question));
                let has_asked_or_is_alone = asks || turn.nodes.len() == 1;
                let goes_on = turn.awaits(Timer::CatchUp);
                must("look for missing decisions", has_asked_or_is_alone && goes_on)
            }
            _ => must("look for missing decisions", turn.awaits(Timer::CatchUp)),
        }
    }
}

/// Checks the reaction to a message.
fn receive(from: NodeId, message: &Message, turn: &Turn<'_>) -> Due {
    let learner = &turn.node.node.learner;
    match *message {
        // The acceptor answers a proposer.
        Message::Prepare { key, ballot } | Message::Accept { key, ballot, .. } => {
            answer_proposer(from, message, key, ballot, turn)?;
            pursue(key, turn)
        }

        // The proposer stays in phase 1 only while it lacks a majority and is not refused.
        Message::Promise { key, ballot, .. } => {
            if let Some(own) = running(key, turn)
                && own.phase == Phase::Preparing
                && own.duel.ballot == ballot
            {
                let has_counted = own.promises.contains_key(&from);
                let lacks_majority = own.promises.len()
                    < turn.node.config.quorums().election().size(turn.nodes.len());
                must(
                    "count the promise, and propose at a majority",
                    has_counted && lacks_majority,
                )?;
            }
            pursue(key, turn)
        }
        Message::Nack { key, ballot, .. } => {
            let has_ended = running(key, turn).is_none_or(|own| own.duel.ballot != ballot);
            must("end the ballot that was refused", has_ended)?;
            pursue(key, turn)
        }

        // The learner counts votes, and exchanges decisions with other learners.
        Message::Accepted { key, ballot, .. } => {
            count_vote(from, key, ballot, turn)?;
            pursue(key, turn)
        }
        Message::Learn { ref decided } => {
            let knows_all = decided.iter().all(|(key, _)| learner.decided(*key).is_some());
            must("learn the decisions", knows_all)
        }
        Message::Lacks { beyond, ref missing } => {
            let knows_more = learner.highest() > beyond
                || missing.iter().any(|key| learner.decided(*key).is_some());
            let is_answer = |sent: &_| matches!(sent, Message::Learn { .. });
            must("send the missing decisions", !knows_more || turn.sends(from, &is_answer))
        }
    }
}

/// The node's own proposal for a decision, if it currently runs a ballot.
fn running<'a>(key: Key, turn: &Turn<'a>) -> Option<&'a Proposal<Ballot>> {
    turn.node.node.proposals.get(&key).filter(|own| own.phase != Phase::Waiting)
}

/// An acceptor answers each Prepare and Accept, and the answer agrees with its state.
fn answer_proposer(
    from: NodeId,
    request: &Message,
    key: Key,
    ballot: Ballot,
    turn: &Turn<'_>,
) -> Due {
    let acceptor = turn.node.node.acceptors.get(&key).copied().unwrap_or_default();
    let is_answer = |answer: &Message| match (request, answer) {
        (_, Message::Nack { promised, .. }) => *promised > ballot && *promised == acceptor.promised,
        (Message::Prepare { .. }, Message::Promise { vote, .. }) => *vote == acceptor.vote,
        // Without a distinguished learner, every node must get the vote.
        (&Message::Accept { value, .. }, Message::Accepted { .. }) => {
            acceptor.vote == Some(Vote { ballot, value })
                && (turn.node.config.learning == Learning::Distinguished
                    || turn.broadcasts(&|sent| sent == answer)
                        && turn.sends(turn.me, &|sent| sent == answer))
        }
        _ => false,
    };
    must(
        "accept the ballot, or name a higher one",
        acceptor.promised >= ballot && turn.sends(from, &is_answer),
    )?;

    must("end its lower ballot", running(key, turn).is_none_or(|own| own.duel.ballot >= ballot))
}

/// A learner counts each vote, and decides when a majority has voted in one ballot.
fn count_vote(voter: NodeId, key: Key, ballot: Ballot, turn: &Turn<'_>) -> Due {
    let learner = &turn.node.node.learner;
    let waits_rightly = learner.tallies(key).iter().any(|tally| {
        tally.ballot == ballot
            && tally.voters.contains(voter)
            && tally.voters.len() < turn.node.config.quorums().commit().size(turn.nodes.len())
    });
    must(
        "count the vote, and decide at a majority",
        waits_rightly || learner.decided(key).is_some(),
    )?;

    // Only the distinguished learner gets the votes, so it must inform the others. A record shows a new decision.
    let is_news =
        turn.node.config.learning == Learning::Distinguished && turn.records().next().is_some();
    must(
        "announce the decision",
        !is_news || turn.broadcasts(&|sent| matches!(sent, Message::Learn { .. })),
    )
}

/// A node works on a decision while a client waits for it, and stops when it knows the decision.
fn pursue(key: Key, turn: &Turn<'_>) -> Due {
    let node = &turn.node.node;
    match node.proposals.contains_key(&key) {
        true if node.learner.decided(key).is_some() => Err("end its ballot after the decision"),
        true => must("set a timer for its ballot", turn.awaits(Timer::Retry(key))),
        false => must("run a ballot for a client that waits", !node.learner.is_awaited(key)),
    }
}
