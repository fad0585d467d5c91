//! What each protocol of this crate accepts beside the options of its log and of its workload.

use crate::locks::{redis, redlock};
use consensus::raft::etcd::{Connections, Lessor, Locking};
use consensus::zab::zookeeper::{SessionTracker, WITH_SESSIONS};
use consensus::{raft, zab};
use harness::{Extension, KeyGroup, Keys, Product};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::policy::{Application, ClientPolicy, OnLost};

const APPLICATION: &[KeyGroup<ClientPolicy>] = &[KeyGroup::of::<Application>()];

pub(crate) const ETCD: Extension<raft::Config> = Extension {
    keys: &[KeyGroup::of::<Lessor>(), KeyGroup::of::<Connections>(), KeyGroup::of::<Locking>()],
    client_keys: &[KeyGroup::of::<Application>(), KeyGroup::of::<RequireLeader>()],
    products: &[Product {
        name: "etcd-3.4",
        is_measured: true,
        options: concat!(include_str!("etcd/etcd-3.4.toml"), "mutex = \"queue\""),
    }],
};

pub(crate) const ETCD_RECIPES: Extension<raft::Config> = Extension {
    keys: &[KeyGroup::of::<Lessor>(), KeyGroup::of::<Connections>()],
    client_keys: &[KeyGroup::of::<Holder>(), KeyGroup::of::<RequireLeader>()],
    products: &[Product {
        name: "etcd-3.4",
        is_measured: true,
        options: include_str!("etcd/etcd-3.4.toml"),
    }],
};

pub(crate) const ZOOKEEPER: Extension<zab::Config> =
    Extension { client_keys: APPLICATION, ..ZOOKEEPER_RECIPES };

pub(crate) const ZOOKEEPER_RECIPES: Extension<zab::Config> = Extension {
    keys: &[KeyGroup::of::<SessionTracker>()],
    client_keys: &[KeyGroup::of::<Holder>()],
    products: WITH_SESSIONS,
};

/// For a lock on Raft that is no model of a product.
pub(crate) const LOCK_ON_RAFT: Extension<raft::Config> =
    Extension { keys: &[KeyGroup::of::<Connections>()], client_keys: APPLICATION, products: &[] };

pub(crate) const REDIS: Extension<redis::Config> = Extension {
    keys: &[],
    client_keys: APPLICATION,
    products: &[Product {
        name: "redis-8",
        is_measured: true,
        options: r#"
            failover = "sentinel"  # sentinel.c and replication.c; the options of this mode have the defaults of Redis
            down-after = "30s"     # sentinel.c: `sentinel_default_down_after`
            resets = true          # measured: the sentinels notice at once that a server was killed
            owner-retakes = false  # measured: `SET NX` fails whatever the value of the key is
        "#,
    }],
};

pub(crate) const REDLOCK: Extension<redlock::Config> = Extension {
    keys: &[],
    client_keys: APPLICATION,
    products: &[Product {
        name: "redis-8",
        is_measured: true,
        options: r#"
            in-memory = true       # config.c: `appendonly no`
            owner-retakes = false  # measured: `SET NX` fails whatever the value of the key is
        "#,
    }],
};

/// The part of [`Application`] that the recipes have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Holder {
    /// With `election` and the three lock workloads: what a client does when its session has ended or may have ended.
    on_lost: OnLost,
}

impl Keys<ClientPolicy> for Holder {
    fn of(policy: &ClientPolicy) -> Self {
        Holder { on_lost: policy.application.on_lost }
    }
    fn set(self, policy: &mut ClientPolicy) {
        policy.application.on_lost = self.on_lost;
    }
}

/// The option of `[clients]` for watches that stay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct RequireLeader {
    /// If true, a member that has had no leader for three election timeouts ends its watches, and clients move to
    /// another member (etcd's `WithRequireLeader`).
    require_leader: bool,
}

impl Keys<ClientPolicy> for RequireLeader {
    fn of(policy: &ClientPolicy) -> Self {
        RequireLeader { require_leader: policy.requires_leader }
    }
    fn set(self, policy: &mut ClientPolicy) {
        policy.requires_leader = self.require_leader;
    }
}
