//! The section `[program]` of a scenario.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The program that runs on each node.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Options {
    /// The path of the program, from the current directory: a script or package in Python or JavaScript, a package of
    /// Go or Cargo, a WASI module, or any executable. Required.
    pub bin: String,
    /// The arguments of the program.
    pub args: Vec<String>,
    /// Whether the program runs in real time, with real files and sockets. Its runs are then not reproducible.
    /// It needs `--allow-real-files`.
    pub real_time: bool,
    /// The maximum number of messages that a node may send per second, on average. More counts as a message storm.
    pub max_messages: u32,
    /// How the program runs in virtual time: `native` (splitbrain handles its system calls), `wasi` (a Go package as
    /// WebAssembly), or `lock-step` (Python or Node.js with real files, which needs `--allow-real-files`). `auto`
    /// chooses `wasi` for a WASI module, and otherwise `native`.
    pub engine: Engine,
    /// Whether any fsync makes all earlier creations, renames and removals of files durable, like the journal of ext4.
    /// Otherwise they are durable only after an fsync of their directory, as in POSIX.
    pub journal: bool,
    /// The program's environment variables, by name. Only `--env NAME` passes on a variable of your shell.
    pub env: std::collections::BTreeMap<String, String>,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            bin: String::new(),
            args: Vec::new(),
            real_time: false,
            max_messages: 10_000,
            engine: Engine::Auto,
            journal: false,
            env: Default::default(),
        }
    }
}

/// How a program runs in virtual time.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
#[allow(missing_docs)] // `Options::engine` describes them
pub enum Engine {
    #[default]
    Auto,
    Native,
    Wasi,
    LockStep,
}

/// The options of a scenario's protocol, if that is `program`.
pub fn own_options(options: &harness::Options) -> Option<&Options> {
    options.downcast()
}
