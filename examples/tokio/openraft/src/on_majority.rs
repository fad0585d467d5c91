//! The invariant `on-majority`: when an entry is first applied, a majority of the voters has it on disk.
//!
//! A leader counts with the last configuration in its log, which can follow the entry. So the invariant accepts a
//! majority of the last applied configuration, or of any later one that has reached a disk. A joint configuration
//! needs a majority of both its sets.

use crate::app::OpenRaft;
use crate::types::{Entry, epoch, node_id};
use crate::wal::{self, Record};
use openraft::EntryPayload;
use splitbrain::checks::Evidence;
use splitbrain::node::NodeSet;
use splitbrain::prelude::{Fact, Invariant, NodeId, Nodes, Step, Violation};
use splitbrain::tokio::Tokio;
use std::collections::BTreeMap;

const PROPERTY: &str = "on-majority";

/// The slot and the epoch of an entry.
type Place = (u64, u64);

#[derive(Default)]
pub struct OnMajority {
    disks: Vec<Disk>,
    /// The highest slot that any node has applied.
    applied: u64,
    /// The configurations that a leader can count with. Each has one set of voters, or two if it is joint.
    configurations: BTreeMap<Place, Vec<NodeSet>>,
    checked: u64,
}

/// What a node would find after a power loss.
#[derive(Default)]
struct Disk {
    /// The number of bytes that were read. Intact records never change, so each is read once.
    read: usize,
    /// The epochs of the entries that no node has applied yet, by their slots.
    epochs: BTreeMap<u64, u64>,
}

impl OnMajority {
    fn read_new_records(&mut self, nodes: &Nodes<Tokio<OpenRaft>>) {
        if self.disks.is_empty() {
            self.disks.resize_with(nodes.len(), Disk::default);
            self.configurations.insert((0, 0), vec![NodeSet::first(nodes.len() as u32)]);
        }
        for machine in 0..nodes.len() {
            let files = nodes.files(machine as u32);
            let bytes = files.and_then(|files| files.durable(wal::PATH)).unwrap_or_default();
            let disk = &mut self.disks[machine];
            if bytes.len() < disk.read {
                // The disk was wiped.
                *disk = Disk::default();
            }
            let (records, length) = wal::decode(&bytes[disk.read..]);
            disk.read += length;
            for record in records {
                match record {
                    Record::Entry(entry) => self.add(machine, &entry),
                    Record::Truncate(from) => drop(self.disks[machine].epochs.split_off(&from)),
                    // Purges and snapshots cover only entries that were applied before.
                    _ => {}
                }
            }
        }
    }

    fn add(&mut self, machine: usize, entry: &Entry) {
        let (slot, epoch) = (entry.log_id.index, epoch(&entry.log_id.leader_id));
        if slot <= self.applied {
            return;
        }
        self.disks[machine].epochs.insert(slot, epoch);
        if let EntryPayload::Membership(members) = &entry.payload {
            let sets = members.get_joint_config().iter();
            let sets = sets.map(|set| set.iter().copied().map(node_id).collect());
            self.configurations.insert((slot, epoch), sets.collect());
        }
    }

    /// Forgets what the entry makes obsolete, and returns the nodes that have it on disk.
    fn apply(&mut self, (slot, epoch): Place) -> NodeSet {
        self.applied = slot;
        if self.configurations.contains_key(&(slot, epoch)) {
            self.configurations.retain(|place, _| place.0 >= slot);
        }
        self.configurations.retain(|place, _| place.0 != slot || place.1 == epoch);
        let has_entry = |(disk, node): (&mut Disk, u32)| {
            (disk.epochs.remove(&slot) == Some(epoch)).then_some(NodeId(node))
        };
        self.disks.iter_mut().zip(0..).filter_map(has_entry).collect()
    }

    fn is_majority(&self, holders: NodeSet) -> bool {
        let is_majority_of = |voters: &NodeSet| voters.has_majority_in(holders);
        self.configurations.values().any(|sets| sets.iter().all(is_majority_of))
    }

    fn describe(&self, holders: NodeSet) -> String {
        let count =
            |voters: &NodeSet| format!("{} of {}", holders.and(*voters).len(), voters.len());
        let sets = self.configurations.values().next().into_iter().flatten();
        format!("only {} voters have it on disk", sets.map(count).collect::<Vec<_>>().join(" and "))
    }
}

impl Invariant<Tokio<OpenRaft>> for OnMajority {
    const PROPERTIES: &[&str] = &[PROPERTY];

    fn check(
        &mut self,
        nodes: &Nodes<Tokio<OpenRaft>>,
        step: &Step<'_, Tokio<OpenRaft>>,
    ) -> Result<(), Violation> {
        for fact in step.facts() {
            if let Fact::Decides { slot, epoch, .. } = *fact
                && slot > self.applied
            {
                self.checked += 1;
                self.read_new_records(nodes);
                let holders = self.apply((slot, epoch));
                if !self.is_majority(holders) {
                    let (node, holders) = (step.node, self.describe(holders));
                    let why = format!("{node} applied slot {slot} of epoch {epoch}, but {holders}");
                    return Err(Violation { property: PROPERTY, why });
                }
            }
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == PROPERTY).then(|| Evidence::new(self.checked, "entries"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(nodes: &[u64]) -> NodeSet {
        nodes.iter().copied().map(node_id).collect()
    }

    #[test]
    fn a_majority_is_counted_in_the_configurations_that_can_be_in_force() {
        let (old, new) = (set(&[1, 2, 3]), set(&[3, 4, 5]));
        let configurations = [
            ((0, 0), vec![old]),
            ((1, 11), vec![old, new]),
            ((2, 11), vec![set(&[1])]),
            ((4, 22), vec![new]),
        ];
        let mut check = OnMajority { configurations: configurations.into(), ..Default::default() };
        check.apply((1, 11));
        check.apply((2, 22));
        assert!(!check.is_majority(set(&[1, 2])), "one configuration has ended, one was replaced");
        assert!(check.is_majority(set(&[4, 5])), "the leader can have the next configuration");
        assert_eq!(check.describe(set(&[1, 2])), "only 2 of 3 and 0 of 3 voters have it on disk");
    }
}
