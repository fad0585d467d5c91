//! Elections: each term has at most one leader, and a majority elected it.

use super::super::Raft;
use super::super::log::{Index, Term};
use super::super::message::Message;
use super::{PerMachine, premises};
use crate::raft::promises::ELECTION_SAFETY;
use checkers::safety::SingleLeader;
use sim_core::context::{Kinds, Target};
use sim_core::{
    Effect, Fact, Invariant, NodeId, NodeSet, Nodes, Service, Step, VecMap, Violation, because,
};

/// No term has two leaders (Fig. 3). To win, a candidate needs votes of that term from more than half of all voters
/// (section 5.2), or from a majority of each group of voters during joint consensus (section 6). Without a majority,
/// a second leader could be elected in the same term.
#[derive(Clone, Debug, Default)]
pub struct ElectionSafety {
    leaders: SingleLeader,
    /// The voters of each candidate, by term.
    votes: VecMap<(Term, NodeId), NodeSet>,
    /// The newest configuration of each server after its last step. It decides how many votes the server needs.
    newest: PerMachine<Index>,
}

/// Maximum number of candidacies that are remembered.
const CANDIDACIES: usize = 128;

impl ElectionSafety {
    #[cold]
    fn vote(&mut self, term: Term, candidate: NodeId, voter: NodeId) {
        self.votes.entry((term, candidate)).or_default().insert(voter);
        if self.votes.len() > CANDIDACIES {
            self.votes.pop_first();
        }
    }

    /// Why a leader was not properly elected.
    #[cold]
    fn elect<S: Service>(&self, raft: &Raft<S>, newest: Index, me: NodeId) -> Option<String> {
        let (first, _) = self.votes.first_key_value()?;
        let candidacy = (raft.term(), me);
        let voters = self.votes.get(&candidacy).copied().unwrap_or_default().or(NodeSet::of(me));
        let members = raft.members().at(newest);
        let is_enough =
            *first > candidacy || members.has_quorum(raft.config().quorums().election(), voters);
        (!is_enough).then(|| {
            let term = raft.term();
            because(move |past| {
                let campaigns = past.claimed(|fact| *fact == Fact::Campaigns { epoch: term });
                campaigns.by(me).last(format!("votes for itself in term {term}"));
                premises::votes::<S>(past, term, me);
                past.now("becomes the leader with only these votes");
            });
            format!("{me} became leader of term {term} with votes from {voters} only; the voters are {members}")
        })
    }
}

impl<S: Service> Invariant<Raft<S>> for ElectionSafety {
    const PROPERTIES: &'static [&'static str] = &[ELECTION_SAFETY.name];
    // Any write can activate a configuration.
    const CONCERNS: Option<Kinds> = Some(Kinds::SENDS.and(Kinds::CLAIMS).and(Kinds::WRITES));

    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let violation = |why| Err(ELECTION_SAFETY.violation(why));
        if let Err(why) = self.leaders.observe(step) {
            return violation(why);
        }

        // Count the votes as they are sent. A new leader needs a quorum of the configuration that it had before this
        // step.
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
        let newest = raft.members().newest().0;
        let newest = std::mem::replace(self.newest.of(nodes, step.machine), newest);
        for effect in step.effects {
            match effect {
                Effect::Send {
                    to: Target::One(to),
                    message: Message::Vote { term, granted: true },
                } => {
                    self.vote(*term, *to, step.node);
                }
                Effect::Claim(claim) if claim.fact == (Fact::Leads { epoch: raft.term() }) => {
                    if let Some(why) = self.elect(raft, newest, step.node) {
                        return violation(why);
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}
