//! Stores the failures of runs, for the command line and for `fuzz` in tests. Each is written to a file at once, with
//! one file for each kind of failure. This module prints nothing.
//!
//! Failures of one kind have the same property and the same fingerprint. Of these, the one with the lowest seed is
//! kept, whichever is found first. The file of an earlier campaign stays if it still replays and needs no more faults.
//! A file of another set-up is never replaced, and none is deleted without a replacement.

mod command;
pub mod file;
pub mod names;
pub mod page;
pub mod story;

use crate::storage;
use file::{replay_command, write_whole};
use names::SetUp;
use reports::typical::{self, Candidate};
use scenarios::failure::{Failure, Replayed, file_stem};
use scenarios::run::{Case, Extras, Runner};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::{Expectation, SeedViolation, Summary};
use sim_core::trace::Trace;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

/// The maximum number of kinds of failure that are kept for one scenario and protocol.
const MOST_SHAPES: usize = 50;

/// The typical run is chosen from at most this many runs: those with the lowest seeds.
const MOST_CANDIDATES: usize = 1_000;

/// A kind of failure: the property, and the fingerprint of the failure.
pub type Shape = (String, String);

/// A failure, and the seed under which a run or a campaign found it.
#[derive(Clone)]
pub struct Find {
    /// The seed by which reports name it.
    pub seed: u64,
    /// The failure.
    pub failure: Failure,
}

/// The failures of one protocol under one scenario.
pub struct FailureStore<'a> {
    /// The protocol and the scenario.
    pub runner: &'a Runner<'a>,
    /// The text of the scenario file.
    pub text: &'a str,
    folder: &'a Path,
    /// The start of the command that a file names for its replay.
    program: &'a str,
    /// A second folder for failures. Later campaigns run these first.
    pub corpus: Option<&'a Path>,
    /// Whether the seed alone determines a run.
    pub by_seed: bool,
    stop: Option<&'a AtomicBool>,
    stored: Mutex<StoredFailures>,
    /// The file that was chosen for each wanted name.
    files: Mutex<BTreeMap<PathBuf, PathBuf>>,
    /// The runs from which the typical one is chosen, by seed, with their numbers of steps and of written faults
    /// without an effect.
    candidates: Mutex<BTreeMap<u64, (Candidate, u64, usize)>>,
}

/// The failures of a store, and the state of their files.
#[derive(Default)]
struct StoredFailures {
    /// The failure with the lowest seed, for each kind.
    failures: BTreeMap<Shape, Find>,
    /// The earlier content of each file that was written.
    earlier: BTreeMap<PathBuf, Option<Earlier>>,
    /// The kinds for which the file of an earlier campaign stays.
    left: BTreeSet<Shape>,
    /// The kinds without a file, because it could not be written.
    unwritten: BTreeSet<Shape>,
    problem: Option<String>,
}

/// The failure file of an earlier campaign.
struct Earlier {
    text: Vec<u8>,
    /// How many faults it needs. None when it does not fail in the same way any more.
    strikes: Option<usize>,
}

impl StoredFailures {
    /// When there are too many kinds of failure, drops the one with the highest seed. The result therefore does not
    /// depend on the order in which they were found.
    fn drop_highest(&mut self) -> Option<Shape> {
        if self.failures.len() <= MOST_SHAPES {
            return None;
        }
        let (shape, _) = self.failures.iter().max_by_key(|(shape, find)| (find.seed, *shape))?;
        let shape = shape.clone();
        self.failures.remove(&shape);
        Some(shape)
    }
}

impl<'a> FailureStore<'a> {
    /// An empty collection. Failures will be written to this folder.
    pub fn new(runner: &'a Runner<'a>, text: &'a str, folder: &'a Path) -> FailureStore<'a> {
        FailureStore {
            runner,
            text,
            folder,
            program: "splitbrain",
            corpus: None,
            by_seed: true,
            stop: None,
            stored: Mutex::default(),
            files: Mutex::default(),
            candidates: Mutex::default(),
        }
    }

    /// Lets the files name this program in their command for a replay.
    pub fn replayed_by(self, program: &'a str) -> FailureStore<'a> {
        FailureStore { program, ..self }
    }

    /// Keeps the failures of a run, unless there is one of the same kind with a lower seed.
    pub fn see(&self, case: &Case<'_>, outcome: &Outcome) {
        let expect = &self.runner.scenario.expect;
        if let Ok(mut candidates) = self.candidates.lock() {
            let is_written = |id| case.scenario.faults.iter().any(|line| line.id == id);
            let idle = outcome.no_effect.iter().filter(|fault| is_written(fault.id.fault)).count();
            candidates.insert(
                outcome.seed,
                (Candidate::of(outcome, &expect.breaks), outcome.steps, idle),
            );

            if self.runner.entry().adapter().services.is_some() {
                // Only the first run and the first violation of real servers can be shown without executing them again.
                let shown = candidates
                    .values()
                    .map(|(candidate, ..)| (candidate.violations == 0, candidate.seed))
                    .min();
                candidates.retain(|seed, _| shown.is_some_and(|(_, shown)| shown == *seed));
            } else if candidates.len() > MOST_CANDIDATES {
                candidates.pop_last();
            }
        }

        self.keep_all(case, outcome, Verdict::Broken);
    }

    /// Keeps the checks of a run that reached their limit, like failures.
    pub fn see_undecided(&self, case: &Case<'_>, outcome: &Outcome) {
        self.keep_all(case, outcome, Verdict::Unknown);
    }

    fn keep_all(&self, case: &Case<'_>, outcome: &Outcome, verdict: Verdict) {
        for finding in
            self.runner.failures(outcome).iter().filter(|finding| finding.verdict == verdict)
        {
            let failure = Failure::of(self.runner, case, self.text, outcome, finding);
            self.keep(Find { seed: outcome.seed, failure });
        }
    }

    /// Writes the failures of a run that is about to be repeated, in case the process is killed. It starts no run.
    pub fn save_unconfirmed(&self, case: &Case<'_>, outcome: &Outcome) {
        for finding in self
            .runner
            .failures(outcome)
            .iter()
            .filter(|finding| finding.verdict == Verdict::Broken)
        {
            let mut failure = Failure::of(self.runner, case, self.text, outcome, finding);
            let path = self.path(&shape_of(&breach_of(&failure, outcome.seed)));
            let Ok(mut stored) = self.stored.lock() else { return };
            if !storage::exists(&path) && stored.failures.len() < MOST_SHAPES {
                stored.earlier.insert(path, None);
                // `keep` writes it again, and reports an error.
                let _ = write_alone(&mut failure, self.folder, self.program);
            }
        }
    }

    /// Lets this flag say that the user has interrupted the command.
    pub fn stopped_by(self, stop: &'a AtomicBool) -> FailureStore<'a> {
        FailureStore { stop: Some(stop), ..self }
    }

    /// After a signal, no program starts again.
    pub fn may_run(&self) -> bool {
        self.runner.external().is_none()
            || !self.stop.is_some_and(|stop| stop.load(Ordering::Relaxed))
    }

    /// Keeps a failure, unless there is one of the same kind with a lower seed.
    pub fn keep(&self, mut find: Find) {
        let verdict = &find.failure.verdict;
        let shape = (verdict.property.clone(), verdict.fingerprint.clone());
        find.failure.replay = replay_command(self.program, &self.path(&shape));
        let Ok(mut stored) = self.stored.lock() else { return };
        if stored.failures.get(&shape).is_some_and(|known| known.seed <= find.seed) {
            return;
        }
        stored.failures.insert(shape.clone(), find);
        let dropped = stored.drop_highest();
        if let Some(dropped) = dropped.as_ref().filter(|dropped| **dropped != shape) {
            self.take_back(&stored, dropped);
        }
        if dropped.as_ref() != Some(&shape) {
            self.write(&mut stored, &shape);
        }
    }

    /// Writes the failure of a kind, unless the file of an earlier campaign is better.
    fn write(&self, stored: &mut StoredFailures, shape: &Shape) {
        let Some(Find { failure, .. }) = stored.failures.get(shape) else { return };
        let strikes = failure.plan.strikes.len();
        let text = serde_json::to_string_pretty(failure).unwrap_or_default() + "\n";

        for path in self.paths(shape) {
            // An earlier file is better if it still replays, and has no more faults than this failure.
            let earlier = stored.earlier.entry(path.clone()).or_insert_with(|| self.earlier(&path));
            let better = earlier.as_ref().filter(|e| e.strikes.is_some_and(|few| few <= strikes));
            let is_left = better.is_some();
            let text = better.map_or(text.as_bytes(), |earlier| &earlier.text);
            if path == self.path(shape) {
                match is_left {
                    true => stored.left.insert(shape.clone()),
                    false => stored.left.remove(shape),
                };
            }

            if let Err(problem) = write_whole(&path, text) {
                stored.unwritten.insert(shape.clone());
                stored.problem.get_or_insert(problem);
            }
        }
    }

    /// The file of an earlier campaign.
    fn earlier(&self, path: &Path) -> Option<Earlier> {
        let text = names::read(path)?;

        // Its number of faults counts only if it still fails in the same way.
        let failure = Failure::read(&text).ok().filter(|failure| {
            self.may_run()
                && !self.runner.is_real_time()
                && (failure.duration() == self.runner.scenario.duration
                    || self.runner.waits_for_start())
        });
        let strikes = failure.filter(|failure| {
            let case = failure.case(self.runner);
            let again = self.runner.run_case(&case, Extras::default()).outcome;
            failure.compare(&again) == Replayed::Same
        });
        let strikes = strikes.map(|failure| failure.plan.strikes.len());
        Some(Earlier { text, strikes })
    }

    /// Restores the earlier files of a kind.
    fn take_back(&self, stored: &StoredFailures, shape: &Shape) {
        for path in self.paths(shape) {
            // An error does no harm: the file is not needed.
            let _ = match stored.earlier.get(&path) {
                Some(Some(earlier)) => write_whole(&path, &earlier.text),
                _ => storage::remove(&path).map_err(|e| e.to_string()),
            };
        }
    }

    /// The failures, by kind.
    pub fn all(&self) -> BTreeMap<Shape, Find> {
        self.stored.lock().map(|stored| stored.failures.clone()).unwrap_or_default()
    }

    /// The first error when a file could not be written.
    pub fn problem(&self) -> Option<String> {
        self.stored.lock().ok().and_then(|stored| stored.problem.clone())
    }

    /// The seed of a typical run among those in which the written faults acted. None if there were no runs.
    pub fn typical_seed(&self) -> Option<u64> {
        typical::choose(&self.with_faults())
    }

    /// The first seed among those in which the written faults acted.
    pub fn first_seed(&self) -> Option<u64> {
        self.with_faults().first().map(|candidate| candidate.seed)
    }

    fn with_faults(&self) -> Vec<Candidate> {
        let Ok(all) = self.candidates.lock() else { return Vec::new() };
        let least = all.values().map(|(.., idle)| *idle).min();
        all.values().filter(|(.., idle)| Some(*idle) == least).map(|(one, ..)| *one).collect()
    }

    /// The number of steps of the typical run, or of another candidate.
    pub fn steps_of(&self, seed: u64) -> Option<u64> {
        Some(self.candidates.lock().ok()?.get(&seed)?.1)
    }

    /// The story of a failure, for files and for other formats.
    pub fn story_of(&self, violation: &SeedViolation, find: &Find) -> String {
        let trace = if self.may_run() {
            story::trace(self.runner, &find.failure)
        } else {
            Trace::default()
        };
        story::for_file(self.runner, violation, &trace)
    }

    /// Writes the story of a failure beside its file. The file of an earlier campaign has a story already.
    pub fn write_story(&self, violation: &SeedViolation, trace: &Trace) {
        let shape = shape_of(violation);
        if !self.stored.lock().is_ok_and(|stored| stored.left.contains(&shape)) {
            let story = story::for_file(self.runner, violation, trace);
            self.write_beside(&shape, "txt", &story);
            self.write_log(violation, trace);
        }
    }

    /// Writes the merged logs of real servers beside the file of a failure.
    pub fn write_log(&self, violation: &SeedViolation, trace: &Trace) {
        if trace.is_of_servers {
            let lines = reports::steps::log(
                trace,
                reports::steps::Logged { received: false, written: true, sent: false },
            );
            let text = String::from_iter(lines.map(|line| line + "\n"));
            self.write_beside(&shape_of(violation), "log", &text);
        }
    }

    fn write_beside(&self, shape: &Shape, ending: &str, text: &str) {
        if let Err(problem) = write_whole(&self.path(shape).with_extension(ending), text.as_bytes())
            && let Ok(mut stored) = self.stored.lock()
        {
            stored.problem.get_or_insert(problem);
        }
    }

    /// Runs a seed again whose failure follows another error than the first one of its kind, and writes its
    /// files. Returns its failure file.
    pub fn keep_cause(&self, violation: &SeedViolation, cause: &str) -> Option<PathBuf> {
        if !self.by_seed || !self.may_run() {
            return None;
        }

        let case = self.runner.case(violation.seed);
        let ran = self.runner.run_case(&case, Extras { trace: true, ..Extras::default() });
        let finding = ran
            .outcome
            .finding(&violation.property)
            .filter(|finding| finding.verdict == Verdict::Broken)?;
        let mut failure = Failure::of(self.runner, &case, self.text, &ran.outcome, finding);

        // The cause becomes part of the fingerprint, so this failure gets files of its own.
        let mut own = SeedViolation {
            fingerprint: format!("{}-{cause}", violation.fingerprint),
            ..violation.clone()
        };
        own.replay = replay_command(self.program, &self.path(&shape_of(&own)));
        failure.replay.clone_from(&own.replay);

        let text = serde_json::to_string_pretty(&failure).ok()? + "\n";
        for path in self.paths(&shape_of(&own)) {
            if let Err(problem) = write_whole(&path, text.as_bytes()) {
                self.stored.lock().ok()?.problem.get_or_insert(problem);
                return None;
            }
        }
        self.write_story(&own, &ran.trace?);
        Some(self.path(&shape_of(&own)))
    }

    /// The file that contains this failure. None if another one of its kind was kept, or the file was not written.
    pub fn file_of(&self, violation: &SeedViolation) -> Option<PathBuf> {
        let shape = shape_of(violation);
        let stored = self.stored.lock().ok()?;
        let is_stored = stored.failures.get(&shape).is_some_and(|find| find.seed == violation.seed);
        (is_stored && !stored.unwritten.contains(&shape)).then(|| self.path(&shape))
    }

    /// The file for a kind of failure.
    fn path(&self, shape: &Shape) -> PathBuf {
        self.path_in(self.folder, shape)
    }

    /// All files for a kind of failure.
    fn paths(&self, shape: &Shape) -> Vec<PathBuf> {
        let corpus = self.corpus.filter(|corpus| *corpus != self.folder);
        [self.folder].into_iter().chain(corpus).map(|it| self.path_in(it, shape)).collect()
    }

    fn path_in(&self, folder: &Path, (property, fingerprint): &Shape) -> PathBuf {
        let Runner { name, planted, .. } = self.runner;
        let stem = file_stem(self.runner.entry().name(), name, property, fingerprint);
        let set_up = SetUp { scenario: self.text, bugs: planted, is_explored: false };

        // Choose only once, because that reads the files which have the name.
        let mut files = self.files.lock().unwrap_or_else(PoisonError::into_inner);
        files.entry(folder.join(stem + ".json")).or_insert_with_key(|it| set_up.file(it)).clone()
    }
}

/// The kind of a failure.
pub fn shape_of(violation: &SeedViolation) -> Shape {
    (violation.property.clone(), violation.fingerprint.clone())
}

/// Whether the scenario itself plants bugs, and none of these. Such a regression only documents its own bugs.
pub fn plants_others(runner: &Runner<'_>, bugs: &[String]) -> bool {
    runner.entry().is_mutated(&runner.subject.options)
        && !runner.own_bugs().iter().any(|own| bugs.contains(own))
}

/// Whether the runs of such a regression still fail, be it with `expect.breaks` or without.
pub fn has_shown_a_bug(summary: &Summary) -> bool {
    let is_missed = |it: &Expectation| it.scope == "breaks" && it.met != Some(true);
    !summary.broken.is_empty() && !summary.expectations.iter().any(is_missed)
}

/// What is wrong with such a regression if they do not.
pub const NO_LONGER_SHOWS: &str =
    "plants a bug, but no longer fails; shrink a new failure of this bug, or delete the file";

/// The violation of a failure, as reports take it.
pub fn breach_of(failure: &Failure, seed: u64) -> SeedViolation {
    let verdict = failure.verdict.clone();
    SeedViolation {
        seed,
        property: verdict.property,
        why: verdict.why,
        at: verdict.at,
        step: verdict.step,
        promised: true,
        fingerprint: verdict.fingerprint,
        ..SeedViolation::default()
    }
}

/// Writes a failure that is not one of many. Returns its file.
pub fn write_alone(failure: &mut Failure, folder: &Path, program: &str) -> Result<PathBuf, String> {
    let path = SetUp::of(failure).file(&folder.join(failure.file_stem() + ".json"));
    failure.replay = replay_command(program, &path);
    let text = serde_json::to_string_pretty(failure).map_err(|e| e.to_string())? + "\n";
    write_whole(&path, text.as_bytes()).map(|()| path)
}
