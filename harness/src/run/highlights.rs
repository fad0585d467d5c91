//! Events for the timeline of a run that can occur with every protocol: changes of the members, overload, slow
//! disks and links, and transactions in doubt.

use super::simulation::Simulation;
use super::{Job, causes};
use sim_core::environment::Backlog;
use sim_core::words::{count, join};
use sim_core::{CompactSort, Highlight, NodeSet, Span, Time};

/// A node with this much work in its queue is overloaded.
const OVERLOAD: Span = Span::millis(250);

/// The members with a vote, over time.
#[derive(Default)]
pub(super) struct Voters {
    /// The slot of the latest change.
    pub slot: u64,
    since: Vec<(Time, NodeSet)>,
}

impl Voters {
    pub(crate) fn observe(&mut self, at: Time, voters: Option<NodeSet>) {
        let is_new = |voters: &NodeSet| self.since.last().is_none_or(|(_, last)| last != voters);
        self.since.extend(voters.filter(is_new).map(|voters| (at, voters)));
    }
}

/// These events and those of the protocol's checks, in the order of time.
pub(super) fn all(sim: &dyn Simulation, job: &Job<'_>) -> Vec<Highlight> {
    let mut all = sim.highlights();
    all.extend(overload(sim));
    all.extend(causes::holdups(sim, job, false));
    all.extend(sim.observers().measures.highlights(sim.environment().now()));

    // Describe each change of the members by the nodes that it adds and removes.
    let names =
        |nodes: NodeSet| join(&nodes.iter().map(|node| node.to_string()).collect::<Vec<_>>());
    for pair in sim.observers().voters.since.windows(2) {
        let (_, old) = pair[0];
        let (at, new) = pair[1];
        let changes = [("adds", new.without(old)), ("removes", old.without(new))];
        let changes = changes.into_iter().filter(|(_, nodes)| !nodes.is_empty());
        let changes: Vec<String> =
            changes.map(|(verb, nodes)| format!("{verb} {}", names(nodes))).collect();
        let text =
            format!("the cluster {}; its members are now {}", changes.join(", and "), names(new));
        all.push(Highlight { at, text, kind: "changes of the members" });
    }

    all.compact_sort_by_key(|highlight| highlight.at);
    all
}

pub(super) fn long_backlog(sim: &dyn Simulation) -> Option<Backlog> {
    sim.environment().worst_backlog().filter(|worst| worst.work >= OVERLOAD && worst.events > 1)
}

/// The worst overload of the run.
pub(super) fn overload(sim: &dyn Simulation) -> Option<Highlight> {
    let Backlog { node, at, events, work } = long_backlog(sim)?;
    let events = count(events);
    let work = work.short();
    let mut text = format!(
        "{node} is overloaded: its backlog of {events} messages and requests takes {work} to handle"
    );
    if let retries @ 2.. = sim.observers().measures.retries() {
        text += &format!(", and the clients sent {} retries", count(retries));
    }
    Some(Highlight { at, text, kind: "overloads" })
}
