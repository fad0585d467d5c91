//! What a contender tolerates, and which of its waits are outages.

use crate::benchmark::{fastest, stall_limit};
use crate::run::{Case, Extras, Runner};
use sim_core::compared::Declared;
use sim_core::compared::service::Service;
use sim_core::fault::FaultKind;
use sim_core::outage::{Cause, End, Outage};
use sim_core::outcome::Outcome;
use sim_core::requests::Fate;
use sim_core::sites::Sites;
use sim_core::summary::Summary;
use sim_core::{NodeId, Span, SpanRange};

/// If the cluster has its quorum and its leader, it also lasts this long: under a fault, and without one.
const SHORTEST: [Span; 2] = [Span::millis(100), Span::secs(1)];
/// In a cluster up to this size, all sets of crashed nodes are tried.
const MAX_EXHAUSTIVE_NODES: u32 = 9;
/// Up to this size, only crashes of the first or the last nodes are tried.
const MAX_NODES: u32 = 128;

/// Returns the longest waits of a run with their causes, without the ordinary gaps between two answers.
pub(super) fn real_outages(
    waits: &[Outage],
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &Outcome,
    latency: Span,
) -> Vec<Outage> {
    let usual = usual_wait(case, outcome, latency);
    let mut all = waits.to_vec();
    all.retain_mut(|outage| {
        // Keep the outages of a benchmark, which has applied its own limit.
        if outage.measure == "client-outage" {
            return true;
        }
        if outage.length <= usual {
            return false;
        }
        // A far shorter wait was one for another timer, such as a back-off.
        if outage.cause == Cause::ElectionTimeout
            && timeout(runner).is_some_and(|it| outage.length * 3 < it * 2)
        {
            outage.cause = Cause::NoLeader;
        }
        // If the timeout was long over, the clients had not retried yet. In PBFT, only their retry starts the timers.
        let half = Span(outage.length.0 / 2);
        if outage.cause == Cause::ElectionTimeout
            && timeout(runner).is_some_and(|it| half * 2 > it * 3)
            && half <= case.scenario.clients.timeout
        {
            outage.cause = Cause::DeadNode;
        }
        // The engine does not see the end of an fsync for which nothing waits. So the disk must be able to be so slow.
        let is_disk_fast = case.scenario.costs.sync.to * 8 < outage.length;
        if outage.cause == Cause::SlowSync
            && is_disk_fast
            && !outage.behind.contains(&FaultKind::SlowDisk)
        {
            outage.cause = if outage.behind == [FaultKind::Loss] {
                Cause::LostMessages
            } else {
                Cause::Unknown
            };
        }
        correct_cause(outage, runner, case, outcome);

        // Clients that all wait for reads at one bad node show nothing about the cluster.
        if matches!(outage.cause, Cause::SlowSync | Cause::Unknown)
            && are_all_reading(outage, outcome)
        {
            outage.cause = Cause::BehindReads;
        }
        is_real_outage(outage, outcome, usual)
    });

    // Name the cause more exactly where only the writes had no quorum.
    for outage in &mut all {
        if outage.is_behind_reads && outage.cause == Cause::NoQuorum {
            outage.cause = Cause::BehindReads;
        }
    }

    // Count an endless outage only up to the healing, because each contender ends its runs at another time after it.
    for outage in &mut all {
        if outage.end == End::Never && outage.since < case.plan.heal {
            outage.length = outage.length.min(case.plan.heal - outage.since);
        }
    }
    all
}

/// Decides whether a wait that is longer than `usual` is an outage. With a quorum and a leader, it is one only if it is
/// long and the cluster has really stopped.
fn is_real_outage(outage: &Outage, outcome: &Outcome, usual: Span) -> bool {
    match outage.cause {
        Cause::NoQuorum | Cause::ElectionTimeout | Cause::NoLeader => true,
        Cause::DeadNode | Cause::Unknown if spares_a_client(outage, outcome, usual) => false,
        _ => outage.length >= SHORTEST[usize::from(!outage.has_fault)],
    }
}

/// Corrects the cause of an outage by asking the protocol whether any group of connected nodes was a quorum.
fn correct_cause(outage: &mut Outage, runner: &Runner<'_>, case: &Case<'_>, outcome: &Outcome) {
    let Some(groups) = outage.groups.take() else { return };
    let count = |name| outcome.counts.get(name).copied().unwrap_or(0);

    // A transaction needs its own nodes, and no quorum.
    if count("transactions") > 0 {
        outage.cause = outage.cause.min(Cause::MissingNode);
        return;
    }

    // Only the quorums of the first configuration are known.
    if count("reconfigurations") > 0 {
        return;
    }
    let has_majority = groups.iter().any(|group| 2 * group.len() > case.nodes as usize);
    match runner.protocol().quorums(&case.job(Extras::default()), &groups) {
        Some(answers) if !answers.contains(&true) => outage.cause = Cause::NoQuorum,
        None if !has_majority && outage.cause == Cause::DeadNode => outage.cause = Cause::Unknown,
        _ => {}
    }

    // With a quorum, a timer ends these waits. A fault that has ended before was not the cure.
    let is_one_timeout = outage.length * 4 <= case.scenario.clients.timeout * 5;
    let needs_no_healing = matches!(outage.cause, Cause::ElectionTimeout | Cause::NoLeader)
        || outage.cause == Cause::DeadNode && is_one_timeout;
    if needs_no_healing && outage.end == End::WithFault {
        outage.end = End::ByItself;
    }
}

/// Whether all requests that are open in the middle of a wait are reads.
fn are_all_reading(outage: &Outage, outcome: &Outcome) -> bool {
    let middle = outage.since + Span(outage.length.0 / 2);
    let calls = outcome.details.requests.calls.iter();
    let mut open = calls.filter(|call| call.called <= middle && middle < call.ended).peekable();
    open.peek().is_some() && open.all(|call| call.is_read)
}

/// The time after which a node gives up on a silent one.
fn timeout(runner: &Runner<'_>) -> Option<Span> {
    runner.protocol().contract(runner.options()).timeouts.first().map(|(_, time)| *time)
}

/// The longest wait that is no outage. `latency` is the median of the slower kind of request.
pub(super) fn usual_wait(case: &Case<'_>, outcome: &Outcome, latency: Span) -> Span {
    // Without a success, the latency is that of the requests which still wait.
    if outcome.counts.get("ok") == Some(&0) {
        return Span::ZERO;
    }
    stall_limit(
        fastest(&outcome.details.requests.calls),
        latency,
        case.scenario.network.longest_delay(),
    )
}

/// Whether a client was served as usual during this wait, and by the request that ended it. The cluster then worked,
/// and the wait is only the time in which that client sent no such request.
fn spares_a_client(outage: &Outage, outcome: &Outcome, usual: Span) -> bool {
    let calls = &outcome.details.requests.calls;
    let end = outage.since + outage.length;
    let Some(last) = calls.iter().find(|call| call.ended == end && call.fate == Fate::Succeeded)
    else {
        return false;
    };

    let mut during = calls.iter().filter(|call| {
        call.client == last.client && call.ended > outage.since && call.called < end
    });
    during.all(|call| call.fate == Fate::Succeeded && call.ended - call.called <= usual)
}

/// What a contender tolerates by design, and its timeouts that are shorter than a round trip. `times` are the
/// options that are times.
pub(super) fn declared(
    runner: &Runner<'_>,
    summary: &Summary,
    times: &[(String, String)],
) -> Declared {
    let protocol = runner.protocol();
    let contract = protocol.contract(runner.options());
    let mut declared = Declared::default();
    declared.fault_model = super::fault_model::of(runner);
    declared.escaped = escaped_faults(runner, summary);

    // The clients of a lock take turns, so their requests do not pile up.
    let clients = u64::from(summary.max_clients());
    declared.fills_pipeline = Service::of(summary) != Service::Lock
        && contract.pipeline.as_ref().is_some_and(|limits| limits.per_message <= clients);

    // Only a model whose options are the same in all seeds can say how many nodes may fail.
    let has_fixed_options = runner.scenario.swarm.draw(0).is_empty();
    if let Some(&nodes) = summary.nodes.first()
        && has_fixed_options
        && !protocol.info().is_foreign
    {
        declared.crashes = tolerated_crashes(runner, nodes);
        declared.fatal_sites = declared.crashes.and_then(|_| fatal_sites(runner, nodes));
        declared.byzantine_nodes = Some(contract.max_byzantine(nodes));
    }

    declared.timeout = timeout(runner);
    declared.round_trip = runner.scenario.network.longest_delay() * 2;
    declared.short_timeouts = timeouts(runner, summary, times);
    declared.short_timeouts.retain(|(_, time)| *time < declared.round_trip);
    declared
}

/// The timeouts that no note of the summary names yet, each with its key.
fn timeouts(
    runner: &Runner<'_>,
    summary: &Summary,
    times: &[(String, String)],
) -> Vec<(String, Span)> {
    let protocol = runner.protocol();
    let mut timeouts = Vec::new();
    if crate::summarize::slow_network::advice(runner, summary).is_none() {
        for (key, time) in protocol.contract(runner.options()).timeouts {
            timeouts.push((key.to_owned(), time));
        }
    }

    // A user's protocol need not declare its timeouts, so find them by their names.
    for (key, text) in times {
        if key == "clients.timeout" || key.ends_with("timeout") && !protocol.info().is_built_in {
            timeouts.extend(text.parse().map(|range: SpanRange| (key.clone(), range.from)));
        }
    }
    timeouts
}

/// The numbers of the written faults that had no effect in any run.
fn escaped_faults(runner: &Runner<'_>, summary: &Summary) -> Vec<u32> {
    let mut escaped = Vec::new();
    for line in &runner.scenario.faults {
        let misses = || summary.no_effect.iter().filter(|miss| miss.fault == Some(line.id));
        let has_always_missed = misses().map(|miss| miss.seeds).sum::<u64>() >= summary.seeds.run;

        // A fault that repeats can miss in each run and still hit, so no fault of its kind may have occurred.
        let has_kind =
            misses().any(|miss| summary.fault_counts.iter().any(|fault| fault.kind == miss.kind));
        if has_always_missed && (line.repeat.is_none() || !has_kind) {
            escaped.push(line.id);
        }
    }
    escaped
}

/// The sites without whose nodes no quorum is left.
fn fatal_sites(runner: &Runner<'_>, nodes: u32) -> Option<Vec<String>> {
    let sites = Sites::of(&runner.scenario.network)?;
    let others = |site: &String| {
        Vec::from_iter((0..nodes).map(NodeId).filter(|node| sites.site_of(*node) != site))
    };
    let groups = Vec::from_iter(sites.names.iter().map(others));

    let case = Case { nodes, ..runner.sample_case(0) };
    let answers = runner.protocol().quorums(&case.job(Extras::default()), &groups)?;
    let fatal = sites.names.iter().zip(answers).filter(|(_, is_quorum)| !is_quorum);
    Some(fatal.map(|(site, _)| site.clone()).collect())
}

/// One less than the fewest crashes that leave no quorum. None if the protocol promises nothing under crashes, has
/// no quorums, or has too many nodes to try.
fn tolerated_crashes(runner: &Runner<'_>, nodes: u32) -> Option<u32> {
    let group = |has: &dyn Fn(u32) -> bool| {
        Vec::from_iter((0..nodes).filter(|node| has(*node)).map(NodeId))
    };
    let promises = runner.protocol().contract(runner.options()).promises();
    if nodes > MAX_NODES
        || !promises.iter().any(|promise| {
            promise.property != "no-panic" && promise.under.contains(&FaultKind::Crash)
        })
    {
        return None;
    }

    let groups: Vec<Vec<NodeId>> = match nodes <= MAX_EXHAUSTIVE_NODES {
        true => (1..1u32 << nodes).map(|set| group(&|node| set >> node & 1 == 1)).collect(),
        false => (0..nodes)
            .flat_map(|end| [group(&|node| node <= end), group(&|node| node >= end)])
            .collect(),
    };

    // The largest group that is no quorum needs the fewest crashes.
    let case = Case { nodes, ..runner.sample_case(0) };
    let answers = runner.protocol().quorums(&case.job(Extras::default()), &groups)?;
    let too_small = groups.iter().zip(answers).filter(|(_, is_quorum)| !is_quorum);
    let largest = too_small.map(|(group, _)| group.len() as u32).max();
    (nodes - largest.unwrap_or(0)).checked_sub(1)
}
