//! The ledger of a corpus: since when each of its failures occurs, and how far searches have come in the seeds.
//!
//! The failure files are the record, and the ledger only annotates them. So a search that is killed before it writes
//! the ledger loses no failure, and the next one takes the date from the file.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // the dates are real ones

use super::file::write_whole;
use crate::storage;
use runner::campaign::{ENDLESS, Portion};
use runner::run::Runner;
use serde::{Deserialize, Serialize};
use sim_core::bug::BugId;
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// The name and version of the format.
const SCHEMA: &str = "splitbrain.ledger/1";

/// It does not end with `.json`, because such a file would be taken for a failure.
const NAME: &str = "bugs.ledger";

/// The content of the file.
#[derive(Default, Serialize, Deserialize)]
pub struct Ledger {
    schema: String,
    /// By the name of a failure file.
    pub(super) failures: BTreeMap<String, Record>,
    seeds: Vec<Progress>,
}

/// What is known about one failure file. The times are in RFC 3339, so they compare as text.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Record {
    #[serde(flatten)]
    pub bug: BugId,
    pub since: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fixed: Option<String>,
    /// Whether it was a known failure when it last ran.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accepted: bool,
}

/// How far one shard of one target has come.
#[derive(Serialize, Deserialize)]
struct Progress {
    scenario: String,
    protocol: String,
    /// Its number, from 1.
    shard: u64,
    shards: u64,
    next: u64,
}

impl Progress {
    fn is_of(&self, runner: &Runner<'_>) -> bool {
        self.scenario == plain_name(&runner.name) && self.protocol == runner.protocol().name()
    }

    fn has_shard(&self, portion: &Portion) -> bool {
        (self.shard, self.shards) == (portion.shard + 1, portion.shards)
    }
}

impl Ledger {
    /// Reads the ledger of a corpus. It is empty if there is none yet.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, or is invalid.
    pub fn read(corpus: &Path) -> Result<Ledger, String> {
        let path = corpus.join(NAME);
        let failed = |why: String| {
            format!(
                "cannot read {}: {why}; restore it, or delete it, which forgets only the dates and the tried seeds",
                path.display()
            )
        };
        let ledger: Ledger = match std::fs::read(&path) {
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(|e| failed(e.to_string()))?,
            Err(e) if e.kind() == ErrorKind::NotFound => return Ok(Ledger::default()),
            Err(e) => return Err(failed(e.to_string())),
        };
        if ledger.schema != SCHEMA {
            return Err(failed(format!(
                "it has the format `{}`, and not `{SCHEMA}`",
                ledger.schema
            )));
        }
        Ok(ledger)
    }

    /// Changes the file. It is read again first, because other shards may use the same folder.
    pub(super) fn update(corpus: &Path, change: impl FnOnce(&mut Ledger)) -> Result<(), String> {
        let mut ledger = Ledger { schema: SCHEMA.into(), ..Ledger::read(corpus)? };
        change(&mut ledger);
        ledger.failures.retain(|name, _| storage::is_file(corpus.join(name)));

        let text = serde_json::to_string_pretty(&ledger).map_err(|e| e.to_string())? + "\n";
        write_whole(&corpus.join(NAME), text.as_bytes())
    }

    /// Moves the start of a search behind the seeds that its shard has tried.
    pub fn skip_tried_seeds(&self, runner: &Runner<'_>, portion: &mut Portion) {
        // With another number of shards, this one may get any of the seeds that were tried.
        let earlier = self.seeds.iter().filter(|progress| {
            progress.is_of(runner)
                && (progress.has_shard(portion) || progress.shards != portion.shards)
        });
        let next = earlier.map(|progress| progress.next).filter(|next| *next < ENDLESS).max();
        portion.seeds.start = portion.seeds.start.max(next.unwrap_or_default());
    }

    /// Records that a shard has tried its seeds before `next`.
    ///
    /// # Errors
    ///
    /// If the file cannot be read or written.
    pub fn save_progress(
        corpus: &Path,
        runner: &Runner<'_>,
        portion: &Portion,
        next: u64,
    ) -> Result<(), String> {
        Ledger::update(corpus, |ledger| {
            ledger.seeds.retain(|old| !(old.is_of(runner) && old.has_shard(portion)));
            ledger.seeds.push(Progress {
                scenario: plain_name(&runner.name),
                protocol: runner.protocol().name().to_owned(),
                shard: portion.shard + 1,
                shards: portion.shards,
                next,
            });
        })
    }
}

/// The name of a scenario, however its path is spelled. A job may get another workspace in each build.
pub(super) fn plain_name(name: &str) -> String {
    let path = std::path::absolute(name).unwrap_or_default();
    let here = std::env::current_dir().unwrap_or_default();
    path.strip_prefix(here)
        .map_or(name.to_owned(), |below| below.to_string_lossy().replace('\\', "/"))
}

/// The time this many days ago.
pub(super) fn days_ago(days: u64) -> String {
    written(SystemTime::now() - Duration::from_secs(days * 24 * 60 * 60))
}

/// When a file was written.
pub(super) fn time_of(path: &Path) -> String {
    written(storage::modified(path).unwrap_or_else(SystemTime::now))
}

fn written(time: SystemTime) -> String {
    humantime::format_rfc3339_seconds(time.max(SystemTime::UNIX_EPOCH)).to_string()
}
