//! A memory of the newest `N` entries of a numbered sequence.

use std::collections::VecDeque;

/// One entry for each of the newest `N` numbers, which start at 1. An entry starts with the default value, and older
/// entries are forgotten.
#[derive(Clone, Debug)]
pub struct Ring<T, const N: usize> {
    base: u64,
    places: VecDeque<T>,
}

impl<T, const N: usize> Default for Ring<T, N> {
    fn default() -> Self {
        Ring { base: 1, places: VecDeque::new() }
    }
}

impl<T: Default, const N: usize> Ring<T, N> {
    /// The entry of a number, or none if it is too old. New numbers get a default entry, and the oldest ones are
    /// dropped.
    #[inline]
    pub fn at(&mut self, number: u64) -> Option<&mut T> {
        // Count from the base, because a node can claim any number, and a sum could overflow.
        let mut index = number.checked_sub(self.base)?;

        // After a jump beyond the whole ring, no old entry would survive.
        if index >= (self.places.len() + N) as u64 {
            self.places.clear();
            (self.base, index) = (number, 0);
        }

        while index >= self.places.len() as u64 {
            if self.places.len() == N {
                self.places.pop_front();
                (self.base, index) = (self.base + 1, index - 1);
            }
            self.places.push_back(T::default());
        }
        self.places.get_mut(index as usize)
    }

    /// The entry of a number, if it is in memory.
    #[inline]
    pub fn get(&self, number: u64) -> Option<&T> {
        self.places.get(number.checked_sub(self.base)? as usize)
    }

    /// All entries from this number on.
    pub fn from(&self, number: u64) -> impl Iterator<Item = (u64, &T)> {
        let start = number.saturating_sub(self.base).min(self.places.len() as u64);
        (self.base.saturating_add(start)..=u64::MAX).zip(self.places.range(start as usize..))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_slots_are_remembered() {
        let mut ring = Ring::<u64, 4>::default();
        for slot in 1..=6 {
            *ring.at(slot).unwrap() = slot;
        }
        assert!(ring.at(2).is_none() && ring.get(7).is_none());
        assert_eq!(ring.from(4).collect::<Vec<_>>(), [(4, &4), (5, &5), (6, &6)]);
        *ring.at(1_000_000).unwrap() = 1;
        assert!(ring.get(6).is_none());
    }
}
