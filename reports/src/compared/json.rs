//! A comparison for machines, and for the page. `web/src/compared/format.ts` describes the format.

use super::{answer, differences, grows, main_value, ranking, sentence, shown};
use crate::json::{expected, line, properties};
use results::compared::{Compared, Contender, Difference, Growth, Line, Rhythms, own_measures};
use results::json::compared as output;
use results::measure::{Measure, OwnMeasure, with_own};
use results::summary::{FiredSummary, MeasureSummary, SeedViolation};
use results::{CompactSort, Span};

/// The maximum number of seeds whose measures are listed.
const SEEDS: usize = 1_000;
/// The maximum number of violations that are listed for each contender.
const BREACHES: usize = 100;

/// The comparison as one line of JSON, without the end of the line.
pub fn json(compared: &Compared) -> String {
    line(&whole(compared))
}

/// The comparison in the form of the output.
pub(super) fn whole(compared: &Compared) -> output::Compared {
    let (from, to) = compared.seeds;
    let names: Vec<&str> = compared.contenders.iter().map(|one| one.name.as_str()).collect();
    let (own, shown) = (own_measures(&compared.contenders), shown(compared));
    let declared = |one: &OwnMeasure| output::Declared {
        measure: main_value(one),
        first: one.is_first,
        question: one.question.map(|(question, better)| (question.to_owned(), better)),
        headline: one.headline.clone(),
    };
    let apart = |one: &Difference| difference(one, &names, &own, &shown);
    let all = (1..compared.contenders.len()).flat_map(|with| differences(compared, with));
    let values = values(compared);
    output::Compared {
        answer: answer::phrases(compared),
        rankings: values
            .measures
            .iter()
            .map(|one| ranking::of_all(compared, &one.measure))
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
        differences: all.map(apart).collect(),
        values,
        expected: expected(&compared.expected),
        growth: compared.growth.iter().map(|growth| grown(compared, growth)).collect(),
        guarantees: compared.guarantees.clone(),
        setup: compared.setup.clone(),
        declared: own.iter().map(declared).collect(),
        meanings: shown.iter().map(|measure| meaning(compared, measure)).collect(),
    }
}

fn meaning(compared: &Compared, measure: &str) -> output::Meaning {
    let mut meaning = output::Meaning::default();
    meaning.measure = measure.to_owned();
    meaning.stake = super::meaning(compared, measure).map(crate::meanings::stake);
    meaning.better = ranking::better(compared, measure);
    meaning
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
        words: sentence(one, name(0), name(one.with)),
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

fn grown(compared: &Compared, growth: &Growth) -> output::Growth {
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
        words: grows(compared, growth, line),
    };
    output::Growth {
        key: growth.key.clone(),
        measure: growth.measure.clone(),
        unit: growth.unit.name().into(),
        lines: growth.lines.iter().map(drawn).collect(),
    }
}
