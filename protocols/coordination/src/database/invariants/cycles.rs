//! `no-deadlock` and `needed-victims`: follows the wait-for graph from step to step.

use super::{Nodes, Step, in_the_way};
use crate::database::config::Deadlocks;
use crate::database::{Age, Database, Timer};
use crate::locks::checks::Shown;
use crate::properties::{NEEDED_VICTIMS, NO_DEADLOCK, RETRY_RULES};
use sim_core::outcome::{Outcome, Samples};
use sim_core::words::join;
use sim_core::{Cause, Evidence, Highlight, Invariant, RequestId, Time, VecMap, Violation};

/// The waiting transactions, the oldest first.
#[derive(Default, PartialEq)]
struct Graph {
    /// Each with the number of its attempt.
    waiters: VecMap<Age, u64>,
    edges: Vec<(Age, Age)>,
}

impl Graph {
    fn read(&mut self, database: &Database) {
        self.waiters.clear();
        self.edges.clear();
        for lock in database.locks.locks.values() {
            for (index, &(age, mode)) in lock.queue.iter().enumerate() {
                let ahead = lock.queue.iter().take(index).map(|(other, _)| *other);
                self.edges
                    .extend(ahead.chain(in_the_way(lock, age, mode)).map(|other| (age, other)));
                self.waiters.insert(age, database.open.get(&age).map_or(0, |open| open.attempt));
            }
        }
    }

    /// The transactions that wait for themselves, if the `aborted` ones are left out.
    /// Each waiter is one bit: there are at most 100.
    fn stuck(&self, aborted: &[Age]) -> Vec<Age> {
        let ages: Vec<Age> =
            self.waiters.keys().copied().filter(|age| !aborted.contains(age)).take(128).collect();

        let mut reaches = vec![0u128; ages.len()];
        for (waiter, blocker) in &self.edges {
            if let (Ok(from), Ok(to)) = (ages.binary_search(waiter), ages.binary_search(blocker)) {
                reaches[from] |= 1 << to;
            }
        }

        // Compute the transitive closure of the waits.
        for via in 0..ages.len() {
            let further = reaches[via];
            reaches
                .iter_mut()
                .filter(|set| (**set >> via) & 1 == 1)
                .for_each(|set| *set |= further);
        }

        (0..ages.len())
            .filter(|index| (reaches[*index] >> index) & 1 == 1)
            .map(|index| ages[index])
            .collect()
    }
}

/// The deadlocks of a run.
#[derive(Default)]
pub struct Cycles {
    graph: Graph,
    /// The graph before the last step.
    before: Graph,
    /// Since when there is a deadlock, and how it began.
    since: Option<(Time, Violation)>,
    times: Vec<u64>,
    waits: u64,
    victims: u64,
    /// The transactions of a deadlock, or one victim.
    shown: Shown<Vec<RequestId>>,
}

fn wrong_strategy(why: String) -> Violation {
    RETRY_RULES.violation(why)
}

impl Cycles {
    fn show(&mut self, database: &Database, at: Time, ages: &[Age]) {
        let open = ages.iter().filter_map(|age| database.open.get(age));
        self.shown.push(at, open.map(|open| open.request.id).collect());
    }

    fn after_detector(&mut self, database: &Database, at: Time) -> Option<Violation> {
        let mut victims = Vec::new();
        for (age, open) in database.open.iter().rev() {
            if self.graph.waiters.get(age).is_none_or(|attempt| *attempt == open.attempt) {
                continue;
            }
            self.victims += 1;
            self.show(database, at, &[*age]);
            if !self.graph.stuck(&victims).contains(age) {
                let why = format!(
                    "the detector aborted {}, which was not part of a deadlock any more",
                    open.request.id
                );
                return Some(NEEDED_VICTIMS.violation(why));
            }
            victims.push(*age);
        }

        let left = database.name(self.graph.stuck(&victims).pop()?);
        Some(wrong_strategy(format!("the detector left {left} in a deadlock")))
    }

    fn forbidden_wait(&self, database: &Database) -> Option<Violation> {
        let (&(waiter, other), age) = match database.config.deadlocks {
            Deadlocks::WaitDie => {
                (self.graph.edges.iter().find(|(waiter, other)| waiter > other)?, "older")
            }
            Deadlocks::WoundWait => {
                (self.graph.edges.iter().find(|(waiter, other)| waiter < other)?, "younger")
            }
            _ => return None,
        };
        Some(wrong_strategy(format!(
            "{} waited for the {age} {}",
            database.name(waiter),
            database.name(other)
        )))
    }

    fn new_waits(&mut self, database: &Database, at: Time) -> Option<Violation> {
        std::mem::swap(&mut self.graph, &mut self.before);
        self.graph.read(database);
        if self.graph == self.before {
            return None;
        }

        let is_new = |age: &&Age| !self.before.waiters.contains_key(*age);
        self.waits += self.graph.waiters.keys().filter(is_new).count() as u64;
        let stuck = self.graph.stuck(&[]);
        if stuck.is_empty() {
            self.times.extend(self.since.take().map(|(since, _)| (at - since).0));
            return self.forbidden_wait(database);
        }

        if self.since.is_none() {
            self.show(database, at, &stuck);
            let names: Vec<String> = stuck.into_iter().map(|age| database.name(age)).collect();
            let why = format!("{} waited for each other's locks", join(&names));
            self.since = Some((at, NO_DEADLOCK.violation(why)));
        }
        self.since.as_ref().map(|(_, violation)| violation.clone())
    }
}

impl Invariant<Database> for Cycles {
    const PROPERTIES: &'static [&'static str] = &[NO_DEADLOCK.name, NEEDED_VICTIMS.name];

    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        let Some(database) = nodes.process(step.machine) else { return Ok(()) };
        if matches!(step.cause, Cause::Synced) {
            return Ok(());
        }
        let has_detected = matches!(step.cause, Cause::Timer(Timer::Detect));
        let wrong = if has_detected { self.after_detector(database, step.at) } else { None };
        wrong.or(self.new_waits(database, step.at)).map_or(Ok(()), Err)
    }

    fn add_measures(&self, _: &Nodes, end: Time, outcome: &mut Outcome) {
        outcome.samples.insert("deadlock-time".to_owned(), Samples(self.times.clone()));
        if let Some((since, _)) = self.since {
            outcome.add_open_wait("deadlock-time", end - since);
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        match property {
            _ if property == NO_DEADLOCK.name => Some(Evidence::new(self.waits, "lock waits")),
            _ if property == NEEDED_VICTIMS.name => {
                Some(Evidence::new(self.victims, "victims of the detector"))
            }
            _ => None,
        }
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.shown.show(|ids| {
            let names = join(&ids.iter().map(RequestId::to_string).collect::<Vec<_>>());
            match ids.len() {
                1 => ("victims of the detector", format!("the detector aborts {names}")),
                _ => ("deadlocks", format!("{names} wait for each other's locks")),
            }
        })
    }
}
