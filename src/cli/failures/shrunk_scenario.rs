//! The result of shrinking as a scenario file, and what it says about the failure.

use crate::cli::app::App;
use crate::cli::error::Error;
use crate::cli::output::origin;
use crate::failures::counterexample;
use protocols::RunOutput;
use runner::run::{Extras, Runner, TraceDetail};
use runner::shrink::{Breaks, End, Shrunk, Without};
use scenarios::format::{self, Scenario};
use sim_core::fault::FaultId;

/// The width of the comments in the scenario, which does not depend on the terminal.
const WIDTH: usize = 100;

/// A file, the scenario that it contains, and its run.
pub(crate) struct ShrunkFile {
    pub text: String,
    pub scenario: Scenario,
    pub ran: RunOutput,
    /// Its size, and the options that matter.
    pub size: String,
}

impl ShrunkFile {
    /// Writes the text, and reads and runs it, to be sure that it fails for its users, too. `origin` is the scenario
    /// and the seed that have failed first.
    pub(crate) fn of(
        app: &App,
        origin: (&str, u64),
        shrunk: &Shrunk,
        notes: &[String],
    ) -> Result<ShrunkFile, Error> {
        // A regression takes the known failures from the scenario of each command, because a copy would outlive its
        // entry. It keeps them only if one of them would otherwise be reported in the place of this failure.
        let mut scenario = shrunk.scenario.clone();
        if !scenario.known_failures.is_empty() {
            scenario.known_failures.clear();
            if let Ok(smallest) = ShrunkFile::write(app, origin, shrunk, notes, scenario) {
                return Ok(smallest);
            }
        }
        ShrunkFile::write(app, origin, shrunk, notes, shrunk.scenario.clone())
    }

    fn write(
        app: &App,
        origin: (&str, u64),
        shrunk: &Shrunk,
        notes: &[String],
        mut scenario: Scenario,
    ) -> Result<ShrunkFile, Error> {
        let property = &shrunk.breaks.property;
        let (origin_name, _) = origin;
        scenario.title = format!("{property} fails: shrunk from {origin_name}");

        // The claim of the original scenario does not apply to the reduced one.
        scenario.claim = None;
        let text = format::write(&scenario, &app.catalogue, &comment(origin, shrunk, notes))?;

        // Run the text as a user would: it must violate the property in the same way.
        let scenario =
            format::read(text.as_bytes(), "", &app.catalogue).map_err(Error::Scenario)?;
        let subject = scenario.subjects.first().ok_or("the scenario runs no protocol")?;
        let runner = Runner::new(app.catalogue, "", &scenario, subject, &[])?;
        let show = counterexample::shows_states(&runner, shrunk.outcome.steps);
        let case = runner.case(scenario.own_seeds().start);
        let mut ran = runner.run_case(&case, Extras::traced(TraceDetail::states_if(show)), &());
        runner.add_missed_limits(&mut ran.outcome);
        if Breaks::of(&ran.outcome, property).as_ref() != Some(&shrunk.breaks) {
            return Err(format!(
                "the shrunk scenario no longer violates {property}; please report this"
            )
            .into());
        }

        let mut size = String::new();
        if let Some(trace) = &mut ran.trace {
            runner.mark_bugs(&case, &ran.outcome, trace);
            size = origin::size(&runner, &case, trace, false);
        }
        Ok(ShrunkFile { text, scenario, ran, size })
    }
}

/// The comment at the start of the scenario: what fails, and where it comes from.
fn comment((name, seed): (&str, u64), shrunk: &Shrunk, notes: &[String]) -> Vec<String> {
    let property = &shrunk.breaks.property;
    let own = shrunk.scenario.own_seeds().start;
    let why = shrunk.outcome.finding(property).map(|finding| finding.why()).unwrap_or_default();
    let mut lines = wrap(&format!("{property}: {why}"));
    lines.push(String::new());
    let runs = match own == seed {
        true => "Run this scenario to reproduce the failure.".to_owned(),
        false => {
            format!("This scenario uses seed {own}, which fails in the same way in a smaller run.")
        }
    };
    lines.extend(wrap(&format!("Shrunk from seed {seed} of {name}. {runs}")));
    for line in notes {
        lines.extend(wrap(line));
    }
    lines
}

fn wrap(text: &str) -> Vec<String> {
    reports::words::fill(text, WIDTH, 0).lines().map(str::to_owned).collect()
}

/// The words before the size of a result. Shrinking may have ended when most of the run was still there.
pub(crate) fn extent(shrunk: &Shrunk) -> &'static str {
    const FEW: usize = 20;
    if shrunk.end == End::Minimal || shrunk.after.elements() <= FEW {
        "shrunk to"
    } else {
        "only partly shrunk, to"
    }
}

/// Describes how much smaller the scenario has become. It mentions only the quantities that have changed.
pub(crate) fn taken_away(shrunk: &Shrunk) -> String {
    let before = shrunk.before;
    let after = shrunk.after;
    let mut changes = Vec::new();
    let mut compare = |quantity: &str, before: String, after: String| {
        if before != after {
            changes.push(format!("{quantity} {before} → {after}"));
        }
    };

    // If clients draw their requests, the number of operations is unknown.
    let draws_requests = shrunk.scenario.operations.is_none() && shrunk.scenario.clients.count > 0;
    compare("faults", before.faults.to_string(), after.faults.to_string());
    if !draws_requests {
        compare("operations", before.operations.to_string(), after.operations.to_string());
    }
    compare("message faults", before.messages.to_string(), after.messages.to_string());
    compare("nodes", before.nodes.to_string(), after.nodes.to_string());
    compare("clients", before.clients.to_string(), after.clients.to_string());
    compare("time", before.duration.short(), after.duration.short());

    if changes.is_empty() { "nothing could be removed".into() } else { changes.join(", ") }
}

/// Describes which faults are needed, and what happens without each of them.
pub(crate) fn it_takes(shrunk: &Shrunk) -> String {
    let faults = &shrunk.scenario.faults;
    let has_limit = !shrunk.scenario.expect.each.is_empty();
    if has_limit && shrunk.without.len() < faults.len() {
        return "the faults were kept, because the missed expectation may depend on them".into();
    }

    // Find the faults that shrinking has tried to remove. It may have ended before it has tried all.
    let mut needed = Vec::new();
    for line in faults {
        let id = FaultId { fault: line.id, nth: line.nth };
        let mut attempts = shrunk.without.iter();
        if attempts.any(|(removed, result)| *removed == id && *result != Without::Unknown) {
            needed.push(id.to_string());
        }
    }
    if needed.len() == faults.len() {
        return describe_needed(shrunk, &needed);
    }

    let untried = reports::words::counted((faults.len() - needed.len()) as u64, "fault");
    let mut text = format!("{untried} may be unnecessary, because shrinking could not test that");
    if !needed.is_empty() {
        text += &format!("; needed: {}", needed.join(", "));
    }
    text
}

/// Describes a failure that needs each of its faults, with whatever else it needs. `named` has the faults' names.
fn describe_needed(shrunk: &Shrunk, named: &[String]) -> String {
    let beside = beside(shrunk);
    let Some((last, others)) = named.split_last() else {
        return match beside.is_empty() {
            true => "no fault is needed".into(),
            false => format!("no fault is needed, only {beside}"),
        };
    };
    let beside = if beside.is_empty() { beside } else { format!(", together with {beside}") };
    let needed = match others {
        [] => format!("fault {last} is needed{beside}"),
        [first] => format!("faults {first} and {last} are both needed{beside}"),
        others => format!("faults {} and {last} are all needed{beside}", others.join(", ")),
    };

    // Say what the runs without one of the faults have shown.
    let without = match named.len() {
        1 => "it",
        2 => "either one",
        _ => "any one of them",
    };
    let holds = match shrunk.without.iter().all(|(_, result)| *result == Without::Holds) {
        true => "this seed passes",
        false => "it does not fail in this way",
    };
    format!("{needed}: without {without}, {holds}")
}

/// Other causes than the listed faults.
fn beside(shrunk: &Shrunk) -> String {
    let messages = match shrunk.after.messages {
        0 => None,
        1 => Some("a dropped, delayed or duplicated message".to_owned()),
        n => Some(format!("{n} dropped, delayed or duplicated messages")),
    };
    let chances =
        (shrunk.after.chances > 0).then(|| "the random message faults of [network]".to_owned());
    let clocks = shrunk.scenario.has_wrong_clocks().then(|| "inaccurate clocks".to_owned());
    let parts: Vec<String> = [messages, chances, clocks].into_iter().flatten().collect();
    parts.join(" and ")
}
