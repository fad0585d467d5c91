//! The judgement in words. The terminal, the pages, JSON and JUnit all take it from here.

mod harm;
mod unpromised;
mod untested;

pub(crate) use unpromised::properties as unpromised_properties;
pub use untested::{sentence as untested, withheld};

use crate::collect_btree::tree;
use crate::text::{Runs, in_runs, is_general, of_runs};
use crate::words::{counted, join};
use harm::harm;
use results::CompactSort;
use results::json::compared::{Standing, State};
use results::judge::{self, Check, Excuse, Judgement, Source};
use results::outcome::{Finding, Outcome, RuleKind, Verdict};
use results::sorted::VecSet;
use results::summary::{Expectation, PropertyCounts, Summary};
use std::cmp::Reverse;

/// The most names in a list of a headline. Only the caveat on failures without a promise lists all of its properties.
const NAMED: usize = 3;

/// The most failed properties that the first line names.
const LEADING: usize = 2;

/// The most characters of a headline, so that it fits on two lines with the verdict and a short name.
const LONGEST: usize = 120;

/// The most characters of a headline together with the name of the scenario.
const LONGEST_WITH_NAME: usize = 165;

const DETERMINISTIC: &str = "deterministic";

/// That the protocol promises nothing of its own in these runs, and why. None if it promises something.
pub fn nothing_promised(summary: &Summary) -> Option<String> {
    summary.nothing_promised()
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
    summary.undecided.first().is_some_and(|violation| violation.property == "started")
}

const NEVER_SERVED: &str = "the cluster never served clients again";

/// What happened in the runs of a summary, and below it what limits the worth of the verdict.
pub(crate) struct Headline {
    pub verdict: Verdict,
    pub text: String,
    pub caveats: Vec<String>,
}

impl Headline {
    /// Returns the verdict of a summary, its sentence, and the caveats that stand below it.
    pub(crate) fn of(summary: &Summary) -> Headline {
        let judgement = summary.judgement();
        let verdict = judgement.verdict;
        let mut text = crate::words::cut(&result(summary, &judgement), LONGEST_WITH_NAME);
        let mut caveats = Vec::new();
        let has_never_run = verdict == Verdict::Unknown && has_not_started(summary);
        if has_never_run || summary.seeds.run == 0 {
            return Headline { verdict, text, caveats };
        }

        // Add the requests, the faults and the planted bugs to the sentence. A part that does not fit becomes a caveat.
        let planted =
            if meant(summary).is_empty() { summary.bugs() } else { summary.planted.clone() };
        let bugs = bugs(summary, &planted);
        let room = LONGEST.min(LONGEST_WITH_NAME.saturating_sub(summary.scenario.len()));
        let as_caveat = |part: &str| part.trim_start_matches([',', ';', ' ']).to_owned();
        let is_untested = verdict == Verdict::NotJudged;
        let has_bug_without_effect =
            summary.untested.iter().any(|check| check.source == Source::Bug);
        // A stored failure and an extra run have other faults than these runs.
        let fails_elsewhere = summary.seeds.broken == 0
            && summary.untested.iter().any(|check| check.state == judge::State::Failed);
        let is_misleading = has_bug_without_effect && (is_untested || fails_elsewhere);
        let bugs = if is_misleading { String::new() } else { bugs };
        let circumstances = if is_untested || fails_elsewhere {
            vec![]
        } else {
            vec![faults(summary), requests(summary)]
        };
        for part in circumstances {
            if text.len() + part.len() + bugs.len() <= room {
                text += &part;
            } else {
                caveats.push(as_caveat(&part));
            }
        }

        // A failure always keeps a single planted bug, because without it the headline would blame the protocol.
        if !is_untested && text.len() + bugs.len() <= room
            || summary.seeds.broken > 0 && planted.len() == 1
        {
            text += &bugs;
        } else {
            caveats.push(as_caveat(&bugs));
        }

        caveats.append(&mut caveats_of_failures(summary, &judgement));
        if verdict <= Verdict::NotJudged {
            caveats.append(&mut caveats_of_pass(summary, &judgement));
        }
        caveats.retain(|line| !line.is_empty());
        Headline { verdict, text, caveats }
    }
}

/// Whether the scenario holds because a failure that it demonstrates has occurred.
pub fn fails_as_expected(summary: &Summary) -> bool {
    summary.verdict() == Verdict::Holds && !meant(summary).is_empty()
}

/// The headline with its caveats, as one text.
pub fn headline(summary: &Summary) -> String {
    let Headline { text, caveats, .. } = Headline::of(summary);
    [vec![text], caveats].concat().join("; ")
}

/// What has failed or was not promised, as far as the sentence of the headline does not say it.
fn caveats_of_failures(summary: &Summary, judgement: &Judgement) -> Vec<String> {
    let mut caveats = Vec::new();
    if summary.seeds.broken == 0 {
        let failed = judgement.with(judge::State::Failed);
        let missed = failed.filter(|check| check.source == Source::Expectation);
        let missed = Vec::from_iter(missed.map(|check| named(&check.name)));
        if missed.len() > 1 || !missed.is_empty() && only_missed(summary).is_none() {
            caveats.push(format!("not met: {}", listed(&missed)));
        }
    }
    if names_unpromised(summary) {
        caveats.append(&mut unpromised::explanation(summary));
    } else if meant(summary).is_empty() && summary.seeds.broken == 0 {
        caveats.extend(summary.nothing_promised());
    }

    let required = with(summary, |counts| counts.unpromised > 0 && is_required(summary, counts));
    if !required.is_empty() {
        caveats.push(format!("{} failed, which `expect.holds` requires", join(&required)));
    }

    caveats.append(&mut known_failures(judgement));
    caveats.append(&mut Caveats::of(summary).phrases());
    caveats
}

/// What runs that have passed leave open. Some of the lines may be empty.
fn caveats_of_pass(summary: &Summary, judgement: &Judgement) -> Vec<String> {
    let mut caveats = vec![without_success(summary), unanswered(summary), never_ended(summary)];

    let awaited = awaited(summary);
    if !awaited.is_empty() {
        caveats.push(format!("more runs are needed to see {} fail", listed(&awaited)));
    }

    caveats.append(&mut withheld(judgement));
    caveats.extend(untested::pending(summary));
    caveats.extend(open_promises(summary, judgement, false));
    if !summary.has_built_in_expectations {
        caveats.extend(open_requirements(&[summary]));
    }
    caveats
}

/// Returns the sentence of a verdict, such as "all 100 runs kept every promise". The first arm that fits decides.
fn result(summary: &Summary, judgement: &Judgement) -> String {
    let seeds = summary.seeds;
    let meant = meant(summary);
    let runs = |some| in_runs(some, seeds.run);

    // A violation comes first, even if it does not count. Only the reason for a worse verdict precedes it.
    let unpromised = unpromised_failures(summary);
    let with_unpromised = |sentence: String| match &unpromised {
        Some(also) if sentence.len() + also.len() < LONGEST => format!("{sentence}; {also}"),
        _ => sentence,
    };
    let stored = |state| judgement.with(state).find(|check| check.source == Source::Regression);

    match judgement.verdict {
        _ if seeds.run == 0 => "no run was completed".to_owned(),
        _ if summary.broken.iter().any(|violation| violation.property == DETERMINISTIC) => {
            format!("not deterministic: two runs of a seed differ; {} failed", runs(seeds.broken))
        }

        // If no run has failed, a stored failure, an extra run or an expectation of the scenario has.
        Verdict::Broken if seeds.broken > 0 => {
            format!("{} failed{}", runs(seeds.broken), harm(summary))
        }
        Verdict::Broken => {
            match summary.untested.iter().find(|it| it.state == judge::State::Failed) {
                Some(check) if check.source == Source::Regression => {
                    match crate::bugs::in_headline(summary).filter(|_| summary.hunt.is_some()) {
                        Some(bugs) => format!("a stored failure still fails ({bugs})"),
                        None => format!("a stored failure still fails: {}", check.name),
                    }
                }
                Some(check) => format!("{} failed in an extra run with one more fault", check.name),
                None => with_unpromised(missed(summary)),
            }
        }

        Verdict::Unknown => match stored(judge::State::Undecided).filter(|_| seeds.unknown == 0) {
            Some(check) => format!("a stored failure is undecided: {}", check.name),
            None => {
                with_unpromised(format!("in {}, {}", runs(seeds.unknown), why_undecided(summary)))
            }
        },

        // What was not tested is the reason for the exit code. If no promise is left, the violations show why.
        Verdict::NotJudged => match &unpromised {
            Some(failures) if untested::lacks_only_promises(judgement) => {
                format!("{failures}; write expect.holds or expect.breaks")
            }
            _ => untested(judgement),
        },

        // Nothing has failed unexpectedly. Say what limits this result.
        _ if !meant.is_empty() => {
            let names: Vec<String> =
                meant.iter().map(|expectation| named(&expectation.text)).collect();
            format!("as expected, {} failed", listed(&names))
        }
        _ if unpromised.is_some() => unpromised.unwrap_or_default(),
        _ if summary.known_failures.iter().any(|known| known.runs > 0) => {
            let runs = runs(seeds.run.saturating_sub(seeds.held));
            format!("only known failures occurred, in {runs} ({})", known_properties(summary))
        }
        _ if summary.nothing_promised().is_some() => {
            format!("{} passed, but almost nothing is promised here", runs(seeds.held))
        }
        _ => {
            let checked = if has_unjudged_promise(summary) { " that could be checked" } else { "" };
            format!("{} kept every promise{checked}", runs(seeds.held))
        }
    }
}

/// Whether the first line names a failure that does not count. A failure that counts, or an expected one, comes first.
fn names_unpromised(summary: &Summary) -> bool {
    summary.seeds.broken == 0
        && meant(summary).is_empty()
        && !unpromised::properties(summary).is_empty()
}

/// The first line about the failures that do not count, for output without a report. None if there are none.
pub fn unpromised_failures(summary: &Summary) -> Option<String> {
    unpromised::sentence(summary).filter(|_| names_unpromised(summary))
}

/// What has failed without a promise, or else what is not promised, with the reason. None if there is nothing to say.
pub fn not_promised(summary: &Summary) -> Option<String> {
    let Some(failures) = unpromised::sentence(summary) else { return summary.nothing_promised() };
    let why = unpromised::explanation(summary).into_iter().next()?;
    Some(format!("{failures}; {why}"))
}

/// Names the properties of the known failures that have occurred.
fn known_properties(summary: &Summary) -> String {
    let mut names = Vec::new();
    for known in summary.known_failures.iter().filter(|known| known.runs > 0) {
        let name = named(&known.property);
        if !names.contains(&name) {
            names.push(name);
        }
    }
    listed(&names)
}

/// Why some runs have no verdict.
fn why_undecided(summary: &Summary) -> String {
    let why = if has_not_started(summary) {
        "a server, command or client did not work"
    } else if summary.untested.iter().any(|check| check.source == Source::Evidence) {
        "a check got no response; the scenario may be wrong"
    } else if summary.undecided.iter().all(|violation| violation.property != "no-panic") {
        "a checker reached its limit"
    } else {
        "a message storm stopped the run"
    };
    why.to_owned()
}

/// Whether a promise had no verdict in some runs, or the log lines of a program cannot show it.
fn has_unjudged_promise(summary: &Summary) -> bool {
    if !summary.notes.unobservable_promises().is_empty() {
        return true;
    }
    summary.properties.iter().any(|counts| {
        // One run is enough for these kinds of rules.
        let is_met = counts.held > 0
            && counts.rule.as_ref().is_some_and(|rule| rule.kind > RuleKind::Always);
        counts.promised && counts.not_judged > 0 && !is_met && summary.applies(counts)
    })
}

/// A line for each known failure.
fn known_failures(judgement: &Judgement) -> Vec<String> {
    let mut lines = Vec::new();
    for check in judgement.checks.iter().filter(|check| check.source == Source::KnownFailure) {
        lines.push(format!("{}: {}", check.name, check.why));
    }
    lines
}

/// The name of a property inside a sentence. That of an application's rule is a sentence itself.
pub(crate) fn named(property: &str) -> String {
    let is_word =
        !property.contains(' ') && !["drivers", "eventually", "finally"].contains(&property);
    if is_word { property.to_owned() } else { format!("\"{property}\"") }
}

/// Says that no request has succeeded, because most safety properties then hold trivially.
fn without_success(summary: &Summary) -> String {
    let total = |name| summary.measure(name).map(|measure| measure.total);
    let has_asked = total("operations").is_some_and(|operations| operations > 0);
    if has_asked && total("ok") == Some(0) && summary.listed.is_none() {
        return "no request succeeded in any run".to_owned();
    }
    String::new()
}

/// The operations that a program did not answer although no fault can explain it.
fn unanswered(summary: &Summary) -> String {
    let has_faults = summary.fault_counts.iter().any(|fault| fault.times > 0);
    match summary.measure("unanswered").filter(|measure| measure.total > 0 && !has_faults) {
        Some(measure) => format!("{} got no response", counted(measure.total, "operation")),
        None => String::new(),
    }
}

/// The limits for all runs together, if fewer seeds have run than the scenario has.
pub(crate) fn open_requirements(summaries: &[&Summary]) -> Option<String> {
    let mut open = Vec::<&Expectation>::new();
    for expectation in summaries.iter().flat_map(|summary| &summary.expectations) {
        if ["all", "between", "holds"].contains(&&*expectation.scope)
            && expectation.needs.is_some()
            && open.iter().all(|known| known.text != expectation.text)
        {
            open.push(expectation);
        }
    }

    let runs = counted(open.iter().filter_map(|expectation| expectation.needs).min()?, "run");
    Some(match open[..] {
        [expectation] => format!("`{}` was not checked, because it needs {runs}", expectation.text),
        _ => format!("{} expectations were not checked, because they need {runs}", open.len()),
    })
}

/// The properties that are meant to fail, and have not failed in fewer runs than the scenario asks for.
fn awaited(summary: &Summary) -> Vec<String> {
    let open = summary
        .expectations
        .iter()
        .filter(|expectation| expectation.scope == "breaks" && expectation.met.is_none());
    open.map(|expectation| named(&expectation.text)).collect()
}

/// The protocol's own waits, if most of them never ended.
fn never_ended(summary: &Summary) -> String {
    let own = summary
        .own_measures
        .iter()
        .filter_map(|own_measure| summary.measure(own_measure.measure.name));
    let open = own.filter(|measure| {
        measure.never_ended.is_some_and(|waits| 2 * waits.count > measure.samples)
    });
    let names: Vec<String> = open.map(|measure| measure.name.clone()).collect();
    if names.is_empty() { String::new() } else { format!("{} never ended", listed(&names)) }
}

/// The checks that no run judged. The most important one is first, with the reason.
pub(crate) fn not_judged(summary: &Summary) -> Option<String> {
    open_promises(summary, &summary.judgement(), true)
}

fn open_promises(summary: &Summary, judgement: &Judgement, with_others: bool) -> Option<String> {
    let mut open = never_judged(summary, judgement);
    open.retain(|check| with_others || !check.withholds());
    let mut names: Vec<String> = open.iter().map(|check| untested::name_of(check)).collect();
    *names.first_mut()? += &format!(" ({})", open.first()?.why);
    Some(format!("not judged: {}", listed(&names)))
}

fn never_judged<'a>(summary: &Summary, judgement: &'a Judgement) -> Vec<&'a Check> {
    let mut open = Vec::from_iter(judgement.with(judge::State::Open));
    open.retain(|check| {
        summary.seeds.run > 0 && (check.source, &*check.name) != (Source::Runs, Check::PROMISES)
    });
    open.compact_sort_by_key(|check| {
        let is_internal = summary
            .properties
            .iter()
            .any(|counts| counts.is_internal && counts.property == check.name);
        (
            !check.withholds(),
            check.name != "mutual-exclusion",
            !is_general(&check.name),
            is_internal,
        )
    });
    open
}

/// What limits the worth of one run that kept its promises. Empty if nothing does.
pub fn caveats(outcome: &Outcome) -> String {
    caveats_under(outcome, &outcome.judgement())
}

/// Returns the caveats of one run whose scenario has this judgement, separated by semicolons.
pub fn caveats_under(outcome: &Outcome, judgement: &Judgement) -> String {
    // A property that failed without a promise is a caveat, unless it already counts as a failure.
    let mut unpromised = Vec::new();
    for finding in &outcome.findings {
        let name = named(&finding.property);
        let is_failure =
            judgement.with(judge::State::Failed).any(|check| named(&check.name) == name);
        if finding.verdict == Verdict::Broken && !finding.promised && !is_failure {
            unpromised.push(name);
        }
    }

    // Put these into words, together with a cluster that never served again.
    let is_unserved = outcome.details.open_waits.contains_key("recovery")
        && outcome.details.small.as_ref().is_none_or(|run| run.operations.is_empty());
    let mut parts = Caveats {
        runs: 1,
        unserved: is_unserved.into(),
        why: outcome.why_unserved().unwrap_or_default(),
        unpromised,
        is_real_time: outcome.program.is_real_time,
    }
    .phrases();

    // If nothing at all is promised, that comes first.
    if !outcome.findings.is_empty() && outcome.findings.iter().all(|finding| !finding.promised) {
        let kinds: VecSet<_> =
            tree(outcome.findings.iter().flat_map(|finding| &finding.uncovered_faults).copied());
        let kinds: Vec<String> = kinds.iter().map(|kind| format!("`{kind}`")).collect();

        // A protocol may tolerate these kinds of fault, but in fewer nodes.
        let has_too_many =
            outcome.excuses().iter().any(|(_, why)| *why == Excuse::TooManyByzantine);
        let why = if has_too_many {
            ", because more nodes were Byzantine than the protocol tolerates".to_owned()
        } else {
            format!(" under {}", join(&kinds))
        };
        parts.insert(0, format!("nothing is promised{why}"));
    }

    // What was not judged comes last. The checks that withhold the verdict have lines of their own.
    parts.append(&mut withheld(judgement));
    let open = unjudged_promises(outcome, judgement);
    if !open.is_empty() {
        parts.push(format!("not judged: {}", listed(&open)));
    }
    parts.join("; ")
}

/// Returns the promises that a run has not judged, except those that withhold its verdict.
fn unjudged_promises(outcome: &Outcome, judgement: &Judgement) -> Vec<String> {
    let is_open = |finding: &&Finding| finding.verdict == Verdict::NotJudged && finding.promised;
    let open = outcome.findings.iter().filter(is_open);
    let mut names = Vec::from_iter(open.map(|finding| named(&finding.property)));
    names.retain(|name| {
        judgement.checks.iter().any(|check| named(&check.name) == *name && !check.withholds())
    });
    names
}

/// Returns the result of a protocol in a comparison: the worst thing that happened to it, promised or not.
pub(crate) fn standing(summary: &Summary) -> Standing {
    let seeds = summary.seeds;
    let unserved = unserved(summary);
    let runs = summary.properties.iter().map(|counts| Runs::of(summary, counts));
    let failed = runs.map(|runs| runs.unpromised + runs.broken).max().unwrap_or(0);
    let judgement = summary.judgement();
    let open =
        Vec::from_iter(never_judged(summary, &judgement).iter().map(|check| check.name.clone()));

    // The states are ordered from the worst to the best.
    let (state, seeds, properties) = if seeds.broken > 0 {
        let is_broken = |counts: &PropertyCounts| {
            let misses_requirement = counts.unpromised > 0 && is_required(summary, counts);
            counts.broken > 0 || misses_requirement
        };
        (State::Broken, seeds.broken, with(summary, is_broken))
    } else if judgement.verdict == Verdict::Broken {
        // None of its own runs has failed, so an expectation or an extra run has.
        let failed = judgement.with(judge::State::Failed);
        (State::Missed, seeds.run, failed.map(|check| check.name.clone()).collect())
    } else if failed > 0 {
        // Only what was not promised has failed.
        (State::Failed, failed, with(summary, |counts| counts.unpromised + counts.broken > 0))
    } else if unserved > 0 {
        (State::Unserved, unserved, Vec::new())
    } else if seeds.unknown > 0 {
        (State::Unknown, seeds.unknown, with(summary, |counts| counts.unknown > 0))
    } else if seeds.run == 0 || !open.is_empty() || judgement.verdict == Verdict::NotJudged {
        (State::NotJudged, seeds.run, open)
    } else {
        (State::Passed, 0, Vec::new())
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
        // List the properties that failed without a promise, unless the first line has named them all.
        let properties = unpromised::properties(summary);
        let mut unpromised =
            Vec::from_iter(properties.iter().map(|counts| counts.property.clone()));
        if names_unpromised(summary) && unpromised.len() <= LEADING {
            unpromised.clear();
        }
        Caveats {
            runs: summary.seeds.run,
            // The failed properties say where the cluster should have served. In other runs, too few nodes may be left.
            unserved: if summary.seeds.broken > 0 { 0 } else { unserved(summary) },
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
            all.push("the program ran in real time, so a seed repeats only its faults".to_owned());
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

fn is_required(summary: &Summary, counts: &PropertyCounts) -> bool {
    summary.expects("holds", &counts.property)
}

/// The names of such properties. Those that failed most often are first.
fn with(summary: &Summary, is_wanted: impl Fn(&PropertyCounts) -> bool) -> Vec<String> {
    let mut all: Vec<&PropertyCounts> =
        summary.properties.iter().filter(|counts| is_wanted(counts)).collect();
    all.compact_sort_by_key(|counts| Reverse(counts.broken.saturating_add(counts.unpromised)));
    all.into_iter().map(|counts| counts.property.clone()).collect()
}

/// A few names, and the number of the others.
pub(crate) fn listed(names: &[String]) -> String {
    match names.len() {
        ..=NAMED => join(names),
        all => format!("{} and {} others", names[..NAMED - 1].join(", "), all + 1 - NAMED),
    }
}

/// Says that expectations were not met. It names the expectation if there is only one.
pub(crate) fn missed(summary: &Summary) -> String {
    if let Some(expectation) = only_missed(summary) {
        return format!("the expectation `{}` was not met", expectation.text);
    }
    "an expectation of the scenario was not met".to_owned()
}

/// The limit on a metric that the runs have missed, if they have missed nothing else.
fn only_missed(summary: &Summary) -> Option<&Expectation> {
    let mut missed =
        summary.expectations.iter().filter(|expectation| expectation.met == Some(false));
    let first = missed.next()?;
    let is_limit = ["each", "all"].contains(&first.scope.as_str());
    (is_limit && missed.next().is_none()).then_some(first)
}

/// That the clients did not ask for anything: nothing that they see was checked then.
fn requests(summary: &Summary) -> String {
    let invoked = summary.measure("operations");
    let invoked = invoked.map_or(summary.operations, |measure| measure.total);
    match summary.max_clients() {
        _ if summary.seeds.run == 0 => String::new(),
        _ if invoked > 0 => match summary.listed {
            Some(listed) => {
                format!("; clients send only the {}", counted(listed, "scripted request"))
            }
            None => String::new(),
        },
        0 if summary.properties.iter().any(|counts| counts.rule.is_some()) => String::new(),
        0 if summary.seeds.broken > 0 || !summary.algorithm.is_empty() => String::new(),
        0 if !summary.notes.set_up().is_empty() => String::new(),
        0 => "; there were no clients".to_owned(),
        _ => "; the clients sent no requests".to_owned(),
    }
}

/// That no fault had an effect, or that a named one never occurred: the run then shows little.
fn faults(summary: &Summary) -> String {
    let has_struck = summary.fault_counts.iter().any(|fault| fault.times > 0);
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
        planted.iter().cloned().partition(|bug| summary.bugs_without_effect.contains(bug));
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
    expectations
        .filter(|expectation| expectation.scope == "breaks" && expectation.met == Some(true))
        .collect()
}
