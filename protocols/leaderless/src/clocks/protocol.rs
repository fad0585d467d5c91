//! The logical clocks as a `Protocol`: their options and promises.

use super::bugs::Bug;
use super::commands::Commands;
use super::invariants::HappenedBefore;
use super::{Clocks, MOST_NODES};
use crate::checks::DamagedDisks;
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Nodes;
use sim_core::fault::Target;
use std::ops::RangeInclusive;

/// The options of the logical clocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Config {
    /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
    pub bugs: Vec<Bug>,
}

const PROMISES: [(&str, &str); 5] = [
    ("events-counted", "each command and message causes exactly its event, and answers are true"),
    ("clock-condition", "an event that happened before another has a lower Lamport time"),
    (
        "vector-order",
        "an event has a lower vector clock than another exactly if it happened before it",
    ),
    ("version-order", "a version vector includes exactly the updates that have reached its node"),
    (
        "live-again",
        "after all faults have healed and every node is up, new requests succeed in time",
    ),
];

impl Protocol for Clocks {
    type Safety = (HappenedBefore, Commands, DamagedDisks);

    fn about() -> &'static str {
        "Lamport clocks, vector clocks and version vectors, checked against true causality"
    }

    fn promises(_: &Config) -> Vec<Promise> {
        Promise::all_under(CRASH_RECOVERY, PROMISES)
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        match property {
            "catch-up" => false,
            "version-order" => {
                let written = setup.clients.and_then(|clients| clients.written.as_ref());
                written.is_none_or(|all| {
                    all.iter().any(|one| one.is_random() || one.op.contains("update"))
                })
            }
            _ => true,
        }
    }

    common::plants!(Bug);

    fn sizes() -> RangeInclusive<u32> {
        1..=MOST_NODES
    }

    fn roles() -> Vec<(&'static str, Target)> {
        Vec::new()
    }

    /// A client waits for the node that its command names.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.live().count() == nodes.len()
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        crate::measures::clocks()
    }
}
