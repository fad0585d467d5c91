//! Tests the excuses of a run. A *control* is the same seed without their causes. If the same promise fails there, the
//! excuse is void.
//!
//! A control changes the plan, and not the file, so that the other random faults stay. It is judged like any run, so it
//! can only show failures that the protocol's promises cover.

use crate::run::{Case, Extras, Runner};
use crate::summarize::counts;
use harness::Monitor;
use scenarios::format::with_section;
use sim_core::fault::{Fault, FaultId, FaultKind, Lasts, PlannedFault};
use sim_core::judge::Excuse;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::settings::NetworkSettings;
use sim_core::{Chance, Time};

/// A bug may need one of several excusing faults. So the written ones are also left out alone, or in this many groups.
const MAX_GROUPS: usize = 8;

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
    monitor: &dyn Monitor,
) {
    for Refutation { finding, excuse, .. } in refutations(runner, case, outcome, monitor) {
        let property = finding.property.clone();
        let note = format!(
            "the violation of {property} counts, because the same seed also violates it {}; \
             `shrink` uses that run",
            excuse.control()
        );
        outcome.notes.add(&note, None);

        // The steps of the control are not those of this run.
        let violation = Finding { step: None, evidence: None, ..finding };
        let Some(own) = outcome.finding_mut(&property) else {
            outcome.findings.push(violation);
            outcome.has_unasked_leader = false;
            continue;
        };
        own.excuses.clear();
        if own.verdict == Verdict::Broken {
            own.promised = true;
            own.uncovered_faults.clear();
        } else {
            own.overrule(violation);
        }
    }
}

/// Runs the controls for the excuses of a run. Returns for each property the first control in which it fails.
pub(crate) fn refutations<'a>(
    runner: &Runner<'_>,
    case: &Case<'a>,
    outcome: &Outcome,
    monitor: &dyn Monitor,
) -> Vec<Refutation<'a>> {
    // Skip a run that fails anyway, and one with a fixed order of events.
    let expect = &runner.scenario.expect;
    let has_failed =
        |finding: &Finding| finding.verdict == Verdict::Broken && counts(finding, expect);
    if outcome.excuses().is_empty()
        || outcome.findings.iter().any(has_failed)
        || case.mode.order().is_some()
    {
        return Vec::new();
    }

    let mut found: Vec<Refutation<'a>> = Vec::new();
    let mut tried = Vec::new();
    for (property, excuse) in outcome.excuses() {
        if expect.breaks.iter().any(|name| name == property) {
            continue;
        }

        let mut all = controls(runner, case, outcome, property);
        if excuse == Excuse::NoRequests {
            // The first control of this excuse is the same run with requests.
            let with_requests = &all[0];
            if !monitor.is_cancelled(Time::ZERO) && !is_same(with_requests, case) {
                let outcome = outcome_of(runner, with_requests, &mut tried, monitor);
                all.extend(further_controls(runner, with_requests, outcome, property));
            }
        }

        for control in all {
            let is_refuted = found.iter().any(|known| known.finding.property == *property);
            if monitor.is_cancelled(Time::ZERO) || is_same(&control, case) || is_refuted {
                continue;
            }

            // Keep the control if it breaks the promise, unless a stop has cut it short.
            let result = outcome_of(runner, &control, &mut tried, monitor);
            if let Some(finding) = refuting_finding(result, property, excuse)
                && !monitor.is_cancelled(Time::ZERO)
            {
                found.push(Refutation { case: control, finding: finding.clone(), excuse });
            }
        }
    }
    found
}

/// Returns the controls for the excuses that only a run with requests has shown, such as a fault that never heals.
fn further_controls<'a>(
    runner: &Runner<'_>,
    with_requests: &Case<'a>,
    outcome: &Outcome,
    property: &str,
) -> Vec<Case<'a>> {
    let is_further =
        |(excused, excuse): &(&str, Excuse)| *excused == property && *excuse != Excuse::NoRequests;
    if outcome.excuses().iter().any(is_further) {
        controls(runner, with_requests, outcome, property)
    } else {
        Vec::new()
    }
}

/// Returns the violation with which the outcome of a control refutes an excuse.
fn refuting_finding<'o>(
    control: &'o Outcome,
    property: &str,
    excuse: Excuse,
) -> Option<&'o Finding> {
    // A protocol that was never meant for clients may answer none.
    let has_served = control.counts.get("ok").is_some_and(|answers| *answers > 0);
    if excuse == Excuse::NoRequests && !has_served {
        return None;
    }
    control
        .finding(property)
        .filter(|finding| finding.verdict == Verdict::Broken && finding.promised)
}

/// Runs a control, unless `tried` has its outcome. Several properties often have the same controls.
fn outcome_of<'a, 'b>(
    runner: &Runner<'_>,
    control: &Case<'a>,
    tried: &'b mut Vec<(Case<'a>, Outcome)>,
    monitor: &dyn Monitor,
) -> &'b Outcome {
    if let Some(index) = tried.iter().position(|(earlier, _)| is_same(earlier, control)) {
        return &tried[index].1;
    }

    let outcome = runner.protocol().run(&control.job(Extras::attempt()), monitor).outcome;
    tried.push((control.clone(), outcome));
    &tried[tried.len() - 1].1
}

/// Whether two cases have the same faults, network, clocks and clients.
fn is_same(left: &Case<'_>, right: &Case<'_>) -> bool {
    left.plan == right.plan
        && left.scenario.network == right.scenario.network
        && left.scenario.clocks == right.scenario.clocks
        && left.scenario.clients == right.scenario.clients
}

/// The excuses that a run has for one property.
struct Excuses<'a> {
    runner: &'a Runner<'a>,
    outcome: &'a Outcome,
    property: &'a str,
}

impl Excuses<'_> {
    fn has(&self, excuse: Excuse) -> bool {
        self.outcome.excuses().contains(&(self.property, excuse))
    }

    /// Whether a fault adds to more drift or more Byzantine nodes than the protocol tolerates.
    fn is_too_much(&self, planned: &PlannedFault) -> bool {
        let kind = planned.fault.kind();
        self.has(Excuse::TooMuchDrift) && kind == FaultKind::ClockDrift
            || self.has(Excuse::TooManyByzantine)
                && self.runner.protocol().info().is_byzantine(kind)
    }

    /// Whether a fault excuses the failure because it never heals.
    fn is_endless(&self, planned: &PlannedFault) -> bool {
        let kind = planned.fault.kind();
        let hinders =
            self.has(Excuse::TooFewNodes) || self.has(Excuse::EndlessFault) && !kind.is_crash();
        planned.lasts == Lasts::Forever && hinders && !kind.is_byzantine()
    }
}

/// Returns the controls for all excuses of a property.
fn controls<'a>(
    runner: &Runner<'_>,
    case: &Case<'a>,
    outcome: &Outcome,
    property: &str,
) -> Vec<Case<'a>> {
    let excuses = Excuses { runner, outcome, property };
    let mut base = within_assumptions(case, &excuses);

    // The first control keeps as many faults as it can, but they all heal.
    let mut all = vec![with_healing(case, &base, &excuses)];

    // The other controls leave the causes out: the loss of the network, and the written faults that are an excuse.
    let is_lossy = excuses.has(Excuse::LossyNetwork);
    if is_lossy {
        calm_network(&mut base, &|kind| matches!(kind, FaultKind::Loss | FaultKind::Corrupt));
    }
    let excusing = excusing_faults(case, &base, &excuses);
    if excusing.is_empty() && !is_lossy {
        return all;
    }

    // Leave out all of them, and then each group alone, because a bug may need some of them.
    all.push(without_faults(&base, &excusing));
    let group_size = excusing.len().div_ceil(MAX_GROUPS).max(1);
    for group in excusing.chunks(group_size) {
        all.push(without_faults(&base, group));
    }
    all
}

/// Returns the ids of the written faults of a case that are still in `base` and are an excuse.
fn excusing_faults(case: &Case<'_>, base: &Case<'_>, excuses: &Excuses<'_>) -> Vec<u32> {
    let is_excuse =
        |planned: &PlannedFault| excuses.is_too_much(planned) || excuses.is_endless(planned);
    let mut ids = Vec::from_iter(case.scenario.faults.iter().map(|line| line.id));
    ids.dedup();
    ids.retain(|id| {
        base.plan.faults.iter().any(|planned| planned.id.fault == *id && is_excuse(planned))
    });
    ids
}

/// Returns a copy of a case without the faults that have these ids.
fn without_faults<'a>(case: &Case<'a>, ids: &[u32]) -> Case<'a> {
    let mut fewer = case.clone();
    fewer.plan.faults.retain(|planned| !ids.contains(&planned.id.fault));
    fewer
}

/// Returns what all controls start from: the case without the kinds of fault that the promise does not cover, and
/// without the settings that are an excuse.
fn within_assumptions<'a>(case: &Case<'a>, excuses: &Excuses<'_>) -> Case<'a> {
    let Excuses { runner, property, .. } = *excuses;

    // For `no-panic`, and for a property without a promise, only faults that hurt disks are removed.
    let promises = runner.protocol().contract(&case.options).promises();
    let promise = promises.iter().find(|promise| promise.property == property);
    let is_uncovered = |kind: FaultKind| match promise {
        Some(promise) if property != "no-panic" => {
            !kind.is_own_behaviour() && !promise.under.contains(&kind)
        }
        _ => kind.loses_synced_data(),
    };
    let mut base = case.clone();
    remove_kinds(&mut base, &is_uncovered);

    // Change only the settings that this run has as an excuse.
    if excuses.has(Excuse::SlowNetwork) {
        let scenario = base.scenario.to_mut();
        scenario.network.delay = NetworkSettings::default().delay;
        scenario.network.remove_sites();
        scenario.costs = Default::default();
    }
    if excuses.has(Excuse::TooMuchDrift) {
        base.scenario.to_mut().clocks.drift_ppm = 0;
    }
    if excuses.has(Excuse::NoRequests) {
        keep_asking(runner, &mut base);
    }
    base
}

/// The control in which endless faults and the loss of the network heal. It has no faults that are too much.
fn with_healing<'a>(case: &Case<'_>, base: &Case<'a>, excuses: &Excuses<'_>) -> Case<'a> {
    let mut healed = base.clone();
    healed.plan.faults.retain(|planned| !excuses.is_too_much(planned));
    for planned in healed.plan.faults.iter_mut().filter(|planned| excuses.is_endless(planned)) {
        planned.lasts = Lasts::UntilHealed;
    }
    if excuses.has(Excuse::LossyNetwork) {
        end_loss(&mut healed);
    }

    // A scenario with endless faults may have a short `recovery_time` only to end its runs soon.
    let runner = excuses.runner;
    let had_endless = case.plan.faults.iter().any(|planned| excuses.is_endless(planned));
    if had_endless && runner.external().is_none() {
        let usual = runner
            .protocol()
            .contract(&case.options)
            .recovery_time(&case.job(Extras::default()).settings);
        healed.scenario.to_mut().recovery_time.take_if(|recovery_time| *recovery_time < usual);
    }
    healed
}

/// Removes these kinds of fault from the plan and from the network.
fn remove_kinds(case: &mut Case<'_>, is_removed: &dyn Fn(FaultKind) -> bool) {
    case.plan.faults.retain(|planned| !is_removed(planned.fault.kind()));
    case.plan.messages.retain(|message| !is_removed(message.what.kind()));
    calm_network(case, is_removed);
}

fn calm_network(case: &mut Case<'_>, is_removed: &dyn Fn(FaultKind) -> bool) {
    let NetworkSettings { loss, duplicate, reorder, corrupt, .. } =
        &mut case.scenario.to_mut().network;
    for (kind, chance) in [
        (FaultKind::Loss, loss),
        (FaultKind::Duplicate, duplicate),
        (FaultKind::Reorder, reorder),
        (FaultKind::Corrupt, corrupt),
    ] {
        if is_removed(kind) {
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

            let last = case.plan.faults.iter().map(|planned| planned.id.fault).max().unwrap_or(0);
            let id = FaultId { fault: last + 1, nth: 1 };
            let lasts = Lasts::UntilHealed;
            case.plan.faults.push(PlannedFault {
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

    if let Some(load) = runner.protocol().info().loads.first().filter(|_| case.load.is_none()) {
        case.load = with_section(&Default::default(), |rest| {
            runner.protocol().format().read_load(load, rest).ok()
        });
        scenario.clients.load = Some((*load).to_owned());
    }
}
