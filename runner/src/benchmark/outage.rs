//! The longest time without service at one client: `client-outage`.

use super::client::Client;
use super::is_served;
use sim_core::outage::{End, Outage};
use sim_core::outcome::{Outcome, Samples};
use sim_core::requests::Call;
use sim_core::sites::Sites;
use sim_core::{NodeId, Span, Time};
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
pub(super) fn add(clients: &[Client], sites: Option<&Sites>, run: &Outcome, outcome: &mut Outcome) {
    let has_faults = run.faults.counts.iter().any(|(kind, _)| kind.lasts());

    // Find the longest gap of each client. It is an outage if it is longer than a stall, or never ends.
    let mut longest = Gap::default();
    let mut outages = Vec::new();
    for client in clients {
        let mut limit = client.limits[0].max(client.limits[1]);
        if !has_faults {
            limit = limit.max(WITHOUT_FAULTS);
        }

        // Measure the writes alone too, because a stale read is no service for a client that wants to write.
        let writes = Vec::from_iter(client.calls.iter().copied().filter(|call| !call.is_read));
        let gap =
            longest_gap(client, &client.calls, limit).and(longest_gap(client, &writes, limit));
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

    // Report one outage for all clients, with the length of the worst.
    outages.sort_by_key(|(gap, _)| Reverse(*gap));
    let Some(worst) = outages.iter().map(|(gap, _)| *gap).reduce(Gap::and) else { return };
    let mut outage = Outage::default();
    outage.measure = NAME;
    outage.length = worst.length;
    outage.end = if worst.never_ended { End::Never } else { End::ByItself };
    outage.place = name_places(&outages, clients.len(), sites);
    outcome.details.outages.push(outage);
}

/// Names the clients or sites that fared clearly worse than the best client. `outages` has the longest gap first.
fn name_places(outages: &[(Gap, NodeId)], clients: usize, sites: Option<&Sites>) -> String {
    // The best client is the last one. If it is not in the list, it had no outage.
    let best = outages.get(clients - 1).map_or(Span::ZERO, |(gap, _)| gap.length);

    let mut places = Vec::new();
    for (gap, client) in outages {
        let place = sites.map_or(client.to_string(), |sites| sites.site_of(*client).to_owned());
        let is_clearly_worse = gap.length * 2 > best * 3;
        if is_clearly_worse && !places.contains(&place) {
            places.push(place);
        }
    }

    if sites.is_none() && places.len() >= 4 {
        return format!("{} clients", places.len());
    }
    places.sort();
    sim_core::words::join(&places)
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

/// Returns the longest time from a request to the next served one. A wait at the end of the run counts as endless if it
/// exceeds `limit`.
fn longest_gap(client: &Client, calls: &[Call], limit: Span) -> Gap {
    let window = &client.window;

    let mut longest = Gap::default();
    let mut later_calls = calls;
    let mut previous_end = window.start;
    let mut busy_until = Time::ZERO;
    for end in gap_ends(calls, window.start) {
        // Take the calls that started before this gap ends.
        let count = later_calls.iter().take_while(|call| call.called < end).count();
        let (in_gap, rest) = later_calls.split_at(count);
        later_calls = rest;

        // Start the gap right after the previous one if an earlier call still waits, and otherwise at its first call.
        let start = if busy_until > previous_end {
            Some(previous_end)
        } else {
            in_gap.first().map(|call| call.called.max(previous_end))
        };

        // Do not count the client's pause after a single quick abort, because the service was not missing then.
        let pause = match in_gap {
            [abort, retry] if !client.has_stalled(abort) => {
                retry.called.since(busy_until.max(abort.ended))
            }
            _ => Span::ZERO,
        };
        busy_until = in_gap.iter().map(|call| call.ended).fold(busy_until, Time::max);
        previous_end = end;

        // Keep the longest of the gaps that start within the window.
        let Some(start) = start.filter(|start| *start < window.end) else { continue };
        let length = busy_until.min(end).since(start + pause);
        if end == Time::NEVER && length > limit {
            let endless = Gap { length: length.min(window.end - start), never_ended: true };
            longest = longest.and(endless);
        } else {
            longest.length = longest.length.max(length);
        }
    }
    longest
}

/// Returns the times after `start` at which a call was served, in order. `NEVER` follows as the end of the last gap.
fn gap_ends(calls: &[Call], start: Time) -> Vec<Time> {
    let mut ends =
        Vec::from_iter(calls.iter().filter(|call| is_served(call)).map(|call| call.ended));
    ends.sort_unstable();
    ends.push(Time::NEVER);
    ends.retain(|end| *end > start);
    ends
}
