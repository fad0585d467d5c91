//! The table of a comparison: a row for each contender, and a column for each main measure.

use super::{answer, ranking, shown, state};
use crate::colour::{BAD, DIM, GOOD};
use crate::layout::Layout;
use crate::measured::bound;
use crate::verdict::standing;
use crate::words::{cut, width, wrap};
use anstyle::Style;
use results::CompactSort;
use results::compared::Compared;
use results::json::compared::State;

struct Column {
    /// The name in two lines, and then a cell for each contender.
    cells: Vec<(String, Style)>,
    is_number: bool,
}

impl Column {
    fn new(
        head: [&str; 2],
        cells: impl Iterator<Item = (String, Style)>,
        is_number: bool,
    ) -> Column {
        Column {
            cells: head.into_iter().map(|text| (text.to_owned(), DIM)).chain(cells).collect(),
            is_number,
        }
    }

    /// With the gap before it.
    fn width(&self) -> usize {
        self.cells.iter().map(|(text, _)| width(text)).max().unwrap_or(0)
            + if self.is_number { 1 } else { 2 }
    }
}

/// The table with as many measures as fit, and what its marks mean.
pub(super) fn text(compared: &Compared, layout: Layout) -> String {
    let names =
        compared.contenders.iter().map(|one| (cut(&one.name, layout.width * 2 / 5), Style::new()));
    let checks = compared.contenders.iter().map(|one| {
        let found = standing(&one.summary);
        let style = match found.state {
            State::Passed => GOOD,
            State::Unknown | State::NotJudged => DIM,
            State::Broken | State::Missed | State::Failed | State::Unserved => BAD,
        };
        (state(&found).to_owned(), style)
    });
    let mut columns =
        vec![Column::new(["", ""], names, false), Column::new(["", "checks"], checks, false)];
    let room = layout.width.saturating_sub(columns.iter().map(Column::width).sum());
    columns.extend(measures(compared, room));
    let mut out = String::new();
    for row in 0..compared.contenders.len() + 2 {
        let mut line = String::new();
        for column in &columns {
            let (text, style) = &column.cells[row];
            let before = if column.is_number { column.width() - width(text) } else { 2 };
            let after = column.width() - before - width(text.trim_end());
            line += &format!(
                "{:before$}{}{:after$}",
                "",
                layout.colour.paint(*style, text.trim_end()),
                ""
            );
        }
        out += &format!("{}\n", line.trim_end());
    }
    let mut notes = vec!["Each value is the median of the runs."];
    let marks = [
        ('*', "* best, ! clearly worse."),
        ('≥', "≥ at least: the wait never ended."),
        ('^', "^ clearly higher."),
    ];
    let cells =
        || columns.iter().filter(|column| column.is_number).flat_map(|column| &column.cells);
    notes.extend(
        marks
            .iter()
            .filter(|(mark, _)| cells().any(|cell| cell.0.contains(*mark)))
            .map(|(_, note)| *note),
    );
    if cells().any(|(text, _)| text.contains("p50") || text.contains("p99")) {
        notes.push("p50, p99: 50 % or 99 % of a run's values are at most this.");
    }
    for line in wrap(&notes.join(" "), layout.width - 2) {
        out += &format!("  {}\n", layout.colour.paint(DIM, &line));
    }
    out
}

/// The columns that fit. Measures of the answer have priority, and then those with a clear difference.
fn measures(compared: &Compared, mut room: usize) -> Vec<Column> {
    let named: Vec<String> =
        answer::phrases(compared).into_iter().filter_map(|phrase| phrase.basis).collect();
    let mut all = Vec::new();
    for (place, measure) in shown(compared).iter().enumerate() {
        let Some((column, is_clear)) = column(compared, measure) else { continue };
        let is_main = named.contains(measure) || measure == "latency.p50";
        all.push(((!is_main, !is_clear, place), column));
    }
    all.compact_sort_by_key(|(priority, _)| *priority);
    all.retain(|(_, column)| room.checked_sub(column.width()).map(|left| room = left).is_some());
    all.compact_sort_by_key(|((.., place), _)| *place);
    all.into_iter().map(|(_, column)| column).collect()
}

/// The column of a measure, and whether it has a clear difference. None if there is nothing to compare.
fn column(compared: &Compared, measure: &str) -> Option<(Column, bool)> {
    let medians: Vec<Option<u64>> =
        compared.contenders.iter().map(|one| ranking::median(one, measure)).collect();
    medians.iter().flatten().find(|median| **median > 0)?;
    medians.iter().flatten().nth(1)?;
    let (ranked, has_best) =
        (ranking::of_all(compared, measure), ranking::better(compared, measure).is_some());
    let cells =
        compared.contenders.iter().zip(medians).enumerate().map(|(place, (one, median))| {
            let Some((all, median)) = one.summary.measure(ranking::name(measure)).zip(median)
            else {
                return ("- ".to_owned(), DIM);
            };
            let (mark, style) = match (ranked.best.contains(&place), has_best) {
                _ if ranked.apart.is_none() => (' ', Style::new()),
                (true, true) => ('*', GOOD),
                _ if !ranking::is_behind(compared, measure, &ranked.best, place) => {
                    (' ', Style::new())
                }
                (_, true) => ('!', BAD),
                (_, false) => ('^', Style::new()),
            };
            (format!("{}{mark}", bound(all, median)), style)
        });
    // The name breaks where both lines get shortest.
    let breaks = measure.match_indices(['-', '.']).map(|(at, _)| at);
    let at = breaks.min_by_key(|at| (measure.len() - at).max(*at)).unwrap_or(0);
    let head = [&measure[..at], &measure[at..]].map(|line| format!("{line} "));
    Some((Column::new([&head[0], &head[1]], cells, true), ranked.apart.is_some()))
}
