//! Quorums of other sizes than a majority (Howard, Malkhi and Spiegelman, "Flexible Paxos", OPODIS 2016).
//!
//! A new leader must meet some node of each earlier commit. Two commits need no node in common, so a cluster can commit
//! with fewer nodes if it elects with more.

use common::quorum::majority;
use sim_core::{NodeSet, SettingWarning};

/// The options `election-quorum` and `commit-quorum`. 0 means that a size is not given.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Quorums {
    pub election: u32,
    pub commit: u32,
    /// Whether two elections must have a voter in common too. In Raft, two candidates can ask for the same term.
    pub shares_terms: bool,
}

/// One of the two quorums, for any number of voters.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Quorum {
    own: u32,
    other: u32,
    needs_majority: bool,
}

impl Quorum {
    /// The number of voters that it needs. A size that is not given is the smallest safe one.
    #[inline]
    pub fn size(self, voters: usize) -> usize {
        if self.own > 0 {
            return voters.min(self.own as usize).max(1);
        }
        if self.other == 0 {
            return majority(voters);
        }
        let intersecting = voters + 1 - voters.min(self.other as usize);
        if self.needs_majority { intersecting.max(majority(voters)) } else { intersecting }
    }

    /// Whether enough of the voters are among these nodes.
    #[inline]
    pub fn is_met(self, voters: NodeSet, nodes: NodeSet) -> bool {
        voters.and(nodes).len() >= self.size(voters.len())
    }
}

impl Quorums {
    #[inline]
    pub fn election(self) -> Quorum {
        Quorum { own: self.election, other: self.commit, needs_majority: self.shares_terms }
    }

    #[inline]
    pub fn commit(self) -> Quorum {
        Quorum { own: self.commit, other: self.election, needs_majority: false }
    }

    pub fn are_given(self) -> bool {
        self.election > 0 || self.commit > 0
    }

    /// Whether these nodes can elect a leader and commit.
    pub fn are_met(self, voters: NodeSet, nodes: NodeSet) -> bool {
        self.election().is_met(voters, nodes) && self.commit().is_met(voters, nodes)
    }

    /// Whether the quorums are safe for this many voters, and so for fewer.
    pub fn intersect(self, voters: u32) -> bool {
        let voters = voters as usize;
        let election = self.election().size(voters);
        election + self.commit().size(voters) > voters
            && (!self.shares_terms || 2 * election > voters)
    }

    pub fn warnings(self, nodes: u32) -> Vec<SettingWarning> {
        let sizes = [("election-quorum", self.election), ("commit-quorum", self.commit)];
        sizes
            .into_iter()
            .filter_map(|(key, size)| SettingWarning::lowered(key, size, nodes, nodes))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_size_is_the_smallest_safe_one() {
        let sizes = |election, commit, shares_terms, voters| {
            let quorums = Quorums { election, commit, shares_terms };
            (quorums.election().size(voters), quorums.commit().size(voters))
        };
        assert_eq!(sizes(0, 0, true, 4), (3, 3));
        assert_eq!(sizes(0, 2, true, 4), (3, 2));
        assert_eq!(sizes(5, 0, true, 5), (5, 1));
        assert_eq!(
            [true, false].map(|shares_terms| sizes(0, 4, shares_terms, 5)),
            [(3, 4), (2, 4)]
        );
    }

    #[test]
    fn quorums_intersect_exactly_if_all_their_sets_do() {
        for (election, commit) in
            (0..=6).flat_map(|election| (0..=6).map(move |commit| (election, commit)))
        {
            let quorums = Quorums { election, commit, shares_terms: true };
            let sets = |quorum: Quorum| {
                (0..32u32).filter(move |set| set.count_ones() as usize >= quorum.size(5))
            };
            let meets_all = |set: u32| {
                sets(quorums.election()).chain(sets(quorums.commit())).all(|other| set & other != 0)
            };
            assert_eq!(
                quorums.intersect(5),
                sets(quorums.election()).all(meets_all),
                "{quorums:?}"
            );
        }
    }
}
