//! Pings of clients that bypass the log, as in ZooKeeper (`LearnerSessionTracker`, `Learner.ping`).
//!
//! A learner answers a ping itself, and names the session in its next answer to a ping of the leader. A learner that is
//! cut off therefore tells its clients that their sessions are alive while the leader ends them.

use super::message::Packet;
use super::{Role, Zab};
use sim_core::{Context, NodeId, Request, Service};

impl<S: Service> Zab<S> {
    /// `leader` is the established leader, if this server has one.
    pub(super) fn on_client_ping(
        &mut self,
        request: &Request<S>,
        leader: Option<NodeId>,
        ctx: &mut Context<Self>,
    ) {
        let leads = self.role == Role::Leading;
        if leader.is_none() || !self.front.answers(request, leads) {
            return ctx.refuse(request.id, leader);
        }
        let session = self.front.try_renew(request, &self.service, leads, ctx);
        self.touched.extend(session.filter(|_| !leads));
    }

    pub(super) fn send_touched(&mut self, ctx: &mut Context<Self>) {
        if !self.touched.is_empty() {
            let sessions = std::mem::take(&mut self.touched).into_iter().collect();
            self.send_to_leader(Packet::Touch(sessions), ctx);
        }
    }

    pub(super) fn on_touch(&mut self, sessions: &[u64], ctx: &Context<Self>) {
        for session in sessions {
            self.front.renew(*session, &self.service, ctx.now());
        }
    }
}
