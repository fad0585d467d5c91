//! Restarts a copy of a node from all that it has written, and compares it with the node. This finds a missing
//! write, a compaction that drops something, and a wrong recovery, without a crash at the right moment.

use super::{Check, excerpt};
use sim_core::context::Kinds;
use sim_core::outcome::EXPECTED;
use sim_core::{Cause, Evidence, NodeId, Nodes, Process, Step, VecMap};

/// The name of a part of the state, whether a node and its restarted copy agree on it, and its text.
pub(crate) type Part<P> = (&'static str, fn(&P, &P) -> bool, fn(&P) -> String);

pub(crate) struct Durable<P: Process> {
    parts: Vec<Part<P>>,
    schedule: Schedule,
}

/// A restart reads the whole disk, so only some steps get one. Each sort of step gets fewer the more often it has
/// occurred, and so rare steps get most.
#[derive(Default)]
struct Schedule {
    /// How often each sort has occurred, and when it is next due.
    sorts: VecMap<u32, (u64, u64)>,
    records: u64,
    restarts: u64,
}

/// All restarts together read this many records, and one more for every few steps of the run.
const FREE_RECORDS: u64 = 500;
const STEPS_PER_RECORD: u64 = 8;

impl Schedule {
    fn is_due(&mut self, sort: u32, step: u64, records: &dyn Fn() -> usize) -> bool {
        let (count, next) = self.sorts.entry(sort).or_default();
        *count += 1;
        if *count < *next || self.records > FREE_RECORDS + step / STEPS_PER_RECORD {
            return false;
        }
        *next = *count * 2 + step % *count;
        self.records += records() as u64;
        self.restarts += 1;
        true
    }
}

impl<P: Process> Durable<P> {
    pub(crate) fn new(parts: &[Part<P>]) -> Self {
        Durable { parts: parts.to_vec(), schedule: Schedule::default() }
    }
}

impl<P: Process> Check<P> for Durable<P> {
    /// Restarts a copy of the node if its schedule says so, and reports the first part of the state that differs.
    fn step(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Option<String> {
        let cause = match step.cause {
            Cause::Boot | Cause::Synced | Cause::Killed => return None,
            Cause::Request(_) => 0,
            Cause::Timer(_) => 1,
            Cause::Message { message, .. } => 2 + P::kind(message) as u32,
        };

        // A node that has forgotten a write may never make another one, so steps without writes get restarts too.
        let sort = match step.kinds.any_of(Kinds::WRITES) {
            true => (cause + 1) * 2 + u32::from(step.effects.iter().any(is_rewrite)),
            false if step.number < 256 || step.number.is_multiple_of(16) => 0,
            false => return None,
        };
        if !self.schedule.is_due(sort, step.number, &|| nodes.count_records(step.machine)) {
            return None;
        }

        let node = nodes.process(step.machine)?;
        let restarted = nodes.restarted(step);
        let (part, _, show) =
            self.parts.iter().find(|(_, is_same, _)| !is_same(node, &restarted))?;
        Some(difference(step.node, part, &show(node), &show(&restarted)))
    }

    fn evidence(&self) -> Evidence {
        Evidence::new(self.schedule.restarts, "restarts of a copy")
    }
}

/// Describes a part of the state that a restart loses. Long texts are cut to the place at which they first differ.
fn difference(node: NodeId, part: &str, live: &str, restarted: &str) -> String {
    const BEFORE: usize = 120;
    let why =
        format!("if {node} restarted now with all of its writes, it would not recover {part}");
    if live == restarted {
        return why;
    }
    let same = live.chars().zip(restarted.chars()).take_while(|(a, b)| a == b).count();
    let [live, restarted] =
        [live, restarted].map(|text| excerpt(text, same.saturating_sub(BEFORE)));
    format!("{why}{EXPECTED}{live} (the running node)\nActual: {restarted} (after a restart)")
}

fn is_rewrite<P: Process>(effect: &sim_core::Effect<P>) -> bool {
    matches!(effect, sim_core::Effect::Rewrite { .. })
}
