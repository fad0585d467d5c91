//! Checks, in constant time for each step, that a node knows the news exactly if it has received it.

use super::{News, theory};
use crate::bits::Bits;
use crate::checks::{Inspect, Marks, Nodes, Step, brought};
use crate::node::Gossip;
use crate::properties::{MONOTONICITY, VALIDITY};
use sim_core::fault::FaultKind;
use sim_core::outcome::Outcome;
use sim_core::{Cause, Evidence, Invariant, NodeId, Time, Violation};

/// The nodes that the news has reached through a chain of messages from its origin.
#[derive(Default)]
pub struct Hearsay {
    since_start: Bits,
    /// A message can arrive after its sender has crashed.
    ever: Bits,
    receipts: u64,
}

impl Inspect for News {
    #[inline]
    fn has(&self, update: &News) -> bool {
        self.0 || !update.0
    }

    fn marks(&self) -> Marks {
        self.0.then_some((0, [0; 3])).into_iter().collect()
    }

    fn marks_of(digest: &News) -> Marks {
        digest.marks()
    }

    fn due_reply(&self, (): &()) {}
}

impl Invariant<Gossip<News>> for Hearsay {
    const PROPERTIES: &'static [&'static str] = &[VALIDITY.name, MONOTONICITY.name];

    /// Checks that a node knows the news exactly if it has received it since its start.
    #[inline]
    fn check(&mut self, nodes: &Nodes<News>, step: &Step<'_, News>) -> Result<(), Violation> {
        // Find out whether the node receives the news. The first node starts with it. Any other gets it from a node
        // that has received it.
        let is_origin = step.node == NodeId(0);
        let receives = match step.cause {
            Cause::Boot => {
                self.since_start.set(step.machine, false);
                is_origin
            }
            // Skip a message without news or effect, as most in a large run are. The node is checked when it acts.
            Cause::Message { .. } if step.effects.is_empty() && brought(step).is_none() => {
                return Ok(());
            }
            Cause::Message { from, .. } => brought(step).is_some() && self.ever.has(from.0),
            _ => false,
        };

        if receives {
            self.receipts += u64::from(!is_origin);
            self.since_start.set(step.machine, true);
            self.ever.set(step.node.0, true);
        }

        // A node knows the news exactly if it has received it since its start.
        let knows = nodes.process(step.machine).map(|node| node.replica.0);
        let (property, why) = match (knows, self.since_start.has(step.machine)) {
            (Some(true), false) => (VALIDITY, "knows the news, but has not received it"),
            (Some(false), true) => (MONOTONICITY, "has received the news, but does not know it"),
            _ => return Ok(()),
        };
        Err(property.violation(format!("{} {why}", step.node)))
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        Self::PROPERTIES
            .contains(&property)
            .then(|| Evidence::new(self.receipts, "deliveries of the news"))
    }

    /// Nodes store nothing, so a damaged disk causes no violation.
    fn excuses(&self, _: &str, kind: FaultKind) -> bool {
        !kind.loses_synced_data()
    }

    fn add_measures(&self, nodes: &Nodes<News>, _: Time, outcome: &mut Outcome) {
        let is_calm = outcome.faults.counts.by(Time::NEVER).next().is_none();
        if let Some(node) = nodes.process(0).filter(|_| is_calm) {
            outcome.details.predictions = theory::predictions(&node.rules, outcome.nodes);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::{Message, Round};
    use sim_core::context::Kinds;
    use sim_core::drive::replay::Digest;
    use sim_core::{NodeId, Settings, World};

    #[test]
    fn news_from_nowhere_and_ignored_news_are_violations() {
        let settings = Settings { nodes: 2, ..Settings::default() };
        let mut world = World::new(settings, Default::default(), Vec::new(), Default::default(), 1);
        world.start(&mut Digest::default());
        let mut hearsay = Hearsay::default();
        let mut observe = |machine, cause| {
            let at = Time::ZERO;
            let node = NodeId(machine);
            let kinds = Kinds::NONE;
            let effects = &[];
            let step = Step {
                at,
                number: 1,
                event: 0,
                next_event: 1,
                node,
                machine,
                cause,
                effects,
                kinds,
            };
            hearsay.check(world.nodes(), &step).map_err(|violation| violation.property)
        };
        assert_eq!(observe(0, Cause::Timer(Round)), Err("validity"));
        assert_eq!(observe(0, Cause::Boot), Ok(()));
        let mail = Cause::Message { from: NodeId(0), message: &Message::Mail(News(true)) };
        assert_eq!(observe(1, mail), Err("monotonicity"));
    }
}
