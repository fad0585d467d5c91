//! P1, P2 and their consequences, checked at every step.
//!
//! The checks remember for the whole run what acceptors have reported. If a quorum has voted for a value in one
//! ballot, the value counts as chosen from then on, even if no node is left to count the votes, or the acceptors
//! forget them.

use super::premises::{Citations, Find, find};
use super::{Key, Value, Vote};
use crate::single_decree::promises::{
    AGREEMENT, BALLOT_UNIQUENESS, INTEGRITY, LEARNER_CONSISTENCY, PROMISE_INTEGRITY, PROPOSAL_RULE,
    VALIDITY,
};
use checkers::model::decisions::Decisions;
use common::ballot::{Ballot, Begun};
use common::quorum::majority;
use sim_core::{
    Cause, Effect, Fact, Highlight, Invariant, NodeId, NodeSet, Nodes, Process, Step, Time, VecMap,
    Violation,
};
use smallvec::SmallVec;
use std::collections::BTreeMap;
use std::fmt::Display;

/// The meaning of a message, in the terms of the papers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Saying<R> {
    /// The sender starts a ballot and asks for promises.
    Begins(R),
    /// The sender promises to ignore lower ballots, and reports its last vote.
    Promises {
        /// The promised ballot.
        ballot: R,
        /// The last vote.
        vote: Option<Vote<R>>,
    },
    /// The proposer of a ballot allows votes for this value, or for any value if there is none.
    Proposes {
        /// The ballot.
        ballot: R,
        /// The value.
        value: Option<Value>,
    },
    /// The sender has voted.
    Votes(Vote<R>),
    /// The sender has promised this ballot earlier.
    HasPromised(R),
}

/// A type of ballot numbers.
pub trait Number: Copy + Ord + Default + Display + 'static {
    /// Number of votes that choose a value in this ballot, in a cluster with this many acceptors.
    fn quorum(self, acceptors: usize) -> usize;

    /// Whether acceptors may vote in this ballot for any value that a client proposes.
    fn is_free(self) -> bool {
        false
    }
}

impl Number for Ballot {
    fn quorum(self, acceptors: usize) -> usize {
        majority(acceptors)
    }
}

/// A protocol whose messages can be translated into [`Saying`].
pub trait Decides: Process<Service = Decisions> {
    /// The type of its ballot numbers.
    type Number: Number;

    /// The decision for which the acceptors start with promises and votes.
    #[doc(hidden)]
    fn given(_config: &Self::Config) -> Option<(Key, Given<Self::Number>)> {
        None
    }

    /// The number of votes that choose a value, if the options set it for all ballots.
    #[doc(hidden)]
    fn commit_quorum(_config: &Self::Config, _acceptors: usize) -> Option<usize> {
        None
    }

    /// The meaning of a message and its decision; none if the message has no such meaning.
    fn saying(message: &Self::Message) -> Option<(Key, Saying<Self::Number>)>;
}

/// The rules for proposals and votes, and their purpose.
///
/// | property | rule |
/// |---|---|
/// | `validity` | proposed values come from clients |
/// | `ballot-uniqueness` | a ballot has one value, unless it is free; acceptors vote once in it; no restart reuses it |
/// | `proposal-rule` | no other value was or can still be chosen in a lower ballot |
/// | `promise-integrity` | acceptors ignore ballots below their promise, and report their last vote |
/// | `agreement` | one value is chosen |
/// | `learner-consistency` | decided values were chosen |
/// | `integrity` | a node decides once |
#[derive(Clone, Debug)]
pub struct Rules<R> {
    places: BTreeMap<Key, Place<R>>,
    /// The highest forgotten key. Messages about keys up to this one are not checked.
    forgotten: Key,
    /// Number of starts of each node.
    incarnations: Vec<u32>,
    commit_quorum: Option<usize>,
    /// A second chosen value that is not reported yet. A step reports one violation, so it can wait for the next.
    conflict: Option<Conflict<R>>,
    find: Find<R>,
}

/// Two chosen values. The vote of the node has chosen the second.
#[derive(Clone, Copy, Debug)]
struct Conflict<R> {
    first: Vote<R>,
    second: Vote<R>,
    node: NodeId,
    cite: Citations<R>,
}

/// Maximum number of decisions that are remembered: those with the highest keys.
const DECISIONS: usize = 1 << 14;
/// A counterexample shows the votes of at most this many ballots for a value that none has chosen.
const CITED_BALLOTS: usize = 3;

impl<R> Default for Rules<R> {
    fn default() -> Self {
        Rules {
            places: BTreeMap::new(),
            forgotten: 0,
            incarnations: Vec::new(),
            commit_quorum: None,
            conflict: None,
            find: |past, _| past.sent(|(): &()| false),
        }
    }
}

/// What is known of a decision.
#[derive(Clone, Debug)]
struct Place<R> {
    commit_quorum: Option<usize>,
    asked: SmallVec<[Value; 4]>,
    sent: Vec<Sent<R>>,
    ballots: VecMap<R, Poll>,
    /// The first value that was chosen, and each other one.
    chosen: SmallVec<[Choice<R>; 1]>,
    /// The time of the last message.
    now: Time,
    conflict: Option<Conflict<R>>,
    cite: Citations<R>,
}

#[derive(Clone, Copy, Debug)]
struct Choice<R> {
    at: Time,
    vote: Vote<R>,
    voters: NodeSet,
}

/// What a node has sent about a decision.
#[derive(Clone, Copy, Debug, Default)]
struct Sent<R> {
    promised: R,
    vote: Option<Vote<R>>,
    decided: Option<Value>,
    begun: Begun<R>,
}

/// The proposals and votes of a ballot.
#[derive(Clone, Debug, Default)]
struct Poll {
    /// The proposal: a value, any value (`Some(None)`), or none yet.
    proposed: Option<Option<Value>>,
    voters: NodeSet,
    votes: SmallVec<[(Value, NodeSet); 1]>,
}

impl Poll {
    /// Counts the votes for a value.
    fn votes_for(&self, value: Value) -> usize {
        let votes = self.votes.iter().find(|(voted, _)| *voted == value);
        votes.map_or(0, |(_, voters)| voters.len())
    }

    /// Returns the acceptors that have voted for a value. Adds an empty set if the value is new.
    fn voters_of(&mut self, value: Value) -> &mut NodeSet {
        let known = self.votes.iter().position(|(voted, _)| *voted == value);
        let position = known.unwrap_or(self.votes.len());
        if known.is_none() {
            self.votes.push((value, NodeSet::default()));
        }
        let (_, voters) = &mut self.votes[position];
        voters
    }
}

/// The promise and the last vote of each acceptor.
pub(crate) type Given<R> = Vec<(R, Option<Vote<R>>)>;

type RuleResult = Result<(), Violation>;

impl<R: Number> Place<R> {
    fn new(nodes: usize, cite: Citations<R>) -> Place<R> {
        let sent = Sent::default();
        let asked = SmallVec::new();
        let ballots = VecMap::new();
        Place {
            commit_quorum: None,
            asked,
            sent: vec![sent; nodes],
            ballots,
            chosen: SmallVec::new(),
            now: Time::ZERO,
            cite,
            conflict: None,
        }
    }

    /// Checks a message that a node sends. `incarnation` is the number of the node's starts.
    fn hear(&mut self, node: NodeId, incarnation: u32, saying: Saying<R>) -> RuleResult {
        match saying {
            Saying::Begins(ballot) => {
                let begins = self.sent[node.index()].begun.begins(node, ballot, incarnation);
                begins.map_err(|why| {
                    self.cite.reuse(ballot);
                    BALLOT_UNIQUENESS.violation(why)
                })
            }
            Saying::Promises { ballot, vote } => self.on_promise(node, ballot, vote),
            Saying::Proposes { ballot, value } => self.on_proposal(node, ballot, value),
            Saying::Votes(vote) => self.on_vote(node, vote),
            Saying::HasPromised(ballot) => {
                let sent = &mut self.sent[node.index()];
                sent.promised = sent.promised.max(ballot);
                Ok(())
            }
        }
    }

    /// Binds an acceptor to a ballot, even across restarts.
    fn bind(&mut self, node: NodeId, ballot: R, action: &str) -> RuleResult {
        let sent = &mut self.sent[node.index()];
        if ballot < sent.promised {
            self.cite.broken_promise(sent.promised, ballot);
            let has_voted = sent.vote.is_some_and(|vote| vote.ballot == sent.promised);
            let bound = if has_voted { "voted in the higher ballot" } else { "promised" };
            let why = format!(
                "{node} {action} ballot {ballot}, but had already {bound} {}",
                sent.promised
            );
            return Err(PROMISE_INTEGRITY.violation(why));
        }
        sent.promised = ballot;
        Ok(())
    }

    /// A promise must not go below an earlier one, and must report the acceptor's last vote.
    fn on_promise(&mut self, node: NodeId, ballot: R, vote: Option<Vote<R>>) -> RuleResult {
        self.bind(node, ballot, "promised")?;
        let last = self.sent[node.index()].vote;
        if let Some(last) = last
            && vote.is_none_or(|vote| vote.ballot < last.ballot)
        {
            self.cite.against_vote(
                last,
                format!("promises ballot {ballot}, and does not report that vote"),
            );
            let reported = vote.map_or("none".into(), |vote| vote.ballot.to_string());
            let why = format!(
                "{node} promised {ballot} and reported {reported} as its last vote, but had voted in {}",
                last.ballot
            );
            return Err(PROMISE_INTEGRITY.violation(why));
        }

        // The acceptor may not have reported this vote yet, or the report may wait for the disk.
        vote.map_or(Ok(()), |vote| self.count(node, vote))
    }

    fn on_proposal(&mut self, node: NodeId, ballot: R, value: Option<Value>) -> RuleResult {
        if let Some(value) = value.filter(|value| !self.asked.contains(value)) {
            let why = format!("{node} proposed {value}, but no client asked for it");
            return Err(VALIDITY.violation(why));
        }
        self.propose(node, ballot, value)
    }

    /// Records a proposal, which may be a repeated one, and checks it against the other ballots. A `value` of `None`
    /// allows any value.
    fn propose(&mut self, node: NodeId, ballot: R, value: Option<Value>) -> RuleResult {
        // A ballot has one value, unless it is free: a fast round, in which each client may propose its own.
        let poll = self.ballots.entry(ballot).or_default();
        match poll.proposed {
            Some(known) if known == value => return Ok(()),
            Some(_) if ballot.is_free() => return Ok(()),
            Some(_) => {
                self.cite.second_value(ballot);
                let why = format!("{node} proposed a second value in ballot {ballot}");
                return Err(BALLOT_UNIQUENESS.violation(why));
            }
            None => poll.proposed = Some(value),
        }

        // P2b: a proposal must agree with whatever a lower ballot can still choose. Messages come in any order, so this
        // ballot may be the lower or the higher one of a pair.
        for (other, poll) in self.ballots.iter().filter(|(other, _)| **other != ballot) {
            let Some(other_value) = poll.proposed else { continue };
            let (low, low_value, high, high_value) = if *other < ballot {
                (*other, other_value, ballot, value)
            } else {
                (ballot, value, *other, other_value)
            };
            if let Some(rival) = self.may_choose_another(low, low_value, high_value) {
                self.cite.rival(low, high);
                let proposal = high_value.map_or("any value".into(), |value| value.to_string());
                let why = format!(
                    "{proposal} was proposed in ballot {high}, but {rival} can still be chosen in ballot {low}: \
                     enough acceptors have voted for it or may still do so"
                );
                return Err(PROPOSAL_RULE.violation(why));
            }
        }
        Ok(())
    }

    /// Names a value that can still be chosen in the ballot `low`, and differs from the proposal of a higher ballot.
    fn may_choose_another(
        &self,
        low: R,
        proposed: Option<Value>,
        high_value: Option<Value>,
    ) -> Option<String> {
        let poll = self.ballots.get(&low)?;

        // Count the acceptors that can still vote in the lower ballot: they have neither voted there nor promised a
        // higher one.
        let acceptors = (0..self.sent.len() as u32).map(NodeId);
        let can_vote =
            |node: &NodeId| self.sent[node.index()].promised <= low && !poll.voters.contains(*node);
        let undecided = acceptors.filter(can_vote).count();

        // A value is a rival if it differs, and its votes make a quorum together with these acceptors.
        let quorum = self.quorum(low);
        let is_rival = |value: &Value| {
            Some(*value) != high_value && poll.votes_for(*value) + undecided >= quorum
        };

        // Look at the proposed value. If the ballot allows any, look at all values, even those without a vote.
        let rival = match proposed {
            Some(_) => proposed.filter(is_rival),
            None if undecided >= quorum => return Some("another value".into()),
            None => poll.votes.iter().map(|(value, _)| *value).find(is_rival),
        };
        rival.map(|value| value.to_string())
    }

    fn quorum(&self, ballot: R) -> usize {
        self.commit_quorum.unwrap_or_else(|| ballot.quorum(self.sent.len()))
    }

    fn on_vote(&mut self, node: NodeId, vote: Vote<R>) -> RuleResult {
        let bound = self.bind(node, vote.ballot, "voted in");
        bound.and(self.count(node, vote))
    }

    /// Counts a vote that an acceptor has reported. Learners count it even if it breaks a rule.
    fn count(&mut self, node: NodeId, vote: Vote<R>) -> RuleResult {
        let allowed = self.check_vote(node, vote);
        self.tally(node, vote);
        allowed
    }

    /// Checks that a vote is for a client's value, follows the rules for proposals, and is the only one in its ballot.
    fn check_vote(&mut self, node: NodeId, vote: Vote<R>) -> RuleResult {
        let Vote { ballot, value } = vote;
        if !self.asked.contains(&value) {
            let why = format!("{node} voted for {value}, but no client asked for it");
            return Err(VALIDITY.violation(why));
        }

        // The proposer may have crashed after its own vote, before its proposal was sent.
        let proposed = if ballot.is_free() { None } else { Some(value) };
        self.propose(node, ballot, proposed)?;

        if let Some(last) = self.sent[node.index()].vote
            && last.ballot == ballot
            && last.value != value
        {
            self.cite.against_vote(last, format!("votes for {value} in the same ballot"));
            let why =
                format!("{node} voted for both {value} and {} in ballot {ballot}", last.value);
            return Err(BALLOT_UNIQUENESS.violation(why));
        }
        Ok(())
    }

    /// Adds a vote to its ballot. If it completes a quorum, the value is chosen.
    fn tally(&mut self, node: NodeId, vote: Vote<R>) {
        let Vote { ballot, value } = vote;

        // Remember the acceptor's highest vote.
        let sent = &mut self.sent[node.index()];
        if sent.vote.is_none_or(|last| last.ballot <= ballot) {
            sent.vote = Some(vote);
        }

        // Count the vote, and stop unless it is new and its value has a quorum.
        let quorum = self.quorum(ballot);
        let poll = self.ballots.entry(ballot).or_default();
        poll.voters.insert(node);
        let voters = poll.voters_of(value);
        let is_news = voters.insert(node);
        if !is_news || voters.len() < quorum {
            return;
        }

        // The value is chosen. It must be the same as the first chosen one (P2).
        if self.chosen.iter().all(|known| known.vote.value != value) {
            self.chosen.push(Choice { at: self.now, vote, voters: *voters });
        }
        let first = self.chosen[0].vote;
        if first.value != value {
            self.conflict = Some(Conflict { first, second: vote, node, cite: self.cite });
        }
    }

    /// A node decides only once, and only for the chosen value.
    fn decide(&mut self, node: NodeId, value: Value) -> RuleResult {
        let sent = &mut self.sent[node.index()];
        match sent.decided {
            Some(earlier) if earlier != value => {
                self.cite.second_decision(earlier, value);
                let why = format!("{node} decided {value}, but had already decided {earlier}");
                return Err(INTEGRITY.violation(why));
            }
            _ => sent.decided = Some(value),
        }

        match self.chosen.first().map(|choice| choice.vote) {
            Some(Vote { value: chosen, .. }) if chosen == value => Ok(()),
            Some(vote @ Vote { ballot, value: chosen }) => {
                self.cite.unchosen(value, vec![vote]);
                let why =
                    format!("{node} decided {value}, but {chosen} was chosen in ballot {ballot}");
                Err(LEARNER_CONSISTENCY.violation(why))
            }
            None => {
                let ballots = self.ballots.iter().filter(|(_, poll)| poll.votes_for(value) > 0);
                let votes = ballots.map(|(ballot, _)| Vote { ballot: *ballot, value });
                self.cite.unchosen(value, votes.rev().take(CITED_BALLOTS).collect());
                let why = format!("{node} decided {value}, but no value was chosen");
                Err(LEARNER_CONSISTENCY.violation(why))
            }
        }
    }
}

impl<R: Number> Rules<R> {
    /// Takes what happened before the run, in the order of the ballots.
    pub(crate) fn start_from(&mut self, key: Key, given: &Given<R>) -> RuleResult {
        let Some(place) = self.place(key, given.len()) else { return Ok(()) };
        let mut votes = BTreeMap::new();
        for (node, (promised, vote)) in (0..).map(NodeId).zip(given) {
            place.sent[node.index()].promised = *promised;
            place.asked.extend(vote.map(|vote| vote.value));
            votes.extend(vote.map(|vote| ((vote.ballot, node), vote)));
        }
        votes.into_iter().try_for_each(|((_, node), vote)| place.count(node, vote))
    }

    /// Checks one effect of a step: a message or a decision.
    #[inline]
    fn observe<P: Decides<Number = R>>(
        &mut self,
        effect: &Effect<P>,
        step: &Step<'_, P>,
        incarnation: u32,
        nodes: usize,
    ) -> RuleResult {
        match effect {
            Effect::Send { message, .. } => {
                let Some((key, saying)) = P::saying(message) else { return Ok(()) };
                let Some(place) = self.place(key, nodes) else { return Ok(()) };
                place.now = step.at;
                let found = place.hear(step.node, incarnation, saying);

                // A vote may also have chosen a second value. `agreement` reports that separately.
                if let Some(conflict) = place.conflict.take() {
                    self.conflict = Some(conflict);
                }
                found
            }
            Effect::Claim(claim) => {
                let Fact::Decides { slot, value, .. } = claim.fact else { return Ok(()) };
                let Some(place) = self.place(slot as Key, nodes) else { return Ok(()) };
                place.decide(step.node, value)
            }
            _ => Ok(()),
        }
    }

    /// Reports a second chosen value, once.
    fn agreement(&mut self) -> RuleResult {
        let Some(Conflict { first, second, node, cite }) = self.conflict.take() else {
            return Ok(());
        };
        cite.two_choices(first, second, node);
        Err(AGREEMENT.violation(format!(
            "{} was chosen in ballot {} by the vote of {node}, but {} had been chosen in ballot {}",
            second.value, second.ballot, first.value, first.ballot
        )))
    }

    /// What is known of a decision; none if it is forgotten.
    fn place(&mut self, key: Key, nodes: usize) -> Option<&mut Place<R>> {
        if key <= self.forgotten {
            return None;
        }
        if self.places.len() == DECISIONS && !self.places.contains_key(&key) {
            let lowest = self.places.pop_first();
            self.forgotten = lowest.map_or(self.forgotten, |(key, _)| key);
        }
        let cite = Citations { key, find: self.find };
        let new = || Place { commit_quorum: self.commit_quorum, ..Place::new(nodes, cite) };
        (key > self.forgotten).then(|| self.places.entry(key).or_insert_with(new))
    }
}

impl<P: Decides> Invariant<P> for Rules<P::Number> {
    const PROPERTIES: &'static [&'static str] = &[
        VALIDITY.name,
        AGREEMENT.name,
        INTEGRITY.name,
        LEARNER_CONSISTENCY.name,
        BALLOT_UNIQUENESS.name,
        PROPOSAL_RULE.name,
        PROMISE_INTEGRITY.name,
    ];

    /// Checks what a node sends and decides in one step. Returns the first violation.
    #[inline]
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        let count = nodes.len();

        // An exercise may start with promises and votes that are already given.
        if self.incarnations.is_empty() {
            self.incarnations.resize(count, 0);
            self.find = find::<P>;
            self.commit_quorum = P::commit_quorum(nodes.config(), count);
            if let Some((key, given)) = P::given(nodes.config()) {
                self.start_from(key, &given)?;
            }
        }

        // Count the restarts, because a proposer must not use a ballot again after one.
        if matches!(step.cause, Cause::Boot) {
            self.incarnations[step.node.index()] += 1;
        }
        let incarnation = self.incarnations[step.node.index()];

        // Record the value that a client asks for, because only such values may be proposed.
        if let Cause::Request(request) = &step.cause
            && let Some(value) = request.op.value()
            && let Some(place) = self.place(request.op.key(), count)
            && !place.asked.contains(&value)
        {
            place.asked.push(value);
        }

        // Check each effect, and whether it has chosen a second value. Go on after a violation, so that every effect is
        // recorded.
        let mut verdict = Ok(());
        for effect in step.effects {
            let of_effect = self.observe(effect, step, incarnation, count);
            if verdict.is_ok() {
                verdict = of_effect.and_then(|()| self.agreement());
            }
        }
        verdict?;
        self.agreement()
    }

    /// No node need know when a value is chosen. Of many decisions, only those with two values are news.
    fn highlights(&self) -> Vec<Highlight> {
        const FEW: usize = 4;
        let mut all = Vec::new();
        for (key, place) in self
            .places
            .iter()
            .filter(|(_, place)| self.places.len() <= FEW || place.chosen.len() > 1)
        {
            for &Choice { at, vote: Vote { ballot, value }, voters } in &place.chosen {
                let voters = sim_core::words::join(&Vec::from_iter(
                    voters.iter().map(|node| node.to_string()),
                ));
                let text = format!(
                    "value {value} is chosen for decision {key}: accepted by {voters} in ballot {ballot}"
                );
                all.push(Highlight { at, text, kind: "chosen values" });
            }
        }
        all
    }
}
