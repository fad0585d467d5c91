//! Planted bugs of Consul and its clients, which test the checkers.

use crate::properties::*;

harness::planted_bugs! {
    TimeoutKeepsStatus "timeout-keeps-status" [TRUTHFUL_CHECKS] [Cut]
        "A health check that gets no response keeps its previous result.",
        "breaks the rule that a silent check becomes critical";
    SyntheticSkipsDatabase "synthetic-skips-database" [TRUTHFUL_CHECKS] []
        "An instance passes a synthetic check without using its database.",
        "breaks the definition of a synthetic check";
    ReportsOnce "reports-once" [CATALOG_CONVERGES] [Cut]
        "An agent reports each change once, and never compares its instances with the catalog.",
        "breaks a rule of Consul's anti-entropy";
    NodeStaysFailed "node-stays-failed" [CATALOG_CONVERGES] [Cut]
        "The leader marks dead members in the catalog, but does not record their return.",
        "breaks the leader's reconciliation in Consul";
    LookupIgnoresNode "lookup-ignores-node" [HEALTHY_LOOKUPS LINEARIZABLE] [Cut]
        "A lookup returns instances on a failed node, because their own checks last passed.",
        "breaks the rule that a healthy instance needs a healthy node";
    SessionIgnoresCheck "session-ignores-check" [SESSION_HEALTH] [Cut]
        "A session continues although one of its health checks has failed.",
        "breaks the contract in Consul's documentation of sessions";
    TtlNotReset "ttl-not-reset" [SESSION_TTL] []
        "A renewal succeeds, but does not extend the session.",
        "breaks a rule in Consul's documentation of sessions: a renewed session lasts for its whole TTL";
    LockOutlivesSession "lock-outlives-session" [SESSION_HEALTH] [Cut]
        "A session ends, but its lock stays taken.",
        "breaks the behavior `release` in Consul's documentation of sessions";
    LockDelaySkipped "lock-delay-skipped" [LOCK_DELAY] [Cut]
        "A lock can be acquired at once after the session that held it has ended.",
        "breaks the lock-delay in Consul's documentation of sessions";
    LockIndexReset "lock-index-reset" [GROWING_SEQUENCER] [Cut]
        "The end of a session resets the lock index, so a later holder gets a fencing token that was used before.",
        "breaks the sequencer in Consul's documentation of sessions";
    HolderNeverStops "holder-never-stops" [MUTUAL_EXCLUSION] [Cut]
        "A holder that cannot reach the servers still believes that it holds the lock.",
        "compare Consul #1843";
    SequencerNotChecked "sequencer-not-checked" [FENCED] [Cut]
        "The database accepts writes without comparing their lock indexes.",
        "Kleppmann, \"How to do distributed locking\", 2016";
    AnswersForOtherDatacenter "answers-for-other-datacenter" [SEPARATE_CATALOGS] []
        "A server responds to a lookup for another data center from its own catalog.",
        "breaks the rule that each data center has its own catalog";
    ForwardsWithOwnToken "forwards-with-own-token" [ACCESS_RULES] []
        "A server forwards a request to another data center with its own token instead of the client's.",
        "the mistake that is known as the confused deputy";
    ReadAllowsWrite "read-allows-write" [ACCESS_RULES] []
        "Every access rule other than `deny` allows writes.",
        "breaks the order of the access levels";
    RulesCopiedOnce "rules-copied-once" [RULES_REPLICATE] []
        "The second data center copies the first access rules, but no later changes.",
        "breaks the replication of access rules";
    GossipWaitsForDisk "gossip-waits-for-disk" [SWIM_RULES] []
        "A server responds to probes only after its disk has finished, so a slow disk looks like a crash.",
        "breaks the rule that SWIM stores nothing";
    SecondaryDropsCalls "secondary-drops-calls" [CALLS_ANSWERED] []
        "The leader of the second data center drops all calls, while the first one serves its clients.",
        "breaks the rule that each data center serves its own clients";
    CasIgnoresIndex "cas-ignores-index" [NO_LOST_UPDATE LINEARIZABLE] []
        "A compare-and-set writes although the key has changed since the client read it.",
        "breaks the parameter `cas` of Consul's key-value store";
    DeleteKeepsIndex "delete-keeps-index" [LINEARIZABLE] []
        "A delete does not raise the index of the key-value store, so blocking queries miss it.",
        "breaks the tombstones in Consul's key-value store";
    SessionKeepsKeys "session-keeps-keys" [LINEARIZABLE] []
        "The end of a session with the behavior `delete` only releases its keys.",
        "breaks the behavior `delete` in Consul's documentation of sessions";
    QueryMissesChange "query-misses-change" [BLOCKING_QUERIES] []
        "A blocking query waits for its full time, even if the result changes.",
        "the mistake that is known as the lost wake-up";
    LookupIgnoresService "lookup-ignores-service" [SEPARATE_SERVICES LINEARIZABLE] []
        "A lookup returns the healthy instances of all services.",
        "breaks the rule that a lookup names one service";
}
