//! Stores the failures of runs, for the command line and for `fuzz` in tests. This module prints nothing.
//!
//! A run counts for its earliest violation, and each bug keeps a few such runs as its *witnesses*: one for each
//! fingerprint, with the lowest seed, whichever is found first. A witness is written to a file at once. The file of an
//! earlier campaign stays if it still replays and needs no more faults. A file of another set-up is never replaced, and
//! none is deleted without a replacement.

use super::file::{replay_command, write_whole};
use super::names::{self, SetUp};
use super::selection::{Role, Selection};
use super::{Find, Shape, counterexample, shape_of, write_alone};
use crate::storage;
use protocols::run::DETERMINISTIC;
use reports::typical::{self, Candidate};
use runner::earliest;
use runner::failure::{Failure, Replayed, file_stem};
use runner::run::{Case, Extras, Runner, TraceDetail};
use sim_core::bug::Bug;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::summary::SeedViolation;
use sim_core::trace::Trace;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

/// The typical run is chosen from at most this many runs: those with the lowest seeds.
const MAX_CANDIDATES: usize = 1_000;

/// The failures of one protocol under one scenario.
pub struct FailureStore<'a> {
    /// The protocol and the scenario.
    pub runner: &'a Runner<'a>,
    /// The text of the scenario file.
    pub text: &'a str,
    /// None if no files are written.
    folder: Option<&'a Path>,
    /// The start of the command that a file names for its replay.
    pub(super) program: &'a str,
    /// A second folder for the witnesses. Later campaigns run these first.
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
    selection: Selection,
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
    faults: Option<usize>,
}

impl<'a> FailureStore<'a> {
    /// An empty collection. Failures will be written to this folder.
    pub fn new(runner: &'a Runner<'a>, text: &'a str, folder: &'a Path) -> FailureStore<'a> {
        FailureStore {
            runner,
            text,
            folder: Some(folder),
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

    /// Keeps the failures only in memory.
    pub fn without_files(self) -> FailureStore<'a> {
        FailureStore { folder: None, ..self }
    }

    /// Keeps the failures of a run, unless there is one of the same kind with a lower seed.
    pub fn observe(&self, case: &Case<'_>, outcome: &Outcome) {
        let expect = &self.runner.scenario.expect;
        if let Ok(mut candidates) = self.candidates.lock() {
            let is_written = |id| case.scenario.faults.iter().any(|line| line.id == id);
            let idle =
                outcome.faults.no_effect.iter().filter(|fault| is_written(fault.id.fault)).count();
            candidates.insert(
                outcome.seed,
                (Candidate::of(outcome, &expect.breaks), outcome.steps, idle),
            );

            if self.runner.protocol().info().adapter.runs_servers() {
                // Only the first run and the first violation of real servers can be shown without executing them again.
                let shown = candidates
                    .values()
                    .map(|(candidate, ..)| (candidate.violations == 0, candidate.seed))
                    .min();
                candidates.retain(|seed, _| shown.is_some_and(|(_, shown)| shown == *seed));
            } else if candidates.len() > MAX_CANDIDATES {
                candidates.pop_last();
            }
        }

        let failures = self.runner.failures(outcome);
        let witness = self.witness_among(&failures);
        for finding in failures.iter().filter(|finding| finding.verdict == Verdict::Broken) {
            let role = if Some(finding) == witness { Role::Witness } else { Role::Consequence };
            self.keep(role, self.find(case, outcome, finding));
        }
    }

    /// Keeps the checks of a run that reached their limit, like failures.
    pub fn on_undecided(&self, case: &Case<'_>, outcome: &Outcome) {
        let failures = self.runner.failures(outcome);
        for finding in failures.iter().filter(|finding| finding.verdict == Verdict::Unknown) {
            self.keep(Role::Undecided, self.find(case, outcome, finding));
        }
    }

    /// The violation for which a run is saved: the earliest, unless its scenario was shrunk for another one.
    fn witness_among<'f>(&self, failures: &'f [Finding]) -> Option<&'f Finding> {
        let is_own = |finding: &&Finding| {
            finding.property == DETERMINISTIC || self.runner.regression() == Some(&finding.property)
        };
        earliest(failures.iter().filter(is_own)).or(earliest(failures))
    }

    fn find(&self, case: &Case<'_>, outcome: &Outcome, finding: &Finding) -> Find {
        let failure = Failure::of(self.runner, case, self.text, outcome, finding);
        Find { seed: outcome.seed, failure }
    }

    /// Writes the failure of a run that is about to be repeated, in case the process is killed. It starts no run.
    pub fn save_unconfirmed(&self, case: &Case<'_>, outcome: &Outcome) {
        let failures = self.runner.failures(outcome);
        let Some((finding, folder)) = self.witness_among(&failures).zip(self.folder) else {
            return;
        };
        let mut find = self.find(case, outcome, finding);
        let path = self.path_in(folder, &find.shape());

        let Ok(mut stored) = self.stored.lock() else { return };
        if !storage::exists(&path) && stored.selection.would_keep(&find) {
            stored.earlier.insert(path, None);
            // `keep` writes it again, and reports an error.
            let _ = write_alone(&mut find.failure, folder, self.program);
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

    /// Keeps a failure, unless there are enough others with lower seeds.
    pub fn keep(&self, role: Role, mut find: Find) {
        let shape = find.shape();
        if let Some(path) = self.path(&shape).filter(|_| role != Role::Consequence) {
            find.failure.replay = replay_command(self.program, &path);
        }

        let Ok(mut stored) = self.stored.lock() else { return };
        let change = stored.selection.offer(role, find);
        if role == Role::Consequence {
            return;
        }
        if let Some(dropped) = &change.dropped {
            self.take_back(&mut stored, dropped);
        }
        if change.is_kept {
            self.write(&mut stored, role, &shape);
        }
    }

    /// Writes the failure of a kind, unless the file of an earlier campaign is better.
    fn write(&self, stored: &mut StoredFailures, role: Role, shape: &Shape) {
        let Some(Find { failure, .. }) = stored.selection.get(role, shape) else { return };
        let faults = failure.plan.faults.len();
        let text = serde_json::to_string_pretty(failure).unwrap_or_default() + "\n";

        // An undecided check is no bug, so the corpus does not get it.
        let paths = if role == Role::Witness {
            self.paths(shape)
        } else {
            Vec::from_iter(self.path(shape))
        };
        for path in paths {
            // An earlier file is better if it still replays, and has no more faults than this failure.
            let earlier = stored.earlier.entry(path.clone()).or_insert_with(|| self.earlier(&path));
            let better = earlier.as_ref().filter(|e| e.faults.is_some_and(|few| few <= faults));
            let is_left = better.is_some();
            let text = better.map_or(text.as_bytes(), |earlier| &earlier.text);
            if Some(&path) == self.path(shape).as_ref() {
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
        let faults = failure.filter(|failure| {
            let case = failure.case(self.runner);
            let again = self.runner.run_case(&case, Extras::default(), &()).outcome;
            failure.compare(&again) == Replayed::Same
        });
        let faults = faults.map(|failure| failure.plan.faults.len());
        Some(Earlier { text, faults })
    }

    /// Restores the earlier files of a kind.
    fn take_back(&self, stored: &mut StoredFailures, shape: &Shape) {
        for path in self.paths(shape) {
            // An error does no harm: the file is not needed.
            let _ = match stored.earlier.remove(&path) {
                Some(Some(earlier)) => write_whole(&path, &earlier.text),
                Some(None) => storage::remove(&path).map_err(|e| e.to_string()),
                None => Ok(()),
            };
        }
    }

    /// The failures with this role, by seed.
    pub fn all(&self, role: Role) -> Vec<Find> {
        self.stored.lock().map(|stored| stored.selection.all(role)).unwrap_or_default()
    }

    /// Whether any run has failed.
    pub fn has_failures(&self) -> bool {
        !self.all(Role::Witness).is_empty()
    }

    /// The failure of exactly this violation, if it was kept.
    pub fn find_of(&self, violation: &SeedViolation) -> Option<Find> {
        let stored = self.stored.lock().ok()?;
        let roles = [Role::Witness, Role::Undecided, Role::Consequence];
        stored.selection.find(&roles, &shape_of(violation), violation.seed).cloned()
    }

    /// The witnesses of a bug, by seed. The first is that of its first run.
    pub fn witnesses_of(&self, bug: &Bug) -> Vec<Find> {
        let mut all = self.all(Role::Witness);
        all.retain(|find| find.failure.bug() == bug.id || Some(find.seed) == bug.first_seed);
        all
    }

    /// The files of the witnesses in the corpus, each with its failure.
    pub(super) fn in_corpus(&self, corpus: &Path) -> Vec<(PathBuf, Failure)> {
        let all = self.all(Role::Witness).into_iter();
        all.map(|find| (self.path_in(corpus, &find.shape()), find.failure)).collect()
    }

    /// Saves a failure that no seed of these runs has, such as one from the corpus. It goes to a subfolder, so that it
    /// cannot replace a shorter one. Returns its file.
    pub fn save_replayed(&self, mut failure: Failure) -> Option<PathBuf> {
        let written = write_alone(&mut failure, &self.folder?.join("replayed"), self.program);
        written.map_err(|problem| self.note_problem(problem)).ok()
    }

    pub(super) fn note_problem(&self, problem: String) {
        if let Ok(mut stored) = self.stored.lock() {
            stored.problem.get_or_insert(problem);
        }
    }

    /// The first error when a file could not be written.
    pub fn problem(&self) -> Option<String> {
        self.stored.lock().ok().and_then(|stored| stored.problem.clone())
    }

    /// The seed of a typical run among those in which the written faults acted. None if there were no runs.
    pub fn typical_seed(&self) -> Option<u64> {
        typical::choose(&self.with_faults())
    }

    fn with_faults(&self) -> Vec<Candidate> {
        let Ok(all) = self.candidates.lock() else { return Vec::new() };
        let min = all.values().map(|(.., idle)| *idle).min();
        all.values().filter(|(.., idle)| Some(*idle) == min).map(|(one, ..)| *one).collect()
    }

    /// The number of steps of the typical run, or of another candidate.
    pub fn steps_of(&self, seed: u64) -> Option<u64> {
        Some(self.candidates.lock().ok()?.get(&seed)?.1)
    }

    /// The counterexample of a failure, for files and for other formats.
    pub fn counterexample_of(&self, violation: &SeedViolation, find: &Find) -> String {
        let trace = if self.may_run() {
            counterexample::trace(self.runner, &find.failure)
        } else {
            counterexample::Traced::default()
        };
        counterexample::for_file(self.runner, violation, &trace)
    }

    /// Writes the counterexample of a failure beside its file. The file of an earlier campaign has a counterexample
    /// already.
    pub fn write_counterexample(&self, violation: &SeedViolation, traced: &counterexample::Traced) {
        let shape = shape_of(violation);
        if !self.stored.lock().is_ok_and(|stored| stored.left.contains(&shape)) {
            let counterexample = counterexample::for_file(self.runner, violation, traced);
            self.write_beside(&shape, "txt", &counterexample);
            self.write_log(violation, &traced.trace);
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
        if let Some(path) = self.path(shape)
            && let Err(problem) = write_whole(&path.with_extension(ending), text.as_bytes())
        {
            self.note_problem(problem);
        }
    }

    /// Runs a seed again whose failure follows another error than the first one of its kind, and writes its
    /// files. Returns its failure file.
    pub fn keep_cause(&self, violation: &SeedViolation, cause: &str) -> Option<PathBuf> {
        if !self.by_seed || !self.may_run() {
            return None;
        }

        let case = self.runner.case(violation.seed);
        let ran = self.runner.run_case(&case, Extras::traced(TraceDetail::Steps), &());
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
        let path = self.path(&shape_of(&own))?;
        own.replay = replay_command(self.program, &path);
        failure.replay.clone_from(&own.replay);

        let text = serde_json::to_string_pretty(&failure).ok()? + "\n";
        for path in self.paths(&shape_of(&own)) {
            if let Err(problem) = write_whole(&path, text.as_bytes()) {
                self.note_problem(problem);
                return None;
            }
        }
        self.write_counterexample(
            &own,
            &counterexample::Traced { trace: ran.trace?, outcome: ran.outcome },
        );
        Some(path)
    }

    /// The file that contains this failure. None if it is no witness, or if the file was not written.
    pub fn file_of(&self, violation: &SeedViolation) -> Option<PathBuf> {
        let shape = shape_of(violation);
        let stored = self.stored.lock().ok()?;
        stored.selection.find(&[Role::Witness, Role::Undecided], &shape, violation.seed)?;
        self.path(&shape).filter(|_| !stored.unwritten.contains(&shape))
    }

    /// The file of the witness that has this seed.
    pub fn file_of_run(&self, seed: u64) -> Option<PathBuf> {
        let find = self.all(Role::Witness).into_iter().find(|find| find.seed == seed)?;
        self.file_of(&find.violation())
    }

    /// The file for a kind of failure.
    fn path(&self, shape: &Shape) -> Option<PathBuf> {
        Some(self.path_in(self.folder?, shape))
    }

    /// All files for a kind of failure.
    fn paths(&self, shape: &Shape) -> Vec<PathBuf> {
        let corpus = self.corpus.filter(|corpus| Some(*corpus) != self.folder);
        self.folder.into_iter().chain(corpus).map(|it| self.path_in(it, shape)).collect()
    }

    fn path_in(&self, folder: &Path, (property, fingerprint): &Shape) -> PathBuf {
        let Runner { name, planted, .. } = self.runner;
        let stem = file_stem(self.runner.protocol().name(), name, property, fingerprint);
        let set_up = SetUp { scenario: self.text, bugs: planted, is_explored: false };

        // Choose only once, because that reads the files which have the name.
        let mut files = self.files.lock().unwrap_or_else(PoisonError::into_inner);
        files.entry(folder.join(stem + ".json")).or_insert_with_key(|it| set_up.file(it)).clone()
    }
}
