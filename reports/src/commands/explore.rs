//! The report of `explore`: its verdict, its bounds, and what it has checked.

use crate::Layout;
use crate::text::headline::{lines, verdict, word};
use crate::verdict::listed;
use crate::words::{count, counted, fill, join};
use results::explored::{Bounds, Exploration, Shows, Stage, Witness};
use results::outcome::Verdict;
use results::summary::Expectation;

/// Returns the report. `counterexample` explains the failure, if there is one.
pub fn text(result: &Exploration, counterexample: &str, layout: impl Into<Layout>) -> String {
    let layout = layout.into();
    let mut out = verdict(word(result.verdict), &result.scenario, &headline(result), layout);

    // A violation is reported with the bounds under which the search found it.
    let bounds = match result.witnesses.first() {
        Some(witness) if result.violation.is_some() => witness.bounds,
        _ => result.bounds,
    };
    let bounds =
        format!("Bounds: {}, with {}.", counted(result.nodes.into(), "node"), at_most(bounds));

    // The lines below the verdict say what was searched, and what limits the result.
    let mut intro = vec![result.title.clone(), bounds];
    intro.extend(result.assumptions.first().cloned());
    if !result.bugs.is_empty() {
        intro.push(format!("Planted bugs: {}.", join(&result.bugs)));
    }
    intro.extend(limits(result));
    intro.extend(samples(result));
    for line in &intro {
        lines(&mut out, line, layout);
    }

    if !counterexample.is_empty() {
        out += &format!("\n{}\n", counterexample.trim_end());
    }

    // The details follow in paragraphs. Only a search without a violation lists what it has checked.
    let checked = if result.violation.is_some() { Vec::new() } else { checked(result) };
    for part in [covered(result), checked, cluster(result)].iter().filter(|part| !part.is_empty()) {
        out.push('\n');
        for line in part {
            out += &format!("{}\n", fill(line, layout.width, 2).trim_end());
        }
    }
    out
}

/// The bounds in a sentence: "at most 2 operations and 1 crash".
fn at_most(bounds: Bounds) -> String {
    if bounds == Bounds::default() { bounds.to_string() } else { format!("at most {bounds}") }
}

/// Returns the result of a search in one short sentence, with its most important limit.
pub(crate) fn headline(result: &Exploration) -> String {
    let states = result.stages.last().map_or(0, |last| last.states);
    let all = format!("all {}", counted(states, "state"));

    // Report bad news first: a violation, a missed expectation, or an early stop. A witness is an order of events
    // that shows a finding.
    let witness = result.witnesses.first();
    if let Some(witness) = witness
        && witness.shows == Shows::Violation
    {
        return shown(witness);
    }
    let expectations = &result.summary.expectations;
    if let Some(missed) = expectations.iter().find(|expected| expected.met == Some(false)) {
        if missed.scope == "reach" {
            return format!(
                "`{}` happens in none of the {}",
                missed.text,
                counted(states, "state")
            );
        }
        return crate::verdict::missed(&result.summary);
    }
    if let Some(why) = &result.stopped {
        return format!("no violation so far, but {why}");
    }

    // The search has passed. Say what it has found, if anything.
    let text = match witness {
        Some(witness) => match witness.shows {
            Shows::Unpromised => return format!("{} (not promised)", shown(witness)),
            Shows::Expected => format!("as expected, {}", shown(witness)),
            _ => format!("no violation in {all}, and {}", shown(witness)),
        },
        None if result.is_empty() => format!("nothing but no-panic could be checked in {all}"),
        None => format!("no violation in {all}"),
    };
    add_first_limit(text, result)
}

/// Adds the first limit that applies: "no violation in all 90 states, but the bound on crashes had no effect".
fn add_first_limit(text: String, result: &Exploration) -> String {
    let mut open = Vec::new();
    for expectation in &result.summary.expectations {
        if expectation.scope == "holds" && expectation.met.is_none() {
            open.push(expectation.text.clone());
        }
    }
    let limits = [
        (&result.fails_beyond, "", " failed beyond the bounds"),
        (&result.untried, "the search did not try ", ""),
        (&open, "the search did not check ", ""),
        (&result.idle_bounds, "the bound on ", " had no effect"),
        (&result.bugs_without_effect, "", " never changed anything"),
    ];
    match limits.iter().find(|(names, ..)| !names.is_empty()) {
        Some((names, before, after)) => format!("{text}, but {before}{}{after}", listed(names)),
        None => text,
    }
}

fn shown(witness: &Witness) -> String {
    let when = match witness.events {
        0 => "from the start".to_owned(),
        events => format!("after {}", counted(events.into(), "event")),
    };
    match witness.shows {
        Shows::Reached => format!("`{}` can happen {when}", witness.name),
        _ if witness.is_dead_end => format!("{} fails: the cluster is stuck {when}", witness.name),
        _ => format!("{} fails {when}", witness.name),
    }
}

/// Returns what was asked for and not met, not checked, or without an effect; and what else has failed.
pub fn limits(result: &Exploration) -> Vec<String> {
    let mut all = Vec::new();

    // The expectations matter only if the search has found no violation.
    for expectation in &result.summary.expectations {
        if expectation.met != Some(true) && result.violation.is_none() {
            let Expectation { scope, text, measured, .. } = expectation;
            let word = if expectation.met.is_none() { "Not checked" } else { "Not met" };
            let key = match scope.as_str() {
                "reach" => "explore.reach".to_owned(),
                "strict" => "--strict".to_owned(),
                scope => format!("expect.{scope}"),
            };
            all.push(format!("{word}: `{text}`, which `{key}` asks for ({measured})."));
        }
    }

    // Collect the properties that have failed. The headline already names the first violation.
    let witnesses_of = |shows| {
        let witnesses = result.witnesses.iter().filter(|witness| witness.shows == shows);
        Vec::from_iter(witnesses.map(|witness| witness.name.clone()))
    };
    let also_violated = Vec::from_iter(witnesses_of(Shows::Violation).into_iter().skip(1));
    let idle = Vec::from_iter(result.idle_bounds.iter().map(|name| explain_idle_bound(name)));

    // Each list of names becomes one line, such as "Bounds that had no effect: crashes."
    for (label, names) in [
        ("Also violated", &also_violated),
        ("Failed, but not promised here", &witnesses_of(Shows::Unpromised)),
        (
            "Failed beyond the bounds, during the check of liveness (raise the bounds to see how)",
            &result.fails_beyond,
        ),
        ("Faults of the scenario that `explore` cannot inject (use `run`)", &result.untried),
        ("Bounds that had no effect", &idle),
    ] {
        if !names.is_empty() {
            all.push(format!("{label}: {}.", join(names)));
        }
    }

    for text in crate::text::without_effect(&result.summary) {
        all.push(format!("Warning: {text}."));
    }
    all
}

/// Returns the name of a bound that had no effect, with the usual reason if that is known.
fn explain_idle_bound(name: &str) -> String {
    match name {
        "duplicates" => {
            format!(
                "{name} (ordered links never duplicate messages; try `--set explore.ordered=false`)"
            )
        }
        "operations" => format!("{name} (no node accepted a request; allow more timeouts)"),
        _ => name.to_owned(),
    }
}

/// Where the search is only a sample.
fn samples(result: &Exploration) -> Option<String> {
    let parts = [
        (
            !result.sampled.is_empty(),
            "Some promises were checked only in a sample of the orders of events.",
        ),
        (result.omits_draws, "For random choices, only some values were tried."),
    ];
    let parts = Vec::from_iter(parts.iter().filter(|(applies, _)| *applies).map(|(_, text)| *text));
    (!parts.is_empty() && result.violation.is_none()).then(|| parts.join(" "))
}

/// How far a search has got that is not complete.
fn covered(result: &Exploration) -> Vec<String> {
    let Some((last, earlier)) = result.stages.split_last().filter(|_| result.stopped.is_some())
    else {
        return Vec::new();
    };

    // List a complete stage only if no other complete stage includes its bounds.
    let is_largest = |stage: &&Stage| {
        earlier.iter().filter(|other| other.bounds.include(stage.bounds)).count() == 1
    };
    let complete = |stage: &Stage| {
        format!(
            "Complete: with {}, the search checked every order of events ({}).",
            at_most(stage.bounds),
            counted(stage.states, "state")
        )
    };

    let events = counted(last.depth.into(), "event");
    let states = counted(last.states, "state");
    let partly = format!(
        "Incomplete: with {}, the search checked only the orders of up to {events}. It stopped after {states}.",
        at_most(last.bounds)
    );
    let fewer = format!(
        "To make the search smaller, {}lower a bound, send each request to one node with `@ n1`, or \
         add `--set explore.ordered=true`.",
        result.fewer_nodes.map_or(String::new(), |nodes| format!("use `--nodes {nodes}`, "))
    );
    earlier.iter().filter(is_largest).map(complete).chain([partly, fewer]).collect()
}

/// Returns the lines that say how thoroughly the search has checked each property.
fn checked(result: &Exploration) -> Vec<String> {
    let mut lines = Vec::new();
    if !result.checked.is_empty() {
        lines.push(format!("Checked in every state: {}.", join(&result.checked)));
    }
    if !result.sampled.is_empty() {
        lines.push(format!(
            "Checked only in a sample of {} of events: {}.",
            counted(result.orders, "order"),
            join(&result.sampled)
        ));
    }

    // A goal is checked by runs that continue from the states of the search.
    if !result.goals.is_empty() {
        let ran_out = match result.ran_out {
            0 => String::new(),
            some => format!(
                " In {} of these states, it needed further timeouts or requests.",
                count(some)
            ),
        };
        let goals = join(&result.goals);
        let states = counted(result.continued, "state");
        lines.push(format!(
            "No dead end for {goals}: the cluster ran on from {states}, without faults or bounds, and did \
             not get stuck.{ran_out}"
        ));
    }

    // List the skipped properties, with one line for each reason.
    let by_reason = result.unchecked.iter().map(|(name, why)| (why.clone(), name.clone()));
    for (why, names) in crate::compared::overview::grouped(by_reason) {
        lines.push(format!("Not checked: {} ({why}).", join(&names)));
    }
    lines
}

fn cluster(result: &Exploration) -> Vec<String> {
    let requests = match Vec::from_iter(result.requests.iter().map(|text| format!("`{text}`"))) {
        all if all.is_empty() => "without requests".to_owned(),
        all if all.len() == 1 => format!("with the request {}", all[0]),
        all => format!("with the requests {}", join(&all)),
    };
    let protocol = &result.protocol;
    let nodes = counted(result.nodes.into(), "node");
    let warning = if result.verdict == Verdict::Holds {
        " The result proves nothing beyond these bounds."
    } else {
        ""
    };
    vec![format!(
        "Explored: {protocol}, {nodes}, {requests}. {}{warning}",
        result.assumptions.get(1..).unwrap_or_default().join(" ")
    )]
}
