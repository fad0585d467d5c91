//! A key-value store whose values are sequences of numbers, empty at first. It is the service of most scenarios.
//!
//! Appends show the order of writes to every reader, and compare-and-swap makes replies depend on this order. Loads
//! write no number twice where possible, so a read shows which writes it saw.

mod load;
mod workload;

pub use load::{KvLoad, Reads, Recipe};
pub use workload::KvClient;

use super::{ClientsOf, Specification};
use crate::final_check::{self, FinalCheck};
use crate::model::{Access, Act, ListAct, Model, Quotient};
use serde::{Deserialize, Serialize};
use sim_core::{NodeId, NodeSet, Rng, Service};
use sim_core::{SettingWarning, Settings};
use smallvec::{SmallVec, smallvec};
use std::collections::BTreeMap;
use std::collections::BTreeSet;

/// The value of a key.
pub type Value = SmallVec<[u64; 2]>;

/// The contents of the store. Keys with an empty value are left out, so that equal stores compare as equal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Kv {
    values: BTreeMap<u32, Value>,
}

/// The key that holds the members of the cluster, as node numbers from 1. It can be read like any other key, but only
/// [`KvOp::Members`] should write it.
pub const MEMBERS: u32 = u32::MAX;

/// The key that stands for the leadership, and stores nothing. To put the number of a node there, from 1, asks the
/// leader to hand over to this node.
pub const LEADER: u32 = u32::MAX - 1;

/// An operation of the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum KvOp {
    /// Returns the value of the key.
    Get {
        /// The key.
        key: u32,
    },
    /// Replaces the value with this one number.
    Put {
        /// The key.
        key: u32,
        /// The number.
        value: u64,
    },
    /// Appends a number to the value.
    Append {
        /// The key.
        key: u32,
        /// The number.
        value: u64,
    },
    /// Replaces the value with `new`, if the key holds exactly the expected value.
    Cas {
        /// The key.
        key: u32,
        /// The one number that the key must hold. None means the empty value.
        expect: Option<u64>,
        /// The one number that it holds afterwards.
        new: u64,
    },
    /// Makes exactly these nodes the members of the cluster.
    Members {
        /// The nodes.
        nodes: NodeSet,
    },
}

/// The replies of the store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum KvReply {
    /// The value of the key.
    Value(Value),
    /// The value was written.
    Done,
    /// Whether the key held the expected value, and was therefore changed.
    Swapped(bool),
}

impl KvOp {
    /// The key that it uses.
    pub fn key(&self) -> u32 {
        match *self {
            KvOp::Get { key }
            | KvOp::Put { key, .. }
            | KvOp::Append { key, .. }
            | KvOp::Cas { key, .. } => key,
            KvOp::Members { .. } => MEMBERS,
        }
    }
}

impl Kv {
    /// The value of a key.
    pub fn get(&self, key: u32) -> &[u64] {
        self.values.get(&key).map_or(&[], SmallVec::as_slice)
    }
}

impl Service for Kv {
    type Op = KvOp;
    type Reply = KvReply;
    type Client = KvClient;

    #[inline]
    fn apply(&mut self, op: &KvOp) -> KvReply {
        match *op {
            KvOp::Get { key } => KvReply::Value(self.get(key).into()),
            KvOp::Put { key: LEADER, .. } => KvReply::Done,
            KvOp::Put { key, value } => {
                self.values.insert(key, smallvec![value]);
                KvReply::Done
            }
            KvOp::Append { key, value } => {
                self.values.entry(key).or_default().push(value);
                KvReply::Done
            }
            KvOp::Cas { key, expect, new } => {
                let swaps = self.get(key) == expect.as_slice();
                if swaps {
                    self.values.insert(key, smallvec![new]);
                }
                KvReply::Swapped(swaps)
            }
            KvOp::Members { nodes } => {
                self.values.insert(MEMBERS, numbers(nodes));
                KvReply::Done
            }
        }
    }

    #[inline]
    fn members(op: &KvOp) -> Option<NodeSet> {
        match *op {
            KvOp::Members { nodes } => Some(nodes),
            _ => None,
        }
    }

    #[inline]
    fn successor(op: &KvOp) -> Option<NodeId> {
        match *op {
            KvOp::Put { key: LEADER, value } => {
                Some(NodeId(u32::try_from(value.checked_sub(1)?).ok()?))
            }
            _ => None,
        }
    }

    fn key(op: &KvOp) -> u64 {
        op.key().into()
    }

    fn is_read(op: &KvOp) -> bool {
        matches!(op, KvOp::Get { .. })
    }

    fn falsify(reply: &KvReply, rng: &mut Rng) -> KvReply {
        match reply {
            KvReply::Swapped(swapped) => KvReply::Swapped(!swapped),
            KvReply::Value(value) if !value.is_empty() && rng.below(2) == 0 => {
                KvReply::Value(value[..value.len() - 1].into())
            }
            KvReply::Value(_) => KvReply::Value(smallvec![rng.bits() >> 1]),
            KvReply::Done => KvReply::Swapped(false),
        }
    }

    fn show_op(op: &KvOp) -> String {
        match *op {
            KvOp::Get { key } => format!("get {}", key_name(key)),
            KvOp::Put { key: LEADER, value } => format!("lead n{value}"),
            KvOp::Put { key, value } => format!("put {} {value}", key_name(key)),
            KvOp::Append { key, value } => format!("append {} {value}", key_name(key)),
            KvOp::Cas { key, expect: Some(expect), new } => {
                format!("cas {} {expect} {new}", key_name(key))
            }
            KvOp::Cas { key, expect: None, new } => format!("cas {} nil {new}", key_name(key)),
            KvOp::Members { nodes } if nodes.is_empty() => "members".to_owned(),
            KvOp::Members { nodes } => format!("members {nodes}"),
        }
    }

    fn describe_op(op: &KvOp) -> Option<String> {
        Some(match *op {
            KvOp::Get { key } => format!("read {}", key_name(key)),
            KvOp::Put { key: LEADER, value } => format!("make n{value} the leader"),
            KvOp::Put { key, value } => format!("set {} to {value}", key_name(key)),
            KvOp::Append { key, value } => format!("append {value} to {}", key_name(key)),
            KvOp::Cas { key, expect: Some(expect), new } => {
                format!("change {} from {expect} to {new}", key_name(key))
            }
            KvOp::Cas { key, expect: None, new } => {
                format!("set {} to {new} if it is empty", key_name(key))
            }
            KvOp::Members { nodes } => format!("make {} the members", nodes.in_words()),
        })
    }

    fn show_contents(&self) -> String {
        if sim_core::drive::scripted::is_running() {
            return format!("{self:?}");
        }
        let all = Vec::from_iter(self.values.iter().map(|(key, value)| match value[..] {
            [only] => format!("{} = {only}", key_name(*key)),
            _ => format!("{} = {value:?}", key_name(*key)),
        }));
        if all.is_empty() { "no values".into() } else { all.join(", ") }
    }

    fn show_reply(reply: &KvReply) -> String {
        match reply {
            KvReply::Value(value) if value.is_empty() => "nil".into(),
            KvReply::Value(value) => value.iter().map(u64::to_string).collect::<Vec<_>>().join(" "),
            KvReply::Done => "done".into(),
            KvReply::Swapped(swapped) => swapped.to_string(),
        }
    }

    fn read_op(text: &str) -> Option<KvOp> {
        let words: Vec<_> = text.split_whitespace().collect();
        if let ["members", nodes @ ..] = words.as_slice() {
            return nodes_named(nodes).map(|nodes| KvOp::Members { nodes });
        }
        if let ["lead", node] = words.as_slice() {
            let value = u64::from(node_named(node)?.0) + 1;
            return Some(KvOp::Put { key: LEADER, value });
        }
        let key = key_named(words.get(1)?)?;
        Some(match words.as_slice() {
            ["get", _] => KvOp::Get { key },
            ["put", _, value] => KvOp::Put { key, value: value.parse().ok()? },
            ["append", _, value] => KvOp::Append { key, value: value.parse().ok()? },
            ["cas", _, "nil", new] => KvOp::Cas { key, expect: None, new: new.parse().ok()? },
            ["cas", _, expect, new] => {
                KvOp::Cas { key, expect: Some(expect.parse().ok()?), new: new.parse().ok()? }
            }
            _ => return None,
        })
    }
}

impl Model for Kv {
    const FINAL_CHECK: Option<FinalCheck<Self>> = FinalCheck::new(&[], |cluster, exam| {
        final_check::keys::check(cluster, exam, |key| {
            (key != MEMBERS && key != LEADER).then_some(KvOp::Get { key })
        })
    });

    fn specification() -> Option<Box<dyn Specification<Self>>> {
        Some(Box::new(super::specifications::OneKey::default()))
    }

    fn warnings(clients: &ClientsOf<Self>, settings: &Settings) -> Vec<SettingWarning> {
        clients.load.warnings(settings.nodes)
    }

    fn access(op: &KvOp) -> Access<KvReply> {
        match *op {
            KvOp::Get { .. } => Access::Read,
            KvOp::Put { value, .. } => Access::Write(KvReply::Value(smallvec![value])),
            KvOp::Cas { new, .. } => Access::MayWrite(KvReply::Value(smallvec![new])),
            KvOp::Members { nodes } => Access::Write(KvReply::Value(numbers(nodes))),
            KvOp::Append { .. } => Access::Other,
        }
    }

    fn is_blind(op: &KvOp) -> bool {
        matches!(op, KvOp::Put { .. } | KvOp::Append { .. })
    }

    fn inert(act: Act<'_, Self>) -> bool {
        Self::is_read(act.op) || act.reply == Some(&KvReply::Swapped(false))
    }

    fn list(act: Act<'_, Self>) -> Option<ListAct<'_>> {
        let denied = match (act.op, act.reply) {
            (KvOp::Cas { new, .. }, Some(KvReply::Swapped(false))) => Some(*new),
            _ => None,
        };
        let (saw, wrote, adds) = match (act.op, act.reply) {
            (KvOp::Members { .. } | KvOp::Put { key: LEADER, .. }, _) => return None,
            (KvOp::Get { .. }, Some(KvReply::Value(value))) => {
                (Some(value.as_slice()), None, false)
            }
            (KvOp::Put { value, .. }, _) => (None, Some(*value), false),
            (KvOp::Append { value, .. }, _) => (None, Some(*value), true),
            (KvOp::Cas { expect, new, .. }, Some(KvReply::Swapped(true))) => {
                (Some(expect.as_slice()), Some(*new), false)
            }
            (KvOp::Cas { new, .. }, None) => (None, Some(*new), false),
            _ => (None, None, false),
        };
        Some(ListAct { saw, wrote, adds, denied })
    }

    /// A value that is no prefix of any value read, and that no swap expects, can only be overwritten. All such
    /// values count as one state.
    fn quotient(acts: &[Act<'_, Self>]) -> Option<Quotient<Self>> {
        let mut read = BTreeSet::new();
        let mut expected = BTreeSet::new();
        for act in acts {
            if let Some(KvReply::Value(value)) = act.reply {
                read.insert((act.op.key(), value.clone()));
            }
            if let KvOp::Cas { key, expect, .. } = *act.op {
                expected.insert((key, Value::from(expect.as_slice())));
            }
        }

        let matters = move |key: u32, value: &Value| {
            let begins = read.range((key, value.clone())..).next();
            begins.is_some_and(|(other, longer)| *other == key && longer.starts_with(value))
                || expected.contains(&(key, value.clone()))
        };

        let unseen: Value = smallvec![u64::MAX, u64::MAX];
        Some(Box::new(move |mut state| {
            for (key, value) in &mut state.values {
                if !matters(*key, value) && !matters(*key, &unseen) {
                    value.clone_from(&unseen);
                }
            }
            state
        }))
    }
}

const LETTERS: [&str; 3] = ["x", "y", "z"];

/// Nodes as a value: their numbers, from 1.
fn numbers(nodes: NodeSet) -> Value {
    nodes.iter().map(|node| u64::from(node.0) + 1).collect()
}

fn nodes_named(names: &[&str]) -> Option<NodeSet> {
    let mut nodes = NodeSet::default();
    for name in names {
        if !nodes.insert(node_named(name)?) {
            return None;
        }
    }
    Some(nodes)
}

fn node_named(name: &str) -> Option<NodeId> {
    let number: u32 = name.strip_prefix('n')?.parse().ok()?;
    Some(NodeId(number.checked_sub(1)?))
}

/// The name of a key in texts: `x`, `y`, `z`, then `k3` and so on, and `members`.
pub fn key_name(key: u32) -> String {
    if key == MEMBERS {
        return "members".into();
    }
    match LETTERS.get(key as usize) {
        Some(letter) => (*letter).into(),
        None => format!("k{key}"),
    }
}

fn key_named(name: &str) -> Option<u32> {
    if name == "members" {
        return Some(MEMBERS);
    }
    let letter = LETTERS.iter().position(|letter| *letter == name);
    let numbered = || name.strip_prefix('k')?.parse().ok().filter(|key| *key != LEADER);
    letter.map(|key| key as u32).or_else(numbered)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operations_read_what_they_show() {
        let key = 5;
        for op in [
            KvOp::Get { key: 0 },
            KvOp::Put { key: 1, value: 7 },
            KvOp::Append { key: 2, value: 8 },
            KvOp::Cas { key, expect: None, new: 1 },
            KvOp::Cas { key, expect: Some(1), new: 2 },
            KvOp::Members { nodes: NodeSet::first(3) },
            KvOp::Put { key: LEADER, value: 3 },
            KvOp::Get { key: MEMBERS },
        ] {
            assert_eq!(Kv::read_op(&Kv::show_op(&op)), Some(op));
        }
        assert_eq!(Kv::show_op(&KvOp::Cas { key: 0, expect: Some(1), new: 2 }), "cas x 1 2");
        for text in [
            "",
            "get",
            "get w",
            "put x",
            "put x y",
            "cas x 1",
            "get x 1",
            "inc x",
            "members 1",
            "members n0",
        ] {
            assert_eq!(Kv::read_op(text), None, "{text}");
        }
    }

    #[test]
    fn the_members_have_a_key_of_their_own() {
        let mut kv = Kv::default();
        let mut apply = |text: &str| Kv::show_reply(&kv.apply(&Kv::read_op(text).unwrap()));
        assert_eq!(apply("get members"), "nil");
        assert_eq!(apply("members n2 n1"), "done");
        assert_eq!(apply("get members"), "1 2");
        assert_eq!(apply("get x"), "nil");
        assert_eq!(Kv::members(&Kv::read_op("members n1").unwrap()), Some(NodeSet::first(1)));
    }

    #[test]
    fn a_swap_compares_the_whole_value() {
        let mut kv = Kv::default();
        let mut apply = |text: &str| Kv::show_reply(&kv.apply(&Kv::read_op(text).unwrap()));
        assert_eq!(apply("cas x 1 2"), "false");
        assert_eq!(apply("cas x nil 1"), "true");
        assert_eq!(apply("append x 2"), "done");
        assert_eq!(apply("cas x 1 3"), "false");
        assert_eq!(apply("get x"), "1 2");
        assert_eq!(apply("put x 4"), "done");
        assert_eq!(apply("cas x 4 5"), "true");
        assert_eq!(apply("get x"), "5");
        assert_eq!(apply("get y"), "nil");
    }
}
