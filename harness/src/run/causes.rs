//! What can keep a correct cluster from working: a disk, a link or a network that is too slow for its timeouts.

use super::simulation::Simulation;
use crate::Job;
use sim_core::environment::Holdup;
use sim_core::foreign::Delays;
use sim_core::settings::NetworkSettings;
use sim_core::{CompactSort, Highlight, Rng, Span, SpanRange};

/// The shortest timeout of a run, with its key.
struct Timeout {
    key: String,
    range: SpanRange,
}

impl Timeout {
    fn shortest(sim: &dyn Simulation, job: &Job<'_>) -> Option<Timeout> {
        let own = sim.options().into_iter().filter_map(|(key, value)| {
            let range = value.as_str().filter(|_| key.ends_with("timeout"))?.parse().ok()?;
            Some(Timeout { key, range })
        });
        let own = own.filter(|timeout| timeout.range.from > Span::ZERO);
        // Clients ask again, so their timeout explains less than one of the protocol.
        own.min_by_key(|timeout| timeout.range.from).or_else(|| {
            let timeout = job.clients.as_ref()?.timeout;
            let range = SpanRange { from: timeout, to: timeout };
            Some(Timeout { key: "clients.timeout".to_owned(), range })
        })
    }

    /// How a time compares with it. None if it is harmless. Many steps of a protocol wait twice, so half of the
    /// timeout is enough if the run shows that it `expires`.
    fn compare(&self, takes: Span, expires: bool) -> Option<String> {
        let Timeout { key, range } = self;
        let how = if takes > range.from { "longer than" } else { "more than half of" };
        (takes > range.from || expires && takes * 2 > range.from)
            .then(|| format!("{}, {how} `{key}` ({range})", takes.short()))
    }
}

/// Whether nodes have started election after election since all faults healed.
fn keeps_timing_out(sim: &dyn Simulation) -> bool {
    sim.observers().measures.campaigns_after_heal() >= 3
}

/// The slowest disk and the slowest link, of the whole run or of the time after all faults had healed.
pub(super) fn holdups(sim: &dyn Simulation, job: &Job<'_>, after_faults: bool) -> Vec<Highlight> {
    let Some(timeout) = Timeout::shortest(sim, job) else { return Vec::new() };
    let describe = |Holdup { node, to, at, takes, .. }| {
        let takes = timeout.compare(takes, !after_faults || keeps_timing_out(sim))?;
        let (kind, text) = match to {
            None => ("slow syncs", format!("the disk of {node} is slow: a sync takes {takes}")),
            Some(to) => (
                "slow links",
                format!(
                    "the link from {node} to {to} has too little `bandwidth`: a message takes {takes}"
                ),
            ),
        };
        Some(Highlight { at, text, kind })
    };
    sim.environment().holdups(after_faults).into_iter().filter_map(describe).collect()
}

/// The median time of a message and its answer.
fn round_trip(job: &Job<'_>) -> Span {
    median_round_trip(&job.settings.network) + job.settings.costs.message
}

/// The median time that a message and its answer spend in a network without sites.
pub fn median_round_trip(network: &NetworkSettings) -> Span {
    // Not every distribution has a formula for its median.
    let delays = Delays::of(network);
    let mut rng = Rng::at(0);
    let mut trips = [0; 101].map(|_| (delays.draw(&mut rng) + delays.draw(&mut rng)).0);
    trips.compact_sort_by(Ord::cmp);
    Span(trips[trips.len() / 2])
}

/// Says so if clients repeat their requests before an answer can arrive.
pub(super) fn early_retries(sim: &dyn Simulation, job: &Job<'_>) -> Option<String> {
    let measures = &sim.observers().measures;
    let timeout =
        job.clients.as_ref().filter(|_| 2 * measures.retries() > measures.calls())?.timeout;
    let trip = round_trip(job);
    (timeout < trip).then(|| {
        let trip = trip.short();
        format!(
            "`clients.timeout` ({timeout}) is shorter than a round trip of about {trip}, so \
             clients repeat most requests"
        )
    })
}

/// Why the cluster may not have recovered after all faults had healed.
pub(super) fn of_standstill(sim: &dyn Simulation, job: &Job<'_>) -> Vec<String> {
    let mut all: Vec<String> =
        holdups(sim, job, true).into_iter().map(|holdup| holdup.text).collect();
    if let Some(timeout) = Timeout::shortest(sim, job).filter(|_| keeps_timing_out(sim)) {
        let trip = match &job.settings.network {
            network if network.has_sites() => network.longest_delay() * 2,
            _ => round_trip(job),
        };
        let takes = timeout.compare(trip, false);
        all.extend(
            takes.map(|takes| format!("the network is slow: a round trip takes about {takes}")),
        );
    }
    all.extend(early_retries(sim, job));
    all.extend(sim.observers().measures.in_doubt());
    all
}
