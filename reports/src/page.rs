//! The report of one run: one HTML file that works offline.
//!
//! The page itself is written in `web/` and built into the template `web/run.html`. This module inserts the run: as
//! JSON (described in `web/src/run/format.ts`), deflated and in base64, so that no text of a scenario, key or message
//! can become part of the page. To keep the file small, long lists are stored as columns, and each text only once.
//!
//! | module | contents |
//! |---|---|
//! | `texts` | every text once, as a template and its numbers |
//! | `columns` | steps, lost messages, roles and states of nodes, operations of clients |
//! | `failure` `logs` | the counterexample of a violation, with the states and the logs at each of its steps |
//! | `moments` | what happened, in sentences |
//! | `replicas` | which node has which value of a key |
//! | `requests` | the faults that were tried at each kind of request |
//! | `live` | the same data for the page on which users change a run |
//!
//! The page derives no state. The states, logs and disks that it shows were recorded by the simulator.

mod columns;
mod failure;
pub mod live;
mod logs;
mod moments;
mod replicas;
mod request_coverage;
mod statuses;
mod text_table;

use self::columns::{Columns, Disks, Faults, Incarnations, Lanes};
use self::failure::Failure;
use self::moments::Moments;
use self::replicas::Replicas;
use crate::counterexample::lead;
use crate::counterexample::properties::first_invariant;
use crate::small::tables::{self, Table};
use crate::steps::senders::Senders;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use results::judge::{Judgement, Source, State};
use results::outcome::{Finding, Outcome, Verdict};
use results::summary::{PropertyCounts, SeedViolation};
use results::trace::{Trace, Wording};
use results::{CompactSort, NodeId, Time};
use serde::Serialize;
use std::ops::Range;

/// The page without a run.
const TEMPLATE: &str = include_str!("../web/run.html");
/// The placeholder for the run.
const PLACE: &str = "@@RUN@@";
/// Maximum size of the file, in bytes.
const LARGEST: usize = 1_000_000;
/// Maximum size of the steps without their texts, in bytes.
const BARE: usize = 700_000;
/// The factor of both for real servers, whose logs would not fit otherwise.
const WITH_LOGS: usize = 10;
/// Maximum number of steps in a page.
const MAX: usize = 200_000;
/// The size of a long run is estimated from this many steps.
const SAMPLE: usize = 10_000;
/// Compression level, at most 10. Higher levels take seconds longer and save little.
const EFFORT: u8 = 6;

/// What the page says about a run in addition to its outcome.
pub struct About<'a> {
    /// The name of the scenario.
    pub scenario: &'a str,
    /// The title of the scenario.
    pub title: &'a str,
    /// The name of the protocol.
    pub protocol: &'a str,
    /// The ids of the planted bugs.
    pub planted: &'a [String],
    /// Number of clients.
    pub clients: u32,
    /// When the last fault has healed.
    pub heal: Time,
    /// The command that repeats the run.
    pub reproduce: &'a str,
    /// The scenario in TOML, line by line.
    pub settings: &'a [String],
    /// The explanation of the failure; empty if nothing failed.
    pub counterexample: &'a str,
    /// Describes a property.
    pub property: &'a dyn Fn(&str) -> String,
}

/// Returns the page. If a run is too long, the texts of steps are left out first, and then whole steps: those furthest
/// from the violation, or from the start of the run if nothing failed.
pub fn page(about: &About<'_>, outcome: &Outcome, trace: &Trace) -> String {
    judged(about, outcome, trace, &outcome.judgement())
}

/// Returns the page of a run, with the judgement of its scenario.
pub fn judged(
    about: &About<'_>,
    outcome: &Outcome,
    trace: &Trace,
    judgement: &Judgement,
) -> String {
    in_context(about, outcome, trace, judgement, &Context::new("", &[]))
}

/// What the counterexample of a failure needs to know about its scenario.
#[non_exhaustive]
pub struct Context<'a> {
    setup: &'a str,
    algorithm: &'a str,
    search: &'a str,
    properties: &'a [PropertyCounts],
}

impl<'a> Context<'a> {
    /// `setup` has the size and the options of the run. The `properties` say what clients can see.
    pub fn new(setup: &'a str, properties: &'a [PropertyCounts]) -> Self {
        Context { setup, algorithm: "", search: "", properties }
    }

    /// Adds the title of the algorithm, and the result of the search that the run belongs to, if any.
    #[must_use]
    pub fn with_origin(self, algorithm: &'a str, search: &'a str) -> Self {
        Context { algorithm, search, ..self }
    }
}

/// Returns the page of a run, like [`judged`], with the `context` that its counterexample shows.
pub fn in_context(
    about: &About<'_>,
    outcome: &Outcome,
    trace: &Trace,
    judgement: &Judgement,
    context: &Context<'_>,
) -> String {
    // The page has one counterexample: that of the leading violation.
    let outcome = &with_failed_checks(outcome, judgement);
    let violation = lead(outcome, trace).map(|finding| SeedViolation::of(outcome, finding));
    let violation = violation.as_ref();
    let around = violation.map_or(0, |violation| index_of(violation, trace));

    let senders = Senders::of(trace, trace.steps.len());
    let lanes = Lanes::new(outcome.nodes, about.clients, trace);
    let moments = Moments::of(trace, outcome, violation);

    // Add the counterexample only if the violation has a time or a step. A missed limit has neither.
    let failure = match violation {
        Some(violation) if violation.at.is_some() || violation.step.is_some() => {
            Failure::of(violation, outcome, trace, context, &lanes)
        }
        _ => None,
    };

    // Add the tables of a small run, and the grid of a run that aims faults at requests.
    let small = match (&outcome.details.small, &trace.details.sequence) {
        (Some(run), Some(sequence)) => {
            Some(Small { tables: tables::of(run), steps: &sequence.steps })
        }
        _ => None,
    };
    let requests = request_coverage::grid(&outcome.notes);

    let origin = Origin {
        algorithm: context.algorithm,
        search: context.search,
        first_invariant: first_invariant(outcome, trace, context.properties)
            .map(|finding| &*finding.property),
    };

    // Packs the report with this many steps around the violation, of which `words` keep their texts.
    let pack = |steps: usize, words: usize| {
        let part = Part::around(around, trace.steps.len(), steps, words);
        let run = Run::of(about, (outcome, judgement), &senders, &part);
        let json = serde_json::to_vec(&Report {
            run,
            origin: &origin,
            moments: &moments,
            failure: failure.as_ref(),
            small: small.as_ref(),
            requests: requests.as_ref(),
        })
        .unwrap_or_default();
        miniz_oxide::deflate::compress_to_vec(&json, EFFORT)
    };
    let packed = pack_to_fit(trace, &pack);
    TEMPLATE.replacen(PLACE, &BASE64_STANDARD.encode(packed), 1)
}

/// Packs as much of a run as the limit on the size of a page allows. `pack` takes the number of steps, and the number
/// of those that keep their texts.
fn pack_to_fit(trace: &Trace, pack: &dyn Fn(usize, usize) -> Vec<u8>) -> Vec<u8> {
    let size = |packed: &[u8]| TEMPLATE.len() + packed.len().div_ceil(3) * 4;
    let factor = if trace.is_of_servers { WITH_LOGS } else { 1 };
    let largest = LARGEST * factor;
    let max_bare = BARE * factor;
    let scale = |count: usize, part: usize, whole: usize| {
        (count as u128 * part as u128 / whole as u128) as usize
    };

    // Try all steps with all their texts first, unless a sample shows that they are far too large.
    let mut steps = trace.steps.len().min(MAX);
    let mut words = steps;
    let mut all = 0;
    if steps > 4 * SAMPLE {
        let empty = size(&pack(0, 0));
        all = empty + scale(size(&pack(SAMPLE, SAMPLE)).saturating_sub(empty), steps, SAMPLE);
    }
    if all <= largest * 5 / 4 {
        let whole = pack(steps, words);
        all = size(&whole);
        if all <= largest {
            return whole;
        }
    }

    // Estimate how many steps fit without any texts ("bare"). All steps need about the same space.
    let mut bare = size(&pack(steps, 0));
    if bare > max_bare {
        steps = scale(steps, max_bare, bare);
        words = steps;
        bare = max_bare;
    }

    // Estimate for how many texts that leaves room.
    let room = largest.saturating_sub(bare);
    let size_of_texts = all.saturating_sub(bare).max(1);
    words = scale(words, room, size_of_texts).min(steps);

    // If the estimate was too high, drop a tenth at a time: first of the texts, then of the steps.
    loop {
        let packed = pack(steps, words);
        if size(&packed) <= largest || steps == 0 {
            return packed;
        }
        if words > 0 {
            words = words * 9 / 10;
        } else {
            steps = steps * 9 / 10;
        }
    }
}

/// Inserts data into a template: deflated and in base64, so that no text in them can become part of the page.
pub(crate) fn filled(template: &str, place: &str, json: &[u8]) -> String {
    let packed = miniz_oxide::deflate::compress_to_vec(json, EFFORT);
    template.replacen(place, &BASE64_STANDARD.encode(packed), 1)
}

/// The index of the step with a violation, or 0 if it has no time.
fn index_of(violation: &SeedViolation, trace: &Trace) -> usize {
    match (violation.step, violation.at) {
        (Some(number), _) => trace.steps.partition_point(|step| step.number < number),
        (None, Some(at)) => trace.steps.partition_point(|step| step.at < at),
        (None, None) => 0,
    }
}

/// The part of a trace that is shown, as indices of steps.
struct Part {
    /// Steps in the page.
    steps: Range<usize>,
    /// Steps with their texts.
    words: Range<usize>,
    /// Steps whose operations are in the page.
    operations: Range<usize>,
}

impl Part {
    /// The given numbers of steps around an index: four fifths before it, one fifth after it.
    fn around(index: usize, all: usize, steps: usize, words: usize) -> Part {
        let some = |count: usize| {
            let count = count.min(all);
            let from = index.saturating_sub(count * 4 / 5).min(all - count);
            from..from + count
        };
        let steps = some(steps);
        let words = some(words);
        Part {
            words: words.start.max(steps.start)..words.end.min(steps.end),
            operations: steps.clone(),
            steps,
        }
    }
}

/// The data of the page. `web/src/run/format.ts` describes each field.
#[derive(Serialize)]
struct Report<'a> {
    #[serde(flatten)]
    run: Run<'a>,
    origin: &'a Origin<'a>,
    moments: &'a Moments,
    #[serde(skip_serializing_if = "Option::is_none")]
    failure: Option<&'a Failure<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    small: Option<&'a Small<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    requests: Option<&'a request_coverage::Grid<'a>>,
}

/// What was tested, in which search, and where a failure has started.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Origin<'a> {
    algorithm: &'a str,
    search: &'a str,
    first_invariant: Option<&'a str>,
}

/// What only a small run has.
#[derive(Serialize)]
struct Small<'a> {
    tables: Vec<Table>,
    steps: &'a [usize],
}

/// A run, as this page and the live page show it.
#[derive(Serialize)]
struct Run<'a> {
    schema: &'static str,
    head: Head<'a>,
    #[serde(rename = "story")]
    counterexample: &'a str,
    wording: Wording,
    findings: Vec<ShownFinding<'a>>,
    faults: Faults,
    lanes: Lanes,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    names: Vec<&'a str>,
    /// Each site with the names of its nodes and clients.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sites: Vec<(&'a str, Vec<String>)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    ring: Vec<NodeId>,
    #[serde(rename = "lives")]
    incarnations: Incarnations,
    disks: Disks,
    /// Only the live page shows them.
    holds: Vec<live::Hold>,
    #[serde(skip_serializing_if = "Option::is_none")]
    replicas: Option<Replicas<'a>>,
    #[serde(flatten)]
    columns: Columns,
    blame: Option<Blame<'a>>,
}

#[derive(Serialize)]
struct Head<'a> {
    scenario: &'a str,
    title: &'a str,
    protocol: &'a str,
    seed: String,
    planted: &'a [String],
    engine: &'static str,
    digest: String,
    verdict: Verdict,
    caveats: String,
    heal: u64,
    end: u64,
    steps: u64,
    reproduce: &'a str,
    settings: &'a [String],
    breaks: &'a [String],
}

#[derive(Serialize)]
struct ShownFinding<'a> {
    property: &'a str,
    about: String,
    verdict: Verdict,
    promised: bool,
    why: String,
    at: Option<u64>,
    step: Option<u64>,
}

#[derive(Serialize)]
struct Blame<'a> {
    key: u64,
    operations: Vec<usize>,
    at: u64,
    sentence: &'a str,
}

impl<'a> Run<'a> {
    /// Returns the data of a run for its page. Only the steps of `part` are included.
    fn of(
        about: &About<'a>,
        (outcome, judgement): (&'a Outcome, &Judgement),
        senders: &Senders<'a>,
        part: &Part,
    ) -> Self {
        let trace = senders.trace();
        let lanes = Lanes::new(outcome.nodes, about.clients, trace);
        let end = outcome.duration.0;
        let faults = Faults::of(trace, &lanes, end);
        let columns = Columns::of(senders, &lanes, &faults, part);

        // The blame refers to operations by their place among those that are shown.
        let blame = trace.blame.as_ref().map(|blame| Blame {
            key: blame.key,
            operations: columns.indices_of(&trace.operations, &blame.operations),
            at: blame.at.0,
            sentence: &blame.sentence,
        });

        Run {
            schema: "splitbrain.page/1",
            head: Head {
                scenario: about.scenario,
                title: about.title,
                protocol: about.protocol,
                seed: outcome.seed.to_string(),
                planted: about.planted,
                engine: env!("CARGO_PKG_VERSION"),
                digest: crate::words::digest(outcome.digest),
                verdict: judgement.verdict,
                caveats: crate::verdict::caveats_under(outcome, judgement),
                heal: about.heal.0,
                end,
                steps: outcome.steps,
                reproduce: about.reproduce,
                settings: about.settings,
                breaks: &trace.details.breaks,
            },

            // What was found, and the words to describe it.
            counterexample: about.counterexample,
            wording: trace.details.wording,
            findings: findings(outcome, trace, about.property),
            holds: Vec::new(),

            // Where the nodes are, and what they are called.
            sites: trace
                .details
                .sites
                .iter()
                .map(|(site, all)| (&**site, all.iter().map(NodeId::to_string).collect()))
                .collect(),
            names: names(trace, outcome.nodes),
            ring: ring(trace),

            // What happened in the course of the run.
            incarnations: Incarnations::of(trace, &lanes),
            disks: Disks::of(trace, &lanes, &part.steps),
            replicas: Replicas::of(trace, &lanes),
            faults,
            lanes,
            columns,
            blame,
        }
    }
}

/// The page lists findings, and puts the promised ones first. So each failed requirement becomes one of these.
fn with_failed_checks(outcome: &Outcome, judgement: &Judgement) -> Outcome {
    let mut outcome = outcome.clone();
    for check in judgement
        .with(State::Failed)
        .filter(|check| matches!(check.source, Source::Expectation | Source::Regression))
    {
        let is_same = |finding: &&mut Finding| {
            finding.property == check.name && finding.verdict == Verdict::Broken
        };
        if let Some(finding) = outcome.findings.iter_mut().find(is_same) {
            finding.promised = true;
            continue;
        }

        let why = match check.source {
            Source::Regression => format!("{} fails: {}", check.name, check.why),
            _ => format!("expectation not met: {} ({})", check.name, check.why),
        };
        outcome.findings.push(Finding::new(
            format!("expected {}", check.name),
            Verdict::Broken,
            why,
        ));
    }
    outcome
}

/// The job of each node, if any has one.
fn names(trace: &Trace, nodes: u32) -> Vec<&str> {
    let names = &trace.details.names;
    let all = (0..nodes).take_while(|_| !names.is_empty());
    all.map(|node| names.get(&NodeId(node)).map_or("", String::as_str)).collect()
}

/// The nodes in the order of their ring, if they form one.
fn ring(trace: &Trace) -> Vec<NodeId> {
    let successors = &trace.details.successors;
    let next = |node: &NodeId| successors.get(node).copied().filter(|next| next.0 > 0);
    let ring =
        Vec::from_iter(std::iter::successors(Some(NodeId(0)), next).take(successors.len() + 1));
    if ring.len() == successors.len() { ring } else { Vec::new() }
}

/// Sorted: the violation with the counterexample first, then other failures, and promises before other properties.
fn findings<'a>(
    outcome: &'a Outcome,
    trace: &Trace,
    about: &dyn Fn(&str) -> String,
) -> Vec<ShownFinding<'a>> {
    let lead = lead(outcome, trace);
    let mut found: Vec<&Finding> = outcome.findings.iter().collect();
    found.compact_sort_by_key(|finding| {
        (
            std::cmp::Reverse((Some(*finding) == lead, finding.verdict, finding.promised)),
            finding.at,
            finding.step,
        )
    });

    let found_of = |finding: &'a Finding| ShownFinding {
        property: &finding.property,
        about: about(&finding.property),
        verdict: finding.verdict,
        promised: finding.promised,
        why: finding.why(),
        at: finding.at.map(|at| at.0),
        step: finding.step,
    };
    found.into_iter().map(found_of).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_shown_is_around_a_place_and_words_are_of_what_is_shown() {
        for (place, all) in [(0, 10), (9, 10), (50, 100), (99, 100), (0, 0)] {
            for (steps, words) in [(0, 0), (4, 2), (7, 7), (100, 30), (1_000, 1_000)] {
                let part = Part::around(place, all, steps, words);
                assert_eq!(part.steps.len(), steps.min(all));
                assert!(part.steps.end <= all);
                assert!(part.steps.start <= part.words.start && part.words.end <= part.steps.end);
                assert!(part.steps.is_empty() || part.steps.contains(&place));
                assert!(part.words.is_empty() || part.words.contains(&place));
            }
        }
    }
}
