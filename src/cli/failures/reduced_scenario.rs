//! The result of shrinking as a scenario file, and what it says about the failure.

use crate::cli::app::App;
use crate::cli::error::Error;
use crate::failures::story;
use protocols::RunOutput;
use scenarios::format::{self, Scenario};
use scenarios::run::{Extras, Runner};
use scenarios::shrink::{Breaks, Shrunk, Without};
use sim_core::fault::FaultId;

/// The width of the comments in the scenario, which does not depend on the terminal.
const WIDTH: usize = 100;

/// A file, the scenario that it contains, and its run.
pub struct Reduced {
    pub text: String,
    pub scenario: Scenario,
    pub ran: RunOutput,
    /// Its size and its options.
    pub setup: String,
}

impl Reduced {
    /// Writes the text, and reads and runs it, to be sure that it fails for its users, too. `origin` is the scenario
    /// and the seed that have failed first.
    pub fn of(
        app: &App,
        origin: (&str, u64),
        shrunk: &Shrunk,
        notes: &[String],
    ) -> Result<Reduced, Error> {
        let mut scenario = shrunk.scenario.clone();
        let property = &shrunk.breaks.property;
        scenario.title = format!("{property} fails: reduced from {}", origin.0);

        // The claim of the original scenario does not apply to the reduced one.
        scenario.claim = None;
        let text = format::write(&scenario, &app.catalogue, &comment(origin, shrunk, notes))?;

        // Run the text as a user would: it must violate the property in the same way.
        let scenario =
            format::read(text.as_bytes(), "", &app.catalogue).map_err(Error::Scenario)?;
        let subject = scenario.subjects.first().ok_or("the scenario runs no protocol")?;
        let runner = Runner::new(app.catalogue, "", &scenario, subject, &[])?;
        let show = story::shows_states(&runner, shrunk.outcome.steps);
        let case = runner.case(scenario.own_seeds().start);
        let mut ran = runner.run_case(&case, Extras { trace: true, show, ..Extras::default() });
        runner.add_missed_limits(&mut ran.outcome);
        if Breaks::of(&ran.outcome, property).as_ref() != Some(&shrunk.breaks) {
            return Err(format!(
                "the reduced scenario no longer violates {property}; please report this"
            )
            .into());
        }

        if let Some(trace) = &mut ran.trace {
            runner.mark_bugs(&case, &ran.outcome, trace);
        }
        let setup = runner.setup(&case);
        Ok(Reduced { text, scenario, ran, setup })
    }
}

/// The comment at the start of the scenario: what fails, and where it comes from.
fn comment((name, seed): (&str, u64), shrunk: &Shrunk, notes: &[String]) -> Vec<String> {
    let property = &shrunk.breaks.property;
    let own = shrunk.scenario.own_seeds().start;
    let why =
        shrunk.outcome.finding(property).map(|finding| finding.why.as_str()).unwrap_or_default();
    let mut lines = wrap(&format!("{property}: {why}"));
    lines.push(String::new());
    let runs = match own == seed {
        true => "This scenario fails again when you run it.".to_owned(),
        false => format!("This scenario fails in the same way on seed {own}, which needs less."),
    };
    lines.extend(wrap(&format!("Reduced from seed {seed} of {name}. {runs}")));
    for line in notes {
        lines.extend(wrap(line));
    }
    lines
}

fn wrap(text: &str) -> Vec<String> {
    reports::words::fill(text, WIDTH, 0).lines().map(str::to_owned).collect()
}

/// How much smaller the scenario is.
pub fn taken_away(shrunk: &Shrunk) -> String {
    let before = shrunk.before;
    let after = shrunk.after;
    // Mention only the quantities that have changed.
    let became = |quantity: &str, before: String, after: String| {
        (before != after).then(|| format!("{quantity} {before} → {after}"))
    };
    let number = |quantity: &str, before: u64, after: u64| {
        became(quantity, before.to_string(), after.to_string())
    };

    // If clients draw their requests, the number of operations is unknown.
    let asks = match (&shrunk.scenario.operations, shrunk.scenario.clients.count) {
        (None, 1..) => None,
        _ => number("operations", before.operations as u64, after.operations as u64),
    };

    let parts = [
        number("faults", before.faults as u64, after.faults as u64),
        asks,
        number("disturbed messages", before.messages as u64, after.messages as u64),
        number("nodes", before.nodes.into(), after.nodes.into()),
        number("clients", before.clients.into(), after.clients.into()),
        became("time", before.duration.short(), after.duration.short()),
    ];

    let parts: Vec<String> = parts.into_iter().flatten().collect();
    match parts.is_empty() {
        true => "nothing could be removed".into(),
        false => parts.join(", "),
    }
}

/// Which faults are needed, and what happens without each of them.
pub fn it_takes(shrunk: &Shrunk) -> String {
    if !shrunk.scenario.expect.each.is_empty()
        && shrunk.without.len() < shrunk.scenario.faults.len()
    {
        return "the faults stay, because the limit may depend on them".into();
    }

    // Shrinking may have ended before it has tried to remove each fault.
    let ids: Vec<FaultId> = shrunk
        .scenario
        .faults
        .iter()
        .map(|line| FaultId { fault: line.id, nth: line.nth })
        .collect();
    let is_tried = |id: &&FaultId| {
        shrunk.without.iter().any(|(tried, result)| tried == *id && *result != Without::Unknown)
    };
    let named = Vec::from_iter(ids.iter().filter(is_tried).map(ToString::to_string));
    if named.len() < ids.len() {
        let open = reports::words::counted((ids.len() - named.len()) as u64, "fault");
        let needed = if named.is_empty() {
            String::new()
        } else {
            format!("; needed: {}", named.join(", "))
        };
        return format!("{open} may not be needed, because no run has decided that{needed}");
    }

    // Each fault is needed. Name them, with whatever else the failure needs.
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
    let without = match ids.len() {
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
        1 => Some("a disturbed message".to_owned()),
        n => Some(format!("{n} disturbed messages")),
    };
    let chances = (shrunk.after.chances > 0).then(|| "the chances of [network]".to_owned());
    let clocks = shrunk.scenario.has_wrong_clocks().then(|| "clocks that are wrong".to_owned());
    let parts: Vec<String> = [messages, chances, clocks].into_iter().flatten().collect();
    parts.join(" and ")
}
