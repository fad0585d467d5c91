//! The section `[program]` of a scenario.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The program that runs on each node.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Options {
    /// The path of the program, from the current directory: a script or package in Python or JavaScript, a Go package,
    /// a WASI module, or any executable. Required.
    pub bin: String,
    /// The arguments of the program.
    pub args: Vec<String>,
    /// Whether a program in Python or JavaScript runs in real time, like any other executable.
    pub real_time: bool,
    /// The number of messages that a node may send in each second, on average.
    pub max_messages: u32,
}

impl Default for Options {
    fn default() -> Self {
        Options { bin: String::new(), args: Vec::new(), real_time: false, max_messages: 10_000 }
    }
}
