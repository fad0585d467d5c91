//! `fair-locks`: transactions lock only what they need, and get their locks in the order of the queue.

use super::{Nodes, Step, in_the_way};
use crate::database::config::Granularity;
use crate::database::rows::Statement;
use crate::database::table::{Lock, Mode, Resource};
use crate::database::{Age, Database};
use crate::properties::FAIR_LOCKS;
use sim_core::{Cause, Invariant, VecMap, Violation};

/// The locks that had a queue after the last step.
#[derive(Default)]
pub struct Queues(VecMap<Resource, Lock>);

/// Whether a statement of the transaction needs this shared or exclusive lock.
fn is_needed(database: &Database, age: Age, resource: Resource, mode: Mode) -> bool {
    let config = &database.config;
    let rows = resource.rows();
    let size = match config.granularity {
        Granularity::Database => u32::MAX,
        Granularity::Table => 32,
        Granularity::Page => 8,
        Granularity::Row => 1,
    };

    let needs = |statement: &Statement| {
        let (used, size) = match *statement {
            Statement::Update(row, _) => (row..row + 1, size),
            _ if mode == Mode::X => return false,
            Statement::Read(row) => (row..row + 1, size),
            Statement::Scan(table) => (
                Resource::Table(table).rows(),
                if config.intention_locks { size.max(32) } else { size },
            ),
        };
        rows.end - rows.start == size && rows.start < used.end && used.start < rows.end
    };

    !config.optimistic
        && database.open.get(&age).is_some_and(|open| open.request.op.iter().any(needs))
}

/// A transaction that is ahead of one that was in the queue before it.
fn overtaker(before: &Lock, lock: &Lock) -> Option<Age> {
    let index =
        |age: Age| before.queue.iter().position(|(other, _)| *other == age).unwrap_or(usize::MAX);
    let is_new = |age: &Age| !before.holders.contains_key(age);
    let last_granted = lock.holders.keys().copied().filter(is_new).max_by_key(|age| index(*age));
    let waiters = lock.queue.iter().map(|(age, _)| *age).filter(is_new);
    let order: Vec<Age> = last_granted.into_iter().chain(waiters).collect();
    order.windows(2).find(|pair| index(pair[0]) > index(pair[1])).map(|pair| pair[0])
}

impl Queues {
    /// The first mistake in the holders or the queue of one lock: the transaction, and what is wrong with it.
    fn mistake(
        &self,
        database: &Database,
        resource: Resource,
        lock: &Lock,
    ) -> Option<(Age, &'static str)> {
        for (&age, &mode) in lock.holders.iter() {
            if mode >= Mode::S && !is_needed(database, age, resource, mode) {
                return Some((age, "had a needless lock on"));
            }
        }

        // The first transaction in the queue must have a reason to wait.
        let &(first, mode) = lock.queue.front()?;
        if in_the_way(lock, first, mode).next().is_none() {
            return Some((first, "waited without a reason for"));
        }

        // Upgrades come before new requests.
        let holds = |age: &Age| lock.holders.contains_key(age);
        if let Some(upgrade) = lock.queue.iter().map(|(age, _)| *age).skip_while(holds).find(holds)
        {
            return Some((upgrade, "waited behind a new request to upgrade its lock on"));
        }

        // Compare the queue with its state after the last step.
        let before = self.0.get(&resource).filter(|before| *before != lock)?;
        Some((overtaker(before, lock)?, "overtook another transaction in the queue for"))
    }
}

impl Invariant<Database> for Queues {
    const PROPERTIES: &'static [&'static str] = &[FAIR_LOCKS.name];

    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        let changed = nodes.process(step.machine).filter(|_| !matches!(step.cause, Cause::Synced));
        let Some(database) = changed else { return Ok(()) };
        let locks = || database.locks.locks.iter();
        let wrong = locks().find_map(|(resource, lock)| {
            let (age, what) = self.mistake(database, *resource, lock)?;
            Some(FAIR_LOCKS.violation(format!("{} {what} {resource}", database.name(age))))
        });
        self.0.retain(|resource, known| database.locks.locks.get(resource) == Some(known));
        for (resource, lock) in locks().filter(|(_, lock)| !lock.queue.is_empty()) {
            self.0.entry(*resource).or_insert_with(|| lock.clone());
        }
        wrong.map_or(Ok(()), Err)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_must_not_pass_a_waiting_writer() {
        let before = Lock { holders: [(1, Mode::S)].into(), queue: [(2, Mode::X)].into() };
        let mut waits = before.clone();
        let mut passes = before.clone();
        waits.queue.push_back((3, Mode::S));
        passes.holders.insert(3, Mode::S);
        assert_eq!([waits, passes].map(|lock| overtaker(&before, &lock)), [None, Some(3)]);
    }
}
