//! Numbers, times and lists in the form that people write them.

use results::summary::Summary;
pub use results::words::{count, either, join};
use results::{Span, Time};
use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};
use unicode_width::UnicodeWidthChar;

/// The maximum length of a line when there is no terminal, in columns.
pub const WIDTH: usize = 100;

/// From this length on, times have days, hours and minutes.
pub(crate) const LONG: Span = Span::secs(3_600);

/// A number and what it counts: `1 seed`, `12 seeds`.
pub fn counted(n: u64, what: &str) -> String {
    format!("{} {what}{}", count(n), if n == 1 { "" } else { "s" })
}

/// The numbers that the seeds have chosen: `5 nodes`, `4 or 12 clients`.
pub fn drawn(numbers: &[u32], what: &str) -> String {
    match numbers {
        [] | [0] => format!("no {what}s"),
        [one] => counted((*one).into(), what),
        several => {
            let several: Vec<String> = several.iter().map(|n| count((*n).into())).collect();
            format!("{} {what}s", either(&several))
        }
    }
}

/// A time with two digits or in whole units: `6.1ms`, `341ms`, `1.9s`, `11d16h`. It is rounded.
pub fn brief(span: Span) -> String {
    if span >= Span::secs(24 * 3_600) {
        return span.short();
    }

    let unit_of = |ns: u64| match ns {
        0..1_000 => ("ns", 1),
        1_000..1_000_000 => ("us", 1_000),
        1_000_000..1_000_000_000 => ("ms", 1_000_000),
        1_000_000_000..60_000_000_000 => ("s", 1_000_000_000),
        60_000_000_000..3_600_000_000_000 => ("min", 60_000_000_000),
        _ => ("h", 3_600_000_000_000),
    };

    // Round to a tenth of the unit below 10, and to the whole unit from there on.
    let (_, scale) = unit_of(span.0);
    let step = if span.0 / scale < 10 { (scale / 10).max(1) } else { scale };
    let ns = span.0.saturating_add(step / 2) / step * step;

    // A rounded value may be one of the next unit.
    let (unit, scale) = unit_of(ns);
    match (ns / scale, ns % scale * 10 / scale) {
        (whole @ 0..10, tenths @ 1..) => format!("{whole}.{tenths}{unit}"),
        (whole, _) => format!("{}{unit}", count(whole)),
    }
}

/// A time with three digits, and with `min` for minutes, because `10.1m` could also be read as millions.
pub fn spelled(span: Span) -> String {
    let text = span.short();
    let is_in_minutes = text.ends_with('m') && !text.contains(['d', 'h']);
    if is_in_minutes { text + "in" } else { text }
}

/// Thousandths as a decimal number with one decimal place, rounded: 9,812 is `9.8`.
pub fn thousandths(n: u64) -> String {
    let tenths = n.saturating_add(50) / 100;
    format!("{}.{}", count(tenths / 10), tenths % 10)
}

/// Thousandths of a byte in the largest unit of which there is at least one: `640 B`, `1.4 KiB`.
pub fn bytes(thousandths_of_a_byte: u64) -> String {
    const UNITS: [&str; 4] = ["B", "KiB", "MiB", "GiB"];
    let mut amount = thousandths_of_a_byte;
    let mut unit = 0;
    while amount >= 1_024_000 && unit + 1 < UNITS.len() {
        (amount, unit) = (amount / 1_024, unit + 1);
    }
    match unit {
        0 => format!("{} B", amount / 1_000),
        _ => format!("{} {}", thousandths(amount), UNITS[unit]),
    }
}

/// A part of all: `97/100`.
pub fn of(some: u64, all: u64) -> String {
    format!("{some}/{all}")
}

/// At most eight seeds, and the number of all others: `seeds 41, 88`.
pub fn seeds(seeds: &[u64]) -> String {
    const SHOWN: usize = 8;
    let mut text: Vec<String> = seeds.iter().take(SHOWN).map(u64::to_string).collect();
    if seeds.len() > SHOWN {
        text.push(format!("{} more", count((seeds.len() - SHOWN) as u64)));
    }
    let word = if seeds.len() == 1 { "seed" } else { "seeds" };
    format!("{word} {}", text.join(", "))
}

/// The seeds of a summary at the beginning of a sentence: `Seeds 0 to 99`, `Seed 17`.
pub(crate) fn seeds_run(summary: &Summary) -> String {
    let first = summary.first_seed;
    let run = summary.seeds.run;
    if let Some(hunt) = &summary.hunt {
        let from = hunt.seeds.0;
        let to = hunt.cut.unwrap_or(hunt.seeds.1);
        let share = hunt.shard.map(|(shard, of)| format!(", shard {shard} of {of}"));
        let last = to.saturating_sub(1);
        let seeds = match hunt.after_cut {
            0 if !hunt.is_continued => format!("Seeds {from} to {last}"),
            _ => format!("{run} seeds from {from}"),
        };
        return seeds + &share.unwrap_or_default();
    }

    match run {
        0 => "No seeds".to_owned(),
        1 => format!("Seed {first}"),
        _ => format!("Seeds {first} to {}", first.saturating_add(run - 1)),
    }
}

/// An instant to the millisecond, also in a long run, where the order of close instants matters.
pub(crate) fn instant(at: Time) -> String {
    match at.0 < LONG.0 {
        true => at.short(),
        false => Time(at.0 - at.0 % 1_000_000).to_string(),
    }
}

/// The first twelve of the sixteen digits of a digest.
pub fn digest(digest: u64) -> String {
    let mut text = format!("{digest:016x}");
    text.truncate(12);
    text
}

/// The number of columns that a text takes in a terminal.
pub fn width(text: &str) -> usize {
    text.chars().map(columns).sum()
}

fn columns(c: char) -> usize {
    c.width().unwrap_or(1)
}

/// The text, filled up with blanks to this width. A text that is too long gets two blanks.
pub(crate) fn pad(text: &str, to: usize) -> String {
    let blanks = to.checked_sub(width(text)).filter(|n| *n > 0).unwrap_or(2);
    format!("{text}{}", " ".repeat(blanks))
}

/// The text in at most this many columns. A text that is cut ends in `…`. Control characters are removed, so that a
/// message cannot move the cursor of the terminal.
pub fn cut(text: &str, to: usize) -> String {
    let text = whole(text);
    if width(&text) <= to {
        return text;
    }
    let mut used = 0;
    let fits = |c: &char| {
        used += columns(*c);
        used < to
    };
    let mut kept: String = text.chars().take_while(fits).collect();
    kept.truncate(kept.trim_end().len());
    kept.push('…');
    kept
}

/// A name that must not be cut, without control characters.
pub(crate) fn whole(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).collect()
}

/// A text for a cell of a Markdown table: on one line, and without markup.
pub(crate) fn cell(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if c.is_control() {
            out.push(' ');
            continue;
        }
        if "\\`*_[]<>|&#~!".contains(c) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}

/// The text in lines of at most this width. Only words that are too long are broken.
pub fn wrap(text: &str, to: usize) -> Vec<String> {
    let to = to.max(8);
    let mut lines = Vec::new();
    for paragraph in text.lines() {
        let paragraph: String = paragraph.chars().filter(|c| !c.is_control()).collect();
        // The author has formatted indented lines: they only change when they are too long.
        if paragraph.starts_with(' ') && width(&paragraph) <= to {
            lines.push(paragraph.trim_end().to_owned());
            continue;
        }
        let wrapped = textwrap::wrap(paragraph.trim_start_matches(' '), wrapping(to));
        lines.extend(wrapped.iter().map(|line| line.trim_end().to_owned()));
    }
    lines
}

/// Wraps a text at this width, and keeps long words whole. Lines after the first start with `indent` spaces.
pub fn fill(text: &str, to: usize, indent: usize) -> String {
    textwrap::fill(text, wrapping(to).break_words(false).subsequent_indent(&" ".repeat(indent)))
}

/// The defaults of `textwrap` depend on its features, which another crate of a user may turn on.
fn wrapping<'a>(to: usize) -> Options<'a> {
    Options::new(to)
        .wrap_algorithm(WrapAlgorithm::FirstFit)
        .word_splitter(WordSplitter::NoHyphenation)
        .word_separator(WordSeparator::AsciiSpace)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_read_as_people_write_them() {
        assert_eq!(
            ["7", "999", "1,207", "98,214"],
            [7, 999, 1_207, 98_214].map(count).each_ref()[..]
        );
        assert_eq!(brief(Span(6_123_456)), "6.1ms");
        assert_eq!(brief(Span(11_999_999)), "12ms");
        assert_eq!(brief(Span(999_600_000)), "1s");
        assert_eq!(brief(Span::secs(2)), "2s");
        assert_eq!(brief(Span::secs(1_008_000)), "11d16h");
        assert_eq!(thousandths(9_812), "9.8");
        assert_eq!(bytes(1_433_600), "1.4 KiB");
        assert_eq!(bytes(640_000), "640 B");
        assert_eq!(either(&["3", "5", "7"].map(String::from)), "3, 5 or 7");
    }

    #[test]
    fn the_largest_numbers_do_no_harm() {
        assert_eq!(thousandths(u64::MAX), "18,446,744,073,709,551.6");
        assert!(bytes(u64::MAX).ends_with("GiB"));
        assert!(brief(Span(u64::MAX)).ends_with('h'));
    }

    #[test]
    fn what_seeds_draw_is_told_as_a_choice() {
        let told = [&[][..], &[0], &[1], &[4], &[4, 12], &[3, 5, 1_000]].map(|n| drawn(n, "node"));
        let want =
            ["no nodes", "no nodes", "1 node", "4 nodes", "4 or 12 nodes", "3, 5 or 1,000 nodes"];
        assert_eq!(told, want);
    }

    #[test]
    fn lines_keep_to_their_width() {
        let long = "x".repeat(50);
        for line in wrap(&format!("a few words and {long}, and more"), 20) {
            assert!(width(&line) <= 20, "{line}");
        }
        assert_eq!(wrap("after 41,466 operations", 10), ["after", "41,466", "operations"]);
        assert_eq!(cut("a few words", 6), "a few…");
        assert_eq!(cut("\u{1b}[31mred", 20), "[31mred");
    }

    #[test]
    fn widths_count_columns() {
        assert_eq!((width("日本語"), width("e\u{301}")), (6, 1));
        assert_eq!(wrap("日本語 日本語", 10), ["日本語", "日本語"]);
        assert_eq!(cut("日本語です", 6), "日本…");
    }

    #[test]
    fn long_texts_are_wrapped_between_words() {
        assert_eq!(fill("name  one two three", 13, 6), "name  one two\n      three");
        assert_eq!(fill("a-word-that-is-too-long b", 10, 2), "a-word-that-is-too-long\n  b");
        assert_eq!(fill("  short", 10, 2), "  short");
    }

    #[test]
    fn cells_hold_no_markup() {
        assert_eq!(cell("raft/minority-leader.toml"), "raft/minority-leader.toml");
        assert_eq!(cell("a|b\n<i>[x](y) `_*"), "a\\|b \\<i\\>\\[x\\](y) \\`\\_\\*");
    }
}
