//! Finds the histories in files and folders, and reads them.

use crate::cli::files;
use histories::read::{self, MOST_BYTES, Reading, Test};
use histories::{Error, History, Watch};
use sim_core::outcome::Verdict;
use std::cell::Cell;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

/// The histories in the folder of a Jepsen test, the most exact first.
const STORED: [&str; 4] = ["history.edn", "history.jsonl", "history.json", "history.txt"];
/// The file of each client in an etcd robustness test.
const OPERATIONS: &str = "operations.json";
/// How many levels of folders are searched.
const DEEPEST: usize = 4;

/// The settings of a test are within this many bytes from the start of its log.
const SETTINGS: u64 = 1 << 20;

/// What a test stored beside its history.
#[derive(Default)]
pub struct Stored {
    pub test: Test,
    pub verdict: Option<Result<Verdict, String>>,
}

/// One history.
#[derive(PartialEq)]
pub enum Input {
    File(PathBuf),
    /// The history in the folder of a Jepsen or Maelstrom test.
    Store(PathBuf),
    /// The folder of an etcd robustness test, and the files of its clients.
    Etcd(PathBuf, Vec<PathBuf>),
    /// A folder without any history.
    Empty(PathBuf),
}

/// The histories that the arguments name.
pub fn find(paths: &[PathBuf]) -> Vec<Input> {
    let mut inputs = Vec::new();
    for path in paths {
        // The operations of one etcd client cannot be judged without those of the others.
        let is_part = starts(path, OPERATIONS) && path.parent().is_some_and(is_client);
        let folder = path.ancestors().nth(2).filter(|_| is_part).unwrap_or(path);
        let folder = if is_part && folder.as_os_str().is_empty() { Path::new(".") } else { folder };
        if !folder.is_dir() {
            let is_stored = STORED.iter().any(|name| starts(path, name));
            inputs.push(if is_stored {
                Input::Store(path.clone())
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

fn starts(path: &Path, start: &str) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(start.as_bytes()))
}

fn is_client(folder: &Path) -> bool {
    starts(folder, "client-")
}

/// The file with this name, plain or compressed.
fn stored(folder: &Path, name: &str) -> Option<PathBuf> {
    ["", ".gz", ".zst"]
        .iter()
        .map(|end| folder.join(format!("{name}{end}")))
        .find(|path| path.is_file())
}

fn in_folder(folder: &Path, depth: usize) -> Vec<Input> {
    if let Some(history) = STORED.iter().find_map(|name| stored(folder, name)) {
        return vec![Input::Store(history)];
    }
    // Links such as `latest` would repeat a test.
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let folders =
        entries.filter(|entry| depth > 0 && entry.file_type().is_ok_and(|kind| kind.is_dir()));
    let mut folders: Vec<PathBuf> = folders.map(|entry| entry.path()).collect();
    folders.sort();
    let clients = folders.iter().filter(|folder| is_client(folder));
    match clients.filter_map(|client| stored(client, OPERATIONS)).collect::<Vec<_>>() {
        none if none.is_empty() => {
            folders.iter().flat_map(|one| in_folder(one, depth - 1)).collect()
        }
        files => vec![Input::Etcd(folder.into(), files)],
    }
}

impl Input {
    pub fn name(&self) -> String {
        let (Input::File(path) | Input::Store(path) | Input::Etcd(path, _) | Input::Empty(path)) =
            self;
        if files::is_standard(path) { "standard input".into() } else { path.display().to_string() }
    }

    pub fn read(&self, reading: &Reading, watch: Watch<'_>) -> Result<History, String> {
        let stopped = Cell::new(None);
        let go_on = || watch(0).map(|reason| stopped.set(Some(reason))).is_none();
        let history = self.read_whole(reading, watch, &|path| text(path, &go_on));
        stopped.take().map_or(history, |reason| Ok(History::unread(reason)))
    }

    fn read_whole(
        &self,
        reading: &Reading,
        watch: Watch<'_>,
        text: &dyn Fn(&Path) -> Result<String, String>,
    ) -> Result<History, String> {
        match self {
            Input::File(path) | Input::Store(path) => {
                read::history_while(&text(path)?, reading, watch)
                    .map_err(|error| located(&self.name(), &error))
            }
            Input::Etcd(folder, paths) => {
                let name =
                    |path: &Path| path.strip_prefix(folder).unwrap_or(path).display().to_string();
                let files = paths.iter().map(|path| Ok((name(path), text(path)?)));
                let files = files.collect::<Result<Vec<_>, String>>()?;
                read::etcd_report_while(&files, reading, watch)
                    .map_err(|(name, error)| located(&folder.join(name).to_string_lossy(), &error))
            }
            Input::Empty(_) => Err(format!(
                "{}: this folder has no test; expected {} or client-*/{OPERATIONS} in it. Name other \
                 files directly",
                self.name(),
                STORED.join(", "),
            )),
        }
    }

    pub fn stored(&self) -> Stored {
        let Input::Store(history) = self else { return Stored::default() };
        let folder = history.parent().unwrap_or(history);
        let results = stored(folder, "results.edn").map(|path| (text(&path, &|| true), path));
        let mut log = Vec::new();
        // Without a log, the other sources are used.
        let _ = fs::File::open(folder.join("jepsen.log"))
            .and_then(|file| file.take(SETTINGS).read_to_end(&mut log));
        // A test is stored as NAME/TIME, and `latest` is a link.
        let real = Path::new(".").join(folder).canonicalize().unwrap_or_default();
        let name = real.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy();
        let summary =
            results.as_ref().and_then(|(text, _)| text.as_deref().ok()).unwrap_or_default();
        let test = Test::new(&name, &String::from_utf8_lossy(&log), summary);
        let verdict = results.map(|(text, path)| {
            read::recorded_verdict(&text?).map_err(|error| located(&path.to_string_lossy(), &error))
        });
        Stored { test, verdict }
    }
}

fn text(path: &Path, go_on: &dyn Fn() -> bool) -> Result<String, String> {
    let bytes = files::read_while(path, MOST_BYTES, go_on);
    let text = bytes.and_then(|bytes| read::decode_while(bytes, go_on));
    text.map_err(|why| format!("cannot read {}: {why}", path.display()))
}

/// An error with its file and line.
pub fn located(file: &str, error: &Error) -> String {
    let message = reports::words::cut(&error.message, 600);
    match error.line {
        0 => format!("{file}: {message}"),
        line => format!("{file}:{line}: {message}"),
    }
}
