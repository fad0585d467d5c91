//! The checks of a lock with a queue: `first-come`, `no-herd` and `no-orphans`.

use super::report::Report;
use sim_core::NodeId;
use std::collections::{BTreeMap, BTreeSet};

/// What clients have shown of the queue.
#[derive(Clone, Debug, Default)]
pub struct QueueCheck {
    /// The highest place that has had the lock, and its client.
    newest: Option<(u64, NodeId)>,
    /// By key that was deleted: the index of its sample, and the clients that this woke.
    woken: BTreeMap<String, (usize, BTreeSet<NodeId>)>,
}

impl QueueCheck {
    /// A client has the lock, at this place of the queue.
    pub fn enter(&mut self, client: NodeId, token: u64, report: &mut Report) {
        let why = self.newest.filter(|(newest, _)| token < *newest).map(|(newest, other)| {
            format!(
                "{client} got the lock after {other}, although {client} was before it in the queue: at place {token}, \
                 and {other} at place {newest}"
            )
        });
        report.judge("first-come", why);
        self.newest = self.newest.max(Some((token, client)));
    }

    /// The end of a key woke a client that needs exclusive access.
    pub fn wake(&mut self, client: NodeId, key: &str, report: &mut Report) {
        let samples = report.samples("wake-ups");
        let (sample, woken) = self.woken.entry(key.to_owned()).or_insert_with(|| {
            samples.push(0);
            (samples.len() - 1, BTreeSet::new())
        });
        samples[*sample] += u64::from(woken.insert(client));
        let why = (woken.len() > 1).then(|| {
            let names: Vec<String> = woken.iter().map(NodeId::to_string).collect();
            format!("the end of {key} woke {}: all of them watched it", names.join(", "))
        });
        report.judge("no-herd", why);
    }

    /// A client has listed the queue: the session and the name of each place.
    pub fn list<'a>(mut places: impl Iterator<Item = (u64, &'a String)>, report: &mut Report) {
        let mut sessions = BTreeMap::new();
        let why = places.find_map(|(session, name)| {
            let first = sessions.insert(session, name)?;
            Some(format!(
                "session {session} has two places in the queue, {first} and {name}: no client after {first} \
                 gets the lock until the session ends"
            ))
        });
        report.judge("no-orphans", why);
    }
}
