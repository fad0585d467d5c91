//! Splits a run into situations: without faults, during each fault, and afterwards.
//!
//! A situation has an outage, which is its transition, and then a steady state. Latencies and throughput cover only the
//! steady state, so they do not depend on how long a fault lasts. A client reaches it with the first response to a
//! request that it has sent in the situation, for reads and for writes.

use super::{Measured, availability};
use crate::benchmark;
use crate::run::{Case, Runner};
use sim_core::compared::situation::{CLIENTS_SERVED, Phase, Situation};
use sim_core::latency::KINDS;
use sim_core::outage::{Cause, Outage};
use sim_core::outcome::Outcome;
use sim_core::requests::{Call, Fate, Period, Spent};
use sim_core::sites::Sites;
use sim_core::words::join;
use sim_core::{NodeId, Span, Time};
use std::ops::Range;

/// The figures of one situation in one run.
pub(super) struct Figures {
    pub phase: Phase,
    pub title: String,
    pub measured: Measured,
    pub outage: Option<Outage>,
}

/// A period of a run, within the time that is measured.
struct Part {
    time: Range<Time>,
    /// The index of its situation.
    situation: usize,
    has_faults: bool,
    clients: Vec<Progress>,
}

/// What one client has got in one period.
#[derive(Clone, Copy, Default)]
struct Progress {
    /// For writes and for reads: since when they are in the steady state.
    steady: [Option<Time>; 2],
    successes: u64,
    /// In the second half: whether a write and a read was served, and whether one failed or stalled.
    is_served: [bool; 2],
    has_suffered: [bool; 2],
}

/// What the periods of one situation add up to.
#[derive(Default)]
struct Sums {
    clients: Vec<ClientSums>,
    spent: Spent,
    asking: u64,
    served: u64,
}

#[derive(Clone, Default)]
struct ClientSums {
    /// Of writes, and of reads.
    latencies: [Vec<u64>; 2],
    successes: u64,
    time: Span,
}

/// The situations of a run. `latency` is the median of its slower kind of request.
pub(super) fn of_run(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &Outcome,
    latency: Span,
) -> Vec<Figures> {
    let scenario = &case.scenario;
    if scenario.clients.random(scenario.operations.as_deref()).next().is_none() {
        return Vec::new();
    }
    let requests = &outcome.details.requests;
    let usual = availability::usual_wait(case, outcome, latency);
    let (mut all, mut sums, mut parts) = split(runner, case, outcome);

    for call in &requests.calls {
        add_call(call, usual, &mut parts, &mut sums);
    }
    for part in &parts {
        add_part(part, &requests.stops, &mut sums[part.situation]);
    }

    for outage in availability::real_outages(&requests.course.waits, runner, case, outcome, latency)
    {
        let Some(part) = part_of(&outage, &parts) else { continue };
        let longest = &mut all[part.situation].outage;
        if longest.as_ref().is_none_or(|longest| longest.length < outage.length) {
            *longest = Some(outage);
        }
    }

    let sites = Sites::of(&scenario.network);
    for (figures, sums) in all.iter_mut().zip(&sums) {
        figures.measured = measure(sums, sites.as_ref());

        // If all requests are slow in a situation, the time between two responses is no outage.
        let medians = ["write-response-time.p50", "read-response-time.p50"];
        let slowest = medians.iter().filter_map(|name| figures.measured.get(*name)).max();
        figures.outage.take_if(|outage| {
            outage.cause == Cause::Unknown
                && slowest.is_some_and(|slow| outage.length.0 <= 2 * slow)
        });
        let outage = figures.outage.as_ref().map_or(0, |outage| outage.length.0);
        figures.measured.insert("unavailable.p50".into(), outage);
    }
    all
}

/// Adds the figures of one seed to the situations of its contender.
pub(super) fn add(situations: &mut Vec<Situation>, seed: u64, figures: Figures) {
    let Figures { phase, title, measured, outage } = figures;
    let index = situations.iter().position(|known| known.title == title).unwrap_or_else(|| {
        situations.push(Situation { phase, title, ..Situation::default() });
        situations.len() - 1
    });
    situations[index].measured.insert(seed, measured);
    situations[index].outages.insert(seed, Vec::from_iter(outage));
}

/// Cuts the periods of a run to the time that is measured, and finds the situation of each.
fn split(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &Outcome,
) -> (Vec<Figures>, Vec<Sums>, Vec<Part>) {
    let window = benchmark::window(case, outcome);
    let clients = case.scenario.clients.count as usize;
    let periods = &outcome.details.requests.course.periods;
    let (mut all, mut sums, mut parts) = (Vec::<Figures>::new(), Vec::new(), Vec::new());

    let mut had_faults = false;
    for (index, period) in periods.iter().enumerate() {
        let until = periods.get(index + 1).map_or(Time::NEVER, |next| next.from);
        let time = period.from.max(window.start)..until.min(window.end);
        had_faults |= !period.faults.is_empty();
        if time.is_empty() {
            continue;
        }

        let (phase, title) = name(period, had_faults, runner);
        let situation = all.iter().position(|known| known.title == title).unwrap_or(all.len());
        if situation == all.len() {
            all.push(Figures { phase, title, measured: Measured::new(), outage: None });
            sums.push(Sums { clients: vec![ClientSums::default(); clients], ..Sums::default() });
        }
        let spent = &mut sums[situation].spent;
        spent.successes += period.spent.successes;
        spent.messages += period.spent.messages;
        spent.bytes += period.spent.bytes;
        spent.syncs += period.spent.syncs;

        // The warm-up has been the transition to the time without faults.
        let steady = [(phase == Phase::Calm).then_some(time.start); 2];
        let clients = vec![Progress { steady, ..Progress::default() }; clients];
        parts.push(Part { time, situation, has_faults: !period.faults.is_empty(), clients });
    }
    (all, sums, parts)
}

/// A title leaves out the times and the rates of its faults, so that variants which differ in these share it.
fn name(period: &Period, had_faults: bool, runner: &Runner<'_>) -> (Phase, String) {
    let mut titles = Vec::new();
    for (id, _) in &period.faults {
        let Some(line) = runner.scenario.faults.iter().find(|line| line.id == *id) else {
            return (Phase::DuringRandom, "During random faults".into());
        };
        titles.push(scenarios::format::fault_title(&line.what, runner.protocol()));
    }
    titles.sort();
    titles.dedup();

    match (titles.is_empty(), had_faults) {
        (false, _) => (Phase::DuringWritten, format!("During {}", join(&titles))),
        (true, true) => (Phase::After, "After a fault".into()),
        (true, false) => (Phase::Calm, "Without faults".into()),
    }
}

/// Adds a request to the periods that it overlaps. The requests come in the order of their ends.
fn add_call(call: &Call, usual: Span, parts: &mut [Part], sums: &mut [Sums]) {
    let (client, kind) = (call.client.index(), usize::from(call.is_read));
    let is_served = matches!(call.fate, Fate::Succeeded | Fate::Refused);
    let latency = call.ended - call.called;

    let first = parts.partition_point(|part| part.time.end <= call.called);
    for part in &mut parts[first..] {
        let Range { start, end } = part.time;
        let Some(progress) = part.clients.get_mut(client).filter(|_| start < call.ended) else {
            return;
        };

        if call.ended.0 > start.0.midpoint(end.0) {
            progress.is_served[kind] |= is_served && call.ended <= end;

            // What happens to a request after the period is due to the next one.
            let has_failed = !is_served && call.fate != Fate::Open && call.ended <= end;
            progress.has_suffered[kind] |= has_failed || call.ended.min(end) - call.called > usual;
        }
        if !is_served || call.ended > end {
            continue;
        }

        let has_succeeded = call.fate == Fate::Succeeded;
        progress.successes += u64::from(has_succeeded && progress.steady != [None; 2]);
        match progress.steady[kind] {
            Some(since) if call.called >= since && has_succeeded => {
                sums[part.situation].clients[client].latencies[kind].push(latency.0);
            }
            None if call.called >= start => progress.steady[kind] = Some(call.ended),
            _ => {}
        }
    }
}

/// Adds the throughput of each client in a period, and whether it was served. A client that is down asks for nothing.
fn add_part(part: &Part, stops: &[(NodeId, Range<Time>)], sums: &mut Sums) {
    for (index, progress) in part.clients.iter().enumerate() {
        let since = progress.steady.iter().flatten().min().unwrap_or(&part.time.start);
        sums.clients[index].successes += progress.successes;
        sums.clients[index].time += part.time.end.since(*since);

        let was_down = stops.iter().any(|(client, stop)| {
            client.index() == index && stop.start < part.time.end && part.time.start < stop.end
        });
        let lacks = |kind: usize| progress.has_suffered[kind] && !progress.is_served[kind];
        let is_unserved = lacks(0) || lacks(1);
        if !was_down && (is_unserved || progress.is_served.contains(&true)) {
            sums.asking += 1;
            sums.served += u64::from(!is_unserved);
        }
    }
}

/// The period that has caused an outage. It can start just before its fault, and can outlast it.
fn part_of<'a>(outage: &Outage, parts: &'a [Part]) -> Option<&'a Part> {
    let end = outage.since + outage.length;
    let overlap = |part: &&Part| part.time.end.min(end).since(part.time.start.max(outage.since));
    let is_cause = |part: &&Part| {
        part.has_faults && overlap(part) * 2 >= outage.length.min(part.time.end - part.time.start)
    };
    let overlapping = parts.iter().filter(|part| overlap(part) > Span::ZERO);
    overlapping.clone().find(is_cause).or_else(|| overlapping.max_by_key(overlap))
}

/// The measures of a situation. They have the names of those for whole runs.
fn measure(sums: &Sums, sites: Option<&Sites>) -> Measured {
    let mut measured = Measured::new();
    let mut add = |name: &str, value: Option<u64>| {
        measured.extend(value.map(|value| (name.to_owned(), value)))
    };

    let latencies = |kinds: &[usize], site: Option<&String>| {
        let mut each = Vec::new();
        for (client, own) in (0..).map(NodeId::client).zip(&sums.clients) {
            if site.zip(sites).is_none_or(|(site, sites)| sites.site_of(client) == site) {
                each.push(
                    Vec::from_iter(kinds.iter().map(|kind| &own.latencies[*kind][..])).concat(),
                );
            }
        }
        sorted(each, sites.is_some())
    };
    let all = latencies(&[0, 1], None);
    add("response-time.p50", percentile(&all, 50));
    add("response-time.p99", percentile(&all, 99));
    add("write-response-time.p50", percentile(&latencies(&[0], None), 50));
    add("read-response-time.p50", percentile(&latencies(&[1], None), 50));
    for site in sites.iter().flat_map(|sites| &sites.names) {
        for (word, kinds) in [("requests", &[0, 1][..]), (KINDS[0], &[1]), (KINDS[1], &[0])] {
            add(
                &format!("response-time.{site} {word}"),
                percentile(&latencies(kinds, Some(site)), 50),
            );
        }
    }

    let rate = |own: &ClientSums| {
        (u128::from(own.successes) * 1_000 * u128::from(Span::secs(1).0)
            / u128::from(own.time.0.max(1))) as u64
    };
    add("goodput", Some(sums.clients.iter().map(rate).sum()));
    add(CLIENTS_SERVED, (sums.served * 1_000).checked_div(sums.asking));

    let Spent { successes, messages, bytes, syncs } = sums.spent;
    for (name, total) in
        [("messages-per-op", messages), ("bytes-per-op", bytes), ("syncs-per-op", syncs)]
    {
        add(name, (total * 1_000).checked_div(successes));
    }
    measured
}

/// Sorts the latencies of all clients. With `is_weighted`, those of a slow client are repeated, because a client near
/// the servers completes more requests.
fn sorted(mut each: Vec<Vec<u64>>, is_weighted: bool) -> Vec<u64> {
    let most = each.iter().map(Vec::len).max().unwrap_or(0);
    for own in each.iter_mut().filter(|own| is_weighted && !own.is_empty()) {
        *own = Vec::from_iter((0..most).map(|index| own[index * own.len() / most]));
    }
    let mut all = each.concat();
    all.sort_unstable();
    all
}

/// The smallest value that this percentage of all values does not exceed.
fn percentile(sorted: &[u64], percent: usize) -> Option<u64> {
    sorted.get((sorted.len() * percent).div_ceil(100).checked_sub(1)?).copied()
}
