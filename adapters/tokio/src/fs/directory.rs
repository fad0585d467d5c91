//! The entries of directories, and what is known about a file.

use crate::kernel;
use sim_core::files::{FileId, FileSystem};
use std::ffi::OsString;
use std::io;
use std::path::PathBuf;

/// Whether something is a file or a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
}

/// An entry of a directory, as it was when the directory was read.
#[derive(Debug)]
pub struct DirEntry {
    path: PathBuf,
    metadata: Metadata,
}

impl DirEntry {
    pub(super) fn new(path: PathBuf, metadata: Metadata) -> DirEntry {
        DirEntry { path, metadata }
    }
    /// The path of the directory, followed by the name.
    pub fn path(&self) -> PathBuf {
        self.path.clone()
    }
    /// The name.
    pub fn file_name(&self) -> OsString {
        self.path.file_name().unwrap_or_default().to_owned()
    }
    /// The length and the type.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        Ok(self.metadata.clone())
    }
    /// The type.
    pub async fn file_type(&self) -> io::Result<FileType> {
        Ok(self.metadata.file_type)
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
}
