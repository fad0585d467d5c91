//! The properties of the logical clocks.

use sim_core::Property;

pub const EVENTS_COUNTED: Property = Property::safety(
    "events-counted",
    "each command and message causes exactly its event, and answers are true",
);
pub const CLOCK_CONDITION: Property = Property::safety(
    "clock-condition",
    "an event that happened before another has a lower Lamport time",
);
pub const VECTOR_ORDER: Property = Property::safety(
    "vector-order",
    "an event has a lower vector clock than another exactly if it happened before it",
);
pub const VERSION_ORDER: Property = Property::safety(
    "version-order",
    "a version vector includes exactly the updates that have reached its node",
);
pub const LIVE_AGAIN: Property = checkers::properties::LIVE_AGAIN
    .means("after all faults have healed and every node is up, new requests succeed in time");
