//! Reads that depend on a round of heartbeats.

use super::super::log::{Index, Term};
use super::super::message::{AppendResult, Message};
use super::super::{Raft, Role};
use super::PerMachine;
use crate::raft::promises::READ_CONFIRMATION;
use sim_core::context::Target;
use sim_core::{
    Answer, Cause, Effect, Fact, Invariant, NodeId, NodeSet, Nodes, Past, ReadPath, RequestId,
    Service, Step, Violation, because,
};
use smallvec::SmallVec;

/// Before it serves a read, a leader must rule out that it was replaced without noticing. A majority must therefore
/// confirm a fresh round of heartbeats (thesis, section 6.4, step 3).
///
/// A round is confirmed when a majority of each group of voters has answered it in the leader's term; refusals do not
/// count. The round must have started after the read arrived. The rule is checked directly, because most reads that
/// violate it still return the right value: most leaders were not superseded.
#[derive(Clone, Debug, Default)]
pub struct ReadConfirmation(PerMachine<Leading>);

/// What is known of a server while it leads.
#[derive(Clone, Debug, Default)]
struct Leading {
    term: Term,
    /// The newest round that it has started.
    begun: u64,
    /// For each server, the newest round of this term that it has answered.
    answered: SmallVec<[u64; 8]>,
    /// The newest round that the leader counts as confirmed.
    confirmed: u64,
    /// Its newest configuration after its last step.
    newest: Index,
    /// The waiting readers, each with the newest round when the read arrived.
    waiting: Vec<(Reader, u64)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reader {
    Client(RequestId),
    Follower(NodeId, u64),
}

/// Cites the start of a round by the server of the violating step.
fn cite_round<S: Service>(past: &Past, term: Term, round: u64) {
    let is_of_round = |message: &Message<S>| match message {
        Message::AppendEntries(append) => (append.term, append.round) == (term, round),
        _ => false,
    };
    past.sent(is_of_round).by(past.node()).first(format!("starts heartbeat round {round}"));
}

impl Leading {
    /// Records an answer to a round, or a new read.
    fn note_cause<S: Service>(&mut self, cause: &Cause<'_, Raft<S>>) {
        let reader = match cause {
            Cause::Request(request) if S::is_read(&request.op) => Reader::Client(request.id),
            Cause::Message { from, message } => match message {
                Message::ReadIndex { term, ticket } if *term == self.term => {
                    Reader::Follower(*from, *ticket)
                }
                Message::Appended { term, round, outcome }
                    if *term == self.term && *outcome != AppendResult::OldTerm =>
                {
                    return self.answer(*from, *round);
                }
                Message::Installed { term, round, .. } if *term == self.term => {
                    return self.answer(*from, *round);
                }
                _ => return,
            },
            _ => return,
        };
        self.waiting.push((reader, self.begun));
    }

    fn answer(&mut self, from: NodeId, round: u64) {
        if self.answered.len() <= from.index() {
            self.answered.resize(from.index() + 1, 0);
        }
        let known = &mut self.answered[from.index()];
        *known = round.max(*known);
    }

    /// Why a round that the leader counts as confirmed is not confirmed, by any configuration that it had in this step.
    fn check_confirmed_round<S: Service>(&mut self, raft: &Raft<S>, me: NodeId) -> Option<String> {
        let before = std::mem::replace(&mut self.newest, raft.members().newest().0);
        let round = raft.confirmed_round();
        if std::mem::replace(&mut self.confirmed, round) == round {
            return None;
        }

        let servers = (0..).map(NodeId).zip(&self.answered);
        let answered = servers.filter(|(_, last)| **last >= round).map(|(server, _)| server);
        let answered = answered.collect::<NodeSet>().or(NodeSet::of(me));
        let mut counted = raft.members().since(before);
        let is_enough = counted
            .any(|(_, members)| members.has_quorum(raft.config().quorums().commit(), answered));
        (!is_enough).then(|| {
            let (term, members) = (self.term, raft.members().newest().1);
            because(move |past| {
                cite_round::<S>(past, term, round);
                let answers = |message: &Message<S>| match *message {
                    Message::Appended { term: its, round: last, .. } => its == term && last >= round,
                    _ => false,
                };
                past.sent(answers).with(me).each_node(format!("answers round {round}"));
                past.now("counts the round as confirmed with only these answers");
            });
            format!(
                "{me} counts heartbeat round {round} as confirmed, but only {answered} have answered; \
                 the voters are {members}"
            )
        })
    }

    /// Follows the rounds that a step starts and the reads that it serves. Returns why one was served too early.
    #[inline]
    fn check_served_reads<S: Service>(&mut self, step: &Step<'_, Raft<S>>) -> Option<String> {
        let mut first_problem = None;
        // Whether the next reply needs a confirmed round. The claim before a reply says how the read was served.
        let mut needs_round = false;

        for effect in step.effects {
            match effect {
                Effect::Send { to: Target::One(_), message: Message::AppendEntries(append) } => {
                    self.begun = self.begun.max(append.round);
                }
                Effect::Send {
                    to: Target::One(to),
                    message: Message::ReadIndexReply { ticket, .. },
                } => {
                    let problem = self.serve::<S>(Reader::Follower(*to, *ticket), step.node);
                    first_problem = first_problem.or(problem);
                }
                Effect::Claim(claim) => {
                    needs_round = claim.fact == (Fact::Reads { by: ReadPath::ReadIndex });
                }
                Effect::Reply { id, answer: Answer::Done(_) } if needs_round => {
                    needs_round = false;
                    let problem = self.serve::<S>(Reader::Client(*id), step.node);
                    first_problem = first_problem.or(problem);
                }
                Effect::Reply { id, .. } => self.forget(Reader::Client(*id)),
                _ => {}
            }
        }
        first_problem
    }

    /// Removes a read that was refused or answered in another way.
    fn forget(&mut self, reader: Reader) {
        if let Some(index) = self.waiting.iter().rposition(|(waiting, _)| *waiting == reader) {
            self.waiting.remove(index);
        }
    }

    /// Why a read was served too early.
    fn serve<S: Service>(&mut self, reader: Reader, me: NodeId) -> Option<String> {
        // A repeated request is served once per arrival, the oldest arrival first.
        let index = self.waiting.iter().position(|(waiting, _)| *waiting == reader)?;
        let (_, begun) = self.waiting.remove(index);
        let (term, confirmed) = (self.term, self.confirmed);
        (confirmed <= begun).then(|| {
            because(move |past| {
                cite_round::<S>(past, term, confirmed);
                match reader {
                    Reader::Client(id) => past.requested(id).by(me).last(format!("gets the read {id}")),
                    Reader::Follower(from, _) => {
                        let asks = |message: &Message<S>| matches!(message, Message::ReadIndex { .. });
                        past.received(asks).by(me).with(from).last(format!("gets a read from {from}"));
                    }
                }
                past.now("serves the read, although no later round is confirmed");
            });
            format!(
                "{me} served a read that arrived after the start of round {begun}, but only round {} was confirmed",
                self.confirmed
            )
        })
    }
}

impl<S: Service> Invariant<Raft<S>> for ReadConfirmation {
    const PROPERTIES: &'static [&'static str] = &[READ_CONFIRMATION.name];

    /// Follows the rounds and the reads of a leader through one step.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
        let leading = self.0.of(nodes, step.machine);

        // Only a leader is checked, and answers count only within its term.
        if raft.role() != Role::Leader {
            (leading.term, leading.confirmed) = (0, raft.confirmed_round());
            return Ok(());
        }
        if leading.term != raft.term() {
            let term = raft.term();
            let confirmed = leading.confirmed;
            let newest = leading.newest;
            *leading = Leading { term, confirmed, newest, ..Leading::default() };
        }

        // Record the answer or the read that has arrived, and check the round that the leader counts as confirmed.
        leading.note_cause(&step.cause);
        let wrong_round = leading.check_confirmed_round(raft, step.node);

        // Each read that is served needs a confirmed round that started after its arrival.
        let early_read = leading.check_served_reads(step);
        let Some(why) = wrong_round.or(early_read) else { return Ok(()) };
        Err(READ_CONFIRMATION.violation(why))
    }
}
