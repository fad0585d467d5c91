//! Known mistakes in ZooKeeper and in other implementations of Zab. Each can be planted on its own to test the
//! checkers.
//!
//! Bugs that misread packets are in `misread`. For each other bug, the protocol asks [`Bugs::on`] at one place.

use super::config::{Config, Reads};
use super::log::{Epoch, Zxid};
use super::promises::*;
use harness::planted_bugs;
use sim_core::NodeSet;

planted_bugs! {
    VoteSidOnly "vote-sid-only" [LIVE_AGAIN] [Crash Cut]
        "Elections compare only the numbers of the servers, not their histories. Followers then refuse a leader \
         that lacks transactions, and it is elected again and again.",
        "breaks the rule of `totalOrderPredicate` in ZooKeeper's FastLeaderElection";
    AheadFollowerCounted "ahead-follower-counted" [DURABILITY TOTAL_ORDER LINEARIZABLE] [Crash Cut]
        "Elections ignore the histories, and a leader accepts followers with newer transactions than its own. \
         It then makes them drop those transactions.",
        "breaks the rule of `waitForEpochAck` in ZooKeeper's Leader";
    QuorumHalf "quorum-half" [SINGLE_LEADER DURABILITY TOTAL_ORDER] [Cut]
        "Half of an even number of servers counts as a quorum.",
        "Elasticsearch with minimum_master_nodes left at 1";

    AcceptedEpochNotSynced "accepted-epoch-not-synced" [EPOCH_MONOTONICITY SINGLE_LEADER] [Crash]
        "A server accepts an epoch before the epoch is on its disk, and forgets it in a crash.",
        "breaks the rule in phase 1, step 2 of \"Zab\"";
    HigherEpochLockedOut "higher-epoch-locked-out" [EPOCH_MONOTONICITY CATCH_UP] [Cut Crash]
        "A follower that has accepted a higher epoch cannot join, because the leader keeps its own epoch.",
        "`Learner.registerWithLeader` in ZooKeeper, which refuses a lower epoch, while the leader does not react";

    EpochBeforeHistory "epoch-before-history" [SYNCHRONISATION DURABILITY] [Crash]
        "A follower stores the new epoch before it has the history of this epoch. \
         After a crash, its old history looks newer than those of others.",
        "ZOOKEEPER-4643";
    NewleaderAckBeforeLog "newleader-ack-before-log"
        [DURABILITY EPOCH_MONOTONICITY TOTAL_ORDER] [Crash]
        "A follower acknowledges NEWLEADER before the history that it received is on its disk.",
        "ZOOKEEPER-3911 and ZOOKEEPER-4646";
    NoTruncUncommitted "no-trunc-uncommitted" [INTEGRITY PRIMARY_ORDER TOTAL_ORDER] [Cut]
        "A follower keeps transactions that the new leader does not have.",
        "ZOOKEEPER-2832";
    CommittedlogHole "committedlog-hole" [INTEGRITY PRIMARY_ORDER TOTAL_ORDER] [Cut Crash]
        "Transactions that a follower receives between NEWLEADER and UPTODATE are missing in its list of recent \
         transactions. When it leads, it does not send them to followers that lack them.",
        "ZOOKEEPER-4925, in version 3.9.3";
    UptodateCommitsAll "uptodate-commits-all" [TOTAL_ORDER DURABILITY LINEARIZABLE] [Cut Crash]
        "At UPTODATE, a follower also executes transactions that are not committed.",
        "ZOOKEEPER-1549";
    LateProposalLogged "late-proposal-logged" [INTEGRITY PRIMARY_ORDER TOTAL_ORDER] [Cut Crash]
        "A server that has left its leader still logs the proposals that this leader has sent before.",
        "ZOOKEEPER-4712, in which the thread that writes the log outlived the follower";

    LeaderServesEarly "leader-serves-early" [PRIMARY_INTEGRITY] [Crash]
        "A new leader broadcasts transactions before a quorum has its history.",
        "breaks the rule in phase 3 of \"Zab\"";
    AckBeforeLog "ack-before-log" [DURABILITY TOTAL_ORDER LINEARIZABLE] [Crash]
        "A follower acknowledges a transaction that is not on its disk yet.",
        "breaks the rule in phase 3 of \"Zab\"; compare ZOOKEEPER-4646";
    CounterOverflow "counter-overflow" [PRIMARY_ORDER] []
        "When a leader's transaction counter overflows, it spills into the epoch number, without an election.",
        "ZOOKEEPER-1277";
    SnapshotOmitsSessions "snapshot-omits-sessions"
        [REPLAY_DETERMINISM EXACTLY_ONCE LINEARIZABLE] [Crash]
        "Snapshots omit the client sessions, so a retried request can be executed twice.",
        "breaks the rule in section 6.3 of Ongaro's thesis";

    SyncWithoutProposal "sync-without-proposal" [READ_CONFIRMATION LINEARIZABLE] [Cut]
        "A leader completes a client's `sync` at once if no proposal is pending. A leader that was replaced \
         then serves old data.",
        "ZooKeeper's released behaviour; \"ZooKeeper\", section 4.4, explains the choice";
    SyncRidesOldProposal "sync-rides-old-proposal" [READ_CONFIRMATION LINEARIZABLE] [Cut Delay]
        "A client's `sync` waits only for a proposal that was made before it. The acknowledgements may be older \
         than the read, and the leader may have been replaced since.",
        "\"ZooKeeper\", section 4.4, as printed";
}

impl Bug {
    /// Changes options that would hide the bug, such as another safeguard.
    pub fn config(self, config: &mut Config) {
        match self {
            Bug::CounterOverflow => config.epoch_length = config.epoch_length.min(100),
            Bug::SnapshotOmitsSessions => {
                config.snapshot_after = config.snapshot_after.clamp(1, 60);
            }
            Bug::SyncWithoutProposal | Bug::SyncRidesOldProposal => config.reads = Reads::Sync,
            _ => {}
        }
    }
}

impl Bugs {
    /// Whether these servers are a majority, or half of the voters if the bug is planted.
    #[inline]
    pub(super) fn is_quorum(self, voters: NodeSet, servers: NodeSet) -> bool {
        let is_half = || 2 * voters.and(servers).len() >= voters.len();
        voters.has_majority_in(servers) || self.on(Bug::QuorumHalf) && is_half()
    }

    /// What a server's vote says about a history: its epoch and its last transaction.
    pub(super) fn voted_history(self, epoch: Epoch, last: Zxid) -> (Epoch, Zxid) {
        let ignores = self.on(Bug::VoteSidOnly) || self.on(Bug::AheadFollowerCounted);
        if ignores { (0, Zxid::default()) } else { (epoch, last) }
    }
}

harness::test_unmasking!(Config { snapshot_after: 0, ..Config::default() });
