//! The lock as the applications and their database see it. `lock-recipe` compares their claims with their messages.

use crate::consul::Agent;
use crate::consul::catalog::Catalog;
use crate::properties::{FENCED, MUTUAL_EXCLUSION};
use checkers::model::ClientCheck;
use checkers::safety::Locks;
use sim_core::fault::FaultKind;
use sim_core::{ClientEffect, ClientStep, Evidence, FaultStep, Invariant, Nodes, Step, Violation};

/// Checks `mutual-exclusion` and `fenced`, from the claims of the clients.
#[derive(Default)]
pub struct Holders {
    locks: Locks,
    reported: usize,
}

impl Invariant<Agent> for Holders {
    const PROPERTIES: &'static [&'static str] = &[MUTUAL_EXCLUSION.name, FENCED.name];

    fn check(&mut self, _: &Nodes<Agent>, _: &Step<'_, Agent>) -> Result<(), Violation> {
        Ok(())
    }

    fn check_client(&mut self, step: &ClientStep<'_, Agent>) -> Result<(), Violation> {
        for effect in step.effects {
            let ClientEffect::Claim(fact) = effect else { continue };
            self.locks.claim(step.client, step.at, step.number, fact);
            if let Some(found) = ClientCheck::<Catalog>::found(&self.locks).get(self.reported) {
                self.reported += 1;
                return Err(found.violation.clone());
            }
        }
        Ok(())
    }

    fn fault(&mut self, _: &Nodes<Agent>, step: &FaultStep<'_>) {
        self.locks.on_fault(step);
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let evidence = ClientCheck::<Catalog>::evidence(&self.locks, property)?;
        let writes = Evidence::new(evidence.count, "writes to the database");
        Some(if property == FENCED.name { writes } else { evidence })
    }

    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        (property, kind) != (MUTUAL_EXCLUSION.name, FaultKind::Pause)
            || self.locks.has_excusing_pause()
    }
}
