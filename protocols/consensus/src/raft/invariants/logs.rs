//! Logs: leaders only append, and logs match.

use super::super::log::{Index, Term};
use super::super::message::Record;
use super::super::{Raft, Role, start};
use super::{PerMachine, premises};
use crate::raft::promises::{LEADER_APPEND_ONLY, LOG_MATCHING};
use sim_core::context::Kinds;
use sim_core::outcome::EXPECTED;
use sim_core::{Effect, Invariant, NodeId, Nodes, Service, Step, Violation, because};
use smallvec::SmallVec;
use std::collections::VecDeque;

/// While a server leads, its log only grows: the entries that it has stay as they are (Fig. 3).
#[derive(Clone, Debug, Default)]
pub struct LeaderAppendOnly(PerMachine<Option<Led>>);

/// The log of a leader after its last step.
#[derive(Clone, Copy, Debug)]
struct Led {
    term: Term,
    last: Index,
    chain: u64,
}

impl<S: Service> Invariant<Raft<S>> for LeaderAppendOnly {
    const PROPERTIES: &'static [&'static str] = &[LEADER_APPEND_ONLY.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
        let known = self.0.of(nodes, step.machine);
        if raft.role() != Role::Leader {
            *known = None;
            return Ok(());
        }

        // The hash up to the previous end of the log must not have changed, unless a snapshot has replaced that part.
        let term = raft.term();
        let log = raft.log();
        if let Some(before) = *known
            && before.term == term
            && before.last >= log.base()
            && log.chain_at(before.last) != Some(before.chain)
        {
            because(move |past| {
                premises::election(past, term);
                past.now(format!("changes its log up to entry {}, and still leads", before.last));
            });
            let why = format!(
                "{}, leader of term {term}, changed or deleted entries of its log up to entry {}",
                step.node, before.last
            );
            return Err(LEADER_APPEND_ONLY.violation(why));
        }

        let last = log.last_index();
        *known = log.chain_at(last).map(|chain| Led { term, last, chain });
        Ok(())
    }
}

/// An index and a term identify an entry and the whole log before it, on all servers (Fig. 3).
///
/// For the newest indices, the check remembers the term of each entry that was ever written and a hash of the log up to
/// it. Entries written at older indices are not checked.
#[derive(Clone, Debug, Default)]
pub struct LogMatching {
    base: Index,
    written: VecDeque<SmallVec<[Written; 2]>>,
}

/// An entry in a log, or the end of a snapshot.
#[derive(Clone, Copy, Debug)]
struct Written {
    term: Term,
    chain: u64,
    by: NodeId,
    /// The number of the step, or 0 before the run.
    step: u64,
}

/// Number of indices that are remembered, and of terms at each index.
const INDICES: usize = 1 << 14;
const TERMS: usize = 16;

impl LogMatching {
    /// Returns an earlier entry that contradicts this one.
    fn observe(&mut self, index: Index, new: Written) -> Option<Written> {
        if self.written.is_empty() {
            self.base = index;
        }

        // Move the window of remembered indices forward until it covers this one.
        while index >= self.base + self.written.len() as u64 {
            if self.written.len() == INDICES {
                self.written.pop_front();
                self.base += 1;
            }
            self.written.push_back(SmallVec::new());
        }

        // At one index, equal terms must have equal hashes, and different terms different ones.
        let position = index.checked_sub(self.base)?;
        let known = &mut self.written[position as usize];
        match known.iter().find(|old| old.term == new.term || old.chain == new.chain) {
            Some(old) => ((old.term, old.chain) != (new.term, new.chain)).then_some(*old),
            None => {
                if known.len() == TERMS {
                    known.remove(0);
                }
                known.push(new);
                None
            }
        }
    }

    /// Remembers the logs with which the servers have started.
    #[cold]
    fn on_given<S: Service>(&mut self, nodes: &Nodes<Raft<S>>) {
        let start = &nodes.config().start;
        for (by, server) in (0..).map(NodeId).zip(start.servers().unwrap_or_default()) {
            let mut log = super::super::log::Log::<S>::default();
            for (index, &term) in (1..).zip(server.log) {
                log.push(start::entry(term));
                self.observe(
                    index,
                    Written { term, chain: log.chain_at(index).unwrap_or_default(), by, step: 0 },
                );
            }
        }
    }

    /// Checks what a server has at an index, in its log or as the end of a snapshot.
    fn on_at<S: Service>(
        &mut self,
        (index, term, chain): (Index, Term, u64),
        step: &Step<'_, Raft<S>>,
    ) -> Result<(), Violation> {
        let Some(old) =
            self.observe(index, Written { term, chain, by: step.node, step: step.number })
        else {
            return Ok(());
        };
        because(move |past| {
            past.step(old.step, format!("has an entry of term {} at index {index}", old.term));
            past.now(if old.term == term {
                "has that entry too, but a different log before it".to_owned()
            } else {
                format!("has the same log, but takes that entry to be of term {term}")
            });
        });
        let actual = if old.term == term { "other entries" } else { "the same entries" };
        let why = format!(
            "{} has an entry of term {term} at index {index}, but its log up to there differs from another log with \
             this entry, or equals a log with an entry of another term{EXPECTED}the log up to {index}@{} that {} \
             wrote first\nActual: {actual}, up to {index}@{term}",
            step.node, old.term, old.by
        );
        Err(LOG_MATCHING.violation(why))
    }

    fn on_entry<S: Service>(
        &mut self,
        raft: &Raft<S>,
        index: Index,
        step: &Step<'_, Raft<S>>,
    ) -> Result<(), Violation> {
        let log = raft.log();
        let (Some(term), Some(chain)) = (log.term_at(index), log.chain_at(index)) else {
            return Ok(());
        };
        self.on_at((index, term, chain), step)
    }
}

impl<S: Service> Invariant<Raft<S>> for LogMatching {
    const PROPERTIES: &'static [&'static str] = &[LOG_MATCHING.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::WRITES);

    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        if self.written.is_empty() {
            self.on_given(nodes);
        }

        for effect in step.effects {
            match effect {
                Effect::Append { record: Record::Entry { index, .. }, .. } => {
                    let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
                    self.on_entry(raft, *index, step)?;
                }
                Effect::Rewrite { records, .. } => {
                    let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
                    // A new journal starts with the term and the vote. The snapshot follows.
                    if let Some(Record::Snapshot(snapshot)) = records.get(1) {
                        let end = (snapshot.index, snapshot.term, snapshot.chain);
                        self.on_at(end, step)?;
                    }
                    self.on_entry(raft, raft.log().last_index(), step)?;
                }
                _ => {}
            }
        }
        Ok(())
    }
}
