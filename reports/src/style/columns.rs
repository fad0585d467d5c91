//! Text in columns. Long cells continue on the next line of their column.

use crate::colour::NAME;
use crate::layout::Layout;
use crate::words::{pad, width, wrap};
use anstyle::Style;
use std::ops::Range;

/// Blanks before the first column.
const INDENT: usize = 2;
/// Blanks between two columns.
const GAP: usize = 2;

/// A row of three cells: a name, what is known about it, and the result.
#[derive(Clone, Debug, Default)]
pub(crate) struct Row {
    pub(crate) cells: [String; 3],
    /// The style of the result.
    pub(crate) style: Style,
}

/// The widths of three columns.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Columns([usize; 3]);

impl Columns {
    /// Columns in which these rows fit into the width of the report.
    pub(crate) fn of<'a>(rows: impl Iterator<Item = &'a Row>, layout: Layout) -> Columns {
        let mut longest = [0; 3];
        for row in rows {
            for (longest, cell) in longest.iter_mut().zip(&row.cells) {
                *longest = width(cell).max(*longest);
            }
        }
        let room = layout.width - INDENT - 2 * GAP;
        if longest.iter().sum::<usize>() <= room {
            return Columns(longest);
        }
        let left = longest[0].min(room * 3 / 8);
        let right = longest[2].min(room * 3 / 10);
        Columns([left, longest[1].min(room - left - right), right])
    }

    /// Writes a row, which may take several lines.
    pub(crate) fn write(&self, out: &mut String, row: &Row, layout: Layout) {
        let cells = [0, 1, 2].map(|column| wrapped(&row.cells[column], self.0[column]));
        let lines = cells.iter().map(Vec::len).max().unwrap_or(0);
        for line in 0..lines {
            let cell = |column: usize| cells[column].get(line).map_or("", String::as_str);
            let mut text = " ".repeat(INDENT);
            for column in [0, 1] {
                text = pad(&(text + cell(column)), self.end(column) + GAP);
            }
            let text = text + &layout.colour.paint(row.style, cell(2));
            out.push_str(text.trim_end());
            out.push('\n');
        }
    }

    /// Where a column ends.
    fn end(&self, column: usize) -> usize {
        INDENT + self.0[..=column].iter().sum::<usize>() + column * GAP
    }
}

/// Divides columns of these widths into blocks that fit into this room. There is at least one block.
pub(crate) fn blocks(widths: &[usize], room: usize) -> Vec<Range<usize>> {
    let mut all = Vec::new();
    let mut start = 0;
    let mut used = 0;
    for (index, width) in widths.iter().enumerate() {
        if index > start && used + width > room {
            all.push(start..index);
            (start, used) = (index, 0);
        }
        used += width;
    }
    all.push(start..widths.len());
    all
}

fn wrapped(cell: &str, to: usize) -> Vec<String> {
    if cell.is_empty() { Vec::new() } else { wrap(cell, to) }
}

/// Names on the left, what they mean on the right. A name is never broken: what a long name means starts on the next
/// line.
///
/// ```
/// let rows = [("crash".to_owned(), "the process ends".to_owned())];
/// assert_eq!(reports::columns::names(&rows, reports::Colour::Never), "crash  the process ends\n");
/// ```
pub fn names(rows: &[(String, String)], layout: impl Into<Layout>) -> String {
    let layout = layout.into();
    let max = layout.width * 2 / 5;
    let fitting = rows.iter().map(|(name, _)| width(name)).filter(|width| *width <= max);
    let column = fitting.max().unwrap_or(max / 2) + GAP;

    let mut out = String::new();
    for (name, about) in rows {
        let mut about = wrapped(about, layout.width - column).into_iter();
        let painted = layout.colour.paint(NAME, name);
        // The text starts beside the name only if the name fits into its column.
        let first = match width(name) + GAP <= column {
            true => about.next(),
            false => None,
        };
        let blanks = " ".repeat(column.saturating_sub(width(name)));
        let line = first.map_or(painted.clone(), |about| format!("{painted}{blanks}{about}"));
        out.push_str(line.trim_end());
        out.push('\n');

        for line in about {
            out.push_str(format!("{}{line}", " ".repeat(column)).trim_end());
            out.push('\n');
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::colour::Colour;

    #[test]
    fn cells_continue_in_their_column() {
        let layout = Layout::new(Colour::Never, Some(60));
        let cells = ["a name".to_owned(), "so it goes ".repeat(9), "100 of 100 runs".to_owned()];
        let mut out = String::new();
        let row = Row { cells, style: Style::new() };
        Columns::of([&row].into_iter(), layout).write(&mut out, &row, layout);
        let lines: Vec<&str> = out.lines().collect();
        assert!(lines.len() > 2 && lines.iter().all(|line| width(line) <= 60), "{out}");
        assert!(lines[0].starts_with("  a name  so it") && lines[0].ends_with("100 of 100 runs"));
        assert!(
            lines[1].starts_with("          so") || lines[1].starts_with("          it"),
            "{out}"
        );
    }

    #[test]
    fn long_names_are_not_broken() {
        let long = "a-name-".repeat(9);
        let rows = [("short".to_owned(), "one".to_owned()), (long.clone(), "two".to_owned())];
        let out = names(&rows, Layout::new(Colour::Never, Some(80)));
        assert_eq!(out, format!("short  one\n{long}\n       two\n"));
    }
}
