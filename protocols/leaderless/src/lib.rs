//! A store in the style of Dynamo, logical clocks and consistent snapshots.
//!
//! | module | contents |
//! |---|---|
//! | `store` | the service that Dynamo and Raft both offer, and its clients |
//! | `dynamo` | replicas on a ring, with quorums, hints, read repair and anti-entropy |
//! | `clocks` | Lamport clocks, vector clocks and version vectors side by side |
//! | `snapshots` | global snapshots after Chandy and Lamport |
//! | `checks` | what the invariants of these protocols share |

mod checks;
mod clocks;
mod dynamo;
mod measures;
mod snapshots;
mod store;
#[cfg(test)]
mod tests;

use consensus::raft::Raft;
use harness::{Catalogue, family};

/// The protocols of this crate.
#[inline]
pub fn all() -> Catalogue {
    family! {
        "dynamo" => dynamo::Dynamo; accepts dynamo::products::EXTENSION,
        "raft-store" => Raft<store::Store> as "Raft with the workloads of `dynamo`, for comparing the two",
        "logical-clocks" => clocks::Clocks,
        "snapshots" => snapshots::ChandyLamport,
    }
}
