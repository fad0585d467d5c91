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
use common::Measured;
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

/// One write in a hint.
struct Kept {
    siblings: Siblings,
    at: Time,
    /// By the coordinator's wall clock.
    written: Option<Time>,
}

#[derive(Default)]
pub struct Hints {
    is_used: bool,
    writes: VecMap<(Machine, RoundId), Write>,
    kept: VecMap<(Machine, NodeId, Key), Vec<Kept>>,
    /// When each hint was written, and the time until which they must be delivered.
    times: Vec<Time>,
    due: Cell<Time>,
    ended: u64,
    replayed: u64,
    story: Highlights<(NodeId, Key, NodeId)>,
}

impl Hints {
    pub fn check(
        &mut self,
        known: &Known,
        node: &Dynamo,
        nodes: &Nodes,
        step: &Step<'_>,
    ) -> Result<(), Violation> {
        let me = step.node;
        let machine = step.machine;
        self.is_used = true;
        if matches!(step.cause, Cause::Boot) {
            // The crash has ended the rounds, and has undone the hints that were not synced.
            self.writes.retain(|(at, _), _| *at != machine);
            for ((_, to, key), kept) in self.kept.iter_mut().filter(|((at, ..), _)| *at == machine)
            {
                let hint = node
                    .hints
                    .get(&(*to, *key))
                    .map(|hint| hint.siblings.clone())
                    .unwrap_or_default();
                kept.retain(|one| one.siblings.iter().all(|one| known.lineage.covers(&hint, one)));
                if let Some(last) = kept.last_mut() {
                    last.written = node.hints.get(&(*to, *key)).map(|hint| hint.written);
                }
            }
        }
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
        for (to, message) in sent(step) {
            if let Message::Write { round, .. } = message
                && let Some(write) = self.writes.get_mut(&(machine, *round))
            {
                write.asked.insert(to);
            }
        }
        let mut ended = Vec::new();
        for (at, id) in Vec::from_iter(self.writes.keys().copied()) {
            if at == machine && !node.rounds.contains_key(&id) {
                ended.extend(self.writes.remove(&(at, id)));
            }
        }
        self.ended += ended.len() as u64;
        let is_in_window = |write: &Write, replica: NodeId| {
            let since = node.silent.get(&replica);
            since.is_none_or(|since| write.started.since(*since) < node.config.hint_window)
        };
        let wall = (known.jumped != Some(step.at)).then(|| nodes.wall_clock(machine, step.at));
        for record in appended(step) {
            let Record::Hint(to, key, hint) = record else { continue };
            let kept = self.kept.entry((machine, *to, *key)).or_default();
            if let Some(hint) = hint {
                kept.push(Kept { siblings: hint.siblings.clone(), at: step.at, written: wall });
                self.times.push(step.at);
                self.story.push(step.at, (me, *key, *to));
                let is_due =
                    ended.iter().any(|write| write.key == *key && is_in_window(write, *to));
                HINTS_KEPT.require(is_due, || {
                    format!("{me} keeps a hint for {to}, which missed no write of {key:?} within the hint window")
                })?;
                continue;
            }
            let kept = std::mem::take(kept);
            let theirs = known.copies.at(*key, to.0);
            let is_delivered = kept
                .iter()
                .all(|one| known.lineage.first_lacking(*key, &theirs, &one.siblings).is_none());
            let times = wall.zip(kept.last().and_then(|last| last.written));
            let has_expired = node.config.tombstones == Tombstones::Expire
                && times
                    .is_none_or(|(now, written)| now.since(written) >= node.config.tombstone_grace);
            self.replayed += u64::from(is_delivered);
            HINTS_KEPT.require(is_delivered || has_expired, || {
                format!("{me} removed its hint for {key:?} before {to} had the versions")
            })?;
        }
        for write @ Write { key, siblings, .. } in &ended {
            for replica in write.asked.iter().filter(|replica| is_in_window(write, *replica)) {
                let has =
                    |copy: &Siblings| known.lineage.first_lacking(*key, copy, siblings).is_none();
                let is_kept = has(&known.copies.at(*key, replica.0))
                    || node.hints.get(&(replica, *key)).is_some_and(|hint| has(&hint.siblings));
                HINTS_KEPT.require(is_kept, || {
                    format!(
                        "{replica} missed {key:?} = {siblings:?}, but {me} keeps no hint for it"
                    )
                })?;
            }
        }
        Ok(())
    }

    /// The first hint from before this time that running nodes could have delivered.
    pub fn unfinished(&self, known: &Known, nodes: &Nodes, before: Time) -> Option<String> {
        self.due.set(before);
        let is_up = |machine: Machine| nodes.process(machine).is_some();
        let mut hints = self.kept.iter().filter(|((at, to, _), _)| is_up(*at) && is_up(to.0));
        hints.find_map(|(&(at, to, key), kept)| {
            let last = kept.iter().rfind(|one| one.at <= before)?;
            let version =
                known.lineage.first_lacking(key, &known.copies.at(key, to.0), &last.siblings)?;
            Some(format!("{to} did not get {key:?} = {version:?} from {}", nodes.identity(at)))
        })
    }

    pub fn evidence(&self, property: &str) -> Option<Evidence> {
        let due = self.times.partition_point(|at| *at <= self.due.get());
        if property == HINTS_KEPT.name {
            return Some(Evidence::new(self.ended, "writes to other replicas"));
        }
        (property == HINTS_DELIVERED.name && self.is_used)
            .then(|| Evidence::new(due as u64, "hints"))
    }

    pub fn highlights(&self) -> Vec<Highlight> {
        self.story.show(|&(node, key, replica)| {
            ("hints", format!("{node} keeps a hint of {key:?} for {replica}"))
        })
    }

    pub fn add_measures(&self, outcome: &mut Outcome) {
        if self.is_used {
            outcome.count("hints-replayed", self.replayed);
        }
    }
}
