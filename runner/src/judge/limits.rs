//! Whether a measured value meets a limit. A wait that never ended, or that was given up, may have any length.

use crate::summarize::values::{Unended, Values};
use crate::summarize::{show_beside_limit, unit};
use scenarios::format::{Bound, Expect, MetricBound, Op, Quantity, Statistic};
use sim_core::Span;
use sim_core::measure::Unit;
use sim_core::outcome::{Finding, Outcome, Samples, Verdict};

/// The measures whose waits start all the time, so that every run ends during some of them.
const OF_REQUESTS: [&str; 5] =
    ["latency", "read-latency", "write-latency", "in-doubt", "lock-wait"];

/// Measures with one number, each with the wait during which it keeps growing.
const GROWING: [(&str, &str); 2] =
    [("leaderless", "election-time"), ("longest-idle", "unavailable")];

/// A measured value, and the largest value that it may have if all waits are followed to their end.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Reading {
    pub value: u64,
    /// What a mean has beyond its whole `value`. It matters for counts, such as 2.5 elections.
    pub fraction: f64,
    /// The smallest value that it may have. Only a percentile that was rounded up is larger than this.
    pub at_least: u64,
    pub at_most: u64,
}

impl Reading {
    pub(crate) const ENDLESS: u64 = u64::MAX;

    pub(crate) fn exact(value: u64) -> Reading {
        Reading { value, fraction: 0.0, at_least: value, at_most: value }
    }

    pub(crate) fn mean(total: u64, count: u64) -> Reading {
        Reading { fraction: (total % count) as f64 / count as f64, ..Reading::exact(total / count) }
    }

    /// Whether it passes a test. None if that depends on waits without an end.
    pub(crate) fn passes(self, test: impl Fn(u64) -> bool) -> Option<bool> {
        match (test(self.value), test(self.at_most)) {
            (true, false) => None,
            (passes, _) => Some(passes),
        }
    }

    /// None if the run has no value.
    pub(crate) fn of_run(outcome: &Outcome, wanted: &MetricBound) -> Option<Reading> {
        let unended = unended(outcome, &wanted.measure);
        let Some(Samples(samples)) = outcome.samples.get(&wanted.measure) else {
            let value = *outcome.counts.get(&wanted.measure)?;
            let at_most = if unended.is_some() { Reading::ENDLESS } else { value };
            return Some(Reading { at_most, ..Reading::exact(value) });
        };
        Values::of(samples).reading(wanted.statistic.unwrap_or(Statistic::Max), unended.as_ref())
    }
}

/// The waits of a measure that have no end. Those that were merely under way when the run ended are left out.
pub(crate) fn unended(outcome: &Outcome, measure: &str) -> Option<Unended> {
    if let Some((_, wait)) = GROWING.iter().find(|(name, _)| *name == measure) {
        return unended(outcome, wait).map(|_| Unended::of(&[], &[0]));
    }

    // For a request, up to twice the longest wait that has ended is still usual.
    let mut sampled =
        outcome.details.open_waits.get(measure).map_or(Vec::new(), |open| open.0.clone());
    let mut usual = 0;
    if !sampled.is_empty() && OF_REQUESTS.contains(&measure) {
        let all = outcome.samples.get(measure).into_iter().flat_map(|all| &all.0);
        usual = all.filter(|wait| !sampled.contains(wait)).max().map_or(0, |longest| 2 * longest);
    }
    let after_faults = outcome.duration.0.saturating_sub(outcome.details.time_series.heal.0);

    // A benchmark has already left out the requests that are only young.
    if !crate::benchmark::has_measure(measure) {
        sampled.retain(|wait| *wait >= after_faults.max(usual).min(outcome.recovery_time.0 / 2));
    }

    let abandoned = outcome.details.abandoned.iter().find(|(name, _)| *name == measure);
    let abandoned = abandoned.map_or(&[][..], |(_, waits)| waits);
    (!abandoned.is_empty() || !sampled.is_empty()).then(|| Unended::of(&sampled, abandoned))
}

pub(crate) fn quantity(unit: Unit, statistic: Option<Statistic>, value: u64) -> Quantity {
    match unit {
        _ if statistic == Some(Statistic::Count) => Quantity::Number(value as f64),
        Unit::Time => Quantity::Time(Span(value)),
        Unit::Ratio => Quantity::Number(value as f64 / 1_000.0),
        _ => Quantity::Number(value as f64),
    }
}

pub(crate) fn is_met(wanted: &MetricBound, unit: Unit, value: u64) -> bool {
    wanted.bound.holds(quantity(unit, wanted.statistic, value)).unwrap_or(false)
}

/// Whether a limit is met. Without a value, it is missed.
pub(crate) fn meets(wanted: &MetricBound, unit: Unit, reading: Option<Reading>) -> Option<bool> {
    let Some(reading) = reading else { return Some(false) };
    if is_too_close(wanted, unit, reading) {
        return None;
    }
    if is_mean_of_counts(unit, wanted.statistic) {
        let mean = |value| Quantity::Number(value as f64 + reading.fraction);
        return reading.passes(|value| wanted.bound.holds(mean(value)).unwrap_or(false));
    }
    reading.passes(|value| is_met(wanted, unit, value))
}

/// Times and ratios have units so small that the fraction of their mean is of no interest.
pub(crate) fn is_mean_of_counts(unit: Unit, statistic: Option<Statistic>) -> bool {
    statistic == Some(Statistic::Mean) && !matches!(unit, Unit::Time | Unit::Ratio)
}

/// Whether the rounding of a percentile can decide a limit.
pub(crate) fn is_too_close(wanted: &MetricBound, unit: Unit, reading: Reading) -> bool {
    if reading.at_least == reading.value {
        return false;
    }
    let [min, max] =
        [reading.at_least, reading.value].map(|value| quantity(unit, wanted.statistic, value));

    // Both ends can also have the same result if the limit lies between them as a whole.
    let bound = &wanted.bound;
    let has_limit_inside = match bound {
        Bound::Is(Op::NotEqual, limit) => (min.amount()..=max.amount()).contains(&limit.amount()),
        _ => bound.is_too_small(min) && bound.is_too_large(max),
    };
    has_limit_inside || bound.holds(min) != bound.holds(max)
}

/// Whether a limit on all runs is about a percentile or a mean, which a few runs already estimate.
pub(crate) fn is_estimated(wanted: &MetricBound, unit: Unit) -> bool {
    match wanted.statistic {
        None => unit == Unit::Ratio,
        Some(Statistic::Min | Statistic::Max | Statistic::Count) => false,
        Some(_) => true,
    }
}

/// Whether a limit on all runs fails whatever further runs measure.
pub(crate) fn stays_missed(wanted: &MetricBound, unit: Unit, value: u64) -> bool {
    let quantity = quantity(unit, wanted.statistic, value);
    match wanted.statistic {
        _ if is_estimated(wanted, unit) => false,
        Some(Statistic::Min) => wanted.bound.is_too_small(quantity),
        _ => wanted.bound.is_too_large(quantity),
    }
}

/// The limit that a failure has as its property.
pub(crate) fn named<'a>(expect: &'a Expect, name: &str) -> Option<&'a MetricBound> {
    expect.each.iter().chain(&expect.all).find(|wanted| wanted.to_string() == name)
}

/// Whether the value of a run is above the limit. Otherwise, a run that does less may miss the limit too.
pub(crate) fn is_exceeded(outcome: &Outcome, wanted: &MetricBound) -> bool {
    let unit = unit(&wanted.measure, &outcome.details.own_measures);
    Reading::of_run(outcome, wanted).is_some_and(|reading| {
        wanted.bound.is_too_large(quantity(unit, wanted.statistic, reading.value))
    })
}

/// The result of a limit in one run. The words give each way to miss it its own fingerprint.
pub(crate) fn finding(outcome: &Outcome, wanted: &MetricBound) -> Finding {
    let unit = unit(&wanted.measure, &outcome.details.own_measures);
    let reading = Reading::of_run(outcome, wanted);
    let (verdict, why) = match (meets(wanted, unit, reading), reading) {
        (Some(true), _) => (Verdict::Holds, String::new()),
        (None, _) => (Verdict::NotJudged, "a wait has no known end".to_owned()),
        (_, None) => (Verdict::Broken, "the run has no such value".to_owned()),
        (_, Some(Reading { value, at_most, .. })) => {
            let min = if at_most == Reading::ENDLESS { "at least " } else { "" };
            let side = if is_exceeded(outcome, wanted) { "is above" } else { "misses" };
            let value = show_beside_limit(wanted, unit, value);
            (Verdict::Broken, format!("the run measured {min}`{value}`, which {side} the limit"))
        }
    };

    let property = wanted.to_string();
    Finding::new(property, verdict, why)
}

/// The limits that fail because of this run alone.
pub(crate) fn missed(outcome: &Outcome, expect: &Expect) -> Vec<Finding> {
    let is_lost = |wanted: &&MetricBound| {
        let unit = unit(&wanted.measure, &outcome.details.own_measures);
        !is_estimated(wanted, unit)
            && !expect.each.contains(wanted)
            && Reading::of_run(outcome, wanted)
                .is_some_and(|reading| stays_missed(wanted, unit, reading.value))
    };

    let all = expect.each.iter().chain(expect.all.iter().filter(is_lost));
    all.filter(|wanted| is_judged(outcome, wanted))
        .map(|wanted| finding(outcome, wanted))
        .filter(|finding| finding.verdict == Verdict::Broken)
        .collect()
}

/// The property that is undecided if programs could not follow their scenario, for example because a server did not
/// start. The metrics of such a run say nothing about the programs.
pub(crate) const STARTED: &str = "started";

/// Whether a run counts for a limit. A known failure can end a run early. It then counts only for the limits that a
/// longer run would miss too.
pub(crate) fn is_judged(outcome: &Outcome, wanted: &MetricBound) -> bool {
    if outcome.finding(STARTED).is_some_and(|finding| finding.verdict == Verdict::Unknown) {
        return false;
    }

    let is_lost = |reading: Reading| {
        stays_missed(wanted, unit(&wanted.measure, &outcome.details.own_measures), reading.value)
    };
    !outcome.has_known_failure() || Reading::of_run(outcome, wanted).is_some_and(is_lost)
}
