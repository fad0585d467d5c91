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
    let is_message =
        |step: usize| matches!(shown.trace.steps[step].cause, TraceCause::Message { .. });
    let mut before: VecMap<NodeId, usize> = VecMap::new();
    for row in &rows {
        let who = row.node.map_or("fault".to_owned(), |node| node.to_string());
        let words = format!("{who} · {}\n{}", row.when, row.words);
        let _ = writeln!(out, "    s{} [label = {}]", row.step, quoted(&words));

        // A dotted edge connects the consecutive steps of a node.
        let Some(node) = row.node else { continue };
        if let Some(earlier) = before.insert(node, row.step) {
            let _ = writeln!(out, "    s{earlier} -> s{} [style = dotted]", row.step);
        }

        // A solid edge is the message that caused the step. If the step of the sender is not shown, an earlier step of
        // the sender stands for it.
        if let Some((sender, kind)) = senders.sender(row.origin).filter(|_| is_message(row.origin))
            && let Some(sent) = rows.iter().rfind(|earlier| {
                earlier.node == shown.trace.steps[sender].node && earlier.step <= sender
            })
        {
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
