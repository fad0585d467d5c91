//! What a scenario expects, and whether many runs met it.

use super::{Collector, Kept};
use crate::format::{Expect, Quantity, Statistic, Wanted};
use crate::judge::limits::{self, Reading, is_met, quantity};
use common::Entry;
use sim_core::Span;
use sim_core::measure::{Measure, OwnMeasure, Unit};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::{Expectation, OpenWaits};
use sim_core::words::count;
use std::collections::BTreeSet;

impl Kept {
    fn add(&mut self, seed: u64, met: Option<bool>, measured: Option<u64>) {
        self.seeds += u64::from(met == Some(true));
        if met == Some(false) {
            self.missed_by = Some(self.missed_by.map_or(seed, |other| other.min(seed)));
        }
        self.least = [self.least, measured].into_iter().flatten().min();
        self.most = self.most.max(measured);
    }
    pub(super) fn merge(&mut self, other: Kept) {
        self.seeds += other.seeds;
        self.not_judged += other.not_judged;
        self.missed_by = [self.missed_by, other.missed_by].into_iter().flatten().min();
        self.least = [self.least, other.least].into_iter().flatten().min();
        self.most = self.most.max(other.most);
    }
}

impl Collector {
    pub(super) fn add_expected(&mut self, outcome: &Outcome, expect: &Expect) {
        for property in &expect.holds {
            let kept = self.held.entry(property.clone()).or_default();
            match outcome.finding(property).map(|finding| finding.verdict) {
                Some(Verdict::NotJudged) | None => kept.not_judged += 1,
                verdict => kept.add(outcome.seed, Some(verdict == Some(Verdict::Holds)), None),
            }
        }
        self.each.resize(expect.each.len(), Kept::default());
        for (kept, wanted) in self.each.iter_mut().zip(&expect.each) {
            let unit = unit(&wanted.measure, &outcome.own_measures);
            let reading = Reading::of_run(outcome, wanted);
            let met = limits::meets(wanted, unit, reading)
                .filter(|_| !outcome.is_cut_short && limits::is_judged(outcome, wanted));
            kept.not_judged += u64::from(reading.is_none());
            kept.add(outcome.seed, met, reading.map(|it| it.value));
        }
        let limited = expect.each.iter().chain(&expect.all).map(|one| &one.measure);
        for measure in
            BTreeSet::from_iter(limited.chain(expect.between.iter().map(|one| &one.measure)))
        {
            if let Some(more) = limits::unended(outcome, measure) {
                self.unended.entry(measure.to_owned()).or_default().merge(&more);
            }
        }
    }

    /// The value of a limit on all runs: the statistic, the sum, or the mean of a ratio.
    fn reading(&self, wanted: &Wanted, unit: Unit) -> Option<Reading> {
        let values = self.measures.get(&wanted.measure)?;
        let unended = self.unended.get(&wanted.measure);
        match wanted.statistic {
            Some(statistic) => values.reading(statistic, unended),
            None if unit == Unit::Ratio => values.reading(Statistic::Mean, unended),
            None => Some(Reading {
                value: values.total,
                at_most: unended.map_or(values.total, |_| Reading::ENDLESS),
            }),
        }
    }

    pub(super) fn upper_bounds(&self) -> Vec<(String, &'static str, u64)> {
        let mut all = Vec::new();
        for (measure, unended) in &self.unended {
            for statistic in Statistic::ALL {
                let reading =
                    self.measures.get(measure).and_then(|it| it.reading(statistic, Some(unended)));
                all.extend(reading.map(|it| (measure.clone(), statistic.name(), it.at_most)));
            }
        }
        all
    }

    /// The waits that never ended, with the requests that were given up.
    fn open_waits(&self, wanted: &Wanted) -> Option<OpenWaits> {
        let unended = self.unended.get(&wanted.measure).filter(|_| wanted.measure == "latency");
        let given_up = unended.and_then(|it| it.given_up());
        self.never_ended
            .get(&wanted.measure)
            .copied()
            .into_iter()
            .chain(given_up)
            .reduce(OpenWaits::and)
    }

    /// Why a value that is within its limit does not meet it.
    fn doubt(&self, wanted: &Wanted) -> String {
        match self.unended.get(&wanted.measure) {
            Some(it) if wanted.measure == "latency" => {
                format!("; requests without an answer: {}", count(it.count()))
            }
            Some(it) => format!("; waits without an end: {}", count(it.count())),
            None => String::new(),
        }
    }

    /// The expectations with their results. Those about all runs together are judged after `needs` runs, or as
    /// soon as more runs cannot meet them.
    ///
    /// A required property that was never judged is missed. A rule inside the protocol stays open instead: stored
    /// scenarios require such rules of runs that decide nothing.
    pub(super) fn expectations(
        &self,
        expect: &Expect,
        entry: &dyn Entry,
        needs: u64,
    ) -> Vec<Expectation> {
        let run = self.tally.run;
        let own = &entry.own_measures();
        let judged = self.judged_runs();
        let enough = run >= needs;
        let needs = (!enough).then_some(needs);
        let mut list = Vec::new();
        for property in &expect.holds {
            let kept = self.held.get(property).cloned().unwrap_or_default();
            let why_not = self
                .reasons
                .get(property)
                .map_or("it does not apply to these settings and operations", |(_, why)| {
                    why.as_str()
                });
            let measured = match (kept.seeds, kept.not_judged) {
                (_, 0) => String::new(),
                (0, _) if kept.missed_by.is_none() => format!("never judged: {why_not}"),
                (_, some) => format!("not judged in {} of {} runs", count(some), count(run)),
            };
            list.push(Expectation {
                scope: "holds".into(),
                text: property.clone(),
                measured,
                met: match (kept.missed_by, kept.seeds) {
                    (None, 0) if run == 0 || judged < run || entry.is_internal(property) => None,
                    (missed_by, seeds) => Some(missed_by.is_none() && seeds > 0),
                },
                seeds: kept.seeds,
                missed_by: kept.missed_by,
                needs: None,
            });
        }
        for property in &expect.breaks {
            let tally = self.properties.get(property);
            let broke = tally.map_or(0, |tally| tally.broken + tally.unpromised);
            list.push(Expectation {
                scope: "breaks".into(),
                text: property.clone(),
                measured: format!("failed in {broke} of {run} seeds"),
                met: if broke > 0 { Some(true) } else { enough.then_some(false) },
                seeds: broke,
                missed_by: None,
                needs: needs.filter(|_| broke == 0),
            });
        }
        let nothing = Kept::default();
        for (place, wanted) in expect.each.iter().enumerate() {
            let kept = self.each.get(place).unwrap_or(&nothing);
            let unit = unit(&wanted.measure, own);
            let mut measured =
                span_of(wanted, unit, self.open_waits(wanted), kept.least, kept.most);
            if kept.not_judged > 0 && kept.most.is_some() {
                measured +=
                    &format!("; nothing in {} of {} runs", count(kept.not_judged), count(run));
            }
            let met = if kept.missed_by.is_some() {
                Some(false)
            } else {
                (judged > 0 && kept.seeds == judged).then_some(true)
            };
            if met.is_none() {
                measured += &self.doubt(wanted);
            }
            list.push(Expectation {
                scope: "each".into(),
                text: wanted.to_string(),
                measured,
                met,
                seeds: kept.seeds,
                missed_by: kept.missed_by,
                needs: None,
            });
        }
        for wanted in &expect.all {
            list.push(self.of_all_runs(wanted, unit(&wanted.measure, own), needs));
        }
        list
    }

    /// `needs` is the number of runs of the scenario, if there are fewer.
    fn of_all_runs(&self, wanted: &Wanted, unit: Unit, mut needs: Option<u64>) -> Expectation {
        let reading = self.reading(wanted, unit);
        let value = reading.map(|it| it.value);
        let mut measured = span_of(wanted, unit, self.open_waits(wanted), value, value);
        let mut met = limits::meets(wanted, unit, reading);
        if met.is_none() {
            measured += &self.doubt(wanted);
            needs = None;
        } else if value.is_some_and(|value| limits::stays_missed(wanted, unit, value)) {
            needs = None;
        } else if let Some(all) = needs {
            if met == Some(false) && value.is_some() && limits::is_estimated(wanted, unit) {
                measured += &too_few(self.tally.run, all);
                needs = None;
            }
            met = None;
        }
        let text = wanted.to_string();
        let missed_by =
            self.missed.iter().filter(|one| one.property == text).map(|one| one.seed).min();
        Expectation {
            scope: "all".into(),
            text,
            measured,
            met,
            seeds: self.tally.run,
            missed_by: missed_by.filter(|_| met == Some(false)),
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
        other if other.amount().fract() == 0.0 => count(other.amount() as u64),
        other => format!("{:.2}", other.amount()),
    }
}

/// A measured value as text, with all digits if the rounded value would be on the other side of the limit.
fn show_beside_limit(wanted: &Wanted, unit: Unit, value: u64) -> String {
    let short = show(unit, wanted.statistic, value);
    match quantity(unit, wanted.statistic, value) {
        Quantity::Time(span) => {
            let misleads =
                |shown: Span| is_met(wanted, unit, shown.0) != is_met(wanted, unit, value);
            if short.parse().is_ok_and(misleads) { span.to_string() } else { short }
        }
        _ => short,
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
    wanted: &Wanted,
    unit: Unit,
    open: Option<OpenWaits>,
    least: Option<u64>,
    most: Option<u64>,
) -> String {
    let show =
        |value| mark_open(show_beside_limit(wanted, unit, value), value, wanted.statistic, open);
    match (least, most) {
        (Some(least), Some(most)) if least != most => {
            format!("{} to {}", show_beside_limit(wanted, unit, least), show(most))
        }
        (Some(one), _) | (_, Some(one)) => show(one),
        (None, None) => "nothing measured".into(),
    }
}
