//! The Byzantine generals as a `Protocol`: their promises, roles and limits.

use super::General;
use super::config::{Algorithm, Config};
use super::invariants::Invariants;
use checkers::properties;
use harness::{Configured, Description, Protocol};
use sim_core::fault::{FaultKind, Target};
use sim_core::{NodeId, Property, Span};

/// The faults of traitors are unrestricted. Messages must arrive in their round, clocks must agree, and loyal
/// generals must not crash. These are the assumptions A1 and A3 of the paper, and what the paper assumes
/// without naming it.
const UNDER: &[FaultKind] = &[
    FaultKind::Silence,
    FaultKind::Equivocate,
    FaultKind::Forge,
    FaultKind::Replay,
    FaultKind::Dawdle,
    FaultKind::Twins,
    FaultKind::Duplicate,
    FaultKind::ClockJump,
];

pub(super) const IC1: Property =
    Property::safety("ic1", "two loyal lieutenants never obey different orders");
pub(super) const IC2: Property =
    Property::safety("ic2", "no loyal lieutenant disobeys a loyal commander");
pub(super) const PRESCRIBED_PATHS: Property = Property::safety(
    "prescribed-paths",
    "loyal generals send only the algorithm's messages, each in its round",
);
pub(super) const PRESCRIBED_CHOICE: Property = Property::safety(
    "prescribed-choice",
    "loyal generals derive their order as the algorithm specifies",
);
pub(super) const CATCH_UP: Property =
    properties::CATCH_UP.means("every loyal general decides on each order after m + 1 rounds");

impl Protocol for General {
    type Safety = Invariants;

    fn about() -> &'static str {
        "the Byzantine generals, with oral or signed messages (Lamport, Shostak and Pease, 1982)"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        Description::<Self>::new()
            .promise(UNDER, &[IC1, IC2, PRESCRIBED_PATHS, PRESCRIBED_CHOICE, CATCH_UP])
            // A3: a message that arrives after its round counts as missing.
            .max_delay(Span(config.round.0.saturating_sub(1)), "round")
            .evidence_from("commits", &[IC1, IC2, PRESCRIBED_PATHS, PRESCRIBED_CHOICE])
            .nodes(3..=13)
            // The first general commands the first battle. With `commander = "first"`, he commands all of them.
            .roles(&[("first-commander", Target::Node(NodeId(0)))])
            .nodes_to_tolerate(|faults| faults.saturating_mul(3).saturating_add(1))
            .byzantine_nodes(|nodes| max_traitors(config, nodes))
            .can_make_progress(|nodes| nodes.live().count() > 0)
            .decides_in_any_order()
            .recovery_time(|_| config.period() * 3 + Span::secs(1))
            .shortest_timer(config.round)
            .validate(validate)
            .bugs(|config| &mut config.bugs)
    }
}

/// Maximum number of traitors.
///
/// With oral messages, the limit follows from Lemma 1: if there are k traitors, OM(m) needs more than
/// 2k + m generals. For k = m, this is more than 3m. A configuration for more traitors than there are
/// therefore needs more generals. With signed messages, two generals must be loyal.
fn max_traitors(config: &Config, nodes: u32) -> u32 {
    let max = match config.algorithm {
        Algorithm::Oral => nodes.saturating_sub(config.traitors.saturating_add(1)) / 2,
        Algorithm::Signed => nodes.saturating_sub(2),
    };
    config.traitors.min(max)
}

fn validate(config: Configured<'_, General>) -> Option<String> {
    common::first_complaint(&[
        (config.round == Span::ZERO, "round must be longer than 0s"),
        (
            config.traitors == 0,
            "traitors must be at least 1: without traitors, no algorithm is needed",
        ),
        (
            config.traitors > 4,
            "traitors must be at most 4: each further traitor multiplies the number of messages by about the \
             number of nodes",
        ),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use harness::described;
    use harness::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        let promised = described::promises::<General>(&Config::default());
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }

    #[test]
    fn oral_messages_need_more_than_3m_generals() {
        let oral = Config { traitors: 2, ..Config::default() };
        assert_eq!(
            [3, 4, 5, 6, 7].map(|n| described::byzantine_nodes::<General>(&oral, n)),
            [0, 0, 1, 1, 2]
        );
        let one = Config { traitors: 1, ..oral.clone() };
        assert_eq!([3, 4].map(|n| described::byzantine_nodes::<General>(&one, n)), [0, 1]);
        let signed = Config { algorithm: Algorithm::Signed, ..oral };
        assert_eq!(
            [3, 4, 6, 7].map(|n| described::byzantine_nodes::<General>(&signed, n)),
            [1, 2, 2, 2]
        );
    }
}
