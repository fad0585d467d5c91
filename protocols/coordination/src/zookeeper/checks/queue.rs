//! Shows the lock of ZooKeeper to the checks of a queue.

use crate::properties::queue::QueueCheck;
use crate::properties::report::Report;
use crate::zookeeper::lock::place;
use crate::zookeeper::service::{ZooKeeperReply, ZooKeeperService};
use crate::zookeeper::tree::TreeResult;
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::{Answer, ClientCause, ClientEffect, Fact};

/// Checks `first-come`, `no-herd` and `no-orphans`.
#[derive(Clone, Debug, Default)]
pub struct Queue {
    check: QueueCheck,
    report: Report,
}

impl ClientCheck<ZooKeeperService> for Queue {
    fn see(&mut self, act: &ClientAct<'_, ZooKeeperService>) {
        let Queue { check, report } = self;
        (report.now, report.step) = (act.at, act.number);
        if let ClientCause::Answer(Answer::Done(ZooKeeperReply::Tree(reply))) = act.cause {
            match &reply.result {
                TreeResult::Children(names) => {
                    let places = names.iter().filter_map(|name| Some((place(name)?.0, name)));
                    check.list(places, report);
                }
                // A client ignores what it no longer waits for.
                TreeResult::Event { path, .. } if !act.effects.is_empty() => {
                    check.wake(act.client, path, report)
                }
                _ => {}
            }
        }
        for effect in act.effects {
            if let ClientEffect::Claim(Fact::Enters { token, .. }) = effect {
                check.enter(act.client, *token, report);
            }
        }
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.report.found()
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        vec![("wake-ups", self.report.samples.get("wake-ups").cloned().unwrap_or_default())]
    }
}
