//! Notices a run in which messages cause more and more messages. Such a run can use up the memory.

use super::findings::Findings;
use super::simulation::{RunRules, Simulation};
use super::{Job, causes, highlights};
use sim_core::Span;
use sim_core::drive::timed::max_pending;
use sim_core::fault::FaultKind;
use sim_core::outcome::Verdict;

/// The number of events that may always wait at a node.
const BACKLOG: u64 = 30_000;
/// Each node and each request adds this many, because an overload by clients is no flood.
const PER_SOURCE: u64 = 16;
/// The limit grows by one in each period, because a paused or slow node collects heartbeats.
const PERIOD: Span = Span::millis(1);

/// Retries of clients are a flood too, once a node has this many events and needs this long after the faults for them.
const HOPELESS: (u64, Span) = (100_000, Span::secs(60));

/// So are retries at this rate per second, if they would add up to this number before the faults end.
const STORM: (u64, u64) = (100_000, 5_000_000);

/// Whether clients retry so often that the run would take minutes, because no answer can arrive before their timeout.
fn is_storm(sim: &dyn Simulation, job: &Job<'_>) -> bool {
    let retries = sim.observers().measures.retries();
    let now = sim.environment().now();
    let within = |nanos: u64| u128::from(retries) * u128::from(nanos) / u128::from(now.0.max(1));
    retries > STORM.1 / 10
        && within(Span::secs(1).0) > STORM.0.into()
        && within(job.plan.heal.max(now).0) > STORM.1.into()
        && causes::early_retries(sim, job).is_some()
}

/// Whether messages pile up in the network, because faults keep answers from a protocol that needs them in time. A
/// cluster can recover from a short fault, so the limit is higher than for a network that is always too slow.
fn is_congested_by_faults(sim: &dyn Simulation, job: &Job<'_>, rules: &RunRules) -> bool {
    let measures = &sim.observers().measures;
    let links = u64::from(job.settings.nodes).pow(2);
    let max = BACKLOG + PER_SOURCE * links + measures.calls() + measures.retries();

    let kinds = [FaultKind::Delay, FaultKind::Reorder, FaultKind::Loss, FaultKind::Corrupt];
    rules.delay_bound.is_some()
        && sim.count_pending() as u64 > max
        && kinds.iter().any(|kind| sim.environment().fault_counts().of(*kind) > 0)
}

/// Whether the run must stop, because messages or retries pile up in the network or at a node.
pub(super) fn is_flooded(sim: &dyn Simulation, job: &Job<'_>, rules: &RunRules) -> bool {
    let nodes = job.settings.nodes;
    let env = sim.environment();
    let measures = &sim.observers().measures;
    let sources = u64::from(nodes) + measures.calls() + measures.retries();
    let max = BACKLOG + PER_SOURCE * sources + env.now().0 / PERIOD.0;

    // If timeouts expire before any answer can arrive, the messages pile up in the network instead.
    let is_too_slow =
        || rules.delay_bound.is_some_and(|(bound, _)| job.settings.network.longest_delay() > bound);
    let is_congested = sim.count_pending() as u64 > max / 4 + PER_SOURCE * u64::from(nodes).pow(2);

    is_congested && is_too_slow()
        || is_congested_by_faults(sim, job, rules)
        || is_storm(sim, job)
        || sim.count_pending() > max_pending(nodes as usize)
        || env.worst_backlog().is_some_and(|worst| {
            let is_hopeless =
                worst.events > HOPELESS.0 && worst.at + worst.work > job.plan.heal + HOPELESS.1;
            worst.events > max || is_hopeless && measures.retries() > measures.calls()
        })
}

impl Findings<'_> {
    /// Leaves the run undecided, through the one property that every run has.
    pub(crate) fn flood(&mut self) {
        let mut why = vec![format!(
            "the run was stopped at {}, because its messages multiply",
            Span(self.sim.environment().now().0).short()
        )];
        why.extend(highlights::overload(self.sim).map(|overload| overload.text));
        let delay = self.job.settings.network.longest_delay();
        match self.sim.contract().max_delay {
            Some((bound, option)) if delay > bound && !option.is_empty() => why.push(format!(
                "likely cause: `{option}` is too short for a round trip of {}",
                (delay * 2).short()
            )),
            _ => why.extend(causes::of_standstill(self.sim, self.job)),
        }

        let held = self
            .list
            .iter_mut()
            .find(|finding| finding.property == "no-panic" && finding.verdict == Verdict::Holds);
        if let Some(finding) = held {
            finding.verdict = Verdict::Unknown;
            finding.promised = true;
            finding.reason = why.join("; ").into();
            finding.uncovered_faults.clear();
        }
    }
}
