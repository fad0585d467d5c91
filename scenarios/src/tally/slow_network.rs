//! The timeouts with which a protocol works on a network that is too slow for those of its scenario.

use crate::format::What;
use crate::run::Runner;
use sim_core::fault::Fault;
use sim_core::summary::Summary;
use sim_core::{Span, SpanRange};

/// A request goes to the leader, and from there to a majority, perhaps after an earlier one.
const CLIENT_TIMEOUT_IN_TRIPS: u64 = 4;
/// A client should outlast an election.
const CLIENT_PATIENCE_IN_TRIPS: u64 = 20;

/// Returns a note that suggests timeouts. None if the network is fast enough, or if the protocol suggests none.
pub(super) fn advice(runner: &Runner<'_>, summary: &Summary) -> Option<String> {
    let entry = runner.entry();
    let timeouts = entry.timeouts_in_trips(runner.options());
    if timeouts.is_empty() {
        return None;
    }

    let delay = longest_delay(runner, summary);
    if !is_too_slow(runner, summary, delay) {
        return None;
    }

    // The protocol states its timeouts in round trips.
    let trip = round_up(delay * 2);
    let mut settings = Vec::new();
    for (option, trips) in timeouts {
        let value = SpanRange { from: trip * *trips.start(), to: trip * *trips.end() };
        settings.push(format!("{}.{option}={value}", entry.name()));
    }

    // The clients may need more time as well.
    let clients = &runner.scenario.clients;
    for (key, written, needed) in [
        ("timeout", clients.timeout, trip * CLIENT_TIMEOUT_IN_TRIPS),
        ("patience", clients.patience, trip * CLIENT_PATIENCE_IN_TRIPS),
    ] {
        if clients.count > 0 && written < needed {
            settings.push(format!("clients.{key}={needed}"));
        }
    }

    Some(format!(
        "a round trip takes up to {}, which is too long for the timeouts. Add `--set {}`",
        (delay * 2).short(),
        settings.join(" --set ")
    ))
}

/// A written delay is meant to make timeouts expire, so it counts only if runs have flooded.
fn longest_delay(runner: &Runner<'_>, summary: &Summary) -> Span {
    let scenario = runner.scenario;
    let mut added = Span::ZERO;
    if summary.undecided.iter().any(|run| run.property == "no-panic") {
        for line in &scenario.faults {
            if let What::Fixed(Fault::Delay { by, .. } | Fault::Reorder { by, .. }) = &line.what {
                added = added.max(by.to);
            }
        }
    }
    scenario.network.longest_delay() + common::run::handling_time(&scenario.costs) + added
}

fn is_too_slow(runner: &Runner<'_>, summary: &Summary, delay: Span) -> bool {
    let entry = runner.entry();
    if let Some((bound, _)) = entry.delay_bound(runner.options()) {
        return delay > bound;
    }

    // Other protocols survive some late messages, so the runs must show the harm.
    let has_stalled = summary.broken.iter().any(|run| run.property == "live-again");
    let leaders = summary.measures.iter().find(|measure| measure.name == "elections");
    let has_no_leader = leaders.is_none_or(|leaders| leaders.max == 0);
    let timeouts = entry.timeouts(runner.options());
    let expires = timeouts.first().is_some_and(|(_, timeout)| delay * 2 > *timeout);
    expires && (has_stalled || has_no_leader)
}

/// A round time that is at least a tenth longer: 5s for 4s, and 200ms for 140ms.
fn round_up(time: Span) -> Span {
    let least = (time.0 + time.0 / 10).max(Span::millis(1).0);
    Span(least.next_multiple_of(10_u64.pow(least.ilog10())))
}
