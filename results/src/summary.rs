//! The result of many runs of one scenario, as plain data for reports and programs.

use crate::fault::FaultKind;
use crate::involved::Involved;
use crate::measure::OwnMeasure;
use crate::outcome::{Evidence, Finding, Notes, Outcome, SettingWarning, Verdict};
use crate::time::{Span, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The result of one protocol in one scenario, over many seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The name of the scenario, such as `raft/minority-leader`, or the path of its file.
    pub scenario: String,
    /// What the scenario shows, in one sentence.
    pub title: String,
    /// The protocol.
    pub protocol: String,
    /// The bugs that were planted in addition to those of the scenario, by id.
    pub planted: Vec<String>,
    /// The bugs that the scenario itself plants, by id.
    #[serde(default)]
    pub own_bugs: Vec<String>,
    /// The planted bugs that acted in no run, by id.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "idle_bugs")]
    pub bugs_without_effect: Vec<String>,
    /// The measures that depend on the length of a run: the sums of their values at the end of `duration`.
    #[serde(skip)]
    #[doc(hidden)]
    pub within_duration: std::collections::BTreeMap<&'static str, u64>,
    /// By measure and statistic: the largest possible value, if waits never ended or were given up.
    #[serde(skip)]
    #[doc(hidden)]
    pub upper_bounds: Vec<(String, &'static str, u64)>,
    /// By measure and statistic: the smallest possible value of a percentile that is rounded up.
    #[serde(skip)]
    #[doc(hidden)]
    pub lower_bounds: Vec<(String, &'static str, u64)>,
    /// The checks that are not met, besides those of properties and expectations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    #[serde(rename = "open_claims")]
    pub untested: Vec<crate::judge::Check>,
    /// By property: why it did not count in some runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub excuses: Vec<(String, crate::judge::Excuse)>,
    /// The failures that the scenario accepts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub known_failures: Vec<crate::known_failure::KnownFailure>,
    /// The failed tests and rules of real servers, by the last errors of the services.
    #[serde(skip)]
    #[doc(hidden)]
    pub causes: Vec<crate::cause::Cause>,
    /// The only measures that a report should show. Empty if the report chooses.
    #[serde(skip)]
    #[doc(hidden)]
    pub chosen: Vec<String>,
    /// The run that reports show, if the runs are small.
    #[serde(skip)]
    #[doc(hidden)]
    pub small: Option<crate::small::SmallRun>,
    /// The report tells this violation of a reduced scenario, and not the first one of the seeds.
    #[serde(skip)]
    #[doc(hidden)]
    pub shrunk: Option<SeedViolation>,
    /// Why a run is no failure although its cluster never served again.
    #[serde(skip)]
    #[doc(hidden)]
    pub why_unserved: String,
    /// The built-in protocol whose promises an unmodified program must keep. Empty if there is none.
    #[serde(skip)]
    #[doc(hidden)]
    pub algorithm: String,
    /// Which nodes the clients ask, such as "the leader". Empty unless the network has sites.
    #[serde(skip)]
    #[doc(hidden)]
    pub routes: String,
    /// Whether all expectations come from a built-in scenario, and none from the user.
    #[serde(skip)]
    #[doc(hidden)]
    pub has_built_in_expectations: bool,
    /// The cluster sizes that were drawn, smallest first.
    pub nodes: Vec<u32>,
    /// How long faults could occur.
    pub duration: Span,
    /// The recovery time: how long the cluster had to recover after all faults had healed.
    #[serde(rename = "settle")]
    pub recovery_time: Span,
    /// The numbers of clients that were drawn, smallest first.
    pub clients: Vec<u32>,
    /// The load of the clients.
    pub load: String,
    /// The number of operations that the scenario lists, if clients ask for nothing else.
    #[serde(default)]
    pub listed: Option<u64>,
    /// The first seed.
    pub first_seed: u64,
    /// The number of runs, by result.
    pub seeds: RunCounts,
    /// The results for each property. Promised properties are first.
    pub properties: Vec<PropertyCounts>,
    /// The violations, by seed; at most [`MAX_VIOLATIONS`](Summary::MAX_VIOLATIONS).
    pub broken: Vec<SeedViolation>,
    /// The failed runs grouped into bugs, and the bugs of the corpus.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found: Vec<crate::bug::Bug>,
    /// The checks that reached their limit, for the lowest seeds.
    #[serde(default)]
    pub undecided: Vec<SeedViolation>,
    /// The settings that the runs did not use as they are written.
    #[serde(default)]
    pub warnings: Vec<WarningSummary>,
    /// The kinds of random fault that could have occurred but never did.
    #[serde(default)]
    pub never: Vec<FaultKind>,
    /// The kinds of fault that the scenario names, and that occurred in no run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_faults: Vec<FaultKind>,
    /// The expectations of the scenario, in the order of the file.
    pub expectations: Vec<Expectation>,
    /// The measures over all seeds.
    pub measures: Vec<MeasureSummary>,
    /// Empty unless the network has sites.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub latencies: Vec<crate::latency::SiteLatency>,
    /// The kinds of fault that occurred.
    #[serde(rename = "fired")]
    pub fault_counts: Vec<FaultSummary>,
    /// Faults without an effect in any run, by id.
    pub idle: Vec<String>,
    /// Faults that had no effect in some runs, with the reasons. Those of the scenario are first.
    #[serde(default)]
    pub no_effect: Vec<NoEffectSummary>,
    /// The number of operations that were checked, over all seeds.
    pub operations: u64,
    /// The number of their keys, over all seeds.
    pub keys: u64,
    /// The virtual time of all runs together.
    pub virtual_time: Span,
    /// A digest of all runs' digests.
    pub digest: u64,
    /// The coverage of a search for failures, if this is the summary of one.
    pub hunt: Option<Hunt>,
    /// How far the aimed faults have got. None if no run has aimed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub aimed: Option<crate::moments::Aimed>,
    /// Whether a program ran in real time. A seed then repeats only the faults.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_real_time: bool,
    /// What a reader should know about a program, such as the calls that were refused.
    #[serde(default, skip_serializing_if = "Notes::is_empty")]
    pub notes: Notes,
    /// If the scenario asks for all crash points: the number of those that no run has tried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub untried_crash_points: Option<usize>,
    /// The products of which the protocol is a model, and the one whose settings the runs had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<ProductSummary>,
    /// The measures that the protocol declares.
    #[serde(skip)]
    pub own_measures: Vec<OwnMeasure>,
}

/// How the runs relate to a real product.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct ProductSummary {
    /// The value of `like`. None: the settings are not those of a product.
    pub like: Option<String>,
    /// Whether tests compare this product with real servers. If not, the model follows its documents.
    pub is_measured: bool,
    /// The values that `like` can have.
    pub known: Vec<String>,
}

/// The coverage of a search for failures.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Hunt {
    /// `uniform` or `guided`.
    pub search: String,
    /// The seeds of the search: the first, and the one after the last.
    pub seeds: (u64, u64),
    /// The part of a divided search: its number, from 1, and the number of parts.
    pub shard: Option<(u64, u64)>,
    /// The seed before which the search was stopped, if it was.
    pub cut: Option<u64>,
    /// The number of runs from that seed on that count anyway, because they had ended or had shown a violation.
    pub after_cut: u64,
    /// Whether it starts after the seeds of earlier searches with its corpus. Each shard then has its own start.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_continued: bool,
    /// The kinds of fault that could have occurred but never did.
    pub never: Vec<FaultKind>,
    /// The number of coarse states that were reached.
    pub states: u64,
    /// The last seed that reached a new one.
    pub last_new: u64,
    /// Pairs of events that followed each other at a node, and the number of seeds with each pair.
    pub transitions: Vec<(String, String, u64)>,
}

impl Summary {
    /// All planted bugs, by id: those of the scenario, and those that were planted in addition.
    pub fn bugs(&self) -> Vec<String> {
        let added = self.planted.iter().filter(|bug| !self.own_bugs.contains(bug));
        self.own_bugs.iter().chain(added).cloned().collect()
    }

    /// Maximum number of violations that are kept.
    pub const MAX_VIOLATIONS: usize = 1_000;

    /// The largest number of clients.
    pub fn max_clients(&self) -> u32 {
        self.clients.last().copied().unwrap_or_default()
    }

    /// The result of the whole scenario, as reports show it. It is broken if a promise or an expectation failed.
    pub fn verdict(&self) -> Verdict {
        self.judgement().verdict
    }

    /// The measure with this name, if the runs have it.
    pub fn measure(&self, name: &str) -> Option<&MeasureSummary> {
        self.measures.iter().find(|measure| measure.name == name)
    }
}

/// A setting that some runs did not use as it is written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WarningSummary {
    /// The key, the value that was used, and the reason.
    #[serde(flatten)]
    pub warning: SettingWarning,
    /// The value in the scenario. None if it is the default, or if the seeds draw it.
    pub written: Option<String>,
    /// The number of these runs.
    pub seeds: u64,
    /// Whether the user chose the value. That excludes a default, and a value of `[swarm]` that fits only some draws.
    pub strict: bool,
}

/// `dynamo.r = 2 was changed to 1, because the cluster has only 1 node`.
impl std::fmt::Display for WarningSummary {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let SettingWarning { key, used, why } = &self.warning;
        let written = self.written.as_ref().map_or(String::new(), |value| format!(" = {value}"));
        match used {
            Some(used) => write!(f, "{key}{written} was changed to {used}, because {why}"),
            None => write!(f, "{key}{written} has no effect, because {why}"),
        }
    }
}

/// Those samples of a measure that are waits which never ended. Each counts with its length at the end of its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenWaits {
    /// Their number.
    pub count: u64,
    /// The shortest.
    pub min: u64,
    /// The longest.
    pub max: u64,
}

impl OpenWaits {
    /// None if there are no waits.
    pub fn of(waits: &[u64]) -> Option<OpenWaits> {
        Some(OpenWaits {
            count: waits.len() as u64,
            min: *waits.iter().min()?,
            max: *waits.iter().max()?,
        })
    }

    /// Both together.
    pub fn and(self, other: OpenWaits) -> OpenWaits {
        OpenWaits {
            count: self.count + other.count,
            min: self.min.min(other.min),
            max: self.max.max(other.max),
        }
    }

    /// Whether a quantile lies among these waits. Quantiles are exact to three digits.
    pub fn include(&self, value: u64) -> bool {
        (self.min - self.min / 1_000..=self.max.saturating_add(self.max / 1_000)).contains(&value)
    }
}

/// The number of runs, by result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RunCounts {
    /// All runs. Those with only known failures are in none of the other numbers.
    pub run: u64,
    /// Runs in which all promises held.
    pub held: u64,
    /// Runs in which a promise failed.
    pub broken: u64,
    /// Runs in which a checker reached its limit.
    pub unknown: u64,
}

/// The results for one property over all seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PropertyCounts {
    /// The name of the property.
    pub property: String,
    /// Whether the protocol promises it under the faults that occurred.
    pub promised: bool,
    /// Seeds in which it held.
    pub held: u64,
    /// Seeds in which it failed although it was promised.
    pub broken: u64,
    /// Seeds in which it failed under faults that the promise does not cover.
    pub unpromised: u64,
    /// Seeds in which the result is unknown.
    pub unknown: u64,
    /// Seeds in which it was not judged.
    #[serde(default)]
    pub not_judged: u64,
    /// Why it was not judged in the first of these seeds, as a sentence without a full stop. If all seeds judged it and
    /// the protocol promises nothing of its own in them: why it is not promised.
    #[serde(default)]
    pub why_not: String,
    /// More numbers as text for people: "98,214 operations on 412 keys".
    pub detail: String,
    /// How often all seeds together put it to the test, if its check counts this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub evidence: Option<Evidence>,
    /// Its kind and its source, if an application states it itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<crate::outcome::Rule>,
    /// Whether it is a rule inside the protocol. Short reports only count such rules, unless they fail.
    #[serde(skip)]
    pub is_internal: bool,
    /// Whether the protocol does not promise it with these options, even without faults.
    #[serde(skip)]
    pub is_never_promised: bool,
}

/// A violation: a property that failed in one seed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeedViolation {
    /// The seed.
    pub seed: u64,
    /// The property.
    pub property: String,
    /// What is wrong, as a sentence for people.
    pub why: String,
    /// When the property failed.
    pub at: Option<Time>,
    /// The step at which it failed.
    pub step: Option<u64>,
    /// Whether it was promised.
    pub promised: bool,
    /// The kinds of fault that had occurred by then and that the promise does not cover.
    #[serde(rename = "beyond")]
    pub uncovered_faults: Vec<FaultKind>,
    /// The digest of the run.
    pub digest: u64,
    /// Identifies similar failures: they have the same fingerprint.
    pub fingerprint: String,
    /// The command that replays the run.
    pub replay: String,
    /// What it is about. Only a violation of a run with a trace has this.
    #[serde(skip)]
    pub involved: Involved,
}

impl SeedViolation {
    /// The violation of a finding, without its fingerprint and the command that replays it.
    pub fn of(outcome: &Outcome, finding: &Finding) -> SeedViolation {
        SeedViolation {
            seed: outcome.seed,
            property: finding.property.clone(),
            why: finding.why(),
            at: finding.at,
            step: finding.step,
            promised: finding.promised,
            uncovered_faults: finding.uncovered_faults.clone(),
            digest: outcome.digest,
            fingerprint: String::new(),
            replay: String::new(),
            involved: finding.reason.involved.clone(),
        }
    }

    /// This violation with what a traced repetition of its run knows about it.
    pub fn with_facts_of(&self, traced: &Outcome) -> SeedViolation {
        let involved = traced.finding(&self.property).map(|it| it.reason.involved.clone());
        SeedViolation { involved: involved.unwrap_or_default(), ..self.clone() }
    }

    /// The reason in one line, without the output of a program.
    pub fn headline(&self) -> &str {
        crate::stored_text::headline(&self.why)
    }
}

/// An expectation of the scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expectation {
    /// `each`, `all`, `between`, `holds`, `breaks`, or `strict` for what the option `--strict` requires.
    pub scope: String,
    /// The expectation as in the file: `failover.p99 < 2s`.
    pub text: String,
    /// The measured value: `612ms`, or `2 to 5`.
    pub measured: String,
    /// Whether it was met; none if the runs do not decide this.
    pub met: Option<bool>,
    /// The number of seeds that met it, if it applies to each seed.
    pub seeds: u64,
    /// The first seed that did not meet it.
    pub missed_by: Option<u64>,
    /// How many seeds are needed to decide, if there were too few and they do not speak against it.
    #[serde(default)]
    pub needs: Option<u64>,
}

/// A measure over all seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeasureSummary {
    /// The name of the measure.
    pub name: String,
    /// `time` in nanoseconds, `count`, or `ratio` in thousandths.
    pub unit: String,
    /// The number of samples.
    pub samples: u64,
    /// The sum of all samples.
    pub total: u64,
    /// The smallest sample.
    pub min: u64,
    /// The median: 50 % of the samples are at most this.
    pub p50: u64,
    /// 90 % of the samples are at most this.
    pub p90: u64,
    /// 99 % of the samples are at most this.
    pub p99: u64,
    /// 99.9 % of the samples are at most this.
    pub p999: u64,
    /// The largest sample.
    pub max: u64,
    /// The quantiles at the positions in [`QUANTILES`]. Empty if a run has only one value of the measure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub quantiles: Vec<u64>,
    /// The samples that are waits which never ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub never_ended: Option<OpenWaits>,
}

impl MeasureSummary {
    /// A statistic of all samples, such as `p99` or `mean`. None if there are no samples.
    #[doc(hidden)]
    pub fn statistic(&self, name: &str) -> Option<u64> {
        let mean = self.total.checked_div(self.samples)?;
        match name {
            "min" => Some(self.min),
            "p50" => Some(self.p50),
            "p90" => Some(self.p90),
            "p99" => Some(self.p99),
            "p999" => Some(self.p999),
            "max" => Some(self.max),
            "mean" => Some(mean),
            _ => None,
        }
    }

    /// Whether a quantile is only a lower bound, because it lies among the waits that never ended.
    pub fn is_open(&self, value: u64) -> bool {
        self.never_ended.is_some_and(|waits| waits.include(value))
    }
}

/// The quantiles of a distribution that reports draw, in thousandths.
pub const QUANTILES: [u64; 18] =
    [10, 50, 100, 200, 300, 400, 500, 600, 700, 800, 900, 950, 980, 990, 995, 998, 999, 1_000];

/// A fault that had no effect in some seeds, for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct NoEffectSummary {
    /// The number of the fault in the scenario. None for the random faults of `[nemesis]`.
    pub fault: Option<u32>,
    /// The kind of the fault.
    pub kind: FaultKind,
    /// Why it had no effect, as a part of a sentence.
    pub why: String,
    /// How often this happened, with all repetitions of the fault.
    pub times: u64,
    /// The number of seeds in which it happened.
    pub seeds: u64,
}

/// A kind of fault over all seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultSummary {
    /// The kind.
    pub kind: FaultKind,
    /// How often it occurred.
    pub times: u64,
    /// The number of seeds in which it occurred.
    pub seeds: u64,
}
