//! The bytes of one file: those that a process reads, and those on the disk.

use super::bytes::{Bytes, PAGE};
use crate::random::Rng;
use std::ops::Range;

/// A disk overwrites this many bytes atomically.
const SECTOR: usize = 512;

#[derive(Clone, Debug, Default)]
pub(super) struct Content {
    visible: Bytes,
    durable: Bytes,
    /// The edits that only `visible` has, with their numbers.
    unsynced: Vec<(u64, Edit)>,
    /// How often the process has it open.
    pub handles: u32,
    /// Whether only these handles keep it.
    pub is_removed: bool,
}

#[derive(Clone, Debug)]
enum Edit {
    Write(usize, Vec<u8>),
    Resize(usize),
}

impl Edit {
    fn apply(&self, file: &mut Bytes) {
        match self {
            Edit::Write(offset, bytes) => file.write(*offset, bytes),
            Edit::Resize(length) => file.resize(*length),
        }
    }
}

impl Content {
    pub fn visible(&self) -> &[u8] {
        &self.visible
    }

    pub fn durable(&self) -> &[u8] {
        &self.durable
    }

    /// The bytes of its pages that are no holes.
    pub fn used(&self) -> u64 {
        (self.visible.pages().len() * PAGE) as u64
    }

    pub fn write(&mut self, number: u64, offset: usize, bytes: &[u8]) {
        self.visible.write(offset, bytes);
        self.unsynced.push((number, Edit::Write(offset, bytes.to_vec())));
    }

    pub fn resize(&mut self, number: u64, length: usize) {
        self.visible.resize(length);
        self.unsynced.push((number, Edit::Resize(length)));
    }

    /// Stores the edits with lower numbers.
    pub fn store_until(&mut self, until: u64) {
        let count = self.unsynced.partition_point(|(number, _)| *number < until);
        self.unsynced.drain(..count).for_each(|(_, edit)| edit.apply(&mut self.durable));
    }

    /// Stores the length, and what the edits with lower numbers have written into a range.
    pub fn store_range(&mut self, until: u64, range: Range<usize>) {
        let count = self.unsynced.partition_point(|(number, _)| *number < until);
        let mut rest = Vec::<(u64, usize, Vec<u8>)>::new();
        for (number, edit) in self.unsynced.drain(..count) {
            match edit {
                Edit::Resize(length) => {
                    self.durable.resize(length);
                    rest.iter_mut()
                        .for_each(|(_, at, bytes)| bytes.truncate(length.saturating_sub(*at)));
                }
                Edit::Write(at, bytes) => {
                    let [start, end] =
                        [range.start, range.end].map(|it| it.saturating_sub(at).min(bytes.len()));
                    self.durable.write(at + start, &bytes[start..end]);
                    rest.extend([
                        (number, at, bytes[..start].to_vec()),
                        (number, at + end, bytes[end..].to_vec()),
                    ]);
                }
            }
        }
        let rest = rest.into_iter().filter(|(_, _, bytes)| !bytes.is_empty());
        self.unsynced.splice(..0, rest.map(|(number, at, bytes)| (number, Edit::Write(at, bytes))));
    }

    /// Stores a random part of the unsynced edits.
    pub fn tear(&mut self, rng: &mut Rng) {
        if rng.below(3) == 0 { self.store_some_sectors(rng.bits()) } else { self.store_first(rng) }
    }

    /// Stores the first edits, and the beginning of the next one. An append can end at any byte.
    fn store_first(&mut self, rng: &mut Rng) {
        let (whole, rest) = self.unsynced.split_at(rng.index(self.unsynced.len() + 1));
        whole.iter().for_each(|(_, edit)| edit.apply(&mut self.durable));
        if let Some((_, Edit::Write(offset, bytes))) = rest.first() {
            let end = offset + rng.index(bytes.len());
            let end = if end < self.durable.len() { end / SECTOR * SECTOR } else { end };
            self.durable.write(*offset, &bytes[..end.saturating_sub(*offset)]);
        }
    }

    /// Stores the new length, and each sector with a probability of one half. The others have old bytes or zeros.
    fn store_some_sectors(&mut self, key: u64) {
        if self.unsynced.is_empty() {
            return;
        }
        // What a truncation has removed does not come back.
        for (_, edit) in &self.unsynced {
            if let Edit::Resize(length) = edit {
                self.durable.resize(self.durable.len().min(*length));
            }
        }
        self.durable.resize(self.visible.len());
        for page in self.durable.pages_with(&self.visible) {
            for (start, new) in (page * PAGE..)
                .step_by(SECTOR)
                .zip(self.visible[page * PAGE..].chunks(SECTOR))
                .take(PAGE / SECTOR)
            {
                if Rng::named(key, (start / SECTOR) as u64).below(2) == 0 {
                    self.durable.write(start, new);
                }
            }
        }
    }

    /// Forgets what is not on the disk. Returns whether that changes the file.
    pub fn lose_unsynced(&mut self) -> bool {
        let loses = !self.unsynced.is_empty() && self.visible != self.durable;
        self.unsynced.clear();
        self.visible.clone_from(&self.durable);
        loses
    }

    /// Flips a random bit on the disk.
    pub fn rot(&mut self, rng: &mut Rng) {
        let place = rng.index(self.durable.len());
        self.durable.write(place, &[self.durable[place] ^ 1 << rng.below(8)]);
    }
}
