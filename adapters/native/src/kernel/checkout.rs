//! The files of the user's [project](crate::Project) and mounts, without what differs between two checkouts.

use super::lower::{LowerFile, empty_directory, names_on_host, on_host};
use super::paths::{Entry, RUNTIME, is_within};
use super::pseudo_files::is_hidden;
use super::{Kernel, Result};
use crate::HERE;
use crate::abi::*;
use crate::real::USER;

/// The time of each file, in seconds: the start of 2023. All wall clocks start later.
const MODIFIED: u64 = 1_672_531_200;

/// Whether a path belongs to a library of Python. Without its caches, each start would take seconds.
fn is_installed(real: &str, depth: usize) -> bool {
    let mut folders = real.rmatch_indices('/').take(depth).map(|(end, _)| &real[..end]);
    real.contains("/lib/python")
        || real.contains("-packages/")
        || folders
            .any(|folder| names_on_host(folder).iter().any(|name| name.ends_with(".dist-info")))
}

/// The entry at `real`, which guests see at `path`. `rest` is the part of it below the project or the mount.
pub fn in_checkout(real: &str, path: &str, rest: &str) -> Result<Option<Entry>> {
    let is_installed = || is_installed(real, rest.matches('/').count());
    let mut entry = on_host(real, path, &|_| [USER; 2])?;
    if let Some(Entry::Lower(file)) = &mut entry {
        if real.ends_with("/__pycache__") && !is_installed() {
            return Ok(None);
        }
        // Python and Java compare these times with their caches.
        let has_cache = real.ends_with(".jar") || real.ends_with(".py") && is_installed();
        if file.is(S_IFREG) && !has_cache {
            file.data.modified = MODIFIED;
        }
        // The usual values of `umask` differ in this bit.
        if file.data.mode & libc::S_IWOTH == 0 {
            file.data.mode &= !libc::S_IWGRP;
        }
        file.is_of_user = !path.starts_with(crate::project::BUILT);
    }
    Ok(entry)
}

impl Kernel {
    /// The entry at a fixed path, with the real one behind it.
    pub(super) fn in_project(&self, path: &str, real: &str) -> Result<Option<Entry>> {
        let rest = path.strip_prefix(HERE);
        if rest.is_none() {
            if is_within(HERE, path) {
                return Ok(Some(empty_directory(path, 0o755)));
            }
            if let Some(fixed) = self.project.on_the_way(real).filter(|fixed| *fixed != path) {
                return Ok(Some(Entry::Link(fixed.into())));
            }
            if is_hidden(real) || is_within(real, RUNTIME) {
                return Ok(None);
            }
        }
        Ok(match in_checkout(real, path, rest.unwrap_or("/"))? {
            Some(Entry::Link(target)) => Some(Entry::Link(self.project.fixed(&target))),
            other => other,
        })
    }

    /// Notes that a program reads or executes a file.
    pub fn note_use(&mut self, file: &LowerFile) {
        self.note_host_file(&file.data.target, file.is_of_user);
    }

    pub fn note_host_file(&mut self, real: &str, is_of_user: bool) {
        if self.host_files.insert(real.into()) && is_of_user {
            self.turn.opened.push(real.into());
        }
    }
}
