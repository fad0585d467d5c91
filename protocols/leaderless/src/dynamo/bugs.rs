//! Planted bugs of the Dynamo-style store, which test the checkers.

use super::config::{Config, Conflicts, ReadRepair, RingChange, Tombstones};
use super::properties::*;
use sim_core::Span;

harness::planted_bugs! {
    BlindPutOverwrites "blind-put-overwrites" [NO_LOST_WRITE] []
        "A put without a context replaces all versions at its coordinator.",
        "violates section 4.4 of DeCandia et al., Dynamo, SOSP 2007";
    ClientContextDropped "client-context-dropped" [NO_LOST_WRITE TRUE_SIBLINGS] []
        "A new version descends from the coordinator's copy instead of what the client has read.",
        "violates section 4.4 of the Dynamo paper";
    ClockWithoutDot "clock-without-dot" [NO_LOST_WRITE] []
        "A version counts as newer than all earlier versions of the same coordinator.",
        "plain version vectors: Preguica et al., Dotted Version Vectors, 2010";
    ClockPruned "clock-pruned" [TRUE_SIBLINGS] []
        "A vector clock keeps only two counters, so a replaced version looks concurrent.",
        "clock truncation, section 4.4 of the Dynamo paper";
    ActorIdReuse "actor-id-reuse" [NO_LOST_WRITE] [Cut]
        "A substitute node forgets its counter after a handoff, and gives another write the same number.",
        "riak_kv #679";
    TieKeepsLocal "tie-keeps-local" [REPLICAS_CONVERGE] []
        "With last-write-wins, each replica keeps its own version if the timestamps are equal.",
        "a merge must not depend on the order of arrival";
    ReadOneOfR "read-one-of-r" [FRESH_READS] []
        "A read returns the first response instead of waiting for R responses.",
        "violates section 4.5 of the Dynamo paper";
    QuorumCountsHints "quorum-counts-hints" [FRESH_READS] [Cut]
        "Substitute nodes count towards W although quorums are strict.",
        "confuses sections 4.5 and 4.6 of the Dynamo paper";
    AckBeforeDurable "ack-before-durable" [NO_LOST_WRITE FRESH_READS] [Crash]
        "A replica acknowledges writes at once, and calls fsync only periodically.",
        "violates the write-ahead rule";
    SessionIgnored "session-ignored" [READ_YOUR_WRITES] []
        "A read does not wait for the versions that its client already knows.",
        "violates the session guarantees";
    RepairNotAwaited "repair-not-awaited" [MONOTONIC_READS] []
        "A read with blocking repair replies before W nodes have its result.",
        "the new-old inversion of Attiya, Bar-Noy and Dolev, JACM 1995";
    RepairOverwrites "repair-overwrites" [NO_LOST_WRITE FRESH_READS] []
        "A repair overwrites a replica's copy instead of being merged into it.",
        "violates section 4.4 of the Dynamo paper";
    HintOverwritesNewer "hint-overwrites-newer" [NO_LOST_WRITE] [Cut]
        "A hinted handoff overwrites a replica's copy instead of being merged into it.",
        "compare riak_kv #847";
    HintDeletedBeforeAck "hint-deleted-before-ack" [NO_LOST_WRITE HINTS_DELIVERED] [Cut]
        "A substitute node removes a hint as soon as it has sent it, before the acknowledgement.",
        "violates section 4.6 of the Dynamo paper";
    TombstoneGcEarly "tombstone-gc-early" [NO_LOST_WRITE FRESH_READS] []
        "A replica periodically removes tombstones, although others may still have the value.",
        "compare ScyllaDB #8970 and #3560";
    MerkleIgnoresVersions "merkle-ignores-versions" [REPLICAS_CONVERGE] []
        "A Merkle tree covers the number of siblings of each key, but not their contents.",
        "violates section 4.7 of the Dynamo paper";
    HintCountsForW "hint-counts-for-w" [FRESH_READS WRITES_ON_QUORUM] [Cut]
        "A coordinator acknowledges a write that timed out, because it has stored hints for it.",
        "Cassandra does so only at the consistency level ANY";
    HintSentOnce "hint-sent-once" [HINTS_KEPT] []
        "A coordinator removes a hint as soon as it has sent it, before the acknowledgement.",
        "violates the section on hints in Cassandra's manual";
    GraceInMilliseconds "grace-in-milliseconds" [TOMBSTONES_KEPT] []
        "A replica reads the tombstone grace period as milliseconds instead of seconds.",
        "a confusion of units";
    ReapAfterQuorum "reap-after-quorum" [TOMBSTONES_KEPT] [Cut]
        "Replicas reap a tombstone that only a quorum has.",
        "omits the check that riak_kv #1869 describes";
    PurgeForgetsCounter "purge-forgets-counter" [NO_LOST_WRITE] []
        "A replica removes a key's counter along with its tombstone, so that tombstone later replaces a new write \
         elsewhere.",
        "compare riak_kv #679";
    PendingNotWritten "pending-not-written" [WRITES_ON_QUORUM FRESH_READS] []
        "While the ring changes, writes go only to the replicas that serve reads.",
        "omits the pending replicas of Cassandra";
    StreamNotAwaited "stream-not-awaited" [WRITES_ON_QUORUM FRESH_READS] []
        "A new replica serves reads before the transfer of its keys has been acknowledged.",
        "violates section 4.9 of the Dynamo paper";
}

impl Bug {
    /// Turns on the feature that contains the bug, and turns off what would hide it.
    pub(crate) fn config(self, config: &mut Config) {
        match self {
            // Conflicts and sessions.
            Bug::TieKeepsLocal => {
                config.conflicts = Conflicts::LastWriteWins;
                config.sessions = false;
            }
            Bug::SessionIgnored => {
                config.conflicts = Conflicts::Siblings;
                config.sessions = true;
                config.tombstones = Tombstones::Keep;
                config.ring_changes = Vec::new();
            }

            // Read repair and anti-entropy. Read repair would hide a mistake in anti-entropy.
            Bug::RepairNotAwaited => {
                config.read_repair = ReadRepair::Blocking;
                config.sessions = false;
            }
            Bug::MerkleIgnoresVersions => {
                config.anti_entropy = true;
                config.read_repair = ReadRepair::Off;
            }

            // Hints at a substitute and hints at the coordinator exclude each other.
            Bug::ActorIdReuse | Bug::HintOverwritesNewer | Bug::HintDeletedBeforeAck => {
                config.sloppy = true;
                config.hint_window = Span::ZERO;
                config.ring_changes = Vec::new();
            }
            Bug::HintCountsForW | Bug::HintSentOnce => {
                config.sloppy = false;
                config.hint_window = Span::secs(10);
            }

            // With a short grace period, tombstones are removed within the run.
            Bug::GraceInMilliseconds | Bug::ReapAfterQuorum | Bug::PurgeForgetsCounter => {
                let reaps = self == Bug::ReapAfterQuorum;
                config.tombstones = if reaps { Tombstones::Reap } else { Tombstones::Expire };
                config.tombstone_grace = Span::millis(100);
                config.sessions = false;
                config.ring_changes = Vec::new();
            }

            // The ring must change at least once.
            Bug::PendingNotWritten | Bug::StreamNotAwaited if config.ring_changes.is_empty() => {
                let leave = Some("n3".to_owned());
                config.ring_changes = vec![RingChange { at: Span::secs(1), join: None, leave }];
                config.sloppy = false;
                config.sessions = false;
                config.tombstones = Tombstones::Keep;
            }
            _ => {}
        }
    }
}
