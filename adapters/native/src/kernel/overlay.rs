//! Changes of [lower files](super::lower) go to the simulated disk, under the same path.
//!
//! A file is copied before its first change, and the disk shadows the lower file from then on. A lower directory stays
//! one. Its new entries and its attributes lie in a *mirror* on the disk, which no path leads to. Copies and mirrors
//! are safe at once, so a crash can undo only what the guest itself has done.

use super::lower::{LowerFile, Root};
use super::paths::{Entry, Found, RUNTIME, WRITABLE, host_error, is_within};
use super::pseudo_files::is_hidden;
use super::{Kernel, Result, require};
use crate::abi::*;
use crate::real::bytes_of;
use crate::{Content, PROVIDED};
use sim_core::files::{FileId, LARGEST_FILE};
use sim_core::sorted::VecSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// Marks the mode of a mirror. No guest can set this bit.
pub const MIRROR: u32 = 1 << 16;

#[derive(Clone, Default)]
pub struct Overlay {
    /// None if guests see the files of the host.
    pub root: Option<Rc<Root>>,
    /// The directories of the host that show even below `/data` and `/tmp`. They have no final slash.
    directories: VecSet<String>,
    /// The paths of the host that do not exist for guests, with all below them.
    hidden: VecSet<String>,
}

/// The directories on the way to a path, from the top, without the root.
pub(super) fn parents(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices('/').skip(1).map(|(end, _)| &path[..end])
}

impl Overlay {
    /// Returns the path of the directory without links.
    pub fn add(&mut self, directory: &str) -> std::result::Result<String, String> {
        let cannot = |why: &str| format!("cannot start in the folder {directory}: {why}");
        let path = std::fs::canonicalize(directory).map_err(|why| cannot(&why.to_string()))?;
        match path.to_str() {
            None => Err(cannot("its path is not UTF-8")),
            Some(_) if !path.is_dir() => Err(cannot("it is a file")),
            Some(path) if is_hidden(path) || is_within(path, RUNTIME) || self.hides(path) => {
                Err(cannot("simulated machines do not see it. Use another folder"))
            }
            Some(path) => {
                self.directories.insert(path.trim_end_matches('/').to_owned());
                Ok(path.to_owned())
            }
        }
    }

    /// The path need not exist yet.
    pub fn hide(&mut self, path: &str) {
        let path = Path::new(".").join(path);
        let resolved = path.ancestors().find_map(|start| {
            let whole = start.canonicalize().ok()?.join(path.strip_prefix(start).ok()?);
            PathBuf::from_iter(&whole).to_str().map(String::from)
        });
        self.hidden.extend(resolved);
    }

    pub fn hides(&self, path: &str) -> bool {
        !self.hidden.is_empty()
            && parents(path).chain([path]).any(|part| self.hidden.contains(part))
    }

    /// Whether this path lies in one of the directories.
    pub fn shows(&self, path: &str) -> bool {
        self.directories.iter().any(|directory| is_within(path, directory)) && !is_hidden(path)
    }

    /// Whether one of the directories lies at or below this path.
    pub fn lies_within(&self, path: &str) -> bool {
        self.directories.iter().any(|directory| is_within(directory, path))
    }
}

impl Kernel {
    /// Whether guests can change a lower file at this path, or create one there.
    pub fn is_covered(&self, path: &str) -> bool {
        let parent = path.rsplit_once('/').map_or("", |(parent, _)| parent);
        match &self.overlay.root {
            // A container can add to its `/dev`, but cannot replace the devices.
            _ if is_within(path, "/dev") && self.is_in_docker() => {
                matches!(self.pseudo_file(path), None | Some(Entry::Lower(_)))
            }
            _ if is_hidden(path) || is_within(path, PROVIDED) => false,
            Some(root) => !root.mount_of(path).is_read_only,
            None => {
                self.overlay.shows(path)
                    || self.network.host.is_some() && !WRITABLE.contains(&parent)
            }
        }
    }

    pub fn is_mirror(&self, id: FileId) -> bool {
        self.files.attributes(id).mode.is_some_and(|mode| mode & MIRROR != 0)
    }

    /// What the disk has at a path, unless it is a mirror.
    pub fn on_disk(&self, path: &str) -> Option<FileId> {
        self.files.find(path).ok().filter(|id| !self.is_mirror(*id))
    }

    /// Makes sure that the disk has a directory that guests see.
    pub fn mirror(&mut self, directory: &str) -> Result<FileId> {
        for path in ["/"].into_iter().chain(parents(directory)).chain([directory]) {
            let known = self.files.find(path).ok().filter(|id| path != "/" || self.is_mirror(*id));
            if known.is_none()
                && let Some(entry) = self.lower(path)?
            {
                self.take_room(0)?;
                let status = self.status_of_entry(path, &entry);
                self.files.provide_parents(path);
                self.files.provide_directory(path);

                let is_in_memory = match &self.overlay.root {
                    Some(_) if is_within(path, "/dev") => true,
                    Some(root) => matches!(root.mount_of(path).content, Content::Memory),
                    None => path == RUNTIME,
                };
                self.files.change_attributes(
                    self.files.find(path).or(Err(ENOENT))?,
                    |attributes| {
                        attributes.mode = Some(MIRROR | status.mode);
                        attributes.owner = Some(status.owner);
                        [attributes.accessed, attributes.modified] = status.times;
                        attributes.is_in_memory = is_in_memory;
                    },
                );
            }
        }
        self.files.find(directory).or(Err(ENOENT))
    }

    pub(super) fn mirror_parents(&mut self, path: &str) -> Result<()> {
        self.mirror(parents(path).last().unwrap_or("/")).map(drop)
    }

    /// A mount cannot be removed or replaced.
    pub fn check_no_mount(&self, path: &str) -> Result<()> {
        require(
            self.overlay.root.as_ref().is_none_or(|root| root.mount_of(path).target != path),
            EBUSY,
        )
    }

    /// Moves a covered entry to the disk, so that a call can change it. A directory must have no lower entries.
    pub fn copy_up(&mut self, found: &mut Found) -> Result<()> {
        if self.is_covered(&found.path) { self.copy(found) } else { Ok(()) }
    }

    /// Before a lower file is mapped. Otherwise the mapping would miss the changes of other machines.
    pub fn copy_if_shared(&mut self, path: &str) -> Result<()> {
        match self.files.shared_path(path).and_then(|_| self.find_text(Fd::CWD, path, false).ok()) {
            Some(mut found) => self.copy(&mut found),
            None => Ok(()),
        }
    }

    fn copy(&mut self, found: &mut Found) -> Result<()> {
        let path = &found.path;
        let Some(entry @ (Entry::Link(_) | Entry::Text(_) | Entry::Lower(_))) = &found.entry else {
            return Ok(());
        };

        let status = self.status_of_entry(path, entry);
        let id = match entry {
            Entry::Link(target) => self.provide(path, &bytes_of(target))?,
            Entry::Text(text) => self.provide(path, text)?,
            Entry::Lower(file) if file.is(S_IFREG) => self.copy_content(file)?,
            _ if status.is(S_IFDIR) => {
                require(self.lower_entries(path).is_empty(), ENOTEMPTY)?;
                self.mirror(path)?
            }
            _ => self.provide(path, &[])?,
        };

        self.files.change_attributes(id, |attributes| {
            attributes.mode = Some(status.mode);
            attributes.owner = Some(status.owner);
            [attributes.accessed, attributes.modified] = status.times;
        });

        self.files.shadow(path);
        self.note_copy(path, id);
        found.entry = Some(Entry::Disk(id));
        Ok(())
    }

    fn copy_content(&mut self, file @ LowerFile { path, data, .. }: &LowerFile) -> Result<FileId> {
        if data.size > LARGEST_FILE {
            return Err(self.disk_error(ErrorKind::FileTooLarge));
        }
        self.note_use(file);
        self.provide(path, &std::fs::read(&data.target).map_err(host_error)?)
    }

    fn provide(&mut self, path: &str, bytes: &[u8]) -> Result<FileId> {
        self.mirror_parents(path)?;
        self.take_room(bytes.len() as u64)?;
        self.files.provide_parents(path);
        self.files.provide_file(path, bytes).map_err(|error| self.disk_error(error))
    }
}
