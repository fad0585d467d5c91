//! Compares the lists with the nodes that have really joined and left.

use super::{Change, Lists, is_in, rank};
use crate::checking::{Timeline, evidence_of};
use crate::properties::{JOINS_SPREAD, LEAVES_SPREAD, TRUTHFUL_LEAVES};
use crate::swim::joining::Phase;
use crate::swim::message::{Belief, Status};
use crate::swim::{Churn, Swim};
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    Evidence, FaultStep, Highlight, Invariant, NodeId, Nodes, Step, Time, VecMap, VecSet, Violation,
};

/// Checks `truthful-leaves`, decides `joins-spread` and `leaves-spread`, and measures joins and leaves.
#[derive(Default)]
pub struct Roster {
    lists: Lists,
    /// The nodes that were leaving or outside in their last step.
    away: VecSet<NodeId>,
    /// Each leave that a node has announced, with its incarnation.
    announced: VecSet<(NodeId, u32)>,
    /// The joins and leaves that some member has not seen yet, each with its time.
    spreading: VecMap<NodeId, Time>,
    join_times: Vec<u64>,
    leave_times: Vec<u64>,
    /// By node that has left: the worst that a member has believed of it since.
    worst: VecMap<NodeId, Status>,
    suspected_leaves: u64,
    failed_leaves: u64,
    /// The nodes that have joined, and those that have left, at any time.
    joined: VecSet<NodeId>,
    left: VecSet<NodeId>,
    /// The running members. Empty without a permanent one, because then no join or leave is judged.
    /// Members that missed each other's joins have no other way to meet.
    members: VecSet<NodeId>,
    entries: u64,
    timeline: Timeline<String>,
}

fn members(nodes: &Nodes<Swim>) -> impl Iterator<Item = &Swim> {
    nodes.live().map(|(_, swim)| swim).filter(|swim| swim.phase == Phase::Member)
}

/// Whether a node runs that neither joins nor leaves. All members know it, so they can find each other through it.
fn has_anchor(nodes: &Nodes<Swim>) -> bool {
    let churn = &nodes.config().churn;
    *churn != Churn::default() && members(nodes).any(|swim| churn.is_permanent(swim.id))
}

fn open_join(nodes: &Nodes<Swim>) -> Option<String> {
    let waiting = nodes.live().find_map(|(_, swim)| match swim.phase {
        Phase::Joining(Some(seed)) if nodes.process(seed.0).is_some() => {
            Some(format!("{} had not joined through the running {seed}", swim.id))
        }
        _ => None,
    });
    waiting.or_else(|| {
        let is_member =
            |node: NodeId| nodes.process(node.0).is_some_and(|swim| swim.phase == Phase::Member);
        members(nodes).find_map(|observer| {
            let mut unlisted =
                observer.list.iter().filter(|(_, belief)| belief.status == Status::Left);
            let (member, _) = unlisted.find(|(node, _)| is_member(**node))?;
            Some(format!("{} had not learned that {member} is a member", observer.id))
        })
    })
}

/// A node that is away must be in no list. If the newest entry says that it has left, all members must have it.
fn open_leave(nodes: &Nodes<Swim>, node: NodeId) -> Option<String> {
    let newest = members(nodes).map(|swim| swim.list[&node]).max_by_key(|belief| rank(*belief))?;
    let is_wrong =
        |belief: Belief| is_in(belief) || newest.status == Status::Left && belief != newest;
    let observer = members(nodes).find(|swim| is_wrong(swim.list[&node]))?;
    let listed = observer.list[&node];
    Some(format!(
        "{} lists {node} as {listed:?}, and had not learned that it has left",
        observer.id
    ))
}

impl Roster {
    /// The joins and leaves that have not reached all members. A coming change only keeps the run going.
    pub fn unfinished(&self, nodes: &Nodes<Swim>) -> Vec<(&'static str, String)> {
        let mut all = Vec::new();
        if nodes.live().any(|(_, swim)| swim.has_plans()) {
            all.push(("coming-change", String::new()));
        }
        if has_anchor(nodes) {
            all.extend(open_join(nodes).map(|why| (JOINS_SPREAD.name, why)));
            let leave = self.away.iter().find_map(|node| open_leave(nodes, *node));
            all.extend(leave.map(|why| (LEAVES_SPREAD.name, why)));
        }
        all
    }

    fn count_members(&mut self, nodes: &Nodes<Swim>) {
        let is_judged = has_anchor(nodes);
        self.members = members(nodes).map(|swim| swim.id).filter(|_| is_judged).collect();
    }

    fn note_phase(&mut self, swim: &Swim, at: Time) {
        let node = swim.id;
        if !matches!(swim.phase, Phase::Outside | Phase::Leaving) {
            if self.away.remove(&node) {
                self.joined.insert(node);
                self.worst.remove(&node);
                self.spreading.insert(node, at);
                self.timeline.push(at, format!("{node} starts to join"));
            }
        } else if self.away.insert(node) {
            self.spreading.remove(&node);
            if swim.phase == Phase::Leaving {
                self.left.insert(node);
                self.worst.insert(node, Status::Alive);
                self.spreading.insert(node, at);
                self.timeline.push(at, format!("{node} starts to leave"));
            }
        }
    }

    fn note_entry(&mut self, nodes: &Nodes<Swim>, change: &Change, at: Time) {
        let Change { member, new, .. } = *change;
        if let Some(worst) = self.worst.get_mut(&member)
            && new.status != Status::Left
            && new.status > *worst
        {
            self.suspected_leaves += u64::from(*worst == Status::Alive);
            self.failed_leaves += u64::from(new.status == Status::Dead);
            *worst = new.status;
        }

        let Some(since) = self.spreading.get(&member).copied() else { return };
        let has_left = self.away.contains(&member);
        let knows = |swim: &Swim| match swim.list[&member] {
            belief if has_left => belief.status == Status::Left,
            belief => is_in(belief),
        };
        if members(nodes).all(knows) {
            self.spreading.remove(&member);
            let times = if has_left { &mut self.leave_times } else { &mut self.join_times };
            times.push((at - since).0);
            let state = if has_left { "left" } else { "a member" };
            self.timeline.push(at, format!("all members list {member} as {state}"));
        }
    }
}

impl Invariant<Swim> for Roster {
    const PROPERTIES: &'static [&'static str] = &[TRUTHFUL_LEAVES.name];

    /// Follows who is a member, and judges each entry that says that a node has left.
    fn check(&mut self, nodes: &Nodes<Swim>, step: &Step<'_, Swim>) -> Result<(), Violation> {
        // Skip a group without joins and leaves.
        let Some(swim) = nodes.process(step.machine) else { return Ok(()) };
        if swim.agenda.is_none() {
            return Ok(());
        }

        // Count the members again if this node has joined or left.
        self.note_phase(swim, step.at);
        let was_member = self.members.contains(&step.node);
        let is_member = swim.phase == Phase::Member;
        if was_member != is_member {
            self.count_members(nodes);
        }

        let mut result = Ok(());
        for change in self.lists.changes(swim, step) {
            self.entries += 1;
            self.note_entry(nodes, &change, step.at);
            let Change { member, new, .. } = change;
            if member == step.node && swim.phase == Phase::Leaving {
                self.announced.insert((member, new.incarnation));
            }

            // A node may be listed as left only in an incarnation in which it has announced this.
            let is_true =
                new.status != Status::Left || self.announced.contains(&(member, new.incarnation));
            result = result.and(TRUTHFUL_LEAVES.require(is_true, || {
                format!(
                    "{} lists {member} as {new:?}, but {member} has not announced this",
                    step.node
                )
            }));
        }
        result
    }

    fn fault(&mut self, nodes: &Nodes<Swim>, _: &FaultStep<'_>) {
        // A join ends with a crash of its node. The announcement of a leave can still spread.
        self.spreading
            .retain(|node, _| self.away.contains(node) || nodes.process(node.0).is_some());
        self.count_members(nodes);
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let count = |nodes: usize| if self.members.is_empty() { 0 } else { nodes as u64 };
        let joined = self.joined.iter().filter(|node| self.members.contains(node)).count();
        let left = self.left.iter().filter(|node| self.away.contains(node)).count();
        let rows = [
            (TRUTHFUL_LEAVES, self.entries, "changes of member lists"),
            (JOINS_SPREAD, count(joined), "lasting joins that a permanent member could observe"),
            (LEAVES_SPREAD, count(left), "lasting leaves that a permanent member could observe"),
        ];
        evidence_of(property, &rows)
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.timeline.show(|text| ("reports of joins and leaves", text.clone()))
    }

    fn add_measures(&self, nodes: &Nodes<Swim>, end: Time, outcome: &mut Outcome) {
        let churn = &nodes.config().churn;
        if *churn == Churn::default() {
            return;
        }

        outcome.distribution("join-time", &self.join_times);
        outcome.distribution("leave-time", &self.leave_times);
        for (node, since) in &self.spreading {
            let has_left = self.away.contains(node);
            let is_unaware = |swim: &Swim| has_left != (swim.list[node].status == Status::Left);
            if members(nodes).any(is_unaware) {
                outcome
                    .add_open_wait(if has_left { "leave-time" } else { "join-time" }, end - *since);
            }
        }

        if churn.has_leaves() {
            outcome.count("suspected-leaves", self.suspected_leaves);
            outcome.count("failed-leaves", self.failed_leaves);
        }
    }
}
