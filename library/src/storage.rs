//! Where scenarios and failures are stored: on the disk, or in memory if the command runs inside a web page.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // the times of files are real

use std::fs;
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, SystemTime};

/// Learns of each file in memory that is written. A file without content has been removed.
pub type Watcher = fn(&Path, Option<&[u8]>);

/// The path and the content of each file, the oldest first.
type Files = Vec<(PathBuf, Arc<[u8]>)>;

struct Memory {
    files: Mutex<Files>,
    watcher: Watcher,
}

static MEMORY: OnceLock<Memory> = OnceLock::new();

/// From now on, these are the only files. The oldest comes first.
pub fn use_memory(files: Vec<(PathBuf, Vec<u8>)>, watcher: Watcher) {
    let files = files.into_iter().map(|(path, bytes)| (plain(&path), bytes.into())).collect();
    let _ = MEMORY.set(Memory { files: Mutex::new(files), watcher });
}

impl Memory {
    fn files(&self) -> MutexGuard<'_, Files> {
        self.files.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The index of a file by age, and its content.
    fn find(&self, path: &Path) -> Option<(usize, Arc<[u8]>)> {
        let path = plain(path);
        let files = self.files();
        let index = files.iter().position(|(known, _)| *known == path)?;
        Some((index, files[index].1.clone()))
    }

    fn set(&self, path: &Path, content: Option<&[u8]>) {
        let path = plain(path);
        let mut files = self.files();
        (self.watcher)(&path, content);
        files.retain(|(known, _)| *known != path);
        files.extend(content.map(|bytes| (path, bytes.into())));
    }

    fn list(&self, folder: &Path) -> Vec<PathBuf> {
        let own = plain(folder);
        let files = self.files();
        let inside = files.iter().filter(|(path, _)| path.parent() == Some(&own));
        inside.filter_map(|(path, _)| Some(folder.join(path.file_name()?))).collect()
    }
}

/// A path without `./`.
fn plain(path: &Path) -> PathBuf {
    path.components().filter(|part| *part != Component::CurDir).collect()
}

/// Whether the files are in memory.
pub fn is_in_memory() -> bool {
    MEMORY.get().is_some()
}

/// Whether this is a regular file.
pub fn is_file(path: impl AsRef<Path>) -> bool {
    match MEMORY.get() {
        Some(memory) => memory.find(path.as_ref()).is_some(),
        None => path.as_ref().is_file(),
    }
}

/// Whether this is a directory.
pub fn is_dir(path: impl AsRef<Path>) -> bool {
    match MEMORY.get() {
        Some(memory) => !memory.list(path.as_ref()).is_empty(),
        None => path.as_ref().is_dir(),
    }
}

/// Whether anything has this path. On the disk, that includes pipes and devices.
pub fn exists(path: impl AsRef<Path>) -> bool {
    match MEMORY.get() {
        Some(_) => is_file(&path) || is_dir(&path),
        None => path.as_ref().exists(),
    }
}

/// A file to read, and its number of bytes.
///
/// # Errors
///
/// If it cannot be opened.
pub fn open(path: &Path) -> io::Result<(Box<dyn Read>, u64)> {
    let Some(memory) = MEMORY.get() else {
        let length = fs::metadata(path)?.len();
        return Ok((Box::new(fs::File::open(path)?), length));
    };
    let missing =
        || io::Error::new(io::ErrorKind::NotFound, "open this file in the playground first");
    let (_, bytes) = memory.find(path).ok_or_else(missing)?;
    let length = bytes.len() as u64;
    Ok((Box::new(io::Cursor::new(bytes)), length))
}

/// The entries of a directory, in no particular order.
///
/// # Errors
///
/// If it cannot be read.
pub fn list(folder: &Path) -> io::Result<Vec<PathBuf>> {
    match MEMORY.get() {
        Some(memory) => Ok(memory.list(folder)),
        None => Ok(fs::read_dir(folder)?.flatten().map(|entry| entry.path()).collect()),
    }
}

/// The scenarios and failure files in a directory and in those below it, in order. None if there is no such directory.
///
/// # Errors
///
/// If a directory cannot be read.
pub fn regressions(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let entries = match list(folder) {
        Ok(entries) => entries,
        Err(e) if e.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(e) => return Err(format!("cannot read {}: {e}", folder.display())),
    };

    let mut files = Vec::new();
    for path in entries {
        if is_dir(&path) {
            files.append(&mut regressions(&path)?);
        } else if has_ending(&path, "toml") || has_ending(&path, "json") {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

/// The failure files directly in a directory, sorted. There are none if it does not exist.
///
/// # Errors
///
/// If the directory cannot be read.
pub fn failures(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let mut paths = regressions(folder)?;
    paths.retain(|path| path.parent() == Some(folder) && has_ending(path, "json"));
    Ok(paths)
}

/// Whether the name of a file has this ending, in any letter case.
pub fn has_ending(path: &Path, ending: &str) -> bool {
    path.extension().is_some_and(|its| its.eq_ignore_ascii_case(ending))
}

/// Writes a file if the files are in memory. Otherwise it returns false.
pub(crate) fn write_in_memory(path: &Path, content: &[u8]) -> bool {
    MEMORY.get().map(|memory| memory.set(path, Some(content))).is_some()
}

pub(crate) fn remove(path: &Path) -> io::Result<()> {
    let Some(memory) = MEMORY.get() else { return fs::remove_file(path) };
    memory.set(path, None);
    Ok(())
}

/// When a file was last written. In memory, only the order of these times has a meaning.
pub fn modified(path: &Path) -> Option<SystemTime> {
    match MEMORY.get() {
        Some(memory) => {
            Some(SystemTime::UNIX_EPOCH + Duration::from_secs(memory.find(path)?.0 as u64))
        }
        None => fs::metadata(path).and_then(|data| data.modified()).ok(),
    }
}

/// Makes a file the newest one, if that is possible.
pub fn touch(path: &Path) {
    let Some(memory) = MEMORY.get() else {
        let file = fs::File::options().write(true).open(path);
        let _ = file.and_then(|file| file.set_modified(SystemTime::now()));
        return;
    };
    if let Some((_, content)) = memory.find(path) {
        memory.set(path, Some(&content));
    }
}
