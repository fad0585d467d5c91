//! A coordinator keeps what a replica has missed within the hint window, until the replica has it.

use super::extensions::Known;
use super::{Nodes, Step};
use crate::checks::{appended, sent};
use crate::dynamo::Dynamo;
use crate::dynamo::config::Tombstones;
use crate::dynamo::message::{Message, RoundId};
use crate::dynamo::properties::{HINTS_DELIVERED, HINTS_KEPT};
use crate::dynamo::quorum::Phase;
use crate::dynamo::replica::Record;
use crate::dynamo::version::Siblings;
use crate::store::{Action, Key};
use checkers::kit::Highlights;
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{Cause, Evidence, Highlight, Machine, NodeId, NodeSet, Time, VecMap, Violation};
use std::cell::Cell;

struct Write {
    key: Key,
    siblings: Siblings,
    /// By the coordinator's clock.
    started: Time,
    asked: NodeSet,
}

impl Write {
    /// Whether the coordinator owes this replica a hint: it had been silent for less than the hint window, or not at
    /// all.
    fn is_in_window(&self, node: &Dynamo, replica: NodeId) -> bool {
        let since = node.silent.get(&replica);
        since.is_none_or(|since| self.started.since(*since) < node.config.hint_window)
    }

    /// After the round has ended, each replica that was asked must have the write, or the coordinator a hint for it.
    fn check_not_lost(&self, known: &Known, node: &Dynamo, me: NodeId) -> Result<(), Violation> {
        let Write { key, siblings, .. } = self;
        let has = |copy: &Siblings| known.lineage.first_lacking(*key, copy, siblings).is_none();
        for replica in self.asked.iter().filter(|replica| self.is_in_window(node, *replica)) {
            let is_kept = has(&known.copies.at(*key, replica.0))
                || node.hints.get(&(replica, *key)).is_some_and(|hint| has(&hint.siblings));
            HINTS_KEPT.require(is_kept, || {
                format!("{replica} missed {key:?} = {siblings:?}, but {me} keeps no hint for it")
            })?;
        }
        Ok(())
    }
}

/// One write in a hint.
struct HintedWrite {
    siblings: Siblings,
    at: Time,
    /// By the coordinator's wall clock.
    written: Option<Time>,
}

#[derive(Default)]
pub(crate) struct Hints {
    is_used: bool,
    writes: VecMap<(Machine, RoundId), Write>,
    /// By coordinator, replica and key: the writes that the hint must contain.
    hinted: VecMap<(Machine, NodeId, Key), Vec<HintedWrite>>,
    /// When each hint was written, and the time until which they must be delivered.
    times: Vec<Time>,
    due: Cell<Time>,
    ended: u64,
    replayed: u64,
    story: Highlights<(NodeId, Key, NodeId)>,
}

impl Hints {
    /// Judges the hints that a coordinator writes and removes in a step, and the writes that end without one.
    pub(crate) fn check(
        &mut self,
        known: &Known,
        node: &Dynamo,
        nodes: &Nodes,
        step: &Step<'_>,
    ) -> Result<(), Violation> {
        self.is_used = true;
        if matches!(step.cause, Cause::Boot) {
            self.restart(known, node, step.machine);
        }

        let ended = self.follow_writes(node, nodes, step);
        self.ended += ended.len() as u64;

        // In a step at the time of a jump, the wall clock is not known.
        let wall = (known.jumped != Some(step.at)).then(|| nodes.wall_clock(step.machine, step.at));
        self.check_records(known, node, &ended, wall, step)?;
        ended.iter().try_for_each(|write| write.check_not_lost(known, node, step.node))
    }

    /// A crash has ended the machine's rounds, and has undone the hints that were not synced.
    fn restart(&mut self, known: &Known, node: &Dynamo, machine: Machine) {
        self.writes.retain(|(at, _), _| *at != machine);

        for ((_, to, key), hinted) in self.hinted.iter_mut().filter(|((at, ..), _)| *at == machine)
        {
            let hint = node.hints.get(&(*to, *key));
            let stored = hint.map(|hint| hint.siblings.clone()).unwrap_or_default();
            hinted.retain(|write| {
                write.siblings.iter().all(|version| known.lineage.covers(&stored, version))
            });
            if let Some(last) = hinted.last_mut() {
                last.written = hint.map(|hint| hint.written);
            }
        }
    }

    /// Notes the coordinator's rounds of writes and the replicas that they ask. Returns the rounds that have ended.
    fn follow_writes(&mut self, node: &Dynamo, nodes: &Nodes, step: &Step<'_>) -> Vec<Write> {
        let machine = step.machine;

        // Note new rounds. The writes that belong to a get only repair, and need no hints.
        for (id, round) in &node.rounds {
            if round.phase != Phase::Read && round.request.op.action != Action::Get {
                self.writes.entry((machine, *id)).or_insert_with(|| Write {
                    key: round.request.op.key,
                    siblings: round.siblings.clone(),
                    started: nodes.clock(machine, step.at),
                    asked: NodeSet::default(),
                });
            }
        }

        // Note the nodes that each round asks.
        for (to, message) in sent(step) {
            if let Message::Write { round, .. } = message
                && let Some(write) = self.writes.get_mut(&(machine, *round))
            {
                write.asked.insert(to);
            }
        }

        // A round has ended when the node no longer has it.
        let mut ended = Vec::new();
        for (coordinator, id) in Vec::from_iter(self.writes.keys().copied()) {
            if coordinator == machine && !node.rounds.contains_key(&id) {
                ended.extend(self.writes.remove(&(coordinator, id)));
            }
        }
        ended
    }

    /// Judges the hints that the coordinator writes to its disk or removes from it. `wall` is its wall clock.
    fn check_records(
        &mut self,
        known: &Known,
        node: &Dynamo,
        ended: &[Write],
        wall: Option<Time>,
        step: &Step<'_>,
    ) -> Result<(), Violation> {
        let me = step.node;
        for record in appended(step) {
            let Record::Hint(to, key, hint) = record else { continue };
            let hinted = self.hinted.entry((step.machine, *to, *key)).or_default();

            // A new hint needs a write of its key that has just ended, within the hint window.
            if let Some(hint) = hint {
                hinted.push(HintedWrite {
                    siblings: hint.siblings.clone(),
                    at: step.at,
                    written: wall,
                });
                self.times.push(step.at);
                self.story.push(step.at, (me, *key, *to));

                let is_due =
                    ended.iter().any(|write| write.key == *key && write.is_in_window(node, *to));
                HINTS_KEPT.require(is_due, || {
                    format!("{me} keeps a hint for {to}, which missed no write of {key:?} within the hint window")
                })?;
                continue;
            }

            // A hint may be removed when the replica has all of its writes, or after the grace of tombstones.
            let hinted = std::mem::take(hinted);
            let theirs = known.copies.at(*key, to.0);
            let is_delivered = hinted
                .iter()
                .all(|write| known.lineage.first_lacking(*key, &theirs, &write.siblings).is_none());
            let mut has_expired = node.config.tombstones == Tombstones::Expire;
            // Check the age of the newest write only if both of its times are known.
            if let Some(now) = wall
                && let Some(written) = hinted.last().and_then(|last| last.written)
            {
                has_expired &= now.since(written) >= node.config.tombstone_grace;
            }

            self.replayed += u64::from(is_delivered);
            HINTS_KEPT.require(is_delivered || has_expired, || {
                format!("{me} removed its hint for {key:?} before {to} had the versions")
            })?;
        }
        Ok(())
    }

    /// The first hint from before this time that running nodes could have delivered.
    pub(crate) fn unfinished(&self, known: &Known, nodes: &Nodes, before: Time) -> Option<String> {
        self.due.set(before);
        let is_up = |machine: Machine| nodes.process(machine).is_some();
        let mut hints = self.hinted.iter().filter(|((at, to, _), _)| is_up(*at) && is_up(to.0));
        hints.find_map(|(&(at, to, key), hinted)| {
            let last = hinted.iter().rfind(|write| write.at <= before)?;
            let version =
                known.lineage.first_lacking(key, &known.copies.at(key, to.0), &last.siblings)?;
            Some(format!("{to} did not get {key:?} = {version:?} from {}", nodes.identity(at)))
        })
    }

    pub(crate) fn evidence(&self, property: &str) -> Option<Evidence> {
        let due = self.times.partition_point(|at| *at <= self.due.get());
        if property == HINTS_KEPT.name {
            return Some(Evidence::new(self.ended, "writes to other replicas"));
        }
        (property == HINTS_DELIVERED.name && self.is_used)
            .then(|| Evidence::new(due as u64, "hints"))
    }

    pub(crate) fn highlights(&self) -> Vec<Highlight> {
        self.story.show(|&(node, key, replica)| {
            ("hints", format!("{node} keeps a hint of {key:?} for {replica}"))
        })
    }

    pub(crate) fn add_measures(&self, outcome: &mut Outcome) {
        if self.is_used {
            outcome.count("hints-replayed", self.replayed);
        }
    }
}
