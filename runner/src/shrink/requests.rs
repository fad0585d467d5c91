//! Ties each fault to the request that it has hit. After an edit of the program, its old time would miss that request.

use super::shrinker::Shrinker;
use scenarios::edit::each_list;
use scenarios::format::{FaultLine, Scenario, Wait};
use sim_core::cause::Hit;
use sim_core::fault::Target;
use sim_core::foreign::CRASH_POINT;
use sim_core::{Span, SpanRange};

/// The most faults that are tied one by one.
pub(super) const MAX_ALONE: usize = 4;

fn is_of(line: &FaultLine, hit: &Hit) -> bool {
    (line.id, line.nth) == (hit.fault.fault, hit.fault.nth)
}

/// Makes a fault wait for the request that it has hit. A fault that already waits for another kind of event stays.
fn tie(scenario: &mut Scenario, hit: &Hit) {
    let Some(line) = scenario.faults.iter_mut().find(|line| is_of(line, hit)) else { return };
    match &line.on {
        Some(on) if on.nth > 1 || !on.event.starts_with(CRASH_POINT) => return,
        Some(_) => {}
        None => each_list(line, &mut |targets| *targets = vec![Target::Node(hit.node)]),
    }

    let after = line.on.as_ref().map(|on| on.after).unwrap_or_default();
    let event = format!("{CRASH_POINT} {}", hit.point);
    line.on = Some(Wait { event, by: vec![Target::Node(hit.node)], nth: 1, after, before: false });

    // It waits from soon after the last such request, so the program can become faster or slower.
    let start = Span(hit.previous.0 + hit.at.since(hit.previous).0 / 4);
    line.at = SpanRange::exactly(start.min(line.at.from));
}

impl Shrinker<'_> {
    fn hit_requests(&self) -> Vec<Hit> {
        self.outcome.faults.hits.iter().filter(|hit| hit.request.is_some()).cloned().collect()
    }

    pub(super) fn tie_all_to_requests(&mut self) -> bool {
        let hits = self.hit_requests();
        self.keep_with(|scenario| hits.iter().for_each(|hit| tie(scenario, hit)))
    }

    /// Each fault moves a little when it is tied, and the later ones may then hit other requests.
    pub(super) fn tie_each_to_its_request(&mut self) {
        if !self.tie_all_to_requests() {
            for hit in self.hit_requests().iter().rev().take(MAX_ALONE) {
                self.keep_with(|scenario| tie(scenario, hit));
            }
        }
    }
}
