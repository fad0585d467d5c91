//! Consensus and replicated logs that tolerate crashes: Raft, three forms of Paxos, Zab, and two baselines.

#[cfg(any(feature = "raft", feature = "zab"))]
pub(crate) mod chained_log;
#[cfg(feature = "paxos")]
pub mod fast_paxos;
#[cfg(feature = "paxos")]
pub mod multi_paxos;
#[cfg(feature = "paxos")]
pub mod paxos;
#[cfg(any(feature = "raft", feature = "paxos"))]
pub mod places;
#[cfg(any(feature = "raft", feature = "paxos", feature = "zab", feature = "baselines"))]
mod properties;
#[cfg(any(feature = "raft", feature = "paxos"))]
mod quorums;
#[cfg(feature = "raft")]
pub mod raft;
#[cfg(feature = "baselines")]
pub mod read_one_write_all;
#[cfg(feature = "paxos")]
#[doc(hidden)]
pub mod single_decree;
#[cfg(feature = "baselines")]
pub mod unreplicated;
#[cfg(feature = "zab")]
pub mod zab;

#[cfg(any(feature = "raft", feature = "paxos"))]
mod given;

use harness::{Catalogue, family};

/// The protocols of this crate.
#[inline]
pub fn all() -> Catalogue {
    family! {
        #[cfg(feature = "raft")]
        "raft" => raft::Raft<checkers::model::kv::Kv>; accepts raft::start::EXTENSION; is explored,
        #[cfg(feature = "paxos")]
        "multi-paxos" => multi_paxos::MultiPaxos<checkers::model::kv::Kv>; is explored,
        #[cfg(feature = "paxos")]
        "paxos" => paxos::Paxos; is explored,
        #[cfg(feature = "paxos")]
        "fast-paxos" => fast_paxos::FastPaxos; is explored,
        #[cfg(feature = "raft")]
        "raft-election" => raft::Raft<checkers::model::election::Election>
            as "Raft with clients that only ask who leads, for comparison with Bully and ring elections"; is explored,
        #[cfg(feature = "baselines")]
        "unreplicated" => unreplicated::Unreplicated<checkers::model::kv::Kv>; is explored,
        #[cfg(feature = "baselines")]
        "read-one-write-all" => read_one_write_all::ReadOneWriteAll<checkers::model::kv::Kv>; is explored,
        #[cfg(feature = "zab")]
        "zab" => zab::Zab<checkers::model::kv::Kv>; accepts zab::zookeeper::EXTENSION,
    }
}

/// The longest time that a message takes, including the wait behind other messages at its receiver.
#[cfg(any(feature = "raft", feature = "paxos", feature = "zab"))]
fn longest_trip(settings: &sim_core::Settings) -> sim_core::Span {
    settings.network.longest_delay() + settings.costs.message * 64
}
