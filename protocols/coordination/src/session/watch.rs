//! Requests that bypass the log and the history: watches, reads at a replica, and messages to other clients.

use serde::Serialize;
use sim_core::{ClientContext, NodeId, Request, RequestId, Service, Span};

/// These requests have numbers of their own, above this one.
pub const FIRST_DIRECT: u32 = 1 << 30;
/// A watch is opened again after this time, at the next replica. This covers lost answers and crashes.
pub const SILENCE: Span = Span::secs(1);

/// The watch or the read that a client keeps open.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ReplicaWatch<S: Service> {
    pub op: Option<S::Op>,
    /// The replica that was asked last.
    pub replica: u32,
    /// The number of the last request.
    pub last: u32,
    timer: u32,
}

impl<S: Service> ReplicaWatch<S> {
    pub fn new(timer: u32) -> Self {
        ReplicaWatch { op: None, replica: 0, last: FIRST_DIRECT, timer }
    }

    pub fn open(&mut self, op: S::Op, ctx: &mut ClientContext<S>) {
        self.op = Some(op);
        self.reopen(ctx);
    }

    pub fn reopen(&mut self, ctx: &mut ClientContext<S>) {
        let Some(op) = self.op.clone() else { return };
        (self.replica, self.last) = ((self.replica + 1) % ctx.nodes(), self.last + 1);
        send_direct(NodeId(self.replica), self.last, op, ctx);
        ctx.set_timer(self.timer, SILENCE);
    }

    pub fn stop(&mut self, ctx: &mut ClientContext<S>) {
        self.op = None;
        ctx.cancel_timer(self.timer);
    }
}

/// Sends a request once.
pub fn send_direct<S: Service>(to: NodeId, number: u32, op: S::Op, ctx: &mut ClientContext<S>) {
    ctx.ask(to, Request { id: RequestId { client: ctx.id(), number }, oldest: number, op });
}
