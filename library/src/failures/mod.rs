//! The failures of runs, for the command line and for `fuzz` in tests. This module prints nothing.
//!
//! | module | content |
//! |---|---|
//! | `store` `selection` | the witnesses of the bugs of one search, and their files |
//! | `tracker` `ledger` | the bugs of a corpus, from one search to the next |
//! | `names` `file` `command` | the names of files, safe writes, and the commands that replay them |
//! | `story` `page` | the counterexample of a failure, as text and as HTML |

mod command;
pub mod counterexample;
pub mod file;
pub mod ledger;
pub mod names;
pub mod page;
mod selection;
mod store;
pub mod tracker;

pub use selection::Role;
pub use store::FailureStore;

use crate::storage;
use file::{replay_command, write_whole};
use names::SetUp;
use runner::failure::{Failure, LARGEST};
use runner::run::Runner;
use scenarios::format::{self, other_name};
use sim_core::summary::{Expectation, SeedViolation, Summary};
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// The file in a folder of failures that says which one `last` means. It has a path, or nothing if that has no file.
pub const LAST: &str = ".last";

/// A kind of failure: the property, and the fingerprint of the failure.
pub type Shape = (String, String);

/// A failure, and the seed under which a run or a campaign found it.
#[derive(Clone)]
pub struct Find {
    /// The seed by which reports name it.
    pub seed: u64,
    /// The failure.
    pub failure: Failure,
}

impl Find {
    fn shape(&self) -> Shape {
        (self.failure.verdict.property.clone(), self.failure.verdict.fingerprint.clone())
    }

    /// Its violation, as reports take it.
    pub fn violation(&self) -> SeedViolation {
        violation_of(&self.failure, self.seed)
    }
}

/// Lets the runs of this process read the witnesses of known failures.
pub fn provide_witnesses() {
    runner::read_witnesses_with(|path| {
        let (mut file, _) = storage::open(path.as_ref()).map_err(|e| e.to_string())?;
        let mut bytes = Vec::new();
        file.by_ref()
            .take(LARGEST as u64 + 1)
            .read_to_end(&mut bytes)
            .map_err(|e| e.to_string())?;
        Ok(bytes)
    });
}

/// The kind of a failure.
pub fn shape_of(violation: &SeedViolation) -> Shape {
    (violation.property.clone(), violation.fingerprint.clone())
}

/// The name and the Rust type of the protocol in a failure file or a shrunk scenario, as far as it has them.
pub fn protocol_of_file(path: &Path) -> (Option<String>, Option<String>) {
    let bytes = names::read(path).unwrap_or_default();
    if let Ok(failure) = Failure::read(&bytes) {
        return (Some(failure.protocol), failure.rust_type);
    }
    let text = format::text_of(&bytes);
    (other_name::protocol_in(&text), other_name::type_in(&text))
}

/// Whether the scenario itself plants bugs, and none of these. Such a regression only documents its own bugs.
pub fn plants_others(runner: &Runner<'_>, bugs: &[String]) -> bool {
    runner.protocol().has_planted_bug(&runner.subject.options)
        && !runner.own_bugs().iter().any(|own| bugs.contains(own))
}

/// Whether the runs of such a regression still fail, be it with `expect.breaks` or without.
pub fn has_shown_a_bug(summary: &Summary) -> bool {
    let is_missed = |it: &Expectation| it.scope == "breaks" && it.met != Some(true);
    !summary.broken.is_empty() && !summary.expectations.iter().any(is_missed)
}

/// What is wrong with such a regression if they do not.
pub const NO_LONGER_SHOWS: &str =
    "plants a bug, but no longer fails; shrink a new failure of this bug, or delete the file";

/// The violation of a failure, as reports take it.
pub fn violation_of(failure: &Failure, seed: u64) -> SeedViolation {
    let verdict = failure.verdict.clone();
    SeedViolation {
        seed,
        property: verdict.property,
        why: verdict.why,
        at: verdict.at,
        step: verdict.step,
        promised: true,
        fingerprint: verdict.fingerprint,
        ..SeedViolation::default()
    }
}

/// Writes a failure that is not one of many. Returns its file.
pub fn write_alone(failure: &mut Failure, folder: &Path, program: &str) -> Result<PathBuf, String> {
    let path = SetUp::of(failure).file(&folder.join(failure.file_stem() + ".json"));
    failure.replay = replay_command(program, &path);
    let text = serde_json::to_string_pretty(failure).map_err(|e| e.to_string())? + "\n";
    write_whole(&path, text.as_bytes()).map(|()| path)
}
