//! PBFT's promises, in code and as a table. A test compares both.
#![doc = include_str!("PROMISES.md")]

use super::Config;
use super::quorums::Quorums;
use checkers::properties;
use sim_core::fault::FaultKind;
use sim_core::{Property, Span};

pub(super) const AGREEMENT: Property =
    properties::AGREEMENT.means("correct replicas commit the same batch at each sequence number");
pub(super) const PREPARED_UNIQUENESS: Property = Property::safety(
    "prepared-uniqueness",
    "in one view, correct replicas prepare one batch per sequence number",
);
pub(super) const VIEW_CHANGE_PRESERVATION: Property = Property::safety(
    "view-change-preservation",
    "a committed batch keeps its sequence number in every later view",
);
pub(super) const EXECUTION_ORDER: Property = Property::safety(
    "execution-order",
    "correct replicas execute without gaps and reach the same states",
);
pub(super) const STABLE_CHECKPOINTS: Property = Property::safety(
    "stable-checkpoints",
    "a stable checkpoint is a state that correct replicas reached",
);
pub(super) const EXACTLY_ONCE: Property = properties::EXACTLY_ONCE
    .means("a request changes the state at most once, even if it is sent several times");
pub(super) const VALIDITY: Property = Property::safety(
    "validity",
    "replicas execute only real client requests, with matching digests",
);
pub(super) const WATER_MARKS: Property = Property::safety(
    "water-marks",
    "a replica's log stays between its water marks and keeps prepared batches",
);
pub(super) const ONE_VOTE: Property = Property::safety(
    "one-vote",
    "a correct replica never casts conflicting votes, or votes in a view that it left",
);
pub(super) const CERTIFICATES: Property = Property::safety(
    "certificates",
    "a replica acts only after enough replicas have sent matching messages",
);
pub(super) const LINEARIZABLE: Property =
    properties::LINEARIZABLE.means("operations appear atomic, in an order that respects real time");
pub(super) const LIVE_AGAIN: Property = properties::LIVE_AGAIN.means(
    "after all faults have healed, the cluster completes new requests within the time limit",
);
pub(super) const CATCH_UP: Property = properties::CATCH_UP.means(
    "after all faults have healed, every live replica learns all decisions within the time limit",
);

/// Faults of at most `f` replicas, which include the loss of their disks, and of any client.
pub(super) const BYZANTINE_FAULTS: &[FaultKind] = &[
    FaultKind::WipedCrash,
    FaultKind::LyingSync,
    FaultKind::BitRot,
    FaultKind::Silence,
    FaultKind::Equivocate,
    FaultKind::Forge,
    FaultKind::Replay,
    FaultKind::Dawdle,
    FaultKind::FalseReply,
    FaultKind::BigMac,
    FaultKind::Twins,
];

/// Maximum time after all faults have healed until a quorum of honest replicas executes a repeated request,
/// if messages take up to `delay` and disk syncs up to `sync`.
///
/// - A view timeout that is still running may be the longest one. After it, the replicas need three status
///   checks to reach the same view.
/// - Then up to `f + 1` primaries may fail in turn, each until the longest timeout ends.
/// - When a batch is executed, timeouts start again from the shortest. They double until they are long
///   enough, which takes less than twice the longest timeout.
/// - Each turn includes the client's timeout, a view change with three message delays, and eight messages
///   that may be lost and are sent again at the next status check.
/// - A replica that is behind then learns this, fetches a state, and receives 16 sequence numbers per status
///   check.
///
/// If the longest timeout is shorter than the time for these repeated messages, a turn fails. The bound then
/// contains as many turns as needed.
pub(crate) fn settle(config: &Config, nodes: u32, delay: Span, sync: Span) -> Span {
    let turns = u64::from(Quorums::of(nodes).liars) + 2;
    let client = Span::secs(1);
    let look = config.status + delay * 2 + sync * 2;
    let turn = config.longest_timeout * 2 + client + look * 8;
    let turns = turns * (look * 8).0.div_ceil(config.longest_timeout.0).max(1);
    let lag = look * (2 * config.log_size / 16 + 10);
    config.longest_timeout + turn * turns + lag + config.status * 10
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pbft::Pbft;
    use checkers::model::kv::Kv;
    use harness::described;
    use harness::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        table::assert_says(
            include_str!("PROMISES.md"),
            &described::promises::<Pbft<Kv>>(&Config::default()),
        );
    }
}
