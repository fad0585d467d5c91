//! Each agent is a member of the right groups of SWIM, and follows the rules of SWIM in each of them.

use super::Places;
use crate::consul::Agent;
use crate::consul::agent::message::{Message, Pool, Timer};
use crate::consul::tuning::Tuning;
use crate::properties::{PROBE_PACE, SWIM_RULES};
use crate::swim::invariants::{Act, Conduct, Event};
use crate::swim::{Config, Mechanisms};
use sim_core::context::Target;
use sim_core::{Cause, Effect, Evidence, Invariant, NodeId, Nodes, Step, Time, Violation};

/// Checks `swim-rules`.
#[derive(Default)]
pub struct Pools {
    lan: Conduct,
    wan: Conduct,
    options: Tuning,
    mechanisms: Mechanisms,
}

fn check_groups(node: NodeId, agent: &Agent, places: Places) -> Result<(), Violation> {
    let is_in_wan = places.is_server(node) && agent.config.datacenters > 1;
    let wan = agent.wan.iter().flat_map(|wan| wan.list().keys().copied());
    let is_right = agent.lan.list().keys().copied().eq(places.agents(places.dc(node)))
        && wan.eq(places.nodes().filter(|peer| is_in_wan && places.is_server(*peer)))
        && agent.raft().is_some() == places.is_server(node);
    SWIM_RULES.require(is_right, || {
        format!("{node} joined other groups than its place in the cluster requires")
    })
}

impl Pools {
    /// Shows the part of a step that belongs to one group to the checks of SWIM.
    fn observe(
        &mut self,
        pool: Pool,
        event: Event<'_>,
        agent: &Agent,
        now: Time,
        step: &Step<'_, Agent>,
    ) -> Result<(), Violation> {
        let (conduct, swim) = match (pool, &agent.wan) {
            (Pool::Lan, _) => (&mut self.lan, &agent.lan),
            (Pool::Wan, Some(wan)) => (&mut self.wan, wan),
            (Pool::Wan, None) => return Ok(()),
        };

        // Find the options of the group. The one across data centers has its own, or else is five times slower.
        let lan = agent.config.swim.clone();
        let config = match (pool, &self.options.wan) {
            (Pool::Lan, _) => lan,
            (Pool::Wan, Some(wan)) => wan.clone(),
            (Pool::Wan, None) => Config { period: lan.period * 5, timeout: lan.timeout * 5, ..lan },
        };

        // Describe the step as an `Act`, the input of the checks of SWIM.
        let mut act = Act::new(swim, &config, now, event);
        act.mechanisms = self.mechanisms;
        if pool == Pool::Wan {
            act.mechanisms.gossip_interval = self.options.wan_gossip_interval;
            act.mechanisms.gossip_to_the_dead = self.options.wan_gossip_to_the_dead;
        }

        // Collect the messages and timers of this group. A cancelled timer has no duration.
        for effect in step.effects {
            match effect {
                Effect::Send { to: Target::One(to), message: Message::Swim(group, message) }
                    if *group == pool =>
                {
                    act.sent.push((*to, message));
                }
                Effect::SetTimer { timer: Timer::Swim(group, timer), after } if *group == pool => {
                    act.timers.push((*timer, Some(*after)));
                }
                Effect::CancelTimer { timer: Timer::Swim(group, timer) } if *group == pool => {
                    act.timers.push((*timer, None))
                }
                _ => {}
            }
        }

        // Run the checks. Consul reports all rules of SWIM as one property.
        conduct
            .observe(step.machine, &act)
            .map_err(|violation| Violation { property: SWIM_RULES.name, ..violation })
    }
}

impl Invariant<Agent> for Pools {
    const PROPERTIES: &'static [&'static str] = &[SWIM_RULES.name];

    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        let Some(agent) = nodes.process(step.machine) else { return Ok(()) };
        if let Cause::Boot = step.cause {
            self.options = nodes.config().tuning.clone();
            self.mechanisms = nodes.config().swim.mechanisms;
        }
        let mut observe = |pool, event| {
            self.observe(pool, event, agent, nodes.clock(step.machine, step.at), step)
        };
        match step.cause {
            Cause::Boot => {
                check_groups(step.node, agent, Places::new(&agent.config, nodes.len()))?;
                observe(Pool::Lan, Event::Start).and(observe(Pool::Wan, Event::Start))
            }
            Cause::Message { from, message: Message::Swim(pool, message) } => {
                observe(*pool, Event::Message(from, message))
            }
            Cause::Timer(Timer::Swim(pool, timer)) => observe(pool, Event::Timer(timer)),
            _ => Ok(()),
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        self.lan.evidence(PROBE_PACE.name).filter(|_| property == SWIM_RULES.name)
    }
}
