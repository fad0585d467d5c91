//! Known mistakes in implementations of Paxos. Each can be planted on its own to test the checkers.
//!
//! The protocol asks [`Bugs::on`] at one place for each bug. Any further code that a bug needs is here.

use super::config::{Config, Reads};
use super::log::{Slot, Value, Vote};
use super::promises::*;
use super::{MultiPaxos, Role};
use common::ballot::Ballot;
use common::quorum::majority_or_half;
use harness::planted_bugs;
use serde::Serialize;
use sim_core::{NodeId, NodeSet, Service, Span, VecMap};

planted_bugs! {
    AcceptorForgetsPromise "acceptor-forgets-promise" [PROMISE_INTEGRITY AGREEMENT] [Crash]
        "An acceptor gives a promise before the promise is on its disk, and loses it in a crash.",
        "breaks the rule in section 2.5 of \"Paxos Made Simple\"; the disk corruption of \"Paxos Made Live\", 5.1";
    AcceptorForgetsVote "acceptor-forgets-vote" [AGREEMENT PROMISE_INTEGRITY] [Crash]
        "An acceptor acknowledges a vote before the vote is on its disk, and loses it in a crash.",
        "breaks the rule in section 2.5 of \"Paxos Made Simple\"; the disk corruption of \"Paxos Made Live\", 5.1";
    AcceptWithoutPromiseCheck "accept-without-promise-check" [PROMISE_INTEGRITY AGREEMENT] [Cut]
        "An acceptor compares a proposal with its last vote instead of with its promise.",
        "one variable for two ballots: Sutra, \"On the correctness of Egalitarian Paxos\", 2019";
    AcceptStrictlyGreater "accept-strictly-greater" [LIVE_AGAIN] []
        "An acceptor accepts only numbers higher than the one that it promised, \
         so the promised ballot can never succeed.",
        "off by one in P1a (\"Paxos Made Simple\", 2.2)";
    QuorumHalf "quorum-half" [PROPOSAL_RULE AGREEMENT LEARNER_CONSISTENCY] [Cut]
        "Half of an even number of acceptors counts as a majority.",
        "Elasticsearch with minimum_master_nodes left at 1";
    ElectsByMajority "elects-by-majority" [PROPOSAL_RULE AGREEMENT] []
        "The commit quorum is smaller than a majority, but phase 1 still needs only a majority.",
        "breaks the intersection that \"Flexible Paxos\" requires (Howard, Malkhi and Spiegelman, 2016)";

    ValueFromFirstPromise "value-from-first-promise" [PROPOSAL_RULE AGREEMENT] [Cut Crash]
        "A proposer takes the first value that an acceptor reports, not the value of the highest ballot.",
        "breaks the rule P2c of \"Paxos Made Simple\"";
    OwnValueDespitePromises "own-value-despite-promises" [PROPOSAL_RULE AGREEMENT] [Crash]
        "A proposer proposes the value of its own client and ignores the values that acceptors reported.",
        "breaks the rule P2c of \"Paxos Made Simple\"";
    NoopOverAccepted "noop-over-accepted" [PROPOSAL_RULE AGREEMENT] [Crash]
        "A new leader fills the gaps in its log with no-ops and ignores values that acceptors reported \
         for these slots.",
        "breaks the rule in section 3 of \"Paxos Made Simple\"";
    NoopOverCompacted "noop-over-compacted" [PROPOSAL_RULE AGREEMENT] [Cut]
        "A new leader treats a slot as free if no acceptor reports a value, \
         although an acceptor has already compacted the slot.",
        "the garbage collection of \"Paxos Made Moderately Complex\", 4.2, without its safety conditions";
    NoNoopFill "no-noop-fill" [LIVE_AGAIN CATCH_UP] [Crash Loss]
        "A new leader does not fill the gaps in its log.",
        "breaks the rule in section 3 of \"Paxos Made Simple\"";
    NackCountsAsPromise "nack-counts-as-promise" [PROPOSAL_RULE AGREEMENT] [Cut]
        "A proposer counts every reply to a Prepare message as a promise, even a refusal.",
        "breaks the rule in section 2.2 of \"Paxos Made Simple\"";
    BallotReuseAfterRestart "ballot-reuse-after-restart" [BALLOT_UNIQUENESS AGREEMENT] [Crash]
        "After a crash, a proposer continues with its old ballot number.",
        "breaks the rule in section 2.5 of \"Paxos Made Simple\"; compare PySyncObj #201";

    StaleAcceptedCounted "stale-accepted-counted" [LEARNER_CONSISTENCY AGREEMENT] [Delay Cut]
        "A leader counts an acknowledgement from an earlier ballot.",
        "same kind of bug as Xraft #33";
    DuplicateAcceptedCounted "duplicate-accepted-counted"
        [LEARNER_CONSISTENCY AGREEMENT] [Duplicate]
        "A leader counts messages instead of acceptors, so a duplicated acknowledgement counts twice.",
        "same kind of bug as akka-raft #45 and #50";
    LearnFromMixedBallots "learn-from-mixed-ballots" [LEARNER_CONSISTENCY AGREEMENT] [Cut Crash]
        "A value counts as chosen when a majority has voted for it, even if the votes belong to different ballots.",
        "the definition of \"chosen\" applied without its ballot (\"Paxos Made Simple\", 2.2 and 2.3)";
    CommitIndexImpliesOwnValue "commit-index-implies-own-value"
        [LEARNER_CONSISTENCY STATE_EQUALITY] [Cut]
        "A server assumes that the value it voted for in a slot was chosen, \
         even if its vote belongs to an older ballot.",
        "same kind of bug as copycat #265 and ScyllaDB #9965";

    OvertakenLeaderGoesOn "overtaken-leader-goes-on"
        [LEARNER_CONSISTENCY STATE_EQUALITY] [Cut Delay]
        "A leader learns that a different value than its own was chosen, and still continues its ballot.",
        "a bug of this implementation, found by its own checkers";

    ConfigAtChooseTime "config-at-choose-time"
        [RECONFIGURATION_WINDOW PROPOSAL_RULE LEARNER_CONSISTENCY] []
        "A change of acceptors applies at once to all open slots, instead of `window` slots later.",
        "breaks the rule in section 3 of \"Paxos Made Simple\"";
    NewcomersUnprepared "newcomers-unprepared" [PROPOSAL_RULE AGREEMENT] []
        "A leader proposes to new acceptors without a promise from them.",
        "breaks the rule P2c of \"Paxos Made Simple\" at a change of acceptors";

    InstallDropsVotes "install-drops-votes" [PROMISE_INTEGRITY AGREEMENT] [Cut]
        "A server that installs a snapshot also deletes its votes for later slots.",
        "breaks the rule in section 5.3 of \"Paxos Made Live\": a snapshot belongs to the replica, a vote to the \
         acceptor";
    SnapshotJournalLosesVotes "snapshot-journal-loses-votes" [PROMISE_INTEGRITY AGREEMENT] [Crash]
        "The disk file that a server writes with its snapshot lacks its votes for later slots.",
        "breaks the rule in section 5.3 of \"Paxos Made Live\"";
    SnapshotOmitsSessions "snapshot-omits-sessions"
        [EXACTLY_ONCE STATE_EQUALITY LINEARIZABLE] [Crash]
        "Snapshots omit the client sessions, so a retried request can be executed twice.",
        "breaks the rule in section 6.3 of Ongaro's thesis";
    SnapshotChunkMix "snapshot-chunk-mix" [STATE_EQUALITY EXACTLY_ONCE LINEARIZABLE] [Cut]
        "A server combines pieces of two different snapshots.",
        "breaks the rule in section 5.3 of \"Paxos Made Live\"";

    QuorumReadsExecuted "quorum-reads-executed" [LINEARIZABLE] []
        "In a quorum read, an acceptor reports the last slot that it executed instead of the last one that it \
         voted in.",
        "breaks the rule in Charapko et al., 2019";
    ReadWithoutQuorum "read-without-quorum" [LINEARIZABLE] [Cut]
        "A leader serves reads alone, without a lease.",
        "\"Paxos Made Live\", 5.2";
    MasterLeaseNoWait "master-lease-no-wait" [LEASE_DISJOINTNESS LINEARIZABLE] [Cut Pause]
        "Acceptors give their promises to a new leader while the old leader's lease may still be valid.",
        "\"Paxos Made Live\", 5.2";
    LeaseFromAnswers "lease-from-answers" [LEASE_DISJOINTNESS LINEARIZABLE] [Delay Cut]
        "A leader counts its lease from the arrival of the replies instead of from the sending of the heartbeat.",
        "Ongaro's thesis, Fig. 6.3; YugaByte #16";
    LeaseWithoutDrift "lease-without-drift" [LEASE_DISJOINTNESS LINEARIZABLE] [ClockDrift]
        "A leader uses its lease for as long as acceptors ignore other proposers, without a margin for clock drift.",
        "breaks the rule in section 5.2 of \"Paxos Made Live\"";

    BatchStoresFirstVote "batch-stores-first-vote" [PROMISE_INTEGRITY AGREEMENT] [Crash]
        "An acceptor acknowledges all slots of a batch, but writes only its vote for the first slot to its disk.",
        "breaks the rule in section 2.5 of \"Paxos Made Simple\"";
}

impl Bug {
    /// Changes options that would hide the bug, such as another safeguard.
    pub fn config(self, config: &mut Config) {
        match self {
            Bug::ConfigAtChooseTime | Bug::NewcomersUnprepared => {
                config.replace_every.get_or_insert(Span::millis(400));
                if config.acceptors == 0 {
                    config.acceptors = 2;
                }
            }

            Bug::NoopOverCompacted
            | Bug::OvertakenLeaderGoesOn
            | Bug::InstallDropsVotes
            | Bug::SnapshotJournalLosesVotes
            | Bug::SnapshotOmitsSessions
            | Bug::SnapshotChunkMix => {
                config.snapshot_after = config.snapshot_after.clamp(1, 8);
                if self == Bug::SnapshotChunkMix {
                    config.snapshot_chunk = config.snapshot_chunk.max(8);
                }
            }

            Bug::ElectsByMajority if !config.quorums().are_given() => config.commit_quorum = 1,
            Bug::QuorumReadsExecuted => config.reads = Reads::Quorum,
            Bug::ReadWithoutQuorum
            | Bug::MasterLeaseNoWait
            | Bug::LeaseFromAnswers
            | Bug::LeaseWithoutDrift => config.reads = Reads::Lease,
            _ => {}
        }
    }
}

/// The reported votes of each slot, without their ballots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Noted(VecMap<Slot, Vec<(NodeId, u64)>>);

impl Noted {
    /// The acceptors that are known to have voted for a value.
    pub(super) fn voters<S: Service>(&self, slot: Slot, value: &Value<S>) -> NodeSet {
        let votes = self.0.get(&slot).into_iter().flatten();
        votes.filter(|(_, voted)| *voted == value.checksum).map(|(voter, _)| *voter).collect()
    }
}

impl Bugs {
    /// Number of acceptors whose promises complete phase 1.
    pub(super) fn election_quorum(self, config: &Config, acceptors: usize) -> usize {
        match self.on(Bug::QuorumHalf) || self.on(Bug::ElectsByMajority) {
            true => majority_or_half(acceptors, self.on(Bug::QuorumHalf)),
            false => config.quorums().election().size(acceptors),
        }
    }

    /// Number of acceptors whose votes choose a value.
    #[inline]
    pub(super) fn commit_quorum(self, config: &Config, acceptors: usize) -> usize {
        match self.on(Bug::QuorumHalf) {
            true => acceptors.div_ceil(2),
            false => config.quorums().commit().size(acceptors),
        }
    }

    pub(super) fn demands_more(self, ballot: Ballot, promised: Ballot) -> bool {
        self.on(Bug::AcceptStrictlyGreater) && ballot == promised
    }

    /// Whether a reported vote replaces another one: its ballot must be higher.
    pub(super) fn replaces<S: Service>(self, known: &Vote<S>, vote: &Vote<S>) -> bool {
        vote.ballot > known.ballot && !self.on(Bug::ValueFromFirstPromise)
    }

    pub(super) fn note_vote<S: Service>(
        self,
        noted: &mut Noted,
        slot: Slot,
        from: NodeId,
        vote: &Vote<S>,
    ) {
        if self.on(Bug::LearnFromMixedBallots) {
            noted.0.entry(slot).or_default().push((from, vote.value.checksum));
        }
    }

    /// The acceptor to which an acknowledgement is credited. The bug credits it to the first one that is missing.
    pub(super) fn voter(self, from: NodeId, voters: &NodeSet) -> NodeId {
        if !self.on(Bug::DuplicateAcceptedCounted) {
            return from;
        }
        (0..).map(NodeId).find(|voter| !voters.contains(*voter)).unwrap_or(from)
    }

    pub(super) fn resume_ballot(
        self,
        id: NodeId,
        promised: Ballot,
        role: &mut Role,
        ballot: &mut Ballot,
    ) {
        if self.on(Bug::BallotReuseAfterRestart) && promised.proposer == id {
            (*role, *ballot) = (Role::Candidate, promised);
        }
    }
}

impl<S: Service> MultiPaxos<S> {
    pub(super) fn prefers_own_value(&self) -> bool {
        self.bugs.on(Bug::OwnValueDespitePromises) && !self.queue.is_empty()
    }

    pub(super) fn heeds_report(&self, slot: Slot) -> bool {
        !self.bugs.on(Bug::NoopOverAccepted) || self.log.vote(slot).is_some()
    }
}

harness::test_unmasking!(Config { snapshot_after: 0, ..Config::default() });
