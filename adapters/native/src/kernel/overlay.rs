//! Directories of the host that guests can change. The changes go to the simulated disk, under the same path.
//!
//! A file is copied before its first change, and the host's file is hidden from then on. A directory of the host stays
//! one. Its new entries lie in a *mirror* on the disk, which no path leads to.

use super::paths::{Entry, Found, host_error, is_within};
use super::pseudo_files::is_hidden;
use super::{Kernel, Result, require};
use crate::abi::*;
use sim_core::files::{FileId, LARGEST_FILE};
use std::collections::BTreeSet;
use std::fs::Metadata;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The mode of a mirror. It has a bit that no guest can set.
const MIRROR: u32 = 1 << 16 | S_IFDIR | 0o755;

#[derive(Clone, Default)]
pub struct Overlay {
    /// Without a final slash, so the root is empty.
    directories: BTreeSet<String>,
    /// The paths of the host that do not exist for guests, with all below them.
    hidden: BTreeSet<String>,
}

/// The directories on the way to a path, from the top, without the root.
fn parents(path: &str) -> impl Iterator<Item = &str> {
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
            Some(path) if is_hidden(path) || self.hides(path) => {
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
        !self.hidden.is_empty() && parents(path).chain([path]).any(|it| self.hidden.contains(it))
    }

    /// Whether guests can change this path.
    pub fn covers(&self, path: &str) -> bool {
        self.directories.iter().any(|directory| is_within(path, directory)) && !is_hidden(path)
    }

    /// Whether one of the directories lies at or below this path.
    pub fn lies_within(&self, path: &str) -> bool {
        self.directories.iter().any(|directory| is_within(directory, path))
    }
}

impl Kernel {
    /// What the disk has at a path, unless it is a mirror.
    pub(super) fn on_disk(&self, path: &str) -> Option<FileId> {
        self.files.find(path).ok().filter(|id| self.files.attributes(*id).mode != Some(MIRROR))
    }

    pub(super) fn mirror_parents(&mut self, path: &str) -> Result<()> {
        for parent in parents(path) {
            if self.files.find(parent).is_err() {
                let id = self.create(parent, true, 0)?;
                self.files.change_attributes(id, |it| it.mode = Some(MIRROR));
            }
        }
        Ok(())
    }

    /// Moves a covered entry of the host to the disk, so that a call can change it. A directory must be empty.
    pub fn copy_up(&mut self, found: &mut Found, needs_content: bool) -> Result<()> {
        let path = &found.path;
        let id = match &found.entry {
            _ if !self.overlay.covers(path) => return Ok(()),
            Some(Entry::Link(target)) => {
                let free = Found { path: path.clone(), entry: None, name: String::new(), ..*found };
                self.create_special(&free, S_IFLNK, target)?
            }
            Some(Entry::Host(data)) => self.copy_from_host(path, data, needs_content)?,
            _ => return Ok(()),
        };
        self.overlay.hidden.insert(path.clone());
        found.entry = Some(Entry::Disk(id));
        Ok(())
    }

    fn copy_from_host(
        &mut self,
        path: &str,
        data: &Metadata,
        needs_content: bool,
    ) -> Result<FileId> {
        let mut content = Vec::new();
        if data.is_dir() {
            require(self.entries_on_host(path)?.is_empty(), ENOTEMPTY)?;
        } else if needs_content && data.len() > LARGEST_FILE {
            return Err(self.disk_error(ErrorKind::FileTooLarge));
        } else if needs_content {
            content = std::fs::read(path).map_err(host_error)?;
            self.host_files.insert(path.to_owned());
        }
        self.mirror_parents(path)?;
        let id = self.files.find(path).or_else(|_| self.create(path, data.is_dir(), 0))?;
        if !content.is_empty() {
            // An empty copy must not stay in the place of the file.
            self.write_file(id, 0, &content).inspect_err(|_| _ = self.files.remove(path))?;
            self.files.store(id);
        }
        let status = self.status_on_host(data);
        self.files.change_attributes(id, |attributes| {
            attributes.mode = Some(status.mode);
            [attributes.accessed, attributes.modified] = status.times;
        });
        Ok(id)
    }
}
