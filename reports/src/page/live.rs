//! The data of the page on which a user watches a run and changes it.
//!
//! The page starts with a scenario. It asks for the run of this scenario, and after each change for the run of the
//! changed one. The crate `live` answers.

use super::columns::{Lanes, rounded};
use super::statuses::Statuses;
use super::{About, Part, Run, filled};
use crate::steps::senders::Senders;
use crate::typical::{self, Sentence};
use results::Fact;
use results::fault::FaultKind;
use results::outcome::Outcome;
use results::sorted::VecMap;
use results::trace::{Tone, Trace, TraceCause};
use serde::Serialize;
use serde_json::Value;
use std::ops::Range;

/// The page without a scenario.
const TEMPLATE: &str = include_str!("../../web/play.html");
/// The placeholder for the scenario.
const PLACE: &str = "@@PLAY@@";

/// What the page starts with. `web/src/play/format.ts` describes each field.
pub struct Start<'a, L> {
    /// The scenario in TOML, with a single seed.
    pub scenario: &'a str,
    /// The lesson with which the page starts, if any.
    pub lesson: Option<&'a str>,
    /// All lessons that the page offers.
    pub lessons: L,
    /// How the user starts splitbrain.
    pub program: &'a str,
}

impl<L: Serialize> Start<'_, L> {
    /// The data as JSON.
    pub fn json(&self) -> String {
        let Start { scenario, lesson, lessons, program } = self;
        let json = serde_json::json!({
            "schema": "splitbrain.play/1",
            "scenario": scenario,
            "lesson": lesson,
            "lessons": lessons,
            "program": program,
        });
        json.to_string()
    }

    /// The page.
    pub fn page(&self) -> String {
        filled(TEMPLATE, PLACE, self.json().as_bytes())
    }
}

/// The answer to a request of the page. `web/src/play/format.ts` describes each field.
#[derive(Serialize)]
struct Answer<'a> {
    /// What the page shows in addition to the run.
    beside: Value,
    shown: Shown,
    /// The protocol's word for an epoch, such as `term`.
    epoch: &'static str,
    sentences: Vec<Sentence>,
    /// Each with its lane, its start, its length, and the time after which it ended.
    timers: Vec<[u64; 4]>,
    statuses: Statuses<'a>,
    labels: Vec<Vec<Labelled<'a>>>,
    logs: Logs<'a>,
    /// The kinds of fault that make a node Byzantine.
    lying: Vec<&'static str>,
    run: Run<'a>,
}

/// The time of which an answer has the steps, in nanoseconds.
#[derive(Serialize)]
struct Shown {
    from: u64,
    /// None if it has all later steps.
    until: Option<u64>,
}

impl Shown {
    fn of(trace: &Trace) -> Shown {
        let Range { start, end } = trace.detailed();
        let before = start.checked_sub(1).map(|index| trace.steps[index].at.0 + 1);
        Shown { from: before.unwrap_or(0), until: trace.steps.get(end).map(|next| next.at.0) }
    }
}

/// Returns a run as JSON, with the steps that have their details, and with what the page shows `beside` it.
pub fn run(
    about: &About<'_>,
    outcome: &Outcome,
    trace: &Trace,
    beside: &impl Serialize,
) -> Vec<u8> {
    answer(about, outcome, trace, serde_json::to_value(beside).unwrap_or_default())
}

/// Writes the answer. This function has no type parameter, so that the code which writes a run is compiled once.
fn answer(about: &About<'_>, outcome: &Outcome, trace: &Trace, beside: Value) -> Vec<u8> {
    let shown = trace.detailed();
    let senders = Senders::of(trace, trace.steps.len());
    let part =
        Part { steps: shown.clone(), words: shown.clone(), operations: 0..trace.steps.len() };
    let run = Run::of(about, (outcome, &outcome.judgement()), &senders, &part);

    let answer = Answer {
        beside,
        shown: Shown::of(trace),
        epoch: trace.details.wording.epoch.unwrap_or("epoch"),
        sentences: typical::sentences(trace, outcome, true),
        timers: timers(trace).iter().map(Timer::packed).collect(),
        statuses: Statuses::of(trace, &run.lanes),
        labels: labels(trace),
        logs: Logs::of(trace),
        lying: FaultKind::BASIC
            .iter()
            .filter(|kind| kind.is_byzantine())
            .map(|kind| kind.name())
            .collect(),
        run: Run { holds: holds(trace, &run.lanes), ..run },
    };
    serde_json::to_vec(&answer).unwrap_or_default()
}

/// The index of a step among those that are shown, and the label that its node has from then on.
type Labelled<'a> = (usize, &'a str, Tone);

fn labels(trace: &Trace) -> Vec<Vec<Labelled<'_>>> {
    let first = trace.detailed().start;
    let mut all = Vec::new();
    for changes in &trace.details.labels {
        let own =
            changes.iter().map(|(index, label)| (index - first, label.words.as_str(), label.tone));
        all.push(own.collect());
    }
    all
}

/// The index of an entry, its label, and whether it is committed.
type Entry<'a> = (u64, &'a str, bool);

/// The ends of the logs, if the protocol reports them.
#[derive(Serialize)]
struct Logs<'a> {
    /// What the labels of the entries are, such as `term`.
    about: &'static str,
    /// Each with its node, and the index of its step among those that are shown.
    changes: Vec<(usize, usize, Vec<Entry<'a>>)>,
}

impl<'a> Logs<'a> {
    fn of(trace: &'a Trace) -> Self {
        let first = trace.detailed().start;
        let mut changes = Vec::new();
        for (node, own) in &trace.details.logs {
            for (index, log) in own {
                let entries =
                    log.iter().map(|entry| (entry.index, entry.label.as_str(), entry.is_committed));
                changes.push((node.index(), index - first, entries.collect()));
            }
        }
        Logs { about: trace.details.log_label, changes }
    }
}

/// A client takes or leaves a lock: the time, the lane, whether it takes it, the lock and the token.
pub(super) type Hold = (u64, usize, bool, String, String);

fn holds(trace: &Trace, lanes: &Lanes) -> Vec<Hold> {
    let mut all = Vec::new();
    for step in &trace.steps {
        for fact in crate::counterexample::causal_past::facts(step) {
            if let (Fact::Enters { lock, token } | Fact::Leaves { lock, token }, Some(node)) =
                (fact, step.node)
            {
                all.push((
                    rounded(step.at),
                    lanes.of(node),
                    matches!(fact, Fact::Enters { .. }),
                    lock.to_string(),
                    token.to_string(),
                ));
            }
        }
    }
    all
}

/// The time for which a node waits, in nanoseconds.
struct Timer {
    lane: usize,
    from: u64,
    until: u64,
    /// When the node started the timer again, cancelled it, or restarted.
    end: u64,
}

impl Timer {
    /// In microseconds. Pages contain thousands of timers.
    fn packed(&self) -> [u64; 4] {
        let Timer { lane, from, until, end } = *self;
        [lane as u64, from / 1000, (until - from) / 1000, (end - from) / 1000]
    }
}

/// Returns all timers of nodes, in the order of their start.
fn timers(trace: &Trace) -> Vec<Timer> {
    let mut found: Vec<Timer> = Vec::new();
    // For each lane and name, the index in `found` of the timer that is still set.
    let mut pending = VecMap::<(usize, &str), usize>::new();
    for index in trace.detailed() {
        let step = &trace.steps[index];
        let Some(node) = step.node.filter(|node| !node.is_client()) else { continue };
        let lane = node.index();
        let at = step.at.0;

        // A restart ends all timers of the node.
        if step.cause == TraceCause::Boot {
            for (_, &timer) in pending.range((lane, "")..(lane + 1, "")) {
                found[timer].end = found[timer].end.min(at);
            }
        }

        // Setting or cancelling a timer ends the pending one of that name.
        for (_, name, lasts) in trace.details.timers_of(index) {
            let name = name.as_str();
            if let Some(timer) = pending.remove(&(lane, name)) {
                found[timer].end = found[timer].end.min(at);
            }
            if let Some(lasts) = lasts {
                let until = at.saturating_add(lasts.0);
                pending.insert((lane, name), found.len());
                found.push(Timer { lane, from: at, until, end: until });
            }
        }
    }
    found
}
