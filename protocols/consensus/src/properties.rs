//! The properties that several protocols of this crate promise in the same words.

use checkers::properties;
use sim_core::Property;

pub(crate) const EXACTLY_ONCE: Property = properties::EXACTLY_ONCE
    .means("a request changes the state at most once, even if it is sent several times");
pub(crate) const LINEARIZABLE: Property =
    properties::LINEARIZABLE.means("operations appear atomic, in an order that respects real time");
pub(crate) const LIVE_AGAIN: Property = properties::LIVE_AGAIN.means(
    "after all faults have healed, the cluster completes new requests within the time limit",
);
#[cfg(any(feature = "raft", feature = "paxos", feature = "zab"))]
pub(crate) const CATCH_UP: Property = properties::CATCH_UP.means(
    "after all faults have healed, every live node learns all decisions within the time limit",
);
#[cfg(any(feature = "raft", feature = "paxos"))]
pub(crate) const LINEARIZABLE_WITH_LEASES: Property = properties::LINEARIZABLE
    .means("operations appear atomic, if clocks drift no more than leases allow for");
#[cfg(any(feature = "raft", feature = "paxos"))]
pub(crate) const LEASE_DISJOINTNESS: Property = Property::safety(
    "lease-disjointness",
    "two nodes never hold a lease at once, if clocks drift no more than leases allow for",
);
