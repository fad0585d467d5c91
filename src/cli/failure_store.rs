//! The failures of runs. Each is written to a file at once, with one file for each kind of failure, and reported at the
//! end.
//!
//! Failures of one kind have the same property and the same fingerprint. Of these, the one with the lowest seed is
//! kept, whichever is found first. The file of an earlier campaign stays if it still replays and needs no more faults.
//! No file that existed before is ever deleted without a replacement.

use crate::cli::commands::{App, about_property};
use crate::cli::files::write_whole;
use crate::cli::program;
use crate::cli::report::{self, layout};
use crate::cli::sites;
use reports::typical::{self, Candidate};
use reports::words::join;
use reports::{json, story, text};
use scenarios::failure::{Failure, LARGEST, Replayed, file_stem};
use scenarios::run::{Case, Extras, Runner};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::{SeedViolation, Summary};
use sim_core::trace::Trace;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// The maximum number of kinds of failure that are kept for one scenario and protocol.
const MOST_SHAPES: usize = 50;

/// The typical run is chosen from at most this many runs: those with the lowest seeds.
const MOST_CANDIDATES: usize = 1_000;

/// After an interruption, only a run with at most this many steps still gets its story.
const QUICK_STORY: u64 = 50_000;

/// A typical run is simulated again. For a program, that is worth the wait only up to this many operations.
const QUICK_PROGRAM: u64 = 1_500;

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
    runner: &'a Runner<'a>,
    /// The text of the scenario file.
    pub text: &'a str,
    folder: &'a Path,
    /// A second folder for failures. Later campaigns run these first.
    pub corpus: Option<&'a Path>,
    /// Whether the seed alone determines a run.
    pub by_seed: bool,
    kept: Mutex<Kept>,
    /// The runs from which the typical one is chosen, by seed.
    candidates: Mutex<BTreeMap<u64, Candidate>>,
}

#[derive(Default)]
struct Kept {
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

impl Kept {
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
            corpus: None,
            by_seed: true,
            kept: Mutex::default(),
            candidates: Mutex::default(),
        }
    }

    /// Keeps the failures of a run, unless there is one of the same kind with a lower seed.
    pub fn see(&self, case: &Case<'_>, outcome: &Outcome) {
        let expect = &self.runner.scenario.expect;
        if let Ok(mut candidates) = self.candidates.lock() {
            candidates.insert(outcome.seed, Candidate::of(outcome, &expect.breaks));
            if candidates.len() > MOST_CANDIDATES {
                candidates.pop_last();
            }
        }
        self.keep_all(case, outcome, Verdict::Broken);
    }

    /// The same for the checks that reached their limit.
    pub fn see_undecided(&self, case: &Case<'_>, outcome: &Outcome) {
        self.keep_all(case, outcome, Verdict::Unknown);
    }

    fn keep_all(&self, case: &Case<'_>, outcome: &Outcome, verdict: Verdict) {
        let expect = &self.runner.scenario.expect;
        for finding in &outcome.findings {
            let counts = finding.promised || expect.holds.contains(&finding.property);
            let expected = expect.breaks.contains(&finding.property);
            if finding.verdict == verdict && counts && !expected {
                let failure = Failure::of(self.runner, case, self.text, outcome, finding);
                self.keep(Find { seed: outcome.seed, failure });
            }
        }
    }

    /// Keeps a failure, unless there is one of the same kind with a lower seed.
    pub fn keep(&self, mut find: Find) {
        let verdict = &find.failure.verdict;
        let shape = (verdict.property.clone(), verdict.fingerprint.clone());
        find.failure.replay = replay_file(program::stored(), &self.path(&shape));
        let Ok(mut kept) = self.kept.lock() else { return };
        if kept.failures.get(&shape).is_some_and(|known| known.seed <= find.seed) {
            return;
        }
        kept.failures.insert(shape.clone(), find);
        let dropped = kept.drop_highest();
        if let Some(dropped) = dropped.as_ref().filter(|dropped| **dropped != shape) {
            self.take_back(&kept, dropped);
        }
        if dropped.as_ref() != Some(&shape) {
            self.write(&mut kept, &shape);
        }
    }

    /// Writes the failure of a kind, unless the file of an earlier campaign is better.
    fn write(&self, kept: &mut Kept, shape: &Shape) {
        let Some(Find { failure, .. }) = kept.failures.get(shape) else { return };
        let strikes = failure.plan.strikes.len();
        let text = serde_json::to_string_pretty(failure).unwrap_or_default() + "\n";
        for path in self.paths(shape) {
            let earlier = kept.earlier.entry(path.clone()).or_insert_with(|| self.earlier(&path));
            let better = earlier.as_ref().filter(|e| e.strikes.is_some_and(|few| few <= strikes));
            let is_left = better.is_some();
            let text = better.map_or(text.as_bytes(), |earlier| &earlier.text);
            if path == self.path(shape) {
                match is_left {
                    true => kept.left.insert(shape.clone()),
                    false => kept.left.remove(shape),
                };
            }
            if let Err(problem) = write_whole(&path, text) {
                kept.unwritten.insert(shape.clone());
                kept.problem.get_or_insert(problem);
            }
        }
    }

    /// The file of an earlier campaign.
    fn earlier(&self, path: &Path) -> Option<Earlier> {
        let length = std::fs::metadata(path).ok()?.len();
        let text = std::fs::read(path).ok().filter(|_| length <= LARGEST as u64)?;
        let failure = Failure::read(&text).ok().filter(|failure| {
            failure.scenario == self.text
                && !self.runner.is_real_time()
                && failure.overrides.bugs == self.runner.planted
                && failure.duration() == self.runner.scenario.duration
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
    fn take_back(&self, kept: &Kept, shape: &Shape) {
        for path in self.paths(shape) {
            // An error does no harm: the file is not needed.
            let _ = match kept.earlier.get(&path) {
                Some(Some(earlier)) => write_whole(&path, &earlier.text),
                _ => std::fs::remove_file(&path).map_err(|e| e.to_string()),
            };
        }
    }

    /// The failures, by kind.
    pub fn all(&self) -> BTreeMap<Shape, Find> {
        self.kept.lock().map(|kept| kept.failures.clone()).unwrap_or_default()
    }

    /// The first error when a file could not be written.
    pub fn problem(&self) -> Option<String> {
        self.kept.lock().ok().and_then(|kept| kept.problem.clone())
    }

    /// Prints a summary with the story of a failure, or with what happened in a typical run. Writes the stories to
    /// files.
    pub fn tell(&self, app: &App, mut summary: Summary) -> Summary {
        self.runner.name_nodes();
        let failures = self.all();
        for breach in summary.broken.iter_mut().chain(&mut summary.undecided) {
            breach.replay = self.replay_line(breach, &failures);
        }
        if app.is_json() {
            app.say(&json::run(&summary));
            return summary;
        }
        let stories = self.stories(app, &summary, &failures);
        let name = match self.runner.scenario.subjects.as_slice() {
            [_] => summary.scenario.clone(),
            _ => format!("{} in {}", summary.protocol, summary.scenario),
        };
        if !app.manner.quiet || summary.verdict() != Verdict::Holds {
            let typical = match stories.is_empty() && !app.manner.quiet {
                true => self.typical(app, &summary).unwrap_or_default(),
                false => String::new(),
            };
            let sites = sites::of(self.runner.scenario, &|f| self.runner.entry().tolerating(f));
            let gap = if sites.is_empty() || typical.is_empty() { "" } else { "\n" };
            let typical = format!("{sites}{gap}{typical}");
            let details = text::Details {
                stories: &stories,
                typical: &typical,
                planted: &summary.own_bugs,
                about: &|property| about_property(self.runner, property),
                verbose: app.manner.verbose,
            };
            let named = Summary { scenario: name, ..summary.clone() };
            app.say(&text::report(&named, &details, layout(app)));
        } else {
            for warning in text::warnings(&summary, false) {
                app.warn(&format!("{name}: {warning}"));
            }
        }
        summary
    }

    /// What happened in a typical run. None when the runs are not determined by their seeds, or when there are none.
    fn typical(&self, app: &App, summary: &Summary) -> Option<String> {
        let is_slow = self.runner.external().is_some()
            && summary.operations > QUICK_PROGRAM * summary.seeds.run;
        if !self.by_seed || summary.hunt.is_some() || app.is_stopped() || is_slow {
            return None;
        }
        let candidates = self.candidates.lock().ok()?;
        let seed = typical::choose(&candidates.values().copied().collect::<Vec<_>>())?;
        let case = self.runner.case(seed);
        if report::is_huge(&case) {
            return None;
        }
        let ran =
            self.runner.entry().run_outlined(&case.job(Extras::default()), &|_| !app.is_stopped());
        if app.is_stopped() {
            return None;
        }
        let (trace, replay) = (ran.trace.unwrap_or_default(), report::by_seed(self.runner, seed));
        Some(typical::text(&ran.outcome, &trace, (summary.seeds.run, &replay), layout(app)))
    }

    /// The story of a failure, for files and for other formats.
    pub fn story_of(&self, breach: &SeedViolation, find: &Find) -> String {
        self.story(breach, &self.trace(find))
    }

    /// A story for a file. It names the planted bugs, because nothing else in the file does.
    fn story(&self, breach: &SeedViolation, trace: &Trace) -> String {
        let about = about_property(self.runner, &breach.property);
        let story = story::story(breach, about, trace, reports::Colour::Never);
        match self.runner.planted.as_slice() {
            [] => story,
            [bug] => format!("The bug {bug} was planted in this run.\n\n{story}"),
            bugs => format!("The bugs {} were planted in this run.\n\n{story}", join(bugs)),
        }
    }

    fn trace(&self, find: &Find) -> Trace {
        let extras = Extras { trace: true, show: true, ..Extras::default() };
        let case = find.failure.case(self.runner);
        if report::is_huge(&case) {
            return Trace::default();
        }
        self.runner.run_case(&case, extras).trace.unwrap_or_default()
    }

    fn stories(
        &self,
        app: &App,
        summary: &Summary,
        failures: &BTreeMap<Shape, Find>,
    ) -> Vec<String> {
        let mut stories = Vec::new();
        for breach in &summary.broken {
            let shape = shape_of(breach);
            let Some(find) = failures.get(&shape).filter(|find| find.seed == breach.seed) else {
                continue;
            };
            // A story needs the whole run again.
            if app.is_stopped() && (!stories.is_empty() || find.failure.steps > QUICK_STORY) {
                break;
            }
            let trace = self.trace(find);
            let about = about_property(self.runner, &breach.property);
            let path = self.path(&shape).with_extension("txt");
            if !self.is_left(&shape) {
                let _ = write_whole(&path, self.story(breach, &trace).as_bytes());
            }
            if stories.is_empty() || app.manner.verbose {
                stories.push(story::tale(breach, about, &trace, layout(app)));
            }
        }
        stories
    }

    /// The file for a kind of failure.
    fn path(&self, (property, fingerprint): &Shape) -> PathBuf {
        let protocol = self.runner.entry().name();
        self.folder.join(file_stem(protocol, &self.runner.name, property, fingerprint) + ".json")
    }

    /// All files for a kind of failure.
    fn paths(&self, shape: &Shape) -> Vec<PathBuf> {
        let path = self.path(shape);
        let name = path.file_name().map(PathBuf::from).unwrap_or_default();
        let corpus = self.corpus.map(|folder| folder.join(name));
        let corpus = corpus.filter(|also| *also != path);
        std::iter::once(path).chain(corpus).collect()
    }

    /// Whether the file is from an earlier campaign. It then has a story already.
    fn is_left(&self, shape: &Shape) -> bool {
        self.kept.lock().is_ok_and(|kept| kept.left.contains(shape))
    }

    /// The command that replays a failure: from its file, or else from its seed.
    fn replay_line(&self, breach: &SeedViolation, failures: &BTreeMap<Shape, Find>) -> String {
        let shape = shape_of(breach);
        let is_written = self.kept.lock().is_ok_and(|kept| !kept.unwritten.contains(&shape));
        if is_written && failures.get(&shape).is_some_and(|find| find.seed == breach.seed) {
            return replay_file(program::typed(), &self.path(&shape));
        }
        if !self.by_seed {
            return String::new();
        }
        report::by_seed(self.runner, breach.seed)
    }
}

/// The kind of a failure.
pub fn shape_of(breach: &SeedViolation) -> Shape {
    (breach.property.clone(), breach.fingerprint.clone())
}

/// The command that replays a failure file.
fn replay_file(program: &str, path: &Path) -> String {
    format!("{program} replay {}", program::quoted(&path.display().to_string()))
}
