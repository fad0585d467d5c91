//! The entries of directories, and what is known about a file.

use super::path::of_host;
use super::{create_dir, create_dir_all, on};
use crate::kernel;
use sim_core::files::path::Tree;
use sim_core::files::{FileId, FileSystem};
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::task::{Context, Poll};

/// Whether something is a file or a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FileType {
    is_dir: bool,
}

impl FileType {
    /// Whether it is a directory.
    pub fn is_dir(&self) -> bool {
        self.is_dir
    }
    /// Whether it is a file.
    pub fn is_file(&self) -> bool {
        !self.is_dir
    }
    /// Always false: there are no symbolic links.
    pub fn is_symlink(&self) -> bool {
        false
    }
}

/// The length and the type of a file. It takes the place of `std::fs::Metadata`, which only the system can create.
#[derive(Clone, Debug)]
pub struct Metadata {
    length: u64,
    file_type: FileType,
}

#[allow(clippy::len_without_is_empty)] // as in the standard library
impl Metadata {
    pub(super) fn of(files: &FileSystem, id: FileId) -> Metadata {
        let length = files.read(id).map_or(0, |bytes| bytes.len() as u64);
        Metadata { length, file_type: FileType { is_dir: files.is_directory(id) } }
    }
    /// The length in bytes.
    pub fn len(&self) -> u64 {
        self.length
    }
    /// The type.
    pub fn file_type(&self) -> FileType {
        self.file_type
    }
    /// Whether it is a directory.
    pub fn is_dir(&self) -> bool {
        self.file_type.is_dir()
    }
    /// Whether it is a file.
    pub fn is_file(&self) -> bool {
        self.file_type.is_file()
    }
    /// Always false: there are no symbolic links.
    pub fn is_symlink(&self) -> bool {
        false
    }
}

/// An entry of a directory.
#[derive(Debug)]
pub struct DirEntry {
    path: PathBuf,
    directory: FileId,
    #[cfg_attr(not(unix), allow(dead_code))]
    id: FileId,
    file_type: FileType,
}

impl DirEntry {
    pub(super) fn new(
        files: &FileSystem,
        (folder, directory): (&Path, FileId),
        (name, id): (&str, FileId),
    ) -> DirEntry {
        let file_type = FileType { is_dir: files.is_directory(id) };
        DirEntry { path: folder.join(of_host(name)), directory, id, file_type }
    }
    /// A number that no other file of the node has.
    #[cfg(unix)]
    pub fn ino(&self) -> u64 {
        self.id.number()
    }
    /// The path of the directory, followed by the name.
    pub fn path(&self) -> PathBuf {
        self.path.clone()
    }
    /// The name.
    pub fn file_name(&self) -> OsString {
        self.path.file_name().unwrap_or_default().to_owned()
    }
    /// The length and the type of what has this name now.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        on(&self.path, |files, path| {
            let id = files.child(&self.directory, path)?.ok_or(io::ErrorKind::NotFound)?;
            Ok(Metadata::of(files, id))
        })
        .await
    }
    /// The type.
    pub async fn file_type(&self) -> io::Result<FileType> {
        Ok(self.file_type)
    }
}

/// The entries of a directory.
#[derive(Debug)]
pub struct ReadDir(Vec<DirEntry>);

impl ReadDir {
    /// Real systems promise no order either.
    pub(super) fn shuffled(mut entries: Vec<DirEntry>) -> io::Result<ReadDir> {
        kernel::with(|kernel| {
            (1..entries.len()).for_each(|last| entries.swap(last, kernel.rng.index(last + 1)));
            ReadDir(entries)
        })
    }

    /// The next entry.
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.0.pop())
    }

    /// Polls for [`next_entry`](ReadDir::next_entry).
    pub fn poll_next_entry(&mut self, _: &mut Context<'_>) -> Poll<io::Result<Option<DirEntry>>> {
        Poll::Ready(Ok(self.0.pop()))
    }
}

/// How to create a directory.
#[derive(Debug, Default)]
pub struct DirBuilder {
    recursive: bool,
}

impl DirBuilder {
    /// Options that create one directory.
    pub fn new() -> DirBuilder {
        DirBuilder::default()
    }
    /// Also creates the missing directories above it, and accepts that it exists.
    pub fn recursive(&mut self, recursive: bool) -> &mut DirBuilder {
        self.recursive = recursive;
        self
    }
    /// Has no effect: there are no permissions.
    #[cfg(unix)]
    pub fn mode(&mut self, _mode: u32) -> &mut DirBuilder {
        self
    }
    /// Creates a directory.
    pub async fn create(&self, path: impl AsRef<Path>) -> io::Result<()> {
        if self.recursive { create_dir_all(path).await } else { create_dir(path).await }
    }
}
