//! The requests of one client, and what is usual for them.

use super::clock::Clock;
use super::{Habits, is_answered, median};
use crate::run::Case;
use scenarios::format::Scenario;
use sim_core::requests::{Call, Fate, Requests};
use sim_core::{NodeId, Span, Time};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A stall lasts more than this many times the median latency.
const LATENCIES: u64 = 4;
/// If most requests are slow, their median says nothing. A second and this many message delays are then a stall.
const DELAYS: u64 = 16;
/// A client stalls for at least this time, and for two round trips.
const SHORTEST: Span = Span::millis(100);
/// This many successes, one after the other, show that a service is slow by design.
const FEWEST: usize = 5;
/// A run counts at most this many unsent requests. This limits its memory.
const MAX_UNSENT: u64 = 2_000_000;

/// All its times are those of its [`Clock`].
pub(super) struct Client {
    pub id: NodeId,
    /// Those that end after the warm-up, in the order of their starts.
    pub calls: Vec<Call>,
    /// The time that is measured.
    pub window: Range<Time>,
    /// For writes and for reads: a longer wait is a stall.
    pub limits: [Span; 2],
    /// The mean time between two requests without a stall. None if it sends the same requests despite a stall.
    pub pace: Option<Span>,
    /// Whether `clients.interval` says when its requests are due, instead of the end of the previous one.
    pub has_schedule: bool,
    /// Whether it sends a request again if it gets no response.
    pub retries: bool,
}

/// The longest wait that is still usual, beside these latencies of successful requests.
pub(crate) fn stall_limit(fastest: Span, median: Span, delay: Span) -> Span {
    let always = Span::secs(1).max(delay * DELAYS).max(fastest * LATENCIES);
    (median * LATENCIES).min(always)
}

/// How long the service needs at best, such as for the steps of a saga. Zero if too few requests show this.
pub(crate) fn fastest(calls: &[Call]) -> Span {
    let successes = calls.iter().filter(|call| call.fate == Fate::Succeeded);
    let fastest = successes.clone().map(|call| call.ended - call.called).min().unwrap_or_default();

    // Requests that waited for the same outage show nothing.
    let mut in_a_row = 0;
    let mut free_since = Time::ZERO;
    for call in successes {
        if call.called >= free_since {
            in_a_row += 1;
            free_since = call.ended;
        }
    }
    if in_a_row >= FEWEST { fastest } else { Span::ZERO }
}

impl Client {
    /// Returns the clients that have requests in the window, each with its limits for a stall and its usual pace.
    pub(crate) fn all(
        case: &Case<'_>,
        habits: Habits,
        requests: &Requests,
        window: &Range<Time>,
    ) -> Vec<Client> {
        let Scenario { clients, network, operations, .. } = case.scenario.as_ref();
        let mut by_client: BTreeMap<NodeId, Vec<Call>> = BTreeMap::new();
        for call in requests.calls.iter().filter(|call| call.ended > window.start) {
            by_client.entry(call.client).or_default().push(*call);
        }

        // Give each client a limit for writes and one for reads. A request that takes longer has stalled.
        let delay = network.longest_delay();
        let fastest = fastest(&requests.calls);
        let mut all = Vec::new();
        for (id, calls) in by_client {
            let limits = [false, true]
                .map(|is_read| limit(&calls, is_read, fastest, delay).min(habits.patience));
            let mut client = Client::new(id, calls, limits, &Clock::of(id, requests), window);
            let load_end = if habits.ends_with_checks { client.window.end } else { Time::NEVER };
            client.pace = clients.interval.or_else(|| client.mean_gap(load_end));
            client.has_schedule = clients.interval.is_some();
            client.retries = habits.retries;
            all.push(client);
        }

        // Find the usual pace, which is the time between two requests. A client that was never served takes it.
        let paces = Vec::from_iter(all.iter().filter_map(|client| Some(client.pace?.0)));
        let common_pace = median(paces).unwrap_or(clients.think.to + delay * 2);
        let min_pace = Span(window.end.0 / MAX_UNSENT * all.len() as u64 + 1);

        // Give a pace only to clients that wait for each answer, because a stall blocks no others.
        let with_load =
            BTreeSet::from_iter(clients.random(operations.as_deref()).map(NodeId::client));
        for client in &mut all {
            let can_block = habits.blocks && with_load.contains(&client.id);
            let pace = client.pace.unwrap_or(common_pace).max(min_pace);
            client.pace = if can_block { Some(pace) } else { None };
        }
        all
    }

    fn new(
        id: NodeId,
        mut calls: Vec<Call>,
        limits: [Span; 2],
        clock: &Clock,
        window: &Range<Time>,
    ) -> Client {
        calls.sort_by_key(|call| call.called);
        calls.retain_mut(|call| {
            let whole = call.ended - call.called;
            call.called = clock.read(call.called);
            call.ended = clock.read(call.ended);

            // A stop can end a request before the cluster has had the time to answer.
            let waited = call.ended - call.called;
            is_answered(call) || waited == whole || waited > limits[usize::from(call.is_read)]
        });

        let window = clock.read(window.start)..clock.read(window.end);
        Client { id, calls, window, limits, pace: None, has_schedule: false, retries: true }
    }

    pub(crate) fn has_stalled(&self, call: &Call) -> bool {
        call.fate == Fate::GivenUp
            || call.ended.0 - call.called.0 > self.limits[call.is_read as usize].0
    }

    /// The mean time between two requests that start before `end`, if the first one has not stalled.
    fn mean_gap(&self, end: Time) -> Option<Span> {
        let mut total = 0;
        let mut gaps = 0;
        for pair in self.calls.windows(2).take_while(|pair| pair[1].called < end) {
            if is_answered(&pair[0]) && !self.has_stalled(&pair[0]) {
                total += pair[1].called.0 - pair[0].called.0;
                gaps += 1;
            }
        }
        total.checked_div(gaps).map(Span)
    }
}

/// The longest usual wait for the reads or the writes among these calls.
fn limit(calls: &[Call], is_read: bool, fastest: Span, delay: Span) -> Span {
    let mut latencies = Vec::new();
    for call in calls {
        if call.fate == Fate::Succeeded && call.is_read == is_read {
            latencies.push(call.ended.0 - call.called.0);
        }
    }

    stall_limit(fastest, median(latencies).unwrap_or_default(), delay).max(SHORTEST).max(delay * 4)
}
