//! Shows the lock of the recipes to the checks of a queue. `no-needless-wait`: a client waits only if it must.

use super::{Call, CallResult, Check, Note, Observation, Report, Run};
use crate::properties::queue::QueueCheck;
use crate::properties::{FIRST_COME, NO_NEEDLESS_WAIT};
use crate::recipes::coordinator::{Edit, Entry, Until};
use crate::recipes::load::Recipe;
use crate::recipes::programs::mutex::FOLDER;
use sim_core::{Fact, NodeId, VecMap};
use std::collections::BTreeMap;

pub(crate) struct Waiting {
    queue: QueueCheck,
    /// By ephemeral key: the session that last asked to create it.
    sessions: BTreeMap<String, u64>,
    /// By client: the last such key, and whether it is that of a reader.
    keys: VecMap<NodeId, (String, bool)>,
    /// By client: the place with which it last had the lock.
    places: VecMap<NodeId, u64>,
}

impl Default for Waiting {
    fn default() -> Self {
        Waiting {
            queue: QueueCheck::for_recipes(),
            sessions: BTreeMap::new(),
            keys: VecMap::new(),
            places: VecMap::new(),
        }
    }
}

/// The entry with this key, if the list has it.
fn find<'a>(entries: &'a [Entry], key: &str) -> Option<&'a Entry> {
    entries.iter().find(|entry| entry.key == key)
}

/// `no-needless-wait`: judges a watch that a client opens, by the keys that it has last read.
fn judge_wait(client: NodeId, until: &Until, is_reader: bool, run: &Run, report: &mut Report) {
    let read = run.last_read(client);
    match until {
        // A reader waits only for a writer.
        Until::Changed(key) if is_reader => {
            let why = |_| format!("the reader {client} waited for {key}, which is a reader, too");
            let reader = find(read, key).filter(|watched| watched.value == "reader");
            report.judge(NO_NEEDLESS_WAIT, reader.map(why));
        }

        // A client of a semaphore waits only if all permits are taken.
        Until::Children(_) => {
            let permits = run.load.permits as usize;
            let taken = read.len();
            let why =
                || format!("{client} waited although only {taken} of {permits} permits were taken");
            report.judge(NO_NEEDLESS_WAIT, (taken < permits).then(why));
        }
        _ => {}
    }
}

impl Check for Waiting {
    /// Follows a client through the queue of the lock: it joins, lists the queue, waits, wakes up and enters.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        let (own_key, is_reader) = match self.keys.get(&client) {
            Some((key, is_reader)) => (key.as_str(), *is_reader),
            None => ("", false),
        };
        let read = run.last_read(client);

        match seen {
            // Note the key with which the client joins the queue.
            Observation::Call(Call::Edit(session, edits)) => {
                if let [Edit::Ephemeral(key, mode)] = &edits[..] {
                    self.sessions.insert(key.clone(), *session);
                    self.keys.insert(client, (key.clone(), mode == "reader"));
                }
            }

            // The revision that created the client's key is its place in the queue. Each place is good for one turn.
            Observation::Claim(Fact::Enters { .. }) => {
                let Some(entry) = find(read, own_key) else { return };
                let place = entry.created;
                self.queue.enter(client, place, report);
                let last_place = self.places.insert(client, place);
                if last_place == Some(place) {
                    let why = format!("{client} took another turn without releasing the lock");
                    report.judge(FIRST_COME, Some(why));
                }
            }

            // `no-herd`: the end of a key, or a free permit, must wake only one client that needs it alone.
            Observation::Woken(Until::Changed(key))
                if !is_reader && run.load.recipe != Recipe::Orders =>
            {
                self.queue.wake(client, key, report)
            }
            Observation::Woken(Until::Children(_)) => {
                let Some(newest) = read.get(run.load.permits as usize - 1) else { return };
                let permit = format!("a permit after revision {}", newest.created);
                self.queue.wake(client, &permit, report);
            }

            // `no-needless-wait`: judge a wait, and count a shared access as a case without a violation.
            Observation::Watch(until) => judge_wait(client, until, is_reader, run, report),
            Observation::Note(Note::Shares(_)) => report.judge(NO_NEEDLESS_WAIT, None),

            // `no-orphans` needs the session of each place in the queue.
            Observation::Result(Call::List(_, folder), _, CallResult::Found(_, queue))
                if folder == FOLDER =>
            {
                let places = queue
                    .iter()
                    .filter_map(|entry| Some((*self.sessions.get(&entry.key)?, &entry.key)));
                self.queue.list(places, report);
            }
            _ => {}
        }
    }
}
