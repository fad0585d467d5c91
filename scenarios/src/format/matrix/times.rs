//! The times in the cells of a table of round trips, and the units in its headings.

use sim_core::Span;
use std::collections::BTreeSet;

const MILLISECOND: Span = Span::millis(1);
const UNITS: [(Span, &str); 4] = [
    (Span::secs(1), "s sec secs second seconds"),
    (MILLISECOND, "ms msec msecs millis millisecond milliseconds"),
    (Span::micros(1), "us µs μs usec usecs micros microsecond microseconds"),
    (Span(1), "ns nsec nanos nanosecond nanoseconds"),
];
/// The words that can come before a unit in a heading.
const BEFORE_UNIT: &str =
    "in unit units rtt latency delay time ping trip trips avg average mean median p50";
/// What tables have where nothing was measured.
const BLANKS: [&str; 12] =
    ["", "-", "--", "–", "—", "n/a", "#n/a", "na", "nan", "null", "none", "x"];

#[derive(Clone, Copy)]
pub(super) struct Trip {
    pub length: Span,
    /// Whether the cell or a heading states the unit.
    pub has_unit: bool,
}

pub(super) fn is_among(word: &str, list: &str) -> bool {
    list.split(' ').any(|known| known.eq_ignore_ascii_case(word))
}

pub(super) fn words(text: &str) -> Vec<&str> {
    text.split(|sign: char| !sign.is_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

fn unit_named(word: &str) -> Option<Span> {
    // In capitals, these are places.
    if ["US", "NS"].contains(&word) {
        return None;
    }
    UNITS.iter().find(|(_, names)| is_among(word, names)).map(|(unit, _)| *unit)
}

/// The units that a heading states, as in `RTT (s)` or `latency_us`. `Region(s)` and `every 5 seconds` state none.
pub(super) fn units_in(heading: &str) -> Vec<Span> {
    let words = words(heading);
    let bracketed = bracketed_words(heading);
    let mut units = Vec::new();
    for (index, word) in words.iter().enumerate() {
        let Some(unit) = unit_named(word) else { continue };
        let is_announced = index == 0 || is_among(words[index - 1], BEFORE_UNIT);
        let is_clear = word.len() > 2 || *word == "ms" || index + 1 == words.len();
        let is_bracketed = bracketed.contains(word);
        let is_ordinal = word.eq_ignore_ascii_case("second") && index + 1 < words.len();
        if is_announced && is_clear && !is_ordinal || is_bracketed {
            units.push(unit);
        }
    }
    units
}

/// The texts that stand alone in brackets. A round bracket counts only after a space.
fn bracketed_words(heading: &str) -> BTreeSet<&str> {
    let mut all = BTreeSet::new();
    for (open, close) in [(" (", ')'), ("[", ']')] {
        for rest in heading.split(open).skip(1) {
            all.extend(rest.split_once(close).map(|(inside, _)| inside));
        }
    }
    all
}

/// `Tokyo (ms)` as a name and a unit. In `Jackson (MS)`, the brackets belong to the name.
pub(super) fn split_unit(heading: &str) -> (&str, Option<Span>) {
    if let Some(open) = heading.strip_suffix([')', ']'])
        && let Some((name, word)) = open.rsplit_once(['(', '['])
        && word == word.to_lowercase()
        && word != "us"
        && let Some(unit) = unit_named(word)
    {
        return (name.trim_end(), Some(unit));
    }
    (heading, None)
}

/// Reads the round trip in a cell; none if nothing was measured. `unit` is that of the headings. Without any unit, a
/// number means milliseconds.
pub(super) fn read(
    cell: &str,
    unit: Option<Span>,
    thousands: char,
) -> Result<Option<Trip>, &'static str> {
    let text = cell.to_lowercase().replace(char::is_whitespace, "");
    if BLANKS.contains(&&*text) {
        return Ok(None);
    }

    // Split the cell into a number and a unit. Its own unit wins over that of the headings.
    let time = text.trim_start_matches(['<', '~', '≈']);
    let digits = time.trim_end_matches(char::is_alphabetic);
    let own_unit = unit_named(&time[digits.len()..]);
    let number = if own_unit.is_some() { digits } else { time };
    let stated = own_unit.or(unit);
    let unit = stated.unwrap_or(MILLISECOND);
    if may_have_thousands(number, thousands, unit) {
        return Err(
            "has an ambiguous separator; write at most two decimals, and no thousands separator",
        );
    }

    // Read a plain number, or else a time as scenario files write it.
    let mut trip = match number.replace(',', ".").parse::<f64>() {
        Ok(count @ 0.0..1e12) => Trip {
            length: Span((count * unit.0 as f64).round() as u64),
            has_unit: stated.is_some(),
        },
        _ => {
            let length =
                time.parse().map_err(|_| "is not a time; write milliseconds, such as 65 or 0.5")?;
            Trip { length, has_unit: true }
        }
    };

    // For an upper limit such as `<1`, take half of it.
    if text.starts_with('<') {
        trip.length.0 /= 2;
    }

    // A matrix often has 0 where nothing was measured.
    Ok((trip.length > Span::ZERO).then_some(trip))
}

/// Whether both readings of a number such as `1,080` are plausible.
fn may_have_thousands(number: &str, separator: char, unit: Span) -> bool {
    let Some((whole, rest)) = number.split_once(separator) else { return false };
    let max_digits = if unit < MILLISECOND { 3 } else { 1 };
    unit <= MILLISECOND
        && (1..=max_digits).contains(&whole.len())
        && whole != "0"
        && rest.len() == 3
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A search of the whole line for each of its words would not end.
    #[test]
    fn a_long_line_is_read_in_one_pass() {
        let line = "word s ".repeat(100_000) + "Region(s) [us]";
        assert_eq!(units_in(&line), [Span::micros(1)]);
    }
}
