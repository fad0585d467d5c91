//! Names a timeout that is too short for the network, and suggests values that fit.

use crate::run::Runner;
use scenarios::format::What;
use sim_core::fault::Fault;
use sim_core::sites::Sites;
use sim_core::summary::Summary;
use sim_core::{NodeId, Span, SpanRange};
use std::collections::BTreeSet;

/// A request goes to the leader, and from there to a majority, perhaps after an earlier one.
const CLIENT_TIMEOUT_IN_TRIPS: u64 = 4;
/// A client should outlast an election.
const CLIENT_PATIENCE_IN_TRIPS: u64 = 20;

/// Returns a note on the timeouts, or None if the network is fast enough for them.
pub(crate) fn advice(runner: &Runner<'_>, summary: &Summary) -> Option<String> {
    let protocol = runner.protocol();
    let timeouts = protocol.contract(runner.options()).timeouts_in_trips;
    let delay = longest_delay(runner, summary);
    let is_stopped = !timeouts.is_empty() && is_too_slow(runner, summary, delay);
    if !is_stopped && !is_slowed_down(runner, summary) {
        return None;
    }

    let longest_trip = (delay * 2).short();
    let mut declared = protocol.contract(runner.options()).timeouts.into_iter();
    let problem = match declared.find(|(_, timeout)| *timeout < delay * 2) {
        Some((key, timeout)) => {
            format!(
                "`{key}` ({}) is shorter than a round trip (up to {longest_trip})",
                timeout.short()
            )
        }
        None => {
            format!("a round trip takes up to {longest_trip}, which is too long for the timeouts")
        }
    };
    if timeouts.is_empty() {
        return Some(format!("{problem}, so it can expire although nothing has failed; raise it"));
    }

    // The protocol states its timeouts in round trips.
    let trip = round_up(delay * 2);
    let mut settings = Vec::new();
    for (option, trips) in timeouts {
        let value = SpanRange { from: trip * *trips.start(), to: trip * *trips.end() };
        settings.push(format!("{}.{option}={value}", protocol.name()));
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

    let harm = if is_stopped { "" } else { ", so most elections fail and are repeated" };
    Some(format!("{problem}{harm}. Add `--set {}`", settings.join(" --set ")))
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
    scenario.network.longest_delay() + harness::run::handling_time(&scenario.costs) + added
}

fn is_too_slow(runner: &Runner<'_>, summary: &Summary, delay: Span) -> bool {
    let protocol = runner.protocol();
    if let Some((bound, _)) = protocol.contract(runner.options()).max_delay {
        return delay > bound;
    }

    // Other protocols survive some late messages, so the runs must show the harm.
    let has_stalled = summary.broken.iter().any(|run| run.property == "live-again");
    let leaders = summary.measures.iter().find(|measure| measure.name == "elections");
    let has_no_leader = leaders.is_none_or(|leaders| leaders.max == 0);
    let timeouts = protocol.contract(runner.options()).timeouts;
    let expires = timeouts.first().is_some_and(|(_, timeout)| delay * 2 > *timeout);
    expires && (has_stalled || has_no_leader)
}

/// Whether the protocol works, but its first timeout expires before the usual response of some node can arrive.
fn is_slowed_down(runner: &Runner<'_>, summary: &Summary) -> bool {
    let protocol = runner.protocol();
    let Some(&(_, timeout)) = protocol.contract(runner.options()).timeouts.first() else {
        return false;
    };
    let has_fixed_settings = runner.scenario.swarm.draw(0).is_empty();
    if !has_fixed_settings || protocol.contract(runner.options()).max_delay.is_some() {
        return false;
    }

    // An election needs only a majority, which may be near, so the runs must show that most campaigns have failed.
    let total = |name| summary.measure(name).map_or(0, |measure| measure.total);
    let campaigns = total("campaigns");
    let is_harmed = campaigns == 0 || campaigns > 2 * total("elections");
    is_harmed && timeout < usual_round_trip(runner, summary)
}

/// The usual round trip between the two nodes that are farthest apart.
fn usual_round_trip(runner: &Runner<'_>, summary: &Summary) -> Span {
    let network = &runner.scenario.network;
    let Some(sites) = Sites::of(network) else { return harness::run::median_round_trip(network) };

    let nodes = summary.nodes.iter().copied().max().unwrap_or(0);
    let indices = BTreeSet::from_iter((0..nodes).map(|node| sites.index_of(NodeId(node))));
    let mut longest = Span::ZERO;
    for &here in &indices {
        for &there in &indices {
            longest = longest.max(sites.delay(here, there).from + sites.delay(there, here).from);
        }
    }
    longest
}

/// A round time that is at least a tenth longer: 5s for 4s, and 200ms for 140ms.
fn round_up(time: Span) -> Span {
    let min = (time.0 + time.0 / 10).max(Span::millis(1).0);
    Span(min.next_multiple_of(10_u64.pow(min.ilog10())))
}
