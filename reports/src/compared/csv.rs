//! The tables of a comparison for a spreadsheet.

use crate::measures::{text, whole};
use results::compared::Compared;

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
            // A ratio is stored in thousandths.
            let scale = if row.unit == "ratio" { 1e3 } else { 1.0 };

            for (cell, head) in row.cells.iter().zip(&table.heads) {
                // A record has the names and the text of the cell, then its median, minimum and maximum, then its
                // remarks.
                let words = [
                    &table.title,
                    &row.group,
                    &row.label,
                    &row.measure,
                    head,
                    &cell.text,
                    &row.unit,
                ]
                .map(|word| text(word));
                let numbers = cell
                    .values
                    .map(|all| all.map(|value| (value as f64 / scale).to_string()))
                    .unwrap_or_default();
                let rest = [
                    cell.times.map_or(cell.ratio.clone(), |times| format!("{times:.3}")),
                    text(&cell.notes.join(", ")),
                    text(&cell.spread),
                ];

                let _ = out.write_record(words.iter().chain(&numbers).chain(&rest));
            }
        }
    }
    whole(out)
}
