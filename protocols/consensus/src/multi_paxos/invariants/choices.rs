//! Proposals, votes, the values that they choose, and what servers learn of them.

use super::super::log::{Command, Slot, Value};
use super::super::message::Message;
use super::super::{MultiPaxos, Role};
use super::{Nodes, Step};
use crate::multi_paxos::promises::{
    AGREEMENT, BALLOT_UNIQUENESS, LEARNER_CONSISTENCY, PROPOSAL_RULE, RECONFIGURATION_WINDOW,
    VALIDITY,
};
use checkers::safety::{Ring, named};
use common::ballot::{Ballot, Begun};
use common::quorum::majority;
use sim_core::CompactSort;
use sim_core::drive::replay::stable_hash;
use sim_core::{
    Cause, Effect, Fact, Invariant, Machine, NodeId, NodeSet, RequestId, Service, VecMap, Violation,
};
use smallvec::SmallVec;
use std::collections::VecDeque;

/// The rules for proposals and votes, and their purpose.
///
/// | property | rule |
/// |---|---|
/// | `validity` | a proposed request was sent by its client, unchanged |
/// | `ballot-uniqueness` | a ballot has one value per slot, and its proposer does not use it again after a restart |
/// | `proposal-rule` | P2c: a majority has promised, and the value is that of their highest vote, if any |
/// | `reconfiguration-window` | proposals are at most alpha slots ahead, and only acceptors of a slot vote |
/// | `agreement` | one value is chosen for a slot |
/// | `learner-consistency` | executed values were chosen, and leaders judge correctly what was chosen |
///
/// A leader counts a value as chosen only by votes of its own ballot. It ends its ballot when it learns that another
/// value than its own was chosen, directly or from a snapshot.
#[derive(Clone, Debug, Default)]
pub struct Choices {
    asked: Asked,
    slots: Ring<Place, SLOTS>,
    /// The acceptors that have promised each of the newest ballots.
    promised: VecDeque<(Ballot, NodeSet)>,
    /// The highest ballot whose promises are forgotten. Proposals in ballots up to this one are not checked.
    forgotten: Ballot,
    /// The acceptors, each set with the first slot that it decides.
    acceptors: Vec<(Slot, NodeSet)>,
    window: u64,
    /// All slots up to this one are chosen.
    prefix: Slot,
    /// For each server, the number of its starts and the ballots that it began.
    begun: Vec<(u32, Begun<Ballot>)>,
    /// For each machine after its last step: the ballot that it led, and the first slot for which it had proposed a
    /// value but did not know the chosen one.
    open: Vec<Option<(Ballot, Slot)>>,
}

/// Number of slots, and of ballots, that are remembered.
const SLOTS: usize = 1 << 14;
const BALLOTS: usize = 256;

#[derive(Clone, Debug, Default)]
struct Place {
    proposals: SmallVec<[Proposal; 1]>,
    chosen: Option<(Ballot, u64)>,
}

#[derive(Clone, Debug)]
struct Proposal {
    ballot: Ballot,
    value: u64,
    change: Option<NodeSet>,
    voters: NodeSet,
}

impl Place {
    fn find(&mut self, ballot: Ballot) -> Option<&mut Proposal> {
        self.proposals.iter_mut().rev().find(|proposal| proposal.ballot == ballot)
    }

    /// An acceptor's highest vote below a ballot.
    fn highest(&self, acceptor: NodeId, below: Ballot) -> Option<(Ballot, u64)> {
        let votes =
            self.proposals.iter().filter(|p| p.ballot < below && p.voters.contains(acceptor));
        votes.map(|proposal| (proposal.ballot, proposal.value)).max()
    }
}

/// The violation that a check has found, if any.
type Found = Option<Violation>;

impl Choices {
    /// Takes the first acceptors and the window from the options, at the first step.
    fn begin<S: Service>(&mut self, nodes: &Nodes<S>, machine: u32) {
        if let Some(server) = nodes.process(machine).filter(|_| self.acceptors.is_empty()) {
            let first = server.config().first_acceptors(nodes.len() as u32);
            self.acceptors.push((1, (0..first).map(NodeId).collect()));
            self.window = server.config().window;
        }
    }

    fn acceptors_of(&self, slot: Slot) -> &NodeSet {
        let place = self.acceptors.iter().rposition(|(from, _)| *from <= slot).unwrap_or(0);
        &self.acceptors[place].1
    }

    fn promise(&mut self, node: NodeId, ballot: Ballot) {
        match self.promised.iter_mut().rev().find(|(known, _)| *known == ballot) {
            Some((_, acceptors)) => {
                acceptors.insert(node);
            }
            None => {
                if self.promised.len() == BALLOTS
                    && let Some((old, _)) = self.promised.pop_front()
                {
                    self.forgotten = self.forgotten.max(old);
                }
                self.promised.push_back((ballot, NodeSet::of(node)));
            }
        }
    }

    /// Records a proposal. Returns what is wrong with it, and whether it was new.
    fn note<S: Service>(
        &mut self,
        proposer: NodeId,
        (ballot, slot): (Ballot, Slot),
        value: &Value<S>,
    ) -> (Found, bool) {
        let Some(place) = self.slots.at(slot) else { return (None, false) };
        let checksum = value.checksum;
        if let Some(known) = place.find(ballot) {
            let why =
                || format!("{proposer} proposed two values for slot {slot} in ballot {ballot}");
            return ((known.value != checksum).then(|| BALLOT_UNIQUENESS.violation(why())), false);
        }

        let change = match &value.command {
            Command::Acceptors(acceptors) => Some(*acceptors),
            _ => None,
        };
        let voters = NodeSet::default();
        place.proposals.push(Proposal { ballot, value: checksum, change, voters });
        (None, true)
    }

    /// Checks a proposal. It may be a repeated one.
    fn propose<S: Service>(
        &mut self,
        node: NodeId,
        (ballot, slot): (Ballot, Slot),
        value: &Value<S>,
    ) -> Found {
        // A repeated proposal was checked when it was new.
        let (found, is_new) = self.note(node, (ballot, slot), value);
        if !is_new {
            return found;
        }

        // A proposer must not invent a request.
        if let Command::Request(request) = &value.command
            && !self.asked.was(request.id, stable_hash(&request.op))
        {
            let id = request.id;
            let why = format!("{node} proposed {id}, but the client did not send this request");
            return Some(VALIDITY.violation(why));
        }

        // The acceptors of a slot are known only within the window after the chosen prefix.
        if slot > self.prefix + self.window {
            let why = format!(
                "{node} proposed a value for slot {slot}, but slot {} is not chosen yet and the window is {}",
                self.prefix + 1,
                self.window
            );
            return Some(RECONFIGURATION_WINDOW.violation(why));
        }

        self.is_safe(node, (ballot, slot), value.checksum)
    }

    /// Checks P2c: a majority has promised the ballot, and the value is that of their highest vote, if they have one.
    fn is_safe(&self, node: NodeId, (ballot, slot): (Ballot, Slot), value: u64) -> Found {
        let acceptors = self.acceptors_of(slot);
        let quorum = majority(acceptors.len());
        let promised = self.promised.iter().rev().find(|(known, _)| *known == ballot);
        if promised.is_none() && ballot <= self.forgotten {
            return None;
        }

        // Phase 1 must be complete among the acceptors of this slot.
        let promised: SmallVec<[NodeId; 8]> = promised
            .map(|(_, promisers)| {
                promisers.iter().filter(|acceptor| acceptors.contains(*acceptor)).collect()
            })
            .unwrap_or_default();
        if promised.len() < quorum {
            let why = format!(
                "{node} proposed for slot {slot} in ballot {ballot}, which only {} of {} acceptors had promised",
                promised.len(),
                acceptors.len()
            );
            return Some(PROPOSAL_RULE.violation(why));
        }

        // The proposer may have used any majority of the promises, so the highest vote of any such majority is allowed.
        let place = self.slots.get(slot)?;
        let mut votes: SmallVec<[_; 8]> =
            promised.iter().map(|acceptor| place.highest(*acceptor, ballot)).collect();
        votes.sort_unstable();
        // The majority with the lowest votes has the lowest highest vote; a larger majority may have a higher one.
        let is_allowed =
            |highest: &Option<(Ballot, u64)>| highest.is_none_or(|vote| vote.1 == value);
        if votes[quorum - 1..].iter().any(is_allowed) {
            return None;
        }

        let why = format!(
            "{node} proposed {value:016x} for slot {slot} in ballot {ballot}, but the highest votes of the \
             acceptors that promised are {votes:x?}"
        );
        Some(PROPOSAL_RULE.violation(why))
    }

    /// Records a vote that an acceptor has reported.
    fn vote(&mut self, node: NodeId, ballot: Ballot, slot: Slot) -> Found {
        let acceptors = *self.acceptors_of(slot);
        let place = self.slots.at(slot)?;
        let proposal = place.find(ballot)?;
        let is_news = proposal.voters.insert(node);

        // Only the acceptors of a slot may vote, and a majority of them chooses the value.
        if !acceptors.contains(node) {
            let why = format!("{node} voted for slot {slot}, but is not an acceptor of this slot");
            return Some(RECONFIGURATION_WINDOW.violation(why));
        }
        if !is_news || !acceptors.has_majority_in(proposal.voters) {
            return None;
        }

        // A later ballot may choose again, but only the same value (P2).
        let value = proposal.value;
        let change = proposal.change;
        if let Some((first, chosen)) = place.chosen {
            let why = format!(
                "{value:016x} was chosen for slot {slot} in ballot {ballot} by the vote of {node}, but \
                 {chosen:016x} had been chosen in ballot {first}"
            );
            return (chosen != value).then_some(AGREEMENT.violation(why));
        }

        // This is the first choice. It may extend the chosen prefix, and change the acceptors one window later.
        place.chosen = Some((ballot, value));
        while self.slots.get(self.prefix + 1).is_some_and(|place| place.chosen.is_some()) {
            self.prefix += 1;
        }
        if let Some(acceptors) = change {
            self.acceptors.push((slot + self.window, acceptors));
            self.acceptors.compact_sort_by_key(|(from, _)| *from);
        }
        None
    }

    /// Checks that the value which a server executes is the chosen one.
    fn learn(&mut self, node: NodeId, slot: Slot, value: u64) -> Found {
        match self.slots.at(slot)?.chosen {
            None => {
                let why = format!("{node} executed slot {slot}, but no value was chosen for it");
                Some(LEARNER_CONSISTENCY.violation(why))
            }
            Some((ballot, chosen)) => (chosen != value).then(|| {
                let why = format!(
                    "{node} executed {value:016x} at slot {slot}, but {chosen:016x} was chosen \
                     in ballot {ballot}"
                );
                LEARNER_CONSISTENCY.violation(why)
            }),
        }
    }

    /// Why a leader misjudges what was chosen, after the message that it just received. Such a mistake often has no
    /// visible effect, because the value is chosen soon afterwards.
    fn misjudge<S: Service>(
        &mut self,
        leader: &MultiPaxos<S>,
        me: NodeId,
        before: Option<(Ballot, Slot)>,
        message: &Message<S>,
    ) -> Found {
        let ballot = leader.ballot();
        if leader.role() != Role::Leader || ballot.proposer != me {
            return None;
        }

        match message {
            // The leader may count only votes of its own ballot.
            Message::Accepted { slot, .. } => {
                let counted = leader.votes_counted(*slot)?;
                let voters = self.slots.at(*slot)?.find(ballot)?.voters;
                let others = counted.without(voters);
                let why = || {
                    format!("{me} counted votes of {others} for slot {slot} that do not belong to its ballot {ballot}")
                };
                (!others.is_empty()).then(|| LEARNER_CONSISTENCY.violation(why()))
            }

            // If another value than its own was chosen, a higher ballot exists, and the leader must stop.
            Message::Learn { first, values } => {
                (*first..).zip(values.iter()).find_map(|(slot, value)| {
                    let own = self.slots.at(slot)?.find(ballot)?.value;
                    let why = format!(
                        "{me} continued to lead ballot {ballot}, in which it had proposed {own:016x} for slot {slot}, \
                         although it learned that {:016x} was chosen",
                        value.checksum
                    );
                    (own != value.checksum).then_some(LEARNER_CONSISTENCY.violation(why))
                })
            }

            // A snapshot hides which value was chosen, so the leader must stop if it covers an open proposal.
            Message::Install { .. } => {
                let slot = before.filter(|(led, _)| *led == ballot)?.1;
                let why = || {
                    format!(
                        "{me} continued to lead ballot {ballot}, in which it had proposed a value for slot {slot}, \
                         although it installed a snapshot that covers this slot"
                    )
                };
                (slot <= leader.executed()).then(|| LEARNER_CONSISTENCY.violation(why()))
            }
            _ => None,
        }
    }

    /// Records what a machine leads now. Returns what it led before.
    fn look<S: Service>(
        &mut self,
        server: &MultiPaxos<S>,
        machine: Machine,
    ) -> Option<(Ballot, Slot)> {
        let leads = server.role() == Role::Leader;
        let now = server.first_open().filter(|_| leads).map(|slot| (server.ballot(), slot));
        let machine = machine as usize;
        if self.open.len() <= machine {
            self.open.resize(machine + 1, None);
        }
        std::mem::replace(&mut self.open[machine], now)
    }

    /// Checks a message that a server sends, and records its ballot, promise, proposal or vote.
    fn hear<S: Service>(
        &mut self,
        nodes: &Nodes<S>,
        step: &Step<'_, S>,
        message: &Message<S>,
    ) -> Found {
        let node = step.node;
        match message {
            // Phase 1a: a ballot must not be used again after a restart.
            Message::Prepare { ballot, .. } => {
                let (life, begun) = &mut self.begun[node.index()];
                let begins = begun.begins(node, *ballot, *life);
                begins.err().map(|why| BALLOT_UNIQUENESS.violation(why))
            }

            // Phase 1b: the reported votes count, even if their own messages were never sent.
            Message::Promise { ballot, votes, .. } => {
                self.promise(node, *ballot);
                let mut found = None;
                for (slot, vote) in votes.iter() {
                    // The leader may have crashed after its own vote, before its proposal was sent.
                    let proposal = (vote.ballot, *slot);
                    let (noted, _) = self.note(vote.ballot.proposer, proposal, &vote.value);
                    found = found.or(noted).or(self.vote(node, vote.ballot, *slot));
                }
                found
            }

            // Phase 2: a proposal must follow the rules, and a vote may choose it.
            Message::Accept { ballot, slot, value, .. } => {
                self.propose(node, (*ballot, *slot), value)
            }
            Message::Accepted { ballot, slot } => {
                // A leader that is the only acceptor sends its proposal to no other server.
                let own = nodes.process(step.machine).and_then(|server| server.log().vote(*slot));
                let unsent = own.filter(|vote| vote.ballot == *ballot && ballot.proposer == node);
                let found =
                    unsent.and_then(|vote| self.propose(node, (*ballot, *slot), &vote.value));
                found.or(self.vote(node, *ballot, *slot))
            }
            _ => None,
        }
    }
}

impl<S: Service> Invariant<MultiPaxos<S>> for Choices {
    const PROPERTIES: &'static [&'static str] = &[
        VALIDITY.name,
        BALLOT_UNIQUENESS.name,
        PROPOSAL_RULE.name,
        RECONFIGURATION_WINDOW.name,
        AGREEMENT.name,
        LEARNER_CONSISTENCY.name,
    ];

    /// Checks what a server sends and executes in one step. Returns the first violation.
    #[inline]
    fn check(&mut self, nodes: &Nodes<S>, step: &Step<'_, S>) -> Result<(), Violation> {
        // Record the first acceptors, the restarts and the requests of the clients.
        self.begin(nodes, step.machine);
        if matches!(step.cause, Cause::Boot) {
            self.begun.resize(nodes.len(), Default::default());
            self.begun[step.node.index()].0 += 1;
        }
        if let Cause::Request(request) = &step.cause {
            self.asked.note(request.id, stable_hash(&request.op));
        }

        // Every effect is recorded, even after a violation.
        let mut first = None;
        for effect in step.effects {
            let found = match effect {
                Effect::Send { message, .. } => self.hear(nodes, step, message),
                Effect::Claim(claim) => match claim.fact {
                    Fact::Decides { slot, value, .. } => self.learn(step.node, slot, value),
                    _ => None,
                },
                _ => None,
            };
            first = first.or(found);
        }

        // A leader must also draw the right conclusion from the message that it has received.
        if let Some(server) = nodes.process(step.machine) {
            let before = self.look(server, step.machine);
            if let Cause::Message { message, .. } = step.cause {
                first = first.or_else(|| self.misjudge(server, step.node, before, message));
            }
        }

        let Some(Violation { property, why }) = first else { return Ok(()) };
        Err(Violation { property, why: with_values(&why, nodes) })
    }
}

/// Names the checksums in a text by their values, as far as a live server still has them.
#[cold]
fn with_values<S: Service>(why: &str, nodes: &Nodes<S>) -> String {
    named(why, |checksum| {
        let mut logs = nodes.live().map(|(_, server)| server.log());
        logs.find_map(|log| {
            let mut votes = log.votes(0).map(|(_, vote)| &vote.value);
            votes.find(|value| value.checksum == checksum).map(|value| format!("{value:?}"))
        })
    })
}

/// A hash of each of the newest requests of every client.
#[derive(Clone, Debug, Default)]
struct Asked(VecMap<NodeId, Ring<u64, REQUESTS>>);

/// Number of requests that are remembered for each client. Older ones are not checked.
const REQUESTS: usize = 4_096;

impl Asked {
    fn note(&mut self, id: RequestId, hash: u64) {
        if let Some(known) = self.0.entry(id.client).or_default().at(u64::from(id.number)) {
            *known = hash;
        }
    }

    fn was(&mut self, id: RequestId, hash: u64) -> bool {
        let known = self.0.entry(id.client).or_default().at(u64::from(id.number));
        known.is_none_or(|known| *known == hash)
    }
}
