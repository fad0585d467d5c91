//! The result of `explore`.

use crate::judge::{Check, Source, State, judge};
use crate::outcome::Verdict;
use crate::summary::Summary;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// How often each kind of event may occur in one order of events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Bounds {
    /// The number of operations that clients start.
    pub operations: u8,
    /// The number of timers that expire.
    pub timeouts: u8,
    /// The number of times that a node crashes and restarts.
    pub crashes: u8,
    /// The number of messages or requests that arrive a second time.
    pub duplicates: u8,
    /// The number of wrong messages that Byzantine nodes send.
    pub lies: u8,
}

impl Bounds {
    /// Whether these bounds allow all that the others do.
    pub fn include(self, others: Bounds) -> bool {
        self.all().into_iter().zip(others.all()).all(|(own, other)| own >= other)
    }
}

#[doc(hidden)]
impl Bounds {
    /// The names of the fields.
    pub const NAMES: [&str; 5] = ["operations", "timeouts", "crashes", "duplicates", "lies"];

    /// The numbers in the order of the fields.
    pub fn all(self) -> [u8; 5] {
        [self.operations, self.timeouts, self.crashes, self.duplicates, self.lies]
    }

    /// The reverse of [`all`](Self::all).
    pub fn of([operations, timeouts, crashes, duplicates, lies]: [u8; 5]) -> Bounds {
        Bounds { operations, timeouts, crashes, duplicates, lies }
    }
}

/// `2 operations and 1 timeout`. Bounds of 0 are left out.
impl fmt::Display for Bounds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = [
            ("operation", "s"),
            ("timeout", "s"),
            ("crash", "es"),
            ("duplicated message", "s"),
            ("Byzantine message", "s"),
        ];
        let counted = |(count, (word, plural))| {
            format!("{count} {word}{}", if count == 1 { "" } else { plural })
        };
        let allowed = self.all().into_iter().zip(words).filter(|(count, _)| *count > 0);
        let parts: Vec<String> = allowed.map(counted).collect();
        if parts.is_empty() {
            return f.write_str("no operations, timeouts or faults");
        }
        f.write_str(&crate::words::join(&parts))
    }
}

/// The search within one set of bounds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Stage {
    /// The bounds.
    pub bounds: Bounds,
    /// The number of different states of the cluster that it has reached.
    pub states: u64,
    /// The search has checked all orders of up to this many events.
    pub depth: u32,
    /// Whether it has checked all states.
    pub is_complete: bool,
}

/// What a search of all orders of events has covered and found.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Exploration {
    /// The format: `splitbrain.explore/1`.
    pub schema: String,
    /// The name of the scenario.
    pub scenario: String,
    /// Its title.
    pub title: String,
    /// The protocol.
    pub protocol: String,
    /// The planted bugs.
    pub bugs: Vec<String>,
    /// The verdict.
    pub verdict: Verdict,
    /// The number of nodes.
    pub nodes: u32,
    /// The requests of the clients.
    pub requests: Vec<String>,
    /// The bounds that were asked for.
    pub bounds: Bounds,
    /// What else limits the search, in sentences.
    pub assumptions: Vec<String>,
    /// Whether a step or a Byzantine message used random numbers. The search tries only some of their values.
    pub omits_draws: bool,
    /// The searches in their order. Only the last one can be incomplete.
    pub stages: Vec<Stage>,
    /// Why the search was stopped before it had a result.
    pub stopped: Option<String>,
    /// The properties that were checked in every state.
    pub checked: Vec<String>,
    /// The properties that were checked only along some orders.
    pub sampled: Vec<String>,
    /// The number of these orders.
    pub orders: u64,
    /// The promises that were not checked, each with the reason.
    pub unchecked: Vec<(String, String)>,
    /// The property that has failed, and why.
    pub violation: Option<(String, String)>,
    /// The command that replays this failure.
    pub replay: Option<String>,
    /// A shortest order for each property that has failed, and for each event of `reach` that has occurred.
    #[serde(default)]
    pub witnesses: Vec<Witness>,
    /// The liveness properties that can be reached from every state.
    #[serde(default)]
    pub goals: Vec<String>,
    /// The number of states from which a normal run continued, to find dead ends.
    #[serde(default)]
    pub continued: u64,
    /// The number of these states in which liveness needed further timeouts or requests.
    #[serde(default)]
    pub ran_out: u64,
    /// The promises that failed only in such a run, beyond the bounds.
    #[serde(default)]
    pub fails_beyond: Vec<String>,
    /// The bounds that had no effect.
    #[serde(default)]
    pub idle_bounds: Vec<String>,
    /// The planted bugs that never changed anything.
    #[serde(default)]
    #[serde(rename = "idle-bugs")]
    pub bugs_without_effect: Vec<String>,
    /// The kinds of fault in the scenario that the search did not try.
    #[serde(default)]
    pub untried: Vec<String>,
    /// Each expectation, such as `breaks linearizable`, and whether it was met; null if it was not checked.
    #[serde(default)]
    pub requirements: Vec<(String, Option<bool>)>,
    /// The whole search as one run, from which the verdict follows.
    #[serde(skip)]
    #[doc(hidden)]
    pub summary: Summary,
    /// A smaller number of nodes that is worth a search.
    #[serde(skip)]
    #[doc(hidden)]
    pub fewer_nodes: Option<u32>,
}

impl Exploration {
    /// Whether nothing but `no-panic` could be checked, although more is promised.
    #[doc(hidden)]
    pub fn is_empty(&self) -> bool {
        self.checked.len() + self.sampled.len() + self.goals.len() <= 1
            && !self.unchecked.is_empty()
            && self
                .summary
                .expectations
                .iter()
                .all(|expectation| expectation.met.is_none() || expectation.scope == "strict")
    }

    /// Takes the verdict and the requirements from the summary.
    #[doc(hidden)]
    pub fn conclude(&mut self) {
        let all = &self.summary.expectations;
        self.requirements = all
            .iter()
            .map(|expectation| {
                (format!("{} {}", expectation.scope, expectation.text), expectation.met)
            })
            .collect();

        let mut checks = self.summary.judgement().checks;
        // A search measures nothing.
        checks.retain(|check| {
            !self.summary.expects("each", &check.name) && !self.summary.expects("all", &check.name)
        });

        // The search is a check of its own. It is met only if it was complete and has checked something.
        let mut search = Check::open(Source::Runs, "search", "");
        if self.stopped.is_some() {
            search.state = State::Undecided;
        } else if self.fails_beyond.is_empty() && !self.is_empty() {
            search.state = State::Met;
        }
        checks.push(search);
        self.verdict = judge(checks).verdict;
    }
}

/// A shortest order of events that shows something.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Witness {
    /// What it shows.
    pub shows: Shows,
    /// The property, or the event of `reach`.
    pub name: String,
    /// Why the property fails.
    pub why: String,
    /// The number of events.
    pub events: u32,
    /// The smallest bounds that allow them.
    pub bounds: Bounds,
    /// Whether no run that continued after these events reached the goal.
    pub is_dead_end: bool,
    /// The command that replays it, if it was stored.
    pub replay: Option<String>,
}

/// What an order of events shows. The most important comes first.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Shows {
    /// A property fails that is promised or required.
    #[default]
    Violation,
    /// A property of `breaks` fails.
    Expected,
    /// An event of `reach` occurs.
    Reached,
    /// A property fails that is not promised.
    Unpromised,
}
