//! Folders of the cache. Each one is written under a lock, and gets its name only when it is complete.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// Change this with the format of an index, or with the rules for merging layers.
const VERSION: &str = "v1";

/// The absolute folder for this version of the cache.
pub(super) fn root(cache: &Path) -> Result<PathBuf, String> {
    let root = std::path::absolute(cache.join(VERSION)).map_err(|it| unwritable(cache, &it))?;
    if root.to_str().is_none() {
        return Err(format!(
            "{}: the path of the cache is not UTF-8. Use another folder",
            root.display()
        ));
    }
    Ok(root)
}

pub(super) fn unwritable(path: &Path, error: &io::Error) -> String {
    format!(
        "cannot write the cache at {}: {error}. Check the free space and the permissions",
        path.display()
    )
}

/// Loads a folder. If it is missing or damaged, `make` first fills a new one.
pub(super) fn get<T>(
    folder: &Path,
    load: &dyn Fn(&Path) -> Option<T>,
    make: &dyn Fn(&Path) -> Result<(), String>,
) -> Result<T, String> {
    if let Some(found) = load(folder) {
        return Ok(found);
    }
    let _lock = lock(folder).map_err(|it| unwritable(folder, &it))?;
    // Another command may have made it while this one waited.
    if let Some(found) = load(folder) {
        return Ok(found);
    }
    replace(folder, make)?;
    load(folder)
        .ok_or_else(|| format!("cannot read the cache at {}. Delete that folder", folder.display()))
}

fn lock(folder: &Path) -> io::Result<File> {
    let parent = folder.parent().unwrap_or(folder);
    fs::create_dir_all(parent)?;
    for entry in fs::read_dir(parent)? {
        let path = entry?.path();
        // A partial folder without a locked file is left from an interrupted command.
        if path.extension().is_some_and(|it| it == "partial")
            && let Ok(file) = lock_file(&path)
            && file.try_lock().is_ok()
        {
            _ = fs::remove_dir_all(&path);
        }
    }
    let file = lock_file(folder)?;
    file.lock()?;
    Ok(file)
}

fn lock_file(folder: &Path) -> io::Result<File> {
    File::options().create(true).write(true).truncate(false).open(folder.with_extension("lock"))
}

fn replace(folder: &Path, make: &dyn Fn(&Path) -> Result<(), String>) -> Result<(), String> {
    let partial = folder.with_extension("partial");
    _ = fs::remove_dir_all(&partial);
    fs::create_dir(&partial).map_err(|it| unwritable(&partial, &it))?;
    let result = make(&partial).and_then(|()| {
        // The index goes first, so that a half-deleted folder does not look complete.
        _ = fs::remove_file(folder.join("index"));
        _ = fs::remove_dir_all(folder);
        fs::rename(&partial, folder).map_err(|it| unwritable(folder, &it))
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
    fs::write(folder.join("index"), bytes).map_err(|it| unwritable(folder, &it))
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
