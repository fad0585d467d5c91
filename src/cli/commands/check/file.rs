//! The text of a history file, and the errors in it.

use crate::cli::files;
use histories::Error;
use histories::read::{self, MAX_BYTES};
use std::path::Path;

pub(crate) fn text(path: &Path, is_cancelled: &dyn Fn() -> bool) -> Result<String, String> {
    let bytes = files::read_cancellable(path, MAX_BYTES, is_cancelled);
    let text = bytes.and_then(|bytes| read::decode_cancellable(bytes, is_cancelled));
    text.map_err(|why| format!("cannot read {}: {why}", path.display()))
}

/// An error with its file and line.
pub(crate) fn located(file: &str, error: &Error) -> String {
    let message = reports::words::cut(&error.message, 600);
    match error.line {
        0 => format!("{file}: {message}"),
        line => format!("{file}:{line}: {message}"),
    }
}
