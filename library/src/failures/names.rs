//! Chooses names for files, so that saving a failure or a regression destroys no other one.
//!
//! A name says what has failed, and different bugs can fail in the same way. If a name is taken, the new file
//! gets a digest of its set-up or its content as a suffix. Repeating a command then gives the same name, and no copy.

use super::file::write_whole;
use crate::storage;
use runner::failure::{Failure, LARGEST};
use sim_core::drive::replay::text_hash;
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// What was tested. Only a failure of the same set-up may replace another.
#[derive(PartialEq)]
pub(super) struct SetUp<'a> {
    /// The text of the scenario, which also names the user's programs.
    pub scenario: &'a str,
    pub bugs: &'a [String],
    /// Whether `explore` has chosen the order of events.
    pub is_explored: bool,
}

impl SetUp<'_> {
    pub(crate) fn of(failure: &Failure) -> SetUp<'_> {
        SetUp {
            scenario: &failure.scenario,
            bugs: &failure.overrides.bugs,
            is_explored: failure.order.is_some(),
        }
    }

    /// The file for a failure of this set-up: `wanted`, unless another file has that name.
    pub(crate) fn file(&self, wanted: &Path) -> PathBuf {
        let identity = format!("{}\n{}\n{}", self.scenario, self.bugs.join(","), self.is_explored);
        let is_own = |old: &[u8]| Failure::read(old).is_ok_and(|old| SetUp::of(&old) == *self);
        choose(wanted, &identity, &is_own)
    }
}

/// Writes a regression to `wanted`, or beside it if that file has other content. Returns the file.
///
/// # Errors
///
/// If the file cannot be written.
pub fn write_regression(wanted: &Path, text: &str) -> Result<PathBuf, String> {
    let path = choose(wanted, text, &|old| old == text.as_bytes());
    write_whole(&path, text.as_bytes()).map(|()| path)
}

/// The content of a file. None if it cannot be read, or is too large to be a failure.
pub(super) fn read(path: &Path) -> Option<Vec<u8>> {
    let (mut file, _) = storage::open(path).ok().filter(|file| file.1 <= LARGEST as u64)?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

/// Returns the name whose file may be replaced, or else the first free one.
fn choose(wanted: &Path, identity: &str, may_replace: &dyn Fn(&[u8]) -> bool) -> PathBuf {
    let has_own = |path: &Path| read(path).is_some_and(|old| may_replace(&old));
    if has_own(wanted) {
        return wanted.to_owned();
    }

    // The user may have deleted the file that once took `wanted`, so look at the other names even if it is free.
    let mut digest = text_hash(identity) >> 48;
    loop {
        let mut name = wanted.file_stem().unwrap_or_default().to_owned();
        name.push(format!("-{digest:04x}."));
        name.push(wanted.extension().unwrap_or("toml".as_ref()));
        let other = wanted.with_file_name(name);

        if has_own(&other) {
            return other;
        }
        if !storage::exists(&other) {
            return if storage::exists(wanted) { other } else { wanted.to_owned() };
        }
        digest += 1;
    }
}
