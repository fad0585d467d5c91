//! Clients that use the service's own client library.

use crate::node::Asked;
use crate::{App, Request, Result, log};
use sim_core::{NodeId, RequestId, Service};
use std::collections::VecDeque;
use std::fmt;
use tokio::sync::mpsc::UnboundedReceiver;

/// What the `main` function of a client gets.
pub struct Client<A: App> {
    /// Its identity. As text, it is the host name: `c1`.
    pub id: NodeId,
    /// The number of nodes in the cluster.
    pub nodes: u32,
    /// The options of the scenario.
    pub config: A::Config,
    pub(crate) calls: UnboundedReceiver<Asked<A::Service>>,
}

/// An operation that the client library should execute.
#[derive(Debug)]
pub struct Call<S: Service> {
    /// The node to ask. A library that finds the right node by itself can ignore this.
    pub node: NodeId,
    /// Identifies the operation. A repetition has the same id.
    pub id: RequestId,
    /// The operation.
    pub op: S::Op,
}

/// The error of a call that certainly had no effect. The operation is called again for another node, perhaps this one.
#[derive(Clone, Copy, Debug)]
pub struct Refused(pub Option<NodeId>);

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the node has refused the operation")
    }
}

impl std::error::Error for Refused {}

impl<A: App> Client<A> {
    /// Executes the operations of the scenario's load, one at a time, and records them for the checkers.
    ///
    /// A call is cancelled after `clients.timeout`. After this or after an error, the result of a write is unknown,
    /// and a read is repeated. Return [`Refused`] if you know that the call had no effect.
    pub async fn run(
        mut self,
        mut execute: impl AsyncFnMut(Call<A::Service>) -> Result<<A::Service as Service>::Reply>,
    ) -> Result {
        let mut waiting = VecDeque::new();
        loop {
            let (node, request) = match waiting.pop_front() {
                Some(next) => next,
                None => self.receive().await,
            };
            let Some(request) = Request::admit::<A>(request) else { continue };

            let call = Call { node, id: request.id, op: request.op.clone() };
            tokio::select! {
                biased;
                result = execute(call) => Self::finish(request, result),
                () = self.until_given_up(request.id, &mut waiting) => {
                    log::line(|| format!("the call of {} has a timeout", request.id));
                }
            }
        }
    }

    async fn receive(&mut self) -> Asked<A::Service> {
        match self.calls.recv().await {
            Some(asked) => asked,
            None => std::future::pending().await,
        }
    }

    /// Queues further requests, until one shows that the client no longer waits for this attempt.
    async fn until_given_up(&mut self, id: RequestId, waiting: &mut VecDeque<Asked<A::Service>>) {
        loop {
            let (node, next) = self.receive().await;
            let repeated = next.id;
            let oldest = next.oldest;
            let is_over = |id: RequestId| id == repeated || id.number < oldest;
            waiting.retain(|(_, request)| !is_over(request.id));
            waiting.push_back((node, next));
            if is_over(id) {
                return;
            }
        }
    }

    fn finish(request: Request<A::Service>, result: Result<<A::Service as Service>::Reply>) {
        let error = match result {
            Ok(reply) => return request.reply(reply),
            Err(error) => error,
        };
        if let Some(Refused(hint)) = error.downcast_ref() {
            return request.refuse(*hint);
        }
        log::line(|| format!("the call of {} fails: {}", request.id, log::with_causes(&*error)));
        // A write waits for its timeout. A quick series of unknown results would overload the checker.
        if request.can_repeat::<A>() {
            request.refuse(None);
        }
    }
}
