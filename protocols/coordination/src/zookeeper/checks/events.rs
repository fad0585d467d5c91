//! The check of the tree's watches: `true-events`. An event is newer than what its client had seen, and no later list
//! of children contradicts it.

use crate::properties::TRUE_EVENTS;
use crate::properties::report::Report;
use crate::zookeeper::service::{ZooKeeperOp, ZooKeeperReply, ZooKeeperService};
use crate::zookeeper::tree::{Event, TreeOp, TreeReply, TreeResult};
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::{Answer, ClientCause, ClientEffect, Evidence, RequestId};
use std::collections::BTreeMap;

/// The watches of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Events {
    /// By request: the zxid after which the watch starts.
    watches: BTreeMap<RequestId, u64>,
    /// By name: the zxid at which a node of the lock was reported as deleted. No such name is used again.
    deleted: BTreeMap<String, u64>,
    report: Report,
}

impl Events {
    fn contradiction(&mut self, id: RequestId, reply: &TreeReply) -> Option<String> {
        let zxid = reply.zxid;
        match &reply.result {
            TreeResult::Event { path, event } => {
                self.report.judge(TRUE_EVENTS, None);
                if let (Event::Deleted, Some(name)) = (event, path.strip_prefix("/lock/")) {
                    self.deleted.entry(name.to_owned()).or_insert(zxid);
                }
                let after = self.watches.get(&id).filter(|after| zxid <= **after)?;
                Some(format!(
                    "{} watched {path} after zxid {after}, and got an event of zxid {zxid}",
                    id.client
                ))
            }
            TreeResult::Children(names) => names.iter().find_map(|name| {
                let at = self.deleted.get(name).filter(|at| **at <= zxid)?;
                Some(format!(
                    "a watch reported at zxid {at} that {name} was deleted, but it exists at {zxid}"
                ))
            }),
            _ => None,
        }
    }
}

impl ClientCheck<ZooKeeperService> for Events {
    fn observe(&mut self, act: &ClientAct<'_, ZooKeeperService>) {
        if let (Some((_, id)), ClientCause::Answer(Answer::Done(ZooKeeperReply::Tree(reply)))) =
            (act.answered, act.cause)
            && let Some(why) = self.contradiction(id, reply)
        {
            self.report.advance(act.at, act.number);
            self.report.fail(TRUE_EVENTS, why);
        }
        for effect in act.effects {
            if let ClientEffect::Ask { request, .. } = effect
                && let ZooKeeperOp::Tree(TreeOp::Watch { after, .. }) = request.op
            {
                self.watches.insert(request.id, after);
            }
        }
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        self.report.evidence(property).filter(|_| property == TRUE_EVENTS.name)
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.report.found()
    }
}
