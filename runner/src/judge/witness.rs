//! The witness of a known failure: a stored run with the accepted bug. Once it passes, that bug is gone, so a
//! violation with the same symptom comes from another one.

use crate::failure::Failure;
use crate::fingerprint::fingerprint;
use crate::nearby;
use crate::run::{Extras, Runner};
use harness::Options;
use scenarios::format::known_failures::Accepted;
use scenarios::format::{self, other_name};
use sim_core::outcome::Verdict;
use std::collections::BTreeMap;
use std::sync::{Mutex, OnceLock, PoisonError};

/// What a witness says about the code under test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Witness {
    Fails,
    Passes,
    /// It plants these bugs, and so does the run.
    Plants(Vec<String>),
    /// It plants this bug, and the run does not.
    Lacks(String),
    OfOtherProtocol,
    Invalid(String),
}

/// All that decides the result of a witness, because the code does not change while a process runs.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Question {
    file: Vec<u8>,
    property: String,
    protocol: &'static str,
    rust_type: &'static str,
    planted: Vec<String>,
}

/// Shrinking makes a runner for each candidate, so the answers must outlive a runner.
static ANSWERS: Mutex<BTreeMap<Question, Witness>> = Mutex::new(BTreeMap::new());

/// Returns the content of the file with this path.
type Read = fn(&str) -> Result<Vec<u8>, String>;

static READ: OnceLock<Read> = OnceLock::new();

/// Says how to read witnesses, because this crate touches no file itself.
pub fn read_witnesses_with(read: Read) {
    READ.get_or_init(|| read);
}

/// Runs the witness of an entry, with the bugs that these options plant. None if the entry has no witness.
pub(crate) fn of(runner: &Runner<'_>, options: &Options, entry: &Accepted) -> Option<Witness> {
    let path = entry.witness.as_ref()?;
    let read = READ.get().ok_or("only a command or `fuzz` can read it".to_owned());
    let file = match read.and_then(|read| read(path)) {
        Ok(file) => file,
        Err(e) => return Some(Witness::Invalid(format!("cannot read {path}: {e}"))),
    };
    let question = Question {
        file,
        property: entry.property.clone(),
        protocol: runner.protocol().name(),
        rust_type: runner.protocol().info().type_name,
        planted: runner.protocol().planted(options),
    };

    let answers = || ANSWERS.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(answer) = answers().get(&question) {
        return Some(answer.clone());
    }
    let answer = ask(runner, path, &question)
        .unwrap_or_else(|why| Witness::Invalid(format!("{path} cannot run: {why}")));
    runner.name_nodes();
    answers().insert(question, answer.clone());
    Some(answer)
}

fn ask(tested: &Runner<'_>, path: &str, question: &Question) -> Result<Witness, String> {
    let Question { file, property, protocol, planted, .. } = question;
    let catalogue = tested.catalogue;

    // Read the file. A test and a command can have different names for the user's protocol.
    let mut text = results::text::decode(file).map_err(|e| e.to_string())?.into_owned();
    let mut failure = None;
    if text.trim_start().starts_with('{') {
        let stored = failure.insert(Failure::read(file)?);
        text.clone_from(&stored.scenario);
    }
    if let Some(name) = other_name::protocol_in(&text).filter(|name| catalogue.get(name).is_none())
    {
        text = other_name::renamed(&text, &name, protocol);
    }
    let scenario = format::read(text.as_bytes(), path, &catalogue).map_err(|e| e.to_string())?;
    let (name, mut scenario) = scenario.called(failure.as_ref().map_or(path, |it| &it.name));
    scenario.known_failures.clear();
    let Some(subject) = scenario.subjects.iter().find(|it| it.protocol == *protocol) else {
        return Ok(Witness::OfOtherProtocol);
    };

    // A planted bug needs no run to show whether it is there.
    let mut bugs = tested.protocol().planted(&subject.options);
    bugs.extend(failure.iter().flat_map(|failure| failure.overrides.bugs.clone()));
    if let Some(bug) = bugs.iter().find(|bug| !planted.contains(bug)) {
        return Ok(Witness::Lacks(bug.clone()));
    }
    if !bugs.is_empty() {
        return Ok(Witness::Plants(bugs));
    }

    let runner = Runner::new(catalogue, name, &scenario, subject, planted)?;
    let case = match &failure {
        Some(failure) => failure.case(&runner),
        None => runner.case(scenario.own_seeds().start),
    };

    // Another bug can violate the same property in this run, but it rarely does so in the same way.
    let stored = failure.as_ref().map(|failure| &failure.verdict.fingerprint);
    let stored = stored.or(scenario.regression.fingerprint.as_ref());
    let is_same = |failed: &str, why: &str| {
        failed == property && stored.is_none_or(|stored| *stored == fingerprint(failed, why))
    };
    let outcome = runner.run_case(&case, Extras::default(), &()).outcome;
    let violation = outcome.finding(property).filter(|finding| finding.verdict == Verdict::Broken);
    if violation.is_some_and(|finding| is_same(property, &finding.why())) {
        return Ok(Witness::Fails);
    }

    // Any change of the code changes the timing, so the one run can pass although the bug is still there.
    let mut explicit = runner.scenario_of(&case, property);
    explicit.regression = scenario.regression.clone();
    let search = nearby::Search::new(catalogue, &runner, &explicit, property, outcome.steps);
    let fails = search.has_failure(&|broke| is_same(&broke.property, &broke.why));
    Ok(if fails { Witness::Fails } else { Witness::Passes })
}
