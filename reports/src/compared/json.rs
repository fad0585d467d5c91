//! A comparison for machines, and for the page. `web/src/compared/format.ts` describes the format.

use super::cells::number;
use super::overview::{self, Detail};
use super::series::{Series, is_significant, main_value};
use crate::json::{expected, line, properties};
use crate::text::measure_ranking;
use results::compared::{Compared, Contender, Difference, Growth, Line, Rhythms, own_measures};
use results::json::compared as output;
use results::measure::{Better, Measure, OwnMeasure, with_own};
use results::summary::{FiredSummary, MeasureSummary, SeedViolation};
use results::{CompactSort, Span};

/// The maximum number of seeds whose measures are listed.
const SEEDS: usize = 1_000;
/// The maximum number of violations that are listed for each contender.
const BREACHES: usize = 100;

/// The comparison as one line of JSON, without the end of the line.
pub fn json(compared: &Compared) -> String {
    line(&whole(compared, Detail::Stable))
}

/// The comparison in the form of the output.
pub(super) fn whole(compared: &Compared, detail: Detail) -> output::Compared {
    let (from, to) = compared.seeds;
    let names: Vec<&str> = compared.contenders.iter().map(|one| one.name.as_str()).collect();
    let own = own_measures(&compared.contenders);
    let overview = overview::of(compared, detail);
    let rows = overview.tables.iter().take(1).flat_map(|table| &table.rows);
    let shown = Vec::from_iter(rows.map(|row| row.measure.clone()).filter(|name| !name.is_empty()));
    let declared = |one: &OwnMeasure| output::Declared {
        measure: main_value(one),
        first: one.is_first,
        question: one.question.map(|(question, better)| (question.to_owned(), better)),
        headline: one.headline.clone(),
    };
    let apart = |one: &Difference| difference(one, &names, &own, &shown);
    let values = values(compared);
    output::Compared {
        answer: phrases(&overview.sentences.join(" "), &names),
        overview,
        rankings: values
            .measures
            .iter()
            .map(|one| ranking(compared, &meaning(&own, &one.measure)))
            .collect(),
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
        contenders: compared.contenders.iter().map(contender).collect(),
        differences: compared.differences.iter().map(apart).collect(),
        values,
        expected: expected(&compared.expected),
        growth: compared.growth.iter().map(grown).collect(),
        guarantees: compared.guarantees.clone(),
        setup: compared.setup.clone(),
        declared: own.iter().map(declared).collect(),
        meanings: shown.iter().map(|measure| meaning(&own, measure)).collect(),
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

fn meaning(own: &[OwnMeasure], measure: &str) -> output::Meaning {
    let mut meaning = output::Meaning::default();
    let declared = measure_ranking::of(own, measure);
    meaning.measure = measure.to_owned();
    meaning.stake = declared.map(measure_ranking::stake);
    meaning.better =
        declared.filter(|_| !measure.ends_with(".count")).and_then(measure_ranking::better);
    meaning
}

fn ranking(
    compared: &Compared,
    output::Meaning { measure, better, .. }: &output::Meaning,
) -> output::Ranking {
    let all = Vec::from_iter(compared.contenders.iter().map(|one| Series::of(one, measure)));
    let places = || (0..all.len()).filter(|place| !all[*place].values.is_empty());
    let gap = |from: usize, to: usize| {
        let gap = all[to]
            .beside(&all[from])
            .filter(|gap| is_significant(gap) && all[to].is_far_from(&all[from]))?;
        Some(output::Gap { from, to, ..gap })
    };
    let key = |place: &usize| all[*place].averages();
    let ends = places().min_by_key(key).zip(places().max_by_key(key));
    let apart =
        ends.and_then(
            |(low, high)| {
                if *better == Some(Better::More) { gap(high, low) } else { gap(low, high) }
            },
        );
    let near = |end, other| {
        Vec::from_iter(places().filter(|it| gap(end, *it).is_none() && gap(other, *it).is_some()))
    };
    let (best, worst) =
        apart.map(|it| (near(it.from, it.to), near(it.to, it.from))).unwrap_or_default();
    output::Ranking { measure: measure.clone(), among: places().count(), best, worst, apart }
}

fn contender(one: &Contender) -> output::Contender {
    let summary = &one.summary;
    output::Contender {
        name: one.name.clone(),
        scenario: summary.scenario.clone(),
        protocol: summary.protocol.clone(),
        variant: one.variant.clone(),
        laid: one.laid.clone(),
        verdict: summary.verdict(),
        standing: crate::verdict::standing(summary),
        warnings: crate::text::warnings(summary, false)
            .into_iter()
            .chain(crate::text::unlike_product(summary))
            .collect(),
        held: summary.seeds.held,
        broken: summary.seeds.broken,
        unknown: summary.seeds.unknown,
        nodes: summary.nodes.clone(),
        duration: summary.duration.0,
        settle: summary.settle.0,
        clients: summary.most_clients(),
        load: summary.load.clone(),
        replay: one.replay.clone(),
        properties: properties(summary),
        breaches: summary.broken.iter().take(BREACHES).map(violation).collect(),
        expected: expected(&summary.expectations),
        fired: summary
            .fired
            .iter()
            .map(|&FiredSummary { kind, times, seeds }| output::Fired { kind, times, seeds })
            .collect(),
        measures: summary.measures.iter().map(measured).collect(),
        rhythm: rhythm(&one.rhythms),
        theory: one.theory.clone(),
    }
}

fn violation(breach: &SeedViolation) -> output::Violation {
    output::Violation {
        seed: breach.seed.to_string(),
        property: breach.property.clone(),
        why: breach.why.clone(),
        promised: breach.promised,
        replay: breach.replay.clone(),
    }
}

fn measured(measure: &MeasureSummary) -> output::Measured {
    let MeasureSummary { name, unit, samples, total, min, max, quantiles, never_ended, .. } =
        measure.clone();
    output::Measured { name, unit, samples, total, min, max, curve: quantiles, never_ended }
}

fn rhythm(rhythms: &Rhythms) -> output::Rhythm {
    let Rhythms { bin: Span(bin), heal, ok, ran, struck } = rhythms.clone();
    output::Rhythm { bin, heal: heal.0, ok, ran, struck }
}

fn difference(
    one: &Difference,
    names: &[&str],
    own: &[OwnMeasure],
    shown: &[String],
) -> output::Difference {
    let name = |place: usize| names.get(place).copied().unwrap_or_default();
    let measure = one.measure.split('.').next().unwrap_or_default();
    output::Difference {
        measure: one.measure.clone(),
        unit: one.unit.name().into(),
        about: Measure::find(measure, own).map_or("", |measure| measure.about).into(),
        shown: shown.contains(&one.measure),
        with: one.with,
        pairs: one.pairs,
        medians: one.medians,
        more: [one.more.median, one.more.from, one.more.to],
        times: one.times.map(|times| [times.median, times.from, times.to]),
        less: one.split.0,
        equal: one.split.1,
        greater: one.split.2,
        widest: one.widest.to_string(),
        words: [(0, one.medians.0), (one.with, one.medians.1)]
            .map(|(place, median)| format!("{} {}", name(place), number(one.unit.name(), median)))
            .join(", "),
    }
}

fn values(compared: &Compared) -> output::Values {
    let (from, to) = compared.seeds;
    let seeds = usize::try_from(to - from).unwrap_or(SEEDS).min(SEEDS);
    let mut named: Vec<(&str, &'static str)> = Vec::new();
    for one in &compared.differences {
        if !named.iter().any(|(measure, _)| *measure == one.measure) {
            named.push((&one.measure, one.unit.name()));
        }
    }
    let all = with_own(&own_measures(&compared.contenders));
    let place = |name: &str| {
        let measure = name.split('.').next().unwrap_or_default();
        all.iter().position(|known| known.name == measure)
    };
    named.compact_sort_by_key(|(measure, _)| place(measure));
    let of = |measure: &str, one: &Contender| {
        let value = |seed: u64| one.measured.get(&seed)?.get(measure).copied();
        (from..to).take(seeds).map(value).collect()
    };
    let valued = |(measure, unit): (&str, &str)| output::MeasureValues {
        measure: measure.to_owned(),
        unit: unit.to_owned(),
        of: compared.contenders.iter().map(|one| of(measure, one)).collect(),
    };
    output::Values { seeds, measures: named.into_iter().map(valued).collect() }
}

fn grown(growth: &Growth) -> output::Growth {
    let drawn = |line: &Line| output::Line {
        name: line.name.clone(),
        points: line
            .points
            .iter()
            .map(|point| output::Point {
                x: point.x,
                contender: point.contender,
                median: point.value.median,
                from: point.value.from,
                to: point.value.to,
            })
            .collect(),
        power: line.power.map(|power| [power.median, power.from, power.to]),
        closed: line.closed.as_ref().map(|closed| output::Formula {
            formula: closed.formula.clone(),
            values: closed.values.clone(),
        }),
        words: Vec::from_iter(
            line.points.iter().map(|point| number(growth.unit.name(), point.value.median)),
        )
        .join(", "),
    };
    output::Growth {
        key: growth.key.clone(),
        measure: growth.measure.clone(),
        unit: growth.unit.name().into(),
        lines: growth.lines.iter().map(drawn).collect(),
    }
}
