//! Marks the entries of the cache that a command uses, so that no command removes them.
//!
//! A lease is a locked file that lists entries. It needs one descriptor for any number of layers, and it also ends
//! when its process is killed. One lock for the whole cache keeps new leases and removals apart.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use super::cache;

#[derive(Debug)]
pub(super) struct Lease {
    root: PathBuf,
    /// A read-only cache has no such file.
    file: Option<(PathBuf, File)>,
    unwanted: OnceLock<Vec<PathBuf>>,
}

impl Lease {
    /// Protects entries, which need not exist yet.
    pub(super) fn take(root: &Path, entries: &[PathBuf]) -> Result<Lease, String> {
        let file = match write(root, entries) {
            Ok(file) => Some(file),
            Err(error)
                if matches!(
                    error.kind(),
                    ErrorKind::ReadOnlyFilesystem | ErrorKind::PermissionDenied
                ) =>
            {
                None
            }
            Err(error) => return Err(cache::unwritable(root, &error)),
        };
        Ok(Lease { root: root.to_owned(), file, unwanted: OnceLock::new() })
    }

    /// Removes these entries when the lease ends, unless another lease has them.
    pub(super) fn discard(&self, entries: Vec<PathBuf>) {
        _ = self.unwanted.set(entries);
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        let Some((path, file)) = self.file.take() else { return };
        _ = fs::remove_file(path);
        drop(file);
        if let Some(entries) = self.unwanted.get()
            && let Ok(locked) = Locked::new(&self.root)
        {
            entries.iter().for_each(|entry| _ = locked.remove(entry));
        }
    }
}

fn write(root: &Path, entries: &[PathBuf]) -> io::Result<(PathBuf, File)> {
    let _locked = Locked::new(root)?;
    let mut paths = (0..u32::MAX).map(|number| root.join("leases").join(number.to_string()));
    let path = paths.find(|path| !path.exists()).ok_or(ErrorKind::AlreadyExists)?;
    // Another command can know the cache under another path.
    let names = entries.iter().filter_map(|entry| entry.strip_prefix(root).ok()?.to_str());
    fs::write(&path, Vec::from_iter(names).join("\n"))?;
    let file = File::open(&path)?;
    file.lock_shared()?;
    Ok((path, file))
}

/// While this exists, no lease starts.
pub(super) struct Locked {
    _file: File,
    used: BTreeSet<PathBuf>,
}

impl Locked {
    /// Also removes the leases of commands that have ended.
    pub(super) fn new(root: &Path) -> io::Result<Locked> {
        let folder = root.join("leases");
        let mut used = BTreeSet::new();
        fs::create_dir_all(&folder)?;
        let file = cache::lock_file(&folder)?;
        file.lock()?;

        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            match File::options().read(true).write(true).open(&path) {
                Ok(lease) if lease.try_lock().is_ok() => _ = fs::remove_file(path),
                Ok(lease) => {
                    used.extend(io::read_to_string(lease)?.lines().map(|name| root.join(name)))
                }
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Locked { _file: file, used })
    }

    /// Removes an entry unless it is in use, and returns whether it did.
    pub(super) fn remove(&self, entry: &Path) -> bool {
        !self.used.contains(entry) && cache::remove(entry).is_ok()
    }
}
