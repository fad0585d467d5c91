//! The checks and measures of the lock table.

use super::deadlock::on_cycles;
use super::table::Mode;
use super::{Age, Database, Timer};
use sim_core::outcome::{Outcome, Samples};
use sim_core::words::join;
use sim_core::{Cause, Invariant, Nodes, Step, Time, Violation};

/// No transaction may read or write a row that another one may write. The check looks at the rows under each lock, so
/// it relies neither on intention locks nor on the table of compatible modes.
#[derive(Default)]
pub struct CompatibleLocks {
    /// The locks that were granted before the last start of the server, and since.
    earlier: u64,
    granted: u64,
}

impl Invariant<Database> for CompatibleLocks {
    const PROPERTIES: &'static [&'static str] = &["compatible-locks"];

    fn check(
        &mut self,
        nodes: &Nodes<Database>,
        step: &Step<'_, Database>,
    ) -> Result<(), Violation> {
        let Some(database) = nodes.process(step.machine) else { return Ok(()) };
        if let Cause::Boot = step.cause {
            self.earlier += self.granted;
        }
        if std::mem::replace(&mut self.granted, database.locks.granted) == self.granted {
            return Ok(());
        }
        let held: Vec<_> = database.locks.held().filter(|(.., mode)| *mode >= Mode::S).collect();
        for &(resource, writer, _) in held.iter().filter(|(.., mode)| *mode == Mode::X) {
            let rows = resource.rows();
            let mut others = held.iter().filter(|(_, other, _)| *other != writer);
            let overlap =
                others.find(|(its, ..)| its.rows().start < rows.end && rows.start < its.rows().end);
            if let Some(&(its, other, _)) = overlap {
                let [writer, other] = [writer, other].map(|age| database.name(age));
                let why = format!(
                    "{writer} had an exclusive lock on {resource} while {other} had a lock on {its}"
                );
                return Err(Violation { property: "compatible-locks", why });
            }
        }
        Ok(())
    }

    fn add_measures(&self, _: &Nodes<Database>, _: Time, outcome: &mut Outcome) {
        let commits = outcome.counts.get("committed").copied().unwrap_or(0);
        let ratio = ((self.earlier + self.granted) * 1_000).checked_div(commits);
        outcome.counts.extend(ratio.map(|ratio| ("locks-per-commit".to_owned(), ratio)));
    }
}

/// Follows the wait-for graph from step to step.
#[derive(Default)]
pub struct Cycles {
    edges: Vec<(Age, Age)>,
    /// Since when there is a deadlock.
    since: Option<Time>,
    times: Vec<u64>,
}

impl Cycles {
    fn needless_victim(&self, database: &Database) -> Option<Violation> {
        let victims = &database.victims;
        let is_needless =
            |at: &usize| !on_cycles(&self.edges, &victims[..*at]).contains(&victims[*at]);
        let name = database.name(victims[(0..victims.len()).find(is_needless)?]);
        let why = format!("the detector aborted {name}, which was not part of a deadlock any more");
        Some(Violation { property: "needed-victims", why })
    }

    fn new_deadlock(&mut self, database: &Database, at: Time) -> Option<Violation> {
        let edges = database.locks.waits_for();
        if edges == self.edges {
            return None;
        }
        self.edges = edges;
        let stuck = on_cycles(&self.edges, &[]);
        if stuck.is_empty() {
            self.times.extend(self.since.take().map(|since| (at - since).0));
            return None;
        }
        self.since.get_or_insert(at);
        let names: Vec<String> = stuck.into_iter().map(|age| database.name(age)).collect();
        Some(Violation {
            property: "no-deadlock",
            why: format!("{} waited for each other's locks", join(&names)),
        })
    }
}

impl Invariant<Database> for Cycles {
    const PROPERTIES: &'static [&'static str] = &["no-deadlock", "needed-victims"];

    fn check(
        &mut self,
        nodes: &Nodes<Database>,
        step: &Step<'_, Database>,
    ) -> Result<(), Violation> {
        let Some(database) = nodes.process(step.machine) else { return Ok(()) };
        let has_detected = matches!(step.cause, Cause::Timer(Timer::Detect));
        let needless = if has_detected { self.needless_victim(database) } else { None };
        let deadlock = self.new_deadlock(database, step.at);
        needless.or(deadlock).map_or(Ok(()), Err)
    }

    fn add_measures(&self, _: &Nodes<Database>, end: Time, outcome: &mut Outcome) {
        let times = self.times.iter().copied().chain(self.since.map(|since| (end - since).0));
        outcome.samples.insert("deadlock-time".to_owned(), Samples(times.collect()));
    }
}
