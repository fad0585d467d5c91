//! Files that the command reads and writes. `-` is standard input and standard output.

use crate::cli::output::terminal;
use crate::failures::file;
use crate::storage;
use scenarios::format::text_of;
use std::io::{self, Read as _};
use std::io::{BufWriter, Write as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The name of standard input and standard output on a command line.
pub(crate) const STANDARD: &str = "-";

/// The maximum number of bytes of standard input: that of the largest file that the command reads.
const MAX_INPUT: usize = 1 << 30;

/// Whether a path means standard input or standard output.
pub(crate) fn is_standard(path: &Path) -> bool {
    path.as_os_str() == STANDARD || path == Path::new("/dev/stdout")
}

/// The path with `/` between its parts, also on Windows. Use it for a path that becomes a name in reports, such as
/// JSON and JUnit. These are the same on each platform.
pub(crate) fn with_slashes(path: &Path) -> PathBuf {
    match path.to_str() {
        Some(text) if cfg!(windows) => text.replace('\\', "/").into(),
        _ => path.to_path_buf(),
    }
}

/// Whether a file contains a JSON object. A scenario, which is TOML, never starts with a brace.
pub(crate) fn is_json(path: &Path) -> bool {
    let start = match is_standard(path) {
        true => input(&|| false).unwrap_or_default().to_vec(),
        false => {
            let mut start = Vec::new();
            let file = storage::open(path).map(|(file, _)| file.take(64));
            let _ = file.and_then(|mut file| file.read_to_end(&mut start));
            start
        }
    };
    text_of(&start).trim_ascii_start().starts_with('{')
}

/// Writes a complete file, or none: a reader never sees a part of it. `-` is standard output.
///
/// # Errors
///
/// If the directory or the file cannot be written; the message names it.
pub(crate) fn write_whole(path: &Path, text: &[u8]) -> Result<(), String> {
    stream_whole(path, &|out| out.write_all(text))
}

/// Like [`write_whole`], for content that is written piece by piece.
pub(crate) fn stream_whole(path: &Path, content: file::Content<'_>) -> Result<(), String> {
    if !is_standard(path) {
        return file::stream_whole(path, content);
    }

    let mut out = BufWriter::with_capacity(1 << 16, terminal::Output);
    let written = content(&mut out).and_then(|()| out.flush());
    written.map_err(|e| format!("cannot write to standard output: {e}"))
}

/// Reads a file of at most `max` bytes; `-` is standard input.
///
/// # Errors
///
/// If it cannot be read or is longer. The message does not name the file.
pub(crate) fn read_whole(path: &Path, max: usize) -> Result<Vec<u8>, String> {
    read_cancellable(path, max, &|| false)
}

/// Like [`read_whole`], but asks `is_cancelled` after each megabyte.
///
/// # Errors
///
/// Also if `is_cancelled` returns true.
pub(crate) fn read_cancellable(
    path: &Path,
    max: usize,
    is_cancelled: &dyn Fn() -> bool,
) -> Result<Vec<u8>, String> {
    if is_standard(path) {
        let bytes = input(is_cancelled)?;
        return read(bytes, bytes.len(), max, is_cancelled);
    }
    if storage::is_dir(path) {
        return Err("it is a directory".into());
    }
    let (file, length) = storage::open(path).map_err(|e| e.to_string())?;
    if length > max as u64 {
        return Err(format!("it has {length} bytes; the maximum is {max}"));
    }
    read(file, length as usize, max, is_cancelled)
}

/// Standard input. It can be read only once, but several arguments may be `-`.
fn input(is_cancelled: &dyn Fn() -> bool) -> Result<&'static [u8], &'static String> {
    static INPUT: OnceLock<Result<Vec<u8>, String>> = OnceLock::new();
    INPUT.get_or_init(|| read(io::stdin().lock(), 0, MAX_INPUT, is_cancelled)).as_deref()
}

fn read(
    from: impl io::Read,
    expected: usize,
    max: usize,
    is_cancelled: &dyn Fn() -> bool,
) -> Result<Vec<u8>, String> {
    const PART: u64 = 1 << 20;
    let mut from = from.take(max as u64 + 1);
    let mut bytes = Vec::new();

    // If this fails, the vector grows in steps, and `is_cancelled` can end the reading in time.
    let _ = bytes.try_reserve_exact(expected);
    while from.by_ref().take(PART).read_to_end(&mut bytes).map_err(|e| e.to_string())? > 0 {
        if bytes.len() as u64 >= PART && is_cancelled() {
            return Err("reading was stopped".into());
        }
    }

    if bytes.len() > max {
        return Err(format!("it has more than {max} bytes"));
    }
    Ok(bytes)
}
