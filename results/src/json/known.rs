//! The results of known failures that ran again, as `run --format json` and `fuzz --format json` print them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A known failure, and its result when it ran again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Known {
    /// `splitbrain.known/1`
    pub schema: String,
    /// The file that holds it: a failure, or a scenario to which a failure was shrunk.
    pub file: String,
    /// The kind of the file.
    pub kind: Kind,
    /// The result.
    pub fate: Fate,
    /// The protocol. None when the file cannot run.
    pub protocol: Option<String>,
    /// The property that failed when the failure was found, or that fails now.
    pub property: Option<String>,
    /// Why it fails, what is remarkable about a run that passes, or why the file cannot run.
    pub why: String,
    /// The command that replays it.
    pub replay: String,
}

/// The form in which a known failure is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// As a failure file. It is stored while it fails, and may be deleted later.
    Failure,
    /// As a scenario that must pass from the day of the fix.
    Regression,
}

/// The result of a known failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Fate {
    /// It still fails.
    Broken,
    /// It passes.
    Holds,
    /// It is not known: a checker reached its limit.
    Unknown,
    /// The file cannot run.
    Unplayable,
    /// It did not fail, but its runs do not show a fix.
    NotJudged,
    /// It fails as it is meant to: it plants a bug, or the scenario accepts it as a known failure.
    Expected,
}
