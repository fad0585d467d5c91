//! The verdict on a recorded history, as text and as an HTML page.

use crate::Colour;
use crate::colour::{BAD, DIM, GOOD, NAME, WARN};
use crate::page::filled;
use crate::words::{brief, count, counted, cut, width, wrap};
use results::Span;
use results::json::check::{Bar, Checked, Cited, Figure};
use results::measure::Unit;
use results::outcome::Verdict;
use serde::Serialize;

/// The maximum number of operations in a list.
const LISTED: usize = 20;

/// A verdict in words.
pub fn word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Holds => "holds",
        Verdict::Broken => "broken",
        Verdict::Unknown => "undecided",
        Verdict::NotJudged => "not judged",
    }
}

/// Returns the report for people. Sentences are wrapped at `columns`.
pub fn text(checked: &Checked, colour: Colour, columns: usize) -> String {
    let Checked { file, model, level, verdict, why, conflict, order, order_end, .. } = checked;
    let style = match verdict {
        Verdict::Holds => GOOD,
        Verdict::Broken => BAD,
        Verdict::Unknown | Verdict::NotJudged => WARN,
    };
    let file = colour.paint(NAME, file);
    let verdict = colour.paint(style, word(*verdict));

    // The first line says what was not tested. Any other reason follows the size of the history.
    let mut headline = format!("{file}: {verdict} ({model}, {level})");
    let mut lines = vec![colour.paint(DIM, &size(checked))];
    let wrapped = |text: &str| wrap(&cut(text, 1_000), columns.saturating_sub(2));
    if checked.verdict == Verdict::NotJudged {
        headline += &format!(": {why}");
    } else {
        lines.extend(why.lines().flat_map(wrapped));
    }

    // The reason covers only the first anomaly.
    if let [_, others @ ..] = checked.anomalies.as_slice()
        && !others.is_empty()
    {
        lines.push(format!("Other anomalies: {}", others.join(", ")));
    }

    if !conflict.is_empty() {
        lines.push(format!("Operations that conflict ({}):", count(conflict.len() as u64)));
        lines.extend(listed(conflict, conflict.len()));
    }

    if !order.is_empty() {
        let length = counted(order.len() as u64, "operation");
        lines.push(format!("Longest valid order ({length}):"));
        lines.extend(listed(order_end, order.len()));
    }

    lines.extend(remarks(checked).iter().flat_map(|remark| wrapped(remark)));
    format!("{headline}\n  {}\n", lines.join("\n  "))
}

/// The last line of a report on several histories.
pub fn sum(all: &[Checked], unread: usize) -> String {
    let with =
        |verdict| (word(verdict), all.iter().filter(|history| history.verdict == verdict).count());
    let parts = [Verdict::Holds, Verdict::Broken, Verdict::Unknown, Verdict::NotJudged].map(with);
    let parts = parts.into_iter().chain([("refused", unread)]).filter(|(_, n)| *n > 0);
    let parts: Vec<String> = parts.map(|(word, n)| format!("{word}: {n}")).collect();
    format!("\n{} histories ({})", all.len() + unread, parts.join(", "))
}

fn size(checked: &Checked) -> String {
    format!(
        "{} format: {} ({} failed, {} with unknown outcome), {}{}",
        checked.format,
        counted(checked.operations, "operation"),
        count(checked.failed),
        count(checked.unknown),
        counted(checked.clients, "client"),
        if checked.keys > 1 { format!(", {} keys", count(checked.keys)) } else { String::new() },
    )
}

/// Returns the last lines of the report: the figures, the notes, and the comparison with the stored verdict.
fn remarks(checked: &Checked) -> Vec<String> {
    let mut lines = Vec::new();

    // Put all figures on one line.
    let mut figures = Vec::new();
    for Figure { name, value, unit } in &checked.figures {
        let is_time = unit == Unit::Time.name();
        let value = if is_time { brief(Span(*value)) } else { count(*value) };
        figures.push(format!("{name} {value}"));
    }
    if !figures.is_empty() {
        lines.push(format!("Metrics: {}", figures.join(", ")));
    }

    // Add each note with its place in the file. Line 0 means that the note is about the whole file.
    for note in &checked.notes {
        let place = match (note.first_line, note.count) {
            (0, _) => String::new(),
            (line, 1) => format!(" (line {line})"),
            (line, times) => format!(" ({} times, from line {line})", count(times)),
        };
        lines.push(format!("Note: {}{place}", note.what));
    }

    // Jepsen may have stored its own verdict beside the history.
    if let Some(theirs) = checked.recorded_verdict {
        lines.push(match theirs == checked.verdict {
            true => format!("results.edn agrees: {}", word(theirs)),
            false => format!(
                "results.edn differs: {}. Check that the data type (--model), the consistency level and \
                 the initial value match those of the Jepsen test.",
                word(theirs)
            ),
        });
    }
    lines
}

/// A table of the last operations of a list with `all` operations.
fn listed(operations: &[Cited], all: usize) -> Vec<String> {
    let shown = &operations[operations.len().saturating_sub(LISTED)..];
    let place = |operation: &Cited| match (&operation.file, operation.end_line) {
        (Some(file), _) => format!("{file}:{}", operation.line),
        (None, Some(end)) => format!("lines {}, {end}", operation.line),
        (None, None) => format!("line {}", operation.line),
    };

    let places = shown.iter().map(|operation| width(&place(operation))).max().unwrap_or(0);
    let clients = shown.iter().map(|operation| width(&operation.client).min(40)).max().unwrap_or(0);
    let rows = shown.iter().map(|operation| {
        let place = place(operation);
        let client = &operation.client;
        cut(&format!("  {place:places$}  client {client:clients$}  {}", operation.text), 240)
    });

    let earlier = all.saturating_sub(shown.len()) as u64;
    let earlier = (earlier > 0).then(|| format!("  … {} earlier", count(earlier)));
    earlier.into_iter().chain(rows).collect()
}

/// The data of the page. `web/src/check/format.ts` describes it.
#[derive(Serialize)]
struct Page<'a> {
    schema: &'static str,
    checked: &'a Checked,
    word: &'static str,
    size: String,
    remarks: Vec<String>,
    bars: &'a [Bar],
}

/// One HTML page that needs no other files.
pub fn page(checked: &Checked, bars: &[Bar]) -> String {
    let word = word(checked.verdict);
    let size = size(checked);
    let remarks = remarks(checked);
    let page = Page { schema: "splitbrain.check-page/1", checked, word, size, remarks, bars };
    let json = serde_json::to_vec(&page).unwrap_or_default();
    filled(include_str!("../../web/check.html"), "@@CHECK@@", &json)
}
