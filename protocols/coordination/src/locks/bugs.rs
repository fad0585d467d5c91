//! Planted bugs of Redlock and its clients.

use crate::properties::MUTUAL_EXCLUSION;

harness::planted_bugs! {
    HalfIsEnough "half-is-enough" [MUTUAL_EXCLUSION] []
        "A client takes the lock with N/2 instances instead of N/2 + 1.",
        "breaks a rule in the Redis documentation, \"Distributed Locks\", step 3";
    TimeFromAnswer "time-from-answer" [MUTUAL_EXCLUSION] [Cut]
        "A client measures the lock's expiry from the last response, instead of from the start of its attempt.",
        "breaks a rule in the Redis documentation, \"Distributed Locks\", step 4";
    DriftIgnored "drift-ignored" [MUTUAL_EXCLUSION] [Cut ClockDrift]
        "A client relies on the full expiry time, although the instances' clocks may run faster than its own.",
        "breaks a rule in the Redis documentation, \"Distributed Locks\": the clock drift";
    UnlocksForOthers "unlocks-for-others" [MUTUAL_EXCLUSION] []
        "A client releases the lock with a plain `DEL`, without comparing the value.",
        "Redis documentation, \"Distributed Locks\": only the owner may delete the key";
    ExtendsOnMinority "extends-on-minority" [MUTUAL_EXCLUSION] [Cut]
        "A client believes that its lock is extended as soon as one instance has agreed.",
        "breaks a rule in the Redis documentation, \"Distributed Locks\": extending the lock";
    ForgetsOnRestart "forgets-on-restart" [MUTUAL_EXCLUSION] [Crash]
        "An instance restarts without its keys, and serves requests at once.",
        "Kleppmann, \"How to do distributed locking\", 2016; Redis documentation: delayed restarts";
}
