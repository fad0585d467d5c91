//! The *moments* of a system: the events at which a search can aim its faults.

use crate::time::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What a node does at a moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MomentKind {
    /// It sends a message or a response while its disk has unsynced writes.
    SendsUnsynced,
    /// It passes a point that its code names.
    Point,
    /// It reports an event, such as a new role.
    Fact,
    Sends,
    Receives,
    /// It writes to its disk, or syncs it.
    Stores,
    Boots,
}

/// A moment that has occurred in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeenMoment {
    pub kind: MomentKind,
    /// The event with which a fault waits for it, such as `sends vote`.
    pub event: String,
    /// When it has occurred at any node, in order.
    pub times: Vec<Time>,
}

/// What a run has shown of its system.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Seen {
    pub moments: Vec<SeenMoment>,
    /// The names that the nodes have given to `rarely`.
    pub rare_choices: Vec<String>,
}

/// The pairs of a moment and a fault that some runs could try, and those that they have tried.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Pairs {
    /// For each moment, with one bit for each fault.
    pub possible: Vec<u16>,
    pub tried: Vec<u16>,
    /// The number of runs that aimed, although their system has work apart from its restarts.
    pub runs_with_work: u64,
    /// Whether a fault has occurred at a moment of that work.
    pub has_met_work: bool,
    /// The events in `nemesis.moments` at which a fault has occurred.
    #[serde(default)]
    pub met_events: BTreeSet<String>,
}

impl Pairs {
    /// Adds those of other runs of the same search.
    pub fn merge(&mut self, other: &Pairs) {
        for (own, more) in [(&mut self.possible, &other.possible), (&mut self.tried, &other.tried)]
        {
            own.resize(own.len().max(more.len()), 0);
            for (faults, more) in own.iter_mut().zip(more) {
                *faults |= more;
            }
        }
        self.runs_with_work += other.runs_with_work;
        self.has_met_work |= other.has_met_work;
        self.met_events.extend(other.met_events.iter().cloned());
    }

    pub fn is_empty(&self) -> bool {
        self.possible.is_empty()
    }

    /// None if no run has aimed.
    pub fn count(&self) -> Option<Aimed> {
        let pairs = |all: &[u16]| all.iter().map(|faults| faults.count_ones()).sum();
        let moments = self.possible.iter().filter(|faults| **faults != 0).count() as u32;
        let aimed = Aimed { moments, pairs: pairs(&self.possible), tried: pairs(&self.tried) };
        (moments > 0).then_some(aimed)
    }
}

/// How far the aimed faults of a search have got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Aimed {
    /// The number of moments at which it aims, such as the sending of one kind of message.
    pub moments: u32,
    /// The number of pairs of such a moment and a fault that can matter there.
    pub pairs: u32,
    /// The number of these pairs that have occurred in some run.
    pub tried: u32,
}
