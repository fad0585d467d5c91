//! The section `[regression]`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What `splitbrain shrink` recorded about the failure, before the bug was fixed. Once the scenario passes, it is rerun
/// with perturbed timing, and these reruns must pass too.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct Regression {
    /// The property that failed.
    pub property: Option<String>,
    /// The fingerprint of the failure. As the witness of a known failure, the scenario must fail with this one.
    pub fingerprint: Option<String>,
    /// For a protocol of your own: the path of its Rust type, by which tests and commands recognise it.
    pub rust_type: Option<String>,
    /// The number of reruns with perturbed timing, which check that a fix has removed the bug and not only moved it.
    /// `0` turns them off. Default: 32 for real programs, and up to 200 for Rust code.
    pub nearby: Option<u16>,
    /// How many of the reruns with perturbed timing failed before the fix.
    pub failed: Option<u16>,
}
