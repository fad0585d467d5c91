//! A clock that stands still while its client is down or paused. Such a time is no failure of the cluster.

use sim_core::requests::Requests;
use sim_core::{NodeId, Span, Time};
use std::ops::Range;

/// Each stop, with the length of all earlier ones.
pub(super) struct Clock(Vec<(Range<Time>, Span)>);

impl Clock {
    pub(crate) fn of(client: NodeId, requests: &Requests) -> Clock {
        let mut stops: Vec<(Range<Time>, Span)> = Vec::new();
        for (_, stop) in requests.stops.iter().filter(|(stopped, _)| *stopped == client) {
            let earlier = stops
                .last()
                .map_or(Span::ZERO, |(last, earlier)| *earlier + (last.end - last.start));
            stops.push((stop.clone(), earlier));
        }
        Clock(stops)
    }

    pub(crate) fn read(&self, at: Time) -> Time {
        let begun = self.0.partition_point(|(stop, _)| stop.start < at);
        match self.0[..begun].last() {
            Some((stop, earlier)) => Time(stop.start.0 - earlier.0) + at.since(stop.end),
            None => at,
        }
    }
}
