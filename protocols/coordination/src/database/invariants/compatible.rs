//! `compatible-locks`, and the number of locks.

use super::{Nodes, Step};
use crate::database::Database;
use crate::database::table::{Mode, Resource};
use crate::properties::{COMPATIBLE_LOCKS, FAIR_LOCKS};
use sim_core::outcome::Outcome;
use sim_core::{Cause, Evidence, Invariant, Time, Violation};

/// No transaction may read or write a row that another one may write. The check looks at the rows under each lock, so
/// it relies neither on intention locks nor on the table of compatible modes.
#[derive(Default)]
pub struct CompatibleLocks {
    /// The locks that were granted before the last start of the server, and since.
    earlier: u64,
    granted: u64,
}

impl Invariant<Database> for CompatibleLocks {
    const PROPERTIES: &'static [&'static str] = &[COMPATIBLE_LOCKS.name];

    /// Looks for two transactions whose locks conflict, at any level of the hierarchy.
    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        let Some(database) = nodes.process(step.machine) else { return Ok(()) };
        if let Cause::Boot = step.cause {
            self.earlier += self.granted;
        }

        // Skip a step that granted no lock, because only a new grant can create a conflict.
        if self.granted == database.locks.granted {
            return Ok(());
        }
        self.granted = database.locks.granted;

        // Collect the shared and exclusive locks. They are sorted: first those that cover many rows, then row locks.
        let held: Vec<_> = database.locks.held().filter(|(.., mode)| *mode >= Mode::S).collect();
        let first_row_lock =
            held.partition_point(|(locked, ..)| !matches!(locked, Resource::Row(_)));
        let coarse_locks = &held[..first_row_lock];

        for &(resource, writer, mode) in &held {
            if mode != Mode::X {
                continue;
            }

            // Find the row locks inside this exclusive lock.
            let rows = resource.rows();
            let start = held.partition_point(|(locked, ..)| *locked < Resource::Row(rows.start));
            let row_locks =
                held[start..].iter().take_while(|(locked, ..)| *locked < Resource::Row(rows.end));

            // Report a lock of another transaction that covers one of these rows.
            let overlap = coarse_locks.iter().chain(row_locks).find(|(locked, rival, _)| {
                *rival != writer && locked.rows().start < rows.end && rows.start < locked.rows().end
            });
            if let Some(&(locked, rival, _)) = overlap {
                let [writer, rival] = [writer, rival].map(|age| database.name(age));
                let why = format!(
                    "{writer} had an exclusive lock on {resource} while {rival} had a lock on {locked}"
                );
                return Err(COMPATIBLE_LOCKS.violation(why));
            }
        }

        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let is_own = [COMPATIBLE_LOCKS.name, FAIR_LOCKS.name].contains(&property);
        is_own.then(|| Evidence::new(self.earlier + self.granted, "granted locks"))
    }

    fn add_measures(&self, _: &Nodes, _: Time, outcome: &mut Outcome) {
        let commits = outcome.counts.get("committed").copied().unwrap_or(0);
        let ratio = ((self.earlier + self.granted) * 1_000).checked_div(commits);
        outcome.counts.extend(ratio.map(|ratio| ("locks-per-commit".to_owned(), ratio)));
    }
}
