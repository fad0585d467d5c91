//! Configurations: who votes, which configuration is active, and what a quorum is (section 6; thesis, chapter 4).
//!
//! A configuration is active from the moment that it is in a server's log, even before it is committed. So a
//! configuration is added and dropped together with its entry, and a snapshot contains the one of its last entry.

use super::Raft;
use super::bugs::Bug;
use super::log::Index;
use super::replication::Progress;
use crate::quorums::Quorum;
use common::quorum::agreed_beyond;
use serde::Serialize;
use sim_core::{NodeSet, Service};
use smallvec::{SmallVec, smallvec};
use std::fmt;

/// A configuration. It is simple (C or C_new) or joint (C_old,new).
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub struct Membership {
    /// The voters; in a joint configuration, those of C_new.
    pub voters: NodeSet,
    /// The voters of C_old in a joint configuration; otherwise empty.
    pub outgoing: NodeSet,
}

impl Membership {
    /// A simple configuration.
    pub fn of(voters: NodeSet) -> Self {
        Membership { voters, outgoing: NodeSet::default() }
    }
    /// A joint configuration, C_old,new.
    pub fn joint(old: NodeSet, new: NodeSet) -> Self {
        Membership { voters: new, outgoing: old }
    }
    /// Whether it is joint.
    #[inline]
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }
    /// All voters, of both groups.
    #[inline]
    pub fn everybody(&self) -> NodeSet {
        self.voters.or(self.outgoing)
    }
    /// The groups of voters. A majority of each must agree.
    pub fn groups(&self) -> impl Iterator<Item = NodeSet> + use<> {
        [self.voters, self.outgoing].into_iter().filter(|group| !group.is_empty())
    }
    /// Whether these servers are a quorum. During joint consensus, they must include a quorum of the old voters and
    /// one of the new voters (section 6).
    pub(crate) fn has_quorum(&self, quorum: Quorum, who: NodeSet) -> bool {
        self.groups().all(|group| quorum.is_met(group, who))
    }
}

/// `n1 n2 n3`, or `n1 n2 n3 -> n3 n4 n5`.
impl fmt::Display for Membership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.is_joint() {
            true => write!(f, "{} -> {}", self.outgoing, self.voters),
            false => write!(f, "{}", self.voters),
        }
    }
}
impl fmt::Debug for Membership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The configurations of a log that may still be needed, in order of their indices. The first one is the newest of
/// those that can no longer be dropped.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Members(SmallVec<[(Index, Membership); 1]>);

impl Members {
    /// A single configuration, active from this index on.
    pub(super) fn from(index: Index, membership: Membership) -> Self {
        Members(smallvec![(index, membership)])
    }
    /// The newest configuration and the index of its entry; 0 for the initial one.
    #[inline]
    pub fn newest(&self) -> (Index, Membership) {
        self.0[self.0.len() - 1]
    }
    /// The configuration before the newest, if it is still known.
    pub fn before_newest(&self) -> Option<(Index, Membership)> {
        self.0.len().checked_sub(2).map(|index| self.0[index])
    }
    /// The configuration that is active at an index.
    #[inline]
    pub fn at(&self, index: Index) -> Membership {
        let position = self.0.iter().rposition(|(from, _)| *from <= index).unwrap_or(0);
        self.0[position].1
    }
    /// The configurations that are active at this index or later, each with its first index.
    pub(super) fn since(&self, index: Index) -> impl Iterator<Item = (Index, Membership)> + '_ {
        let position = self.0.iter().rposition(|(from, _)| *from <= index).unwrap_or(0);
        self.0[position..].iter().copied()
    }
    pub(super) fn push(&mut self, index: Index, membership: Membership) {
        self.0.push((index, membership));
    }
    /// Drops the configurations from this index on, together with their entries.
    #[inline]
    pub(super) fn truncate_from(&mut self, index: Index) {
        while self.0.len() > 1 && self.newest().0 >= index {
            self.0.pop();
        }
    }
    /// Forgets the configurations before the one that is active at this index.
    pub(super) fn compact_to(&mut self, index: Index) {
        let position = self.0.iter().rposition(|(from, _)| *from <= index).unwrap_or(0);
        self.0.drain(..position);
    }
}

impl<S: Service> Raft<S> {
    /// The configurations of its log.
    pub fn members(&self) -> &Members {
        &self.members
    }

    /// The active configuration: the newest in the log.
    #[inline]
    pub fn membership(&self) -> Membership {
        match self.bugs.on(Bug::ConfigEffectiveOnCommit) {
            true => self.members.at(self.commit_index),
            false => self.members.newest().1,
        }
    }

    /// Number of servers that form a quorum of a group.
    #[inline]
    fn enough(&self, quorum: Quorum, group: NodeSet) -> usize {
        if self.bugs.on(Bug::QuorumHalf) {
            group.len().div_ceil(2)
        } else {
            quorum.size(group.len())
        }
    }

    /// Whether these servers include a quorum of each group. Servers without a vote do not count.
    fn is_quorum(&self, quorum: Quorum, who: NodeSet) -> bool {
        let is_enough = |group: NodeSet| group.and(who).len() >= self.enough(quorum, group);
        self.bugs.groups(self.membership()).all(is_enough)
    }

    pub(super) fn can_elect(&self, who: NodeSet) -> bool {
        let is_planted = self.bugs.on(Bug::ElectsByMajority);
        let quorums = if is_planted { Default::default() } else { self.config.quorums() };
        self.is_quorum(quorums.election(), who)
    }

    pub(super) fn can_commit(&self, who: NodeSet) -> bool {
        self.is_quorum(self.config.quorums().commit(), who)
    }

    /// Returns the highest number above `known` that a quorum of voters has reached. `reached` reads the number of one
    /// server, such as its match index.
    #[inline]
    pub(super) fn agreed_beyond(
        &self,
        known: u64,
        reached: impl Fn(&Progress<S>) -> u64 + Copy,
    ) -> Option<u64> {
        // Return early if no server is ahead. Most answers arrive after a majority has agreed.
        if self.progress.iter().all(|progress| reached(progress) <= known) {
            return None;
        }

        // Find the number that a majority of one group has reached. Servers outside the group count as 0.
        let agreed_in = |group: NodeSet| {
            let voters = self.bugs.counted(group, self.peers);
            let numbers = self.progress.iter().enumerate().map(|(server, progress)| {
                let number = reached(progress);
                let counts = number > known && voters.contains(sim_core::NodeId(server as u32));
                if counts { number } else { 0 }
            });
            agreed_beyond(known, numbers, self.enough(self.config.quorums().commit(), group))
        };

        // During joint consensus, both groups must agree, so the lower number counts. `None` is the lowest.
        let membership = self.membership();
        if !membership.is_joint() {
            return agreed_in(membership.voters);
        }
        self.bugs.groups(membership).map(agreed_in).min().flatten()
    }

    /// Whether this server may stand for election. A removed server may do so until its removal is committed, because
    /// it may be the only one that can win (thesis, section 4.2.2). After that, it must not.
    pub(super) fn may_campaign(&self) -> bool {
        if self.bugs.on(Bug::UncommittedRemovalBlocksCampaign) {
            return self.membership().everybody().contains(self.id);
        }
        let mut possible = self.members.since(self.commit_index);
        possible.any(|(_, membership)| membership.everybody().contains(self.id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::NodeId;

    fn set(ids: &[u32]) -> NodeSet {
        ids.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn a_joint_configuration_needs_a_majority_of_either_group() {
        let majority = crate::quorums::Quorums::default().commit();
        let joint = Membership::joint(set(&[0, 1, 2]), set(&[3, 4, 5]));
        assert!(joint.has_quorum(majority, set(&[0, 1, 3, 4])));
        assert!(
            !joint.has_quorum(majority, set(&[0, 1, 2, 3])),
            "four of six, but only one new voter"
        );
        assert!(!joint.has_quorum(majority, set(&[3, 4, 5])));
        assert!(Membership::of(set(&[0, 1, 2])).has_quorum(majority, set(&[0, 2, 5])));
    }

    #[test]
    fn configurations_come_and_go_with_their_entries() {
        let of = |count| Membership::of(NodeSet::first(count));
        let mut members = Members::from(0, of(3));
        members.push(5, of(4));
        members.push(9, of(5));
        assert_eq!((members.at(4), members.at(5), members.at(20)), (of(3), of(4), of(5)));
        assert_eq!(members.since(6).collect::<Vec<_>>(), [(5, of(4)), (9, of(5))]);
        members.truncate_from(9);
        assert_eq!(members.newest(), (5, of(4)));
        members.compact_to(7);
        assert_eq!((members.newest(), members.before_newest()), ((5, of(4)), None));
        members.truncate_from(1);
        assert_eq!(members.newest(), (5, of(4)), "configurations in a snapshot stay");
    }
}
