//! The faults of one seed, with all repetitions and times.
//!
//! Each repetition draws from its own random generator, which the fault's id and the number of the repetition select.
//! Removing one fault or one repetition therefore changes no other, so a failure can be shrunk fault by fault.

use crate::format::{Count, FaultLine, LineLasts, Scenario, Wait};
use crate::nemesis::{self, Aims, ClusterInfo, Draft, Probe, Profile, Setup};
use crate::services::Hosts;
use harness::{DynProtocol, Options};
use sim_core::fault::{FaultId, Lasts, Moment, Plan, PlannedFault};
use sim_core::random::{Rng, Stream, key};
use sim_core::{Span, Time};

/// The number of nodes on which a seed runs a protocol.
pub fn nodes(count: &Count, protocol: &dyn DynProtocol, _: &Options, seed: u64) -> u32 {
    match count {
        Count::N(nodes) => *nodes,
        Count::Tolerate(faults) => protocol.info().tolerating(*faults),
        Count::Any(counts) => {
            let mut rng = Rng::named(key(seed, Stream::Scenario), 0);
            counts.get(rng.index(counts.len())).copied().unwrap_or(1)
        }
    }
}

/// All faults of a seed that runs a protocol on `nodes` nodes: first those of the file in its order, then those of the
/// nemesis.
pub fn draw(
    scenario: &Scenario,
    protocol: &dyn DynProtocol,
    options: &Options,
    seed: u64,
    nodes: u32,
) -> Plan {
    with_patterns(
        scenario,
        ClusterInfo::of(scenario, protocol, options, nodes),
        options,
        seed,
        None,
    )
    .plan
}

/// The faults of one seed, and how its nemesis has drawn them.
pub struct Drawn {
    /// The faults.
    pub plan: Plan,
    /// The name and the description of each pattern.
    pub patterns: Vec<(&'static str, &'static str)>,
    /// The faults that aim at a moment.
    pub aims: Aims,
}

/// Draws the faults of one seed. Without a probe, none of them aims.
pub fn with_patterns(
    scenario: &Scenario,
    cluster: ClusterInfo<'_>,
    with_bugs: &Options,
    seed: u64,
    probe: Option<&dyn Probe>,
) -> Drawn {
    // The written faults come first, with nodes in place of the names of services.
    let stream = key(seed, Stream::Plan);
    let mut heal = Time(scenario.duration.0);
    let mut faults: Vec<PlannedFault> =
        scenario.faults.iter().flat_map(|line| repeated(line, stream, heal)).collect();
    let hosts = Hosts::of(scenario, cluster.words, with_bugs, cluster.nodes);
    hosts.resolve(&mut faults);

    let mut patterns = Vec::new();
    let mut aims = Aims::default();
    if let Some(settings) = &scenario.nemesis
        && !is_first_look(scenario, &cluster, seed)
    {
        // Draw the random faults. After a warm-up, they and the healing come that much later.
        let settings = &nemesis::long::nemesis(settings, scenario, &cluster, seed);
        let mut setup = Setup::new(settings, cluster, Some(scenario));
        setup.probe = probe;
        let profile = Profile::of(&setup, seed);
        patterns = profile.patterns();

        let warm_up = profile.warm_up().unwrap_or_default();
        let mut random;
        (random, aims) = profile.faults(first_random(scenario));
        for planned in &mut random {
            planned.at = planned.at + warm_up;
        }
        heal = heal + warm_up;

        // Adapt them to what the system tolerates.
        if scenario.needs_all_nodes() {
            heal_endless_crashes(&mut random);
        }
        nemesis::spare::apply(&mut random, &hosts.spared(scenario), &cluster, seed);
        nemesis::no_disk::apply(&mut random, scenario, &cluster, seed);
        faults.append(&mut random);
    }
    Drawn { plan: Plan { faults, messages: scenario.messages.clone(), heal }, patterns, aims }
}

/// The faults of the run from which a search learns its [`Moments`](nemesis::Moments).
pub fn of_probe(scenario: &Scenario, cluster: ClusterInfo<'_>, with_bugs: &Options) -> Plan {
    let mut faults = Vec::new();
    if let Some(settings) = &scenario.nemesis {
        faults =
            Draft::probe(&Setup::new(settings, cluster, Some(scenario)), first_random(scenario));
        let hosts = Hosts::of(scenario, cluster.words, with_bugs, cluster.nodes);
        nemesis::spare::apply(&mut faults, &hosts.spared(scenario), &cluster, 0);
        nemesis::no_disk::apply(&mut faults, scenario, &cluster, 0);
    }
    Plan { faults, messages: Vec::new(), heal: Time(scenario.duration.0) }
}

/// Lets the nodes that would stay down for ever restart when all faults heal.
fn heal_endless_crashes(faults: &mut [PlannedFault]) {
    for planned in faults {
        if planned.lasts == Lasts::Forever && planned.fault.kind().is_crash() {
            planned.lasts = Lasts::UntilHealed;
        }
    }
}

/// Whether this seed only lists the lines of terminals that nothing checks yet. It has no random faults.
pub fn is_first_look(scenario: &Scenario, cluster: &ClusterInfo<'_>, seed: u64) -> bool {
    let has_swarm = scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.swarm);
    // Its start is not measured, so all terminals must start within the duration.
    let has_time = scenario.duration >= Span::secs(3) * u64::from(cluster.nodes);
    seed == 0 && has_swarm && has_time && cluster.services().is_unchecked
}

/// Until when the start of real servers lasts, if the faults of this seed are for periodic jobs.
pub fn warm_up(scenario: &Scenario, cluster: ClusterInfo<'_>, seed: u64) -> Option<Span> {
    let setup = Setup::new(scenario.nemesis.as_ref()?, cluster, Some(scenario));
    Profile::of(&setup, seed).warm_up()
}

/// The id of the first random fault.
pub fn first_random(scenario: &Scenario) -> u32 {
    scenario.faults.iter().map(|line| line.id + 1).max().unwrap_or(1)
}

/// The repetitions of one fault that start before `heal`.
fn repeated(line: &FaultLine, stream: u64, heal: Time) -> Vec<PlannedFault> {
    let fault = u64::from(line.id) << 32;
    // The times between repetitions come from another generator than the repetitions themselves.
    let mut steps = Rng::named(stream, fault);
    let mut at = Time::ZERO + line.at.draw(&mut steps);
    let mut faults = Vec::new();
    for nth in line.nth.. {
        let mut rng = Rng::named(stream, fault | u64::from(nth));
        faults.push(planned_fault(line, nth, at, &mut rng));
        let Some(repeat) = line.repeat else { break };
        at = at + repeat.every.draw(&mut steps).max(Span(1));
        if at >= repeat.until || at >= heal {
            break;
        }
    }
    faults
}

fn planned_fault(line: &FaultLine, nth: u32, at: Time, rng: &mut Rng) -> PlannedFault {
    let lasts = match line.lasts {
        LineLasts::For(range) => Lasts::For(range.draw(rng)),
        LineLasts::UntilHealed => Lasts::UntilHealed,
        LineLasts::Forever => Lasts::Forever,
    };
    let moment = |wait: &Wait, rng: &mut Rng| Moment {
        event: wait.event.clone(),
        by: wait.by.clone(),
        nth: wait.nth,
        after: wait.after.draw(rng),
        before: wait.before,
    };
    PlannedFault {
        id: FaultId { fault: line.id, nth },
        at,
        on: line.on.as_ref().map(|wait| moment(wait, rng)),
        fault: line.what.draw(rng),
        lasts,
        name: line.name.clone(),
    }
}
