//! What the machine of a killed process does with its connections: it resets the open ones, and refuses new ones.

use super::{Event, World};
use crate::context::{Effect, Target};
use crate::observe::{Cause, Observer};
use crate::process::{NodeId, Process};
use crate::service::{Answer, CONNECTION, RequestId};

impl<P: Process> World<P> {
    fn has_resets(&self) -> bool {
        P::ABILITIES.has_resets.is_some_and(|has_resets| has_resets(&self.nodes.config))
    }

    /// Resets the connections of a process that is about to be killed.
    pub(super) fn reset_connections(&mut self, node: NodeId, observer: &mut dyn Observer<P>) {
        let Some(process) = self.nodes.process(node.0).filter(|_| self.has_resets()) else {
            return;
        };

        // The protocol names the peers that notice the reset. All clients notice it.
        let mut effects = Vec::new();
        for (to, message) in (P::ABILITIES.resets)(process) {
            effects.push(Effect::Send { to: Target::One(to), message });
        }
        for client in 0..self.clients.len() as u32 {
            let id = RequestId { client: NodeId::client(client), number: CONNECTION };
            effects.push(Effect::Reply { id, answer: Answer::Refused(None) });
        }
        self.act_for_process(node, 0, Cause::Killed, effects, observer);
    }

    /// Refuses a request in the place of a killed process. Returns false if there is no answer.
    pub(super) fn refuse_connection(
        &mut self,
        event_id: u64,
        event: &Event<P>,
        observer: &mut dyn Observer<P>,
    ) -> bool {
        let Event::Request { to, request, .. } = event else { return false };
        let is_killed =
            self.has_resets() && self.nodes.list[*to as usize].extras().disk.system.is_up;
        if is_killed {
            let effects = vec![Effect::Reply { id: request.id, answer: Answer::Refused(None) }];
            let node = self.nodes.identity(*to);
            self.act_for_process(node, event_id, Cause::Request(request), effects, observer);
        }
        is_killed
    }

    /// Shows and sends what the operating system sends in the place of a killed process.
    fn act_for_process(
        &mut self,
        from: NodeId,
        event_id: u64,
        cause: Cause<'_, P>,
        effects: Vec<Effect<P>>,
        observer: &mut dyn Observer<P>,
    ) {
        self.show_aside(from, event_id, cause, &effects, observer);

        for effect in effects {
            let (to, event) = match effect {
                Effect::Send { to: Target::One(to), message } => {
                    (to, Event::Message { from, to: to.0, message })
                }
                Effect::Reply { id, answer } => (
                    id.client,
                    Event::Answer { client: id.client.index() as u32, from, id, answer },
                ),
                _ => continue,
            };
            self.transmit(from, to, event, 64, self.env.now, observer);
        }
    }
}
