//! The check of reads at any replica: `session-order`. A read can be old, but time never runs backwards for a client.
//!
//! **Source.** ZooKeeper's Programmer's Guide, "Consistency Guarantees": a single system image.

use crate::properties::SESSION_ORDER;
use crate::properties::report::evidence;
use crate::zookeeper::service::{ZooKeeperOp, ZooKeeperReply, ZooKeeperService};
use crate::zookeeper::tree::TreeOp;
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::{Answer, ClientCause, ClientEffect, Evidence, NodeId, RequestId, Time, VecMap};
use std::collections::BTreeMap;

/// What the clients have seen.
#[derive(Clone, Debug, Default)]
pub(crate) struct SessionOrder {
    /// The highest zxid in any reply, by client.
    seen: VecMap<NodeId, u64>,
    /// By request: what its client had seen when it sent the read, and when this was.
    reads: BTreeMap<RequestId, (u64, Time)>,
    /// Each zxid that was the highest in any reply, with the time of that reply.
    known: Vec<(u64, Time)>,
    lags: Vec<u64>,
    found: Vec<TimedViolation>,
}

impl SessionOrder {
    /// Measures the lag of a read, and reports the first one that went back in time. `zxid` is that of its reply.
    fn judge_read(
        &mut self,
        act: &ClientAct<'_, ZooKeeperService>,
        node: NodeId,
        id: RequestId,
        zxid: u64,
    ) {
        let Some(&(seen, sent)) = self.reads.get(&id) else { return };

        // The lag is the time for which a newer zxid had been known when the read was sent.
        let first_newer = self.known.partition_point(|(known, _)| *known <= zxid);
        let lag = self.known.get(first_newer).map_or(0, |(_, at)| sent.since(*at).0);
        self.lags.push(lag);

        if zxid < seen && self.found.is_empty() {
            let why = format!(
                "{} had seen zxid {seen}, and then read the older state {zxid} at {node}",
                act.client
            );
            let violation = SESSION_ORDER.violation(why);
            self.found.push(TimedViolation { violation, at: act.at, step: act.number });
        }
    }
}

impl ClientCheck<ZooKeeperService> for SessionOrder {
    /// Checks that no read is older than what its client had seen, and measures how old reads are.
    fn observe(&mut self, act: &ClientAct<'_, ZooKeeperService>) {
        if let Some((node, id)) = act.answered
            && let ClientCause::Answer(Answer::Done(ZooKeeperReply::Tree(reply))) = act.cause
        {
            self.judge_read(act, node, id, reply.zxid);

            // Remember the highest zxid that any client has seen, and that this client has seen.
            if self.known.last().is_none_or(|(zxid, _)| *zxid < reply.zxid) {
                self.known.push((reply.zxid, act.at));
            }
            let seen = self.seen.entry(act.client).or_default();
            *seen = reply.zxid.max(*seen);
        }

        // Remember what the client had seen when it sent a read.
        for effect in act.effects {
            if let ClientEffect::Ask { request, .. } = effect
                && matches!(request.op, ZooKeeperOp::Tree(TreeOp::Read { .. }))
            {
                let seen = self.seen.get(&act.client).copied().unwrap_or(0);
                self.reads.insert(request.id, (seen, act.at));
            }
        }
    }
    fn fault(&mut self, step: &sim_core::FaultStep<'_>) {
        if step.kind.is_crash() && step.phase == sim_core::observe::FaultPhase::Starts {
            self.seen.retain(|client, _| !step.hit.contains(client));
        }
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        vec![("read-lag", self.lags.clone())]
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        evidence(SESSION_ORDER, self.lags.len(), property)
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.found.clone()
    }
}
