//! Planted bugs of ring elections, which test the checkers.

use super::protocol::*;
use harness::planted_bugs;

planted_bugs! {
    RingInitiatorDeadLoop "ring-initiator-dead-loop" [BOUNDED_HOPS] [Crash]
        "Only the node that started an election can stop its message. If that node is dead, the \
         message circulates forever.",
        "a literal reading of Tanenbaum and van Steen, where only the initiator ends the round";
    RingListDuplicate "ring-list-duplicate" [LIST_ONCE] []
        "A node adds itself to the list without checking whether the list already contains it.",
        "a mistake that puts the node that ends the round on the list twice";
    RingCoordinatorFromStaleList "ring-coordinator-from-stale-list" [BOUNDED_WAIT LEADERS_AGREE] [Crash]
        "A node starts to monitor a new leader only at the leader's first message. If the leader dies before \
         that, no node notices.",
        "the highest node on the list may have crashed since, so nodes must watch it from its \
         announcement on";
    RingDeadSuccessorNotSkipped "ring-dead-successor-not-skipped" [LEADERS_AGREE] [Crash]
        "A message goes to the next node on the ring, even if that node is dead.",
        "Tanenbaum and van Steen require that a dead neighbour is bypassed";
    RingLostMessageNotMissed "ring-lost-message-not-missed" [BOUNDED_WAIT LEADERS_AGREE] [Crash]
        "A node that takes part in an election waits for its end without a time limit.",
        "a node may crash after it has acknowledged the message and before it forwards it";
    RingRecoverSilently "ring-recover-silently" [HIGHEST_LEADS BOUNDED_WAIT LEADERS_AGREE] [Crash]
        "A node that restarts waits for a leader's message instead of starting an election.",
        "the same as in Bully: the highest must lead";
    RingConcurrentNotDiscarded "ring-concurrent-not-discarded" [LATER_ELECTION_STANDS] []
        "When two elections end at about the same time, a node keeps the result that arrives last.",
        "texts call concurrent elections harmless, but their lists may differ, and then their \
         leaders differ too";
    CrForwardSmaller "cr-forward-smaller" [SMALLER_SWALLOWED] []
        "A node forwards candidates whose numbers are lower than its own.",
        "Le Lann's ring does this and takes n^2 messages; Chang and Roberts 1979 improve on it";
    CrElectedNotStopped "cr-elected-not-stopped" [BOUNDED_HOPS] []
        "The leader forwards its own announcement after it has gone around the ring.",
        "a mistake in restatements of the second round";
    CrParticipantFlagMissing "cr-participant-flag-missing" [OWN_NAME_ONCE] []
        "A node nominates itself again for every lower candidate that arrives.",
        "without the participant flag, the number of messages grows quickly";
    CrDeadMax "cr-dead-max" [BOUNDED_HOPS] [Crash]
        "The message that nominates a dead node circulates forever, because no node removes it.",
        "Chang and Roberts 1979 assume that no node fails during an election";
}
