//! The engine of the live page, on which a user watches a cluster and changes it.
//!
//! A run depends only on its scenario, which includes the seed. The page therefore sends the scenario with which it
//! started and everything that the user has done since. [`answer`] turns this into a new scenario, runs it, and returns
//! both. Nothing is kept between two requests, and a page can use this crate without a server.

mod captions;
mod changes;
pub mod editor;
pub mod lessons;
pub mod offers;

use captions::Caption;
use changes::Act;
use harness::{Catalogue, DynProtocol, Monitor};
use reports::page::{About, live};
use runner::explicit::as_it_ran;
use runner::run::{Case, Extras, Runner, TraceDetail};
use scenarios::format::{self, Scenario};
use serde::{Deserialize, Serialize};
use sim_core::judge::{Source, State};
use sim_core::outcome::Outcome;
use sim_core::trace::Period;
use sim_core::{Span, Time};

/// Maximum number of steps of a run. A longer run ends with the result "undecided".
const STEPS: u64 = 1_000_000;
/// The longest duration, and the highest numbers of nodes and clients, that the page can show.
const LONGEST: Span = Span::secs(600);
const NODES: u32 = 5_000;
const CLIENTS: u32 = 100;
/// Maximum number of steps in an answer. The page asks again when the user moves beyond them.
const SHOWN_STEPS: usize = 50_000;

/// What the page asks for: the run of a scenario, with changes.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Asked {
    /// The scenario in TOML. A lesson has its own.
    scenario: String,
    /// The name of a lesson.
    lesson: Option<String>,
    /// Whether to use what the lesson proposes to try next.
    next: bool,
    /// Another seed than that of the scenario.
    seed: Option<u64>,
    /// Bugs to plant, by id.
    bugs: Vec<String>,
    /// Faults of the scenario to leave out, by id.
    without: Vec<String>,
    /// What the user did.
    acts: Vec<Act>,
    /// Show the steps from this time on, in nanoseconds.
    from: u64,
    /// Stop at this time, in nanoseconds. The page asks for the near future first.
    until: Option<u64>,
}

/// What the page shows beside the run. `play/format.ts` in the sources of the pages describes each field.
#[derive(Serialize)]
struct Beside<'a> {
    /// The scenario with all changes. Its run is the one that the page shows.
    scenario: &'a str,
    /// Faults with a higher number are the user's.
    last_id: u32,
    bugs: Vec<(&'static str, &'static str)>,
    lies: &'static [(&'static str, &'static str)],
    /// Examples of what clients can ask.
    requests: Vec<String>,
    captions: Vec<Caption<'a>>,
    requirements: Vec<Requirement>,
    /// What is not promised in this run and why, in the words of `run`.
    not_promised: Option<String>,
}

/// What the scenario requires of each run, and whether this run meets it. None if that is not known.
#[derive(Serialize)]
struct Requirement {
    name: String,
    met: Option<bool>,
    why: String,
}

/// Runs what the page asks for. If the monitor cancels the run, it ends there.
///
/// # Errors
///
/// What is wrong with the scenario, for the user.
pub fn answer(
    catalogue: Catalogue,
    program: &str,
    asked: &[u8],
    monitor: &dyn Monitor,
) -> Result<Vec<u8>, String> {
    let asked: Asked = serde_json::from_slice(asked)
        .map_err(|why| format!("this is not a valid request for `splitbrain play`: {why}"))?;

    // The page has started with the scenario of a lesson, or with one of its own.
    let lesson = match &asked.lesson {
        Some(name) => {
            Some(lessons::named(name).ok_or_else(|| format!("there is no lesson `{name}`"))?)
        }
        None => None,
    };
    let start = match &lesson {
        Some(lesson) => lesson.scenario(asked.next),
        None => asked.scenario.clone(),
    };

    // Apply the user's changes to it.
    let mut scenario = read(catalogue, &start)?;
    scenario.seed = asked.seed.or(scenario.seed);
    let last_id = changes::apply(&mut scenario, &asked.without, &asked.acts);
    let text = written(catalogue, &scenario, &asked.bugs)?;
    // The text is read again, so that the saved file gives this run whatever it contains.
    let scenario = read(catalogue, &text)?;

    // Record only the steps that the page shows. The captions of a lesson can wait for any step.
    let period = match lesson {
        Some(_) => Period::ALL,
        None => Period { from: Time(asked.from), max_steps: SHOWN_STEPS, ..Period::ALL },
    };

    // Run one seed, until the time that the page asks for.
    let runner = runner(catalogue, &scenario, &[])?;
    let case = runner.case(scenario.own_seeds().start);
    check_size(&case)?;
    let mut job = case.job(Extras { period, ..Extras::traced(TraceDetail::States) });
    job.limits.steps = STEPS;
    let until = asked.until.map_or(Time::NEVER, Time);
    let mut ran = runner.protocol().run(&job, &|now| now >= until || monitor.is_cancelled(now));
    let trace = ran.trace.take().unwrap_or_default();

    // As in `run`, a control run decides whether a fault excuses a failure. Only a whole run is judged in this way.
    let is_whole = asked.until.is_none() && !monitor.is_cancelled(Time::ZERO);
    if is_whole {
        runner.complete(&case, &mut ran, &());
    }
    let outcome = ran.outcome;

    // The answer has the run, and beside it what the page needs for the next change.
    let about = About {
        scenario: "scenario.toml",
        title: &scenario.title,
        protocol: runner.protocol().name(),
        planted: &runner.bugs(),
        clients: scenario.clients.count,
        heal: case.plan.heal,
        reproduce: &format!("{program} run scenario.toml"),
        settings: &[],
        counterexample: "",
        property: &|_| String::new(),
    };
    let beside = Beside {
        scenario: &text,
        last_id,
        bugs: runner.protocol().bugs().iter().map(|bug| (bug.id, bug.about)).collect(),
        lies: runner.protocol().info().lies,
        requests: requests(runner.protocol(), &runner),
        captions: lesson.as_ref().map_or_else(Vec::new, |lesson| {
            captions::of(lesson.captions(), &scenario, &trace, &outcome)
        }),
        requirements: if is_whole { requirements(&runner, &case, &outcome) } else { Vec::new() },
        not_promised: if is_whole { not_promised(&runner, &case, &outcome) } else { None },
    };
    Ok(live::run(&about, &outcome, &trace, &beside))
}

/// The scenario of one case, as the page starts with it: one seed, and all random choices that were made before its
/// run.
///
/// # Errors
///
/// What a scenario file cannot contain.
pub fn first_scenario(
    catalogue: Catalogue,
    runner: &Runner<'_>,
    case: &Case<'_>,
) -> Result<String, String> {
    let mut scenario = as_it_ran(runner, case);
    scenario.expect.each.clone_from(&case.scenario.expect.each);
    if let Some(variant) = &runner.scenario.variant {
        scenario.title += &format!(" ({})", variant.name);
    }
    format::write(&scenario, &catalogue, &[])
}

fn requirements(runner: &Runner<'_>, case: &Case<'_>, outcome: &Outcome) -> Vec<Requirement> {
    let expect = &case.scenario.expect;
    if expect.holds.is_empty() && expect.each.is_empty() {
        return Vec::new();
    }
    let checks = runner.sum_up_one(case, outcome).judgement().checks;
    let own = checks.into_iter().filter(|check| check.source == Source::Expectation);
    let met = |state| matches!(state, State::Met | State::Failed).then_some(state == State::Met);
    own.map(|check| Requirement { name: check.name, met: met(check.state), why: check.why })
        .collect()
}

fn not_promised(runner: &Runner<'_>, case: &Case<'_>, outcome: &Outcome) -> Option<String> {
    // A summary can cost another run, which finds out whether the planted bugs have acted.
    if outcome.findings.iter().all(|finding| finding.promised) {
        return None;
    }
    reports::verdict::not_promised(&runner.sum_up_one(case, outcome))
}

/// A scenario without faults, for users who name none.
pub fn example(protocol: &dyn DynProtocol) -> String {
    let min = *protocol.info().sizes.start();
    let max = *protocol.info().sizes.end();
    let clients = match protocol.info().loads.is_empty() {
        true => "",
        false => "\n[clients]\ncount = 3\nthink = \"50ms..150ms\"\n",
    };

    // Messages are slow, so that users can follow them. But they stay well within the delay that the protocol assumes.
    let bound = protocol
        .contract(&protocol.format().default_options())
        .max_delay
        .map_or(u64::MAX, |(bound, _)| bound.0);
    let longest = (bound / 4 * 3 / Span::millis(1).0).clamp(1, 18);
    let shortest = longest * 4 / 9;

    format!(
        "title    = \"A cluster for your own faults\"\nprotocol = {:?}\nnodes    = {}\nduration = \"10s\"\n\
         seed     = 1\n\n[network]\ndelay = \"{shortest}ms..{longest}ms\"\n{clients}",
        protocol.name(),
        5.clamp(min, max)
    )
}

/// The data with which a page starts that shows the first protocol of a catalogue.
pub fn start(catalogue: Catalogue, program: &str) -> String {
    let scenario = catalogue.iter().next().map(example).unwrap_or_default();
    let lessons = lessons::listed(catalogue);
    live::Start { scenario: &scenario, lesson: None, lessons, program }.json()
}

fn read(catalogue: Catalogue, text: &str) -> Result<Scenario, String> {
    let read = format::read(text.as_bytes(), "scenario.toml", &catalogue);
    read.map_err(|problems| problems.render(false))
}

fn runner<'a>(
    catalogue: Catalogue,
    scenario: &'a Scenario,
    bugs: &[String],
) -> Result<Runner<'a>, String> {
    let (one, subject) = scenario.members().next().ok_or("the scenario runs no protocol")?;
    Runner::new(catalogue, "scenario.toml", one, subject, bugs)
}

/// The scenario with these bugs as a file.
fn written(catalogue: Catalogue, scenario: &Scenario, bugs: &[String]) -> Result<String, String> {
    let runner = runner(catalogue, scenario, bugs)?;
    let case = runner.case(runner.scenario.own_seeds().start);
    first_scenario(catalogue, &runner, &case)
}

fn check_size(case: &Case<'_>) -> Result<(), String> {
    let nodes = case.nodes;
    let clients = case.scenario.clients.count;
    let duration = case.scenario.duration;
    if nodes <= NODES && clients <= CLIENTS && duration <= LONGEST {
        return Ok(());
    }
    Err(format!(
        "this page shows at most {NODES} nodes, {CLIENTS} clients and {LONGEST}; the scenario has {nodes} nodes, \
         {clients} clients and {duration}"
    ))
}

/// Examples of what a client can ask.
fn requests(protocol: &dyn DynProtocol, runner: &Runner<'_>) -> Vec<String> {
    let load = runner.load().or_else(|| protocol.info().loads.first().copied());
    load.map_or_else(Vec::new, |load| protocol.format().example_ops(load))
}
