//! Planted bugs of the database.

use crate::properties::{COMPATIBLE_LOCKS, LIVE_AGAIN, NEEDED_VICTIMS, NO_DEADLOCK, SERIALIZABLE};

harness::planted_bugs! {
    ValidatesWritesOnly "validates-writes-only" [SERIALIZABLE] []
        "An optimistic transaction validates only the rows that it writes, and not those that it only reads.",
        "write skew: breaks the rule that all reads are validated";
    UnlocksEarly "unlocks-early" [SERIALIZABLE] []
        "A transaction releases its locks after each statement.",
        "breaks a rule of two-phase locking: Gray and Reuter, Transaction Processing, 1993, chapter 7";
    UpgradeDoesNotWait "upgrade-does-not-wait" [COMPATIBLE_LOCKS SERIALIZABLE] []
        "A transaction upgrades its shared lock to an exclusive one without waiting for the other readers.",
        "breaks a rule of lock conversion: Gray and Reuter, Transaction Processing, 1993";
    NoIntentionLocks "no-intention-locks" [COMPATIBLE_LOCKS SERIALIZABLE] []
        "An update locks only its row, although a scan locks only the table.",
        "breaks a rule of granular locks: Gray and Reuter, Transaction Processing, 1993, chapter 7";
    OrderingUpgrades "ordering-upgrades" [NO_DEADLOCK] []
        "A transaction takes shared locks in the fixed order, and upgrades them to exclusive ones later.",
        "a conversion deadlock: Gray and Reuter, Transaction Processing, 1993, chapter 7";
    WholeCycleAborted "whole-cycle-aborted" [NEEDED_VICTIMS] []
        "The deadlock detector aborts all transactions of a deadlock, although one is enough.",
        "breaks the rule that a deadlock needs only one victim";
    VictimKeepsLocks "victim-keeps-locks" [LIVE_AGAIN] []
        "An aborted transaction keeps its locks, so that other transactions cannot continue.",
        "breaks the rule that a victim releases its locks";
}
