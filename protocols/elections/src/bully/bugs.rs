//! Planted bugs of Bully, which test the checkers.

use super::protocol::*;
use harness::planted_bugs;

planted_bugs! {
    BullyNoWaitTimer "bully-no-wait-timer" [BOUNDED_WAIT LEADERS_AGREE] [Crash]
        "A node that got an OK from a higher node waits for the new leader without a time limit.",
        "many restatements of Garcia-Molina's algorithm omit the limit, although the higher node may crash";
    BullyAcceptLower "bully-accept-lower" [NO_LOWER_LEADER LEADERS_AGREE] [Crash]
        "A node follows every node that claims to be the leader, even a lower one.",
        "a common mistake; in Tanenbaum and van Steen, the highest live node must lead";
    BullyRecoverSilently "bully-recover-silently" [HIGHEST_LEADS LEADERS_AGREE] [Crash]
        "A node that restarts waits for a leader's message instead of starting an election.",
        "Tanenbaum and van Steen require an election after every restart";
    BullyOkSuppressed "bully-ok-suppressed" [BULLIES LEADERS_AGREE] [Crash]
        "A node that runs an election does not reply to the ELECTION message of a lower node.",
        "a mistake in restatements of the algorithm: the lower node wins as well";
    BullySkipDeadHighestForever "bully-skip-dead-highest-forever" [HIGHEST_LEADS LEADERS_AGREE] [Crash]
        "A node that once failed to reply is never asked again, and its messages are ignored.",
        "in practice, lists of dead members that are kept after an election";
    BullyRestartStorm "bully-restart-storm" [ONE_ELECTION_AT_A_TIME] []
        "Every ELECTION message starts a new election, even if one is already running.",
        "omits the textbook's exception for a node whose election is running; the number of messages grows quickly";
    BullyHaltSkipped "bully-halt-skipped" [SAME_COORDINATOR] [Crash]
        "A node appoints itself leader before the other nodes have halted.",
        "Garcia-Molina 1982, section IV, explains why nodes must halt; restatements omit it";
    BullyCheckSkipped "bully-check-skipped" [LEADERS_AGREE HIGHEST_LEADS] [Crash]
        "A leader does not check whether all nodes are in normal operation.",
        "Garcia-Molina 1982, the procedure Check: without it, nodes that restart stay without a \
         leader";
}
