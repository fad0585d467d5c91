//! The workloads, and their options in `[clients]`.

use super::topology::Topology;
use histories::{Level, Model};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, Span, SpanRange};

/// The workload: which operations the clients send.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs)] // `docs/guides/programs.md` describes them
pub enum Workload {
    #[default]
    LinKv,
    Echo,
    UniqueIds,
    Broadcast,
    GSet,
    GCounter,
    PnCounter,
    Kafka,
    TxnListAppend,
    TxnRwRegister,
    Lock,
    Queue,
    Bank,
}

impl Workload {
    /// The workloads of Maelstrom, with their names.
    pub const ALL: [(&str, Workload); 10] = [
        ("lin-kv", Workload::LinKv),
        ("echo", Workload::Echo),
        ("unique-ids", Workload::UniqueIds),
        ("broadcast", Workload::Broadcast),
        ("g-set", Workload::GSet),
        ("g-counter", Workload::GCounter),
        ("pn-counter", Workload::PnCounter),
        ("kafka", Workload::Kafka),
        ("txn-list-append", Workload::TxnListAppend),
        ("txn-rw-register", Workload::TxnRwRegister),
    ];

    /// The other workloads.
    pub(crate) const OWN: [(&str, Workload); 3] =
        [("lock", Workload::Lock), ("queue", Workload::Queue), ("bank", Workload::Bank)];

    /// All workloads, with their names.
    pub fn every() -> impl Iterator<Item = (&'static str, Workload)> {
        Self::ALL.into_iter().chain(Self::OWN)
    }

    /// Its name.
    pub fn name(self) -> &'static str {
        Self::ALL.iter().chain(&Self::OWN).nth(self as usize).map_or("", |(name, _)| name)
    }

    /// Whether its operations are transactions.
    pub fn has_transactions(self) -> bool {
        matches!(self, Workload::TxnListAppend | Workload::TxnRwRegister)
    }

    /// Whether its operations have keys.
    pub fn has_keys(self) -> bool {
        self.has_transactions() || matches!(self, Workload::LinKv | Workload::Kafka)
    }

    /// Whether its operations add values to a set.
    pub(crate) fn has_writes(self) -> bool {
        !matches!(self, Workload::Echo | Workload::UniqueIds | Workload::Lock)
    }

    pub(crate) fn is_set(self) -> bool {
        matches!(self, Workload::Broadcast | Workload::GSet)
    }

    /// Whether reads may be stale, so that only the reads after a quiet time must show all updates.
    pub(crate) fn has_final_reads(self) -> bool {
        use Workload::*;
        matches!(self, Broadcast | GSet | GCounter | PnCounter | Kafka | Queue)
    }
}

/// The consistency model that transactions must satisfy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs)] // the promises describe them
pub enum Consistency {
    #[default]
    StrictSerializable,
    StrongSessionSerializable,
    Serializable,
    SnapshotIsolation,
    ReadCommitted,
    ReadUncommitted,
    StrongSnapshotIsolation,
    StrongSessionSnapshotIsolation,
}

/// Each one is less than those that it implies. A greater one need not be implied.
impl Ord for Consistency {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        let index = |consistency: &Self| {
            Model::ListAppend.levels().iter().position(|level| *level == consistency.level())
        };
        index(self).cmp(&index(other))
    }
}

impl PartialOrd for Consistency {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Consistency {
    /// Those of which each implies the later ones, with their names.
    pub const ALL: [(&str, Consistency); 6] = [
        ("strict-serializable", Consistency::StrictSerializable),
        ("strong-session-serializable", Consistency::StrongSessionSerializable),
        ("serializable", Consistency::Serializable),
        ("snapshot-isolation", Consistency::SnapshotIsolation),
        ("read-committed", Consistency::ReadCommitted),
        ("read-uncommitted", Consistency::ReadUncommitted),
    ];

    /// The others, with their names.
    pub const STRONG_SNAPSHOTS: [(&str, Consistency); 2] = [
        ("strong-snapshot-isolation", Consistency::StrongSnapshotIsolation),
        ("strong-session-snapshot-isolation", Consistency::StrongSessionSnapshotIsolation),
    ];

    /// Its name, which is also that of its property.
    pub fn name(self) -> &'static str {
        let mut all = Self::ALL.iter().chain(&Self::STRONG_SNAPSHOTS);
        all.find(|(_, consistency)| *consistency == self).map_or("", |(name, _)| name)
    }

    /// Whether transactions that keep this one also keep the other. Of two, neither may imply the other.
    pub fn implies(self, other: Consistency) -> bool {
        self.level().implies(other.level())
    }

    fn level(self) -> Level {
        match self {
            Consistency::StrictSerializable => Level::StrictSerializable,
            Consistency::StrongSessionSerializable => Level::Sequential,
            Consistency::Serializable => Level::Serializable,
            Consistency::SnapshotIsolation => Level::SnapshotIsolation,
            Consistency::ReadCommitted => Level::ReadCommitted,
            Consistency::ReadUncommitted => Level::ReadUncommitted,
            Consistency::StrongSnapshotIsolation => Level::StrongSnapshotIsolation,
            Consistency::StrongSessionSnapshotIsolation => Level::StrongSessionSnapshotIsolation,
        }
    }
}

/// The delivery guarantee that a queue must give for each job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
#[allow(missing_docs)] // the promises describe them
pub enum Delivery {
    AtLeastOnce,
    ExactlyOnce,
}

/// The options of a workload.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
#[non_exhaustive]
pub struct Load {
    /// The workload; `load` sets it.
    pub workload: Workload,
    /// The share of the operations that must succeed.
    pub availability: Option<Chance>,
    /// The consistency model that transactions must satisfy.
    pub consistency: Consistency,
    /// The topology that the workload `broadcast` suggests to the nodes.
    pub topology: Topology,
    /// The number of keys that are in use at the same time. Default: 1 to 3 registers, or 1 to 10 other keys, chosen at
    /// random for each seed.
    pub key_count: Option<u32>,
    /// A key is replaced by a new one after this many writes. Default: 16, but every seventh key gets 256, or 64 in
    /// transactions.
    pub max_writes_per_key: Option<u32>,
    /// The maximum number of reads and writes in a transaction.
    pub max_txn_length: u32,
    /// Whether clients with an `interval` often start their operations at the same moment, to provoke races. This
    /// applies to two of three seeds.
    pub bursts: bool,
    /// The time that a request or a reply takes between a client and its node.
    pub delay: SpanRange,
    /// How long a client holds the lock.
    pub hold: SpanRange,
    /// The delivery guarantee that a queue must give for each job.
    pub delivery: Delivery,
    /// Whether clients send `ack` for each job that they get. The queue must keep a job until then.
    pub acks: bool,
    /// The number of accounts of a bank. The first one is 0.
    pub accounts: u32,
    /// The balance with which each account starts.
    pub balance: u32,
    /// Whether a balance may be negative.
    pub allow_negative: bool,
}

impl Default for Load {
    fn default() -> Self {
        Load::of(Workload::default())
    }
}

impl Load {
    /// The default options of a workload.
    pub fn of(workload: Workload) -> Load {
        Load {
            workload,
            availability: None,
            consistency: Consistency::default(),
            topology: Topology::default(),
            key_count: None,
            max_writes_per_key: None,
            max_txn_length: 4,
            bursts: true,
            delay: SpanRange::exactly(Span::ZERO),
            hold: SpanRange::millis(10, 200),
            delivery: Delivery::AtLeastOnce,
            acks: false,
            accounts: 5,
            balance: 100,
            allow_negative: false,
        }
    }

    pub(crate) fn complaint(&self) -> Option<String> {
        let limits = [
            ("key-count", self.key_count.unwrap_or(1), 1, 10_000),
            ("max-writes-per-key", self.max_writes_per_key.unwrap_or(1), 1, 1_000_000),
            ("max-txn-length", self.max_txn_length, 1, 1_000),
            ("accounts", self.accounts, 2, 1_000),
            ("balance", self.balance, 1, 1_000_000),
        ];
        let (key, _, min, max) =
            limits.into_iter().find(|(_, value, min, max)| !(*min..=*max).contains(value))?;
        Some(format!("`{key}` must be from {min} to {max}"))
    }

    /// The sum of all balances of a bank.
    pub(crate) fn total(&self) -> i64 {
        i64::from(self.accounts) * i64::from(self.balance)
    }

    /// The property of the history, and the model and level that judge it. Locks have their own checker.
    pub(crate) fn demand(&self) -> Option<(&'static str, Model, Option<Level>)> {
        let eventual = |model| ("eventual", model, Some(Level::Eventual));
        let isolated = |model| (self.consistency.name(), model, Some(self.consistency.level()));
        Some(match self.workload {
            Workload::Lock => return None,
            Workload::Queue => match self.delivery {
                Delivery::AtLeastOnce => ("at-least-once", Model::Queue, Some(Level::Eventual)),
                Delivery::ExactlyOnce => ("exactly-once", Model::Queue, Some(Level::Eventual)),
            },
            Workload::Bank => ("constant-total", Model::Bank, None),
            Workload::LinKv => ("linearizable", Model::CasRegister, Some(Level::Linearizable)),
            Workload::Echo => ("same-value", Model::Echo, None),
            Workload::UniqueIds => ("no-duplicates", Model::UniqueIds, None),
            Workload::Broadcast => eventual(Model::Broadcast),
            Workload::GSet => eventual(Model::GSet),
            Workload::GCounter => eventual(Model::GCounter),
            Workload::PnCounter => eventual(Model::PnCounter),
            Workload::Kafka => ("ordered-logs", Model::Kafka, None),
            Workload::TxnListAppend => isolated(Model::ListAppend),
            Workload::TxnRwRegister => isolated(Model::RwRegister),
        })
    }
}
