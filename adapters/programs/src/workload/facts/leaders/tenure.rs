//! The changes of the leader over time: a leader must stay, and in Bully and Ring the highest node must lead.

use super::{Belief, Leaders};
use crate::workload::facts::{Algorithm, Terms};
use checkers::properties::{NO_LOWER_LEADER, ONE_LEADER};
use sim_core::{NodeId, Span, Time, Violation};

/// For this time after its first role, a node counts as just started. Others need not know of it yet.
const START: Span = Span::secs(5);
/// One late election changes the leader of a node less often than this.
const RESTLESS: u32 = 3;

#[derive(Default)]
pub(crate) struct Tenure {
    /// The roles that nodes have stated in this step, each with whether its epoch is new.
    pub(super) unseen: Vec<(NodeId, Belief, bool)>,
    nodes: Vec<Elector>,
    pub last_leader: Option<NodeId>,
    /// The last fault, or change of a leader.
    pub disturbed: Time,
    /// Since the faults: how often a node took the lead, and whether each third of the recovery time had a change.
    takeovers: u32,
    has_changed: [bool; 3],
}

#[derive(Clone, Copy, Default)]
struct Elector {
    /// The last leader that it has named since its start.
    leader: Option<NodeId>,
    /// When it first named this leader.
    named_at: Time,
    first_role: Option<Time>,
    /// How often it has named another one since the faults.
    changes: u32,
    /// A higher node that had long been up when this one took the lead.
    ignores: Option<NodeId>,
}

impl Elector {
    fn is_established(&self, now: Time) -> bool {
        self.first_role.is_some_and(|since| now > since + START)
    }
}

/// The nodes that are higher than this one.
fn above(node: NodeId, terms: &Terms) -> &[NodeId] {
    let index = terms.ranking.iter().position(|other| *other == node);
    index.map_or(&[], |index| &terms.ranking[index + 1..])
}

impl Tenure {
    fn of(&self, node: NodeId) -> Elector {
        self.nodes.get(node.index()).copied().unwrap_or_default()
    }

    /// Whether this node has named a leader since its start.
    pub(super) fn has_role(&self, node: NodeId) -> bool {
        self.of(node).first_role.is_some()
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        for (index, elector) in self.nodes.iter_mut().enumerate() {
            if index == node.index() {
                *elector = Elector::default();
            } else if elector.ignores == Some(node) {
                elector.ignores = None;
            }
        }
    }

    fn on_change(&mut self, now: Time, terms: &Terms) {
        self.disturbed = now;
        if now > terms.healed {
            let third =
                [33, 66].into_iter().filter(|percent| now > terms.recovery_at(*percent)).count();
            self.has_changed[third] = true;
        }
    }

    /// Whether the leader has stayed for a third of the recovery time.
    pub(crate) fn is_stable(&self, now: Time, terms: &Terms) -> bool {
        now.since(self.disturbed) * 3 >= terms.settle
    }

    /// Whether the leader has kept changing throughout the recovery time.
    pub(crate) fn is_restless(&self) -> bool {
        let changes = self.nodes.iter().map(|node| node.changes).fold(self.takeovers, u32::max);
        changes >= RESTLESS && self.has_changed == [true; 3]
    }
}

impl Leaders {
    /// Reads the roles of the last step.
    pub(crate) fn on_roles(&mut self, now: Time, terms: &Terms) -> Option<Violation> {
        let mut violation = None;
        for (node, belief, is_new_epoch) in std::mem::take(&mut self.tenure.unseen) {
            let leader = match belief {
                Belief::Leads => node,
                Belief::Follows(leader) => leader,
                Belief::FollowsName(_) | Belief::Unknown => continue,
            };
            // A ring may confirm its leader in each round, but a new term of a log means that the last one failed.
            let is_new_term = is_new_epoch && terms.algorithm.is_some_and(Algorithm::has_log);
            self.on_leader(node, leader, is_new_term, now, terms);
            violation = violation.or_else(|| self.check_follower(node, leader, now, terms));
            violation = violation.or_else(|| self.check_rivals(terms));
        }

        // A role from the start of a node still counts afterwards, although the node states it only once.
        let [shard] = &self.shards[..] else { return violation };
        for &node in &terms.ranking {
            if let Some(&Some(Belief::Follows(leader))) = shard.beliefs.get(node.index()) {
                violation = violation.or_else(|| self.check_follower(node, leader, now, terms));
            }
        }
        violation.or_else(|| self.check_lasting_rivals(now, terms))
    }

    /// Whether this node leads, and would say so if it stepped down. A program that has finished cannot.
    fn is_rival(&self, node: NodeId) -> bool {
        let Some(shard) = self.shards.first() else { return false };
        let leads = shard.beliefs.get(node.index()) == Some(&Some(Belief::Leads));
        leads && shard.has_followers && !self.finished.nodes.contains(&node)
    }

    /// Two nodes may both lead while they start, but not for longer than a start takes.
    fn check_lasting_rivals(&self, now: Time, terms: &Terms) -> Option<Violation> {
        let has_long_led = |node: &&NodeId| {
            let elector = self.tenure.of(**node);
            self.is_rival(**node)
                && elector.leader == Some(**node)
                && now > elector.named_at + START
        };

        let mut leaders = terms.ranking.iter().filter(has_long_led);
        let lower = leaders.next()?;
        let higher = leaders.next()?;
        let why = format!("{lower} and {higher} both lead, although both have long been up");
        Some(ONE_LEADER.violation(why))
    }

    fn on_leader(
        &mut self,
        node: NodeId,
        leader: NodeId,
        is_new_term: bool,
        now: Time,
        terms: &Terms,
    ) {
        let tenure = &mut self.tenure;
        let is_late = now > terms.healed;
        if node == leader && (tenure.last_leader.replace(node) != Some(node) || is_new_term) {
            tenure.takeovers += u32::from(is_late);
            tenure.on_change(now, terms);
        }

        let mut elector = tenure.of(node);
        if elector.leader.replace(leader) != Some(leader) {
            elector.named_at = now;
            elector.changes += u32::from(is_late);
            tenure.on_change(now, terms);

            let higher =
                above(node, terms).iter().rfind(|other| tenure.of(**other).is_established(now));
            let should_know = node == leader && elector.is_established(now);
            elector.ignores = higher.copied().filter(|_| should_know);
        }
        elector.first_role.get_or_insert(now);
        tenure.nodes.resize(tenure.nodes.len().max(node.index() + 1), Elector::default());
        tenure.nodes[node.index()] = elector;
    }

    fn check_follower(
        &self,
        node: NodeId,
        leader: NodeId,
        now: Time,
        terms: &Terms,
    ) -> Option<Violation> {
        if above(leader, terms).contains(&node) && self.tenure.of(node).is_established(now) {
            let why = format!("{node} follows {leader}, which is lower");
            return Some(NO_LOWER_LEADER.violation(why));
        }
        None
    }

    fn check_rivals(&self, terms: &Terms) -> Option<Violation> {
        for &lower in terms.ranking.iter().filter(|node| self.is_rival(**node)) {
            if let Some(higher) = self.tenure.of(lower).ignores.filter(|node| self.is_rival(*node))
            {
                let why =
                    format!("{lower} and {higher} both lead, although both have long been up");
                return Some(ONE_LEADER.violation(why));
            }
        }
        None
    }

    /// For nodes that agree on their leader.
    pub(crate) fn lower_leader(&self, live: &[NodeId], terms: &Terms) -> Option<String> {
        let leader = match self.shards.first()?.has_names {
            true => live.iter().find_map(|node| self.tenure.of(*node).leader)?,
            false => self.tenure.last_leader?,
        };
        let highest = above(leader, terms).iter().rfind(|node| live.contains(node))?;
        let has_led = self.tenure.of(*highest).leader == Some(*highest);
        (!has_led)
            .then(|| format!("{leader} leads, and the higher node {highest} did not take over"))
    }
}
