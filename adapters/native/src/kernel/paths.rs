//! What a path leads to: a file of the simulated disk, a [pseudo-file](super::pseudo_files), or a
//! [lower file](super::lower), in this order. Outside of a container, `/data` and `/tmp` are only on the disk.
//!
//! We follow each link ourselves, so that none leads to a hidden file.

use super::descriptor::{NamedFile, OpenFile, Source};
use super::disk::errno;
use super::lower::{LowerFile, empty_directory, name_below, names_on_host, on_host};
use super::pseudo_files::{Device, VOIDSTAR, is_hidden};
use super::{Kernel, Result, require};
use crate::HOME;
pub use crate::SHARED_MEMORY;
use crate::abi::*;
use crate::real::USER;
use sim_core::files::FileId;
use sim_core::files::path::{self, Tree};
use std::io::ErrorKind;
use std::path::Path;
use std::rc::Rc;

/// The directories of the simulated disk.
pub const WRITABLE: [&str; 3] = [HOME, "/tmp", SHARED_MEMORY];
/// Outside of a container, it is an empty directory in memory.
pub const RUNTIME: &str = "/run";
/// These would make runs differ between hosts.
const OF_THE_HOST: [&str; 3] = [RUNTIME, "/etc/localtime", "/etc/machine-id"];

pub enum Entry {
    Disk(FileId),
    Lower(LowerFile),
    Link(String),
    Text(Vec<u8>),
    Device(Device),
    /// A directory of pseudo-files.
    Directory,
    /// A descriptor of a process that is no file.
    Descriptor(Rc<OpenFile>),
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

impl Tree for Kernel {
    type Entry = Entry;
    type Error = Error;

    fn error(kind: ErrorKind) -> Error {
        errno(kind)
    }
    fn root(&self) -> Result<Entry> {
        self.lower("/")?.ok_or(ENOENT)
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
        if let Some(found) = self.voidstar_at(text) {
            return Ok(found);
        }
        let redirected = self.project.redirect(text);
        let text = redirected.as_deref().unwrap_or(text);
        let start = match base {
            _ if text.starts_with('/') => String::new(),
            Fd::CWD => self.processes[&self.pid()].directory.clone(),
            _ => self.path_of(self.any_open_file(base)?.file().ok_or(ENOTDIR)?).ok_or(ENOENT)?,
        };
        path::resolve(self, &format!("{start}/{text}"), follows)
    }

    /// An instrumented program is linked with this hidden library. So the loader finds it under each other path.
    fn voidstar_at(&self, text: &str) -> Option<Found> {
        if !text.ends_with("/libvoidstar.so") || text == VOIDSTAR {
            return None;
        }
        let entry = match &self.overlay.root {
            Some(root) => root.entry(VOIDSTAR),
            None => on_host(VOIDSTAR, VOIDSTAR, &|_| [USER; 2]),
        };
        let entry = entry.ok()?.filter(|entry| matches!(entry, Entry::Lower(_)))?;
        Some(Found {
            path: VOIDSTAR.into(),
            entry: Some(entry),
            is_on_disk: false,
            name: String::new(),
            has_slash: false,
        })
    }

    fn entry(&self, path: &str, is_on_disk: bool) -> Result<Option<Entry>> {
        if let Some(id) = self.on_disk(path).filter(|_| path != "/") {
            return Ok(Some(Entry::Disk(id)));
        }
        let shows_lower = match path.strip_prefix("/tmp/").filter(|name| !name.contains('/')) {
            // Java would find the counters of real processes here. It runs without this directory.
            Some(name) if name.starts_with("hsperfdata_") => return Err(EACCES),
            _ if !is_on_disk || self.overlay.root.is_some() => !is_on_disk,
            // The program itself may lie here.
            Some(_) => true,
            None => {
                self.own_folder.as_deref() == Some(path)
                    || self.overlay.shows(path)
                    || self.overlay.lies_within(path)
            }
        };
        if shows_lower { self.lower(path) } else { Ok(None) }
    }

    /// What is at a path, apart from the disk.
    pub(super) fn lower(&self, path: &str) -> Result<Option<Entry>> {
        if self.files.shadows(path) {
            return Ok(None);
        }

        let entry = match (self.pseudo_file(path), &self.overlay.root) {
            (Some(entry), _) => Some(entry),
            _ if is_hidden(path) => None,
            (_, Some(root)) => root.entry(path)?.or_else(|| {
                // Another container has mounted a folder that the host lacks.
                let id = self.files.find(path).ok().filter(|id| id.is_shared())?;
                self.is_mirror(id).then(|| empty_directory(path, 0o755))
            }),
            _ if path == RUNTIME => Some(empty_directory(path, 0o755)),
            _ if OF_THE_HOST.iter().any(|own| is_within(path, own)) => None,
            _ => match self.project.real(path) {
                Some(real) => self.in_project(path, &real)?,
                None => on_host(path, path, &|_| [USER; 2])?,
            },
        };

        Ok(entry.filter(
            |entry| !matches!(entry, Entry::Lower(file) if self.overlay.hides(&file.data.target)),
        ))
    }

    /// The entries of a directory that are not on the disk, with their types. A name can occur twice.
    pub fn lower_entries(&self, directory: &str) -> Vec<(String, u8)> {
        let mut names = self.pseudo_names(directory);
        match &self.overlay.root {
            _ if is_hidden(directory) => {}
            Some(root) => names.extend(root.names(directory)),
            None => match self.project.real(directory) {
                Some(real) => {
                    names.extend(names_on_host(&(real + "/")));
                    names.extend(name_below(directory, crate::HERE));
                }
                None => names.extend(names_on_host(directory)),
            },
        }

        let with_type = |name: String| {
            let kind =
                match self.lower(&format!("{}/{name}", directory.trim_end_matches('/'))).ok()?? {
                    Entry::Lower(file) => (file.data.mode >> 12) as u8,
                    Entry::Link(_) | Entry::Descriptor(_) => DT_LNK,
                    Entry::Device(_) => DT_CHR,
                    Entry::Directory => DT_DIR,
                    Entry::Text(_) | Entry::Disk(_) => DT_REG,
                };
            Some((name, kind))
        };
        names.into_iter().filter_map(with_type).collect()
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
            Entry::Lower(file) => file.is(S_IFDIR),
            other => matches!(other, Entry::Directory),
        }
    }

    /// The path that an open file has now. None if it was removed.
    pub fn path_of(&self, file: &NamedFile) -> Option<String> {
        match file.source {
            Source::Disk(id) if self.files.find(&file.path) != Ok(id) => self.search(id),
            _ => Some(file.path.clone()),
        }
    }

    pub(super) fn search(&self, wanted: FileId) -> Option<String> {
        if self.files.links(wanted) == 0 {
            None
        } else if wanted.is_shared() {
            self.shared_mounts().iter().find_map(|mount| self.search_in(mount, wanted))
        } else {
            self.search_in("", wanted)
        }
    }

    fn search_in(&self, directory: &str, wanted: FileId) -> Option<String> {
        let id = self.files.find(&format!("{directory}/")).ok()?;
        self.files.list(id).ok()?.find_map(|(name, id)| match id == wanted {
            true => Some(format!("{directory}/{name}")),
            false if self.files.is_directory(id) => {
                self.search_in(&format!("{directory}/{name}"), wanted)
            }
            false => None,
        })
    }

    /// Refuses a change outside of the simulated disk.
    pub fn read_only(&mut self, path: &str) -> Error {
        // A real container gets the same error.
        if self.overlay.root.is_some() {
            return EROFS;
        }
        let what = format!("tried to change {path:?}, which is not on the simulated disk");
        self.refuse(what, EROFS)
    }

    /// Fails if the permissions at a resolved path of an image forbid a change.
    pub fn check_permission(&mut self, path: &str) -> Result<()> {
        if self.overlay.root.as_ref().is_some_and(|root| root.knows_owners(path))
            && !self.process().user.is_privileged()
            && (self.is_covered(path) || path == "/dev")
            && let Some(entry) = self.entry(path, false)?
            && (matches!(entry, Entry::Disk(_) | Entry::Lower(_)) || self.is_in_docker())
        {
            let status = self.status_of_entry(path, &entry);
            require(self.process().user.may_write(status.mode, status.owner), EACCES)?;
        }
        Ok(())
    }

    /// Fails unless a guest may change this name. After it, the disk has the directory of the name.
    pub fn check_changeable(&mut self, found: &Found) -> Result<()> {
        self.check_permission(&found.path[..found.path.rfind('/').unwrap_or(0).max(1)])?;
        match found.entry {
            None | Some(Entry::Disk(_)) if found.is_on_disk => Ok(()),
            None | Some(Entry::Disk(_)) if self.is_covered(&found.path) => {
                self.mirror_parents(&found.path)
            }
            _ => Err(self.read_only(&found.path)),
        }
    }
}
