//! Compares the entries of each node with the newest ones that it has received.

use super::entries::{Entries, Entry};
use super::service::Key;
use crate::checks::{MAX_HIGHLIGHTS, Nodes, Step, brought, own_update};
use crate::node::Gossip;
use crate::properties::{MONOTONICITY, NO_RESURRECTION, VALIDITY};
use sim_core::outcome::Outcome;
use sim_core::{Cause, Evidence, Highlight, Invariant, Machine, NodeId, Time, VecMap, Violation};
use std::collections::BTreeSet;

/// A key, a timestamp and a value.
type Write = (Key, (u64, NodeId), Option<u64>);

/// All writes, and for each node the newest ones that have reached it.
#[derive(Default)]
pub struct Versions {
    written: BTreeSet<Write>,
    newest: VecMap<Machine, Entries>,
    resurrected: VecMap<(Machine, Write), Time>,
    arrivals: u64,
    deletes: u64,
}

fn write((key, entry): (&Key, &Entry)) -> Write {
    (*key, entry.stamp(), entry.value)
}

impl Invariant<Gossip<Entries>> for Versions {
    const PROPERTIES: &'static [&'static str] =
        &[VALIDITY.name, MONOTONICITY.name, NO_RESURRECTION.name];

    fn check(&mut self, nodes: &Nodes<Entries>, step: &Step<'_, Entries>) -> Result<(), Violation> {
        let Some(node) = nodes.process(step.machine) else { return Ok(()) };
        self.written.extend(own_update(step).iter().flat_map(|update| &update.0).map(write));
        let arrived = match step.cause {
            Cause::Boot => {
                self.newest.remove(&step.machine);
                Some(&node.replica)
            }
            _ => brought(step),
        };
        let mut result = Ok(());
        for (key, entry) in arrived.iter().flat_map(|entries| &entries.0) {
            result = result.and(self.check_key(step, *key, *entry, node.replica.0.get(key)));
        }
        result
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        if property == NO_RESURRECTION.name {
            return Some(Evidence::new(self.deletes, "received deletes"));
        }
        Self::PROPERTIES
            .contains(&property)
            .then(|| Evidence::new(self.arrivals, "received entries"))
    }

    fn highlights(&self) -> Vec<Highlight> {
        let highlights = self.resurrected.iter().map(|((machine, (key, ..)), at)| {
            let text = format!("a deleted value of {key:?} comes back to {}", NodeId(*machine));
            Highlight { at: *at, text, kind: "resurrections" }
        });
        highlights.take(MAX_HIGHLIGHTS).collect()
    }

    fn add_measures(&self, _: &Nodes<Entries>, _: Time, outcome: &mut Outcome) {
        outcome.counts.insert("resurrections".to_owned(), self.resurrected.len() as u64);
    }
}

impl Versions {
    /// Checks what a node has after an entry has arrived.
    fn check_key(
        &mut self,
        step: &Step<'_, Entries>,
        key: Key,
        arrived: Entry,
        has: Option<&Entry>,
    ) -> Result<(), Violation> {
        self.arrivals += 1;
        self.deletes += u64::from(arrived.value.is_none());

        // Remember the newest entry that has ever arrived at this node.
        let Entries(received) = self.newest.entry(step.machine).or_default();
        let newest = received.entry(key).or_insert(arrived);
        if arrived.stamp() > newest.stamp() {
            *newest = arrived;
        }

        // The node's entry must come from a client. It is right if it is that newest entry, or a newer one.
        if let Some(has) = has {
            if !self.written.contains(&write((&key, has))) {
                let why = format!("{} has {key:?} = {has}, which no client wrote", step.node);
                return Err(VALIDITY.violation(why));
            }
            if has.stamp() >= newest.stamp() {
                return Ok(());
            }
        }

        // The node has lost the newest entry. If that is a death certificate, which marks a deletion, it may have
        // expired. But the deleted value must not come back.
        let property = if newest.value.is_some() {
            MONOTONICITY
        } else if let Some(has) = has
            && has.value.is_some()
        {
            self.resurrected.entry((step.machine, write((&key, has)))).or_insert(step.at);
            NO_RESURRECTION
        } else {
            return Ok(());
        };

        let has = has.map_or("nil".to_owned(), Entry::to_string);
        let why = format!(
            "{} has {key:?} = {has}, although it had received {key:?} = {newest}",
            step.node
        );
        Err(property.violation(why))
    }
}
