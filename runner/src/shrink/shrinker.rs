//! Runs candidates, and keeps those with the same violation as the failure.

use super::Size;
use super::work::Work;
use crate::fingerprint::fingerprint;
use crate::run::{Extras, Runner};
use harness::{Catalogue, DigestDetail, RunLimits, RunMode, RunOutput};
use rayon::prelude::*;
use scenarios::format::{Scenario, Subject, read, write};
use sim_core::drive::replay::hash_of;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::{Span, Time};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

/// How long the run of a candidate continues beyond the time at which the violation is expected.
const MORE: Span = Span::millis(500);

/// How many configurations the history checker examines for each key: none if another property was violated; first a
/// number that is enough for most violations; then the usual maximum. A candidate without a result does not count.
pub(super) const EFFORTS: [u64; 3] = [0, 20_000, RunLimits::DEFAULT.checker_states];
/// The maximum number of seeds to try at once.
const AT_ONCE: usize = 16;

/// The violation that must remain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Breaks {
    /// The property.
    pub property: String,
    /// Whether it was promised under the faults that occurred.
    pub promised: bool,
    /// The fingerprint, which similar violations share.
    pub fingerprint: String,
}

impl Breaks {
    /// The violation of the property in a run, if there is one.
    pub fn of(outcome: &Outcome, property: &str) -> Option<Breaks> {
        let finding =
            outcome.finding(property).filter(|finding| finding.verdict == Verdict::Broken)?;
        Some(Breaks {
            property: property.to_owned(),
            promised: finding.promised,
            fingerprint: fingerprint(property, &finding.why()),
        })
    }
}

/// What runs on the nodes. It decides which steps are worth their runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Code {
    Model,
    Program,
    Servers,
}

impl Code {
    pub(crate) fn of(runner: &Runner<'_>) -> Code {
        match (runner.protocol().info().adapter.runs_servers(), runner.external()) {
            (true, _) => Code::Servers,
            (false, Some(_)) => Code::Program,
            (false, None) => Code::Model,
        }
    }
}

/// Runs candidates. It never changes, so several threads can use it at once.
pub(super) struct Rig {
    pub catalogue: Catalogue,
    pub code: Code,
    pub wanted: Breaks,
    /// The signs of its cause.
    signs: Vec<u32>,
    /// The maximum number of events in the run of a candidate.
    limit: u64,
    /// How long the run of a candidate continues after all faults have healed, if the property is violated at a certain
    /// time. Later events cannot change that.
    afterwards: Option<Span>,
    /// The maximum number of configurations that the history checker examines for a key; 0 if another property was
    /// violated.
    effort: u64,
}

/// Tries candidates, and keeps the best one so far.
pub(super) struct Shrinker<'a> {
    pub rig: Rig,
    /// The smallest scenario so far with the violation.
    pub best: Scenario,
    /// Its hash.
    pub best_hash: u64,
    /// The outcome of its run.
    pub outcome: Outcome,
    /// The number of runs so far, and the maximum.
    pub runs: u64,
    pub budget: u64,
    /// A limit on steps. If it is set, it determines `budget`.
    pub work: Option<Work>,
    /// The steps before the violation that a search for a short run has reached, if there was one.
    pub searched_steps: Option<u64>,
    /// The hashes of the candidates that were tried.
    tried: BTreeSet<u64>,
    stop: &'a AtomicBool,
    seen: &'a dyn Fn(&Scenario, u64),
}

/// The best scenario at an earlier time, to which the bench can return.
pub(super) struct Checkpoint {
    best: Scenario,
    hash: u64,
    outcome: Outcome,
}

impl Checkpoint {
    /// The number of its elements.
    pub(crate) fn size(&self) -> usize {
        Size::of(&self.best).elements()
    }
}

/// Writes the scenario as a file, and reads that file. The error says why this is not possible.
pub(super) fn write_and_read(scenario: &Scenario, catalogue: &Catalogue) -> Result<(), String> {
    let text = write(scenario, catalogue, &[])?;
    read(text.as_bytes(), "", catalogue).map(drop).map_err(|wrong| wrong.render(false))
}

fn sign_ids(outcome: &Outcome) -> Vec<u32> {
    outcome.program.signs.iter().flatten().map(|sign| sign.id).collect()
}

impl Rig {
    /// Runs a candidate only until it is clear whether the violation remains.
    pub(crate) fn try_out(&self, scenario: &Scenario, extras: Extras) -> Option<RunOutput> {
        self.try_within(self.limit, scenario, extras)
    }

    /// Like [`Self::try_out`], for at most `limit` steps.
    pub(crate) fn try_within(
        &self,
        limit: u64,
        scenario: &Scenario,
        extras: Extras,
    ) -> Option<RunOutput> {
        let limits = RunLimits { steps: limit, checker_states: self.effort };
        let Some(afterwards) = self.afterwards else {
            return self.run_with(scenario, RunMode::Brief, limits, extras);
        };

        let recovery_time = scenario
            .recovery_time
            .map_or(afterwards, |recovery_time| recovery_time.min(afterwards));
        let short = Scenario { recovery_time: Some(recovery_time), ..scenario.clone() };
        // Only brief runs continue from copies of machines.
        let mode = if self.code == Code::Servers { RunMode::Brief } else { RunMode::Full };
        self.run_with(&short, mode, limits, extras)
    }

    /// Runs a scenario in full with its own seed.
    pub(crate) fn run(&self, scenario: &Scenario, extras: Extras) -> Option<RunOutput> {
        self.run_with(
            scenario,
            RunMode::Full,
            RunLimits { steps: self.limit, ..RunLimits::DEFAULT },
            extras,
        )
    }

    /// Runs a scenario with its own seed.
    fn run_with(
        &self,
        scenario: &Scenario,
        mode: RunMode,
        limits: RunLimits,
        extras: Extras,
    ) -> Option<RunOutput> {
        let subject = scenario.subjects.first()?;
        let runner = Runner::new(self.catalogue, "", scenario, subject, &[]).ok()?;
        let seed = scenario.own_seeds().start;
        let case = runner.case(seed);

        let mut job = case.job(Extras { digest: DigestDetail::Off, ..extras });
        job.limits = limits;
        // A measure depends on the whole run.
        if scenario.expect.each.is_empty() {
            job.mode = mode;
        }

        let mut ran = runner.protocol().run(&job, &());
        crate::judge::known_failures::set_aside(&runner, &case, &mut ran.outcome, None);
        runner.add_missed_limits(&mut ran.outcome);
        Some(ran)
    }

    /// Whether a run has the violation.
    pub(crate) fn is_wanted(&self, outcome: &Outcome) -> bool {
        // Two mistakes can fail one test.
        let signs = sign_ids(outcome);
        let has_other_cause = !signs.is_empty()
            && !self.signs.is_empty()
            && signs.iter().all(|sign| !self.signs.contains(sign));

        !has_other_cause
            && Breaks::of(outcome, &self.wanted.property).as_ref() == Some(&self.wanted)
    }
}

impl<'a> Shrinker<'a> {
    /// Creates a bench whose best scenario is the failure itself. [`Self::begin`] must follow.
    pub(crate) fn new(
        catalogue: Catalogue,
        code: Code,
        best: Scenario,
        wanted: Breaks,
        budget: u64,
        stop: &'a AtomicBool,
        seen: &'a dyn Fn(&Scenario, u64),
    ) -> Self {
        // Candidates run in full until `begin` has measured the failure.
        let rig = Rig {
            catalogue,
            code,
            wanted,
            signs: Vec::new(),
            limit: RunLimits::DEFAULT.steps,
            afterwards: None,
            effort: RunLimits::DEFAULT.checker_states,
        };

        Shrinker {
            rig,
            best,
            best_hash: 0,
            outcome: Outcome::default(),
            runs: 0,
            budget,
            work: None,
            searched_steps: None,
            tried: BTreeSet::new(),
            stop,
            seen,
        }
    }

    /// The number of elements that are left.
    pub(crate) fn size(&self) -> usize {
        Size::of(&self.best).elements()
    }

    pub(crate) fn runs_servers(&self) -> bool {
        self.rig.code == Code::Servers
    }

    /// The best scenario so far, for a later return to it.
    pub(crate) fn checkpoint(&self) -> Checkpoint {
        Checkpoint { best: self.best.clone(), hash: self.best_hash, outcome: self.outcome.clone() }
    }

    /// Returns to an earlier best scenario.
    pub(crate) fn restore(&mut self, checkpoint: Checkpoint) {
        self.best = checkpoint.best;
        self.best_hash = checkpoint.hash;
        self.outcome = checkpoint.outcome;
        self.count_work();
    }

    /// Counts runs that have taken this much work together.
    pub(crate) fn pay(&mut self, runs: u64, steps: u64) {
        self.runs += runs;
        if let Some(work) = &mut self.work {
            work.pay(runs, steps);
        }
        self.count_work();
    }

    fn count_work(&mut self) {
        let size = self.size();
        if let Some(work) = &mut self.work {
            self.budget = work.budget(self.runs, self.outcome.steps, size);
        }
    }

    /// Whether the maximum number of runs is reached.
    pub(crate) fn is_spent(&self) -> bool {
        self.runs >= self.budget || self.is_stopped()
    }

    /// Whether the caller wants the result now.
    pub(crate) fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Runs the best scenario in full. Returns false if the violation is gone.
    pub(crate) fn breaks_in_full(&mut self) -> bool {
        self.breaks_with(RunLimits::DEFAULT.checker_states, RunMode::Full)
    }

    fn breaks_with(&mut self, effort: u64, mode: RunMode) -> bool {
        self.runs += 1;
        let limits = RunLimits { steps: self.rig.limit, checker_states: effort };
        let ran = self.rig.run_with(&self.best, mode, limits, Extras::default());

        let Some(ran) = ran else { return false };
        self.outcome = ran.outcome;
        self.rig.is_wanted(&self.outcome)
    }

    /// Runs the failure itself to find out how long candidates must run. Returns false if it does not have the
    /// violation.
    pub(crate) fn begin(&mut self, effort: u64) -> bool {
        self.rig.effort = effort;
        let breaks = self.runs_servers() && self.breaks_with(effort, RunMode::Brief)
            || self.breaks_with(effort, RunMode::Full);
        self.rig.signs = sign_ids(&self.outcome);

        // A run with fewer faults is rarely longer, and a run without an end would waste time.
        self.rig.limit = self
            .outcome
            .steps
            .saturating_mul(4)
            .saturating_add(100_000)
            .min(RunLimits::DEFAULT.steps);

        self.best_hash = self.hash(&mut self.best.clone());
        self.rig.afterwards = self.moment(&self.outcome).map(|after| after + MORE);
        self.count_work();
        breaks
    }

    /// Starts again with this scenario, and runs candidates in full.
    pub(crate) fn begin_in_full(&mut self, first: Scenario) {
        self.tried.clear();
        self.searched_steps = None;
        self.best = first;
        self.begin(self.rig.effort);
        self.rig.afterwards = None;
    }

    /// Whether the runs of candidates stop early.
    pub(crate) fn is_short(&self) -> bool {
        self.rig.afterwards.is_some()
    }

    /// How long after the last healing the violation of the best scenario happened; none if it is a property that is
    /// judged at the end of the run.
    fn moment(&self, outcome: &Outcome) -> Option<Span> {
        let heal = Time(self.best.duration.0);
        let finding = outcome.finding(&self.rig.wanted.property)?;
        Some(finding.at.filter(|at| *at < heal + outcome.recovery_time)?.since(heal))
    }

    /// Keeps a candidate if it has the violation and a scenario file can contain it.
    pub(crate) fn keep(&mut self, mut candidate: Scenario) -> bool {
        if self.is_spent() {
            return false;
        }

        let hash = self.hash(&mut candidate);
        // A candidate with the violation was kept when it was first tried, so one that was tried before does not have
        // it.
        if hash == self.best_hash || !self.tried.insert(hash) {
            return false;
        }

        // A real program is slow, so the caller gets a progress report before each attempt.
        if self.rig.code != Code::Model {
            (self.seen)(&self.best, self.runs);
        }
        self.runs += 1;
        let Some(ran) = self.rig.try_out(&candidate, Extras::default()) else { return false };
        if !self.rig.is_wanted(&ran.outcome)
            || self.is_only_longer(&candidate, &ran.outcome)
            || !self.is_writable(&candidate)
        {
            return false;
        }
        self.adopt(candidate, hash, ran.outcome);
        true
    }

    /// Whether a candidate removes nothing and fails clearly later. A round number must not undo the search.
    fn is_only_longer(&self, candidate: &Scenario, outcome: &Outcome) -> bool {
        let Some(steps) = self.searched_steps else { return false };
        let max = (steps + steps / 8 + 4).max(self.rig.steps_before(&self.outcome));

        Size::of(candidate).elements() == self.size() && self.rig.steps_before(outcome) > max
    }

    /// Makes a candidate the best scenario.
    fn adopt(&mut self, best: Scenario, hash: u64, outcome: Outcome) {
        (self.best, self.best_hash, self.outcome) = (best, hash, outcome);
        self.count_work();

        // If the violation has moved to a later time, the runs of further candidates must last until then.
        let later = self.moment(&self.outcome).map(|after| after + MORE);
        self.rig.afterwards = self.rig.afterwards.map(|known| known.max(later.unwrap_or_default()));
        (self.seen)(&self.best, self.runs);
    }

    /// Keeps a candidate with its own seed, or with the first of several other seeds that has the violation. The seeds
    /// run on all cores, but the result and the number of runs are the same as one after the other.
    pub(crate) fn keep_on_some_seed(&mut self, mut candidate: Scenario, others: u64) -> bool {
        // Each other seed would start the servers again.
        if self.runs_servers() {
            return self.is_writable(&candidate) && self.keep(candidate);
        }

        // Skip a candidate that was tried before with as many seeds.
        let hash = hash_of(&(self.hash(&mut candidate), others));
        if self.is_spent() {
            return false;
        }
        let is_new = self.tried.insert(hash);
        if !is_new || !self.is_writable(&candidate) {
            return false;
        }

        // List the seeds, as far as the budget reaches. The candidate's own seed comes first.
        let runs_left = usize::try_from(self.budget - self.runs).unwrap_or(usize::MAX);
        let seeds = Vec::from_iter(candidate.seed.into_iter().chain(0..others).take(runs_left));

        // Count only the runs that one core would have needed.
        let Some((runs, mut best, outcome)) = self.first_failing_seed(&candidate, &seeds) else {
            self.runs += seeds.len() as u64;
            return false;
        };
        self.runs += runs;
        let hash = self.hash(&mut best);
        self.adopt(best, hash, outcome);
        true
    }

    /// Runs a candidate on these seeds, in batches. For the first seed with the violation, returns its position from 1,
    /// the candidate with that seed, and the outcome.
    fn first_failing_seed(
        &self,
        candidate: &Scenario,
        seeds: &[u64],
    ) -> Option<(u64, Scenario, Outcome)> {
        let Shrinker { rig, stop, .. } = self;
        let try_seed = |(position, seed): &(u64, u64)| {
            if stop.load(Ordering::Relaxed) {
                return None;
            }
            let on_seed = Scenario { seed: Some(*seed), ..candidate.clone() };
            let outcome = rig.try_out(&on_seed, Extras::default())?.outcome;
            rig.is_wanted(&outcome).then_some((*position, on_seed, outcome))
        };

        let numbered = Vec::from_iter((1..).zip(seeds.iter().copied()));
        numbered.chunks(AT_ONCE).find_map(|batch| batch.par_iter().find_map_first(try_seed))
    }

    /// Tries a change of the best scenario so far. Nothing runs if the function changes nothing.
    pub(crate) fn keep_with(&mut self, change: impl FnOnce(&mut Scenario)) -> bool {
        if self.is_spent() {
            return false;
        }
        let mut candidate = self.best.clone();
        change(&mut candidate);
        self.keep(candidate)
    }

    /// Whether a scenario file can contain it.
    pub(crate) fn is_writable(&self, scenario: &Scenario) -> bool {
        write_and_read(scenario, &self.rig.catalogue).is_ok()
    }

    /// The hash of a scenario with its options. The scenario is unchanged afterwards.
    pub(crate) fn hash(&self, scenario: &mut Scenario) -> u64 {
        let load = scenario.clients.load.as_deref().unwrap_or_default();
        let options = |subject: &Subject| {
            let protocol = self.rig.catalogue.get(&subject.protocol)?;
            let own =
                subject.load.as_ref().map(|options| protocol.format().write_load(load, options));
            Some(format!("{:?} {own:?}", protocol.format().write_options(&subject.options)))
        };
        let options: Vec<Option<String>> = scenario.subjects.iter().map(options).collect();

        // The long lists are hashed directly, because writing them as text takes longer than many runs.
        let messages = std::mem::take(&mut scenario.messages);
        let operations = scenario.operations.take();
        let hash = hash_of(&(format!("{scenario:?}"), options, &messages, &operations));
        (scenario.messages, scenario.operations) = (messages, operations);
        hash
    }
}
