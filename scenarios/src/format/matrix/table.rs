//! The layouts of a table of round trips: a matrix or a list of pairs, in CSV or in Markdown.

use super::times::{self, is_among};
use super::{clip, plain};
use csv::StringRecord;
use sim_core::Span;
use std::collections::BTreeMap;

const NO_SITES: &str = "its first line names no sites; write them there and in the first column, \
    or write the columns from, to and ms";

/// Words in the headings of a list of pairs.
const SOURCE: &str = "from source src origin";
const TARGET: &str = "to destination dest dst target";
/// If there are several further columns, the first of these lists that fits any must fit only one.
const VALUE: [&str; 3] = ["median p50", "avg average mean", "rtt latency ping trip ms"];

pub(super) struct Table {
    /// Without the headings, by the plain name from which their round trips start.
    rows: BTreeMap<String, Vec<StringRecord>>,
    source: usize,
    layout: Layout,
    unit: Option<Span>,
    /// The sign that would separate thousands.
    pub thousands: char,
}

enum Layout {
    /// Each column after the first is for a site.
    Matrix { headings: StringRecord },
    /// The places of the columns.
    Pairs { target: usize, value: usize },
}

/// The cells of a table, and the lines of text around it.
#[derive(Default)]
struct Grid {
    rows: Vec<StringRecord>,
    captions: Vec<String>,
    has_semicolons: bool,
}

pub(super) fn all_in(text: &str) -> Result<Vec<Table>, String> {
    let grids = if text.lines().any(is_rule) { markdown(text) } else { vec![spreadsheet(text)] };
    grids.into_iter().map(Table::of).collect()
}

/// Whether this is the line below the headings of a Markdown table.
fn is_rule(line: &str) -> bool {
    line.contains('|') && line.contains('-') && line.chars().all(|sign| "|-: \t".contains(sign))
}

/// The tables of a Markdown text. Each gets the lines outside of tables that name a unit as its captions.
fn markdown(text: &str) -> Vec<Grid> {
    let lines = Vec::from_iter(text.lines().map(str::trim));
    let captions =
        lines.iter().filter(|line| !line.contains('|') && !times::units_in(line).is_empty());
    let mut captions = Vec::from_iter(captions.map(|line| (*line).to_owned()));
    captions.dedup_by_key(|line| times::units_in(line));
    // Two different units are an error already.
    captions.truncate(2);

    let mut grids: Vec<Grid> = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        if !line.contains('|') || is_rule(line) {
            continue;
        }
        if lines.get(index + 1).is_some_and(|next| is_rule(next)) {
            grids.push(Grid { captions: captions.clone(), ..Grid::default() });
        }

        let line = line.strip_prefix('|').unwrap_or(line);
        let line = line.replace(['*', '`', '\\'], "").replace("&lt;", "<");
        if let Some(grid) = grids.last_mut() {
            grid.rows.push(line.split('|').map(str::trim).collect());
        }
    }
    grids
}

fn spreadsheet(text: &str) -> Grid {
    // Excel can name its separator in the first line.
    let text = text.trim_start_matches(['\r', '\n']);
    let text = text.strip_prefix("sep=").and_then(|rest| rest.get(1..)).unwrap_or(text);

    let grids = [b'|', b',', b';', b'\t'].map(|separator| separated(text, separator));
    let size = |grid: &Grid| (grid.rows.len(), grid.rows.first().map_or(0, width));
    grids.into_iter().max_by_key(size).unwrap_or_default()
}

fn separated(text: &str, separator: u8) -> Grid {
    let mut reader = csv::ReaderBuilder::new();
    reader.delimiter(separator).has_headers(false).flexible(true).trim(csv::Trim::All);

    let mut grid = Grid { has_semicolons: separator == b';', ..Grid::default() };
    for row in reader.from_reader(text.as_bytes()).into_records().flatten() {
        if width(&row) > 1 {
            grid.rows.push(row);
        } else {
            grid.captions.push(cell(&row, 0).to_owned());
        }
    }
    grid
}

/// The number of cells without the empty ones at the end.
fn width(row: &StringRecord) -> usize {
    (0..row.len()).rfind(|index| !row[*index].is_empty()).map_or(0, |index| index + 1)
}

fn cell(row: &StringRecord, column: usize) -> &str {
    row.get(column).unwrap_or_default()
}

fn is_name(cell: &str) -> bool {
    cell.contains(char::is_alphabetic) && times::read(cell, None, ' ').is_err()
}

/// Returns the columns of the source, the target and the time, if these rows are a list of pairs.
fn columns_of_pairs(rows: &[StringRecord]) -> Result<Option<[usize; 3]>, String> {
    // Find the two columns of sites by their headings. Three columns need no headings.
    let headings = &rows[0];
    let is_headed = |column: usize, list: &str| {
        times::words(&headings[column]).iter().any(|word| is_among(word, list))
    };
    let columns = || 0..width(headings);
    let source = columns().find(|column| is_headed(*column, SOURCE));
    let target = columns().find(|column| Some(*column) != source && is_headed(*column, TARGET));

    let (source, target) = match source.zip(target) {
        Some(both) => both,
        None if width(headings) == 3 => (0, 1),
        None => return Ok(None),
    };

    // Require names in three quarters of the target column. In a matrix, that column would have numbers.
    let names = rows.iter().filter(|row| is_name(cell(row, target))).count();
    if 4 * names < 3 * rows.len() {
        return Ok(None);
    }

    // Of the other columns, prefer those whose heading names a round trip. `VALUE` has the best words first.
    let mut values = Vec::from_iter(columns().filter(|column| ![source, target].contains(column)));
    for words in VALUE {
        if values.iter().any(|column| is_headed(*column, words)) {
            values.retain(|column| is_headed(*column, words));
            break;
        }
    }
    match values[..] {
        [value] => Ok(Some([source, target, value])),
        _ => Err("it is not clear which column has the round trips; keep only the columns from, to and ms".into()),
    }
}

impl Table {
    /// Recognizes the layout and the unit of a grid of cells.
    fn of(Grid { mut rows, mut captions, has_semicolons }: Grid) -> Result<Table, String> {
        let headings = rows.first().ok_or(NO_SITES)?.clone();
        if let Some(row) = rows.iter().find(|row| width(row) > width(&headings)) {
            return Err(format!(
                "the row `{}` has more cells than the first line; start that line with an empty cell, \
                 and write decimals with a point",
                clip(&row[0], 60)
            ));
        }

        let (source, layout, heading_of_times) = match columns_of_pairs(&rows)? {
            Some([source, target, value]) => {
                (source, Layout::Pairs { target, value }, cell(&headings, value).to_owned())
            }
            None => {
                let corner = cell(&headings, 0).to_owned();
                (0, Layout::Matrix { headings }, corner)
            }
        };

        // Remove the row of headings, which a list of pairs may lack. It may state the unit, like a caption.
        if matches!(layout, Layout::Matrix { .. }) || is_name(&heading_of_times) {
            captions.push(heading_of_times);
            rows.remove(0);
        }

        let mut units = Vec::from_iter(captions.iter().flat_map(|text| times::units_in(text)));
        units.dedup();
        if units.len() > 1 {
            return Err(
                "its headings state different units; keep only that of the round trips".into()
            );
        }

        // Index the rows by the site at which their round trips start.
        let mut by_source = BTreeMap::<_, Vec<_>>::new();
        for row in rows {
            by_source.entry(plain(cell(&row, source))).or_default().push(row);
        }
        // Spreadsheets separate cells with semicolons where the decimal sign is a comma.
        let thousands = if has_semicolons { '.' } else { ',' };
        Ok(Table { rows: by_source, source, layout, unit: units.pop(), thousands })
    }

    /// The names from which round trips start, and those to which they go.
    pub(crate) fn names(&self) -> [Vec<&str>; 2] {
        let column =
            |index| Vec::from_iter(self.rows.values().flatten().map(|row| cell(row, index)));
        let mut targets = match &self.layout {
            Layout::Pairs { target, .. } => column(*target),
            Layout::Matrix { headings } => {
                headings.iter().skip(1).map(|heading| times::split_unit(heading).0).collect()
            }
        };
        targets.retain(|name| !name.is_empty());
        [column(self.source), targets]
    }

    /// All cells for one direction, each with the unit of its headings.
    pub(crate) fn cells(&self, from: &str, to: &str) -> Vec<(&str, Option<Span>)> {
        let to = plain(to);
        let mut cells = Vec::new();
        for row in self.rows.get(&plain(from)).into_iter().flatten() {
            match &self.layout {
                Layout::Pairs { target, value } => {
                    if plain(cell(row, *target)) == to {
                        cells.push((cell(row, *value), self.unit));
                    }
                }
                Layout::Matrix { headings } => {
                    for (heading, cell) in headings.iter().zip(row).skip(1) {
                        let (name, unit) = times::split_unit(heading);
                        if plain(name) == to {
                            cells.push((cell, unit.or(self.unit)));
                        }
                    }
                }
            }
        }
        cells
    }
}
