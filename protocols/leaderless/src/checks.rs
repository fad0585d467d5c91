//! What the invariants of this crate share.

use sim_core::context::Target;
use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::{
    Cause, Effect, FaultStep, Invariant, NodeId, NodeSet, Nodes, Process, Span, Step, Violation,
};

/// A check remembers at most this many events for the story of a run.
const MOST_HIGHLIGHTS: usize = 2_000;

/// The records that a step appends to the disk.
pub fn appended<'a, P: Process>(step: &Step<'a, P>) -> impl Iterator<Item = &'a P::Record> {
    step.effects.iter().filter_map(|effect| match effect {
        Effect::Append { record, .. } => Some(record),
        _ => None,
    })
}

/// The messages that leave the node in a step, with their receivers.
pub fn sent<'a, P: Process>(step: &Step<'a, P>) -> impl Iterator<Item = (NodeId, &'a P::Message)> {
    step.effects.iter().filter_map(|effect| match effect {
        Effect::Send { to: Target::One(to), message } => Some((*to, message)),
        _ => None,
    })
}

/// The time to which a step sets this timer.
pub fn timer_set<P: Process>(step: &Step<'_, P>, wanted: P::Timer) -> Option<Span> {
    step.effects.iter().rev().find_map(|effect| match effect {
        Effect::SetTimer { timer, after } if *timer == wanted => Some(*after),
        _ => None,
    })
}

/// Keeps an event for the story of the run, if there is room.
pub fn remember<T>(events: &mut Vec<T>, event: T) {
    if events.len() < MOST_HIGHLIGHTS {
        events.push(event);
    }
}

/// Returns a violation of the property, with a formatted sentence, unless the condition holds.
macro_rules! require {
    ($holds:expr, $property:expr, $($why:tt)+) => {{
        let holds: bool = $holds;
        if !holds {
            return Err(sim_core::Violation { property: $property, why: format!($($why)+) });
        }
    }};
}
pub(crate) use require;

/// A damaged disk excuses a violation only if a node has restarted from it.
#[derive(Default)]
pub struct DamagedDisks {
    damaged: NodeSet,
    was_read: bool,
}

impl<P: Process> Invariant<P> for DamagedDisks {
    const PROPERTIES: &'static [&'static str] = &[];

    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        self.was_read |= matches!(step.cause, Cause::Boot) && self.damaged.contains(step.node);
        Ok(())
    }

    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        if step.kind.hurts_disks() && step.phase == FaultPhase::Strikes {
            self.damaged = self.damaged.or(step.hit.iter().copied().collect());
        }
    }

    fn excuses(&self, _: &str, kind: FaultKind) -> bool {
        self.was_read || !kind.hurts_disks()
    }
}
