//! `same-messages`: what each member delivers is the start of one sequence, in which no message occurs twice.

use super::{Check, Note, Observation, Report};
use crate::recipes::programs::group::VIEW;
use sim_core::{NodeId, VecMap, VecSet};

#[derive(Default)]
pub struct Group {
    /// Each message or view, with the first member that delivered it.
    sequence: Vec<(String, NodeId)>,
    messages: VecSet<String>,
    delivered: VecMap<NodeId, usize>,
}

impl Check for Group {
    fn see(&mut self, client: NodeId, seen: Observation<'_>, report: &mut Report) {
        let Observation::Note(Note::Delivers(_, text)) = seen else { return };
        let place = self.delivered.entry(client).or_default();
        let wrong = match self.sequence.get(*place) {
            Some((first, other)) => {
                let why = || {
                    format!("{client} delivered \"{text}\" where {other} had delivered \"{first}\"")
                };
                (first != text).then(why)
            }
            None => {
                let is_view = text.starts_with(VIEW);
                report.count("view-changes", is_view);
                self.sequence.push((text.clone(), client));
                let is_copy = !is_view && !self.messages.insert(text.clone());
                is_copy.then(|| format!("{client} delivered \"{text}\" twice"))
            }
        };
        *place += 1;
        report.complete(!text.starts_with(VIEW));
        report.judge("same-messages", wrong);
    }
}
