//! The table of a comparison: a row for each contender, and a column for each main measure.

use super::{answer, ranking, shown, state, subject};
use crate::colour::{BAD, DIM, GOOD};
use crate::columns::blocks;
use crate::layout::Layout;
use crate::verdict::standing;
use crate::words::{join, whole, width, wrap};
use anstyle::Style;
use results::CompactSort;
use results::compared::Compared;
use results::json::compared::State;

/// The medians of a measure.
pub(super) struct Column {
    pub measure: String,
    /// For each contender: the value, and a mark or a blank.
    pub cells: Vec<(String, Style)>,
    /// Whether the answer names the measure.
    is_named: bool,
    is_clear: bool,
    /// Whether it usually shows the same as another measure.
    follows: bool,
    /// If some runs have no value: the measure, and the contender with the fewest values.
    gaps: Option<String>,
}

impl Column {
    /// With the gap before it, and the place of the marks.
    fn width(&self) -> usize {
        let cells = self.cells.iter().map(|(text, _)| width(text));
        cells.fold(width(&self.measure) + 1, usize::max) + 1
    }
}

/// All columns. Those of the answer are first.
pub(super) fn columns(compared: &Compared) -> Vec<Column> {
    let (mut named, shown) = (super::chosen(compared), shown(compared));
    if named.is_empty() {
        named = answer::measures(compared);
    }
    let measures = subject::once(named.iter().chain(&shown).map(String::as_str));
    measures.iter().filter_map(|one| column(compared, one, named.contains(one))).collect()
}

/// The table, and what its marks mean. It has the measures of the answer, and the others that fit or `all` of them.
pub(super) fn text(compared: &Compared, all: bool, layout: Layout) -> String {
    let names: Vec<String> = compared.contenders.iter().map(|one| whole(&one.name)).collect();
    let checks: Vec<(&str, Style)> = compared.contenders.iter().map(check).collect();
    // A long name gets a line of its own.
    let fitting = names.iter().map(|name| width(name)).filter(|name| *name <= layout.width * 2 / 5);
    let left = fitting.max().unwrap_or(0);
    let middle = checks.iter().map(|(text, _)| text.len()).fold("checks".len(), usize::max);
    let room = layout.width.saturating_sub(left + middle + 4);
    let (columns, left_out) = fit(columns(compared), if all { usize::MAX } else { room });
    let widths: Vec<usize> = columns.iter().map(Column::width).collect();
    let paint = |style, text: &str| layout.colour.paint(style, text);
    let mut out = String::new();
    for block in blocks(&widths, room) {
        let is_first = block.start == 0;
        let row = |name: &str,
                   (check, style): (&str, Style),
                   cell: &dyn Fn(&Column) -> (String, Style)| {
            let check = if is_first { check } else { "" };
            let mut line = format!("  {name}{}", " ".repeat(left.saturating_sub(width(name))));
            line += &format!("  {}{}", paint(style, check), " ".repeat(middle - check.len()));
            for column in &columns[block.clone()] {
                let (text, style) = cell(column);
                let (before, value) = (column.width() - width(&text), text.trim_end());
                line += &format!("{:before$}{}{}", "", paint(style, value), &text[value.len()..]);
            }
            format!("{}\n", line.trim_end())
        };
        out += if is_first { "" } else { "\n" };
        out += &row("", ("checks", DIM), &|column| (format!("{} ", column.measure), DIM));
        for (place, name) in names.iter().enumerate() {
            let is_long = width(name) > left;
            out.extend(is_long.then(|| format!("  {name}\n")));
            let name = if is_long { "" } else { name };
            out += &row(name, checks[place], &|column| column.cells[place].clone());
        }
    }
    let mut notes = legend(&columns);
    if !left_out.is_empty() {
        notes += &format!(
            "\nLeft out: {}. --verbose shows all columns, and --show the named ones.",
            join(&left_out)
        );
    }
    for line in wrap(&notes, layout.width - 2) {
        out += &format!("  {}\n", paint(DIM, &line));
    }
    out
}

fn check(contender: &results::compared::Contender) -> (&'static str, Style) {
    let found = standing(&contender.summary);
    let style = match found.state {
        State::Passed => GOOD,
        State::Unknown | State::NotJudged => DIM,
        State::Broken | State::Missed | State::Failed | State::Unserved => BAD,
    };
    (state(&found), style)
}

/// The columns of the answer and the others that fit, and the names of the rest. Clear differences have priority.
fn fit(columns: Vec<Column>, mut room: usize) -> (Vec<Column>, Vec<String>) {
    let mut order: Vec<usize> = (0..columns.len()).collect();
    order.compact_sort_by_key(|place| {
        (!columns[*place].is_named, columns[*place].follows, !columns[*place].is_clear)
    });
    order.retain(|place| {
        let column = &columns[*place];
        let stays = column.is_named || column.width() <= room;
        room = room.saturating_sub(if stays { column.width() } else { 0 });
        stays
    });
    let (mut kept, mut left_out) = (Vec::new(), Vec::new());
    for (place, column) in columns.into_iter().enumerate() {
        if order.contains(&place) { kept.push(column) } else { left_out.push(column.measure) }
    }
    (kept, left_out)
}

/// What the values and the marks of these columns mean.
pub(super) fn legend(columns: &[Column]) -> String {
    let mut notes = vec!["Each value is the median of the runs."];
    let marks = [
        ('*', "* best, ! clearly worse."),
        ('≥', "≥ at least: the wait never ended."),
        ('^', "^ clearly higher."),
    ];
    for (mark, note) in marks {
        let mut cells = columns.iter().flat_map(|column| &column.cells);
        notes.extend(cells.any(|(text, _)| text.contains(mark)).then_some(note));
    }
    if columns.iter().any(|one| one.measure.ends_with("p50") || one.measure.ends_with("p99")) {
        notes.push("p50, p99: 50 % or 99 % of a run's values are at most this.");
    }
    let gaps = Vec::from_iter(columns.iter().filter_map(|column| column.gaps.clone()));
    let mut text = notes.join(" ");
    if !gaps.is_empty() {
        text += &format!(" Only some runs have a value for {}.", join(&gaps));
    }
    text
}

/// A median leaves out the runs without a value, such as those that needed no failover.
fn gaps(compared: &Compared, measure: &str) -> Option<String> {
    let counts = compared.contenders.iter().map(|one| {
        let values = one.measured.keys().filter_map(|seed| ranking::value(one, *seed, measure));
        (values.count(), one.measured.len(), &one.name)
    });
    let (values, runs, name) =
        counts.filter(|(values, runs, _)| (1..*runs).contains(values)).min()?;
    Some(format!("{measure} ({values} of {runs} with {})", whole(name)))
}

/// The column of a measure. None if there is nothing to compare, and the answer does not name it.
fn column(compared: &Compared, measure: &str, is_named: bool) -> Option<Column> {
    let medians = || compared.contenders.iter().filter_map(|one| ranking::median(one, measure));
    if !is_named && (medians().count() < 2 || medians().all(|median| median == 0)) {
        return None;
    }
    let (ranked, has_best) =
        (ranking::of_all(compared, measure), ranking::better(compared, measure).is_some());
    let cells = compared.contenders.iter().enumerate().map(|(place, one)| {
        let Some(value) = ranking::shown(one, measure) else { return ("- ".to_owned(), DIM) };
        let (mark, style) = match (ranked.best.contains(&place), has_best) {
            _ if ranked.apart.is_none() => (' ', Style::new()),
            (true, true) => ('*', GOOD),
            _ if !ranking::is_behind(compared, measure, &ranked.best, place) => (' ', Style::new()),
            (_, true) => ('!', BAD),
            (_, false) => ('^', Style::new()),
        };
        (format!("{value}{mark}"), style)
    });
    let follows = super::meaning(compared, measure)
        .is_some_and(|one| !one.follows.is_empty() && one.label.is_none());
    let is_clear = ranked.apart.is_some();
    Some(Column {
        measure: measure.to_owned(),
        cells: cells.collect(),
        is_named,
        is_clear,
        follows,
        gaps: gaps(compared, measure),
    })
}
