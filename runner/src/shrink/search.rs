//! Searches for the same failure in a run that is easier to read.
//!
//! Removing elements gets stuck, because each of them changes the timing of all that follows. This search therefore
//! runs random neighbours of the best scenario, mostly with other seeds. It reduces each one that fails early enough,
//! and continues from it if its cost is lower. The runs are sequential, so the result is always the same.
//!
//! Its work is limited by simulated steps, so that the result does not depend on the speed of the machine.

use super::ddmin::from_the_end;
use super::neighbours::Neighbours;
use super::shrinker::{Code, Rig, Shrinker};
use super::{HUGE, Size, work};
use crate::run::{Extras, Runner};
use harness::{DynProtocol, RandomEvents, RunOutput};
use scenarios::edit::named_nodes;
use scenarios::format::Scenario;
use sim_core::Span;
use sim_core::outcome::Outcome;
use std::cmp::min_by_key;

/// What each part of a run costs its reader.
const OF_A_FAULT: u64 = 100;
const OF_A_MESSAGE: u64 = 80;
const OF_AN_OPERATION: u64 = 50;
/// An operation that names nodes, such as a change of members, brings a second protocol into the counterexample.
const OF_A_CHANGE: u64 = 250;
const OF_AN_OPTION: u64 = 15;
const OF_A_CLIENT: u64 = 5;
const OF_A_NODE: u64 = 100;
/// This counts for the square root of the steps, because a counterexample leaves out most steps of a long run.
const OF_STEPS: u64 = 20;

/// Up to this cost, the search stays near the run that it has: three nodes, two faults and 100 steps.
const READABLE: u64 = 700;
/// The attempts to remove elements from the first run, and from each neighbour.
const FIRST_ATTEMPTS: u64 = 120;
const ATTEMPTS: u64 = 50;
/// A candidate may take half as many steps again as its rival, and these.
const EXTRA_STEPS: u64 = 200;
/// A run that is not reduced yet may always take this many steps.
const STEPS_OF_A_START: u64 = 600;
/// The work without a success after which the search tries something else, and after which it ends at the latest.
const TURN: u64 = 80_000;
const MAX_PATIENCE: u64 = 1_000_000;
/// The limit of work if the caller limits only the runs.
const MAX_WORK: u64 = 10_000_000;

/// A run with the violation.
#[derive(Clone)]
struct Found {
    scenario: Scenario,
    outcome: Outcome,
    /// The steps before the violation.
    steps: u64,
    /// The options of the protocol that differ from their defaults.
    options: u64,
}

impl Found {
    /// How hard the run is to read.
    fn cost(&self) -> u64 {
        let size = Size::of(&self.scenario);
        let operations = self.scenario.operations.iter().flatten();
        let changes = operations.filter(|operation| named_nodes(&operation.op).next().is_some());

        self.cost_of_cluster()
            + OF_A_FAULT * size.faults as u64
            + OF_A_CHANGE * changes.count() as u64
            + OF_AN_OPTION * self.options
            + OF_A_CLIENT * u64::from(size.clients)
            + OF_A_MESSAGE * size.messages as u64
            + OF_AN_OPERATION * size.operations as u64
    }

    /// The work without a success after which the search ends. It grows steeply, so that the worst runs get most.
    fn patience(&self) -> u64 {
        (self.cost().saturating_pow(3) / 2_000).min(MAX_PATIENCE)
    }

    /// The part of the cost that removing elements hardly lowers.
    fn cost_of_cluster(&self) -> u64 {
        OF_A_NODE * u64::from(self.scenario.node_count()) + OF_STEPS * self.steps.isqrt()
    }
}

/// One search, with the runs and the work that it has used and may use.
struct Search<'a> {
    shrinker: &'a Shrinker<'a>,
    protocol: &'static dyn DynProtocol,
    neighbours: Neighbours<'a>,
    runs: u64,
    max_runs: u64,
    work: u64,
    max_work: u64,
}

impl Shrinker<'_> {
    /// Replaces the best scenario by the most readable one that a search finds. Its operations must be written out.
    pub(super) fn search_nearby(&mut self, runner: &Runner<'_>) {
        // Thousands of runs would take too long with real code.
        if self.rig.code != Code::Model || runner.protocol().info().is_foreign || self.is_spent() {
            return;
        }

        // Take only a part of the runs or of the work, and leave the rest for the steps that follow.
        let (max_runs, max_work) = match &self.work {
            Some(work) => (u64::MAX, work.left() / 4 * 3),
            None => ((self.budget - self.runs) / 2, MAX_WORK),
        };
        // Skip a search that would be too short, because plain removal then gains more.
        if max_work < TURN / 2 || max_runs < 2 * FIRST_ATTEMPTS {
            return;
        }

        let neighbours = Neighbours::new(runner, &self.best);
        let mut search = Search {
            shrinker: self,
            protocol: runner.protocol(),
            neighbours,
            runs: 0,
            max_runs,
            work: 0,
            max_work,
        };
        let found = search.best();

        let Search { runs, work, .. } = search;
        self.pay(runs, work);
        if let Some(found) = found {
            self.keep(found.scenario);
            self.searched_steps = Some(self.rig.steps_before(&self.outcome));
        }
    }
}

impl Search<'_> {
    fn is_spent(&self) -> bool {
        self.runs >= self.max_runs || self.work >= self.max_work || self.shrinker.is_stopped()
    }

    /// Runs the whole search, and returns the run with the lowest cost.
    fn best(&mut self) -> Option<Found> {
        // Start from the failure itself, moved to an earlier time if possible.
        let steps = self.shrinker.rig.steps_before(&self.shrinker.outcome);
        let first = self.run(self.shrinker.best.clone(), steps)?;
        let early = self.earliest(first.clone());
        let shrunk = self.reduce(early, FIRST_ATTEMPTS);
        let mut best = shrunk.or_else(|| self.reduce(first, FIRST_ATTEMPTS))?;

        // Give up on a failure with very many messages. A later step keeps their cause as a probability.
        if best.scenario.messages.len() > HUGE {
            return None;
        }

        // Walk from neighbour to neighbour until the work since the last gain exceeds the patience.
        let mut last_success = self.work;
        while !self.is_spent() && self.work - last_success < best.patience() {
            let mut found = self.walk(best.clone());

            // The best run may be a dead end, so the search also starts from other runs.
            if found.cost() > READABLE
                && let Some(start) = self.other_start(&found)
            {
                let alternative = self.walk(start);
                found = min_by_key(found, alternative, Found::cost);
            }

            // Count only a gain of at least one element as a success.
            if found.cost() + OF_AN_OPERATION <= best.cost() {
                last_success = self.work;
            }
            best = found;
        }
        Some(best)
    }

    /// Looks for an earlier violation before anything is removed, because each later run is then cheaper.
    fn earliest(&mut self, mut best: Found) -> Found {
        // It takes no more work than the reduction that it can save.
        while !self.is_spent()
            && self.work < (best.steps * FIRST_ATTEMPTS).min(self.max_work / 4)
            && self.runs < self.max_runs / 4
        {
            let candidate = self.neighbours.excerpt(best.scenario.duration);
            if let Some(mut found) = self.run(candidate, best.steps)
                && found.cost_of_cluster() < best.cost_of_cluster()
            {
                self.cut_end(&mut found);
                if self.shrinker.is_writable(&found.scenario) {
                    best = found;
                }
            }
        }
        best
    }

    /// Goes from neighbour to neighbour until that stops helping. Returns the best run on the way.
    fn walk(&mut self, start: Found) -> Found {
        let mut current = start.clone();
        let mut best = start;
        let mut last_success = self.work;

        while !self.is_spent() && self.work - last_success < TURN.min(best.patience()) {
            let candidate = self.neighbours.near(&current.scenario);
            let Some(found) = self.try_neighbour(candidate, &best) else { continue };

            if found.cost() < best.cost() {
                if !self.shrinker.is_writable(&found.scenario) {
                    continue;
                }
                best = found.clone();
                last_success = self.work;
            }
            current = found;
        }
        best
    }

    /// Runs a neighbour, and reduces it if that is promising. It may be a little worse than the best run, because the
    /// way to a better one often leads through such runs.
    fn try_neighbour(&mut self, candidate: Scenario, best: &Found) -> Option<Found> {
        let mut found = self.run(candidate, best.steps)?;
        if found.cost_of_cluster() < best.cost_of_cluster() || found.cost() < best.cost() {
            found = self.reduce(found, ATTEMPTS)?;
        }

        let is_close = found.cost() <= best.cost() + best.cost() / 6;
        (is_close && !found.scenario.disturbs_messages()).then_some(found)
    }

    /// Another way to the same failure, in reduced form.
    fn other_start(&mut self, best: &Found) -> Option<Found> {
        let longest = best.scenario.duration.max(Span::secs(2)) * 2;
        let end_of_turn = self.work + TURN;

        while !self.is_spent() && self.work < end_of_turn {
            let candidate = self.neighbours.excerpt(longest);
            if let Some(found) = self.run(candidate, best.steps.max(STEPS_OF_A_START))
                && let Some(found) = self.reduce(found, ATTEMPTS)
                && found.cost() < 2 * best.cost()
                && self.shrinker.is_writable(&found.scenario)
            {
                return Some(found);
            }
        }
        None
    }

    /// Writes out a run, and removes elements with at most this many attempts.
    fn reduce(&mut self, mut found: Found, attempts: u64) -> Option<Found> {
        // Only listed elements can be removed, so replace all that is random by lists.
        self.cut_end(&mut found);
        if found.scenario.draws_operations() {
            found = self.list_operations(&found)?;
        }
        if found.scenario.disturbs_messages() {
            found = self.list_messages(&found)?;
        }
        self.cut_end(&mut found);

        let last_run = self.runs + attempts;
        let max_work = self.work + self.max_work / 8;
        from_the_end(found.scenario.elements(), |elements| {
            if self.runs >= last_run || self.work >= max_work {
                return false;
            }
            let mut candidate = found.scenario.clone();
            candidate.set_elements(elements);
            self.replace(&mut found, candidate)
        });
        Some(found)
    }

    /// The same run without random operations.
    fn list_operations(&mut self, found: &Found) -> Option<Found> {
        let mut listed = found.scenario.clone();
        listed.operations = Some(self.write_out(found)?.operations);
        listed.clients.others_random = false;
        self.run(listed, found.steps)
    }

    /// The same run without random network behaviour.
    fn list_messages(&mut self, found: &Found) -> Option<Found> {
        let mut calm = found.scenario.clone();
        calm.calm_network();
        if let Some(found) = self.run(calm.clone(), found.steps) {
            return Some(found);
        }

        calm.messages = self.write_out(found)?.messages;
        self.run(calm, found.steps)
    }

    fn write_out(&mut self, found: &Found) -> Option<RandomEvents> {
        let extras = Extras { random_events: true, ..Extras::default() };
        self.execute(&found.scenario, found.steps, extras)?.random_events
    }

    /// Removes all that follows the violation.
    fn cut_end(&mut self, found: &mut Found) {
        let finding = found.outcome.finding(&self.shrinker.rig.wanted.property);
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
        let Some(smaller) = self.run(candidate, found.steps) else { return false };
        *found = smaller;
        true
    }

    /// The run of a candidate, if it has the violation, and not much later than its rival.
    fn run(&mut self, scenario: Scenario, rival_steps: u64) -> Option<Found> {
        let outcome = self.execute(&scenario, rival_steps, Extras::default())?.outcome;
        let rig = &self.shrinker.rig;
        if !rig.is_wanted(&outcome) {
            return None;
        }

        let options =
            self.protocol.format().write_options(&scenario.subjects[0].options).len() as u64;
        Some(Found { steps: rig.steps_before(&outcome), options, scenario, outcome })
    }

    fn execute(
        &mut self,
        scenario: &Scenario,
        rival_steps: u64,
        extras: Extras,
    ) -> Option<RunOutput> {
        if self.is_spent() {
            return None;
        }

        let rig = &self.shrinker.rig;
        let limit = rival_steps * 3 / 2 + EXTRA_STEPS;
        let output = rig.try_within(limit, scenario, extras);
        let steps = output.as_ref().map_or(0, |output| output.outcome.steps);
        self.runs += 1;
        self.work += work::of_neighbour(steps, Size::of(scenario));
        output
    }
}

impl Rig {
    /// The steps before the violation; all steps if it is found only after the run.
    pub(super) fn steps_before(&self, outcome: &Outcome) -> u64 {
        let finding = outcome.finding(&self.wanted.property);
        finding.and_then(|finding| finding.step).unwrap_or(outcome.steps)
    }
}
