//! The lock table: who holds each lock in which mode, and who waits for it, first come first served.

use super::Age;
use super::rows::{PAGE, TABLE};
use serde::{Serialize, Serializer};
use sim_core::VecMap;
use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;

/// A thing that has a lock. Larger things come first in the order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Resource {
    Database,
    Table(u32),
    Page(u32),
    Row(u32),
}

impl Resource {
    /// Everything that contains this row, from the top.
    pub(crate) fn path(row: u32) -> [Resource; 4] {
        [
            Resource::Database,
            Resource::Table(row / TABLE),
            Resource::Page(row / PAGE),
            Resource::Row(row),
        ]
    }

    pub(crate) fn rows(self) -> Range<u32> {
        match self {
            Resource::Database => 0..u32::MAX,
            Resource::Table(table) => table * TABLE..(table + 1) * TABLE,
            Resource::Page(page) => page * PAGE..(page + 1) * PAGE,
            Resource::Row(row) => row..row + 1,
        }
    }
}

impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Resource::Database => f.write_str("the database"),
            Resource::Table(table) => write!(f, "table {table}"),
            Resource::Page(page) => write!(f, "page {page}"),
            Resource::Row(row) => write!(f, "row {row}"),
        }
    }
}

/// As text, because it is the key of a map.
impl Serialize for Resource {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Shared and exclusive, and the intention to take such locks further down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) enum Mode {
    IS,
    IX,
    S,
    /// Both `S` and `IX`.
    Six,
    X,
}

impl Mode {
    /// The weakest mode that allows everything that these two allow.
    pub(crate) fn join(self, other: Mode) -> Mode {
        match (self.min(other), self.max(other)) {
            (Mode::IX, Mode::S) => Mode::Six,
            (_, stronger) => stronger,
        }
    }

    fn is_compatible(self, other: Mode) -> bool {
        match (self.min(other), self.max(other)) {
            (Mode::IS, stronger) => stronger != Mode::X,
            (Mode::IX, Mode::IX) | (Mode::S, Mode::S) => true,
            _ => false,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Lock {
    pub holders: VecMap<Age, Mode>,
    pub queue: VecDeque<(Age, Mode)>,
}

impl Lock {
    fn blockers(&self, age: Age, mode: Mode) -> impl Iterator<Item = Age> {
        let others = self.holders.iter().filter(move |(other, _)| **other != age);
        others.filter(move |(_, held)| !held.is_compatible(mode)).map(|(other, _)| *other)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct LockTable {
    pub locks: VecMap<Resource, Lock>,
    /// The number of locks that were granted since the server started.
    pub granted: u64,
    /// A planted bug.
    upgrades_at_once: bool,
}

impl LockTable {
    pub(crate) fn new(upgrades_at_once: bool) -> LockTable {
        LockTable { locks: VecMap::new(), granted: 0, upgrades_at_once }
    }

    /// Returns whether the transaction has the lock. Otherwise it is in the queue.
    pub(crate) fn acquire(&mut self, age: Age, resource: Resource, mode: Mode) -> bool {
        let lock = self.locks.entry(resource).or_default();
        let held = lock.holders.get(&age).copied();
        let mode = held.map_or(mode, |held| held.join(mode));
        let is_blocked = lock.blockers(age, mode).next().is_some();
        match held {
            Some(held) if held == mode => return true,
            // An upgrade goes first, because the queue may be waiting for this holder.
            Some(_) if is_blocked && !self.upgrades_at_once => lock.queue.push_front((age, mode)),
            None if is_blocked || !lock.queue.is_empty() => lock.queue.push_back((age, mode)),
            _ => {
                lock.holders.insert(age, mode);
                self.granted += 1;
                return true;
            }
        }
        false
    }

    /// Grants what has become free. Returns the transactions that no longer wait.
    pub(crate) fn grant(&mut self) -> Vec<Age> {
        let mut woken = Vec::new();
        self.locks.retain(|_, lock| {
            while let Some(&(age, mode)) = lock.queue.front()
                && lock.blockers(age, mode).next().is_none()
            {
                lock.holders.extend(lock.queue.pop_front());
                woken.push(age);
            }
            !lock.holders.is_empty()
        });
        self.granted += woken.len() as u64;
        woken
    }

    pub(crate) fn cancel(&mut self, age: Age) {
        self.locks.values_mut().for_each(|lock| lock.queue.retain(|(other, _)| *other != age));
    }

    pub(crate) fn release(&mut self, age: Age) {
        self.locks.values_mut().for_each(|lock| _ = lock.holders.remove(&age));
    }

    /// The wait-for graph: each waiting transaction with each holder that blocks it, and with all before it.
    pub(crate) fn waits_for(&self) -> Vec<(Age, Age)> {
        let mut edges = Vec::new();
        for lock in self.locks.values() {
            for (index, &(age, mode)) in lock.queue.iter().enumerate() {
                let before = lock.queue.range(..index).map(|(other, _)| *other);
                edges.extend(lock.blockers(age, mode).chain(before).map(|other| (age, other)));
            }
        }
        edges
    }

    pub(crate) fn held(&self) -> impl Iterator<Item = (Resource, Age, Mode)> {
        let locks = self.locks.iter();
        locks.flat_map(|(resource, lock)| {
            lock.holders.iter().map(|(age, mode)| (*resource, *age, *mode))
        })
    }

    pub(crate) fn show(&self, name: impl Fn(Age) -> String) -> String {
        let held =
            self.held().filter(|(.., mode)| *mode >= Mode::S).map(|(resource, age, mode)| {
                format!(
                    "{} {} {resource}",
                    name(age),
                    if mode == Mode::X { "writes" } else { "reads" }
                )
            });
        let waits = self
            .waits_for()
            .into_iter()
            .map(|(waiter, blocker)| format!("{} waits for {}", name(waiter), name(blocker)));
        held.chain(waits).collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::Mode::*;
    use super::*;

    #[test]
    fn modes_are_compatible_as_in_the_textbook() {
        let modes = [IS, IX, S, Six, X];
        let row = |held: Mode| {
            modes.map(|wanted| if held.is_compatible(wanted) { "+" } else { "-" }).concat()
        };
        assert_eq!(modes.map(row), ["++++-", "++---", "+-+--", "+----", "-----"]);
        assert_eq!((S.join(IX), IS.join(S), Six.join(X)), (Six, S, X));
    }

    #[test]
    fn a_reader_does_not_overtake_a_waiting_writer_but_an_upgrade_does() {
        let mut table = LockTable::new(false);
        let row = Resource::Row(0);
        let asks = [(1, S), (2, S), (3, X), (4, S), (2, X)];
        assert_eq!(
            asks.map(|(age, mode)| table.acquire(age, row, mode)),
            [true, true, false, false, false]
        );
        for holder in 1..=3 {
            table.release(holder);
            assert_eq!(table.grant(), [holder + 1]);
        }
    }
}
