//! The result of one run, as plain data without the types of a protocol.

use crate::fault::{FaultCounts, FaultId, FaultKind};
pub use crate::finding::{Evidence, Finding, KnownAs, Verdict};
use crate::judge::Excuse;
use crate::measure::OwnMeasure;
pub use crate::notes::Notes;
pub use crate::rule::{Rule, RuleKind};
use crate::state_coverage::StateCoverage;
use crate::time::{Span, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Stands between the reason of a violation and its likely causes. Failure files store both as one text.
pub(crate) const LIKELY_CAUSE: &str = "; likely cause: ";

/// Stands between the reason of a violation and its expected and actual values. They are no part of the fingerprint.
#[doc(hidden)]
pub const EXPECTED: &str = "\nExpected: ";

/// A setting that a run does not use as it is written.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct SettingWarning {
    /// The key with its section, such as `clients.permits`. A protocol may omit the name of its own section.
    pub key: String,
    /// The value that the run uses instead. None if the setting has no effect.
    pub used: Option<String>,
    /// The reason, as the part of a sentence after "because".
    pub why: String,
}

impl SettingWarning {
    /// The run uses another value: `changed("r", 1, "the cluster has only 1 node")`.
    pub fn changed(key: &str, used: impl ToString, why: &str) -> SettingWarning {
        SettingWarning { key: key.to_owned(), used: Some(used.to_string()), why: why.to_owned() }
    }

    /// A number of nodes that the run lowers to `max`, in a cluster of `nodes`. None if it is small enough.
    pub fn lowered(key: &str, value: u32, max: u32, nodes: u32) -> Option<SettingWarning> {
        let why =
            || format!("the cluster has only {nodes} node{}", if nodes == 1 { "" } else { "s" });
        (value > max).then(|| SettingWarning::changed(key, max, &why()))
    }

    /// A number that the run raises to `min`. None if it is large enough.
    pub fn raised(key: &str, value: u64, min: u64) -> Option<SettingWarning> {
        (value < min).then(|| SettingWarning::changed(key, min, "this is the minimum"))
    }

    /// A table of keys without an effect. Each row has a condition, keys with spaces between them, and the reason.
    pub fn all_ignored(rows: &[(bool, &str, &str)]) -> Vec<SettingWarning> {
        let mut all = Vec::new();
        for (_, keys, why) in rows.iter().filter(|(applies, ..)| *applies) {
            all.extend(keys.split(' ').map(|key| SettingWarning::ignored(key, why)));
        }
        all
    }

    /// No value of this key has an effect: `ignored("clients.permits", "only semaphores have permits")`. Reports
    /// show this only if the scenario sets the key.
    pub fn ignored(key: &str, why: &str) -> SettingWarning {
        SettingWarning { key: key.to_owned(), used: None, why: why.to_owned() }
    }
}

/// A fault that had no effect in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoEffect {
    /// Identifies the fault.
    pub id: FaultId,
    /// The kind of the fault.
    pub kind: FaultKind,
    /// Why it had no effect, as a part of a sentence: `the node was already down`.
    pub why: String,
}

/// The start of a fault that had waited for its event or its target.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Waited {
    pub id: FaultId,
    pub until: Time,
    /// The node that caused the event.
    pub doer: Option<crate::NodeId>,
}

/// The samples of a measure, in its unit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Samples(pub Vec<u64>);

/// The course of a run over time, in bins of virtual time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeSeries {
    /// The length of a bin.
    pub bin: Span,
    /// When all faults heal.
    pub heal: Time,
    /// The number of successful operations in each bin.
    pub ok: Vec<u32>,
    /// Whether a fault was active in each bin.
    pub struck: Vec<bool>,
}

/// The result of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// The number of nodes.
    pub nodes: u32,
    /// The number of clients.
    pub clients: u32,

    /// A 64-bit digest of all steps. Two runs with the same digest are identical.
    pub digest: u64,
    /// The digests after some steps, as (step, digest). They show where two runs start to differ.
    pub waypoints: Vec<(u64, u64)>,
    /// The number of steps.
    pub steps: u64,
    /// The virtual time that passed.
    pub duration: Span,
    /// The time in which the cluster had to recover after all faults had healed.
    pub recovery_time: Span,
    /// Whether its caller has cancelled it. The rest of the run is missing.
    pub is_cut_short: bool,

    /// The result for each property that was checked.
    pub findings: Vec<Finding>,
    /// What the run has left untested, besides properties.
    #[doc(hidden)]
    pub untested: Vec<crate::judge::Check>,
    /// Whether `leader-again` is promised but has no finding, because no client could ask who leads.
    #[doc(hidden)]
    pub has_unasked_leader: bool,
    /// The number of operations that were checked.
    pub operations: u64,

    /// Measures with one number, by name.
    pub counts: BTreeMap<String, u64>,
    /// Measures with many samples, by name. Times are in nanoseconds.
    pub samples: BTreeMap<String, Samples>,
    /// What else reports need to know about the measures.
    pub details: MetricDetails,
    /// The faults that occurred, and those that had no effect.
    pub faults: FaultLog,
    /// The coarse states that the run reached, if they were recorded.
    pub coverage: Option<StateCoverage>,

    /// The settings that the run did not use as they are written.
    pub warnings: Vec<SettingWarning>,
    /// What a reader should know about the run, such as the calls of a program that were refused.
    pub notes: Notes,
    /// What only a run of unmodified programs has.
    #[doc(hidden)]
    pub program: ProgramRun,
}

/// What has become of the faults of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultLog {
    /// How often each kind of fault occurred.
    pub counts: FaultCounts,
    /// The faults without an effect.
    pub no_effect: Vec<NoEffect>,
    /// The faults that started only after they had waited.
    #[doc(hidden)]
    pub waited: Vec<Waited>,
    /// The faults whose crash points the seed has chosen, each with the time, the node and the name of its point.
    #[doc(hidden)]
    pub crash_points: Vec<(FaultId, Time, crate::NodeId, String)>,
    /// What the faults of real servers have hit.
    #[doc(hidden)]
    pub hits: Vec<crate::cause::Hit>,
    /// The moments of the run, if it has recorded them.
    #[doc(hidden)]
    pub seen: crate::moments::Seen,
    /// The pairs of a moment and a fault, if the run has aimed.
    #[doc(hidden)]
    pub pairs: crate::moments::Pairs,
}

/// What lies behind the counts and the samples of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetricDetails {
    /// The measures that the protocol declares.
    pub own_measures: Vec<OwnMeasure>,
    /// What theory predicts for runs with these options. Comparisons show it beside what was measured.
    pub predictions: Vec<Prediction>,
    /// The number of keys of the operations that were checked.
    pub keys: u64,
    /// The course of the run over time.
    pub time_series: TimeSeries,

    /// By measure: those of its samples that are waits which had not ended when the run did.
    pub open_waits: BTreeMap<String, Samples>,
    /// For `unavailable`, `start-up` and `recovery`: when the wait ended that the sample measures, if it did.
    pub waits_ended: BTreeMap<String, Time>,
    /// By measure: how long each wait had lasted that was given up, such as a request without an answer.
    #[doc(hidden)]
    pub abandoned: Vec<(&'static str, Vec<u64>)>,
    /// The longest waits for any answer, and for a write.
    #[doc(hidden)]
    pub outages: Vec<crate::outage::Outage>,

    /// The counts that depend on the length of a run, with their values at the end of `duration`.
    #[doc(hidden)]
    pub within_duration: Vec<(&'static str, u64)>,
    #[doc(hidden)]
    pub requests: crate::requests::Requests,
    /// The operations, elections and costs of a small run.
    #[doc(hidden)]
    pub small: Option<crate::small::SmallRun>,
}

/// What only a run of unmodified programs has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct ProgramRun {
    /// Whether a program ran in real time. The seed then repeats only the faults.
    pub is_real_time: bool,
    /// When real servers had started, so that random faults could occur.
    pub started_at: Option<Time>,
    /// The file names of the programs or scripts of each server that has several.
    pub programs: Vec<(crate::NodeId, String)>,
    /// The questions that rehearsals of real servers have answered for this run.
    pub fault_free_runs: Vec<(String, bool)>,
    /// Whether a test cannot pass even without faults, so that other seeds would show nothing new.
    pub has_unfit_test: bool,
    /// Whether the host has killed or refused a process, so that a second run of the seed may differ.
    pub has_met_host_limit: bool,
    /// The files of the user that programs have opened, by their paths from the current directory, with hashes.
    pub files: Vec<(String, String)>,
    /// The last errors of the services.
    pub signs: Option<Vec<crate::cause::Sign>>,
}

/// The mean of a measure over many seeds, according to a formula.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Prediction {
    /// The name of a measure with one number.
    pub measure: &'static str,
    /// The formula as text: `log2 n + ln n`.
    pub formula: &'static str,
    /// What the formula counts, its assumptions and its source.
    pub about: &'static str,
    /// The value of the formula, in millionths.
    pub millionths: u64,
}

impl Outcome {
    /// If the cluster never served again, and this violates no promise: why not.
    #[doc(hidden)]
    pub fn why_unserved(&self) -> Option<String> {
        self.details.open_waits.get("recovery")?;
        let Some(finding) = self.finding("live-again") else {
            return Some("the protocol does not promise it".into());
        };
        let kinds = Vec::from_iter(finding.uncovered_faults.iter().map(ToString::to_string));
        match finding.verdict {
            Verdict::NotJudged => Some(finding.why()),
            Verdict::Holds => Some("clients got responses, but no request succeeded".into()),
            _ if finding.promised => None,
            _ if kinds.is_empty() => Some("the protocol does not promise it".into()),
            _ => Some(format!("this is not promised under {}", crate::words::join(&kinds))),
        }
    }

    /// The result of the whole run: the worst result of all promised properties that were judged.
    pub fn verdict(&self) -> Verdict {
        let promised = self.findings.iter().filter(|finding| finding.promised);
        let judged = promised.filter(|finding| finding.verdict != Verdict::NotJudged);
        judged.map(|finding| finding.verdict).max().unwrap_or_default()
    }
    /// Adds a wait that had not ended when the run did to the samples of a measure. Add the other samples first.
    pub fn add_open_wait(&mut self, measure: &str, waited: Span) {
        for all in [&mut self.samples, &mut self.details.open_waits] {
            all.entry(measure.to_owned()).or_default().0.push(waited.0);
        }
    }

    /// Adds the open waits of a measure whose waits start all the time, so that every run ends during some of them.
    /// Only those count that are longer than all others.
    pub fn add_overdue_waits(&mut self, measure: &str, waits: &[u64]) {
        let ended = self.samples.get(measure).and_then(|all| all.0.iter().max()).copied();
        for waited in waits.iter().filter(|waited| **waited > ended.unwrap_or(0)) {
            self.add_open_wait(measure, Span(*waited));
        }
    }

    /// The result for one property.
    pub fn finding(&self, property: &str) -> Option<&Finding> {
        self.findings.iter().find(|finding| finding.property == property)
    }
}

#[doc(hidden)]
impl Outcome {
    /// The result for one property, to change it.
    pub fn finding_mut(&mut self, property: &str) -> Option<&mut Finding> {
        self.findings.iter_mut().find(|finding| finding.property == property)
    }

    /// The findings whose property has failed, to change them.
    pub fn violations_mut(&mut self) -> impl Iterator<Item = &mut Finding> {
        self.findings.iter_mut().filter(|finding| finding.verdict == Verdict::Broken)
    }

    /// All excuses, each with its property.
    pub fn excuses(&self) -> Vec<(&str, Excuse)> {
        let mut all = Vec::new();
        for finding in &self.findings {
            all.extend(finding.excuses.iter().map(|excuse| (&*finding.property, *excuse)));
        }
        all.extend(self.has_unasked_leader.then_some(("leader-again", Excuse::NoRequests)));
        all
    }

    /// The violations that the scenario accepts, each with the name of its entry.
    pub fn known_failures(&self) -> impl Iterator<Item = &(String, Finding)> {
        self.findings.iter().flat_map(|finding| &finding.known.accepted)
    }

    /// Whether there is such a violation. The run then is no evidence for any property.
    pub fn has_known_failure(&self) -> bool {
        self.known_failures().next().is_some()
    }
}
