//! Compares the lists with the truth: how fast crashes are detected, and how often running nodes are accused.

use super::{Change, Lists, Member};
use crate::swim::message::Status;
use common::Measured;
use sim_core::fault::Disturbs;
use sim_core::outcome::Outcome;
use sim_core::{Cause, FaultStep, Invariant, NodeId, Nodes, Step, Time, VecMap, VecSet, Violation};
use std::collections::{BTreeMap, BTreeSet};

/// The stages of the detection of a crash, in their order.
const STAGES: [&str; 3] = ["first-suspicion", "first-detection", "full-detection"];

/// Measures the detection, and decides `crashes-detected` and `members-rejoin`.
#[derive(Default)]
pub struct Detection {
    lists: Lists,
    /// The nodes that are down: since when, and how many stages their detection has reached.
    down: VecMap<NodeId, (Time, usize)>,
    times: [Vec<u64>; STAGES.len()],
    /// The nodes that were ever crashed, paused or slow.
    troubled: VecSet<NodeId>,
    /// Each accusation so far: member, incarnation and state.
    accusations: BTreeSet<(NodeId, u32, Status)>,
    false_suspicions: u64,
    false_deaths: u64,
    healthy_deaths: u64,
    /// By observer and member: when the observer last started to list the member as dead.
    buried: BTreeMap<(NodeId, NodeId), Time>,
}

/// A running member of the same group that does not list this one as dead.
fn unaware<P: Member>(nodes: &Nodes<P>, member: NodeId) -> Option<NodeId> {
    let mut all = nodes.live().map(|(_, process)| process.swim());
    all.find(|swim| swim.list.contains_key(&member) && !swim.is_dead(member)).map(|swim| swim.id)
}

impl Detection {
    /// A crash that some member has missed, and a running node that has been listed as dead since before this time.
    pub fn unfinished<P: Member>(
        &self,
        nodes: &Nodes<P>,
        before: Time,
    ) -> Vec<(&'static str, String)> {
        let missed = self.down.keys().find_map(|member| {
            let observer = unaware(nodes, *member)?;
            Some((
                "crashes-detected",
                format!("{observer} had not declared the crashed {member} dead"),
            ))
        });
        let excluded = self.buried.iter().find_map(|((observer, member), since)| {
            let is_listed = nodes.process(observer.0)?.swim().is_dead(*member);
            (is_listed && *since <= before && nodes.process(member.0).is_some()).then(|| {
                (
                    "members-rejoin",
                    format!("the running {member} had not returned to the list of {observer}"),
                )
            })
        });
        missed.into_iter().chain(excluded).collect()
    }

    fn note_accusation<P: Member>(&mut self, nodes: &Nodes<P>, change: &Change, at: Time) {
        let Change { member, new, .. } = *change;
        let is_new = self.accusations.insert((member, new.incarnation, new.status));
        let is_death = new.status == Status::Dead;
        if let Some((since, reached)) = self.down.get_mut(&member) {
            let is_complete = is_death && unaware(nodes, member).is_none();
            while *reached < 1 + usize::from(is_death) + usize::from(is_complete) {
                self.times[*reached].push((at - *since).0);
                *reached += 1;
            }
        } else if is_new && is_death {
            self.false_deaths += 1;
            self.healthy_deaths += u64::from(!self.troubled.contains(&member));
        } else if is_new {
            self.false_suspicions += 1;
        }
    }
}

impl<P: Member> Invariant<P> for Detection {
    const PROPERTIES: &'static [&'static str] = &[];

    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        let Some(process) = nodes.process(step.machine) else { return Ok(()) };
        if matches!(step.cause, Cause::Boot) {
            self.down.remove(&step.node);
        }
        for change in self.lists.changes(process.swim(), step) {
            if change.new.status != Status::Alive {
                self.note_accusation(nodes, &change, step.at);
            }
            if change.new.status == Status::Dead && change.old.status != Status::Dead {
                self.buried.insert((step.node, change.member), step.at);
            }
        }
        Ok(())
    }

    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        for node in step.hit.iter().filter(|node| !node.is_client()) {
            if step.kind.is_crash() || step.kind.disturbs() == Disturbs::Process {
                self.troubled.insert(*node);
            }
            if nodes.process(node.0).is_none() {
                self.down.entry(*node).or_insert((step.at, 0));
            }
        }
    }

    fn add_measures(&self, _: &Nodes<P>, _: Time, outcome: &mut Outcome) {
        for (stage, times) in STAGES.iter().zip(&self.times) {
            outcome.distribution(stage, times);
        }
        outcome.count("false-suspicions", self.false_suspicions);
        outcome.count("false-deaths", self.false_deaths);
        outcome.count("healthy-deaths", self.healthy_deaths);
    }
}
