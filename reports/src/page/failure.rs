//! The story of a failed run, for its page. `web/src/run/format.ts` describes each field.

use super::Context;
use super::columns::{Lanes, rounded};
use super::logs::Logs;
use crate::layout::Layout;
use crate::steps::acts::Acts;
use crate::steps::disks::Disk;
use crate::steps::node_states::Life;
use crate::steps::state_fields::{self, Field};
use crate::story::caption::Fate;
use crate::story::nodes::States;
use crate::story::outline::{self, Difference, Outline, Sign};
use crate::story::space_time_diagram::Words;
use crate::story::{self, further};
use results::fault::Role;
use results::outcome::Outcome;
use results::stored_text;
use results::summary::SeedViolation;
use results::trace::Trace;
use serde::Serialize;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Failure<'a> {
    is_reduced: bool,
    size: &'a str,
    bugs: Vec<Bug<'a>>,
    lanes: Vec<usize>,
    steps: Vec<Step>,
    violation: Option<usize>,
    difference: Option<Difference>,
    operations: Vec<String>,
    states: StateTable,
    others: Vec<Other<'a>>,
}

#[derive(Serialize)]
struct Bug<'a> {
    id: &'a str,
    about: &'a str,
}

#[derive(Serialize)]
struct Step {
    step: u64,
    at: u64,
    lane: Option<usize>,
    hit: Vec<usize>,
    sign: Sign,
    caption: String,
    detail: String,
    arrows: Vec<Arrow>,
    down: Vec<usize>,
    leaders: Vec<usize>,
    node: Option<Node>,
    logs: Option<Logs>,
}

#[derive(Serialize)]
struct Arrow {
    from: usize,
    to: usize,
    kind: &'static str,
    fate: Fate,
}

#[derive(Serialize)]
struct Node {
    lane: usize,
    fields: Vec<Field>,
    disk: Option<DiskChange>,
}

#[derive(Serialize)]
struct DiskChange {
    before: Disk,
    after: Disk,
}

#[derive(Serialize)]
struct StateTable {
    title: &'static str,
    rows: Vec<StateRow>,
}

#[derive(Serialize)]
struct StateRow {
    lane: usize,
    text: String,
}

#[derive(Serialize)]
struct Other<'a> {
    property: &'a str,
    why: &'a str,
}

impl<'a> Failure<'a> {
    /// Returns the story of a violation. None for real servers, whose logs say more than their packets.
    pub fn of(
        violation: &SeedViolation,
        outcome: &'a Outcome,
        trace: &'a Trace,
        context: &Context<'a>,
        lanes: &Lanes,
    ) -> Option<Failure<'a>> {
        if trace.is_of_servers {
            return None;
        }
        let outline = Outline::of(violation, trace)?;

        // The operations that the violation names, and the earlier events that concern it, are lines of one list.
        let mut operations = Vec::new();
        for line in story::operations(violation, trace, Layout::default()).lines() {
            operations.push(line.trim().to_owned());
        }
        for event in story::highlights(violation, trace) {
            operations.push(format!("At {}, {}", event.at.short(), event.text));
        }

        let States { title, rows } = States::of(violation, &outline, Words::Captions);
        let rows = rows.into_iter().map(|(node, text)| StateRow { lane: lanes.of(node), text });

        // The page also names the planted bugs, and the other properties that failed.
        let bugs = trace
            .details
            .bugs
            .iter()
            .map(|(id, about)| Bug { id, about: about.trim_end_matches('.') });
        let others = further(outcome, trace, context.properties).into_iter();
        let others = others.map(|finding| Other {
            property: &finding.property,
            why: stored_text::headline(&finding.why),
        });

        Some(Failure {
            is_reduced: trace.details.is_reduced,
            size: context.setup,
            bugs: bugs.collect(),
            lanes: outline.columns.iter().map(|node| lanes.of(*node)).collect(),
            steps: outline.steps.iter().map(|step| Step::of(step, &outline, lanes)).collect(),
            violation: outline.violation,
            difference: outline.difference,
            operations,
            states: StateTable { title, rows: rows.collect() },
            others: others.collect(),
        })
    }
}

impl Step {
    /// Returns a step of the story, with the state of the lanes after it.
    fn of(step: &outline::Step, outline: &Outline<'_>, lanes: &Lanes) -> Step {
        let Outline { acts, columns, .. } = outline;

        // List the lanes that are down after the step, and those that lead.
        let mut down = Vec::new();
        let mut leaders = Vec::new();
        for &node in columns {
            let Life { is_down, role, .. } = step.lives.of(node);
            if is_down {
                down.push(lanes.of(node));
            }
            if role == Role::Leader {
                leaders.push(lanes.of(node));
            }
        }

        // An arrow needs a column at both ends.
        let mut arrows = Vec::new();
        for arrow in &step.arrows {
            if columns.contains(&arrow.from) && columns.contains(&arrow.to) {
                let [from, to] = [arrow.from, arrow.to].map(|node| lanes.of(node));
                arrows.push(Arrow { from, to, kind: arrow.kind, fate: arrow.fate });
            }
        }

        let traced = &acts.trace.steps[step.row.step];
        Step {
            step: traced.number,
            at: rounded(traced.at),
            lane: traced.node.map(|node| lanes.of(node)),
            hit: step.hit().iter().map(|node| lanes.of(*node)).collect(),
            sign: step.sign,
            caption: step.caption.clone(),
            detail: step.detail.clone(),
            arrows,
            down,
            leaders,
            node: Node::of(step, acts, lanes),
            logs: Logs::after(step.row.step, outline, lanes),
        }
    }
}

impl Node {
    /// The node that acts in a step, or that crashes in it.
    fn of(step: &outline::Step, acts: &Acts<'_>, lanes: &Lanes) -> Option<Node> {
        let row = &step.row;
        let crashed = step.hit().first().filter(|_| step.sign == Sign::Crash);
        let node = row.whole.node.or(crashed.copied())?;

        let before = acts.state_before(node, row.origin);
        let after = acts.state_before(node, row.places[0] + 1).filter(|_| crashed.is_none());
        let fields = state_fields::compare(before.unwrap_or_default(), after.unwrap_or_default());

        // An act ends when its last effect has left the node.
        let before = Disk::before(acts, node, row.origin).unwrap_or_default();
        let after = Disk::after(acts, node, *row.places.last()?).unwrap_or_default();
        let is_used = before != Disk::default() || after != Disk::default();
        let disk = is_used.then_some(DiskChange { before, after });

        (is_used || !fields.is_empty()).then(|| Node { lane: lanes.of(node), fields, disk })
    }
}
