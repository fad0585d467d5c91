//! Planted bugs of Redlock and its clients.

common::planted_bugs! {
    HalfIsEnough "half-is-enough" ["mutual-exclusion"] []
        "A client takes the lock with N/2 instances instead of N/2 + 1.",
        "negative of Redis documentation, \"Distributed Locks\", step 3";
    TimeFromAnswer "time-from-answer" ["mutual-exclusion"] [Cut]
        "A client counts the expiry from the last answer, and not from the start of its attempt.",
        "negative of Redis documentation, \"Distributed Locks\", step 4";
    DriftIgnored "drift-ignored" ["mutual-exclusion"] [Cut ClockDrift]
        "A client relies on the whole expiry, although the clocks of the instances may run faster than its own.",
        "negative of Redis documentation, \"Distributed Locks\": the clock drift";
    UnlocksForOthers "unlocks-for-others" ["mutual-exclusion"] []
        "A client releases the lock with a plain `DEL`, without comparing the value.",
        "Redis documentation, \"Distributed Locks\": the correct implementation with a single instance";
    ExtendsOnMinority "extends-on-minority" ["mutual-exclusion"] [Cut]
        "A client believes that its lock is extended when one instance has agreed.",
        "negative of Redis documentation, \"Distributed Locks\": extending the lock";
    ForgetsOnRestart "forgets-on-restart" ["mutual-exclusion"] [Crash]
        "An instance restarts without its keys, and serves at once.",
        "Kleppmann, \"How to do distributed locking\", 2016; Redis documentation: delayed restarts";
}
