//! Compares the clocks with the relation "happened before", which is computed from the steps and without any clock.

use super::properties::{CLOCK_CONDITION, VECTOR_ORDER, VERSION_ORDER};
use super::service::Command;
use super::{Clocks, Event};
use crate::checks::appended;
use common::vector_clock::VectorClock;
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{Cause, Effect, Evidence, Invariant, NodeId, Nodes, Step, Time, Violation};
use std::collections::VecDeque;

/// An event is compared with this many earlier ones. A causal chain between two events passes only through events
/// between them, so the relation is exact within the window.
const WINDOW: usize = u128::BITS as usize;

struct Seen {
    node: NodeId,
    event: Event,
    is_update: bool,
    /// Whether a crash has undone it before any message showed it.
    is_undone: bool,
    is_public: bool,
    /// Bit i: whether the event i + 1 places earlier happened before this one.
    causes: u128,
}

#[derive(Default)]
pub(crate) struct HappenedBefore {
    /// The newest first.
    window: VecDeque<Seen>,
    ordered: u64,
    concurrent: u64,
    lamport_only: u64,
    after_update: u64,
}

impl HappenedBefore {
    /// The newest matching event and its causes, as the causes of the next event.
    fn through(&self, matches: impl Fn(&Seen) -> bool) -> u128 {
        let index = self.window.iter().position(|seen| !seen.is_undone && matches(seen));
        index.map_or(0, |index| (self.window[index].causes << 1 | 1) << index)
    }

    fn add(&mut self, event: &Event, step: &Step<'_, Clocks>) -> Result<(), Violation> {
        let mut causes = self.through(|seen| seen.node == step.node);
        if let Cause::Message { message, .. } = step.cause {
            causes |= self.through(|seen| seen.event.id == message.id);
        }

        let is_update =
            matches!(step.cause, Cause::Request(request) if request.op.1 == Command::Update);
        let node = step.node;
        let event = event.clone();
        let new = Seen { node, event, is_update, is_undone: false, is_public: false, causes };

        let mut verdict = Ok(());
        for (index, old) in self.window.iter().enumerate().filter(|(_, old)| !old.is_undone) {
            let is_cause = causes >> index & 1 == 1;
            self.after_update += u64::from(old.is_update);
            self.ordered += u64::from(is_cause);
            self.concurrent += u64::from(!is_cause);
            self.lamport_only += u64::from(!is_cause && old.event.lamport != new.event.lamport);
            verdict = verdict.and_then(|()| compare(old, &new, is_cause));
        }

        self.window.push_front(new);
        self.window.truncate(WINDOW);
        verdict
    }

    fn restart(&mut self, node: NodeId, recovered: &Event) {
        let own = self.window.iter_mut().filter(|seen| seen.node == node);
        for seen in own.take_while(|seen| !seen.is_public && seen.event.id != recovered.id) {
            seen.is_undone = true;
        }
    }
}

/// Whether no counter of the first clock is higher than that of the second. The nodes' comparisons play no part.
fn at_most(first: &VectorClock, second: &VectorClock) -> bool {
    (0..first.width() as u32).all(|node| first.get(NodeId(node)) <= second.get(NodeId(node)))
}

fn compare(old: &Seen, new: &Seen, is_cause: bool) -> Result<(), Violation> {
    let first = &old.event;
    let second = &new.event;
    let property = if is_cause && first.lamport >= second.lamport {
        CLOCK_CONDITION
    } else if at_most(&first.vector, &second.vector) != is_cause
        || at_most(&second.vector, &first.vector)
    {
        VECTOR_ORDER
    } else if old.is_update && at_most(&first.version, &second.version) != is_cause {
        VERSION_ORDER
    } else {
        return Ok(());
    };
    let relation = if is_cause { "happened before" } else { "is concurrent with" };
    let why =
        format!("an event at {} ({first:?}) {relation} one at {} ({second:?})", old.node, new.node);
    Err(property.violation(why))
}

impl Invariant<Clocks> for HappenedBefore {
    const PROPERTIES: &'static [&'static str] =
        &[CLOCK_CONDITION.name, VECTOR_ORDER.name, VERSION_ORDER.name];

    fn check(&mut self, nodes: &Nodes<Clocks>, step: &Step<'_, Clocks>) -> Result<(), Violation> {
        if let (Cause::Boot, Some(node)) = (&step.cause, nodes.process(step.machine)) {
            self.restart(step.node, &node.last);
        }
        let verdict = appended(step).try_for_each(|event| self.add(event, step));
        for effect in step.effects {
            if let Effect::Send { message, .. } = effect
                && let Some(sent) = self.window.iter_mut().find(|seen| seen.event.id == message.id)
            {
                sent.is_public = true;
            }
        }
        verdict
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let cases = [
            (CLOCK_CONDITION, self.ordered, "causally ordered pairs of events"),
            (VECTOR_ORDER, self.ordered + self.concurrent, "pairs of events"),
            (VERSION_ORDER, self.after_update, "pairs of an update and a later event"),
        ];
        let (_, count, of) = cases.into_iter().find(|(own, ..)| own.name == property)?;
        Some(Evidence::new(count, of))
    }

    fn add_measures(&self, _: &Nodes<Clocks>, _: Time, outcome: &mut Outcome) {
        outcome.count("ordered-pairs", self.ordered);
        outcome.count("concurrent-pairs", self.concurrent);
        outcome.count("lamport-only-pairs", self.lamport_only);
    }
}
