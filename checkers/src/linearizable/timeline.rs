//! The input of both searches: required operations in slots, and optional ones in classes.

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

/// A set of slots, as a bitmap. It has as many words as the largest number of overlapping operations needs.
pub(crate) type Bits = SmallVec<[u64; 1]>;

/// How many operations of each class have been used.
pub(crate) type Used = SmallVec<[u32; 4]>;

/// A required operation.
#[derive(Clone, Copy)]
pub(crate) struct Required {
    /// The number of its act.
    pub act: u32,
    /// Whether it leaves every state unchanged.
    pub inert: bool,
    /// The slot that it occupies between its call and its return. Operations that overlap have different slots.
    pub slot: u32,
    /// Its index in the history.
    pub index: usize,
}

/// Optional operations with the same act. It does not matter which of them is used, so they are only counted.
pub(crate) struct Class {
    /// The number of their act.
    pub act: u32,
    /// The position of each call and the index of the operation in the history, by position.
    pub calls: Vec<(u64, usize)>,
}

/// A call or a return.
#[derive(Clone, Copy)]
pub(crate) enum Point {
    /// A required operation is called.
    Call(u32),
    /// A required operation returns.
    Return(u32),
}

/// The operations on one key, sorted by time.
#[derive(Default)]
pub(crate) struct Timeline {
    /// The required operations, by call.
    pub required: Vec<Required>,
    /// The optional operations, in classes.
    pub classes: Vec<Class>,
    /// The calls and returns of required operations, with their positions.
    pub points: Vec<(u64, Point)>,
    /// How many words a set of slots needs.
    pub words: usize,
    class_of: FxHashMap<u32, usize>,
}

impl Timeline {
    /// Adds the next operation by call. It is optional if it never returns.
    pub(crate) fn add(&mut self, act: u32, inert: bool, (call, ret): (u64, u64), index: usize) {
        if ret != u64::MAX {
            let number = self.required.len() as u32;
            self.required.push(Required { act, inert, slot: 0, index });
            return self.points.extend([(call, Point::Call(number)), (ret, Point::Return(number))]);
        }

        let class = *self.class_of.entry(act).or_insert_with(|| {
            self.classes.push(Class { act, calls: Vec::new() });
            self.classes.len() - 1
        });
        self.classes[class].calls.push((call, index));
    }

    /// Sorts the calls and returns by time, and gives operations that overlap different slots.
    pub(crate) fn give_slots(&mut self) {
        self.points.sort_by_key(|(index, _)| *index);

        let mut free = Vec::new();
        let mut slots = 0;
        for (_, point) in &self.points {
            match *point {
                Point::Call(number) => {
                    self.required[number as usize].slot = free.pop().unwrap_or_else(|| {
                        slots += 1;
                        slots - 1
                    });
                }
                Point::Return(number) => free.push(self.required[number as usize].slot),
            }
        }

        self.words = (slots as usize).div_ceil(64).max(1);
    }

    /// The empty set of slots.
    #[inline]
    pub(crate) fn no_bits(&self) -> Bits {
        smallvec::smallvec![0; self.words]
    }
}

/// Adds a slot to a set.
#[inline]
pub(crate) fn set(bits: &mut Bits, slot: u32) {
    bits[slot as usize / 64] |= 1 << (slot % 64);
}

/// Removes a slot from a set.
#[inline]
pub(crate) fn clear(bits: &mut Bits, slot: u32) {
    bits[slot as usize / 64] &= !(1 << (slot % 64));
}

/// Whether a slot is in a set.
#[inline]
pub(crate) fn has(bits: &Bits, slot: u32) -> bool {
    bits[slot as usize / 64] >> (slot % 64) & 1 == 1
}

/// Configurations of which none makes another redundant.
///
/// One configuration makes another redundant if both have the same state and the same required operations executed,
/// and if it has used no more operations of *any* class. It can then do everything that the other one can. It would
/// be wrong to compare the totals instead, because an operation of one class cannot replace one of another class.
pub(crate) struct Antichains<K> {
    indices: FxHashMap<K, u32>,
    chains: Vec<SmallVec<[Used; 1]>>,
}

impl<K> Default for Antichains<K> {
    fn default() -> Self {
        Antichains { indices: FxHashMap::default(), chains: Vec::new() }
    }
}

impl<K: Eq + std::hash::Hash> Antichains<K> {
    /// Adds a configuration. False if another one makes it redundant.
    pub(crate) fn add(&mut self, key: K, used: &[u32]) -> bool {
        let index = *self.indices.entry(key).or_insert_with(|| {
            self.chains.push(SmallVec::new());
            self.chains.len() as u32 - 1
        });
        let chain = &mut self.chains[index as usize];
        if chain.iter().any(|other| no_more(other, used)) {
            return false;
        }
        chain.retain(|other| !no_more(used, other));
        chain.push(Used::from_slice(used));
        true
    }

    /// Removes all of them.
    pub(crate) fn clear(&mut self) {
        self.indices.clear();
        self.chains.clear();
    }
}

/// Whether `a` uses no more operations than `b` of any class.
#[inline]
fn no_more(a: &[u32], b: &[u32]) -> bool {
    a.iter().zip(b).all(|(a, b)| a <= b)
}
