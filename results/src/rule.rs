//! The properties that an application states itself.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// What a rule demands.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum RuleKind {
    /// A command of the test exits with 0.
    Test,
    /// A condition is true each time.
    Always,
    /// A place in the code is never reached.
    Unreachable,
    /// A condition is true in at least one run.
    Sometimes,
    /// A place in the code is reached in at least one run.
    Reachable,
}

/// A rule or a test of an application. Its message is the name of its property.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Rule {
    /// What it demands.
    pub kind: RuleKind,
    /// The file of a rule, or the commands of a test. Empty if it is unknown.
    pub source: String,
    /// The line in this file.
    pub line: Option<u64>,
}

impl Rule {
    #[doc(hidden)]
    pub fn new(kind: RuleKind, source: String, line: Option<u64>) -> Rule {
        Rule { kind, source, line }
    }

    /// `shop.py:12`.
    #[doc(hidden)]
    pub fn place(&self) -> String {
        self.line.map_or(self.source.clone(), |line| format!("{}:{line}", self.source))
    }
}

/// `always, at shop.py:12`.
impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.kind {
            RuleKind::Test => return f.write_str(&self.source),
            RuleKind::Always => "always",
            RuleKind::Unreachable => "unreachable",
            RuleKind::Sometimes => "sometimes",
            RuleKind::Reachable => "reachable",
        };
        if self.source.is_empty() {
            f.write_str(kind)
        } else {
            write!(f, "{kind}, at {}", self.place())
        }
    }
}
