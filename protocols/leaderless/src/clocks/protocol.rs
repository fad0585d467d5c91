//! The logical clocks as a `Protocol`: their options and promises.

use super::bugs::Bug;
use super::commands::Commands;
use super::invariants::HappenedBefore;
use super::properties::{CLOCK_CONDITION, EVENTS_COUNTED, LIVE_AGAIN, VECTOR_ORDER, VERSION_ORDER};
use super::{Clocks, MAX_NODES};
use checkers::kit::DamagedDisks;
use checkers::properties::CATCH_UP;
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol, Setup};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The options of the logical clocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Config {
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug>,
}

impl Protocol for Clocks {
    type Safety = (HappenedBefore, Commands, DamagedDisks);

    fn about() -> &'static str {
        "Lamport clocks, vector clocks and version vectors, checked against true causality"
    }

    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::<Self>::new()
            .durable("its clocks", |a, b| a.last == b.last)
            .promise(
                CRASH_RECOVERY,
                &[EVENTS_COUNTED, CLOCK_CONDITION, VECTOR_ORDER, VERSION_ORDER, LIVE_AGAIN],
            )
            .without(&[CATCH_UP])
            .only_when(can_update, &[VERSION_ORDER])
            .measures(crate::measures::clocks())
            .nodes(1..=MAX_NODES)
            .roles(&[])
            // A client waits for the node that its command names.
            .can_make_progress(|nodes| nodes.live().count() == nodes.len())
            .bugs(|config| &mut config.bugs)
    }
}

fn can_update(setup: &Setup<'_, Clocks>) -> bool {
    let written = setup.clients.and_then(|clients| clients.written.as_ref());
    written.is_none_or(|all| {
        all.iter().any(|operation| operation.is_random() || operation.op.contains("update"))
    })
}
