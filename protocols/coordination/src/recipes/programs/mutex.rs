//! A fair lock for readers and writers, which its holder can take again. Other recipes build on it.
//!
//! **Source.** ZooKeeper Recipes and Solutions, "Locks" and "Shared Locks".
//!
//! Each client creates an ephemeral key. The revisions that created the keys order the queue. A writer waits for the
//! key before its own, and a reader for the last writer before it.

use super::{Api, Bug, Edit, Entry, Event, Note, Until};
use serde::Serialize;

pub const FOLDER: &str = "lock";
const READER: &str = "reader";

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Mutex {
    stage: Stage,
    is_reader: bool,
    /// How often the client has locked and not yet unlocked.
    depth: u32,
    /// Makes the name of each key new.
    attempts: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
enum Stage {
    #[default]
    Free,
    Joining,
    /// Its key has this revision, and it waits for the end of another key.
    Waiting(u64, String),
    Held,
    Releasing,
}

/// What an event means for the user of the lock.
pub enum Progress<'a> {
    /// It has the lock, with this fencing token.
    Locked(u64),
    Unlocked,
    /// The lock has handled the event.
    Pending,
    /// The event is for the user.
    Other(Event<'a>),
}

impl Mutex {
    pub fn key(&self, api: &Api<'_>) -> String {
        format!("{FOLDER}/{}.{}-{}", api.me, api.session, self.attempts)
    }

    pub fn is_waiting(&self) -> bool {
        matches!(self.stage, Stage::Waiting(..))
    }

    /// Asks for the lock. A holder has it at once, and gets no [`Progress::Locked`].
    pub fn lock(&mut self, is_reader: bool, api: &mut Api<'_>) {
        self.depth += 1;
        if self.depth == 1 || api.has(Bug::ReentryQueuesAgain) {
            self.is_reader = is_reader;
            self.join(api);
        }
    }

    /// Undoes one call of `lock`. The last one releases the lock.
    pub fn unlock(&mut self, api: &mut Api<'_>) {
        self.depth = self.depth.saturating_sub(1);
        if self.depth == 0 {
            self.stage = Stage::Releasing;
        }
        if self.depth == 0 || api.has(Bug::InnerUnlockReleases) {
            api.edit([Edit::Delete(self.key(api))]);
        }
    }

    pub fn on<'a>(&mut self, event: Event<'a>, api: &mut Api<'_>) -> Progress<'a> {
        match (&self.stage, event) {
            (_, Event::Lost) => {
                *self = Mutex::default();
                return Progress::Other(event);
            }
            (Stage::Joining, Event::Unknown) if api.has(Bug::CreateRetriedBlindly) => {
                self.join(api)
            }
            // The queue also shows whether a `create` without an answer took effect.
            (Stage::Joining, Event::Done | Event::Conflict | Event::Unknown) => api.list(FOLDER),
            (Stage::Joining | Stage::Waiting(..), Event::Found(queue)) => {
                return self.on_queue(queue, api);
            }
            (Stage::Waiting(token, key), Event::Woken { changed }) => {
                if changed && !self.is_reader {
                    api.log(Note::Wakes(key.clone()));
                }
                if api.has(Bug::EntersWithoutCheck) {
                    return self.hold(*token);
                }
                // The client before this one may have left the queue without having had the lock.
                api.list(FOLDER);
            }
            (Stage::Releasing, Event::Unknown) => api.edit([Edit::Delete(self.key(api))]),
            (Stage::Releasing, Event::Done) => {
                self.stage = Stage::Free;
                return Progress::Unlocked;
            }
            _ => return Progress::Other(event),
        }
        Progress::Pending
    }

    fn join(&mut self, api: &mut Api<'_>) {
        self.stage = Stage::Joining;
        self.attempts += 1;
        let mode = if self.is_reader { READER } else { "writer" };
        api.edit([Edit::Ephemeral(self.key(api), mode.to_owned())]);
    }

    fn on_queue(&mut self, queue: &[Entry], api: &mut Api<'_>) -> Progress<'static> {
        let key = self.key(api);
        let token = match (queue.iter().find(|entry| entry.key == key), &self.stage) {
            (Some(own), _) => own.created,
            (None, Stage::Waiting(token, _)) if api.has(Bug::OwnKeyNotChecked) => *token,
            (None, _) => {
                self.join(api);
                return Progress::Pending;
            }
        };
        let before = &queue[..queue.partition_point(|entry| entry.created < token)];
        let blocks = |entry: &&Entry| !self.is_reader || entry.value != READER;
        let blocker = if api.has(Bug::WatchesHolder) {
            before.iter().find(blocks)
        } else if api.has(Bug::SortsByName) {
            queue
                .iter()
                .filter(blocks)
                .filter(|entry| entry.key < key)
                .max_by_key(|entry| &entry.key)
        } else if api.has(Bug::ReaderChecksNeighbour) {
            before.last().filter(blocks)
        } else {
            before.iter().rfind(blocks)
        };
        let Some(blocker) = blocker else { return self.hold(token) };
        self.stage = Stage::Waiting(token, blocker.key.clone());
        api.watch(Until::Changed(blocker.key.clone()));
        Progress::Pending
    }

    fn hold(&mut self, token: u64) -> Progress<'static> {
        self.stage = Stage::Held;
        Progress::Locked(token)
    }
}
