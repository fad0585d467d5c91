//! Remembers which failure `last` means: the one that was shown last.
//!
//! That is usually the newest file in the folder of failures. If it is somewhere else, or has no file, a pointer in
//! the folder says so, because `last` must never mean an older failure.

use crate::cli::app::App;
use crate::cli::args::Failures;
use crate::cli::files::{self, write_whole};
use crate::cli::output::invocation;
use crate::failures::{LAST, write_alone};
use crate::storage;
use runner::failure::Failure;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering::Relaxed;

const LONGEST_POINTER: usize = 1 << 16;

/// Makes a failure file the one that `last` means. `shrunk` is its shrunk scenario, if the report has shown that.
pub(crate) fn mark(app: &App, failure: &Path, shrunk: Option<&Path>) {
    let target = std::path::absolute(failure).unwrap_or_else(|_| failure.to_owned());
    for folder in folders(app) {
        if failure.parent().is_some_and(|parent| is_same_folder(parent, &folder)) {
            storage::touch(failure);
            shrunk.into_iter().for_each(storage::touch);
            remove_pointer(app, &folder);
        } else {
            write_pointer(app, &folder, &target.to_string_lossy());
        }
    }
    keep(app);
}

/// Saves the failure of a single seed, and makes it the one that `last` means. It goes to a subfolder, so that it
/// cannot replace a shorter failure that a search has found.
pub(crate) fn save(app: &App, folder: &Path, mut failure: Failure) {
    if storage::is_in_memory() {
        return;
    }
    match write_alone(&mut failure, &folder.join("replayed"), invocation::stored()) {
        Ok(path) => mark(app, &path, None),
        Err(why) => app.warn(&why),
    }
}

/// The command has shown the failure that `last` already means.
pub(crate) fn keep(app: &App) {
    app.has_set_last.store(true, Relaxed);
}

/// Ends a command that has shown a failure. If it has saved none, `last` becomes an error.
pub(crate) fn forget_unless_set(app: &App) {
    if !app.has_set_last.load(Relaxed) {
        for folder in folders(app) {
            write_pointer(app, &folder, "");
        }
    }
}

/// The failure that `last` means in this folder.
pub(crate) fn find(folder: &Path) -> Result<PathBuf, String> {
    let pointer = folder.join(LAST);
    if !storage::is_file(&pointer) {
        return newest(folder);
    }

    let target = files::read_whole(&pointer, LONGEST_POINTER)?;
    let target = PathBuf::from(&*String::from_utf8_lossy(&target));
    if storage::is_file(&target) {
        // Commands in the report are shorter with a relative path.
        let here = std::env::current_dir().unwrap_or_default();
        return Ok(target.strip_prefix(here).unwrap_or(&target).to_owned());
    }
    Err(format!(
        "the failure that was shown last has no file; use the command in its report, or name an \
         earlier failure, such as {}",
        newest(folder)?.display()
    ))
}

/// The newest failure file of a folder.
pub(crate) fn newest(folder: &Path) -> Result<PathBuf, String> {
    let files = super::failure_file::failure_files(folder).into_iter();
    let written = files.filter_map(|path| Some((storage::modified(&path)?, path)));
    let newest = written.max().map(|(_, path)| path);
    newest.ok_or_else(|| format!("there are no failure files in {}", folder.display()))
}

/// The reduced scenario beside a failure file, if the last report has shown that.
pub(crate) fn shown_reduction(failure: &Path) -> Option<String> {
    let scenario = failure.with_extension("toml");
    let is_newer = storage::modified(&scenario)? >= storage::modified(failure)?;
    is_newer.then(|| files::with_slashes(&scenario).display().to_string())
}

/// The existing folders in which a later command may look for `last`: that of this command, and the usual one.
fn folders(app: &App) -> Vec<PathBuf> {
    let own = app.outputs.get("failures").map(|output| output.path.clone());
    let mut all = Vec::from_iter(own.into_iter().chain([Failures::usual()]));
    all.dedup_by(|one, other| is_same_folder(one, other));
    all.retain(|folder| storage::is_dir(folder));
    all
}

fn is_same_folder(one: &Path, other: &Path) -> bool {
    let whole = |folder: &Path| Path::new(".").join(folder).canonicalize().ok();
    one == other || whole(one).is_some_and(|one| Some(one) == whole(other))
}

fn write_pointer(app: &App, folder: &Path, target: &str) {
    // A web page would list the pointer among the user's files.
    if !storage::is_in_memory()
        && let Err(why) = write_whole(&folder.join(LAST), target.as_bytes())
    {
        app.warn(&format!("`last` may mean an earlier failure: {why}"));
    }
}

fn remove_pointer(app: &App, folder: &Path) {
    let pointer = folder.join(LAST);
    if storage::is_file(&pointer)
        && let Err(why) = std::fs::remove_file(&pointer)
        && why.kind() != std::io::ErrorKind::NotFound
    {
        let pointer = pointer.display();
        app.warn(&format!("`last` may mean an earlier failure: cannot remove {pointer}: {why}"));
    }
}
