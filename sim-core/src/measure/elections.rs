//! How many elections were won, and what they cost.

use crate::outcome::{Outcome, Samples};
use crate::process::NodeId;
use crate::time::Time;

#[derive(Clone, Debug, Default)]
pub(super) struct Elections {
    /// The highest epochs that had a leader and a candidate, and the epochs with a candidate since that leader.
    last_elected: Option<u64>,
    last_campaign: u64,
    campaigns_since: u64,
    campaigns: u64,
    /// One number for each election that was won.
    rounds: Vec<u64>,
    /// The last winner, until it steps down or a fault occurs. Several initiators can announce it again.
    winner: Option<NodeId>,
    /// The last node that became the leader, and the number of campaigns until then.
    last_leader: Option<(NodeId, u64)>,
    messages: u64,
    /// The messages since a timeout started an attempt that has no winner yet.
    attempt: Option<u64>,
}

impl Elections {
    pub(crate) fn has_any(&self) -> bool {
        self.last_elected.is_some()
    }

    pub(crate) fn has_campaigns(&self) -> bool {
        self.campaigns > 0
    }

    /// Whether the cluster has tried to elect its first leader, without success.
    pub(crate) fn are_all_in_vain(&self) -> bool {
        !self.has_any() && self.messages + self.attempt.unwrap_or(0) > 0
    }

    pub(crate) fn campaigns(&mut self, epoch: u64) {
        self.campaigns += 1;
        if epoch > self.last_campaign {
            self.last_campaign = epoch;
            self.campaigns_since += 1;
        }
    }

    pub(crate) fn leads(&mut self, node: NodeId, epoch: u64) {
        self.messages += self.attempt.take().unwrap_or(0);
        // Without epochs, another leader or a campaign shows a new election.
        let has_epochs = self.last_elected.unwrap_or(0).max(self.last_campaign) > 0;
        let is_new =
            self.last_leader.replace((node, self.campaigns)) != Some((node, self.campaigns));
        if self.last_elected < Some(epoch) || !has_epochs && is_new {
            self.last_elected = Some(epoch);
            let rounds = std::mem::take(&mut self.campaigns_since).max(1);
            if self.winner.replace(node) != Some(node) {
                self.rounds.push(rounds);
            }
        }
    }

    pub(crate) fn follows(&mut self, node: NodeId) {
        self.winner.take_if(|winner| *winner == node);
    }

    pub(crate) fn on_fault(&mut self) {
        self.winner = None;
    }

    /// A node sends messages of an election. Those of the winner announce its result.
    pub(crate) fn sends(&mut self, node: NodeId, copies: u64, is_after_timeout: bool) {
        if is_after_timeout && self.winner != Some(node) {
            self.attempt.get_or_insert(0);
        }
        *self.attempt.as_mut().unwrap_or(&mut self.messages) += copies;
    }

    pub(crate) fn finish(self, end: Time, outcome: &mut Outcome) {
        if self.are_all_in_vain() {
            outcome.add_open_wait("election-time", end - Time::ZERO);
        }
        let won = self.rounds.len() as u64;
        let each = (self.messages * 1_000).checked_div(won).unwrap_or(0);
        let numbers =
            [("elections", won), ("campaigns", self.campaigns), ("messages-per-election", each)];
        outcome.counts.extend(numbers.map(|(name, n)| (name.to_owned(), n)));
        outcome.samples.insert("rounds".to_owned(), Samples(self.rounds));
    }
}
