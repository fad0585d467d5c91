//! Shows the lock of the recipes to the checks of a queue. `no-needless-wait`: a client waits only if it must.

use super::{Call, CallResult, Check, Note, Observation, Report, Run};
use crate::properties::queue::QueueCheck;
use crate::properties::{FIRST_COME, NO_NEEDLESS_WAIT};
use crate::recipes::coordinator::{Edit, Until};
use crate::recipes::load::Recipe;
use crate::recipes::programs::mutex::FOLDER;
use sim_core::{Fact, NodeId, VecMap};
use std::collections::BTreeMap;

pub struct Waiting {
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

impl Check for Waiting {
    fn see(&mut self, client: NodeId, seen: Observation<'_>, run: &mut Run, report: &mut Report) {
        let (own, is_reader) =
            self.keys.get(&client).map_or(("", false), |(key, is_reader)| (key, *is_reader));
        let read = run.last_read(client);
        let permits = run.load.permits as usize;
        let entry = |key: &str| read.iter().find(|entry| entry.key == key);
        match seen {
            Observation::Call(Call::Edit(session, edits)) => {
                if let [Edit::Ephemeral(key, mode)] = &edits[..] {
                    self.sessions.insert(key.clone(), *session);
                    self.keys.insert(client, (key.clone(), mode == "reader"));
                }
            }
            Observation::Claim(Fact::Enters { .. }) => {
                let Some(place) = entry(own).map(|own| own.created) else { return };
                self.queue.enter(client, place, report);
                if self.places.insert(client, place) == Some(place) {
                    report.judge(
                        FIRST_COME,
                        Some(format!("{client} took another turn without releasing the lock")),
                    );
                }
            }
            Observation::Woken(Until::Changed(key))
                if !is_reader && run.load.recipe != Recipe::Orders =>
            {
                self.queue.wake(client, key, report)
            }
            Observation::Woken(Until::Children(_)) => {
                let Some(newest) = read.get(permits - 1) else { return };
                self.queue.wake(
                    client,
                    &format!("a permit after revision {}", newest.created),
                    report,
                );
            }
            Observation::Watch(Until::Changed(key)) if is_reader => {
                let why =
                    |_| format!("the reader {client} waited for {key}, which is a reader, too");
                report.judge(
                    NO_NEEDLESS_WAIT,
                    entry(key).filter(|other| other.value == "reader").map(why),
                );
            }
            Observation::Watch(Until::Children(_)) => {
                let why = || {
                    format!(
                        "{client} waited although only {} of {permits} permits were taken",
                        read.len()
                    )
                };
                report.judge(NO_NEEDLESS_WAIT, (read.len() < permits).then(why));
            }
            Observation::Note(Note::Shares(_)) => report.judge(NO_NEEDLESS_WAIT, None),
            Observation::Result(Call::List(_, folder), _, CallResult::Found(_, queue))
                if folder == FOLDER =>
            {
                let places =
                    queue.iter().filter_map(|one| Some((*self.sessions.get(&one.key)?, &one.key)));
                self.queue.list(places, report);
            }
            _ => {}
        }
    }
}
