//! A long wait of the clients, and the state of the cluster that explains it.

use crate::{NodeId, Span};

/// Why clients got no answer. If several apply, the first one counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Cause {
    // A node has voted yes, and does not know the outcome.
    BlockedTransaction,
    // No running node reaches enough others.
    NoQuorum,
    NeverHadLeader,
    // No node has started an election yet.
    ElectionTimeout,
    NoLeader,
    // A client waits for a node that is down, paused or cut off.
    DeadNode,
    // With transactions: a node is down, paused or cut off.
    MissingNode,
    // For writes, in the place of `NoQuorum`: the clients sent none, because their reads were blocked.
    BehindReads,
    SlowSync,
    LostMessages,
    LateMessages,
    SlowNode,
    FullDisk,
    #[default]
    Unknown,
}

impl Cause {
    pub fn words(self) -> &'static str {
        match self {
            Cause::BlockedTransaction => "a blocked transaction",
            Cause::NoQuorum => "no quorum",
            Cause::NeverHadLeader => "never had a leader",
            Cause::ElectionTimeout => "election timeout",
            Cause::NoLeader => "no leader",
            Cause::DeadNode => "clients at a dead node",
            Cause::MissingNode => "a node is missing",
            Cause::BehindReads => "clients wait for reads",
            Cause::SlowSync => "slow fsync",
            Cause::LostMessages => "lost messages",
            Cause::LateMessages => "late messages",
            Cause::SlowNode => "a slow node",
            Cause::FullDisk => "a full disk",
            Cause::Unknown => "unknown",
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum End {
    #[default]
    ByItself,
    /// Answers came again only after a fault had ended.
    WithFault,
    Never,
}

/// The longest wait of a run. The cause and the groups are those in the middle of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outage {
    /// `unavailable`, `write-outage` or `client-outage`.
    pub measure: &'static str,
    pub length: Span,
    /// The engine never gives [`Cause::NoQuorum`], because only a protocol knows its quorums.
    pub cause: Cause,
    pub end: End,
    pub has_fault: bool,
    /// The kinds of the faults that were active in its first half. Only a comparison records them.
    pub behind: Vec<crate::fault::FaultKind>,
    pub since: crate::Time,
    /// For `client-outage`: the site or the client. Empty if all clients waited about as long.
    pub place: String,
    /// Whether no write waited even half as long, because the clients waited for reads.
    pub is_behind_reads: bool,
    /// For each running node, the running nodes that it reaches. None if no node is stopped or cut off, and for large
    /// clusters.
    pub groups: Option<Vec<Vec<NodeId>>>,
}
