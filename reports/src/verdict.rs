//! The verdict in words. The terminal, the pages, JSON and JUnit all take it from here.

use crate::breaches::is_meant;
use crate::text::{Runs, in_runs, is_general, of_runs};
use crate::trees::tree;
use crate::words::{counted, join};
use results::CompactSort;
use results::json::compared::{Standing, State};
use results::outcome::{Finding, Outcome, RuleKind, Verdict};
use results::summary::{Expectation, PropertyTally, Summary};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The most properties that a headline names in one list. It names all that failed unexpectedly.
const NAMED: usize = 3;

/// The properties that say nothing about what a protocol is for.
const BASIC: [&str; 2] = ["no-panic", DETERMINISTIC];
const DETERMINISTIC: &str = "deterministic";

/// The verdict that reports show. Runs without any promise are not judged if they have no requirement, or are too few
/// to show the failure that the scenario is about.
pub(crate) fn of(summary: &Summary) -> Verdict {
    let is_empty = nothing_promised(summary).is_some()
        && summary.properties.iter().all(|one| !one.promised)
        && (summary.expectations.iter().all(|one| one.scope == "strict")
            || meant(summary).is_empty() && !awaited(summary).is_empty());
    match summary.verdict() {
        Verdict::Holds if is_empty || untested(summary).is_some() => Verdict::NotJudged,
        other => other,
    }
}

/// Why no run could judge anything, if that is so: with clients, or in a test that may have hung.
fn untested(summary: &Summary) -> Option<&str> {
    let own = || summary.properties.iter().filter(|one| !BASIC.contains(&one.property.as_str()));
    let with_clients =
        own().next().filter(|_| summary.operations > 0 || own().any(|one| one.rule.is_some()));
    let is_untested = own().all(|one| one.not_judged == summary.seeds.run);
    with_clients
        .or(own().find(|one| one.property == "finishes"))
        .filter(|_| is_untested)
        .map(|one| one.why_not.as_str())
}

/// The verdict on one run.
pub(crate) fn of_run(outcome: &Outcome) -> Verdict {
    let is_empty = !outcome.findings.is_empty() && outcome.findings.iter().all(|one| !one.promised);
    if is_empty { Verdict::NotJudged } else { outcome.verdict() }
}

/// That the protocol promises nothing of its own in these runs, and why. None if it promises something.
#[doc(hidden)]
pub fn nothing_promised(summary: &Summary) -> Option<String> {
    let (promised, others): (Vec<_>, Vec<_>) =
        summary.properties.iter().partition(|one| one.promised);
    // That one leader remains in the end says nothing about the time of the faults.
    let is_final = |name: &str| name == "leader-again";
    let says_more = |name: &str| !BASIC.contains(&name) && !is_final(name);
    if others.is_empty() || promised.iter().any(|one| says_more(&one.property)) {
        return None;
    }
    let why = others.iter().find(|one| one.not_judged == 0 && !one.why_not.is_empty());
    let why = why.map_or(String::new(), |one| format!(", because {}", one.why_not));
    Some(format!(
        "nothing {}is promised{why}",
        if promised.is_empty() {
            ""
        } else if promised.iter().any(|one| is_final(&one.property)) {
            "but leader-again and no-panic "
        } else {
            "but no-panic "
        }
    ))
}

/// The number of runs in which clients waited in vain after the faults.
pub(crate) fn unserved(summary: &Summary) -> u64 {
    let waits = summary.measure("recovery").and_then(|measure| measure.never_ended);
    // Written operations end, so nothing may have asked the cluster again. Their rows show each answer.
    waits
        .filter(|_| summary.small.is_none() || summary.listed.is_none())
        .map_or(0, |waits| waits.count)
}

/// Whether the undecided runs are those of real servers that could not follow their scenario.
pub(crate) fn has_not_started(summary: &Summary) -> bool {
    summary.undecided.first().is_some_and(|one| one.property == "started")
}

const NEVER_SERVED: &str = "the cluster never served again";

/// What happened in the runs of a summary. What limits the worth of a HOLDS comes first.
pub(crate) fn headline(summary: &Summary) -> String {
    let (seeds, meant) = (summary.seeds, meant(summary));
    let runs = |some| in_runs(some, seeds.run);
    let mut parts = Caveats::of(summary).phrases();
    let unpromised = nothing_promised(summary).filter(|_| meant.is_empty() && seeds.broken == 0);
    match summary.verdict() {
        _ if seeds.run == 0 => parts.push("no run was completed".to_owned()),
        Verdict::Broken if seeds.broken == 0 => parts.insert(0, missed(summary)),
        Verdict::Broken => {
            let harm = harm(summary);
            // The failed properties say where the cluster should have served. In other runs, too few nodes may be left.
            parts.retain(|part| !part.starts_with(NEVER_SERVED));
            let required = with(summary, |one| one.unpromised > 0 && is_required(summary, one));
            // Otherwise the headline would name only the failures that do not count.
            if !required.is_empty() && !parts.is_empty() {
                parts.insert(0, format!("{} failed (required)", join(&required)));
            }
            parts.insert(0, format!("{} failed{harm}", runs(seeds.broken)))
        }
        Verdict::Unknown if has_not_started(summary) => {
            return format!("in {}, a server, command or client did not work", runs(seeds.unknown));
        }
        Verdict::Unknown if summary.undecided.iter().all(|one| one.property != "no-panic") => {
            parts.insert(0, format!("in {}, a checker reached its limit", runs(seeds.unknown)))
        }
        Verdict::Unknown => {
            parts.insert(0, format!("in {}, messages flooded the cluster", runs(seeds.unknown)))
        }
        _ if !meant.is_empty() => {
            let names: Vec<String> = meant.iter().map(|one| named(&one.text)).collect();
            parts.insert(0, format!("as expected, {} failed", listed(&names)));
        }
        _ if untested(summary).is_some() => {
            return untested(summary).unwrap_or_default().to_owned();
        }
        _ if unpromised.is_some() => parts.push(counted(seeds.run, "run")),
        _ => {
            let is_open = summary.properties.iter().any(|one| {
                // One run is enough for these.
                let is_met =
                    one.held > 0 && one.rule.as_ref().is_some_and(|it| it.kind > RuleKind::Always);
                one.promised && one.not_judged > 0 && !is_met
            });
            let judged = if is_open { " that was judged" } else { "" };
            parts.push(format!("{} kept every promise{judged}", runs(seeds.held)));
        }
    }
    if summary.broken.iter().any(|one| one.property == DETERMINISTIC) {
        parts.insert(0, "not deterministic: two runs of a seed differ".to_owned());
    }
    let planted = if meant.is_empty() { summary.bugs() } else { summary.planted.clone() };
    let mut text =
        parts.join("; ") + &requests(summary) + &faults(summary) + &bugs(summary, &planted);
    if let Some(unpromised) = unpromised {
        text = format!("{unpromised}; {text}");
    }
    if summary.verdict() == Verdict::Holds {
        text += &unanswered(summary);
        text += &never_ended(summary);
        text += given_up(summary);
        let awaited = awaited(summary);
        if !awaited.is_empty() {
            text += &format!("; more runs are needed to see {} fail", listed(&awaited));
        }
        text.extend(crate::text::untried_crash_points(summary).map(|left| format!("; {left}")));
        text.extend(not_judged(summary).map(|open| format!("; {open}")));
        text.extend(open_requirements(&[summary]).map(|open| format!("; {open}")));
    }
    text
}

/// The name of a property inside a sentence. That of an application's rule is a sentence itself.
pub(crate) fn named(property: &str) -> String {
    let is_word =
        !property.contains(' ') && !["drivers", "eventually", "finally"].contains(&property);
    if is_word { property.to_owned() } else { format!("\"{property}\"") }
}

/// What the failures of real programs mean for their users.
fn harm(summary: &Summary) -> String {
    let own = summary.properties.iter().filter(|one| one.rule.is_some() && one.broken > 0);
    let mut own = Vec::from_iter(
        own.filter(|one| !is_meant(summary, &one.property)).map(|one| named(&one.property)),
    );
    if !own.is_empty() {
        let others = summary.properties.iter().filter(|one| one.rule.is_none() && one.broken > 0);
        let others = others.filter(|one| !is_meant(summary, &one.property));
        own.extend(others.map(|one| one.property.clone()));
        return format!(": {} did not hold", listed(&own));
    }
    let lost = match summary.measure("lost-writes").map_or(0, |lost| lost.total) {
        0 => String::new(),
        1 => "1 acknowledged write was lost".to_owned(),
        many => format!("{} were lost", counted(many, "acknowledged write")),
    };
    let harms = [
        ("eventual", &*lost),
        ("ordered-logs", &*lost),
        ("at-least-once", &*lost),
        ("exactly-once", &*lost),
        ("nodes-recover", "a node did not recover"),
        ("writes-again", "the cluster took no write again"),
        ("final-reads", "the data could not be read again"),
    ];
    let found = harms.iter().filter(|(_, text)| !text.is_empty()).find_map(|(name, text)| {
        let tally =
            summary.properties.iter().find(|one| one.property == *name && one.broken > 0)?;
        Some(match tally.broken < summary.seeds.broken {
            true => format!("; in {} of them, {text}", tally.broken),
            false => format!(": {text}"),
        })
    });
    found.unwrap_or_default()
}

/// The operations that a program did not answer although no fault can explain it.
fn unanswered(summary: &Summary) -> String {
    let has_faults = summary.fired.iter().any(|fired| fired.times > 0);
    match summary.measure("unanswered").filter(|one| one.total > 0 && !has_faults) {
        Some(one) => format!("; {} got no answer", counted(one.total, "operation")),
        None => String::new(),
    }
}

/// The limits for all runs together, if fewer seeds have run than the scenario has.
pub(crate) fn open_requirements(summaries: &[&Summary]) -> Option<String> {
    let mut open = Vec::<&Expectation>::new();
    for one in summaries.iter().flat_map(|summary| &summary.expectations) {
        if one.scope == "all" && one.met.is_none() && open.iter().all(|it| it.text != one.text) {
            open.push(one);
        }
    }
    let runs = counted(open.iter().filter_map(|one| one.needs).min()?, "run");
    let what = match open[..] {
        [one] => format!("`{}` is", one.text),
        _ => format!("{} requirements are", open.len()),
    };
    Some(format!("{what} not judged in fewer than {runs}"))
}

/// That a limit on the latency says nothing about the longest waits.
fn given_up(summary: &Summary) -> &'static str {
    let has_limit = summary.expectations.iter().any(|one| one.text.starts_with("latency.max"));
    if has_limit && summary.measure("unknown").is_some_and(|one| one.total > 0) {
        "; `latency` leaves out the requests without an answer, so also limit `unavailable`"
    } else {
        ""
    }
}

/// The properties that are meant to fail, and have not failed in fewer runs than the scenario asks for.
fn awaited(summary: &Summary) -> Vec<String> {
    let open = summary.expectations.iter().filter(|one| one.scope == "breaks" && one.met.is_none());
    open.map(|one| named(&one.text)).collect()
}

/// The protocol's own waits, if most of them never ended.
fn never_ended(summary: &Summary) -> String {
    let own = summary.own_measures.iter().filter_map(|one| summary.measure(one.measure.name));
    let open = own.filter(|one| one.never_ended.is_some_and(|waits| 2 * waits.count > one.samples));
    let names: Vec<String> = open.map(|one| one.name.clone()).collect();
    if names.is_empty() { String::new() } else { format!("; {} never ended", listed(&names)) }
}

/// The promises that no run judged. The most important one is first, with the reason.
pub(crate) fn not_judged(summary: &Summary) -> Option<String> {
    let open = never_judged(summary);
    let mut names: Vec<String> = open.iter().map(|one| named(&one.property)).collect();
    *names.first_mut()? += &format!(" ({})", open.first()?.why_not);
    Some(format!("not judged: {}", listed(&names)))
}

fn never_judged(summary: &Summary) -> Vec<&PropertyTally> {
    let open =
        summary.properties.iter().filter(|one| one.promised && Runs::of(summary, one).is_open());
    let mut open: Vec<&PropertyTally> = open.collect();
    open.compact_sort_by_key(|one| {
        (one.property != "mutual-exclusion", !is_general(&one.property), one.is_internal)
    });
    open
}

/// What limits the worth of one run that kept its promises. Empty if nothing does.
pub fn caveats(outcome: &Outcome) -> String {
    let with = |is_it: fn(&&Finding) -> bool| -> Vec<String> {
        outcome.findings.iter().filter(is_it).map(|one| named(&one.property)).collect()
    };
    let unpromised = with(|one| one.verdict == Verdict::Broken && !one.promised);
    let unserved = (outcome.open_waits.contains_key("recovery")
        && outcome.small.as_ref().is_none_or(|run| run.operations.is_empty()))
    .into();
    let mut parts = Caveats {
        runs: 1,
        unserved,
        why: outcome.why_unserved().unwrap_or_default(),
        unpromised,
        is_real_time: outcome.is_real_time,
    }
    .phrases();
    if of_run(outcome) == Verdict::NotJudged {
        let kinds: BTreeSet<_> = tree(outcome.findings.iter().flat_map(|one| &one.beyond).copied());
        let kinds: Vec<String> = kinds.iter().map(|kind| format!("`{kind}`")).collect();
        parts.insert(0, format!("nothing is promised under {}", join(&kinds)));
    }
    let open = with(|one| one.verdict == Verdict::NotJudged && one.promised);
    parts.extend((!open.is_empty()).then(|| format!("not judged: {}", listed(&open))));
    parts.join("; ")
}

/// The verdict on the expectations that compare protocols or variants.
pub(crate) fn between(expectations: &[Expectation]) -> Verdict {
    match expectations.iter().filter_map(|one| one.met).min() {
        Some(false) => Verdict::Broken,
        Some(true) => Verdict::Holds,
        None => Verdict::NotJudged,
    }
}

/// The result of a protocol in a comparison: the worst thing that happened to it, promised or not.
pub(crate) fn standing(summary: &Summary) -> Standing {
    let (seeds, unserved) = (summary.seeds, unserved(summary));
    let failed = summary.properties.iter().map(|one| Runs::of(summary, one));
    let failed = failed.map(|runs| runs.unpromised + runs.broken).max().unwrap_or(0);
    let open: Vec<String> = never_judged(summary).iter().map(|one| one.property.clone()).collect();
    let (state, seeds, properties) = match () {
        () if seeds.broken > 0 => (
            State::Broken,
            seeds.broken,
            with(summary, |one| one.broken > 0 || one.unpromised > 0 && is_required(summary, one)),
        ),
        () if summary.verdict() == Verdict::Broken => {
            let missed = summary.expectations.iter().filter(|one| one.met == Some(false));
            (State::Missed, seeds.run, missed.map(|one| one.text.clone()).collect())
        }
        () if failed > 0 => {
            (State::Failed, failed, with(summary, |one| one.unpromised + one.broken > 0))
        }
        () if unserved > 0 => (State::Unserved, unserved, Vec::new()),
        () if seeds.unknown > 0 => {
            (State::Unknown, seeds.unknown, with(summary, |one| one.unknown > 0))
        }
        () if seeds.run == 0 || !open.is_empty() => (State::NotJudged, seeds.run, open),
        () if of(summary) == Verdict::NotJudged => (State::NotJudged, seeds.run, Vec::new()),
        () => (State::Passed, 0, Vec::new()),
    };
    Standing { state, seeds, properties, headline: headline(summary) }
}

/// What limits the worth of a verdict, such as what went wrong although it violates no promise.
struct Caveats {
    runs: u64,
    /// The runs in which clients waited in vain after the faults.
    unserved: u64,
    /// Why this violates no promise.
    why: String,
    unpromised: Vec<String>,
    is_real_time: bool,
}

impl Caveats {
    fn of(summary: &Summary) -> Caveats {
        let unpromised = with(summary, |one| {
            one.unpromised > 0
                && one.broken == 0
                && !is_meant(summary, &one.property)
                && !is_required(summary, one)
        });
        Caveats {
            runs: summary.seeds.run,
            unserved: unserved(summary),
            why: if summary.verdict() == Verdict::Broken {
                String::new()
            } else {
                summary.why_unserved.clone()
            },
            unpromised,
            is_real_time: summary.is_real_time,
        }
    }

    fn phrases(&self) -> Vec<String> {
        let mut all = Vec::new();
        if self.is_real_time {
            all.push("real time: the seed repeats the faults, not the run".to_owned());
        }
        let why = if self.why.is_empty() { String::new() } else { format!(" ({})", self.why) };
        match self.unserved {
            0 => {}
            some if some == self.runs => all.push(format!("{NEVER_SERVED}{why}")),
            some => all.push(format!("{NEVER_SERVED} in {}{why}", of_runs(some, self.runs))),
        }
        if !self.unpromised.is_empty() {
            all.push(format!("{} failed (not promised)", join(&self.unpromised)));
        }
        all
    }
}

fn is_required(summary: &Summary, tally: &PropertyTally) -> bool {
    summary.expectations.iter().any(|one| one.scope == "holds" && one.text == tally.property)
}

/// The names of such properties. Those that failed most often are first.
fn with(summary: &Summary, is_it: impl Fn(&PropertyTally) -> bool) -> Vec<String> {
    let mut all: Vec<&PropertyTally> = summary.properties.iter().filter(|one| is_it(one)).collect();
    all.compact_sort_by_key(|one| Reverse(one.broken.saturating_add(one.unpromised)));
    all.into_iter().map(|one| one.property.clone()).collect()
}

/// A few names, and the number of the others.
pub(crate) fn listed(names: &[String]) -> String {
    match names.len() {
        ..=NAMED => join(names),
        all => format!("{} and {} others", names[..NAMED - 1].join(", "), all + 1 - NAMED),
    }
}

pub(crate) fn missed(summary: &Summary) -> String {
    let mut missed = summary.expectations.iter().filter(|one| one.met == Some(false));
    let whose = if missed.all(|one| one.scope == "strict") { "--strict" } else { "the scenario" };
    format!("a requirement of {whose} was not met")
}

/// That the clients did not ask for anything: nothing that they see was checked then.
fn requests(summary: &Summary) -> String {
    let invoked = summary.measure("operations");
    let invoked = invoked.map_or(summary.operations, |measure| measure.total);
    match summary.most_clients() {
        _ if summary.seeds.run == 0 => String::new(),
        _ if invoked > 0 => match summary.listed {
            Some(listed) => {
                format!("; clients ask only for the {}", counted(listed, "written operation"))
            }
            None => String::new(),
        },
        0 if summary.properties.iter().any(|one| one.rule.is_some()) => String::new(),
        0 if summary.seeds.broken > 0 => String::new(),
        0 => ", without clients".to_owned(),
        _ => ", but the clients sent no requests".to_owned(),
    }
}

/// That no fault had an effect, or that a named one never occurred: the run then shows little.
fn faults(summary: &Summary) -> String {
    let has_struck = summary.fired.iter().any(|fired| fired.times > 0);
    // A run that fails may end before a fault.
    let missing = summary.missing_faults.iter().filter(|_| summary.seeds.broken == 0);
    let missing: Vec<String> = missing.map(ToString::to_string).collect();
    match (summary.seeds.run, missing.len()) {
        (0, _) => String::new(),
        _ if !has_struck && !summary.no_effect.is_empty() => {
            ", but no fault had an effect".to_owned()
        }
        (_, 0) if has_struck => String::new(),
        (_, 0) => ", without faults".to_owned(),
        (_, count) => {
            let but = if summary.verdict() == Verdict::Broken { ";" } else { ", but" };
            let faults = if count == 1 { "fault" } else { "faults" };
            format!("{but} the {faults} {} never occurred", listed(&missing))
        }
    }
}

/// The planted bugs. One that never acted explains neither a failure nor a success.
fn bugs(summary: &Summary, planted: &[String]) -> String {
    let (idle, active): (Vec<String>, Vec<String>) =
        planted.iter().cloned().partition(|bug| summary.idle_bugs.contains(bug));
    let named = |bugs: &[String]| {
        let word = if bugs.len() == 1 { "bug" } else { "bugs" };
        (!bugs.is_empty()).then(|| format!("the planted {word} {}", join(bugs)))
    };
    let with = if summary.verdict() == Verdict::Holds { "in spite of" } else { "with" };
    let active = named(&active).map(|bugs| format!(", {with} {bugs}"));
    active.into_iter().chain(named(&idle).map(|bugs| format!(", but {bugs} never acted"))).collect()
}

/// The expectations that a property fails, as far as it did.
pub(crate) fn meant(summary: &Summary) -> Vec<&Expectation> {
    let expectations = summary.expectations.iter();
    expectations.filter(|one| one.scope == "breaks" && one.met == Some(true)).collect()
}
