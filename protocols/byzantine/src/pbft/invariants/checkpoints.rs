//! S4, S5 and S8: checks of execution, checkpoints and water marks.

use super::super::Pbft;
use super::super::message::{Digest, Record, Seq, StateDigest, View};
use super::{Ghost, PerMachine};
use crate::pbft::promises::{EXECUTION_ORDER, STABLE_CHECKPOINTS, WATER_MARKS};
use checkers::safety::{cite_gap, cite_state};
use sim_core::context::Kinds;
use sim_core::{
    Cause, Effect, Fact, Invariant, NodeId, Nodes, Service, Step, VecMap, Violation, because,
};

/// S4: a replica executes batches in order and without gaps, and honest replicas reach the same states.
#[derive(Clone, Debug, Default)]
pub struct ExecutionOrder {
    executed: PerMachine<Seq>,
    states: Ghost<Seq, (NodeId, StateDigest)>,
}

impl ExecutionOrder {
    /// Records a replica's state after a sequence number. Explains that it differs from the first one, if it does.
    fn compare_state(&mut self, node: NodeId, seq: Seq, state: StateDigest) -> Option<String> {
        let (first, other) = self.states.first(seq, (node, state));
        (other != state).then(|| {
            cite_state(first, seq);
            format!("{node} has a different state after {seq} than {first}")
        })
    }
}

impl<S: Service> Invariant<Pbft<S>> for ExecutionOrder {
    const PROPERTIES: &'static [&'static str] = &[EXECUTION_ORDER.name];

    /// Checks that a replica executes the sequence numbers in order, and reaches the same states as the others.
    fn check(&mut self, nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        // A restarted replica continues from its last checkpoint.
        if let (Cause::Boot, Some(replica)) = (&step.cause, nodes.process(step.machine)) {
            *self.executed.of(nodes, step.machine) = replica.executed();
        }

        for fact in step.facts() {
            let executed = self.executed.of(nodes, step.machine);
            let wrong = match *fact {
                // Check that no number is skipped. Compare the state too, which is 0 unless a checkpoint is due.
                Fact::Decides { slot, state, .. } => {
                    let before = std::mem::replace(executed, slot);
                    let other_state =
                        if state == 0 { None } else { self.compare_state(step.node, slot, state) };
                    if slot == before + 1 {
                        other_state
                    } else {
                        cite_gap(before, slot);
                        Some(format!("{} executed {slot} directly after {before}", step.node))
                    }
                }

                // A fetched or recovered state may skip sequence numbers.
                Fact::Installs { slot, state } | Fact::Recovers { slot, state } => {
                    *executed = slot;
                    self.compare_state(step.node, slot, state)
                }
                _ => None,
            };

            if let Some(why) = wrong {
                return Err(EXECUTION_ORDER.violation(why));
            }
        }
        Ok(())
    }
}

/// S5: a stable checkpoint is a state that honest replicas reached.
#[derive(Clone, Debug, Default)]
pub struct StableCheckpoints(Ghost<Seq, (NodeId, StateDigest)>);

impl<S: Service> Invariant<Pbft<S>> for StableCheckpoints {
    const PROPERTIES: &'static [&'static str] = &[STABLE_CHECKPOINTS.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(&mut self, nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        for fact in step.facts() {
            let (seq, state) = match *fact {
                Fact::Decides { slot, state, .. } if state != 0 => (slot, state),
                Fact::Compacts { slot } => {
                    let replica = nodes.process(step.machine);
                    let state = replica.and_then(|replica| replica.state_after(slot));
                    let Some(state) = state else { continue };
                    (slot, state)
                }
                _ => continue,
            };

            let (first, other) = self.0.first(seq, (step.node, state));
            if other != state {
                cite_state(first, seq);
                let why = format!(
                    "{} made a checkpoint after {seq} stable, but {first} had reached a different \
                     state there",
                    step.node
                );
                return Err(STABLE_CHECKPOINTS.violation(why));
            }
        }
        Ok(())
    }
}

/// The stable checkpoint in a journal.
fn stable<S: Service>(records: &[Record<S>]) -> Seq {
    let stable = records.iter().find_map(|record| match record {
        Record::Stable(seq) => Some(*seq),
        _ => None,
    });
    stable.unwrap_or(0)
}

/// S8: a replica's log stays between its water marks, and prepared batches in it are never discarded.
#[derive(Clone, Debug, Default)]
pub struct WaterMarks(PerMachine<VecMap<Seq, (View, Digest)>>);

impl WaterMarks {
    /// A sequence number above the stable checkpoint whose prepared batch is missing in the journal.
    fn find_lost<S: Service>(
        prepared: &VecMap<Seq, (View, Digest)>,
        stable: Seq,
        records: &[Record<S>],
    ) -> Option<Seq> {
        let journalled: VecMap<Seq, View> = records
            .iter()
            .filter_map(|record| match record {
                Record::Prepared(vote) => Some((vote.seq, vote.view)),
                _ => None,
            })
            .collect();
        let mut above = prepared.range(stable + 1..);
        let lost = above.find(|(seq, (view, _))| {
            journalled.get(seq).is_none_or(|journalled| journalled < view)
        });
        lost.map(|(seq, _)| *seq)
    }
}

impl<S: Service> Invariant<Pbft<S>> for WaterMarks {
    const PROPERTIES: &'static [&'static str] = &[WATER_MARKS.name];

    /// Checks the replica's log against its water marks, and each rewritten journal against what it had prepared.
    fn check(&mut self, nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        let Some(replica) = nodes.process(step.machine) else { return Ok(()) };
        let me = step.node;

        // The log must lie between the water marks.
        let low = replica.stable();
        let high = replica.high_water_mark();
        let mut problem = None;
        if let Some((first, last)) = replica.logged()
            && (first <= low || last > high)
        {
            problem = Some(format!(
                "{me} has the sequence numbers {first} to {last} in its log, but its water marks are \
                 {low} and {high}"
            ));
        }

        // Follow what the replica has prepared. After a restart, only its disk counts.
        let prepared = self.0.of(nodes, step.machine);
        if let Cause::Boot = step.cause {
            *prepared =
                replica.prepared().map(|vote| (vote.seq, (vote.view, vote.digest))).collect();
        }

        let effects = if step.kinds.any_of(Kinds::WRITES) { step.effects } else { &[] };
        for effect in effects {
            match effect {
                Effect::Append { record: Record::Prepared(vote), .. } => {
                    prepared.insert(vote.seq, (vote.view, vote.digest));
                }

                // A new journal may drop only the batches up to its stable checkpoint. Forget these too.
                Effect::Rewrite { records, .. } => {
                    let stable = stable(records);
                    if problem.is_none()
                        && let Some(seq) = Self::find_lost(prepared, stable, records)
                    {
                        because(move |past| {
                            let records = past.written(|record: &Record<S>| match record {
                                Record::Prepared(vote) => vote.seq == seq,
                                _ => false,
                            });
                            records.by(me).last(format!("prepares a batch at number {seq}"));
                            past.now(format!("drops it, with its stable checkpoint at {stable}"));
                        });
                        problem =
                            Some(format!("{me} discarded the batch that it had prepared at {seq}"));
                    }
                    *prepared = prepared.split_off(&(stable + 1));
                }
                _ => {}
            }
        }

        let Some(why) = problem else { return Ok(()) };
        Err(WATER_MARKS.violation(why))
    }
}
