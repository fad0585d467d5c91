//! A sequence diagram in characters: time runs downwards, and the words stand on the right.

use super::rows::{Diagram, Row};
use crate::colour::DIM;
use crate::layout::Layout;
use crate::words::{pad, wrap};
use results::NodeId;

/// The widths of the times and of a lane.
const TIME: usize = 11;
const LANE: usize = 4;
/// With less room for the words, the lanes are left out.
const WORDS: usize = 36;

/// Draws the diagram, with its legend below.
pub(super) fn text(diagram: &Diagram, layout: Layout) -> String {
    // A narrow terminal gets only the words.
    let mut lanes = Vec::from_iter(diagram.lanes.iter().map(|(node, _)| *node));
    if TIME + lanes.len() * LANE + WORDS > layout.width {
        lanes.clear();
    }
    let room = layout.width.saturating_sub(TIME + lanes.len() * LANE);

    let mut out = String::new();
    if !lanes.is_empty() {
        let heads = String::from_iter(lanes.iter().map(|node| pad(&node.to_string(), LANE)));
        out += &format!("{:TIME$}{}\n", "", heads.trim_end());
    }

    for row in &diagram.rows {
        out += &draw_row(row, &lanes, room, layout);
    }

    // Add the names of the nodes, and the meaning of the signs.
    let mut names = Vec::new();
    for (node, name) in &diagram.lanes {
        if let Some(name) = name {
            names.push(format!("{node}: {name}"));
        }
    }
    let legend = if lanes.is_empty() { String::new() } else { legend(&diagram.rows) };
    for note in [names.join("; "), legend].iter().filter(|note| !note.is_empty()) {
        for line in wrap(note, layout.width - 2) {
            out += &format!("  {}\n", layout.colour.paint(DIM, &line));
        }
    }
    out
}

/// Explains the signs that occur in these rows.
fn legend(rows: &[Row]) -> String {
    let sent = || rows.iter().filter(|row| !row.to.is_empty());
    let signs = [
        (sent().any(|row| !row.is_synced), "○ sends"),
        (sent().any(|row| row.is_synced), "● sends after an fsync"),
        (sent().any(|row| row.to.iter().any(|(_, arrives)| !arrives)), "× never arrives"),
        (rows.iter().any(|row| !row.down.is_empty()), "· node is down"),
    ];
    let signs = Vec::from_iter(signs.iter().filter(|(is_used, _)| *is_used).map(|(_, sign)| *sign));
    let order = if sent().next().is_some() { ". Times are those of sending." } else { "" };
    signs.join(", ") + order
}

/// Draws the event of a row, and then its message, with `room` characters for the words.
fn draw_row(row: &Row, lanes: &[NodeId], room: usize, layout: Layout) -> String {
    let mut out = String::new();
    let mut time = layout.colour.paint(DIM, &format!("{:>1$}  ", row.at.short(), TIME - 2));
    let parts = [(row.event.clone(), false), (sends(row, lanes.is_empty()), true)];
    for (words, is_message) in parts.into_iter().filter(|(words, _)| !words.is_empty()) {
        for (index, line) in wrap(&words, room.saturating_sub(2)).iter().enumerate() {
            let indent = if index == 0 { "" } else { "  " };
            let has_arrows = is_message && index == 0;
            out += &format!("{time}{}{indent}{line}\n", draw(lanes, row, has_arrows));

            // Only the first line of a row shows the time.
            time = " ".repeat(TIME);
        }
    }
    out
}

/// The message of a row. Without lanes, the words name its sender and its receivers.
fn sends(row: &Row, names_nodes: bool) -> String {
    let Some(from) = row.node.filter(|_| !row.to.is_empty()) else { return String::new() };
    let to = row
        .to
        .iter()
        .map(|(node, arrives)| format!(" {node}{}", if *arrives { "" } else { " (lost)" }));
    if names_nodes {
        format!("{from} →{}: {}", String::from_iter(to), row.label())
    } else {
        row.label()
    }
}

/// The lanes in one line of a row, such as `●───►───×`.
fn draw(lanes: &[NodeId], row: &Row, has_arrows: bool) -> String {
    let mut cells = vec![' '; lanes.len() * LANE];
    for (index, node) in lanes.iter().enumerate() {
        cells[index * LANE] = if row.down.contains(node) { '·' } else { '│' };
    }

    let column = |node| lanes.iter().position(|lane| *lane == node).map(|index| index * LANE);
    if let Some(from) = row.node.and_then(column).filter(|_| has_arrows) {
        let ends = Vec::from_iter(
            row.to.iter().filter_map(|(node, arrives)| Some((column(*node)?, *arrives))),
        );
        for (to, _) in &ends {
            cells[from.min(*to)..=from.max(*to)].fill('─');
        }
        for (to, arrives) in ends {
            cells[to] = match arrives {
                false => '×',
                true if to < from => '◄',
                true => '►',
            };
        }
        cells[from] = if row.is_synced { '●' } else { '○' };
    }
    cells.into_iter().collect()
}
