//! Each write causes an update, and each reply shows what its node has. Other checks judge what the node has.

use super::{Inspect, Nodes, Step, own_update};
use crate::node::Gossip;
use crate::properties::TRUE_REPLIES;
use sim_core::{
    Answer, Cause, Effect, Evidence, Invariant, Machine, Reply, RequestId, Service, Violation,
};

#[derive(Default)]
pub struct Replies<R: Inspect> {
    /// The replies that wait for a sync.
    due: Vec<(Machine, RequestId, Reply<Gossip<R>>)>,
    count: u64,
}

impl<R: Inspect> Invariant<Gossip<R>> for Replies<R> {
    const PROPERTIES: &'static [&'static str] = &[TRUE_REPLIES.name];

    /// Checks that a node answers each request with the reply that its data gives.
    fn check(&mut self, nodes: &Nodes<R>, step: &Step<'_, R>) -> Result<(), Violation> {
        let fail = |why| Err(TRUE_REPLIES.violation(format!("{} {why}", step.node)));

        // Remember the reply that a request must get. A restart drops the waiting requests.
        match (&step.cause, nodes.process(step.machine)) {
            (Cause::Boot, _) => self.due.retain(|(machine, ..)| *machine != step.machine),
            (Cause::Request(request), Some(node)) => {
                self.due.push((step.machine, request.id, node.replica.due_reply(&request.op)));
                if !R::Service::is_read(&request.op) && own_update(step).is_none() {
                    return fail(format!("stored no update for the write {}", request.id));
                }
            }
            _ => {}
        }

        // Each answer must be that reply.
        for effect in step.effects {
            let Effect::Reply { id, answer: Answer::Done(reply) } = effect else { continue };
            let position = self
                .due
                .iter()
                .position(|(machine, request, _)| *machine == step.machine && request == id);
            let Some(position) = position else {
                return fail(format!("answered {id} without a request"));
            };
            self.count += 1;
            let (.., due) = self.due.remove(position);
            if *reply != due {
                let reply = R::Service::show_reply(reply);
                let due = R::Service::show_reply(&due);
                return fail(format!("answered {id} with `{reply}` instead of `{due}`"));
            }
        }

        // Only the disk may delay an answer.
        match self.due.iter().find(|(machine, ..)| *machine == step.machine) {
            Some((_, id, _)) if !nodes.waits_for_disk(step.machine) => {
                fail(format!("did not answer {id}"))
            }
            _ => Ok(()),
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == TRUE_REPLIES.name).then(|| Evidence::new(self.count, "replies to clients"))
    }
}
