//! The counterexample of a failed run, for its page. `web/src/run/format.ts` describes each field.

use super::Context;
use super::columns::{Lanes, rounded};
use super::logs::Logs;
use crate::counterexample::arrows::{self, Fate};
use crate::counterexample::chain::Link;
use crate::counterexample::nodes::{State, States};
use crate::counterexample::outline::{self, Difference, Outline, Sign};
use crate::counterexample::space_time_diagram::{BALLOTS, Words};
use crate::counterexample::{self, further};
use crate::layout::Layout;
use crate::steps::acts::Acts;
use crate::steps::disks::Disk;
use crate::steps::node_states::Incarnation;
use crate::steps::state_fields::Field;
use crate::steps::{phrases, variables};
use results::fault::Role;
use results::outcome::Outcome;
use results::summary::SeedViolation;
use results::trace::{Tone, Trace, TraceCause};
use serde::Serialize;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Failure<'a> {
    #[serde(rename = "isReduced")]
    is_shrunk: bool,
    size: &'a str,
    bugs: Vec<Bug<'a>>,
    lanes: Vec<usize>,
    roles: Vec<String>,
    chain: Vec<Link>,
    steps: Vec<Step>,
    arrows: Vec<Arrow>,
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
    content: String,
    fate: Fate,
    start: usize,
    end: usize,
    sent: u64,
    received: Option<u64>,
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
    label: String,
    tone: Tone,
    text: String,
}

#[derive(Serialize)]
struct Other<'a> {
    property: &'a str,
    why: String,
}

impl<'a> Failure<'a> {
    /// Returns the counterexample of a violation. None for real servers, whose logs say more than their packets.
    pub(crate) fn of(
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
        for line in counterexample::operations(violation, trace, Layout::default()).lines() {
            operations.push(line.trim().to_owned());
        }
        for event in counterexample::highlights(violation, trace) {
            operations.push(format!("At {}, {}", event.at.short(), event.text));
        }
        if trace.details.wording.has_ballots {
            operations.push(BALLOTS.to_owned());
        }

        let States { title, rows } = States::of(violation, &outline, Words::Captions);
        let rows = rows.into_iter().map(|State { node, label, text }| StateRow {
            lane: lanes.of(node),
            label: label.words,
            tone: label.tone,
            text,
        });

        // The page also names the planted bugs, and the other properties that failed.
        let bugs = trace
            .details
            .bugs
            .iter()
            .map(|(id, about)| Bug { id, about: about.trim_end_matches('.') });
        let others = further(outcome, trace, context.properties).into_iter();
        let others =
            others.map(|finding| Other { property: &finding.property, why: finding.headline() });

        Some(Failure {
            is_shrunk: trace.details.is_shrunk,
            size: context.setup,
            bugs: bugs.collect(),
            lanes: outline.columns.iter().map(|node| lanes.of(*node)).collect(),
            roles: outline.columns.iter().map(|node| outline.role(*node).to_owned()).collect(),
            arrows: outline.arrows.iter().map(|arrow| Arrow::of(arrow, trace, lanes)).collect(),
            steps: outline.steps.iter().map(|step| Step::of(step, &outline, lanes)).collect(),
            violation: outline.violation,
            chain: outline.chain,
            difference: outline.difference,
            operations,
            states: StateTable { title, rows: rows.collect() },
            others: others.collect(),
        })
    }
}

impl Arrow {
    fn of(arrow: &arrows::Arrow<'_>, trace: &Trace, lanes: &Lanes) -> Arrow {
        let message = &arrow.message;

        // Only the words of a protocol are short enough for an arrow. It shows what arrives, which may be forged.
        let (kind, text) = match arrow.received.map(|index| &trace.steps[index].cause) {
            Some(TraceCause::Message { kind, text, .. }) => (*kind, text.as_str()),
            _ => (message.name(), message.text),
        };
        let has_words = phrases::is_narrated(trace, arrow.from) && !message.to.is_client();

        Arrow {
            from: lanes.of(arrow.from),
            to: lanes.of(message.to),
            kind,
            content: if has_words { phrases::content(trace, kind, text) } else { String::new() },
            fate: arrow.fate,
            start: arrow.start.height(),
            end: arrow.end.height(),
            sent: trace.steps[message.index].number,
            received: arrow.received.map(|index| trace.steps[index].number),
        }
    }
}

impl Step {
    /// Returns a step of the counterexample, with the state of the lanes after it.
    fn of(step: &outline::Step, outline: &Outline<'_>, lanes: &Lanes) -> Step {
        let Outline { acts, columns, .. } = outline;

        // List the lanes that are down after the step, and those that lead.
        let mut down = Vec::new();
        let mut leaders = Vec::new();
        for &node in columns {
            let Incarnation { is_down, role, .. } = step.incarnations.of(node);
            if is_down {
                down.push(lanes.of(node));
            }
            if role == Role::Leader {
                leaders.push(lanes.of(node));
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

        let after = crashed.is_none().then_some(row.indices[0] + 1);
        let fields = variables::compare(acts, node, row.origin, after);

        // An act ends when its last effect has left the node.
        let before = Disk::before(acts, node, row.origin).unwrap_or_default();
        let after = Disk::after(acts, node, *row.indices.last()?).unwrap_or_default();
        let is_used = before != Disk::default() || after != Disk::default();
        let disk = is_used.then_some(DiskChange { before, after });

        (is_used || !fields.is_empty()).then(|| Node { lane: lanes.of(node), fields, disk })
    }
}
