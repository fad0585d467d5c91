//! A table that is too large for a terminal. It keeps the values, and puts the notes below.

use super::cells::NO_PROMISE;
use results::compared::table::Table;

/// What a narrow table leaves out.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Without {
    Nothing,
    Ranges,
    RangesAndRatios,
}

/// Returns the narrow table, and the text that explains its marks.
pub(super) fn of(table: &Table, without: Without) -> (Table, String) {
    let mut table = table.clone();
    let mut notes: Vec<String> = Vec::new();
    let mut has_maybe = false;

    for cell in table.rows.iter_mut().flat_map(|row| &mut row.cells) {
        // Leave out what does not fit.
        if without != Without::Nothing {
            cell.spread.clear();
        }
        if without == Without::RangesAndRatios {
            cell.ratio.clear();
            if cell.text == NO_PROMISE {
                cell.text = "maybe".to_owned();
                has_maybe = true;
            }
        }

        // Replace the notes by a footnote mark such as `[1]`. Equal notes share their number.
        let note = std::mem::take(&mut cell.notes).join(", ");
        if !note.is_empty() {
            let index = match notes.iter().position(|known| *known == note) {
                Some(index) => index,
                None => {
                    notes.push(note);
                    notes.len() - 1
                }
            };
            cell.text += &format!("[{}]", index + 1);
        }
    }

    // The text lists the footnotes, and says what was left out.
    let mut text = String::new();
    for (index, note) in notes.iter().enumerate() {
        text += &format!("[{}] {note}. ", index + 1);
    }
    if has_maybe {
        text += "\"maybe\" means not promised, although no run failed. ";
    }
    text += match without {
        Without::Nothing => "",
        Without::Ranges => "--verbose adds the ranges.",
        Without::RangesAndRatios => "--verbose adds the ranges and ratios.",
    };
    (table, text)
}
