//! The result of one run, as `replay --format json` prints it.

use crate::fault::FaultKind;
use crate::outcome::Verdict;
use crate::time::{Span, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The result of one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Outcome {
    /// `splitbrain.outcome/1`
    pub schema: String,
    pub seed: u64,
    pub nodes: u32,
    pub verdict: Verdict,
    /// A hash of all steps.
    pub digest: String,
    pub steps: u64,
    pub lasted: Span,
    pub lasted_ns: u64,
    pub findings: Vec<Finding>,
    /// The checks on which the verdict rests.
    #[serde(default)]
    pub claims: Vec<crate::judge::Check>,
    /// How often each kind of fault occurred.
    pub fired: BTreeMap<String, u64>,
    /// Faults without an effect, by id.
    pub idle: Vec<String>,
    /// The same faults, with their kinds and the reasons.
    #[serde(default)]
    pub no_effect: Vec<NoEffect>,
    /// The counts, by the name of the measure.
    pub counts: BTreeMap<String, u64>,
    /// The samples, by the name of the measure. Times are in nanoseconds.
    pub samples: BTreeMap<String, Vec<u64>>,
    pub operations: u64,
    pub keys: u64,
}

/// A fault without an effect.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NoEffect {
    pub id: String,
    pub kind: FaultKind,
    pub why: String,
}

/// The result of one property in one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Finding {
    pub property: String,
    pub verdict: Verdict,
    pub promised: bool,
    /// Why it failed or is not known, for people.
    pub why: String,
    pub at: Option<Time>,
    pub at_ns: Option<u64>,
    pub step: Option<u64>,
    pub beyond: Vec<FaultKind>,
}
