//! Compares each snapshot with what the nodes have really sent and done.

use super::ChandyLamport;
use super::application::{Note, OPENING_BALANCE};
use super::bugs::Bugs;
use super::global_state::{GlobalState, Part};
use super::message::{Packet, Payload, Snapshot, SnapshotId};
use crate::checks::appended;
use common::Measured;
use sim_core::context::Target;
use sim_core::outcome::Outcome;
use sim_core::{Effect, Invariant, NodeId, NodeSet, Time, VecMap, Violation};
use std::ops::Range;

type Nodes = sim_core::Nodes<ChandyLamport>;
type Step<'a> = sim_core::Step<'a, ChandyLamport>;

/// For each channel: the sender, the receiver, and the numbers of the notes that are sent but not received.
fn crossings(state: &GlobalState) -> impl Iterator<Item = (NodeId, NodeId, Range<usize>)> {
    state.0.iter().flat_map(|(&from, sender)| {
        state.0.iter().map(move |(&to, receiver)| {
            let received = receiver.state.received[from.index()] as usize;
            (from, to, received..sender.state.sent[to.index()] as usize)
        })
    })
}

#[derive(Default)]
pub struct ConsistentCut;

impl Invariant<ChandyLamport> for ConsistentCut {
    const PROPERTIES: &'static [&'static str] = &["consistent-cut"];

    fn check(&mut self, _: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        for Snapshot { id, state, .. } in appended(step) {
            if let Some((from, to, _)) =
                crossings(state).find(|(.., notes)| notes.start > notes.end)
            {
                let why =
                    format!("in {id:?}, {to} has received a message that {from} has not sent");
                return Err(Violation { property: "consistent-cut", why });
            }
        }
        Ok(())
    }
}

#[derive(Default)]
pub struct Money {
    counted: Vec<u64>,
    in_flight: Vec<u64>,
}

impl Invariant<ChandyLamport> for Money {
    const PROPERTIES: &'static [&'static str] = &["snapshot-total"];

    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        for Snapshot { id, state, .. } in appended(step) {
            let (counted, total) = (state.money(), OPENING_BALANCE * nodes.len() as u64);
            self.counted.push(counted);
            self.in_flight.push(state.money_in_flight());
            if counted != total {
                let why = format!("{id:?} counts {counted}, but the nodes started with {total}");
                return Err(Violation { property: "snapshot-total", why });
            }
        }
        Ok(())
    }

    fn add_measures(&self, _: &Nodes, _: Time, outcome: &mut Outcome) {
        outcome.distribution("money-counted", &self.counted);
        outcome.distribution("money-in-flight", &self.in_flight);
    }
}

/// Needs no wait-for graph: it watches whether a reported node ever runs again.
#[derive(Default)]
pub struct NoPhantom {
    reported: NodeSet,
}

impl Invariant<ChandyLamport> for NoPhantom {
    const PROPERTIES: &'static [&'static str] = &["no-phantom-deadlock"];

    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        self.reported = appended(step).fold(self.reported, |all, new| all.or(new.deadlocked));
        let is_free =
            nodes.process(step.machine).is_some_and(|node| node.state.waits_for.is_none());
        if is_free && self.reported.contains(step.node) {
            let why = format!("a snapshot showed {} in a deadlock, but it runs again", step.node);
            return Err(Violation { property: "no-phantom-deadlock", why });
        }
        Ok(())
    }

    fn add_measures(&self, _: &Nodes, _: Time, outcome: &mut Outcome) {
        outcome.count("deadlocked-nodes", self.reported.len() as u64);
    }
}

/// A snapshot that has not ended.
struct Open {
    started: Time,
    deadlocked_at_start: NodeSet,
    markers: u64,
}

/// Follows all messages, and so knows the true state of each channel.
#[derive(Default)]
pub struct Wire {
    /// By sender and receiver: the next sequence number, and all notes so far.
    channels: VecMap<(NodeId, NodeId), (u32, Vec<Note>)>,
    open: VecMap<SnapshotId, Open>,
    markers: u64,
    durations: Vec<u64>,
}

impl Wire {
    pub fn open_since(&self, time: Time) -> impl Iterator<Item = &SnapshotId> {
        self.open.iter().filter(move |(_, open)| open.started <= time).map(|(id, _)| id)
    }

    fn notes(&self, from: NodeId, to: NodeId) -> &[Note] {
        self.channels.get(&(from, to)).map_or(&[], |(_, notes)| notes)
    }

    /// The global state at this instant, which no node can see.
    fn true_state(&self, nodes: &Nodes) -> GlobalState {
        let parts = nodes.live().map(|(machine, node)| {
            let to = nodes.identity(machine);
            let channels = (0..).zip(&node.state.received).map(|(from, received)| {
                self.notes(NodeId(from), to).get(*received as usize..).unwrap_or_default().to_vec()
            });
            (to, Part { state: node.state.clone(), channels: channels.collect() })
        });
        GlobalState(parts.collect())
    }

    fn note_marker(&mut self, id: SnapshotId, nodes: &Nodes, started: Time) {
        let mut open = self.open.remove(&id).unwrap_or_else(|| {
            let deadlocked_at_start = self.true_state(nodes).deadlocked(Bugs::default());
            Open { started, deadlocked_at_start, markers: 0 }
        });
        open.markers += 1;
        self.open.insert(id, open);
    }

    fn judge(&mut self, snapshot: &Snapshot, now: Time) -> Result<(), Violation> {
        let Snapshot { id, state, deadlocked } = snapshot;
        let Some(open) = self.open.remove(id) else { return Ok(()) };
        self.markers += open.markers;
        self.durations.push((now - open.started).0);
        for (from, to, notes) in crossings(state) {
            let recorded = &state.0[&to].channels[from.index()];
            let crossing = self.notes(from, to).get(notes).unwrap_or_default();
            if recorded != crossing {
                let why =
                    format!("{id:?} has {recorded:?} from {from} to {to} instead of {crossing:?}");
                return Err(Violation { property: "channel-states", why });
            }
        }
        let missed = open.deadlocked_at_start.without(*deadlocked);
        if !missed.is_empty() {
            let why = format!("{id:?} misses the deadlock of {missed}, which existed at its start");
            return Err(Violation { property: "deadlock-detected", why });
        }
        Ok(())
    }
}

impl Invariant<ChandyLamport> for Wire {
    const PROPERTIES: &'static [&'static str] = &["channel-states", "deadlock-detected"];

    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        for effect in step.effects {
            let Effect::Send { to: Target::One(to), message } = effect else { continue };
            let Packet::Data(number, payload) = message else { continue };
            let (next, notes) = self.channels.entry((step.node, *to)).or_default();
            // A lower number is a retransmission.
            if number == next {
                *next += 1;
                match payload {
                    Payload::Note(note) => notes.push(*note),
                    Payload::Marker(id) => self.note_marker(*id, nodes, step.at),
                    Payload::Part(..) => {}
                }
            }
        }
        appended(step).try_for_each(|snapshot| self.judge(snapshot, step.at))
    }

    fn add_measures(&self, _: &Nodes, _: Time, outcome: &mut Outcome) {
        outcome.distribution("snapshot-time", &self.durations);
        outcome.ratio("markers-per-snapshot", self.markers, self.durations.len() as u64);
    }
}
