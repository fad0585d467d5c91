//! The section `[regression]`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What `shrink` has measured before the fix. If the scenario passes, nearby runs must pass too.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Regression {
    /// The property that failed.
    pub property: Option<String>,
    /// The number of nearby runs. `0` turns them off. Default: 32 for real programs, and up to 200 for Rust code.
    pub nearby: Option<u16>,
    /// How many of them failed before the fix.
    pub failed: Option<u16>,
}
