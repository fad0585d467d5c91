//! Finds and reads the failure file that a command line names.

use crate::cli::app::App;
use crate::cli::args::Subjects;
use crate::cli::error::Error;
use crate::cli::failures::last;
use crate::cli::files;
use crate::cli::output::invocation;
use crate::cli::select::scenario_files::{self, Source};
use crate::cli::select::{overrides, protocol_names};
use crate::storage;
use runner::failure::{Failure, LARGEST};
use runner::run::{Case, Runner};
use scenarios::format::{Scenario, other_name};
use scenarios::near;
use sim_core::Time;
use sim_core::outcome::{Finding, Outcome};
use std::path::{Path, PathBuf};

/// What to type instead of a failure file together with another seed.
fn other_seed(file: &FailureFile, seed: u64) -> String {
    let failure = &file.failure;
    let program = invocation::typed();
    let bugs = match failure.overrides.bugs.as_slice() {
        [] => String::new(),
        bugs => format!(" --bug {}", bugs.join(",")),
    };
    format!(
        "{} is a failure of seed {}. To replay it:\n  {}\nTo run seed {seed} of its scenario:\n  \
         {program} replay {} --seed {seed}{bugs}",
        file.path.display(),
        failure.seed,
        file.replay_line(),
        invocation::quoted(&failure.name)
    )
}

/// Finds the failure file that an argument means. None if it means a scenario.
pub(crate) fn failure_file(what: &str, failures: &Path) -> Result<Option<PathBuf>, String> {
    let path = Path::new(what);
    let has_ending = |wanted: &str| path.extension().is_some_and(|ending| ending == wanted);

    // The argument is standard input, or a path that exists. A folder means its newest failure.
    if files::is_standard(path) {
        return Ok(files::is_json(path).then(|| path.to_path_buf()));
    }
    if storage::is_dir(path) && scenario_files::built_in(what).is_none() {
        return last::newest(path).map(Some);
    }
    if storage::exists(path) {
        // The counterexample of a failure is a text file beside the failure file.
        let beside = path.with_extension("json");
        if has_ending("txt") && storage::is_file(&beside) {
            return Ok(Some(beside));
        }
        let is_failure =
            if has_ending("toml") { false } else { has_ending("json") || files::is_json(path) };
        return Ok(is_failure.then(|| path.to_path_buf()));
    }

    // The argument is `last`, or the name of a scenario.
    if what.eq_ignore_ascii_case("last") {
        return last::find(failures).map(Some);
    }
    let file = what.rsplit_once('@').map_or(what, |(file, _)| file);
    if scenario_files::is_known(file) || storage::is_file(format!("{what}.toml")) {
        return Ok(None);
    }

    // The argument is a name in the folder of failures.
    let names = [failures.join(what), failures.join(format!("{what}.json"))];
    if let Some(found) = names.into_iter().find(|path| storage::is_file(path)) {
        return Ok(Some(found));
    }

    // Nothing matches, so suggest the nearest file.
    let known = failure_files(failures);
    let known = known.iter().filter_map(|path| path.to_str());
    let help = near::did_you_mean(what, known);
    let last =
        || format!("`{} replay last` replays the failure that was shown last", invocation::typed());
    Err(format!("there is no failure file `{what}`; {}", help.unwrap_or_else(last)))
}

/// Returns the first violation of a run. If the run has no failure, one that the scenario expects counts too.
pub(crate) fn earliest_violation(runner: &Runner<'_>, outcome: &Outcome) -> Option<Finding> {
    let mut findings = runner.failures(outcome);
    if findings.is_empty() {
        findings.extend(outcome.findings.iter().filter(|finding| finding.promised).cloned());
    }
    runner::earliest(&findings).cloned()
}

/// A failure file that was read, with its scenario.
pub(crate) struct FailureFile {
    /// Its path.
    pub path: PathBuf,
    /// Its contents.
    pub failure: Failure,
    /// The scenario in it, and the name of that without the variant.
    pub name: String,
    pub scenario: Scenario,
}

impl FailureFile {
    /// Reads a failure file and the scenario in it.
    pub(crate) fn read(app: &App, path: PathBuf) -> Result<FailureFile, Error> {
        let bytes = files::read_whole(&path, LARGEST);
        let failure = bytes.and_then(|bytes| Failure::read(&bytes));
        let failure =
            failure.map_err(|why| format!("{} is not a failure file: {why}", path.display()))?;
        FailureFile::of(app, path, failure)
    }

    /// Reads the scenario in a failure.
    pub(crate) fn of(app: &App, path: PathBuf, mut failure: Failure) -> Result<FailureFile, Error> {
        let rust_type = failure.rust_type.as_deref();
        if let Some(entry) =
            other_name::own_protocol_for(&failure.protocol, rust_type, &app.catalogue)
        {
            failure.rename_protocol(entry.name());
        }

        let text = failure.scenario.as_bytes();
        let Source { name, mut scenario, .. } =
            scenario_files::read(app.catalogue, &failure.name, text)?;
        crate::cli::runs::user_programs::as_recorded(&failure, &mut scenario);
        Ok(FailureFile { path, failure, name, scenario })
    }

    /// Reads a failure file for a command with these options. It has its own seed and bugs.
    pub(crate) fn read_for(
        app: &App,
        path: PathBuf,
        seed: Option<u64>,
        subjects: &Subjects,
    ) -> Result<FailureFile, Error> {
        let file = FailureFile::read(app, path)?;
        let failure = &file.failure;

        if let Some(seed) = seed.filter(|seed| *seed != failure.seed) {
            return Err(other_seed(&file, seed).into());
        }
        if !overrides::typed().is_empty() {
            return Err(
                "--nodes and --set cannot change a failure file; name its scenario with --seed instead"
                    .into(),
            );
        }

        if !subjects.has(&failure.protocol) {
            return Err(
                "--protocol cannot change a failure file, which names its own protocol; remove it"
                    .into(),
            );
        }
        if subjects.bug.iter().any(|bug| !failure.overrides.bugs.contains(&protocol_names::id(bug)))
        {
            return Err(
                "--bug cannot change a failure file; name its scenario with --seed instead".into(),
            );
        }
        Ok(file)
    }

    /// The runner on which it failed.
    pub(crate) fn runner(&self, app: &App) -> Result<Runner<'_>, String> {
        let FailureFile { path, failure, name, scenario } = self;
        let subject = scenario.subjects.iter().find(|s| s.protocol == failure.protocol);
        let subject = subject.ok_or_else(|| {
            format!("{}: its scenario does not run `{}`", path.display(), failure.protocol)
        })?;
        Runner::new(app.catalogue, name, scenario, subject, &failure.overrides.bugs)
    }

    /// The run that failed.
    pub(crate) fn case<'a>(&self, runner: &Runner<'a>) -> Result<Case<'a>, String> {
        let FailureFile { path, failure, .. } = self;
        let case = failure.case(runner);
        let duration = case.scenario.duration;
        // This is more than any start of real servers that is measured.
        let start = if runner.waits_for_start() {
            duration + sim_core::Span::secs(600)
        } else {
            sim_core::Span::ZERO
        };
        if !(Time(duration.0)..=Time(duration.0) + start).contains(&failure.plan.heal) {
            return Err(format!(
                "{}: the recorded faults heal after {}, but the scenario's duration is {duration}",
                path.display(),
                failure.duration(),
            ));
        }
        Ok(case)
    }

    /// The command that replays this file from where it is now.
    pub(crate) fn replay_line(&self) -> String {
        format!(
            "{} replay {}",
            invocation::typed(),
            invocation::quoted(&self.path.to_string_lossy())
        )
    }
}

/// The failure files of a directory, in no particular order.
pub(super) fn failure_files(folder: &Path) -> Vec<PathBuf> {
    let paths = storage::list(folder).unwrap_or_default().into_iter();
    paths.filter(|path| path.extension().is_some_and(|ending| ending == "json")).collect()
}
