//! All nodes decide the same value for a slot and never change it, and the same slots lead to the same state.

use super::Ring;
use crate::properties::AGREEMENT;
use sim_core::context::Kinds;
use sim_core::{
    Evidence, Fact, Invariant, NodeId, Nodes, Process, Step, Violation, Wording, because,
};
use std::collections::BTreeMap;

/// How many slots are remembered. A conflict in an older slot is not detected.
const SLOTS: usize = 1 << 14;
/// A slot that is further ahead than this does not continue the log. It would push the other slots out of the ring.
const LONGEST_STEP: u64 = 64;

/// The first value and the first state that were claimed for a slot, and the nodes that claimed them.
#[derive(Clone, Copy, Debug, Default)]
struct Slot {
    value: Option<(NodeId, u64, u64)>,
    state: Option<(NodeId, u64)>,
}

/// What was decided for each slot.
#[derive(Clone, Debug, Default)]
pub struct Agreement {
    log: Ring<Slot, SLOTS>,
    last_of_log: u64,
    /// The slot 0, and slots such as hashes or times.
    others: BTreeMap<u64, Slot>,
    checked: u64,
}

#[cold]
fn name_of(epoch: u64, wording: &Wording) -> String {
    wording.of_epoch(epoch).unwrap_or_else(|| format!("epoch {epoch}"))
}

/// Cites that the node of the violating step has decided another value than the node `first`.
#[cold]
pub fn cite_decision(first: NodeId, slot: u64) {
    because(move |past| {
        let decisions =
            past.claimed(|fact| matches!(*fact, Fact::Decides { slot: its, .. } if its == slot));
        decisions.by(first).first(format!("decides slot {slot}"));
        past.now(format!("decides another value for slot {slot}"));
    });
}

/// Cites that the node of the violating step has another state after a slot than the node `first`.
#[cold]
pub fn cite_state(first: NodeId, slot: u64) {
    because(move |past| {
        let reaches = |fact: &Fact| match *fact {
            Fact::Decides { slot: its, .. } | Fact::Installs { slot: its, .. } => its == slot,
            _ => false,
        };
        past.claimed(reaches).by(first).first(format!("reaches its state after slot {slot}"));

        // A state that was not computed from the start has come from a snapshot.
        let loads = |fact: &Fact| matches!(fact, Fact::Installs { .. } | Fact::Recovers { .. });
        past.claimed(loads).by(past.node()).last("takes its state from a snapshot");
        past.now(format!("has another state after slot {slot}"));
    });
}

/// Cites that the node of the violating step executes a slot which does not follow its `last` one.
#[cold]
pub fn cite_gap(last: u64, slot: u64) {
    because(move |past| {
        let decisions =
            past.claimed(|fact| matches!(*fact, Fact::Decides { slot, .. } if slot == last));
        decisions.by(past.node()).last(format!("executes slot {last}"));
        past.now(format!("executes slot {slot} next"));
    });
}

impl Agreement {
    /// The entry of a slot. None if the slot is so old that it is forgotten.
    #[inline(never)]
    fn slot(&mut self, slot: u64) -> Option<&mut Slot> {
        let continues_log = (1..=self.last_of_log + LONGEST_STEP).contains(&slot);
        if continues_log && (self.others.is_empty() || !self.others.contains_key(&slot)) {
            self.last_of_log = self.last_of_log.max(slot);
            return self.log.at(slot);
        }

        // Slots outside the log have a table of their own, which is limited too.
        if self.others.len() > SLOTS {
            self.others.pop_first();
        }
        Some(self.others.entry(slot).or_default())
    }

    /// A node decides a value, proposed in an epoch, for a slot. Returns an error if a different value was decided
    /// before. The epochs may differ: a later leader can propose a value again.
    #[inline]
    pub fn decide(
        &mut self,
        node: NodeId,
        slot: u64,
        epoch: u64,
        value: u64,
    ) -> Result<(), String> {
        self.decide_in(&Wording::DEFAULT, node, slot, epoch, value)
    }

    #[inline]
    fn decide_in(
        &mut self,
        wording: &Wording,
        node: NodeId,
        slot: u64,
        epoch: u64,
        value: u64,
    ) -> Result<(), String> {
        self.checked += 1;
        let Some(known) = self.slot(slot) else { return Ok(()) };

        // The first decision fixes the value of the slot. All later ones must repeat it.
        match known.value {
            None => known.value = Some((node, epoch, value)),
            Some((first, before, first_value)) if first_value != value => {
                let epoch = name_of(epoch, wording);
                let before = name_of(before, wording);
                cite_decision(first, slot);
                return Err(format!(
                    "{node} decided {value:016x} for slot {slot} in {epoch}, \
                     but {first} had decided {first_value:016x} in {before}"
                ));
            }
            Some(_) => {}
        }
        Ok(())
    }

    /// A node has this state after a slot. Returns an error if another node had a different state there.
    pub fn reach(&mut self, node: NodeId, slot: u64, state: u64) -> Result<(), String> {
        let Some(known) = self.slot(slot) else { return Ok(()) };
        match known.state {
            None => known.state = Some((node, state)),
            Some((first, first_state)) if first_state != state => {
                cite_state(first, slot);

                // Only the hashes of the states are known, and letters say as much about them.
                return Err(format!("{node} has state `B` after slot {slot}, but {first} had `A`"));
            }
            Some(_) => {}
        }
        Ok(())
    }

    /// Checks the facts of a step.
    #[inline]
    pub fn observe<P: Process>(&mut self, step: &Step<'_, P>) -> Result<(), String> {
        for fact in step.facts() {
            match *fact {
                Fact::Decides { slot, epoch, value, state } => {
                    self.decide_in(&const { P::REPORTING.wording }, step.node, slot, epoch, value)?;
                    // A state of 0 means that the node reports none.
                    if state != 0 {
                        self.reach(step.node, slot, state)?;
                    }
                }
                Fact::Installs { slot, state } | Fact::Recovers { slot, state } if state != 0 => {
                    self.reach(step.node, slot, state)?;
                }
                _ => {}
            }
        }
        Ok(())
    }
}

impl<P: Process> Invariant<P> for Agreement {
    const PROPERTIES: &'static [&'static str] = &[AGREEMENT.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    #[inline]
    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        self.observe(step).map_err(|why| AGREEMENT.violation(why))
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == AGREEMENT.name).then(|| Evidence::new(self.checked, "decisions"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_values_for_a_slot_are_reported_with_their_nodes() {
        let mut checker = Agreement::default();
        assert_eq!(checker.decide(NodeId(0), 1, 1, 0xa), Ok(()));
        assert_eq!(checker.decide(NodeId(0), 2, 1, 0xb), Ok(()));
        assert_eq!(checker.decide(NodeId(1), 1, 1, 0xa), Ok(()));
        assert_eq!(checker.decide(NodeId(1), 1, 2, 0xa), Ok(()), "proposed again");
        let why = checker.decide(NodeId(2), 2, 3, 0xc).unwrap_err();
        assert!(why.starts_with("n3 decided 000000000000000c for slot 2 in epoch 3, but n1"));
    }

    #[test]
    fn any_numbers_can_name_the_slots() {
        let mut rng = sim_core::Rng::at(1);
        for range in [2, 1_000, 100_000, u64::MAX] {
            let mut slots = vec![0, u64::MAX];
            slots.extend((0..500).map(|_| rng.below(range)));

            let mut checker = Agreement::default();
            for &slot in &slots {
                assert_eq!(checker.decide(NodeId(0), slot, 1, slot), Ok(()));
            }
            for &slot in &slots {
                assert!(checker.decide(NodeId(1), slot, 1, !slot).is_err(), "{slot} of {range}");
            }
        }
    }

    #[test]
    fn an_installed_state_must_be_the_one_that_others_reached() {
        let mut checker = Agreement::default();
        assert_eq!(checker.reach(NodeId(0), 10, 7), Ok(()));
        assert_eq!(checker.reach(NodeId(1), 10, 7), Ok(()));
        assert!(checker.reach(NodeId(2), 10, 8).is_err());
    }

    #[test]
    fn old_slots_are_forgotten_without_false_alarms() {
        let mut checker = Agreement::default();
        for slot in 1..=2 * SLOTS as u64 {
            checker.decide(NodeId(0), slot, 1, slot).unwrap();
        }
        assert_eq!(checker.decide(NodeId(1), 1, 2, 99), Ok(()), "forgotten");
        assert!(checker.decide(NodeId(1), 2 * SLOTS as u64, 2, 99).is_err());
    }
}
