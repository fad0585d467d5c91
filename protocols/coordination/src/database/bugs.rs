//! Planted bugs of the database.

common::planted_bugs! {
    ValidatesWritesOnly "validates-writes-only" ["serializable"] []
        "An optimistic transaction compares only the versions of the rows that it writes.",
        "write skew: negative of the validation of all reads";
    UnlocksEarly "unlocks-early" ["serializable"] []
        "A transaction releases its locks after each statement.",
        "negative of two-phase locking: Gray and Reuter, Transaction Processing, 1993, chapter 7";
    UpgradeDoesNotWait "upgrade-does-not-wait" ["compatible-locks" "serializable"] []
        "A transaction that has a shared lock gets the exclusive one without waiting for the other readers.",
        "negative of lock conversion: Gray and Reuter, Transaction Processing, 1993";
    NoIntentionLocks "no-intention-locks" ["compatible-locks" "serializable"] []
        "An update locks only its row, although a scan locks only the table.",
        "negative of granular locks: Gray and Reuter, Transaction Processing, 1993, chapter 7";
    OrderingUpgrades "ordering-upgrades" ["no-deadlock"] []
        "A transaction takes shared locks in the fixed order, and makes them exclusive later.",
        "a conversion deadlock: Gray and Reuter, Transaction Processing, 1993, chapter 7";
    WholeCycleAborted "whole-cycle-aborted" ["needed-victims"] []
        "The detector aborts all transactions of a deadlock, although one is enough.",
        "negative of the choice of a single victim";
    VictimKeepsLocks "victim-keeps-locks" ["live-again"] []
        "An aborted transaction keeps its locks, so that other transactions cannot continue.",
        "negative of the roll-back of a victim";
}
