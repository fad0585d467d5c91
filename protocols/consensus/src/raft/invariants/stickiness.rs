//! Needless elections: a leader stays as long as a majority hears from it in time.

use super::super::log::Term;
use super::super::message::{AppendResult, Message};
use super::super::{Raft, Role};
use super::{PerMachine, PreVoteFree, premises};
use crate::raft::promises::{LEADER_STICKINESS, PRE_VOTE_FREE};
use sim_core::context::Target;
use sim_core::{
    Cause, Effect, Invariant, NodeId, NodeSet, Nodes, Service, Span, Step, Time, Violation, because,
};

/// With `pre-vote` and `check-quorum`, servers that were cut off or removed do not disturb a healthy leader. Five rules
/// of the thesis together guarantee this, and each is checked in the step that would violate it:
///
/// - A server that hears from a leader, or leads, grants no pre-vote (9.6).
/// - It also ignores RequestVote (4.2.3).
/// - A server starts an election only after a majority has granted its pre-vote (9.6), or if the leader asks for the
///   election (3.10).
/// - A term begins only with an election.
/// - A leader gives up its term only if no majority has answered for an election timeout (6.2), or if it was removed
///   (4.2.2).
///
/// A pre-vote also changes nothing. This holds with any options.
///
/// Half of the voters may be enough here: `election-safety` checks that a majority elects the leader.
#[derive(Clone, Debug, Default)]
pub struct LeaderStickiness {
    pre_votes: PreVoteFree,
    servers: PerMachine<Known>,
    /// The highest term in which a server has started an election.
    begun: Term,
}

/// A server after its last step.
#[derive(Clone, Debug, Default)]
struct Known {
    term: Term,
    voted_for: Option<NodeId>,
    leads: bool,
    /// When it last heard from a leader, by its own clock; none since its restart.
    heard: Option<Time>,
    /// The servers that have granted its pre-vote for this term.
    granted: (Term, NodeSet),
    /// When each server last answered, if it leads.
    answers: Vec<Time>,
}

impl Known {
    /// Whether candidates should leave this server alone. Only a leader or a server that hears from one needs none.
    fn has_leader(&self, now: Time, patience: Span) -> bool {
        self.leads || self.heard.is_some_and(|heard| now - heard < patience)
    }

    /// What the server wrongly did with a message of a candidate, if it hears from a leader.
    #[cold]
    fn lets_in<S: Service>(&self, raft: &Raft<S>, step: &Step<'_, Raft<S>>) -> Option<String> {
        let Cause::Message { from, message } = &step.cause else { return None };
        match message {
            Message::PreVote(ask) if !ask.transfer => {
                let grants = |effect: &Effect<Raft<S>>| {
                    matches!(effect, Effect::Send {
                        to: Target::One(to),
                        message: Message::PreVoteReply { granted: true, .. },
                    } if to == from)
                };
                step.effects.iter().any(grants).then(|| format!("granted {from} a pre-vote"))
            }
            Message::RequestVote(ask) if !ask.transfer => {
                let is_same = (self.term, self.voted_for) == (raft.term(), raft.voted_for());
                (!is_same).then(|| format!("followed {from} into term {}", raft.term()))
            }
            _ => None,
        }
    }

    /// Why a server should not have started an election.
    #[cold]
    fn starts_early<S: Service>(&self, raft: &Raft<S>, step: &Step<'_, Raft<S>>) -> Option<String> {
        if let Cause::Message { message: Message::TimeoutNow { term }, .. } = &step.cause
            && *term == self.term
        {
            return None;
        }
        let (term, granted) = self.granted;
        let mut granted = if term == raft.term() { granted } else { NodeSet::default() };
        granted.insert(step.node);
        let members = raft.members().newest().1;
        let needed = |group: NodeSet| {
            raft.config().quorums().election().size(group.len()).min(group.len().div_ceil(2))
        };
        let is_few = |group: NodeSet| group.and(granted).len() < needed(group);
        members.groups().any(is_few).then(|| {
            let term = raft.term();
            because(move |past| {
                let grants = |message: &Message<S>| *message == Message::PreVoteReply { term, granted: true };
                past.sent(grants).with(past.node()).each_node(format!("grants a pre-vote for term {term}"));
                past.now("starts the election without a majority of pre-votes");
            });
            format!("started an election for term {term} with pre-votes from {granted} only; the voters are {members}")
        })
    }

    /// Why a leader should not have given up its term.
    #[cold]
    fn gives_up<S: Service>(&self, raft: &Raft<S>, me: NodeId, now: Time) -> Option<String> {
        let members = raft.members().newest().1;
        let patience = raft.config().election_timeout.to;
        let answers = (0..).map(NodeId).zip(&self.answers);
        let recent = answers.filter(|(server, at)| *server == me || now - **at <= patience);
        let recent: NodeSet = recent.map(|(server, _)| server).collect();
        (members.voters.contains(me)
            && members.has_quorum(raft.config().quorums().commit(), recent))
        .then(|| {
            let term = raft.term();
            because(move |past| {
                premises::election(past, term);
                for server in recent.iter().filter(|server| *server != me) {
                    let answers = past.received(|message: &Message<S>| {
                        matches!(message, Message::Appended { .. })
                    });
                    answers.by(me).with(server).last(format!("hears from {server}"));
                }
                past.now("steps down, although a quorum has answered in time");
            });
            format!(
                "gave up term {term}, although {recent} answered in time; the voters are {members}"
            )
        })
    }
}

impl<S: Service> Invariant<Raft<S>> for LeaderStickiness {
    const PROPERTIES: &'static [&'static str] = &[PRE_VOTE_FREE.name, LEADER_STICKINESS.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let is_free = self.pre_votes.check(nodes, step);
        let why = match nodes.process(step.machine) {
            Some(raft) if raft.config().pre_vote && raft.config().check_quorum => {
                self.disturbs(raft, nodes, step)
            }
            _ => None,
        };
        is_free?;
        let Some(why) = why else { return Ok(()) };
        Err(LEADER_STICKINESS.violation(format!("{} {why}", step.node)))
    }
}

/// Whether a server hears from the leader of a term. If this happens to a leader of the same term, `election-safety` is
/// violated, and one of the two must give up.
fn hears_leader_of<S: Service>(term: Term, cause: &Cause<'_, Raft<S>>) -> bool {
    let Cause::Message { message, .. } = cause else { return false };
    let is_from_leader =
        matches!(message, Message::AppendEntries(_) | Message::InstallSnapshot { .. });
    is_from_leader && message.term() == term
}

impl LeaderStickiness {
    /// Records the state of a server after its step. Returns which rule it violated, if any.
    #[inline]
    fn disturbs<S: Service>(
        &mut self,
        raft: &Raft<S>,
        nodes: &Nodes<Raft<S>>,
        step: &Step<'_, Raft<S>>,
    ) -> Option<String> {
        let known = self.servers.of(nodes, step.machine);
        let now = nodes.clock(step.machine, step.at);
        let term = raft.term();
        let leads = raft.role() == Role::Leader;

        // Reset a restarted server to its term and its vote. `begun` is the highest term with an election, which may
        // have taken place before a given start.
        if matches!(step.cause, Cause::Boot) {
            self.begun = self.begun.max(nodes.config().start.highest_term());
            *known = Known { term, voted_for: raft.voted_for(), ..Known::default() };
            return None;
        }

        // Record a granted pre-vote, and the start of an election.
        if let Cause::Message { from, message: Message::PreVoteReply { term, granted: true } } =
            &step.cause
        {
            known.count_pre_vote(*from, *term);
        }
        let starts_election = raft.role() == Role::Candidate && term > known.term;
        if starts_election {
            self.begun = self.begun.max(term);
        }

        // Check the one rule that applies: for a new election, a new term, a leader that steps down, or a voter that
        // still has a leader.
        let steps_down = known.leads && !leads && term == known.term;
        let is_asked_to_vote = matches!(
            step.cause,
            Cause::Message { message: Message::PreVote(_) | Message::RequestVote(_), .. }
        );
        let why = if starts_election {
            known.starts_early(raft, step)
        } else if term > self.begun {
            Some(format!("entered term {term}, in which no server has started an election"))
        } else if steps_down && !hears_leader_of(term, &step.cause) {
            known.gives_up(raft, step.node, now)
        } else if is_asked_to_vote && known.has_leader(now, raft.config().election_timeout.from) {
            let leader = if known.leads { "leads" } else { "hears from a leader" };
            let (leads, term) = (known.leads, known.term);
            known.lets_in(raft, step).map(|why| {
                because(move |past| {
                    if leads {
                        premises::election(past, term);
                    } else {
                        premises::contact::<S>(past);
                    }
                    past.now(format!("supports a candidate, although it {leader}"));
                });
                format!("{why}, although it {leader}")
            })
        } else {
            None
        };

        // Remember the state for the next step. A new leader counts every server as having just answered.
        if leads && !known.leads {
            known.answers.clear();
            known.answers.resize(nodes.len(), now);
        }
        known.term = term;
        known.voted_for = raft.voted_for();
        known.leads = leads;
        if let Cause::Message { from, message } = &step.cause {
            known.note(*from, message, now);
        }
        why
    }
}

impl Known {
    /// Counts a granted pre-vote. Only those for the highest term are kept.
    #[inline]
    fn count_pre_vote(&mut self, voter: NodeId, term: Term) {
        if term > self.granted.0 {
            self.granted = (term, NodeSet::default());
        }
        if term == self.granted.0 {
            self.granted.1.insert(voter);
        }
    }

    /// Remembers that the server has heard from a leader or a follower.
    #[inline]
    fn note<S: Service>(&mut self, from: NodeId, message: &Message<S>, now: Time) {
        match message {
            Message::AppendEntries(_) | Message::InstallSnapshot { .. }
                if message.term() == self.term =>
            {
                self.heard = Some(now);
            }
            Message::Appended { outcome: AppendResult::OldTerm, .. } => {}
            Message::Appended { term, .. } | Message::Installed { term, .. }
                if self.leads && *term == self.term =>
            {
                if let Some(answer) = self.answers.get_mut(from.index()) {
                    *answer = now;
                }
            }
            _ => {}
        }
    }
}
