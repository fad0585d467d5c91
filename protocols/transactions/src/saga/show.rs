//! The state of a node on one line, for reports, and its label in drawings.

use super::design::{Compensation, Design};
use super::orchestrator::Stage;
use super::steps::{Sagas, Why};
use super::{Row, Saga, SagaEnding, SagaId, Style};
use sim_core::fact::Number;
use sim_core::trace::{Label, Tone};
use std::collections::BTreeMap;
use std::fmt::Write as _;

impl<S: Sagas> Saga<S> {
    /// The node's state on one line. It depends on the role: orchestrator, store, or host of services.
    pub(super) fn show(&self) -> String {
        let mut text = String::new();

        // An orchestrator shows its newest sagas, and the store only their number.
        if let Some(orchestrator) = &self.orchestrator {
            let _ = if orchestrator.is_active {
                write!(text, "orchestrates in epoch {}", orchestrator.epoch.max(1))
            } else {
                write!(text, "standby")
            };
            for (saga, progress) in newest(&orchestrator.sagas, &mut text) {
                let _ = match progress.stage {
                    Stage::New => write!(text, ", {saga} new"),
                    Stage::Doing(step) => write!(text, ", {saga} doing {step}"),
                    Stage::Undoing(step) => write!(text, ", {saga} undoing {step}"),
                    Stage::Over(outcome) => write!(text, ", {saga} {outcome}"),
                };
            }
            return text;
        }
        if let Some(store) = &self.store {
            return format!("keeps the log of {} sagas in epoch {}", store.log.len(), store.epoch);
        }

        // A host shows its newest steps, its data and its locks.
        let plural = if self.host.last == 1 { "" } else { "s" };
        let _ = write!(text, "{} local transaction{plural}", self.host.last);
        for ((saga, step, _), row) in newest(&self.host.fence, &mut text) {
            let (_, state) = step_state(*row, *step, &self.design);
            let _ = write!(text, ", {saga} step {step} {state}");
        }
        if let Some(data) = self.host.rows.show_status().filter(|data| !data.rows.is_empty()) {
            let _ = write!(text, ", {data}");
        }
        for saga in self.marks() {
            let _ = write!(text, ", locked by {saga}");
        }

        // In a choreography, it also has an outbox and sagas of its own.
        if self.config.style == Style::Choreographed {
            let rows = self.outbox.rows.len();
            let dead = self.outbox.dead.len();
            let _ = write!(text, ", outbox {rows}, dead letters {dead}");
            for (saga, begun) in newest(&self.origin.sagas, &mut text) {
                let _ = match begun.outcome {
                    Some(outcome) => write!(text, ", {saga} {outcome}"),
                    None => write!(text, ", {saga} open"),
                };
            }
        }
        text
    }

    /// What the node has done for the saga with the highest id, in a few words.
    pub(super) fn label(&self) -> Label {
        if let Some(orchestrator) = &self.orchestrator {
            let newest = orchestrator.sagas.last_key_value().map(|(id, saga)| (*id, saga.stage));
            return orchestrator_label(orchestrator.is_active, newest);
        }

        match self.host.fence.last_key_value() {
            Some(((saga, step, _), row)) => step_label(*saga, *row, *step, &self.design),
            None => Label::default(),
        }
    }
}

#[inline(never)]
fn orchestrator_label(is_active: bool, newest: Option<(SagaId, Stage)>) -> Label {
    if !is_active {
        return Label::plain(format_args!("standby"));
    }
    let Some((saga, stage)) = newest else { return Label::default() };

    let (tone, words) = match stage {
        Stage::New | Stage::Doing(_) => (Tone::Plain, "goes forward"),
        Stage::Undoing(_) => (Tone::Undone, "goes back"),
        Stage::Over(SagaEnding::Completed) => (Tone::Done, "completed"),
        Stage::Over(SagaEnding::Rejected(_)) => (Tone::Refused, "rejected"),
    };
    Label::new(tone, format_args!("{} {words}", super::words::saga(saga)))
}

#[inline(never)]
fn step_label(saga: SagaId, row: Row, step: u32, design: &Design) -> Label {
    let (tone, words) = step_words(row, step, design);
    Label::new(tone, format_args!("{}: step {step} {words}", Number(super::number(saga))))
}

/// The state of a step for people. Scripts have other words for two of these states.
pub(super) fn step_words(row: Row, step: u32, design: &Design) -> (Tone, &'static str) {
    match step_state(row, step, design) {
        (Tone::Undone, _) => (Tone::Undone, "undone"),
        (tone, _) if row == Row::Declined(Why::Late) => (tone, "cancelled"),
        state => state,
    }
}

#[inline(never)]
fn step_state(row: Row, step: u32, design: &Design) -> (Tone, &'static str) {
    let lacks_compensation =
        design.step(step).is_some_and(|own| own.compensation == Compensation::Missing);

    match row {
        Row::Tried => (Tone::Done, "done"),
        Row::Declined(Why::Refused) => (Tone::Refused, "refused"),
        Row::Declined(Why::Busy) => (Tone::Refused, "refused (locked)"),
        Row::Declined(Why::Late) => (Tone::Refused, "barred"),
        Row::Cancelled if design.only_reads(step) => (Tone::Done, "done"),
        Row::Cancelled if lacks_compensation => (Tone::Blocked, "not undone"),
        Row::Cancelled => (Tone::Undone, "compensated"),
    }
}

/// The entries with the highest keys. `text` says how many others there are.
fn newest<'m, K, V>(map: &'m BTreeMap<K, V>, text: &mut String) -> Vec<(&'m K, &'m V)> {
    const MAX: usize = 5;
    if map.len() > MAX {
        let _ = write!(text, ", {} older entries left out", map.len() - MAX);
    }
    let mut entries: Vec<(&K, &V)> = map.iter().rev().take(MAX).collect();
    entries.reverse();
    entries
}
