//! The curves of numeric sweeps. Their points are cells of the tables.

use super::overview::grouped;
use super::rows;
use super::series::Series;
use results::compared::Compared;
use results::compared::table::{Curve, Plot, Row, Table};
use results::{CompactSort, SpanRange};

/// A sweep of these keys changes the load.
const LOAD: [&str; 4] = ["clients.count", "clients.rate", "clients.think", "clients.interval"];

/// A plot for each swept number and each measure. The one that the comparison is about is first.
pub(super) fn of(compared: &Compared, tables: &[Table]) -> Vec<Plot> {
    let mut all = Vec::new();
    let asked = rows::asked(compared);
    let axes = compared.contenders.iter().take(1).flat_map(|one| &one.axes);
    for (key, _) in axes.filter(|axis| !["protocol", "variant", "scenario"].contains(&&*axis.0)) {
        if LOAD.contains(&&**key) {
            all.push(plot(
                compared,
                key,
                Some("goodput"),
                ["latency", "response-time.p50", "time"],
            ));
        }
        let rows = tables[0].rows.iter().filter(|row| !row.measure.is_empty());
        let rank = |row: &Row| {
            let is_usual = match key.as_str() {
                "nodes" => {
                    row.measure.starts_with("messages-per") || row.measure.contains("-messages")
                }
                _ => {
                    let has_faults =
                        compared.contenders.iter().any(|one| !one.summary.fired.is_empty());
                    let is_main = row.group == "Speed" || row.group == "Availability" && has_faults;
                    is_main && row.measure != "response-time.p99" && moves(compared, key, row)
                }
            };
            (
                asked.iter().position(|name| *name == row.measure).unwrap_or(usize::MAX),
                !is_usual,
                row.group != "Speed" && !is_usual,
            )
        };
        let mut rows = Vec::from_iter(rows.map(|row| (rank(row), row)));
        rows.compact_sort_by_key(|(rank, _)| *rank);
        all.extend(
            rows.iter()
                .map(|(_, row)| plot(compared, key, None, [&row.label, &row.measure, &row.unit])),
        );
    }
    all.retain(|plot| {
        plot.curves.iter().flat_map(|curve| &curve.points).any(|point| point.2[2] > 0)
    });
    all
}

/// Whether the key changes a median of this row by half.
fn moves(compared: &Compared, key: &str, row: &Row) -> bool {
    plot(compared, key, None, [&row.label, &row.measure, &row.unit]).curves.iter().any(|curve| {
        let medians = || curve.points.iter().map(|(_, _, values)| values[0]);
        medians().max() > medians().min().map(|least| least + least / 2)
    })
}

/// A number, a share or a time, with its unit. A range counts with its start.
fn number(text: &str) -> Option<(f64, &'static str)> {
    let plain = text.replace(['_', '%'], "").trim().parse().ok().map(|number| (number, "count"));
    plain.or(text.parse::<SpanRange>().ok().map(|range| (range.from.0 as f64, "time")))
}

/// `across` is the measure on the horizontal axis, if that is not the key.
fn plot(
    compared: &Compared,
    key: &str,
    across: Option<&str>,
    [label, measure, unit]: [&str; 3],
) -> Plot {
    let mut plot = Plot::default();
    (plot.key, plot.y) = (key.to_owned(), (label.to_owned(), unit.to_owned()));
    let is_pooled = label == measure && rows::is_pooled(compared, measure);
    let series = if is_pooled { Series::pooled } else { Series::of };
    let growth = compared
        .growth
        .iter()
        .find(|one| one.key == key && one.measure == measure && across.is_none());
    for (name, members) in
        grouped(compared.contenders.iter().map(|one| (one.place_beside(key), one)))
    {
        let mut points = Vec::from_iter(members.iter().filter_map(|one| {
            let text = &one.axes.iter().find(|axis| axis.0 == key)?.1;
            let (swept, unit) = number(text)?;
            let x;
            (x, plot.x) = match across {
                Some(other) => (
                    Series::of(one, other).range()?[0] as f64,
                    ("operations per second".into(), "ratio".into()),
                ),
                None => (swept, (key.to_owned(), unit.to_owned())),
            };
            Some((swept, (text.clone(), x, series(one, measure).without_gaps().range()?)))
        }));
        points.compact_sort_by(|one, other| one.0.total_cmp(&other.0));
        let mut curve = Curve::default();
        let mut lines = growth.iter().flat_map(|growth| &growth.lines);
        if let Some(line) =
            lines.find(|line| line.name == name && line.points.len() == points.len())
        {
            // An outage jumps with the quorum, so a power would say nothing.
            curve.power = line.power.map(|power| power.median).filter(|_| unit != "time");
            curve.formula = line.closed.clone().map(|closed| (closed.formula, closed.values));
        }
        curve.name = if name.is_empty() { members[0].summary.protocol.clone() } else { name };
        curve.points = points.into_iter().map(|point| point.1).collect();
        plot.curves.extend((curve.points.len() > 1).then_some(curve));
    }
    plot
}
