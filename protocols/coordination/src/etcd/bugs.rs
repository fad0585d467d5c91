//! Planted bugs of the services, the recipes and the protected resources. They test the checkers.

use crate::declared::{FENCED, GAPLESS_WATCHES, LINEARIZABLE, MUTUAL_EXCLUSION};

harness::planted_bugs! {
    ExpireIgnoresRenewal "expire-ignores-renewal" [LINEARIZABLE MUTUAL_EXCLUSION] []
        "The store expires a lease although it was renewed after the leader had proposed the expiry.",
        "etcd #12528 and #15247, fixed in pull request 16822";
    WatchSkipsRevision "watch-skips-revision" [GAPLESS_WATCHES] []
        "A watch that resumes after a revision skips the next revision.",
        "compare Jepsen, etcd 3.4.3: the first revision of a watch";
    WatchSplitsTransaction "watch-splits-transaction" [GAPLESS_WATCHES] []
        "A watch reports only one of several keys that a transaction has changed.",
        "breaks etcd's API guarantees: a watch gets all changes of a revision together";
    ResumesWithoutReading "resumes-without-reading" [GAPLESS_WATCHES] []
        "After a compaction cancels its watch, a client watches only for new changes, without reading the keys again.",
        "Cilium, discussion in pull request 3011";
    LockOverwrites "lock-overwrites" [MUTUAL_EXCLUSION] []
        "A client takes the lock without checking that no other client has it.",
        "Redis, `SET` without `NX`";
    EntersWhenFree "enters-when-free" [MUTUAL_EXCLUSION] []
        "A waiting client believes that it holds the lock as soon as it sees that the lock is free.",
        "ZooKeeper recipes: a client must check again after the notification";
    LeaseNotWatched "lease-not-watched" [MUTUAL_EXCLUSION] [Cut]
        "A client that cannot renew its lease still believes that it holds the lock.",
        "Jepsen, etcd 3.4.3; CURATOR-206; Consul #1843";
    UnlocksForOthers "unlocks-for-others" [MUTUAL_EXCLUSION] [Cut]
        "A client releases the lock by deleting its key, even if another client holds the lock now.",
        "Redis documentation of `SET`: release a lock only if the value is your own";
    TokenNotChecked "token-not-checked" [FENCED] [Cut]
        "The database makes payments without comparing the fencing tokens.",
        "Kleppmann, \"How to do distributed locking\", 2016";
    TokenPerConnection "token-per-connection" [FENCED] [Cut]
        "The database compares a fencing token only with earlier tokens of the same client.",
        "breaks a rule in Kleppmann, \"How to do distributed locking\", 2016";
    TokenInMemory "token-in-memory" [FENCED] [Crash Pause]
        "The database keeps the newest fencing token only in memory, and forgets it in a crash.",
        "breaks a rule in Kleppmann, \"How to do distributed locking\", 2016";
    CompactionDropsDeletion "compaction-drops-deletion" [GAPLESS_WATCHES] []
        "A compaction at the revision of a deletion discards that deletion, so a watch that starts at this revision \
         misses it.",
        "etcd #18089, fixed in 3.5.16; measured in 3.4.23";
}
