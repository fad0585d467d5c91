//! The properties that the protocols guarantee under named faults. A test compares the code with this table.
//!
#![doc = include_str!("PROMISES.md")]

use common::promise::{CRASH_RECOVERY, Promise};

/// Promises that do not depend on message delays.
const SAFETY: &[(&str, &str)] = &[
    ("validity", "only values that a client asked for are decided"),
    ("agreement", "two different values are never chosen for the same decision"),
    ("integrity", "a node decides once and never changes its decision, even after a restart"),
    ("learner-consistency", "a node executes or reports only values that were chosen"),
    (
        "ballot-uniqueness",
        "a ballot has one value, and no node uses a ballot again after a restart",
    ),
    (
        "proposal-rule",
        "a value is proposed only if no other value can be chosen in a lower ballot (P2c)",
    ),
    (
        "promise-integrity",
        "an acceptor keeps its promises and votes, and reports its last vote to proposers",
    ),
    ("linearizable", "every operation takes effect at one instant between its call and its return"),
];

/// Promises that need a back-off, because competing proposers may otherwise never decide.
const LIVENESS: &[(&str, &str)] = &[
    (
        "live-again",
        "after all faults have healed, the cluster completes new requests within the time limit",
    ),
    (
        "catch-up",
        "after all faults have healed, every live node learns all decisions within the time limit",
    ),
];

/// The promises. Liveness is included only if `duels_end`, that is, if proposers do not compete forever.
pub fn promises(duels_end: bool) -> Vec<Promise> {
    let liveness = if duels_end { LIVENESS } else { &[] };
    Promise::all_under(CRASH_RECOVERY, SAFETY.iter().chain(liveness).copied())
}

/// Properties whose violation causes a violation of this one. For example, an unsafe proposal is chosen, nodes then
/// decide different values, and clients get different answers.
pub fn implied_by(property: &str) -> &'static [&'static str] {
    match property {
        "agreement" => &["proposal-rule", "promise-integrity", "ballot-uniqueness"],
        "learner-consistency" => &["agreement", "ballot-uniqueness"],
        "integrity" => &["agreement", "learner-consistency"],
        "linearizable" => &["agreement", "learner-consistency", "integrity"],
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use common::promise::table;

    #[test]
    fn the_table_says_what_the_code_promises() {
        table::assert_says(include_str!("PROMISES.md"), &promises(true));
    }

    #[test]
    fn decisions_are_not_promised_when_duels_may_go_on_for_ever() {
        let promised = |property| promises(false).iter().any(|p| p.property == property);
        assert!(promised("agreement") && !promised("live-again") && !promised("catch-up"));
    }
}
