//! Compares several protocols or scenarios on the same seeds.
//!
//! A seed draws the same faults, clients and link behaviour for all of them (common random numbers). So their values
//! are compared in pairs, and an easy or hard seed does not distort the result. The result is the median of the
//! differences with its 95 % confidence interval. The interval lies between two order statistics, which needs no
//! assumption about the distribution (the inverted sign test: Lehmann, "Nonparametrics", 1975).

mod availability;
mod axes;
mod capacity;
mod fault_model;
mod growth;
mod guarantees;
mod matrix;
mod probes;
mod setup;
mod site_loss;
mod situations;
mod terms;
mod theory;

pub use matrix::matrix;
pub use probes::{Host, add_extra_runs};

pub(crate) use terms::routes as describe_routes;

use crate::run::{Case, Runner};
use crate::summarize::SummaryBuilder;
use crate::{benchmark, measured};
use scenarios::format::Statistic;
use sim_core::Span;
use sim_core::compared::median::{FEWEST, between};
use sim_core::compared::{Compared, Contender, Difference, Rhythms, own_measures};
use sim_core::measure::{Measure, Unit, with_own};
use sim_core::measured::Measured as Number;
use sim_core::outage::Outage;
use sim_core::outcome::{Outcome, Prediction, Samples, TimeSeries};
use sim_core::requests::Route;
use sim_core::summary::Summary;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;

/// The statistics that are compared for measures with many values.
const STATISTICS: [&str; 2] = ["p50", "p99"];

/// One large value of these does harm, however small the others are.
const LONGEST: [&str; 6] =
    ["election-messages", "in-doubt", "lock-wait", "election-time", "failover", "takeover-time"];

/// Scenarios require these of all contenders to make sure that the runs did something.
const ACTIVITY: [&str; 6] =
    ["ok", "operations", "completed", "last-completion", "elections", "faults-struck"];

/// The seeds of the first turn, for each thread.
const FIRST_TURN: u64 = 8;

/// The runs of a contender: all together, and by seed.
type Runs = (SummaryBuilder, Mutex<BTreeMap<u64, RunRecord>>);

/// The measures of one seed by name.
type Measured = BTreeMap<String, u64>;

/// What a comparison keeps of one run.
struct RunRecord {
    measured: Measured,
    time_series: TimeSeries,
    outages: Vec<Outage>,
    situations: Vec<situations::Figures>,
    /// The response times among `measured` that are waits without an end.
    lower_bounds: Vec<String>,
    routes: [Option<Route>; 2],
    predictions: Vec<Prediction>,
}

impl RunRecord {
    /// Takes the measures, the outages and the rhythm from the outcome of a run.
    fn of(
        runner: &Runner<'_>,
        case: &Case<'_>,
        outcome: &Outcome,
        wanted: &[(String, Statistic)],
    ) -> RunRecord {
        // Prefer the totals within `duration`, because each contender ends its runs at another time after it.
        let mut measured = of_one(outcome, wanted);
        for (name, value) in &outcome.details.within_duration {
            measured.insert((*name).to_owned(), *value);
        }

        // Note the values that are waits without an end, because they are only lower bounds.
        let mut lower_bounds = Vec::new();
        for (name, value) in measured.iter().filter(|(name, _)| benchmark::has_measure(name)) {
            let measure = name.split('.').next().unwrap_or(name);
            let open = outcome.details.open_waits.get(measure);
            if open.is_some_and(|Samples(waits)| waits.contains(value)) {
                lower_bounds.push(name.clone());
            }
        }

        // Take the highest median latency as the usual one, which separates outages from ordinary waits.
        let latencies = ["latency.p50", "read-latency.p50", "write-latency.p50"];
        let latency = latencies.iter().filter_map(|name| measured.get(*name)).max();
        let latency = Span(latency.copied().unwrap_or(0));
        RunRecord {
            outages: availability::real_outages(
                &outcome.details.outages,
                runner,
                case,
                outcome,
                latency,
            ),
            situations: situations::of_run(runner, case, outcome, latency),
            measured,
            lower_bounds,
            routes: outcome.details.requests.routes,
            time_series: outcome.details.time_series.clone(),
            predictions: outcome.details.predictions.clone(),
        }
    }
}

/// Runs each contender on all seeds and compares the others with the first. `seen` is called after each run.
pub fn compare(
    runners: &[(String, Runner<'_>)],
    seeds: Range<u64>,
    stop: &AtomicBool,
    seen: &(impl Fn(&Outcome) + Sync),
) -> Compared {
    compare_showing(runners, seeds, &[], stop, seen)
}

/// Like [`compare`], for a report that shows these measures, such as `latency.max`.
pub fn compare_showing(
    runners: &[(String, Runner<'_>)],
    seeds: Range<u64>,
    chosen: &[String],
    stop: &AtomicBool,
    seen: &(impl Fn(&Outcome) + Sync),
) -> Compared {
    // Decide which statistics are compared in addition to the usual ones.
    let mut wanted = expected_statistics(runners);
    wanted.extend(LONGEST.map(|name| (name.to_owned(), Statistic::Max)));
    for (name, statistic) in chosen.iter().filter_map(|measure| measure.split_once('.')) {
        if let Some(known) = Statistic::ALL.into_iter().find(|known| known.name() == statistic) {
            wanted.push((name.to_owned(), known));
        }
    }

    // Run all contenders on the same seeds.
    let axes = axes::of(runners);
    for (_, runner) in runners {
        runner.join_comparison();
        runner.measure("response-time");
    }
    let runs = in_turns(runners, &seeds, &wanted, stop, seen);

    // Sum up each of them alone.
    let mut contenders = Vec::new();
    for (index, ((name, runner), (collected, by_seed))) in runners.iter().zip(runs).enumerate() {
        let mut summary = collected.sum_up(runner, seeds.start);
        summary.chosen = chosen.to_vec();
        let own_axes = axes.iter().map(|(key, values)| (key.clone(), values[index].clone()));
        let by_seed = by_seed.into_inner().unwrap_or_default();
        contenders.push(contender(name, runner, own_axes.collect(), summary, by_seed));
    }

    // Set them against each other.
    let differences = differences(&contenders);
    let growth = growth::growth(runners, &contenders);
    let seeds = (seeds.start, seeds.end);
    let compared = Compared { seeds, contenders, differences, growth, ..Compared::default() };
    Compared { setup: setup::of(&compared, runners, &axes), ..compared }
}

/// Describes one contender from its runs, by seed. `axes` has its value on each axis.
fn contender(
    name: &str,
    runner: &Runner<'_>,
    axes: Vec<(String, String)>,
    summary: Summary,
    by_seed: BTreeMap<u64, RunRecord>,
) -> Contender {
    let rhythms = together(by_seed.values().map(|run| &run.time_series));
    let predictions: Vec<_> = by_seed.values().map(|run| &run.predictions[..]).collect();
    let theory = theory::beside(&predictions, &summary.own_measures, |name| {
        by_seed.values().filter_map(|run| run.measured.get(name).copied()).collect()
    });

    // Find what a reader must know to interpret the figures.
    let outages = by_seed.iter().map(|(seed, run)| (*seed, run.outages.clone())).collect();
    let lower_bounds = lower_bounds(&by_seed);
    let routes = [0, 1].map(|kind| by_seed.values().find_map(|run| run.routes[kind]));
    let caveats = terms::caveats(runner, &summary, routes, &outages);

    let mut measured = BTreeMap::new();
    let mut situations = Vec::new();
    for (seed, run) in by_seed {
        measured.insert(seed, run.measured);
        run.situations
            .into_iter()
            .for_each(|figures| situations::add(&mut situations, seed, figures));
    }
    if !runner.protocol().info().is_built_in {
        forget_unclaimed(&mut measured);
    }

    let variant = runner.scenario.variant.clone().unwrap_or_default();
    let timeouts = setup::timeouts(runner);
    Contender {
        // Which contender it is.
        name: name.to_owned(),
        axes,
        variant: Some(variant.name).filter(|name| !name.is_empty()),
        laid: variant.laid,
        family: variant.family,
        swept: variant.swept,
        replay: String::new(),

        // The terms on which it has run.
        asked: asked(runner),
        routes: terms::routes(routes, &summary),
        settings: terms::settings(runner, &timeouts),
        sites: sim_core::sites::Sites::of(&runner.scenario.network).unwrap_or_default().names,
        declared: availability::declared(runner, &summary, &timeouts),
        work: terms::work(runner, &summary),
        timeouts,
        caveats,

        // Its results.
        summary,
        measured,
        lower_bounds,
        outages,
        situations,
        capacity: None,
        rhythms,
        theory,
    }
}

/// The differences between the first contender and each other one, in all measures that can be compared.
fn differences(contenders: &[Contender]) -> Vec<Difference> {
    let [first, others @ ..] = contenders else { return Vec::new() };
    let quantities = quantities(contenders);

    let mut all = Vec::new();
    for (index, other) in (1..).zip(others) {
        for (name, unit) in quantities.iter().filter(|(name, _)| first.compares_with(other, name)) {
            all.extend(difference(name, *unit, index, &first.measured, &other.measured));
        }
    }
    all
}

fn lower_bounds(runs: &BTreeMap<u64, RunRecord>) -> Vec<(String, Vec<u64>)> {
    let mut seeds: BTreeMap<String, Vec<u64>> = BTreeMap::new();
    for (seed, run) in runs {
        for name in &run.lower_bounds {
            seeds.entry(name.clone()).or_default().push(*seed);
        }
    }
    seeds.into_iter().collect()
}

/// The measures that the scenario compares or limits.
fn asked(runner: &Runner<'_>) -> Vec<String> {
    let expect = &runner.scenario.expect;
    let bounds =
        expect.each.iter().chain(&expect.all).filter(|limit| !ACTIVITY.contains(&&*limit.measure));
    let between =
        expect.between.iter().map(|comparison| (&comparison.measure, comparison.statistic));
    let all = between.chain(bounds.map(|limit| (&limit.measure, limit.statistic)));
    all.filter_map(|(name, statistic)| match statistic {
        Some(Statistic::Count) => None,
        Some(statistic) => Some(format!("{name}.{}", statistic.name())),
        None => Some(name.clone()),
    })
    .collect()
}

/// The contenders take turns, each time with twice as many seeds. After a stop, they therefore have seeds in common.
fn in_turns(
    runners: &[(String, Runner<'_>)],
    seeds: &Range<u64>,
    wanted: &[(String, Statistic)],
    stop: &AtomicBool,
    seen: &(impl Fn(&Outcome) + Sync),
) -> Vec<Runs> {
    let mut all: Vec<Runs> = runners.iter().map(|_| Runs::default()).collect();
    let mut from = seeds.start;
    let mut count = FIRST_TURN * rayon::current_num_threads() as u64;

    while from < seeds.end {
        let to = from.saturating_add(count).min(seeds.end);
        for ((_, runner), (collected, each)) in runners.iter().zip(&mut all) {
            let each = &*each;
            let more = runner.collect(from..to, stop, &|case, outcome| {
                seen(outcome);
                let record = RunRecord::of(runner, case, outcome, wanted);
                if let Ok(mut each) = each.lock() {
                    each.insert(outcome.seed, record);
                }
            });
            *collected = std::mem::take(collected).merge(more);
        }
        from = to;
        count = count.saturating_mul(2);
    }
    all
}

/// Events over time, from the seeds whose time steps are as long as those of the first seed.
fn together<'a>(each: impl Iterator<Item = &'a TimeSeries>) -> Rhythms {
    let mut all = Rhythms::default();
    for TimeSeries { bin, heal, ok, struck } in each {
        if all.ran.is_empty() {
            (all.bin, all.heal) = (*bin, *heal);
        }
        if (all.bin, all.heal) != (*bin, *heal) {
            continue;
        }

        let bins = ok.len().max(all.ran.len());
        for list in [&mut all.ok, &mut all.ran, &mut all.struck] {
            list.resize(bins, 0);
        }
        for (index, count) in ok.iter().enumerate() {
            all.ok[index] += u64::from(*count);
            all.ran[index] += 1;
        }
        for (index, is_struck) in struck.iter().enumerate().take(bins) {
            all.struck[index] += u64::from(*is_struck);
        }
    }
    all
}

/// The statistics that the scenarios expect something of, each with its measure. They are compared, too.
fn expected_statistics(runners: &[(String, Runner<'_>)]) -> Vec<(String, Statistic)> {
    let mut all = Vec::new();
    for (_, runner) in runners {
        let expect = &runner.scenario.expect;
        let bounds =
            expect.each.iter().chain(&expect.all).map(|limit| (&limit.measure, limit.statistic));
        let between =
            expect.between.iter().map(|comparison| (&comparison.measure, comparison.statistic));
        for (measure, statistic) in bounds.chain(between) {
            let wanted = statistic.map(|statistic| (measure.clone(), statistic));
            all.extend(wanted.filter(|wanted| !all.contains(wanted)));
        }
    }
    all
}

/// These measures count facts that a user's protocol need not claim. If they are always 0, they were not measured.
fn forget_unclaimed(runs: &mut BTreeMap<u64, Measured>) {
    for names in [&["committed", "aborted"][..], &["dirty-reads"], &["messages-per-election"]] {
        let is_empty = |run: &Measured| names.iter().all(|name| run.get(*name) == Some(&0));
        if runs.values().all(is_empty) {
            runs.values_mut().for_each(|run| run.retain(|name, _| !names.contains(&name.as_str())));
        }
    }
}

/// The measures to compare, in the order of the catalogue.
fn quantities(contenders: &[Contender]) -> Vec<(String, Unit)> {
    let runs = || contenders.iter().flat_map(|contender| contender.measured.values());
    let measured: BTreeSet<&String> = runs().flat_map(BTreeMap::keys).collect();
    let mut all = Vec::new();
    for &Measure { name, unit, .. } in with_own(&own_measures(contenders)) {
        all.push((name.to_owned(), unit));
        for statistic in Statistic::ALL {
            let unit = if statistic == Statistic::Count { Unit::Count } else { unit };
            all.push((format!("{name}.{}", statistic.name()), unit));
        }
    }
    all.retain(|(name, _)| measured.contains(name));
    all
}

/// Returns the values of a run that are compared: the usual statistics, and those in `wanted`.
fn of_one(outcome: &Outcome, wanted: &[(String, Statistic)]) -> Measured {
    let mut all = Measured::new();
    for number in measured::of_run(outcome).iter().filter(|number| is_compared(number, wanted)) {
        all.insert(number.name(), number.value);
    }

    // Add the median latencies by site, which are not in the catalogue of measures.
    for (name, Samples(samples)) in &outcome.samples {
        if name.starts_with("latency.") || name.contains("response-time.") {
            all.insert(name.clone(), between(samples.clone()).median);
        }
    }

    // Compute the wanted means.
    for (name, _) in wanted.iter().filter(|(_, statistic)| *statistic == Statistic::Mean) {
        let Some(Samples(samples)) = outcome.samples.get(name) else { continue };
        let sum: u128 = samples.iter().copied().map(u128::from).sum();
        if let Some(mean) = sum.checked_div(samples.len() as u128) {
            all.insert(format!("{name}.mean"), mean as u64);
        }
    }

    // Drop the costs of requests if an operation got no answer, because it would seem cheap.
    let mut operations = outcome.details.small.iter().flat_map(|run| &run.operations);
    if operations.any(|operation| operation.at.is_some() && operation.answer.is_none()) {
        let costs = ["request-messages.", "request-syncs."];
        all.retain(|name, _| !costs.iter().any(|cost| name.starts_with(cost)));
    }
    all
}

/// Whether a number is the only value of its measure, one of the usual statistics, or a wanted one.
fn is_compared(number: &Number, wanted: &[(String, Statistic)]) -> bool {
    let is_named = |(name, statistic): &(String, Statistic)| {
        name == number.measure.name && statistic.name() == number.statistic
    };
    number.statistic.is_empty()
        || STATISTICS.contains(&number.statistic)
        || wanted.iter().any(is_named)
}

/// The values of two contenders in one seed.
struct Pair {
    seed: u64,
    first: u64,
    other: u64,
}

impl Pair {
    /// Returns by how much the other contender's value exceeds that of the first.
    fn excess(&self) -> i64 {
        self.other as i64 - self.first as i64
    }

    /// Returns the other value in thousandths of the first, or none if that is zero.
    fn factor(&self) -> Option<u64> {
        self.other.saturating_mul(1_000).checked_div(self.first)
    }
}

/// Returns the difference of two contenders in one measure; none if too few seeds have it for both.
fn difference(
    name: &str,
    unit: Unit,
    with: usize,
    first: &BTreeMap<u64, Measured>,
    other: &BTreeMap<u64, Measured>,
) -> Option<Difference> {
    // Pair the two values of each seed that has both.
    let mut pairs = Vec::new();
    for (&seed, measured) in first {
        let other_value = other.get(&seed).and_then(|measured| measured.get(name));
        if let (Some(&first), Some(&other)) = (measured.get(name), other_value) {
            pairs.push(Pair { seed, first, other });
        }
    }
    let is_always_zero = pairs.iter().all(|pair| pair.first == 0 && pair.other == 0);
    if pairs.len() < FEWEST || is_always_zero {
        return None;
    }

    // Count the seeds in which the other contender has less, the same, and more.
    let count = |sign| pairs.iter().filter(|pair| pair.excess().signum() == sign).count() as u64;
    let split = (count(-1), count(0), count(1));

    // Find the lowest seed with the largest difference. A factor exists only if each seed has one.
    let widest =
        pairs.iter().max_by_key(|pair| (pair.excess().abs(), std::cmp::Reverse(pair.seed)));
    let factors: Option<Vec<u64>> = pairs.iter().map(Pair::factor).collect();

    Some(Difference {
        measure: name.to_owned(),
        unit,
        with,
        pairs: pairs.len() as u64,
        medians: (
            between(pairs.iter().map(|pair| pair.first).collect()).median,
            between(pairs.iter().map(|pair| pair.other).collect()).median,
        ),
        more: between(pairs.iter().map(Pair::excess).collect()),
        times: factors.map(between),
        split,
        widest: widest.map_or(0, |pair| pair.seed),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::compared::Between;

    fn seeds(values: &[u64]) -> BTreeMap<u64, Measured> {
        let one = |value: &u64| Measured::from([("messages".to_owned(), *value)]);
        (0..).zip(values.iter().map(one)).collect()
    }

    fn of(first: &[u64], other: &[u64]) -> Option<Difference> {
        difference("messages", Unit::Count, 1, &seeds(first), &seeds(other))
    }

    #[test]
    fn pairs_show_what_averages_would_hide() {
        let first: Vec<u64> = (0..40).map(|seed| 1_000 + seed * 137 % 900).collect();
        let other: Vec<u64> = first.iter().map(|n| n + 7).collect();
        let found = of(&first, &other).expect("enough pairs");
        assert_eq!(found.more, Between { median: 7, from: 7, to: 7 });
        assert_eq!(found.split, (0, 0, 40));
        assert!(found.is_any());
        let same = of(&first, &first).expect("enough pairs");
        assert_eq!((same.more, same.split), (Between { median: 0, from: 0, to: 0 }, (0, 40, 0)));
        assert_eq!(same.times, Some(Between { median: 1_000, from: 1_000, to: 1_000 }));
        assert!(!same.is_any());
    }

    #[test]
    fn chance_is_not_taken_for_a_difference() {
        let first = [5; 20];
        let other: Vec<u64> = (0..20).map(|seed| if seed % 2 == 0 { 3 } else { 8 }).collect();
        assert!(!of(&first, &other).expect("enough pairs").is_any());
        assert!(of(&[1; 5], &[2; 5]).is_none(), "five pairs say nothing");
        assert!(of(&[0; 9], &[0; 9]).is_none(), "nothing was measured");
        assert_eq!(of(&[0; 9], &[2; 9]).expect("enough pairs").times, None);
    }
}
