//! The result for one property in one run, with all that is known about it.

use crate::fault::FaultKind;
use crate::judge::Excuse;
use crate::reason::Reason;
use crate::rule::Rule;
use crate::time::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// Whether a property holds. The order is from best to worst.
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
pub enum Verdict {
    /// It holds.
    #[default]
    Holds,
    /// It was not judged: this run could not show whether it holds.
    NotJudged,
    /// Unknown, because a checker reached its limit.
    Unknown,
    /// It fails.
    Broken,
}

/// The result for one property in one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Finding {
    /// The name of the property.
    pub property: String,
    /// Whether it holds.
    pub verdict: Verdict,
    /// Why it fails, is unknown or was not judged. If it holds, this is usually empty.
    pub reason: Reason,
    /// When it failed.
    pub at: Option<Time>,
    /// The step at which it failed.
    pub step: Option<u64>,

    /// Whether the protocol promises it under the faults that had occurred by then.
    pub promised: bool,
    /// The kinds of fault that had occurred by then and that the promise does not cover.
    pub uncovered_faults: Vec<FaultKind>,
    /// Why its failure does not count, or why it was not judged. A control run tests each of them.
    pub excuses: Vec<Excuse>,

    /// How often it was put to the test, if its check counts this.
    pub evidence: Option<Evidence>,
    /// The rule or the test, if an application states this property itself.
    pub rule: Option<Rule>,
    /// What the scenario's known failures say about it.
    #[doc(hidden)]
    pub known: KnownAs,
}

/// The entries of `[known-failures]` that match a violation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct KnownAs {
    /// The violation as it was found, with the name of each entry that accepts it. The finding is then not judged.
    pub accepted: Vec<(String, Finding)>,
    /// The entries that match only a part of it. The rest is a new failure, which counts.
    pub beside_new: Vec<String>,
}

impl Finding {
    /// A verdict on a promised property, without a time.
    pub fn new(
        property: impl Into<String>,
        verdict: Verdict,
        reason: impl Into<Reason>,
    ) -> Finding {
        Finding {
            property: property.into(),
            verdict,
            reason: reason.into(),
            promised: true,
            ..Finding::default()
        }
    }

    /// The reason, as a sentence for people.
    pub fn why(&self) -> String {
        self.reason.to_string()
    }

    /// The reason in one line, without the output of a program.
    pub fn headline(&self) -> String {
        crate::stored_text::headline(&self.why()).to_owned()
    }

    /// Takes the verdict back, because the run is no evidence for or against the property.
    pub fn withdraw(&mut self, why: impl Into<Reason>) {
        self.verdict = Verdict::NotJudged;
        self.reason = why.into();
        self.at = None;
        self.step = None;
    }

    /// Replaces the verdict by that of another check of the same property. Its evidence, rule and excuses stay.
    pub fn overrule(&mut self, other: Finding) {
        self.verdict = other.verdict;
        self.reason = other.reason;
        self.at = other.at;
        self.step = other.step;
        self.promised = other.promised;
        self.uncovered_faults = other.uncovered_faults;
    }

    /// Adds an excuse, unless it has that one.
    pub fn excuse(&mut self, excuse: Excuse) {
        if !self.excuses.contains(&excuse) {
            self.excuses.push(excuse);
        }
    }
}

/// How often a property was put to the test. With a count of 0, the property is not judged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Evidence {
    /// The number of cases that the check examined.
    pub count: u64,
    /// What these cases are, in the plural: `grants of the lock`. Reports say "there were no grants of the lock".
    pub of: Cow<'static, str>,
}

impl Evidence {
    /// `Evidence::new(12, "grants of the lock")`.
    pub fn new(count: u64, of: &'static str) -> Evidence {
        Evidence { count, of: Cow::Borrowed(of) }
    }
}
