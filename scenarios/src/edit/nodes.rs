//! A scenario with fewer nodes or clients, or less time.

use crate::format::{Count, FaultLine, Scenario, What, numbered};
use sim_core::fault::{Target, Targets};
use sim_core::{NodeId, Span};
use std::collections::BTreeMap;

/// The new names of nodes or clients.
type Names = BTreeMap<NodeId, NodeId>;

impl Scenario {
    /// The beginning of a scenario: this part of its time, with the faults and requests in it.
    pub fn first_part(&self, share: u64) -> Scenario {
        let mut begun = self.clone();
        let end = Span(self.duration.0 / share).in_tenths();
        begun.end_at(end);
        begun.operations.iter_mut().for_each(|all| all.retain(|written| written.at.0 <= end.0));
        begun
    }

    /// The scenario without the clients that have no requests; nothing if there are none.
    pub fn with_used_clients(&self) -> Option<Scenario> {
        let operations = self.operations.as_ref().filter(|all| !all.is_empty())?;
        let mut used: Vec<u32> = operations.iter().map(|written| written.client).collect();
        used.sort_unstable();
        used.dedup();
        let names = (0..).zip(&used).map(|(new, old)| (NodeId::client(*old), NodeId::client(new)));
        let names: Names = names.collect();

        if used.len() as u32 >= self.clients.count {
            return None;
        }

        let mut fewer = self.renamed(&names, |id| id.is_client());
        fewer.clients.count = used.len() as u32;
        fewer.clients.guests = fewer.clients.guests.min(fewer.clients.count);
        for written in fewer.operations.iter_mut().flatten() {
            let new = names.get(&NodeId::client(written.client))?;
            written.client = new.index() as u32;
        }
        Some(fewer)
    }

    /// The scenario with this number of nodes. Nodes that are named but would disappear get the names of others.
    pub fn with_nodes(&self, nodes: u32) -> Option<Scenario> {
        // Requests may name nodes as well, and keep them.
        let mut asked =
            self.operations.iter().flatten().flat_map(|written| named_nodes(&written.op));
        if asked.any(|number| number > nodes) {
            return None;
        }

        let mut named = Vec::new();
        self.clone().each_node(&mut |id| named.extend((!id.is_client()).then_some(*id)));
        named.sort_unstable();
        named.dedup();

        // The named nodes that no longer fit take the highest numbers that are free.
        let (stay, go): (Vec<NodeId>, Vec<NodeId>) = named.into_iter().partition(|id| id.0 < nodes);
        let mut free: Vec<NodeId> =
            (0..nodes).map(NodeId).filter(|id| !stay.contains(id)).collect();
        let moved = go.into_iter().map_while(|id| Some((id, free.pop()?)));
        let names: Names = stay.iter().map(|id| (*id, *id)).chain(moved).collect();

        let mut fewer = self.renamed(&names, |id| !id.is_client());
        fewer.nodes = Count::N(nodes);
        Some(fewer)
    }

    /// The scenario with new names. Nodes without a new name are removed from faults if possible.
    fn renamed(&self, names: &Names, concerns: impl Fn(&NodeId) -> bool) -> Scenario {
        let mut renamed = self.clone();
        let known = |id: &NodeId| !concerns(id) || names.contains_key(id);
        let stays = |target: &Target| !matches!(target, Target::Node(id) if !known(id));

        for line in &mut renamed.faults {
            each_list(line, &mut |targets| {
                if targets.iter().any(stays) {
                    targets.retain(stays);
                }
            });
        }
        renamed.messages.retain(|message| known(&message.from) && known(&message.to));

        renamed.each_node(&mut |id| {
            if concerns(id)
                && let Some(new) = names.get(id)
            {
                *id = *new;
            }
        });
        renamed
    }

    /// Every node and client that faults and messages name.
    pub fn each_node(&mut self, act: &mut dyn FnMut(&mut NodeId)) {
        for line in &mut self.faults {
            each_list(line, &mut |targets| {
                for target in targets {
                    if let Target::Node(id) = target {
                        act(id);
                    }
                }
            });
        }
        for message in &mut self.messages {
            act(&mut message.from);
            act(&mut message.to);
        }
    }
}

/// All lists of targets of a fault.
pub fn each_list(line: &mut FaultLine, act: &mut dyn FnMut(&mut Targets)) {
    if let Some(on) = &mut line.on {
        act(&mut on.by);
    }
    match &mut line.what {
        What::ClockJump { nodes, .. } => act(nodes),
        What::Fixed(fault) => fault.each_targets(act),
    }
}

/// The numbers of the nodes that an operation names.
pub fn named_nodes(operation: &str) -> impl Iterator<Item = u32> {
    operation.split(' ').filter_map(|word| numbered(word, 'n').flatten())
}
