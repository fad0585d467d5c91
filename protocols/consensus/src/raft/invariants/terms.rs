//! Terms, votes and indices: they never decrease, old messages change nothing, and neither does a Pre-Vote.

use super::super::log::{Index, Term};
use super::super::message::{AppendResult, Message};
use super::super::{Raft, Role};
use super::{PerMachine, premises};
use crate::raft::promises::{MONOTONICITY, PRE_VOTE_FREE, STALE_REJECTION};
use sim_core::context::{Kinds, Target};
use sim_core::{
    Cause, Effect, Invariant, NodeId, NodeSet, Nodes, Past, Service, Step, Violation, because,
};

/// Terms never decrease and each term has one vote. This also holds across restarts, as far as other servers have
/// received the term or the vote. A server also keeps the log entries that it has acknowledged to the leader of its
/// term. Between two restarts, the commit index, the applied index and the snapshot index
/// never decrease. Within a term, the match index that a leader keeps for a follower never decreases, as long as the
/// follower belongs to the cluster.
///
/// Messages of an old term change nothing (section 5.1). The receiver of such a request refuses it and does nothing
/// else. It ignores answers to its own old messages.
#[derive(Clone, Debug, Default)]
pub struct Monotonicity(PerMachine<Known>);

/// A server after its last step, and what it has sent.
#[derive(Clone, Debug, Default)]
struct Known {
    term: Term,
    voted_for: Option<NodeId>,
    commit: Index,
    applied: Index,
    snapshot: Index,
    /// The number of the last step that has changed its term, its commit index or its snapshot.
    since: u64,
    /// The term in which it leads, if it leads. The match indices below belong to this term.
    leads_in: Option<Term>,
    matched: Vec<Index>,
    peers: NodeSet,
    sent_term: Term,
    sent_vote: Option<NodeId>,
    /// The last log entry that it has acknowledged, and the term of the leader.
    acknowledged: (Term, Index),
}

impl Known {
    /// Remembers the state of the server after its step.
    fn remember<S: Service>(&mut self, raft: &Raft<S>, step: u64) {
        if (self.term, self.commit, self.snapshot)
            != (raft.term(), raft.commit_index(), raft.snapshot_index())
        {
            self.since = step;
        }
        self.term = raft.term();
        self.voted_for = raft.voted_for();
        self.commit = raft.commit_index();
        self.applied = raft.last_applied();
        self.snapshot = raft.snapshot_index();

        // A server that leaves the peers starts from 0 if it returns.
        if self.peers != raft.peers() {
            for left in self.peers.without(raft.peers()).iter() {
                if let Some(matched) = self.matched.get_mut(left.index()) {
                    *matched = 0;
                }
            }
            self.peers = raft.peers();
        }
    }

    /// Why the state of a restarted server contradicts messages that it sent before.
    #[cold]
    fn across_restarts<S: Service>(&self, raft: &Raft<S>) -> Option<String> {
        let term = raft.term();
        let sent_term = self.sent_term;
        if term < sent_term {
            because(move |past| {
                let sends = past.sent(|message: &Message<S>| {
                    is_binding(message) && message.term() == sent_term
                });
                sends.by(past.node()).first(format!("sends a message in term {sent_term}"));
                past.now(format!("restarts in term {term}"));
            });
            return Some(format!(
                "restarted in term {term}, but had already sent messages in term {sent_term}"
            ));
        }
        if self.has_lost_entries(raft) {
            return Some(format!("restarted and {}", self.lost_entries(raft)));
        }
        let vote = (term == sent_term).then_some(self.sent_vote).flatten()?;
        (raft.voted_for() != Some(vote)).then(|| {
            because(move |past| {
                cite_vote::<S>(past, term, vote);
                past.now("restarts without that vote");
            });
            format!("restarted and lost its vote for {vote} in term {term}")
        })
    }

    /// Whether the log lacks entries that only another leader could have replaced.
    #[inline]
    fn has_lost_entries<S: Service>(&self, raft: &Raft<S>) -> bool {
        let (term, last) = self.acknowledged;
        term == raft.term() && raft.log().last_index() < last
    }

    fn lost_entries<S: Service>(&self, raft: &Raft<S>) -> String {
        let (term, last) = self.acknowledged;
        let first = raft.log().last_index() + 1;
        because(move |past| {
            let sends =
                past.sent(|message: &Message<S>| (message.term(), stored(message)) == (term, last));
            sends.by(past.node()).first(format!("acknowledges its log up to entry {last}"));
            past.now(format!("no longer has entry {first}"));
        });
        format!(
            "lost the log entries from {first} to {last}, which it had acknowledged in term {term}"
        )
    }

    /// Whether nothing decreased. This fast test is enough for most steps.
    #[inline]
    fn has_kept<S: Service>(&self, raft: &Raft<S>) -> bool {
        let vote_kept = self.voted_for.is_none() || raft.voted_for() == self.voted_for;
        self.term <= raft.term()
            && (vote_kept || self.term < raft.term())
            && self.commit <= raft.commit_index()
            && self.applied <= raft.last_applied()
            && self.snapshot <= raft.snapshot_index()
            && !self.has_lost_entries(raft)
    }

    /// What decreased in this step.
    #[inline]
    fn in_one_incarnation<S: Service>(&self, raft: &Raft<S>) -> Option<String> {
        if self.has_kept(raft) { None } else { self.decreased(raft) }
    }

    #[cold]
    fn decreased<S: Service>(&self, raft: &Raft<S>) -> Option<String> {
        let went_back = |counter: &'static str, before: u64, now: u64| {
            (now < before).then(|| {
                let since = self.since;
                because(move |past| {
                    past.step(since, format!("has the {counter} {before}"));
                    past.now(format!("goes back to {counter} {now}"));
                });
                format!("went back from {counter} {before} to {now}")
            })
        };
        let lost_vote = || {
            let vote = self.voted_for.filter(|vote| raft.voted_for() != Some(*vote))?;
            let now = raft.voted_for().map_or("no server".to_string(), |now| now.to_string());
            let term = self.term;
            because(move |past| {
                cite_vote::<S>(past, term, vote);
                past.now("changes that vote in the same term");
            });
            Some(format!("changed its vote in term {} from {vote} to {now}", self.term))
        };
        went_back("term", self.term, raft.term())
            .or_else(|| if raft.term() == self.term { lost_vote() } else { None })
            .or_else(|| went_back("commit index", self.commit, raft.commit_index()))
            .or_else(|| went_back("applied index", self.applied, raft.last_applied()))
            .or_else(|| went_back("snapshot index", self.snapshot, raft.snapshot_index()))
            .or_else(|| self.has_lost_entries(raft).then(|| self.lost_entries(raft)))
    }

    /// The match index of a follower before and after this step.
    fn of_follower<S: Service>(
        &mut self,
        raft: &Raft<S>,
        from: NodeId,
        servers: usize,
    ) -> Option<(Index, Index)> {
        if raft.role() != Role::Leader {
            self.leads_in = None;
            return None;
        }
        if self.leads_in.replace(raft.term()) != Some(raft.term()) {
            self.matched.clear();
            self.matched.resize(servers, 0);
        }
        if !raft.peers().contains(from) {
            return None;
        }
        let now = raft.match_index(from);
        let before = std::mem::replace(self.matched.get_mut(from.index())?, now);
        Some((before, now))
    }

    /// Returns what the server wrongly did with a message of an old term. `follower` is the sender's match index before
    /// and after the step.
    #[cold]
    fn check_old_message<S: Service>(
        &self,
        nodes: &Nodes<Raft<S>>,
        step: &Step<'_, Raft<S>>,
        follower: Option<(Index, Index)>,
    ) -> Option<&'static str> {
        let Cause::Message { from, message } = &step.cause else { return None };
        if !is_of_its_term(message) {
            return None;
        }

        // A leader must not change the match index of the sender.
        if follower.is_some_and(|(before, now)| before != now) {
            return Some("counted it");
        }

        // Find an effect other than the only allowed one: an answer to the sender of a request.
        let is_allowed = |effect: &Effect<_>| match effect {
            Effect::Send { to, .. } => !is_answer(message) && *to == Target::One(*from),
            _ => false,
        };
        if let Some(forbidden) = step.effects.iter().find(|effect| !is_allowed(effect)) {
            return Some(match forbidden {
                Effect::Append { .. } | Effect::Rewrite { .. } | Effect::Sync => "wrote to disk",
                Effect::SetTimer { .. } | Effect::CancelTimer { .. } => "set a timer",
                Effect::Send { .. } => "sent more than an answer",
                Effect::Claim(_)
                | Effect::Reply { .. }
                | Effect::Propose { .. }
                | Effect::Foreign(_) => "acted on it",
            });
        }

        // The sender must get its answer, unless that still waits for the disk.
        let is_silent = step.effects.is_empty() && !nodes.waits_for_disk(step.machine);
        if is_silent && is_to_be_answered(message) {
            return Some("did not answer");
        }
        None
    }

    /// Records what all the messages of a step commit the server to.
    #[inline]
    fn note_all_sent<S: Service>(&mut self, step: &Step<'_, Raft<S>>) {
        if !step.kinds.any_of(Kinds::SENDS) {
            return;
        }
        for effect in step.effects {
            let Effect::Send { to, message } = effect else { continue };
            let to = match to {
                Target::One(to) => Some(*to),
                Target::Peers => None,
            };
            self.note_sent(message, to, step.node);
        }
    }

    /// Records what a sent message commits the server to: its stored entries, its term and its vote.
    fn note_sent<S: Service>(&mut self, message: &Message<S>, to: Option<NodeId>, me: NodeId) {
        self.acknowledged = self.acknowledged.max((message.term(), stored(message)));

        // A Pre-Vote mentions a term that the server has not entered.
        let vote = match message {
            Message::PreVote(_) | Message::PreVoteReply { .. } => return,
            Message::Vote { granted: true, .. } => to,
            Message::RequestVote(_) => Some(me),
            _ => None,
        };
        if message.term() > self.sent_term {
            (self.sent_term, self.sent_vote) = (message.term(), vote);
        } else if message.term() == self.sent_term {
            self.sent_vote = self.sent_vote.or(vote);
        }
    }
}

/// The last entry that a message acknowledges to a leader, or 0.
#[inline]
fn stored<S: Service>(message: &Message<S>) -> Index {
    match *message {
        Message::Appended { outcome: AppendResult::Matched(index), .. } => index,
        Message::Installed { last_index, wanted: None, .. } => last_index,
        _ => 0,
    }
}

/// Whether the sender of a message has entered the message's term.
fn is_binding<S: Service>(message: &Message<S>) -> bool {
    !matches!(message, Message::PreVote(_) | Message::PreVoteReply { .. })
}

/// Cites the vote of the server that takes the violating step.
fn cite_vote<S: Service>(past: &Past, term: Term, candidate: NodeId) {
    let votes = past.sent(|message: &Message<S>| {
        let is_vote =
            matches!(message, Message::Vote { granted: true, .. } | Message::RequestVote(_));
        is_vote && message.term() == term
    });
    votes.by(past.node()).first(format!("votes for {candidate} in term {term}"));
}

/// Whether a message is valid only in its term. The papers' figures do not cover the messages about reads.
fn is_of_its_term<S: Service>(message: &Message<S>) -> bool {
    !matches!(
        message,
        Message::ReadIndex { .. } | Message::ReadIndexReply { .. } | Message::OwnSync { .. }
    )
}

fn is_answer<S: Service>(message: &Message<S>) -> bool {
    matches!(
        message,
        Message::PreVoteReply { .. }
            | Message::Vote { .. }
            | Message::Appended { .. }
            | Message::Installed { .. }
    )
}

/// Whether the sender must learn the new term. A server that hears from a leader need not answer a candidate.
fn is_to_be_answered<S: Service>(message: &Message<S>) -> bool {
    matches!(
        message,
        Message::PreVote(_) | Message::AppendEntries(_) | Message::InstallSnapshot { .. }
    )
}

impl<S: Service> Invariant<Raft<S>> for Monotonicity {
    const PROPERTIES: &'static [&'static str] = &[MONOTONICITY.name, STALE_REJECTION.name];

    /// Compares a server with its state before the step, and with the messages that it has sent.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
        let known = self.0.of(nodes, step.machine);

        // After a restart, only what the server has sent binds it. Otherwise nothing may decrease, and a message of an
        // old term may change nothing.
        let mut stale = None;
        let decrease = match &step.cause {
            Cause::Boot => {
                known.leads_in = None;
                known.across_restarts(raft)
            }
            Cause::Message { from, message } => {
                let match_indices = known.of_follower(raft, *from, nodes.len());
                if message.term() < known.term
                    && let Some(reaction) = known.check_old_message(nodes, step, match_indices)
                {
                    stale = Some((*from, message, reaction));
                }
                let lower_match = match match_indices {
                    Some((before, now)) if now < before => {
                        let from = *from;
                        because(move |past| {
                            let sends = past.sent(|message: &Message<S>| stored(message) == before);
                            sends
                                .by(from)
                                .with(past.node())
                                .first(format!("acknowledges its log up to entry {before}"));
                            past.now(format!("lowers the match index of {from} to {now}"));
                        });
                        Some(format!("went back from match index {before} to {now} for {from}"))
                    }
                    _ => None,
                };
                known.in_one_incarnation(raft).or(lower_match)
            }
            _ => known.in_one_incarnation(raft),
        };

        // Remember the new state and the sent messages, even if the step is a violation.
        let term = known.term;
        known.remember(raft, step.number);
        known.note_all_sent(step);

        // Report a decrease first, then a reaction to an old message.
        if let Some(decrease) = decrease {
            let why = format!("{} {decrease}", step.node);
            return Err(MONOTONICITY.violation(why));
        }

        let Some((from, message, reaction)) = stale else { return Ok(()) };
        let kind = Message::<S>::KINDS[message.kind()];
        let old = message.term();
        let copy = (*message).clone();
        because(move |past| {
            let sends = past.sent(|message: &Message<S>| *message == copy);
            sends.by(from).with(past.node()).last(format!("sends {kind} in term {old}"));
            premises::term::<S>(past, term);
            past.now(format!("does not treat that {kind} as outdated"));
        });
        let why = format!(
            "{} received {kind} of old term {old} in term {term}, and {reaction}",
            step.node
        );
        Err(STALE_REJECTION.violation(why))
    }
}

/// A Pre-Vote request and a granted answer change neither a term nor a vote. There are two exceptions at the sender: a
/// majority of granted answers starts an election, and a refusal with a higher term raises its term.
#[derive(Clone, Debug, Default)]
pub struct PreVoteFree(PerMachine<(Term, Option<NodeId>)>);

impl<S: Service> Invariant<Raft<S>> for PreVoteFree {
    const PROPERTIES: &'static [&'static str] = &[PRE_VOTE_FREE.name];

    /// Checks that a message of a Pre-Vote leaves the term and the vote of its receiver alone.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
        let (term, vote) = (raft.term(), raft.voted_for());
        let (old_term, old_vote) = std::mem::replace(self.0.of(nodes, step.machine), (term, vote));

        // Only the two messages of a Pre-Vote are checked.
        let Cause::Message { message, .. } = &step.cause else { return Ok(()) };
        let event = match message {
            Message::PreVote(_) => "received a pre-vote request",
            Message::PreVoteReply { granted: true, .. } => "received a granted pre-vote",
            _ => return Ok(()),
        };

        // Allow one change: the pre-vote that completes a majority starts an election in the next term.
        let is_unchanged = term == old_term && vote == old_vote;
        let starts_election = matches!(message, Message::PreVoteReply { .. })
            && raft.role() == Role::Candidate
            && term == old_term + 1
            && vote == Some(step.node);
        if is_unchanged || starts_election {
            return Ok(());
        }

        let show =
            |vote: Option<NodeId>| vote.map_or("no server".to_string(), |vote| vote.to_string());
        let why = format!(
            "{} {event} and changed from term {old_term} with a vote for {} to term {term} with a vote for {}",
            step.node,
            show(old_vote),
            show(vote)
        );
        Err(PRE_VOTE_FREE.violation(why))
    }
}
