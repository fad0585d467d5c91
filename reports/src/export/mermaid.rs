//! A sequence diagram in Mermaid's words.

use super::Shown;
use super::diagram_steps::Tale;
use crate::small::rows::Diagram;
use std::fmt::Write;

/// Draws all messages of a small run, or else the important steps of the run.
pub(super) fn write(shown: &Shown<'_>) -> String {
    let mut out = format!("%% {}\nsequenceDiagram\n", one_line(shown.title));
    if let Some(diagram) = Diagram::of(shown.outcome, shown.trace) {
        return out + &whole(&diagram);
    }

    let Tale { columns, rows } = Tale::of(shown);
    for node in &columns {
        let _ = writeln!(out, "    participant {node}");
    }

    // A row without a node is a fault. Its note spans all columns.
    let all = match columns.as_slice() {
        [] => return out,
        [only] => only.to_string(),
        [first, .., last] => format!("{first},{last}"),
    };

    // Each row is a note, between the message that it receives and the one that it sends.
    for row in rows {
        if let (Some(to), Some((from, kind))) = (row.node, row.received) {
            let _ = writeln!(out, "    {from}->>{to}: {}", escaped(kind));
        }
        let words = escaped(&format!("{}  {}", row.when, row.words));
        let over = row.node.map_or(all.clone(), |node| node.to_string());
        let _ = writeln!(out, "    Note over {over}: {words}");
        if let (Some(from), Some((to, kind))) = (row.node, row.arrow) {
            let _ = writeln!(out, "    {from}->>{to}: {}", escaped(&kind));
        }
    }
    out
}

/// All messages of a small run.
fn whole(Diagram { lanes, rows, .. }: &Diagram) -> String {
    let mut out = String::new();
    for (node, name) in lanes {
        let name = name.as_ref().map(|name| format!(" as {node} {}", escaped(name)));
        let _ = writeln!(out, "    participant {node}{}", name.unwrap_or_default());
    }

    let all = format!("{},{}", lanes[0].0, lanes[lanes.len() - 1].0);
    for row in rows {
        let from = row.node.map_or(all.clone(), |node| node.to_string());
        if !row.event.is_empty() {
            let _ =
                writeln!(out, "    Note over {from}: {}  {}", row.at.short(), escaped(&row.event));
        }
        for (to, arrives) in &row.to {
            let arrow = if *arrives { "->>" } else { "--x" };
            let _ = writeln!(out, "    {from}{arrow}{to}: {}", escaped(&row.label()));
        }
    }
    out
}

/// A text that means nothing to Mermaid: what could is written by its number.
fn escaped(text: &str) -> String {
    let mut out = String::new();
    for c in text.chars() {
        match c {
            '\n' => out.push_str("<br/>"),
            c if c.is_alphanumeric() || " ,.:()-=+*@'/".contains(c) => out.push(c),
            c => {
                let _ = write!(out, "#{};", u32::from(c));
            }
        }
    }
    out
}

fn one_line(text: &str) -> String {
    text.chars().map(|c| if c.is_control() || c == '%' { ' ' } else { c }).collect()
}
