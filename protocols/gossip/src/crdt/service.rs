//! What clients ask of the four objects.

use super::objects::Objects;
use crate::node::{Replica, Site};
use crate::protocol::unused_load;
use crate::text::joined;
use checkers::client::{Paced, Sends, Workload};
use checkers::model::{ClientsOf, Judged, Model};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, ClientContext, NodeId, Service, SettingWarning, Settings, Time};
use std::fmt;

/// A data type. Each node has one object of each.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DataType {
    /// A number that goes up and down.
    Counter,
    /// A set in which an add wins against a concurrent remove.
    Set,
    /// A register that keeps concurrent writes as siblings.
    Register,
    /// A list with inserts and deletes at any index.
    List,
}

impl DataType {
    const ALL: [DataType; 4] = [Self::Counter, Self::Set, Self::Register, Self::List];

    fn name(self) -> &'static str {
        ["counter", "set", "register", "list"][self as usize]
    }
}

impl fmt::Debug for DataType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// An operation. Each returns the value that its object has afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Op {
    Read(DataType),
    Count(i32),
    Add(i32),
    Remove(i32),
    Write(i32),
    Insert { index: u16, value: i32 },
    Delete { index: u16 },
    Clear,
}

impl Op {
    pub(super) fn object(self) -> DataType {
        match self {
            Op::Read(object) => object,
            Op::Count(_) => DataType::Counter,
            Op::Add(_) | Op::Remove(_) => DataType::Set,
            Op::Write(_) => DataType::Register,
            Op::Insert { .. } | Op::Delete { .. } | Op::Clear => DataType::List,
        }
    }
}

/// What a client sees of an object: a number, the sorted elements or siblings, or the elements in their order.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Value(pub(super) DataType, pub(super) Vec<i64>);

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            DataType::Set => write!(f, "{{{}}}", joined(&self.1, " ")),
            DataType::List => write!(f, "({})", joined(&self.1, " ")),
            _ if self.1.is_empty() => f.write_str("nil"),
            _ => f.write_str(&joined(&self.1, " | ")),
        }
    }
}

/// Without concurrency, the objects behave as on a single node.
impl Service for Objects {
    type Op = Op;
    type Reply = Value;
    type Client = Paced<Collaborator>;

    fn apply(&mut self, op: &Op) -> Value {
        let site = Site { id: NodeId(0), nodes: 1, wall: Time::ZERO, policy: Default::default() };
        let (reply, update) = self.execute(op, &site);
        self.merge(&update.unwrap_or_default(), &site);
        reply
    }

    fn is_read(op: &Op) -> bool {
        matches!(op, Op::Read(_))
    }

    fn show_op(op: &Op) -> String {
        match op {
            Op::Read(object) => format!("read {object:?}"),
            Op::Count(amount) => format!("count {amount:+}"),
            Op::Add(value) => format!("add {value}"),
            Op::Remove(value) => format!("remove {value}"),
            Op::Write(value) => format!("write {value}"),
            Op::Insert { index, value } => format!("insert {value} at {index}"),
            Op::Delete { index } => format!("delete at {index}"),
            Op::Clear => "clear list".to_owned(),
        }
    }

    fn read_op(text: &str) -> Option<Op> {
        Some(match text.split_whitespace().collect::<Vec<_>>()[..] {
            ["read", name] => {
                Op::Read(DataType::ALL.into_iter().find(|known| known.name() == name)?)
            }
            ["count", amount] => Op::Count(amount.parse().ok()?),
            ["add", value] => Op::Add(value.parse().ok()?),
            ["remove", value] => Op::Remove(value.parse().ok()?),
            ["write", value] => Op::Write(value.parse().ok()?),
            ["insert", value, "at", index] => {
                Op::Insert { index: index.parse().ok()?, value: value.parse().ok()? }
            }
            ["delete", "at", index] => Op::Delete { index: index.parse().ok()? },
            ["clear", "list"] => Op::Clear,
            _ => return None,
        })
    }
}

impl Model for Objects {
    const JUDGED: Judged<Objects> = Judged::Beliefs;

    fn warnings(clients: &ClientsOf<Objects>, _: &Settings) -> Vec<SettingWarning> {
        unused_load(clients.written.as_deref(), &["clients.object", "clients.writing"])
    }
}

common::with_defaults! {
/// The options of the workload `objects`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Collaborator {
    /// The only data type that clients use. Default: all four.
    pub object: Option<DataType> = None,
    /// The probability that a request is a write.
    pub writing: Chance = Chance::percent(80),
}
}

/// Few elements and indexes, so that updates often conflict.
const CHOICES: u64 = 5;

impl Workload for Collaborator {
    type Service = Objects;
    type Load = Collaborator;

    fn loads() -> Vec<(&'static str, Collaborator)> {
        vec![("objects", Collaborator::default())]
    }

    fn new(load: &Collaborator, _: u32, _: u32) -> Collaborator {
        *load
    }

    fn next(&mut self, ctx: &mut ClientContext<Objects>) -> Op {
        let rng = ctx.rng();
        let object = self.object.unwrap_or(DataType::ALL[rng.index(DataType::ALL.len())]);
        let index = rng.below(CHOICES) as u16;
        let value = rng.below(100) as i32;
        let small = i32::from(index) + 1;
        let grows = rng.chance(Chance::percent(60));
        match object {
            _ if !rng.chance(self.writing) => Op::Read(object),
            DataType::Counter => Op::Count(if grows { small } else { -small }),
            DataType::Set if grows => Op::Add(small),
            DataType::Set => Op::Remove(small),
            DataType::Register => Op::Write(value),
            DataType::List if grows => Op::Insert { index, value },
            // Otherwise the list would grow without end.
            DataType::List if value < 3 => Op::Clear,
            DataType::List => Op::Delete { index },
        }
    }

    fn sends(&self, _: &Op) -> Sends {
        Sends::Anywhere
    }
}
