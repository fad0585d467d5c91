//! The bytes of one file: those that a process reads, and those on the disk.

use crate::random::Rng;

/// A disk overwrites this many bytes atomically.
const SECTOR: usize = 512;

#[derive(Clone, Debug, Default)]
pub(super) struct Content {
    visible: Vec<u8>,
    durable: Vec<u8>,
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

fn write(file: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    if !bytes.is_empty() {
        file.resize(file.len().max(offset + bytes.len()), 0);
        file[offset..][..bytes.len()].copy_from_slice(bytes);
    }
}

impl Edit {
    fn apply(&self, file: &mut Vec<u8>) {
        match self {
            Edit::Write(offset, bytes) => write(file, *offset, bytes),
            Edit::Resize(length) => file.resize(*length, 0),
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

    pub fn write(&mut self, number: u64, offset: usize, bytes: &[u8]) {
        write(&mut self.visible, offset, bytes);
        self.unsynced.push((number, Edit::Write(offset, bytes.to_vec())));
    }

    pub fn resize(&mut self, number: u64, length: usize) {
        self.visible.resize(length, 0);
        self.unsynced.push((number, Edit::Resize(length)));
    }

    /// Stores the edits with lower numbers.
    pub fn store_until(&mut self, until: u64) {
        let count = self.unsynced.partition_point(|(number, _)| *number < until);
        self.unsynced.drain(..count).for_each(|(_, edit)| edit.apply(&mut self.durable));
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
            write(&mut self.durable, *offset, &bytes[..end.saturating_sub(*offset)]);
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
                self.durable.truncate(*length);
            }
        }
        self.durable.resize(self.visible.len(), 0);
        let sectors = self.durable.chunks_mut(SECTOR).zip(self.visible.chunks(SECTOR));
        for (number, (old, new)) in (0..).zip(sectors) {
            if Rng::named(key, number).below(2) == 0 {
                old.copy_from_slice(new);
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
        self.durable[place] ^= 1 << rng.below(8);
    }
}
