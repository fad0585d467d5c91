//! Changes an input a little: draws a setting again, or removes, adds, moves, aims or repeats faults.

use super::corpus::Input;
use crate::run::{Case, Runner};
use harness::DynProtocol;
use scenarios::nemesis;
use sim_core::fault::{Fault, FaultId, Moment, Plan, PlannedFault, Target};
use sim_core::random::Rng;
use sim_core::{NodeId, Span, Time};
use std::collections::BTreeSet;

/// Returns a child of two inputs, with a few random changes. `number` is the seed from which it takes new values.
pub(super) fn mutate<'a>(
    parent: &Input,
    other: &Input,
    rare: Option<&str>,
    runner: &Runner<'a>,
    number: u64,
    rng: &mut Rng,
) -> Case<'a> {
    let fresh = runner.case(number);
    let mut input = parent.clone();

    // Usually take the new seed. With the parent's seed, the run repeats the parent's up to the first changed input.
    if rng.below(8) > 0 {
        input.seed = number;
    }

    // Each value of `[swarm]` may be drawn again, or come from the other input.
    for (index, choice) in input.choices.iter_mut().enumerate() {
        match rng.below(8) {
            0 => *choice = fresh.choices.get(index).copied().flatten(),
            1 => *choice = other.choices.get(index).copied().flatten(),
            _ => {}
        }
    }

    // Half of the children get the faults of both inputs, and so may reach the states of both. Then change a few.
    if rng.below(2) == 0 {
        input.plan.faults.extend(other.plan.faults.iter().cloned());
    }
    for _ in 0..1 + rng.below(3) {
        change(&mut input.plan, other, rare, &fresh, runner, rng);
    }

    // Drop random faults, so that plans do not grow without a limit from one generation to the next.
    let max_faults = 3 * fresh.plan.faults.len().max(16);
    while input.plan.faults.len() > max_faults {
        let index = rng.index(input.plan.faults.len());
        input.plan.faults.swap_remove(index);
    }

    let mut case = runner.case_of(&input);
    // Keep the fresh plan's delay before the healing, because real servers get their faults only after their start.
    let start_up = fresh.plan.heal.since(Time(fresh.scenario.duration.0));
    case.plan.heal = Time(case.scenario.duration.0) + start_up;
    case.plan = fitting(input.plan, &case, runner);
    case
}

/// Makes one random change to the faults of a plan.
fn change(
    plan: &mut Plan,
    other: &Input,
    rare: Option<&str>,
    fresh: &Case<'_>,
    runner: &Runner<'_>,
    rng: &mut Rng,
) {
    let Plan { faults, heal, .. } = plan;
    let heal = *heal;

    match rng.below(7) {
        // Take the end of the plan from the other input.
        0 => {
            let at = Time(rng.below(heal.0.max(1)));
            faults.retain(|fault| fault.at < at);
            faults.extend(other.plan.faults.iter().filter(|fault| fault.at >= at).cloned());
        }

        // Add about a third of the newly drawn faults.
        1 => {
            for fault in &fresh.plan.faults {
                if rng.below(3) == 0 {
                    faults.push(fault.clone());
                }
            }
        }

        // Remove about a third of the faults.
        2 => faults.retain(|_| rng.below(3) > 0),

        // Move one fault a little.
        3 => {
            if let Some(index) = any(faults, rng) {
                let within = Span(heal.0 / 8 + 1);
                let at = faults[index].at.0.saturating_sub(within.0 / 2) + rng.below(within.0);
                faults[index].at = Time(at.min(heal.0.saturating_sub(1)));
            }
        }

        // Aim faults at an event that few runs have, or at any event.
        4 | 5 => {
            let moments = runner.moments();
            let known = rare.filter(|rare| moments.iter().any(|moment| moment == rare));
            let event = match known {
                Some(rare) if rng.below(2) == 0 => rare.to_owned(),
                _ if moments.is_empty() => return,
                _ => moments[rng.index(moments.len())].clone(),
            };
            aim(faults, &fresh.plan.faults, &event, runner.protocol(), heal, rng);
        }

        // Repeat one fault at another time.
        _ => {
            if let Some(index) = any(faults, rng) {
                let mut again = faults[index].clone();
                again.at = Time(rng.below(heal.0.max(1)));
                faults.push(again);
            }
        }
    }
    number_anew(faults);
}

/// Adds faults that wait for an event, from this plan and from a newly drawn one. Most of them affect the node of the
/// event.
fn aim(
    faults: &mut Vec<PlannedFault>,
    fresh: &[PlannedFault],
    event: &str,
    protocol: &dyn DynProtocol,
    heal: Time,
    rng: &mut Rng,
) {
    for _ in 0..1 + rng.below(3) {
        let from = if rng.below(2) == 0 { fresh } else { &*faults };
        let Some(mut planned) = any(from, rng).map(|index| from[index].clone()) else { continue };

        let before = rng.below(2) == 0;
        let after = Span::micros(rng.below(20_000) * u64::from(!before) * rng.below(2));
        let nth = 1 + rng.below(3) as u32;
        planned.on = Some(Moment { event: event.to_owned(), by: Vec::new(), nth, after, before });
        planned.at = Time(rng.below(heal.0.max(1)));
        if rng.below(3) > 0 {
            nemesis::aim_at_doer(&mut planned.fault, protocol);
        }
        faults.push(planned);
    }
}

fn any(faults: &[PlannedFault], rng: &mut Rng) -> Option<usize> {
    (!faults.is_empty()).then(|| rng.index(faults.len()))
}

/// Gives new ids to repetitions that share one, because an id selects random numbers.
fn number_anew(faults: &mut [PlannedFault]) {
    let mut next = faults.iter().map(|planned| planned.id.fault).max().unwrap_or(0);
    let mut seen = BTreeSet::new();
    for planned in faults {
        if !seen.insert(planned.id) {
            next += 1;
            planned.id = FaultId { fault: next, nth: 1 };
            seen.insert(planned.id);
        }
    }
}

/// Fits a plan to a case. Removes faults that the protocol does not promise to survive and nodes that do not exist.
/// Limits Byzantine nodes, faulty clients and clock drift to what the protocol tolerates.
fn fitting(mut plan: Plan, case: &Case<'_>, runner: &Runner<'_>) -> Plan {
    // Keep only the faults that this case allows, and aim them at nodes that it has.
    let heal = case.plan.heal;
    let allowed = runner.allowed(case);
    let has_tests = harness::Services::of(runner.protocol(), &case.options_without_bugs).has_tests;
    plan.heal = heal;
    plan.faults.retain(|fault| fault.at < heal && allowed.contains(&fault.fault.kind()));
    for fault in &mut plan.faults {
        hit_who_is_there(fault, case.nodes + u32::from(has_tests));
    }

    // Limit the Byzantine nodes and faulty clients, because two plans together may have more than each alone.
    if let Some(max) = max_byzantine_nodes(runner.protocol(), case) {
        bound_byzantine_nodes(&mut plan.faults, runner.protocol(), max as usize);
    }
    let cluster = runner.cluster(case);
    bound_spoilers(&mut plan.faults, cluster.lying_clients() as usize);

    // Aim the faults away from the nodes that the scenario spares.
    let hosts = scenarios::services::Hosts::of(
        &case.scenario,
        runner.protocol(),
        &case.options,
        case.nodes,
    );
    scenarios::nemesis::spare::apply(
        &mut plan.faults,
        &hosts.spared(&case.scenario),
        &cluster,
        case.seed,
    );

    let beyond = case.scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.beyond);
    if !beyond {
        cluster.bound_drift(&mut plan.faults);
    }
    plan
}

/// Replaces nodes that do not exist. Removes `doer` from faults that do not wait for an event.
fn hit_who_is_there(fault: &mut PlannedFault, nodes: u32) {
    let waits = fault.on.is_some();
    fault.fault.each_targets(&mut |targets| {
        for target in targets {
            match target {
                Target::Node(node) if !node.is_client() => *node = NodeId(node.0 % nodes),
                Target::Doer if !waits => *target = Target::Random,
                _ => {}
            }
        }
    });
}

/// Adds no Byzantine node beyond the maximum.
fn bound_byzantine_nodes(faults: &mut [PlannedFault], protocol: &dyn DynProtocol, max: usize) {
    let mut byzantine_nodes: Vec<Target> = Vec::new();
    for fault in faults.iter_mut().filter(|fault| protocol.info().is_byzantine(fault.fault.kind()))
    {
        for target in fault.fault.nodes().into_iter().flatten() {
            if byzantine_nodes.contains(target) {
                continue;
            }
            match byzantine_nodes.last() {
                Some(known) if byzantine_nodes.len() >= max => *target = known.clone(),
                _ => byzantine_nodes.push(target.clone()),
            }
        }
    }
}

/// Adds no faulty client beyond the maximum.
fn bound_spoilers(faults: &mut Vec<PlannedFault>, max: usize) {
    let mut spoilers = BTreeSet::new();
    faults.retain_mut(|fault| {
        let Fault::BigMac { clients, .. } = &mut fault.fault else { return true };
        clients.retain(|client| {
            let Target::Node(client) = client else { return false };
            spoilers.contains(client) || spoilers.len() < max && spoilers.insert(*client)
        });
        !clients.is_empty()
    });
}

/// The maximum number of Byzantine nodes; none if there is no limit.
fn max_byzantine_nodes(protocol: &dyn DynProtocol, case: &Case<'_>) -> Option<u32> {
    let nemesis = case.scenario.nemesis.as_ref()?;
    let max = protocol.contract(&case.options_without_bugs).max_byzantine(case.nodes)
        + u32::from(nemesis.beyond);
    (max > 0).then_some(max)
}
