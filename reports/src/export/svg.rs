//! A sequence diagram as a picture: one column for each node, time runs downwards, the words are on the right.

use super::Shown;
use super::diagram_steps::Tale;
use crate::data::xml_escape::escaped;
use crate::small::rows::Diagram;
use crate::words::{cut, width, wrap};
use results::NodeId;
use std::fmt::Write;

const COLUMN: usize = 110;
const LEFT: usize = 90;
const LINE: usize = 18;
/// The length of a line of words in characters, and the approximate width of a character.
const WORDS: usize = 60;
const CHARACTER: usize = 8;

/// A row of the picture.
struct Line {
    when: String,
    node: Option<NodeId>,
    words: String,
    /// The sender, the receiver, and whether the message arrives.
    arrows: Vec<(NodeId, NodeId, bool)>,
    kind: String,
}

/// Draws all messages of a small run, or else the important steps of the run.
pub(super) fn write(shown: &Shown<'_>) -> String {
    match Diagram::of(shown.outcome, shown.trace) {
        Some(diagram) => draw_small_run(shown, diagram),
        None => draw_important_steps(shown),
    }
}

/// Draws a small run, with an arrow to each receiver of a message.
fn draw_small_run(shown: &Shown<'_>, Diagram { lanes, rows, .. }: Diagram) -> String {
    let mut lines = Vec::new();
    for row in rows {
        let words = format!("{}\n{}", row.event, row.label()).trim().to_owned();
        let arrows = match row.node {
            Some(from) => row.to.iter().map(|(to, arrives)| (from, *to, *arrives)).collect(),
            None => Vec::new(),
        };
        let kind = row.kind.into();
        lines.push(Line { when: row.at.short(), node: row.node, words, arrows, kind });
    }
    draw(shown, &Vec::from_iter(lanes.iter().map(|(node, _)| *node)), &lines)
}

/// Draws the important steps, each with at most one arrow: the message that it sends, or else the one that it receives.
fn draw_important_steps(shown: &Shown<'_>) -> String {
    let Tale { columns, rows } = Tale::of(shown);
    let mut lines = Vec::new();
    for row in rows {
        let sent = row.arrow.filter(|(to, _)| columns.contains(to));
        let arrives = true;
        let (arrows, kind) = match (row.node, sent, row.received) {
            (Some(node), Some((to, kind)), _) => (vec![(node, to, arrives)], kind),
            (Some(node), None, Some((from, kind))) => {
                (vec![(from, node, arrives)], kind.to_owned())
            }
            _ => (Vec::new(), String::new()),
        };
        lines.push(Line { when: row.when, node: row.node, words: row.words, arrows, kind });
    }
    draw(shown, &columns, &lines)
}

/// The arrows of a row at this height. The shortest one has the label.
fn arrows(row: &Line, y: usize, x: &dyn Fn(NodeId) -> Option<usize>) -> String {
    let all =
        row.arrows.iter().filter_map(|(from, to, arrives)| Some((x(*from)?, x(*to)?, *arrives)));
    let all = Vec::from_iter(all.filter(|(from, to, _)| from != to));

    let mut out = String::new();
    for &(from, to, arrives) in &all {
        let short = if to > from { to - 7 } else { to + 7 };
        let _ = match arrives {
            true => write!(out, "<path d=\"M{from} {y}H{short}\" marker-end=\"url(#head)\"/>"),
            false => write!(out, "<path d=\"M{from} {y}H{short}m-5 -5l10 10m0 -10l-10 10\"/>"),
        };
    }

    if let Some((from, to, _)) = all.iter().min_by_key(|(from, to, _)| from.abs_diff(*to)) {
        let x = (from + to) / 2;
        let y = y - 4;
        let _ =
            writeln!(out, "<text x=\"{x}\" y=\"{y}\" class=\"kind\">{}</text>", escaped(&row.kind));
    }
    out
}

/// Lays out the rows in these columns, and returns the whole SVG document.
fn draw(shown: &Shown<'_>, columns: &[NodeId], rows: &[Line]) -> String {
    let x = |column: usize| LEFT + column * COLUMN + COLUMN / 2;
    let words_at = LEFT + columns.len() * COLUMN + 20;

    // Draw the rows from the top. A step of a node is a dot with its arrows, and a fault is a line across all columns.
    let mut body = String::new();
    let mut y = 70;
    for row in rows {
        let index = |node| columns.iter().position(|column| *column == node);
        let _ = writeln!(body, "<text x=\"10\" y=\"{}\" class=\"time\">{}</text>", y + 4, row.when);
        match row.node.and_then(index) {
            Some(column) => {
                let _ = writeln!(body, "<circle cx=\"{}\" cy=\"{y}\" r=\"4\"/>", x(column));
                body += &arrows(row, y, &|node| index(node).map(x));
            }
            None => {
                let right = words_at - 20;
                let _ = writeln!(body, "<path d=\"M{LEFT} {y}H{right}\" class=\"fault\"/>");
            }
        }

        // The words stand on the right. Their lines decide the height of the row.
        let lines = wrap(&row.words, WORDS);
        for (number, line) in lines.iter().enumerate() {
            let y = y + 4 + number * LINE;
            let _ = writeln!(body, "<text x=\"{words_at}\" y=\"{y}\">{}</text>", escaped(line));
        }
        y += LINE * lines.len().max(1) + 10;
    }

    // Each column has a name, and a vertical line down to the last row.
    let mut lanes = String::new();
    for (column, node) in columns.iter().enumerate() {
        let x = x(column);
        let name = shown.trace.details.names.get(node);
        let node =
            name.map_or(node.to_string(), |name| escaped(&cut(&format!("{node} {name}"), 15)));
        let _ = writeln!(
            lanes,
            "<text x=\"{x}\" y=\"46\" class=\"lane\">{node}</text><path d=\"M{x} 54V{y}\" class=\"line\"/>"
        );
    }

    // The picture must be wide enough for both the words and the title.
    let wide = words_at + WORDS * CHARACTER;
    let title = escaped(shown.title);
    let wide = wide.max(20 + width(shown.title).min(200) * CHARACTER);
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {wide} {tall}\" width=\"{wide}\" \
         height=\"{tall}\" role=\"img\">\n<title>{title}</title>\n<style>{STYLE}</style>\n\
         <defs><marker id=\"head\" orient=\"auto\" markerWidth=\"8\" markerHeight=\"8\" refX=\"6\" refY=\"4\">\
         <path d=\"M0 0L8 4L0 8\" class=\"head\"/></marker></defs>\n\
         <rect width=\"{wide}\" height=\"{tall}\" class=\"paper\"/>\n\
         <text x=\"10\" y=\"22\" class=\"title\">{title}</text>\n{lanes}{body}</svg>\n",
        tall = y + 20,
    )
}

const STYLE: &str = "text{font:13px ui-monospace,monospace;fill:#1c2733}.title,.lane{font-weight:bold}\
    .lane,.kind{text-anchor:middle}.time{fill:#5b6875}.kind{font-size:11px}.paper{fill:#fff}\
    path{stroke:#0072b2;fill:none}.line{stroke:#c3ccd4}.fault{stroke:#d55e00;stroke-dasharray:5 4}\
    .head{fill:#0072b2}circle{fill:#0072b2}";
