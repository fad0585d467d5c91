//! Finds the watches that `watches-fire` can judge.
//!
//! Clients open their watches again every second, so they would make progress even if replicas never notified them.
//! A *witness* proves that a notification was due. It is a request that was sent after a watch had reached its replica,
//! and that this replica answered. The replica has then applied the log up to that request while the watch was open.

use super::faults::Faults;
use sim_core::observe::FaultPhase;
use sim_core::settings::{Delay, Transport};
use sim_core::{FaultStep, NodeId, RequestId, Settings, Span, Time, VecMap};
use std::collections::BTreeMap;

/// A replica keeps a watch for at least this long.
const KEPT: Span = Span::secs(1);

#[derive(Default)]
pub(crate) struct Delivery {
    /// The longest delay of a message. None if the network has no such limit, or loses or duplicates messages.
    pub delay: Option<Span>,
    /// The longest time until an answer arrives that a replica has produced.
    slack: Span,
    faults: Faults,
    /// When faults started or healed.
    troubles: Vec<Time>,
    /// By client: its newest watch, the replica, and when it was sent.
    newest: VecMap<NodeId, (RequestId, NodeId, Time)>,
    calls: VecMap<RequestId, Time>,
    /// By watch: its last witness, when the watch was sent, and when the witness was answered.
    witnesses: BTreeMap<RequestId, (RequestId, Time, Time)>,
}

impl Delivery {
    pub(crate) fn start(&mut self, Settings { network, costs, .. }: &Settings) {
        let is_reliable = [network.loss, network.duplicate, network.reorder, network.corrupt]
            .iter()
            .all(|chance| chance.0 == 0)
            && matches!(
                (&network.delay, &network.transport),
                (Delay::Uniform(_), Transport::Datagram | Transport::Ordered)
            )
            && network.bandwidth.is_none();
        self.delay = is_reliable.then(|| network.longest_delay());
        self.slack =
            (network.longest_delay() + costs.sync.to + costs.message * 64) * 4 + Span::millis(100);
    }

    pub(crate) fn fault(&mut self, step: &FaultStep<'_>) {
        self.faults.observe(step);
        self.newest.retain(|client, _| !(step.kind.is_crash() && step.hit.contains(client)));
        self.troubles.extend((step.phase != FaultPhase::NoEffect).then_some(step.at));
    }

    pub(crate) fn watch(&mut self, id: RequestId, replica: NodeId, now: Time) {
        self.newest.remove(&id.client);
        if !self.faults.disturb_others() && !self.faults.hit(replica) {
            self.newest.insert(id.client, (id, replica, now));
        }
    }

    pub(crate) fn refuse(&mut self, id: RequestId) {
        self.newest.retain(|_, (watch, ..)| *watch != id);
        self.witnesses.remove(&id);
    }

    pub(crate) fn call(&mut self, id: RequestId, now: Time) {
        self.calls.insert(id, now);
    }

    /// A call has ended, with a reply of this server or without one.
    pub(crate) fn end(&mut self, id: RequestId, server: Option<NodeId>, now: Time) {
        let (Some(called), Some(delay)) = (self.calls.remove(&id), self.delay) else { return };
        for &(watch, replica, sent) in self.newest.values() {
            if Some(replica) == server && sent + delay < called && now < sent + KEPT {
                self.witnesses.insert(watch, (id, sent, now));
            }
        }
    }

    /// By witness: the watches whose answers neither a fault nor the end of the run can have stopped.
    pub(crate) fn by_witness(&self, end: Time) -> BTreeMap<RequestId, Vec<RequestId>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        for (watch, &(witness, sent, answered)) in &self.witnesses {
            let next = self.troubles.partition_point(|at| *at + self.slack < sent);
            if answered + self.slack < self.troubles.get(next).copied().unwrap_or(end) {
                all.entry(witness).or_default().push(*watch);
            }
        }
        all
    }
}
