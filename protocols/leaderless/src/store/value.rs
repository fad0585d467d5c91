//! Keys and values. A value is a set of items, so that concurrent values can be merged by union.

use serde::Serialize;
use sim_core::CompactSort;
use std::fmt;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) struct Key(pub u32);

impl Key {
    pub(crate) const ACCOUNT: Key = Key(u32::MAX - 2);
    pub(crate) const LIKES: Key = Key(u32::MAX - 1);
    pub(crate) const SEATS: Key = Key(u32::MAX);

    /// All other keys are called `k3`, `k4` and so on.
    const NAMES: [(Key, &str); 6] = [
        (Key(0), "x"),
        (Key(1), "y"),
        (Key(2), "z"),
        (Key::ACCOUNT, "account"),
        (Key::LIKES, "likes"),
        (Key::SEATS, "seats"),
    ];

    pub(crate) fn read(text: &str) -> Option<Key> {
        let named = Key::NAMES.iter().find(|(_, name)| *name == text).map(|(key, _)| *key);
        named.or_else(|| text.strip_prefix('k')?.parse().ok().map(Key))
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match Key::NAMES.iter().find(|(key, _)| key == self) {
            Some((_, name)) => f.write_str(name),
            None => write!(f, "k{}", self.0),
        }
    }
}

/// An article in a cart, a withdrawal, a like or a ticket.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) struct Item {
    pub id: u64,
    pub amount: u32,
}

impl Item {
    /// Reads `7:30`, or `7` for the amount 1.
    pub(crate) fn read(text: &str) -> Option<Item> {
        let (id, amount) = text.split_once(':').unwrap_or((text, "1"));
        Some(Item { id: id.parse().ok()?, amount: amount.parse().ok()? })
    }
}

impl fmt::Debug for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.amount {
            1 => write!(f, "{}", self.id),
            amount => write!(f, "{}:{amount}", self.id),
        }
    }
}

/// A sorted set of items. A deleted key has the empty set.
#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Value(Vec<Item>);

impl Value {
    pub(crate) fn of(item: Option<Item>) -> Value {
        Value(item.into_iter().collect())
    }

    pub(crate) fn union<'a>(values: impl IntoIterator<Item = &'a Value>) -> Value {
        let mut items: Vec<Item> = values.into_iter().flat_map(Value::items).copied().collect();
        items.compact_sort_by(Ord::cmp);
        items.dedup();
        Value(items)
    }

    pub(crate) fn items(&self) -> &[Item] {
        &self.0
    }

    /// The sum of the amounts.
    pub(crate) fn total(&self) -> u64 {
        self.0.iter().map(|item| u64::from(item.amount)).sum()
    }

    /// Adds an item unless the total would exceed the limit. Returns whether the set now contains it.
    pub(crate) fn add(&mut self, item: Item, limit: Option<u32>) -> bool {
        let Err(index) = self.0.binary_search(&item) else { return true };
        let fits = limit.is_none_or(|limit| self.total() + u64::from(item.amount) <= limit.into());
        if fits {
            self.0.insert(index, item);
        }
        fits
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.items() {
            [] => f.write_str("nil"),
            [item] => item.fmt(f),
            items @ [.., last] if items.len() > 8 => {
                write!(f, "{{{} items up to {last:?}}}", items.len())
            }
            items => f.debug_set().entries(items).finish(),
        }
    }
}
