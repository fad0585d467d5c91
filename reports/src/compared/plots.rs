//! The curves of numeric sweeps. Their points are cells of the tables.

use super::overview::grouped;
use super::rows;
use super::series::Series;
use results::compared::table::{Curve, Plot, Row, Table};
use results::compared::{Compared, Contender, Law};
use results::{CompactSort, SpanRange};

/// A sweep of these keys changes the load.
const LOAD: [&str; 4] = ["clients.count", "clients.rate", "clients.think", "clients.interval"];

/// Returns a plot for each swept number and each measure. The one that the comparison is about is first.
pub(super) fn of(compared: &Compared, tables: &[Table]) -> Vec<Plot> {
    let mut all = Vec::new();
    let Some(first) = compared.contenders.first() else { return all };
    for (key, _) in &first.axes {
        // Skip the axes that have names instead of numbers.
        if ["protocol", "variant", "scenario"].contains(&key.as_str()) {
            continue;
        }

        // A sweep of the load starts with the latency against the throughput.
        if LOAD.contains(&key.as_str()) {
            let latency = ["latency", "response-time.p50", "time"];
            all.push(plot(compared, key, Some("goodput"), latency));
        }
        for row in rows_to_plot(compared, key, &tables[0]) {
            all.push(plot(compared, key, None, [&row.label, &row.measure, &row.unit]));
        }
    }

    // Drop each plot in which all values are 0.
    let has_value = |curve: &Curve| curve.points.iter().any(|(_, _, [.., max])| *max > 0);
    all.retain(|plot| plot.curves.iter().any(has_value));
    all
}

/// Returns the rows that have a measure. The measures that were asked for come first, then the usual ones.
fn rows_to_plot<'a>(compared: &Compared, key: &str, table: &'a Table) -> Vec<&'a Row> {
    let asked = rows::asked(compared);
    let mut ranked = Vec::new();
    for row in table.rows.iter().filter(|row| !row.measure.is_empty() && !row.situation) {
        let asked_index = asked.iter().position(|name| *name == row.measure);
        let is_usual = is_usual(compared, key, row);
        let is_minor = row.group != "Speed" && !is_usual;
        ranked.push(((asked_index.unwrap_or(usize::MAX), !is_usual, is_minor), row));
    }
    ranked.compact_sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, row)| row).collect()
}

/// Whether a sweep of this key is usually about the measure of this row.
fn is_usual(compared: &Compared, key: &str, row: &Row) -> bool {
    if key == "nodes" {
        return row.measure.starts_with("messages-per") || row.measure.contains("-messages");
    }

    let has_faults =
        compared.contenders.iter().any(|contender| !contender.summary.fault_counts.is_empty());
    let is_main = row.group == "Speed" || row.group == "Availability" && has_faults;
    is_main && row.measure != "response-time.p99" && moves(compared, key, row)
}

/// Whether the key changes a median of this row by half.
fn moves(compared: &Compared, key: &str, row: &Row) -> bool {
    plot(compared, key, None, [&row.label, &row.measure, &row.unit]).curves.iter().any(|curve| {
        let medians = || curve.points.iter().map(|(_, _, values)| values[0]);
        medians().max() > medians().min().map(|min| min + min / 2)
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
    plot.key = key.to_owned();
    plot.y = (label.to_owned(), unit.to_owned());

    // Look up the fitted growth of the measure. It applies only if the key is on the horizontal axis.
    let growth = match across {
        None => compared.growth.iter().find(|fit| fit.key == key && fit.measure == measure),
        Some(_) => None,
    };
    let is_pooled = label == measure && rows::is_pooled(compared, measure);

    // Plot the time without faults, if all contenders have the measure for it.
    let all = || compared.contenders.iter();
    let is_calm = !is_pooled && all().all(|contender| contender.undisturbed(measure).is_some());
    let series = |contender| match (is_pooled, is_calm) {
        (true, _) => Series::pooled(contender, measure),
        (_, true) => Series::undisturbed(contender, measure),
        _ => Series::of(contender, measure),
    };
    if is_calm && all().any(|contender| !std::ptr::eq(series(contender).runs, &contender.measured))
    {
        plot.y.0 += " without faults";
    }

    // Contenders that differ only in the key form one curve.
    let indices =
        compared.contenders.iter().map(|contender| (contender.place_beside(key), contender));
    for (name, members) in grouped(indices) {
        // Make a point of each contender, and order the points by the value of the key.
        let mut points = Vec::new();
        for contender in &members {
            let Some(Position { text, swept, x, axis }) = Position::of(contender, key, across)
            else {
                continue;
            };
            plot.x = axis;
            if let Some(y) = series(*contender).without_gaps().range() {
                points.push((swept, (text, x, y)));
            }
        }
        if points.len() < 2 {
            continue;
        }
        points.compact_sort_by(|(a, _), (b, _)| a.total_cmp(b));

        // Add the law and the formula, if they cover the same points.
        let mut curve = Curve::default();
        let mut lines = growth.iter().flat_map(|growth| &growth.lines);
        let fitted = lines.find(|line| line.name == name && line.points.len() == points.len());
        if let Some(line) = fitted {
            curve.power = line.law.map(Law::power);
            curve.law = line.law.map(|law| law.words(key));
            curve.formula = line.closed.clone().map(|closed| (closed.formula, closed.values));
        }

        curve.name = if name.is_empty() { members[0].summary.protocol.clone() } else { name };
        curve.points = points.into_iter().map(|(_, point)| point).collect();
        plot.curves.push(curve);
    }
    plot
}

/// Where a contender stands on the horizontal axis of a plot.
struct Position {
    /// The value of the swept key, as it is written.
    text: String,
    /// The same value as a number.
    swept: f64,
    x: f64,
    /// The label and the unit of the axis.
    axis: (String, String),
}

impl Position {
    /// Places a contender by the median of the measure `across`, or else by its value of the key.
    fn of(contender: &Contender, key: &str, across: Option<&str>) -> Option<Position> {
        let (_, text) = contender.axes.iter().find(|(name, _)| name == key)?;
        let (swept, unit) = number(text)?;
        let (x, axis) = match across {
            Some(measure) => {
                let [median, ..] = Series::undisturbed(contender, measure).range()?;
                (median as f64, ("operations per second".into(), "ratio".into()))
            }
            None => (swept, (key.to_owned(), unit.to_owned())),
        };
        Some(Position { text: text.clone(), swept, x, axis })
    }
}
