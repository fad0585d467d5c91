//! The operations, elections and costs of a small run as tables. The terminal and the pages show the same cells.

use crate::colour::{DIM, NAME};
use crate::layout::Layout;
use crate::steps::debug_text::plain;
use crate::words::{brief, cell, count, counted, cut, join, pad, whole, width, wrap};
use results::compared::Compared;
use results::small::{Cause, Cost, Election, Ending, Operation, SmallRun, States};
use results::{NodeId, Span, Time};
use serde::Serialize;
use std::ops::Range;

/// A note lists at most this many ways in which runs ended.
const ENDINGS: usize = 5;
/// With less room, the last cell of a row stands below the others.
const NARROW: usize = 30;

/// The maximum length of the state of a node.
pub(crate) const STATE: usize = 300;
/// The maximum length in the table of states, which has room for the longest log that a scenario can give.
const WHOLE_STATE: usize = 1_200;

/// Of many elections, the tables show this many at the start, and this many at the end.
const FIRST_ELECTIONS: usize = 5;
const LAST_ELECTIONS: usize = 2;

const WINNER: &str = "result of the last election";
const COSTS: [&str; 5] = ["cause", "messages", "syncs", "delays", "messages by kind"];
const LEGEND: &str = "Messages are counted between nodes, including lost ones. Syncs are fsyncs. Delays are the \
    message hops in sequence; for an operation, they include its request and its response.";

/// The last column can have long texts.
#[derive(Serialize)]
pub(crate) struct Table {
    pub title: &'static str,
    pub heads: &'static [&'static str],
    pub rows: Vec<Vec<String>>,
    pub notes: Vec<String>,
}

/// The tables of one run.
pub(crate) fn of(run: &SmallRun) -> Vec<Table> {
    let mut all = vec![operations(run), elections(run)];
    all.extend(states(run));
    all.push(costs(run));
    all.retain(|table| !table.rows.is_empty());
    all[0].notes.extend(endings(
        &run.endings,
        if run.operations.is_empty() { WINNER } else { "responses" },
    ));
    all
}

/// The states of the nodes. Those with the same state share a row.
pub(crate) fn states(run: &SmallRun) -> Vec<Table> {
    let mut all = Vec::new();
    for (index, States { at, nodes: states, .. }) in run.states.iter().enumerate() {
        let mut rows = Vec::new();
        for (_, state) in
            states.iter().enumerate().filter(|(node, state)| !states[..*node].contains(state))
        {
            let alike = (0..).zip(states).filter(|(_, other)| *other == state);
            let alike = Vec::from_iter(alike.map(|(node, _)| NodeId(node).to_string()));
            rows.push(vec![nodes(&alike), at.short(), cut(&plain(state), WHOLE_STATE)]);
        }
        let title =
            if index + 1 < run.states.len() { "Before the last fault ends" } else { "At the end" };
        all.push(Table { title, heads: &["nodes", "at", "state"], rows, notes: Vec::new() });
    }
    all
}

/// Returns one table for all contenders whose runs are small: their operations and elections.
pub(crate) fn compared(compared: &Compared) -> Vec<Table> {
    let mut rows = Vec::new();
    let mut notes = Vec::new();
    for contender in &compared.contenders {
        let Some(run) = &contender.summary.small else { continue };

        // Each contender has a heading, and below it a row for each cost.
        let heading = format!("{} (seed {})", contender.name, run.seed);
        rows.push([&heading, "", "", "", ""].map(String::from).into());
        for cost in &run.costs {
            if is_folded(run, cost) && matches!(cost.cause, Cause::Election(_)) {
                rows.extend(folded_costs(run, cost, "  "));
            } else {
                rows.extend(cost_with_result(run, cost));
            }
        }

        if !run.operations.is_empty() && run.endings.len() > 1 {
            let note = endings(&run.endings, "responses");
            notes.extend(note.map(|note| format!("{}: {note}", contender.name)));
        }
    }

    if rows.is_empty() {
        return Vec::new();
    }
    notes.push(LEGEND.to_owned());
    let heads = &["cause", "messages", "syncs", "delays", "result; messages by kind"];
    vec![Table { title: "Cost by cause, in a typical run", heads, rows, notes }]
}

/// The row of operations or of an election in a comparison, with the result in its last cell. Other costs have no row,
/// and neither has the election at start-up if the run has operations.
fn cost_with_result(run: &SmallRun, cost: &Cost) -> Option<Vec<String>> {
    let result = match &cost.cause {
        Cause::Operations(all) if all.len() == 1 => {
            format!("{}; ", answer(&run.operations[all[0]]))
        }
        Cause::Operations(_) => String::new(),
        Cause::Election(index)
            if run.operations.is_empty() || !run.elections[*index].is_start_up =>
        {
            format!("{}; ", winner(run, *index))
        }
        _ => return None,
    };

    let mut row = cost_row(run, cost);
    row[0] = format!("  {}", row[0]);
    row[4] = (result + &kinds(cost)).trim_end_matches("; ").to_owned();
    Some(row)
}

pub(crate) fn operations(run: &SmallRun) -> Table {
    let mut rows = Vec::new();
    for operation in &run.operations {
        let at = operation.at.map(|at| at.short()).unwrap_or_default();
        let mut lines = vec![answer(operation)];
        lines.extend(operation.steps.iter().cloned());
        rows.push(vec![
            name(operation),
            at,
            nodes(&operation.asked),
            count(operation.messages),
            lines.join("\n"),
        ]);
    }
    Table {
        title: "Operations",
        heads: &["operation", "at", "sent to", "messages", "response"],
        rows,
        notes: Vec::new(),
    }
}

fn name(operation: &Operation) -> String {
    format!("{} {}", operation.id, cut(&plain(&operation.request), 40))
}

fn nodes(all: &[String]) -> String {
    if all.len() > 5 { format!("{} and {} others", all[0], all.len() - 1) } else { all.join(", ") }
}

fn answer(operation: &Operation) -> String {
    let Some(at) = operation.at else { return "not sent before the run ended".to_owned() };
    let Some(ended) = operation.ended else {
        return "no response by the end of the run".to_owned();
    };
    let when = when(at, ended);
    match (&operation.answer, operation.delays) {
        (Some(answer), Some(_)) => {
            format!("{} (from {} {when})", plain(answer), join(&operation.answered_by))
        }
        (Some(answer), None) => {
            format!("{answer} by {}; the client gave up {when}", join(&operation.answered_by))
        }
        (None, _) => format!("no response; the client gave up {when}"),
    }
}

fn elections(run: &SmallRun) -> Table {
    let folded = folded(run);
    let mut rows = Vec::new();
    for (index, Election { at, started_by, messages, .. }) in run.elections.iter().enumerate() {
        if !folded.contains(&index) {
            let name = election(run, index);
            rows.push(vec![
                name,
                at.short(),
                nodes(started_by),
                count(*messages),
                winner(run, index),
            ]);
        } else if index == folded.start {
            let messages = run.elections[folded.clone()].iter().map(|row| row.messages).sum();
            let hint = "--format json lists them".to_owned();
            rows.push(vec![folded_name(run), at.short(), String::new(), count(messages), hint]);
        }
    }

    Table {
        title: "Elections",
        heads: &["election", "at", "started by", "messages", "result"],
        rows,
        notes: Vec::from_iter(endings(&run.winners, WINNER)),
    }
}

/// The indices of the elections that share one row. A lasting fault can cause hundreds.
fn folded(run: &SmallRun) -> Range<usize> {
    let middle = FIRST_ELECTIONS..run.elections.len().saturating_sub(LAST_ELECTIONS);
    if middle.len() > 1 { middle } else { 0..0 }
}

fn folded_name(run: &SmallRun) -> String {
    let indices = folded(run);
    format!("elections {} to {}", indices.start + 1, indices.end)
}

fn is_folded(run: &SmallRun, cost: &Cost) -> bool {
    matches!(&cost.cause, Cause::Election(index) | Cause::BesideElection(index) if folded(run).contains(index))
}

/// One row for the folded costs with the same kind of cause as this one. None unless it is the first of them.
fn folded_costs(run: &SmallRun, cost: &Cost, indent: &str) -> Option<Vec<String>> {
    let is_beside = |cost: &Cost| matches!(cost.cause, Cause::BesideElection(_));
    let mut messages = 0;
    let mut syncs = 0;
    for other in &run.costs {
        if is_folded(run, other) && is_beside(other) == is_beside(cost) {
            if other.cause < cost.cause {
                return None;
            }
            messages += sum(&other.messages);
            syncs += sum(&other.syncs);
        }
    }

    let beside = if is_beside(cost) { "side effects of " } else { "" };
    let name = format!("{indent}{beside}{}", folded_name(run));
    Some(vec![name, count(messages), count(syncs), String::new(), String::new()])
}

fn election(run: &SmallRun, index: usize) -> String {
    format!(
        "election {}{}",
        index + 1,
        if run.elections[index].is_start_up { " (start-up)" } else { "" }
    )
}

fn winner(run: &SmallRun, index: usize) -> String {
    let one = &run.elections[index];
    let Some(won) = one.won else {
        let last = run.elections[..index].iter().rev().find_map(|earlier| earlier.winners.last());
        return last
            .map_or("no node wins".to_owned(), |node| format!("no new leader after {node}"));
    };
    let last = one
        .ended
        .filter(|ended| *ended > won)
        .map(|ended| format!("; the last message arrives {}", when(one.at, ended)));
    format!(
        "{} wins {}{}",
        one.winners.join(" wins, and then "),
        when(one.at, won),
        last.unwrap_or_default()
    )
}

/// The end and the length of a wait. The length is the difference of the times as they are printed.
fn when(start: Time, end: Time) -> String {
    let millis = |time: Time| time.0 / Span::millis(1).0;
    match millis(end) - millis(start) {
        0 => format!("at {}", end.short()),
        length => format!("at {}, after {}", end.short(), brief(Span::millis(length))),
    }
}

/// How the runs ended, if there are several.
fn endings(endings: &[Ending], subject: &str) -> Option<String> {
    let runs: u64 = endings.iter().map(|ending| ending.runs).sum();
    if endings.len() < 2 {
        return (runs > 1).then(|| {
            format!("{} runs were compared, and all have the same {subject}.", count(runs))
        });
    }

    let differs = |result: &&String| endings.iter().any(|other| !other.results.contains(result));
    let mut ways = Vec::new();
    for ending in endings.iter().take(ENDINGS) {
        let results = Vec::from_iter(ending.results.iter().filter(differs).cloned());
        ways.push(format!(
            "{} in {} (seed {})",
            join(&results),
            counted(ending.runs, "run"),
            ending.seed
        ));
    }
    ways.extend((endings.len() > ENDINGS).then(|| "others".to_owned()));
    Some(format!("The runs differ in the {subject}: {}.", ways.join("; ")))
}

/// Returns the table of the messages and syncs of each cause, with their total.
fn costs(run: &SmallRun) -> Table {
    // Add a row for each operation, and for each other cause that has sent or synced anything.
    let has_work = |cost: &&Cost| {
        let is_operation = matches!(cost.cause, Cause::Operations(_));
        is_operation || !cost.messages.is_empty() || !cost.syncs.is_empty()
    };
    let mut rows = Vec::new();
    for cost in &run.costs {
        if is_folded(run, cost) {
            rows.extend(folded_costs(run, cost, ""));
        } else if has_work(&cost) {
            rows.push(cost_row(run, cost));
        }
    }

    // The last row is the total.
    let total = |of: fn(&Cost) -> u64| count(run.costs.iter().map(of).sum());
    let messages = total(|cost| sum(&cost.messages));
    let syncs = total(|cost| sum(&cost.syncs));
    rows.push(vec!["the whole run".into(), messages, syncs, String::new(), String::new()]);

    // Explain shared work and the work beside an election only if the table has such rows.
    let mut notes = vec![LEGEND.to_owned()];
    let is_shared = |cost: &Cost| matches!(&cost.cause, Cause::Operations(all) if all.len() > 1);
    if run.costs.iter().any(is_shared) {
        notes.push(
            "In the table of operations and in the metrics, operations split shared work equally."
                .into(),
        );
    }
    let is_beside_election = |cost: &Cost| matches!(cost.cause, Cause::BesideElection(_));
    if run.costs.iter().filter(has_work).any(is_beside_election) {
        notes.push(
            "Side effects are other work that an election causes, such as acknowledgements or a \
             first entry."
                .into(),
        );
    }
    Table { title: "Cost by cause", heads: &COSTS, rows, notes }
}

fn sum(counts: &[(String, u64)]) -> u64 {
    counts.iter().map(|(_, count)| count).sum()
}

/// Returns the cells of a cost: its cause, its messages, its syncs, its delays, and the kinds of its messages.
fn cost_row(run: &SmallRun, cost: &Cost) -> Vec<String> {
    // Only a single operation and an election have a number of delays.
    let (cause, delays) = match &cost.cause {
        Cause::Operations(all) if all.len() == 1 => {
            (name(&run.operations[all[0]]), run.operations[all[0]].delays)
        }
        Cause::Operations(all) => {
            let ids = Vec::from_iter(all.iter().map(|index| run.operations[*index].id.clone()));
            (format!("shared by {}", nodes(&ids)), None)
        }
        Cause::Election(index) => (election(run, *index), Some(run.elections[*index].delays)),
        Cause::BesideElection(index) => (format!("side effects of election {}", index + 1), None),
        Cause::Repair => ("restarts and late work".into(), None),
        Cause::RandomOperations => ("random operations".into(), None),
        Cause::Withheld => ("withheld (Byzantine)".into(), None),
        Cause::StartUp => ("start-up".into(), None),
        _ => ("idle".into(), None),
    };

    // For operations, the last cell also lists the messages of the client, and where the syncs were.
    let mut lines = vec![kinds(cost)];
    if let Cause::Operations(_) = cost.cause {
        let with_clients =
            Vec::from_iter(cost.with_clients.iter().map(|(kind, n)| match &kind[..] {
                "answer" => counted(*n, "response"),
                kind => counted(*n, kind),
            }));
        if !with_clients.is_empty() {
            lines.push(format!("also with the client: {}", with_clients.join(", ")));
        }
        let syncs = Vec::from_iter(cost.syncs.iter().map(|(node, n)| format!("{n} at {node}")));
        if !syncs.is_empty() {
            lines.push(format!("syncs: {}", syncs.join(", ")));
        }
    }
    lines.retain(|line| !line.is_empty());

    vec![
        cause,
        count(sum(&cost.messages)),
        count(sum(&cost.syncs)),
        delays.map(count).unwrap_or_default(),
        lines.join("\n"),
    ]
}

fn kinds(cost: &Cost) -> String {
    let kind = |(kind, all): &(String, u64)| {
        let lost = cost.lost.iter().find(|(lost, _)| lost == kind && cost.cause != Cause::Idle);
        format!(
            "{} × {kind}{}",
            count(*all),
            lost.map(|(_, n)| format!(" ({} lost)", count(*n))).unwrap_or_default()
        )
    };
    Vec::from_iter(cost.messages.iter().map(kind)).join(", ")
}

pub(crate) fn markdown(tables: &[Table]) -> String {
    let mut out = String::new();
    for Table { title, heads, rows, notes } in tables {
        out += &format!(
            "\n| {title} | {} |\n|{}\n",
            heads[1..].join(" | "),
            "---|".repeat(heads.len())
        );
        for row in rows {
            out += &format!(
                "| {} |\n",
                Vec::from_iter(row.iter().map(|text| cell(text.trim()))).join(" | ")
            );
        }
        out += &format!("\n{}\n", cell(&notes.join(" ")));
    }
    out
}

/// Returns the tables for a terminal. The title stands in the place of the first head.
pub(crate) fn text(tables: &[Table], layout: Layout) -> String {
    let mut out = String::new();
    for table in tables.iter().filter(|table| !table.rows.is_empty()) {
        // Indent the rows, and put the heads above them.
        let mut rows = table.rows.clone();
        for row in &mut rows {
            row[0] = format!("  {}", whole(&row[0]));
        }
        rows.insert(0, table.heads.iter().map(|head| (*head).to_owned()).collect());
        rows[0][0] = table.title.to_owned();

        // Measure each column but the last, which takes the rest of the line. Skip headings, which span the table.
        let is_heading = |row: &Vec<String>| row[1..].iter().all(String::is_empty);
        let widest = |column: usize| {
            rows.iter().filter(|row| !is_heading(row)).map(|row| width(&row[column])).max()
        };
        let widths = Vec::from_iter((0..table.heads.len() - 1).filter_map(widest));

        out.push('\n');
        for (index, row) in rows.iter().enumerate() {
            let style = if index == 0 { NAME } else { anstyle::Style::new() };
            let lines = if is_heading(row) {
                vec![row[0].clone()]
            } else {
                lines(row, table.heads, &widths, layout)
            };
            for line in lines {
                out += &format!("{}\n", layout.colour.paint(style, line.trim_end()));
            }
        }

        for line in table.notes.iter().flat_map(|note| wrap(note, layout.width - 2)) {
            out += &format!("  {}\n", layout.colour.paint(DIM, &line));
        }
    }
    out
}

/// The lines of one row. Its last cell is wrapped, and starts on the next line if too little room is left.
fn lines(row: &[String], heads: &[&str], widths: &[usize], layout: Layout) -> Vec<String> {
    let mut start = String::new();
    for ((cell, head), wide) in row.iter().zip(heads).zip(widths) {
        start += &if COSTS[1..].contains(head) {
            format!("{cell:>wide$}  ")
        } else {
            pad(cell, wide + 2)
        };
    }

    let mut lines = Vec::new();
    if width(&start) + NARROW > layout.width {
        lines.push(std::mem::replace(&mut start, " ".repeat(6)));
    }

    let indent = width(&start);
    for line in row[widths.len()].lines().flat_map(|part| wrap(part, layout.width - indent)) {
        lines.push(std::mem::replace(&mut start, " ".repeat(indent)) + &line);
    }
    lines.extend(lines.is_empty().then_some(start));
    lines
}
