//! What a scenario expects, and whether many runs met it.

use super::values::Values;
use super::{Collector, Kept};
use crate::format::{Expect, Quantity, Statistic, Wanted};
use common::Entry;
use sim_core::Span;
use sim_core::measure::{Measure, OwnMeasure, Unit};
use sim_core::outcome::{Outcome, Samples, Verdict};
use sim_core::summary::{Expectation, OpenWaits};
use sim_core::words::count;

impl Kept {
    fn add(&mut self, seed: u64, met: bool, measured: Option<u64>) {
        self.seeds += u64::from(met);
        if !met {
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
                verdict => kept.add(outcome.seed, verdict == Some(Verdict::Holds), None),
            }
        }
        self.each.resize(expect.each.len(), Kept::default());
        for (kept, wanted) in self.each.iter_mut().zip(&expect.each) {
            let unit = unit(&wanted.measure, &outcome.own_measures);
            let measured = match outcome.samples.get(&wanted.measure) {
                Some(Samples(samples)) => {
                    let mut values = Values::default();
                    samples.iter().for_each(|sample| values.add(*sample));
                    values.statistic(wanted.statistic.unwrap_or(Statistic::Max))
                }
                None => outcome.counts.get(&wanted.measure).copied(),
            };
            let met = measured.is_some_and(|value| is_met(wanted, unit, value));
            kept.not_judged += u64::from(measured.is_none());
            kept.add(outcome.seed, met, measured);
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
        let (run, own) = (self.tally.run, &entry.own_measures());
        let enough = run >= needs;
        let needs = (!enough).then_some(needs);
        let open = |wanted: &Wanted| self.never_ended.get(&wanted.measure).copied();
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
                    (None, 0) if run == 0 || entry.is_internal(property) => None,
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
            let mut measured = span_of(wanted, unit, open(wanted), kept.least, kept.most);
            if kept.not_judged > 0 && kept.most.is_some() {
                measured +=
                    &format!("; nothing in {} of {} runs", count(kept.not_judged), count(run));
            }
            list.push(Expectation {
                scope: "each".into(),
                text: wanted.to_string(),
                measured,
                met: (run > 0).then_some(kept.seeds == run),
                seeds: kept.seeds,
                missed_by: kept.missed_by,
                needs: None,
            });
        }
        for wanted in &expect.all {
            let unit = unit(&wanted.measure, own);
            let values = self.measures.get(&wanted.measure);
            let measured = values.and_then(|values| match wanted.statistic {
                Some(statistic) => values.statistic(statistic),
                // Ratios cannot be added over seeds.
                None if unit == Unit::Ratio => values.statistic(Statistic::Mean),
                None => Some(values.total),
            });
            let met = measured.is_some_and(|value| is_met(wanted, unit, value));
            let is_lost = measured.is_some_and(|value| stays_missed(wanted, unit, value));
            list.push(Expectation {
                scope: "all".into(),
                text: wanted.to_string(),
                measured: span_of(wanted, unit, open(wanted), measured, measured),
                met: (enough || is_lost).then_some(met),
                seeds: run,
                missed_by: None,
                needs: needs.filter(|_| !is_lost),
            });
        }
        list
    }
}

fn quantity(unit: Unit, statistic: Option<Statistic>, value: u64) -> Quantity {
    if statistic == Some(Statistic::Count) {
        return Quantity::Number(value as f64);
    }
    match unit {
        Unit::Time => Quantity::Time(Span(value)),
        Unit::Ratio => Quantity::Number(value as f64 / 1_000.0),
        _ => Quantity::Number(value as f64),
    }
}

/// The unit of a measure, for a protocol that declares these.
pub(crate) fn unit(measure: &str, own: &[OwnMeasure]) -> Unit {
    Measure::find(measure, own).map_or(Unit::Count, |measure| measure.unit)
}

fn is_met(wanted: &Wanted, unit: Unit, value: u64) -> bool {
    let quantity = quantity(unit, wanted.statistic, value);
    wanted.bound.holds(quantity).unwrap_or(false)
}

/// Whether a limit on all runs fails whatever further runs measure.
fn stays_missed(wanted: &Wanted, unit: Unit, value: u64) -> bool {
    let quantity = quantity(unit, wanted.statistic, value);
    match wanted.statistic {
        None if unit == Unit::Ratio => false,
        None | Some(Statistic::Max | Statistic::Count) => wanted.bound.is_too_large(quantity),
        Some(Statistic::Min) => wanted.bound.is_too_small(quantity),
        Some(_) => false,
    }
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
