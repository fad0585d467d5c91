//! Planted bugs of the tree and of the lock on it. They test the checkers.

use crate::declared::*;

harness::planted_bugs! {
    ExpiresActiveSession "expires-active-session" [LINEARIZABLE] []
        "A session expires although it sent a request after the leader had proposed the expiry.",
        "breaks the rule that the session's last request counts";
    ReadsDoNotRenew "reads-do-not-renew" [LINEARIZABLE] []
        "A request that only reads does not renew the session.",
        "ClickHouse Keeper, issue 111102";
    EphemeralsSurvive "ephemerals-survive" [LINEARIZABLE] []
        "The ephemeral nodes of a session stay when it ends.",
        "compare ZOOKEEPER-2355";
    MultiPartial "multi-partial" [LINEARIZABLE] []
        "If one operation of a `multi` fails, the operations before it are not rolled back.",
        "breaks a rule of `multi` in ZooKeeper's Programmer's Guide";
    VersionNotChecked "version-not-checked" [LINEARIZABLE] []
        "A node's data is replaced although its version is not the expected one.",
        "breaks the conditional updates in ZooKeeper's Programmer's Guide";
    ReadsOldState "reads-old-state" [SESSION_ORDER] []
        "A replica serves a read although the client has already seen a newer state.",
        "breaks the single system image in ZooKeeper's Programmer's Guide";
    CreateRetriedBlindly "create-retried-blindly" [NO_ORPHANS] []
        "A client whose `create` got no response joins the queue again, without looking for its first node.",
        "ZooKeeper recipes, \"Recoverable Errors and the GUID\"; zk-ruby, issue 54";
    ReleaseNotRepeated "release-not-repeated" [NO_ORPHANS] []
        "A client forgets its node although the request to delete it got no response.",
        "CURATOR-678";
    WatchesHolder "watches-holder" [NO_HERD] []
        "All waiting clients watch the lock holder's node, so its deletion wakes them all (a thundering herd).",
        "Hunt and others, \"ZooKeeper\", 2010, section 2.4: simple locks";
    SortsWholeNames "sorts-whole-names" [MUTUAL_EXCLUSION FIRST_COME] []
        "Clients sort the queue by the full node names, which start with the session, instead of by sequence number.",
        "ZooKeeper recipes: sequence numbers decide who is first in the queue; Kazoo's lock explains the mistake";
    EntersWithoutCheck "enters-without-check" [MUTUAL_EXCLUSION] [Cut]
        "A client takes the lock when the node before its own is gone, without listing the queue again.",
        "ZooKeeper recipes, \"Locks\": a client that is woken must list the queue again";
    SuspensionIgnored "suspension-ignored" [MUTUAL_EXCLUSION] [Cut]
        "A client without a connection still believes that it holds the lock.",
        "CURATOR-206";
    AdoptsOldNode "adopts-old-node" [MUTUAL_EXCLUSION] [Cut]
        "A client with a new session takes the lock through its previous session's node, which is about to be \
         deleted.",
        "CURATOR-604";
    WatchFiresEarly "watch-fires-early" [TRUE_EVENTS] []
        "A replica that has not caught up reports that a watched node was deleted, because it does not have it yet.",
        "breaks the order of watches in ZooKeeper's Programmer's Guide";
    ChildrenNotSorted "children-not-sorted" [MUTUAL_EXCLUSION FIRST_COME] []
        "A client assumes that the list of children is sorted, and waits only for the nodes listed before its own.",
        "ZooKeeper's `getChildren` guarantees no order; measured in 3.8.0";
}
