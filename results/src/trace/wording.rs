//! The words of a protocol for its roles and rounds.

use crate::id::NodeId;
use serde::Serialize;

/// The words in which counterexamples and pages describe the facts of a protocol.
///
/// ```
/// # use results::trace::Wording;
/// let pbft = Wording::DEFAULT.roles("primary", "backup").epoch("view").campaign("asks for a change to");
/// assert_eq!(pbft.of_epoch(3).unwrap(), "view 3");
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the methods describe the fields")]
pub struct Wording {
    pub leader: &'static str,
    pub follower: &'static str,
    pub candidate: &'static str,
    pub epoch: Option<&'static str>,
    pub has_ballots: bool,
    pub campaign: &'static str,
    pub votes: &'static str,
    pub slot: &'static str,
    pub transaction: &'static str,
    pub steps: &'static [&'static str],
}

impl Wording {
    /// Leaders and followers, without the numbers of their epochs.
    pub const DEFAULT: Wording = Wording {
        leader: "leader",
        follower: "follower",
        candidate: "candidate",
        epoch: None,
        has_ballots: false,
        campaign: "starts an election for",
        votes: "votes",
        slot: "slot",
        transaction: "transaction",
        steps: &[],
    };

    /// The node that leads, and the others.
    pub const fn roles(self, leader: &'static str, follower: &'static str) -> Wording {
        Wording { leader, follower, ..self }
    }
    /// A node that campaigns.
    pub const fn candidate(self, candidate: &'static str) -> Wording {
        Wording { candidate, ..self }
    }
    /// An epoch, such as `term`. Without this word, reports leave the numbers of epochs out.
    pub const fn epoch(self, epoch: &'static str) -> Wording {
        Wording { epoch: Some(epoch), ..self }
    }
    /// Epochs are ballots: 2003 is round 2 of the proposer n3, and reads `ballot 2.n3`.
    pub const fn ballots(self) -> Wording {
        Wording { has_ballots: true, ..self.epoch("ballot") }
    }
    /// What a node does that campaigns. The epoch follows these words.
    pub const fn campaign(self, campaign: &'static str) -> Wording {
        Wording { campaign, ..self }
    }
    /// What a leader has collected, in the plural.
    pub const fn votes(self, votes: &'static str) -> Wording {
        Wording { votes, ..self }
    }
    /// A position in the log.
    pub const fn slot(self, slot: &'static str) -> Wording {
        Wording { slot, ..self }
    }
    /// A transaction, and the names of its steps.
    pub const fn transaction(
        self,
        transaction: &'static str,
        steps: &'static [&'static str],
    ) -> Wording {
        Wording { transaction, steps, ..self }
    }

    /// `term 4`. None if the protocol has no word for epochs.
    pub fn of_epoch(&self, number: u64) -> Option<String> {
        let word = self.epoch?;
        Some(match (number % 1_000).checked_sub(1).filter(|_| self.has_ballots) {
            Some(proposer) => format!("{word} {}.{}", number / 1_000, NodeId(proposer as u32)),
            None => format!("{word} {number}"),
        })
    }
}

impl Default for Wording {
    fn default() -> Wording {
        Wording::DEFAULT
    }
}
