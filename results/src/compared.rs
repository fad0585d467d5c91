//! The result of a comparison: several protocols or variants with the same seeds, as plain data for reports.

pub mod median;
pub mod service;
pub mod situation;
pub mod table;

use crate::measure::{OwnMeasure, Unit};
use crate::summary::{Expectation, Summary};
use crate::time::{Span, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A comparison with the same seeds. All contenders are compared with the first.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Compared {
    /// The scenarios with their titles, in the order of the command line.
    pub scenarios: Vec<(String, String)>,
    /// The command that produces the same results.
    pub reproduce: String,
    /// The seeds: the first, and the one after the last.
    pub seeds: (u64, u64),
    /// The protocols or variants that were compared.
    pub contenders: Vec<Contender>,
    /// The differences between the first contender and each other one, for each measure.
    pub differences: Vec<Difference>,
    /// How measures grow with the number that was swept.
    pub growth: Vec<Growth>,
    /// The expectations about differences between contenders.
    pub expected: Vec<Expectation>,
    /// The main properties of the service, each under one fault.
    pub guarantees: Vec<Guarantee>,
    /// The nodes, network, load, faults and timeouts of the runs, each with its name.
    pub setup: Vec<(String, String)>,
}

/// One property under one class of faults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Guarantee {
    /// The name of the class.
    pub faults: String,
    /// The faults in a few words.
    pub about: String,
    /// The property and the faults: `linearizable in a partition`.
    #[serde(default)]
    pub label: String,
    /// The result of each column.
    pub results: Vec<Survival>,
}

/// One protocol under one class of faults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Survival {
    /// The index in `contenders`.
    pub contender: usize,
    /// Whether the protocol promises the property under these faults.
    pub is_promised: bool,
    /// Whether the protocol has no check for this property.
    #[serde(default)]
    pub is_unchecked: bool,
    /// The number of runs that tested the property.
    pub runs: u64,
    /// The number of these runs in which the property failed.
    pub unsafe_runs: u64,
    /// The number of runs that were safe, but gave no response for more than half of the time.
    pub blocked_runs: u64,
    /// The property that failed first. Empty if none did.
    pub property: String,
    /// The command that shows this failure.
    pub replay: String,
}

/// The measures that the protocols of these contenders declare, each once.
pub fn own_measures(contenders: &[Contender]) -> Vec<OwnMeasure> {
    let mut all: Vec<OwnMeasure> = Vec::new();
    for own in contenders.iter().flat_map(|contender| &contender.summary.own_measures) {
        if all.iter().all(|known| known.measure.name != own.measure.name) {
            all.push(own.clone());
        }
    }
    all
}

/// One protocol or variant in a comparison.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Contender {
    /// Its name in the comparison: the protocol, and the scenario if there are several.
    pub name: String,
    /// The variant of the scenario, if it has variants.
    pub variant: Option<String>,
    /// The settings that the variant changes, one per line.
    pub laid: Vec<String>,
    /// In a sweep: the variant without the swept number. Otherwise empty.
    pub family: String,
    /// The numbers that were swept, by key.
    pub swept: Vec<(String, f64)>,
    /// The command that replays a seed. Append the seed.
    pub replay: String,
    /// The summary of its runs.
    pub summary: Summary,
    /// The measures of each seed, by name with statistic (`latency.p50`).
    pub measured: BTreeMap<u64, BTreeMap<String, u64>>,
    /// The course of its runs over time.
    pub rhythms: Rhythms,
    /// What theory predicts for it.
    pub theory: Vec<Theory>,
    /// The timeouts of its protocol and of the clients, each with its key.
    pub timeouts: Vec<(String, String)>,
    /// Its value on each axis along which contenders differ. The first axis gives the columns of a table.
    pub axes: Vec<(String, String)>,
    /// The measures that its scenario is about.
    pub asked: Vec<String>,
    /// By seed: those of the longest waits that are outages.
    pub outages: BTreeMap<u64, Vec<crate::outage::Outage>>,
    /// The settings that can decide a comparison, such as timeouts and batches, each with its key.
    pub settings: Vec<(String, String)>,
    /// The names of its sites.
    pub sites: Vec<String>,
    /// By measure with statistic: the seeds whose value is only a lower bound.
    pub lower_bounds: Vec<(String, Vec<u64>)>,
    /// Where its figures show its clients rather than its protocol.
    pub caveats: Vec<String>,
    /// Which nodes its clients ask, in words.
    pub routes: String,
    /// What its protocol declares for these options.
    pub declared: Declared,
    /// Its figures without faults, during each fault, and afterwards. Empty if its clients send no workload.
    pub situations: Vec<situation::Situation>,
    /// The most that it carries without faults, if extra runs could measure it.
    pub capacity: Option<situation::Capacity>,
    pub work: situation::Work,
}

impl Contender {
    /// Its values on all axes but this one: `raft nodes = 5`.
    pub fn place_beside(&self, axis: &str) -> String {
        let others = self.axes.iter().filter(|(key, value)| key != axis && !value.is_empty());
        let words = others.map(|(key, value)| match key.as_str() {
            "protocol" | "variant" | "scenario" => value.clone(),
            _ => format!("{key} = {value}"),
        });
        Vec::from_iter(words).join(" ")
    }

    /// Whether the two can be compared on this measure.
    pub fn compares_with(&self, other: &Contender, measure: &str) -> bool {
        if self.unlike(other).is_some() {
            return false;
        }

        // A total grows with the length of a run, so it needs equal durations.
        let unit = self.summary.measure(measure).map(|measured| &measured.unit);
        let is_ratio = unit.is_some_and(|unit| *unit == Unit::Ratio.name());
        let is_total = self.summary.within_duration.contains_key(measure) && !is_ratio;
        !is_total || self.summary.duration == other.summary.duration
    }

    /// Why two protocols have not done the same work, if they have not. Between the variants of one protocol, a
    /// different workload is the point of the comparison.
    pub fn unlike(&self, other: &Contender) -> Option<String> {
        for (one, another) in [(self, other), (other, self)] {
            if one.has_escaped_a_fault_of(another) {
                return Some(format!("a fault hit {} and not {}", another.name, one.name));
            }
        }

        // An election is the same work with any requests.
        let elects =
            |one: &Contender| service::Service::of(&one.summary) == service::Service::Election;
        if self.summary.protocol == other.summary.protocol || elects(self) || elects(other) {
            return None;
        }
        let [own, others] = self.work.difference(&other.work)?;
        Some(format!("{} gets {own}, and {} gets {others}", self.name, other.name))
    }

    /// The measures of each seed in which faults have not distorted this one. None if there are none. The costs of one
    /// election or request do not depend on how long a fault lasts.
    pub fn undisturbed(&self, measure: &str) -> Option<&BTreeMap<u64, BTreeMap<String, u64>>> {
        let is_of_one = ["election-", "request-", "messages-per-election"]
            .iter()
            .any(|it| measure.starts_with(it));
        if is_of_one || self.summary.fault_counts.iter().all(|fault| !fault.kind.lasts()) {
            return Some(&self.measured);
        }
        let calm = &self.without_faults()?.measured;
        (!measure.starts_with("unavailable") && calm.values().any(|run| run.contains_key(measure)))
            .then_some(calm)
    }

    /// Its figures before the first fault.
    pub fn without_faults(&self) -> Option<&situation::Situation> {
        self.situations.iter().find(|situation| situation.phase == situation::Phase::Calm)
    }

    /// Whether a written fault had no effect in any of its runs, but had one on another protocol of its scenario.
    fn has_escaped_a_fault_of(&self, other: &Contender) -> bool {
        let (own, others) = (&self.summary, &other.summary);
        let is_rival = own.protocol != others.protocol && own.scenario == others.scenario;
        is_rival
            && self.declared.escaped.iter().any(|fault| !other.declared.escaped.contains(fault))
    }
}

/// The key of the setting for the most requests in one message.
pub const PER_MESSAGE: &str = "requests per message";

/// The key of the setting for the most requests that are sent but not yet committed.
pub const IN_FLIGHT: &str = "requests in flight";

/// What is known about a contender without a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Declared {
    /// The cluster goes on with any nodes down, up to this number.
    pub crashes: Option<u32>,
    /// The sites whose loss leaves no quorum. None without sites, or if the quorums are unknown.
    pub fatal_sites: Option<Vec<String>>,
    pub byzantine_nodes: Option<u32>,
    /// After this time, a node gives up on a silent one.
    pub timeout: Option<Span>,
    /// The timeouts that are shorter than `round_trip`, each with its key.
    pub short_timeouts: Vec<(String, Span)>,
    pub round_trip: Span,
    /// The faults and the bounds that its promises tolerate: the label of each row, and its cell.
    pub fault_model: Vec<(&'static str, String)>,
    /// The numbers of the written faults that had no effect in any run.
    pub escaped: Vec<u32>,
    /// Whether it has enough clients to fill a message of its leader.
    pub fills_pipeline: bool,
}

/// The value of a formula beside the measured one. Ratios are plain numbers here, not thousandths.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Theory {
    /// The metric.
    pub measure: String,
    /// The formula as text.
    pub formula: String,
    /// What the formula counts, its assumptions and its source.
    pub about: String,
    /// The value of the formula.
    pub predicted: f64,
    /// The mean of all seeds.
    pub mean: f64,
    /// Twice the standard error of the mean. None with fewer than 6 seeds.
    pub margin: Option<f64>,
}

/// The course of many runs over time, in bins of virtual time. Some runs may end within their last bin.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rhythms {
    /// The length of a bin.
    pub bin: Span,
    /// When all faults heal.
    pub heal: Time,
    /// The number of successful operations in each bin, over all seeds.
    pub ok: Vec<u64>,
    /// The number of runs that lasted into each bin.
    pub ran: Vec<u64>,
    /// The number of runs in which a fault was active in each bin.
    pub struck: Vec<u64>,
}

/// How a measure depends on a number in which the contenders differ.
#[derive(Clone, Debug, PartialEq)]
pub struct Growth {
    /// The key that was swept, such as `nodes`.
    pub key: String,
    /// The measure, with its statistic for each seed.
    pub measure: String,
    /// The unit of the measure.
    pub unit: Unit,
    /// One line for each protocol or variant.
    pub lines: Vec<Line>,
}

/// How a measure grows for one protocol or variant.
#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    /// The common name of its contenders. Empty if there is only one line.
    pub name: String,
    /// The points, sorted by the value of the key; at least two.
    pub points: Vec<Point>,
    /// The law on which all points lie, if there is one.
    pub law: Option<Law>,
    /// The expected values, if the protocol has a formula for them.
    pub closed: Option<Closed>,
}

/// How a measure grows with a key `x`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Law {
    /// `a / x`
    Inverse = -1,
    Constant = 0,
    /// `a x + b`
    Linear = 1,
    /// `a x² + b x`, or `a x² + b`
    Quadratic = 2,
}

impl Law {
    /// The highest power of the key, in thousandths.
    pub fn power(self) -> i64 {
        self as i64 * 1_000
    }

    pub fn words(self, key: &str) -> String {
        match self {
            Law::Inverse => format!("inversely proportional to {key}"),
            Law::Constant => "constant".to_owned(),
            Law::Linear => format!("linear in {key}"),
            Law::Quadratic => format!("quadratic in {key}"),
        }
    }
}

/// The measured value for one value of the key.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Point {
    /// The value of the key.
    pub x: f64,
    /// The index of the contender that ran with it.
    pub contender: usize,
    /// The median over its seeds.
    pub value: Between<u64>,
}

/// The values that a formula of the protocol predicts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Closed {
    /// The formula as text: `2n(n - 1)`.
    pub formula: String,
    /// What the formula assumes.
    pub about: String,
    /// The predicted value at each point, in the unit of the measure.
    pub values: Vec<u64>,
}

/// The difference between two contenders in one measure, paired by seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The measure, with its statistic for each seed: `latency.p50`.
    pub measure: String,
    /// The unit of the measure.
    pub unit: Unit,
    /// The index of the contender that is compared with the first.
    pub with: usize,
    /// The number of seeds in which both have a value.
    pub pairs: u64,
    /// The medians over these seeds: of the first contender and of the other one.
    pub medians: (u64, u64),
    /// How much higher the other contender is, for each seed: the median and its interval.
    pub more: Between<i64>,
    /// How many times as high the other contender is, in thousandths. None if the first has a value of 0 in any
    /// seed.
    pub times: Option<Between<u64>>,
    /// The number of seeds in which the other contender is lower, equal and higher.
    pub split: (u64, u64, u64),
    /// The seed with the largest difference.
    pub widest: u64,
}

/// A median with its 95% confidence interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Between<T> {
    /// The median of the samples.
    pub median: T,
    /// The lower end of the interval.
    pub from: T,
    /// The upper end of the interval.
    pub to: T,
}

impl Difference {
    /// Whether there is a significant difference: the interval does not contain 0, or one contender is higher in
    /// clearly more seeds than the other. Seeds with equal values do not count against that.
    pub fn is_any(&self) -> bool {
        self.more.from > 0 || self.more.to < 0 || median::is_one_sided(self.split.0, self.split.2)
    }
}
