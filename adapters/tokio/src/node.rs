//! What the `main` function of a node gets, and what it can report.

use crate::App;
use crate::app::has_client;
use crate::kernel::{self, Output};
use crate::run;
use sim_core::{Answer, Fact, NodeId, NodeSet, RequestId, Service};
use tokio::sync::mpsc::UnboundedReceiver;

/// A request, and the node that should execute it.
pub(crate) type Asked<S> = (NodeId, sim_core::Request<S>);

/// One start of a node.
pub struct Node<A: App> {
    /// Its identity. As text, it is the host name: `n1`.
    pub id: NodeId,
    /// The number of nodes in the cluster.
    pub nodes: u32,
    /// The options of the scenario.
    pub config: A::Config,
    pub(crate) requests: UnboundedReceiver<Asked<A::Service>>,
}

impl<A: App> Node<A> {
    /// All nodes except this one.
    pub fn peers(&self) -> impl Iterator<Item = NodeId> + use<A> {
        let me = self.id;
        (0..self.nodes).map(NodeId).filter(move |node| *node != me)
    }

    /// Requires that [`App::node`] returns, at the latest when the recovery time after the faults is over. Call it
    /// first in a node with assertions, or a hang would skip them. This is the property `finishes`.
    pub fn must_finish(&self) {
        run::with(|run| run.finishes.require(self.id));
    }

    /// Says that this node has tasks that never end, as a server has. A test needs this only if it has neither clients
    /// nor deadlines. With [`must_finish`](Self::must_finish), [`App::node`] must still return.
    pub fn runs_forever(&self) {
        run::with(|run| run.finishes.of(self.id).runs_forever = true);
    }

    /// Waits for the next request of a built-in client. It is safe to cancel, for example in `select!`.
    pub async fn request(&mut self) -> Request<A::Service> {
        if has_client::<A>() {
            let why = "waits in `Node::request`, but with `App::client`, no request arrives there";
            kernel::fail(why.into());
        }
        while let Some((_, request)) = self.requests.recv().await {
            if let Some(request) = Request::admit::<A>(request) {
                return request;
            }
        }
        std::future::pending().await
    }
}

/// A request of a client. If it is dropped without an answer, the client has a timeout.
#[derive(Debug)]
pub struct Request<S: Service> {
    /// Identifies the request. A repetition has the same id.
    pub id: RequestId,
    /// The operation.
    pub op: S::Op,
}

impl<S: Service> Request<S> {
    /// None for a write that must not be attempted again. Its client learns that the result is unknown.
    pub(crate) fn admit<A: App>(request: sim_core::Request<S>) -> Option<Request<S>> {
        let request = Request { id: request.id, op: request.op };
        if request.can_repeat::<A>() || run::with(|run| run.attempted.insert(request.id)) {
            return Some(request);
        }
        request.answer(Answer::Expired);
        None
    }

    pub(crate) fn can_repeat<A: App>(&self) -> bool {
        A::DEDUPLICATES || S::is_read(&self.op)
    }

    /// Answers that the operation was executed, with this reply.
    pub fn reply(self, reply: S::Reply) {
        self.answer(Answer::Done(reply));
    }

    /// Answers that the operation has no effect here, now or later. The client tries another node, perhaps `hint`.
    pub fn refuse(self, hint: Option<NodeId>) {
        run::with(|run| run.attempted.remove(&self.id));
        self.answer(Answer::Refused(hint));
    }

    fn answer(self, answer: Answer<S::Reply>) {
        kernel::output(Output::Answer(self.id, Box::new(answer)));
    }
}

/// Reports a fact to the checkers, such as "leads term 3". With `SingleLeader` in
/// [`App::Safety`], faults can then target the leader. Outside a simulation,
/// this does nothing.
pub fn claim(fact: Fact) {
    kernel::output(Output::Claim(fact));
}

/// Reports the sets of voters in each of which this node needs a majority: one, or two in a joint configuration. If
/// the nodes that stay down leave no such majority, recovery is not judged.
pub fn claim_quorums(sets: impl IntoIterator<Item = NodeSet>) {
    let sets = sets.into_iter().collect();
    let _ = kernel::with(|kernel| kernel.quorums = sets);
}

/// Reports the members that were decided in a slot of the log. Only the newest members must recover after the faults.
pub fn claim_members(slot: u64, members: NodeSet) {
    let _ = kernel::with(|kernel| kernel.members = Some((slot, members)));
}
