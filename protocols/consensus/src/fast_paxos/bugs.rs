//! Known mistakes in implementations of Fast Paxos. Each can be planted on its own to test the checkers.

use super::round::Round;
use crate::single_decree::promises::*;
use crate::single_decree::rules::Number;
use common::quorum::majority;
use harness::planted_bugs;

planted_bugs! {
    FastQuorumMajority "fast-quorum-majority" [LEARNER_CONSISTENCY AGREEMENT] []
        "A majority counts as a quorum in a fast round too.",
        "breaks the rule in section 3.4 of \"Fast Paxos\"";
    FastRecoveryPlainRule "fast-recovery-plain-rule" [PROPOSAL_RULE AGREEMENT] []
        "After a collision, the coordinator proposes any of the values, not the one that may already have been chosen.",
        "the rule of classic Paxos in a fast round (\"Fast Paxos\", 2.2.2; Vieira and Buzato)";
    FastAnyWithoutPhase1 "fast-any-without-phase1" [PROPOSAL_RULE AGREEMENT] []
        "The coordinator opens a fast round although acceptors have reported earlier votes.",
        "breaks the rule in section 2.2.2 of \"Fast Paxos\"";
    FastVoteTwice "fast-vote-twice" [BALLOT_UNIQUENESS AGREEMENT] []
        "In a fast round, an acceptor votes for the value of one client and then for that of another.",
        "breaks the rule in section 2.2.1 of \"Fast Paxos\"";
    AcceptorForgetsVote "acceptor-forgets-vote" [AGREEMENT PROMISE_INTEGRITY BALLOT_UNIQUENESS]
        [Crash]
        "An acceptor reports a vote before the vote is on its disk, and loses it in a crash.",
        "breaks the rule in section 2.5 of \"Paxos Made Simple\"; the disk corruption of \"Paxos Made Live\", 5.1";
    OwnValueDespitePromises "own-value-despite-promises" [PROPOSAL_RULE AGREEMENT] []
        "A coordinator proposes the value of its own client and ignores the values that acceptors reported.",
        "breaks the rule in section 2.2.2 of \"Fast Paxos\"";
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
