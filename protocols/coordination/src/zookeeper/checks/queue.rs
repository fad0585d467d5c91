//! Shows the lock of ZooKeeper to the checks of a queue.

use crate::properties::WATCHES_FIRE;
use crate::properties::queue::QueueCheck;
use crate::properties::report::Report;
use crate::properties::sessions::Sessions;
use crate::zookeeper::load::Recipe;
use crate::zookeeper::service::{ZooKeeperReply, ZooKeeperService};
use crate::zookeeper::tree::TreeResult;
use checkers::model::{ClientAct, ClientCheck, ClientsOf, TimedViolation};
use sim_core::fault::FaultKind;
use sim_core::{
    Answer, ClientCause, ClientEffect, CompactSort, Evidence, Fact, FaultStep, NodeId, Settings,
    VecMap,
};

/// Checks `first-come`, `no-herd` and `no-orphans`.
#[derive(Clone, Debug, Default)]
pub struct Queue {
    check: QueueCheck,
    sessions: Sessions,
    /// By client: the highest place of its session in any list that it has received.
    places: VecMap<NodeId, u64>,
    lacks_lock: bool,
    report: Report,
}

/// The session (part 0) or the place (part 1) in the name of a node.
fn number(name: &str, part: usize) -> Option<u64> {
    name.split('-').nth(part)?.parse().ok()
}

impl ClientCheck<ZooKeeperService> for Queue {
    fn configure(&mut self, added: &sim_core::Added) {
        self.sessions.configure(added);
    }
    fn start(&mut self, clients: &ClientsOf<ZooKeeperService>, _: &Settings) {
        (self.sessions.expiry, self.lacks_lock) =
            (clients.load.expiry, clients.load.recipe != Recipe::Lock);
    }
    /// Shows the check each list of the queue that a client reads, each notification, and each entry into the lock.
    fn see(&mut self, act: &ClientAct<'_, ZooKeeperService>) {
        let Queue { check, sessions, places, lacks_lock: false, report } = self else { return };
        sessions.see(act);
        let session = sessions.clients[&act.client].session;
        let place = places.entry(act.client).or_default();
        report.advance(act.at, act.number);

        if let ClientCause::Answer(Answer::Done(ZooKeeperReply::Tree(reply))) = act.cause {
            match &reply.result {
                TreeResult::Children(names) => {
                    // A violation names the earlier of two places first.
                    let mut names = names.clone();
                    names.compact_sort_by(String::cmp);

                    // The client's place is the highest one of its session.
                    let all = names.iter().filter_map(|name| Some((number(name, 0)?, name)));
                    let own = all
                        .clone()
                        .filter(|(owner, _)| session.is_some_and(|(own, _)| own == *owner));
                    *place = own.filter_map(|(_, name)| number(name, 1)).fold(*place, u64::max);
                    check.list(all, report);
                }

                // A client ignores what it no longer waits for.
                TreeResult::Event { path, .. } if !act.effects.is_empty() => {
                    check.wake(act.client, path, report);

                    // An idle client must react. Otherwise its next ping would hide that it ignores notifications.
                    let acts = |effect: &_| {
                        matches!(effect, ClientEffect::Ask { .. } | ClientEffect::Claim(_))
                    };
                    if sessions.clients[&act.client].calls == 0 && !act.effects.iter().any(acts) {
                        let why = format!(
                            "{} was notified about {path}, and did not read the queue",
                            act.client
                        );
                        report.judge(WATCHES_FIRE, Some(why));
                    }
                }
                _ => {}
            }
        }

        for effect in act.effects {
            if let ClientEffect::Claim(Fact::Enters { .. }) = effect {
                check.enter(act.client, *place, report);
            }
        }
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.sessions.fault(step);
    }
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        self.sessions.excuses(&self.report, property, kind)
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        self.report.evidence(property)
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.report.found()
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        vec![("wake-ups", self.report.samples.get("wake-ups").cloned().unwrap_or_default())]
    }
}
