//! A comparison for machines, and for the page. `web/src/compared/format.ts` describes the format.

use super::cells::number;
use super::overview::{self, Detail};
use super::series::{Series, is_significant, main_value};
use crate::json::{expected, line, properties};
use crate::text::measure_ranking;
use results::compared::situation::CLIENTS_SERVED;
use results::compared::{Compared, Contender, Difference, Growth, Line, Rhythms, own_measures};
use results::json::compared as output;
use results::measure::{Better, Measure, OwnMeasure, Stake, with_own};
use results::summary::{FaultSummary, MeasureSummary, SeedViolation};
use results::{CompactSort, Span};

/// The maximum number of seeds whose measures are listed.
const SEEDS: usize = 1_000;
/// The maximum number of violations that are listed for each contender.
const VIOLATIONS: usize = 100;

/// The comparison as one line of JSON, without the end of the line.
pub fn json(compared: &Compared) -> String {
    line(&whole(compared, Detail::Stable))
}

/// Returns the comparison in the form of the output.
pub(super) fn whole(compared: &Compared, detail: Detail) -> output::Compared {
    let (from, to) = compared.seeds;
    let names: Vec<&str> =
        compared.contenders.iter().map(|contender| contender.name.as_str()).collect();
    let own = own_measures(&compared.contenders);
    let overview = overview::of(compared, detail);

    // The short report shows the measures of the first table.
    let rows = overview.tables.iter().take(1).flat_map(|table| &table.rows);
    let mut shown = Vec::new();
    for name in
        rows.map(|row| &row.measure).filter(|name| !name.is_empty() && *name != CLIENTS_SERVED)
    {
        shown.extend((!shown.contains(name)).then(|| name.clone()));
    }

    let apart = |found: &Difference| difference(found, &names, &own, &shown);
    let answer = phrases(&overview.sentences.join(" "), &names);

    // Each measure with listed values gets a ranking of the contenders.
    let values = values(compared);
    let measures = values.measures.iter();
    let rankings =
        measures.map(|listed| ranking(compared, &meaning(&own, &listed.measure))).collect();

    output::Compared {
        answer,
        overview,
        rankings,

        // The format, and what was run.
        schema: "splitbrain.compared/1".into(),
        engine: env!("CARGO_PKG_VERSION").into(),
        scenarios: compared
            .scenarios
            .iter()
            .map(|(name, title)| output::Scenario { name: name.clone(), title: title.clone() })
            .collect(),
        reproduce: compared.reproduce.clone(),
        first: from.to_string(),
        count: to - from,

        // What was measured.
        contenders: compared.contenders.iter().map(contender).collect(),
        differences: compared.differences.iter().map(apart).collect(),
        values,
        expected: expected(&compared.expected),
        growth: compared.growth.iter().map(grown).collect(),
        guarantees: compared.guarantees.clone(),

        // What a reader needs to interpret it.
        setup: compared.setup.clone(),
        declared: own.iter().map(declared).collect(),
        meanings: meanings(&own, &shown),
    }
}

/// Each word is a phrase, so that the names of contenders have their places.
fn phrases(text: &str, names: &[&str]) -> Vec<output::Phrase> {
    let phrase = |word: &str| output::Phrase {
        text: word.to_owned(),
        contender: names
            .iter()
            .position(|name| *name == word.trim_end_matches([' ', ',', ';', '.'])),
        basis: Some("checks".into()),
    };
    text.split_inclusive(' ').map(phrase).collect()
}

/// Describes the shown measures, and then all that stand for a loss, a harm, useful work or a cost.
///
/// Scripts look up measures here, so the list must not shrink with the table.
fn meanings(own: &[OwnMeasure], shown: &[String]) -> Vec<output::Meaning> {
    let mut names = shown.to_vec();
    for declared in measure_ranking::all(own) {
        if measure_ranking::stake(declared) > Stake::Cost {
            continue;
        }

        let statistics: &[&str] =
            if declared.measure.distribution { &[".p50", ".p99", ".max"] } else { &[""] };
        for statistic in statistics {
            let name = format!("{}{statistic}", declared.measure.name);
            if !names.contains(&name) {
                names.push(name);
            }
        }
    }
    names.iter().map(|name| meaning(own, name)).collect()
}

fn meaning(own: &[OwnMeasure], measure: &str) -> output::Meaning {
    let mut meaning = output::Meaning::default();
    let declared = measure_ranking::of(own, measure);
    meaning.measure = measure.to_owned();
    meaning.stake = declared.map(measure_ranking::stake);
    meaning.better =
        declared.filter(|_| !measure.ends_with(".count")).and_then(measure_ranking::better);
    meaning
}

/// Returns what a protocol declares about one of its own measures, in the form of the output.
fn declared(measure: &OwnMeasure) -> output::Declared {
    output::Declared {
        measure: main_value(measure),
        first: measure.is_first,
        question: measure.question.map(|(question, better)| (question.to_owned(), better)),
        headline: measure.headline.clone(),
    }
}

/// Finds the best and the worst contenders in a measure. Both lists are empty unless they clearly differ.
fn ranking(
    compared: &Compared,
    output::Meaning { measure, better, .. }: &output::Meaning,
) -> output::Ranking {
    // Only the contenders that have values take part. The output names them by their columns.
    let series =
        Vec::from_iter(compared.contenders.iter().map(|contender| Series::of(contender, measure)));
    let mut columns = Vec::from_iter(0..series.len());
    columns.retain(|&column| !series[column].values.is_empty());

    // Find the gap from the best contender to the worst.
    let average = |&column: &usize| series[column].averages();
    let lowest = columns.iter().copied().min_by_key(average);
    let highest = columns.iter().copied().max_by_key(average);
    let (best_column, worst_column) =
        if *better == Some(Better::More) { (highest, lowest) } else { (lowest, highest) };
    let gap =
        best_column.zip(worst_column).and_then(|(best, worst)| clear_gap(&series, best, worst));

    // A contender shares an end of the ranking if it clearly differs only from the opposite end.
    let mut best = Vec::new();
    let mut worst = Vec::new();
    if let Some(output::Gap { from: best_column, to: worst_column, .. }) = gap {
        for &column in &columns {
            let differs_from_best = clear_gap(&series, best_column, column).is_some();
            let differs_from_worst = clear_gap(&series, worst_column, column).is_some();
            match (differs_from_best, differs_from_worst) {
                (false, true) => best.push(column),
                (true, false) => worst.push(column),
                _ => {}
            }
        }
    }
    output::Ranking { measure: measure.clone(), among: columns.len(), best, worst, apart: gap }
}

/// Returns the gap between the contenders in two columns, if it is both significant and large.
fn clear_gap(all: &[Series<'_>], from: usize, to: usize) -> Option<output::Gap> {
    let gap = all[to].beside(&all[from])?;
    let is_clear = is_significant(&gap) && all[to].is_far_from(&all[from]);
    is_clear.then_some(output::Gap { from, to, ..gap })
}

/// Returns a contender in the form of the output.
fn contender(contender: &Contender) -> output::Contender {
    let summary = &contender.summary;
    output::Contender {
        name: contender.name.clone(),
        scenario: summary.scenario.clone(),
        protocol: summary.protocol.clone(),
        variant: contender.variant.clone(),
        laid: contender.laid.clone(),

        // The verdict, and how many runs had each result.
        verdict: summary.verdict(),
        standing: crate::verdict::standing(summary),
        warnings: crate::text::warnings(summary, false)
            .into_iter()
            .chain(crate::text::unlike_product(summary))
            .collect(),
        held: summary.seeds.held,
        broken: summary.seeds.broken,
        unknown: summary.seeds.unknown,

        // The setting of the runs.
        nodes: summary.nodes.clone(),
        duration: summary.duration.0,
        settle: summary.recovery_time.0,
        clients: summary.max_clients(),
        load: summary.load.clone(),
        replay: contender.replay.clone(),

        // What was checked, injected and measured.
        properties: properties(summary),
        breaches: summary.broken.iter().take(VIOLATIONS).map(violation).collect(),
        expected: expected(&summary.expectations),
        fired: summary
            .fault_counts
            .iter()
            .map(|&FaultSummary { kind, times, seeds }| output::Fired { kind, times, seeds })
            .collect(),
        measures: summary.measures.iter().map(measured).collect(),
        rhythm: time_series(&contender.rhythms),
        theory: contender.theory.clone(),
    }
}

fn violation(violation: &SeedViolation) -> output::Violation {
    output::Violation {
        seed: violation.seed.to_string(),
        property: violation.property.clone(),
        why: violation.why.clone(),
        promised: violation.promised,
        replay: violation.replay.clone(),
    }
}

fn measured(measure: &MeasureSummary) -> output::Measured {
    let MeasureSummary { name, unit, samples, total, min, max, quantiles, never_ended, .. } =
        measure.clone();
    output::Measured { name, unit, samples, total, min, max, curve: quantiles, never_ended }
}

fn time_series(rhythms: &Rhythms) -> output::Rhythm {
    let Rhythms { bin: Span(bin), heal, ok, ran, struck } = rhythms.clone();
    output::Rhythm { bin, heal: heal.0, ok, ran, struck }
}

/// Describes how a contender differs from the first in one measure, in the form of the output.
fn difference(
    difference: &Difference,
    names: &[&str],
    own: &[OwnMeasure],
    shown: &[String],
) -> output::Difference {
    let name = |index: usize| names.get(index).copied().unwrap_or_default();
    let measure = difference.measure.split('.').next().unwrap_or_default();

    // The medians in words are "raft 12ms, paxos 15ms".
    let (first_median, other_median) = difference.medians;
    let unit = difference.unit.name();
    let first = format!("{} {}", name(0), number(unit, first_median));
    let other = format!("{} {}", name(difference.with), number(unit, other_median));
    let (less, equal, greater) = difference.split;

    output::Difference {
        measure: difference.measure.clone(),
        unit: difference.unit.name().into(),
        about: Measure::find(measure, own).map_or("", |measure| measure.about).into(),
        shown: shown.contains(&difference.measure),
        with: difference.with,
        pairs: difference.pairs,
        medians: difference.medians,
        more: [difference.more.median, difference.more.from, difference.more.to],
        times: difference.times.map(|times| [times.median, times.from, times.to]),
        less,
        equal,
        greater,
        widest: difference.widest.to_string(),
        words: format!("{first}, {other}"),
    }
}

/// The value of each compared measure in the first seeds of each contender.
fn values(compared: &Compared) -> output::Values {
    let (from, to) = compared.seeds;
    let seeds = usize::try_from(to - from).unwrap_or(SEEDS).min(SEEDS);

    let mut named: Vec<(&str, &'static str)> = Vec::new();
    for difference in &compared.differences {
        if !named.iter().any(|(measure, _)| *measure == difference.measure) {
            named.push((&difference.measure, difference.unit.name()));
        }
    }

    let all = with_own(&own_measures(&compared.contenders));
    let index = |name: &str| {
        let measure = name.split('.').next().unwrap_or_default();
        all.iter().position(|known| known.name == measure)
    };
    named.compact_sort_by_key(|(measure, _)| index(measure));

    let of = |measure: &str, contender: &Contender| {
        let value = |seed: u64| contender.measured.get(&seed)?.get(measure).copied();
        (from..to).take(seeds).map(value).collect()
    };
    let valued = |(measure, unit): (&str, &str)| output::MeasureValues {
        measure: measure.to_owned(),
        unit: unit.to_owned(),
        of: compared.contenders.iter().map(|contender| of(measure, contender)).collect(),
    };
    output::Values { seeds, measures: named.into_iter().map(valued).collect() }
}

/// How a measure grows with a swept number, in the form of the output.
fn grown(growth: &Growth) -> output::Growth {
    output::Growth {
        key: growth.key.clone(),
        measure: growth.measure.clone(),
        unit: growth.unit.name().into(),
        lines: growth.lines.iter().map(|line| drawn(growth, line)).collect(),
    }
}

/// A line of a growth: its points, its fitted power and its formula. `words` has the medians for people.
fn drawn(growth: &Growth, line: &Line) -> output::Line {
    let points = line.points.iter().map(|point| output::Point {
        x: point.x,
        contender: point.contender,
        median: point.value.median,
        from: point.value.from,
        to: point.value.to,
    });
    let closed = line.closed.as_ref().map(|closed| output::Formula {
        formula: closed.formula.clone(),
        values: closed.values.clone(),
    });
    let medians = line.points.iter().map(|point| number(growth.unit.name(), point.value.median));

    output::Line {
        name: line.name.clone(),
        points: points.collect(),
        power: line.law.map(|law| [law.power(); 3]),
        closed,
        words: Vec::from_iter(medians).join(", "),
    }
}
