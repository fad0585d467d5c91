//! The Byzantine generals as a `Protocol`: their promises, roles and limits.

use super::General;
use super::bugs::Bug;
use super::config::{Algorithm, Config};
use super::invariants::Invariants;
use common::plants;
use common::promise::Promise;
use common::protocol::Protocol;
use sim_core::fault::{FaultKind, Target};
use sim_core::{NodeId, Nodes, Settings, Span};
use std::ops::RangeInclusive;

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

const PROMISES: &[(&str, &str)] = &[
    ("ic1", "all loyal lieutenants obey the same order"),
    ("ic2", "if the commander is loyal, every loyal lieutenant obeys his order"),
    (
        "prescribed-paths",
        "loyal generals send only the messages that the algorithm prescribes, each in its round",
    ),
    (
        "prescribed-choice",
        "loyal generals obey the order that the algorithm derives from the messages that they \
         received",
    ),
    ("catch-up", "every loyal general decides in every battle, after m + 1 rounds"),
];

impl Protocol for General {
    type Safety = Invariants;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("commits", &["ic1", "ic2", "prescribed-paths", "prescribed-choice"]),
    ];

    fn about() -> &'static str {
        "the Byzantine generals, with oral or signed messages (Lamport, Shostak and Pease, 1982)"
    }

    fn promises(_: &Config) -> Vec<Promise> {
        Promise::all_under(UNDER, PROMISES.iter().copied())
    }

    plants!(Bug);

    /// The first general commands the first battle. With `commander = "first"`, he commands all of them.
    fn roles() -> Vec<(&'static str, Target)> {
        vec![("first-commander", Target::Node(NodeId(0)))]
    }

    fn sizes() -> RangeInclusive<u32> {
        3..=13
    }

    fn tolerating(faults: u32) -> u32 {
        faults.saturating_mul(3).saturating_add(1)
    }

    /// Maximum number of traitors.
    ///
    /// With oral messages, the limit follows from Lemma 1: if there are k traitors, OM(m) needs more than
    /// 2k + m generals. For k = m, this is more than 3m. A configuration for more traitors than there are
    /// therefore needs more generals. With signed messages, two generals must be loyal.
    fn liars(config: &Config, nodes: u32) -> u32 {
        let most = match config.algorithm {
            Algorithm::Oral => nodes.saturating_sub(config.traitors.saturating_add(1)) / 2,
            Algorithm::Signed => nodes.saturating_sub(2),
        };
        config.traitors.min(most)
    }

    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.live().count() > 0
    }

    /// Battles are independent of each other.
    fn decides_in_order() -> bool {
        false
    }

    /// A3: a message that arrives after its round counts as missing.
    fn delay_bound(config: &Config) -> Option<Span> {
        Some(config.round - Span(1))
    }
    const DELAY_OPTION: &'static str = "round";

    fn settle(config: &Config, _: &Settings) -> Span {
        config.period() * 3 + Span::secs(1)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.round
    }

    fn complaint(config: &Config) -> Option<String> {
        common::first_complaint(&[
            (config.round == Span::ZERO, "round must be longer than 0s"),
            (
                config.traitors == 0,
                "traitors must be at least 1: without traitors, no algorithm is needed",
            ),
            (
                config.traitors > 4,
                "traitors must be at most 4: the number of messages grows as n to this power",
            ),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use common::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        let promised = General::promises(&Config::default());
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }

    #[test]
    fn oral_messages_need_more_than_3m_generals() {
        let oral = Config { traitors: 2, ..Config::default() };
        assert_eq!([3, 4, 5, 6, 7].map(|n| General::liars(&oral, n)), [0, 0, 1, 1, 2]);
        let one = Config { traitors: 1, ..oral.clone() };
        assert_eq!([3, 4].map(|n| General::liars(&one, n)), [0, 1]);
        let signed = Config { algorithm: Algorithm::Signed, ..oral };
        assert_eq!([3, 4, 6, 7].map(|n| General::liars(&signed, n)), [1, 2, 2, 2]);
    }
}
