//! Hands each failure of a corpus to the target that follows its bug.

use crate::cli::app::App;
use crate::cli::failures::failure_file::FailureFile;
use crate::cli::files::with_slashes;
use crate::cli::output::invocation;
use crate::failures::FailureStore;
use crate::failures::file::replay_command;
use crate::failures::tracker::{Stored, Tracker};
use crate::storage;
use std::path::{Path, PathBuf};

/// The failures of a corpus, after their replay.
#[derive(Default)]
pub(crate) struct Corpus<'a> {
    /// One for each target.
    pub trackers: Vec<Tracker<'a>>,
    /// The files that belong to no target, or cannot run.
    pub others: Vec<PathBuf>,
}

impl<'a> Corpus<'a> {
    /// Replays the failures that belong to the targets of these stores.
    pub(crate) fn replay(
        app: &App,
        folder: &'a Path,
        stores: &'a [FailureStore<'a>],
        monitor: &'a (dyn protocols::Monitor + Sync),
    ) -> Result<Corpus<'a>, String> {
        let mut corpus = Corpus::default();
        let mut files = Vec::from_iter(stores.iter().map(|_| Vec::new()));
        for path in storage::failures(folder)? {
            match read(app, with_slashes(&path), stores) {
                Some((target, stored)) => files[target].push(stored),
                None => corpus.others.push(path),
            }
        }

        for (store, files) in stores.iter().zip(files) {
            let tracker = Tracker::replay(store, folder, files, monitor)?;
            // People get the table at the end instead.
            if app.is_json() {
                for known in tracker.files(&|file| replay_command(invocation::typed(), file)) {
                    app.say(&known.json());
                }
            }
            corpus.trackers.push(tracker);
        }
        Ok(corpus)
    }
}

/// Reads a failure, and finds its target: that of its scenario, or else the first of its protocol, because a scenario
/// can be renamed.
fn read(app: &App, path: PathBuf, stores: &[FailureStore<'_>]) -> Option<(usize, Stored)> {
    let file = FailureFile::read(app, path).ok()?;
    file.case(&file.runner(app).ok()?).ok()?;
    let FailureFile { path, failure, name, scenario } = file;

    let fitting = stores.iter().enumerate().filter(|(_, store)| {
        store.runner.protocol().name() == failure.protocol && failure.order.is_none()
    });
    let (target, _) = fitting.min_by_key(|(_, store)| store.runner.name != failure.name)?;
    Some((target, Stored { path, failure, name, scenario }))
}
