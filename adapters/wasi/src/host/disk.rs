//! The files of a machine as one process uses them: its syncs, its limits, and the directory `/tmp`.

use super::errno::Errno;
use super::{Host, Outcome};
use sim_core::files::{FileId, FileSystem, LARGEST_FILE};
use std::collections::{BTreeMap, BTreeSet};

/// The capacity of the disk.
const CAPACITY: Usage = Usage { files: 10_000, bytes: 2 * LARGEST_FILE };
/// The simulation keeps each change in memory until it is synced. Above this many bytes, the host syncs them all, as
/// an operating system does when its cache is full.
const MAX_UNSYNCED: u64 = 2 * CAPACITY.bytes;
/// What a write counts toward [`MAX_UNSYNCED`] in addition to its bytes.
const WRITE_SIZE: u64 = 512;
/// What a change of a name counts. It is high because the file system searches all unsynced names for each removal.
const NAME_SIZE: u64 = 64 << 10;
/// The work to count one file.
const COUNT_WORK: u64 = 300;

#[derive(Clone, Copy, Default)]
pub(super) struct Usage {
    pub files: u64,
    pub bytes: u64,
}

impl Usage {
    /// The sum, if the disk can hold it.
    fn with(self, more: Usage) -> Option<Usage> {
        let sum = Usage { files: self.files + more.files, bytes: self.bytes + more.bytes };
        (sum.files <= CAPACITY.files && sum.bytes <= CAPACITY.bytes).then_some(sum)
    }
}

#[derive(Default)]
pub(super) struct Disk {
    pub files: FileSystem,
    /// The numbers of the syncs that the process waits for.
    syncs: BTreeSet<u64>,
    is_writing_back: bool,
    unsynced: BTreeMap<FileId, u64>,
    unsynced_total: u64,
    /// An upper bound: removals lower it only at the next count.
    usage: Option<Usage>,
    /// Files get their numbers in the order in which the process asks for them.
    inodes: BTreeMap<FileId, u64>,
    last_inode: u64,
    is_tmp_synced: bool,
}

/// Whether a path is `/tmp` or below it.
pub(super) fn is_in_tmp(path: &str) -> bool {
    path == "/tmp" || path.starts_with("/tmp/")
}

impl Disk {
    /// The size of a file, or 0 for a directory.
    pub(crate) fn size(&self, id: FileId) -> u64 {
        self.files.read(id).map_or(0, |bytes| bytes.len() as u64)
    }

    pub(crate) fn inode(&mut self, id: FileId) -> u64 {
        *self.inodes.entry(id).or_insert_with(|| {
            self.last_inode += 1;
            self.last_inode
        })
    }

    /// Makes `/tmp` if it is missing. This happens at its first use, so that it appears in no other traces.
    pub(crate) fn provide_tmp(&mut self) {
        if self.files.create_directory("/tmp").is_ok() {
            self.is_tmp_synced = false;
            self.note_name("/tmp", None);
        }
    }

    /// Starts a sync. The current call returns when it has ended.
    pub(crate) fn sync(&mut self, id: FileId) {
        self.syncs.insert(self.files.sync(id));
        self.unsynced_total -= self.unsynced.remove(&id).unwrap_or(0);
    }

    pub(crate) fn sync_directory(&mut self, id: FileId, path: &str) {
        self.sync(id);
        // A program that stores names in `/tmp` relies on `/tmp` itself being stored.
        if is_in_tmp(path) && !std::mem::replace(&mut self.is_tmp_synced, true) {
            self.files.find("/").into_iter().for_each(|root| self.sync(root));
        }
    }

    pub(crate) fn end_sync(&mut self, number: u64) {
        self.syncs.remove(&number);
        self.is_writing_back &= self.is_syncing();
    }

    pub(crate) fn is_syncing(&self) -> bool {
        !self.syncs.is_empty()
    }

    pub(crate) fn is_writing_back(&self) -> bool {
        self.is_writing_back
    }

    pub(crate) fn write_back_if_needed(&mut self) {
        if self.unsynced_total > MAX_UNSYNCED {
            self.is_writing_back = true;
            while let Some((&id, _)) = self.unsynced.first_key_value() {
                self.sync(id);
            }
        }
    }

    pub(crate) fn note_write(&mut self, id: FileId, bytes: u64) {
        self.note(id, WRITE_SIZE + bytes);
    }

    /// Counts a change of a name. A file that has lost this name stays in memory until the directory is synced.
    pub(crate) fn note_name(&mut self, path: &str, removed: Option<FileId>) {
        let edits = removed.and_then(|id| self.unsynced.remove(&id)).unwrap_or(0);
        self.unsynced_total -= edits;
        let kept = edits.max(removed.map_or(0, |id| self.size(id)));
        if let Ok(directory) = self.files.find(&path[..path.rfind('/').map_or(0, |at| at + 1)]) {
            self.note(directory, NAME_SIZE + kept);
        }
    }

    fn note(&mut self, id: FileId, bytes: u64) {
        *self.unsynced.entry(id).or_default() += bytes;
        self.unsynced_total += bytes;
    }

    /// Counts the files that have a name or are open.
    fn count(&mut self, mut pending: Vec<FileId>) -> Usage {
        let mut found = BTreeSet::new();
        pending.extend(self.files.find("/"));
        while let Some(id) = pending.pop() {
            if found.insert(id) {
                pending.extend(self.files.list(id).into_iter().flatten().map(|(_, id)| id));
            }
        }
        self.inodes.retain(|id, _| found.contains(id));
        Usage { files: found.len() as u64, bytes: found.iter().map(|id| self.size(*id)).sum() }
    }
}

impl Host {
    /// Checks that the disk has room for more files or bytes, and counts them as used.
    pub(super) fn reserve(&mut self, more: Usage) -> Outcome {
        self.disk.usage = self.disk.usage.and_then(|usage| usage.with(more));
        if self.disk.usage.is_none() {
            let usage = self.disk.count(self.descriptors.ids().collect());
            self.work.add(usage.files * COUNT_WORK)?;
            self.disk.usage = Some(usage.with(more).ok_or(Errno::NoSpace)?);
        }
        Ok(())
    }

    /// Checks that a file may reach this length. Returns by how many bytes it grows.
    pub(super) fn reserve_length(&mut self, id: FileId, length: u64) -> Outcome<u64> {
        if length > LARGEST_FILE {
            return Err(Errno::FileTooLarge.into());
        }
        let bytes = length.saturating_sub(self.disk.size(id));
        if bytes > 0 {
            self.reserve(Usage { files: 0, bytes })?;
            self.work.add(bytes)?;
        }
        Ok(bytes)
    }
}
