//! The usual mistakes in recipes, as planted bugs.

use crate::properties::*;
use checkers::model::BugAbout;

harness::planted_bugs! {
    CreateRetriedBlindly "create-retried-blindly" [NO_ORPHANS] []
        "A client whose `create` got no response joins the queue again under a new name.",
        "CURATOR-45 and CURATOR-79";
    WatchesHolder "watches-holder" [NO_HERD] []
        "All waiting clients watch the first key of the queue, so its deletion wakes them all (a thundering herd).",
        "Hunt and others, \"ZooKeeper\", 2010, section 2.4: simple locks";
    SortsByName "sorts-by-name" [FIRST_COME] []
        "Clients sort the queue by key name, instead of by the revision that created each key.",
        "breaks a rule in ZooKeeper recipes, \"Locks\": sequence numbers decide who is first in the queue";
    EntersWithoutCheck "enters-without-check" [MUTUAL_EXCLUSION] [Cut]
        "A client takes the lock when the key before its own is gone, without listing the queue again.",
        "ZooKeeper recipes, \"Locks\": a client that is woken must list the queue again";
    SuspensionIgnored "suspension-ignored" [MUTUAL_EXCLUSION] [Cut]
        "A client that cannot renew its session keeps working until the service reports that the session has ended.",
        "CURATOR-206; Consul #1843";
    ReaderChecksNeighbour "reader-checks-neighbour" [MUTUAL_EXCLUSION] []
        "A reader waits only for a writer that is directly before it in the queue.",
        "breaks a rule in ZooKeeper recipes, \"Shared Locks\"";
    InnerUnlockReleases "inner-unlock-releases" [MUTUAL_EXCLUSION] []
        "A lock that its holder has taken twice is released by the first unlock.",
        "breaks the hold count of a re-entrant lock";
    ReentryQueuesAgain "reentry-queues-again" [NO_ORPHANS] []
        "A holder that takes its lock again joins the queue, and waits for itself.",
        "breaks the hold count of a re-entrant lock";
    PermitsCountedUnlocked "permits-counted-unlocked" [WITHIN_LIMIT] []
        "Clients count the holders of a semaphore and then add themselves, without a lock around both steps.",
        "compare CURATOR-315";
    CountWithoutCompare "count-without-compare" [WITHIN_LIMIT] []
        "A client reads the counter of a rate limit and writes it back without comparing its version.",
        "a lost update: breaks the rule of compare-and-set";
    LatePermitUsed "late-permit-used" [WITHIN_LIMIT] []
        "A client uses a permit of a rate limit after the window in which it was counted.",
        "compare Redis documentation, \"Distributed Locks\": subtract the time that the request took";
    TasksWithoutToken "tasks-without-token" [EACH_ONCE] [Cut]
        "A leader sends its tasks without a fencing token, so that a deposed leader can still execute one.",
        "Kleppmann, \"How to do distributed locking\", 2016";
    RoundsShareFolder "rounds-share-folder" [ALL_TOGETHER] []
        "All rounds of a barrier use the same `ready` key, which is never deleted.",
        "breaks a rule in ZooKeeper recipes, \"Double Barriers\", for a barrier that is used again";
    LeavesWhenWoken "leaves-when-woken" [ALL_TOGETHER] []
        "A member leaves a barrier at its first notification, without listing the members again.",
        "compare Curator, pull request 416";
    PutRetriedBlindly "put-retried-blindly" [EACH_ONCE] []
        "A producer whose request got no response puts the item into the queue again.",
        "Jepsen, jetcd 0.8.2: retries of requests that are not idempotent";
    TakesWithoutClaim "takes-without-claim" [EACH_ONCE] []
        "A consumer gets the first item and then deletes it, without checking that it is still there.",
        "get then delete: breaks a rule in ZooKeeper recipes, \"Queues\"";
    RemovesBeforeWork "removes-before-work" [EACH_ONCE] [Cut]
        "A consumer removes an item before it has processed it, so that the item is lost if the consumer fails.",
        "breaks a rule of a queue with acknowledgements";
    SettingsOneByOne "settings-one-by-one" [WHOLE_CONFIG] []
        "The keys of a configuration are changed in separate requests.",
        "breaks a rule in Hunt and others, \"ZooKeeper\", 2010, section 2.3";
    NotValidated "not-validated" [WHOLE_CONFIG] []
        "A configuration is published without a check that it is valid.",
        "breaks the rule that a version is validated before its release";
    RollbackIgnored "rollback-ignored" [WHOLE_CONFIG] []
        "A client applies only versions that are higher than its own, and so ignores a rollback.",
        "breaks the rule that changes are ordered by their revision";
    PersistentEntry "persistent-entry" [NO_DEAD_ENTRIES] [Cut]
        "An instance is registered with a key that stays when the session ends.",
        "breaks a rule in Hunt and others, \"ZooKeeper\", 2010, section 2.4: group membership";
    PublishOverwrites "publish-overwrites" [SAME_MESSAGES] []
        "A member writes its group's next message without checking that this position in the sequence is still free.",
        "a lost update: breaks the rule of compare-and-set";
    GetThenDelete "get-then-delete" [MUTUAL_EXCLUSION] [Cut]
        "A client reads that the lock is its own and then deletes it, although another client may hold it by then.",
        "Redis documentation, \"Distributed Locks\": compare and delete in one step";
    TokenNotStored "token-not-stored" [EACH_ONCE] [Cut]
        "A worker forgets the revision of its lock, and records its result without checking that it still holds it.",
        "Jepsen, etcd 3.4.3";
    OwnKeyNotChecked "own-key-not-checked" [MUTUAL_EXCLUSION] [Cut]
        "A client takes the lock when no older key is left, although its own lease ended while it waited.",
        "etcd's concurrency package; Jepsen, etcd 3.4.3";
}

/// The bugs that do harm on a service. The last ones do none if it refuses the requests of sessions that have ended.
pub(super) fn harmful(edits_need_session: bool) -> &'static [BugAbout] {
    if edits_need_session { &Bug::ABOUT[..Bug::GetThenDelete as usize] } else { Bug::ABOUT }
}
