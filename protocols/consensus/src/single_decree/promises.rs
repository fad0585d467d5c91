//! The properties that the protocols guarantee under named faults. A test compares the code with this table.
//!
#![doc = include_str!("PROMISES.md")]

use super::pace::Pace;
use checkers::properties;
use harness::promise::CRASH_RECOVERY;
use harness::{Description, Protocol};
use sim_core::Property;
use sim_core::fault::{Role, Target};

pub(crate) use crate::properties::{CATCH_UP, LINEARIZABLE, LIVE_AGAIN};

pub(crate) const VALIDITY: Property =
    Property::safety("validity", "only values that a client proposed are decided");
pub(crate) const AGREEMENT: Property =
    properties::AGREEMENT.means("two different values are never chosen for the same key");
pub(crate) const INTEGRITY: Property =
    Property::safety("integrity", "a node never changes its decision, even after a restart");
pub(crate) const LEARNER_CONSISTENCY: Property = Property::safety(
    "learner-consistency",
    "a node executes or reports only values that were chosen",
);
pub(crate) const BALLOT_UNIQUENESS: Property = Property::safety(
    "ballot-uniqueness",
    "a ballot has one value, and is not reused after a restart",
);
pub(crate) const PROPOSAL_RULE: Property = Property::safety(
    "proposal-rule",
    "no proposal conflicts with what a lower ballot could choose",
);
pub(crate) const PROMISE_INTEGRITY: Property = Property::safety(
    "promise-integrity",
    "an acceptor keeps its promises and reports its votes truthfully",
);

/// What both protocols have in common. They promise liveness only if `duels_end`: proposers without a back-off may
/// compete forever.
pub(crate) fn describe<'a, P: Protocol>(pace: Pace, duels_end: bool) -> Description<'a, P> {
    Description::new()
        .promise(CRASH_RECOVERY, &[VALIDITY, AGREEMENT, INTEGRITY, LEARNER_CONSISTENCY])
        .promise(CRASH_RECOVERY, &[BALLOT_UNIQUENESS, PROPOSAL_RULE, PROMISE_INTEGRITY])
        .promise(CRASH_RECOVERY, &[LINEARIZABLE])
        .promise_if(duels_end, CRASH_RECOVERY, &[LIVE_AGAIN, CATCH_UP])
        .evidence_from("commits", &[AGREEMENT, VALIDITY, INTEGRITY, LEARNER_CONSISTENCY])
        .evidence_from("commits", &[BALLOT_UNIQUENESS, PROMISE_INTEGRITY, PROPOSAL_RULE])
        .implied_by(AGREEMENT, &[PROPOSAL_RULE, PROMISE_INTEGRITY, BALLOT_UNIQUENESS])
        .implied_by(LEARNER_CONSISTENCY, &[AGREEMENT, BALLOT_UNIQUENESS])
        .implied_by(INTEGRITY, &[AGREEMENT, LEARNER_CONSISTENCY])
        .implied_by(LINEARIZABLE, &[AGREEMENT, LEARNER_CONSISTENCY, INTEGRITY])
        .nodes(1..=101)
        .roles(&[
            ("proposer", Target::A(Role::Candidate)),
            ("proposers", Target::Every(Role::Candidate)),
        ])
        .decides_in_any_order()
        .timeouts(&[("retry", pace.retry)])
        .shortest_timer(pace.shortest_timer())
        .recovery_time(move |settings| pace.recovery_time(settings))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::paxos::Paxos;
    use harness::promise::table;

    fn promises(duels_end: bool) -> Vec<harness::Promise> {
        describe::<Paxos>(Pace::default(), duels_end).promised().to_vec()
    }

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
