//! The file system of a machine, for [foreign code](crate::foreign).
//!
//! **The fault model** is the weakest one that POSIX allows (Pillai and others, "All File Systems Are Not Created
//! Equal", OSDI 2014):
//!
//! - The content of a file is safe when a sync *of this file* has ended that started after the write.
//! - A name is safe when a sync *of its directory* has ended. This includes new files, new directories, renames and
//!   removals. A rename is atomic. With [a journal](FileSystem::use_journal), any sync is enough.
//! - A power loss undoes everything else. A torn crash keeps a random part of it.
//! - A killed process loses nothing, but its writes do not become safe either.
//! - On a full disk, whatever needs new space fails. A lying sync stores nothing. Bit rot flips one stored bit, which
//!   shows after the next power loss.
//!
//! There are no owners, and permissions have no effect. Relative paths start at the root.

mod bytes;
mod change;
mod content;
mod crash;
#[doc(hidden)]
pub mod path;

pub use change::Change;

use crate::drive::replay::Fold;
use crate::sorted::{VecMap, VecSet};
use content::Content;
use std::hash::Hasher;
use std::io::ErrorKind;
use std::ops::Range;
use std::sync::Arc;

/// The maximum size of a file in bytes. The simulation keeps each file in memory twice, apart from its holes.
pub const LARGEST_FILE: u64 = 256 << 20;

/// Identifies a file or a directory, whatever its name. It is valid while it has a name or is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileId(u64);

impl FileId {
    /// A number that no other file of the machine has.
    #[doc(hidden)]
    pub fn number(self) -> u64 {
        self.0
    }
}

const ROOT: FileId = FileId(0);

/// What an adapter stores about a file or a directory. It needs no sync.
#[derive(Clone, Copy, Debug, Default)]
#[doc(hidden)]
#[non_exhaustive]
pub struct Attributes {
    /// Its permissions. None: the usual ones.
    pub mode: Option<u32>,
    /// The time of its last change, in nanoseconds since 1970.
    pub modified: u64,
    /// The same for its last use. Reading does not change it.
    pub accessed: u64,
    /// Whether it has ever had several names.
    pub was_linked: bool,
}

/// The result of an operation, with the error that Linux would give.
pub type Result<T> = std::result::Result<T, ErrorKind>;

/// The files and directories of one machine: what its process sees, and what would survive a power loss.
#[derive(Clone, Debug)]
pub struct FileSystem {
    files: VecMap<FileId, Content>,
    directories: VecMap<FileId, Directory>,
    /// The latest path of each file and directory, for people.
    paths: VecMap<FileId, Arc<str>>,
    attributes: VecMap<FileId, Attributes>,
    /// Whether each sync stores all earlier changes of names.
    has_journal: bool,
    /// The changes of names that are not safe yet, in order.
    journal: Vec<Relink>,
    /// The syncs that are running, by their numbers. Each has its range, unless it covers the whole file.
    syncs: VecMap<u64, (FileId, Option<Range<usize>>)>,
    /// Numbers files, writes and syncs. A sync covers the writes with lower numbers.
    clock: u64,
    /// What observers have not seen yet.
    pub(crate) changes: Vec<Change>,
    pub(crate) is_full: bool,
}

#[derive(Clone, Debug, Default)]
struct Directory {
    visible: VecMap<String, FileId>,
    durable: VecMap<String, FileId>,
}

/// A name in a directory.
type Name = (FileId, String);

/// An atomic change of names.
#[derive(Clone, Debug)]
struct Relink {
    number: u64,
    removes: Option<Name>,
    adds: Option<(Name, FileId)>,
    change: Change,
}

impl Relink {
    fn directories(&self) -> impl Iterator<Item = FileId> {
        self.removes.iter().chain(self.adds.iter().map(|(name, _)| name)).map(|name| name.0)
    }
}

impl Default for FileSystem {
    fn default() -> Self {
        FileSystem {
            files: VecMap::new(),
            directories: VecMap::from([(ROOT, Directory::default())]),
            paths: VecMap::from([(ROOT, ".".into())]),
            attributes: VecMap::new(),
            has_journal: false,
            journal: Vec::new(),
            syncs: VecMap::new(),
            clock: 0,
            changes: Vec::new(),
            is_full: false,
        }
    }
}

/// The names in a path, without `.` and `..`.
fn parts(path: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            name => parts.push(name),
        }
    }
    parts
}

fn normal(path: &str) -> Arc<str> {
    parts(path).join("/").into()
}

#[allow(clippy::missing_errors_doc)] // see `Result`
impl FileSystem {
    /// The file or directory at a path.
    pub fn find(&self, path: &str) -> Result<FileId> {
        if path.is_empty() { Err(ErrorKind::NotFound) } else { self.walk(&parts(path)) }
    }

    /// Whether this is a directory.
    pub fn is_directory(&self, id: FileId) -> bool {
        self.directories.contains_key(&id)
    }

    /// The entries of a directory, in the order of their names.
    pub fn list(&self, id: FileId) -> Result<impl Iterator<Item = (&str, FileId)>> {
        let directory = self.directories.get(&id).ok_or(ErrorKind::NotADirectory)?;
        Ok(directory.visible.iter().map(|(name, id)| (name.as_str(), *id)))
    }

    /// The bytes of a file.
    pub fn read(&self, id: FileId) -> Result<&[u8]> {
        self.files.get(&id).map(Content::visible).ok_or(ErrorKind::IsADirectory)
    }

    /// The bytes that a file would have after a power loss. None if it would not exist.
    pub fn durable(&self, path: &str) -> Option<&[u8]> {
        let inside = |id, name| self.directories.get(&id)?.durable.get(name).copied();
        self.files.get(&parts(path).into_iter().try_fold(ROOT, inside)?).map(Content::durable)
    }

    /// Creates an empty file under a new name.
    pub fn create(&mut self, path: &str) -> Result<FileId> {
        let id = self.add(path)?;
        self.files.insert(id, Content::default());
        Ok(id)
    }

    /// Creates an empty directory under a new name.
    pub fn create_directory(&mut self, path: &str) -> Result<FileId> {
        let id = self.add(path)?;
        self.directories.insert(id, Directory::default());
        Ok(id)
    }

    /// Writes all bytes at an offset. A gap before it is filled with zeros.
    pub fn write(&mut self, id: FileId, offset: u64, bytes: &[u8]) -> Result<()> {
        if bytes.is_empty() {
            return Ok(());
        }
        let (number, length) = (self.tick(), bytes.len() as u64);
        self.with_room(id, offset.saturating_add(length))?.write(number, offset as usize, bytes);
        let mut hash = Fold::default();
        hash.write_long(bytes);
        let path = self.path(id);
        self.changes.push(Change::Write { path, offset, length, hash: hash.finish() });
        Ok(())
    }

    /// Cuts a file, or extends it with zeros.
    pub fn resize(&mut self, id: FileId, length: u64) -> Result<()> {
        if self.read(id)?.len() as u64 != length {
            let number = self.tick();
            self.with_room(id, length)?.resize(number, length as usize);
            self.changes.push(Change::Resize { path: self.path(id), length });
        }
        Ok(())
    }

    /// Removes the name of a file or of an empty directory.
    pub fn remove(&mut self, path: &str) -> Result<()> {
        self.check_empty(self.find(path)?)?;
        self.relink(Some(self.name(path)?), None, Change::Remove { path: normal(path) });
        Ok(())
    }

    /// Gives a file or a directory another name, and replaces what had this name.
    pub fn rename(&mut self, from: &str, to: &str) -> Result<()> {
        let (id, old, new) = (self.find(from)?, self.name(from)?, self.name(to)?);
        if self.find(to) == Ok(id) {
            return Ok(());
        }
        if parts(to).starts_with(&parts(from)) {
            return Err(ErrorKind::InvalidInput);
        }
        if let Ok(replaced) = self.find(to) {
            match (self.is_directory(id), self.is_directory(replaced)) {
                (false, true) => return Err(ErrorKind::IsADirectory),
                (true, false) => return Err(ErrorKind::NotADirectory),
                _ => self.check_empty(replaced)?,
            }
        }
        self.paths.insert(id, normal(to));
        let change = Change::Rename { from: normal(from), to: normal(to) };
        self.relink(Some(old), Some((new, id)), change);
        Ok(())
    }

    /// Gives a file a further name.
    #[doc(hidden)]
    pub fn link(&mut self, id: FileId, path: &str) -> Result<()> {
        if self.find(path).is_ok() {
            return Err(ErrorKind::AlreadyExists);
        }
        self.relink(None, Some((self.name(path)?, id)), Change::Create { path: normal(path) });
        self.attributes_mut(id).was_linked = true;
        Ok(())
    }

    /// The number of names that a file has.
    #[doc(hidden)]
    pub fn links(&self, id: FileId) -> usize {
        let names = self.directories.values().flat_map(|it| it.visible.values());
        names.filter(|named| **named == id).count()
    }

    /// Keeps a file until [`close`](FileSystem::close), even if it loses its name.
    pub fn open(&mut self, id: FileId) {
        self.files.get_mut(&id).into_iter().for_each(|file| file.handles += 1);
    }

    /// Undoes one [`open`](FileSystem::open).
    pub fn close(&mut self, id: FileId) {
        let Some(file) = self.files.get_mut(&id) else { return };
        file.handles = file.handles.saturating_sub(1);
        if file.is_removed {
            self.forget_unless_named(id);
        }
    }

    /// Starts a sync of one file or directory, and returns its number. Nothing waits for it. When it has ended, the
    /// world calls [`on_synced`](crate::foreign::Foreign::on_synced).
    pub fn sync(&mut self, id: FileId) -> u64 {
        self.sync_part(id, None)
    }

    /// The same. With a range, it stores only these bytes and the length, as `msync` does.
    #[doc(hidden)]
    pub fn sync_part(&mut self, id: FileId, range: Option<Range<usize>>) -> u64 {
        let number = self.tick();
        self.syncs.insert(number, (id, range));
        self.changes.push(Change::Sync { path: self.path(id), number });
        number
    }

    /// From now on, a sync of any file or directory also stores all earlier changes of names, as the journal of ext4
    /// does.
    #[doc(hidden)]
    pub fn use_journal(&mut self) {
        self.has_journal = true;
    }

    /// Makes sure that the root has this directory, as if it had been there from the start.
    #[doc(hidden)]
    pub fn provide_directory(&mut self, name: &str) {
        if !self.directories[&ROOT].visible.contains_key(name) {
            let id = FileId(self.tick());
            self.directories.insert(id, Directory::default());
            self.paths.insert(id, name.into());
            let root = self.directories.entry(ROOT).or_default();
            root.visible.insert(name.to_owned(), id);
            root.durable.insert(name.to_owned(), id);
        }
    }

    /// Stores the content of a file at once.
    #[doc(hidden)]
    pub fn store(&mut self, id: FileId) {
        self.files.get_mut(&id).into_iter().for_each(|file| file.store_until(u64::MAX));
    }

    /// Stores all contents and names at once, as if they had been written long ago.
    #[doc(hidden)]
    pub fn store_all(&mut self) {
        self.files.values_mut().for_each(|file| file.store_until(u64::MAX));
        let had_journal = std::mem::replace(&mut self.has_journal, true);
        self.store_names(ROOT, u64::MAX);
        self.has_journal = had_journal;
    }

    /// Replaces the disk by an empty one.
    #[doc(hidden)]
    pub fn wipe(&mut self) {
        // The numbers of syncs stay unique: the queue may still have the end of an old one.
        *self = FileSystem { clock: self.clock, ..FileSystem::default() };
    }

    #[doc(hidden)]
    pub fn attributes(&self, id: FileId) -> Attributes {
        self.attributes.get(&id).copied().unwrap_or_default()
    }

    #[doc(hidden)]
    pub fn attributes_mut(&mut self, id: FileId) -> &mut Attributes {
        self.attributes.entry(id).or_default()
    }

    /// The number of files and directories, and their bytes without holes.
    #[doc(hidden)]
    pub fn usage(&self) -> (usize, u64) {
        (self.files.len() + self.directories.len(), self.files.values().map(Content::used).sum())
    }

    /// Ends all running syncs, and returns their numbers. This is for tests of adapters without a world.
    #[doc(hidden)]
    pub fn finish_syncs(&mut self) -> Vec<u64> {
        self.running().into_iter().filter(|number| self.end_sync(*number, false)).collect()
    }

    /// The numbers of the syncs that are running.
    pub(crate) fn running(&self) -> Vec<u64> {
        self.syncs.keys().copied().collect()
    }

    /// Ends a sync. Returns false if it was not running.
    pub(crate) fn end_sync(&mut self, number: u64, lies: bool) -> bool {
        let Some((id, range)) = self.syncs.remove(&number) else { return false };
        if !lies {
            match (self.files.get_mut(&id), range) {
                (Some(file), Some(range)) => file.store_range(number, range),
                (Some(file), None) => file.store_until(number),
                (None, _) => {}
            }
            if self.has_journal || self.is_directory(id) {
                self.store_names(id, number);
            }
        }
        true
    }

    /// Stores the names of a directory. A rename also needs the earlier changes of its other directory.
    fn store_names(&mut self, directory: FileId, until: u64) {
        let (mut needed, mut stored) = (VecSet::new(), Vec::new());
        needed.insert(directory);
        for place in (0..self.journal.len()).rev() {
            let relink = &self.journal[place];
            let is_needed = self.has_journal || relink.directories().any(|id| needed.contains(&id));
            if relink.number < until && is_needed {
                needed.extend(relink.directories());
                stored.push(self.journal.remove(place));
            }
        }
        let mut displaced = Vec::new();
        for relink in stored.iter().rev() {
            displaced.extend(self.apply(relink, |it| &mut it.durable));
        }
        displaced.into_iter().for_each(|id| self.forget_unless_named(id));
    }

    /// Frees the memory of a file that no process and no crash can bring back.
    fn forget_unless_named(&mut self, id: FileId) {
        let mut names = self.directories.values().flat_map(|it| it.durable.values());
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

    fn tick(&mut self) -> u64 {
        self.clock += 1;
        self.clock
    }

    fn path(&self, id: FileId) -> Arc<str> {
        self.paths.get(&id).cloned().unwrap_or_default()
    }

    fn walk(&self, parts: &[&str]) -> Result<FileId> {
        parts.iter().try_fold(ROOT, |id, name| {
            let directory = self.directories.get(&id).ok_or(ErrorKind::NotADirectory)?;
            directory.visible.get(*name).copied().ok_or(ErrorKind::NotFound)
        })
    }

    /// The directory and the name of a path. Only the directory must exist.
    fn name(&self, path: &str) -> Result<Name> {
        let parts = parts(path);
        let (name, parents) = parts.split_last().ok_or(ErrorKind::InvalidInput)?;
        let parent = self.walk(parents)?;
        self.is_directory(parent).then(|| (parent, (*name).into())).ok_or(ErrorKind::NotADirectory)
    }

    fn check_empty(&self, id: FileId) -> Result<()> {
        let has_entries = self.list(id).is_ok_and(|mut entries| entries.next().is_some());
        if has_entries { Err(ErrorKind::DirectoryNotEmpty) } else { Ok(()) }
    }

    fn add(&mut self, path: &str) -> Result<FileId> {
        if self.find(path).is_ok() {
            return Err(ErrorKind::AlreadyExists);
        }
        let (name, id) = (self.name(path)?, FileId(self.tick()));
        if self.is_full {
            return Err(ErrorKind::StorageFull);
        }
        self.paths.insert(id, normal(path));
        self.relink(None, Some((name, id)), Change::Create { path: normal(path) });
        Ok(id)
    }

    /// A file, if it may have at least this length.
    fn with_room(&mut self, id: FileId, length: u64) -> Result<&mut Content> {
        let file = self.files.get_mut(&id).ok_or(ErrorKind::IsADirectory)?;
        match length {
            _ if length > LARGEST_FILE => Err(ErrorKind::FileTooLarge),
            _ if self.is_full && length > file.visible().len() as u64 => {
                Err(ErrorKind::StorageFull)
            }
            _ => Ok(file),
        }
    }

    fn relink(&mut self, removes: Option<Name>, adds: Option<(Name, FileId)>, change: Change) {
        let relink = Relink { number: self.tick(), removes, adds, change: change.clone() };
        self.apply(&relink, |it| &mut it.visible);
        self.journal.push(relink);
        self.changes.push(change);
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

#[cfg(test)]
mod tests;
