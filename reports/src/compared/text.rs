//! A comparison for a terminal.

use super::details;
use super::narrow::{self, Without};
use super::overview::{self, Detail};
use crate::colour::{BAD, DIM, GOOD, NAME};
use crate::columns::blocks;
use crate::layout::Layout;
use crate::small::tables;
use crate::words::{WIDTH, counted, pad, whole, width, wrap};
use anstyle::Style;
use results::compared::Compared;
use results::compared::table::{Cell, Overview, Table, Tone};
use results::outcome::Verdict;

/// A note or a head widens its column to one of these numbers of characters.
const NOTE: std::ops::Range<usize> = 6..45;

/// With more lines, the notes of cells become footnotes.
const SCREEN: usize = 40;

/// A short report has at most this many commands for guarantees that are not promised.
const COMMANDS: usize = 2;

/// The comparison for people. With `all`, it has every measure and the whole set-up.
pub fn text(compared: &Compared, all: bool, layout: impl Into<Layout>) -> String {
    let layout = layout.into();
    let overview = overview::of(compared, if all { Detail::All } else { Detail::Main });

    let full = write(compared, &overview, all, layout, false);
    if all || full.lines().count() <= SCREEN {
        return full;
    }
    let short = write(compared, &overview, all, layout, true);
    if short.lines().count() < full.lines().count() { short } else { full }
}

/// Writes the verdict, the tables, the notes and the replay commands. With `all`, nothing is shortened.
fn write(
    compared: &Compared,
    overview: &Overview,
    all: bool,
    layout: Layout,
    has_footnotes: bool,
) -> String {
    let lines = |style, text: &str| {
        String::from_iter(
            wrap(text, layout.width).iter().map(|line| layout.colour.paint(style, line) + "\n"),
        )
    };

    // The verdict comes first. If no run was completed, there is nothing more to show.
    let (word, style) = crate::text::headline::word(overview.verdict);
    let mut out = lines(style, &format!("{word} {}", overview.sentences[0]));
    if compared.contenders.iter().all(|contender| contender.summary.seeds.run == 0) {
        return out;
    }
    out.extend(overview.sentences[1..].iter().map(|sentence| lines(NAME, sentence)));

    // Each main table is followed by the footnotes that it needs to fit the terminal.
    let mut shown = Vec::new();
    for whole in &overview.tables {
        let (fitted, marks) =
            if all { (whole.clone(), String::new()) } else { fit(whole, layout, has_footnotes) };
        out += &table(&fitted, layout);
        out += &lines(DIM, &marks);
        shown.push(fitted);
    }

    // A fitted table may lack the ranges and the ratios, so it needs a legend of its own.
    out += &lines(DIM, &overview::legend(&shown));
    out += &tables::text(&details::of(compared, overview, all), layout);
    out.push('\n');
    out.extend(overview.notes.iter().map(|note| lines(Style::new(), note)));

    out + &replay_commands(compared, overview, all, layout)
}

/// Lists the replay commands. A long list is cut to one, unless `all` are wanted or a promise has failed.
fn replay_commands(compared: &Compared, overview: &Overview, all: bool, layout: Layout) -> String {
    let is_broken = overview.verdict == Verdict::Broken;

    let mut out = String::new();
    let commands = details::commands(compared, overview);
    let shown = if all || is_broken || commands.len() <= COMMANDS { commands.len() } else { 1 };
    for (failure, command) in &commands[..shown] {
        for line in wrap(&format!("{failure}."), layout.width) {
            out += &format!("{line}\n");
        }
        out += &format!("Replay it:  {command}\n");
    }
    if shown < commands.len() {
        let more = counted((commands.len() - shown) as u64, "more violation");
        out += &format!("--verbose shows how to replay {more}.\n");
    }
    out
}

/// The value, the spread and the ratio.
pub(super) fn line(cell: &Cell) -> String {
    Vec::from_iter(
        [&*cell.text, &cell.spread, &cell.ratio].into_iter().filter(|part| !part.is_empty()),
    )
    .join(" ")
}

/// The fullest form of a table that needs the fewest blocks, with the text that explains its marks.
fn fit(table: &Table, layout: Layout, has_footnotes: bool) -> (Table, String) {
    let mut best = if has_footnotes {
        narrow::of(table, Without::Nothing)
    } else {
        (table.clone(), String::new())
    };
    for without in [Without::Ranges, Without::RangesAndRatios] {
        let narrow = narrow::of(table, without);
        if Grid::of(&narrow.0, layout).blocks.len() < Grid::of(&best.0, layout).blocks.len() {
            best = narrow;
        }
    }
    best
}

/// Where the columns of a table stand.
struct Grid {
    /// The width of the labels.
    left: usize,
    widths: Vec<usize>,
    /// The columns that stand side by side.
    blocks: Vec<std::ops::Range<usize>>,
}

impl Grid {
    /// Notes and heads are wrapped only as far as that saves a block.
    fn of(table: &Table, layout: Layout) -> Grid {
        let Table { heads, rows, .. } = table;
        let left = rows.iter().map(|row| width(&row.label) + 2).max().unwrap_or(0);
        let mut room = layout.width.saturating_sub(left);

        // Try ever narrower notes, and keep the widest that need the fewest blocks.
        let mut best: Vec<usize> = Vec::new();
        for max in NOTE.rev() {
            let widths =
                Vec::from_iter((0..heads.len()).map(|column| column_width(table, column, max)));
            if best.is_empty() || blocks(&widths, room).len() < blocks(&best, room).len() {
                best = widths;
            }
        }

        // Three columns stay together, even if a few lines get too long.
        if heads.len() <= 3 && layout.width >= WIDTH {
            room = room.max(Layout::WIDEST.saturating_sub(left));
        }
        Grid { left, blocks: blocks(&best, room), widths: best }
    }
}

/// Returns the width of a column with its gap, if its head and its notes are wrapped at about `max` characters.
fn column_width(table: &Table, column: usize, max: usize) -> usize {
    let head = head_lines(&table.heads[column], max);
    let mut widest = head.iter().map(|line| width(line)).max().unwrap_or(0);
    for cell in table.rows.iter().map(|row| &row.cells[column]) {
        let notes = width(&cell.notes.join(", ")).min(max.max(12));
        widest = widest.max(width(&line(cell))).max(notes);
    }
    widest + 2
}

/// A head in lines of at most this width. It breaks only after a hyphen or a space.
fn head_lines(head: &str, max: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in whole(head).split_inclusive(['-', ' ']) {
        match lines.last_mut() {
            Some(line) if width(line) + width(word) <= max => *line += word,
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}

/// Draws a table. Columns that do not fit beside each other continue in another block below.
fn table(table: &Table, layout: Layout) -> String {
    let grid = Grid::of(table, layout);
    let mut out = String::new();
    for columns in grid.blocks.clone() {
        out.push('\n');
        let mut block = Block { grid: &grid, columns, layout, out: &mut out };
        block.write_heading(&whole(&table.title));
        block.write_heads(table);

        // Start each new group with its name. That of the first group stands beside the heads.
        for (index, row) in table.rows.iter().enumerate() {
            if index > 0 && table.rows[index - 1].group != row.group {
                block.write_heading(&row.group);
            }
            block.write_row(&row.label, &row.cells);
        }
    }
    out
}

/// Writes the columns of a table that stand side by side.
struct Block<'a> {
    grid: &'a Grid,
    columns: std::ops::Range<usize>,
    layout: Layout,
    out: &'a mut String,
}

impl Block<'_> {
    /// Writes a line that has only a label.
    fn write_heading(&mut self, text: &str) {
        self.write_line(text, NAME, &|_| Default::default());
    }

    /// Writes the heads of the columns. They all end in the line that names the first group.
    fn write_heads(&mut self, table: &Table) {
        let widths = &self.grid.widths;
        let head = |column: usize| head_lines(&table.heads[column], widths[column] - 2);
        let height = self.columns.clone().map(|column| head(column).len()).max().unwrap_or(0);
        for above in (0..height).rev() {
            let label = if above == 0 { &table.rows[0].group } else { "" };
            self.write_line(label, NAME, &|column| {
                let lines = head(column);
                let line = lines.iter().nth_back(above).map_or("", |line| line.trim_end());
                (line.to_owned(), NAME)
            });
        }
    }

    /// Writes the values of a row, and below them their notes.
    fn write_row(&mut self, label: &str, cells: &[Cell]) {
        let value = |column: usize| (line(&cells[column]), style(cells[column].tone));
        self.write_line(&format!("  {label}"), Style::new(), &value);

        let widths = &self.grid.widths;
        let notes = |column: usize| wrap(&cells[column].notes.join(", "), widths[column] - 2);
        let height = self.columns.clone().map(|column| notes(column).len()).max().unwrap_or(0);
        for line in 0..height {
            let note = |column| (notes(column).get(line).cloned().unwrap_or_default(), DIM);
            self.write_line("", DIM, &note);
        }
    }

    /// Writes a label, and the text that `cell` gives for each column. It skips an empty line.
    fn write_line(&mut self, label: &str, style: Style, cell: &dyn Fn(usize) -> (String, Style)) {
        let mut line = self.layout.colour.paint(style, label);
        let mut used = width(label);
        let mut start = self.grid.left + 2;
        for column in self.columns.clone() {
            let (text, style) = cell(column);
            if !text.is_empty() {
                line += &pad("", start.saturating_sub(used));
                line += &self.layout.colour.paint(style, &text);
                used = start + width(&text);
            }
            start += self.grid.widths[column];
        }
        if used > 0 {
            self.out.push_str(&line);
            self.out.push('\n');
        }
    }
}

fn style(tone: Tone) -> Style {
    match tone {
        Tone::Good => GOOD,
        Tone::Bad => BAD,
        _ => Style::new(),
    }
}
