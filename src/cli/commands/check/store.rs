//! The folder of one test of Jepsen or Maelstrom: which of its files has the history, and what the others add.

use super::file::{located, text};
use histories::History;
use histories::read::{self, Test};
use sim_core::outcome::Verdict;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

/// The histories in the folder, the most exact first.
pub(crate) const STORED: [&str; 4] =
    ["history.edn", "history.jsonl", "history.json", "history.txt"];
/// The log has the settings, and the operations as `history.txt` has them.
pub(crate) const LOG: &str = "jepsen.log";
/// The settings of a test are within this many bytes from the start of its log.
const SETTINGS: usize = 1 << 20;

/// What a test stored beside its history.
#[derive(Default)]
pub(crate) struct Stored {
    pub test: Test,
    pub verdict: Option<Result<Verdict, String>>,
}

/// One stored test.
#[derive(PartialEq)]
pub(crate) struct Store {
    /// The file that is judged.
    pub history: PathBuf,
    /// The file that was asked for, if it has no operations.
    skipped: Option<PathBuf>,
}

impl Store {
    /// None if the folder has no history, apart from a log.
    pub(crate) fn of_folder(folder: &Path) -> Option<Store> {
        STORED.iter().find_map(|name| stored(folder, name)).map(|path| Store::of_file(&path))
    }

    /// The test of this file. If the file has no operations, another one of its folder takes its place.
    pub(crate) fn of_file(path: &Path) -> Store {
        let named = Store { history: path.into(), skipped: None };
        if !lacks_operations(path) && !path.ends_with("results.edn") {
            return named;
        }
        let other = named.others().find(|other| !lacks_operations(other));
        other.map_or(named, |history| Store { history, skipped: Some(path.into()) })
    }

    fn folder(&self) -> &Path {
        self.history.parent().unwrap_or(&self.history)
    }

    /// The other files that can have the operations.
    fn others(&self) -> impl Iterator<Item = PathBuf> {
        let all = STORED.iter().chain([&LOG]).filter_map(|name| stored(self.folder(), name));
        all.filter(|path| *path != self.history)
    }

    /// Reads the history. Results that its file lacks come from the other files.
    pub(crate) fn read(
        &self,
        file: &dyn Fn(&Path) -> Result<History, String>,
    ) -> Result<History, String> {
        let mut history = file(&self.history)?;
        if let Some(skipped) = &self.skipped {
            history.note(&format!(
                "{} has no operations, so {} is checked instead",
                name(skipped),
                name(&self.history)
            ));
        }
        for path in self.others() {
            // A file that cannot be read leaves the results missing, which the verdict reports.
            if history.lacks_results()
                && let Ok(other) = file(&path)
            {
                history.take_results(&other, &name(&path));
            }
        }
        Ok(history)
    }

    pub(crate) fn stored(&self) -> Stored {
        let folder = self.folder();
        let results = stored(folder, "results.edn").map(|path| (text(&path, &|| false), path));

        // Without a log, the other sources are used.
        let log = match stored(folder, LOG) {
            Some(path) if path.ends_with(LOG) => {
                String::from_utf8_lossy(&start(&path).unwrap_or_default()).into()
            }
            Some(packed) => text(&packed, &|| false).unwrap_or_default(),
            None => String::new(),
        };

        // A test is stored as NAME/TIME, and `latest` is a link.
        let real = Path::new(".").join(folder).canonicalize().unwrap_or_default();
        let summary =
            results.as_ref().and_then(|(text, _)| text.as_deref().ok()).unwrap_or_default();
        let test = Test::new(&real.parent().map(name).unwrap_or_default(), &log, summary);

        let verdict = results.map(|(text, path)| {
            read::recorded_verdict(&text?).map_err(|error| located(&path.to_string_lossy(), &error))
        });
        Stored { test, verdict }
    }
}

/// The file with this name, plain or compressed.
pub(crate) fn stored(folder: &Path, name: &str) -> Option<PathBuf> {
    ["", ".gz", ".zst"]
        .iter()
        .map(|end| folder.join(format!("{name}{end}")))
        .find(|path| path.is_file())
}

/// Whether a file certainly has no operations. A long or damaged file is left to the reader, which has limits and
/// reports errors.
pub(crate) fn lacks_operations(path: &Path) -> bool {
    let whole = start(path).filter(|bytes| bytes.len() < SETTINGS);
    // This unpacks at most one megabyte.
    let text = whole.and_then(|bytes| read::decode_cancellable(bytes, &|| true).ok());
    text.is_some_and(|text| read::lacks_operations(&text))
}

/// The first bytes of a regular file. Those of a pipe would be lost for the reader.
fn start(path: &Path) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path.is_file().then_some(path)?)
        .ok()?
        .take(SETTINGS as u64)
        .read_to_end(&mut bytes)
        .ok()?;
    Some(bytes)
}

fn name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into()
}
