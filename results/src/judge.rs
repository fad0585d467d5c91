//! The checks of a result, and the one function that turns them into a verdict.
//!
//! A check starts open, and only evidence meets it. Reports and exit codes only show the [`Judgement`].
//!
//! Read this file first: it has the states of a check, and [`judge`]. `checks` then derives the checks from the results
//! of runs, and `excuse` lists the reasons why a promise may fail without a bug.

mod checks;
mod excuse;

pub use checks::counts;
pub use excuse::Excuse;

use crate::outcome::Verdict;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Where a check comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Source {
    /// A promise of the protocol.
    Promise,
    /// A test of an application, or a rule that must always hold.
    Test,
    /// A rule that something happens in at least one run.
    Coverage,
    /// The section `expect` of the scenario.
    Expectation,
    /// A written operation.
    Operation,
    /// What the runs themselves must do to test the scenario.
    Runs,
    /// The option `--strict`.
    Strict,
    /// What at least one run of real servers must show, such as a line for each pattern.
    Evidence,
    /// A failure that the scenario accepts.
    KnownFailure,
    /// A fault that the scenario names. It must have an effect.
    Fault,
    /// A planted bug. It must change a run.
    Bug,
    /// A setting. A run must use it as it is written.
    Setting,
    /// A stored failure, which runs before the seeds.
    Regression,
}

/// What the runs have shown about a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum State {
    /// There is no evidence for it.
    Open,
    /// It needs more runs, and those at hand do not speak against it.
    Pending,
    /// There is evidence for it, and none against it.
    Met,
    /// It failed, but only where it is not promised, or in a known way.
    Excused,
    /// A checker reached its limit.
    Undecided,
    /// It failed.
    Failed,
}

/// Something that the runs must show.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Check {
    /// The property, or the expectation as in the file.
    pub name: String,
    /// Where it comes from.
    pub source: Source,
    /// What the runs have shown.
    pub state: State,
    /// The reason for this state, or the measured value, for people.
    pub why: String,
    /// What to write so that a run tests it, or the command that shows its failure. It may be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub advice: String,
    /// The first seed that shows why it is not met, if one seed suffices.
    pub seed: Option<u64>,
    /// Why it did not count in some runs.
    pub excuses: Vec<Excuse>,
    /// What that seed has shown instead, such as log lines, for people.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub seen: Vec<String>,
}

impl Check {
    pub fn open(source: Source, name: &str, why: &str) -> Check {
        let name = name.to_owned();
        let why = why.to_owned();
        Check {
            name,
            source,
            state: State::Open,
            why,
            advice: String::new(),
            seed: None,
            excuses: Vec::new(),
            seen: Vec::new(),
        }
    }

    /// Adds the advice.
    pub fn advising(self, advice: &str) -> Check {
        Check { advice: advice.to_owned(), ..self }
    }

    /// Whether this check is open and keeps the verdict from being "holds". A scenario need not test every promise or
    /// reach every place, but it must test all else that its user has written.
    pub fn withholds(&self) -> bool {
        self.state == State::Open && !matches!(self.source, Source::Promise | Source::Coverage)
    }

    /// Whether this check gives a reason for the verdict "holds". Without any such check, nothing was tested.
    fn supports(&self) -> bool {
        match self.source {
            // `--strict` checks only how the runs went, so meeting it says nothing about the protocol.
            Source::Strict => false,
            // The user has accepted this failure, or has asked for fewer seeds than this expectation needs.
            Source::KnownFailure => self.state == State::Excused,
            Source::Expectation => matches!(self.state, State::Met | State::Pending),
            _ => self.state == State::Met,
        }
    }
}

/// Claims, and the verdict on them. Only [`judge`] makes one.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Judgement {
    pub verdict: Verdict,
    pub checks: Vec<Check>,
}

impl Judgement {
    /// The checks in this state.
    pub fn with(&self, state: State) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(move |check| check.state == state)
    }
}

/// Turns checks into a verdict. A failed check outweighs an undecided one, and that outweighs a lack of evidence.
pub fn judge(checks: Vec<Check>) -> Judgement {
    let has = |state| checks.iter().any(|check| check.state == state);

    let verdict = if has(State::Failed) {
        Verdict::Broken
    } else if has(State::Undecided) {
        Verdict::Unknown
    } else if checks.iter().any(Check::withholds) || !checks.iter().any(Check::supports) {
        Verdict::NotJudged
    } else {
        Verdict::Holds
    };
    Judgement { verdict, checks }
}
