//! What a path leads to. `/data` and `/tmp` are on the simulated disk. All else is the host's and read-only, or
//! a [pseudo-file](super::pseudo_files), or part of an [overlay](super::overlay).
//!
//! We follow each link ourselves, so that none leads to a hidden file.

use super::descriptor::{NamedFile, Source};
use super::disk::errno;
use super::pseudo_files::{Device, is_hidden};
use super::{Kernel, Result, require};
use crate::HOME;
use crate::abi::*;
use sim_core::files::FileId;
use sim_core::files::path::{self, Tree};
use std::fs::Metadata;
use std::io::ErrorKind;
use std::path::Path;

/// The directories of the simulated disk.
pub const WRITABLE: [&str; 3] = [HOME, "/tmp", SHARED_MEMORY];
/// Where `/dev/shm` leads.
pub const SHARED_MEMORY: &str = "/shm";

pub enum Entry {
    Disk(FileId),
    /// A regular file or a directory.
    Host(Metadata),
    Link(String),
    Text(Vec<u8>),
    Device(Device),
    /// A directory of pseudo-files.
    Directory,
    /// A descriptor of the process that is no file.
    Descriptor(Fd),
}

pub type Found = path::Found<Entry>;

/// If a program lies below `/data` on the host: the entry of `/data` that contains it.
pub(super) fn own_folder(program: &Path) -> Option<String> {
    Some(format!("{HOME}/{}", program.strip_prefix(HOME).ok()?.iter().next()?.to_str()?))
}

/// Whether a path is this directory, or lies below it.
pub fn is_within(path: &str, directory: &str) -> bool {
    path.strip_prefix(directory).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

pub fn host_error(error: std::io::Error) -> Error {
    error.raw_os_error().map_or(EIO, Error::Number)
}

fn on_host(path: &str) -> Result<Option<Entry>> {
    match std::fs::symlink_metadata(path).map_err(host_error) {
        Err(ENOENT) => Ok(None),
        Err(error) => Err(error),
        Ok(data) if data.is_symlink() => {
            let target = std::fs::read_link(path).map_err(host_error)?;
            Ok(target.to_str().map(|target| Entry::Link(target.to_owned())))
        }
        // A socket, a pipe or a device would lead out of the simulation.
        Ok(data) => Ok((data.is_file() || data.is_dir()).then_some(Entry::Host(data))),
    }
}

impl Tree for Kernel {
    type Entry = Entry;
    type Error = Error;

    fn error(kind: ErrorKind) -> Error {
        errno(kind)
    }
    fn root(&self) -> Result<Entry> {
        on_host("/")?.ok_or(ENOENT)
    }
    fn child(&self, parent: &Entry, path: &str) -> Result<Option<Entry>> {
        self.entry(path, Self::is_on_disk(parent))
    }
    fn can_enter(&self, entry: &Entry) -> bool {
        self.is_directory(entry)
    }
    fn is_on_disk(entry: &Entry) -> bool {
        matches!(entry, Entry::Disk(_))
    }
    fn leads_to(&self, entry: &Entry) -> Option<String> {
        self.target_of(entry)
    }
}

impl Kernel {
    /// Resolves the path at an address of the guest. A relative one starts at the descriptor `base`.
    pub fn find(&self, base: Fd, at: Address, follows: bool) -> Result<Found> {
        self.find_text(base, &self.memory().path(at)?, follows)
    }

    pub fn find_text(&self, base: Fd, text: &str, follows: bool) -> Result<Found> {
        require(!text.is_empty(), ENOENT)?;
        let start = match base {
            _ if text.starts_with('/') => String::new(),
            Fd::CWD => self.processes[&self.pid()].directory.clone(),
            _ => self.path_of(self.any_open_file(base)?.file().ok_or(ENOTDIR)?).ok_or(ENOENT)?,
        };
        path::resolve(self, &format!("{start}/{text}"), follows)
    }

    fn entry(&self, path: &str, is_on_disk: bool) -> Result<Option<Entry>> {
        let from_host = || if self.overlay.hides(path) { Ok(None) } else { on_host(path) };
        let is_writable = is_on_disk || WRITABLE.contains(&path);
        let is_covered = self.overlay.covers(path);
        if (is_writable || is_covered)
            && let Some(id) = self.on_disk(path)
        {
            return Ok(Some(Entry::Disk(id)));
        }
        if !is_writable {
            return match self.pseudo_file(path) {
                None if !is_hidden(path) => from_host(),
                entry => Ok(entry),
            };
        }
        match path.strip_prefix("/tmp/").filter(|name| !name.contains('/')) {
            // Java would find the counters of real processes here. It runs without this directory.
            Some(name) if name.starts_with("hsperfdata_") => Err(EACCES),
            // The program itself may lie here.
            Some(_) => from_host(),
            _ if self.own_folder.as_deref() == Some(path) => from_host(),
            _ if is_covered || self.overlay.lies_within(path) => from_host(),
            _ => Ok(None),
        }
    }

    /// The names in a directory of the host that are not hidden, with their types.
    pub fn entries_on_host(&self, directory: &str) -> Result<Vec<(String, u8)>> {
        let entries = std::fs::read_dir(directory).map_err(host_error)?.flatten();
        let visible = entries.filter_map(|entry| {
            let kind = match entry.file_type().ok()? {
                it if it.is_symlink() => DT_LNK,
                it if it.is_dir() => DT_DIR,
                _ => DT_REG,
            };
            let name = entry.file_name().into_string().ok()?;
            (!self.overlay.hides(entry.path().to_str()?)).then_some((name, kind))
        });
        Ok(visible.collect())
    }

    /// Where it leads, if it is a symbolic link.
    pub fn target_of(&self, entry: &Entry) -> Option<String> {
        match entry {
            Entry::Link(target) => Some(target.clone()),
            Entry::Disk(id) => self.link_target(*id),
            _ => None,
        }
    }

    pub fn is_directory(&self, entry: &Entry) -> bool {
        match entry {
            Entry::Disk(id) => self.files.is_directory(*id),
            Entry::Host(data) => data.is_dir(),
            other => matches!(other, Entry::Directory),
        }
    }

    /// The path that an open file has now. None if it was removed.
    pub fn path_of(&self, file: &NamedFile) -> Option<String> {
        match file.source {
            Source::Disk(id) if self.files.find(&file.path) != Ok(id) => self.search("", id),
            _ => Some(file.path.clone()),
        }
    }

    fn search(&self, directory: &str, wanted: FileId) -> Option<String> {
        let id = self.files.find(&format!("{directory}/")).ok()?;
        self.files.list(id).ok()?.find_map(|(name, id)| match id == wanted {
            true => Some(format!("{directory}/{name}")),
            false if self.files.is_directory(id) => {
                self.search(&format!("{directory}/{name}"), wanted)
            }
            false => None,
        })
    }

    /// Refuses a change outside of the simulated disk.
    pub fn read_only(&mut self, path: &str) -> Error {
        let what = format!("tried to change {path:?}, which is not on the simulated disk");
        self.refuse(what, EROFS)
    }

    /// Fails unless a guest may change this name. After it, the disk has the directory of the name.
    pub fn check_changeable(&mut self, found: &Found) -> Result<()> {
        match found.entry {
            None | Some(Entry::Disk(_)) if found.is_on_disk => Ok(()),
            None | Some(Entry::Disk(_)) if self.overlay.covers(&found.path) => {
                self.mirror_parents(&found.path)
            }
            _ => Err(self.read_only(&found.path)),
        }
    }
}
