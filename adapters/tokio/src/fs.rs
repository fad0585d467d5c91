//! The files of a node, with the signatures of `tokio::fs`.
//!
//! A power loss keeps the content of a file only after [`File::sync_all`]. It keeps a name only after the same call
//! on its directory: `File::open(".").await?.sync_all().await`. This applies to new files, renames and removals.
//!
//! `docs/guides/tokio.md` lists the differences from tokio on Linux.

#![allow(clippy::missing_errors_doc)] // the errors are those of tokio

mod directory;
mod file;
mod options;
mod path;

pub use directory::{DirBuilder, DirEntry, FileType, Metadata, ReadDir};
pub use file::File;
pub use options::OpenOptions;

use crate::kernel;
use path::{find, resolve, resolve_new, text};
use sim_core::files::path::{check_removal, check_rename};
use sim_core::files::{self, FileId, FileSystem};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// Runs an operation on a path. As with tokio, other tasks can run first. Errors name the path.
async fn on<R>(
    path: impl AsRef<Path>,
    operation: impl FnOnce(&mut FileSystem, &str) -> files::Result<R>,
) -> io::Result<R> {
    let path = text(path);
    tokio::task::yield_now().await;
    let result = kernel::with(|kernel| match kernel.id.is_client() {
        true => Err(io::Error::new(ErrorKind::Unsupported, "clients have no disk")),
        false => Ok(operation(&mut kernel.files, &path)),
    });
    result??.map_err(|kind| io::Error::new(kind, format!("`{path}`: {kind}")))
}

fn create_empty(files: &mut FileSystem, path: &str) -> files::Result<FileId> {
    OpenOptions::new().write(true).create(true).truncate(true).find(files, path)
}

fn create_directory(files: &mut FileSystem, path: &str) -> files::Result<()> {
    files.create_directory(&resolve_new(files, path)?.path).map(drop)
}

fn remove(files: &mut FileSystem, path: &str, wants_directory: bool) -> files::Result<()> {
    let found = resolve(files, path)?;
    check_removal(files, &found, wants_directory)?;
    files.remove(&found.path)
}

/// Reads a whole file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    on(path, |files, path| files.read(find(files, path)?).map(<[u8]>::to_vec)).await
}

/// Reads a whole file as UTF-8.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?)
        .map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Creates or replaces a file. It is not synced.
pub async fn write(path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> io::Result<()> {
    let contents = contents.as_ref().to_vec();
    on(path, |files, path| {
        let file = create_empty(files, path)?;
        files.write(file, 0, &contents)
    })
    .await
}

/// Copies a file, and returns its length. The copy is not synced.
pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    let source = on(from, |files, path| {
        let id = find(files, path)?;
        Ok((id, files.read(id).or(Err(ErrorKind::InvalidInput))?.to_vec()))
    });
    let (source, bytes) = source.await?;
    on(to, |files, path| match create_empty(files, path)? {
        // The real function also empties the target before it reads.
        target if target == source => Ok(0),
        target => files.write(target, 0, &bytes).map(|()| bytes.len() as u64),
    })
    .await
}

/// Gives a file a further name.
pub async fn hard_link(original: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
    let link = text(link);
    on(original, |files, original| match (find(files, original)?, resolve_new(files, &link)?) {
        (_, link) if link.entry.is_some() => Err(ErrorKind::AlreadyExists),
        (_, link) if link.has_slash => Err(ErrorKind::NotFound),
        (id, _) if files.is_directory(id) => Err(ErrorKind::PermissionDenied),
        (id, link) => files.link(id, &link.path),
    })
    .await
}

/// Renames a file or directory atomically, and replaces what had the new name.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let to = text(to);
    on(from, |files, from| {
        let from = resolve(files, from)?;
        let to = resolve(files, &to)?;
        check_rename(files, [&from, &to], true)?;
        files.rename(&from.path, &to.path)
    })
    .await
}

/// Removes a file.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    on(path, |files, path| remove(files, path, false)).await
}

/// Removes an empty directory.
pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    on(path, |files, path| remove(files, path, true)).await
}

/// Removes a directory with everything in it.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    fn remove_all(files: &mut FileSystem, path: &str) -> files::Result<()> {
        let entries = files.list(find(files, path)?)?;
        let entries: Vec<_> = entries.map(|(name, id)| (format!("{path}/{name}"), id)).collect();
        for (path, id) in entries {
            if files.is_directory(id) { remove_all(files, &path)? } else { files.remove(&path)? }
        }
        remove(files, path, true)
    }
    on(path, remove_all).await
}

/// Creates a directory.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    on(path, create_directory).await
}

/// Creates a directory and all missing ones above it.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    on(path, |files, path| {
        let ends = path.match_indices('/').map(|(end, _)| end).chain([path.len()]);
        for end in ends.filter(|end| *end > 0) {
            match create_directory(files, &path[..end]) {
                // If it is a file, the next name reports this.
                Err(ErrorKind::AlreadyExists) if end < path.len() => {}
                Err(_) if find(files, path).is_ok_and(|id| files.is_directory(id)) => {}
                result => result?,
            }
        }
        Ok(())
    })
    .await
}

/// The entries of a directory. Their order depends on the seed.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let folder = path.as_ref().to_owned();
    let entries = on(path, |files, path| {
        let directory = find(files, path)?;
        let entry = |entry| DirEntry::new(files, (&folder, directory), entry);
        Ok(files.list(directory)?.map(entry).collect())
    });
    ReadDir::shuffled(entries.await?)
}

/// The length and the type of a file or directory.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    on(path, |files, path| Ok(Metadata::of(files, find(files, path)?))).await
}

/// The same as [`metadata`]: there are no symbolic links.
pub async fn symlink_metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    metadata(path).await
}

/// The absolute path of a file or directory, without `.` and `..`. Relative paths start at `/`.
pub async fn canonicalize(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    on(path, |files, path| {
        let found = resolve(files, path)?;
        found.entry.map(|_| path::of_host(&found.path)).ok_or(ErrorKind::NotFound)
    })
    .await
}

/// Whether a file or directory exists.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    on(path, |files, path| match find(files, path) {
        Err(ErrorKind::NotFound) => Ok(false),
        found => found.map(|_| true),
    })
    .await
}
