//! The checks of sagas: rules that always hold, and things that must end.
//!
//! The checks use what services report after a transaction is on disk. This history is kept for the whole run
//! ([`history`]).

pub mod durable;
pub mod duties;
mod history;
mod marks;
mod messages;
mod per_key;
mod rows;
mod rules;
mod truthful;

use super::{Saga, Sagas};
use crate::saga::promises::{LOCKS_RELEASED, OUTBOX_DRAINS, SAGAS_END};
use marks::MarksExclude;
use messages::MessageIffState;
use per_key::OrderPerKey;
use rows::{Conservation, NeverNegative};
use rules::{Atomicity, Judged, NoReturn, ReverseOrder, StepsOnce, UndoWhatWasDone};
use sim_core::{Nodes, Time};
use truthful::TruthfulOutcomes;

/// All checks of sagas.
pub type Invariants<S> = (
    Judged<S, Atomicity>,
    Judged<S, StepsOnce>,
    Judged<S, UndoWhatWasDone>,
    Judged<S, ReverseOrder>,
    Judged<S, NoReturn>,
    MessageIffState<S>,
    OrderPerKey<S>,
    TruthfulOutcomes<S>,
    Conservation<S>,
    NeverNegative,
    MarksExclude<S>,
    <S as Sagas>::Views,
);

/// Everything that started before this time and should have ended: sagas (L1), events without acknowledgement
/// (L2), and semantic locks of sagas that have ended (L4).
pub fn unfinished<S: Sagas>(
    safety: &Invariants<S>,
    nodes: &Nodes<Saga<S>>,
    before: Time,
) -> Vec<(&'static str, String)> {
    let histories = &safety.0.courses;
    let saga =
        histories.unended(before).map(|history| format!("saga {} had not ended", history.name()));
    let event = safety.5.open(before);
    let mark = nodes.live().find_map(|(machine, process)| {
        let is_over = |saga: &super::SagaId| {
            let history = histories.get(super::number(*saga));
            history.and_then(|history| history.ended).is_some_and(|(_, at)| at < before)
        };
        let saga = process.marks().find(is_over)?;
        Some(format!(
            "{} had not released the semantic lock of {saga}, a saga that had ended",
            nodes.identity(machine)
        ))
    });
    let found = [(SAGAS_END, saga), (OUTBOX_DRAINS, event), (LOCKS_RELEASED, mark)];
    found.into_iter().filter_map(|(property, what)| Some((property.name, what?))).collect()
}
