//! The promises and time limits that all protocols of this crate share.

use crate::node::{Exchange, Rules};
use sim_core::{SettingWarning, Written};

/// A property, and what is promised.
pub(crate) type Words = (&'static str, &'static str);

pub(crate) const DURABILITY: Words =
    ("durability", "a node that has acknowledged or stored an update still has it after a restart");
pub(crate) const LIVE_AGAIN: Words =
    ("live-again", "after all faults have healed, clients get answers within the time limit");

pub(crate) const CALLS_MADE: Words =
    ("calls-made", "a node sends the mail, digests and rumours that its options require");
pub(crate) const TRUE_REPLIES: Words =
    ("true-replies", "a reply shows what its node has, and every write takes effect there");

/// Whether any client draws its operations.
pub(crate) fn draws(written: Option<&[Written]>) -> bool {
    written.is_none_or(|all| all.iter().any(Written::is_random))
}

/// Warnings about these options of a load, if no client draws its operations.
pub(crate) fn unused_load(written: Option<&[Written]>, keys: &[&str]) -> Vec<SettingWarning> {
    let unused = keys.iter().filter(|_| !draws(written));
    unused
        .map(|key| SettingWarning::ignored(key, "clients call only the written operations"))
        .collect()
}

/// Only anti-entropy promises to reach every node.
pub(crate) fn convergence(rules: &Rules) -> Option<Words> {
    let words = "after all faults have healed, an update that one live node has reaches all of \
                 them within the time limit";
    (rules.anti_entropy != Exchange::Off).then_some(("convergence", words))
}

/// Implements the items of `Protocol` that do not depend on the data. The first invariant must be `Spread`.
macro_rules! gossips {
    () => {
        const ENDINGS: &'static [&'static str] = &["convergence"];

        fn unfinished(
            safety: &Self::Safety,
            nodes: &sim_core::Nodes<Self>,
            before: sim_core::Time,
        ) -> Vec<(&'static str, String)> {
            Vec::from_iter(safety.0.lagging(nodes, before).map(|what| ("convergence", what)))
        }

        fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
            crate::measures::all()
        }

        fn roles() -> Vec<(&'static str, sim_core::fault::Target)> {
            Vec::new()
        }

        fn tolerating(faults: u32) -> u32 {
            faults.saturating_add(1).max(2)
        }

        fn settle(config: &Self::Config, settings: &sim_core::Settings) -> sim_core::Span {
            config.rules().settle(settings)
        }

        fn afterglow(config: &Self::Config, _: &sim_core::Settings) -> sim_core::Span {
            config.rules().afterglow()
        }

        fn check_every(config: &Self::Config) -> Option<sim_core::Span> {
            Some(config.round)
        }

        fn shortest_timer(config: &Self::Config) -> sim_core::Span {
            config.round
        }
    };
}
pub(crate) use gossips;
