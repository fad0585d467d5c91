//! The coarse states that a run reaches, and the transitions between them, as a measure of coverage.
//!
//! A guided search keeps the runs that reach something new. Two runs almost never reach exactly the same state, so
//! only the following counts: how many nodes lead, are candidates or are down, and whether they agree on the epoch;
//! which fact follows which at a node or in a transaction; which message arrives at a node with which role; and
//! which faults came before. Mallory also uses such summaries of events and their order (Meng et al., "Greybox
//! Fuzzing of Distributed Systems", CCS 2023).
//!
//! Each state is hashed to one of 65 536 numbers, as in fuzzers for programs. If two states happen to get the same
//! number, the search only becomes slightly less precise.

pub use results::state_coverage::{StateCoverage, event_name};

use crate::drive::replay::stable_hash;
use crate::fact::Fact;
use crate::fault::Role;
use crate::nodes::{Nodes, Roster};
use crate::observe::{Cause, FaultPhase, FaultStep, Observer, Step};
use crate::process::Process;
use results::state_coverage::OWN_EVENTS;

/// The number of different events.
const EVENTS: usize = Fact::EVENTS.len() + OWN_EVENTS.len();
const _: () = assert!(EVENTS < 256, "stored results number the events with one byte");
const BOOTS: u8 = Fact::EVENTS.len() as u8;
const STRUCK: u8 = BOOTS + 1;
/// Number of transactions that are followed at the same time. The last digits of their numbers distinguish them.
const CHAINS: usize = 64;
/// An event pays for a look at this many nodes. Otherwise the start of a large cluster would take quadratic time.
const NODES_PER_EVENT: usize = 32;

/// Records the coarse states that a run reaches.
#[derive(Clone, Debug)]
pub struct Reach {
    met: Box<[u64; 1_024]>,
    transitions: Box<[[bool; EVENTS]; EVENTS]>,
    /// The last event of each machine.
    last: Vec<u8>,
    /// The last event of each transaction that is followed.
    chains: [u8; CHAINS],
    /// The kinds of the last two faults that started or healed.
    faults: [u8; 2],
    /// The latest summary of all nodes.
    together: u64,
    /// The events since then that may have changed it.
    unseen: usize,
}

impl Default for Reach {
    fn default() -> Self {
        Reach {
            met: Box::new([0; 1_024]),
            transitions: Box::new([[false; EVENTS]; EVENTS]),
            last: Vec::new(),
            chains: [0; CHAINS],
            faults: [0; 2],
            together: 0,
            unseen: 0,
        }
    }
}

impl Reach {
    /// The states and transitions that were reached.
    pub fn reached(&self) -> StateCoverage {
        let bits = |word: usize| (0..64).filter(move |bit| self.met[word] >> bit & 1 == 1);
        let states =
            (0..1_024).flat_map(|word| bits(word).map(move |bit| (word * 64 + bit) as u16));
        let after = |from: usize| (0..EVENTS).filter(move |to| self.transitions[from][*to]);
        let transitions =
            (0..EVENTS).flat_map(|from| after(from).map(move |to| (from as u8, to as u8)));
        StateCoverage { states: states.collect(), transitions: transitions.collect() }
    }

    #[inline]
    fn meet(&mut self, state: (u8, u64, u64)) {
        let number = stable_hash(&state) >> 48;
        self.met[(number / 64) as usize] |= 1 << (number % 64);
    }

    fn last_of(&mut self, machine: u32) -> &mut u8 {
        let machine = machine as usize;
        if self.last.len() <= machine {
            self.last.resize(machine + 1, BOOTS);
        }
        &mut self.last[machine]
    }

    fn event(&mut self, nodes: &dyn Roster, machine: u32, event: u8) {
        let before = std::mem::replace(self.last_of(machine), event);
        self.transitions[usize::from(before)][usize::from(event)] = true;
        let role = nodes.role(machine).map_or(3, |(role, _)| role as u64);
        let pair = u64::from(before) << 8 | u64::from(event);
        self.meet((1, pair << 8 | role, self.together));
        let faults = u64::from(self.faults[0]) << 8 | u64::from(self.faults[1]);
        self.meet((2, faults, u64::from(event) << 2 | role));
    }

    fn message(&mut self, nodes: &dyn Roster, from: u32, to: u32, kind: usize) {
        let role = |node: u32| nodes.role(node).map_or(3, |(role, _)| role as u64);
        let to = role(to);
        let from = role(from);
        let about = (kind as u64) << 8 | to << 4 | from;
        self.meet((4, about, self.together));
    }

    fn fact(&mut self, nodes: &dyn Roster, machine: u32, fact: &Fact) {
        let event = fact.event() as u8;
        if matches!(fact, Fact::Leads { .. } | Fact::Campaigns { .. } | Fact::Follows { .. }) {
            self.look_when_due(nodes);
        }
        if let Some(transaction) = transaction(fact) {
            let index = transaction as usize % CHAINS;
            let before = std::mem::replace(&mut self.chains[index], event + 1);
            let says = match fact {
                Fact::Votes { yes, .. } => u64::from(*yes),
                Fact::Concludes { commits, .. } => u64::from(*commits),
                Fact::Does { step, .. } | Fact::Undoes { step, .. } => u64::from(*step),
                Fact::Declines { step, .. } => u64::from(*step),
                _ => 0,
            };
            self.meet((5, u64::from(before) << 8 | u64::from(event), says));
        }
        self.event(nodes, machine, event);
    }

    fn note_fault(&mut self, nodes: &dyn Roster, step: &FaultStep<'_>) {
        let phase = match step.phase {
            FaultPhase::Starts => 1,
            FaultPhase::Heals => 2,
            FaultPhase::NoEffect => return,
        };
        self.look_at_all(nodes);
        let fault = step.kind as u8 * 2 + phase;
        self.faults = [self.faults[1], fault];
        self.meet((6, u64::from(fault), self.together));
        for node in step.hit.iter().filter(|node| !node.is_client()) {
            let last = std::mem::replace(self.last_of(node.0), STRUCK);
            self.transitions[usize::from(last)][usize::from(STRUCK)] = true;
            self.meet((7, u64::from(fault), u64::from(last)));
        }
    }

    fn look_when_due(&mut self, nodes: &dyn Roster) {
        self.unseen += 1;
        if self.unseen * NODES_PER_EVENT >= nodes.len() {
            self.look_at_all(nodes);
        }
    }

    /// Summarizes all nodes: how many lead, whether any is a candidate, how many are down, and whether any has an
    /// old epoch. The summary does not depend on which nodes these are, nor on the size of the cluster.
    fn look_at_all(&mut self, nodes: &dyn Roster) {
        self.unseen = 0;
        let mut leaders = 0_u64;
        let mut candidates = 0_u64;
        let mut down = 0_u64;
        let mut newest = 0;
        for node in 0..nodes.len() as u32 {
            match nodes.role(node) {
                None => down += 1,
                Some((role, epoch)) => {
                    leaders += u64::from(role == Role::Leader);
                    candidates += u64::from(role == Role::Candidate);
                    newest = newest.max(epoch);
                }
            }
        }

        let mut roles = (0..nodes.len() as u32).filter_map(|node| nodes.role(node));
        let lags = roles.any(|(_, epoch)| epoch < newest);
        self.together =
            leaders.min(2) | candidates.min(1) << 2 | down.min(2) << 3 | u64::from(lags) << 5;
        self.meet((3, self.together, 0));
    }
}

/// The transaction that a fact is about.
fn transaction(fact: &Fact) -> Option<u64> {
    match fact {
        Fact::Begins { transaction }
        | Fact::Ends { transaction }
        | Fact::Votes { transaction, .. }
        | Fact::Concludes { transaction, .. }
        | Fact::Waits { transaction }
        | Fact::Acquires { transaction }
        | Fact::Shows { transaction }
        | Fact::Does { transaction, .. }
        | Fact::Undoes { transaction, .. }
        | Fact::Declines { transaction, .. }
        | Fact::DeadLetters { transaction, .. } => Some(*transaction),
        _ => None,
    }
}

impl<P: Process> Observer<P> for Reach {
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        match &step.cause {
            Cause::Boot => {
                self.look_when_due(nodes);
                self.event(nodes, step.machine, BOOTS);
            }
            Cause::Message { from, message } if !from.is_client() => {
                self.message(nodes, from.0, step.machine, P::kind(message));
            }
            _ => {}
        }
        for fact in step.facts() {
            self.fact(nodes, step.machine, fact);
        }
    }

    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        self.note_fault(nodes, step);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_event_has_a_name() {
        assert_eq!(event_name(0), Fact::EVENTS[0]);
        assert_eq!(event_name(BOOTS), "boots");
        assert_eq!(event_name(STRUCK), "is-struck");
        const { assert!(EVENTS <= 32, "the transitions from an event fit into 32 bits") };
    }

    #[test]
    fn reached_states_are_sorted_and_unique() {
        let mut reach = Reach::default();
        assert_eq!(reach.reached(), StateCoverage::default());
        reach.meet((1, 2, 3));
        reach.meet((1, 2, 3));
        reach.meet((1, 2, 4));
        let states = reach.reached().states;
        assert_eq!(states.len(), 2);
        assert!(states.is_sorted());
    }
}
