//! The delay of messages without faults.

use super::Network;
use super::log_normal::LogNormal;
use crate::process::NodeId;
use crate::random::Rng;
use crate::settings::{Delay, NetworkSettings, Pareto, Percentiles};
use crate::sites::Sites;
use crate::time::{Chance, Span, SpanRange};
use std::cell::Cell;

/// The delays of a link that no fault affects, such as that to a service outside the cluster.
#[derive(Clone, Debug)]
pub struct Delays(Sampler);

impl Delays {
    /// The delays of a network. With several sites, they are those inside the first one.
    pub fn of(network: &NetworkSettings) -> Delays {
        let topology = Sites::of(network);
        Delays(Sampler::new(&network.delay, topology))
    }

    /// The delay of one message.
    pub fn draw(&self, rng: &mut Rng) -> Span {
        self.0.draw(0, 0, 1, rng)
    }
}

/// The delay of one kind of message.
#[derive(Clone, Debug)]
pub(super) struct OwnDelay {
    pub kind: usize,
    name: String,
    sampler: Sampler,
    is_used: Cell<bool>,
}

impl OwnDelay {
    pub(crate) fn new(kind: usize, name: String, delay: &Delay) -> OwnDelay {
        OwnDelay { kind, name, sampler: Sampler::new(delay, None), is_used: Cell::new(false) }
    }

    pub(crate) fn used(&self) -> &Sampler {
        self.is_used.set(true);
        &self.sampler
    }
}

impl Network {
    /// The kinds of message that have their own delay and were never sent.
    pub(crate) fn unused_delays(&self) -> Vec<&str> {
        self.by_kind.iter().filter(|own| !own.is_used.get()).map(|own| own.name.as_str()).collect()
    }
}

/// The source of these delays.
#[derive(Clone, Debug)]
pub(super) enum Sampler {
    Uniform(SpanRange),
    LogNormal(Box<LogNormal>),
    Exponential(Span),
    Fitted(Box<Fitted>),
    /// Depends on the sites of sender and receiver.
    Sites(Box<Sites>),
}

/// The rarer distributions. They are separate, so that the code that draws a uniform delay stays short.
#[derive(Clone, Debug)]
pub(super) enum Fitted {
    Pareto(Pareto),
    Percentiles(Box<Percentiles>),
    Mixture(Vec<(Chance, Sampler)>),
}

impl Fitted {
    #[inline(never)]
    fn draw(&self, rng: &mut Rng) -> Span {
        match self {
            Fitted::Pareto(curve) => curve.exceeded_by(above_zero(rng)),
            Fitted::Percentiles(table) => table.exceeded_by(above_zero(rng)),
            Fitted::Mixture(parts) => {
                let drawn = rng.below(Chance::ALWAYS.0.into());
                let mut sum = 0;
                let part = parts.iter().find(|(weight, _)| {
                    sum += u64::from(weight.0);
                    drawn < sum
                });
                part.expect("the weights add up to 100 %").1.draw(0, 0, 1, rng)
            }
        }
    }
}

impl Sampler {
    pub(super) fn new(delay: &Delay, topology: Option<Sites>) -> Sampler {
        if let Some(topology) = topology {
            return Sampler::Sites(Box::new(topology));
        }
        let fitted = |fitted| Sampler::Fitted(Box::new(fitted));
        match delay {
            Delay::Uniform(range) => Sampler::Uniform(*range),
            Delay::Exponential(mean) => Sampler::Exponential(*mean),
            Delay::LogNormal(curve) => {
                Sampler::LogNormal(Box::new(LogNormal::new(curve.median, curve.p99)))
            }
            Delay::Pareto(curve) => fitted(Fitted::Pareto(*curve)),
            Delay::Percentiles(table) => fitted(Fitted::Percentiles(Box::new(*table))),
            Delay::Mixture(mixture) => {
                let part = |(weight, part): &(Chance, Delay)| (*weight, Sampler::new(part, None));
                fitted(Fitted::Mixture(mixture.parts().iter().map(part).collect()))
            }
            Delay::ByKind(_) => Sampler::new(&delay.of_others(), None),
        }
    }

    #[inline]
    pub(super) fn draw(&self, from: usize, to: usize, nodes: usize, rng: &mut Rng) -> Span {
        match self {
            Sampler::Uniform(range) => range.draw(rng),
            Sampler::LogNormal(curve) => curve.draw(rng),
            Sampler::Exponential(mean) => exponential(*mean, rng),
            Sampler::Fitted(fitted) => fitted.draw(rng),
            Sampler::Sites(sites) => between_sites(sites, [from, to], nodes).draw(rng),
        }
    }
}

/// The addresses of clients follow those of the nodes.
#[inline(never)]
fn between_sites(sites: &Sites, [from, to]: [usize; 2], nodes: usize) -> SpanRange {
    let site = |at: usize| {
        sites.index_of(if at < nodes {
            NodeId(at as u32)
        } else {
            NodeId::client((at - nodes) as u32)
        })
    };
    sites.delay(site(from), site(to))
}

#[inline(never)]
fn exponential(mean: Span, rng: &mut Rng) -> Span {
    Span((-libm::log(above_zero(rng)) * mean.0 as f64) as u64)
}

/// A uniform number above 0 and at most 1.
fn above_zero(rng: &mut Rng) -> f64 {
    ((rng.bits() >> 11) + 1) as f64 / (1u64 << 53) as f64
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::topology::Topology;

    #[test]
    fn messages_are_fast_exactly_within_the_sites_that_faults_target() {
        let topology = Topology::named("three-continents").expect("it is in the list");
        let sampler = Sampler::new(&Delay::default(), Some(topology.into()));
        let rng = &mut Rng::named(1, 1);
        let all = Vec::from_iter((0..5).map(NodeId).chain((0..4).map(NodeId::client)).enumerate());
        for (from, sender) in &all {
            for (to, receiver) in &all {
                let is_near = sampler.draw(*from, *to, 5, rng) < Span::millis(1);
                assert_eq!(is_near, topology.site_of(*sender) == topology.site_of(*receiver));
            }
        }
    }

    #[test]
    fn exponential_delays_have_their_mean_and_median() {
        let mut rng = Rng::named(1, 1);
        let mut all = Vec::from_iter((0..100_000).map(|_| exponential(Span(1_000), &mut rng).0));
        all.sort_unstable();
        assert!((985..1_015).contains(&(all.iter().sum::<u64>() / 100_000)));
        assert!((680..706).contains(&all[50_000]));
    }
}
