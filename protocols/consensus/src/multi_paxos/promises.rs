//! Multi-Paxos's promises: the properties that it guarantees under named faults. A test compares the code with this
//! table.
//!
#![doc = include_str!("PROMISES.md")]

use super::config::{Config, Reads};
use crate::log_promises;
use common::promise::{CRASH_RECOVERY, Promise};
use sim_core::Span;

/// Promises that hold at any clock speed.
const ALWAYS: &[(&str, &str)] = &[
    ("validity", "every decided value is a request of a client, a no-op or a change of acceptors"),
    ("agreement", "two different values are never chosen for the same slot"),
    ("learner-consistency", "a node executes or reports only values that were chosen"),
    (
        "ballot-uniqueness",
        "a ballot has one value per slot, and no node uses a ballot again after a restart",
    ),
    (
        "proposal-rule",
        "a value is proposed only if no other value can be chosen in a lower ballot (P2c)",
    ),
    (
        "promise-integrity",
        "an acceptor keeps its promises and votes, and reports all its votes to proposers",
    ),
    ("prefix-execution", "servers execute slots in order and without gaps"),
    ("state-equality", "servers that have executed the same slots have the same state"),
    log_promises::EXACTLY_ONCE,
    (
        "reconfiguration-window",
        "the acceptors of a slot are those that were set `window` slots earlier (the paper's alpha)",
    ),
    log_promises::LIVE_AGAIN,
    log_promises::CATCH_UP,
];

/// Multi-Paxos's promises with these options.
///
/// With lease reads, `linearizable` and `lease-disjointness` hold only while clocks drift by at most
/// [`Config::lease_drift`]. A scenario with more drift is outside the promise.
pub fn promises(config: &Config) -> Vec<Promise> {
    let mut promises = ALWAYS.to_vec();
    match config.reads {
        Reads::Local => {}
        Reads::Lease => promises.extend(log_promises::LEASE_READS),
        Reads::Log | Reads::Quorum => {
            promises.push(log_promises::LINEARIZABLE);
        }
    }
    Promise::all_under(CRASH_RECOVERY, promises)
}

/// The largest clock drift under which a promise holds, in parts per million; none if the promise does not depend on
/// clocks.
pub fn drift_bound(config: &Config, property: &str) -> Option<u32> {
    let rests = matches!(property, "linearizable" | "lease-disjointness");
    (rests && config.reads == Reads::Lease).then_some(config.lease_drift)
}

/// The longest time that a live majority needs to complete a retried request after all faults have healed, if a
/// message takes at most `delay` and a sync at most `sync`.
///
/// Servers notice after an election timeout that the old leader is gone. Proposers that compete then wait for random
/// times from growing ranges, so one of them soon runs alone; twenty failures in a row have a chance of one in a
/// million. Each attempt has a phase 1 and a phase 2, with four message delays and two syncs. A server that is behind
/// learns it from the second heartbeat.
pub fn settle(config: &Config, delay: Span, sync: Span) -> Span {
    let attempt = config.election_timeout.to + delay * 4 + sync * 2;
    attempt * 20 + config.heartbeat * 10
}

/// The additional time if a live server lacks this many chosen slots.
///
/// Servers do not store on disk which values were chosen. A restarted leader proposes them again, one window of slots
/// per round trip and sync, or learns them in batches, as followers do. Now and then a message is lost, and the next
/// one waits for a heartbeat.
pub fn bring_up(config: &Config, delay: Span, sync: Span, slots: u64) -> Span {
    (delay * 2 + sync * 2 + config.heartbeat)
        * slots.div_ceil(config.window.min(config.batch).max(1))
}

/// Properties whose violation causes a violation of this one. For example, an unsafe proposal is chosen, servers then
/// execute different values, and clients get different answers.
pub fn implied_by(property: &str) -> &'static [&'static str] {
    match property {
        "agreement" => &["proposal-rule", "promise-integrity", "ballot-uniqueness"],
        "learner-consistency" => &["agreement", "ballot-uniqueness"],
        "state-equality" => &["agreement", "learner-consistency"],
        "exactly-once" => &["agreement", "learner-consistency", "state-equality"],
        "linearizable" => &[
            "agreement",
            "learner-consistency",
            "state-equality",
            "exactly-once",
            "lease-disjointness",
        ],
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use common::promise::table;

    #[test]
    fn the_table_says_what_the_code_promises() {
        let lease = Config { reads: Reads::Lease, ..Config::default() };
        let promised = promises(&lease);
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }

    #[test]
    fn local_reads_are_not_promised_to_be_linearizable() {
        let promised = |reads| {
            let config = Config { reads, ..Config::default() };
            promises(&config).iter().any(|promise| promise.property == "linearizable")
        };
        assert!(promised(Reads::Quorum) && promised(Reads::Lease) && !promised(Reads::Local));
    }
}
