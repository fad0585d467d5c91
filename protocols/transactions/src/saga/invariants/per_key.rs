//! S7: each service handles events about the same item in the order in which they occurred. Dead letters that
//! are sent again later are exempt.

use crate::saga::promises::ORDER_PER_KEY;
use crate::saga::{Message, Saga, Sagas};
use sim_core::context::Target;
use sim_core::{
    Cause, Claim, Effect, Fact, Invariant, NodeId, Nodes, Step, VecMap, Violation, because,
};
use std::collections::BTreeSet;

/// An event, identified by its sender and its number there.
type Place = (NodeId, u64);

/// Checks the order of acknowledgements.
#[derive(Clone, Debug, Default)]
pub(crate) struct OrderPerKey {
    /// The item of each received event, until it is acknowledged.
    items: VecMap<Place, Option<u64>>,
    dead: BTreeSet<Place>,
    /// By sender, receiver and item: the newest acknowledged event.
    newest: VecMap<(NodeId, NodeId, u64), u64>,
}

impl OrderPerKey {
    fn acknowledge<S: Sagas>(
        &mut self,
        node: NodeId,
        from: NodeId,
        number: u64,
    ) -> Result<(), String> {
        let place = (from, number);
        let Some(key) = self.items.get_mut(&place).and_then(Option::take) else { return Ok(()) };
        if self.dead.contains(&place) {
            return Ok(());
        }
        let newest = self.newest.entry((from, node, key)).or_default();
        if *newest > number {
            let newest = *newest;
            because(move |past| {
                let acknowledgements = past.sent(|message: &Message<S>| match *message {
                    Message::Ack { number } => number == newest,
                    _ => false,
                });
                acknowledgements
                    .by(node)
                    .with(from)
                    .first(format!("handles event {newest} of {from}"));
                past.now(format!("handles the earlier event {number} about the same item"));
            });
            return Err(format!(
                "{node} handled event {number} of {from} after the later event {newest} about the \
                 same item"
            ));
        }
        *newest = number;
        Ok(())
    }
}

impl<S: Sagas> Invariant<Saga<S>> for OrderPerKey {
    const PROPERTIES: &'static [&'static str] = &[ORDER_PER_KEY.name];

    fn check(&mut self, _: &Nodes<Saga<S>>, step: &Step<'_, Saga<S>>) -> Result<(), Violation> {
        if let Cause::Message { from, message: Message::Event(event) } = &step.cause {
            self.items
                .entry((*from, event.number))
                .or_insert_with(|| Some(S::aggregate(&event.op, event.step)));
        }
        let mut result = Ok(());
        for effect in step.effects {
            match effect {
                Effect::Claim(Claim { fact: Fact::DeadLetters { local, .. }, .. }) => {
                    self.dead.insert((step.node, *local));
                }
                Effect::Send { to: Target::One(to), message: Message::Ack { number } } => {
                    result = result.and(self.acknowledge::<S>(step.node, *to, *number));
                }
                _ => {}
            }
        }
        result.map_err(|why| ORDER_PER_KEY.violation(why))
    }
}
