//! The messages of a counterexample as arrows. Each is drawn once, from its sending to its arrival or loss.

use super::causal_past::{Part, Row};
use crate::steps::acts::{Acts, Delivery, is_copy};
use crate::steps::phrases;
use results::trace::TraceCause;
use results::{NodeId, Span};
use serde::Serialize;

/// A message that was sent less than this time before the end of the run may still be on its way.
const OVERDUE: Span = Span::millis(400);

/// A message to one receiver.
#[derive(Clone, Debug)]
pub(crate) struct Arrow<'a> {
    pub from: NodeId,
    pub message: Delivery<'a>,
    pub fate: Fate,
    /// The index of the step in which it arrives. None if it is lost, or still on its way at the violation.
    pub received: Option<usize>,
    pub start: Level,
    pub end: Level,
    /// Whether a row shows something at its receiver while it is on its way, or at a sender whose step has no row.
    pub is_overtaken: bool,
}

/// Where an arrow starts or ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Level {
    /// At the row with this index.
    At(usize),
    /// In a step without a row, which lies just before the row with this index, or after the last one.
    Before(usize),
}

/// What happens to a message on its way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Fate {
    Arrives,
    Lost,
    Late,
    Twice,
    Changed,
}

impl Level {
    /// The distance from the top of the diagram, in half rows.
    pub(crate) fn height(self) -> usize {
        match self {
            Level::Before(index) => 2 * index,
            Level::At(index) => 2 * index + 1,
        }
    }
}

/// Returns the arrows between these columns: each message that a row receives, and the main ones that rows send.
pub(crate) fn between<'a>(acts: &Acts<'a>, rows: &[Row], columns: &[NodeId]) -> Vec<Arrow<'a>> {
    let mut arrows = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        arrows.extend(incoming(acts, rows, index).filter(|arrow| columns.contains(&arrow.from)));

        // Messages of the main kind can differ by receiver, such as the work of each participant.
        let main = main_messages(acts, rows, row);
        let is_drawn = |message: &Delivery<'_>| {
            let is_main = |main: &Delivery<'_>| (main.to, main.text) == (message.to, message.text);
            let is_alike = |main: &Delivery<'_>| main.kind == message.kind && !main.is_listed;
            main.iter().any(|main| main.kind == message.kind && is_main(main))
                || main.iter().any(is_alike) && main.iter().all(|main| main.to != message.to)
        };
        for message in sent_by(acts, row).into_iter().filter(is_drawn) {
            if columns.contains(&message.to) && !is_received_by_row(&message, rows) {
                // An ordinary message that arrives behind other rows, in an omitted step, would only cross them.
                let is_clutter =
                    |arrow: &Arrow<'_>| arrow.is_overtaken && arrow.fate == Fate::Arrives;
                arrows.extend(
                    outgoing(acts, rows, index, message).filter(|arrow| !is_clutter(arrow)),
                );
            }
        }
    }
    arrows
}

/// The arrow of the message that has caused a row. None if the node has sent it to itself.
pub(crate) fn incoming<'a>(acts: &Acts<'a>, rows: &[Row], index: usize) -> Option<Arrow<'a>> {
    // Foreign code can work on one message in several rows. It arrives in the first.
    let receipt = rows[index].origin;
    if rows[..index].iter().any(|row| row.origin == receipt) {
        return None;
    }

    let sent = acts.trace.sender(receipt)?;
    let message = acts.received(receipt)?;
    let from = acts.trace.steps[sent].node.filter(|from| *from != message.to)?;

    let sends = |row: &Row| {
        if row.event.is_some() { row.step == sent } else { row.indices[0] == message.act }
    };
    let start = rows[..index].iter().position(sends).map_or(gap(rows, sent), Level::At);
    let fate = fate(acts, &message);
    let end = Level::At(index);
    let is_overtaken = has_event(rows, message.to, start, end)
        || matches!(start, Level::Before(_)) && has_event(rows, from, start, end);
    Some(Arrow { from, message, fate, received: Some(receipt), start, end, is_overtaken })
}

/// The arrow of a message that a row sends, and that no row receives.
fn outgoing<'a>(
    acts: &Acts<'a>,
    rows: &[Row],
    index: usize,
    message: Delivery<'a>,
) -> Option<Arrow<'a>> {
    let received = message.receipts.first().copied().filter(|receipt| *receipt <= acts.end);
    let fate = fate(acts, &message);

    let rows_before = match (received, message.loss) {
        (Some(receipt), _) => gap(rows, receipt).height() / 2,
        (None, Some(lost)) => rows.partition_point(|row| row.whole.at <= lost.at),
        (None, None) if fate == Fate::Lost => 0,
        (None, None) => rows.len(),
    };
    let end = Level::Before(rows_before.max(index + 1));

    let from = rows[index].whole.node?;
    let start = Level::At(index);
    let is_overtaken = fate != Fate::Lost && has_event(rows, message.to, start, end);
    Some(Arrow { from, message, fate, received, start, end, is_overtaken })
}

/// Whether a row between two levels is a step of this node, or a fault at it.
fn has_event(rows: &[Row], node: NodeId, start: Level, end: Level) -> bool {
    let span = start.height() + 1..end.height();
    let mut between =
        rows.iter().enumerate().filter(|(index, _)| span.contains(&Level::At(*index).height()));
    between.any(|(_, row)| match &row.whole.cause {
        TraceCause::Fault { hit, .. } => hit.contains(&node),
        _ => row.whole.node == Some(node),
    })
}

/// Where the step at this index would be if it had a row.
fn gap(rows: &[Row], index: usize) -> Level {
    Level::Before(rows.partition_point(|row| row.indices[0] < index))
}

pub(crate) fn is_received_by_row(message: &Delivery<'_>, rows: &[Row]) -> bool {
    rows.iter().any(|row| message.receipts.contains(&row.origin))
}

/// The messages that a row sends to other nodes and clients.
pub(crate) fn sent_by<'a>(acts: &Acts<'a>, row: &Row) -> Vec<Delivery<'a>> {
    let mut all = match row.part {
        Part::Restart | Part::EndOfSync => Vec::new(),
        _ if row.event.is_some() => acts.sent_in_step(row.step),
        _ => acts.sent(row.indices[0]),
    };
    all.retain(|message| Some(message.to) != row.whole.node);
    all
}

/// Returns those messages of a row that the scenario disturbs, and all that are equal to its main one. That is one that
/// the counterexample follows or shows, or else a forged one, one that changes its receiver, or the longest.
pub(crate) fn main_messages<'a>(acts: &Acts<'a>, rows: &[Row], row: &Row) -> Vec<Delivery<'a>> {
    let rank = |message: &&Delivery<'_>| {
        let is_followed =
            row.arrow.as_ref().is_some_and(|(to, kind)| *to == message.to && kind == message.kind);
        let changes =
            message.receipts.iter().any(|receipt| acts.trace.steps[*receipt].state.is_some());
        let is_shown = is_received_by_row(message, rows);
        (
            is_followed,
            is_shown,
            message.is_listed,
            message.forged.is_some(),
            changes,
            phrases::content(acts.trace, message.kind, message.text).len(),
        )
    };

    // Search backwards, so that the first of equal messages wins.
    let mut all = sent_by(acts, row);
    let main = all.iter().rev().max_by_key(rank).filter(|_| row.part == Part::Whole);
    let main = main.map(|message| (message.kind, message.text));
    all.retain(|message| message.is_listed || main == Some((message.kind, message.text)));
    all
}

pub(crate) fn fate(acts: &Acts<'_>, message: &Delivery<'_>) -> Fate {
    // A Byzantine sender can withhold a message, and a paused receiver can crash before it reads it.
    let trace = acts.trace;
    let is_overdue = message.is_missing()
        && message.troubles.is_empty()
        && trace.details.causes.is_some()
        && acts.senders.has_acted(message.to)
        && trace.steps.last().is_some_and(|last| last.at > trace.steps[message.act].at + OVERDUE);

    if message.loss.is_some() || is_overdue {
        Fate::Lost
    } else if message.troubles.iter().any(is_copy) {
        Fate::Twice
    } else if !message.troubles.is_empty() {
        Fate::Late
    } else if message.forged.is_some() {
        Fate::Changed
    } else {
        Fate::Arrives
    }
}
