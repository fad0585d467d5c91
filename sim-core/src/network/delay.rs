//! The delay of messages without faults.

use super::log_normal::LogNormal;
use crate::random::Rng;
use crate::settings::{Delay, NetworkSettings};
use crate::time::{Span, SpanRange};
use crate::topology::Topology;

/// The delays of a link that no fault affects, such as that to a service outside the cluster.
#[derive(Clone, Debug)]
pub struct Delays(Sampler);

impl Delays {
    /// The delays of a network. With several sites, they are those inside the first one.
    pub fn of(network: &NetworkSettings) -> Delays {
        let topology = network.topology.as_deref().and_then(Topology::named);
        Delays(Sampler::new(&network.delay, topology))
    }

    /// The delay of one message.
    pub fn draw(&self, rng: &mut Rng) -> Span {
        self.0.draw(0, 0, 1, rng)
    }
}

/// The source of these delays.
#[derive(Clone, Debug)]
pub(super) enum Sampler {
    Uniform(SpanRange),
    LogNormal(Box<LogNormal>),
    Exponential(Span),
    /// Depends on the sites of sender and receiver.
    Sites {
        sites: usize,
        delays: Vec<SpanRange>,
    },
}

impl Sampler {
    pub(super) fn new(delay: &Delay, topology: Option<&Topology>) -> Sampler {
        if let Some(topology) = topology {
            return Sampler::Sites { sites: topology.sites.len(), delays: topology.delays() };
        }
        match delay {
            Delay::Uniform(range) => Sampler::Uniform(*range),
            Delay::Exponential(mean) => Sampler::Exponential(*mean),
            Delay::LogNormal(curve) => {
                Sampler::LogNormal(Box::new(LogNormal::new(curve.median, curve.p99)))
            }
        }
    }

    #[inline]
    pub(super) fn draw(&self, from: usize, to: usize, nodes: usize, rng: &mut Rng) -> Span {
        match self {
            Sampler::Uniform(range) => range.draw(rng),
            Sampler::LogNormal(curve) => curve.draw(rng),
            Sampler::Exponential(mean) => exponential(*mean, rng),
            Sampler::Sites { sites, delays } => {
                let site = |i: usize| if i < nodes { i % sites } else { (i - nodes) % sites };
                delays[site(from) * sites + site(to)].draw(rng)
            }
        }
    }
}

#[inline(never)]
fn exponential(mean: Span, rng: &mut Rng) -> Span {
    let above_zero = ((rng.bits() >> 11) + 1) as f64 / (1u64 << 53) as f64;
    Span((-libm::log(above_zero) * mean.0 as f64) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exponential_delays_have_their_mean_and_median() {
        let mut rng = Rng::named(1, 1);
        let mut all = Vec::from_iter((0..100_000).map(|_| exponential(Span(1_000), &mut rng).0));
        all.sort_unstable();
        assert!((985..1_015).contains(&(all.iter().sum::<u64>() / 100_000)));
        assert!((680..706).contains(&all[50_000]));
    }
}
