//! The checks of a lock with a queue: `first-come`, `no-herd` and `no-orphans`.

use crate::clients::queue_lock::place;
use crate::services::keeper::{Keeper, KeeperReply};
use crate::services::tree::Outcome;
use checkers::model::{ClientAct, ClientCheck, Found};
use sim_core::{Answer, ClientCause, ClientEffect, Fact, NodeId, Violation};
use std::collections::{BTreeMap, BTreeSet};

/// What clients have shown of the queue.
#[derive(Clone, Debug, Default)]
pub struct Queue {
    /// The highest place that has had the lock, and its client.
    newest: Option<(u64, NodeId)>,
    /// By path of a node that was deleted: the clients that this woke.
    woken: BTreeMap<String, BTreeSet<NodeId>>,
    found: Vec<Found>,
}

impl Queue {
    /// A client has the lock, at this place of the queue.
    fn enter(&mut self, client: NodeId, token: u64) -> Option<Violation> {
        let late = self.newest.filter(|(newest, _)| token < *newest);
        self.newest = self.newest.max(Some((token, client)));
        let (newest, other) = late?;
        let why = format!(
            "{client} got the lock after {other}, although {client} was before it in the queue: at place {token}, and \
             {other} at place {newest}"
        );
        Some(Violation { property: "first-come", why })
    }

    /// A watch has fired, and the client has reacted.
    fn wake(&mut self, client: NodeId, path: &str) -> Option<Violation> {
        let woken = self.woken.entry(path.to_owned()).or_default();
        woken.insert(client);
        let others: Vec<String> = woken.iter().map(NodeId::to_string).collect();
        (others.len() > 1).then(|| {
            let why =
                format!("the end of {path} woke {}: all of them watched it", others.join(", "));
            Violation { property: "no-herd", why }
        })
    }

    /// A client has listed the queue.
    fn list(names: &[String]) -> Option<Violation> {
        let mut sessions = BTreeMap::new();
        names.iter().find_map(|name| {
            let (session, _) = place(name)?;
            let first = sessions.insert(session, name)?;
            let why = format!(
                "session {session} has two places in the queue, {first} and {name}: no client after {first} \
                 gets the lock until the session ends"
            );
            Some(Violation { property: "no-orphans", why })
        })
    }
}

impl ClientCheck<Keeper> for Queue {
    fn see(&mut self, act: &ClientAct<'_, Keeper>) {
        let mut wrong = Vec::new();
        if let ClientCause::Answer(Answer::Done(KeeperReply::Tree(reply))) = act.cause {
            wrong.extend(match &reply.result {
                Outcome::Children(names) => Queue::list(names),
                // A client ignores what it no longer waits for.
                Outcome::Event { path, .. } if !act.effects.is_empty() => {
                    self.wake(act.client, path)
                }
                _ => None,
            });
        }
        for effect in act.effects {
            if let ClientEffect::Claim(Fact::Enters { token, .. }) = effect {
                wrong.extend(self.enter(act.client, *token));
            }
        }
        for violation in wrong {
            if self.found.iter().all(|one| one.violation.property != violation.property) {
                self.found.push(Found { violation, at: act.at, step: act.number });
            }
        }
    }
    fn found(&self) -> Vec<Found> {
        self.found.clone()
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        let woken = self.woken.values().map(|clients| clients.len() as u64);
        vec![("wake-ups", woken.collect())]
    }
}
