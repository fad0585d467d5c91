//! The JUnit report of a command. It agrees with the exit code, however the command ends.

use crate::cli::files::write_whole;
use crate::cli::output::overwrite_guard::{Content, is_stream};
use reports::junit::{Case, Report};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The report so far. Without a path, it collects nothing.
pub(crate) struct Junit {
    path: Option<PathBuf>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    report: Report,
    /// What the command has yet to run.
    pending: Vec<String>,
    /// What it has left out, and why.
    skipped: Vec<(String, Case)>,
    /// The errors and warnings that it has printed.
    notes: Vec<String>,
}

impl Junit {
    pub(crate) fn new(path: Option<PathBuf>) -> Junit {
        Junit { path, state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces an older report with a red one. This one stays if the process is killed.
    pub(crate) fn start(&self) {
        if let Some(path) = self.path.as_ref().filter(|path| !is_stream(path)) {
            // `finish` reports a file that cannot be written.
            let _ = write_whole(path, self.text(None).as_bytes());
        }
    }

    /// Names all that the command is going to run.
    pub(crate) fn expect(&self, names: impl IntoIterator<Item = String>) {
        self.state().pending = names.into_iter().collect();
    }

    /// Notes that one of these has a result.
    pub(crate) fn done(&self, name: &str) {
        let pending = &mut self.state().pending;
        if let Some(index) = pending.iter().position(|waiting| waiting == name) {
            pending.remove(index);
        }
    }

    /// Adds results. `write` can take long, because a counterexample needs a run.
    pub(crate) fn add(&self, write: impl FnOnce(&mut Report)) {
        if self.path.is_some() {
            let mut part = Report::default();
            write(&mut part);
            self.state().report.append(part);
        }
    }

    /// Lists something that did not run, or only in part.
    pub(crate) fn skip(&self, name: &str, why: &str) {
        self.state().skipped.push((name.to_owned(), Case::Skipped(why.to_owned())));
    }

    /// Keeps an error or a warning, as a reason for the exit code.
    pub(crate) fn note(&self, text: String) {
        if self.path.is_some() {
            self.state().notes.push(text);
        }
    }

    /// Writes the report of a command that ends with this exit code.
    pub(crate) fn finish(&self, code: u8) -> Result<(), String> {
        self.path.iter().try_for_each(|path| write_whole(path, self.text(Some(code)).as_bytes()))
    }

    fn text(&self, code: Option<u8>) -> String {
        let state = self.state();
        let mut report = state.report.clone();
        let because = |meaning: &str| [&[meaning.to_owned()][..], &state.notes].concat().join("\n");

        // Add a case for the exit code, unless the other cases already explain it.
        let end = match code {
            Some(0) => None,
            Some(1 | 4) if report.has_failure() => None,
            Some(3) if report.has_error() => None,
            Some(code @ (1 | 4)) => {
                Some(Case::Failed(because(&format!("exit code {code}: a check failed"))))
            }
            Some(2) => {
                Some(Case::Error(because("exit code 2: invalid arguments, or an invalid file")))
            }
            Some(3) => {
                Some(Case::Error(because("exit code 3: the result is not judged, or undecided")))
            }
            Some(130) => Some(Case::Error(because("exit code 130: the command was interrupted"))),
            Some(code) => {
                Some(Case::Error(because(&format!("exit code {code}: the command crashed"))))
            }
            None => Some(Case::Error("the command was killed, or is still running".into())),
        };

        let mut cases = Vec::from_iter(end.map(|case| ("exit code".to_owned(), case)));
        cases.extend(state.skipped.iter().cloned());
        let why = if code.is_some() { because("did not run") } else { "has no result".into() };
        cases.extend(state.pending.iter().map(|name| (name.clone(), Case::Skipped(why.clone()))));
        report.add_cases("command", &cases);
        report.text()
    }
}

/// Writes the report of a command line that cannot be read. Its word after `--junit` may be meant as something else,
/// so this replaces only a report, and creates only an XML file.
pub(crate) fn refuse(path: &Path, error: String) {
    let is_report = match path.is_file() {
        true => Content::of(path) == Content::Junit,
        false => !path.exists() && path.extension().is_some_and(|ending| ending == "xml"),
    };
    let junit = Junit::new(is_report.then(|| path.to_owned()));
    junit.note(error);
    let _ = junit.finish(2);
}
