//! Committed entries: a quorum has acknowledged them, and every later leader has them.
//!
//! Both properties depend on what servers have acknowledged durably, so one structure records this for both.

use super::super::log::{Index, Term};
use super::super::message::Record;
use super::super::{Raft, Role};
use super::PerMachine;
use super::premises::{self, acknowledged};
use crate::raft::promises::{COMMITMENT, LEADER_COMPLETENESS};
use sim_core::context::Kinds;
use sim_core::{
    Effect, Fact, Invariant, NodeId, NodeSet, Nodes, Service, Step, Violation, because,
};

/// Leader completeness and commitment.
///
/// No leader may lack an entry that was committed in an earlier term (Fig. 3). An entry counts as committed when a
/// server reports it. It also counts when a quorum of the configuration that is active there has acknowledged an
/// entry of the leader's own term, even if no live server has noticed. For each term, the check remembers only the
/// newest committed entry and a hash of the log up to it, which covers all earlier entries.
///
/// A leader commits an entry only when a majority of each group of its voters has acknowledged it in its term. During
/// joint consensus there are two such groups (section 6). Servers acknowledge only entries that are on their disk.
/// Acknowledgements of learners do not count. An entry of an earlier term is committed only together with a later one
/// of the leader's own term, however many servers have it (section 5.4.2).
#[derive(Clone, Debug, Default)]
pub struct Commits {
    /// For each term, the last index that was committed in it or before its end, and the hash of the log up to there.
    committed: Vec<(Term, Index, u64)>,
    /// What each server has acknowledged in the newest term.
    acknowledged: Acknowledged,
    /// The newest configuration of each server after its last step. The server cannot have counted by a later one.
    newest: PerMachine<Index>,
}

/// What each server has acknowledged durably in the newest term.
#[derive(Clone, Debug, Default)]
struct Acknowledged {
    term: Term,
    by: Vec<Index>,
}

impl Acknowledged {
    /// Records that a server has acknowledged the leader of `term` up to `index`. Returns whether this is new.
    #[inline]
    fn note(&mut self, me: NodeId, term: Term, index: Index) -> bool {
        if term < self.term {
            return false;
        }
        if term > self.term {
            self.term = term;
            self.by.clear();
        }
        if self.by.len() <= me.index() {
            self.by.resize(me.index() + 1, 0);
        }
        let known = &mut self.by[me.index()];
        let is_news = index > *known;
        *known = index.max(*known);
        is_news
    }

    /// The servers that have acknowledged an index in a current term. The set is empty if no server has acknowledged
    /// anything in that term.
    fn holders(&self, term: Term, index: Index) -> NodeSet {
        if term > self.term {
            return NodeSet::default();
        }
        let servers = (0..).map(NodeId).zip(&self.by);
        servers.filter(|(_, held)| **held >= index).map(|(server, _)| server).collect()
    }
}

/// Leader completeness for what was committed before the run.
#[cold]
fn keeps_given<S: Service>(
    given: &crate::raft::start::Start,
    raft: &Raft<S>,
    me: NodeId,
) -> Result<(), Violation> {
    match given.committed() {
        Some((index, term))
            if index >= raft.log().base() && raft.log().term_at(index) != Some(term) =>
        {
            Err(LEADER_COMPLETENESS.violation(format!(
                "{me} became leader without the entry {index}@{term}, \
                which was committed at the start"
            )))
        }
        _ => Ok(()),
    }
}

/// Number of terms that are remembered separately. Commits of older terms are added to the oldest of these.
const COMMIT_TERMS: usize = 64;

impl Commits {
    /// Records that the log up to `index`, with the hash `chain`, was committed in this term.
    fn commit(&mut self, term: Term, index: Index, chain: u64) {
        let position = self.committed.partition_point(|(of, ..)| *of < term);
        match self.committed.get_mut(position) {
            Some(known) if known.0 == term => {
                if index > known.1 {
                    *known = (term, index, chain);
                }
            }
            _ => self.committed.insert(position, (term, index, chain)),
        }

        // Bound the memory: merge the oldest term into the next one.
        if self.committed.len() > COMMIT_TERMS {
            let (_, index, chain) = self.committed.remove(0);
            let (term, newer, _) = self.committed[0];
            if index > newer {
                self.committed[0] = (term, index, chain);
            }
        }
    }

    /// Whether this index is known to be committed in this term, which must be the newest with a commit.
    #[inline]
    fn is_committed(&self, term: Term, index: Index) -> bool {
        self.committed.last().is_some_and(|(of, up_to, _)| *of == term && index <= *up_to)
    }

    /// A server has durably acknowledged the leader of `term` up to `index`.
    #[inline]
    fn acknowledge<S: Service>(&mut self, raft: &Raft<S>, me: NodeId, term: Term, index: Index) {
        if !self.acknowledged.note(me, term, index) || self.is_committed(term, index) {
            return;
        }

        // A server in a later term may have another entry there by now.
        if raft.term() != term || raft.log().term_at(index) != Some(term) {
            return;
        }

        // The configuration that is active there. If a snapshot covers this entry, a later one serves as well.
        let holders = self.acknowledged.holders(term, index);
        let is_enough =
            raft.members().at(index).has_quorum(raft.config().quorums().commit(), holders);
        if let Some(chain) = raft.log().chain_at(index).filter(|_| is_enough) {
            self.commit(term, index, chain);
        }
    }

    /// Leader completeness: a new leader has everything that was committed before its term.
    #[cold]
    fn elect<S: Service>(&self, raft: &Raft<S>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let earlier = self.committed.iter().filter(|(term, ..)| *term < raft.term());
        let Some((term, index, chain)) = earlier.max_by_key(|(_, index, _)| *index) else {
            return Ok(());
        };
        let log = raft.log();
        if *index < log.base() || log.chain_at(*index) == Some(*chain) {
            return Ok(());
        }

        let (term, index, new_term) = (*term, *index, raft.term());
        because(move |past| {
            premises::commit::<S>(past, term, index);
            premises::votes::<S>(past, new_term, past.node());
            past.now(format!("becomes the leader of term {new_term} without that entry"));
        });
        let why = format!(
            "{} became leader of term {}, but its log {}; term {term} had committed up to entry {index}",
            step.node,
            raft.term(),
            match log.term_at(index) {
                Some(own) => format!("has an entry of term {own} at {index}, or differs before it"),
                None => format!("ends at entry {}", log.last_index()),
            }
        );
        Err(LEADER_COMPLETENESS.violation(why))
    }

    /// Checks that a quorum has acknowledged what a leader commits in its own term. `newest` is the index of its
    /// newest configuration before this step. Leaders of old terms are not checked, because acknowledgements are
    /// remembered for the newest term only.
    fn check_quorum<S: Service>(
        &self,
        raft: &Raft<S>,
        slot: Index,
        newest: Index,
        me: NodeId,
    ) -> Result<(), Violation> {
        if raft.role() != Role::Leader {
            return Ok(());
        }
        let Some(term) = raft.log().term_at(slot) else { return Ok(()) };

        // A leader must not count the replicas of an entry from an earlier term (section 5.4.2).
        let own_term = raft.term();
        if term < own_term {
            because(move |past| {
                premises::entry::<S>(past, me, slot, &format!(", which is of term {term}"));
                premises::election(past, own_term);
                past.now(format!("commits entry {slot}, and no entry of term {own_term} with it"));
            });
            let why = format!(
                "{me} committed entry {slot} of term {term} by counting replicas, but it leads term {}",
                raft.term()
            );
            return Err(COMMITMENT.violation(why));
        }

        // Skip the leader of an older term, whose acknowledgements are forgotten.
        if raft.term() < self.acknowledged.term {
            return Ok(());
        }

        // Accept a quorum of any configuration that the leader can have used: from the one that is active at this
        // entry to the newest one before the step.
        let holders = self.acknowledged.holders(raft.term(), slot);
        let last_usable = newest.max(slot);
        let mut usable = raft.members().since(slot).filter(|(index, _)| *index <= last_usable);
        if usable.any(|(_, members)| members.has_quorum(raft.config().quorums().commit(), holders))
        {
            return Ok(());
        }

        let config = raft.members().since(slot).next().map_or(0, |(index, _)| index);
        because(move |past| {
            premises::entry::<S>(past, me, config, ", which sets the voters");
            premises::holders::<S>(past, own_term, slot);
            past.now(format!("commits entry {slot} with only these acknowledgements"));
        });
        let why = format!(
            "{me} committed entry {slot}, which only {holders} have acknowledged; the voters are {}",
            raft.members().at(slot)
        );
        Err(COMMITMENT.violation(why))
    }
}

impl<S: Service> Invariant<Raft<S>> for Commits {
    const PROPERTIES: &'static [&'static str] = &[LEADER_COMPLETENESS.name, COMMITMENT.name];
    // Any write can activate a configuration.
    const CONCERNS: Option<Kinds> = Some(Kinds::SENDS.and(Kinds::CLAIMS).and(Kinds::WRITES));

    /// Follows the acknowledgements, elections and commits of one step.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
        let (newest_config, _) = raft.members().newest();
        let config_before = std::mem::replace(self.newest.of(nodes, step.machine), newest_config);

        // The last index that the server applied in this step.
        let mut decided = None;
        // The first index that the server wrote in this step without asking for a sync.
        let mut unsynced = Index::MAX;
        for effect in step.effects {
            match effect {
                // Track which entries are not on the disk yet.
                Effect::Append { record: Record::Entry { index, .. }, .. } => {
                    unsynced = unsynced.min(*index);
                }
                Effect::Sync => unsynced = Index::MAX,

                // A server may acknowledge only entries that are on its disk.
                Effect::Send { message, .. } => {
                    let Some((term, index)) = acknowledged(message) else { continue };
                    if unsynced <= index {
                        because(move |past| {
                            premises::entry::<S>(past, past.node(), unsynced, "");
                            past.now("acknowledges it before the fsync");
                        });
                        let why = format!(
                            "{} acknowledged its log up to entry {index}, but entry {unsynced} is not on its disk yet",
                            step.node
                        );
                        return Err(COMMITMENT.violation(why));
                    }
                    self.acknowledge(raft, step.node, term, index);
                }

                // Note what is applied, and check that a new leader has every committed entry.
                Effect::Claim(claim) => match claim.fact {
                    Fact::Decides { slot, .. } => decided = Some(slot),
                    Fact::Leads { epoch }
                        if raft.role() == Role::Leader && raft.term() == epoch =>
                    {
                        self.elect(raft, step)?;
                        keeps_given(&nodes.config().start, raft, step.node)?;
                    }
                    _ => {}
                },
                _ => {}
            }
        }

        // The last entry that the server applied covers all earlier ones. Remember it, and check that it had a quorum.
        let Some(slot) = decided else { return Ok(()) };
        if !self.is_committed(raft.term(), slot)
            && let Some(chain) = raft.log().chain_at(slot)
        {
            self.commit(raft.term(), slot, chain);
        }
        self.check_quorum(raft, slot, config_before, step.node)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_acknowledged_in_one_term_is_not_in_the_next() {
        let mut acknowledged = Acknowledged::default();
        assert!(acknowledged.note(NodeId(1), 3, 7));
        assert!(acknowledged.holders(3, 7).contains(NodeId(1)));
        assert!(!acknowledged.holders(3, 8).contains(NodeId(1)));
        assert_eq!(acknowledged.holders(4, 7), NodeSet::default(), "no server has, in term 4");
        assert!(acknowledged.note(NodeId(2), 4, 1) && !acknowledged.note(NodeId(1), 3, 9));
    }
}
