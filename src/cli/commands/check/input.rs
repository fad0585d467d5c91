//! Finds the histories in files and folders, and reads them.

use super::file::{located, text};
use super::store::{self, LOG, STORED, Store, Stored, stored};
use crate::cli::files;
use histories::read::{self, Reading};
use histories::{History, Watch};
use std::cell::Cell;
use std::fs;
use std::path::{Path, PathBuf};

/// The file of each client in an etcd robustness test.
const OPERATIONS: &str = "operations.json";
/// How many levels of folders are searched.
const DEEPEST: usize = 4;

/// One history.
#[derive(PartialEq)]
pub(crate) enum Input {
    File(PathBuf),
    /// The history in the folder of a Jepsen or Maelstrom test.
    Store(Store),
    /// The folder of an etcd robustness test, and the files of its clients.
    Etcd(PathBuf, Vec<PathBuf>),
    /// A folder without any history.
    Empty(PathBuf),
}

/// The histories that the arguments name.
pub(crate) fn find(paths: &[PathBuf]) -> Vec<Input> {
    let mut inputs = Vec::new();
    for path in paths {
        // The operations of one etcd client cannot be judged without those of the others.
        let is_part = starts(path, OPERATIONS) && path.parent().is_some_and(is_client);
        let folder = path.ancestors().nth(2).filter(|_| is_part).unwrap_or(path);
        let folder = if is_part && folder.as_os_str().is_empty() { Path::new(".") } else { folder };

        if !folder.is_dir() {
            let is_stored =
                STORED.iter().chain([&LOG, &"results.edn"]).any(|name| starts(path, name));
            inputs.push(if is_stored {
                Input::Store(Store::of_file(path))
            } else {
                Input::File(path.clone())
            });
            continue;
        }

        match in_folder(folder, DEEPEST) {
            found if found.is_empty() => inputs.push(Input::Empty(path.clone())),
            found if is_part && inputs.ends_with(&found) => {}
            found => inputs.extend(found),
        }
    }
    inputs
}

/// The files of these histories.
pub(crate) fn histories_in(paths: &[PathBuf]) -> Vec<PathBuf> {
    let files = find(paths).into_iter().flat_map(|input| match input {
        Input::File(path) | Input::Store(Store { history: path, .. }) => vec![path],
        Input::Etcd(_, files) => files,
        Input::Empty(_) => Vec::new(),
    });
    files.collect()
}

fn starts(path: &Path, start: &str) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(start.as_bytes()))
}

fn is_client(folder: &Path) -> bool {
    starts(folder, "client-")
}

fn in_folder(folder: &Path, depth: usize) -> Vec<Input> {
    if let Some(store) = Store::of_folder(folder) {
        return vec![Input::Store(store)];
    }

    // Links such as `latest` would repeat a test.
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let folders =
        entries.filter(|entry| depth > 0 && entry.file_type().is_ok_and(|kind| kind.is_dir()));
    let mut folders: Vec<PathBuf> = folders.map(|entry| entry.path()).collect();
    folders.sort();

    let clients = folders.iter().filter(|folder| is_client(folder));
    let files: Vec<PathBuf> = clients.filter_map(|client| stored(client, OPERATIONS)).collect();
    if !files.is_empty() {
        return vec![Input::Etcd(folder.into(), files)];
    }

    let mut found: Vec<Input> =
        folders.iter().flat_map(|inner| in_folder(inner, depth - 1)).collect();
    // A test that was interrupted leaves only its log. A log above other tests is a copy of one of theirs.
    if found.is_empty() {
        let log = stored(folder, LOG).filter(|log| !store::lacks_operations(log));
        found.extend(log.map(|log| Input::Store(Store::of_file(&log))));
    }
    found
}

impl Input {
    pub(crate) fn name(&self) -> String {
        let (Input::File(path)
        | Input::Store(Store { history: path, .. })
        | Input::Etcd(path, _)
        | Input::Empty(path)) = self;
        if files::is_standard(path) { "standard input".into() } else { path.display().to_string() }
    }

    pub(crate) fn read(&self, reading: &Reading, watch: Watch<'_>) -> Result<History, String> {
        let stopped = Cell::new(None);
        let is_cancelled = || watch(0).map(|reason| stopped.set(Some(reason))).is_some();
        let history = self.read_whole(reading, watch, &|path| text(path, &is_cancelled));
        stopped.take().map_or(history, |reason| Ok(History::unread(reason)))
    }

    /// Reads the history from all files of this input. `read_text` returns the text of a file.
    fn read_whole(
        &self,
        reading: &Reading,
        watch: Watch<'_>,
        read_text: &dyn Fn(&Path) -> Result<String, String>,
    ) -> Result<History, String> {
        let read_file = |path: &Path| {
            read::history_cancellable(&read_text(path)?, reading, watch)
                .map_err(|error| located(&self.name(), &error))
        };

        match self {
            Input::File(path) => read_file(path),
            Input::Store(store) => store.read(&read_file),

            // Read the file of each etcd client. Keep their names, so that an error can say which file it is in.
            Input::Etcd(folder, paths) => {
                let mut files = Vec::new();
                for path in paths {
                    let name = path.strip_prefix(folder).unwrap_or(path).display().to_string();
                    files.push((name, read_text(path)?));
                }
                read::etcd_report_while(&files, reading, watch)
                    .map_err(|(name, error)| located(&folder.join(name).to_string_lossy(), &error))
            }

            Input::Empty(_) => Err(format!(
                "{}: this folder has no recorded history; expected {}, a {LOG} with operations, \
                 or client-*/{OPERATIONS} in it. Name other files directly",
                self.name(),
                STORED.join(", "),
            )),
        }
    }

    pub(crate) fn stored(&self) -> Stored {
        let Input::Store(store) = self else { return Stored::default() };
        store.stored()
    }
}
