//! How checks read entries.

use super::entries::{Entries, Version};
use super::service::{Key, Op};
use crate::checks::{Inspect, Marks};

fn mark((key, version): (&Key, &Version)) -> (u32, [u64; 3]) {
    (key.0.into(), [version.written, version.by.0.into(), version.activated])
}

impl Inspect for Entries {
    fn has(&self, update: &Entries) -> bool {
        update
            .0
            .iter()
            .all(|(key, new)| self.0.get(key).is_some_and(|own| own.stamp() >= new.stamp()))
    }

    fn marks(&self) -> Marks {
        let active = self.0.iter().filter(|(_, entry)| !entry.is_dormant);
        active.map(|(key, entry)| mark((key, &entry.version))).collect()
    }

    fn marks_of(digest: &Self::Digest) -> Marks {
        digest.iter().map(mark).collect()
    }

    fn due_reply(&self, op: &Op) -> Option<u64> {
        match op {
            Op::Get(key) => self.0.get(key)?.value,
            Op::Set(_, value) => *value,
        }
    }
}
