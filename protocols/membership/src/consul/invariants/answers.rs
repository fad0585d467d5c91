//! Compares the answers that clients get with the catalog and with the layout of the cluster.

use super::Newest;
use crate::checking::require;
use crate::consul::Agent;
use crate::consul::api::{Call, Op, Reply};
use crate::consul::layout::{Dc, Layout, host};
use common::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    ClientEffect, ClientStep, Ending, Invariant, NodeId, Nodes, RequestId, Step, Time, VecMap,
    Violation,
};

/// Checks `access-rules`, `healthy-lookups` and `separate-catalogs`.
#[derive(Default)]
pub struct Answers {
    newest: Newest,
    /// The layout, with the number of nodes.
    layout: Option<(Layout, u32)>,
    /// The open calls, each with the log index and the version of the rules at its start.
    open: VecMap<RequestId, (Dc, Call, u64, u64)>,
    denied: u64,
    remote: u64,
}

impl Answers {
    fn dc(&self, client: NodeId) -> Option<Dc> {
        self.layout.map(|(layout, nodes)| layout.dc(host(client, nodes)))
    }

    /// Linearizability alone would accept a failed instance: it may place an update without a client arbitrarily late.
    fn check_instance(
        &self,
        client: NodeId,
        instance: NodeId,
        dc: Dc,
        start: u64,
    ) -> Result<(), Violation> {
        let Some((layout, nodes)) = self.layout else { return Ok(()) };
        let (node, (index, catalog)) = (host(instance, nodes), &self.newest.0[&dc]);
        require(layout.dc(node) == dc, "separate-catalogs", || {
            format!("{client} asked {dc:?}, but got {instance} of another data center")
        })?;
        let passes = catalog.registry(node).get(&instance) == Some(&true);
        let is_healthy = passes && !catalog.failed.contains(&node);
        require(is_healthy || *index != start, "healthy-lookups", || {
            format!("{client} got {instance}, although the catalog had recorded its failure")
        })
    }

    fn check_end(&mut self, id: RequestId, ending: &Ending<Reply>) -> Result<(), Violation> {
        let (Some((dc, call, index, version)), Ending::Ok(reply)) = (self.open.remove(&id), ending)
        else {
            return Ok(());
        };
        let (client, is_denied) = (id.client, *reply == Reply::Denied);
        self.denied += u64::from(is_denied);
        if let Reply::Instances(instances) = reply {
            self.remote += u64::from(self.dc(client) != Some(dc));
            instances.iter().try_for_each(|one| self.check_instance(client, *one, dc, index))?;
        }
        // If the rules changed during the call, only the check of linearizability can judge the answer.
        let rules = &self.newest.0[&dc].1.rules;
        let Some((resource, needed)) = call.needs().filter(|_| rules.version == version) else {
            return Ok(());
        };
        let access = rules.access(client, resource);
        require(is_denied == (access < needed), "access-rules", || {
            format!(
                "{client} has access {access:?} to {resource:?} in {dc:?}, but {call:?} returned {reply:?}"
            )
        })
    }
}

impl Invariant<Agent> for Answers {
    const PROPERTIES: &'static [&'static str] =
        &["access-rules", "healthy-lookups", "separate-catalogs"];

    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        if let Some(agent) = nodes.process(step.machine) {
            self.layout = Some((agent.layout, nodes.len() as u32));
        }
        self.newest.advance(nodes, step);
        Ok(())
    }

    fn check_client(&mut self, step: &ClientStep<'_, Agent>) -> Result<(), Violation> {
        let mut result = Ok(());
        for effect in step.effects {
            match effect {
                ClientEffect::Invoke { id, op: Op::Call(dc, _, call) } => {
                    let (index, catalog) = self.newest.0.entry(*dc).or_default();
                    self.open.insert(*id, (*dc, *call, *index, catalog.rules.version));
                }
                ClientEffect::Return { id, ending } => {
                    result = result.and(self.check_end(*id, ending))
                }
                _ => {}
            }
        }
        result
    }

    fn add_measures(&self, _: &Nodes<Agent>, _: Time, outcome: &mut Outcome) {
        outcome.count("denied-requests", self.denied);
        outcome.count("remote-lookups", self.remote);
    }
}
