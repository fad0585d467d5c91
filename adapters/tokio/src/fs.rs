//! The files of a node, with the signatures of `tokio::fs`.
//!
//! A power loss keeps the content of a file only after [`File::sync_all`]. It keeps a name only after the same call
//! on its directory: `File::open(".").await?.sync_all().await`. This applies to new files, renames and removals.

#![allow(clippy::missing_errors_doc)] // the errors are those of tokio

mod directory;
mod file;

pub use directory::{DirEntry, FileType, Metadata, ReadDir};
pub use file::{File, OpenOptions};

use crate::kernel;
use sim_core::files::{self, FileSystem};
use std::io::{self, ErrorKind};
use std::path::Path;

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

fn text(path: impl AsRef<Path>) -> String {
    path.as_ref().to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")
}

/// Reads a whole file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    on(path, |files, path| files.read(files.find(path)?).map(<[u8]>::to_vec)).await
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
        let file = files.find(path).or_else(|_| files.create(path))?;
        files.resize(file, 0)?;
        files.write(file, 0, &contents)
    })
    .await
}

/// Copies a file, and returns its length. The copy is not synced.
pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    let bytes = read(from).await?;
    write(to, &bytes).await?;
    Ok(bytes.len() as u64)
}

/// Renames a file or directory atomically, and replaces what had the new name.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let to = text(to);
    on(from, |files, from| files.rename(from, &to)).await
}

/// Removes a file.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    on(path, |files, path| match files.is_directory(files.find(path)?) {
        true => Err(ErrorKind::IsADirectory),
        false => files.remove(path),
    })
    .await
}

/// Removes an empty directory.
pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    on(path, |files, path| match files.is_directory(files.find(path)?) {
        true => files.remove(path),
        false => Err(ErrorKind::NotADirectory),
    })
    .await
}

/// Removes a directory with everything in it.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    fn remove(files: &mut FileSystem, path: &str) -> files::Result<()> {
        let entries = files.list(files.find(path)?)?;
        let entries: Vec<_> = entries.map(|(name, id)| (format!("{path}/{name}"), id)).collect();
        for (path, id) in entries {
            if files.is_directory(id) { remove(files, &path)? } else { files.remove(&path)? }
        }
        files.remove(path)
    }
    on(path, remove).await
}

/// Creates a directory.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    on(path, |files, path| files.create_directory(path).map(drop)).await
}

/// Creates a directory and all missing ones above it.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    on(path, |files, path| {
        let ends = path.match_indices('/').map(|(end, _)| end).chain([path.len()]);
        for path in ends.map(|end| &path[..end]).filter(|path| !path.is_empty()) {
            if !files.find(path).is_ok_and(|id| files.is_directory(id)) {
                files.create_directory(path)?;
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
        let entry = |(name, id)| DirEntry::new(folder.join(name), Metadata::of(files, id));
        Ok(files.list(files.find(path)?)?.map(entry).collect())
    });
    ReadDir::shuffled(entries.await?)
}

/// The length and the type of a file or directory.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    on(path, |files, path| Ok(Metadata::of(files, files.find(path)?))).await
}

/// Whether a file or directory exists.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    on(path, |files, path| match files.find(path) {
        Err(ErrorKind::NotFound) => Ok(false),
        found => found.map(|_| true),
    })
    .await
}
