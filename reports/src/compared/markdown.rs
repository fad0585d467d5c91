//! A comparison as Markdown tables.

use super::{details, overview, text};
use crate::small::tables;
use crate::words::cell;
use results::compared::Compared;
use results::compared::table::Table;

/// The comparison as Markdown.
pub fn markdown(compared: &Compared) -> String {
    let overview = overview::of(compared, overview::Detail::Main);
    let word = crate::text::headline::word(overview.verdict).0.trim();
    let mut out = format!(
        "## {}\n\n**{word}** {}\n",
        cell(&overview.title),
        cell(&overview.sentences.join(" "))
    );

    for table in &overview.tables {
        out += &main_table(table);
    }

    // Below the tables stand the legend, the notes, the replay commands and the details.
    for note in [&overview.legend].into_iter().chain(&overview.notes) {
        out += &format!("\n{}\n", cell(note));
    }
    for (label, command) in details::commands(compared, &overview) {
        out += &format!("\n{}. Replay it:\n\n    {}\n", cell(&label), crate::words::whole(command));
    }
    out + &tables::markdown(&details::of(compared, &overview, true))
}

/// A table with one column for each contender. Each group of rows starts with its name in bold.
fn main_table(table: &Table) -> String {
    let columns = table.heads.len();
    let heads = String::from_iter(table.heads.iter().map(|head| format!(" {} |", cell(head))));
    let mut out = format!("\n| {} |{heads}\n|---|{}\n", cell(&table.title), "---|".repeat(columns));

    for group in table.rows.chunk_by(|row, next| row.group == next.group) {
        out += &format!("| **{}** |{}\n", group[0].group, " |".repeat(columns));
        for row in group {
            let cells = row
                .cells
                .iter()
                .map(|value| cell(&[&[text::line(value)], &value.notes[..]].concat().join(", ")));
            out += &format!("| {} | {} |\n", cell(&row.label), Vec::from_iter(cells).join(" | "));
        }
    }
    out
}
