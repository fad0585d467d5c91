//! Raft's promises: the properties that it guarantees under named faults. A test compares the code with this table.
//!
#![doc = include_str!("PROMISES.md")]

use super::Config;
use sim_core::{Property, Span};

pub(super) use crate::properties::*;
pub(super) use checkers::properties::CHANGE_OVER;

pub(super) const ELECTION_SAFETY: Property =
    Property::safety("election-safety", "each term has at most one leader, elected by a quorum");
pub(super) const LEADER_APPEND_ONLY: Property =
    Property::safety("leader-append-only", "while a server leads, its log only grows");
pub(super) const LOG_MATCHING: Property =
    Property::safety("log-matching", "logs that share an entry also share all earlier entries");
pub(super) const LEADER_COMPLETENESS: Property = Property::safety(
    "leader-completeness",
    "a committed entry is in the log of every later leader",
);
pub(super) const STATE_MACHINE_SAFETY: Property = Property::safety(
    "state-machine-safety",
    "two servers never apply different entries at one index",
);
pub(super) const MONOTONICITY: Property = Property::safety(
    "monotonicity",
    "terms and commit indices never decrease; votes and acknowledged entries survive",
);
pub(super) const STALE_REJECTION: Property = Property::safety(
    "stale-rejection",
    "a message from an older term is rejected and has no effect",
);
pub(super) const PRE_VOTE_FREE: Property =
    Property::safety("pre-vote-free", "a pre-vote changes neither a term nor a vote");
pub(super) const CONFIGURATION_SAFETY: Property = Property::safety(
    "configuration-safety",
    "membership changes create no disjoint quorums, and keep a leader electable",
);
pub(super) const COMMITMENT: Property =
    Property::safety("commitment", "an entry is committed only after a quorum has stored it");
pub(super) const READ_CONFIRMATION: Property = Property::safety(
    "read-confirmation",
    "before a read, a quorum confirms that the leader still leads",
);
pub(super) const BOUNDED_WAIT: Property =
    Property::safety("bounded-wait", "a stalled leadership transfer ends, and writes resume");
pub(super) const LEADER_STICKINESS: Property = Property::safety(
    "leader-stickiness",
    "other servers do not depose a leader that reaches a quorum",
);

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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::Raft;
    use crate::raft::config::Reads;
    use checkers::model::kv::Kv;
    use harness::described;
    use harness::promise::table;

    #[test]
    fn the_table_says_what_the_code_promises() {
        let lease = Config { reads: Reads::Lease, ..Config::default() };
        let promised = described::promises::<Raft<Kv>>(&lease);
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }

    #[test]
    fn local_reads_are_not_promised_to_be_linearizable() {
        let promised = |reads| {
            let config = Config { reads, ..Config::default() };
            described::promises::<Raft<Kv>>(&config)
                .iter()
                .any(|promise| promise.property == "linearizable")
        };
        assert!(promised(Reads::ReadIndex) && promised(Reads::Lease) && !promised(Reads::Local));
    }
}
