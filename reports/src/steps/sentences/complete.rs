//! A step of an exact order of events, with all that it writes, claims, sends and changes.

use super::{Explainer, cause, client_act, in_brackets};
use crate::counterexample::causal_past::Row;
use crate::steps::debug_text::{content, plain};
use crate::steps::node_states::Incarnations;
use crate::words::{cut, join};
use results::NodeId;
use results::trace::{TraceCause, TraceEffect};

/// The maximum length of a state, a record or a message.
const LONGEST: usize = 400;

impl Explainer<'_> {
    /// Returns the sentence of a row in which no effect is left out, with the new state of the node below it.
    pub(super) fn complete(&self, node: NodeId, row: &Row, incarnations: &Incarnations) -> String {
        let step = &self.trace.steps[row.step];
        let mut says = Vec::from_iter(match step.cause {
            TraceCause::Boot if incarnations.knows(node) => Some("restarts".to_owned()),
            TraceCause::Answer { .. } => None,
            _ => Some(cause(&step.cause)),
        });

        // Each effect is a clause. Equal messages to several nodes share one: "sends vote to n2 and n3".
        let is_same = |effect: &TraceEffect, next: &TraceEffect| match (effect, next) {
            (TraceEffect::Send { text: a, .. }, TraceEffect::Send { text: b, .. }) => a == b,
            _ => false,
        };
        let receivers = |effect: &TraceEffect| match effect {
            TraceEffect::Send { to: Some(to), .. } => to.to_string(),
            _ => "all others".to_owned(),
        };
        for same in step.effects.chunk_by(is_same) {
            says.extend(match &same[0] {
                TraceEffect::Send { kind, text, .. } => {
                    let to = join(&Vec::from_iter(same.iter().map(receivers)));
                    Some(format!(
                        "sends {kind} to {to}{}",
                        in_brackets(&cut(&content(kind, text), LONGEST))
                    ))
                }
                TraceEffect::Reply { text, .. } => Some(format!("responds: {text}")),
                TraceEffect::Claim { fact } => self.fact(fact, row.step),
                TraceEffect::Write { text } => {
                    Some(format!("writes `{}`", cut(&plain(text), LONGEST)))
                }
                TraceEffect::Sync => Some("starts an fsync".to_owned()),
                other => client_act(other),
            });
        }

        let state = match &step.state {
            Some(state) if !state.is_empty() => format!("\nstate: {}", cut(&plain(state), LONGEST)),
            _ => String::new(),
        };
        format!("{node} {}{state}", join(&says))
    }
}
