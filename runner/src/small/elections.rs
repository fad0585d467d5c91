//! Divides the campaigns of a run into elections. Attempts belong together until one has a winner, and all their
//! messages have arrived.

use super::add_once;
use sim_core::small::Election;
use sim_core::{NodeId, Time};

#[derive(Default)]
pub(super) struct Elections {
    pub rows: Vec<Election>,
    pub first_steps: Vec<usize>,
    /// The node that last became the leader, and whether a fault has hit it since.
    leader: Option<(NodeId, bool)>,
    /// Whether the last election still needs a winner.
    is_undecided: bool,
    /// The last step that receives one of its messages.
    last_step: usize,
}

impl Elections {
    /// The election that is under way in this step.
    pub(crate) fn current(&self, step: usize) -> Option<usize> {
        self.rows.len().checked_sub(1).filter(|_| self.is_undecided || step <= self.last_step)
    }

    /// Whether the last election has a winner, and no fault has crashed it since.
    pub(crate) fn is_won(&self) -> bool {
        !self.is_undecided && self.leader.is_some_and(|(_, is_hit)| !is_hit)
    }

    /// A node starts an election, or joins the current one, without being asked.
    pub(crate) fn start(&mut self, step: usize, at: Time, node: NodeId) -> usize {
        let election = self.current(step).unwrap_or_else(|| {
            let mut row = Election::default();
            (row.at, row.is_start_up) = (at, self.leader.is_none());
            self.rows.push(row);
            self.first_steps.push(step);
            self.is_undecided = true;
            self.rows.len() - 1
        });
        add_once(&mut self.rows[election].started_by, node.to_string());
        election
    }

    /// Notes a message that this step receives, after this many delays.
    pub(crate) fn on_message(&mut self, election: usize, received: usize, at: Time, delays: u64) {
        self.rows[election].ended = self.rows[election].ended.max(Some(at));
        self.last_step = self.last_step.max(received);
        self.rows[election].delays = self.rows[election].delays.max(delays);
    }

    pub(crate) fn on_leader(&mut self, election: Option<usize>, at: Time, node: NodeId) {
        self.leader = Some((node, false));
        let Some(election) = election else { return };
        self.is_undecided &= election + 1 < self.rows.len();
        let row = &mut self.rows[election];
        if row.winners.last() != Some(&node.to_string()) {
            row.winners.push(node.to_string());
            row.won = Some(at);
        }
    }

    /// Vain attempts against a working leader are no part of the election after its crash.
    pub(crate) fn on_crash(&mut self, hit: &[NodeId]) {
        if let Some((leader, is_hit @ false)) = &mut self.leader
            && hit.contains(leader)
        {
            (*is_hit, self.is_undecided) = (true, false);
        }
    }
}
