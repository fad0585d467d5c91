//! What is judged and how strictly, and the guess of the model from the operations.

use crate::history::{History, Operation, Verb};
use crate::value::Value;

/// How a history is judged.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The data type. By default, it is guessed from the operations.
    pub model: Option<Model>,
    /// The consistency that is demanded. By default, it is the strictest of the model.
    pub level: Option<Level>,
    /// The first value of each register or counter, or the total of a bank.
    pub initial: Value,
    /// Whether the balances of a bank may be negative.
    pub allow_negative: bool,
    /// Whether to skip the search for the operations that conflict.
    pub no_explain: bool,
}

/// The data type that the clients used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Model {
    /// `read`, `write` and `delete`.
    Register,
    /// A register with `cas`.
    CasRegister,
    /// A register with `cas` and `append`.
    Kv,
    /// `add` and `read` of a number.
    Counter,
    /// `add`, `remove`, and `read` of all elements.
    Set,
    /// `enqueue` and `dequeue`, first in, first out.
    Queue,
    /// `acquire` and `release`.
    Mutex,
    /// Transactions that append to lists and read them.
    ListAppend,
    /// Transactions that read and write registers.
    RwRegister,
    /// `transfer`, and `read` of all balances.
    Bank,
    /// The store of etcd, with its revisions.
    Etcd,
}

impl Model {
    /// All models, with their names.
    pub const ALL: &[(&str, Model)] = &[
        ("register", Model::Register),
        ("cas-register", Model::CasRegister),
        ("kv", Model::Kv),
        ("counter", Model::Counter),
        ("set", Model::Set),
        ("queue", Model::Queue),
        ("mutex", Model::Mutex),
        ("list-append", Model::ListAppend),
        ("rw-register", Model::RwRegister),
        ("bank", Model::Bank),
        ("etcd", Model::Etcd),
    ];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }

    /// The levels at which it can be judged, the strictest first. A bank has an invariant instead.
    pub fn levels(self) -> &'static [Level] {
        use Level::*;
        match self {
            Model::ListAppend | Model::RwRegister => {
                &[StrictSerializable, Sequential, Serializable, SnapshotIsolation, ReadCommitted]
            }
            Model::Bank => &[],
            _ => &[Linearizable, Sequential],
        }
    }

    pub(crate) fn verbs(self) -> &'static [Verb] {
        use Verb::*;
        match self {
            Model::Register => &[Read, Write, Delete],
            Model::CasRegister => &[Read, Write, Delete, Cas],
            Model::Kv => &[Read, Write, Delete, Cas, Append],
            Model::Counter => &[Read, Add],
            Model::Set => &[Read, Add, Remove],
            Model::Queue => &[Enqueue, Dequeue],
            Model::Mutex => &[Acquire, Release],
            Model::ListAppend | Model::RwRegister => &[Txn],
            Model::Bank => &[Read, Transfer],
            Model::Etcd => &[Etcd],
        }
    }

    pub(crate) fn guess(history: &History) -> Model {
        let all = &history.operations;
        let verbs = all.iter().fold(0u32, |verbs, one| verbs | 1 << one.verb as u32);
        let has = |verb: Verb| verbs & 1 << verb as u32 != 0;
        let any = |verb: Verb, test: fn(&Value) -> bool| {
            has(verb) && all.iter().any(|one: &Operation| one.verb == verb && test(&one.value))
        };
        let has_lists = |steps: &Value| {
            steps.items().iter().any(|step| match step.items() {
                [name, _, value] => name.text() == "append" || matches!(value, Value::List(_)),
                _ => false,
            })
        };
        match () {
            () if has(Verb::Etcd) => Model::Etcd,
            () if any(Verb::Txn, has_lists) => Model::ListAppend,
            () if has(Verb::Txn) => Model::RwRegister,
            () if has(Verb::Transfer) => Model::Bank,
            () if has(Verb::Enqueue) || has(Verb::Dequeue) => Model::Queue,
            () if has(Verb::Acquire) || has(Verb::Release) => Model::Mutex,
            () if has(Verb::Append) => Model::Kv,
            () if has(Verb::Cas) => Model::CasRegister,
            () if has(Verb::Write) => Model::Register,
            () if any(Verb::Read, |value| matches!(value, Value::Map(_))) => Model::Bank,
            () if any(Verb::Read, |value| matches!(value, Value::List(_))) => Model::Set,
            () if has(Verb::Remove) => Model::Set,
            () if has(Verb::Add) => Model::Counter,
            () => Model::Register,
        }
    }
}

/// The consistency that is demanded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Level {
    /// Each operation takes effect at one instant between its call and its return.
    Linearizable,
    /// One order explains all results, and keeps the order of each client's operations.
    Sequential,
    /// Linearizable, for transactions.
    StrictSerializable,
    /// One order of the transactions explains all reads.
    Serializable,
    /// Each transaction reads one snapshot, and concurrent transactions do not write the same key.
    SnapshotIsolation,
    /// Transactions read only committed data.
    ReadCommitted,
}

impl Level {
    /// All levels, with their names.
    pub const ALL: &[(&str, Level)] = &[
        ("linearizable", Level::Linearizable),
        ("sequential", Level::Sequential),
        ("strict-serializable", Level::StrictSerializable),
        ("serializable", Level::Serializable),
        ("snapshot-isolation", Level::SnapshotIsolation),
        ("read-committed", Level::ReadCommitted),
    ];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }

    pub(crate) fn is_real_time(self) -> bool {
        matches!(self, Level::Linearizable | Level::StrictSerializable)
    }
}
