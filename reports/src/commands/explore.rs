//! The report of `explore`: its verdict, its bounds, and what it has checked.

use crate::Layout;
use crate::text::headline::{USE_STRICT, lines, verdict, word};
use crate::verdict::listed;
use crate::words::{count, counted, fill, join};
use results::explored::{Exploration, Shows, Stage, Witness};
use results::outcome::Verdict;
use results::summary::Expectation;

/// The report. `story` explains the failure, if there is one.
pub fn text(result: &Exploration, story: &str, layout: impl Into<Layout>) -> String {
    let layout = layout.into();
    let mut out = verdict(word(result.verdict), &result.scenario, &headline(result), layout);
    let bounds = result
        .witnesses
        .first()
        .filter(|_| result.violation.is_some())
        .map_or(result.bounds, |one| one.bounds);
    let bounds = format!("Bounds: {}, {bounds}.", counted(result.nodes.into(), "node"));
    let planted = (!result.bugs.is_empty()).then(|| format!("Planted: {}.", join(&result.bugs)));
    let above =
        [result.title.clone(), bounds].into_iter().chain(result.assumptions.first().cloned());
    above
        .chain(planted)
        .chain(limits(result))
        .chain(samples(result))
        .for_each(|line| lines(&mut out, &line, layout));
    if result.verdict == Verdict::NotJudged {
        lines(&mut out, USE_STRICT, layout);
    }
    if !story.is_empty() {
        out += &format!("\n{}\n", story.trim_end());
    }
    let checked = if result.violation.is_some() { Vec::new() } else { checked(result) };
    for part in [covered(result), checked, cluster(result)].iter().filter(|part| !part.is_empty()) {
        out.push('\n');
        part.iter()
            .for_each(|line| out += &format!("{}\n", fill(line, layout.width, 2).trim_end()));
    }
    out
}

/// One short sentence. It has the most important limit.
pub(crate) fn headline(result: &Exploration) -> String {
    let all =
        format!("all {}", counted(result.stages.last().map_or(0, |last| last.states), "state"));
    let missed = result.summary.expectations.iter().find(|one| one.met == Some(false));
    let text = match (result.witnesses.first(), missed, &result.stopped) {
        (Some(one), ..) if one.shows == Shows::Violation => return shown(one),
        (_, Some(one), _) if one.scope == "reach" => {
            return format!("`{}` happens in none of {all}", one.text);
        }
        (_, Some(_), _) => return crate::verdict::missed(&result.summary),
        (.., Some(why)) => return format!("no violation so far, but {why}"),
        (Some(one), ..) if one.shows == Shows::Expected => format!("as expected, {}", shown(one)),
        (Some(one), ..) if one.shows == Shows::Unpromised => {
            return format!("{} (not promised)", shown(one));
        }
        (Some(one), ..) => format!("no violation in {all}, and {}", shown(one)),
        _ if result.is_empty() => format!("nothing but no-panic could be checked in {all}"),
        _ => format!("no violation in {all}"),
    };
    let is_open = |one: &&Expectation| one.scope == "holds" && one.met.is_none();
    let open = Vec::from_iter(
        result.summary.expectations.iter().filter(is_open).map(|one| one.text.clone()),
    );
    let buts = [
        (&result.fails_beyond, "", " failed beyond the bounds"),
        (&result.untried, "the search did not try ", ""),
        (&open, "the search did not check ", ""),
        (&result.idle_bounds, "the bound on ", " had no effect"),
        (&result.idle_bugs, "", " never acted"),
    ];
    match buts.iter().find(|(names, ..)| !names.is_empty()) {
        Some((names, before, after)) => format!("{text}, but {before}{}{after}", listed(names)),
        None => text,
    }
}

fn shown(one: &Witness) -> String {
    let when = match one.events {
        0 => "from the start".to_owned(),
        events => format!("after {}", counted(events.into(), "event")),
    };
    match one.shows {
        Shows::Reached => format!("`{}` can happen {when}", one.name),
        _ if one.is_dead_end => format!("{} fails: the cluster is stuck {when}", one.name),
        _ => format!("{} fails {when}", one.name),
    }
}

/// What was asked for and not met, not checked, or without an effect; and what else has failed.
#[doc(hidden)]
pub fn limits(result: &Exploration) -> Vec<String> {
    let mut all = Vec::new();
    for one in result
        .summary
        .expectations
        .iter()
        .filter(|one| one.met != Some(true) && result.violation.is_none())
    {
        let word = if one.met.is_none() { "Not checked" } else { "Not met" };
        all.push(format!("{word}: {} `{}` ({}).", one.scope, one.text, one.measured));
    }
    let with = |shows| {
        Vec::from_iter(
            result.witnesses.iter().filter(|one| one.shows == shows).map(|one| one.name.clone()),
        )
    };
    let idle = Vec::from_iter(result.idle_bounds.iter().map(|name| match name.as_str() {
        "duplicates" => {
            format!("{name} (ordered links have none; try `--set explore.ordered=false`)")
        }
        "operations" => format!("{name} (no node took a request; try more timeouts)"),
        _ => name.clone(),
    }));
    for (what, names) in [
        ("Also violated", with(Shows::Violation).get(1..).unwrap_or_default()),
        ("Failed, but not promised here", &with(Shows::Unpromised)),
        ("Failed on the way to a goal; raise the bounds to see how", &result.fails_beyond),
        ("Faults of the scenario that only `run` tries", &result.untried),
        ("Bounds without an effect", &idle),
    ] {
        all.extend((!names.is_empty()).then(|| format!("{what}: {}.", join(names))));
    }
    all.extend(
        crate::text::without_effect(&result.summary).iter().map(|text| format!("Warning: {text}.")),
    );
    all
}

/// Where the search is only a sample.
fn samples(result: &Exploration) -> Option<String> {
    let parts = [
        (!result.sampled.is_empty(), "Some promises were checked only along some orders."),
        (result.omits_draws, "Only some random values were tried."),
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
    let is_largest =
        |one: &&Stage| earlier.iter().filter(|other| other.bounds.include(one.bounds)).count() == 1;
    let complete =
        |one: &Stage| format!("Complete: {} with {}.", counted(one.states, "state"), one.bounds);
    let events = counted(last.depth.into(), "event");
    let states = counted(last.states, "state");
    let partly = format!("Only up to {events}: {states} with {}.", last.bounds);
    let fewer = format!(
        "For fewer states, {}lower a bound, send each request to one node with `@ n1`, or \
         add `--set explore.ordered=true`.",
        result.fewer_nodes.map_or(String::new(), |nodes| format!("use `--nodes {nodes}`, "))
    );
    earlier.iter().filter(is_largest).map(complete).chain([partly, fewer]).collect()
}

fn checked(result: &Exploration) -> Vec<String> {
    let mut lines = Vec::new();
    if !result.checked.is_empty() {
        lines.push(format!("Checked in every state: {}.", join(&result.checked)));
    }
    if !result.sampled.is_empty() {
        lines.push(format!(
            "Checked only along {} of the orders: {}.",
            count(result.orders),
            join(&result.sampled)
        ));
    }
    if !result.goals.is_empty() {
        let ran_out = match result.ran_out {
            0 => String::new(),
            some => format!(
                " In {} of them, only further timeouts or requests were missing.",
                count(some)
            ),
        };
        let goals = join(&result.goals);
        let states = counted(result.continued, "state");
        lines.push(format!(
            "No dead end for {goals}: a run without bounds continued from {states}.{ran_out}"
        ));
    }
    for (place, (_, why)) in result.unchecked.iter().enumerate() {
        if result.unchecked[..place].iter().all(|(_, earlier)| earlier != why) {
            let names = result
                .unchecked
                .iter()
                .filter(|(_, other)| other == why)
                .map(|(name, _)| name.clone());
            lines.push(format!("Not checked: {} ({why}).", join(&Vec::from_iter(names))));
        }
    }
    lines
}

fn cluster(result: &Exploration) -> Vec<String> {
    let requests = match Vec::from_iter(result.requests.iter().map(|text| format!("`{text}`"))) {
        all if all.is_empty() => "without requests".to_owned(),
        all => format!("with {}", join(&all)),
    };
    let protocol = &result.protocol;
    let nodes = counted(result.nodes.into(), "node");
    let warning = if result.verdict == Verdict::Holds {
        " This is no proof beyond these bounds."
    } else {
        ""
    };
    vec![format!(
        "Explored: {protocol}, {nodes}, {requests}. {}{warning}",
        result.assumptions.get(1..).unwrap_or_default().join(" ")
    )]
}
