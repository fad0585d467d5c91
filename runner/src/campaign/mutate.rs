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
        input.plan.strikes.extend(other.plan.strikes.iter().cloned());
    }
    for _ in 0..1 + rng.below(3) {
        change(&mut input.plan, other, rare, &fresh, runner, rng);
    }

    // Drop random faults, so that plans do not grow without a limit from one generation to the next.
    let most_faults = 3 * fresh.plan.strikes.len().max(16);
    while input.plan.strikes.len() > most_faults {
        let index = rng.index(input.plan.strikes.len());
        input.plan.strikes.swap_remove(index);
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
    let Plan { strikes, heal, .. } = plan;
    let heal = *heal;

    match rng.below(7) {
        // Take the end of the plan from the other input.
        0 => {
            let at = Time(rng.below(heal.0.max(1)));
            strikes.retain(|strike| strike.at < at);
            strikes.extend(other.plan.strikes.iter().filter(|strike| strike.at >= at).cloned());
        }

        // Add about a third of the newly drawn faults.
        1 => {
            for strike in &fresh.plan.strikes {
                if rng.below(3) == 0 {
                    strikes.push(strike.clone());
                }
            }
        }

        // Remove about a third of the faults.
        2 => strikes.retain(|_| rng.below(3) > 0),

        // Move one fault a little.
        3 => {
            if let Some(index) = any(strikes, rng) {
                let within = Span(heal.0 / 8 + 1);
                let at = strikes[index].at.0.saturating_sub(within.0 / 2) + rng.below(within.0);
                strikes[index].at = Time(at.min(heal.0.saturating_sub(1)));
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
            aim(strikes, &fresh.plan.strikes, &event, runner.entry(), heal, rng);
        }

        // Repeat one fault at another time.
        _ => {
            if let Some(index) = any(strikes, rng) {
                let mut again = strikes[index].clone();
                again.at = Time(rng.below(heal.0.max(1)));
                strikes.push(again);
            }
        }
    }
    number_anew(strikes);
}

/// Adds faults that wait for an event, from this plan and from a newly drawn one. Most of them affect the node of the
/// event.
fn aim(
    strikes: &mut Vec<PlannedFault>,
    fresh: &[PlannedFault],
    event: &str,
    entry: &dyn DynProtocol,
    heal: Time,
    rng: &mut Rng,
) {
    for _ in 0..1 + rng.below(3) {
        let from = if rng.below(2) == 0 { fresh } else { &*strikes };
        let Some(mut planned) = any(from, rng).map(|index| from[index].clone()) else { continue };

        let before = rng.below(2) == 0;
        let after = Span::micros(rng.below(20_000) * u64::from(!before) * rng.below(2));
        let nth = 1 + rng.below(3) as u32;
        planned.on = Some(Moment { event: event.to_owned(), by: Vec::new(), nth, after, before });
        planned.at = Time(rng.below(heal.0.max(1)));
        if rng.below(3) > 0 {
            nemesis::aim_at_doer(&mut planned.fault, entry);
        }
        strikes.push(planned);
    }
}

fn any(strikes: &[PlannedFault], rng: &mut Rng) -> Option<usize> {
    (!strikes.is_empty()).then(|| rng.index(strikes.len()))
}

/// Gives new ids to repetitions that share one, because an id selects random numbers.
fn number_anew(strikes: &mut [PlannedFault]) {
    let mut next = strikes.iter().map(|strike| strike.id.fault).max().unwrap_or(0);
    let mut seen = BTreeSet::new();
    for strike in strikes {
        if !seen.insert(strike.id) {
            next += 1;
            strike.id = FaultId { fault: next, nth: 1 };
            seen.insert(strike.id);
        }
    }
}

/// Fits a plan to a case. Removes faults that the protocol does not promise to survive and nodes that do not exist.
/// Limits Byzantine nodes, faulty clients and clock drift to what the protocol tolerates.
fn fitting(mut plan: Plan, case: &Case<'_>, runner: &Runner<'_>) -> Plan {
    // Keep only the faults that this case allows, and aim them at nodes that it has.
    let heal = case.plan.heal;
    let allowed = runner.allowed(case);
    let has_tests = harness::Services::of(runner.entry(), &case.options_without_bugs).has_tests;
    plan.heal = heal;
    plan.strikes.retain(|strike| strike.at < heal && allowed.contains(&strike.fault.kind()));
    for strike in &mut plan.strikes {
        hit_who_is_there(strike, case.nodes + u32::from(has_tests));
    }

    // Limit the Byzantine nodes and faulty clients, because two plans together may have more than each alone.
    if let Some(most) = most_liars(runner.entry(), case) {
        bound_liars(&mut plan.strikes, runner.entry(), most as usize);
    }
    let cluster = runner.cluster(case);
    bound_spoilers(&mut plan.strikes, cluster.lying_clients() as usize);

    // Aim the faults away from the nodes that the scenario spares.
    let hosts =
        scenarios::services::Hosts::of(&case.scenario, runner.entry(), &case.options, case.nodes);
    scenarios::nemesis::spare::apply(
        &mut plan.strikes,
        &hosts.spared(&case.scenario),
        &cluster,
        case.seed,
    );

    let beyond = case.scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.beyond);
    if !beyond {
        cluster.bound_drift(&mut plan.strikes);
    }
    plan
}

/// Replaces nodes that do not exist. Removes `doer` from faults that do not wait for an event.
fn hit_who_is_there(strike: &mut PlannedFault, nodes: u32) {
    let waits = strike.on.is_some();
    strike.fault.each_targets(&mut |targets| {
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
fn bound_liars(strikes: &mut [PlannedFault], entry: &dyn DynProtocol, most: usize) {
    let mut liars: Vec<Target> = Vec::new();
    for strike in strikes.iter_mut().filter(|strike| entry.info().makes_liars(strike.fault.kind()))
    {
        for target in strike.fault.nodes().into_iter().flatten() {
            if liars.contains(target) {
                continue;
            }
            match liars.last() {
                Some(known) if liars.len() >= most => *target = known.clone(),
                _ => liars.push(target.clone()),
            }
        }
    }
}

/// Adds no faulty client beyond the maximum.
fn bound_spoilers(strikes: &mut Vec<PlannedFault>, most: usize) {
    let mut spoilers = BTreeSet::new();
    strikes.retain_mut(|strike| {
        let Fault::BigMac { clients, .. } = &mut strike.fault else { return true };
        clients.retain(|client| {
            let Target::Node(client) = client else { return false };
            spoilers.contains(client) || spoilers.len() < most && spoilers.insert(*client)
        });
        !clients.is_empty()
    });
}

/// The maximum number of Byzantine nodes; none if there is no limit.
fn most_liars(entry: &dyn DynProtocol, case: &Case<'_>) -> Option<u32> {
    let nemesis = case.scenario.nemesis.as_ref()?;
    let most = entry.contract(&case.options_without_bugs).max_byzantine(case.nodes)
        + u32::from(nemesis.beyond);
    (most > 0).then_some(most)
}
