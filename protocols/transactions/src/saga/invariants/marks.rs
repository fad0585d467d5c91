//! S9, with semantic locks: only the saga that holds a semantic lock changes the locked data.

use super::history::SagaHistories;
use crate::saga::{Locks, Saga, Sagas};
use sim_core::fact::Number;
use sim_core::{Fact, NodeId, VecMap, because};

/// A row: its service, and its key there.
type Place = (u32, u64);

/// Compares each step with earlier changes of the same row.
#[derive(Clone, Debug, Default)]
pub(crate) struct MarksExclude {
    /// By row: the sagas that changed it and may still be open, each with the step that did so.
    changed: VecMap<Place, Vec<(u64, u32)>>,
}

impl MarksExclude {
    /// The row that a saga's step changes, if any.
    fn place<S: Sagas>(
        histories: &SagaHistories<S>,
        services: u32,
        saga: u64,
        step: u32,
    ) -> Option<Place> {
        let op = histories.asked(saga)?;
        let service = S::steps(op, services).get(step as usize - 1)?.service;
        Some((service, S::touches(op, step)?))
    }

    /// Records that a step has changed a row. Returns another open saga that had changed the row before, if
    /// there is one.
    fn change<S: Sagas>(
        &mut self,
        histories: &SagaHistories<S>,
        place: Place,
        saga: u64,
        step: u32,
    ) -> Option<u64> {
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

    /// Checks a new fact.
    pub(crate) fn observe<S: Sagas>(
        &mut self,
        histories: &SagaHistories<S>,
        process: &Saga<S>,
        node: NodeId,
        fact: &Fact,
    ) -> Result<(), String> {
        if process.config().locks != Locks::None
            && let Fact::Does { transaction, step, .. } = *fact
            && let Some(place) =
                Self::place(histories, process.layout().services, transaction, step)
            && let Some(other) = self.change(histories, place, transaction, step)
        {
            because(move |past| {
                let locks = past.claimed(
                    |fact| matches!(*fact, Fact::Does { transaction, .. } if transaction == other),
                );
                locks
                    .by(node)
                    .each_node(format!("works for saga {}, which does not end", Number(other)));
                past.now(format!("changes data of that saga for saga {}", Number(transaction)));
            });
            let saga = Number(transaction);
            let other = Number(other);
            return Err(format!(
                "{node} did step {step} of saga {saga}, which changes data that saga {other} has locked"
            ));
        }
        Ok(())
    }
}
