//! PBFT as a `Protocol`: roles, sizes and time limits.

use super::bugs::Bug;
use super::config::Config;
use super::quorums::Quorums;
use super::{Pbft, promises};
use checkers::Model;
use common::ClosedForm;
use common::Setup;
use common::plants;
use common::promise::Promise;
use common::protocol::Protocol;
use sim_core::fault::{Role, Target};
use sim_core::{Matching, Nodes, Settings, Span};
use std::ops::RangeInclusive;

impl<S: Model> Protocol for Pbft<S> {
    type Safety = super::invariants::Invariants;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("commits", &["agreement", "validity", "prepared-uniqueness", "view-change-preservation", "execution-order"]),
        ("commits", &["stable-checkpoints", "water-marks", "one-vote", "certificates"]),
        ("executes", &["exactly-once"]),
    ];

    const CLOSED_FORMS: &'static [ClosedForm] = &[ClosedForm {
        measure: "messages-per-op",
        formula: "2n(n - 1)",
        of: |n| 2 * n * n.saturating_sub(1),
        about: "a request in a batch of its own: n - 1 PRE-PREPARE, (n - 1)² PREPARE and n(n - 1) \
                COMMIT messages",
    }];

    fn about() -> &'static str {
        "replicated service that tolerates f Byzantine replicas of 3f + 1 (Castro and Liskov, 1999 \
         and 2002)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        promises::promises(config)
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        property != "exactly-once" || setup.calls(|op| !S::is_read(op))
    }

    plants!(Bug, unmasked);

    fn implied_by(property: &str) -> &'static [&'static str] {
        promises::implied_by(property)
    }

    fn roles() -> Vec<(&'static str, Target)> {
        vec![
            ("primary", Target::The(Role::Leader)),
            ("a-backup", Target::A(Role::Follower)),
            ("backups", Target::Every(Role::Follower)),
            ("leader", Target::The(Role::Leader)),
            ("a-follower", Target::A(Role::Follower)),
            ("followers", Target::Every(Role::Follower)),
        ]
    }

    fn sizes() -> RangeInclusive<u32> {
        1..=64
    }

    fn tolerating(faults: u32) -> u32 {
        faults.saturating_mul(3).saturating_add(1)
    }

    fn liars(_: &Config, nodes: u32) -> u32 {
        Quorums::of(nodes).liars
    }

    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.live().count() >= Quorums::of(nodes.len() as u32).quorum
    }

    fn matching(config: &Config, nodes: u32) -> Matching {
        let quorums = Quorums::of(nodes);
        let trusts_few = [Bug::ClientAcceptsFPlusOneTentative, Bug::ClientAcceptsFPlusOneReads];
        let early =
            config.answers_early() && !trusts_few.iter().any(|bug| config.bugs.contains(bug));
        let replies = if early { quorums.quorum } else { quorums.weak };
        Matching { replies: replies as u32, reads_to_all: config.read_only }
    }

    fn settle(config: &Config, settings: &Settings) -> Span {
        let costs = settings.costs.message * 256;
        let delay = settings.network.longest_delay() + costs;
        let bound = promises::settle(config, settings.nodes, delay, settings.costs.sync.to);
        bound.in_tenths()
    }

    fn shortest_timer(config: &Config) -> Span {
        config.status.min(config.timeout)
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }
}
