//! Multi-Paxos's promises: the properties that it guarantees under named faults. A test compares the code with this
//! table.
//!
#![doc = include_str!("PROMISES.md")]

use super::Config;
use checkers::properties;
use sim_core::{Property, Span};

pub(super) use crate::properties::*;

pub(super) const VALIDITY: Property =
    Property::safety("validity", "only client requests, no-ops and membership changes are chosen");
pub(super) const AGREEMENT: Property =
    properties::AGREEMENT.means("two different values are never chosen for the same slot");
pub(super) const LEARNER_CONSISTENCY: Property = Property::safety(
    "learner-consistency",
    "a node executes or reports only values that were chosen",
);
pub(super) const BALLOT_UNIQUENESS: Property = Property::safety(
    "ballot-uniqueness",
    "a ballot has one value per slot, and is not reused after a restart",
);
pub(super) const PROPOSAL_RULE: Property = Property::safety(
    "proposal-rule",
    "no proposal conflicts with what a lower ballot could choose",
);
pub(super) const PROMISE_INTEGRITY: Property = Property::safety(
    "promise-integrity",
    "an acceptor keeps its promises and reports its votes truthfully",
);
pub(super) const PREFIX_EXECUTION: Property =
    Property::safety("prefix-execution", "servers execute slots in order and without gaps");
pub(super) const STATE_EQUALITY: Property =
    Property::safety("state-equality", "servers that executed the same slots have the same state");
pub(super) const RECONFIGURATION_WINDOW: Property = Property::safety(
    "reconfiguration-window",
    "a change of acceptors takes effect a fixed number of slots later",
);

/// The longest time that a live majority needs to complete a retried request after all faults have healed, if a
/// message takes at most `delay` and a sync at most `sync`.
///
/// Servers notice after an election timeout that the old leader is gone. Proposers that compete then wait for random
/// times from growing ranges, so one of them soon runs alone; twenty failures in a row have a chance of one in a
/// million. Each attempt has a phase 1 and a phase 2, with four message delays and two syncs. A server that is behind
/// learns it from the second heartbeat.
pub(crate) fn settle(config: &Config, delay: Span, sync: Span) -> Span {
    let attempt = config.election_timeout.to + delay * 4 + sync * 2;
    attempt * 20 + config.heartbeat * 10
}

/// The additional time if a live server lacks this many chosen slots.
///
/// Servers do not store on disk which values were chosen. A restarted leader proposes them again, one window of slots
/// per round trip and sync, or learns them in batches, as followers do. Now and then a message is lost, and the next
/// one waits for a heartbeat.
pub(crate) fn bring_up(config: &Config, delay: Span, sync: Span, slots: u64) -> Span {
    (delay * 2 + sync * 2 + config.heartbeat)
        * slots.div_ceil(config.window.min(config.batch).max(1))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::multi_paxos::MultiPaxos;
    use crate::multi_paxos::config::Reads;
    use checkers::model::kv::Kv;
    use harness::described;
    use harness::promise::table;

    #[test]
    fn the_table_says_what_the_code_promises() {
        let lease = Config { reads: Reads::Lease, ..Config::default() };
        let promised = described::promises::<MultiPaxos<Kv>>(&lease);
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }

    #[test]
    fn local_reads_are_not_promised_to_be_linearizable() {
        let promised = |reads| {
            let config = Config { reads, ..Config::default() };
            described::promises::<MultiPaxos<Kv>>(&config)
                .iter()
                .any(|promise| promise.property == "linearizable")
        };
        assert!(promised(Reads::Quorum) && promised(Reads::Lease) && !promised(Reads::Local));
    }
}
