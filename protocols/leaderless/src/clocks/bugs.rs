//! Planted bugs of the logical clocks, which test the checkers.

use super::properties::{CLOCK_CONDITION, VECTOR_ORDER, VERSION_ORDER};

harness::planted_bugs! {
    LamportTickBeforeMax "lamport-tick-before-max" [CLOCK_CONDITION] []
        "A receiver increments its Lamport clock before it takes the maximum, instead of afterwards.",
        "violates the clock condition of Lamport, 1978";
    NoMergeOnReceive "no-merge-on-receive" [VECTOR_ORDER] []
        "A receiver increments its own counter and ignores the vector of the message.",
        "violates the receive rule of Fidge and Mattern, 1988";
    MergeOverwrites "merge-overwrites" [VECTOR_ORDER] []
        "A receiver takes its own counter from the message, although its local value may be higher.",
        "violates the receive rule of Fidge and Mattern, 1988";
    VersionOfSenderOnly "version-of-sender-only" [VERSION_ORDER] []
        "A receiver merges only the sender's counter of a version vector.",
        "violates the rule for reconciliation of Parker et al., 1983";
    ClockNotSynced "clock-not-synced" [CLOCK_CONDITION VECTOR_ORDER] [Crash]
        "A node sends its clock values before they are on disk, and reuses them after a crash.",
        "compare the reused counters of riak_kv #679";
}
