//! Known mistakes in implementations of Paxos. Each can be planted on its own to test the checkers.
//!
//! The protocol asks [`Bugs::on`] at one place for each bug. Any further code that a bug needs is here.

use super::Value;
use super::learner::Tally;
use crate::single_decree::node::Acceptor;
use crate::single_decree::promises::*;
use common::ballot::Ballot;
use harness::planted_bugs;
use sim_core::NodeId;

planted_bugs! {
    AcceptorForgetsPromise "acceptor-forgets-promise" [PROMISE_INTEGRITY AGREEMENT] [Crash]
        "An acceptor gives a promise before the promise is on its disk, and loses it in a crash.",
        "breaks the rule in section 2.5 of \"Paxos Made Simple\"; the disk corruption of \"Paxos Made Live\", 5.1";
    AcceptorForgetsVote "acceptor-forgets-vote" [AGREEMENT PROMISE_INTEGRITY] [Crash]
        "An acceptor reports a vote before the vote is on its disk, and loses it in a crash.",
        "breaks the rule in section 2.5 of \"Paxos Made Simple\"; the disk corruption of \"Paxos Made Live\", 5.1";
    AcceptWithoutPromiseCheck "accept-without-promise-check" [PROMISE_INTEGRITY AGREEMENT] []
        "An acceptor compares a proposal with its last vote instead of with its promise.",
        "one variable for two ballots: Sutra, \"On the correctness of Egalitarian Paxos\", 2019";
    AcceptStrictlyGreater "accept-strictly-greater" [LIVE_AGAIN] []
        "An acceptor accepts only numbers higher than the one that it promised, \
         so the promised ballot can never succeed.",
        "off by one in P1a (\"Paxos Made Simple\", 2.2)";
    QuorumHalf "quorum-half" [PROPOSAL_RULE AGREEMENT LEARNER_CONSISTENCY] []
        "Half of an even number of acceptors counts as a majority.",
        "Elasticsearch with minimum_master_nodes left at 1";
    ElectsByMajority "elects-by-majority" [PROPOSAL_RULE AGREEMENT] []
        "The commit quorum is smaller than a majority, but phase 1 still needs only a majority.",
        "breaks the intersection that \"Flexible Paxos\" requires (Howard, Malkhi and Spiegelman, 2016)";

    ValueFromFirstPromise "value-from-first-promise" [PROPOSAL_RULE AGREEMENT] []
        "A proposer takes the first value that an acceptor reports, not the value of the highest ballot.",
        "breaks the rule P2c of \"Paxos Made Simple\"";
    OwnValueDespitePromises "own-value-despite-promises" [PROPOSAL_RULE AGREEMENT] []
        "A proposer proposes the value of its own client and ignores the values that acceptors reported.",
        "breaks the rule P2c of \"Paxos Made Simple\"";
    NackCountsAsPromise "nack-counts-as-promise" [PROPOSAL_RULE AGREEMENT] []
        "A proposer counts every reply as a promise, even a refusal.",
        "breaks the rule in section 2.2 of \"Paxos Made Simple\"";
    BallotReuseAfterRestart "ballot-reuse-after-restart" [BALLOT_UNIQUENESS AGREEMENT] [Crash]
        "After a crash, a proposer continues with its old ballot number.",
        "breaks the rule in section 2.5 of \"Paxos Made Simple\"; compare PySyncObj #201";

    StaleAcceptedCounted "stale-accepted-counted" [LEARNER_CONSISTENCY AGREEMENT] []
        "A learner counts a vote from an earlier ballot for the newest one.",
        "same kind of bug as Xraft #33";
    DuplicateAcceptedCounted "duplicate-accepted-counted"
        [LEARNER_CONSISTENCY AGREEMENT] [Duplicate]
        "A learner counts messages instead of acceptors, so a duplicated vote counts twice.",
        "same kind of bug as akka-raft #45 and #50";
    LearnFromMixedBallots "learn-from-mixed-ballots" [LEARNER_CONSISTENCY AGREEMENT] [Cut Crash]
        "A value counts as chosen when a majority has voted for it, even if the votes belong to different ballots.",
        "the definition of \"chosen\" applied without its ballot (\"Paxos Made Simple\", 2.2 and 2.3)";
    GapsNotAskedFor "gaps-not-asked-for" [CATCH_UP] []
        "A learner asks only for decisions after the newest one that it knows, not for gaps before it.",
        "ignores that a learner can miss a decision when messages are lost (\"Paxos Made Simple\", 2.3)";

    StalePromiseCounted "stale-promise-counted" [PROPOSAL_RULE AGREEMENT] [Delay]
        "A proposer counts a late promise for one of its older ballots as a promise for the current one.",
        "breaks phase 2a in section 2.2 of \"Paxos Made Simple\": only promises for the current ballot count";
    VoteKeepsOldPromise "vote-keeps-old-promise" [PROMISE_INTEGRITY PROPOSAL_RULE AGREEMENT] []
        "An acceptor that votes without the prepare request of that ballot does not raise its promise. \
         A lower ballot can then replace its vote.",
        "a literal reading of P1a in \"Paxos Made Simple\", if accept requests also go \
         to acceptors that did not promise";
}

impl Bug {
    /// Sets the options under which the bug can cause a failure.
    pub(super) fn config(self, config: &mut super::Config) {
        if self == Bug::ElectsByMajority && !config.quorums().are_given() {
            config.commit_quorum = 1;
        }
    }
}

impl Bugs {
    /// The ballot below which an acceptor accepts nothing.
    pub(super) fn bound(self, acceptor: Acceptor) -> Ballot {
        match self.on(Bug::AcceptWithoutPromiseCheck) {
            true => acceptor.vote.map_or(Ballot::default(), |vote| vote.ballot),
            false => acceptor.promised,
        }
    }

    pub(super) fn demands_more(self, ballot: Ballot, promised: Ballot) -> bool {
        self.on(Bug::AcceptStrictlyGreater) && ballot == promised
    }

    /// The ballot for which a promise is counted.
    pub(super) fn promised(
        self,
        ballot: Ballot,
        current: impl FnOnce() -> Option<Ballot>,
    ) -> Ballot {
        self.on(Bug::StalePromiseCounted).then(current).flatten().unwrap_or(ballot)
    }

    /// The old ballot number with which a proposer continues after a crash, if the bug is planted.
    pub(super) fn number(self, promised: Ballot, last: Ballot, id: NodeId) -> Option<Ballot> {
        let is_own = promised.proposer == id && !promised.is_none() && last.is_none();
        (self.on(Bug::BallotReuseAfterRestart) && is_own).then_some(promised)
    }

    /// The ballot, value and acceptor for which a vote is counted: its own, unless a bug changes them.
    pub(super) fn counts(
        self,
        tallies: &[Tally<Ballot>],
        ballot: Ballot,
        value: Value,
        voter: NodeId,
    ) -> (Ballot, Value, NodeId) {
        let newest = tallies.iter().max_by_key(|tally| tally.ballot);
        match newest {
            Some(newest) if self.on(Bug::StaleAcceptedCounted) && newest.ballot > ballot => {
                (newest.ballot, newest.value, voter)
            }
            _ if self.on(Bug::LearnFromMixedBallots) => (Ballot::default(), value, voter),
            _ if self.on(Bug::DuplicateAcceptedCounted) => {
                let mut same = tallies.iter().filter(|tally| tally.ballot == ballot);
                let counted = same.next().map(|tally| &tally.voters);
                let free = (0..).map(NodeId);
                let mut free = free.filter(|id| counted.is_none_or(|voters| !voters.contains(*id)));
                (ballot, value, free.next().unwrap_or(voter))
            }
            _ => (ballot, value, voter),
        }
    }
}
