//! A snapshot has all the money.

use super::{Nodes, Step};
use crate::checks::appended;
use crate::snapshots::ChandyLamport;
use crate::snapshots::application::{Note, OPENING_BALANCE};
use crate::snapshots::message::Snapshot;
use crate::snapshots::properties::SNAPSHOT_TOTAL;
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{Invariant, Time, Violation};

#[derive(Default)]
pub(crate) struct Money {
    counted: Vec<u64>,
    in_flight: Vec<u64>,
}

impl Invariant<ChandyLamport> for Money {
    const PROPERTIES: &'static [&'static str] = &[SNAPSHOT_TOTAL.name];

    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        for Snapshot { id, state, .. } in appended(step) {
            let mut at_nodes = 0u64;
            let mut in_flight = 0;
            for part in state.0.values() {
                at_nodes = at_nodes.saturating_add(part.state.balance);
                for note in part.channels.iter().flatten() {
                    if let Note::Transfer(amount) = note {
                        in_flight += amount;
                    }
                }
            }

            let counted = at_nodes.saturating_add(in_flight);
            let total = OPENING_BALANCE * nodes.len() as u64;
            self.counted.push(counted);
            self.in_flight.push(in_flight);

            SNAPSHOT_TOTAL.require(
                (state.money(), state.money_in_flight()) == (counted, in_flight),
                || format!("{id:?} reports other sums than its parts have"),
            )?;
            if counted != total {
                let why = format!("{id:?} counts {counted}, but the nodes started with {total}");
                return Err(SNAPSHOT_TOTAL.violation(why));
            }
        }
        Ok(())
    }

    fn add_measures(&self, _: &Nodes, _: Time, outcome: &mut Outcome) {
        outcome.distribution("money-counted", &self.counted);
        outcome.distribution("money-in-flight", &self.in_flight);
    }
}
