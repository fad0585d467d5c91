//! Ring elections as a `Protocol`: promises, sizes and time limits.

use super::Ring;
use super::bugs::Bug;
use super::config::Algorithm;
use super::config::Config;
use super::invariants::Invariants;
use common::ClosedForm;
use common::Setup;
use common::plants;
use common::promise::{Promise, SYNCHRONOUS};
use common::protocol::Protocol;
use sim_core::{CompactSort, Nodes, SettingWarning, Settings, Span};
use std::ops::RangeInclusive;

const PROMISES: &[(&str, &str)] = &[
    ("leaders-agree", "after an election, all live nodes name the same leader"),
    ("highest-leads", "after an election, the leader is the highest live node"),
    ("no-lower-leader", "a node never follows a lower node"),
    ("bounded-hops", "no message goes around the ring more than twice"),
    ("list-once", "a list contains each node once, in ring order"),
    ("smaller-swallowed", "a node does not forward a name that is lower than its own"),
    (
        "own-name-once",
        "a node that takes part in an election does not send its name again when a lower name \
         arrives",
    ),
    ("later-election-stands", "a node never returns to the leader of an earlier election"),
    (
        "bounded-wait",
        "a node never waits without a time limit for the end of an election or for the new \
         leader's first message",
    ),
    (
        "live-again",
        "after all faults have healed, the cluster completes new requests within the time limit",
    ),
];

impl Protocol for Ring {
    type Safety = Invariants;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("campaigns", &["bounded-hops", "list-once", "smaller-swallowed", "own-name-once", "bounded-wait"]),
        ("leads", &["no-lower-leader", "later-election-stands"]),
    ];

    const CLOSED_FORMS: &'static [ClosedForm] = &[ClosedForm {
        measure: "messages-per-election",
        formula: "2n²",
        of: |n| 2 * n * n,
        about: "the first election, which every node starts: each list goes around the ring once, \
                and then its result does",
    }];

    fn about() -> &'static str {
        "leader election on a ring, with node lists (Tanenbaum and van Steen) or by Chang and \
         Roberts (1979)"
    }

    fn promises(_: &Config) -> Vec<Promise> {
        Promise::all_under(SYNCHRONOUS, PROMISES.iter().copied())
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        match property {
            "catch-up" => false,
            "list-once" => setup.config.algorithm == Algorithm::List,
            "smaller-swallowed" | "own-name-once" => {
                setup.config.algorithm == Algorithm::ChangRoberts
            }
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        let mut used = setup.config.order.clone();
        used.retain(|number| (1..=setup.settings.nodes).contains(number));
        let changed = || {
            SettingWarning::changed("order", format!("{used:?}"), "the other nodes do not exist")
        };
        (used != setup.config.order).then(changed).into_iter().collect()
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

    fn settle(config: &Config, settings: &Settings) -> Span {
        (config.settling(settings.nodes) * 2 + Span::secs(1)).in_tenths()
    }

    /// How long a run continues after all faults have healed: the checks compare the leaders only after the
    /// time for an election, and by then every node has sent a message.
    fn afterglow(config: &Config, settings: &Settings) -> Span {
        config.settling(settings.nodes) + config.heartbeat + Span::millis(100)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.answer.min(config.heartbeat)
    }

    /// A message and its acknowledgement must fit into `answer`.
    fn delay_bound(config: &Config) -> Option<Span> {
        Some(Span(config.answer.0 / 2 - 1))
    }
    const DELAY_OPTION: &'static str = "answer";

    fn complaint(config: &Config) -> Option<String> {
        let least = |span: Span| span < Span::millis(1);
        let mut order = config.order.clone();
        order.compact_sort_by(Ord::cmp);
        let is_odd = order.windows(2).any(|pair| pair[0] == pair[1]) || order.first() == Some(&0);
        common::first_complaint(&[
            (is_odd, "order must contain node numbers from 1, each at most once"),
            (least(config.answer), "answer must be at least 1ms"),
            (least(config.heartbeat), "heartbeat must be at least 1ms"),
            (
                config.silence < config.heartbeat + Span(config.answer.0 / 2),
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
    fn the_table_lists_the_promises_of_the_code() {
        table::assert_says(include_str!("PROMISES.md"), &Ring::promises(&Config::default()));
    }

    #[test]
    fn an_order_contains_each_node_at_most_once() {
        let complaint =
            |order: &[u32]| Ring::complaint(&Config { order: order.to_vec(), ..Config::default() });
        assert_eq!(complaint(&[3, 1, 2]), None);
        assert!(complaint(&[1, 1]).is_some() && complaint(&[0]).is_some());
    }
}
