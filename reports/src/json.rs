//! The formats for machines: one compact object in each line, with the name and the version of its schema.
//!
//! Times are exact strings (`"5.393817264s"`), and another field has the nanoseconds as a number. Digests are strings
//! of 16 hexadecimal digits. Within one version of a schema, fields may be added, but never removed or changed.

mod one;

use crate::mutants::MutantRow;
use crate::verdict::Headline;
use results::json::mutants::{Bug, Mutants};
use results::json::{Between, Broken, Expected, Known, Measured, Property, Run};
use results::json::{compared, matrix, measures, outcome, trace};
use results::judge::Judgement;
use results::outcome::Outcome;
use results::summary::{Expectation, SeedViolation, Summary};
use schemars::Schema;
use schemars::generate::SchemaSettings;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// The names of the schemas that [`schema`] knows.
pub const SCHEMAS: [&str; 9] =
    ["run", "between", "compared", "known", "matrix", "measures", "mutants", "outcome", "trace"];

/// The JSON Schema (draft 7) of the output with this name. None for a name other than `check` and [`SCHEMAS`].
pub fn schema(name: &str) -> Option<Value> {
    let generator = || SchemaSettings::draft07().into_generator();
    let schema: Schema = match name {
        "run" => generator().into_root_schema_for::<Run>(),
        "mutants" => generator().into_root_schema_for::<Mutants>(),
        "between" => generator().into_root_schema_for::<Between>(),
        "compared" => generator().into_root_schema_for::<compared::Compared>(),
        "matrix" => generator().into_root_schema_for::<matrix::Matrix>(),
        "check" => generator().into_root_schema_for::<results::json::check::Checked>(),
        "known" => generator().into_root_schema_for::<Known>(),
        "measures" => generator().into_root_schema_for::<measures::Measures>(),
        "outcome" => generator().into_root_schema_for::<outcome::Outcome>(),
        "trace" => generator().into_root_schema_for::<trace::Line>(),
        _ => return None,
    };
    Some(schema.to_value())
}

/// A summary as one line, without the end of the line.
pub fn run(summary: &Summary) -> String {
    line(&whole(summary))
}

/// The result of the expectations that compare protocols or variants, as one line without the end of the line.
pub fn between(scenario: &str, contenders: &[String], expectations: &[Expectation]) -> String {
    line(&Between {
        schema: "splitbrain.between/1".into(),
        scenario: scenario.to_owned(),
        contenders: contenders.to_vec(),
        verdict: Judgement::between(expectations).verdict,
        expectations: expected(expectations),
    })
}

/// The outcome of one seed as one line, without the end of the line.
pub fn outcome(outcome: &Outcome) -> String {
    judged(outcome, &outcome.judgement())
}

/// The outcome of one seed as one line, with the judgement of its scenario.
pub fn judged(outcome: &Outcome, judgement: &Judgement) -> String {
    line(&one::run(outcome, judgement))
}

/// The planted bugs and whether they were found, as one line without the end of the line.
pub fn mutants(rows: &[MutantRow]) -> String {
    let schema = "splitbrain.mutants/1".into();
    line(&Mutants { schema, bugs: rows.iter().map(bug).collect() })
}

/// One value as one compact line. This cannot fail, because all keys are texts.
pub(crate) fn line(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default()
}

/// A digest as its 16 digits.
pub(crate) fn hex(digest: u64) -> String {
    format!("{digest:016x}")
}

/// Returns the summary of a scenario in the form of the output.
fn whole(summary: &Summary) -> Run {
    let Headline { verdict, text: headline, caveats } = Headline::of(summary);
    Run {
        // The format, and what was run.
        schema: "splitbrain.run/1".into(),
        scenario: summary.scenario.clone(),
        title: summary.title.clone(),
        protocol: summary.protocol.clone(),
        planted: summary.bugs(),

        // The verdict.
        verdict,
        headline,
        caveats,
        claims: summary.judgement().checks,

        // The setting and the size of the runs.
        seeds: summary.seeds,
        first_seed: summary.first_seed,
        nodes: summary.nodes.clone(),
        duration: summary.duration,
        settle: summary.recovery_time,
        clients: summary.max_clients(),
        load: summary.load.clone(),
        listed: summary.listed,
        operations: summary.operations,
        keys: summary.keys,
        virtual_time: summary.virtual_time,

        // What was checked, and what has failed.
        properties: properties(summary),
        broken: broken(&summary.broken),
        bugs: summary.found.clone(),
        known_failures: summary.known_failures.clone(),
        causes: summary.causes.clone(),
        undecided: broken(&summary.undecided),
        warnings: summary.warnings.clone(),
        notes: summary.notes.sentences(),
        setup: summary.notes.set_up(),
        not_observable: summary.notes.unobservable_promises(),
        small_run: summary.small.clone(),
        product: summary.product.clone(),
        never: summary.never.clone(),
        expectations: expected(&summary.expectations),

        // What was measured and injected.
        latencies: summary.latencies.clone(),
        measures: measured(summary),
        fired: map_of(
            summary.fault_counts.iter().map(|fault| (fault.kind.name().to_owned(), fault.times)),
        ),
        idle: summary.idle.clone(),
        no_effect: summary.no_effect.clone(),
        digest: hex(summary.digest),
        hunt: summary.hunt.clone(),
        aimed: summary.aimed,
    }
}

pub(crate) fn properties(summary: &Summary) -> Vec<Property> {
    let counts = summary.properties.iter();
    counts
        .map(|counts| Property {
            property: counts.property.clone(),
            promised: counts.promised,
            held: counts.held,
            broken: counts.broken,
            unpromised: counts.unpromised,
            unknown: counts.unknown,
            not_judged: counts.not_judged,
            why_not: Some(counts.why_not.clone())
                .filter(|why| !why.is_empty() && counts.not_judged > 0),
            evidence: counts.evidence.clone(),
            rule: counts.rule.clone(),
        })
        .collect()
}

fn broken(all: &[SeedViolation]) -> Vec<Broken> {
    all.iter()
        .map(|violation| Broken {
            seed: violation.seed,
            property: violation.property.clone(),
            why: violation.why.clone(),
            at: violation.at,
            at_ns: violation.at.map(|at| at.0),
            step: violation.step,
            promised: violation.promised,
            beyond: violation.uncovered_faults.clone(),
            digest: hex(violation.digest),
            fingerprint: violation.fingerprint.clone(),
            replay: violation.replay.clone(),
        })
        .collect()
}

pub(crate) fn expected(expectations: &[Expectation]) -> Vec<Expected> {
    expectations
        .iter()
        .map(|expectation| Expected {
            scope: expectation.scope.clone(),
            text: expectation.text.clone(),
            measured: expectation.measured.clone(),
            met: expectation.met,
            seeds: expectation.seeds,
            missed_by: expectation.missed_by,
        })
        .collect()
}

fn measured(summary: &Summary) -> BTreeMap<String, Measured> {
    let measures = summary.measures.iter();
    let all = measures.map(|measure| {
        let measured = Measured {
            unit: measure.unit.clone(),
            samples: measure.samples,
            total: measure.total,
            min: measure.min,
            p50: measure.p50,
            p90: measure.p90,
            p99: measure.p99,
            p999: measure.p999,
            max: measure.max,
            never_ended: measure.never_ended,
        };
        (measure.name.clone(), measured)
    });
    map_of(all)
}

/// `collect` would compile a sort for each type of value.
fn map_of<V>(entries: impl Iterator<Item = (String, V)>) -> BTreeMap<String, V> {
    let mut map = BTreeMap::new();
    map.extend(entries);
    map
}

fn bug(row: &MutantRow) -> Bug {
    Bug {
        protocol: row.protocol.clone(),
        id: row.id.clone(),
        summary: row.summary.clone(),
        origin: row.origin.clone(),
        breaks: row.breaks.clone(),
        caught: row.caught,
        by: row.by.clone(),
        seeds: row.seeds,
        seed: row.seed,
        scenario: row.scenario.clone(),
        uniform: row.races.map(|races| races.0),
        guided: row.races.map(|races| races.1),
    }
}
