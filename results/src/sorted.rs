//! A map and a set in a sorted vector.
//!
//! They iterate, hash, print and serialize like `BTreeMap` and `BTreeSet`, which need about ten times as much machine
//! code for each type of key and value. An insertion or removal moves all later entries. Use them for tables that stay
//! small, or that change only near their end.

#![allow(missing_docs, reason = "the methods are those of the standard collections")]

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt::{self, Debug, Formatter};
use std::ops::{Bound, Index, RangeBounds};
use std::{iter, mem, slice, vec};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct VecMap<K, V>(Vec<(K, V)>);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct VecSet<K>(VecMap<K, ()>);

/// Declares a method of the map and its iterator. `Iterator::map` would need more code for each type.
macro_rules! iterator {
    ($method:ident, $name:ident, $of:ident $($mut:ident)?, $item:ty, $pair:pat => $value:expr) => {
        pub struct $name<'a, K, V>(slice::$of<'a, (K, V)>);

        impl<K, V> VecMap<K, V> {
            pub fn $method(&$($mut)? self) -> $name<'_, K, V> {
                $name(IntoIterator::into_iter(&$($mut)? self.0))
            }
        }
        impl<'a, K, V> Iterator for $name<'a, K, V> {
            type Item = $item;
            #[inline]
            fn next(&mut self) -> Option<$item> {
                if let Some($pair) = self.0.next() { Some($value) } else { None }
            }
            #[inline]
            fn size_hint(&self) -> (usize, Option<usize>) {
                self.0.size_hint()
            }
        }
        impl<'a, K, V> DoubleEndedIterator for $name<'a, K, V> {
            #[inline]
            fn next_back(&mut self) -> Option<$item> {
                if let Some($pair) = self.0.next_back() { Some($value) } else { None }
            }
        }
        impl<K, V> ExactSizeIterator for $name<'_, K, V> {}
        impl<'a, K, V> Clone for $name<'a, K, V> where slice::$of<'a, (K, V)>: Clone {
            fn clone(&self) -> Self {
                $name(self.0.clone())
            }
        }
    };
}
iterator!(iter, Iter, Iter, (&'a K, &'a V), (key, value) => (key, value));
iterator!(iter_mut, IterMut, IterMut mut, (&'a K, &'a mut V), (key, value) => (&*key, value));
iterator!(keys, Keys, Iter, &'a K, (key, _) => key);
iterator!(values, Values, Iter, &'a V, (_, value) => value);
iterator!(values_mut, ValuesMut, IterMut mut, &'a mut V, (_, value) => value);

impl<K, V> VecMap<K, V> {
    pub const fn new() -> Self {
        VecMap(Vec::new())
    }
    pub fn len(&self) -> usize {
        self.0.len()
    }
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
    pub fn clear(&mut self) {
        self.0.clear();
    }
}

impl<K: Ord, V> VecMap<K, V> {
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        Some(&self.0[self.find(key).ok()?].1)
    }
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let index = self.find(key).ok()?;
        Some(&mut self.0[index].1)
    }
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).is_ok()
    }
    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next()
    }
    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next_back()
    }
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find(&key) {
            Ok(index) => return Some(mem::replace(&mut self.0[index].1, value)),
            Err(index) => self.0.insert(index, (key, value)),
        }
        None
    }
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        Entry(self, key)
    }
    pub fn remove(&mut self, key: &K) -> Option<V> {
        Some(self.0.remove(self.find(key).ok()?).1)
    }
    pub fn pop_first(&mut self) -> Option<(K, V)> {
        if self.is_empty() { None } else { Some(self.0.remove(0)) }
    }
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.0.retain_mut(|(key, value)| keep(key, value));
    }
    pub fn split_off(&mut self, key: &K) -> Self {
        VecMap(self.0.split_off(self.boundary(key, 0)))
    }
    pub fn into_values(self) -> impl Iterator<Item = V> {
        self.0.into_iter().map(|(_, value)| value)
    }
    pub fn range(&self, range: impl RangeBounds<K>) -> Iter<'_, K, V> {
        let start = match range.start_bound() {
            Bound::Included(key) => self.boundary(key, 0),
            Bound::Excluded(key) => self.boundary(key, 1),
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(key) => self.boundary(key, 1),
            Bound::Excluded(key) => self.boundary(key, 0),
            Bound::Unbounded => self.len(),
        };
        Iter(self.0[start..end].iter())
    }

    /// The index where the key belongs, plus `skip` if it is there.
    fn boundary(&self, key: &K, skip: usize) -> usize {
        self.find(key).map_or_else(|index| index, |index| index + skip)
    }

    /// A binary search that tries the last entry first, because most keys are recent slots or requests.
    #[inline(never)]
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<usize, usize>
    where
        K: Borrow<Q>,
    {
        let mut low = 0;
        let mut high = self.len();
        let mut probe = self.len().wrapping_sub(1);
        while low < high {
            match self.0[probe].0.borrow().cmp(key) {
                Ordering::Less => low = probe + 1,
                Ordering::Greater => high = probe,
                Ordering::Equal => return Ok(probe),
            }
            probe = (low + high) / 2;
        }
        Err(low)
    }
}

pub struct Entry<'a, K, V>(&'a mut VecMap<K, V>, K);

impl<'a, K: Ord, V> Entry<'a, K, V> {
    pub fn or_insert_with(self, new: impl FnOnce() -> V) -> &'a mut V {
        let Entry(map, key) = self;
        let found @ (Ok(index) | Err(index)) = map.find(&key);
        if found.is_err() {
            map.0.insert(index, (key, new()));
        }
        &mut map.0[index].1
    }
    pub fn and_modify(self, change: impl FnOnce(&mut V)) -> Self {
        self.0.get_mut(&self.1).map(change);
        self
    }
    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}

impl<K: Ord> VecSet<K> {
    pub const fn new() -> Self {
        VecSet(VecMap::new())
    }
    pub fn len(&self) -> usize {
        self.0.len()
    }
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
    pub fn clear(&mut self) {
        self.0.clear();
    }
    pub fn iter(&self) -> Keys<'_, K, ()> {
        self.0.keys()
    }
    pub fn contains<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.0.contains_key(key)
    }
    pub fn last(&self) -> Option<&K> {
        self.iter().next_back()
    }
    pub fn first(&self) -> Option<&K> {
        self.iter().next()
    }
    pub fn insert(&mut self, key: K) -> bool {
        self.0.insert(key, ()).is_none()
    }
    pub fn remove(&mut self, key: &K) -> bool {
        self.0.remove(key).is_some()
    }
    pub fn pop_first(&mut self) -> Option<K> {
        Some(self.0.pop_first()?.0)
    }
    pub fn retain(&mut self, mut keep: impl FnMut(&K) -> bool) {
        self.0.retain(|key, ()| keep(key));
    }
    pub fn range(&self, range: impl RangeBounds<K>) -> Keys<'_, K, ()> {
        Keys(self.0.range(range).0)
    }
}

/// Implements the traits that are the same for the map and the set.
macro_rules! collection {
    ($name:ident<$($T:ident),+>, $item:ty, $parts:pat => ($($part:ident),+), $debug:ident, $collect:ident) => {
        impl<$($T),+> Default for $name<$($T),+> {
            fn default() -> Self {
                $name(Default::default())
            }
        }
        impl<$($T: Debug),+> Debug for $name<$($T),+> {
            fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
                f.$debug().entries(self).finish()
            }
        }
        impl<$($T: Serialize),+> Serialize for $name<$($T),+> {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.$collect(self)
            }
        }
        impl<$($T),+> Extend<$item> for $name<$($T),+> where K: Ord {
            fn extend<I: IntoIterator<Item = $item>>(&mut self, items: I) {
                for $parts in items {
                    self.insert($($part),+);
                }
            }
        }
        impl<$($T),+> FromIterator<$item> for $name<$($T),+> where K: Ord {
            fn from_iter<I: IntoIterator<Item = $item>>(items: I) -> Self {
                let mut all = Self::new();
                all.extend(items);
                all
            }
        }
    };
}
collection!(VecMap<K, V>, (K, V), (key, value) => (key, value), debug_map, collect_map);
collection!(VecSet<K>, K, key => (key), debug_set, collect_seq);

impl<'de, K: Ord + Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for VecMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(std::collections::BTreeMap::deserialize(deserializer)?.into_iter().collect())
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for VecMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        VecMap::from_iter(entries)
    }
}
impl<K: Ord, V> Index<&K> for VecMap<K, V> {
    type Output = V;
    fn index(&self, key: &K) -> &V {
        self.get(key).expect("no entry found for key")
    }
}
impl<K, V> IntoIterator for VecMap<K, V> {
    type Item = (K, V);
    type IntoIter = vec::IntoIter<(K, V)>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}
impl<'a, K, V> IntoIterator for &'a VecMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;
    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
impl<'a, K, V> IntoIterator for &'a mut VecMap<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = IterMut<'a, K, V>;
    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}
impl<K> IntoIterator for VecSet<K> {
    type Item = K;
    type IntoIter = iter::Map<vec::IntoIter<(K, ())>, fn((K, ())) -> K>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter().map(|(key, ())| key)
    }
}
impl<'a, K> IntoIterator for &'a VecSet<K> {
    type Item = &'a K;
    type IntoIter = Keys<'a, K, ()>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.keys()
    }
}
