//! Reduces a failure to a small scenario that violates the same property in the same way.
//!
//! A *candidate* is a changed copy of the smallest failing scenario so far. It replaces that scenario if it violates
//! the same property with the same fingerprint, and if that property is promised exactly when it was before.
//!
//! 1. For a model, a search looks for the same failure in similar scenarios and with other seeds, where it occurs
//!    earlier and in a smaller cluster.
//! 2. The run is written out as three lists: its faults with their times, the faults of single messages, and the
//!    requests of clients. These are its *elements*.
//! 3. Delta debugging reduces each list.
//! 4. Nodes and clients are removed, numbers are rounded, and options return to their defaults.
//! 5. Steps 3 and 4 repeat until nothing more can be removed, or until the maximum number of rounds or runs is reached.
//!    [`End`] names the reason.
//!
//! Sometimes the failure needs the constant behaviour of a network, and the list of messages stays long. Then the
//! probabilities stay, and the rest is reduced with other seeds: a scenario with `loss = "12%"` is readable, one with a
//! thousand lost messages is not.
//!
//! The run of a candidate stops early if possible, because a violation at one moment cannot disappear later. The final
//! result has run in full, from its own file.
//!
//! Candidates are tried in a fixed order, one after the other, and the budget counts runs, so the result depends on
//! nothing else. It is an ordinary scenario, which you can read, run and keep.
//!
//! Read the files in this order. The first four are the core, and each of the others adds one kind of step.
//!
//! | module | content |
//! |---|---|
//! | [`ddmin`](mod@ddmin) | delta debugging: the smallest part of a list that still has an effect |
//! | `bench` | runs candidates, and keeps the best one |
//! | this file | the input, the result, and the order of the steps; start at `Shrinker::rounds` |
//! | `lists` | fewer faults, operations and messages, alone and together |
//! | `fewer` | fewer nodes and clients, and other seeds |
//! | `simpler` | rounder numbers, fewer keys |
//! | `search` `neighbours` | the same failure in similar scenarios, where it occurs earlier or needs less |
//! | `servers` | fewer steps in another order, for real servers |
//! | `requests` `crash_points` | for real servers, a fault waits for a request or a crash point instead of a time |
//! | `work` | a limit on the steps of all runs |

pub mod ddmin;

mod crash_points;
mod fewer;
mod lists;
mod neighbours;
mod requests;
mod search;
mod servers;
mod shrinker;
mod simpler;
mod work;

use scenarios::edit::chances;
pub use shrinker::Breaks;

use crate::judge::{control, limits};
use crate::run::{Case, Extras, Runner};
use harness::{Catalogue, RandomEvents, RunMode};
use rayon::prelude::*;
use scenarios::format::{Scenario, What};
use shrinker::{Code, Shrinker};
use sim_core::fault::{Fault, FaultId};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::{Chance, Span};
use std::sync::atomic::{AtomicBool, Ordering};

/// The maximum number of runs, unless the caller sets another.
pub const BUDGET: u64 = 10_000;
/// The maximum number of rounds. A round starts only if the one before removed something.
pub const ROUNDS: u32 = 40;
/// With more elements than this, other seeds are tried before the elements are removed one by one.
const MANY: usize = 20;
/// With more elements than this, removing them one by one would use all runs. The failure is searched for again first.
const HUGE: usize = 150;
/// The number of other seeds to try for a candidate whose run differs anyway, and when much can be gained.
const SEEDS: u64 = 24;
const MORE_SEEDS: u64 = 96;
/// The number of seeds to search for a smaller failure with the same fingerprint.
const HUNT: u64 = 240;
/// If much is left: the number of seeds of the runner to search for failures with the same fingerprint, and how many of
/// these to reduce as well.
const ALIKE: u64 = 200;
const TWINS: usize = 3;
/// The maximum number of faults that the result explains one by one.
const MAX_EXPLAINED: usize = 64;

/// The size of a scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Size {
    /// Faults, with their repetitions.
    pub faults: usize,
    /// Operations that clients start.
    pub operations: usize,
    /// Messages that random network behaviour or a link fault affects.
    pub messages: usize,
    /// Kinds of random network behaviour, such as loss.
    pub chances: usize,
    /// Nodes.
    pub nodes: u32,
    /// Clients.
    pub clients: u32,
    /// How long faults may occur.
    pub duration: Span,
}

impl Size {
    /// The size of a scenario whose lists are written out.
    pub fn of(scenario: &Scenario) -> Size {
        let mut network = scenario.network.clone();
        let chances = chances(&mut network).into_iter().filter(|chance| **chance != Chance::NEVER);
        Size {
            faults: scenario.faults.len(),
            operations: scenario.operations.as_ref().map_or(0, Vec::len),
            messages: scenario.messages.len(),
            chances: chances.count(),
            nodes: scenario.node_count(),
            clients: scenario.clients.count,
            duration: scenario.duration,
        }
    }

    /// Faults, operations, affected messages and random network behaviour together.
    pub fn elements(&self) -> usize {
        self.faults + self.operations + self.messages + self.chances
    }
}

/// Why shrinking ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// No single fault, operation or affected message can be removed any more.
    Minimal,
    /// The maximum number of runs was reached.
    Spent,
    /// The last of [`ROUNDS`] rounds still removed something.
    Rounds,
    /// The caller stopped it.
    Stopped,
}

/// The result of the scenario without one of its faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Without {
    /// Every promise holds, and so does the property that was violated.
    Holds,
    /// The property is not violated in the same way, but something else is.
    Otherwise,
    /// The run did not finish.
    Unknown,
}

/// The result of shrinking.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The scenario, with its seed.
    pub scenario: Scenario,
    /// The violation.
    pub breaks: Breaks,
    /// The outcome of its run.
    pub outcome: Outcome,
    /// The size of the failure before.
    pub before: Size,
    /// The size of the result.
    pub after: Size,
    /// The number of runs.
    pub runs: u64,
    /// Why shrinking ended. If the result is minimal, everything in the scenario is needed.
    pub end: End,
    /// The result without each of its faults; incomplete if shrinking was stopped.
    pub without: Vec<(FaultId, Without)>,
}

/// The failure to shrink.
#[derive(Clone, Copy)]
pub struct Task<'a> {
    /// Every protocol.
    pub catalogue: Catalogue,
    /// The runner that failed.
    pub course: &'a Runner<'a>,
    /// The input of the run.
    pub case: &'a Case<'a>,
    /// The violated property.
    pub property: &'a str,
    /// The maximum number of runs. A few more check the result.
    pub budget: u64,
}

/// Reduces a failure. `seen` gets each smaller scenario and the number of runs so far; for real programs, it is called
/// before each attempt too. If `stop` is set, the result is the smallest scenario found until then.
///
/// # Errors
///
/// If the run does not violate the property, or a scenario file cannot contain the run.
pub fn shrink(
    task: &Task<'_>,
    stop: &AtomicBool,
    seen: ProgressCallback<'_>,
) -> Result<Shrunk, String> {
    shrink_within(task, None, stop, seen)
}

/// Like [`shrink`]. With `steps`, all runs together take about this many steps at most, and the budget of runs does not
/// count.
#[doc(hidden)]
pub fn shrink_within(
    task: &Task<'_>,
    steps: Option<u64>,
    stop: &AtomicBool,
    seen: ProgressCallback<'_>,
) -> Result<Shrunk, String> {
    let Task { course: runner, case, property, .. } = *task;
    let runs_servers = Code::of(runner) == Code::Servers;
    let is_limit = limits::named(&runner.expect(case.nodes), property).is_some();

    // Repeat the failure. Real servers try a brief run first, unless the failure is a limit, which needs the whole run.
    let is_brief = runs_servers && !is_limit;
    let mut failure = reproduce(task, if is_brief { RunMode::Brief } else { RunMode::Full });
    if failure.is_none() && is_brief {
        failure = reproduce(task, RunMode::Full);
    }

    // If the violation has an excuse that a control run refutes, shrink that run, because it shows the bug alone.
    let is_promised = failure.as_ref().is_some_and(|failure| failure.wanted.promised);
    if !is_promised && let Some(control) = refuting_control(runner, case, property) {
        return shrink_within(&Task { case: &control, ..*task }, steps, stop, seen);
    }
    let Some(Reproduction { effort, wanted, written }) = failure else {
        return Err(format!("seed {} of {} does not violate {property}", case.seed, runner.name));
    };

    // Measure the failure as if its lists were written out, so that its size compares with that of the result.
    let first = starting_scenario(runner, case, property);
    let before = Size {
        operations: written.operations.len(),
        messages: case.plan.messages.len().max(written.messages.len()),
        // The effects of random network behaviour are in the list of messages.
        chances: 0,
        ..Size::of(&first)
    };

    let mut shrunk = shrink_one(task, steps, first, &wanted, effort, stop, seen)?;

    // If much is left, the same failure of another seed may be easier to reduce.
    let is_worth_it = shrunk.after.elements() > MANY && shrunk.runs + ALIKE < task.budget;
    let can_try_seeds = !is_limit && steps.is_none() && !runs_servers;
    if is_worth_it && can_try_seeds && !stop.load(Ordering::Relaxed) {
        shrunk = shrink_other_seeds(task, shrunk, &wanted, effort, stop, seen);
    }
    let regression = &mut shrunk.scenario.regression;
    regression.fingerprint = Some(shrunk.breaks.fingerprint.clone());
    regression.rust_type = runner.rust_type();
    Ok(Shrunk { before, ..shrunk })
}

/// Returns the case without the causes of its excuse, if the property fails there too.
fn refuting_control<'a>(runner: &Runner<'_>, case: &Case<'a>, property: &str) -> Option<Case<'a>> {
    let outcome = runner.protocol().run(&case.job(Extras::default()), &()).outcome;
    let refutations = control::refutations(runner, case, &outcome, &());
    refutations.into_iter().find(|run| run.finding.property == property).map(|run| run.case)
}

/// A repeated run of the failure.
struct Reproduction {
    /// The effort that the history checker needs to find the violation.
    effort: u64,
    wanted: Breaks,
    /// The requests of its clients, and the faults of its single messages.
    written: RandomEvents,
}

/// Runs the failure with more and more effort for the history checker, until the violation shows.
fn reproduce(task: &Task<'_>, mode: RunMode) -> Option<Reproduction> {
    let Task { course: runner, case, property, .. } = *task;
    shrinker::EFFORTS.into_iter().find_map(|effort| {
        let mut job = case.job(Extras { random_events: true, ..Extras::default() });
        job.mode = mode.clone();
        job.limits.checker_states = effort;
        let mut output = runner.protocol().run(&job, &());
        runner.add_missed_limits(&mut output.outcome);

        let wanted = Breaks::of(&output.outcome, property)?;
        Some(Reproduction { effort, wanted, written: output.random_events.unwrap_or_default() })
    })
}

/// Reduces the same failure of a few other seeds. Returns the smallest result, with the number of all runs.
fn shrink_other_seeds(
    task: &Task<'_>,
    mut best: Shrunk,
    wanted: &Breaks,
    effort: u64,
    stop: &AtomicBool,
    seen: ProgressCallback<'_>,
) -> Shrunk {
    let Task { course: runner, property, .. } = *task;
    let seeds = seeds_with_same_failure(task, wanted, effort, stop);
    best.runs += ALIKE;

    for seed in seeds {
        // Each seed gets the runs that the earlier ones have left.
        let runs = best.runs;
        let rest = Task { budget: task.budget.saturating_sub(runs), ..*task };
        let first = starting_scenario(runner, &runner.case(seed), property);
        let seen = |scenario: &Scenario, more: u64| seen(scenario, runs + more);

        if let Ok(shrunk) = shrink_one(&rest, None, first, wanted, effort, stop, &seen) {
            best.runs += shrunk.runs;
            if shrunk.after.elements() < best.after.elements() {
                best = Shrunk { runs: best.runs, ..shrunk };
            }
        }

        // Stop as soon as the result is small enough to read.
        if best.after.elements() <= MANY || best.runs >= task.budget {
            break;
        }
    }
    best
}

/// The scenario to start from.
fn starting_scenario(runner: &Runner<'_>, case: &Case<'_>, property: &str) -> Scenario {
    let mut first = runner.scenario_of(case, property);

    // A repetition may be drawn after the end, when no fault can occur any more.
    first.end_at(first.duration);

    // A nemesis may draw a faulty client where there is none, but a file may not name it.
    if first.clients.count == 0 {
        first.faults.retain(|line| !matches!(line.what, What::Fixed(Fault::BigMac { .. })));
    }
    first
}

/// Finds a few other seeds of the runner with the same violation. Some failures are easier to reduce than others.
fn seeds_with_same_failure(
    task: &Task<'_>,
    wanted: &Breaks,
    effort: u64,
    stop: &AtomicBool,
) -> Vec<u64> {
    let Task { course: runner, case, property, .. } = *task;
    let breaks = |seed: &u64| {
        let case = runner.case(*seed);
        let mut job = case.job(Extras::attempt());
        job.limits.checker_states = effort;
        !stop.load(Ordering::Relaxed)
            && Breaks::of(&runner.protocol().run(&job, &()).outcome, property).as_ref()
                == Some(wanted)
    };

    let seeds = (0..ALIKE).into_par_iter().filter(|seed| *seed != case.seed);
    let mut alike: Vec<u64> = seeds.filter(breaks).collect();
    alike.truncate(TWINS);
    alike
}

/// Gets the smallest scenario so far, and the number of runs.
type ProgressCallback<'a> = &'a dyn Fn(&Scenario, u64);

/// Reduces the failure of one seed, and confirms the result with full runs.
fn shrink_one(
    task: &Task<'_>,
    steps: Option<u64>,
    first: Scenario,
    wanted: &Breaks,
    effort: u64,
    stop: &AtomicBool,
    seen: ProgressCallback<'_>,
) -> Result<Shrunk, String> {
    let Task { catalogue, property, budget, .. } = *task;
    let before = Size::of(&first);
    let mut shrinker = Shrinker::new(
        catalogue,
        Code::of(task.course),
        first.clone(),
        wanted.clone(),
        budget,
        stop,
        seen,
    );
    shrinker.work = steps.map(work::Work::of);

    // The result is a file, so the failure must survive being written as one.
    shrinker::write_and_read(&first, &catalogue)?;
    let fails_alike = shrinker.begin(effort);
    if !fails_alike {
        return Err(format!(
            "the run violates {property} in another way when it is written as a scenario"
        ));
    }

    let (end, without) = shrinker.reduce_and_confirm(task.course, &first, property)?;

    // The result keeps no expectation about other properties.
    let property = &shrinker.rig.wanted.property;
    shrinker.best.expect.holds.retain(|held| held == property);
    Ok(Shrunk {
        before,
        after: Size::of(&shrinker.best),
        runs: shrinker.runs,
        end,
        without,
        breaks: shrinker.rig.wanted,
        outcome: shrinker.outcome,
        scenario: shrinker.best,
    })
}

impl Shrinker<'_> {
    /// Reduces the failure until full runs confirm the result. Returns why the reduction ended, and what happens
    /// without each remaining fault.
    fn reduce_and_confirm(
        &mut self,
        runner: &Runner<'_>,
        first: &Scenario,
        property: &str,
    ) -> Result<(End, Vec<(FaultId, Without)>), String> {
        loop {
            let end = self.rounds(runner);

            // Candidates stop early, so the result needs a full run. If that has another fingerprint, start again with
            // full runs for all candidates.
            let is_confirmed = self.breaks_in_full();
            if !is_confirmed {
                if !self.is_short() {
                    return Err(format!("the shrunk scenario no longer violates {property}"));
                }
                self.begin_in_full(first.clone());
                continue;
            }

            // If a full run shows that one fault is not needed, others may not be needed either.
            let (without, has_removed_fault) = self.run_without_each_fault();
            if !has_removed_fault || end != End::Minimal {
                return Ok((end, without));
            }
        }
    }

    /// Removes as much as possible, round after round.
    fn rounds(&mut self, runner: &Runner<'_>) -> End {
        // Missed limits and real servers have steps of their own.
        if !self.best.expect.each.is_empty() {
            return self.rounds_for_limit();
        }
        match self.rig.code {
            Code::Model => {}
            Code::Program => self.remove_faults_and_time(),
            Code::Servers => return self.rounds_for_servers(),
        }

        // Keep a copy in which the network is still random. Other seeds can only be tried with that.
        self.cut_time();
        self.write_operations();
        let random = self.best.clone();

        // Look for an easier run of the same failure, and remove what a few runs show to be needless.
        if self.searched_steps.is_none() {
            self.search_nearby(runner);
        }
        self.write_messages();
        self.remove_large_parts();

        // If many elements depend on each other, another seed may need fewer.
        if self.size() > MANY {
            self.reduce_on_other_seeds(MORE_SEEDS);
        }

        // Removing the elements of a huge scenario one by one would use all runs.
        let was_huge = self.size() > HUGE;
        if was_huge {
            self.leave_to_chance(&random);
        }
        if self.size() > HUGE {
            self.search_again(&random);
        }

        self.reduce_until_minimal(&random, was_huge)
    }

    /// Repeats all kinds of step until a round changes nothing, and returns why it ended. `random` is the failure with
    /// its network still random. `was_huge` says that the failure has been searched for again already.
    fn reduce_until_minimal(&mut self, random: &Scenario, was_huge: bool) -> End {
        let mut size_at_last_seed_change = None;
        for round in 0..ROUNDS {
            let hash_before = self.best_hash;

            // Remove elements by delta debugging. If the first round leaves many, search for the failure again.
            self.reduce_lists();
            if round == 0 && !was_huge && self.size() > MANY {
                self.search_again(random);
            }

            // Try the steps that change the seed. They need many runs, so repeat them only after the size has changed.
            let size = self.size();
            if size_at_last_seed_change != Some(size) {
                size_at_last_seed_change = Some(size);
                self.reduce_on_other_seeds(SEEDS);
                self.try_one_transaction();
                self.remove_nodes_and_clients();
            }

            self.simplify();
            if self.is_spent() {
                return if self.is_stopped() { End::Stopped } else { End::Spent };
            }

            // After a round without a change, try to remove two elements together, although each alone is needed.
            if self.best_hash == hash_before {
                let has_removed_pair = self.remove_pairs();

                // A count of events hits another step once the times are simple, so one transaction may do by now.
                let mut waits = self.best.faults.iter().filter_map(|line| line.on.as_ref());
                if !has_removed_pair && waits.any(|wait| wait.nth > 1) {
                    self.try_one_transaction();
                }
                if !has_removed_pair && self.best_hash == hash_before {
                    return End::Minimal;
                }
            }
        }
        End::Rounds
    }

    /// Reduces a missed limit by removing faults only. A limit is written for its cluster, its options and its load.
    /// With others, it could stay missed after any fix.
    fn rounds_for_limit(&mut self) -> End {
        let is_exceeded = limits::is_exceeded(&self.outcome, &self.best.expect.each[0]);

        // A missing fault is itself a reason for a value that is too small, such as the number of elections.
        let mut size = if is_exceeded { self.best.faults.len() } else { 0 };
        while size > 0 {
            for start in (0..self.best.faults.len()).step_by(size).rev() {
                self.keep_with(|scenario| {
                    drop(scenario.faults.drain(start..scenario.faults.len().min(start + size)))
                });
            }
            size /= 2;
        }

        match self.is_spent() {
            true if self.is_stopped() => End::Stopped,
            true => End::Spent,
            false => End::Minimal,
        }
    }

    /// Ends the scenario soon after the violation.
    pub(super) fn cut_time(&mut self) {
        let finding = self.outcome.finding(&self.rig.wanted.property);
        let Some(at) = finding.and_then(|finding| finding.at) else { return };

        // If the violation comes after all faults have healed, try to heal them earlier.
        let heal = self.best.duration;
        let ends = match at.0 < heal.0 {
            true => vec![Span(at.0 + 1).in_tenths(), Span(at.0 + 500_000_000).in_tenths()],
            false => vec![Span(heal.0 / 4), Span(heal.0 / 2), Span(heal.0 / 4 * 3)],
        };

        for end in ends.into_iter().map(Span::in_tenths).filter(|end| *end < heal) {
            if self.keep_with(|scenario| scenario.end_at(end)) {
                return;
            }
        }
    }

    /// Replaces the drawn requests of clients by a list of them.
    fn write_operations(&mut self) {
        let extras = Extras { random_events: true, ..Extras::default() };
        if self.best.draws_operations() {
            self.runs += 1;
            let written = self.rig.try_out(&self.best, extras).and_then(|ran| ran.random_events);
            let operations = written.unwrap_or_default().operations;
            self.keep_with(|scenario| {
                scenario.operations = Some(operations);
                scenario.clients.others_random = false;
            });
        }
    }

    /// Replaces random network behaviour by a list of its effects on single messages.
    pub(super) fn write_messages(&mut self) {
        let extras = Extras { random_events: true, ..Extras::default() };
        self.keep_with(Scenario::calm_network);
        if self.best.disturbs_messages() {
            self.runs += 1;
            let written = self.rig.try_out(&self.best, extras).and_then(|ran| ran.random_events);
            let messages = written.unwrap_or_default().messages;
            self.keep_with(|scenario| {
                scenario.calm_network();
                scenario.messages = messages;
            });
        }
    }

    /// Runs the result in full without each of its faults. If the violation remains without one of them, that fault is
    /// removed, and the function returns no results and `true`.
    fn run_without_each_fault(&mut self) -> (Vec<(FaultId, Without)>, bool) {
        let mut results = Vec::new();
        // Without a fault, a value may be too small for that reason alone, so such a run explains nothing.
        if self.best.expect.each.iter().any(|limit| !limits::is_exceeded(&self.outcome, limit)) {
            return (results, false);
        }

        for index in 0..self.best.faults.len().min(MAX_EXPLAINED) {
            if self.is_stopped() || self.work.is_some() && self.is_spent() {
                break;
            }

            let mut without = self.best.clone();
            let line = without.faults.remove(index);
            self.runs += 1;
            let Some(ran) = self.rig.run(&without, Extras::default()) else { continue };
            if self.rig.is_wanted(&ran.outcome) && self.is_writable(&without) {
                self.best_hash = self.hash(&mut without);
                (self.best, self.outcome) = (without, ran.outcome);
                return (Vec::new(), true);
            }

            results.push((FaultId { fault: line.id, nth: line.nth }, self.verdict(&ran.outcome)));
        }
        (results, false)
    }

    /// The result of a run without one fault.
    fn verdict(&self, outcome: &Outcome) -> Without {
        let own = outcome.finding(&self.rig.wanted.property);
        match (outcome.verdict(), own.map(|finding| finding.verdict)) {
            (Verdict::Holds, Some(Verdict::Holds | Verdict::NotJudged)) => Without::Holds,
            (Verdict::Holds, None) if !self.best.expect.each.is_empty() => Without::Holds,
            (Verdict::Unknown, _) | (_, Some(Verdict::Unknown)) => Without::Unknown,
            _ => Without::Otherwise,
        }
    }
}
