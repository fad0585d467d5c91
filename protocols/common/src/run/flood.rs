//! Notices a run in which messages cause more and more messages. Such a run can use up the memory.

use super::findings::Findings;
use super::simulation::{Rules, Simulation};
use super::{Job, causes, highlights};
use sim_core::Span;
use sim_core::drive::timed::most_pending;
use sim_core::outcome::Verdict;

/// The number of events that may always wait at a node.
const BACKLOG: u64 = 30_000;
/// Each node and each request adds this many, because an overload by clients is no flood.
const PER_SOURCE: u64 = 16;
/// The limit grows by one in each period, because a paused or slow node collects heartbeats.
const PERIOD: Span = Span::millis(1);

/// Retries of clients are a flood too, once a node has this many events and needs this long after the faults for them.
const HOPELESS: (u64, Span) = (100_000, Span::secs(60));

pub(super) fn is_flooded(sim: &dyn Simulation, job: &Job<'_>, rules: &Rules) -> bool {
    let nodes = job.settings.nodes;
    let (env, measures) = (sim.environment(), &sim.observers().measures);
    let sources = u64::from(nodes) + measures.calls() + measures.retries();
    let most = BACKLOG + PER_SOURCE * sources + env.now().0 / PERIOD.0;
    // If timeouts expire before any answer can arrive, the messages pile up in the network instead.
    let is_too_slow =
        || rules.delay_bound.is_some_and(|(bound, _)| job.settings.network.longest_delay() > bound);
    let is_congested = sim.count_pending() as u64 > most / 4 + PER_SOURCE * u64::from(nodes).pow(2);
    is_congested && is_too_slow()
        || sim.count_pending() > most_pending(nodes as usize)
        || env.worst_backlog().is_some_and(|worst| {
            let is_hopeless =
                worst.events > HOPELESS.0 && worst.at + worst.work > job.plan.heal + HOPELESS.1;
            worst.events > most || is_hopeless && measures.retries() > measures.calls()
        })
}

impl Findings<'_> {
    /// Leaves the run undecided, through the one property that every run has.
    pub fn flood(&mut self) {
        let mut why = vec![format!(
            "the run was stopped at {}, because its messages multiply",
            Span(self.sim.environment().now().0).short()
        )];
        why.extend(highlights::overload(self.sim).map(|one| one.text));
        let delay = self.job.settings.network.longest_delay();
        match self.rules.delay_bound {
            Some((bound, option)) if delay > bound && !option.is_empty() => why.push(format!(
                "likely cause: `{option}` is too short for a round trip of {}",
                (delay * 2).short()
            )),
            _ => why.extend(causes::of_standstill(self.sim, self.job)),
        }
        let held = self
            .list
            .iter_mut()
            .find(|it| it.property == "no-panic" && it.verdict == Verdict::Holds);
        if let Some(finding) = held {
            (finding.verdict, finding.promised, finding.why) =
                (Verdict::Unknown, true, why.join("; "));
            finding.beyond.clear();
        }
    }
}
