//! Compares each snapshot with the messages that were really in flight, and with the real deadlocks.

use super::{Nodes, Step, crossings};
use crate::checks::{appended, sent, timer_set};
use crate::snapshots::application::Note;
use crate::snapshots::message::{Packet, Payload, Snapshot, SnapshotId};
use crate::snapshots::properties::*;
use crate::snapshots::{ChandyLamport, Timer};
use checkers::kit::Highlights;
use harness::Measured;
use sim_core::fault::FaultKind;
use sim_core::outcome::Outcome;
use sim_core::{Cause, Evidence, Highlight, Invariant, NodeId, NodeSet, Time, VecMap, Violation};

/// A snapshot that has not ended.
struct Open {
    started: Time,
    deadlocked_at_start: NodeSet,
    markers: u64,
}

/// Follows all messages, and so knows the true state of each channel.
#[derive(Default)]
pub(crate) struct Wire {
    /// By sender and receiver: the next sequence number, and all notes so far.
    channels: VecMap<(NodeId, NodeId), (u32, Vec<Note>)>,
    open: VecMap<SnapshotId, Open>,
    markers: u64,
    durations: Vec<u64>,
    /// For each node, the node that has not yet granted its request.
    blockers: VecMap<NodeId, NodeId>,
    /// The initiators that neither take a snapshot nor plan one after their interval.
    idle: NodeSet,
    booted: NodeSet,
    has_restarted: bool,
    /// The number of snapshots that started during a deadlock.
    in_deadlock: u64,
    /// Complete snapshots, with the number of messages in flight and the deadlocked nodes.
    ended: Highlights<(SnapshotId, usize, NodeSet)>,
}

impl Wire {
    pub(crate) fn unfinished(&self, before: Time) -> Option<String> {
        let open = self.open.iter().find(|(_, open)| open.started <= before);
        let idle = || Some(format!("{} did not plan its next snapshot", self.idle.iter().next()?));
        open.map(|(id, _)| format!("{id:?} did not end")).or_else(idle)
    }

    fn notes(&self, from: NodeId, to: NodeId) -> &[Note] {
        self.channels.get(&(from, to)).map_or(&[], |(_, notes)| notes)
    }

    /// The nodes that really wait in a cycle: those that remain if nodes for which none waits are removed.
    fn deadlocked(&self) -> NodeSet {
        let awaited = |rest: NodeSet| {
            rest.iter().filter_map(|node| self.blockers.get(&node).copied()).collect()
        };
        let waiting: NodeSet = self.blockers.keys().copied().collect();
        (0..waiting.len()).fold(waiting, |rest, _| rest.and(awaited(rest)))
    }

    fn follow_initiator(&mut self, node: &ChandyLamport, step: &Step<'_>) {
        let has_turn = matches!(step.cause, Cause::Boot | Cause::Timer(Timer::Snapshot))
            || appended(step).next().is_some();
        if has_turn && step.node.0 < node.config.initiators {
            let is_busy = timer_set(step, Timer::Snapshot) == Some(node.config.interval)
                || self.open.keys().any(|id| id.initiator == step.node);
            let me = NodeSet::of(step.node);
            self.idle = if is_busy { self.idle.without(me) } else { self.idle.or(me) };
        }
    }

    fn note_marker(&mut self, id: SnapshotId, started: Time) {
        let mut open = self.open.remove(&id).unwrap_or_else(|| {
            let deadlocked_at_start = self.deadlocked();
            Open { started, deadlocked_at_start, markers: 0 }
        });
        open.markers += 1;
        self.open.insert(id, open);
    }

    fn judge(&mut self, snapshot: &Snapshot, now: Time) -> Result<(), Violation> {
        let Snapshot { id, state, deadlocked } = snapshot;
        let Some(open) = self.open.remove(id) else { return Ok(()) };
        self.markers += open.markers;
        self.in_deadlock += u64::from(!open.deadlocked_at_start.is_empty());
        let in_flight = crossings(state).map(|(.., notes)| notes.len()).sum();
        self.ended.push(now, (*id, in_flight, *deadlocked));
        self.durations.push((now - open.started).0);

        // The state of each channel must be the notes that crossed the cut.
        for (from, to, notes) in crossings(state) {
            let recorded = &state.0[&to].channels[from.index()];
            let crossing = self.notes(from, to).get(notes).unwrap_or_default();
            if recorded != crossing {
                let why =
                    format!("{id:?} has {recorded:?} from {from} to {to} instead of {crossing:?}");
                return Err(CHANNEL_STATES.violation(why));
            }
        }

        let missed = open.deadlocked_at_start.without(*deadlocked);
        if !missed.is_empty() {
            let why = format!("{id:?} misses the deadlock of {missed}, which existed at its start");
            return Err(DEADLOCK_DETECTED.violation(why));
        }
        Ok(())
    }
}

impl Invariant<ChandyLamport> for Wire {
    const PROPERTIES: &'static [&'static str] = &[CHANNEL_STATES.name, DEADLOCK_DETECTED.name];

    /// Records what a node sends into its channels, and judges each snapshot that it completes.
    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        if matches!(step.cause, Cause::Boot) {
            let is_first_start = self.booted.insert(step.node);
            self.has_restarted |= !is_first_start;
        }

        // Record each new packet in its channel.
        for (to, message) in sent(step) {
            let Packet::Data(number, payload) = message else { continue };
            let (next, notes) = self.channels.entry((step.node, to)).or_default();

            // A lower number is a retransmission.
            if number != next {
                continue;
            }
            *next += 1;

            match payload {
                // Requests and grants also show which node waits for which.
                Payload::Note(note) => {
                    notes.push(*note);
                    match note {
                        Note::Request => _ = self.blockers.insert(step.node, to),
                        Note::Grant => _ = self.blockers.remove(&to),
                        Note::Transfer(_) => {}
                    }
                }
                Payload::Marker(id) => self.note_marker(*id, step.at),
                Payload::Part(..) => {}
            }
        }

        // Judge the snapshots that the node has stored in this step.
        let verdict = appended(step).try_for_each(|snapshot| self.judge(snapshot, step.at));
        if let Some(node) = nodes.process(step.machine) {
            self.follow_initiator(node, step);
        }
        verdict
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        if property == DEADLOCK_DETECTED.name {
            return Some(Evidence::new(self.in_deadlock, "snapshots of a deadlock"));
        }
        let all =
            [CONSISTENT_CUT, CHANNEL_STATES, SNAPSHOT_TOTAL, NO_PHANTOM_DEADLOCK, SNAPSHOT_ENDS];
        let is_counted = all.iter().any(|counted| counted.name == property);
        is_counted.then(|| Evidence::new(self.durations.len() as u64, "complete snapshots"))
    }

    /// Nodes never read their disks. A node that stays down blocks snapshots, but cannot make them wrong.
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        if kind.is_crash() {
            self.has_restarted || property == SNAPSHOT_ENDS.name
        } else {
            !kind.loses_synced_data()
        }
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.ended.show(|&(id, in_flight, deadlocked)| match deadlocked.is_empty() {
            true => ("snapshots", format!("{id:?} ends; messages in flight: {in_flight}")),
            false => {
                ("snapshots of a deadlock", format!("{id:?} shows a deadlock of {deadlocked}"))
            }
        })
    }

    fn add_measures(&self, _: &Nodes, end: Time, outcome: &mut Outcome) {
        outcome.distribution("snapshot-time", &self.durations);
        // The run does not wait for later snapshots. They count if they are already the slowest.
        let heal = outcome.details.time_series.heal;
        let longest = self.durations.iter().copied().max();
        for Open { started, .. } in self.open.values() {
            if *started <= heal || Some((end - *started).0) > longest {
                outcome.add_open_wait("snapshot-time", end - *started);
            }
        }
        outcome.ratio("markers-per-snapshot", self.markers, self.durations.len() as u64);
    }
}
