//! Ballot numbers, which order the attempts of all proposers.
//!
//! No two proposers may ever use the same number (Lamport, "Paxos Made Simple", 2001, section 2.4). So a number
//! consists of a round and the proposer. The round is compared first; the proposer breaks ties.

use serde::Serialize;
use sim_core::NodeId;
use std::fmt;

/// A ballot number. Numbers are ordered by round, then by proposer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize)]
pub struct Ballot {
    /// From 1. Round 0 belongs to the ballot before all others, which no node runs.
    pub round: u64,
    /// The node that runs this ballot.
    pub proposer: NodeId,
}

/// The words of Paxos, for timelines.
#[doc(hidden)]
pub const WORDING: sim_core::Wording = sim_core::Wording::DEFAULT
    .ballots()
    .candidate("proposer")
    .campaign("asks for promises for")
    .votes("promises");

/// Maximum number of proposers that [`Ballot::epoch`] can distinguish.
const PROPOSERS: u64 = 1_000;

impl Ballot {
    /// The lowest ballot of this proposer that is higher than this one.
    #[must_use]
    pub fn next(self, proposer: NodeId) -> Ballot {
        let round = self.round + u64::from(self.round == 0 || proposer <= self.proposer);
        Ballot { round, proposer }
    }

    /// Whether this is the ballot before all others.
    pub fn is_none(self) -> bool {
        self.round == 0
    }

    /// The ballot as one number, in the same order, for observers: 2003 is round 2 of n3.
    pub fn epoch(self) -> u64 {
        self.round * PROPOSERS + (self.proposer.index() as u64 + 1).min(PROPOSERS - 1)
    }
}

/// The highest ballot that a proposer has visibly started, for invariants.
///
/// A proposer must never reuse a ballot, so it keeps its highest one on disk and starts each attempt above it ("Paxos
/// Made Simple", section 2.5). Until its next restart, it may send the same prepare requests again, because messages
/// may have been lost.
#[derive(Clone, Copy, Debug, Default)]
pub struct Begun<B> {
    highest: B,
    /// Number of starts of the proposer when it started this ballot.
    life: u32,
}

impl<B: Copy + Ord + fmt::Display> Begun<B> {
    /// Records that a proposer starts a ballot. `life` is the number of times that the proposer has started.
    /// Returns an error if it reuses a ballot from before a restart.
    pub fn begins(&mut self, node: NodeId, ballot: B, life: u32) -> Result<(), String> {
        let Begun { highest, life: then } = *self;
        *self = Begun { highest: highest.max(ballot), life };
        if ballot > highest || life == then {
            return Ok(());
        }
        Err(format!(
            "{node} restarted and started ballot {ballot}, although it had already started \
             {highest}"
        ))
    }
}

/// `2.n3`: round 2 of n3.
impl fmt::Debug for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.is_none() {
            true => f.write_str("none"),
            false => write!(f, "{}.{}", self.round, self.proposer),
        }
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_ballot_is_the_lowest_higher_one_of_the_proposer() {
        let first = NodeId(0);
        let third = NodeId(2);
        let one = Ballot::default().next(third);
        assert_eq!(format!("{one}"), "1.n3");
        assert_eq!(format!("{}", one.next(first)), "2.n1");
        assert_eq!(format!("{}", one.next(third)), "2.n3");
        assert_eq!(format!("{}", Ballot::default().next(first).next(third)), "1.n3");
    }

    #[test]
    fn a_ballot_is_not_reused_after_a_restart() {
        let node = NodeId(0);
        let mut begun = Begun::default();
        let mut begins = |ballot: u64, life| begun.begins(node, ballot, life).is_ok();
        assert!(begins(3, 1) && begins(3, 1), "messages may have been lost");
        assert!(begins(4, 2) && begins(4, 2));
        assert!(!begins(4, 3) && !begins(3, 4), "the node reused a ballot from before its restart");
        assert!(begins(5, 5));
    }

    #[test]
    fn epochs_are_in_the_order_of_ballots() {
        let mut ballots = Vec::new();
        for round in 0..4 {
            ballots.extend((0..101).map(|n| Ballot { round, proposer: NodeId(n) }));
        }
        assert!(ballots.windows(2).all(|pair| pair[0] < pair[1]));
        assert!(ballots.windows(2).all(|pair| pair[0].epoch() < pair[1].epoch()));
        assert_eq!(Ballot { round: 2, proposer: NodeId(2) }.epoch(), 2003);
    }
}
