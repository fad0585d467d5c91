//! S9, with semantic locks: only the saga that holds a semantic lock changes the locked data.

use super::history::SagaHistories;
use crate::saga::promises::MARKS_EXCLUDE;
use crate::saga::{Locks, Saga, Sagas};
use sim_core::fact::Number;
use sim_core::{Fact, Invariant, Nodes, Step, Violation};
use std::collections::BTreeMap;

/// A row: its service, and its key there.
type Place = (u32, u64);

/// Compares each step with earlier changes of the same row.
#[derive(Clone, Debug, Default)]
pub struct MarksExclude<S: Sagas> {
    histories: SagaHistories<S>,
    /// By row: the sagas that changed it and may still be open, each with the step that did so.
    changed: BTreeMap<Place, Vec<(u64, u32)>>,
}

impl<S: Sagas> MarksExclude<S> {
    /// The row that a saga's step changes, if any.
    fn place(&self, services: u32, saga: u64, step: u32) -> Option<Place> {
        let op = self.histories.asked(saga)?;
        let service = S::steps(op, services).get(step as usize - 1)?.service;
        Some((service, S::touches(op, step)?))
    }

    /// Records that a step has changed a row. Returns another open saga that had changed the row before, if
    /// there is one.
    fn change(&mut self, place: Place, saga: u64, step: u32) -> Option<u64> {
        let histories = &self.histories;
        let under_way = |(saga, step): &(u64, u32)| {
            let history = histories.get(*saga);
            history.is_some_and(|history| history.ended.is_none() && history.is_effective(*step))
        };
        let changed = self.changed.entry(place).or_default();
        changed.retain(under_way);
        let other = changed.iter().find(|(other, _)| *other != saga).map(|(other, _)| *other);
        changed.push((saga, step));
        other
    }
}

impl<S: Sagas> Invariant<Saga<S>> for MarksExclude<S> {
    const PROPERTIES: &'static [&'static str] = &[MARKS_EXCLUDE.name];

    fn check(&mut self, nodes: &Nodes<Saga<S>>, step: &Step<'_, Saga<S>>) -> Result<(), Violation> {
        let Some(process) = nodes.process(step.machine) else { return Ok(()) };
        if process.config().locks == Locks::None {
            return Ok(());
        }
        self.histories.hear(step);
        let services = process.layout().services;
        let mut result = Ok(());
        for fact in step.facts() {
            let is_new = self.histories.see::<()>(nodes, step, fact, |_| Ok(())).unwrap_or(false);
            let Fact::Does { transaction, step: number, .. } = *fact else { continue };
            let Some(place) = self.place(services, transaction, number).filter(|_| is_new) else {
                continue;
            };
            if let Some(other) = self.change(place, transaction, number) {
                let (node, saga, other) = (step.node, Number(transaction), Number(other));
                let why = format!(
                    "{node} did step {number} of saga {saga}, which changes data that saga {other} \
                     has locked"
                );
                result = Err(MARKS_EXCLUDE.violation(why));
            }
        }
        result
    }
}
