//! The report of `explore`: its verdict, its bounds, and what it has checked.

use crate::Layout;
use crate::text::headline::{lines, verdict, word};
use crate::words::{count, counted, fill, join};
use results::explored::{Exploration, Stage};
use results::outcome::Verdict;

const FEWER: &str = "For fewer states, lower a bound, send each request to one node with `@ n1`, or use ordered links.";

/// The report. `story` explains the failure, if there is one.
pub fn text(result: &Exploration, story: &str, layout: impl Into<Layout>) -> String {
    let layout = layout.into();
    let mut out = verdict(word(result.verdict), &result.scenario, &headline(result), layout);
    lines(&mut out, &result.title, layout);
    if !story.is_empty() {
        out += &format!("\n{}\n", story.trim_end());
    }
    let checked = if result.verdict == Verdict::Broken { Vec::new() } else { checked(result) };
    for part in [covered(result), checked, cluster(result)].iter().filter(|part| !part.is_empty()) {
        out.push('\n');
        part.iter()
            .for_each(|line| out += &format!("{}\n", fill(line, layout.width, 2).trim_end()));
    }
    out
}

fn headline(result: &Exploration) -> String {
    let Stage { bounds, states, depth, .. } = result.stages.last().copied().unwrap_or_default();
    let all = format!("all {} with at most {bounds}", counted(states, "state"));
    let mut text = match (&result.violation, &result.stopped) {
        (Some((property, _)), _) => {
            format!(
                "{property} fails after {}, with {bounds}",
                counted(u64::from(depth) + 1, "event")
            )
        }
        (_, Some(why)) => format!("no violation so far, but {why}"),
        _ if result.verdict == Verdict::NotJudged => {
            format!("nothing but no-panic could be checked in {all}")
        }
        _ if result.sampled.is_empty() => format!("no violation in {all}"),
        _ => format!("no violation in {all}; some promises were checked only along some orders"),
    };
    if result.omits_draws && result.violation.is_none() {
        text += "; only some random values were tried";
    }
    match result.bugs.as_slice() {
        [] => text,
        bugs => format!("{text}; planted: {}", join(bugs)),
    }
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
    let (events, states) = (counted(last.depth.into(), "event"), counted(last.states, "state"));
    let partly = format!("Only up to {events}: {states} with {}.", last.bounds);
    earlier.iter().filter(is_largest).map(complete).chain([partly, FEWER.into()]).collect()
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
    let (protocol, nodes) = (&result.protocol, counted(result.nodes.into(), "node"));
    let warning = if result.verdict == Verdict::Holds {
        " This is no proof beyond these bounds."
    } else {
        ""
    };
    vec![format!(
        "Explored: {protocol}, {nodes}, {requests}. {}{warning}",
        result.assumptions.join(" ")
    )]
}
