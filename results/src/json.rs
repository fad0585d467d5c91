//! The JSON output of the commands, as types that read and write it.
//!
//! | command | output |
//! |---|---|
//! | `run --format json`, `fuzz --format json` | a [`Run`] in each line. Before the runs, a [`Known`] for each known failure; after the runs of a scenario that compares protocols or variants, a [`Between`] |
//! | `replay --format json` | [`outcome::Outcome`] |
//! | `compare --format json` | [`compared::Compared`]; then a [`Between`], if the scenario compares |
//! | `compare --matrix --format json` | [`matrix::Matrix`] |
//! | `check --format json` | a [`check::Checked`] in each line |
//! | `mutants --format json` | [`mutants::Mutants`] |
//! | `run --measures FILE.json` | [`measures::Measures`] |
//! | `run --trace FILE`, `replay --trace FILE` | a [`trace::Line`] in each line of the file |
//!
//! [`Output`] reads any of them except a trace.
//!
//! The field `schema` contains the name of the format and its version, such as `splitbrain.run/1`. Within one version,
//! fields may be added, but never removed or changed. Digests are strings of 16 hexadecimal digits.

#![allow(missing_docs)] // the names of the other fields say what they are

// A field that is added within one version of a format needs `default`. The output of earlier releases then stays
// valid, both for these types and for the schema.

pub mod check;
pub mod compared;
pub mod known;
pub mod matrix;
pub mod measures;
pub mod mutants;
pub mod outcome;
pub mod trace;

mod output;

pub use known::Known;
pub use output::Output;

use crate::fault::FaultKind;
use crate::outcome::{Evidence, Verdict};
use crate::summary::{Hunt, NoEffectSummary, OpenWaits, ProductSummary, RunCounts, WarningSummary};
use crate::time::{Span, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// One protocol under one scenario, over many seeds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Run {
    /// `splitbrain.run/1`
    pub schema: String,
    /// The scenario's name.
    pub scenario: String,
    /// What it shows, in one sentence.
    pub title: String,
    /// The protocol.
    pub protocol: String,
    /// The planted bugs, by id: those of the scenario, and those of the command line.
    pub planted: Vec<String>,
    /// Whether all promises and expectations held.
    pub verdict: Verdict,
    /// The result as a sentence, as in the first lines of the text report.
    #[serde(default)]
    pub headline: String,
    /// The lines below the headline: what limits the worth of the verdict.
    #[serde(default)]
    pub caveats: Vec<String>,
    /// The checks on which the verdict rests.
    #[serde(default)]
    pub claims: Vec<crate::judge::Check>,
    /// How many seeds ran, and their results.
    pub seeds: RunCounts,
    /// The first seed.
    pub first_seed: u64,
    /// The numbers of nodes that the seeds chose.
    pub nodes: Vec<u32>,
    /// How long faults can occur.
    pub duration: Span,
    /// The time limit for the recovery after that.
    pub settle: Span,
    /// The largest number of clients that a seed chose.
    pub clients: u32,
    /// The kind of their requests.
    pub load: String,
    /// The number of requests that the scenario lists, if clients ask for nothing else.
    pub listed: Option<u64>,
    /// The number of checked operations, over all seeds.
    pub operations: u64,
    /// The number of their keys, over all seeds.
    pub keys: u64,
    /// The virtual time of all runs together.
    pub virtual_time: Span,
    /// The properties. Promised properties come first.
    pub properties: Vec<Property>,
    /// The violations, by seed.
    pub broken: Vec<Broken>,
    /// The failed runs grouped into bugs, and the bugs of the corpus.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bugs: Vec<crate::bug::Bug>,
    /// The failures that the scenario accepts. They are not among the violations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub known_failures: Vec<crate::known_failure::KnownFailure>,
    /// The failed tests and rules of real servers, by the last errors of the services.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<crate::cause::Cause>,
    /// The checks that reached their limit, for the lowest seeds.
    #[serde(default)]
    pub undecided: Vec<Broken>,
    /// The settings that the runs did not use as they are written.
    #[serde(default)]
    pub warnings: Vec<WarningSummary>,
    /// What a reader should know about a program, as sentences: the calls that were refused, and the rule of its disk.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// For programs with log patterns: what the checks assume about the nodes, as text for people.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub setup: String,
    /// For programs with `algorithm`: the promises of that algorithm which their log lines do not show.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_observable: Vec<String>,
    /// For a model of a product: whether the runs had its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<ProductSummary>,
    /// If the runs are small: the operations, elections and costs of the one that reports show.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub small_run: Option<crate::small::SmallRun>,
    /// The kinds of random fault that could have occurred but never did.
    #[serde(default)]
    pub never: Vec<FaultKind>,
    /// What the scenario expects.
    pub expectations: Vec<Expected>,
    /// The measures, by name.
    pub measures: BTreeMap<String, Measured>,
    /// How often each kind of fault occurred.
    pub fired: BTreeMap<String, u64>,
    /// Faults without an effect in any run, by id.
    pub idle: Vec<String>,
    /// Faults that had no effect in some runs, with the reasons.
    #[serde(default)]
    pub no_effect: Vec<NoEffectSummary>,
    /// A combination of the digests of all runs.
    pub digest: String,
    /// What the search covered, if this is the summary of a search.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hunt: Option<Hunt>,
    /// How far the aimed faults have got. Left out if no run has aimed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub aimed: Option<crate::moments::Aimed>,
    /// The latency by site. Left out unless the network has sites.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub latencies: Vec<crate::latency::SiteLatency>,
}

/// The expectations that compare the protocols or variants of one scenario.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Between {
    /// `splitbrain.between/1`
    pub schema: String,
    /// The scenario's name.
    pub scenario: String,
    /// The protocols or variants, in the order of the file.
    pub contenders: Vec<String>,
    /// Whether all expectations were met. `not-judged` if all of them need more seeds.
    pub verdict: Verdict,
    /// The expectations.
    pub expectations: Vec<Expected>,
}

/// The results of one property over all seeds. Where several checks have the same property, each of them counts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Property {
    pub property: String,
    /// Whether it is promised under the faults that occurred.
    pub promised: bool,
    pub held: u64,
    /// How many checks failed although the property was promised.
    pub broken: u64,
    /// How many checks failed where the property is not promised.
    pub unpromised: u64,
    /// How many checks reached their limit.
    pub unknown: u64,
    /// In how many runs it was not judged.
    #[serde(default)]
    pub not_judged: u64,
    /// Why it was not judged in the first of these runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why_not: Option<String>,
    /// How often all runs together put it to the test, if its check counts this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evidence: Option<Evidence>,
    /// Its kind and its source, if an application states it itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<crate::outcome::Rule>,
}

/// One property that failed in one seed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Broken {
    pub seed: u64,
    pub property: String,
    /// Why, for people.
    pub why: String,
    pub at: Option<Time>,
    /// The same in nanoseconds.
    pub at_ns: Option<u64>,
    pub step: Option<u64>,
    /// Whether it was promised.
    pub promised: bool,
    /// The kinds of fault that had occurred before, and under which it is not promised.
    pub beyond: Vec<FaultKind>,
    /// The run's digest.
    pub digest: String,
    /// Failures that look the same have the same fingerprint.
    pub fingerprint: String,
    /// The command that replays it.
    pub replay: String,
}

/// One expectation of a scenario.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Expected {
    /// `each`, `all`, `between`, `holds`, `breaks`, or `strict` for what the option `--strict` requires.
    pub scope: String,
    /// The expectation, as in the scenario file.
    pub text: String,
    pub measured: String,
    /// Null when it was not judged, usually because more seeds are needed.
    pub met: Option<bool>,
    /// In how many seeds it was met.
    pub seeds: u64,
    pub missed_by: Option<u64>,
}

/// One measure over all seeds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Measured {
    /// `time` in nanoseconds, `count`, or `ratio` in thousandths.
    pub unit: String,
    pub samples: u64,
    pub total: u64,
    pub min: u64,
    pub p50: u64,
    pub p90: u64,
    pub p99: u64,
    pub p999: u64,
    pub max: u64,
    /// The samples that are waits which never ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub never_ended: Option<OpenWaits>,
}
