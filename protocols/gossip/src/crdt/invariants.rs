//! Compares each object that changes with its specification, and with the other replicas.

use super::inspect::dots;
use super::objects::{Object, Objects};
use super::service::{DataType, Value};
use super::specification::{History, View};
use crate::checks::{Inspect, brought, check_stored};
use crate::node::Gossip;
use crate::properties::{NO_LOST_UPDATE, STRONG_CONVERGENCE};
use common::vector_clock::VectorClock;
use sim_core::{Cause, Evidence, Invariant, Machine, NodeId, Nodes, Step, VecMap, Violation};
use std::collections::BTreeMap;

type Node = Gossip<Objects>;

/// The objects that a step may have changed: the name, the updates that arrived, and the object afterwards.
fn touched<'a>(
    nodes: &'a Nodes<Node>,
    step: &Step<'a, Node>,
) -> impl Iterator<Item = (DataType, &'a VectorClock, &'a Object)> {
    let own = nodes.process(step.machine).map(|node| &node.replica);
    let arrived = if matches!(step.cause, Cause::Boot) { own } else { brought(step) };
    let arrived = arrived.into_iter().flat_map(|objects| &objects.0);
    arrived.filter_map(move |(name, new)| Some((*name, &new.seen, &**own?.0.get(name)?)))
}

/// Each object has the value that follows from all updates that have reached its node.
#[derive(Default)]
pub struct NoLostUpdate {
    histories: VecMap<DataType, History>,
    /// The updates that have reached each node, and the value that they give.
    reached: VecMap<(Machine, DataType), (View, Option<Value>)>,
    compared: u64,
}

impl Invariant<Node> for NoLostUpdate {
    const PROPERTIES: &'static [&'static str] = &[NO_LOST_UPDATE.name];

    /// Checks that each object which a step touches has the value that its updates give.
    fn check(&mut self, nodes: &Nodes<Node>, step: &Step<'_, Node>) -> Result<(), Violation> {
        // Forget what had reached a node before its restart.
        if let Cause::Boot = step.cause {
            self.reached.retain(|(machine, _), _| *machine != step.machine);
        }

        for (name, arrived, object) in touched(nodes, step) {
            // Follow the specification: record a client's operation, or deliver the updates that are new here. Each
            // update is a dot: its origin and its number there. `due` caches the value that the updates give.
            let history = self.histories.entry(name).or_default();
            let (view, due) = self.reached.entry((step.machine, name)).or_default();
            if let Cause::Request(request) = step.cause {
                history.record(step.node, view, request.op);
                *due = None;
            } else {
                let new_dots: Vec<_> =
                    dots(arrived).filter(|(node, count)| *count > view.seen.get(*node)).collect();
                if !new_dots.is_empty() {
                    history.deliver(view, &new_dots);
                    *due = None;
                    check_stored(step)?;
                }
            }

            // The object must agree with it, in its value and in the updates that it counts.
            self.compared += 1;
            let value = object.value();
            let due = due.get_or_insert_with(|| view.value(name));
            if value != *due {
                let node = step.node;
                let why = format!(
                    "the {name:?} of {node} is `{value:?}`, but its updates give `{due:?}`"
                );
                return Err(NO_LOST_UPDATE.violation(why));
            }
            if !dots(&view.seen).eq(dots(&object.seen)) {
                let why = format!(
                    "the {name:?} of {} miscounts the updates that have reached it",
                    step.node
                );
                return Err(NO_LOST_UPDATE.violation(why));
            }
        }

        // The node must have merged all that has arrived.
        if let (Some(node), Some(updates)) = (nodes.process(step.machine), brought(step))
            && !node.replica.has(updates)
        {
            let why = format!("{} ignored `{updates:?}`", step.node);
            return Err(NO_LOST_UPDATE.violation(why));
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == NO_LOST_UPDATE.name).then(|| Evidence::new(self.compared, "received updates"))
    }
}

/// Replicas that have seen the same updates have the same value, also at different times.
#[derive(Default)]
pub struct StrongConvergence {
    first: BTreeMap<(DataType, VectorClock), (NodeId, Value)>,
    /// The number of updates that each node had in each object when it last showed that object.
    counts: VecMap<(DataType, Machine), u64>,
    /// The length of `first` after the last removal of old values.
    kept: usize,
    compared: u64,
}

/// A value stays until all nodes are this many updates ahead of it, because a crash can take a node back.
const MARGIN: u64 = 500;

impl StrongConvergence {
    fn forget_old_values(&mut self, nodes: usize) {
        if self.first.len() < 2 * self.kept + 1_000 {
            return;
        }
        let count = |name, machine| self.counts.get(&(name, machine)).copied().unwrap_or(0);
        self.first.retain(|(name, seen), _| {
            let last = seen.sum() + MARGIN;
            (0..nodes as Machine).any(|machine| count(*name, machine) <= last)
        });
        self.kept = self.first.len();
    }
}

impl Invariant<Node> for StrongConvergence {
    const PROPERTIES: &'static [&'static str] = &[STRONG_CONVERGENCE.name];

    /// Checks that objects which have seen the same updates have the same value.
    fn check(&mut self, nodes: &Nodes<Node>, step: &Step<'_, Node>) -> Result<(), Violation> {
        // After a restart, forget the values that include updates which the node had not stored. These never left the
        // node, which uses their numbers again.
        if let (Cause::Boot, Some(node)) = (&step.cause, nodes.process(step.machine)) {
            let me = step.node;
            let stored_updates =
                |name: &DataType| node.replica.0.get(name).map_or(0, |own| own.seen.get(me));
            self.first.retain(|(name, seen), (first_node, _)| {
                *first_node != me || seen.get(me) <= stored_updates(name)
            });
        }
        self.forget_old_values(nodes.len());

        // The first node that has seen a set of updates defines their value.
        for (name, _, object) in touched(nodes, step) {
            self.counts.insert((name, step.machine), object.seen.sum());
            let node = step.node;
            let value = object.value();
            let known = self.first.entry((name, object.seen.clone()));
            let (first_node, first_value) = known.or_insert_with(|| (node, value.clone()));
            self.compared += u64::from(*first_node != node);
            if value != *first_value {
                let why = format!(
                    "{first_node} and {node} have seen the same updates of the {name:?}, but have \
                     `{first_value:?}` and `{value:?}`"
                );
                return Err(STRONG_CONVERGENCE.violation(why));
            }
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == STRONG_CONVERGENCE.name)
            .then(|| Evidence::new(self.compared, "replicas with the same updates"))
    }
}
