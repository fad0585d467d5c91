//! `powered-off-first`: a takeover is judged by what happened to the old holder, not by what the switch reported.

use crate::locks::checks::Shown;
use crate::locks::lease::{Message, Node};
use crate::properties::POWERED_OFF_FIRST;
use sim_core::context::Target;
use sim_core::observe::FaultPhase;
use sim_core::{Effect, Evidence, FaultStep, Highlight, Invariant, NodeId, Nodes, Step, Violation};

/// The last grant.
struct Grant {
    holder: NodeId,
    epoch: u64,
    was_down: bool,
}

/// The takeovers in a cluster with a power switch.
#[derive(Default)]
pub struct Power {
    has_switch: bool,
    last: Option<Grant>,
    takeovers: u64,
    cuts: Shown<NodeId>,
}

impl Invariant<Node> for Power {
    const PROPERTIES: &'static [&'static str] = &[POWERED_OFF_FIRST.name];

    fn check(&mut self, nodes: &Nodes<Node>, step: &Step<'_, Node>) -> Result<(), Violation> {
        self.has_switch |= matches!(nodes.process(step.machine), Some(Node::Switch(_)));

        let mut judged = Ok(());
        for effect in step.effects.iter().filter(|_| self.has_switch) {
            let Effect::Send { to: Target::One(to), ref message } = *effect else { continue };
            if matches!(message, Message::PowerCut(_)) {
                self.cuts.push(step.at, to);
            }

            // A grant with another epoch is a takeover. The old holder must have been down since its grant.
            let Message::Granted { epoch, .. } = *message else { continue };
            let new = Grant { holder: to, epoch, was_down: nodes.process(to.0).is_none() };
            let Some(old) = self.last.replace(new).filter(|old| old.epoch != epoch) else {
                continue;
            };
            self.takeovers += 1;
            if !old.was_down {
                let Grant { holder, epoch: last, .. } = old;
                let why = format!(
                    "{} granted epoch {epoch} to {to}, but {holder}, which had epoch {last}, never lost its power",
                    step.node
                );
                judged = Err(POWERED_OFF_FIRST.violation(why));
            }
        }
        judged
    }

    fn fault(&mut self, _: &Nodes<Node>, step: &FaultStep<'_>) {
        if let Some(last) = &mut self.last {
            let crashes = step.kind.is_crash() && step.phase == FaultPhase::Starts;
            last.was_down |= crashes && step.hit.contains(&last.holder);
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == POWERED_OFF_FIRST.name).then(|| Evidence::new(self.takeovers, "takeovers"))
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.cuts.show(|node| ("power losses", format!("the switch cuts the power of {node}")))
    }
}
