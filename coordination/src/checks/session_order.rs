//! The check of reads at any replica: `session-order`. A read can be old, but time never runs backwards for a client.
//!
//! **Source.** ZooKeeper's Programmer's Guide, "Consistency Guarantees": a single system image.

use crate::services::keeper::{Keeper, KeeperOp, KeeperReply};
use crate::services::tree::TreeOp;
use checkers::model::{ClientAct, ClientCheck, Found};
use sim_core::{Answer, ClientCause, ClientEffect, NodeId, RequestId, Violation};
use std::collections::BTreeMap;

/// What the clients have seen.
#[derive(Clone, Debug, Default)]
pub struct SessionOrder {
    /// The highest zxid in any reply, by client.
    seen: BTreeMap<NodeId, u64>,
    /// What its client had seen when it sent the read, by request.
    reads: BTreeMap<RequestId, u64>,
    found: Vec<Found>,
}

impl ClientCheck<Keeper> for SessionOrder {
    fn see(&mut self, act: &ClientAct<'_, Keeper>) {
        if let (Some((node, id)), ClientCause::Answer(Answer::Done(KeeperReply::Tree(reply)))) =
            (act.answered, act.cause)
        {
            let late = self.reads.get(&id).filter(|seen| reply.zxid < **seen);
            if let Some(seen) = late.filter(|_| self.found.is_empty()) {
                let why = format!(
                    "{} had seen zxid {seen}, and then read the older state {} at {node}",
                    act.client, reply.zxid
                );
                let violation = Violation { property: "session-order", why };
                self.found.push(Found { violation, at: act.at, step: act.number });
            }
            let seen = self.seen.entry(act.client).or_default();
            *seen = reply.zxid.max(*seen);
        }
        for effect in act.effects {
            if let ClientEffect::Ask { request, .. } = effect
                && matches!(request.op, KeeperOp::Tree(TreeOp::Read { .. }))
            {
                let seen = self.seen.get(&act.client).copied().unwrap_or(0);
                self.reads.insert(request.id, seen);
            }
        }
    }
    fn found(&self) -> Vec<Found> {
        self.found.clone()
    }
}
