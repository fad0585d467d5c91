//! What a read must reflect: all acknowledged writes, the writes of its client, or the reads of its client.

use super::lineage::Lineage;
use crate::dynamo::Dynamo;
use crate::dynamo::config::Conflicts;
use crate::dynamo::properties::{FRESH_READS, MONOTONIC_READS, READ_YOUR_WRITES};
use crate::store::{Key, Reply, VersionId};
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    ClientEffect, ClientStep, Ending, Evidence, Invariant, NodeId, Nodes, Property, RequestId,
    Span, Step, Time, VecMap, Violation,
};

/// Measures of reads by the time since the last write of their key, each with its lower bound.
const AGES: [(&str, Span); 3] = [
    ("stale-under-10ms", Span::ZERO),
    ("stale-10-to-100ms", Span::millis(10)),
    ("stale-over-100ms", Span::millis(100)),
];

/// The values of the parameter of [`Reads`].
pub(crate) const FRESH: usize = 0;
pub(crate) const OWN_WRITES: usize = 1;
pub(crate) const MONOTONIC: usize = 2;
const GUARANTEES: [(Property, &str); 3] = [
    (FRESH_READS, "had been acknowledged"),
    (READ_YOUR_WRITES, "the same client had completed"),
    (MONOTONIC_READS, "the same client had read"),
];

/// The reads that put each guarantee to the test.
const EVIDENCE: [&str; 3] = [
    "reads after an acknowledged write",
    "reads after a write of the same client",
    "reads after a read of the same client",
];

/// A version that later reads must reflect.
#[derive(Clone, Copy)]
struct Due {
    id: VersionId,
    /// Its index in the order of creation.
    index: usize,
    since: Time,
}

struct Call {
    key: Key,
    at: Time,
    due: Vec<Due>,
}

/// Checks one guarantee. Each has its own checker, because one read can violate several.
#[derive(Default)]
pub(crate) struct Reads<const GUARANTEE: usize> {
    lineage: Lineage,
    last_write_wins: bool,
    /// By key, and for a session guarantee by client.
    due: VecMap<(Key, Option<NodeId>), Vec<Due>>,
    open: VecMap<RequestId, Call>,
    /// The stale reads and all reads, for each of [`AGES`].
    by_age: [(u64, u64); AGES.len()],
    missed_ages: Vec<u64>,
    siblings: Vec<u64>,
}

impl<const GUARANTEE: usize> Reads<GUARANTEE> {
    fn due(&mut self, key: Key, client: NodeId) -> &mut Vec<Due> {
        self.due.entry((key, (GUARANTEE != FRESH).then_some(client))).or_default()
    }

    /// A version reflects itself and its ancestors. With last write wins, it reflects all that were created before it.
    fn unreflected(&self, mut due: Vec<Due>, found: &[VersionId]) -> Vec<Due> {
        if self.last_write_wins {
            let newest = found.iter().filter_map(|id| self.lineage.index(*id)).max();
            due.retain(|write| Some(write.index) > newest);
        } else {
            let wanted: Vec<VersionId> = due.iter().map(|write| write.id).collect();
            let missing = self.lineage.missing(&wanted, found);
            due.retain(|write| missing.contains(&write.id));
        }
        due
    }

    /// After a purge, a read also reflects a version if it finds none of the values that this version replaces.
    fn is_purged(&self, key: Key, due: VersionId, found: &[VersionId]) -> bool {
        let lineage = &self.lineage;
        let Some(due) = lineage.version(due).filter(|due| lineage.is_gone(key, due)) else {
            return false;
        };
        let found = found.iter().filter_map(|id| lineage.version(*id));
        let mut values = found.filter(|version| !version.value.items().is_empty());
        values.all(|version| !self.last_write_wins && !lineage.replaces(due, version))
    }

    fn require(&mut self, key: Key, versions: &[VersionId], step: &ClientStep<'_, Dynamo>) {
        let earlier = std::mem::take(self.due(key, step.client));
        let mut due = self.unreflected(earlier, versions);
        for &id in versions {
            let place =
                self.lineage.index(self.lineage.original(id)).unwrap_or(self.lineage.count());
            due.push(Due { id, index: place, since: step.at });
        }
        *self.due(key, step.client) = due;
    }

    fn judge(&mut self, id: RequestId, call: Call, found: &[VersionId]) -> Result<(), Violation> {
        self.siblings.push(found.len() as u64);
        let Some(age) = call.due.last().map(|last| call.at - last.since) else { return Ok(()) };

        let mut missed = self.unreflected(call.due, found);
        missed.retain(|write| !self.is_purged(call.key, write.id, found));
        let (stale, all) = &mut self.by_age[AGES.partition_point(|(_, from)| *from <= age) - 1];
        *all += 1;

        let Some(missed) = missed.first() else { return Ok(()) };
        *stale += 1;
        self.missed_ages.push((call.at - missed.since).0);
        let (property, reason) = GUARANTEES[GUARANTEE];
        let key = call.key;
        let write = self.lineage.show(missed.id);
        let why =
            format!("the read {id} of {key:?} missed the write {write}, which {reason} before");
        Err(property.violation(why))
    }

    fn ended(
        &mut self,
        id: RequestId,
        ending: &Ending<Reply>,
        step: &ClientStep<'_, Dynamo>,
    ) -> Result<(), Violation> {
        let Some(call) = self.open.remove(&id) else { return Ok(()) };
        match ending {
            Ending::Ok(Reply::Written(context)) if GUARANTEE != MONOTONIC => {
                let written = context.versions.iter().map(|new| self.lineage.written_by(id, *new));
                self.require(call.key, &written.collect::<Vec<_>>(), step);
            }
            Ending::Ok(Reply::Values(_, context)) => {
                if GUARANTEE == MONOTONIC {
                    self.require(call.key, &context.versions, step);
                }
                self.judge(id, call, &context.versions)?;
            }
            _ => {}
        }
        Ok(())
    }
}

impl<const GUARANTEE: usize> Invariant<Dynamo> for Reads<GUARANTEE> {
    const PROPERTIES: &'static [&'static str] = &[GUARANTEES[GUARANTEE].0.name];

    fn check(&mut self, nodes: &Nodes<Dynamo>, step: &Step<'_, Dynamo>) -> Result<(), Violation> {
        if let Some(node) = nodes.process(step.machine) {
            self.last_write_wins = node.config.conflicts == Conflicts::LastWriteWins;
        }
        self.lineage.note(nodes, step);
        Ok(())
    }

    fn check_client(&mut self, step: &ClientStep<'_, Dynamo>) -> Result<(), Violation> {
        for effect in step.effects {
            match effect {
                ClientEffect::Invoke { id, op } => {
                    let due = self.due(op.key, step.client).clone();
                    self.open.insert(*id, Call { key: op.key, at: step.at, due });
                }
                ClientEffect::Return { id, ending } => self.ended(*id, ending, step)?,
                _ => {}
            }
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let reads = self.by_age.iter().map(|(_, all)| all).sum();
        (property == GUARANTEES[GUARANTEE].0.name)
            .then(|| Evidence::new(reads, EVIDENCE[GUARANTEE]))
    }

    fn add_measures(&self, _: &Nodes<Dynamo>, _: Time, outcome: &mut Outcome) {
        if GUARANTEE != FRESH {
            return;
        }
        let stale = self.missed_ages.len() as u64;
        outcome.count("stale-gets", stale);
        outcome.ratio("stale-share", stale, self.by_age.iter().map(|(_, all)| all).sum());
        for ((name, _), (stale, all)) in AGES.into_iter().zip(self.by_age) {
            outcome.ratio(name, stale, all);
        }
        outcome.distribution("missed-write-age", &self.missed_ages);
        outcome.distribution("siblings", &self.siblings);
    }
}
