//! A comparison, as `compare --format json` prints it.

use super::{Expected, Property};
use crate::compared::Theory;
use crate::fault::FaultKind;
use crate::measure::{Better, Headline};
use crate::outcome::Verdict;
use crate::summary::OpenWaits;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The output of `compare --format json`. Times are nanoseconds of virtual time, ratios are thousandths. A number
/// identifies a contender: its place in the list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Machine")]
pub struct Compared {
    /// `splitbrain.compared/1`
    pub schema: String,
    /// The version of splitbrain.
    pub engine: String,
    /// The scenarios in the order of the command line.
    pub scenarios: Vec<Scenario>,
    /// The command that repeats it.
    pub reproduce: String,
    /// The first seed, in digits.
    pub first: String,
    /// The number of seeds, from the first on.
    pub count: u64,
    /// What the terminal and the page show.
    #[serde(default)]
    #[doc(hidden)]
    pub overview: crate::compared::table::Overview,
    /// The sentences of `overview`.
    #[serde(default)]
    pub answer: Vec<Phrase>,
    /// For each measure in `values`: which contenders are clearly better or worse.
    #[serde(default)]
    pub rankings: Vec<Ranking>,
    /// All others are compared with the first.
    pub contenders: Vec<Contender>,
    /// The differences of all others from the first, for each measure.
    pub differences: Vec<Difference>,
    /// The measures of each seed.
    pub values: Values,
    /// `[expect.between]`.
    pub expected: Vec<Expected>,
    /// How the measures grow with the setting that varies.
    pub growth: Vec<Growth>,
    /// How the protocols describe their own measures.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub declared: Vec<Declared>,
    /// Which values of a measure are better. The measures of the first table come first, then the other main ones.
    #[serde(default)]
    pub meanings: Vec<Meaning>,
    /// The main properties of the service, each under one fault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub guarantees: Vec<crate::compared::Guarantee>,
    /// The nodes, network, load, faults and timeouts of the runs, each with its name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub setup: Vec<(String, String)>,
}

/// A part of the answer. The texts of all parts together are its sentences.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Phrase {
    pub text: String,
    /// The contender whose name this is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contender: Option<usize>,
    /// What supports these words: `checks`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub basis: Option<String>,
}

/// The result of a contender.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Standing {
    pub state: State,
    /// The number of seeds with this state, and their properties.
    pub seeds: u64,
    pub properties: Vec<String>,
    /// The same sentence as in the report of `run`.
    pub headline: String,
}

/// From the worst to the best.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    /// A property failed that is promised or required.
    Broken,
    /// Another requirement of the scenario was not met.
    Missed,
    /// Another property failed.
    Failed,
    /// The cluster never served again.
    Unserved,
    /// A checker reached its limit.
    Unknown,
    /// Nothing failed, but a promise was never put to the test.
    #[default]
    NotJudged,
    /// All checks passed.
    Passed,
}

/// A difference is clear if it is more than a tenth, and its 95 % interval does not contain 0.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Ranking {
    pub measure: String,
    /// The number of contenders that have a value.
    pub among: usize,
    /// The best, and the worst of those that are clearly worse. Both are empty without a clear difference.
    pub best: Vec<usize>,
    pub worst: Vec<usize>,
    /// The difference between one of each.
    pub apart: Option<Gap>,
}

/// The contender `to` compared with `from`, seed by seed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Gap {
    pub from: usize,
    pub to: usize,
    /// The seeds in which both have a value, and those in which `to` is lower and higher.
    pub pairs: usize,
    pub less: usize,
    pub greater: usize,
    /// The median of `to` divided by that of `from`. Null if one of them is 0.
    pub times: Option<f64>,
}

/// What a measure means for users.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Meaning {
    /// Its name, with a statistic if a run has many values.
    pub measure: String,
    /// Null if its protocol does not say it.
    pub stake: Option<crate::measure::Stake>,
    /// Which values are better; null if none are.
    pub better: Option<Better>,
}

/// A measure that a protocol declares.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Declared {
    /// Its name, with `.p50` if a run has many values.
    pub measure: String,
    /// Whether it comes before the common measures.
    pub first: bool,
    /// The question that it answers, and which values are better.
    pub question: Option<(String, Better)>,
    /// What it means for the headline.
    pub headline: Option<Headline>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Named")]
pub struct Scenario {
    pub name: String,
    pub title: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "One")]
pub struct Contender {
    pub name: String,
    pub scenario: String,
    pub protocol: String,
    /// Its variant of the scenario; null where there is only one.
    pub variant: Option<String>,
    /// What the variant lays over the scenario, a line each.
    pub laid: Vec<String>,
    pub verdict: Verdict,
    /// The worst thing that happened to it, promised or not.
    #[serde(default)]
    pub standing: Standing,
    /// The settings that the runs did not use as they are written, as sentences.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// On how many seeds all that was promised held, broke, or stayed undecided.
    pub held: u64,
    pub broken: u64,
    pub unknown: u64,
    /// Cluster sizes that were drawn.
    pub nodes: Vec<u32>,
    pub duration: u64,
    pub settle: u64,
    pub clients: u32,
    pub load: String,
    /// The command that replays a seed, but for the seed at its end.
    pub replay: String,
    pub properties: Vec<Property>,
    /// What broke, promised or not, by seed; at most a hundred.
    pub breaches: Vec<Violation>,
    /// What the scenario expects of it alone.
    pub expected: Vec<Expected>,
    pub fired: Vec<Fired>,
    pub measures: Vec<Measured>,
    pub rhythm: Rhythm,
    /// What theory predicts, beside what was measured. Left out if there is no formula.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub theory: Vec<Theory>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Broke")]
pub struct Violation {
    /// In digits.
    pub seed: String,
    pub property: String,
    pub why: String,
    pub promised: bool,
    /// The command that gives the same run.
    pub replay: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Fired {
    pub kind: FaultKind,
    pub times: u64,
    pub seeds: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Measured {
    pub name: String,
    /// count, time (nanoseconds) or ratio (thousandths)
    pub unit: String,
    pub samples: u64,
    pub total: u64,
    pub min: u64,
    pub max: u64,
    /// What 1, 5, 10, 20, 30, 40, 50, 60, 70, 80, 90, 95, 98, 99, 99.5, 99.8, 99.9 and 100 % of all samples are at
    /// most; nothing for what a run has one value of.
    pub curve: Vec<u64>,
    /// The samples that are waits which never ended.
    #[serde(rename = "never-ended", skip_serializing_if = "Option::is_none")]
    pub never_ended: Option<OpenWaits>,
}

/// What happened in each interval of time, over all seeds together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Rhythm {
    /// The length of an interval.
    pub bin: u64,
    /// When all faults end.
    pub heal: u64,
    /// The successful operations in each interval.
    pub ok: Vec<u64>,
    /// How many runs reached each interval.
    pub ran: Vec<u64>,
    /// In how many runs a fault occurred or lasted in each interval.
    pub struck: Vec<u64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Apart")]
pub struct Difference {
    /// The measure with its statistic: `latency.p50`.
    pub measure: String,
    /// count, time (nanoseconds) or ratio (thousandths)
    pub unit: String,
    /// What the measure is.
    pub about: String,
    /// Whether the short report shows it.
    pub shown: bool,
    /// The place of the contender that is compared with the first.
    pub with: usize,
    /// How many seeds measured it in both.
    pub pairs: u64,
    /// The medians of the first and of the other.
    pub medians: (u64, u64),
    /// By how much the other is higher: the median, and the ends of the 95 % interval.
    pub more: [i64; 3],
    /// The factor between them in thousandths, in the same form. Null where the first has 0 in some seed.
    pub times: Option<[u64; 3]>,
    /// In how many seeds the other is lower, equal, and higher.
    pub less: u64,
    pub equal: u64,
    pub greater: u64,
    /// The seed with the largest difference, in digits.
    pub widest: String,
    /// The medians, for people.
    pub words: String,
}

/// The measures of the first seeds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Values {
    /// The number of these seeds.
    pub seeds: usize,
    pub measures: Vec<MeasureValues>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Valued")]
pub struct MeasureValues {
    pub measure: String,
    pub unit: String,
    /// By contender, then by seed. Null where the seed has no such value.
    pub of: Vec<Vec<Option<u64>>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Grown")]
pub struct Growth {
    /// The setting that varies: `nodes`.
    pub key: String,
    pub measure: String,
    pub unit: String,
    pub lines: Vec<Line>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Drawn")]
pub struct Line {
    /// What its contenders have in common. Empty when there is only one line.
    pub name: String,
    pub points: Vec<Point>,
    /// The highest power of the key in thousandths, three times. Null unless the points lie on a constant, linear,
    /// quadratic or inverse law.
    pub power: Option<[i64; 3]>,
    /// The values of the formula of the protocol. Null where it has none.
    pub closed: Option<Formula>,
    /// The medians, for people.
    pub words: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Dot")]
pub struct Point {
    pub x: f64,
    pub contender: usize,
    pub median: u64,
    pub from: u64,
    pub to: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Formula {
    pub formula: String,
    pub values: Vec<u64>,
}
