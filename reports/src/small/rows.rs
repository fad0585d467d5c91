//! The rows of a sequence diagram, for all formats: one for each message with all its receivers, and for each event.

use crate::counterexample::causal_past::facts;
use crate::steps::debug_text::{self, plain};
use crate::steps::node_states::Incarnations;
use crate::steps::sentences::Explainer;
use crate::words::{counted, cut, join};
use results::fault::{FaultPhase, Role};
use results::outcome::{Outcome, Verdict};
use results::trace::{
    ActionKind, Arrow, LogEntry, Topic, Trace, TraceCause, TraceEffect, TraceStep,
};
use results::{CompactSort, Fact, NodeId, Span, Time};

/// A diagram has at most this many rows.
const MAX: usize = 500;
/// A sentence names at most this many decisions one by one, and has at most this many clauses.
const MAX_DECISIONS: usize = 3;
const MAX_CLAUSES: usize = 6;
/// The maximum length of the text of a message.
const QUOTED: usize = 120;
/// A row gives the arrival of a message that takes this many times as long as the median.
const LATE: u64 = 4;
/// If most messages are late, the fastest one takes the place of the median, for differences of at least this.
const SLOW: Span = Span::millis(20);

pub(crate) struct Diagram {
    /// The clients and the nodes from left to right, each with the name of its job if it has one.
    pub lanes: Vec<(NodeId, Option<String>)>,
    pub rows: Vec<Row>,
    /// The first row of the latest election.
    election: usize,
}

#[derive(Default)]
pub(crate) struct Row {
    pub at: Time,
    /// None for a fault or a violation.
    pub node: Option<NodeId>,
    /// What happens, in a sentence. It can be empty.
    pub event: String,
    /// The message, and its receivers with whether it reaches them.
    pub message: String,
    pub to: Vec<(NodeId, bool)>,
    /// Whether it has waited for a sync.
    pub is_synced: bool,
    /// The nodes that are down.
    pub down: Vec<NodeId>,
    pub kind: &'static str,
    /// The message as the trace has it. Its words may leave out what distinguishes it from an earlier one.
    text: String,
    /// Whether the event is only a timeout.
    is_routine: bool,
    /// How often the same happens again, and when for the last time.
    repeats: (u64, Time),
}

impl Row {
    /// The message, and how often it is sent.
    pub(crate) fn label(&self) -> String {
        match self.repeats {
            (0, _) => self.message.clone(),
            (more, last) => {
                format!("{} ({} times, until {})", self.message, more + 1, last.short())
            }
        }
    }

    /// Whether it tells nothing new after an earlier row.
    fn repeats(&self, earlier: &Row) -> bool {
        let is_lost = self.to.iter().all(|(_, arrives)| !arrives);
        self.is_routine
            && (self.node, &self.to, self.kind) == (earlier.node, &earlier.to, earlier.kind)
            && self.message == earlier.message
            && (self.text == earlier.text
                || is_lost && !self.event.is_empty() && self.event == earlier.event)
    }
}

impl Diagram {
    /// Returns the diagram of a run. None if the run is not small.
    pub(crate) fn of(outcome: &Outcome, trace: &Trace) -> Option<Diagram> {
        let sequence = trace.details.sequence.as_ref()?;

        // The clients that have sent something come first, then all nodes.
        let mut nodes = Vec::from_iter(
            sequence.arrows.iter().map(|arrow| arrow.from).filter(|node| node.is_client()),
        );
        nodes.compact_sort_by(Ord::cmp);
        nodes.dedup();
        nodes.extend((0..outcome.nodes).map(NodeId));
        let lanes =
            nodes.iter().map(|node| (*node, trace.details.names.get(node).cloned())).collect();
        let mut diagram = Diagram { lanes, rows: Vec::new(), election: 0 };

        // Add the rows of each shown step.
        let late = late_from(trace, &sequence.arrows);
        let mut incarnations = Incarnations::default();
        let mut arrows = sequence.arrows.as_slice();
        for (index, step) in trace.steps.iter().enumerate() {
            // Split off the messages that this step sends. The arrows are ordered by their sending step.
            let (own, later) = arrows.split_at(arrows.partition_point(|arrow| arrow.sent == index));
            arrows = later;
            let is_shown =
                diagram.rows.len() <= MAX && sequence.steps.binary_search(&index).is_ok();
            let rows = if is_shown {
                of_step(outcome, trace, index, &incarnations, own, late)
            } else {
                Vec::new()
            };

            // The rows show which nodes are down after the step.
            incarnations.advance(step);
            if sequence.elections.binary_search(&index).is_ok() {
                diagram.election = diagram.rows.len();
            }
            for row in rows {
                let down =
                    nodes.iter().copied().filter(|node| incarnations.of(*node).is_down).collect();
                diagram.add(Row {
                    at: step.at,
                    node: step.node,
                    is_synced: step.cause == TraceCause::Synced,
                    down,
                    ..row
                });
            }
        }

        // Insert the events that the checks have highlighted. Skip doubts, because the rows of the nodes show them.
        let highlights = crate::steps::fault_sentences::other_highlights(trace);
        for event in highlights.filter(|event| !event.kind.contains("doubt")).take(MAX) {
            diagram.insert(event.at, event.text.clone());
        }

        diagram.end_after(MAX);
        diagram.add_violations(outcome);
        Some(diagram)
    }

    /// Retries since the last fault or election are counted in their first row.
    fn add(&mut self, row: Row) {
        let mut recent = self.rows[self.election..]
            .iter_mut()
            .rev()
            .take_while(|earlier| earlier.node.is_some());
        match recent.find(|earlier| row.repeats(earlier)) {
            Some(earlier) => earlier.repeats = (earlier.repeats.0 + 1, row.at),
            None => self.rows.push(row),
        }
    }

    fn add_violations(&mut self, outcome: &Outcome) {
        for finding in outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken)
        {
            let at = finding.at.unwrap_or(Time::ZERO + outcome.duration);
            let promised = if finding.promised { "" } else { " (not promised)" };
            let why = finding.headline();
            let event = format!("violation of {}{promised}: {why}", finding.property);
            self.insert(at, event);
        }
    }

    /// Adds an event that no single node sees.
    fn insert(&mut self, at: Time, event: String) {
        let index = self.rows.partition_point(|row| row.at <= at);
        let down = self.rows[..index].last().map(|row| row.down.clone()).unwrap_or_default();
        self.rows.insert(index, Row { at, event, down, ..Row::default() });
    }

    fn end_after(&mut self, max: usize) {
        if let Some(at) = self.rows.get(max).map(|row| row.at) {
            self.rows.truncate(max);
            let event = "the diagram ends here, but the run continues".to_owned();
            self.rows.push(Row { at, event, ..Row::default() });
        }
    }

    /// Leaves out the messages. If there are still too many rows, it keeps the first and the last ones.
    pub(crate) fn keep_events(&mut self, max: usize) {
        self.lanes.clear();
        self.rows.retain(|row| !row.is_routine);
        self.rows.dedup_by(|row, before| row.event == before.event);
        self.rows.iter_mut().for_each(|row| row.to.clear());
        if self.rows.len() > max {
            let middle = max / 2..self.rows.len() - max / 2;
            let event = format!(
                "… of the next {}, only those of clients are shown",
                counted(middle.len() as u64, "event")
            );
            let gap = Row { at: self.rows[middle.start].at, event, ..Row::default() };
            for index in middle.clone().rev() {
                if !self.rows[index].node.is_some_and(|node| node.is_client()) {
                    self.rows.remove(index);
                }
            }
            self.rows.insert(middle.start, gap);
        }
    }
}

fn travel(trace: &Trace, arrow: &Arrow) -> Option<Span> {
    Some(trace.steps[arrow.received?].at - trace.steps[arrow.sent].at)
}

/// The time of travel from which a message counts as late. It depends on the median and on the fastest message.
fn late_from(trace: &Trace, arrows: &[Arrow]) -> Span {
    let mut times = Vec::from_iter(arrows.iter().filter_map(|arrow| travel(trace, arrow)));
    times.compact_sort_by(Ord::cmp);
    let Some(median) = times.get(times.len() / 2) else { return Span::ZERO };

    let fastest = times[0];
    (*median * LATE).min((fastest * LATE).max(fastest + SLOW))
}

/// Returns the rows of one step, which sends these messages. The first row has its event.
fn of_step(
    outcome: &Outcome,
    trace: &Trace,
    index: usize,
    incarnations: &Incarnations,
    arrows: &[Arrow],
    late: Span,
) -> Vec<Row> {
    let step = &trace.steps[index];

    // Equal messages to different receivers share a row.
    let mut rows = Vec::<Row>::new();
    for arrow in arrows {
        let message = message(trace, arrow, late);
        let to = (arrow.to, arrow.received.is_some());
        match rows.iter_mut().find(|row| row.message == message && !row.to.contains(&to)) {
            Some(row) => row.to.push(to),
            None => rows.push(Row {
                message,
                to: vec![to],
                kind: arrow.kind,
                text: arrow.text.clone(),
                is_routine: true,
                ..Row::default()
            }),
        }
    }

    // A step without a node is a fault.
    let Some(node) = step.node else {
        // Skip the end of a crash, because the restart has its own row.
        if matches!(&step.cause, TraceCause::Fault { kind, phase: FaultPhase::Heals, .. } if kind.is_crash())
        {
            return Vec::new();
        }
        let event = Explainer::new(trace).fault(index, incarnations);
        return vec![Row { event, ..Row::default() }];
    };

    // Collect what the node does besides sending. If there is anything, the step needs a row even without a message.
    let mut says = if node.is_client() {
        of_client(outcome, trace, index, incarnations)
    } else {
        of_node(outcome, trace, index, incarnations)
    };
    let is_routine = says.is_empty();
    if !is_routine && rows.is_empty() {
        rows.push(Row::default());
    }

    // The event reads "n1 times out (election) and …".
    if let TraceCause::Timer { text } = &step.cause {
        says.splice(..0, crate::steps::phrases::timeout(trace, text));
    }
    if !says.is_empty()
        && let Some(first) = rows.first_mut()
    {
        first.event = format!("{node} {}", join_clauses(&says));
        first.is_routine = is_routine;
    }
    rows
}

/// Joins what a node does. A comma closes a subordinate clause, which would otherwise seem to include the last action.
fn join_clauses(clauses: &[String]) -> String {
    match clauses {
        [max @ .., last] if max.last().is_some_and(|clause| clause.contains(", ")) => {
            format!("{}, and {last}", max.join(", "))
        }
        _ => join(clauses),
    }
}

/// The label of a message. It says if a Byzantine node has tampered with it, or if it took longer than `max_delay`.
fn message(trace: &Trace, arrow: &Arrow, max_delay: Span) -> String {
    let text = match arrow.from.is_client() || arrow.to.is_client() {
        true => plain(&arrow.text).into_owned(),
        false => match trace.details.narration.phrase(Topic::Message, &arrow.text) {
            Some("") => arrow.kind.to_owned(),
            Some(words) => format!("{}: {words}", arrow.kind),
            None => debug_text::message(arrow.kind, &arrow.text),
        },
    };

    let is_tampered = arrow.is_false;
    let remark = match arrow.received {
        None if is_tampered => " (withheld)".to_owned(),
        Some(_) if is_tampered => " (forged)".to_owned(),
        Some(index) if travel(trace, arrow) > Some(max_delay) => {
            format!(" (arrives at {})", trace.steps[index].at.short())
        }
        _ => String::new(),
    };
    cut(&text, QUOTED) + &remark
}

fn of_client(
    outcome: &Outcome,
    trace: &Trace,
    index: usize,
    incarnations: &Incarnations,
) -> Vec<String> {
    let up = (0..outcome.nodes).filter(|node| !incarnations.of(NodeId(*node)).is_down).count();
    let mut says = Vec::new();
    for effect in &trace.steps[index].effects {
        let TraceEffect::Return { text, .. } = effect else { continue };
        let mut operations = outcome.details.small.iter().flat_map(|run| &run.operations);
        let Some(operation) =
            operations.find(|operation| text.split(' ').next() == Some(&operation.id))
        else {
            continue;
        };
        says.push(match operation.answer.as_ref().filter(|_| operation.delays.is_some()) {
            Some(answer) => {
                format!("gets the response to `{}`: {}", operation.request, plain(answer))
            }
            None => {
                format!(
                    "gives up on `{}`, with {up} of {} nodes up",
                    operation.request, outcome.nodes
                )
            }
        });
    }
    says
}

/// Returns what the node does in the step at this index, as clauses without their subject.
fn of_node(
    outcome: &Outcome,
    trace: &Trace,
    index: usize,
    incarnations: &Incarnations,
) -> Vec<String> {
    let step = &trace.steps[index];
    let wording = trace.details.wording;
    let explainer = Explainer::new(trace);
    let before = incarnations.of(step.node.unwrap_or_default());

    let restarts = step.cause == TraceCause::Boot && before.is_down;
    let mut says = Vec::from_iter(restarts.then(|| "restarts".to_owned()));
    says.extend(reason(trace, index).cloned());
    let actions = trace.details.narration.actions_of(index);
    says.extend(
        actions
            .filter(|action| action.kind != ActionKind::Routine)
            .map(|action| action.words.clone()),
    );

    // Each fact gives at most one clause. A node that catches up can claim hundreds in one step.
    let decided = Vec::from_iter(facts(step).filter_map(|fact| match fact {
        Fact::Decides { slot, .. } => Some(*slot),
        _ => None,
    }));
    let is_series = decided.len() > MAX_DECISIONS && decided.is_sorted_by(|a, b| a + 1 == *b);
    for fact in facts(step) {
        says.extend(match *fact {
            Fact::Leads { .. } | Fact::Campaigns { .. } | Fact::Follows { .. } => {
                change_of_role(outcome, trace, index, incarnations, fact)
            }

            // A node that restarts claims its old work again.
            _ if restarts => None,

            Fact::Decides { slot, .. } if is_series => (slot == decided[0]).then(|| {
                format!(
                    "commits each {} from {slot} to {}",
                    wording.slot,
                    decided[decided.len() - 1]
                )
            }),

            // A decision without an epoch has its real value. The others have a hash.
            Fact::Decides { slot, value, epoch: 0, .. } if wording.has_ballots => {
                Some(format!("decides value {value} for {} {slot}", wording.slot))
            }
            Fact::Decides { slot, .. } => {
                Some(format!("commits {} {slot}{}", wording.slot, executed(outcome, step, slot)))
            }

            // A truncation names the entries that it drops.
            Fact::Truncates { slot } => {
                let dropped = dropped_entries(trace, index, slot).unwrap_or_default();
                explainer.fact(fact, index).map(|removes| removes + &dropped)
            }

            // A vote or a result that is claimed again is no new decision.
            Fact::Concludes { .. } if has_claimed(trace, index, fact) => None,
            Fact::Votes { yes: true, .. } if has_claimed(trace, index, fact) => {
                Some("is in doubt again".to_owned())
            }
            Fact::Votes { yes: true, .. } => Some("votes yes".to_owned()),

            // These facts are routine.
            Fact::Begins { .. }
            | Fact::Ends { .. }
            | Fact::Acquires { .. }
            | Fact::Executes { .. }
            | Fact::Leases { .. } => None,
            _ => explainer.fact(fact, index),
        });
    }
    says.dedup();
    if says.len() > MAX_CLAUSES {
        let middle = MAX_CLAUSES / 2..says.len() - 2;
        says.splice(middle.clone(), [format!("does {} further things", middle.len())]);
    }
    says
}

/// Returns the clause for a role that a node claims in the step at this index. It depends on the role before the step.
fn change_of_role(
    outcome: &Outcome,
    trace: &Trace,
    index: usize,
    incarnations: &Incarnations,
    fact: &Fact,
) -> Option<String> {
    let step = &trace.steps[index];
    let wording = trace.details.wording;
    let explainer = Explainer::new(trace);
    let before = incarnations.of(step.node.unwrap_or_default());
    let was_leader = before.role == Role::Leader;
    let has_epochs = wording.epoch.is_some();

    match *fact {
        Fact::Leads { .. } if was_leader && !before.is_down && !has_epochs => {
            Some(format!("stays the {}", wording.leader))
        }
        Fact::Leads { epoch } => {
            Some(explainer.leads(epoch, index) + &rivals(outcome, step, incarnations))
        }

        // Without epochs, a node that only joins an election is news if it loses its leadership.
        Fact::Campaigns { .. }
            if !has_epochs && matches!(step.cause, TraceCause::Message { .. }) =>
        {
            let wins = facts(step).any(|fact| matches!(fact, Fact::Leads { .. }));
            (was_leader && !wins).then(|| format!("is no longer the {}", wording.leader))
        }
        Fact::Campaigns { epoch } => Some(explainer.campaigns(epoch)),

        // A leader that steps down names the higher epoch that is the reason.
        Fact::Follows { epoch } if was_leader => {
            let leader = wording.leader;
            Some(match wording.of_epoch(epoch) {
                Some(higher) if epoch > before.epoch => {
                    format!("is no longer the {leader}, because it has heard of {higher}")
                }
                _ => format!("is no longer the {leader}"),
            })
        }
        _ => None,
    }
}

/// Why a node reacts as it does in the step at this index, if its protocol says that.
pub(crate) fn reason(trace: &Trace, index: usize) -> Option<&String> {
    trace.details.causes.as_ref()?.reasons.get(&index)
}

/// The entries that a node had from `first` on, before the step at this index, in brackets.
fn dropped_entries(trace: &Trace, index: usize, first: u64) -> Option<String> {
    let changes = trace.details.logs.get(&trace.steps[index].node?)?;
    // The claim can wait for a sync, so the log may have changed some steps before.
    let is_kept = |old: &LogEntry, log: &[LogEntry]| {
        log.iter().any(|new| new.index == old.index && new.label == old.label)
    };
    let change = changes.windows(2).rfind(|pair| {
        let (_, before) = &pair[0];
        let (changed, after) = &pair[1];
        *changed <= index && before.last().is_some_and(|last| !is_kept(last, after))
    })?;
    let (_, log) = &change[0];

    let mut names = Vec::new();
    let unknown = log.first()?.index.saturating_sub(first);
    if unknown > 0 {
        names.push(format!("{unknown} earlier"));
    }
    for entry in log.iter().filter(|entry| entry.index >= first) {
        names.push(format!("{}@{}", entry.index, entry.label));
    }
    (!names.is_empty()).then(|| format!(" (it drops {})", join(&names)))
}

/// The other live nodes that believe that they lead.
fn rivals(outcome: &Outcome, step: &TraceStep, incarnations: &Incarnations) -> String {
    let leads = |node: &NodeId| {
        Some(*node) != step.node
            && incarnations.of(*node).role == Role::Leader
            && !incarnations.of(*node).is_down
    };
    let all =
        Vec::from_iter((0..outcome.nodes).map(NodeId).filter(leads).map(|node| node.to_string()));
    match all.len() {
        0 => String::new(),
        1 => format!(", while {} still believes that it leads", all[0]),
        _ => format!(", while {} still believe that they lead", join(&all)),
    }
}

/// Whether the node of a step has claimed this fact before.
fn has_claimed(trace: &Trace, index: usize, fact: &Fact) -> bool {
    let is_own = |step: &&TraceStep| step.node == trace.steps[index].node;
    trace.steps[..index]
        .iter()
        .filter(is_own)
        .any(|step| facts(step).any(|claimed| claimed == fact))
}

/// The written operations that a step executes in a slot, in brackets.
fn executed(outcome: &Outcome, step: &TraceStep, wanted: u64) -> String {
    let mut all = String::new();
    for fact in facts(step) {
        let Fact::Executes { slot, client, number } = *fact else { continue };
        let id = crate::steps::sentences::request(client, number);
        let mut operations = outcome.details.small.iter().flat_map(|run| &run.operations);
        if let Some(operation) = operations.find(|operation| slot == wanted && operation.id == id) {
            all += &format!(" ({})", operation.request);
        }
    }
    all
}
