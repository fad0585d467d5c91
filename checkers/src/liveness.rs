//! Liveness: whether a cluster that could recover did so within a bound of virtual time.
//!
//! Safety properties also hold in a cluster that does nothing. So all faults heal at the end of every run. From then
//! on, the cluster must serve clients again, and every node must catch up with all earlier decisions, within a time
//! that the protocol defines. Reports print this time.
//!
//! Two observers record what must happen by then: [`CatchUp`] the decisions that each node needs, and [`AllEnd`] the
//! transactions that must end. Their caller decides when the time is over.

use sim_core::fact::Number;
use sim_core::{Cause, Fact, Machine, NodeId, NodeSet, Nodes, Observer, Process, Step, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Records what each node has decided, and what it must catch up with.
#[derive(Clone, Debug)]
pub struct CatchUp {
    healed: Time,
    decided: Decided,
}

/// What was decided before all faults had healed, and how much of it each machine has.
#[derive(Clone, Debug)]
enum Decided {
    /// Slots are decided in order, so the highest slot of each machine is enough.
    InOrder { goal: Option<u64>, by: Vec<Option<u64>> },
    /// Slots are decided independently of each other.
    Apart { goal: BTreeSet<u64>, by: Vec<BTreeSet<u64>> },
}

impl CatchUp {
    /// `healed` is the time at which all faults have healed. `in_order` says whether nodes decide slots in order, or
    /// each slot independently.
    pub fn new(healed: Time, in_order: bool) -> Self {
        let decided = match in_order {
            true => Decided::InOrder { goal: None, by: Vec::new() },
            false => Decided::Apart { goal: BTreeSet::new(), by: Vec::new() },
        };
        CatchUp { healed, decided }
    }

    /// The time at which all faults have healed.
    pub fn healed(&self) -> Time {
        self.healed
    }

    /// Whether any node had decided anything before all faults had healed. Otherwise there is nothing to catch up with.
    pub fn has_goal(&self) -> bool {
        match &self.decided {
            Decided::InOrder { goal, .. } => goal.is_some(),
            Decided::Apart { goal, .. } => !goal.is_empty(),
        }
    }

    /// A sentence about a live member that lacks a decision from before all faults had healed, if there is one. The
    /// caller appends the time limit. Without `members`, all nodes count.
    pub fn lagging<P: Process>(
        &self,
        nodes: &Nodes<P>,
        members: Option<NodeSet>,
    ) -> Option<String> {
        self.lagging_among(&live(nodes, members))
    }

    /// [`lagging`](CatchUp::lagging) for these nodes.
    pub fn lagging_among(&self, nodes: &[NodeId]) -> Option<String> {
        let mut live = nodes.iter().map(|node| node.0);
        match &self.decided {
            // The node with the lowest slot lags if that slot is below the goal.
            Decided::InOrder { goal, by } => {
                let reached = |machine: Machine| by.get(machine as usize).copied().flatten();
                let behind = live.map(|machine| (machine, reached(machine)));
                let (machine, slot) = behind.min_by_key(|(_, slot)| *slot)?;
                let node = NodeId(machine);
                match goal.filter(|_| slot < *goal)? {
                    0 => Some(format!("{node} had not decided slot 0, unlike others,")),
                    goal => Some(format!(
                        "{node} had reached only slot {} of {goal}",
                        slot.unwrap_or(0)
                    )),
                }
            }

            // Any node lags that lacks a slot of the goal.
            Decided::Apart { goal, by } => live.find_map(|machine| {
                let lacked = match by.get(machine as usize) {
                    None => goal.first(),
                    Some(has) => goal.difference(has).next(),
                };
                let node = NodeId(machine);
                lacked.map(|slot| format!("{node} had not decided slot {slot}, unlike others,"))
            }),
        }
    }

    /// How many slots the live member that is furthest behind still lacks, of those decided before all faults had
    /// healed.
    pub fn backlog<P: Process>(&self, nodes: &Nodes<P>, members: Option<NodeSet>) -> u64 {
        self.backlog_among(&live(nodes, members))
    }

    /// [`backlog`](CatchUp::backlog) for these nodes.
    pub fn backlog_among(&self, nodes: &[NodeId]) -> u64 {
        nodes.iter().map(|node| self.lacks(node.0)).max().unwrap_or(0)
    }

    /// How many slots of the goal a machine has not decided.
    fn lacks(&self, machine: Machine) -> u64 {
        match &self.decided {
            Decided::InOrder { goal, by } => match by.get(machine as usize).copied().flatten() {
                Some(slot) => goal.unwrap_or(0).saturating_sub(slot),
                None => goal.map_or(0, |goal| goal.max(1)),
            },
            Decided::Apart { goal, by } => {
                let has = by.get(machine as usize);
                goal.iter().filter(|slot| has.is_none_or(|has| !has.contains(slot))).count() as u64
            }
        }
    }

    /// Records that a machine has decided a slot. A slot that is decided before all faults have healed joins the goal.
    pub fn reach(&mut self, machine: Machine, slot: u64, at: Time) {
        let index = machine as usize;
        let is_due = at <= self.healed;

        match &mut self.decided {
            Decided::InOrder { goal, by } => {
                if by.len() <= index {
                    by.resize(index + 1, None);
                }
                by[index] = by[index].max(Some(slot));
                if is_due {
                    *goal = (*goal).max(Some(slot));
                }
            }
            Decided::Apart { goal, by } => {
                if by.len() <= index {
                    by.resize(index + 1, BTreeSet::new());
                }
                by[index].insert(slot);
                if is_due {
                    goal.insert(slot);
                }
            }
        }
    }

    /// After a restart, a machine has only what it claims again.
    fn reboot(&mut self, machine: Machine) {
        let index = machine as usize;
        match &mut self.decided {
            Decided::InOrder { by, .. } => {
                by.get_mut(index).into_iter().for_each(|slot| *slot = None)
            }
            Decided::Apart { by, .. } => by.get_mut(index).into_iter().for_each(BTreeSet::clear),
        }
    }
}

/// The honest nodes that are up. With `members`, only these.
#[inline(never)]
pub fn live<P: Process>(nodes: &Nodes<P>, members: Option<NodeSet>) -> Vec<NodeId> {
    let mut live = Vec::new();
    for node in 0..nodes.len() as Machine {
        let is_member = members.is_none_or(|members| members.contains(NodeId(node)));
        if is_member && nodes.process(node).is_some() && !nodes.is_byzantine(node) {
            live.push(NodeId(node));
        }
    }
    live
}

impl<P: Process> Observer<P> for CatchUp {
    #[inline]
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        if nodes.is_byzantine(step.machine) {
            return;
        }
        if let Cause::Boot = step.cause {
            self.reboot(step.machine);
        }

        for fact in step.facts() {
            match *fact {
                Fact::Decides { slot, .. } => self.reach(step.machine, slot, step.at),
                Fact::Installs { slot, .. } | Fact::Recovers { slot, .. } => {
                    // A snapshot of slot 0 may be an empty one, so it demands nothing of others.
                    self.reach(step.machine, slot, if slot == 0 { Time::NEVER } else { step.at });
                }
                _ => {}
            }
        }
    }
}

/// Records which transactions are in progress on which node. All transactions that started before all faults had
/// healed must end.
///
/// A node is responsible for a transaction from [`Fact::Begins`] to [`Fact::Ends`]. It takes part in a transaction
/// from its first lock or promise until it commits, aborts, votes no or ends it. A transaction that a node forgot in
/// a crash does not count there, unless the node claims it again.
#[derive(Clone, Debug)]
pub struct AllEnd {
    healed: Time,
    /// The time of the start, and whether the node has claimed the transaction since its last restart.
    open: BTreeMap<(NodeId, u64, Share), (Time, bool)>,
}

/// The role of a node in a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Share {
    Charge,
    Part,
}

impl AllEnd {
    /// `healed` is the time at which all faults have healed.
    pub fn new(healed: Time) -> Self {
        AllEnd { healed, open: BTreeMap::new() }
    }

    /// A sentence about a transaction that should have ended, if there is one. The caller appends the time limit.
    pub fn open(&self) -> Option<String> {
        self.open_at(&|_| true)
    }

    /// [`open`](AllEnd::open) for some nodes.
    pub fn open_at(&self, counts: &dyn Fn(NodeId) -> bool) -> Option<String> {
        let is_due = |((node, ..), (since, is_claimed)): &(&(NodeId, _, _), &(Time, bool))| {
            *is_claimed && *since <= self.healed && counts(*node)
        };
        let ((node, transaction, share), (since, _)) = self.open.iter().find(is_due)?;
        let number = Number(*transaction);
        let role = match share {
            Share::Charge => format!("for which {node} had been responsible"),
            Share::Part => format!("in which {node} had taken part"),
        };
        Some(format!("transaction {number}, {role} since {since}, had not ended"))
    }

    /// Opens or ends the share of a node in a transaction, as a fact demands.
    fn note(&mut self, node: NodeId, at: Time, fact: &Fact) {
        let (transaction, share, is_open) = match *fact {
            Fact::Begins { transaction } => (transaction, Share::Charge, true),
            Fact::Ends { transaction } => {
                self.open.remove(&(node, transaction, Share::Charge));
                (transaction, Share::Part, false)
            }
            Fact::Waits { transaction }
            | Fact::Acquires { transaction }
            | Fact::Votes { transaction, yes: true } => (transaction, Share::Part, true),
            Fact::Votes { transaction, yes: false } | Fact::Concludes { transaction, .. } => {
                (transaction, Share::Part, false)
            }
            _ => return,
        };

        // A repeated claim keeps the time of the first one.
        if is_open {
            let (_, is_claimed) = self.open.entry((node, transaction, share)).or_insert((at, true));
            *is_claimed = true;
        } else {
            self.open.remove(&(node, transaction, share));
        }
    }

    /// After a restart, the transactions of a node count only if it claims them again.
    fn reboot(&mut self, node: NodeId) {
        let of_node = (node, 0, Share::Charge)..=(node, u64::MAX, Share::Part);
        self.open.range_mut(of_node).for_each(|(_, (_, is_claimed))| *is_claimed = false);
    }
}

impl<P: Process> Observer<P> for AllEnd {
    #[inline]
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        if nodes.is_byzantine(step.machine) {
            return;
        }
        if let Cause::Boot = step.cause {
            self.reboot(step.node);
        }

        for fact in step.facts() {
            self.note(step.node, step.at, fact);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_machine_must_catch_up_with_earlier_decisions_and_after_a_restart_with_all() {
        for in_order in [true, false] {
            let mut watch = CatchUp::new(Time(10), in_order);
            (1..=5).for_each(|slot| watch.reach(0, slot, Time(slot)));
            (1..=2).for_each(|slot| watch.reach(1, slot, Time(9)));
            watch.reach(0, 6, Time(11));
            assert_eq!([0, 1, 2].map(|machine| watch.lacks(machine)), [0, 3, 5]);
            watch.reboot(0);
            assert_eq!(watch.lacks(0), 5);
        }
    }

    #[test]
    fn slot_zero_is_a_decision_too() {
        for in_order in [true, false] {
            let mut watch = CatchUp::new(Time(10), in_order);
            watch.reach(0, 0, Time(1));
            assert!(watch.has_goal());
            assert_eq!(watch.lagging_among(&[NodeId(0)]), None);
            assert!(watch.lagging_among(&[NodeId(0), NodeId(1)]).is_some());
        }
    }

    #[test]
    fn transactions_must_end_unless_their_node_forgot_them_in_a_crash() {
        let mut end = AllEnd::new(Time(10));
        let one = NodeId(0);
        let two = NodeId(1);
        end.note(one, Time(1), &Fact::Begins { transaction: 1 });
        end.note(two, Time(2), &Fact::Votes { transaction: 1, yes: true });
        end.note(two, Time(11), &Fact::Acquires { transaction: 2 });
        let responsible = "for which n1 had been responsible since 1ns, had not ended";
        assert!(end.open().is_some_and(|sentence| sentence.ends_with(responsible)));
        end.reboot(one);
        end.reboot(two);
        assert_eq!(end.open(), None, "forgotten");
        end.note(two, Time(12), &Fact::Acquires { transaction: 1 });
        assert!(end.open().is_some_and(|sentence| sentence.contains("in which n2 had taken part")));
        end.note(two, Time(13), &Fact::Concludes { transaction: 1, commits: false });
        assert_eq!(end.open(), None);
    }
}
