//! `--strict`: what must have been tried and judged before a result counts as passed.

use scenarios::explore::Exploration;
use scenarios::run::Runner;
use sim_core::fault::FaultKind;
use sim_core::judge::{Claim, Judgement, Source, State};
use sim_core::summary::{Expectation, Summary};
use sim_core::words::join;
use std::collections::BTreeMap;
use std::ops::Range;

/// Adds what `--strict` requires to the expectations of a summary, so that every format shows it.
pub fn require(summary: &mut Summary, runner: &Runner<'_>) {
    // Real servers get few seeds. Whether a short fault meets one of their messages is then a matter of chance.
    let has_servers = runner.entry().adapter().services.is_some();
    let is_sample =
        has_servers && runner.scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.swarm);
    let never =
        if is_sample && !summary.fired.is_empty() { Vec::new() } else { summary.never.clone() };

    // The condition on promises already names those that are open.
    let mut claims = summary.judgement().claims;
    claims.retain(|claim| !is_question_about_promise(claim, summary));
    let open = open_requirements(&claims).filter(|_| has_started(summary));
    require_with(summary, &never);
    summary.expectations.extend(open);
}

/// The kinds of fault that can occur in a search. Drawn settings can exclude a kind, so this asks several seeds.
pub fn possible_faults(runner: &Runner<'_>, seeds: Range<u64>) -> Vec<FaultKind> {
    let drawn = seeds.take(32).flat_map(|seed| runner.allowed(&runner.drawn(seed)));
    let mut kinds: Vec<FaultKind> = drawn.collect();
    kinds.sort_unstable();
    kinds.dedup();
    kinds
}

/// Runs that never started are undecided. What they lack would only hide that.
fn has_started(summary: &Summary) -> bool {
    let unstarted = summary.undecided.iter().any(|violation| violation.property == "started");
    summary.seeds.run > 0 && !(unstarted && summary.seeds.unknown == summary.seeds.run)
}

/// `never` has the kinds of random fault that should have occurred, even if the scenario does not name them.
fn require_with(summary: &mut Summary, never: &[FaultKind]) {
    if !has_started(summary) {
        return;
    }

    let found = [
        ("every fault has an effect", idle(summary, never)),
        ("every promise is judged", open(summary)),
    ];

    // These requirements are listed only if they are not met.
    let warnings = Vec::from_iter(
        summary.warnings.iter().filter(|warning| warning.strict).map(ToString::to_string),
    )
    .join("; ");
    let settings = (!warnings.is_empty()).then_some(("every setting is used", warnings));
    let form = summary.properties.iter().find(|tally| tally.property == "well-formed");
    let form = form.filter(|tally| tally.unpromised > 0).map(|tally| {
        (
            "every reply is well-formed",
            format!("malformed in {} of {} runs", tally.unpromised, summary.seeds.run),
        )
    });
    let points = reports::text::untried_crash_points(summary)
        .map(|left| ("every crash point is tried", left));

    let all = found.into_iter().chain(settings).chain(form).chain(points);
    summary.expectations.extend(all.map(requirement));
}

/// A requirement of `--strict`. It is met if nothing is missing.
fn requirement((text, missing): (&str, String)) -> Expectation {
    Expectation {
        scope: "strict".into(),
        text: text.into(),
        met: Some(missing.is_empty()),
        measured: missing,
        ..Expectation::default()
    }
}

/// Adds the same to the expectations that compare protocols or variants.
pub fn require_between(expectations: &mut Vec<Expectation>) {
    expectations.extend(open_requirements(&Judgement::between(expectations).claims));
}

/// Whether some run could not decide a promise without an answer from the user.
fn is_question_about_promise(claim: &Claim, summary: &Summary) -> bool {
    let mut promises = summary.properties.iter().filter(|tally| tally.promised);
    claim.source == Source::Runs && promises.any(|tally| tally.property == claim.name)
}

fn open_requirements(claims: &[Claim]) -> Option<Expectation> {
    let open = claims.iter().filter(|claim| {
        claim.withholds() && claim.source != Source::Test && claim.name != Claim::PROMISES
    });
    Some(requirement(("every requirement is judged", reasons(open))))
        .filter(|requirement| requirement.met == Some(false))
}

fn reasons<'a>(claims: impl Iterator<Item = &'a Claim>) -> String {
    Vec::from_iter(claims.map(|claim| format!("{}: {}", claim.name, claim.why))).join("; ")
}

/// The same for `explore`, and that each bound has an effect. A search that has ended early cannot show this.
pub fn require_of_search(result: &mut Exploration) {
    if result.stopped.is_none() && result.violation.is_none() {
        let never = result.summary.never.clone();
        require_with(&mut result.summary, &never);
        let own = [
            ("every bound has an effect", &result.idle_bounds),
            ("nothing fails beyond the bounds", &result.fails_beyond),
        ];
        result
            .summary
            .expectations
            .extend(own.map(|(text, names)| requirement((text, join(names)))));
        result.conclude();
    }
}

/// The faults of the scenario that had no effect in any run, and the kinds that never occurred.
fn idle(summary: &Summary, never: &[FaultKind]) -> String {
    let mut faults = BTreeMap::new();
    for fault in &summary.no_effect {
        if let Some(number) = fault.fault {
            let (seeds, _) = faults.entry(number).or_insert((0, fault));
            *seeds += fault.seeds;
        }
    }

    let in_no_run = faults.iter().filter(|(_, (seeds, _))| *seeds >= summary.seeds.run);
    let mut reasons: Vec<String> = in_no_run
        .map(|(number, (_, fault))| {
            format!("fault {number} ({}) had no effect: {}", fault.kind, fault.why)
        })
        .collect();

    // A kind that is already named above is not repeated.
    let is_new = |kind: &&FaultKind| {
        !never.contains(kind) && faults.values().all(|(_, fault)| fault.kind != **kind)
    };
    let never = never.iter().chain(summary.missing_faults.iter().filter(is_new));
    let never: Vec<String> = never.map(ToString::to_string).collect();
    if !never.is_empty() {
        reasons.push(format!("never occurred: {}", join(&never)));
    }
    reasons.join("; ")
}

/// The promises that no run could judge, or why there are none. What a scenario requires itself replaces them: its
/// properties, or also its bounds if at least `no-panic` is promised.
fn open(summary: &Summary) -> String {
    let has_promise = summary.properties.iter().any(|tally| tally.promised);
    let replaces = |expectation: &Expectation| {
        has_promise || ["holds", "breaks"].contains(&&*expectation.scope)
    };
    let is_replaced = summary.expectations.iter().any(replaces);
    if let Some(why) = reports::verdict::nothing_promised(summary).filter(|_| !is_replaced) {
        return why;
    }

    let is_promise = |claim: &&Claim| match claim.source {
        Source::Promise | Source::Test | Source::Coverage => true,
        _ => summary.expects("holds", &claim.name) || is_question_about_promise(claim, summary),
    };
    reasons(summary.judgement().with(State::Open).filter(is_promise))
}
