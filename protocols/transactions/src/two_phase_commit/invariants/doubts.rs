//! While a participant is in doubt, the data of the transaction stays locked, even after crashes. No other
//! transaction reads or writes it.

use super::super::TwoPhaseCommit;
use super::super::message::{Record, Tx, Write};
use super::super::participant::locked_by;
use super::{Nodes, Step, premises};
use crate::two_phase_commit::promises::IN_DOUBT_LOCKS;
use checkers::model::bank::Item;
use sim_core::context::Kinds;
use sim_core::{Fact, Invariant, Machine, VecMap, VecSet, Violation, because};

/// The items of each transaction in doubt, by machine, as its log has them. Crashes do not change them.
#[derive(Clone, Debug, Default)]
pub struct InDoubtLocks {
    doubts: VecMap<(Machine, Tx), VecSet<Item>>,
}

impl InDoubtLocks {
    /// Checks the locks that a transaction gets at a machine.
    fn acquire<'i>(
        &self,
        machine: Machine,
        tx: Tx,
        mut items: impl Iterator<Item = &'i Item>,
    ) -> Result<(), String> {
        let taken = |item: &Item| {
            let here = (machine, Tx::default())..=(machine, Tx(u64::MAX));
            let mut doubts = self.doubts.range(here).filter(|((_, other), _)| *other != tx);
            doubts.find(|(_, items)| items.contains(item)).map(|((_, other), _)| *other)
        };
        let found = items.find_map(|item| taken(item).map(|other| (*item, other)));
        found.map_or(Ok(()), |(item, other)| {
            because(move |past| {
                premises::doubt(past, past.node(), other);
                past.now(format!(
                    "gives transaction {tx:?} a lock on {item}, which {other:?} writes"
                ));
            });
            Err(format!(
                "gave transaction {tx:?} a lock on {item}, although transaction {other:?} is in \
                 doubt about it"
            ))
        })
    }
}

/// The writes that a machine has prepared, according to its log.
fn promised<'l>(log: impl DoubleEndedIterator<Item = &'l Record>, tx: Tx) -> Option<&'l [Write]> {
    log.rev().find_map(|record| match record {
        Record::Prepared { tx: other, writes, .. } if *other == tx => Some(writes.as_slice()),
        Record::Participant(checkpoint) => {
            let mut doubts = checkpoint.in_doubt.iter();
            doubts.find(|(other, ..)| *other == tx).map(|(_, _, writes)| writes.as_slice())
        }
        _ => None,
    })
}

impl Invariant<TwoPhaseCommit> for InDoubtLocks {
    const PROPERTIES: &'static [&'static str] = &[IN_DOUBT_LOCKS.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    /// Records which items each transaction in doubt protects, and checks each new lock against them.
    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        let machine = step.machine;
        let Some(TwoPhaseCommit::Participant(node)) = nodes.process(machine) else { return Ok(()) };

        for fact in step.facts() {
            match *fact {
                // After a yes vote, protect the items in the PREPARED record until the outcome is known.
                Fact::Votes { transaction, yes: true } => {
                    let tx = Tx(transaction);
                    let items = match promised(nodes.durable(machine), tx) {
                        Some(writes) => locked_by(writes).into_keys().collect(),
                        None => VecSet::default(),
                    };
                    self.doubts.entry((machine, tx)).or_insert(items);
                }
                Fact::Concludes { transaction, .. } => {
                    self.doubts.remove(&(machine, Tx(transaction)));
                }

                // No other transaction may get a lock on them.
                Fact::Acquires { transaction } => {
                    let tx = Tx(transaction);
                    let items = node.locked(tx).into_iter().flatten().map(|(item, _)| item);
                    if let Err(why) = self.acquire(machine, tx, items) {
                        return Err(IN_DOUBT_LOCKS.violation(format!("{} {why}", step.node)));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_of_a_transaction_in_doubt_stays_locked() {
        let mut checker = InDoubtLocks::default();
        let one = Item::Account(1);
        let two = Item::List(1);
        checker.doubts.insert((1, Tx(7)), VecSet::from_iter([one]));
        assert_eq!(checker.acquire(1, Tx(7), [one].iter()), Ok(()), "the same transaction");
        assert_eq!(checker.acquire(2, Tx(8), [one].iter()), Ok(()), "another machine");
        assert_eq!(checker.acquire(1, Tx(8), [two].iter()), Ok(()), "another item");
        assert!(checker.acquire(1, Tx(8), [two, one].iter()).is_err());
    }
}
