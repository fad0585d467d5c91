//! A stable sort that is compiled once.
//!
//! Each call of a standard sort adds about 10 kB of machine code. Use this one where speed does not matter.

use std::cmp::Ordering;

/// Stable sorts for slices.
pub trait CompactSort<T> {
    /// Like [`slice::sort_by`].
    fn compact_sort_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    /// Like [`slice::sort_by_key`].
    fn compact_sort_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        self.compact_sort_by(|a, b| key(a).cmp(&key(b)));
    }
}

impl<T> CompactSort<T> for [T] {
    fn compact_sort_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        for &(a, b) in &swaps(self.len(), &|a, b| compare(&self[a], &self[b])) {
            self.swap(a, b);
        }
    }
}

/// The swaps that sort a list of this length.
fn swaps(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let mut swaps = Vec::new();
    if (1..len).all(|index| compare(index - 1, index).is_le()) {
        return swaps;
    }
    let mut sources: Vec<usize> = (0..len).collect();
    sources.sort_by(|a, b| compare(*a, *b));
    for start in 0..len {
        // Follows one cycle of the permutation, and marks its indices as done.
        let mut index = start;
        while sources[index] != start {
            swaps.push((index, sources[index]));
            index = std::mem::replace(&mut sources[index], index);
        }
        sources[index] = index;
    }
    swaps
}

#[cfg(test)]
#[test]
fn every_short_list_is_sorted_as_by_the_standard_library() {
    for digits in 0..50_000 {
        let mut ours: Vec<(usize, char)> = digits.to_string().char_indices().collect();
        let mut std = ours.clone();
        ours.compact_sort_by_key(|digit| digit.1);
        std.sort_by_key(|digit| digit.1);
        assert_eq!(ours, std);
    }
}
