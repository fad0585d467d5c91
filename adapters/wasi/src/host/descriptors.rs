//! The table of open files, and the calls that examine or change one entry.

use super::errno::Errno;
use super::memory::{Buffer, Memory};
use super::{Host, Outcome};
use sim_core::files::{FileId, FileSystem};

/// The maximum number of descriptors, as in Linux.
const MAX_OPEN: usize = 1024;

/// The rights that the host checks.
pub(super) const MAY_READ: u64 = 1 << 1;
pub(super) const MAY_WRITE: u64 = 1 << 6;
const ALL_RIGHTS: u64 = (1 << 30) - 1;
/// C takes a descriptor with this right for readable too.
const MAY_LIST: u64 = 1 << 14;

/// The flags of a descriptor.
pub(super) const APPENDS: u64 = 1;
/// `O_DSYNC` and `O_SYNC`.
pub(super) const SYNCS: u64 = 2 | 16;
const DOES_NOT_BLOCK: u64 = 4;
const ALL_FLAGS: u64 = 31;

/// The types of files. WASI has none for a pipe.
const UNKNOWN: u64 = 0;
const DIRECTORY: u64 = 3;
const REGULAR_FILE: u64 = 4;

pub(super) enum Target {
    Stdin,
    Stdout,
    Stderr,
    File { id: FileId, position: u64 },
    Directory(Directory),
}

pub(super) struct Directory {
    pub id: FileId,
    /// Its current path, which starts with `/`. That of the root is empty.
    pub path: String,
    pub is_preopened: bool,
    /// The cookie and the name of the last entry that was listed completely.
    pub listed: Option<(u64, String)>,
}

pub(super) struct Descriptor {
    pub target: Target,
    pub rights: u64,
    pub flags: u64,
}

impl Descriptor {
    pub(crate) fn new(target: Target, rights: u64, flags: u64) -> Descriptor {
        Descriptor { target, rights: rights & ALL_RIGHTS, flags: flags & ALL_FLAGS }
    }

    pub(crate) fn blocks(&self) -> bool {
        self.flags & DOES_NOT_BLOCK == 0
    }

    fn id(&self) -> Option<FileId> {
        match self.target {
            Target::File { id, .. } | Target::Directory(Directory { id, .. }) => Some(id),
            _ => None,
        }
    }
}

pub(super) struct Descriptors(Vec<Option<Descriptor>>);

impl Descriptors {
    /// The three standard streams, and the root directory.
    pub(crate) fn new() -> Descriptors {
        let id = FileSystem::default().find("/").expect("each file system has the same root");
        let root = Directory { id, path: String::new(), is_preopened: true, listed: None };
        let writes = ALL_RIGHTS & !(MAY_READ | MAY_LIST);
        Descriptors(vec![
            Some(Descriptor::new(Target::Stdin, ALL_RIGHTS & !MAY_WRITE, 0)),
            Some(Descriptor::new(Target::Stdout, writes, 0)),
            Some(Descriptor::new(Target::Stderr, writes, 0)),
            Some(Descriptor::new(Target::Directory(root), ALL_RIGHTS, 0)),
        ])
    }

    pub(crate) fn get(&self, number: u64) -> Result<&Descriptor, Errno> {
        self.0.get(number as usize).and_then(Option::as_ref).ok_or(Errno::BadDescriptor)
    }

    pub(crate) fn get_mut(&mut self, number: u64) -> Result<&mut Descriptor, Errno> {
        self.0.get_mut(number as usize).and_then(Option::as_mut).ok_or(Errno::BadDescriptor)
    }

    pub(crate) fn directory(&mut self, number: u64) -> Result<&mut Directory, Errno> {
        match &mut self.get_mut(number)?.target {
            Target::Directory(directory) => Ok(directory),
            _ => Err(Errno::NotDirectory),
        }
    }

    pub(crate) fn directories(&mut self) -> impl Iterator<Item = &mut Directory> {
        self.0.iter_mut().flatten().filter_map(|descriptor| match &mut descriptor.target {
            Target::Directory(directory) => Some(directory),
            _ => None,
        })
    }

    /// The files and directories that are open.
    pub(crate) fn ids(&self) -> impl Iterator<Item = FileId> {
        self.0.iter().flatten().filter_map(Descriptor::id)
    }

    /// The lowest number that is not in use.
    pub(crate) fn free_number(&self) -> Result<u64, Errno> {
        let number = self.0.iter().position(Option::is_none).unwrap_or(self.0.len());
        if number < MAX_OPEN { Ok(number as u64) } else { Err(Errno::TooManyOpenFiles) }
    }

    /// Sets the entry with a number that is in use or comes from `free_number`, and returns the old one.
    pub(crate) fn replace(&mut self, number: u64, entry: Option<Descriptor>) -> Option<Descriptor> {
        self.0.resize_with(self.0.len().max(number as usize + 1), || None);
        std::mem::replace(&mut self.0[number as usize], entry)
    }
}

impl Host {
    pub(super) fn close(&mut self, number: u64) -> Outcome {
        if let Target::File { id, .. } = self.descriptors.get(number)?.target {
            self.disk.files.close(id);
        }
        self.descriptors.replace(number, None);
        Ok(())
    }

    pub(super) fn renumber(&mut self, from: u64, to: u64) -> Outcome {
        self.descriptors.get(from)?;
        if from != to {
            self.close(to)?;
            let entry = self.descriptors.replace(from, None);
            self.descriptors.replace(to, entry);
        }
        Ok(())
    }

    /// Go uses this to make standard input non-blocking.
    pub(super) fn set_flags(&mut self, number: u64, flags: u64) -> Outcome {
        self.descriptors.get_mut(number)?.flags = flags & ALL_FLAGS;
        Ok(())
    }

    pub(super) fn sync(&mut self, number: u64) -> Outcome {
        match &self.descriptors.get(number)?.target {
            Target::File { id, .. } => self.disk.sync(*id),
            Target::Directory(directory) => self.disk.sync_directory(directory.id, &directory.path),
            _ => return Err(Errno::Invalid.into()),
        }
        Ok(())
    }

    pub(super) fn fdstat_get(&self, memory: &mut Memory<'_>, number: u64, at: u64) -> Outcome {
        let descriptor = self.descriptors.get(number)?;
        let kind = descriptor.id().map_or(UNKNOWN, |id| self.file_type(id));
        Ok(memory.put_u64s(at, &[descriptor.flags << 16 | kind, descriptor.rights, ALL_RIGHTS])?)
    }

    pub(super) fn filestat_get(
        &mut self,
        memory: &mut Memory<'_>,
        number: u64,
        at: u64,
    ) -> Outcome {
        match self.descriptors.get(number)?.id() {
            Some(id) => self.put_filestat(memory, id, at),
            None => Ok(memory.put_u64s(at, &[0, 0, UNKNOWN, 1, 0, 0, 0, 0])?),
        }
    }

    pub(super) fn put_filestat(&mut self, memory: &mut Memory<'_>, id: FileId, at: u64) -> Outcome {
        let device = 1;
        let links = 1;
        let time = 0;
        let inode = self.disk.inode(id);
        let kind = self.file_type(id);
        let size = self.disk.size(id);
        Ok(memory.put_u64s(at, &[device, inode, kind, links, size, time, time, time])?)
    }

    pub(super) fn file_type(&self, id: FileId) -> u64 {
        if self.disk.files.is_directory(id) { DIRECTORY } else { REGULAR_FILE }
    }

    pub(super) fn prestat_get(&self, memory: &mut Memory<'_>, number: u64, at: u64) -> Outcome {
        self.check_preopened(number)?;
        let name_length = 1;
        Ok(memory.put_u64s(at, &[name_length << 32])?)
    }

    pub(super) fn prestat_dir_name(
        &self,
        memory: &mut Memory<'_>,
        number: u64,
        name: Buffer,
    ) -> Outcome {
        self.check_preopened(number)?;
        if name.length == 0 {
            return Err(Errno::NameTooLong.into());
        }
        Ok(memory.put(name.at, b"/")?)
    }

    fn check_preopened(&self, number: u64) -> Result<(), Errno> {
        match self.descriptors.get(number)?.target {
            Target::Directory(Directory { is_preopened: true, .. }) => Ok(()),
            _ => Err(Errno::BadDescriptor),
        }
    }
}
