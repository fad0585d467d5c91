//! The status of a file, as `stat` shows it. For a file of the host, it has only what is the same on each copy.

use super::Kernel;
use super::clock::{FOR_EVER, SECOND};
use super::descriptor::{Object, OpenFile, Source};
use super::pseudo_files::Device;
use crate::abi::*;
use sim_core::files::FileId;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt as _;

pub const BLOCK: u64 = 4_096;

/// The numbers of the devices. Device 0 holds the pseudo-files, such as those of `/proc`.
pub const HOST: u64 = 1;
const DISK: u64 = 2;
/// MariaDB syncs no log that is on the same device as `/dev/shm`.
const MEMORY: u64 = 3;

#[derive(Default)]
pub struct Status {
    pub device: u64,
    pub inode: u64,
    pub mode: u32,
    pub links: u64,
    pub size: u64,
    /// The bytes of its blocks.
    pub allocated: u64,
    /// The time of the last access, and of the last change.
    pub times: [u64; 2],
}

impl Status {
    pub fn pseudo_file(mode: u32, inode: u64, size: usize) -> Status {
        Status { mode, inode, size: size as u64, links: 1, ..Status::default() }
    }

    pub fn of_device(device: Device) -> Status {
        Status::pseudo_file(S_IFCHR | 0o666, 2 + device as u64, 0)
    }

    pub fn is(&self, kind: mode_t) -> bool {
        self.mode & S_IFMT == kind
    }

    pub fn blocks(&self) -> u64 {
        self.allocated.next_multiple_of(BLOCK) / 512
    }
}

pub fn inode_on_disk(id: FileId) -> u64 {
    id.number() + 2
}

impl Kernel {
    pub fn status_on_disk(&self, id: FileId) -> Status {
        let attributes = self.files.attributes(id);
        let (kind, usual, size) = match self.files.is_directory(id) {
            true => (S_IFDIR, 0o755, BLOCK),
            false => (self.kind_of(id), 0o644, self.length_of(id)),
        };
        let mode = kind | attributes.mode.unwrap_or(usual);
        let times = [attributes.accessed, attributes.modified];
        let links = if attributes.was_linked { self.files.links(id) as u64 } else { 1 };
        let device = if attributes.is_in_memory { MEMORY } else { DISK };
        Status {
            device,
            inode: inode_on_disk(id),
            mode,
            links,
            size,
            allocated: self.files.allocated(id),
            times,
        }
    }

    /// The loader tells libraries apart by their inodes. Python and Java compare the time with that of their caches.
    pub fn status_on_host(&mut self, data: &Metadata) -> Status {
        let next = self.inodes.len() as u64 + 2;
        let inode = *self.inodes.entry((data.dev(), data.ino())).or_insert(next);
        let modified = (data.mtime().max(0) as u64).saturating_mul(SECOND).min(FOR_EVER);
        let (size, modified) = if data.is_dir() { (BLOCK, 0) } else { (data.len(), modified) };
        Status {
            device: HOST,
            inode,
            mode: data.mode(),
            links: 1,
            size,
            allocated: size,
            times: [modified; 2],
        }
    }

    pub fn status_of(&mut self, open_file: &OpenFile) -> Status {
        let own = |kind: mode_t| Status::pseudo_file(kind | 0o600, 16 + open_file.id, 0);
        match &open_file.object {
            Object::File(file) => match &file.source {
                Source::Disk(id) if self.path_of(file).is_none() => {
                    Status { links: 0, ..self.status_on_disk(*id) }
                }
                Source::Disk(id) => self.status_on_disk(*id),
                Source::Host(file) => {
                    file.metadata().map(|data| self.status_on_host(&data)).unwrap_or_default()
                }
                Source::Text(text) => Status::pseudo_file(S_IFREG | 0o444, 1, text.len()),
                Source::Device(device) => Status::of_device(*device),
                Source::Directory => Status::pseudo_file(S_IFDIR | 0o555, 1, 0),
            },
            Object::Socket(_) => own(S_IFSOCK | 0o777),
            Object::Stream(_) | Object::Output(_) => own(S_IFIFO),
            _ => own(0),
        }
    }
}
