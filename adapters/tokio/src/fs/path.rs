//! The paths of the host as paths on the simulated disk.

use sim_core::files::path::{self, bytes_of, text_of};
use sim_core::files::{FileId, FileSystem, Result};
use std::io::ErrorKind;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

const LONGEST_PATH: usize = 4_095;

pub(super) fn text(path: impl AsRef<Path>) -> String {
    text_of(path.as_ref().as_os_str().as_encoded_bytes()).replace(MAIN_SEPARATOR, "/")
}

/// Undoes [`text`].
pub(super) fn of_host(text: &str) -> PathBuf {
    #[cfg(unix)]
    let path: std::ffi::OsString = std::os::unix::ffi::OsStringExt::from_vec(bytes_of(text));
    #[cfg(not(unix))]
    let path = String::from_utf8_lossy(&bytes_of(text)).into_owned();
    path.into()
}

pub(super) fn resolve(files: &FileSystem, path: &str) -> Result<path::Found<FileId>> {
    if path.contains('\0') {
        return Err(ErrorKind::InvalidInput);
    }
    if path.len() > LONGEST_PATH && bytes_of(path).len() > LONGEST_PATH {
        return Err(ErrorKind::InvalidFilename);
    }
    path::resolve(files, path, true)
}

pub(super) fn find(files: &FileSystem, path: &str) -> Result<FileId> {
    resolve(files, path)?.entry.ok_or(ErrorKind::NotFound)
}

/// Resolves a name that a call wants to create. A final slash then does not ask for an existing directory.
pub(super) fn resolve_new(files: &FileSystem, path: &str) -> Result<path::Found<FileId>> {
    let bare = Some(path.trim_end_matches('/')).filter(|bare| !bare.is_empty()).unwrap_or(path);
    Ok(path::Found { has_slash: bare != path, ..resolve(files, bare)? })
}
