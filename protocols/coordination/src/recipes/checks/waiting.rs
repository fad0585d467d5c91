//! The queue of a lock: `first-come`, `no-herd` and `no-orphans`.

use super::{Call, Check, Note, Outcome, Report, Seen};
use crate::recipes::programs::mutex::FOLDER;
use sim_core::{Fact, NodeId};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Waiting {
    /// The highest token that has had the lock, and its client.
    newest: Option<(u64, NodeId)>,
    /// By key: the first client that its end woke, and its place among the samples.
    woken: BTreeMap<String, (NodeId, usize)>,
}

impl Check for Waiting {
    fn see(&mut self, client: NodeId, seen: Seen<'_>, report: &mut Report) {
        match seen {
            Seen::Claim(&Fact::Enters { token, .. }) => {
                let late = self.newest.filter(|(newest, _)| token < *newest);
                let why = |(_, other)| {
                    format!("{client} got the lock after {other}, but had asked first")
                };
                report.judge("first-come", late.map(why));
                self.newest = self.newest.max(Some((token, client)));
            }
            Seen::Note(Note::Wakes(key)) => {
                let samples = report.samples("wake-ups");
                let (first, place) = *self.woken.entry(key.clone()).or_insert_with(|| {
                    samples.push(0);
                    (client, samples.len() - 1)
                });
                samples[place] += 1;
                let why = || {
                    format!("the end of {key} woke {first} and {client}, but only one can continue")
                };
                report.judge("no-herd", (first != client).then(why));
            }
            Seen::Result(Call::List(_, folder), _, Outcome::Found(_, queue))
                if folder == FOLDER =>
            {
                let mut sessions = BTreeMap::new();
                let twice = queue.iter().find_map(|entry| {
                    let first = sessions.insert(entry.key.split_once('-')?.0, &entry.key)?;
                    Some(format!(
                        "one session has the places {first} and {} in the queue: it waits for itself, and all \
                         later clients wait with it",
                        entry.key
                    ))
                });
                report.judge("no-orphans", twice);
            }
            _ => {}
        }
    }
}
