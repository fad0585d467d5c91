//! Edits that make a scenario smaller or simpler. Shrinking tries them, and keeps those after which it still fails.

mod elements;
mod nodes;

pub use elements::Element;
pub use nodes::{each_list, named_nodes};

use crate::format::{Count, FaultLine, LineLasts, Scenario, What};
use sim_core::fault::Fault;
use sim_core::settings::{Clocks, NetworkSettings};
use sim_core::{Chance, Span, SpanRange, Time};

impl Scenario {
    /// The number of nodes; 0 if a seed or the protocol decides it.
    pub fn node_count(&self) -> u32 {
        match self.nodes {
            Count::N(nodes) => nodes,
            _ => 0,
        }
    }

    /// Makes all faults heal at this time, and removes those that would start later.
    pub fn end_at(&mut self, end: Span) {
        self.duration = end;
        self.faults.retain(|line| line.at.from <= end);
        if let Some(operations) = &mut self.operations
            && let Some(recovery_time) = self.recovery_time
        {
            operations.retain(|written| written.at.0 <= (end + recovery_time).0);
        }
    }

    /// Removes random network behaviour and all link faults except cuts and holds.
    pub fn calm_network(&mut self) {
        chances(&mut self.network).into_iter().for_each(|chance| *chance = Chance::NEVER);
        let is_hold = |what: &What| matches!(what, What::Fixed(Fault::Hold { .. }));
        self.faults.retain(|line| !line.what.kind().is_about_messages() || is_hold(&line.what));
    }

    /// Whether any client draws its requests.
    pub fn draws_operations(&self) -> bool {
        self.clients.count > 0 && (self.operations.is_none() || self.clients.others_random)
    }

    /// Whether random network behaviour or a fault affects single messages.
    pub fn disturbs_messages(&self) -> bool {
        let mut calm = self.clone();
        calm.calm_network();
        calm.network != self.network || calm.faults != self.faults
    }

    /// Whether clocks have errors without any fault.
    pub fn has_wrong_clocks(&self) -> bool {
        self.clocks != Clocks::default()
    }

    /// Changes the number of clients. Without any, their requests go too.
    pub fn set_clients(&mut self, count: u32) {
        self.clients.count = count;
        self.clients.guests = self.clients.guests.min(count);
        if count == 0 {
            self.clients.load = None;
            self.operations = None;
            self.subjects.iter_mut().for_each(|subject| subject.load = None);
        }
    }

    /// Adds a fault with an id of its own.
    pub fn add_fault(&mut self, line: FaultLine) {
        let id = crate::plan::first_random(self);
        self.faults.push(FaultLine { id, nth: 1, ..line });
    }

    /// The times at which something starts or ends, in nanoseconds.
    pub fn times(&self) -> Vec<u64> {
        let mut times = vec![self.duration.0];
        for line in &self.faults {
            times.push(line.at.from.0);
            times.extend(
                line.lasts.given().map(|lasts| (line.at.from + lasts).min(self.duration).0),
            );
        }
        times.extend(self.messages.iter().map(|message| message.at.0));
        times.extend(self.operations.iter().flatten().map(|operation| operation.at.0));
        times
    }

    /// Moves all these times. The function must keep their order.
    pub fn map_times(&mut self, moved: &dyn Fn(u64) -> u64) {
        for line in &mut self.faults {
            let start = moved(line.at.from.0);
            if let Some(lasts) = line.lasts.given() {
                let end = moved(line.at.from.0 + lasts.0);
                line.lasts = LineLasts::For(SpanRange::exactly(Span((end - start).max(1))));
            }
            line.at = SpanRange::exactly(Span(start));
        }

        for message in &mut self.messages {
            message.at = Time(moved(message.at.0));
        }
        for operation in self.operations.iter_mut().flatten() {
            operation.at = Time(moved(operation.at.0));
        }
        self.duration = Span(moved(self.duration.0).max(1)).in_tenths();
    }

    /// When the last fault starts.
    pub fn last_fault(&self) -> Option<Span> {
        self.faults.iter().map(|line| line.at.to).max()
    }

    /// Numbers faults by their place, which is the default.
    pub fn number_faults(&mut self) {
        for (id, line) in (1..).zip(&mut self.faults) {
            (line.id, line.nth) = (id, 1);
        }
    }
}

/// The random network behaviour.
pub fn chances(network: &mut NetworkSettings) -> [&mut Chance; 4] {
    let NetworkSettings { loss, duplicate, reorder, corrupt, .. } = network;
    [loss, duplicate, reorder, corrupt]
}

impl LineLasts {
    /// The longest time for which the fault lasts, if the scenario gives one.
    pub fn given(self) -> Option<Span> {
        match self {
            LineLasts::For(span) => Some(span.to),
            LineLasts::UntilHealed | LineLasts::Forever => None,
        }
    }
}
