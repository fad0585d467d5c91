//! What clients ask of the database.

use crate::protocol::{draws, unused_load};
use checkers::client::{Paced, Sends, Workload};
use checkers::model::{ClientsOf, Judged, Model};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, ClientContext, Service, SettingWarning, Settings, VecMap};
use std::fmt;
use std::num::NonZeroU16;

/// A key: `k1`, `k2`, …
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Key(pub(super) u16);

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "k{}", self.0)
    }
}

/// An operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Op {
    /// Reads a key.
    Get(Key),
    /// Writes a value, or deletes the key.
    Set(Key, Option<u64>),
}

/// Keys with numbers. Each operation returns the value that its key has afterwards.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Directory(VecMap<Key, Option<u64>>);

impl Service for Directory {
    type Op = Op;
    type Reply = Option<u64>;
    type Client = Paced<Editor>;

    fn apply(&mut self, op: &Op) -> Option<u64> {
        match *op {
            Op::Get(key) => *self.0.get(&key)?,
            Op::Set(key, value) => {
                self.0.insert(key, value);
                value
            }
        }
    }

    fn is_read(op: &Op) -> bool {
        matches!(op, Op::Get(_))
    }

    fn show_op(op: &Op) -> String {
        match op {
            Op::Get(key) => format!("get {key:?}"),
            Op::Set(key, Some(value)) => format!("put {key:?} {value}"),
            Op::Set(key, None) => format!("delete {key:?}"),
        }
    }

    fn show_reply(reply: &Option<u64>) -> String {
        reply.map_or("nil".to_owned(), |value| value.to_string())
    }

    fn read_op(text: &str) -> Option<Op> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let key = Key(words.get(1)?.strip_prefix('k')?.parse().ok()?);
        match words[..] {
            ["get", _] => Some(Op::Get(key)),
            ["put", _, value] => Some(Op::Set(key, Some(value.parse().ok()?))),
            ["delete", _] => Some(Op::Set(key, None)),
            _ => None,
        }
    }
}

impl Model for Directory {
    const JUDGED: Judged<Directory> = Judged::Beliefs;

    fn warnings(clients: &ClientsOf<Directory>, _: &Settings) -> Vec<SettingWarning> {
        let keys = ["clients.keys", "clients.writing", "clients.deleting"];
        let mut all = unused_load(clients.written.as_deref(), &keys);
        if all.is_empty() && clients.load.writing.0 == 0 {
            all.push(SettingWarning::ignored("clients.deleting", "these clients only read"));
        }
        all
    }
}

/// Whether these clients can ever delete a key.
pub(super) fn can_delete(clients: &ClientsOf<Directory>) -> bool {
    let Editor { writing, deleting, .. } = clients.load;
    let mut written = clients.written.iter().flatten().filter_map(|operation| {
        Directory::read_op(sim_core::ScriptedOperation::split(&operation.op).0)
    });
    draws(clients.written.as_deref()) && writing.0 > 0 && deleting.0 > 0
        || written.any(|op| matches!(op, Op::Set(_, None)))
}

common::with_defaults! {
/// The options of the workload `entries`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Editor {
    /// Number of keys.
    pub keys: NonZeroU16 = NonZeroU16::new(8).expect("not zero"),
    /// The probability that a request is a write.
    pub writing: Chance = Chance::percent(70),
    /// Probability that a write deletes its key.
    pub deleting: Chance = Chance::percent(25),
}
}

impl Workload for Editor {
    type Service = Directory;
    type Load = Editor;

    fn loads() -> Vec<(&'static str, Editor)> {
        vec![("entries", Editor::default())]
    }

    fn new(load: &Editor, _: u32, _: u32) -> Editor {
        *load
    }

    fn next(&mut self, ctx: &mut ClientContext<Directory>) -> Op {
        let rng = ctx.rng();
        let key = Key(1 + rng.below(self.keys.get().into()) as u16);
        match rng.chance(self.writing) {
            true => Op::Set(key, (!rng.chance(self.deleting)).then(|| rng.below(1_000))),
            false => Op::Get(key),
        }
    }

    fn sends(&self, _: &Op) -> Sends {
        Sends::Anywhere
    }
}
