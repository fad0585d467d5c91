//! The important steps in words, for all diagrams.

use super::Shown;
use crate::counterexample::causal_past::{RelevantSteps, relevant_steps};
use crate::steps::node_states::Incarnations;
use crate::steps::sentences::Explainer;
use results::NodeId;

/// The important steps.
pub(super) struct Tale {
    /// Their nodes, from left to right.
    pub columns: Vec<NodeId>,
    /// The steps in the order of time.
    pub rows: Vec<TaleRow>,
}

/// One of them.
pub(super) struct TaleRow {
    /// Its index in the steps of the trace.
    pub step: usize,
    /// The index of the step whose work it continues after a disk sync, or else its own place.
    pub origin: usize,
    /// Its time, or the number of its event.
    pub when: String,
    /// The node. None for a fault.
    pub node: Option<NodeId>,
    /// What happened.
    pub words: String,
    /// The important message that it sent: the receiver and the kind.
    pub arrow: Option<(NodeId, String)>,
    /// In an exact order of events: the sender and the kind of what it received.
    pub received: Option<(NodeId, &'static str)>,
}

impl Tale {
    pub(crate) fn of(shown: &Shown<'_>) -> Tale {
        let Shown { trace, violation, .. } = shown;
        let RelevantSteps { rows, columns, .. } = relevant_steps(trace, violation);
        let explainer = Explainer::new(trace);
        let mut incarnations = Incarnations::default();
        let mut next = 0;

        // The words of a row depend on the state of the nodes before its step.
        let described = rows.into_iter().map(|row| {
            for step in &trace.steps[next..row.step] {
                incarnations.advance(step);
            }
            next = row.step;

            let step = &trace.steps[row.step];
            let words = explainer.row(&row, &incarnations);
            TaleRow {
                step: row.step,
                origin: row.origin,
                received: row.event.as_ref().and_then(|event| event.received),
                when: row.event.map_or_else(|| step.at.short(), |event| event.label),
                node: step.node,
                words,
                arrow: row.arrow,
            }
        });
        Tale { rows: described.collect(), columns }
    }
}
