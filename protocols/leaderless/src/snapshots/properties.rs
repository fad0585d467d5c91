//! The properties of the snapshot algorithm.

use sim_core::Property;

pub const CONSISTENT_CUT: Property = Property::safety(
    "consistent-cut",
    "a snapshot that has the receipt of a message also has its sending",
);
pub const CHANNEL_STATES: Property = Property::safety(
    "channel-states",
    "a recorded channel has exactly the messages that cross the cut",
);
pub const SNAPSHOT_TOTAL: Property = Property::safety(
    "snapshot-total",
    "a snapshot has all the money, at the nodes or in the channels",
);
pub const NO_PHANTOM_DEADLOCK: Property = Property::safety(
    "no-phantom-deadlock",
    "a node that a snapshot shows in a deadlock waits forever",
);
pub const DEADLOCK_DETECTED: Property = Property::safety(
    "deadlock-detected",
    "a snapshot shows every deadlock that existed at its start",
);
pub const SNAPSHOT_ENDS: Property = Property::liveness(
    "snapshot-ends",
    "after all faults have healed, every snapshot ends in time",
);
pub const RELIABLE_CHANNELS: Property = Property::safety(
    "reliable-channels",
    "a channel acknowledges each message and delivers it once",
);
pub const APPLICATION_RUNS: Property = Property::safety(
    "application-runs",
    "the application keeps running, and its state follows from its messages",
);
