//! All measures with their names, units and descriptions. Scenario files and reports use the names, so they never
//! change.

/// The unit of a measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A number of things.
    Count,
    /// Virtual time in nanoseconds.
    Time,
    /// A ratio in thousandths.
    Ratio,
}

impl Unit {
    /// The name in machine-readable output.
    pub fn name(self) -> &'static str {
        match self {
            Unit::Count => "count",
            Unit::Time => "time",
            Unit::Ratio => "ratio",
        }
    }
}

/// A measure with a stable name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Measure {
    /// The name in scenario files and reports.
    pub name: &'static str,
    /// The unit.
    pub unit: Unit,
    /// Whether a run has many samples of it, so that a statistic such as `p99` is needed, or a single number.
    pub distribution: bool,
    /// What it measures.
    pub about: &'static str,
}

macro_rules! measures {
    ($($name:literal $unit:ident $distribution:literal $about:literal;)*) => {
        pub(super) const LIST: &[$crate::measure::Measure] = &[$($crate::measure::Measure {
            name: $name,
            unit: $crate::measure::Unit::$unit,
            distribution: $distribution,
            about: $about,
        }),*];
    };
}

mod common;
mod own;
mod replaceable;

pub use own::{Better, Headline, OwnMeasure, Stake};

/// The measures that all protocols share. See also [`with_own`].
pub const MEASURES: &[Measure] = &{
    let mut all = [common::LIST[0]; common::LIST.len() + replaceable::LIST.len()];
    let (first, second) = all.split_at_mut(common::LIST.len());
    first.copy_from_slice(common::LIST);
    second.copy_from_slice(replaceable::LIST);
    all
};

/// [`MEASURES`] and these declared ones, in the order of reports. A declared one replaces one with the same name,
/// except for a common measure: the simulator computes its values.
pub fn with_own(own: &[OwnMeasure]) -> Vec<&'static Measure> {
    let mut all: Vec<&Measure> = MEASURES.iter().collect();
    for OwnMeasure { measure, .. } in own {
        match all.iter().position(|known| known.name == measure.name) {
            Some(index) if index < common::LIST.len() => {}
            Some(index) => all[index] = measure,
            None => all.push(measure),
        }
    }
    all
}

impl Measure {
    /// The measure with this name: one of these declared ones, or one of [`MEASURES`].
    pub fn find(name: &str, own: &[OwnMeasure]) -> Option<&'static Measure> {
        let declared =
            own.iter().map(|declared| declared.measure).rfind(|measure| measure.name == name);
        common::LIST
            .iter()
            .find(|measure| measure.name == name)
            .or(declared)
            .or_else(|| Measure::named(name))
    }

    /// The measure of [`MEASURES`] with this name.
    pub fn named(name: &str) -> Option<&'static Measure> {
        MEASURES.iter().find(|measure| measure.name == name)
    }
}

/// The measures that are a share of a whole, and so lie between 0 and 1. Reports show them in percent.
pub const SHARES: [&str; 14] = [
    "abort-rate",
    "availability",
    "busiest-share",
    "failed-probes",
    "overlap",
    "refusal-rate",
    "residue",
    "stale-10-to-100ms",
    "stale-over-100ms",
    "stale-share",
    "stale-under-10ms",
    "success-rate",
    "under-fault",
    "unserved-calls",
];

impl Measure {
    /// Whether it has one value in each run, and is a distribution only over several runs.
    pub fn is_once_per_run(&self) -> bool {
        ["unavailable", "write-outage", "client-outage", "start-up", "recovery"]
            .contains(&self.name)
    }
}
