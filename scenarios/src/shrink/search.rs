//! Searches for the same failure in a run that is easier to read.
//!
//! Removing elements gets stuck, because each of them changes the timing of all that follows. This search therefore
//! runs random neighbours of the best scenario, mostly with other seeds. It reduces each one that fails early enough,
//! and continues from it if its [`cost`] is lower. The runs are sequential, so the result is always the same.

use super::bench::{Bench, Code, Rig};
use super::ddmin::from_the_end;
use super::neighbours::{Neighbours, named_nodes};
use super::{Size, work};
use crate::format::Scenario;
use crate::run::Extras;
use sim_core::Span;
use sim_core::outcome::Outcome;

/// What each part of a run costs its reader.
const OF_A_FAULT: u64 = 100;
const OF_A_MESSAGE: u64 = 80;
const OF_AN_OPERATION: u64 = 50;
const OF_A_NODE: u64 = 100;
/// This counts for the square root of the steps, because a story leaves out most steps of a long run.
const OF_STEPS: u64 = 20;

/// A run with the violation.
#[derive(Clone)]
struct Found {
    scenario: Scenario,
    outcome: Outcome,
    /// The steps before the violation.
    steps: u64,
}

impl Found {
    /// How hard the run is to read.
    fn cost(&self) -> u64 {
        let size = Size::of(&self.scenario);
        // An operation that names nodes, such as a change of members, needs as much explanation as a fault.
        let operations = self.scenario.operations.iter().flatten();
        let changes = operations.filter(|operation| named_nodes(&operation.op).next().is_some());

        self.cost_of_cluster()
            + OF_A_FAULT * (size.faults + changes.count()) as u64
            + OF_A_MESSAGE * size.messages as u64
            + OF_AN_OPERATION * size.operations as u64
    }

    /// The part of the cost that removing elements hardly lowers.
    fn cost_of_cluster(&self) -> u64 {
        OF_A_NODE * u64::from(self.scenario.node_count()) + OF_STEPS * self.steps.isqrt()
    }
}

/// One search, with the runs and the work that it has used and may use.
struct Search<'a> {
    bench: &'a Bench<'a>,
    neighbours: Neighbours<'a>,
    runs: u64,
    most_runs: u64,
    work: u64,
    most_work: u64,
}

impl Bench<'_> {
    /// Replaces the best scenario by the most readable one that a search finds. Its operations must be written out.
    pub(super) fn search_nearby(&mut self, uncut: &Scenario) {
        let Some(entry) = self.rig.catalogue.get(&self.best.subjects[0].protocol) else { return };
        // Thousands of runs would take too long with real code.
        if self.rig.code != Code::Model || entry.is_foreign() || self.is_spent() {
            return;
        }

        // The rest is for the steps that follow.
        let (most_runs, most_work) = match &self.work {
            Some(work) => (u64::MAX, work.left() / 4 * 3),
            None => ((self.budget - self.runs) / 2, 10_000_000),
        };
        let neighbours = Neighbours::new(entry, uncut, &self.spared);
        let mut search = Search { bench: self, neighbours, runs: 0, most_runs, work: 0, most_work };
        let found = search.best();

        let Search { runs, work, .. } = search;
        self.pay(runs, work);
        if let Some(found) = found {
            self.has_searched = self.keep(found.scenario);
        }
    }
}

impl Search<'_> {
    fn is_spent(&self) -> bool {
        self.runs >= self.most_runs || self.work >= self.most_work || self.bench.is_stopped()
    }

    fn best(&mut self) -> Option<Found> {
        let first = self.run(self.bench.best.clone(), &self.bench.outcome)?;
        let early = self.earliest(first);
        let mut best = self.reduce(early, 150)?;

        // The more there is to gain, the longer the search goes on without a success.
        let mut last_success = self.runs;
        while !self.is_spent() && self.runs - last_success < best.cost().pow(2) / 2000 {
            let Some(found) = self.try_neighbour(&best) else { continue };
            if found.cost() < best.cost() {
                last_success = self.runs;
            }
            best = found;
        }
        Some(best)
    }

    /// Looks for an earlier violation before anything is removed, because each later run is then cheaper.
    fn earliest(&mut self, mut best: Found) -> Found {
        let mut misses = 0;
        while misses < 30 && best.steps > 300 && self.work < self.most_work / 5 && !self.is_spent()
        {
            misses += 1;
            let candidate = self.neighbours.excerpt(best.scenario.duration);
            if let Some(mut found) = self.run(candidate, &best.outcome)
                && found.cost_of_cluster() < best.cost_of_cluster()
            {
                self.cut_end(&mut found);
                if self.bench.is_sound(&found.scenario) {
                    best = found;
                    misses = 0;
                }
            }
        }
        best
    }

    /// Runs one neighbour. Returns it in reduced form if that costs no more than the best run.
    fn try_neighbour(&mut self, best: &Found) -> Option<Found> {
        let candidate = if self.runs % 8 == 0 {
            self.neighbours.excerpt(best.scenario.duration)
        } else {
            self.neighbours.near(&best.scenario)
        };
        let found = self.run(candidate, &best.outcome)?;

        let is_promising =
            found.cost_of_cluster() < best.cost_of_cluster() || found.cost() < best.cost();
        if !is_promising {
            return None;
        }

        let found = self.reduce(found, 60)?;
        (found.cost() < best.cost() && self.bench.is_sound(&found.scenario)).then_some(found)
    }

    /// Lists the disturbed messages of a run, and removes elements with at most this many attempts.
    fn reduce(&mut self, mut found: Found, attempts: u64) -> Option<Found> {
        self.cut_end(&mut found);
        if found.scenario.disturbs_messages() {
            found = self.list_messages(&found)?;
            self.cut_end(&mut found);
        }

        let last_run = self.runs + attempts;
        from_the_end(found.scenario.elements(), |elements| {
            if self.runs >= last_run {
                return false;
            }
            let mut candidate = found.scenario.clone();
            candidate.set_elements(elements);
            self.replace(&mut found, candidate)
        });
        Some(found)
    }

    /// The same run without random network behaviour.
    fn list_messages(&mut self, found: &Found) -> Option<Found> {
        let mut calm = found.scenario.clone();
        calm.calm_network();
        if let Some(found) = self.run(calm.clone(), &found.outcome) {
            return Some(found);
        }

        let extras = Extras { write_out: true, ..Extras::default() };
        calm.messages = self.execute(&found.scenario, &found.outcome, extras)?.written?.messages;
        self.run(calm, &found.outcome)
    }

    /// Removes all that follows the violation.
    fn cut_end(&mut self, found: &mut Found) {
        let finding = found.outcome.finding(&self.bench.rig.wanted.property);
        let Some(at) = finding.and_then(|finding| finding.at) else { return };

        let mut candidate = found.scenario.clone();
        candidate.end_at(Span(at.0 + 1).in_tenths().min(candidate.duration));
        candidate.messages.retain(|message| message.at <= at);
        if let Some(operations) = &mut candidate.operations {
            operations.retain(|operation| operation.at <= at);
        }

        if Size::of(&candidate) != Size::of(&found.scenario) {
            self.replace(found, candidate);
        }
    }

    /// Replaces a run by that of the candidate, if this has the violation.
    fn replace(&mut self, found: &mut Found, candidate: Scenario) -> bool {
        let Some(smaller) = self.run(candidate, &found.outcome) else { return false };
        *found = smaller;
        true
    }

    /// The run of a candidate, if it has the violation, and not much later than its rival.
    fn run(&mut self, scenario: Scenario, rival: &Outcome) -> Option<Found> {
        let outcome = self.execute(&scenario, rival, Extras::default())?.outcome;
        let rig = &self.bench.rig;
        rig.is_wanted(&outcome).then(|| Found {
            steps: rig.steps_before(&outcome),
            scenario,
            outcome,
        })
    }

    fn execute(
        &mut self,
        scenario: &Scenario,
        rival: &Outcome,
        extras: Extras,
    ) -> Option<common::RunOutput> {
        if self.is_spent() {
            return None;
        }

        let rig = &self.bench.rig;
        let output = rig.try_within(rig.step_limit(rival), scenario, extras);
        let steps = output.as_ref().map_or(0, |output| output.outcome.steps);
        self.runs += 1;
        self.work += work::of_neighbour(steps, Size::of(scenario).elements());
        output
    }
}

impl Rig {
    /// The steps before the violation. If the check names only a time, this is an estimate.
    pub(super) fn steps_before(&self, outcome: &Outcome) -> u64 {
        let Some(finding) = outcome.finding(&self.wanted.property) else { return outcome.steps };
        if let Some(step) = finding.step {
            return step;
        }

        let time_of_step = (outcome.lasted.0 / outcome.steps.max(1)).max(1);
        finding.at.map_or(outcome.steps, |at| outcome.steps.min(at.0 / time_of_step))
    }

    /// After this many steps, a candidate can hardly become better than its rival.
    fn step_limit(&self, rival: &Outcome) -> u64 {
        let step = rival.finding(&self.wanted.property).and_then(|finding| finding.step);
        step.unwrap_or(rival.steps) * 3 / 2 + 100
    }
}
