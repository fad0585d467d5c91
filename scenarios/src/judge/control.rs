//! Tests the excuses of a run. A *control* is the same seed without their causes. If the same promise fails there, the
//! excuse is void.
//!
//! A control changes the plan, and not the file, so that the other random faults stay. It is judged like any run, so it
//! can only show failures that the protocol's promises cover.

use crate::format::with_section;
use crate::run::{Case, Extras, Runner};
use crate::tally::counts;
use common::Job;
use common::run::ordered::order_of;
use sim_core::fault::{Fault, FaultId, FaultKind, Lasts, PlannedFault};
use sim_core::judge::Excuse;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::settings::NetworkSettings;
use sim_core::{Chance, Time};

/// A bug may need one of several excusing faults. So the written ones are also left out alone, or in this many groups.
const MOST_GROUPS: usize = 8;

/// A control in which a promise has failed.
pub(crate) struct Refutation<'a> {
    pub case: Case<'a>,
    pub finding: Finding,
    excuse: Excuse,
}

/// Makes each failure count whose excuse a control refutes.
pub(crate) fn test_excuses(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &mut Outcome,
    go_on: &dyn Fn() -> bool,
) {
    for Refutation { finding, excuse, .. } in refutations(runner, case, outcome, go_on) {
        let property = finding.property.clone();
        let note = format!(
            "{property} counts, because the same seed fails it {}; `shrink` reduces that run",
            excuse.control()
        );
        outcome.notes.add(&note, None);
        outcome.excuses.retain(|(other, _)| *other != property);
        match outcome.findings.iter_mut().find(|one| one.property == property) {
            Some(own) if own.verdict == Verdict::Broken => {
                (own.promised, own.beyond) = (true, Vec::new())
            }
            // The steps of the control are not those of this run.
            Some(own) => *own = Finding { step: None, ..finding },
            None => outcome.findings.push(Finding { step: None, ..finding }),
        }
    }
}

pub(crate) fn refutations<'a>(
    runner: &Runner<'_>,
    case: &Case<'a>,
    outcome: &Outcome,
    go_on: &dyn Fn() -> bool,
) -> Vec<Refutation<'a>> {
    let expect = &runner.scenario.expect;
    let has_failed = |one: &Finding| one.verdict == Verdict::Broken && counts(one, expect);
    let mut found: Vec<Refutation<'a>> = Vec::new();
    if outcome.excuses.is_empty()
        || outcome.findings.iter().any(has_failed)
        || order_of(&case.options).is_some()
    {
        return found;
    }
    let mut tried: Vec<(Case<'a>, Outcome)> = Vec::new();
    for (property, excuse) in outcome.excuses.iter().filter(|one| !expect.breaks.contains(&one.0)) {
        for control in controls(runner, case, outcome, property) {
            if !go_on()
                || is_same(&control, case)
                || found.iter().any(|one| one.finding.property == *property)
            {
                continue;
            }
            let place =
                tried.iter().position(|(other, _)| is_same(other, &control)).unwrap_or_else(|| {
                    let job = Job { digest: false, ..control.job(Extras::default()) };
                    tried.push((
                        control.clone(),
                        runner.entry().run_while(&job, &|_| go_on()).outcome,
                    ));
                    tried.len() - 1
                });
            let result = &tried[place].1;
            // A protocol that was never meant for clients may answer none.
            let is_fair = *excuse != Excuse::NoRequests || result.counts.get("ok") > Some(&0);
            let finding = result
                .finding(property)
                .filter(|one| one.verdict == Verdict::Broken && one.promised);
            if let Some(finding) = finding.filter(|_| is_fair && go_on()) {
                found.push(Refutation { case: control, finding: finding.clone(), excuse: *excuse });
            }
        }
    }
    found
}

fn is_same(one: &Case<'_>, other: &Case<'_>) -> bool {
    let a = &one.scenario;
    let b = &other.scenario;
    one.plan == other.plan
        && a.network == b.network
        && a.clocks == b.clocks
        && a.clients == b.clients
}

/// The controls for all excuses of a property.
fn controls<'a>(
    runner: &Runner<'_>,
    case: &Case<'a>,
    outcome: &Outcome,
    property: &str,
) -> Vec<Case<'a>> {
    let has = |excuse| outcome.excuses.iter().any(|one| one.0 == property && one.1 == excuse);
    let promises = runner.entry().promises(&case.options);
    let promise = promises.iter().find(|one| one.property == property);
    let is_uncovered = |kind: FaultKind| match promise {
        Some(promise) if property != "no-panic" => {
            kind != FaultKind::Timeout && !promise.under.contains(&kind)
        }
        _ => kind.hurts_disks(),
    };
    let mut base = case.clone();
    remove_kinds(&mut base, &is_uncovered);
    if has(Excuse::SlowNetwork) {
        let scenario = base.scenario.to_mut();
        (scenario.network.delay, scenario.costs) =
            (NetworkSettings::default().delay, Default::default());
        scenario.network.topology = None;
    }
    if has(Excuse::TooMuchDrift) {
        base.scenario.to_mut().clocks.drift_ppm = 0;
    }
    if has(Excuse::NoRequests) {
        keep_asking(runner, &mut base);
    }
    let is_too_much = |one: &PlannedFault| {
        let kind = one.fault.kind();
        has(Excuse::TooMuchDrift) && kind == FaultKind::ClockDrift
            || has(Excuse::TooManyByzantine) && runner.entry().makes_liars(kind)
    };
    let is_endless = |one: &PlannedFault| {
        let kind = one.fault.kind();
        let hinders = has(Excuse::TooFewNodes) || has(Excuse::EndlessFault) && !kind.is_crash();
        one.lasts == Lasts::Forever && hinders && !kind.makes_liars()
    };
    let mut healed = base.clone();
    healed.plan.strikes.retain(|one| !is_too_much(one));
    for one in healed.plan.strikes.iter_mut().filter(|one| is_endless(one)) {
        one.lasts = Lasts::UntilHealed;
    }
    if has(Excuse::LossyNetwork) {
        end_loss(&mut healed);
        calm_network(&mut base, &|kind| matches!(kind, FaultKind::Loss | FaultKind::Corrupt));
    }
    // A scenario with endless faults may have a short `settle` only to end its runs soon.
    if case.plan.strikes.iter().any(is_endless) && runner.external().is_none() {
        let usual = runner.entry().settle(&case.options, &case.job(Extras::default()).settings);
        healed.scenario.to_mut().settle.take_if(|settle| *settle < usual);
    }
    let mut all = vec![healed];
    let mut written = Vec::from_iter(case.scenario.faults.iter().map(|line| line.id));
    written.dedup();
    written.retain(|id| {
        base.plan
            .strikes
            .iter()
            .any(|one| one.id.fault == *id && (is_too_much(one) || is_endless(one)))
    });
    if !written.is_empty() || has(Excuse::LossyNetwork) {
        for ids in [&written[..]]
            .into_iter()
            .chain(written.chunks(written.len().div_ceil(MOST_GROUPS).max(1)))
        {
            let mut fewer = base.clone();
            fewer.plan.strikes.retain(|one| !ids.contains(&one.id.fault));
            all.push(fewer);
        }
    }
    all
}

fn remove_kinds(case: &mut Case<'_>, is_it: &dyn Fn(FaultKind) -> bool) {
    case.plan.strikes.retain(|one| !is_it(one.fault.kind()));
    case.plan.messages.retain(|one| !is_it(one.what.kind()));
    calm_network(case, is_it);
}

fn calm_network(case: &mut Case<'_>, is_it: &dyn Fn(FaultKind) -> bool) {
    let NetworkSettings { loss, duplicate, reorder, corrupt, .. } =
        &mut case.scenario.to_mut().network;
    for (kind, chance) in [
        (FaultKind::Loss, loss),
        (FaultKind::Duplicate, duplicate),
        (FaultKind::Reorder, reorder),
        (FaultKind::Corrupt, corrupt),
    ] {
        if is_it(kind) {
            *chance = Chance::NEVER;
        }
    }
}

/// Turns the loss of the network into faults that heal.
fn end_loss(case: &mut Case<'_>) {
    let NetworkSettings { loss, corrupt, .. } = &mut case.scenario.to_mut().network;
    for (kind, chance) in [(FaultKind::Loss, loss), (FaultKind::Corrupt, corrupt)] {
        let mut fault = kind.fault();
        if let Fault::Loss { rate, .. } | Fault::Corrupt { rate, .. } = &mut fault
            && *chance != Chance::NEVER
        {
            *rate = std::mem::replace(chance, Chance::NEVER);
            let last = case.plan.strikes.iter().map(|one| one.id.fault).max().unwrap_or(0);
            let id = FaultId { fault: last + 1, nth: 1 };
            let lasts = Lasts::UntilHealed;
            case.plan.strikes.push(PlannedFault {
                id,
                at: Time::ZERO,
                on: None,
                fault,
                lasts,
                name: None,
            });
        }
    }
}

/// Lets the clients go on without a limit, or adds one.
fn keep_asking(runner: &Runner<'_>, case: &mut Case<'_>) {
    let scenario = case.scenario.to_mut();
    scenario.clients.operations = 0;
    if scenario.operations.is_some() || scenario.clients.count == 0 {
        scenario.clients.count += 1;
        scenario.clients.others_random = scenario.operations.is_some();
    }
    if let Some(load) = runner.entry().loads().first().filter(|_| case.load.is_none()) {
        case.load =
            with_section(&Default::default(), |rest| runner.entry().read_load(load, rest).ok());
        scenario.clients.load = Some((*load).to_owned());
    }
}
