//! Folders of the cache. Each one is written under a lock, and gets its name only when it is complete.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use super::trim;

/// Change this with the format of an index, or with the rules for merging layers.
const VERSION: &str = "v1";

/// Creates the folder for this version of the cache, and returns its absolute path.
pub(super) fn root(cache: &Path) -> Result<PathBuf, String> {
    let root =
        std::path::absolute(cache.join(VERSION)).map_err(|error| unwritable(cache, &error))?;
    if root.to_str().is_none() {
        return Err(format!(
            "{}: the path of the cache is not UTF-8. Use another folder",
            root.display()
        ));
    }
    // The outer folder can belong to another user, as a mount does. The inner one protects all contents.
    _ = make_private(cache);
    match make_private(&root) {
        Err(error) if error.kind() != io::ErrorKind::ReadOnlyFilesystem => Err(format!(
            "{}: cannot make a private folder for the cache: {error}. Name a folder of your own in SPLITBRAIN_CACHE",
            root.display()
        )),
        _ => Ok(root),
    }
}

#[cfg(unix)]
fn make_private(folder: &Path) -> io::Result<()> {
    use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
    fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    if folder.metadata()?.permissions().mode() & 0o077 != 0 {
        fs::set_permissions(folder, PermissionsExt::from_mode(0o700))?;
    }
    Ok(())
}

#[cfg(not(unix))]
fn make_private(folder: &Path) -> io::Result<()> {
    fs::create_dir_all(folder)
}

pub(super) fn unwritable(path: &Path, error: &io::Error) -> String {
    format!(
        "cannot write the cache at {}: {error}. Check the free space and the permissions",
        path.display()
    )
}

/// Loads a folder, for which the caller has a lease. If it is missing or damaged, `make` first fills a new one.
pub(super) fn get<T>(
    folder: &Path,
    load: &dyn Fn(&Path) -> Option<T>,
    make: &dyn Fn(&Path) -> Result<(), String>,
) -> Result<T, String> {
    if let Some(found) = load(folder) {
        return Ok(found);
    }
    let _lock = lock(folder).map_err(|error| unwritable(folder, &error))?;
    // Another command may have made it while this one waited.
    if let Some(found) = load(folder) {
        return Ok(found);
    }
    // The first request cleans up if this command is interrupted.
    trim::request(folder);
    replace(folder, make)?;
    trim::request(folder);
    load(folder)
        .ok_or_else(|| format!("cannot read the cache at {}. Delete that folder", folder.display()))
}

fn lock(folder: &Path) -> io::Result<File> {
    let parent = folder.parent().unwrap_or(folder);
    fs::create_dir_all(parent)?;
    let file = lock_file(folder)?;
    file.lock()?;
    Ok(file)
}

/// Removes a folder that has no lease, with its lock and its partial copy.
pub(super) fn remove(folder: &Path) -> io::Result<()> {
    // The index goes first, so that a half-deleted folder does not look complete.
    if has_index(folder) {
        fs::remove_file(folder.join("index"))?;
    }
    _ = fs::remove_dir_all(folder);
    _ = fs::remove_dir_all(folder.with_extension("partial"));
    _ = fs::remove_file(folder.with_extension("lock"));
    Ok(())
}

pub(super) fn lock_file(folder: &Path) -> io::Result<File> {
    File::options().create(true).write(true).truncate(false).open(folder.with_extension("lock"))
}

fn replace(folder: &Path, make: &dyn Fn(&Path) -> Result<(), String>) -> Result<(), String> {
    let partial = folder.with_extension("partial");
    _ = fs::remove_dir_all(&partial);
    fs::create_dir(&partial).map_err(|error| unwritable(&partial, &error))?;
    let result = make(&partial).and_then(|()| {
        // The index goes first, so that a half-deleted folder does not look complete.
        _ = fs::remove_file(folder.join("index"));
        _ = fs::remove_dir_all(folder);
        fs::rename(&partial, folder).map_err(|error| unwritable(folder, &error))
    });
    _ = fs::remove_dir_all(&partial);
    result
}

pub(super) fn checksum(bytes: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(bytes);
    crc.sum()
}

pub(super) fn write_index(folder: &Path, mut bytes: Vec<u8>) -> Result<(), String> {
    // The sum is inverted, so that a file of zeros is not valid.
    bytes.extend_from_slice(&(!checksum(&bytes)).to_le_bytes());
    fs::write(folder.join("index"), bytes).map_err(|error| unwritable(folder, &error))
}

/// The index of a folder, unless it is missing or damaged.
pub(super) fn read_index(folder: &Path) -> Option<Vec<u8>> {
    let mut bytes = fs::read(folder.join("index")).ok()?;
    let sum = bytes.split_off(bytes.len().checked_sub(4)?);
    (sum == (!checksum(&bytes)).to_le_bytes()).then_some(bytes)
}

pub(super) fn has_index(folder: &Path) -> bool {
    folder.join("index").is_file()
}
