//! Planted bugs of the logical clocks, which test the checkers.

common::planted_bugs! {
    LamportTickBeforeMax "lamport-tick-before-max" ["clock-condition"] []
        "A receiver increments its Lamport clock before it takes the maximum.",
        "violates the clock condition of Lamport, 1978";
    NoMergeOnReceive "no-merge-on-receive" ["vector-order"] []
        "A receiver increments its own counter and ignores the vector of the message.",
        "violates the rule for receipts of Fidge and Mattern, 1988";
    MergeOverwrites "merge-overwrites" ["vector-order"] []
        "A receiver takes its own counter from the message, although it may be further.",
        "violates the rule for receipts of Fidge and Mattern, 1988";
    VersionOfSenderOnly "version-of-sender-only" ["version-order"] []
        "A receiver merges only the sender's counter of a version vector.",
        "violates the rule for reconciliation of Parker et al., 1983";
    ClockNotSynced "clock-not-synced" ["clock-condition" "vector-order"] [Crash]
        "A node sends its clocks before they are on disk, and uses them again after a crash.",
        "compare the reused counters of riak_kv #679";
}
