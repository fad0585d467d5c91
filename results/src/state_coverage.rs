//! The coarse states that a run reached, as a measure of coverage.

use crate::fact::Fact;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Events of nodes that are not facts. Their numbers follow those of [`Fact::EVENTS`].
pub const OWN_EVENTS: [&str; 2] = ["boots", "is-struck"];

/// The coarse states and transitions of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StateCoverage {
    /// The numbers of the coarse states, sorted.
    pub states: Vec<u16>,
    /// Pairs of events that followed each other at a node, as numbers for [`event_name`].
    pub transitions: Vec<(u8, u8)>,
}

/// The name of an event in a transition.
pub fn event_name(event: u8) -> &'static str {
    let own = |event: usize| OWN_EVENTS.get(event - Fact::EVENTS.len());
    let event = usize::from(event);
    Fact::EVENTS.get(event).or_else(|| own(event)).copied().unwrap_or("?")
}
