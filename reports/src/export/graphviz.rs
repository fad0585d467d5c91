//! Which step could influence which other step, as a DOT graph.

use super::Shown;
use super::diagram_steps::Tale;
use crate::steps::senders::Senders;
use results::NodeId;
use results::sorted::VecMap;
use results::trace::TraceCause;
use std::fmt::Write;

/// Writes a box for each important step, and an edge for each influence between two of them.
pub(super) fn write(shown: &Shown<'_>) -> String {
    let Tale { rows, .. } = Tale::of(shown);
    let mut out =
        "digraph run {\n    rankdir = LR\n    node [shape = box, fontname = \"sans-serif\"]\n"
            .to_owned();
    let _ = writeln!(out, "    label = {}", quoted(shown.title));

    let senders = Senders::of(shown.trace, shown.trace.steps.len());
    let steps = &shown.trace.steps;
    let mut before: VecMap<NodeId, usize> = VecMap::new();
    for row in &rows {
        // Draw the box of the step.
        let who = row.node.map_or("fault".to_owned(), |node| node.to_string());
        let words = format!("{who} · {}\n{}", row.when, row.words);
        let _ = writeln!(out, "    s{} [label = {}]", row.step, quoted(&words));

        // A dotted edge connects the consecutive steps of a node.
        let Some(node) = row.node else { continue };
        if let Some(earlier) = before.insert(node, row.step) {
            let _ = writeln!(out, "    s{earlier} -> s{} [style = dotted]", row.step);
        }

        // Draw a solid edge for the message that caused the step. If the step that sent it is not shown, start the edge
        // at the last shown step of the sender before it.
        let Some((sender, kind)) = senders.sender(row.origin) else { continue };
        if !matches!(steps[row.origin].cause, TraceCause::Message { .. }) {
            continue;
        }
        let mut of_sender = rows.iter().filter(|earlier| earlier.node == steps[sender].node);
        if let Some(sent) = of_sender.rfind(|earlier| earlier.step <= sender) {
            let _ = writeln!(out, "    s{} -> s{} [label = {}]", sent.step, row.step, quoted(kind));
        }
    }

    out.push_str("}\n");
    out
}

fn quoted(text: &str) -> String {
    let mut out = String::from("\"");
    for c in text.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            c if c.is_control() => out.push(' '),
            c => out.push(c),
        }
    }
    out.push('"');
    out
}
