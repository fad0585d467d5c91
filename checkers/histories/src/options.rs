//! What is judged and how strictly, and the guess of the model from the operations.

use crate::NamedLevel;
use crate::history::{History, Operation, Verb};
use crate::read::Test;
use crate::value::Value;

/// How a history is checked.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The data type. By default, it is guessed from the operations.
    pub model: Option<Model>,
    /// The required consistency level. By default, it is that of the recorded test, or [`Model::default_level`].
    pub level: Option<Level>,
    /// The initial value of each register or counter, or the total or the opening balances of a bank.
    pub initial: Value,
    /// Whether the balances of a bank may be negative.
    pub allow_negative: bool,
    /// Whether to skip the search for the operations that conflict.
    pub no_explain: bool,
    /// What the test that recorded the history required.
    pub test: Test,
    /// The name by which `level` was chosen. It can ask for more than `level`.
    pub named_level: Option<NamedLevel>,
    /// Whether explanations show times as they are. Otherwise they count from the first operation.
    pub keeps_times: bool,
    /// Whether a queue at the level `eventual` must deliver each value only once.
    pub forbids_duplicates: bool,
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
    /// `enqueue`, `dequeue` and `drain`, first in, first out.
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
    /// A register whose values have the form `[version value]`.
    VersionedRegister,
    /// `broadcast` of a message, and `read` of all messages.
    Broadcast,
    /// A grow-only set, whose reads may be stale.
    GSet,
    /// A grow-only counter, whose reads may be stale.
    GCounter,
    /// A counter that goes up and down, and whose reads may be stale.
    PnCounter,
    /// `generate` of an id.
    UniqueIds,
    /// `send` to a log, and `poll`.
    Kafka,
    /// `echo` of a value.
    Echo,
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
        ("versioned-register", Model::VersionedRegister),
        ("broadcast", Model::Broadcast),
        ("g-set", Model::GSet),
        ("g-counter", Model::GCounter),
        ("pn-counter", Model::PnCounter),
        ("unique-ids", Model::UniqueIds),
        ("kafka", Model::Kafka),
        ("echo", Model::Echo),
    ];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }

    /// The levels at which it can be checked, each before those that it implies. Some data types have an invariant
    /// instead.
    pub fn levels(self) -> &'static [Level] {
        use Level::*;
        use Model::*;
        match self {
            ListAppend | RwRegister => &[
                StrictSerializable,
                Sequential,
                Serializable,
                StrongSnapshotIsolation,
                StrongSessionSnapshotIsolation,
                SnapshotIsolation,
                ReadCommitted,
                ReadUncommitted,
            ],
            Bank | UniqueIds | Kafka | Echo => &[],
            Counter | Set | Queue | Broadcast | GSet | GCounter | PnCounter => {
                &[Linearizable, Sequential, Eventual]
            }
            _ => &[Linearizable, Sequential],
        }
    }

    /// The strictest level, or `eventual` for the workloads of Maelstrom that allow stale reads.
    pub fn default_level(self) -> Option<Level> {
        match self {
            Model::Broadcast | Model::GSet | Model::GCounter | Model::PnCounter => {
                Some(Level::Eventual)
            }
            _ => self.levels().first().copied(),
        }
    }

    /// What reports show instead of a level.
    pub(crate) fn invariant(self) -> Option<&'static str> {
        match self {
            Model::Bank => Some("constant-total"),
            Model::UniqueIds => Some("no-duplicates"),
            Model::Kafka => Some("ordered-logs"),
            Model::Echo => Some("same-value"),
            _ => None,
        }
    }

    pub(crate) fn verbs(self) -> &'static [Verb] {
        use Verb::*;
        match self {
            Model::Register => &[Read, Write, Delete],
            Model::CasRegister => &[Read, Write, Delete, Cas],
            Model::Kv => &[Read, Write, Delete, Cas, Append],
            Model::VersionedRegister => &[Read, Write, Cas],
            Model::Counter
            | Model::Broadcast
            | Model::GSet
            | Model::GCounter
            | Model::PnCounter => &[Read, Add],
            Model::Set => &[Read, Add, Remove],
            Model::Queue => &[Enqueue, Dequeue, Drain],
            Model::Mutex => &[Acquire, Release],
            Model::ListAppend | Model::RwRegister => &[Txn],
            Model::Bank => &[Read, Transfer],
            Model::Etcd => &[Etcd],
            Model::UniqueIds => &[Generate],
            Model::Kafka => &[Send, Poll, Txn, Assign, Subscribe, Crash],
            Model::Echo => &[Echo],
        }
    }

    /// Guesses the model from the operations of a history.
    pub(crate) fn guess(history: &History) -> Model {
        let all = &history.operations;

        // Collect the verbs that occur, with one bit for each.
        let mut verbs = 0u32;
        for operation in all {
            verbs |= 1 << operation.verb as u32;
        }
        let has = |verb: Verb| verbs & (1 << verb as u32) != 0;
        let has_value = |verb: Verb, test: fn(&Value) -> bool| {
            let fits =
                |operation: &Operation| operation.verb == verb && test(&history.value(operation));
            has(verb) && all.iter().any(fits)
        };

        // Take the first rule that fits, so start with the operations that only one model has.
        let starts_like_kafka = matches!(first_step(history), Some(Verb::Send | Verb::Poll));
        match () {
            () if has(Verb::Etcd) => Model::Etcd,
            () if has(Verb::Send) || has(Verb::Poll) || starts_like_kafka => Model::Kafka,
            () if has(Verb::Generate) => Model::UniqueIds,
            () if has(Verb::Echo) => Model::Echo,
            () if has(Verb::Add) && has_name(history, "broadcast") => Model::Broadcast,
            () if history.has_versions => Model::VersionedRegister,

            // Transactions, queues and locks.
            () if has_value(Verb::Txn, uses_lists) => Model::ListAppend,
            () if has(Verb::Txn) => Model::RwRegister,
            () if has(Verb::Transfer) => Model::Bank,
            () if has(Verb::Enqueue) || has(Verb::Dequeue) || has(Verb::Drain) => Model::Queue,
            () if has(Verb::Acquire) || has(Verb::Release) => Model::Mutex,

            // Registers, from the one with the most operations to the one with the fewest.
            () if has(Verb::Append) => Model::Kv,
            () if has(Verb::Cas) => Model::CasRegister,
            () if has(Verb::Write) => Model::Register,

            // Without writes, the values of the reads may show the model.
            () if has_value(Verb::Read, |value| matches!(value, Value::Map(_))) => Model::Bank,
            () if has_value(Verb::Read, |value| matches!(value, Value::List(_))) => Model::Set,
            () if has(Verb::Remove) => Model::Set,
            () if has(Verb::Add) => Model::Counter,
            () => Model::Register,
        }
    }
}

/// Returns the verb of the first step of the first transaction.
fn first_step(history: &History) -> Option<Verb> {
    let transaction = history.operations.iter().find(|operation| operation.verb == Verb::Txn)?;
    let steps = history.value(transaction);
    let name = steps.items().first()?.items().first()?;
    Some(Verb::named(name.text()))
}

/// Whether a step of a transaction appends, or has a list as its value.
fn uses_lists(steps: &Value) -> bool {
    steps.items().iter().any(|step| match step.items() {
        [name, _, value] => name.text() == "append" || matches!(value, Value::List(_)),
        _ => false,
    })
}

/// Whether an operation has this name in the file.
fn has_name(history: &History, name: &str) -> bool {
    history.operations.iter().any(|operation| history.names.value(operation.name).text() == name)
}

/// The required consistency level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Level {
    /// Operations appear atomic, in an order that respects real time.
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
    /// The writes of different transactions are not interleaved.
    ReadUncommitted,
    /// Reads may be stale, but the final reads show all updates.
    Eventual,
    /// Snapshot isolation in which a snapshot has all transactions that had ended when its transaction started.
    StrongSnapshotIsolation,
    /// Snapshot isolation in which a snapshot has the earlier transactions of its client.
    StrongSessionSnapshotIsolation,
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
        ("read-uncommitted", Level::ReadUncommitted),
        ("eventual", Level::Eventual),
        ("strong-snapshot-isolation", Level::StrongSnapshotIsolation),
        ("strong-session-snapshot-isolation", Level::StrongSessionSnapshotIsolation),
    ];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }

    /// Whether transactions that have this isolation level also have the other one.
    #[doc(hidden)]
    pub fn implies(self, other: Level) -> bool {
        use Level::*;
        let next: &[Level] = match self {
            StrictSerializable => &[Sequential, StrongSnapshotIsolation],
            Sequential => &[Serializable, StrongSessionSnapshotIsolation],
            StrongSnapshotIsolation => &[StrongSessionSnapshotIsolation],
            Serializable | StrongSessionSnapshotIsolation => &[SnapshotIsolation],
            SnapshotIsolation => &[ReadCommitted],
            ReadCommitted => &[ReadUncommitted],
            Linearizable | ReadUncommitted | Eventual => &[],
        };
        self == other || next.iter().any(|weaker| weaker.implies(other))
    }

    /// Whether operations must appear atomic, in an order that respects real time.
    pub(crate) fn is_real_time(self) -> bool {
        matches!(self, Level::Linearizable | Level::StrictSerializable)
    }
}
