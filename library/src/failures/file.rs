//! Writes files safely.

pub use super::command::{Shell, quoted, replay_command};
use std::fs;
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

/// Writes a complete file, or none: a reader never sees a part of it.
///
/// # Errors
///
/// If the directory or the file cannot be written; the message names it.
pub fn write_whole(path: &Path, text: &[u8]) -> Result<(), String> {
    stream_whole(path, &|out| out.write_all(text))
}

/// Writes the content of a file piece by piece.
pub type Content<'a> = &'a dyn Fn(&mut dyn Write) -> io::Result<()>;

/// Like [`write_whole`], for content that is too large to hold in memory.
///
/// # Errors
///
/// As for [`write_whole`].
pub fn stream_whole(path: &Path, content: Content<'_>) -> Result<(), String> {
    let failed = |e: io::Error| format!("cannot write {}: {e}", path.display());
    if crate::storage::is_in_memory() {
        let mut bytes = Vec::new();
        content(&mut bytes).map_err(failed)?;
        crate::storage::write_in_memory(path, &bytes);
        return Ok(());
    }

    match fs::metadata(path) {
        Ok(known) if known.is_dir() => {
            return Err(format!("cannot write {}: it is a directory", path.display()));
        }
        // A pipe or a device, such as /dev/null, cannot be replaced by a file.
        Ok(known) if !known.is_file() => {
            let file = fs::File::options().write(true).open(path);
            return file.and_then(|file| write_buffered(&file, content)).map_err(failed);
        }
        _ => {}
    }

    // A symbolic link stays, and the file that it points to is replaced.
    let target = fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf());
    replace(&target, content).map_err(failed)
}

/// Checks that files can be written to a folder, which need not exist yet. It leaves nothing behind.
///
/// # Errors
///
/// If the folder is below a file, or if no file can be created in it.
pub fn check_folder(folder: &Path) -> Result<(), String> {
    if crate::storage::is_in_memory() {
        return Ok(());
    }

    let existing = folder.ancestors().find(|it| it.symlink_metadata().is_ok());
    let existing = existing.unwrap_or(Path::new("."));
    if !existing.is_dir() {
        return Err(format!("{} is not a directory", existing.display()));
    }

    let probe = existing.join(format!(".probe.{}.new", std::process::id()));
    let written = fs::write(&probe, b"\n");
    let removed = fs::remove_file(&probe);
    written
        .and(removed)
        .map_err(|e| format!("no file can be created in {}: {e}", existing.display()))
}

fn write_buffered(file: &fs::File, content: Content<'_>) -> io::Result<()> {
    let mut out = BufWriter::with_capacity(1 << 16, file);
    content(&mut out)?;
    out.flush()
}

/// Writes to a temporary file in the same directory, which then gets the name.
///
/// `tempfile` has dependencies to which the commands add features. A user's crate would then be compiled twice.
fn replace(path: &Path, content: Content<'_>) -> io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    if let Some(folder) = folder {
        fs::create_dir_all(folder)?;
    }

    // Several processes and tests may write to one directory: each write has a temporary file of its own.
    static WRITES: AtomicU64 = AtomicU64::new(0);
    let id = format!("{}-{}", std::process::id(), WRITES.fetch_add(1, Ordering::Relaxed));
    let temporary = path.with_file_name(format!(".splitbrain-{id}.new"));

    let written = fs::File::create(&temporary)
        .and_then(|file| write_buffered(&file, content).and_then(|()| file.sync_all()))
        .and_then(|()| fs::rename(&temporary, path));
    if written.is_err() {
        // The first error is the one to report.
        let _ = fs::remove_file(&temporary);
        return written;
    }

    // The new name must survive a power failure, too. Some systems cannot open a directory; there, this is left out.
    let folder = folder.unwrap_or(Path::new("."));
    let _ = fs::File::open(folder).and_then(|folder| folder.sync_all());
    Ok(())
}
