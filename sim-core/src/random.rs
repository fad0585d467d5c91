//! Named streams of random numbers. Each draw belongs to a stream, and each stream has a name.
//!
//! There are two kinds of generator. ChaCha8 creates the keys and draws the plans. During a run, draws come from
//! [`Rng`], which is SplitMix64 with 8 bytes of state (Steele, Lea and Flood, "Fast Splittable Pseudorandom Number
//! Generators", OOPSLA 2014). It is so small that each of a million idle nodes can have its own. A counter can also
//! name a draw, so that it does not depend on its place in a shared sequence. If you remove a fault or a message,
//! no other draw changes.

use crate::time::{Chance, Draw, Span};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng as _, SeedableRng};
use serde::Serialize;

const GOLDEN: u64 = 0x9E37_79B9_7F4A_7C15;

/// The purpose of a stream. Together with an index, it is the name of the stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    /// The random numbers of a node, by machine.
    Node = 1,
    /// The random numbers of a client, by client.
    Client = 2,
    /// Delays, losses and other events on links, by link and count.
    Link = 3,
    /// The time of disk syncs and what a crash leaves on the disk, by machine.
    Disk = 4,
    /// The targets and details of a fault, by the fault's id.
    Fault = 5,
    /// The initial error and drift of a clock, by machine.
    Clock = 6,
    /// The times in a plan, by the fault's number in the scenario.
    Plan = 7,
    /// Random faults from `[nemesis]`.
    Nemesis = 8,
    /// Values that the seed selects in a scenario, such as the number of nodes.
    Scenario = 9,
    /// The changes that a guided search makes to stored runs.
    Search = 10,
}

/// The ChaCha8 generator of a stream and a seed, for draws before a run starts.
pub fn chacha(seed: u64, stream: Stream, index: u64) -> ChaCha8Rng {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    rng.set_stream((stream as u64) << 56 | index);
    rng
}

/// The key of a stream and a seed: 64 bits from ChaCha8.
pub fn key(seed: u64, stream: Stream) -> u64 {
    chacha(seed, stream, 0).next_u64()
}

/// A small counter-based generator: SplitMix64.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Rng(u64);

impl Rng {
    /// The generator with the name `index` under `key`.
    #[inline]
    pub fn named(key: u64, index: u64) -> Rng {
        Rng(mix(key ^ index.wrapping_mul(GOLDEN)))
    }

    /// The generator that continues from the position that [`position`](Rng::position) returned.
    pub fn at(index: u64) -> Rng {
        Rng(index)
    }

    /// The position of this generator. All further draws depend only on it.
    #[inline]
    pub fn position(&self) -> u64 {
        self.0
    }

    #[doc(hidden)]
    pub fn stands(&self) -> u64 {
        self.position()
    }

    /// The next 64 bits.
    #[inline]
    pub fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(GOLDEN);
        mix(self.0)
    }

    /// A number below `n`; 0 if `n` is 0.
    #[inline]
    pub fn below(&mut self, n: u64) -> u64 {
        ((u128::from(self.bits()) * u128::from(n)) >> 64) as u64
    }

    /// An index in a list of length `len`.
    #[inline]
    pub fn index(&mut self, len: usize) -> usize {
        self.below(len as u64) as usize
    }

    /// A span from `from` to `to`, both included.
    #[inline]
    pub fn within(&mut self, from: Span, to: Span) -> Span {
        let width = to.0.saturating_sub(from.0);
        if width == 0 {
            return from;
        }
        Span(from.0 + self.below(width + 1))
    }

    /// True with this probability.
    #[inline]
    pub fn chance(&mut self, chance: Chance) -> bool {
        chance.0 != 0 && self.below(1_000_000_000) < u64::from(chance.0)
    }

    /// Draws `count` different items, or all if there are fewer, in random order. All are equally likely.
    pub fn choose<T: Copy>(&mut self, items: &[T], count: usize) -> Vec<T> {
        let mut left = items.to_vec();
        let count = count.min(left.len());
        for i in 0..count {
            let j = i + self.index(left.len() - i);
            left.swap(i, j);
        }
        left.truncate(count);
        left
    }
}

impl Draw for Rng {
    #[inline]
    fn within(&mut self, from: Span, to: Span) -> Span {
        Rng::within(self, from, to)
    }
}

/// Allows the distributions of `rand` to use this generator.
impl rand::rand_core::TryRng for Rng {
    type Error = std::convert::Infallible;
    fn try_next_u32(&mut self) -> Result<u32, Self::Error> {
        Ok((self.bits() >> 32) as u32)
    }
    fn try_next_u64(&mut self) -> Result<u64, Self::Error> {
        Ok(self.bits())
    }
    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Self::Error> {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.bits().to_le_bytes()[..chunk.len()]);
        }
        Ok(())
    }
}

#[inline]
fn mix(z: u64) -> u64 {
    let z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    z ^ (z >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn streams_differ_by_name_and_seed() {
        let first = |seed, stream, index| Rng::named(key(seed, stream), index).bits();
        assert_ne!(first(1, Stream::Node, 0), first(1, Stream::Node, 1));
        assert_ne!(first(1, Stream::Node, 0), first(1, Stream::Client, 0));
        assert_ne!(first(1, Stream::Node, 0), first(2, Stream::Node, 0));
        assert_eq!(first(1, Stream::Node, 0), first(1, Stream::Node, 0));
    }

    #[test]
    fn draws_cover_their_range_and_stay_within_it() {
        let mut rng = Rng::named(7, 7);
        let mut seen = [false; 6];
        for _ in 0..1_000 {
            seen[rng.below(6) as usize] = true;
            let span = rng.within(Span(3), Span(5));
            assert!((3..=5).contains(&span.0));
        }
        assert_eq!(seen, [true; 6]);
        assert_eq!(rng.below(0), 0);
        assert!(!rng.chance(Chance::NEVER) && rng.chance(Chance::ALWAYS));
    }

    #[test]
    fn a_choice_contains_no_item_twice() {
        let mut chosen = Rng::named(1, 2).choose(&[1, 2, 3, 4, 5], 4);
        chosen.sort_unstable();
        chosen.dedup();
        assert_eq!(chosen.len(), 4);
    }
}
