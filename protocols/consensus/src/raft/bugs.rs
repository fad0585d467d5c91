//! Known mistakes in implementations of Raft. Each can be planted on its own to test the checkers.
//!
//! Bugs that misread messages or send wrong ones are in `misread`. For each other bug, the protocol asks [`Bugs::on`]
//! at one place. Any further code that the bug needs is here.

use super::config::{Changes, Config, Learners, Reads};
use super::log::{Entry, Index, Log, Term};
use super::members::Membership;
use super::promises::*;
use super::session::Sessions;
use super::{Raft, Role};
use crate::places::Timing;
use harness::planted_bugs;
use sim_core::{Context, Data, NodeSet, Service, Span, SpanRange, Time};

planted_bugs! {
    VoteNotPersisted "vote-not-persisted" [ELECTION_SAFETY MONOTONICITY] [Crash]
        "A server grants a vote before the vote is on its disk.",
        "NodeDB #161; TiKV #1610, citing etcd #7317; akka-raft #56 (Scott et al., NSDI 2016)";
    TermResetOnRestart "term-reset-on-restart"
        [MONOTONICITY LEADER_COMPLETENESS ELECTION_SAFETY LOG_MATCHING] [Crash]
        "After a restart, a server takes the term from its log, not from its disk record, and forgets its vote.",
        "PySyncObj #201 and #202, in Patroni";
    DuplicateVoteCounted "duplicate-vote-counted" [ELECTION_SAFETY] [Duplicate]
        "A candidate counts messages instead of voters, so a duplicated vote counts twice.",
        "akka-raft #45 and #50";
    QuorumHalf "quorum-half" [ELECTION_SAFETY LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Cut]
        "Half of an even number of servers counts as a majority.",
        "akka-raft #42; Elasticsearch with minimum_master_nodes left at 1";
    ElectsByMajority "elects-by-majority" [ELECTION_SAFETY LEADER_COMPLETENESS] []
        "The commit quorum is smaller than a majority, but an election still needs only a majority.",
        "breaks the intersection that \"Flexible Paxos\" requires (Howard, Malkhi and Spiegelman, 2016)";
    VoteClearedSameTerm "vote-cleared-same-term" [ELECTION_SAFETY MONOTONICITY] [Delay]
        "A server forgets its vote when it becomes a follower in the same term.",
        "redpanda pull request 19";
    VoteIgnoresLog "vote-ignores-log" [LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Cut]
        "A voter does not compare the candidate's log with its own.",
        "breaks the rule in section 5.4.1 of the Raft paper";
    VoteTermOnly "vote-term-only" [LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Cut]
        "A voter compares only the last terms of the logs, not their lengths.",
        "breaks the rule in section 5.4.1 of the Raft paper";
    VoteUsesCommitIndex "vote-uses-commit-index" [LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Crash]
        "A voter compares commit indices instead of the last entries of the logs.",
        "MongoDB protocol version 0 (Jepsen, MongoDB 3.4.0-rc3)";
    StaleLeaderHeartbeatResetsTimer "stale-leader-heartbeat-resets-timer"
        [STALE_REJECTION LIVE_AGAIN CATCH_UP] [Cut OneWayCut Crash]
        "A follower restarts its election timer on every heartbeat, even on one from an older term.",
        "butaneprotocol/oracles #32; openraft #2080";
    SeenVoteCountsAsGranted "seen-vote-counts-as-granted"
        [LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Cut]
        "A server that hears of a candidate with a higher term records a vote for it. \
         It later grants this vote without comparing the logs.",
        "openraft 0.10.0-alpha.2, fixed in pull request 1220";

    AeSkipPrevCheck "ae-skip-prev-check" [LOG_MATCHING STATE_MACHINE_SAFETY] [Cut]
        "A follower appends entries without checking the term of the entry before them.",
        "breaks the rule in step 2 of AppendEntries in the Raft paper";
    AeKeepStaleTail "ae-keep-stale-tail" [LOG_MATCHING LEADER_COMPLETENESS] [Cut]
        "A follower replaces a conflicting entry but keeps the entries after it.",
        "mofa #1150 and #1151";
    CommitMinOwnLast "commit-min-own-last" [STATE_MACHINE_SAFETY LEADER_COMPLETENESS] [Cut]
        "A follower advances its commit index up to its own last entry, although that entry may differ from \
         the leader's.",
        "copycat #265; ScyllaDB #9965; rabbitmq/ra #508";
    CommitOldTermEntries "commit-old-term-entries"
        [COMMITMENT LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Cut Crash]
        "A leader commits entries of earlier terms as soon as a majority has them, although a later leader can \
         still overwrite them.",
        "Fig. 8 of the Raft paper; LogCabin #44; async-raft #108; PySyncObj #169";
    MatchFromFollowerLast "match-from-follower-last"
        [LEADER_COMPLETENESS STATE_MACHINE_SAFETY LIVE_AGAIN] [Cut]
        "A follower acknowledges the last entry of its own log instead of the last entry that the leader sent.",
        "same kind of bug as RaftOS #25 and PySyncObj #167";
    AckFromOldTermCounted "ack-from-old-term-counted"
        [STALE_REJECTION LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Delay Cut]
        "A leader counts an acknowledgement from an earlier term.",
        "same kind of bug as RaftOS #25 and PySyncObj #167";
    ReplyBeforeFsync "reply-before-fsync"
        [COMMITMENT LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Crash]
        "A follower acknowledges entries that are not on its disk yet.",
        "robustmq #2039; compare ZOOKEEPER-4646";
    LeaderSelfCountUnsynced "leader-self-count-unsynced"
        [COMMITMENT LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Crash]
        "A leader counts itself towards the majority before the entries are on its own disk.",
        "discussed in CockroachDB #124278";
    TruncateOnStepdown "truncate-on-stepdown" [LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Cut]
        "A leader that steps down drops its uncommitted entries.",
        "microsoft/CCF #5674";
    AckClientBeforeCommit "ack-client-before-commit" [LINEARIZABLE] [Cut]
        "A leader acknowledges a write as soon as it has the entry itself, before the entry is committed.",
        "MongoDB 2.4.3 (Jepsen, 2013)";
    NextIndexUnderflow "next-index-underflow" [CATCH_UP] [Cut]
        "A leader has dropped the entries that a follower needs. \
         It keeps sending its oldest remaining entries instead of a snapshot.",
        "RaftOS #30";

    ReadindexBeforeTermCommit "readindex-before-term-commit" [LINEARIZABLE] [Crash]
        "A leader serves reads before it has committed an entry of its own term.",
        "etcd #7331; TiKV #6340 and #9239; redisraft #22";
    ReadindexReusesOldAcks "readindex-reuses-old-acks" [READ_CONFIRMATION LINEARIZABLE] [Cut Delay]
        "A leader confirms a read with a heartbeat round that started before the read arrived.",
        "breaks the rule in step 3 of section 6.4 of Ongaro's thesis";
    RefusalConfirmsRound "refusal-confirms-round"
        [READ_CONFIRMATION LINEARIZABLE LEASE_DISJOINTNESS] [Delay Crash]
        "A re-elected leader counts a follower's refusal of an old-term message as confirmation that it still leads.",
        "a bug of this implementation, found by its own checkers";
    FollowerReadOwnCommit "follower-read-own-commit" [LINEARIZABLE] []
        "A follower serves reads at its own commit index, without asking the leader.",
        "breaks the rule in section 6.4 of Ongaro's thesis";
    LeaseFromAckArrival "lease-from-ack-arrival" [LINEARIZABLE LEASE_DISJOINTNESS] [Delay Cut]
        "A leader counts its lease from the arrival of the replies instead of from the start of the heartbeat round.",
        "Ongaro's thesis, Fig. 6.3; YugaByte #16";
    LeaseVotersDoNotWait "lease-voters-do-not-wait" [LINEARIZABLE LEASE_DISJOINTNESS] [Cut]
        "Servers vote for a new candidate although the leader's lease may still be valid.",
        "etcd with lease reads and without CheckQuorum";
    LeaseWallClock "lease-wall-clock" [LINEARIZABLE LEASE_DISJOINTNESS] [ClockJump Cut]
        "Leases are measured with the wall clock instead of the monotonic clock.",
        "nebula #2723; TiKV #964";
    LeaseByOwnTimeout "lease-by-own-timeout" [LEASE_DISJOINTNESS LINEARIZABLE] [Cut]
        "A leader bases its lease on its own election timeout, although its voters have a shorter one.",
        "breaks the rule in section 6.4.1 of Ongaro's thesis";
    LeaseWithoutDrift "lease-without-drift" [LEASE_DISJOINTNESS LINEARIZABLE] [ClockDrift]
        "A leader uses its lease for as long as voters ignore candidates, without a margin for clock drift.",
        "breaks the rule in section 6.4.1 of Ongaro's thesis";
    LeaseDriftOfOneClock "lease-drift-of-one-clock" [LEASE_DISJOINTNESS LINEARIZABLE] [ClockDrift]
        "The margin of a lease covers the drift of the leader's clock, but not that of the voters' clocks.",
        "breaks the rule in section 6.4.1 of Ongaro's thesis";
    TransferKeepsLease "transfer-keeps-lease" [LEASE_DISJOINTNESS LINEARIZABLE] [Delay Cut]
        "A leader keeps its lease after it has asked another server to start an election.",
        "breaks the rule in section 6.4.1 of Ongaro's thesis, on leadership transfers";

    SnapshotWrongTerm "snapshot-wrong-term" [LOG_MATCHING] [Crash Cut]
        "A snapshot contains the server's current term instead of the term of its last entry.",
        "breaks the rule in section 7 of the Raft paper";
    InstallKeepsConflictingTail "install-keeps-conflicting-tail"
        [LOG_MATCHING LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Cut]
        "A server that installs a snapshot keeps later log entries that conflict with it.",
        "hashicorp/raft #697, fixed in pull request 704";
    InstallOlderRegresses "install-older-regresses" [MONOTONICITY STATE_MACHINE_SAFETY] [Delay Cut]
        "A server installs a snapshot that is older than its commit index.",
        "RedisLabs/raft #49";
    InstallLowersTerm "install-lowers-term" [MONOTONICITY ELECTION_SAFETY] [Cut Crash]
        "A server sets its term to the term in a snapshot, even if that term is lower.",
        "WRaft #118.4";
    SnapshotOmitsSessions "snapshot-omits-sessions"
        [EXACTLY_ONCE STATE_MACHINE_SAFETY LINEARIZABLE] [Crash]
        "Snapshots omit the client sessions, so a retried request can be executed twice.",
        "breaks the rule in section 6.3 of Ongaro's thesis";
    SnapshotChunkMix "snapshot-chunk-mix"
        [STATE_MACHINE_SAFETY EXACTLY_ONCE LINEARIZABLE] [Cut Crash]
        "A server combines pieces of two different snapshots.",
        "breaks the rule in steps 2 to 4 of Fig. 13 of the Raft paper";
    InstallDropsMatchingTail "install-drops-matching-tail"
        [MONOTONICITY COMMITMENT LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Delay Loss]
        "A server that installs a snapshot drops all later log entries, although its log matches the snapshot.",
        "breaks the rule in step 6 of Fig. 13 of the Raft paper";
    SnapshotJournalLosesTail "snapshot-journal-loses-tail"
        [MONOTONICITY COMMITMENT LEADER_COMPLETENESS STATE_MACHINE_SAFETY] [Crash]
        "The disk file that a server writes with its snapshot lacks the log entries after the snapshot.",
        "breaks the rule in section 7 of the Raft paper";
    InstallBeforeSync "install-before-sync" [MONOTONICITY CATCH_UP LIVE_AGAIN] [Crash]
        "A server acknowledges a snapshot that is not on its disk yet.",
        "breaks the rule in step 5 of Fig. 13 of the Raft paper";

    SnapshotLatestConfig "snapshot-latest-config"
        [CONFIGURATION_SAFETY LEADER_COMPLETENESS ELECTION_SAFETY LIVE_AGAIN] [Cut Crash]
        "A snapshot contains the newest configuration in the log, even an uncommitted one, \
         instead of the one that was valid at its last entry.",
        "canonical/raft #250 and #354; async-raft #133";
    InstallKeepsConfig "install-keeps-config"
        [CONFIGURATION_SAFETY LEADER_COMPLETENESS ELECTION_SAFETY LIVE_AGAIN] [Cut]
        "A server that installs a snapshot keeps its old configuration.",
        "openraft #1808";

    SingleServerNoTermCommit "single-server-no-term-commit"
        [CONFIGURATION_SAFETY LEADER_COMPLETENESS ELECTION_SAFETY] [Cut]
        "A leader appends a new configuration before it has committed an entry of its own term.",
        "section 4.1 of Ongaro's thesis, as printed; Ongaro, raft-dev, July 2015";
    JointOneMajority "joint-one-majority" [COMMITMENT ELECTION_SAFETY LEADER_COMPLETENESS] [Cut]
        "During joint consensus, a majority of the new voters alone decides.",
        "breaks the rule in section 6 of the Raft paper; compare etcd/raft #372";
    JointLeaveEarly "joint-leave-early" [CONFIGURATION_SAFETY LEADER_COMPLETENESS] []
        "A leader appends the new configuration (C_new) before the joint configuration (C_old,new) is committed.",
        "breaks the rule in section 6 of the Raft paper";
    ConfigEffectiveOnCommit "config-effective-on-commit"
        [COMMITMENT CONFIGURATION_SAFETY LEADER_COMPLETENESS ELECTION_SAFETY] []
        "A configuration takes effect when it is committed, instead of when it is appended to the log.",
        "etcd's design; CockroachDB RFC 36098; camunda #62837";
    ConfigNotReverted "config-not-reverted"
        [COMMITMENT CONFIGURATION_SAFETY ELECTION_SAFETY LIVE_AGAIN] [Cut]
        "A configuration stays active after its log entry was dropped.",
        "breaks the rule in section 6 of the Raft paper";
    LearnerCounted "learner-counted" [COMMITMENT LEADER_COMPLETENESS] []
        "Entries stored by a learner, a server without a vote, count towards the majority.",
        "octo-im pull request 43";
    LearnerRefusesVote "learner-refuses-vote" [LIVE_AGAIN] [Crash Cut]
        "A new voter that has not yet received its configuration refuses to vote.",
        "raft-rs #57; etcd pull request 10998";
    UncommittedRemovalBlocksCampaign "uncommitted-removal-blocks-campaign"
        [CONFIGURATION_SAFETY LIVE_AGAIN] [Crash Cut]
        "A server stops standing for election before its removal is committed.",
        "openraft #2091; breaks the rule in section 4.2.2 of Ongaro's thesis";

    PrevoteBumpsTerm "prevote-bumps-term" [PRE_VOTE_FREE] [Cut]
        "A server adopts the term of a pre-vote request.",
        "breaks the rule in section 9.6 of Ongaro's thesis";
    PrevoteStaleTermReply "prevote-stale-term-reply" [STALE_REJECTION LIVE_AGAIN] [Cut Crash]
        "A server drops a pre-vote request with a lower term, so the sender never learns the current term.",
        "etcd #8243 and #8501; canonical/raft #279; rabbitmq/ra #439";
    PrevoteIgnoresLeader "prevote-ignores-leader" [LEADER_STICKINESS] [Cut]
        "A server grants a pre-vote although it hears from a leader.",
        "breaks the rule in the last paragraph of section 9.6 of Ongaro's thesis";
    PrevoteGivenUp "prevote-given-up" [LEADER_STICKINESS] [Cut]
        "A server whose pre-vote fails starts an election anyway after the next election timeout.",
        "breaks the rule in section 9.6 of Ongaro's thesis";
    LeaderObeysCandidates "leader-obeys-candidates" [LEADER_STICKINESS LEASE_DISJOINTNESS] [Cut]
        "A leader steps down for a candidate with a higher term, although a majority still follows it.",
        "breaks the rule in section 4.2.3 of Ongaro's thesis";
    CheckQuorumNeedsAll "check-quorum-needs-all" [LEADER_STICKINESS] [Cut Crash]
        "A leader steps down when one voter is silent, although a majority replies.",
        "breaks the rule in section 6.2 of Ongaro's thesis";
    TransferNeverAborts "transfer-never-aborts" [BOUNDED_WAIT LIVE_AGAIN] [Loss]
        "A leader keeps refusing writes after a failed leadership transfer.",
        "openraft #2088";
    TimeoutnowStaleTerm "timeoutnow-stale-term"
        [STALE_REJECTION LEASE_DISJOINTNESS LINEARIZABLE] [Delay Cut]
        "A server obeys a TimeoutNow message from an earlier term.",
        "raft-rs #234 and #369";
    DedupLeaderMemory "dedup-leader-memory" [EXACTLY_ONCE STATE_MACHINE_SAFETY LINEARIZABLE] [Crash]
        "Only the leader keeps client sessions, so the next leader executes a retried request again.",
        "breaks the rule in section 6.3 of Ongaro's thesis";
    SessionAutoRecreate "session-auto-recreate" [EXACTLY_ONCE LINEARIZABLE] [Duplicate Delay]
        "A server reopens an expired client session as if it were new, so a request can be executed twice.",
        "breaks the rule in section 6.3 of Ongaro's thesis";
}

impl Bug {
    /// Changes options that would hide the bug, such as another safeguard.
    pub fn config(self, config: &mut Config) {
        match self {
            // Pre-Vote and CheckQuorum prevent the elections in which these bugs do harm.
            Bug::VoteClearedSameTerm
            | Bug::SeenVoteCountsAsGranted
            | Bug::VoteIgnoresLog
            | Bug::VoteTermOnly
            | Bug::DuplicateVoteCounted => {
                (config.pre_vote, config.check_quorum) = (false, false);
            }
            Bug::StaleLeaderHeartbeatResetsTimer => {
                (config.reads, config.check_quorum) = (Reads::Lease, false);
            }
            Bug::TermResetOnRestart => config.pre_vote = false,
            Bug::InstallLowersTerm => {
                config.pre_vote = false;
                config.snapshot_after = config.snapshot_after.clamp(1, 8);
            }

            // An old entry must reach a majority without the leader's own entry, so each message carries only one.
            Bug::CommitOldTermEntries => (config.batch, config.window) = (1, 1),

            // A bug in reads needs the kind of reads that it affects.
            Bug::ReadindexReusesOldAcks | Bug::ReadindexBeforeTermCommit => {
                config.reads = Reads::ReadIndex;
                config.check_quorum = false;
            }
            Bug::FollowerReadOwnCommit => config.reads = Reads::ReadIndex,
            Bug::RefusalConfirmsRound | Bug::LeaseWithoutDrift | Bug::LeaseDriftOfOneClock => {
                config.reads = Reads::Lease;
            }

            // These bugs are in Pre-Vote and CheckQuorum themselves.
            Bug::PrevoteIgnoresLeader
            | Bug::PrevoteGivenUp
            | Bug::LeaderObeysCandidates
            | Bug::CheckQuorumNeedsAll => (config.pre_vote, config.check_quorum) = (true, true),

            // Only the lease may keep voters from electing another leader.
            Bug::LeaseFromAckArrival | Bug::LeaseVotersDoNotWait | Bug::LeaseWallClock => {
                (config.reads, config.check_quorum, config.pre_vote) = (Reads::Lease, false, false);
            }

            // Bugs in snapshots need frequent snapshots.
            Bug::SnapshotWrongTerm
            | Bug::InstallKeepsConflictingTail
            | Bug::SnapshotOmitsSessions
            | Bug::InstallDropsMatchingTail
            | Bug::SnapshotJournalLosesTail
            | Bug::InstallBeforeSync
            | Bug::NextIndexUnderflow => config.snapshot_after = config.snapshot_after.clamp(1, 8),
            Bug::SnapshotChunkMix => {
                config.snapshot_after = config.snapshot_after.clamp(1, 8);
                config.snapshot_chunk = config.snapshot_chunk.max(8);
            }
            Bug::InstallOlderRegresses => {
                config.snapshot_after = config.snapshot_after.clamp(1, 8);
                config.snapshot_chunk = 1;
            }

            // Bugs in leadership transfer need transfers.
            Bug::TransferNeverAborts | Bug::TimeoutnowStaleTerm | Bug::TransferKeepsLease => {
                config.transfer_every.get_or_insert(Span::millis(700));
                if self != Bug::TransferNeverAborts {
                    config.reads = Reads::Lease;
                }
            }

            // Bugs in membership changes need snapshots, or a certain kind of change.
            Bug::SnapshotLatestConfig | Bug::InstallKeepsConfig => {
                config.snapshot_after = config.snapshot_after.clamp(1, 8);
            }
            Bug::SingleServerNoTermCommit => {
                (config.changes, config.learners) = (Changes::Single, Learners::No);
            }
            Bug::JointOneMajority | Bug::JointLeaveEarly => {
                (config.changes, config.learners) = (Changes::Joint, Learners::No);
            }
            Bug::LearnerCounted => config.learners = Learners::Always,
            Bug::LearnerRefusesVote => config.learners = Learners::No,

            // These bugs need unequal quorums, or unequal timeouts. Transfers let the slow server lead.
            Bug::ElectsByMajority if !config.quorums().are_given() => config.commit_quorum = 1,
            Bug::LeaseByOwnTimeout => {
                config.reads = Reads::Lease;
                if config.at.0.is_empty() {
                    let SpanRange { from, to } = config.election_timeout;
                    let election_timeout = Some(SpanRange { from: from * 4, to: to * 4 });
                    config.at.0.insert("n1".into(), Timing { election_timeout, heartbeat: None });
                    config.transfer_every.get_or_insert(Span::millis(700));
                }
            }

            // Sessions must expire, so there is room for only a few.
            Bug::SessionAutoRecreate => config.sessions = config.sessions.min(2),
            _ => {}
        }
    }
}

impl Bugs {
    /// The servers whose numbers count for a group of voters: the voters themselves.
    #[inline]
    pub(super) fn counted(self, group: NodeSet, peers: NodeSet) -> NodeSet {
        if self.on(Bug::LearnerCounted) { group.or(peers) } else { group }
    }

    /// The groups of voters that must each agree.
    pub(super) fn groups(self, members: Membership) -> impl Iterator<Item = NodeSet> {
        let is_one = self.on(Bug::JointOneMajority);
        if is_one { Membership::of(members.voters) } else { members }.groups()
    }

    /// The entries after one that is about to be replaced, if the bug keeps them.
    pub(super) fn stale_tail<S: Service>(self, log: &Log<S>, index: Index) -> Vec<Entry<S>> {
        if !self.on(Bug::AeKeepStaleTail) {
            return Vec::new();
        }
        log.after(index).map(|(_, entry)| entry.clone()).collect()
    }

    /// The entries after a conflicting snapshot, if the bug keeps them.
    pub(super) fn conflicting_tail<S: Service>(self, log: &Log<S>, index: Index) -> Vec<Entry<S>> {
        if !self.on(Bug::InstallKeepsConflictingTail) || index < log.base() {
            return Vec::new();
        }
        log.after(index).map(|(_, entry)| entry.clone()).collect()
    }

    pub(super) fn lower_term(self, term: &mut Term, of_snapshot: Term) {
        if self.on(Bug::InstallLowersTerm) {
            *term = of_snapshot;
        }
    }

    pub(super) fn reopen_sessions<R: Data>(self, sessions: &mut Sessions<R>) {
        if self.on(Bug::SessionAutoRecreate) {
            sessions.forget_closed();
        }
    }

    /// The length of a lease.
    pub(super) fn lease(self, config: &Config) -> Span {
        let Config { election_timeout, lease_drift, .. } = config;
        let min = election_timeout.from;
        match self {
            _ if self.on(Bug::LeaseWithoutDrift) => min,
            _ if self.on(Bug::LeaseDriftOfOneClock) => {
                Span(min.0 - min.0 / 1_000_000 * u64::from(*lease_drift))
            }
            _ if self.on(Bug::LeaseByOwnTimeout) => common::lease::length(min, *lease_drift),
            _ => config.lease(),
        }
    }

    /// The clock that measures leases: the monotonic one.
    pub(super) fn lease_clock<S: Service>(self, ctx: &Context<Raft<S>>) -> Time {
        if self.on(Bug::LeaseWallClock) { ctx.wall() } else { ctx.now() }
    }
}

impl<S: Service> Raft<S> {
    /// Drops what a server with planted bugs forgets when it becomes a follower.
    pub(super) fn forget_when_following(&mut self, was: Role) {
        if self.bugs.on(Bug::TruncateOnStepdown) && was == Role::Leader {
            self.truncate_from(self.commit_index + 1);
        }
        if self.bugs.on(Bug::VoteClearedSameTerm) {
            self.voted_for = None;
        }
    }

    /// Makes a new leader forget all sessions of earlier leaders, if the bug is planted.
    pub(super) fn forget_sessions(&mut self) {
        if self.bugs.on(Bug::DedupLeaderMemory) && self.role == Role::Leader {
            self.sessions = Default::default();
        }
    }
}

harness::test_unmasking!(Config { snapshot_after: 0, ..Config::default() });
