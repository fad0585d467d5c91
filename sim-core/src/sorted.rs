//! A map and a set in a sorted vector. Their test is here, because it needs the hashes of the simulator.

pub use results::sorted::*;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Rng;
    use crate::drive::replay::{hash_of, stable_hash};
    use serde::Serialize;
    use std::collections::{BTreeMap, BTreeSet};
    use std::fmt::Debug;
    use std::ops::Bound;

    #[test]
    fn random_operations_give_the_results_of_the_standard_collections() {
        fn forms(all: &(impl Debug + Serialize + std::hash::Hash)) -> (String, u64, u64) {
            (format!("{all:?}"), stable_hash(all), hash_of(all))
        }
        let mut ours = VecMap::new();
        let mut std = BTreeMap::new();
        let mut rng = Rng::at(1);
        for value in 0..5_000_u64 {
            let key = rng.below(40);
            match rng.below(12) {
                0 => assert_eq!(ours.remove(&key), std.remove(&key)),
                1 => assert_eq!(ours.pop_first(), std.pop_first()),
                2 => assert_eq!(forms(&ours.split_off(&key)), forms(&std.split_off(&key))),
                3 => assert_eq!(ours.entry(key).or_insert(value), std.entry(key).or_insert(value)),
                _ => assert_eq!(ours.insert(key, value), std.insert(key, value)),
            }
            let after = (Bound::Excluded(key), Bound::Included(key + 5));
            assert!(ours.range(after).rev().eq(std.range(after).rev()));
            assert!(ours.range(key / 2..key).eq(std.range(key / 2..key)));
            assert_eq!((ours.get(&(key + 1)), forms(&ours)), (std.get(&(key + 1)), forms(&std)));
            let set = VecSet::from_iter(ours.values());
            assert_eq!(forms(&set), forms(&BTreeSet::from_iter(std.values())));
        }
    }
}
