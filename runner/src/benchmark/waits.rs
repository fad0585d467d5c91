//! How long each due request of a client waited.
//!
//! A client that waits for an answer sends nothing, so a long outage would give only one slow request. This is called
//! coordinated omission. As in HdrHistogram, a stall therefore also counts for the requests that were due during it.

use super::client::Client;
use super::is_answered;
use sim_core::requests::{Call, Fate};
use sim_core::{Span, Time};
use std::ops::Range;

#[derive(Clone, Copy)]
pub(super) struct Wait {
    pub is_read: bool,
    pub length: Span,
    /// None if the client was blocked, and never sent it.
    pub fate: Option<Fate>,
    /// Whether it got no answer, so that its length is only a lower bound.
    pub is_open: bool,
    /// Whether it was never sent, but would have been lost, so that even a short wait is a failure.
    pub is_lost: bool,
    /// Whether it took far longer than usual, or was due during such a request.
    pub has_stalled: bool,
}

/// Returns the waits of all requests of a client that were due in the window, whether it has sent them or not.
pub(super) fn of(client: &Client) -> Vec<Wait> {
    let window = &client.window;
    let kinds = [false, true].map(|is_read| Kind::of(client, is_read));
    let mut waits = Vec::new();
    let mut next_due = None;

    for (index, call) in client.calls.iter().enumerate() {
        // Skip requests after the window, and those that had just started when the run ended.
        let has_stalled = client.has_stalled(call);
        let has_just_started = call.fate == Fate::Open && !has_stalled;
        if call.called >= window.end || has_just_started {
            continue;
        }

        // Let a stalled request wait until its kind is served again, even if the client gives it up earlier.
        let is_open = !is_answered(call);
        let mut length = call.ended - call.called;
        if has_stalled {
            let due = call.called.max(window.start);
            (length, _) = kinds[usize::from(call.is_read)].wait(call, due, window);
        }
        waits.push(Wait {
            is_read: call.is_read,
            length,
            fate: Some(call.fate),
            is_open,
            is_lost: false,
            has_stalled,
        });

        // Add the requests that the client could not send during the stall. A schedule goes on from one stall to the
        // next, so that an outage has the same number of requests for any timeout.
        let scheduled = next_due.take().filter(|_| client.has_schedule);
        if has_stalled {
            let due = scheduled.unwrap_or(call.called.max(window.start));
            next_due = add_unsent(client, index, due, &kinds, &mut waits);
        }
    }
    waits
}

/// Adds the requests that were due while the call at this index blocked its client. That call was due at `start`.
/// Returns when the next request is due.
fn add_unsent(
    client: &Client,
    index: usize,
    start: Time,
    kinds: &[Kind; 2],
    waits: &mut Vec<Wait>,
) -> Option<Time> {
    let pace = client.pace?;
    let window = &client.window;
    let call = &client.calls[index];
    let same_kind = &kinds[usize::from(call.is_read)];
    let other_kind = &kinds[usize::from(!call.is_read)];

    // Look for a quick request of the other kind before the next stall, such as a local read in a partition.
    let later_calls = same_kind.after(call);
    let next_stall = later_calls.first().filter(|next| client.has_stalled(next));
    let quick_other = other_kind.after(call).first().filter(|next| {
        let is_quick = next.fate == Fate::Succeeded && !client.has_stalled(next);
        is_quick && next_stall.is_some_and(|stall| next.called < stall.called)
    });

    // Find the least that a request would have waited. If the next three are slow too, the service has become slow.
    let fastest_later = later_calls.iter().take(3).map(|next| next.ended - next.called).min();
    let min = fastest_later.unwrap_or(Span::ZERO).min(call.ended - call.called);

    // If this call got no response but the next one a quick response, the service came back at an unknown time between
    // them. Assume the middle. A client that does not retry would have lost the requests before that.
    let is_back = client.calls.get(index + 1).is_some_and(|next| !client.has_stalled(next));
    let loses = !client.retries && !is_answered(call) && is_back;
    let middle = call.called + Span((call.ended - call.called).0 / 2);
    let lost_until = if loses { middle } else { Time::ZERO };

    // Add one request at each step of the client's pace, until it could ask again.
    let next_call = client.calls.get(index + 1).map_or(Time::NEVER, |next| next.called);
    let mut due = start + pace;
    while due < call.ended.min(next_call).min(window.end) {
        // Take the kinds from the client's real calls in turn, so that reads and writes keep their shares.
        let is_read = client.calls[waits.len() % client.calls.len()].is_read;
        let (length, is_open) = match quick_other {
            Some(quick) if is_read != call.is_read => (quick.ended - quick.called, false),
            _ if is_answered(call) => ((call.ended - due).max(min), false),
            _ => same_kind.wait(call, due, window),
        };
        let is_lost = due < lost_until && !(quick_other.is_some() && is_read != call.is_read);
        waits.push(Wait { is_read, length, fate: None, is_open, is_lost, has_stalled: true });
        due = due + pace;
    }
    Some(due)
}

/// The reads or the writes of a client.
struct Kind {
    /// In the order of their starts.
    calls: Vec<Call>,
    /// The times at which they were served, in order.
    answers: Vec<u64>,
    /// The end of the last call.
    last_end: Time,
}

impl Kind {
    fn of(client: &Client, is_read: bool) -> Kind {
        let mut kind = Kind { calls: Vec::new(), answers: Vec::new(), last_end: Time::ZERO };
        let mut stalled_until = None;
        for call in &client.calls {
            if client.has_stalled(call) {
                stalled_until = stalled_until.max(Some(call.ended));
            } else if call.is_read == is_read && is_answered(call) {
                // The service may have been back since the end of the last stall.
                kind.answers.extend(
                    stalled_until.take().filter(|end| *end <= call.called).map(|end| end.0),
                );
            }

            // A later call of the other kind can keep the client from trying this kind again.
            kind.last_end = kind.last_end.max(call.ended);
            if call.is_read == is_read {
                kind.calls.push(*call);
                if is_answered(call) {
                    kind.answers.push(call.ended.0);
                }
            }
        }
        kind.answers.sort_unstable();
        kind
    }

    fn after(&self, call: &Call) -> &[Call] {
        &self.calls[self.calls.partition_point(|other| other.called <= call.called)..]
    }

    /// The wait of a request that was due during this call, and whether it never ended. If the call was given up, the
    /// wait lasts until the next answer. So it does not depend on the patience of the client.
    fn wait(&self, call: &Call, due: Time, window: &Range<Time>) -> (Span, bool) {
        if let Some(answer) =
            self.answers.get(self.answers.partition_point(|at| *at < call.ended.0))
        {
            return (Time(*answer).since(due), false);
        }

        // Runs end at different times after `duration`. The outage within it is a bound that all contenders share.
        let since = self.answers.last().map_or(window.start, |at| Time(*at)).min(due);
        (self.last_end.since(due).min(window.end.since(since)), true)
    }
}
