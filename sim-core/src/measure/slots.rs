//! The decided values of all slots, and the nodes that keep the log.

use crate::VecSet;
use crate::process::NodeId;

/// Maximum number of slots that are stored. Later ones are not checked for conflicts.
const SLOTS: usize = 1 << 20;

#[derive(Clone, Debug, Default)]
pub(super) struct Slots {
    /// The first value that was decided for each slot; 0 if there is none.
    values: Vec<u64>,
    /// The nodes that have decided a slot.
    deciders: VecSet<NodeId>,
}

impl Slots {
    /// Records a decided value. Returns whether another value was decided for this slot before.
    pub(crate) fn conflicts(&mut self, node: NodeId, slot: u64, value: u64) -> bool {
        self.deciders.insert(node);
        let index = slot as usize;
        if index >= SLOTS {
            return false;
        }
        if index >= self.values.len() {
            self.values.resize(index + 1, 0);
        }
        let known = &mut self.values[index];
        match *known {
            0 => *known = value,
            other => return other != value,
        }
        false
    }

    /// The nodes among which a majority counts. A cluster can have others, such as agents, that keep no log.
    pub(crate) fn servers(&self, nodes: usize) -> Vec<NodeId> {
        match self.deciders.len() {
            3.. => self.deciders.iter().copied().collect(),
            _ => (0..nodes as u32).map(NodeId).collect(),
        }
    }
}
