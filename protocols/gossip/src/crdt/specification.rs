//! The value that an object must have, computed from the operations that a replica has seen. It merges no states, and
//! shares no code with the data types.

use super::service::{DataType, Op, Value};
use common::vector_clock::{Dot, VectorClock};
use sim_core::{NodeId, VecSet};
use std::collections::BTreeMap;

/// All updates of one object.
#[derive(Default)]
pub(super) struct History(BTreeMap<Dot, Event>);

struct Event {
    op: Op,
    /// The number of updates that its node had seen.
    time: u64,
    /// The updates whose values it removes: only those that its node had seen.
    removes: Vec<Dot>,
    /// In a list: the element on its left.
    left: Option<Dot>,
}

impl History {
    /// Records an operation of a node that had seen these updates. It replaces one that a crash has erased.
    pub fn record(&mut self, node: NodeId, seen: &VectorClock, op: Op) {
        let mut shown = self.elements(op.object(), seen).into_iter();
        let (removes, left) = match op {
            Op::Remove(value) => {
                (shown.filter(|dot| self.0[dot].op == Op::Add(value)).collect(), None)
            }
            Op::Write(_) => (shown.collect(), None),
            Op::Delete { index } => (Vec::from_iter(shown.nth(index.into())), None),
            Op::Insert { index, .. } => (Vec::new(), shown.take(index.into()).next_back()),
            _ => (Vec::new(), None),
        };
        self.0.insert((node, seen.get(node) + 1), Event { op, time: seen.sum(), removes, left });
    }

    pub fn value(&self, of: DataType, seen: &VectorClock) -> Value {
        let values = self.elements(of, seen).into_iter().filter_map(|dot| number(self.0[&dot].op));
        let values = match of {
            DataType::Counter => vec![values.sum()],
            DataType::Set | DataType::Register => Vec::from_iter(values.collect::<VecSet<_>>()),
            DataType::List => values.collect(),
        };
        Value(of, values)
    }

    /// The updates that were seen and added a value, which no update that was seen has removed.
    fn elements(&self, of: DataType, seen: &VectorClock) -> Vec<Dot> {
        let events = self.0.iter().filter(|(dot, _)| dot.1 <= seen.get(dot.0));
        let removed: VecSet<&Dot> = events.clone().flat_map(|(_, one)| &one.removes).collect();
        let added = events.filter(|(_, event)| number(event.op).is_some());
        let mut elements = match of {
            DataType::List => in_list_order(added),
            _ => added.map(|(dot, _)| *dot).collect(),
        };
        elements.retain(|dot| !removed.contains(dot));
        elements
    }
}

/// Walks the tree in which each insert is a child of its left neighbour: depth first, and later children first.
fn in_list_order<'a>(inserts: impl Iterator<Item = (&'a Dot, &'a Event)>) -> Vec<Dot> {
    let mut edges: Vec<_> = inserts.map(|(dot, event)| (event.left, event.time, *dot)).collect();
    edges.sort_unstable();
    let (mut order, mut stack) = (Vec::new(), vec![None]);
    while let Some(parent) = stack.pop() {
        order.extend(parent);
        let children = &edges[edges.partition_point(|edge| edge.0 < parent)..];
        stack.extend(children.iter().take_while(|edge| edge.0 == parent).map(|edge| Some(edge.2)));
    }
    order
}

/// The number that an operation adds to its object.
fn number(op: Op) -> Option<i64> {
    match op {
        Op::Count(n) | Op::Add(n) | Op::Write(n) | Op::Insert { value: n, .. } => Some(n.into()),
        Op::Read(_) | Op::Remove(_) | Op::Delete { .. } => None,
    }
}
