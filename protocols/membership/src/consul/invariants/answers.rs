//! Compares the answers that clients get with the catalog and with the layout of the cluster.

use super::{Newest, Places, passes};
use crate::checking::evidence_of;
use crate::consul::Agent;
use crate::consul::api::{Call, Op, Reply};
use crate::consul::layout::Dc;
use crate::consul::specification::permission;
use crate::properties::{ACCESS_RULES, HEALTHY_LOOKUPS, SEPARATE_CATALOGS};
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    ClientEffect, ClientStep, Ending, Evidence, Invariant, NodeId, Nodes, RequestId, Step, Time,
    VecMap, Violation,
};

/// Checks `access-rules`, `healthy-lookups` and `separate-catalogs`.
#[derive(Default)]
pub struct Answers {
    newest: Newest,
    places: Option<Places>,
    /// By data center: the log index up to which the health of instances may have changed.
    changed: VecMap<Dc, u64>,
    /// The open calls, each with the log index and the version of the rules at its start.
    open: VecMap<RequestId, (Dc, Call, u64, u64)>,
    denied: u64,
    remote: u64,
    instances: u64,
    decisions: u64,
}

impl Answers {
    fn dc(&self, client: NodeId) -> Option<Dc> {
        self.places.map(|places| places.dc(client))
    }

    /// Linearizability alone would accept a failed instance: it may place an update without a client arbitrarily late.
    fn check_instance(
        &self,
        client: NodeId,
        instance: NodeId,
        dc: Dc,
        start: u64,
    ) -> Result<(), Violation> {
        let Some(places) = self.places else { return Ok(()) };
        let node = places.host(instance);
        let (_, catalog) = &self.newest.0[&dc];
        SEPARATE_CATALOGS.require(places.dc(node) == dc, || {
            format!("{client} asked {dc:?}, but got {instance} of another data center")
        })?;
        let is_healthy = passes(catalog, node, instance) && !catalog.failed.contains(&node);
        HEALTHY_LOOKUPS.require(is_healthy || self.changed.get(&dc) > Some(&start), || {
            format!("{client} got {instance}, although the catalog had recorded its failure")
        })
    }

    /// Judges the reply to a call: the instances that it lists, and whether the access rules allow it.
    fn check_end(&mut self, id: RequestId, ending: &Ending<Reply>) -> Result<(), Violation> {
        let Some((dc, call, index, version)) = self.open.remove(&id) else { return Ok(()) };
        let Ending::Ok(reply) = ending else { return Ok(()) };
        let client = id.client;
        let is_denied = *reply == Reply::Denied;
        self.denied += u64::from(is_denied);

        // Judge each instance that a lookup returns.
        if let Reply::Instances(instances) = reply {
            self.instances += instances.len() as u64;
            self.remote += u64::from(self.dc(client) != Some(dc));
            for instance in instances {
                self.check_instance(client, *instance, dc, index)?;
            }
        }

        // Skip a call during which the rules changed. Only the check of linearizability can judge its answer.
        let (_, catalog) = &self.newest.0[&dc];
        let rules = &catalog.rules;
        if rules.version != version {
            return Ok(());
        }

        // The call must be denied exactly if the rules do not allow it.
        let Some((resource, access, is_allowed)) = permission(&rules.by_client, client, call)
        else {
            return Ok(());
        };
        self.decisions += u64::from(!rules.by_client.is_empty());
        ACCESS_RULES.require(is_denied != is_allowed, || {
            format!(
                "{client} has access {access:?} to {resource:?} in {dc:?}, but {call:?} returned {reply:?}"
            )
        })
    }
}

impl Invariant<Agent> for Answers {
    const PROPERTIES: &'static [&'static str] =
        &[ACCESS_RULES.name, HEALTHY_LOOKUPS.name, SEPARATE_CATALOGS.name];

    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        let Some(agent) = nodes.process(step.machine) else { return Ok(()) };
        self.places = Some(Places::new(&agent.config, nodes.len()));
        let before = self.newest.0.get(&agent.dc).map_or(0, |(index, _)| *index);
        if let Some((dc, old, new)) = self.newest.advance(nodes, step) {
            // Several entries in one step can undo each other.
            let index = self.newest.0[&dc].0;
            if index > before + 1 || old.failed != new.failed || old.registries != new.registries {
                self.changed.insert(dc, index);
            }
        }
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

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let rows = [
            (ACCESS_RULES, self.decisions, "responses under access rules"),
            (HEALTHY_LOOKUPS, self.instances, "instances returned by lookups"),
            (SEPARATE_CATALOGS, self.instances, "instances returned by lookups"),
        ];
        evidence_of(property, &rows)
    }

    fn add_measures(&self, _: &Nodes<Agent>, _: Time, outcome: &mut Outcome) {
        outcome.count("denied-requests", self.denied);
        outcome.count("remote-lookups", self.remote);
    }
}
