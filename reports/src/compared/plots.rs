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
    let axes = compared.contenders.iter().take(1).flat_map(|contender| &contender.axes);
    for (key, _) in axes.filter(|axis| !["protocol", "variant", "scenario"].contains(&&*axis.0)) {
        // A sweep of the load starts with the latency against the throughput.
        if LOAD.contains(&&**key) {
            all.push(plot(
                compared,
                key,
                Some("goodput"),
                ["latency", "response-time.p50", "time"],
            ));
        }

        // Each row with a measure gets a plot. The measures that were asked for come first, then the usual ones.
        let rank = |row: &Row| {
            let asked_place = asked.iter().position(|name| *name == row.measure);
            let is_usual = is_usual(compared, key, row);
            (asked_place.unwrap_or(usize::MAX), !is_usual, row.group != "Speed" && !is_usual)
        };
        let rows = tables[0].rows.iter().filter(|row| !row.measure.is_empty());
        let mut rows = Vec::from_iter(rows.map(|row| (rank(row), row)));
        rows.compact_sort_by_key(|(rank, _)| *rank);
        all.extend(
            rows.iter()
                .map(|(_, row)| plot(compared, key, None, [&row.label, &row.measure, &row.unit])),
        );
    }

    // Drop each plot in which all values are 0.
    all.retain(|plot| {
        plot.curves.iter().flat_map(|curve| &curve.points).any(|point| point.2[2] > 0)
    });
    all
}

/// Whether a sweep of this key is usually about the measure of this row.
fn is_usual(compared: &Compared, key: &str, row: &Row) -> bool {
    if key == "nodes" {
        return row.measure.starts_with("messages-per") || row.measure.contains("-messages");
    }

    let has_faults =
        compared.contenders.iter().any(|contender| !contender.summary.fired.is_empty());
    let is_main = row.group == "Speed" || row.group == "Availability" && has_faults;
    is_main && row.measure != "response-time.p99" && moves(compared, key, row)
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

/// Plots a measure against a swept key. `across` is the measure on the horizontal axis, if that is not the key.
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
        .find(|growth| growth.key == key && growth.measure == measure && across.is_none());

    // Contenders that differ only in the key form one curve.
    let places =
        compared.contenders.iter().map(|contender| (contender.place_beside(key), contender));
    for (name, members) in grouped(places) {
        // Each contender is a point. The points are ordered by the value of the key.
        let mut points = Vec::new();
        for contender in &members {
            let Some((_, text)) = contender.axes.iter().find(|axis| axis.0 == key) else {
                continue;
            };
            let Some((swept, swept_unit)) = number(text) else { continue };

            let mut x = swept;
            if let Some(across) = across {
                let Some([median, ..]) = Series::of(contender, across).range() else { continue };
                x = median as f64;
                plot.x = ("operations per second".into(), "ratio".into());
            } else {
                plot.x = (key.to_owned(), swept_unit.to_owned());
            }

            if let Some(y) = series(contender, measure).without_gaps().range() {
                points.push((swept, (text.clone(), x, y)));
            }
        }
        points.compact_sort_by(|a, b| a.0.total_cmp(&b.0));

        // Add the fitted power and the formula, if they cover the same points.
        let mut curve = Curve::default();
        let mut lines = growth.iter().flat_map(|growth| &growth.lines);
        if let Some(line) =
            lines.find(|line| line.name == name && line.points.len() == points.len())
        {
            // An outage jumps with the quorum, so a power would say nothing.
            curve.power = line.power.map(|power| power.median).filter(|_| unit != "time");
            curve.formula = line.closed.clone().map(|closed| (closed.formula, closed.values));
        }

        // A curve needs at least two points.
        curve.name = if name.is_empty() { members[0].summary.protocol.clone() } else { name };
        curve.points = points.into_iter().map(|point| point.1).collect();
        plot.curves.extend((curve.points.len() > 1).then_some(curve));
    }
    plot
}
