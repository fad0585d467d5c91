//! How much a cluster can carry. A few clients that wait for each response measure only their own pace, so short runs
//! without faults add clients until the throughput stops growing. An estimate from the load of a node would be wrong,
//! because batches make requests cheaper under load.

use super::Measured;
use super::probes::{Probed, Prober, only_fault};
use crate::run::Runner;
use sim_core::Span;
use sim_core::compared::Contender;
use sim_core::compared::median::{FEWEST, between};
use sim_core::compared::situation::Capacity;
use sim_core::settings::Costs;

/// Each step has this many times the clients of the one before it.
const STEP: u32 = 4;
/// The limits of a step. Some protocols and their checks need far more time for a request among many others.
const FEW_CLIENTS: u32 = 64;
const MANY_CLIENTS: u32 = 256;
const MOST_CLIENTS: u32 = 1_024;
/// A step lasts as long as this many requests of a client in the step before.
const ROUNDS: u64 = 24;
/// A resource is used up if it is busy for this percentage of the time.
const BUSY: u128 = 80;

/// The settings of one step, and its result in the first seed.
struct Step {
    clients: u32,
    settings: Vec<String>,
    run: Probed,
    goodput: u64,
}

pub(super) fn measure(contender: &Contender, prober: &mut Prober<'_, '_>) -> Option<Capacity> {
    let scenario = prober.runner.scenario;
    let calm = contender.without_faults()?;
    let median = |name| {
        let values =
            Vec::from_iter(calm.measured.values().filter_map(|run| run.get(name).copied()));
        (!values.is_empty()).then(|| between(values).median)
    };
    let own_goodput = median("goodput")?;
    let mut latency = Span(median("response-time.p50")?);

    // With the default costs, a limit can be very far. Its search then gets a twentieth of the comparison's requests.
    let has_costs =
        scenario.costs.message != Costs::default().message || scenario.network.bandwidth.is_some();
    let mut budget = if has_costs { u64::MAX } else { contender.summary.measure("ok")?.total / 20 };

    let mut best: Option<Step> = None;
    let mut limit = None;
    let mut clients = scenario.clients.count * STEP;
    for index in 0.. {
        let max = match (has_costs, index) {
            (_, 0) | (true, 1) => MOST_CLIENTS,
            (false, 1) => FEW_CLIENTS,
            _ => (budget / ROUNDS).min(MANY_CLIENTS.into()) as u32,
        };
        if clients > max {
            break;
        }
        let settings = settings(contender, prober.runner, clients, latency);
        let Some(run) = prober.run(contender, &settings, 0..1).pop() else { break };
        budget = budget.saturating_sub(run.outcome.counts.get("ok").copied().unwrap_or(0));
        let goodput = run.record.measured.get("goodput").copied().unwrap_or(0);
        latency = run.record.measured.get("latency.p50").map_or(latency, |median| Span(*median));

        // Concurrent writes can make each message larger, and the next step very slow.
        let bytes = run.record.measured.get("bytes-per-op").copied();
        let has_grown =
            bytes.zip(median("bytes-per-op")).is_some_and(|(now, before)| now > before * 2);

        let step = Step { clients, settings, run, goodput };

        // The first step is compared with the scenario's own run of the same seed, which has the same leader.
        let own = calm.measured.get(&step.run.outcome.seed).and_then(|run| run.get("goodput"));
        let before = best.as_ref().map(|best| best.goodput).or(own.copied());
        if before.is_some_and(|before| goodput * 4 < before * 5) {
            limit = Some(used_up(&step, prober.runner));
        }
        if best.as_ref().is_none_or(|best| best.goodput < goodput) {
            best = Some(step);
        }
        if limit.is_some() || has_grown && !has_costs {
            break;
        }
        clients *= STEP;
    }

    // Only a limit is worth further seeds, which a ratio needs.
    let best = best?;
    let mut runs = vec![best.run];
    if limit.is_some() && has_costs {
        runs.append(&mut prober.run(contender, &best.settings, 1..FEWEST));
    }

    let mut capacity = Capacity {
        limit,
        exceeds_clients: best.goodput * 4 >= own_goodput * 5,
        ..Capacity::default()
    };
    for Probed { outcome, record, .. } in runs {
        // Too many clients can overload a cluster that has carried the scenario's own.
        let own = calm.measured.get(&outcome.seed).and_then(|run| run.get("goodput"));
        let goodput = record.measured.get("goodput").max(own).copied().unwrap_or(0);
        capacity.measured.insert(outcome.seed, Measured::from([("goodput".to_owned(), goodput)]));
    }
    Some(capacity)
}

/// The settings of a short run with this many clients. Clients that wait for each response do not think.
fn settings(
    contender: &Contender,
    runner: &Runner<'_>,
    clients: u32,
    latency: Span,
) -> Vec<String> {
    let interval = runner.scenario.clients.interval;
    let start_up = Span(contender.summary.measure("start-up").map_or(0, |start| start.max));
    let duration = start_up + latency.max(interval.unwrap_or_default()) * ROUNDS;

    let mut all = vec![
        format!("duration={}ms", duration.0.div_ceil(Span::millis(10).0) * 10),
        only_fault(contender, runner, None),
        format!("clients.count={clients}"),
    ];
    all.extend(interval.is_none().then(|| "clients.think=0s".to_owned()));
    all
}

/// The resource that limits a step whose throughput has stopped growing.
fn used_up(step: &Step, runner: &Runner<'_>) -> String {
    let course = &step.run.outcome.details.requests.course;
    let is_busy =
        |nanoseconds: u128| nanoseconds * 100 >= u128::from(course.serving.0.max(1)) * BUSY;

    let (node, events) = course.busiest_node;
    if is_busy(u128::from(events) * u128::from(runner.scenario.costs.message.0)) {
        return format!("CPU of {node}");
    }
    let (sender, bytes) = course.busiest_link;
    let sends = |bandwidth: u64| {
        u128::from(bytes) * u128::from(Span::secs(1).0) / u128::from(bandwidth.max(1))
    };
    if runner.scenario.network.bandwidth.is_some_and(|bandwidth| is_busy(sends(bandwidth))) {
        return format!("a link of {sender}");
    }

    let protocol = runner.protocol();
    let pipeline = protocol.contract(runner.options()).pipeline;
    match pipeline.filter(|pipeline| pipeline.in_flight < step.clients.into()) {
        Some(pipeline) => format!("{}.{}", protocol.name(), pipeline.option),
        None => "requests wait for each other".to_owned(),
    }
}
