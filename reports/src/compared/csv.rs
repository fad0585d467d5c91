//! The tables of a comparison for a spreadsheet.

use crate::measures::{text, whole};
use results::compared::Compared;
use results::compared::table::{Cell, Row};

const COLUMNS: &str =
    "table,group,row,measure,contender,text,unit,median,smallest,largest,ratio,notes,spread";

/// A line for each cell. Times are nanoseconds.
pub fn csv(compared: &Compared) -> String {
    let mut out = ::csv::Writer::from_writer(Vec::new());
    // Writing into memory cannot fail.
    let _ = out.write_record(COLUMNS.split(','));

    let overview = super::overview::of(compared, super::overview::Detail::Stable);
    for table in overview.tables {
        for row in &table.rows {
            for (cell, head) in row.cells.iter().zip(&table.heads) {
                let _ = out.write_record(record_of_cell(&table.title, row, head, cell));
            }
        }
    }
    whole(out)
}

/// Returns the fields of a cell: its names and its text, then its median, minimum and maximum, then its remarks.
fn record_of_cell(title: &str, row: &Row, head: &str, cell: &Cell) -> Vec<String> {
    let words = [title, &row.group, &row.label, &row.measure, head, &cell.text, &row.unit];
    let mut record = Vec::from(words.map(text));

    // A ratio is stored in thousandths.
    let scale = if row.unit == "ratio" { 1e3 } else { 1.0 };
    let numbers = match cell.values {
        Some(values) => values.map(|value| (value as f64 / scale).to_string()),
        None => Default::default(),
    };
    record.extend(numbers);

    record.push(cell.times.map_or(cell.ratio.clone(), |times| format!("{times:.3}")));
    record.push(text(&cell.notes.join(", ")));
    record.push(text(&cell.spread));
    record
}
