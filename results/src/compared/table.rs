//! What all formats show of a comparison: tables, plots and notes.

use crate::outcome::Verdict;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The tables and plots of a comparison.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Overview {
    pub title: String,
    /// The worst verdict of the columns and of `[expect.between]`.
    pub verdict: Verdict,
    /// The verdict, and a guarantee that differs, if one does.
    pub sentences: Vec<String>,
    /// The columns of a table differ along one axis.
    pub tables: Vec<Table>,
    /// For a numeric sweep. The main one is first.
    pub plots: Vec<Plot>,
    /// The set-up in short, and warnings.
    pub notes: Vec<String>,
    pub legend: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Table {
    /// The values on the other axes: `nodes = 5`. Empty if there is one table.
    pub title: String,
    /// For each column, its index in `contenders`.
    pub contenders: Vec<usize>,
    pub heads: Vec<String>,
    pub rows: Vec<Row>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "TableRow")]
#[non_exhaustive]
pub struct Row {
    /// `Guarantees`, `Availability`, `Speed`, `Cost`, `More`, `Settings`, `All others`, or the title of a situation.
    pub group: String,
    /// Whether the row covers only the situation that `group` names, instead of the whole runs.
    #[serde(default)]
    pub situation: bool,
    pub label: String,
    /// The metric, with its statistic. Empty if the row shows no metric.
    pub measure: String,
    /// count, time (nanoseconds) or ratio (thousandths). Empty if the cells have no number.
    pub unit: String,
    pub cells: Vec<Cell>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "TableCell")]
#[non_exhaustive]
pub struct Cell {
    /// The median, the smallest and the largest value of the seeds. For a requested statistic, its value in all runs
    /// together replaces the median. Null if nothing was measured.
    pub values: Option<[u64; 3]>,
    /// The median divided by that of the first column. Null if the seeds show no difference, or if one of them is 0.
    pub times: Option<f64>,
    /// The value, its spread and its ratio, for people.
    pub text: String,
    pub spread: String,
    pub ratio: String,
    /// Remarks, such as the cause of an outage.
    pub notes: Vec<String>,
    pub tone: Tone,
    /// The command that shows a failure.
    pub replay: String,
}

/// Whether a cell is good or bad. For a metric, this is relative to the first column.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Tone {
    #[default]
    Plain,
    Good,
    Bad,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Plot {
    /// The swept key.
    pub key: String,
    /// The label and the unit of each axis.
    pub x: (String, String),
    pub y: (String, String),
    pub curves: Vec<Curve>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Curve {
    pub name: String,
    /// For each value of the swept key: its text, its `x` coordinate, and the median, smallest and largest `y`.
    pub points: Vec<(String, f64, [u64; 3])>,
    /// The highest power of the key in `law`, in thousandths.
    pub power: Option<i64>,
    /// The law on which all points lie: `linear in nodes`. Null if there is none.
    #[serde(default)]
    pub law: Option<String>,
    /// The formula of the protocol, and its value at each point.
    pub formula: Option<(String, Vec<u64>)>,
}
