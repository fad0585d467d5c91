//! Checks that find a wrong step of a node at once, even if it does no harm in this run.
//!
//! A planted bug is such a step on purpose, and its scenario names the harm that must follow. So these checks are off
//! while a bug is planted, unless the scenario or one of the protocol's bugs names them.

mod durable;
mod duties;
mod one_leader;

pub(crate) use durable::{Durable, Part};
pub(crate) use duties::Dutiful;
pub use duties::{DUTIES, Due, Duties, Turn, must};
pub use one_leader::OneLeader;

use sim_core::{Evidence, FaultStep, Nodes, Process, Step};

/// The check of one property.
pub trait Check<P: Process> {
    /// Why a step violates the property, if it does.
    fn step(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Option<String>;
    /// Called when a fault starts or heals.
    fn fault(&mut self, _step: &FaultStep<'_>) {}
    /// How often the run has put the property to the test.
    fn evidence(&self) -> Evidence;
}

/// The part of a long text that starts at this character.
fn excerpt(text: &str, from: usize) -> String {
    const MAX: usize = 280;
    let mut rest = text.chars().skip(from);
    let mut out = String::from(if from > 0 { "…" } else { "" });
    out.extend(rest.by_ref().take(MAX));
    out + rest.next().map_or("", |_| "…")
}
