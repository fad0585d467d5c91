//! The usual mistakes in recipes, as planted bugs.

use checkers::model::BugAbout;

common::planted_bugs! {
    CreateRetriedBlindly "create-retried-blindly" ["no-orphans"] []
        "A client whose `create` was not answered joins the queue again under a new name.",
        "CURATOR-45 and CURATOR-79";
    WatchesHolder "watches-holder" ["no-herd"] []
        "All waiting clients watch the first key of the queue, so that its end wakes the herd.",
        "Hunt and others, \"ZooKeeper\", 2010, section 2.4: simple locks";
    SortsByName "sorts-by-name" ["first-come"] []
        "Clients sort the queue by the names of the keys, and not by the revisions that created them.",
        "negative of ZooKeeper recipes, \"Locks\": the lowest sequence number has the lock";
    EntersWithoutCheck "enters-without-check" ["mutual-exclusion"] [Cut]
        "A client takes the lock when the key before its own is gone, without listing the queue again.",
        "ZooKeeper recipes, \"Locks\": after the notification, go to step 2";
    SuspensionIgnored "suspension-ignored" ["mutual-exclusion"] [Cut]
        "A client that cannot renew its session continues until the service answers that it has ended.",
        "CURATOR-206; Consul #1843";
    ReaderChecksNeighbour "reader-checks-neighbour" ["mutual-exclusion"] []
        "A reader waits only for a writer that is directly before it in the queue.",
        "negative of ZooKeeper recipes, \"Shared Locks\"";
    InnerUnlockReleases "inner-unlock-releases" ["mutual-exclusion"] []
        "A lock that its holder has taken twice is released by the first unlock.",
        "negative of the hold count of a re-entrant lock";
    ReentryQueuesAgain "reentry-queues-again" ["no-orphans"] []
        "A holder that takes its lock again joins the queue, and waits for itself.",
        "negative of the hold count of a re-entrant lock";
    PermitsCountedUnlocked "permits-counted-unlocked" ["within-limit"] []
        "Clients count the holders of a semaphore and then add themselves, without a lock around both steps.",
        "compare CURATOR-315";
    CountWithoutCompare "count-without-compare" ["within-limit"] []
        "A client reads the counter of a rate limit and writes it back without comparing its version.",
        "a lost update: negative of compare and set";
    LatePermitUsed "late-permit-used" ["within-limit"] []
        "A client uses a permit of a rate limit after the window in which it was counted.",
        "compare Redis documentation, \"Distributed Locks\": subtract the time that the request took";
    TasksWithoutToken "tasks-without-token" ["each-once"] [Cut]
        "A leader sends its tasks without a fencing token, so that a deposed leader can still execute one.",
        "Kleppmann, \"How to do distributed locking\", 2016";
    RoundsShareFolder "rounds-share-folder" ["all-together"] []
        "All rounds of a barrier use the same key `ready`, which is never deleted.",
        "negative of ZooKeeper recipes, \"Double Barriers\", for a barrier that is used again";
    LeavesWhenWoken "leaves-when-woken" ["all-together"] []
        "A member leaves a barrier at its first notification, without listing the members again.",
        "compare Curator, pull request 416";
    PutRetriedBlindly "put-retried-blindly" ["each-once"] []
        "A producer whose request was not answered puts the item into the queue again.",
        "Jepsen, jetcd 0.8.2: retries of requests that are not idempotent";
    TakesWithoutClaim "takes-without-claim" ["each-once"] []
        "A consumer gets the first item and then deletes it, without checking that it is still there.",
        "get then delete: negative of ZooKeeper recipes, \"Queues\"";
    RemovesBeforeWork "removes-before-work" ["each-once"] [Cut]
        "A consumer removes an item before it has processed it, so that the item is lost if the consumer fails.",
        "negative of a queue with acknowledgements";
    SettingsOneByOne "settings-one-by-one" ["whole-config"] []
        "The keys of a configuration are changed in separate requests.",
        "negative of Hunt and others, \"ZooKeeper\", 2010, section 2.3";
    NotValidated "not-validated" ["whole-config"] []
        "A configuration is published without a check that it is valid.",
        "negative of validation before a release";
    RollbackIgnored "rollback-ignored" ["whole-config"] []
        "A client applies only versions that are higher than its own, and so ignores a roll-back.",
        "negative of ordering changes by their revision";
    PersistentEntry "persistent-entry" ["no-dead-entries"] [Cut]
        "An instance is registered with a key that stays when the session ends.",
        "negative of Hunt and others, \"ZooKeeper\", 2010, section 2.4: group membership";
    PublishOverwrites "publish-overwrites" ["same-messages"] []
        "A member writes the next message of its group without checking that the place is still free.",
        "a lost update: negative of compare and set";
    GetThenDelete "get-then-delete" ["mutual-exclusion"] [Cut]
        "A client reads that the lock is its own and then deletes it, although another client may hold it by then.",
        "Redis documentation, \"Distributed Locks\": compare and delete in one step";
    TokenNotStored "token-not-stored" ["each-once"] [Cut]
        "A worker forgets the revision of its lock, and records its result without checking that it still holds it.",
        "Jepsen, etcd 3.4.3";
    OwnKeyNotChecked "own-key-not-checked" ["mutual-exclusion"] [Cut]
        "A client takes the lock when no older key is left, although its own lease ended while it waited.",
        "etcd's concurrency package; Jepsen, etcd 3.4.3";
}

/// The bugs that do harm on a service. The last ones do none if it refuses the requests of sessions that have ended.
pub(super) fn harmful(edits_need_session: bool) -> &'static [BugAbout] {
    if edits_need_session { &Bug::ABOUT[..Bug::GetThenDelete as usize] } else { Bug::ABOUT }
}
