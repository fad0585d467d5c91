//! What reaches the disk without a sync.

use super::{Content, DiskRules, FileId, FileSystem};
use crate::time::{Span, Time};

/// ext4's `commit`.
const COMMIT: Span = Span::secs(5);
/// Linux's `dirty_expire_centisecs`, and one `dirty_writeback_centisecs`.
const EXPIRY: Span = Span::secs(35);
/// The memory for overwritten bytes that a crash could bring back, and as much for removed files.
pub(super) const MAX_PAST: usize = 32 << 20;
const MAX_UNCOMMITTED: usize = 20_000;

impl FileSystem {
    /// Lets the time pass.
    pub(crate) fn advance(&mut self, now: Time) {
        let second = |time: Time| time.0 / Span::secs(1).0;
        if second(std::mem::replace(&mut self.now, now)) != second(now) {
            self.write_back();
        }
    }

    pub(super) fn write_back(&mut self) {
        let now = self.now;
        if self.rules == DiskRules::Ext4 {
            let old = self.uncommitted().into_iter().filter(|stamp| now.since(stamp.at) >= COMMIT);
            self.commit(old.map(|stamp| stamp.number + 1).max().unwrap_or(0));
            self.files
                .values_mut()
                .for_each(|file| file.store_while(&|stamp| now.since(stamp.at) >= EXPIRY));
        }
    }

    /// Counts the memory that a change takes, and stores the oldest changes if all of them take too much. Any file
    /// system may store a change early.
    pub(super) fn count_memory(&mut self, bytes: usize) {
        // Check only now and then, because the check looks at all files.
        self.uncounted += bytes;
        if self.uncounted < MAX_PAST / 8 {
            return;
        }
        self.uncounted = 0;

        // Commit the older half of the journal if it is long, or if it keeps large removed files in memory.
        let removed: u64 =
            self.files.values().filter(|file| !file.takes_space()).map(Content::used).sum();
        let waiting = self.uncommitted();
        if removed > MAX_PAST as u64 || waiting.len() > MAX_UNCOMMITTED {
            let middle = waiting.get(waiting.len() / 2);
            self.commit(middle.map_or(0, |stamp| stamp.number + 1));
        }
        self.store_excess_writes();
    }

    /// Stores the oldest unsynced writes of each file that has more than its equal share of the limit.
    fn store_excess_writes(&mut self) {
        let dirty = Vec::from_iter(
            self.files.iter().filter(|(_, file)| file.is_dirty()).map(|(id, _)| *id),
        );
        for id in &dirty {
            let share = MAX_PAST / dirty.len();
            let Some(until) = self.files.get(id).and_then(|file| file.excess(share)) else {
                continue;
            };
            if self.rules == DiskRules::Ext4 {
                self.commit(until);
            }
            if let Some(file) = self.files.get_mut(id) {
                file.store_until(until);
            }
        }
    }

    /// Stores the content of a file at once.
    pub fn store(&mut self, id: FileId) {
        self.files.get_mut(&id).into_iter().for_each(|file| file.store_until(u64::MAX));
    }

    /// Stores the truncations of a file at once, with all that must be stored before them.
    pub fn store_length(&mut self, id: FileId) {
        match (self.rules, self.files.get_mut(&id)) {
            (DiskRules::Ext4, _) => self.commit(u64::MAX),
            (_, Some(file)) => file.store_range(u64::MAX, 0..0),
            (_, None) => {}
        }
    }

    /// Stores all contents and names at once, as if they had been written long ago.
    pub fn store_all(&mut self) {
        self.files.values_mut().for_each(|file| file.store_until(u64::MAX));
        self.commit(u64::MAX);
    }
}
