//! Bully as a `Protocol`: its promises, sizes and time limits.

use super::Bully;
use super::bugs::Bug;
use super::config::{Config, Variant};
use super::invariants::Invariants;
use common::ClosedForm;
use common::Setup;
use common::plants;
use common::promise::{Promise, SYNCHRONOUS};
use common::protocol::Protocol;
use sim_core::{Nodes, Settings, Span};
use std::ops::RangeInclusive;

/// Promises of both variants.
const PROMISES: &[(&str, &str)] = &[
    ("leaders-agree", "after an election, all live nodes name the same leader"),
    ("highest-leads", "after an election, the leader is the highest live node"),
    ("no-lower-leader", "a node never follows a lower node"),
    (
        "truthful-answers",
        "a node names a leader to a client only if that node led in the named epoch",
    ),
    (
        "live-again",
        "after all faults have healed, the cluster completes new requests within the time limit",
    ),
];

/// Further promises of the textbook variant. The original variant has neither ELECTION nor OK messages.
const TEXTBOOK: &[(&str, &str)] = &[
    ("bullies", "a node answers every election message from a lower node"),
    ("one-election-at-a-time", "a node that runs an election does not start a second one"),
    (
        "bounded-wait",
        "a node that got an answer waits at most T' (option `coordinator`) for the new leader",
    ),
];

/// Further promises of the original variant.
const ASSERTIONS: &[(&str, &str)] = &[
    ("same-coordinator", "nodes that work together have the same coordinator at every instant"),
    ("same-task", "nodes that work together have the same task at every instant"),
];

impl Protocol for Bully {
    type Safety = Invariants;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("campaigns", &["bullies", "one-election-at-a-time", "bounded-wait"]),
        ("leads", &["no-lower-leader", "truthful-answers", "same-coordinator", "same-task"]),
    ];

    const CLOSED_FORMS: &'static [ClosedForm] = &[ClosedForm {
        measure: "messages-per-election",
        formula: "n² + n - 2",
        of: |n| (n * n + n).saturating_sub(2),
        about: "the first election, which every node starts: one ELECTION message and one OK for \
                each pair of nodes, and two announcements from the highest node to each other \
                node",
    }];

    fn about() -> &'static str {
        "leader election: the highest live node leads (Garcia-Molina, 1982); textbook and original \
         variant"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        let further = match config.variant {
            Variant::Textbook => TEXTBOOK,
            Variant::Original => ASSERTIONS,
        };
        Promise::all_under(SYNCHRONOUS, PROMISES.iter().chain(further).copied())
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        match property {
            "catch-up" => false,
            "bullies" | "one-election-at-a-time" | "bounded-wait" => {
                setup.config.variant == Variant::Textbook
            }
            "same-coordinator" | "same-task" => setup.config.variant == Variant::Original,
            "truthful-answers" => setup.clients.is_some(),
            _ => true,
        }
    }

    plants!(Bug);

    fn sizes() -> RangeInclusive<u32> {
        1..=100
    }

    /// One live node is enough.
    fn tolerating(faults: u32) -> u32 {
        faults.saturating_add(1)
    }

    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.live().count() > 0
    }

    fn settle(config: &Config, _: &Settings) -> Span {
        (config.settling() * 2 + Span::secs(1)).in_tenths()
    }

    /// How long a run continues after all faults have healed: the checks compare the leaders only after the
    /// time for an election, and by then every node has sent a message.
    fn afterglow(config: &Config, _: &Settings) -> Span {
        config.settling() + config.heartbeat + Span::millis(100)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.answer.min(config.heartbeat)
    }

    /// A message and its answer must fit into T.
    fn delay_bound(config: &Config) -> Option<Span> {
        Some(Span(config.answer.0 / 2 - 1))
    }
    const DELAY_OPTION: &'static str = "answer";

    fn complaint(config: &Config) -> Option<String> {
        let least = |span: Span| span < Span::millis(1);
        let delay = Span(config.answer.0 / 2);
        common::first_complaint(&[
            (least(config.answer), "answer must be at least 1ms"),
            (least(config.heartbeat), "heartbeat must be at least 1ms"),
            (
                config.coordinator < config.answer + delay,
                "coordinator must be at least 1.5 times answer: the node that answered first waits \
                 for answers itself, and then its announcement takes up to half of that time",
            ),
            (
                config.silence < config.heartbeat + delay,
                "silence must be at least heartbeat plus half of answer, the longest time that a \
                 message may take; otherwise every leader counts as dead",
            ),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use common::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_both_variants() {
        let original = Config { variant: Variant::Original, ..Config::default() };
        let mut promised = Bully::promises(&original);
        let is_textbooks = |promise: &Promise| {
            let mut names = TEXTBOOK.iter().map(|(property, _)| *property);
            names.any(|property| property == promise.property)
        };
        promised.extend(Bully::promises(&Config::default()).into_iter().filter(is_textbooks));
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }

    #[test]
    fn each_variant_promises_only_what_applies_to_it() {
        let promises = |variant, property: &str| {
            let config = Config { variant, ..Config::default() };
            Bully::promises(&config).iter().any(|promise| promise.property == property)
        };
        assert!(ASSERTIONS.iter().all(|(property, _)| !promises(Variant::Textbook, property)));
        assert!(TEXTBOOK.iter().all(|(property, _)| !promises(Variant::Original, property)));
    }

    #[test]
    fn time_limits_must_allow_for_message_delays() {
        let tight = Config {
            answer: Span::millis(20),
            coordinator: Span::millis(30),
            silence: Span::millis(60),
            ..Config::default()
        };
        assert_eq!(Bully::complaint(&tight), None);
        let short = Config { coordinator: Span::millis(29), ..tight.clone() };
        assert!(Bully::complaint(&short).is_some_and(|why| why.starts_with("coordinator")));
        let short = Config { silence: Span::millis(59), ..tight };
        assert!(Bully::complaint(&short).is_some_and(|why| why.starts_with("silence")));
    }
}
