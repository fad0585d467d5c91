//! How checks read objects and version vectors, without the comparisons that the nodes use.

use super::objects::Objects;
use super::service::{DataType, Op, Value};
use super::specification::View;
use crate::checks::{Inspect, Marks};
use common::vector_clock::{Dot, VectorClock};
use sim_core::NodeId;

/// The last update of each node that has made one.
pub(super) fn dots(seen: &VectorClock) -> impl Iterator<Item = Dot> {
    let all = (0..seen.width() as u32).map(|node| (NodeId(node), seen.get(NodeId(node))));
    all.filter(|(_, count)| *count > 0)
}

fn marks(name: DataType, seen: &VectorClock) -> impl Iterator<Item = (u32, [u64; 3])> {
    dots(seen).map(move |(node, count)| (((name as u32) << 16) + node.0, [count, 0, 0]))
}

impl Inspect for Objects {
    fn has(&self, update: &Objects) -> bool {
        update.0.iter().all(|(name, new)| {
            self.0
                .get(name)
                .is_some_and(|own| dots(&new.seen).all(|(node, count)| own.seen.get(node) >= count))
        })
    }

    fn marks(&self) -> Marks {
        self.0.iter().flat_map(|(name, object)| marks(*name, &object.seen)).collect()
    }

    fn marks_of(digest: &Self::Digest) -> Marks {
        digest.iter().flat_map(|(name, seen)| marks(*name, seen)).collect()
    }

    fn due_reply(&self, op: &Op) -> Value {
        match self.0.get(&op.object()) {
            Some(object) => object.value(),
            None => View::default().value(op.object()),
        }
    }
}
