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
pub(crate) struct Queue {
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

impl Queue {
    /// Shows the check a list of the queue, and notes the client's place: the highest one of its session.
    fn on_list(&mut self, client: NodeId, names: &[String]) {
        // Sort the names, so that a violation names the earlier of two places first.
        let mut names = names.to_vec();
        names.compact_sort_by(String::cmp);
        let owned = names.iter().filter_map(|name| Some((number(name, 0)?, name)));

        let session = self.sessions.clients[&client].session;
        let highest = self.places.entry(client).or_default();
        for (owner, name) in owned.clone() {
            let is_own = session.is_some_and(|(own, _)| own == owner);
            if is_own && let Some(place) = number(name, 1) {
                *highest = place.max(*highest);
            }
        }
        self.check.list(owned, &mut self.report);
    }

    /// Shows the check that a client woke up, and judges whether it reacts.
    fn on_notification(&mut self, act: &ClientAct<'_, ZooKeeperService>, path: &str) {
        let client = act.client;
        self.check.wake(client, path, &mut self.report);

        // An idle client must react. Otherwise its next ping would hide that it ignores notifications.
        let is_idle = self.sessions.clients[&client].calls == 0;
        let reacts = act
            .effects
            .iter()
            .any(|effect| matches!(effect, ClientEffect::Ask { .. } | ClientEffect::Claim(_)));
        if is_idle && !reacts {
            let why = format!("{client} was notified about {path}, and did not read the queue");
            self.report.judge(WATCHES_FIRE, Some(why));
        }
    }
}

impl ClientCheck<ZooKeeperService> for Queue {
    fn configure(&mut self, policy: &sim_core::ClientPolicy) {
        self.sessions.configure(policy);
    }
    fn start(&mut self, clients: &ClientsOf<ZooKeeperService>, _: &Settings) {
        (self.sessions.expiry, self.lacks_lock) =
            (clients.load.expiry, clients.load.recipe != Recipe::Lock);
    }
    /// Shows the check each list of the queue that a client reads, each notification, and each entry into the lock.
    fn observe(&mut self, act: &ClientAct<'_, ZooKeeperService>) {
        if self.lacks_lock {
            return;
        }
        self.sessions.observe(act);
        self.places.entry(act.client).or_default();
        self.report.advance(act.at, act.number);

        if let ClientCause::Answer(Answer::Done(ZooKeeperReply::Tree(reply))) = act.cause {
            match &reply.result {
                TreeResult::Children(names) => self.on_list(act.client, names),
                // A client ignores what it no longer waits for.
                TreeResult::Event { path, .. } if !act.effects.is_empty() => {
                    self.on_notification(act, path)
                }
                _ => {}
            }
        }

        for effect in act.effects {
            if let ClientEffect::Claim(Fact::Enters { .. }) = effect {
                self.check.enter(act.client, self.places[&act.client], &mut self.report);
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
