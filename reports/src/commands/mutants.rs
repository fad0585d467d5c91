//! Which planted bugs were found, and by which checker.

use crate::colour::{BAD, DIM, GOOD, NAME};
use crate::layout::Layout;
use crate::words::{count, counted, cut, pad, width, wrap};
use results::CompactSort;
use std::fmt::Write;

pub use results::json::mutants::Race;

/// One planted bug, and whether a checker found it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MutantRow {
    /// The protocol with the bug.
    pub protocol: String,
    /// The id of the bug.
    pub id: String,
    /// What is wrong, in one sentence.
    pub summary: String,
    /// The source that describes the bug.
    pub origin: String,
    /// The property that it violates.
    pub breaks: String,
    /// Whether a checker found it.
    pub caught: bool,
    /// The property whose checker found it first.
    pub by: Option<String>,
    /// How many seeds ran.
    pub seeds: u64,
    /// The seed that showed it.
    pub seed: Option<u64>,
    /// The scenario that showed it.
    pub scenario: Option<String>,
    /// The results of uniform and of guided search, if both searched for it.
    pub races: Option<(Race, Race)>,
}

/// Returns the table of planted bugs. The bugs that no checker found are last. With `verbose`, it describes each bug.
pub fn table(rows: &[MutantRow], verbose: bool, layout: impl Into<Layout>) -> String {
    let layout: Layout = layout.into();
    let mut out = String::new();
    let widths = Widths::of(rows, layout);

    // Write one row for each bug, the found ones first, and then the total.
    let (caught, missed): (Vec<&MutantRow>, Vec<&MutantRow>) =
        rows.iter().partition(|row| row.caught);
    for row in caught.iter().chain(&missed) {
        write_row(&mut out, row, &widths, layout);
        if verbose {
            write_description(&mut out, row, layout);
        }
    }

    if !rows.is_empty() {
        out.push('\n');
    }
    let found = count(caught.len() as u64);
    let _ = writeln!(out, "{found} of {} found", counted(rows.len() as u64, "planted bug"));

    // After a race of the two kinds of search, explain its numbers and say which kind has won.
    if widths.is_race {
        let mut text =
            "Each number is how many runs a search needed to find the bug, as the median of all searches.".to_owned();
        let mut races =
            rows.iter().filter_map(|row| row.races).flat_map(|(uniform, guided)| [uniform, guided]);
        if let Some(Race { caught, of, .. }) =
            races.find(|race| (1..race.of).contains(&race.caught))
        {
            text += &format!(" `({caught}/{of})` means that {caught} of {of} searches found it.");
        }
        out.extend(wrap(&text, layout.width).into_iter().map(|line| line + "\n"));
    }
    if let Some((factor, hard)) = gain(rows) {
        let of = if hard == 1 { "bug" } else { "bugs" };
        let text = format!(
            "Guided search needs {factor:.2} times as many runs as uniform search. This is the \
             median over the {hard} {of} for which uniform search needs more than {HARD} runs."
        );
        out.extend(wrap(&text, layout.width).into_iter().map(|line| line + "\n"));
    }
    out
}

/// The widths of the columns of the bugs and of the checkers, including their gaps.
struct Widths {
    names: usize,
    checkers: usize,
    /// A race has no column of checkers. It shows two numbers instead.
    is_race: bool,
}

impl Widths {
    fn of(rows: &[MutantRow], layout: Layout) -> Widths {
        let column = |of: &dyn Fn(&MutantRow) -> usize| rows.iter().map(of).max().unwrap_or(0) + 2;
        let names = column(&|row| width(&name(row))).min(layout.width * 44 / 100);
        let is_race = rows.iter().any(|row| row.races.is_some());
        let checkers = match is_race {
            true => 0,
            false => column(&|row| width(&checker(row))).min(layout.width * 34 / 100),
        };
        Widths { names, checkers, is_race }
    }
}

/// Writes whether a bug was caught, by which checker, and when.
fn write_row(out: &mut String, row: &MutantRow, widths: &Widths, layout: Layout) {
    let Widths { names, checkers, is_race } = *widths;
    let (word, style) = if row.caught { ("CAUGHT", GOOD) } else { ("MISSED", BAD) };
    let word = layout.colour.paint(style, word);
    let bug = layout.colour.paint(NAME, &pad(&cut(&name(row), names - 2), names));
    let by = match is_race {
        true => String::new(),
        false => pad(&cut(&checker(row), checkers - 2), checkers),
    };

    // If a word of the last column does not fit beside the others, this column starts on a line of its own.
    let when = when(row);
    let longest = when.split(' ').map(width).max().unwrap_or(0);
    let is_beside = 8 + names + checkers + longest <= layout.width;
    let column = if is_beside { 8 + names + checkers } else { 8 };
    let mut when = wrap(&when, layout.width.saturating_sub(column)).into_iter();
    let first = if is_beside { when.next() } else { None };

    let line = format!("{word}  {bug}{by}{}", first.unwrap_or_default());
    let _ = writeln!(out, "{}", line.trim_end());
    for line in when {
        let _ = writeln!(out, "{}{line}", " ".repeat(column));
    }
}

/// Writes what a bug is, what it violates, and where it comes from.
fn write_description(out: &mut String, row: &MutantRow, layout: Layout) {
    let breaks = match row.caught && !row.breaks.is_empty() {
        true => format!("violates {}", row.breaks),
        false => String::new(),
    };
    for text in [&row.summary, &breaks, &row.origin].into_iter().filter(|text| !text.is_empty()) {
        for line in wrap(text, layout.width - 8) {
            let _ = writeln!(out, "        {}", layout.colour.paint(DIM, &line));
        }
    }
}

/// A bug is hard when uniform search needs more runs than this. For other bugs, the number is mostly random.
const HARD: u64 = 50;

/// How many times as many runs guided search needs for hard bugs, as the median, and the number of hard bugs.
fn gain(rows: &[MutantRow]) -> Option<(f64, usize)> {
    let hard = rows.iter().filter_map(|row| row.races).filter(|(uniform, _)| uniform.median > HARD);
    let mut factors: Vec<f64> =
        hard.map(|(uniform, guided)| guided.median as f64 / uniform.median as f64).collect();
    factors.compact_sort_by(f64::total_cmp);
    Some((*factors.get(factors.len() / 2)?, factors.len()))
}

fn name(row: &MutantRow) -> String {
    format!("{}/{}", row.protocol, row.id)
}

fn checker(row: &MutantRow) -> String {
    match &row.by {
        Some(by) => by.clone(),
        None => format!("should violate {}", row.breaks),
    }
}

fn when(row: &MutantRow) -> String {
    if let Some((uniform, guided)) = &row.races {
        return format!("uniform {}guided {}", pad(&runs(uniform), 18), runs(guided));
    }
    let scenario = row.scenario.as_ref().map(|name| format!(" of {name}")).unwrap_or_default();
    match row.seed {
        Some(seed) => format!("seed {seed}{scenario}"),
        None => format!("not found in {}{scenario}", counted(row.seeds, "seed")),
    }
}

/// How many runs one kind of search needed for a bug, and how many searches found it unless all did.
fn runs(race: &Race) -> String {
    let median = count(race.median);
    let of = race.of;
    match race.caught {
        0 => format!("never in {median}"),
        caught if caught <= of / 2 => format!(">{median} ({caught}/{of})"),
        caught if caught < of => format!("{median} ({caught}/{of})"),
        _ => median,
    }
}
