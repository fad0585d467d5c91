//! Long lists, stored as columns: arrays of the same length. Neighbouring values are similar, so they compress well.

use super::Part;
use super::text_table::Texts;
use crate::steps::claim;
use crate::steps::debug_text::plain;
use crate::steps::node_states::{Incarnation, Incarnations as Alive};
use crate::steps::senders::Senders;
use results::fact::Fact;
use results::fault::{FaultPhase, Role};
use results::sorted::VecMap;
use results::trace::{Trace, TraceCause, TraceEffect, TraceLost, TraceOperation};
use results::{NodeId, RequestId, Time};
use serde::Serialize;
use std::ops::Range;

/// The rows of the diagram: first the nodes and the services that they call, then the clients.
#[derive(Serialize)]
#[serde(transparent)]
pub(super) struct Lanes {
    list: Vec<Lane>,
    #[serde(skip)]
    nodes: usize,
    #[serde(skip)]
    services: Vec<NodeId>,
}

#[derive(Serialize)]
struct Lane {
    name: String,
    is: &'static str,
}

impl Lanes {
    pub(crate) fn new(nodes: u32, clients: u32, trace: &Trace) -> Lanes {
        let nodes = nodes + u32::from(trace.details.tester.is_some());
        let mut services = Vec::new();
        for effect in trace.steps.iter().flat_map(|step| &step.effects) {
            if let TraceEffect::Send { to: Some(to), .. } = effect
                && to.as_service().is_some()
                && !services.contains(to)
            {
                services.push(*to);
            }
        }
        let lane = |node: NodeId, is| Lane { name: node.to_string(), is };
        let servers = (0..nodes).map(NodeId).chain(services.iter().copied());
        let clients = (0..clients).map(|index| lane(NodeId::client(index), "client"));
        let list = servers.map(|node| lane(node, "node")).chain(clients).collect();
        Lanes { list, nodes: nodes as usize, services }
    }

    /// The row of a node, service or client.
    pub(crate) fn of(&self, node: NodeId) -> usize {
        match self.services.iter().position(|service| *service == node) {
            Some(index) => self.nodes + index,
            None if node.is_client() => self.nodes + self.services.len() + node.index(),
            None => node.index(),
        }
    }
}

/// The faults that occurred.
#[derive(Serialize)]
#[serde(transparent)]
pub(super) struct Faults {
    list: Vec<Struck>,
    /// The fault that a step belongs to, by the index of the step in the trace.
    #[serde(skip)]
    of: VecMap<usize, usize>,
}

#[derive(Serialize)]
struct Struck {
    id: String,
    kind: &'static str,
    words: String,
    hit: Vec<usize>,
    /// The sides of a cut.
    sides: Vec<Vec<usize>>,
    from: u64,
    until: Option<u64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    idle: bool,
}

impl Faults {
    /// Lists the faults of a run with their start and their end. A fault that never heals lasts until `end`.
    pub(crate) fn of(trace: &Trace, lanes: &Lanes, end: u64) -> Faults {
        let mut faults = Faults { list: Vec::new(), of: VecMap::new() };
        let mut open: VecMap<&str, usize> = VecMap::new();

        for (index, step) in trace.steps.iter().enumerate() {
            let TraceCause::Fault { id, kind, phase, hit, text } = &step.cause else { continue };
            let at = step.at.0;

            // The step in which a fault heals only ends the entry of that fault.
            if *phase == FaultPhase::Heals
                && let Some(healed) = open.remove(&id.as_str())
            {
                faults.list[healed].until = Some(at);
                faults.of.insert(index, healed);
                continue;
            }

            // Any other step of a fault starts an entry. It stays open if the fault has a duration.
            let lasts = *phase == FaultPhase::Starts && kind.lasts();
            if lasts {
                open.insert(id, faults.list.len());
            }

            faults.of.insert(index, faults.list.len());
            let sides = trace.details.sides.get(&index).into_iter().flatten();
            faults.list.push(Struck {
                id: id.clone(),
                kind: kind.name(),
                words: text.clone(),
                hit: hit.iter().map(|node| lanes.of(*node)).collect(),
                sides: sides
                    .map(|side| side.iter().map(|node| lanes.of(*node)).collect())
                    .collect(),
                from: at,
                until: lasts.then_some(end),
                idle: *phase == FaultPhase::NoEffect,
            });
        }
        faults
    }
}

/// The changes of role and state of all nodes.
#[derive(Default, Serialize)]
pub(super) struct Incarnations {
    lane: Vec<usize>,
    at: Vec<u64>,
    is: Vec<&'static str>,
    role: Vec<&'static str>,
    epoch: Vec<u64>,
}

impl Incarnations {
    pub(crate) fn of(trace: &Trace, lanes: &Lanes) -> Incarnations {
        let mut incarnations = Incarnations::default();
        let mut alive = Alive::default();
        let mut known: VecMap<NodeId, Incarnation> = VecMap::new();
        for step in &trace.steps {
            alive.advance(step);
            let hit: &[NodeId] = match &step.cause {
                TraceCause::Fault { hit, .. } => hit,
                _ => &[],
            };
            for node in step.node.iter().chain(hit) {
                let incarnation = alive.of(*node);
                if known.get(node) != Some(&incarnation) {
                    known.insert(*node, incarnation);
                    incarnations.push(lanes.of(*node), step.at, incarnation);
                }
            }
        }
        incarnations
    }

    fn push(&mut self, lane: usize, at: Time, incarnation: Incarnation) {
        self.lane.push(lane);
        // Rounded like the steps: at the step that changes a node, the page shows its new state.
        self.at.push(rounded(at));
        self.is.push(match incarnation {
            Incarnation { is_down: true, .. } => "down",
            Incarnation { pauses: 0, .. } => "up",
            _ => "paused",
        });
        self.role.push(match incarnation.role {
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
        });
        self.epoch.push(incarnation.epoch);
    }
}

/// The changes of the disks of all nodes.
#[derive(Default, Serialize)]
pub(super) struct Disks {
    lane: Vec<usize>,
    step: Vec<u64>,
    at: Vec<u64>,
    unsynced: Vec<usize>,
    records: Vec<usize>,
}

impl Disks {
    /// The changes during these steps, and the last one of each node before them.
    pub(crate) fn of(trace: &Trace, lanes: &Lanes, shown: &Range<usize>) -> Disks {
        let all = &trace.details.disks;
        let mut first = VecMap::new();
        for (number, state) in all.iter().take_while(|state| state.index < shown.start).enumerate()
        {
            first.insert(state.node, number);
        }

        let mut disks = Disks::default();
        for (number, state) in all.iter().enumerate() {
            if shown.contains(&state.index) || first.get(&state.node) == Some(&number) {
                disks.lane.push(lanes.of(state.node));
                disks.step.push(trace.steps[state.index].number);
                disks.at.push(rounded(state.at));
                disks.unsynced.push(state.unsynced);
                disks.records.push(state.records);
            }
        }
        disks
    }
}

/// The steps that are shown, and all columns that share their texts.
#[derive(Default, Serialize)]
pub(super) struct Columns {
    kinds: Vec<&'static str>,
    texts: Texts,
    steps: Steps,
    lost: Lost,
    operations: Operations,
}

#[derive(Default, Serialize)]
struct Steps {
    first: u64,
    words: (usize, usize),
    at: Vec<u64>,
    lane: Vec<i64>,
    cause: Vec<u8>,
    by: Vec<usize>,
    what: Vec<usize>,
    says: Vec<i64>,
    count: Vec<usize>,
    state: Vec<i64>,
    effects: Effects,
}

#[derive(Default, Serialize)]
struct Effects {
    is: Vec<u8>,
    to: Vec<usize>,
    says: Vec<i64>,
}

#[derive(Default, Serialize)]
struct Lost {
    by: Vec<usize>,
    to: Vec<usize>,
    at: Vec<u64>,
    why: Vec<&'static str>,
}

#[derive(Default, Serialize)]
struct Operations {
    lane: Vec<usize>,
    op: Vec<i64>,
    reply: Vec<i64>,
    call: Vec<u64>,
    took: Vec<i64>,
    ending: Vec<u8>,
    key: Vec<u64>,
    point: Vec<i64>,
    left: (usize, usize),
}

impl Columns {
    /// The columns for the part of the run that is shown.
    pub(crate) fn of(
        senders: &Senders<'_>,
        lanes: &Lanes,
        faults: &Faults,
        part: &Part,
    ) -> Columns {
        let trace = senders.trace();
        let shown = &part.steps;
        let mut columns = Columns::default();
        columns.steps.words = (part.words.start - shown.start, part.words.end - shown.start);
        columns.steps.first = trace.steps.get(shown.start).map_or(1, |step| step.number);

        // Times and causes are stored as differences, which compress better.
        let mut before = 0;
        for index in shown.clone() {
            let step = &trace.steps[index];
            let at = rounded(step.at);
            columns.steps.at.push(at - before);
            before = at;
            let by = senders.maker(index).filter(|by| shown.contains(by));
            columns.steps.by.push(by.map_or(0, |by| index - by));
            let fault = faults.of.get(&index).copied();
            columns.step(trace, index, lanes, fault, part.words.contains(&index));
        }

        for lost in &trace.lost {
            columns.lose(trace, lanes, shown, lost);
        }
        columns.operations(trace, lanes, &part.operations);
        columns
    }

    /// Adds the step at this index. Unless it is shown `in_words`, its texts are left out.
    fn step(
        &mut self,
        trace: &Trace,
        index: usize,
        lanes: &Lanes,
        fault: Option<usize>,
        in_words: bool,
    ) {
        let step = &trace.steps[index];

        // Encode the cause as its number in `web/src/run/format.ts`. `detail` is the kind of the message, or the fault.
        let (cause, detail, says) = match &step.cause {
            TraceCause::Boot => (0, 0, ""),
            TraceCause::Message { kind, text, .. } => (1, self.kind(kind), text.as_str()),
            TraceCause::Request { text, .. } => (2, 0, text.as_str()),
            TraceCause::Answer { text, .. } => (3, 0, text.as_str()),
            TraceCause::Timer { text } => (4, 0, text.as_str()),
            TraceCause::Synced => (5, 0, ""),
            TraceCause::Killed => (10, 0, ""),
            TraceCause::Client => (6, 0, ""),
            TraceCause::Fault { phase: FaultPhase::Starts, .. } => {
                (7, fault.unwrap_or_default(), "")
            }
            TraceCause::Fault { phase: FaultPhase::Heals, .. } => {
                (8, fault.unwrap_or_default(), "")
            }
            TraceCause::Fault { .. } => (9, fault.unwrap_or_default(), ""),
        };

        // Store the texts, and keep their numbers; 0 means no text. Messages, timers and some states have Rust's debug
        // text, so turn that into plain words first.
        let is_debug = matches!(step.cause, TraceCause::Message { .. } | TraceCause::Timer { .. });
        let says = if !in_words {
            0
        } else if is_debug {
            self.text(&plain(says))
        } else {
            self.text(says)
        };

        let count = self.effects(trace, index, lanes, in_words);
        let state = match &step.state {
            Some(state) if in_words && state.contains(" { ") => self.text(&plain(state)),
            Some(state) if in_words => self.text(state),
            _ => 0,
        };

        // Append the step to each column. A fault has no lane, which is -1.
        let steps = &mut self.steps;
        steps.lane.push(step.node.map_or(-1, |node| lanes.of(node) as i64));
        steps.cause.push(cause);
        steps.what.push(detail);
        steps.says.push(says);
        steps.count.push(count);
        steps.state.push(state);
    }

    /// Adds the effects of the step at this index, and returns how many it has added.
    fn effects(&mut self, trace: &Trace, index: usize, lanes: &Lanes, in_words: bool) -> usize {
        let mut timers = trace.details.timers_of(index).iter();
        let mut count = 0;
        for effect in &trace.steps[index].effects {
            // Disk writes are kept for all steps, so that the page can always show how much is on disk.
            if !in_words && !matches!(effect, TraceEffect::Write { .. } | TraceEffect::Sync) {
                continue;
            }
            count += 1;

            let (is, to, mut says) = effect_columns(effect);
            // The page shows the length of a timer when it expires.
            if let TraceEffect::Timer { .. } = effect
                && let Some((_, name, Some(_))) = timers.next()
            {
                says = plain(name).into_owned();
            }
            let says = if in_words { self.text(&says) } else { 0 };

            let effects = &mut self.steps.effects;
            effects.is.push(is);
            effects.to.push(to.map_or(0, |to| lanes.of(to) + 1));
            effects.says.push(says);
        }
        count
    }

    /// The code of a text; 0 if it is empty.
    fn text(&mut self, text: &str) -> i64 {
        if text.is_empty() { 0 } else { self.texts.code(text) }
    }

    fn kind(&mut self, kind: &'static str) -> usize {
        let known = self.kinds.iter().position(|known| *known == kind);
        known.unwrap_or_else(|| {
            self.kinds.push(kind);
            self.kinds.len() - 1
        })
    }

    fn lose(&mut self, trace: &Trace, lanes: &Lanes, shown: &Range<usize>, lost: &TraceLost) {
        let is_sender = |by: &usize| trace.steps[*by].node == Some(lost.from);
        let by = trace.maker(lost.event).filter(|by| shown.contains(by) && is_sender(by));
        let Some(by) = by else { return };
        self.lost.by.push(by - shown.start);
        self.lost.to.push(lanes.of(lost.to));
        self.lost.at.push(rounded(lost.at));
        self.lost.why.push(lost.why);
    }

    /// Adds the operations of clients during these steps.
    fn operations(&mut self, trace: &Trace, lanes: &Lanes, shown: &Range<usize>) {
        let all = &trace.operations;
        let Range { start: from, end: until } = Self::operations_during(trace, shown);

        // The start of an operation is stored relative to that of the previous one, and its other times relative to its
        // start.
        let mut before = 0;
        for operation in &all[from..until] {
            let op = self.text(&operation.op);
            let reply = self.text(&operation.reply);
            let call = rounded(operation.invoked);
            let after = |at: Option<Time>| at.map_or(-1, |at| (rounded(at) - call) as i64);

            let columns = &mut self.operations;
            columns.lane.push(lanes.of(operation.id.client));
            columns.op.push(op);
            columns.reply.push(reply);
            columns.call.push(call - before);
            columns.took.push(after(operation.returned));
            columns.ending.push(match operation.done {
                Some(true) => 0,
                Some(false) => 1,
                None => 2,
            });
            columns.key.push(operation.key);
            columns.point.push(after(operation.point));
            before = call;
        }

        self.operations.left = (from, all.len() - until);
    }

    /// Returns the indices of the operations without those that end before the shown steps, or start after them.
    fn operations_during(trace: &Trace, shown: &Range<usize>) -> Range<usize> {
        let all = &trace.operations;
        let time = |index: usize| trace.steps.get(index).map(|step| step.at).unwrap_or_default();

        let mut from = 0;
        if shown.start > 0 {
            let start = time(shown.start);
            let first_open =
                all.iter().position(|operation| operation.returned.is_none_or(|at| at >= start));
            from = first_open.unwrap_or(all.len());
        }

        let mut until = all.len();
        if shown.end != trace.steps.len() {
            let end = time(shown.end.saturating_sub(1));
            until = all.partition_point(|operation| operation.invoked <= end).max(from);
        }
        from..until
    }

    /// The indices of operations among those that are shown.
    pub(crate) fn indices_of(&self, all: &[TraceOperation], wanted: &[RequestId]) -> Vec<usize> {
        let shown = &all[self.operations.left.0..all.len() - self.operations.left.1];
        let index = |id: &RequestId| shown.iter().position(|operation| operation.id == *id);
        wanted.iter().filter_map(index).collect()
    }
}

/// The number of an effect, its receiver and its text.
fn effect_columns(effect: &TraceEffect) -> (u8, Option<NodeId>, String) {
    match effect {
        TraceEffect::Send { to, text, .. } => (0, *to, plain(text).into()),
        TraceEffect::Reply { client, text } => (1, Some(*client), text.clone()),
        TraceEffect::Claim { fact: fact @ (Fact::Enters { .. } | Fact::Leaves { .. }) } => {
            (2, None, fact.to_string())
        }
        TraceEffect::Claim { fact } => (2, None, claim(fact)),
        TraceEffect::Write { text } => (3, None, plain(text).into()),
        TraceEffect::Sync => (4, None, String::new()),
        TraceEffect::Timer { text } => (5, None, plain(text).into()),
        TraceEffect::Invoke { text } => (6, None, text.clone()),
        TraceEffect::Ask { to, text } => (7, Some(*to), text.clone()),
        TraceEffect::Return { text, .. } => (8, None, text.clone()),
        TraceEffect::File { text, .. } => (9, None, text.clone()),
        TraceEffect::Log { text } => (10, None, text.clone()),
    }
}

/// Rounds a time to microseconds. More digits carry no information, and would be a third of the page.
pub(super) fn rounded(at: Time) -> u64 {
    at.0 / 1_000 * 1_000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn claims_of_locks_have_the_form_that_the_live_page_reads() {
        let text = |fact| effect_columns(&TraceEffect::Claim { fact }).2;
        assert_eq!(text(Fact::Enters { lock: 1, token: 7 }), "enters lock 1 with token 7");
        assert_eq!(text(Fact::Leaves { lock: 1, token: 7 }), "leaves lock 1 with token 7");
    }
}
