//! The lines of a trace: a header, then every step and every lost message, in the order of time.

use crate::time::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// One line of a trace.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "TraceLine")]
pub enum Line {
    Header(Header),
    Step(Step),
    Lost(Lost),
}

/// The first line.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Header {
    /// `splitbrain.trace/1`
    pub schema: String,
    /// How many steps follow.
    pub steps: u64,
    /// How many lost messages follow.
    pub lost: u64,
}

/// One step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "StepLine")]
pub struct Step {
    /// Its number in the run, from 1.
    pub step: u64,
    pub at: Time,
    pub at_ns: u64,
    /// The node or client: `n1`, `c1`. Absent for a fault.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The number of the event that caused it. 0 when no event of the run caused it.
    pub event: u64,
    /// The number of the first event that it creates.
    pub next_event: u64,
    /// The cause: its kind under `is` (boot, message, request, answer, timer, synced, client, fault, killed), and its
    /// details.
    #[schemars(with = "std::collections::BTreeMap<String, Value>")]
    pub cause: Value,
    /// The effects, each with its kind under `is` (send, reply, claim, write, sync, timer, invoke, ask, return,
    /// file, log).
    #[schemars(with = "Vec<std::collections::BTreeMap<String, Value>>")]
    pub effects: Vec<Value>,
}

/// A message that never arrived.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "LostLine")]
pub struct Lost {
    /// The event that would have been its arrival.
    pub lost: u64,
    pub at: Time,
    pub at_ns: u64,
    pub from: String,
    pub to: String,
    /// `loss`, `cut`, `corrupt` or `crash`.
    pub why: String,
}
