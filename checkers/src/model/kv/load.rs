//! The options of the clients of a key-value store.

use crate::client::Sends;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, SettingWarning};

/// The options of clients of a key-value store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct KvLoad {
    /// The workload: what the clients do.
    pub recipe: Recipe,
    /// The number of keys. With `puts = 0` and a built-in protocol, a key that has reached 100 values is replaced by a
    /// new key.
    pub keys: u32,
    /// The weight of reads, relative to the other weights.
    pub gets: u32,
    /// The weight of writes that replace the value.
    pub puts: u32,
    /// The weight of writes that append to the value.
    pub appends: u32,
    /// The weight of compare-and-swap operations.
    pub cas: u32,
    /// Which node a client sends its reads to.
    pub reads: Reads,
    /// The probability that an operation changes the cluster's membership or reads it. Only for protocols that support
    /// membership changes.
    pub reconfigure: Chance,
    /// The size of the membership that a client requests with `reconfigure`. The nodes are chosen at random. With 0, so
    /// is their number.
    pub members: u32,
    /// With the workload `debits`: the key of the account that clients withdraw from.
    pub account: u32,
    /// With the workload `debits`: the opening balance of the account.
    pub opening: u64,
    /// With the workload `debits`: the amount that each client withdraws, once. The first client takes the first
    /// amount, and so on. The list repeats if there are more clients.
    pub debits: Vec<u64>,
    /// A planted bug (`client-retry-new-seq`): after a timeout, the client retries its request with a new sequence
    /// number. Servers cannot recognise the retry, so they may execute the request twice.
    pub retry_as_new: bool,
}

/// The workload: what the clients do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Recipe {
    /// Random reads and writes, chosen by their weights. No number is written twice.
    #[default]
    Mixed,
    /// Each client withdraws once from the same account. It reads the balance and, if that is enough, writes the
    /// remaining amount with compare-and-swap.
    Debits,
}

/// The node that a client sends its reads to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reads {
    /// A random node for each read. This includes followers and deposed leaders.
    #[default]
    Any,
    /// The node that the client believes to be the leader.
    Leader,
    /// The node with the shortest round trip from the client's site. If that node fails, the next nearest one.
    Nearest,
}

impl From<Reads> for Sends {
    fn from(reads: Reads) -> Sends {
        match reads {
            Reads::Any => Sends::Anywhere,
            Reads::Leader => Sends::ToLeader,
            Reads::Nearest => Sends::Nearest,
        }
    }
}

impl Default for KvLoad {
    fn default() -> Self {
        KvLoad {
            recipe: Recipe::Mixed,
            keys: 3,
            gets: 4,
            puts: 2,
            appends: 2,
            cas: 1,
            reads: Reads::Any,
            reconfigure: Chance::NEVER,
            members: 0,
            account: 0,
            opening: 10_000,
            debits: vec![5_000, 8_000],
            retry_as_new: false,
        }
    }
}

impl KvLoad {
    pub(super) fn warnings(&self, nodes: u32) -> Vec<SettingWarning> {
        let withdraws = self.recipe == Recipe::Debits;
        let reconfigures = self.reconfigure != Chance::NEVER;
        let mixed = "clients.keys clients.gets clients.puts clients.appends clients.cas clients.reconfigure";
        let mut all = SettingWarning::all_ignored(&[
            (withdraws, mixed, "these clients only withdraw money"),
            (
                !withdraws,
                "clients.account clients.opening clients.debits",
                "only the workload `debits` uses it",
            ),
            (!reconfigures, "clients.members", "`clients.reconfigure` is 0"),
        ]);
        all.extend(
            SettingWarning::lowered("clients.members", self.members, nodes, nodes)
                .filter(|_| reconfigures),
        );
        all.extend(SettingWarning::raised("clients.keys", self.keys.into(), 1));
        if [self.gets, self.puts, self.appends, self.cas] == [0; 4] && !withdraws {
            all.push(SettingWarning::changed("clients.gets", 1, "all operation weights are 0"));
        }
        all
    }

    /// The loads that a scenario can name.
    pub(super) fn named() -> Vec<(&'static str, KvLoad)> {
        let kv = KvLoad::default;
        vec![
            ("kv", kv()),
            ("register", KvLoad { gets: 1, puts: 1, appends: 0, cas: 0, ..kv() }),
            ("reads", KvLoad { gets: 9, puts: 1, appends: 0, cas: 0, ..kv() }),
            ("appends", KvLoad { gets: 1, puts: 0, appends: 1, cas: 0, ..kv() }),
            ("debits", KvLoad { recipe: Recipe::Debits, ..kv() }),
        ]
    }
}
