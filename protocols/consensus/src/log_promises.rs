//! Promises that Raft, Multi-Paxos and Zab have in common, each as its property and its description.

pub const EXACTLY_ONCE: (&str, &str) =
    ("exactly-once", "a request changes the state at most once, even if it is sent several times");

pub const LIVE_AGAIN: (&str, &str) = (
    "live-again",
    "after all faults have healed, the cluster completes new requests within the time limit",
);

pub const CATCH_UP: (&str, &str) = (
    "catch-up",
    "after all faults have healed, every live node learns all decisions within the time limit",
);

pub const LINEARIZABLE: (&str, &str) =
    ("linearizable", "every operation takes effect at one instant between its call and its return");

#[cfg(any(feature = "raft", feature = "paxos"))]
pub const LEASE_READS: [(&str, &str); 2] = [
    (
        "linearizable",
        "every operation takes effect at one instant between its call and its return, while clocks drift by at \
         most `lease-drift`",
    ),
    (
        "lease-disjointness",
        "two nodes never hold a lease at the same time, while clocks drift by at most `lease-drift`",
    ),
];
