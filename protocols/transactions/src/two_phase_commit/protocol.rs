//! Two-phase commit as a `Protocol`: roles, sizes and time limits.

use super::TwoPhaseCommit;
use super::bugs::Bug;
use super::config::Config;
use super::invariants::Invariants;
use super::promises;
use checkers::model::bank::BankOp;
use common::Setup;
use common::plants;
use common::promise::Promise;
use common::protocol::Protocol;
use sim_core::fault::{Role, Target};
use sim_core::{Nodes, Settings, Span};
use std::ops::RangeInclusive;

impl Protocol for TwoPhaseCommit {
    type Safety = Invariants;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("begins", &["all-end", "write-ahead", "runs-once", "audits-add-up"]),
        ("votes", &["commit-needs-every-yes", "yes-of-all-commits", "in-doubt-locks", "never-alone"]),
        ("concludes", &["outcome-stands", "forgotten-when-all-know", "presumption"]),
        ("concludes", &["told-the-truth", "conserves-money"]),
    ];

    fn about() -> &'static str {
        "atomic commit at all sites or at none; blocks while the coordinator is down (Gray, 1978)"
    }

    fn promises(_: &Config) -> Vec<Promise> {
        promises::promises()
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        match property {
            "catch-up" => false,
            "audits-add-up" => setup.calls(|op| matches!(op, BankOp::Audit { .. })),
            "serializable" => setup.calls(|op| matches!(op, BankOp::Lists(_))),
            _ => true,
        }
    }

    plants!(Bug, unmasked);

    fn implied_by(property: &str) -> &'static [&'static str] {
        promises::implied_by(property)
    }

    fn roles() -> Vec<(&'static str, Target)> {
        vec![
            ("coordinator", Target::The(Role::Leader)),
            ("a-participant", Target::A(Role::Follower)),
            ("participants", Target::Every(Role::Follower)),
            ("a-follower", Target::A(Role::Follower)),
            ("followers", Target::Every(Role::Follower)),
        ]
    }

    /// One coordinator and at least one participant.
    fn sizes() -> RangeInclusive<u32> {
        2..=64
    }

    /// Each participant holds data that no other node has, so no number of nodes tolerates a lost disk.
    fn tolerating(_: u32) -> u32 {
        u32::MAX
    }

    /// A transaction needs the coordinator and the participants that hold its accounts.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.live().count() == nodes.len()
    }

    /// Participants in doubt ask and get an answer, and those not in doubt abort after a time limit. Then
    /// transactions that waited for locks continue or abort as well. With realistic loss rates, twenty rounds
    /// in a row never fail.
    fn settle(config: &Config, settings: &Settings) -> Span {
        let delay = settings.network.longest_delay();
        let disk = settings.costs.sync.to * 4;
        let round = config.retry.max(config.inquire) + delay * 3 + disk;
        round * 20 + config.give_up * 2 + config.idle + config.lock_wait + Span::secs(2)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.retry.min(config.inquire).min(config.lock_wait)
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }
}
