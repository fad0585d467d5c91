//! What a scenario expects, and whether many runs met it.

use super::values::position;
use super::{ExpectationCounts, SummaryBuilder};
use crate::judge::limits::{self, Reading, is_met, quantity};
use crate::nearby;
use crate::run::Runner;
use scenarios::format::{Expect, MetricBound, Quantity, Statistic};
use sim_core::Span;
use sim_core::measure::{Measure, OwnMeasure, Unit};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::{Expectation, OpenWaits};
use sim_core::words::count;
use std::collections::BTreeSet;

/// Follows a percentile whose rounding can decide its expectation.
pub(crate) const TOO_CLOSE: &str =
    "; too close to decide, because a percentile of over 20,000 values can be 0.1% too high";

impl ExpectationCounts {
    fn add(&mut self, seed: u64, met: Option<bool>, measured: Option<u64>) {
        self.seeds += u64::from(met == Some(true));
        if met == Some(false) {
            self.missed_by = Some(self.missed_by.map_or(seed, |other| other.min(seed)));
        }
        self.min = [self.min, measured].into_iter().flatten().min();
        self.max = self.max.max(measured);
    }
    pub(super) fn merge(&mut self, other: ExpectationCounts) {
        self.seeds += other.seeds;
        self.not_judged += other.not_judged;
        self.missed_by = [self.missed_by, other.missed_by].into_iter().flatten().min();
        self.min = [self.min, other.min].into_iter().flatten().min();
        self.max = self.max.max(other.max);
    }
}

impl SummaryBuilder {
    /// Counts whether one run has met `holds` and `each`, and keeps the waits without an end that a limit needs.
    pub(super) fn add_expected(&mut self, outcome: &Outcome, expect: &Expect) {
        for property in &expect.holds {
            let counts = self.held.entry(property.clone()).or_default();
            match outcome.finding(property).map(|finding| finding.verdict) {
                Some(Verdict::NotJudged | Verdict::Unknown) | None => counts.not_judged += 1,
                verdict => counts.add(outcome.seed, Some(verdict == Some(Verdict::Holds)), None),
            }
        }

        self.each.resize(expect.each.len(), ExpectationCounts::default());
        for (counts, wanted) in self.each.iter_mut().zip(&expect.each) {
            let unit = unit(&wanted.measure, &outcome.details.own_measures);
            let reading = Reading::of_run(outcome, wanted);
            let met = limits::meets(wanted, unit, reading)
                .filter(|_| !outcome.is_cut_short && limits::is_judged(outcome, wanted));
            counts.not_judged += u64::from(reading.is_none());
            counts.add(outcome.seed, met, reading.map(|reading| reading.value));
        }

        let limited = expect.each.iter().chain(&expect.all).map(|limit| &limit.measure);
        for measure in
            BTreeSet::from_iter(limited.chain(expect.between.iter().map(|limit| &limit.measure)))
        {
            if let Some(more) = limits::unended(outcome, measure) {
                self.unended.entry(measure.to_owned()).or_default().merge(&more);
            }
        }
        self.keep_percentiles_exact(outcome, expect);
    }

    /// Asks for the exact values of the measures whose percentiles decide a verdict. Tables then show these too.
    fn keep_percentiles_exact(&mut self, outcome: &Outcome, expect: &Expect) {
        let limits = expect.each.iter().chain(&expect.all).map(|it| (&it.measure, it.statistic));
        let comparisons = expect.between.iter().map(|it| (&it.measure, it.statistic));
        for (measure, statistic) in limits.chain(comparisons) {
            let is_measured =
                outcome.samples.contains_key(measure) || outcome.counts.contains_key(measure);
            if is_measured && statistic.and_then(position).is_some() {
                self.measures.entry(measure.clone()).or_default().keep_exact();
            }
        }
    }

    /// The value of a limit on all runs: the statistic, the sum, or the mean of a ratio.
    fn reading(&self, wanted: &MetricBound, unit: Unit) -> Option<Reading> {
        let values = self.measures.get(&wanted.measure)?;
        let unended = self.unended.get(&wanted.measure);
        match wanted.statistic {
            Some(statistic) => values.reading(statistic, unended),
            None if unit == Unit::Ratio => values.reading(Statistic::Mean, unended),
            None => Some(Reading {
                at_most: unended.map_or(values.total, |_| Reading::ENDLESS),
                ..Reading::exact(values.total)
            }),
        }
    }

    pub(super) fn upper_bounds(&self) -> Vec<(String, &'static str, u64)> {
        let mut all = Vec::new();
        for (measure, unended) in &self.unended {
            for statistic in Statistic::ALL {
                let reading = self
                    .measures
                    .get(measure)
                    .and_then(|values| values.reading(statistic, Some(unended)));
                all.extend(
                    reading.map(|reading| (measure.clone(), statistic.name(), reading.at_most)),
                );
            }
        }
        all
    }

    /// The smallest possible values of the rounded percentiles that `[expect.between]` compares.
    pub(super) fn lower_bounds(&self, expect: &Expect) -> Vec<(String, &'static str, u64)> {
        let mut all = Vec::new();
        for comparison in &expect.between {
            if let Some(statistic) = comparison.statistic
                && let Some(values) = self.measures.get(&comparison.measure)
                && let Some(reading) = values.reading(statistic, None)
                && reading.at_least < reading.value
            {
                all.push((comparison.measure.clone(), statistic.name(), reading.at_least));
            }
        }
        all
    }

    /// Explains a value that exceeds the maximum in the table of metrics, which leaves out the requests that failed.
    fn beside_table(&self, wanted: &MetricBound, unit: Unit, value: Option<u64>) -> String {
        let values = self.measures.get(&wanted.measure);
        let longest = values.and_then(|values| values.statistic(Statistic::Max));
        let has_given_up =
            self.unended.get(&wanted.measure).is_some_and(|waits| waits.given_up().is_some());
        let is_length = !matches!(wanted.statistic, None | Some(Statistic::Count));
        match longest {
            Some(longest) if has_given_up && is_length && value > Some(longest) => {
                let longest = show(unit, wanted.statistic, longest);
                format!(" (max {longest} without the requests that were given up)")
            }
            _ => String::new(),
        }
    }

    /// The waits that never ended, with the requests that were given up.
    fn open_waits(&self, wanted: &MetricBound) -> Option<OpenWaits> {
        let unended = self.unended.get(&wanted.measure).filter(|_| wanted.measure == "latency");
        let given_up = unended.and_then(|waits| waits.given_up());
        self.never_ended
            .get(&wanted.measure)
            .copied()
            .into_iter()
            .chain(given_up)
            .reduce(OpenWaits::and)
    }

    /// Why a value that is within its limit does not meet it.
    fn doubt(&self, wanted: &MetricBound) -> String {
        match self.unended.get(&wanted.measure) {
            Some(it) if wanted.measure == "latency" => {
                format!("; requests without a response: {}", count(it.count()))
            }
            Some(it) => format!("; waits that never ended: {}", count(it.count())),
            None => String::new(),
        }
    }

    /// The expectations with their results. Those about all runs together are judged after `needs` runs, or as
    /// soon as more runs cannot meet them.
    pub(super) fn expectations(
        &self,
        expect: &Expect,
        runner: &Runner<'_>,
        needs: u64,
    ) -> Vec<Expectation> {
        let own_measures = &runner.protocol().info().measures;
        let unit_of = |wanted: &MetricBound| unit(&wanted.measure, own_measures);
        let needs = (self.counts.run < needs).then_some(needs);

        // Under random faults, further seeds can test a property that these have not.
        let mut list = Vec::new();
        for property in &expect.holds {
            list.push(self.of_holds(property, needs.filter(|_| runner.scenario.nemesis.is_some())));
        }
        for property in &expect.breaks {
            list.push(self.of_breaks(property, needs));
        }
        for (index, wanted) in expect.each.iter().enumerate() {
            list.push(self.of_each_run(index, wanted, unit_of(wanted)));
        }
        for wanted in &expect.all {
            list.push(self.of_all_runs(runner, wanted, unit_of(wanted), needs));
        }

        // A limit on a metric that no run has measured is untested. In a regression, that is the failure.
        let limits = expect.each.iter().chain(&expect.all);
        let first_limit = expect.holds.len() + expect.breaks.len();
        for (wanted, expectation) in limits.zip(&mut list[first_limit..]) {
            let is_measured = self.reading(wanted, unit_of(wanted)).is_some();
            if !is_measured && nearby::property_of(runner.scenario) != Some(&wanted.to_string()) {
                (expectation.met, expectation.missed_by) = (None, None);
            }
        }

        // If a run did not follow its scenario, keep only the results that a single other run has proved.
        if self.properties.get(limits::STARTED).is_some_and(|counts| counts.unknown > 0) {
            for expectation in &mut list {
                let is_shown = expectation.scope == "breaks" && expectation.met == Some(true);
                if !is_shown && expectation.missed_by.is_none() {
                    (expectation.met, expectation.needs) = (None, None);
                }
            }
        }
        list
    }

    /// Returns the result of a property that must hold in every run.
    fn of_holds(&self, property: &str, needs: Option<u64>) -> Expectation {
        let run = self.counts.run;
        let counts = self.held.get(property).cloned().unwrap_or_default();

        // Say in how many runs it was not judged, or why in none.
        let why_not = match self.reasons.get(property) {
            Some((_, why)) => why.as_str(),
            None => "it does not apply to these settings and operations",
        };
        let is_never_judged = counts.seeds == 0 && counts.missed_by.is_none();
        let undecided = self.properties.get(property).map_or(0, |counts| counts.unknown);
        let measured = if counts.not_judged == 0 {
            String::new()
        } else if undecided > 0 {
            format!("undecided in {} of {} runs", count(undecided), count(run))
        } else if is_never_judged {
            format!("never checked: {why_not}")
        } else {
            format!("not judged in {} of {} runs", count(counts.not_judged), count(run))
        };

        // A check that has reached its limit shows nothing.
        let is_open = is_never_judged || undecided > 0 && counts.missed_by.is_none();
        let met = (!is_open).then_some(counts.missed_by.is_none());
        Expectation {
            scope: "holds".into(),
            text: property.to_owned(),
            measured,
            met,
            seeds: counts.seeds,
            missed_by: counts.missed_by,
            needs: needs.filter(|_| is_never_judged && undecided == 0),
        }
    }

    /// The result of a property that must fail in some run. `needs` is the number of runs of the scenario, if there are
    /// fewer.
    fn of_breaks(&self, property: &str, needs: Option<u64>) -> Expectation {
        let counts = self.properties.get(property);
        let failed = counts.map_or(0, |counts| counts.broken + counts.unpromised);
        let undecided = counts.map_or(0, |counts| counts.unknown);
        let mut measured = format!("failed in {failed} of {} seeds", self.counts.run);
        if undecided > 0 {
            measured += &format!(", and was undecided in {undecided}");
        }

        // The violation may be in a run whose check has reached its limit.
        let is_open = needs.is_some() || undecided > 0;
        Expectation {
            scope: "breaks".into(),
            text: property.to_owned(),
            measured,
            met: if failed > 0 { Some(true) } else { (!is_open).then_some(false) },
            seeds: failed,
            missed_by: None,
            needs: needs.filter(|_| failed == 0),
        }
    }

    /// The result of the limit at this index of `[expect.each]`.
    fn of_each_run(&self, index: usize, wanted: &MetricBound, unit: Unit) -> Expectation {
        let counts = self.each.get(index).cloned().unwrap_or_default();
        let mut measured = span_of(wanted, unit, self.open_waits(wanted), counts.min, counts.max);
        measured += &self.beside_table(wanted, unit, counts.max);
        if counts.not_judged > 0 && counts.max.is_some() {
            let runs = count(self.counts.run);
            measured +=
                &format!("; nothing measured in {} of {runs} runs", count(counts.not_judged));
        }

        // One run can miss the limit, but it is met only if all judged runs have met it.
        let judged = self.judged_runs();
        let met = if counts.missed_by.is_some() {
            Some(false)
        } else {
            (judged > 0 && counts.seeds == judged).then_some(true)
        };
        if met.is_none() {
            measured += &self.doubt(wanted);
        }

        Expectation {
            scope: "each".into(),
            text: wanted.to_string(),
            measured,
            met,
            seeds: counts.seeds,
            missed_by: counts.missed_by,
            needs: None,
        }
    }

    /// Returns the result of a limit on all runs together. `needs` is the scenario's number of runs, if fewer have run.
    fn of_all_runs(
        &self,
        runner: &Runner<'_>,
        wanted: &MetricBound,
        unit: Unit,
        mut needs: Option<u64>,
    ) -> Expectation {
        let reading = self.reading(wanted, unit);
        let value = reading.map(|reading| reading.value);
        let mut measured = span_of(wanted, unit, self.open_waits(wanted), value, value);
        measured += &self.beside_table(wanted, unit, value);

        // With too few runs, leave the limit open, unless further runs cannot meet it.
        let mut met = limits::meets(wanted, unit, reading);
        let is_missed_for_good =
            || value.is_some_and(|value| limits::stays_missed(wanted, unit, value));
        if reading.is_some_and(|reading| limits::is_too_close(wanted, unit, reading)) {
            measured += TOO_CLOSE;
        } else if met.is_none() {
            measured += &self.doubt(wanted);
            needs = None;
        } else if is_missed_for_good() {
            needs = None;
        } else if let Some(all_runs) = needs {
            // Say that an estimate misses the limit so far, instead of only asking for more runs. The limits of
            // a built-in scenario are known to hold with all seeds.
            let estimate_misses =
                met == Some(false) && value.is_some() && limits::is_estimated(wanted, unit);
            if estimate_misses {
                measured += &too_few(self.counts.run, all_runs);
                needs = needs.filter(|_| scenarios::library::is_built_in(&runner.name));
            }
            met = None;
        }

        // Name the first seed that has missed the limit alone.
        let text = wanted.to_string();
        let misses = self.missed.iter().filter(|violation| violation.property == text);
        let first_seed = misses.map(|violation| violation.seed).min();
        let missed_by = if met == Some(false) { first_seed } else { None };
        Expectation {
            scope: "all".into(),
            text,
            measured,
            met,
            seeds: self.counts.run,
            missed_by,
            needs,
        }
    }
}

/// Follows a value that misses its limit so far.
pub(crate) fn too_few(runs: u64, needs: u64) -> String {
    format!(" after {} of {} runs", count(runs), count(needs))
}

/// The unit of a measure, for a protocol that declares these.
pub(crate) fn unit(measure: &str, own: &[OwnMeasure]) -> Unit {
    Measure::find(measure, own).map_or(Unit::Count, |measure| measure.unit)
}

/// A measured value as text: `612ms`.
pub(crate) fn show(unit: Unit, statistic: Option<Statistic>, value: u64) -> String {
    match quantity(unit, statistic, value) {
        Quantity::Time(span) => span.short(),
        _ if limits::is_mean_of_counts(unit, statistic) => {
            format!("{} (rounded down)", count(value))
        }
        other if other.amount().fract() == 0.0 => count(other.amount() as u64),
        other => format!("{:.2}", other.amount()),
    }
}

/// A measured value as text, with all digits if the rounded value would be on the other side of the limit.
pub(crate) fn show_beside_limit(wanted: &MetricBound, unit: Unit, value: u64) -> String {
    let short = show(unit, wanted.statistic, value);
    let is_percentage =
        unit == Unit::Ratio && matches!(wanted.bound.limit(), Some(Quantity::Percent(_)));
    match quantity(unit, wanted.statistic, value) {
        Quantity::Time(span) => {
            let misleads =
                |shown: Span| is_met(wanted, unit, shown.0) != is_met(wanted, unit, value);
            if short.parse().is_ok_and(misleads) { span.to_string() } else { short }
        }
        _ if is_percentage => format!("{}%", value as f64 / 10.0),
        other => {
            let misleads = |shown: f64| {
                wanted.bound.holds(Quantity::Number(shown)) != wanted.bound.holds(other)
            };
            if short.parse().is_ok_and(misleads) { other.amount().to_string() } else { short }
        }
    }
}

/// Adds to the text of a value that it is only a lower bound, if it depends on waits that never ended.
pub(crate) fn mark_open(
    text: String,
    value: u64,
    statistic: Option<Statistic>,
    open: Option<OpenWaits>,
) -> String {
    match (statistic, open) {
        (Some(Statistic::Count), _) => text,
        (Some(Statistic::Mean), Some(_)) => format!("at least {text}"),
        (_, Some(waits)) if waits.include(value) => format!("at least {text}, never ended"),
        _ => text,
    }
}

/// The measured values as text: `612ms`, or `2 to 5`.
fn span_of(
    wanted: &MetricBound,
    unit: Unit,
    open: Option<OpenWaits>,
    min: Option<u64>,
    max: Option<u64>,
) -> String {
    let show =
        |value| mark_open(show_beside_limit(wanted, unit, value), value, wanted.statistic, open);
    match (min, max) {
        (Some(min), Some(max)) if min != max => {
            format!("{} to {}", show_beside_limit(wanted, unit, min), show(max))
        }
        (Some(one), _) | (_, Some(one)) => show(one),
        (None, None) => "nothing measured".into(),
    }
}
