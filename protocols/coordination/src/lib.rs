//! Coordination services, the recipes that clients build on them, and other kinds of locks.
//!
//! | module | contents |
//! |---|---|
//! | [`etcd`], [`zookeeper`] | a state machine that a log replicates, with its own clients, checks and planted bugs |
//! | [`recipes`] | programs that run on either service: locks, elections, barriers, queues and more |
//! | [`locks`] | Redis, Redlock, a lock service with fencing tokens, and leadership by a lease |
//! | [`database`] | the locks inside a database |
//! | [`resources`] | systems outside the cluster that a lock protects |
//! | `session`, `properties` | the client library and the checks that these systems share |
//!
//! [`all`] lists the protocols that ship. A log of your own gets the services and the recipes, too: it calls
//! [`WatchesAndTimeouts`](common::front::WatchesAndTimeouts) in four places.

pub mod database;
mod declared;
pub mod etcd;
mod extensions;
pub mod locks;
mod measures;
mod properties;
pub mod recipes;
pub mod resources;
mod session;
#[cfg(test)]
mod wrong_runs;
pub mod zookeeper;

use consensus::raft::Raft;
use consensus::zab::Zab;
use etcd::EtcdService;
use etcd::store::Store;
use harness::{Catalogue, family};
use recipes::Recipes;
use zookeeper::ZooKeeperService;
use zookeeper::tree::Tree;

/// The protocols of this crate. Each pair of a log and a service is compiled on its own, so the list is short.
#[inline]
pub fn all() -> Catalogue {
    family! {
        "etcd" => Raft<EtcdService> as "etcd's key-value store on Raft: revisions, transactions, leases and watches";
            accepts extensions::ETCD,
        "zookeeper" => Zab<ZooKeeperService> as "ZooKeeper's data tree and lock recipe, on Zab";
            accepts extensions::ZOOKEEPER,
        "keeper" => Raft<ZooKeeperService> as "ZooKeeper's data tree and lock recipe on Raft, as in ClickHouse Keeper";
            accepts extensions::LOCK_ON_RAFT,
        "etcd-recipes" => Raft<Recipes<Store>> as "locks, elections, barriers, queues and other recipes on etcd";
            accepts extensions::ETCD_RECIPES,
        "zookeeper-recipes" => Zab<Recipes<Tree>>
            as "locks, elections, barriers, queues and other recipes on ZooKeeper";
            accepts extensions::ZOOKEEPER_RECIPES,
        "redis" => locks::redis::Redis; accepts extensions::REDIS,
        "redlock" => locks::redlock::Instance; accepts extensions::REDLOCK,
        "lock-service" => Raft<locks::LockService> as "a lock with an expiry and fencing tokens, on Raft";
            accepts extensions::LOCK_ON_RAFT,
        "lease-leader" => locks::lease::Node,
        "db-locks" => database::Database,
    }
}
