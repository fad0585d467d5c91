//! The output of `check`: the verdict on a history that a real system recorded.

use crate::measure::Unit;
use crate::outcome::Verdict;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The verdict on one history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Checked {
    /// `splitbrain.check/1`
    pub schema: String,
    /// The file or folder.
    pub file: String,
    /// The format that was recognised.
    pub format: String,
    /// The data type, as `--model` names it.
    pub model: String,
    /// What was demanded, such as `linearizable`.
    pub level: String,
    /// `unknown` means undecided, and `not-judged` means that there was not judged.
    pub verdict: Verdict,
    /// The reason for any verdict but `holds`.
    pub why: String,
    /// The verdict that Jepsen or Maelstrom stored beside the history.
    pub recorded_verdict: Option<Verdict>,
    /// The number of operations, including failed and unknown ones.
    pub operations: u64,
    /// How many of them certainly had no effect.
    pub failed: u64,
    /// How many of them have an unknown result.
    pub unknown: u64,
    pub clients: u64,
    /// The number of independent keys.
    pub keys: u64,
    /// The names of the forbidden anomalies, such as `G-single`. `why` describes the first.
    pub anomalies: Vec<String>,
    /// The operations that conflict.
    pub conflict: Vec<Cited>,
    /// The longest order that was found before the conflict, as the `index` of each operation.
    pub order: Vec<usize>,
    /// The last operations of this order.
    pub order_end: Vec<Cited>,
    /// What was ignored or assumed.
    pub notes: Vec<Note>,
    /// What the model counted and measured, such as lost and stale elements.
    #[serde(default)]
    pub figures: Vec<Figure>,
}

/// A number that describes a history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Figure {
    pub name: String,
    pub value: u64,
    /// `count`, or `time` for nanoseconds.
    pub unit: String,
}

impl Figure {
    /// A figure with the name of this unit.
    pub fn new(name: &str, value: u64, unit: Unit) -> Figure {
        Figure { name: name.into(), value, unit: unit.name().into() }
    }
}

/// An operation with its place in the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Cited {
    /// Its position among all operations in the order of their calls, from 0.
    pub index: usize,
    /// Its file, if the history has several.
    pub file: Option<String>,
    /// The line of its call, from 1.
    pub line: u32,
    /// The line of its result, if that is another one.
    pub end_line: Option<u32>,
    pub client: String,
    /// The operation and its result.
    pub text: String,
}

/// Something that was ignored or assumed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct Note {
    pub what: String,
    /// How often it occurred.
    pub count: u64,
    /// 0 if it is about the whole history.
    pub first_line: u32,
}

/// An operation, as the page of `check --report` draws it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Bar {
    pub operation: Cited,
    pub key: String,
    /// `ok`, `fail`, `unknown`, or `fault` for an event of the nemesis.
    pub status: &'static str,
    /// The positions of its call and its end among all events.
    pub places: [u32; 2],
    /// The times of its call and its end, in nanoseconds since the first call.
    pub times: Option<[u64; 2]>,
}
