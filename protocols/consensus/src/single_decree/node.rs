//! The state of a node in its three roles, and how it recovers after a crash.

use super::duel::Duel;
use super::learner::{Learner, look_again};
use super::pace::Pace;
use super::{Key, Record, Timer, Value, Vote, show_vote};
use checkers::model::decisions::Decisions;
use common::ballot::Ballot;
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, Process, VecMap};
use std::collections::BTreeMap;
use std::fmt::Debug;

/// The summary of a state has this many of the latest decisions.
const SHOWN_KEYS: usize = 5;

/// A proposer, an acceptor and a learner. `R` is the type of the rounds in which acceptors vote.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Node<R> {
    pub id: NodeId,
    pub nodes: u32,
    pub pace: Pace,
    /// On disk before a message that depends on it is sent.
    pub(crate) acceptors: BTreeMap<Key, Acceptor<R>>,
    pub proposals: VecMap<Key, Proposal<R>>,
    pub learner: Learner<R>,
}

/// What an acceptor remembers of a decision.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Acceptor<R = Ballot> {
    /// The highest round that it has promised. It may be higher than that of the vote.
    pub promised: R,
    /// Its last vote.
    pub vote: Option<Vote<R>>,
}

/// The state of a proposer for one decision.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Proposal<R> {
    /// Its ballots, and those of its competitors.
    pub duel: Duel,
    pub phase: Phase,
    /// The value that it proposes if acceptors report none: that of its first client.
    pub own: Option<Value>,
    /// The acceptors that have promised, each with its last vote.
    pub promises: VecMap<NodeId, Option<Vote<R>>>,
    /// The highest reported vote.
    pub highest: Option<Vote<R>>,
    /// Number of ballots that it has run.
    pub ballots: u32,
}

/// The phase of a ballot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Phase {
    /// The proposer waits, because it was overtaken or has passed on a client's value.
    #[default]
    Waiting,
    /// It has asked for promises.
    Preparing,
    /// Acceptors may vote for any value. Only Fast Paxos has this phase.
    Open,
    /// It has proposed this value.
    Proposing(Value),
}

impl<R: Copy + Ord + Default + Debug> Node<R> {
    /// Restores the state from the journal.
    pub(crate) fn boot(
        pace: Pace,
        disk: &[Record<R>],
        ctx: &mut Context<impl Process<Timer = Timer>>,
    ) -> Self {
        let mut node = Node {
            id: ctx.id(),
            nodes: ctx.nodes(),
            pace,
            acceptors: BTreeMap::new(),
            proposals: VecMap::new(),
            learner: Learner::default(),
        };

        // Only the acceptor's state and the decisions survive a crash. The proposer starts afresh.
        for record in disk {
            match *record {
                Record::Promised(key, round) => node.acceptor(key).promised = round,
                Record::Voted(key, vote) => node.remember(key, vote),
                Record::Decided(key, value) => _ = node.learner.decide(key, value),
            }
        }

        node.learner.recovered().for_each(|fact| ctx.claim(fact));
        look_again(pace.catch_up, ctx);
        node
    }

    pub(crate) fn acceptor(&mut self, key: Key) -> &mut Acceptor<R> {
        self.acceptors.entry(key).or_default()
    }

    /// Whether two nodes have promised and voted the same.
    pub(crate) fn has_acceptors_of(&self, other: &Self) -> bool {
        let is_used = |(_, acceptor): &(&Key, &Acceptor<R>)| **acceptor != Acceptor::default();
        self.acceptors.iter().filter(is_used).eq(other.acceptors.iter().filter(is_used))
    }

    /// Stores a new vote in memory and in the journal.
    pub(crate) fn vote<P: Process<Record = Record<R>>>(
        &mut self,
        key: Key,
        vote: Vote<R>,
        ctx: &mut Context<P>,
    ) {
        if self.acceptor(key).vote != Some(vote) {
            self.remember(key, vote);
            ctx.append(Record::Voted(key, vote));
        }
    }

    /// A vote is a promise as well.
    fn remember(&mut self, key: Key, vote: Vote<R>) {
        let acceptor = self.acceptor(key);
        acceptor.promised = acceptor.promised.max(vote.ballot);
        acceptor.vote = Some(vote);
        self.learner.note_vote(key);
    }

    /// Starts the work on a decision. Returns false if it has already started.
    pub(crate) fn start_proposal(&mut self, key: Key, own: Option<Value>) -> bool {
        let is_new = !self.proposals.contains_key(&key);
        let proposal = self.proposals.entry(key).or_default();
        proposal.own = proposal.own.or(own);
        is_new
    }

    /// Ends the work on a decision, because it is done or another node does it.
    pub(crate) fn give_up(&mut self, key: Key, ctx: &mut Context<impl Process<Timer = Timer>>) {
        if self.proposals.remove(&key).is_some() {
            ctx.cancel_timer(Timer::Retry(key));
            if self.proposals.is_empty() {
                ctx.claim(Fact::Follows { epoch: 0 });
            }
        }
    }

    /// Handles a value that is known to be chosen.
    pub(crate) fn decide<P>(&mut self, key: Key, value: Value, ctx: &mut Context<P>)
    where
        P: Process<Service = Decisions, Timer = Timer, Record = Record<R>>,
    {
        if self.learner.learn((key, value), Record::Decided(key, value), ctx) {
            self.give_up(key, ctx);
        }
    }

    /// The state in one line. `classic` gives the round in which a ballot proposes a single value.
    pub(crate) fn state_summary(&self, classic: fn(Ballot) -> R) -> String {
        let mut parts = Vec::new();
        for (key, proposal) in &self.proposals {
            let ballot = proposal.duel.ballot;
            parts.push(match proposal.phase {
                Phase::Waiting => format!("waits for {key}"),
                Phase::Preparing => format!("prepares {key}: {ballot}"),
                Phase::Open => format!("opens {key}: {ballot}"),
                Phase::Proposing(value) => format!("proposes {key}: {value}@{:?}", classic(ballot)),
            });
        }

        // A trace takes this text after each step, so it must not grow with the run.
        let earlier = self.acceptors.len().saturating_sub(SHOWN_KEYS);
        if earlier > 0 {
            parts.push(format!("{earlier} more"));
        }
        parts.extend(self.show_acceptors(SHOWN_KEYS));

        let decisions = self.learner.decisions();
        let latest = VecMap::from_iter(decisions.iter().rev().take(SHOWN_KEYS));
        parts.push(match decisions.len() - latest.len() {
            _ if decisions.is_empty() => "decided nothing".to_owned(),
            0 => format!("decided {latest:?}"),
            earlier => format!("decided {earlier} more, {latest:?}"),
        });
        parts.join("; ")
    }

    /// The promise and the vote for each of the latest `count` decisions.
    pub(crate) fn show_acceptors(&self, count: usize) -> Vec<String> {
        let mut parts = Vec::new();
        for (key, Acceptor { promised, vote }) in self.acceptors.iter().rev().take(count) {
            parts.push(format!("{key}: promised {promised:?}, {}", show_vote(*vote)));
        }
        parts.reverse();
        parts
    }
}
