//! The longest time without service at one client: `client-outage`.

use super::client::Client;
use super::is_served;
use sim_core::outage::{End, Outage};
use sim_core::outcome::{Outcome, Samples};
use sim_core::requests::Call;
use sim_core::sites::Sites;
use sim_core::{Span, Time};
use std::cmp::Reverse;

const NAME: &str = "client-outage";

/// In a run without faults, a shorter wait is no outage.
const WITHOUT_FAULTS: Span = Span::secs(1);

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Gap {
    length: Span,
    never_ended: bool,
}

/// Adds the longest time without service at any client, and an outage that names the clients or sites that had one.
pub(super) fn add(
    clients: &[Client],
    sites: Option<&Sites>,
    has_faults: bool,
    outcome: &mut Outcome,
) {
    // Find the longest gap of each client. It is an outage if it is longer than a stall, or never ends.
    let mut longest = Gap::default();
    let mut outages = Vec::new();
    for client in clients {
        let mut limit = client.limits[0].max(client.limits[1]);
        if !has_faults {
            limit = limit.max(WITHOUT_FAULTS);
        }

        // A stale read is no service for a client that wants to write.
        let writes = Vec::from_iter(client.calls.iter().copied().filter(|call| !call.is_read));
        let [all, writes] = [&client.calls, &writes].map(|calls| longest_gap(client, calls, limit));
        let gap = all.and(writes);
        longest = longest.and(gap);
        if gap.length > limit || gap.never_ended {
            outages.push((gap, client.id));
        }
    }

    if longest.never_ended {
        outcome.add_open_wait(NAME, longest.length);
    } else {
        outcome.samples.insert(NAME.into(), Samples(vec![longest.length.0]));
    }

    outages.sort_by_key(|(gap, _)| Reverse(*gap));
    let Some(worst) = outages.iter().map(|(gap, _)| *gap).reduce(Gap::and) else { return };

    // Only those places are named that fared clearly worse than the best one.
    let best = outages.get(clients.len() - 1).map_or(Span::ZERO, |(gap, _)| gap.length);
    let mut places = Vec::new();
    for (gap, client) in &outages {
        let place = sites.map_or(client.to_string(), |sites| sites.site_of(*client).to_owned());
        if gap.length * 2 > best * 3 && !places.contains(&place) {
            places.push(place);
        }
    }

    let mut outage = Outage::default();
    outage.measure = NAME;
    outage.length = worst.length;
    outage.end = if worst.never_ended { End::Never } else { End::ByItself };
    outage.place = match places.len() {
        count @ 4.. if sites.is_none() => format!("{count} clients"),
        _ => {
            places.sort();
            sim_core::words::join(&places)
        }
    };
    outcome.outages.push(outage);
}

impl Gap {
    /// The longer one. It is only a lower bound if any of them never ended.
    fn and(self, other: Gap) -> Gap {
        Gap {
            length: self.length.max(other.length),
            never_ended: self.never_ended || other.never_ended,
        }
    }
}

/// The longest time from a request to the next service. A wait at the end of the run counts if it exceeds `limit`.
fn longest_gap(client: &Client, calls: &[Call], limit: Span) -> Gap {
    let window = &client.window;

    // Each service ends a gap.
    let mut ends =
        Vec::from_iter(calls.iter().filter(|call| is_served(call)).map(|call| call.ended.0));
    ends.sort_unstable();
    ends.push(Time::NEVER.0);

    let mut longest = Gap::default();
    let mut calls = calls.iter().peekable();
    let mut previous = window.start;
    let mut busy_until = Time::ZERO;
    for end in ends.into_iter().map(Time).filter(|end| *end > window.start) {
        // Take the calls up to this service. The gap starts with the first of them, or at once if an earlier call still
        // waits.
        let mut since = (busy_until > previous).then_some(previous);
        let mut pause = Span::ZERO;
        let mut count = 0;
        let mut has_stalled = false;
        while let Some(call) = calls.next_if(|call| call.called < end) {
            // After a single quick abort, the client's pause is no time without service.
            pause =
                if count == 1 && !has_stalled { call.called.since(busy_until) } else { Span::ZERO };
            count += 1;
            has_stalled |= client.has_stalled(call);

            since.get_or_insert(call.called.max(previous));
            busy_until = busy_until.max(call.ended);
        }
        previous = end;

        let Some(since) = since.filter(|since| *since < window.end) else { continue };
        let length = busy_until.min(end).since(since + pause);
        if end == Time::NEVER && length > limit {
            longest =
                longest.and(Gap { length: length.min(window.end - since), never_ended: true });
        } else {
            longest.length = longest.length.max(length);
        }
    }
    longest
}
