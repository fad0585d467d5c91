//! The user's files that the programs of many runs have opened. Shards must agree on them.

use super::SummaryBuilder;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The hash of each file, by its path from the current directory. A command hashes each file only once.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Files(BTreeMap<String, String>);

impl Files {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn add(&mut self, files: impl Iterator<Item = (String, String)>) {
        self.0.extend(files);
    }

    pub(crate) fn merge(&mut self, mut other: Files) {
        self.0.append(&mut other.0);
    }
}

impl SummaryBuilder {
    /// Returns a file that the runs of both have opened, but with different contents.
    pub(crate) fn changed_file(&self, other: &SummaryBuilder) -> Option<&str> {
        let differs = |(name, hash): &(&String, &String)| {
            other.files.0.get(*name).is_some_and(|theirs| theirs != *hash)
        };
        self.files.0.iter().find(differs).map(|(name, _)| name.as_str())
    }
}
