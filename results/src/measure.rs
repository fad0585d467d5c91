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
mod detection;
mod recipes;
mod replicas;
mod spread;

const FAMILIES: [&[Measure]; 5] =
    [common::LIST, recipes::LIST, detection::LIST, spread::LIST, replicas::LIST];

/// The number of measures in the first `families` families.
const fn count(families: usize) -> usize {
    if families == 0 { 0 } else { count(families - 1) + FAMILIES[families - 1].len() }
}

/// All measures.
pub const MEASURES: &[Measure] = &{
    let mut all = [common::LIST[0]; count(FAMILIES.len())];
    let mut family = 0;
    while family < FAMILIES.len() {
        let place = all.split_at_mut(count(family + 1)).0.split_at_mut(count(family)).1;
        place.copy_from_slice(FAMILIES[family]);
        family += 1;
    }
    all
};

impl Measure {
    /// The measure with this name.
    pub fn named(name: &str) -> Option<&'static Measure> {
        MEASURES.iter().find(|measure| measure.name == name)
    }
}
