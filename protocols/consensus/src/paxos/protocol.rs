//! Paxos's entry in the catalogue of protocols.

use super::bugs::Bug;
use super::config::{BackOff, Config};
use super::{Paxos, promises};
use common::Setup;
use common::plants;
use common::promise::Promise;
use common::protocol::Protocol;
use sim_core::fault::{Role, Target};
use sim_core::{SettingWarning, Settings, Span};
use std::ops::RangeInclusive;

impl Protocol for Paxos {
    type Safety = super::invariants::Invariants;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("commits", &["agreement", "validity", "integrity", "learner-consistency"]),
        ("commits", &["ballot-uniqueness", "promise-integrity", "proposal-rule"]),
    ];

    fn about() -> &'static str {
        "single-decree Paxos: independent decisions, which any node may propose (Lamport, 1998 and 2001)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        promises::promises(config.back_off == BackOff::Random)
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        SettingWarning::all_ignored(&[(
            setup.config.back_off == BackOff::None,
            "pause",
            "`back-off` is `none`",
        )])
    }

    plants!(Bug);

    fn implied_by(property: &str) -> &'static [&'static str] {
        promises::implied_by(property)
    }

    fn roles() -> Vec<(&'static str, Target)> {
        vec![
            ("proposer", Target::A(Role::Candidate)),
            ("proposers", Target::Every(Role::Candidate)),
        ]
    }

    /// Decisions are independent.
    fn decides_in_order() -> bool {
        false
    }

    fn sizes() -> RangeInclusive<u32> {
        1..=101
    }

    fn settle(config: &Config, settings: &Settings) -> Span {
        config.pace().settle(settings)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.pace().shortest_timer()
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }
}
