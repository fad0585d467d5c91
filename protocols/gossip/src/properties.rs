//! The properties of the three protocols.

use sim_core::Property;

pub const DURABILITY: Property = Property::safety(
    "durability",
    "a node that has acknowledged or stored an update still has it after a restart",
);
pub const CALLS_MADE: Property = Property::safety(
    "calls-made",
    "a node sends the mail, digests and rumours that its options require",
);
pub const TRUE_REPLIES: Property = Property::safety(
    "true-replies",
    "a reply shows what its node has, and every write takes effect there",
);
pub const CONVERGENCE: Property = Property::liveness(
    "convergence",
    "after all faults have healed, an update that one live node has reaches all of them within the time limit",
);
pub const LIVE_AGAIN: Property = checkers::properties::LIVE_AGAIN
    .means("after all faults have healed, clients get answers within the time limit");
pub const VALIDITY: Property = Property::safety(
    "validity",
    "every entry of a node was written by a client, with this timestamp",
);
pub const MONOTONICITY: Property =
    Property::safety("monotonicity", "a node keeps the newest value that it has received");
pub const NO_RESURRECTION: Property = Property::safety(
    "no-resurrection",
    "a node that has received a delete never has an older value again",
);
pub const CERTIFICATES_EXPIRE: Property = Property::safety(
    "certificates-expire",
    "a certificate expires at its age, and the deleted value wakes a dormant one",
);
pub const STRONG_CONVERGENCE: Property = Property::safety(
    "strong-convergence",
    "replicas that have seen the same updates have the same value",
);
pub const NO_LOST_UPDATE: Property = Property::safety(
    "no-lost-update",
    "an object shows the effect of every update that has reached its node",
);
