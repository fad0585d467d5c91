//! Zab's promises: the properties that it guarantees under named faults. A test compares the code with this table.
//!
#![doc = include_str!("PROMISES.md")]

use super::Config;
use checkers::properties;
use sim_core::{Property, Span};

pub(super) use crate::properties::*;

pub(super) const SINGLE_LEADER: Property =
    properties::SINGLE_LEADER.means("each epoch has at most one established leader");
pub(super) const EPOCH_MONOTONICITY: Property = Property::safety(
    "epoch-monotonicity",
    "a server's epoch numbers never decrease, even after a restart",
);
pub(super) const SYNCHRONISATION: Property = Property::safety(
    "synchronisation",
    "a server enters an epoch only with that epoch's initial history",
);
pub(super) const INTEGRITY: Property = Property::safety(
    "integrity",
    "servers log only what a leader broadcast, on top of the same history",
);
pub(super) const PRIMARY_ORDER: Property =
    Property::safety("primary-order", "transactions are logged in broadcast order, epoch by epoch");
pub(super) const DURABILITY: Property = Property::safety(
    "durability",
    "servers execute only what a quorum has stored, and later leaders keep it",
);
pub(super) const TOTAL_ORDER: Property =
    Property::safety("total-order", "all servers execute the same transactions in the same order");
pub(super) const PRIMARY_INTEGRITY: Property = Property::safety(
    "primary-integrity",
    "a leader executes the commits of earlier epochs before it broadcasts",
);
pub(super) const READ_CONFIRMATION: Property = Property::safety(
    "read-confirmation",
    "before a read, a new commit confirms that the leader still leads",
);
pub(super) const REPLAY_DETERMINISM: Property = Property::safety(
    "replay-determinism",
    "servers that executed the same transactions have the same state",
);

/// The longest time that a live quorum needs to complete a retried request after all faults have healed, if a message
/// takes at most `delay` and a sync at most `sync`.
///
/// Servers give up a leader that is silent or was never established after the time of `init-limit`. The next vote may
/// be sent as late as that again. An attempt then takes ten message delays and four syncs. The first attempts may fail,
/// because some servers still wait for an earlier leader, or because one has accepted a higher epoch.
pub(crate) fn settle(config: &Config, delay: Span, sync: Span) -> Span {
    let attempt = config.start_up() * 2 + config.finalize_wait + delay * 10 + sync * 4;
    attempt * 5 + config.patience()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::zab::Zab;
    use crate::zab::config::Reads;
    use checkers::model::kv::Kv;
    use harness::described;
    use harness::promise::table;

    #[test]
    fn the_table_says_what_the_code_promises() {
        table::assert_says(
            include_str!("PROMISES.md"),
            &described::promises::<Zab<Kv>>(&Config::default()),
        );
    }

    #[test]
    fn local_reads_are_not_promised_to_be_linearizable() {
        let promised = |reads| {
            let config = Config { reads, ..Config::default() };
            described::promises::<Zab<Kv>>(&config)
                .iter()
                .any(|promise| promise.property == "linearizable")
        };
        assert!(promised(Reads::Sync) && promised(Reads::Log) && !promised(Reads::Local));
        assert!(!promised(Reads::LeaderSync));
    }
}
