//! Proposals, votes, the values that they choose, and what servers learn of them.

use super::super::log::{Command, Slot, Value};
use super::super::message::{Message, Record};
use super::super::{MultiPaxos, Role, words};
use super::{Nodes, Step, premises};
use crate::multi_paxos::promises::{
    AGREEMENT, BALLOT_UNIQUENESS, LEARNER_CONSISTENCY, PROPOSAL_RULE, RECONFIGURATION_WINDOW,
    VALIDITY,
};
use crate::quorums::Quorums;
use checkers::safety::{Ring, named};
use common::ballot::{Ballot, Begun};
use sim_core::CompactSort;
use sim_core::drive::replay::stable_hash;
use sim_core::{
    Cause, Effect, Fact, Invariant, Machine, NodeId, NodeSet, RequestId, Service, VecMap,
    Violation, because,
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
    quorums: Quorums,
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
            self.quorums = server.config().quorums();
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
            let why = || {
                because(move |past| {
                    premises::proposal::<S>(past, ballot, slot);
                    past.now("has another value for the same slot and ballot");
                });
                format!("{proposer} proposed two values for slot {slot} in ballot {ballot}")
            };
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
        ballot: Ballot,
        slot: Slot,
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

        self.check_proposal_rule::<S>(node, ballot, slot, value.checksum)
    }

    /// Checks P2c: a majority has promised the ballot, and the value is that of their highest vote, if they have one.
    fn check_proposal_rule<S: Service>(
        &self,
        node: NodeId,
        ballot: Ballot,
        slot: Slot,
        value: u64,
    ) -> Found {
        let acceptors = self.acceptors_of(slot);
        let quorum = self.quorums.election().size(acceptors.len());

        // Find the acceptors of this slot that have promised the ballot. Skip a ballot whose promises are forgotten.
        let promised = match self.promised.iter().rev().find(|(known, _)| *known == ballot) {
            Some((_, promisers)) => promisers.and(*acceptors),
            None if ballot <= self.forgotten => return None,
            None => NodeSet::default(),
        };

        // Check that they are a majority, which completes phase 1.
        if promised.len() < quorum {
            let acceptors = *acceptors;
            because(move |past| {
                premises::promises::<S>(past, ballot);
                past.now(format!(
                    "proposes for slot {slot}, which needs {quorum} promises of {acceptors}"
                ));
            });
            let why = format!(
                "{node} proposed for slot {slot} in ballot {ballot}, which only {} of {} acceptors had promised",
                promised.len(),
                acceptors.len()
            );
            return Some(PROPOSAL_RULE.violation(why));
        }

        // Sort the highest votes of these acceptors, the lowest first.
        let place = self.slots.get(slot)?;
        let mut votes: SmallVec<[_; 8]> =
            promised.iter().map(|acceptor| place.highest(acceptor, ballot)).collect();
        votes.sort_unstable();

        // Allow the highest vote of any majority, because the proposer may have used any. The first `quorum - 1` votes
        // cannot be the highest of a majority. A majority without a vote allows any value.
        let allows_value =
            |highest: &Option<(Ballot, u64)>| highest.is_none_or(|(_, voted)| voted == value);
        if votes[quorum - 1..].iter().any(allows_value) {
            return None;
        }

        let (highest, _) = votes.last().copied().flatten()?;
        because(move |past| {
            premises::voters::<S>(past, highest, slot);
            premises::promises::<S>(past, ballot);
            past.now(format!("proposes a value for slot {slot} that is not that of these votes"));
        });
        let why = format!(
            "{node} proposed {value:016x} for slot {slot} in ballot {ballot}, but the highest votes of the \
             acceptors that promised are {votes:x?}"
        );
        Some(PROPOSAL_RULE.violation(why))
    }

    /// Records a vote that an acceptor has reported, and the value that it chooses. Returns any violation.
    fn vote<S: Service>(&mut self, node: NodeId, ballot: Ballot, slot: Slot) -> Found {
        let acceptors = *self.acceptors_of(slot);
        let place = self.slots.at(slot)?;
        let proposal = place.find(ballot)?;
        let is_news = proposal.voters.insert(node);

        // Only the acceptors of a slot may vote, and a majority of them chooses the value.
        if !acceptors.contains(node) {
            because(move |past| {
                premises::proposal::<S>(past, ballot, slot);
                past.now(format!(
                    "votes for it, although the acceptors of that slot are {acceptors}"
                ));
            });
            let why = format!("{node} voted for slot {slot}, but is not an acceptor of this slot");
            return Some(RECONFIGURATION_WINDOW.violation(why));
        }
        if !is_news || !self.quorums.commit().is_met(acceptors, proposal.voters) {
            return None;
        }

        // A later ballot may choose again, but only the same value (P2).
        let value = proposal.value;
        let change = proposal.change;
        if let Some((first, chosen)) = place.chosen {
            if chosen == value {
                return None;
            }
            because(move |past| {
                premises::voters::<S>(past, first, slot);
                premises::proposal::<S>(past, ballot, slot);
                premises::voters::<S>(past, ballot, slot);
                let own = premises::votes::<S>(past, ballot, slot).by(node);
                own.first("completes a quorum, which chooses a second value");
            });
            let why = format!(
                "{value:016x} was chosen for slot {slot} in ballot {ballot} by the vote of {node}, but \
                 {chosen:016x} had been chosen in ballot {first}"
            );
            return Some(AGREEMENT.violation(why));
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
    fn learn<S: Service>(&mut self, node: NodeId, slot: Slot, value: u64) -> Found {
        let place = self.slots.at(slot)?;
        match place.chosen {
            None => {
                let last = place.proposals.last().map(|proposal| proposal.ballot);
                because(move |past| {
                    premises::voters::<S>(past, last.unwrap_or_default(), slot);
                    past.now(format!(
                        "executes slot {slot}, which has no quorum of votes in one ballot"
                    ));
                });
                let why = format!("{node} executed slot {slot}, but no value was chosen for it");
                Some(LEARNER_CONSISTENCY.violation(why))
            }
            Some((ballot, chosen)) => (chosen != value).then(|| {
                because(move |past| {
                    premises::voters::<S>(past, ballot, slot);
                    past.now(format!("executes another value at slot {slot}"));
                });
                let why = format!(
                    "{node} executed {value:016x} at slot {slot}, but {chosen:016x} was chosen \
                     in ballot {ballot}"
                );
                LEARNER_CONSISTENCY.violation(why)
            }),
        }
    }

    /// Checks that a leader draws the right conclusion from the message that it has just received. A mistake often has
    /// no visible effect, because the value is chosen soon afterwards. `open_before` is the ballot that it led before
    /// the step, with its first open slot.
    fn check_conclusion<S: Service>(
        &mut self,
        leader: &MultiPaxos<S>,
        me: NodeId,
        open_before: Option<(Ballot, Slot)>,
        message: &Message<S>,
    ) -> Found {
        let ballot = leader.ballot();
        if leader.role() != Role::Leader || ballot.proposer != me {
            return None;
        }

        match message {
            Message::Accepted { .. } | Message::AcceptedBatch { .. } => {
                message.voted_slots().find_map(|slot| {
                    self.check_counted_votes::<S>(ballot, slot, leader.votes_counted(slot)?)
                })
            }
            Message::Learn { first, values } => {
                (*first..).zip(values.iter()).find_map(|(slot, value)| {
                    self.check_learned_value::<S>(ballot, slot, value.checksum)
                })
            }

            // A snapshot hides which value was chosen, so the leader must stop if it covers an open proposal.
            Message::Install { .. } => {
                let (ballot_before, slot) = open_before?;
                if ballot_before != ballot || slot > leader.executed() {
                    return None;
                }
                because(move |past| {
                    premises::proposal::<S>(past, ballot, slot);
                    past.now("installs a snapshot that covers this slot, and still leads");
                });
                let why = format!(
                    "{me} continued to lead ballot {ballot}, in which it had proposed a value for slot {slot}, \
                     although it installed a snapshot that covers this slot"
                );
                Some(LEARNER_CONSISTENCY.violation(why))
            }
            _ => None,
        }
    }

    /// Checks that the leader of a ballot has counted only votes of this ballot for a slot.
    fn check_counted_votes<S: Service>(
        &mut self,
        ballot: Ballot,
        slot: Slot,
        counted: NodeSet,
    ) -> Found {
        let voters = self.slots.at(slot)?.find(ballot)?.voters;
        let others = counted.without(voters);
        if others.is_empty() {
            return None;
        }

        let me = ballot.proposer;
        because(move |past| {
            premises::proposal::<S>(past, ballot, slot);
            premises::voters::<S>(past, ballot, slot);
            past.now(format!("counts {others}, which did not vote for it in this ballot"));
        });
        let why = format!(
            "{me} counted votes of {others} for slot {slot} that do not belong to its ballot {ballot}"
        );
        Some(LEARNER_CONSISTENCY.violation(why))
    }

    /// Checks that a leader which goes on has learned the value that it proposed. Another one shows a higher ballot.
    fn check_learned_value<S: Service>(
        &mut self,
        ballot: Ballot,
        slot: Slot,
        chosen: u64,
    ) -> Found {
        let own = self.slots.at(slot)?.find(ballot)?.value;
        if own == chosen {
            return None;
        }

        let me = ballot.proposer;
        because(move |past| {
            premises::proposal::<S>(past, ballot, slot);
            past.now("learns that another value was chosen, and still leads");
        });
        let why = format!(
            "{me} continued to lead ballot {ballot}, in which it had proposed {own:016x} for slot {slot}, \
             although it learned that {chosen:016x} was chosen"
        );
        Some(LEARNER_CONSISTENCY.violation(why))
    }

    /// Records what a machine leads now. Returns what it led before.
    fn update_open_slot<S: Service>(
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
    fn check_sent<S: Service>(
        &mut self,
        nodes: &Nodes<S>,
        step: &Step<'_, S>,
        message: &Message<S>,
    ) -> Found {
        let node = step.node;
        match message {
            // Phase 1a: a ballot must not be used again after a restart.
            Message::Prepare { ballot, .. } => {
                let (starts, ballots) = &mut self.begun[node.index()];
                let why = ballots.begins(node, *ballot, *starts).err()?;
                let ballot = *ballot;
                because(move |past| {
                    let begins = past.sent(|message: &Message<S>| match *message {
                        Message::Prepare { ballot: its, .. } => its >= ballot,
                        _ => false,
                    });
                    begins.by(node).first(format!("starts ballot {ballot} or a higher one"));
                    past.started().by(node).last("restarts");
                    past.now(format!("starts ballot {ballot}"));
                });
                Some(BALLOT_UNIQUENESS.violation(why))
            }

            // Phase 1b: the reported votes count, even if their own messages were never sent.
            Message::Promise { ballot, votes, .. } => {
                self.promise(node, *ballot);
                let mut found = None;
                for (slot, vote) in votes.iter() {
                    // Record the proposal too, because its leader may have crashed after its own vote, before sending.
                    let proposal = (vote.ballot, *slot);
                    let (of_proposal, _) = self.note(vote.ballot.proposer, proposal, &vote.value);
                    let of_vote = self.vote::<S>(node, vote.ballot, *slot);
                    found = found.or(of_proposal).or(of_vote);
                }
                found
            }

            // Phase 2: a proposal must follow the rules, and a vote may choose it.
            Message::Accept { ballot, .. } | Message::AcceptBatch { ballot, .. } => {
                let (first, values) = message.proposals();
                let mut found = None;
                for (slot, value) in (first..).zip(values) {
                    found = found.or(self.propose(node, *ballot, slot, value));
                }
                found
            }
            Message::Accepted { ballot, .. } | Message::AcceptedBatch { ballot, .. } => {
                let mut found = None;
                for slot in message.voted_slots() {
                    // Check a leader's own proposal here, because a leader that is the only acceptor never sends it.
                    if ballot.proposer == node
                        && let Some(server) = nodes.process(step.machine)
                        && let Some(vote) = server.log().vote(slot)
                        && vote.ballot == *ballot
                    {
                        found = found.or(self.propose(node, *ballot, slot, &vote.value));
                    }
                    found = found.or(self.vote::<S>(node, *ballot, slot));
                }
                found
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
            let (starts, _) = &mut self.begun[step.node.index()];
            *starts += 1;
        }
        if let Cause::Request(request) = &step.cause {
            self.asked.note(request.id, stable_hash(&request.op));
        }

        // Check each message and each executed slot. Go on after a violation, so that every effect is recorded.
        let mut first_found = None;
        for effect in step.effects {
            let found = match effect {
                Effect::Send { message, .. } => self.check_sent(nodes, step, message),
                Effect::Claim(claim) => match claim.fact {
                    Fact::Decides { slot, value, .. } => self.learn::<S>(step.node, slot, value),
                    _ => None,
                },
                _ => None,
            };
            first_found = first_found.or(found);
        }

        // A leader must also draw the right conclusion from the message that it has received.
        if let Some(server) = nodes.process(step.machine) {
            let open_before = self.update_open_slot(server, step.machine);
            if first_found.is_none()
                && let Cause::Message { message, .. } = step.cause
            {
                first_found = self.check_conclusion(server, step.node, open_before, message);
            }
        }

        let Some(Violation { property, why }) = first_found else { return Ok(()) };
        Err(Violation { property, why: with_values(&why, nodes) })
    }
}

/// Names the checksums in a text by their values, as far as a running server or a disk still has them.
#[cold]
fn with_values<S: Service>(why: &str, nodes: &Nodes<S>) -> String {
    named(why, |checksum| {
        let live = nodes.live().flat_map(|(_, server)| server.log().votes(0)).map(|(_, vote)| vote);
        let records = (0..nodes.len()).flat_map(|machine| nodes.durable(machine as Machine));
        let stored = records.filter_map(|record| match record {
            Record::Voted { vote, .. } => Some(vote),
            _ => None,
        });

        let vote = live.chain(stored).find(|vote| vote.value.checksum == checksum)?;
        Some(words::value(&vote.value).trim_matches('"').to_owned())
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
