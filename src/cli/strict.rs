//! `--strict`: what must have been tried and judged before a result counts as passed.

use crate::cli::external;
use scenarios::explore::Exploration;
use scenarios::run::Runner;
use sim_core::fault::FaultKind;
use sim_core::summary::{Expectation, Summary};
use sim_core::words::join;
use std::collections::BTreeMap;

/// Adds what `--strict` requires to the expectations of a summary, so that every format shows it.
pub fn require(summary: &mut Summary, runner: &Runner<'_>) {
    // Real servers get few seeds. Whether a short fault meets one of their messages is then a matter of chance.
    let has_servers = runner.entry().adapter().services.is_some();
    let is_sample = has_servers && runner.scenario.nemesis.as_ref().is_some_and(|it| it.swarm);
    let never =
        if is_sample && !summary.fired.is_empty() { Vec::new() } else { summary.never.clone() };
    require_with(summary, &never);
}

/// `never` has the kinds of random fault that should have occurred, even if the scenario does not name them.
fn require_with(summary: &mut Summary, never: &[FaultKind]) {
    // Runs that never started are undecided. What they lack would only hide that.
    let unstarted = summary.undecided.iter().any(|one| one.property == "started");
    if summary.seeds.run == 0 || unstarted && summary.seeds.unknown == summary.seeds.run {
        return;
    }
    let found = [
        ("every fault has an effect", idle(summary, never)),
        ("every promise is judged", open(summary)),
    ];
    let warnings = reports::text::warnings(summary, false).join("; ");
    let settings = (!warnings.is_empty()).then_some(("every setting is used", warnings));
    let form = summary.properties.iter().find(|one| external::is_form_of_replies(&one.property));
    let form = form.filter(|one| one.unpromised > 0).map(|one| {
        (
            "every reply is well-formed",
            format!("not in {} of {} runs", one.unpromised, summary.seeds.run),
        )
    });
    let points = reports::text::untried_crash_points(summary)
        .map(|left| ("every crash point is tried", left));
    let all = found.into_iter().chain(settings).chain(form).chain(points);
    summary.expectations.extend(all.map(|(text, missing)| Expectation {
        scope: "strict".into(),
        text: text.into(),
        met: Some(missing.is_empty()),
        measured: missing,
        ..Expectation::default()
    }));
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
        result.summary.expectations.extend(own.map(|(text, names)| Expectation {
            scope: "strict".into(),
            text: text.into(),
            met: Some(names.is_empty()),
            measured: join(names),
            ..Expectation::default()
        }));
        result.conclude();
    }
}

/// The faults of the scenario that had no effect in any run, and the kinds that never occurred.
fn idle(summary: &Summary, never: &[FaultKind]) -> String {
    let mut faults = BTreeMap::new();
    for one in &summary.no_effect {
        if let Some(number) = one.fault {
            let (seeds, _) = faults.entry(number).or_insert((0, one));
            *seeds += one.seeds;
        }
    }
    let in_no_run = faults.iter().filter(|(_, (seeds, _))| *seeds >= summary.seeds.run);
    let mut told: Vec<String> = in_no_run
        .map(|(number, (_, one))| format!("fault {number} ({}) had none: {}", one.kind, one.why))
        .collect();
    let is_new = |kind: &&FaultKind| {
        !never.contains(kind) && faults.values().all(|(_, one)| one.kind != **kind)
    };
    let never = never.iter().chain(summary.missing_faults.iter().filter(is_new));
    let never: Vec<String> = never.map(ToString::to_string).collect();
    if !never.is_empty() {
        told.push(format!("never occurred: {}", join(&never)));
    }
    told.join("; ")
}

/// The promises that no run could judge, or why there are none. What a scenario requires itself replaces them: its
/// properties, or also its bounds if at least `no-panic` is promised.
fn open(summary: &Summary) -> String {
    let has_promise = summary.properties.iter().any(|tally| tally.promised);
    let replaces = |one: &Expectation| has_promise || ["holds", "breaks"].contains(&&*one.scope);
    let is_replaced = summary.expectations.iter().any(replaces);
    if let Some(why) = reports::verdict::nothing_promised(summary).filter(|_| !is_replaced) {
        return why;
    }
    let is_open = |held: u64, not: u64| held == 0 && not > 0;
    let promised = summary.properties.iter().filter(|tally| tally.promised);
    let open = promised.filter(|one| is_open(one.held + one.broken + one.unknown, one.not_judged));
    let is_absent = |one: &&Expectation| {
        let is_promised =
            summary.properties.iter().any(|it| it.promised && it.property == one.text);
        one.scope == "holds" && one.met.is_none() && !is_promised
    };
    let required = summary
        .expectations
        .iter()
        .filter(is_absent)
        .map(|one| format!("{}: {}", one.text, one.measured));
    let open: Vec<String> = open
        .map(|tally| format!("{}: {}", tally.property, tally.why_not))
        .chain(required)
        .collect();
    open.join("; ")
}
