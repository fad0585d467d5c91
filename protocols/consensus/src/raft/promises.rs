//! Raft's promises: the properties that it guarantees under named faults. A test compares the code with this table.
//!
#![doc = include_str!("PROMISES.md")]

use super::config::{Config, Reads};
use crate::log_promises;
use common::promise::{CRASH_RECOVERY, Promise};
use sim_core::Span;

/// Promises that hold at any clock speed.
const ALWAYS: &[(&str, &str)] = &[
    ("election-safety", "each term has at most one leader, elected by a majority (Fig. 3; 5.2)"),
    ("leader-append-only", "a leader never overwrites or deletes entries of its log (Fig. 3)"),
    (
        "log-matching",
        "two logs that have an entry with the same index and term are identical up to it (Fig. 3)",
    ),
    ("leader-completeness", "every later leader has all committed entries in its log (Fig. 3)"),
    (
        "state-machine-safety",
        "two servers never apply different entries at the same index (Fig. 3)",
    ),
    (
        "monotonicity",
        "terms and commit indices never decrease, and votes and acknowledged entries are never lost, even across \
         restarts",
    ),
    (
        "stale-rejection",
        "a server rejects messages of an older term, and they change nothing (5.1)",
    ),
    log_promises::EXACTLY_ONCE,
    ("pre-vote-free", "a pre-vote changes neither a term nor a vote"),
    (
        "configuration-safety",
        "two configurations that could decide without each other are never active at the same time",
    ),
    (
        "commitment",
        "a leader commits an entry of its term only when a majority of each voter group has stored it",
    ),
    (
        "read-confirmation",
        "a leader serves a read only after a majority answered heartbeats that it sent after the read arrived \
         (thesis, 6.4)",
    ),
    (
        "bounded-wait",
        "a leader accepts writes again if a leadership transfer takes longer than an election timeout (thesis, 3.10)",
    ),
    log_promises::LIVE_AGAIN,
    log_promises::CATCH_UP,
    (
        "change-over",
        "after all faults have healed, every membership change is completed or dropped",
    ),
];

/// Raft's promises with these options.
///
/// With lease reads, `linearizable` and `lease-disjointness` hold only while clocks drift by at most
/// [`Config::lease_drift`]. A scenario with more drift is outside the promise.
pub fn promises(config: &Config) -> Vec<Promise> {
    let mut promises = ALWAYS.to_vec();
    if config.pre_vote && config.check_quorum {
        promises.push((
            "leader-stickiness",
            "a leader that a majority hears from in time is replaced only if it asks for it, restarts or is removed",
        ));
    }
    match config.reads {
        Reads::Local => {}
        Reads::Lease => promises.extend(log_promises::LEASE_READS),
        Reads::Log | Reads::ReadIndex | Reads::FollowerReadIndex => {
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

/// The longest time that a live majority needs to complete a retried request after all faults have healed, if a message
/// takes at most `delay` and a sync at most `sync`.
///
/// Followers notice after an election timeout that the old leader is gone, and split votes may take a few elections.
/// If timeouts are much longer than the delay, fewer than half of the elections split (thesis, chapter 9), so twenty
/// in a row have a chance of one in a million. A voter that still hears from a leader, a failed transfer, and a leader
/// that loses its majority each cost one more timeout. After a pause, old timers may still be running. Each attempt
/// takes three message delays and two syncs. Afterwards the leader may have to search for the point where a follower's
/// log differs, which takes some heartbeats.
pub fn settle(config: &Config, delay: Span, sync: Span) -> Span {
    let attempt = config.election_timeout.to + delay * 3 + sync * 2;
    let transfer = config.transfer_every.map_or(Span::ZERO, |_| config.election_timeout.to);
    attempt * 20 + transfer + config.heartbeat * 10
}

/// The additional time if a live server lacks this many committed entries.
///
/// Entries arrive in batches; a window of batches takes one round trip and one sync. Now and then a message is lost,
/// and the next one waits for a heartbeat.
pub fn bring_up(config: &Config, delay: Span, sync: Span, entries: u64) -> Span {
    let at_once = config.batch.max(1) * u64::from(config.window.max(1));
    (delay * 2 + sync * 2 + config.heartbeat) * entries.div_ceil(at_once)
}

/// Properties whose violation causes a violation of this one. For example, two leaders in one term write two logs, a
/// leader that lacks a committed entry overwrites it, and servers that apply different entries give clients different
/// answers.
pub fn implied_by(property: &str) -> &'static [&'static str] {
    match property {
        "leader-completeness" => {
            &["election-safety", "log-matching", "configuration-safety", "commitment"]
        }
        "election-safety" => &["configuration-safety"],
        "log-matching" => &["election-safety"],
        "state-machine-safety" => &["election-safety", "log-matching", "leader-completeness"],
        "exactly-once" => &["state-machine-safety", "leader-completeness", "election-safety"],
        "linearizable" => &[
            "election-safety",
            "log-matching",
            "leader-completeness",
            "state-machine-safety",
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
        assert!(promised(Reads::ReadIndex) && promised(Reads::Lease) && !promised(Reads::Local));
    }
}
