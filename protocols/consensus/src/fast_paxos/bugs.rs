//! Known mistakes in implementations of Fast Paxos. Each can be planted on its own to test the checkers.

use super::round::Round;
use crate::single_decree::rules::Number;
use common::planted_bugs;
use common::quorum::majority;

planted_bugs! {
    FastQuorumMajority "fast-quorum-majority" ["learner-consistency" "agreement"] []
        "A majority counts as a quorum in a fast round too.",
        "negative of \"Fast Paxos\", 3.4";
    FastRecoveryPlainRule "fast-recovery-plain-rule" ["proposal-rule" "agreement"] []
        "After a collision, the coordinator proposes any of the values, not the one that may already have been chosen.",
        "the rule of classic Paxos in a fast round (\"Fast Paxos\", 2.2.2; Vieira and Buzato)";
    FastAnyWithoutPhase1 "fast-any-without-phase1" ["proposal-rule" "agreement"] []
        "The coordinator opens a fast round although acceptors have reported earlier votes.",
        "negative of \"Fast Paxos\", 2.2.2";
    FastVoteTwice "fast-vote-twice" ["ballot-uniqueness" "agreement"] []
        "In a fast round, an acceptor votes for the value of one client and then for that of another.",
        "negative of \"Fast Paxos\", 2.2.1";
    AcceptorForgetsVote "acceptor-forgets-vote" ["agreement" "promise-integrity" "ballot-uniqueness"]
        [Crash]
        "An acceptor reports a vote before the vote is on its disk, and loses it in a crash.",
        "negative of \"Paxos Made Simple\", 2.5; the disk corruption of \"Paxos Made Live\", 5.1";
    OwnValueDespitePromises "own-value-despite-promises" ["proposal-rule" "agreement"] []
        "A coordinator proposes the value of its own client and ignores the values that acceptors reported.",
        "negative of \"Fast Paxos\", 2.2.2";
}

impl Bugs {
    /// Number of votes that choose a value in a round.
    pub(super) fn quorum(self, round: Round, acceptors: usize) -> usize {
        match self.on(Bug::FastQuorumMajority) {
            true => majority(acceptors),
            false => round.quorum(acceptors),
        }
    }
}
