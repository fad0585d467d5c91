//! Planted bugs of the sentinels and of replication. They need `failover = "sentinel"`.

use crate::properties::{MIN_REPLICAS, ONE_PRIMARY, SENTINEL_RULES, WAIT_RULES};

harness::planted_bugs! {
    DownTooEarly "down-too-early" [SENTINEL_RULES] [Crash]
        "A sentinel considers the primary down after only half of `down-after`.",
        "breaks a rule in the Redis documentation, \"High availability with Redis Sentinel\": SDOWN";
    QuorumElects "quorum-elects" [SENTINEL_RULES] [Crash]
        "A sentinel leads a failover with the votes of a quorum, although they are not a majority.",
        "breaks a rule in the Redis documentation, \"High availability with Redis Sentinel\": the quorum";
    VotesTwice "votes-twice" [SENTINEL_RULES] [Crash]
        "A sentinel votes for every sentinel that asks, and so votes several times in one epoch.",
        "breaks a rule of `sentinelVoteLeader` in Redis";
    IgnoresOffsets "ignores-offsets" [SENTINEL_RULES] [Crash Cut]
        "The leader of a failover promotes a replica without comparing the replication offsets.",
        "breaks a rule of `compareSlavesForPromotion` in Redis";
    OldPrimaryStays "old-primary-stays" [ONE_PRIMARY] [Cut]
        "The sentinels never turn a replaced primary into a replica.",
        "breaks a rule of `+convert-to-slave` in Redis";
    WaitCountsLinks "wait-counts-links" [WAIT_RULES] []
        "`WAIT` counts the connected replicas, whatever they have acknowledged.",
        "breaks a rule in the Redis documentation, \"WAIT\"";
    IgnoresLag "ignores-lag" [MIN_REPLICAS] [Cut]
        "A primary counts silent replicas for `min-replicas-to-write`.",
        "breaks a rule of `refreshGoodSlavesCount` in Redis";
}
