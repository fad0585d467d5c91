//! Whether the acknowledged writes of transactions survive. A weak isolation level allows a stale read at any time, so
//! its checker accepts a lost write as a late one. The final reads of the [recovery](super::recovery) do not.

use super::operations::{Consistency, Step};
use super::{Op, Workload};
use crate::json::Json;
use serde_json::Value;
use sim_core::sorted::VecMap;
use sim_core::{Ending, NodeId, RequestId};
use std::collections::BTreeMap;

/// What the final reads have shown of an acknowledged write. The best result of any node counts, because no isolation
/// level demands that replicas converge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fate {
    Unread,
    Lost,
    /// The register has a value that the same node had acknowledged before. The level lets the store order the two
    /// writes either way, but few stores do so on purpose.
    Doubtful,
    /// A read has shown it, or a value that may have replaced it.
    Kept,
}

struct Write {
    id: RequestId,
    node: NodeId,
    value: i64,
    /// Faults change the clocks of clients, so these count calls and ends instead.
    called: u64,
    acknowledged: Option<u64>,
    /// The values of its register that its transaction has read.
    read: Vec<i64>,
    /// None if no final read must show it.
    fate: Option<Fate>,
}

#[derive(Default)]
pub(crate) struct Survival {
    has_lists: bool,
    consistency: Consistency,
    now: u64,
    /// By key, in the order of their calls.
    writes: BTreeMap<i64, Vec<Write>>,
    /// When the open operation of each client was called.
    calls: VecMap<NodeId, u64>,
}

impl Survival {
    pub(crate) fn new(workload: Workload, consistency: Consistency) -> Survival {
        let has_lists = workload == Workload::TxnListAppend;
        Survival { has_lists, consistency, ..Survival::default() }
    }

    pub(crate) fn on_call(&mut self, id: RequestId, node: NodeId, op: &Op) {
        let Op::Txn(steps) = op else { return };
        self.now += 1;
        self.calls.insert(id.client, self.now);
        for step in steps {
            let (_, key, Some(value)) = step.parts() else { continue };
            let called = self.now;
            let write =
                Write { id, node, value, called, acknowledged: None, read: Vec::new(), fate: None };
            self.writes.entry(key).or_default().push(write);
        }
    }

    /// Records the end of an operation. If it `is_owed`, a final read must show its writes.
    pub(crate) fn on_end(&mut self, id: RequestId, op: &Op, ending: &Ending<Json>, is_owed: bool) {
        let (Op::Txn(steps), Ending::Ok(result)) = (op, ending) else { return };
        self.now += 1;
        let results = result.value();

        for key in op.written_keys() {
            let mut read = Vec::new();
            for (index, step) in steps.iter().enumerate() {
                if *step == Step::Read(key) {
                    read.extend(results[index][2].as_i64());
                }
            }

            // A list keeps all appends of a transaction, and a register only its last write.
            let all = self.writes.entry(key).or_default();
            for (from_end, write) in all.iter_mut().rev().filter(|write| write.id == id).enumerate()
            {
                write.acknowledged = Some(self.now);
                write.read.clone_from(&read);
                write.fate = (is_owed && (self.has_lists || from_end == 0)).then_some(Fate::Unread);
            }
        }
    }

    /// Compares the result of a final read with the writes that were acknowledged before it started.
    pub(crate) fn on_final_read(&mut self, client: NodeId, key: i64, result: &Json) {
        let (Some(all), Some(called)) = (self.writes.get(&key), self.calls.get(&client)) else {
            return;
        };
        let results = result.value();
        let fate_of = |write: &Write| {
            let before = write.fate?;
            let is_due = write.acknowledged < Some(*called);
            Some(if is_due { before.max(self.judge(write, &results[0][2], all)) } else { before })
        };

        let fates = Vec::from_iter(all.iter().map(fate_of));
        for (write, fate) in self.writes.entry(key).or_default().iter_mut().zip(fates) {
            write.fate = fate;
        }
    }

    /// What the content of a key shows of one of `all` its writes.
    fn judge(&self, write: &Write, content: &Value, all: &[Write]) -> Fate {
        if self.has_lists {
            let has_it =
                content.as_array().is_some_and(|items| items.contains(&write.value.into()));
            return if has_it { Fate::Kept } else { Fate::Lost };
        }

        match content.as_i64() {
            None => Fate::Lost,
            Some(value) if value == write.value => Fate::Kept,
            // Written operations can repeat a value. The checker of the history reports an unwritten one.
            Some(value) => {
                let writers = all.iter().filter(|other| other.value == value);
                writers.map(|other| self.fate_under(write, other)).max().unwrap_or(Fate::Kept)
            }
        }
    }

    /// The fate of a write if its register ends with the value of another one.
    fn fate_under(&self, write: &Write, other: &Write) -> Fate {
        let demands = |level| self.consistency.implies(level);
        let has_ended_before = other.acknowledged.is_some_and(|at| at < write.called);
        let was_read = write.read.contains(&other.value);
        let is_of_session = other.id.client == write.id.client;

        // Only the level can say that the other write is the older version.
        let is_older = other.id == write.id
            || was_read && demands(Consistency::ReadCommitted)
            || has_ended_before && demands(Consistency::StrongSnapshotIsolation)
            || has_ended_before
                && is_of_session
                && demands(Consistency::StrongSessionSnapshotIsolation);
        if is_older {
            Fate::Lost
        } else if has_ended_before && other.node == write.node {
            Fate::Doubtful
        } else {
            Fate::Kept
        }
    }

    /// Whether the final reads have yet to show a write of this key.
    pub(crate) fn lacks(&self, key: i64) -> bool {
        let mut all = self.writes.get(&key).into_iter().flatten();
        all.any(|write| write.fate.is_some_and(|fate| fate != Fate::Kept))
    }

    /// The keys that have writes.
    pub(crate) fn keys(&self) -> impl Iterator<Item = i64> {
        self.writes.keys().copied()
    }

    /// Names the first write of a key that has this fate.
    pub(crate) fn describe(&self, key: i64, fate: Fate) -> Option<String> {
        let write = self.writes.get(&key)?.iter().find(|write| write.fate == Some(fate))?;
        let Write { id, node, value, .. } = write;
        let kind = if self.has_lists { "append" } else { "write" };
        Some(format!("{node} acknowledged the {kind} of {value} to key {key} ({id})"))
    }

    /// The number of lost writes. None if no final read has looked for a write.
    pub(crate) fn count_lost(&self) -> Option<u64> {
        let fates = || self.writes.values().flatten().filter_map(|write| write.fate);
        let lost = fates().filter(|fate| *fate == Fate::Lost).count();
        fates().any(|fate| fate != Fate::Unread).then_some(lost as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Consistency::*;

    /// c1 writes 1 at n1. Then `client` runs `second` at `node`, and the register ends with `last`.
    fn fate_of_second(
        level: Consistency,
        [client, node]: [u32; 2],
        second: &str,
        last: &str,
    ) -> Fate {
        let mut survival = Survival::new(Workload::TxnRwRegister, level);
        let steps = [(0, 0, "txn w 7 1"), (client, node, second), (2, 0, "txn r 7")];
        for (number, (client, node, text)) in (1..).zip(steps) {
            let id = RequestId { client: NodeId::client(client), number };
            let op = Op::read(text).unwrap();
            survival.on_call(id, NodeId(node), &op);
            survival.on_end(id, &op, &Ending::Ok(Json(r#"[["r", 7, 1]]"#.into())), true);
        }
        survival.on_final_read(NodeId::client(2), 7, &Json(format!(r#"[["r", 7, {last}]]"#)));
        survival.writes[&7].last().unwrap().fate.unwrap()
    }

    #[test]
    fn a_register_has_lost_a_write_only_if_the_level_makes_its_value_older() {
        for (level, place, second, last, fate) in [
            (ReadUncommitted, [1, 1], "txn w 7 2", "null", Fate::Lost),
            (ReadUncommitted, [1, 1], "txn w 7 3, w 7 2", "3", Fate::Lost),
            (StrictSerializable, [1, 1], "txn w 7 2", "2", Fate::Kept),
            (StrictSerializable, [1, 1], "txn w 7 2", "1", Fate::Lost),
            (Serializable, [1, 1], "txn w 7 2", "1", Fate::Kept),
            (Serializable, [1, 0], "txn w 7 2", "1", Fate::Doubtful),
            (StrongSessionSerializable, [0, 1], "txn w 7 2", "1", Fate::Lost),
            (StrongSessionSerializable, [1, 1], "txn w 7 2", "1", Fate::Kept),
            (ReadCommitted, [1, 1], "txn r 7, w 7 2", "1", Fate::Lost),
            (ReadUncommitted, [1, 1], "txn r 7, w 7 2", "1", Fate::Kept),
        ] {
            assert_eq!(
                fate_of_second(level, place, second, last),
                fate,
                "{level:?} {second} {last}"
            );
        }
    }
}
