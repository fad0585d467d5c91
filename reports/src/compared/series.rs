//! The values of one measure in the seeds of one contender.

use crate::text::measure_tables::is_lower_bound;
use results::compared::Contender;
use results::compared::median::{between, is_one_sided};
use results::compared::service::{elects, has_leading_clients};
use results::json::compared::Gap;
use results::measure::OwnMeasure;
use results::outage::{End, Outage};
use results::sorted::VecMap;
use std::collections::BTreeMap;

type Runs = BTreeMap<u64, BTreeMap<String, u64>>;

pub(super) struct Series<'a> {
    pub contender: &'a Contender,
    /// Without its statistic.
    pub name: &'a str,
    pub measure: &'a str,
    /// The measures and the outages of each seed: those of the whole runs, or of one situation.
    pub runs: &'a Runs,
    pub outages: &'a BTreeMap<u64, Vec<Outage>>,
    pub values: VecMap<u64, u64>,
    /// The statistic of all runs together, if it replaces the median.
    pub pooled: Option<u64>,
}

/// The name of a measure's value in each run, or of its median there.
pub(super) fn main_value(OwnMeasure { measure, .. }: &OwnMeasure) -> String {
    match measure.name {
        name if !measure.distribution => name.to_owned(),
        name @ ("in-doubt" | "takeover-time") => format!("{name}.max"),
        name => format!("{name}.p50"),
    }
}

impl<'a> Series<'a> {
    pub(crate) fn of(contender: &'a Contender, measure: &'a str) -> Series<'a> {
        Series::among(contender, &contender.measured, measure)
    }

    /// The series without faults, if there is one, and otherwise that of the whole runs.
    pub(crate) fn undisturbed(contender: &'a Contender, measure: &'a str) -> Series<'a> {
        Series::among(
            contender,
            contender.undisturbed(measure).unwrap_or(&contender.measured),
            measure,
        )
    }

    /// The series of the situation with this title. It is empty if the contender was never in it.
    pub(crate) fn within(contender: &'a Contender, title: &str, measure: &'a str) -> Series<'a> {
        static NO_RUNS: Runs = Runs::new();
        match contender.situations.iter().find(|situation| situation.title == title) {
            Some(own) => {
                Series { outages: &own.outages, ..Series::among(contender, &own.measured, measure) }
            }
            None => Series::among(contender, &NO_RUNS, measure),
        }
    }

    /// Leaves out each 0 that only means that there was nothing to measure.
    pub(crate) fn among(contender: &'a Contender, all: &'a Runs, measure: &'a str) -> Series<'a> {
        let summary = &contender.summary;
        let measure = match measure {
            "election-time.max" if has_leading_clients(summary) => "takeover-time.max",
            "leaderless" | "leaders-overlap" | "elections" | "messages-per-election"
                if has_leading_clients(summary) || !elects(summary) =>
            {
                ""
            }
            other => other,
        };

        let name = measure.split('.').next().unwrap_or_default();
        let basis = match name {
            // Where clients talk to all nodes themselves, these measures miss the whole cost.
            "messages-per-op" | "bytes-per-op" | "messages-per-election" => name,
            "syncs-per-op" => "ok",
            "ok" | "throughput" | "unavailable" => "operations",
            "committed" | "aborted" | "dirty-reads" => "transactions",
            "recovery" => "faults-struck",
            _ => "",
        };

        let runs = all.iter().filter(|(_, run)| run.get(basis) != Some(&0));
        let mut values = VecMap::new();
        values.extend(runs.filter_map(|(seed, run)| Some((*seed, *run.get(measure)?))));
        Series {
            contender,
            name,
            measure,
            runs: all,
            outages: &contender.outages,
            values,
            pooled: None,
        }
    }

    /// The series of a statistic that covers all runs.
    pub(crate) fn pooled(contender: &'a Contender, measure: &'a str) -> Series<'a> {
        let mut series = Series::of(contender, measure);
        series.pooled = contender
            .summary
            .measure(series.name)
            .and_then(|all| all.statistic(series.statistic()));
        series
    }

    pub(crate) fn statistic(&self) -> &'a str {
        self.measure.split_once('.').map_or("", |(_, statistic)| statistic)
    }

    /// Whether it measures the longest wait of a run.
    pub(crate) fn is_outage(&self) -> bool {
        ["unavailable", "write-outage", "client-outage"].contains(&self.name)
            && self.pooled.is_none()
            && !self.measure.ends_with(".count")
    }

    /// A wait that is only the gap between two answers counts as 0. One without an end counts until `duration`.
    pub(crate) fn without_gaps(mut self) -> Self {
        if self.is_outage() {
            for (seed, outages) in self.outages {
                let outage = outages.iter().find(|outage| outage.measure == self.name);
                self.values
                    .entry(*seed)
                    .and_modify(|value| *value = outage.map_or(0, |outage| outage.length.0));
            }
        }
        self
    }

    /// The median, the smallest and the largest value.
    pub(crate) fn range(&self) -> Option<[u64; 3]> {
        let min = *self.values.values().min()?;
        let max = *self.values.values().max()?;
        let median = between(self.values.values().copied().collect()).median;
        Some([self.pooled.unwrap_or(median), min, max])
    }

    /// Whether this value is a wait that never ended.
    pub(crate) fn is_open(&self, value: u64) -> bool {
        let all = self.contender.summary.measure(self.name);
        if self.pooled.is_some() {
            return all.is_some_and(|all| is_lower_bound(all, self.statistic(), value));
        }

        // The latencies of a situation are those of requests that have succeeded.
        if !self.is_outage() && !std::ptr::eq(self.runs, &self.contender.measured) {
            return false;
        }
        if self.name.ends_with("response-time") {
            let open =
                self.contender.lower_bounds.iter().find(|(measure, _)| measure == self.measure);
            return open.is_some_and(|(_, seeds)| {
                seeds.iter().any(|seed| self.values.get(seed) == Some(&value))
            });
        }

        let mut outages = self.outages.values().flatten();
        match outages.find(|outage| outage.measure == self.name && outage.length.0 == value) {
            Some(outage) => outage.end == End::Never,
            None => self.statistic() != "count" && all.is_some_and(|all| all.is_open(value)),
        }
    }

    /// How it differs from the first, seed by seed. None if they cannot be compared.
    pub(crate) fn beside(&self, first: &Series<'_>) -> Option<Gap> {
        let own = self.range()?[0];
        let base = first.range()?[0];
        // The true length of a wait without an end may be the larger one.
        let is_open = own <= base && self.is_open(own) || base <= own && first.is_open(base);
        if is_open && self.values != first.values
            || !first.contender.compares_with(self.contender, self.measure)
        {
            return None;
        }

        let mut gap = Gap {
            times: (own > 0 && base > 0).then(|| own as f64 / base as f64),
            ..Gap::default()
        };
        for (own, base) in
            self.values.iter().filter_map(|(seed, own)| Some((own, first.values.get(seed)?)))
        {
            gap.pairs += 1;
            gap.less += usize::from(own < base);
            gap.greater += usize::from(own > base);
        }
        Some(gap)
    }

    /// Whether its median or its mean differs from that of the first by more than a tenth.
    pub(crate) fn is_far_from(&self, first: &Series<'_>) -> bool {
        let mut both = self.averages().into_iter().zip(first.averages());
        both.any(|(own, base)| own.max(base) * 10 > own.min(base) * 11)
    }

    /// Whether its median is within 3 % of that of the first.
    pub(crate) fn has_median_of(&self, first: &Series<'_>) -> bool {
        let (own, base) = (self.averages()[0], first.averages()[0]);
        own.max(base) * 100 <= own.min(base) * 103
    }

    /// The median, and the mean in thousandths.
    pub(crate) fn averages(&self) -> [u128; 2] {
        let sum: u128 = self.values.values().map(|value| u128::from(*value)).sum();
        [
            self.range().map_or(0, |range| range[0].into()),
            sum * 1_000 / self.values.len().max(1) as u128,
        ]
    }
}

pub(super) fn is_significant(gap: &Gap) -> bool {
    is_one_sided(gap.less as u64, gap.greater as u64)
}
