//! Planted bugs of the data types, which test the checkers.

use crate::properties::{DURABILITY, NO_LOST_UPDATE, STRONG_CONVERGENCE};

harness::planted_bugs! {
    CounterSharesSum "counter-shares-sum" [NO_LOST_UPDATE] []
        "All nodes add to one shared sum, so merging two replicas by their maximum loses increments.",
        "a merge that converges, but to a wrong value";
    CounterOverwritten "counter-overwritten" [STRONG_CONVERGENCE] []
        "A received counter replaces the node's own instead of being merged, although both have changed.",
        "a merge that is not commutative";
    AddKeepsOldTag "add-keeps-old-tag" [NO_LOST_UPDATE] []
        "Adding an element that is already there does nothing, so a concurrent remove wins.",
        "a shortcut that is correct only in a sequential set";
    RemovedComesBack "removed-comes-back" [NO_LOST_UPDATE] []
        "A merge takes all values of the other replica, including those that this node has removed.",
        "a union that ignores the version vector";
    SiblingsDropped "siblings-dropped" [NO_LOST_UPDATE] []
        "A register keeps only one of several concurrent writes.",
        "treats concurrent writes as ordered";
    ListOrderedByArrival "list-ordered-by-arrival" [STRONG_CONVERGENCE] []
        "Concurrent inserts at the same place are ordered by their arrival.",
        "a merge that is not commutative";
    IndexCountsTombstones "index-counts-tombstones" [NO_LOST_UPDATE] []
        "The index of an insert counts deleted elements, so the element lands too far left.",
        "confuses the stored list with the visible one";
    ClearKeepsEpoch "clear-keeps-epoch" [NO_LOST_UPDATE] []
        "Clearing a list only drops its elements, so a merge with a concurrent update brings them back.",
        "a removal that leaves no trace";
    CompactionKeepsOnlyNews "compaction-keeps-only-news" [DURABILITY] []
        "Log compaction keeps only the objects that have just changed.",
        "confuses the latest update with the whole state";
}
