//! Speed and availability as a load generator measures them: after a warm-up, with each request, and from the time at
//! which a request was due.
//!
//! | module | content |
//! |---|---|
//! | `window` | the time that is measured |
//! | `habits` | whether a stall blocks the clients, and when they give up |
//! | `client` | the requests of one client, and what is usual for them |
//! | `clock` | the time in which a client runs |
//! | `waits` | how long each due request waited, also one that a blocked client never sent |
//! | `outage` | the longest time without service at one client |
//! | `overload` | whether requests came faster than they were answered |

mod client;
mod clock;
mod habits;
mod outage;
mod overload;
mod waits;
mod window;

pub(crate) use client::{fastest, stall_limit};
pub(crate) use habits::Habits;
pub(crate) use window::of as window;

use crate::run::Case;
use client::Client;
use sim_core::latency::KINDS;
use sim_core::outcome::Outcome;
use sim_core::requests::{Call, Fate};
use sim_core::sites::Sites;
use sim_core::{Span, Time};
use std::ops::Range;
use waits::Wait;

/// A run has these measures only if they are asked for, because a search does not need them.
const MEASURES: [&str; 8] = [
    "response-time",
    "read-response-time",
    "write-response-time",
    "goodput",
    "success-rate",
    "abort-rate",
    "refusal-rate",
    "client-outage",
];

/// The name may have a statistic.
pub(crate) fn has_measure(name: &str) -> bool {
    name.split('.').next().is_some_and(|name| MEASURES.contains(&name))
}

/// Adds the measures to the outcome of a run.
pub(crate) fn add(case: &Case<'_>, habits: Habits, outcome: &mut Outcome) {
    let mut window = window::of(case, outcome);
    let mut clients = Client::all(case, habits, &outcome.details.requests, &window);
    if window.is_empty() || clients.is_empty() {
        return;
    }

    // Measure the speed. The measures are collected apart from the outcome until the end.
    let sites = Sites::of(&case.scenario.network);
    let mut waits_by_client = weighted_waits(&clients, sites.is_some());
    let mut measured = Outcome::default();
    for (client, waits) in clients.iter().zip(&waits_by_client) {
        let site = sites.as_ref().map(|sites| sites.site_of(client.id));
        add_response_times(waits, site, &mut measured);
    }
    measured.counts.insert("goodput".into(), goodput(&outcome.details.requests.calls, &window));
    overload::add(case, &window, outcome);

    // Measure the availability. Include the start-up if it was slow, because clients had no service during it.
    if window::has_slow_start(outcome, &window) {
        window.start = Time::ZERO;
        clients = Client::all(case, habits, &outcome.details.requests, &window);
        waits_by_client = weighted_waits(&clients, sites.is_some());
    }
    add_shares(&waits_by_client.concat(), habits.patience, &mut measured);
    outage::add(&clients, sites.as_ref(), outcome, &mut measured);

    move_measures(measured, outcome);
}

/// Adds only `client-outage`, which costs far less than the others.
pub(crate) fn add_client_outage(case: &Case<'_>, habits: Habits, outcome: &mut Outcome) {
    let mut window = window::of(case, outcome);
    if window::has_slow_start(outcome, &window) {
        window.start = Time::ZERO;
    }
    let clients = Client::all(case, habits, &outcome.details.requests, &window);
    if window.is_empty() || clients.is_empty() {
        return;
    }

    let mut measured = Outcome::default();
    outage::add(&clients, Sites::of(&case.scenario.network).as_ref(), outcome, &mut measured);
    move_measures(measured, outcome);
}

/// Moves the measures into the outcome, except those for which the protocol has its own measure of the same name.
fn move_measures(mut measured: Outcome, outcome: &mut Outcome) {
    for own in &outcome.details.own_measures {
        measured.counts.remove(own.measure.name);
        measured.samples.remove(own.measure.name);
        measured.details.open_waits.remove(own.measure.name);
    }

    outcome.counts.append(&mut measured.counts);
    outcome.samples.append(&mut measured.samples);
    outcome.details.open_waits.append(&mut measured.details.open_waits);
    outcome.details.outages.append(&mut measured.details.outages);
}

/// The waits of each client. One that waits for each answer sends more requests from a fast site, so those of the
/// slower ones are repeated.
fn weighted_waits(clients: &[Client], has_sites: bool) -> Vec<Vec<Wait>> {
    let mut each = Vec::from_iter(clients.iter().map(waits::of));

    let max = each.iter().map(Vec::len).max().unwrap_or(0) as u64;
    for (client, waits) in clients.iter().zip(&mut each) {
        let count = waits.len() as u64;
        if has_sites && client.pace.is_some() && count > 0 {
            *waits = Vec::from_iter((0..max).map(|index| waits[(index * count / max) as usize]));
        }
    }
    each
}

/// Adds the waits of one client. The samples of its site are called like `response-time.asia reads`.
fn add_response_times(waits: &[Wait], site: Option<&str>, outcome: &mut Outcome) {
    let kinds = [(true, "read-response-time", KINDS[0]), (false, "write-response-time", KINDS[1])];
    for (is_read, measure, kind) in kinds {
        // Collect the lengths of all waits, and of those without an answer.
        let mut lengths = Vec::new();
        let mut open = Vec::new();
        for wait in waits.iter().filter(|wait| wait.is_read == is_read) {
            // Skip quick errors, because they would make the service seem fast.
            let is_quick_error = !wait.has_stalled && wait.fate != Some(Fate::Succeeded);
            if is_quick_error {
                continue;
            }

            lengths.push(wait.length.0);
            if wait.is_open {
                open.push(wait.length.0);
            }
        }
        if lengths.is_empty() {
            continue;
        }

        // Record them under the name for all requests and the name for this kind, and again for the client's site.
        let mut names = vec!["response-time".to_owned(), measure.to_owned()];
        if let Some(site) = site {
            names.extend([
                format!("response-time.{site} requests"),
                format!("response-time.{site} {kind}"),
            ]);
        }
        for name in names {
            if !open.is_empty() {
                outcome.details.open_waits.entry(name.clone()).or_default().0.extend(&open);
            }
            outcome.samples.entry(name).or_default().0.extend(&lengths);
        }
    }
}

/// Adds the shares of the requests that succeeded, were aborted and were refused. An unsent request fails if it would
/// have waited too long. The other unsent ones get the shares of the answered ones.
fn add_shares(waits: &[Wait], patience: Span, outcome: &mut Outcome) {
    if waits.is_empty() {
        return;
    }

    let mut in_time = 0_u128;
    let mut answers = [0_u128; 3];
    for wait in waits {
        let is_in_time = wait.fate.is_some() || (!wait.is_lost && wait.length <= patience);
        in_time += u128::from(!wait.is_open && is_in_time);
        match wait.fate {
            Some(Fate::Succeeded) => answers[0] += 1,
            Some(Fate::Aborted) => answers[1] += 1,
            Some(Fate::Refused) => answers[2] += 1,
            _ => {}
        }
    }

    // The rounding never hides a failure.
    let whole = waits.len() as u128 * answers.iter().sum::<u128>().max(1);
    let [succeeded, aborted, refused] = answers.map(|count| 1_000 * count * in_time);
    outcome.counts.insert("success-rate".into(), (succeeded / whole) as u64);
    outcome.counts.insert("abort-rate".into(), aborted.div_ceil(whole) as u64);
    outcome.counts.insert("refusal-rate".into(), refused.div_ceil(whole) as u64);
}

/// Successes per second, in thousandths.
fn goodput(calls: &[Call], window: &Range<Time>) -> u64 {
    let counts = |call: &&Call| {
        call.fate == Fate::Succeeded && window.start < call.ended && call.ended <= window.end
    };
    let successes = calls.iter().filter(counts).count() as u128;
    (successes * 1_000 * u128::from(Span::secs(1).0) / u128::from((window.end - window.start).0))
        as u64
}

/// Whether the service has done its job. A refusal by the application is a right answer.
fn is_served(call: &Call) -> bool {
    matches!(call.fate, Fate::Succeeded | Fate::Refused)
}

fn is_answered(call: &Call) -> bool {
    !matches!(call.fate, Fate::GivenUp | Fate::Open)
}

fn median(mut values: Vec<u64>) -> Option<Span> {
    let middle = values.len().checked_sub(1)? / 2;
    values.sort_unstable();
    Some(Span(values[middle]))
}
