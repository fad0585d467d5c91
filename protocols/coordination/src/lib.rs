//! Coordination services, the recipes that clients build on them, and other kinds of locks.
//!
//! | module | contents |
//! |---|---|
//! | [`services`] | state machines that a log replicates: the store of etcd, the tree of ZooKeeper |
//! | [`clients`] | clients that use the own operations of one service: its usual lock, copies of keys |
//! | [`checks`] | the checks of these services and clients |
//! | [`bugs`], [`tree_bugs`] | their planted bugs, which test the checkers |
//! | [`recipes`] | programs that run on either service: locks, elections, barriers, queues and more |
//! | [`lock_servers`] | Redis, Redlock, and a lock service with fencing tokens |
//! | [`lease`] | leadership by a lease, among nodes whose clocks drift |
//! | [`database`] | the locks inside a database |
//! | [`resources`] | systems outside the cluster that a lock protects |
//!
//! [`all`] lists the protocols that ship. A log of your own gets the services and the recipes, too: it calls
//! [`WatchesAndTimeouts`](common::front::WatchesAndTimeouts) in four places.

pub mod bugs;
pub mod checks;
pub mod clients;
pub mod database;
pub mod lease;
pub mod lock_servers;
pub mod recipes;
pub mod resources;
pub mod services;
pub mod tree_bugs;

use common::{Catalogue, family};
use consensus::raft::Raft;
use consensus::zab::Zab;
use recipes::Recipes;
use services::keeper::Keeper;
use services::site::Site;
use services::store::Store;
use services::tree::Tree;

/// The protocols of this crate. Each pair of a log and a service is compiled on its own, so the list is short.
#[inline]
pub fn all() -> Catalogue {
    family! {
        "etcd" => Raft<Site> as "the store of etcd on Raft: revisions, transactions, leases and watches",
        "zookeeper" => Zab<Keeper> as "the tree and the lock of ZooKeeper on Zab",
        "keeper" => Raft<Keeper> as "the tree and the lock of ZooKeeper on Raft, as in ClickHouse Keeper",
        "etcd-recipes" => Raft<Recipes<Store>> as "locks, elections, barriers, queues and other recipes on etcd",
        "zookeeper-recipes" => Zab<Recipes<Tree>>
            as "locks, elections, barriers, queues and other recipes on ZooKeeper",
        "redis" => lock_servers::redis::Redis,
        "redlock" => lock_servers::redlock::Instance,
        "lock-service" => Raft<lock_servers::LockService> as "a lock with an expiry and fencing tokens, on Raft",
        "lease-leader" => lease::Node,
        "db-locks" => database::Database,
    }
}
