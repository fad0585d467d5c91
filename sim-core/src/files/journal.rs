//! The changes of names, and the order in which they reach the disk.

use super::bytes::PAGE;
use super::{Change, Directory, DiskRules, FileId, FileSystem, Stamp};
use crate::sorted::{VecMap, VecSet};

/// A name in a directory.
pub(super) type Name = (FileId, String);

/// An atomic change of names.
#[derive(Clone, Debug)]
pub(super) struct Relink {
    pub stamp: Stamp,
    removes: Option<Name>,
    adds: Option<(Name, FileId)>,
    /// Whether it moves or removes a directory, which concerns all names below it.
    pub moves_directory: bool,
    pub change: Change,
}

impl Relink {
    pub(crate) fn names(&self) -> impl Iterator<Item = &Name> {
        self.removes.iter().chain(self.adds.iter().map(|(name, _)| name))
    }

    pub(crate) fn directories(&self) -> impl Iterator<Item = FileId> {
        self.names().map(|name| name.0)
    }
}

/// What a commit of ext4's journal does for a file.
#[derive(Clone, Copy, Debug)]
pub(super) enum InodeChange {
    /// It stores a truncation, an extension or a hole.
    Length,
    /// It stores the content, because the file has replaced another, or was emptied and closed (`auto_da_alloc`).
    Flush,
}

impl FileSystem {
    /// Removes a name, adds one, or does both in one atomic change.
    pub(super) fn relink(
        &mut self,
        removes: Option<Name>,
        adds: Option<(Name, FileId)>,
        change: Change,
    ) {
        // Look up the files concerned: the one that loses a name, the one that gets a name, and the one that had this
        // name so far.
        let look_up =
            |(directory, name): &Name| self.directories.get(directory)?.visible.get(name).copied();
        let removed = removes.as_ref().and_then(look_up);
        let added = adds.as_ref().map(|(_, id)| *id);
        let replaced = adds.as_ref().and_then(|(name, _)| look_up(name));
        let moves_directory = removed.is_some_and(|id| self.is_directory(id));

        // Update the number of names of each of these files.
        let stamp = self.stamp();
        for (id, difference) in [(added, 1), (removed, -1), (replaced, -1)] {
            if let Some(file) = id.and_then(|id| self.files.get_mut(&id)) {
                file.links = file.links.saturating_add_signed(difference);
                file.touched = stamp.number;
            }
        }

        // Log a flush for a file that replaces another one, because ext4 writes its data early.
        if let (Some(id), Some(_)) = (added, replaced) {
            self.log_inode(id, InodeChange::Flush);
        }

        // The change is visible at once, and waits in the journal until it is stored.
        let relink = Relink { stamp, removes, adds, moves_directory, change: change.clone() };
        self.apply(&relink, |directory| &mut directory.visible);
        self.journal.push(relink);
        self.changes.push(change);
        self.count_memory(PAGE);
    }

    /// It is stored together with the last change.
    pub(super) fn log_inode(&mut self, id: FileId, change: InodeChange) {
        if self.rules == DiskRules::Ext4 {
            self.inodes.push((Stamp { number: self.clock, at: self.now }, id, change));
        }
    }

    /// The changes that wait for a commit.
    pub(super) fn uncommitted(&self) -> Vec<Stamp> {
        let names = self.journal.iter().map(|relink| relink.stamp);
        names.chain(self.inodes.iter().map(|inode| inode.0)).collect()
    }

    /// Stores those of them that have lower numbers.
    pub(super) fn commit(&mut self, until: u64) {
        self.committed = self.committed.max(until.min(self.clock + 1));
        let count = self.inodes.partition_point(|(stamp, ..)| stamp.number < until);
        for (stamp, id, change) in self.inodes.drain(..count) {
            match (self.files.get_mut(&id), change) {
                (Some(file), InodeChange::Length) => file.store_range(stamp.number + 1, 0..0),
                (Some(file), InodeChange::Flush) => file.store_until(stamp.number + 1),
                (None, _) => {}
            }
        }
        let count = self.journal.partition_point(|relink| relink.stamp.number < until);
        let stored = self.journal.drain(..count).collect();
        self.store_relinks(stored);
    }

    /// Stores the names of one directory. A rename also needs the earlier changes of its other directory.
    pub(super) fn store_names(&mut self, directory: FileId, until: u64) {
        let mut needed = VecSet::new();
        let mut stored = Vec::new();
        needed.insert(directory);
        for index in (0..self.journal.len()).rev() {
            let relink = &self.journal[index];
            if relink.stamp.number < until && relink.directories().any(|id| needed.contains(&id)) {
                needed.extend(relink.directories());
                stored.push(self.journal.remove(index));
            }
        }
        stored.reverse();
        self.store_relinks(stored);
    }

    pub(super) fn store_relinks(&mut self, stored: Vec<Relink>) {
        let mut displaced = Vec::new();
        for relink in &stored {
            displaced.extend(self.apply(relink, |directory| &mut directory.durable));
        }
        displaced.into_iter().for_each(|id| self.forget_unless_named(id));
    }

    /// Frees the memory of a file that no process and no crash can bring back.
    pub(super) fn forget_unless_named(&mut self, id: FileId) {
        let mut names = self.directories.values().flat_map(|directory| directory.durable.values());
        let mut new_names = self.journal.iter().filter_map(|relink| relink.adds.as_ref());
        if names.any(|named| *named == id) || new_names.any(|(_, named)| *named == id) {
            return;
        }
        match self.files.get_mut(&id) {
            Some(file) if file.handles > 0 => file.is_removed = true,
            _ => {
                drop((self.files.remove(&id), self.paths.remove(&id), self.attributes.remove(&id)))
            }
        }
    }

    /// Returns the file that has lost its name by this, if any.
    fn apply(
        &mut self,
        relink: &Relink,
        view: fn(&mut Directory) -> &mut VecMap<String, FileId>,
    ) -> Option<FileId> {
        let removed = relink.removes.as_ref().and_then(|(directory, name)| {
            view(self.directories.entry(*directory).or_default()).remove(name)
        });
        let Some(((directory, name), id)) = &relink.adds else { return removed };
        view(self.directories.entry(*directory).or_default()).insert(name.clone(), *id)
    }
}
