//! Default faults that outlast the timeouts of a user's protocol. Its recovery time is all that is known about them.

use super::ClusterInfo;
use crate::format::{Nemesis, Scenario};
use sim_core::random::{Rng, Stream, key};
use sim_core::{Settings, Span, SpanRange};

/// The recovery time for which the default times between faults and the default duration were chosen.
const USUAL: Span = Span::secs(10);

/// The nemesis of a seed. In half of the seeds, default faults last up to the recovery time.
pub(crate) fn nemesis(
    usual: &Nemesis,
    scenario: &Scenario,
    cluster: &ClusterInfo<'_>,
    seed: u64,
) -> Nemesis {
    let mut nemesis = usual.clone();
    // The scenarios of built-in protocols and of programs have their own times.
    let is_own = !cluster.words.info().is_built_in
        && cluster.words.contract(cluster.options).external().is_none();
    let is_drawn = Rng::named(key(seed, Stream::Nemesis), u64::MAX - 32).below(2) == 0;
    if is_own && is_drawn && usual.lasts == Nemesis::default().lasts {
        let longest = recovery_time(scenario, cluster).min(scenario.duration);
        nemesis.lasts.to = longest.max(usual.lasts.to);
        if [Nemesis::default().every, Nemesis::swarm().every].contains(&usual.every) {
            nemesis.every = SpanRange { to: scaled(usual.every.to, longest), ..usual.every };
        }
    }
    nemesis
}

/// The duration that a scenario with a default duration needs for such faults.
pub fn duration(scenario: &Scenario, cluster: &ClusterInfo<'_>) -> Span {
    stretched(scenario.duration, recovery_time(scenario, cluster))
}

/// A default duration for a protocol with this recovery time: at most ten minutes.
pub(crate) fn stretched(duration: Span, recovery: Span) -> Span {
    scaled(duration, recovery).min(Span::secs(600))
}

fn scaled(time: Span, recovery: Span) -> Span {
    Span((time.0 / 10).saturating_mul(recovery.max(USUAL).0 / (USUAL.0 / 10)))
}

fn recovery_time(scenario: &Scenario, cluster: &ClusterInfo<'_>) -> Span {
    let Scenario { network, costs, clocks, recovery_time, .. } = scenario;
    let ClusterInfo { nodes, clients, .. } = *cluster;
    let settings =
        Settings { nodes, clients, network: network.clone(), costs: *costs, clocks: *clocks };
    recovery_time
        .unwrap_or_else(|| cluster.words.contract(cluster.options).recovery_time(&settings))
}
