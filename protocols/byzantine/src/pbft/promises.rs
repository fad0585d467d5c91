//! PBFT's promises, in code and as a table. A test compares both.
#![doc = include_str!("PROMISES.md")]

use super::config::Config;
use super::quorums::Quorums;
use common::promise::{CRASH_RECOVERY, Promise};
use sim_core::Span;
use sim_core::fault::FaultKind;

const ALWAYS: &[(&str, &str)] = &[
    (
        "agreement",
        "honest replicas never commit different batches at the same sequence number, in any view",
    ),
    (
        "prepared-uniqueness",
        "within a view, honest replicas never prepare different batches at the same sequence \
         number",
    ),
    ("view-change-preservation", "a committed batch keeps its sequence number in every later view"),
    ("execution-order", "honest replicas execute batches without gaps and reach the same states"),
    ("stable-checkpoints", "a stable checkpoint is a state that honest replicas reached"),
    ("exactly-once", "a request changes the state at most once, even if it is sent several times"),
    (
        "validity",
        "replicas execute only requests that a client sent, and each batch under its own digest",
    ),
    ("water-marks", "a replica accepts sequence numbers only in (h, H], and discards none of them"),
    (
        "one-vote",
        "an honest replica votes for one batch per sequence number and view, and never in a view \
         that it left",
    ),
    (
        "certificates",
        "a replica acts only on messages from as many replicas as the papers require (4.2 to 4.5)",
    ),
    ("linearizable", "every operation takes effect at one instant between its call and its return"),
    (
        "live-again",
        "after all faults have healed, the cluster completes new requests within the time limit",
    ),
    (
        "catch-up",
        "after all faults have healed, every live replica learns all decisions within the time \
         limit",
    ),
];

/// Faults of at most `f` replicas, which include the loss of their disks, and of any client.
const LIES: &[FaultKind] = &[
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

/// PBFT's promises. They are the same in every configuration.
pub fn promises(_config: &Config) -> Vec<Promise> {
    Promise::all_under(&[CRASH_RECOVERY, LIES].concat(), ALWAYS.iter().copied())
}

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
pub fn settle(config: &Config, nodes: u32, delay: Span, sync: Span) -> Span {
    let turns = u64::from(Quorums::of(nodes).liars) + 2;
    let client = Span::secs(1);
    let look = config.status + delay * 2 + sync * 2;
    let turn = config.longest_timeout * 2 + client + look * 8;
    let turns = turns * (look * 8).0.div_ceil(config.longest_timeout.0).max(1);
    let lag = look * (2 * config.log_size / 16 + 10);
    config.longest_timeout + turn * turns + lag + config.status * 10
}

/// The properties whose violation can cause a violation of this one.
pub fn implied_by(property: &str) -> &'static [&'static str] {
    match property {
        "agreement" => &["prepared-uniqueness", "view-change-preservation", "one-vote"],
        "view-change-preservation" => &["prepared-uniqueness", "one-vote", "water-marks"],
        "prepared-uniqueness" => &["one-vote"],
        "execution-order" => &["agreement", "stable-checkpoints"],
        "stable-checkpoints" => &["agreement", "execution-order"],
        "exactly-once" => &["agreement", "execution-order", "stable-checkpoints"],
        "linearizable" => &[
            "agreement",
            "prepared-uniqueness",
            "view-change-preservation",
            "execution-order",
            "stable-checkpoints",
            "exactly-once",
            "validity",
        ],
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use common::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        table::assert_says(include_str!("PROMISES.md"), &promises(&Config::default()));
    }
}
