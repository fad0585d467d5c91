//! The options for opening a file.

use super::path::{resolve, resolve_new};
use super::{File, on};
use crate::kernel::Handle;
use sim_core::files::{self, FileId, FileSystem};
use std::io::{self, ErrorKind};
use std::path::Path;

/// How to open a file.
#[derive(Clone, Debug, Default)]
pub struct OpenOptions {
    read: bool,
    write: bool,
    append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
    flags: Flags,
}

/// The meaning of the custom flags.
#[derive(Clone, Debug, Default)]
struct Flags {
    syncs: bool,
    appends: bool,
    wants_directory: bool,
    has_unknown: bool,
}

macro_rules! switches {
    ($($name:ident: $about:literal),*) => {$(
        #[doc = $about]
        pub fn $name(&mut self, $name: bool) -> &mut OpenOptions {
            self.$name = $name;
            self
        }
    )*};
}

impl OpenOptions {
    /// Options that allow nothing.
    pub fn new() -> OpenOptions {
        OpenOptions::default()
    }

    switches! {
        read: "Allows reading.",
        write: "Allows writing.",
        append: "Allows writing, always at the end.",
        truncate: "Empties the file.",
        create: "Creates the file if it is missing.",
        create_new: "Creates the file, and fails if it exists."
    }

    /// Has no effect: there are no permissions.
    #[cfg(unix)]
    pub fn mode(&mut self, _mode: u32) -> &mut OpenOptions {
        self
    }

    /// Sets flags of open(2). `O_SYNC`, `O_DSYNC`, `O_APPEND` and `O_DIRECTORY` work. Flags about links, terminals,
    /// caches and child processes have no effect. With any other flag, `open` fails with `Unsupported`.
    #[cfg(unix)]
    pub fn custom_flags(&mut self, flags: i32) -> &mut OpenOptions {
        use libc::*;
        let ignored = O_ACCMODE | O_CLOEXEC | O_NOCTTY | O_NOFOLLOW | O_NONBLOCK;
        #[cfg(target_os = "linux")]
        let ignored = ignored | O_DIRECT | O_NOATIME | O_LARGEFILE;
        self.flags = Flags {
            syncs: flags & (O_SYNC | O_DSYNC) != 0,
            appends: flags & O_APPEND != 0,
            wants_directory: flags & O_DIRECTORY != 0,
            has_unknown: flags & !(ignored | O_SYNC | O_DSYNC | O_APPEND | O_DIRECTORY) != 0,
        };
        self
    }

    fn writes(&self) -> bool {
        self.write || self.append
    }

    /// Opens a file, or a directory for reading.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let open = |files: &mut FileSystem, path: &str| {
            self.find(files, path).inspect(|id| files.open(*id))
        };
        let id = on(path, open).await?;
        Ok(File::new(
            Handle {
                id,
                position: 0.into(),
                reads: self.read,
                writes: self.writes(),
                appends: self.append || self.flags.appends,
                syncs: self.flags.syncs,
            }
            .into(),
        ))
    }

    pub(super) fn find(&self, files: &mut FileSystem, path: &str) -> files::Result<FileId> {
        // Refuse options that contradict each other before looking at the disk.
        let creates = self.create || self.create_new;
        let is_valid = match self.writes() {
            true => !(self.append && self.truncate) || self.create_new,
            false => self.read && !self.truncate && !creates,
        };
        if !is_valid || creates && self.flags.wants_directory {
            return Err(ErrorKind::InvalidInput);
        }
        if self.flags.has_unknown {
            return Err(ErrorKind::Unsupported);
        }

        let found = if creates { resolve_new(files, path) } else { resolve(files, path) }?;
        match found.entry {
            _ if creates && found.has_slash => Err(ErrorKind::IsADirectory),
            None if creates => files.create(&found.path),
            None => Err(ErrorKind::NotFound),
            Some(_) if self.create_new => Err(ErrorKind::AlreadyExists),
            Some(id) if self.writes() && files.is_directory(id) => Err(ErrorKind::IsADirectory),
            Some(id) if self.flags.wants_directory && !files.is_directory(id) => {
                Err(ErrorKind::NotADirectory)
            }
            Some(id) if self.truncate => files.resize(id, 0).map(|()| id),
            Some(id) => Ok(id),
        }
    }
}
