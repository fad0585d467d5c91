//! The counterexample of real programs whose violation has a subject, such as a transaction, a slot, a key or an
//! election.
//!
//! It shows the lines from which the contradicting facts were read, and around them what the programs have logged and
//! sent about the same subject. Programs often log little, so their messages show which of their code has run.
//!
//! The adapter names the subject. This module only chooses what to quote, and concludes nothing from the text.

mod choice;
mod items;
mod naming;
mod standstill;

use self::items::{Item, Kind};
use super::server_timeline::{self, Row, with_own_paths};
use super::services;
use crate::colour::NAME;
use crate::layout::Layout;
use crate::typical::line;
use crate::words::{count, cut, wrap};
use results::summary::SeedViolation;
use results::trace::Trace;
use results::trace::programs::Subject;
use results::{CompactSort, NodeId, Span, Time, logs};

/// With the headline and the violation, this many lines fill a first screen.
const SCREEN: usize = 30;
/// The programs get this many of them, however much else there is to show.
const MIN_LINES: usize = 14;
const MAX_TITLE: usize = 40;
/// A repeated item starts in the same column as the rows of the timeline.
const ROUTINE_INDENT: usize = 13;
/// Equal lines of several nodes within this time are one row.
const TOGETHER: Span = Span::millis(50);
/// A program that fails at a read says so within this time.
const AT_ONCE: Span = Span::millis(2);

pub(super) struct Counterexample {
    title: String,
    /// The faults and the operations.
    events: Vec<Row>,
    has_all_events: bool,
    items: Vec<Item>,
    /// What the nodes repeat since this time, if the cluster is stalled: how often, and an example.
    routines: (Time, Vec<(usize, Item)>),
    /// What is wrong with each node at the end.
    nodes: Vec<(NodeId, String)>,
}

impl Counterexample {
    /// None if the violation has no subject.
    pub(crate) fn of(violation: &SeedViolation, trace: &Trace) -> Option<Counterexample> {
        let subject = trace.details.programs.subjects.get(&violation.property)?;
        let end = violation.at.or(trace.steps.last().map(|step| step.at))?;
        let mut items = items::all(trace, subject, end);
        naming::mark(&mut items, subject);
        items.retain(|item| item.at <= end);

        // If only one transaction is stuck, the work on the others goes on, and says nothing about it.
        let is_stall =
            subject.is_overdue && !["all-end", "sagas-end"].contains(&&*violation.property);
        let calm = standstill::calm_since(trace, end);
        let routines = if is_stall { standstill::routines(&mut items, calm) } else { Vec::new() };

        // That a node is silent goes without saying if it is down or blocked.
        let mut nodes = Vec::new();
        for node in services::nodes(trace) {
            let mut facts = services::troubles(trace, node, end, subject.is_overdue);
            if subject.is_overdue && services::is_up(trace, node, end) {
                let silence = standstill::silence(&mut items, node, calm);
                facts.extend(silence.filter(|_| facts.is_empty()));
            }
            nodes.extend(facts.into_iter().map(|fact| (node, fact)));
        }

        // The programs get the lines that the events and the nodes leave.
        let anchors = choice::mark_key_facts(&mut items, subject, end);
        let (mut events, has_all_events) =
            server_timeline::events_near(violation, trace, &anchors, is_stall);
        let turns = Vec::from_iter(events.iter().map(|event| event.at));
        events.extend(operations(subject, trace));

        let room =
            SCREEN.saturating_sub(events.len() + routines.len() + nodes.len()).max(MIN_LINES);
        let usual = server_timeline::usual_shapes(trace);
        let focus = choice::Focus { subject, anchors, turns, is_stall, usual };
        let items = choice::choose(items, &focus, room);
        events.extend(short_reads(trace, &items));
        let title = cut(&subject.title, MAX_TITLE);
        Some(Counterexample {
            title,
            events,
            has_all_events,
            items,
            routines: (calm, routines),
            nodes,
        })
    }

    /// The events and the lines that state facts, for a short form of the counterexample.
    pub(crate) fn moments(mut self) -> Vec<(Time, String)> {
        self.items.retain(|item| item.is_key);
        self.rows()
    }

    /// The rows of the timeline. An event precedes what the programs do at the same time, unless they set it off.
    fn rows(&self) -> Vec<(Time, String)> {
        let row = |event: &Row| (event.at, event.text.clone());
        let mut rows =
            Vec::from_iter(self.events.iter().filter(|event| !event.is_reaction).map(row));

        let is_same_line = |one: &Item, next: &Item| {
            let is_interrupted =
                self.events.iter().any(|event| (one.at..=next.at).contains(&event.at));
            let is_repeated = one.repeats.is_some() || next.repeats.is_some();
            [&one.kind, &next.kind] == [&Kind::Line; 2]
                && one.text == next.text
                && one.node != next.node
                && next.at.since(one.at) <= TOGETHER
                && !is_repeated
                && !is_interrupted
        };
        for group in self.items.chunk_by(is_same_line) {
            let writers = Vec::from_iter(group.iter().map(|item| item.node.to_string()));
            rows.push((group[0].at, group[0].row(&writers.join(", "))));
        }

        rows.extend(self.events.iter().filter(|event| event.is_reaction).map(row));
        rows.compact_sort_by_key(|(at, _)| *at);
        rows
    }

    pub(crate) fn text(&self, layout: Layout) -> String {
        let heading = |text: &str| format!("\n{}", layout.colour.paint(NAME, text));
        let about = if self.title.is_empty() { "" } else { " about " };
        let mut out = heading("How it happened:");
        out += &format!(" some log lines (|) and messages (→){about}{}\n", self.title);
        out.extend(self.rows().iter().map(|(at, text)| line(*at, &with_own_paths(text), layout)));

        let (since, routines) = &self.routines;
        if !routines.is_empty() {
            out += &heading(&format!("What the nodes repeat from {} on:", since.short()));
            out += " one example of each kind\n";
        }
        for (times, example) in routines {
            let row = with_own_paths(&example.row(&example.node.to_string()));
            let row = wrap(&row, layout.width - ROUTINE_INDENT)
                .join(&format!("\n{:ROUTINE_INDENT$}", ""));
            out += &format!("{:>10}×  {row}\n", count(*times as u64));
        }

        if !self.nodes.is_empty() {
            out += &(heading("The nodes at this time") + "\n");
        }
        for (node, fact) in &self.nodes {
            let text = wrap(&format!("{node} {}", with_own_paths(fact)), layout.width - 6);
            out += &format!("  {}\n", text.join("\n      "));
        }
        out + "\n" + &server_timeline::where_to_look(self.has_all_events, layout)
    }
}

/// The short reads after which a node logs one of these errors at once. Most others do no harm.
fn short_reads(trace: &Trace, items: &[Item]) -> Vec<Row> {
    let mut rows = Vec::new();
    for item in items {
        if item.kind != Kind::Line || logs::weight(&item.text) != logs::Weight::Error {
            continue;
        }
        let mut reads = trace.details.programs.short_reads.iter();
        let is_just_before = |at: Time| at <= item.at && item.at.since(at) <= AT_ONCE;
        let read = reads.rfind(|(at, node, _)| *node == item.node && is_just_before(*at));
        rows.extend(read.map(|(at, node, text)| Row::named(*at, format!("{node} {text}"))));
    }
    rows.dedup_by(|row, before| (row.at, &row.text) == (before.at, &before.text));
    rows
}

/// The start and the end of each operation that the checker blames.
fn operations(subject: &Subject, trace: &Trace) -> Vec<Row> {
    let mut rows = Vec::new();
    for call in &subject.operations {
        let id = call.id;
        let asked = trace.details.programs.asked.get(&id);
        let verb = asked.map_or("starts:".into(), |node| format!("asks {node}:"));
        rows.push(Row::named(call.start, format!("{id} {verb} {}", call.request)));
        rows.extend(
            call.end.iter().map(|(at, result)| Row::named(*at, format!("{id} ends: {result}"))),
        );
    }
    rows
}
