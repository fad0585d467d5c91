//! Sagas as a `Protocol`: promises, roles and time limits.

use super::bugs::Bug;
use super::config::{Config, Locks, Style};
use super::invariants::{self, ENDINGS, Invariants};
use super::{Saga, Sagas};
use common::Setup;
use common::promise::{CRASH_RECOVERY, Promise};
use common::protocol::{BugAbout, Protocol};
use sim_core::fault::{Role, Target};
use sim_core::{Nodes, SettingWarning, Settings, Span, Time};
use std::ops::RangeInclusive;

const PROMISES: &[(&str, &str)] = &[
    (
        "saga-atomicity",
        "a saga ends either with all steps done or with every completed step undone",
    ),
    ("steps-once", "each step and each compensation takes effect at most once"),
    (
        "undo-what-was-done",
        "only completed steps are undone, and a step that was undone is not done again",
    ),
    ("reverse-order", "steps run one after another and are undone in reverse order"),
    ("no-return-past-pivot", "no step is undone after the pivot step is done"),
    (
        "message-iff-state",
        "replies, events and acknowledgements report only transactions that are on disk",
    ),
    ("order-per-key", "events about the same item are handled in the order in which they occurred"),
    ("truthful-outcomes", "the outcome that a client receives is final and correct"),
    ("conservation", "when no saga is open, all amounts add up"),
    ("never-negative", "no balance and no stock is ever negative"),
    ("marks-exclude", "only the saga that holds a semantic lock changes the locked data"),
    ("sagas-end", "every saga that starts also ends"),
    (
        "outbox-drains",
        "every event of a committed transaction is acknowledged or becomes a dead letter",
    ),
    ("locks-released", "no semantic lock remains after its saga has ended"),
    (
        "live-again",
        "after all faults have healed, the cluster completes new requests within the time limit",
    ),
];

impl<S: Sagas> Protocol for Saga<S> {
    type Safety = Invariants<S>;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("begins", &["saga-atomicity", "truthful-outcomes", "message-iff-state", "conservation"]),
        ("begins", &["sagas-end", "outbox-drains", "locks-released"]),
        ("does", &["steps-once", "undo-what-was-done", "reverse-order", "no-return-past-pivot"]),
        ("does", &["order-per-key", "never-negative", "marks-exclude"]),
    ];
    const ENDINGS: &'static [&'static str] = ENDINGS;

    fn about() -> &'static str {
        "transaction in steps that are undone if a later step fails (Garcia-Molina and Salem, 1987)"
    }

    /// `marks-exclude` applies only with semantic locks, and `never-negative` only to services whose amounts
    /// can become negative.
    fn promises(config: &Config) -> Vec<Promise> {
        let marks = config.locks != Locks::None;
        let can_break = |(property, _): &&(&str, &str)| match *property {
            "marks-exclude" => marks,
            "never-negative" => S::can_run_short(),
            _ => true,
        };
        Promise::all_under(CRASH_RECOVERY, PROMISES.iter().filter(can_break).copied())
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        match property {
            "catch-up" => false,
            "marks-exclude" | "locks-released" => setup.config.locks != Locks::None,
            "never-negative" => S::can_run_short(),
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        setup.config.warnings()
    }

    fn bugs() -> Vec<BugAbout> {
        let shown = Bug::ALL.iter().filter(|bug| S::shows(**bug));
        shown.map(|bug| bug.about()).collect()
    }

    fn plant(config: &mut Config, bug: &str) -> bool {
        let bug = Bug::named(bug).filter(|bug| S::shows(*bug));
        config.bugs.extend(bug);
        bug.is_some()
    }

    fn unmask(config: &mut Config, bug: &str) {
        Bug::named(bug).into_iter().for_each(|bug| bug.config(config));
    }

    fn is_mutated(config: &Config) -> bool {
        !config.bugs.is_empty()
    }

    fn roles() -> Vec<(&'static str, Target)> {
        vec![
            ("orchestrator", Target::The(Role::Leader)),
            ("a-service", Target::A(Role::Follower)),
            ("a-follower", Target::A(Role::Follower)),
            ("followers", Target::Every(Role::Follower)),
        ]
    }

    fn sizes() -> RangeInclusive<u32> {
        2..=100
    }

    /// Each service exists only once, so every node may be needed.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.live().count() == nodes.len()
    }

    fn unfinished(
        safety: &Invariants<S>,
        nodes: &Nodes<Self>,
        before: Time,
    ) -> Vec<(&'static str, String)> {
        invariants::unfinished(safety, nodes, before)
    }

    /// A saga may have to run all its steps and undo them again. An orchestrated saga may need repeated
    /// requests and the full time limit for each step. For a choreographed one, the watchdog may have to ask,
    /// and dead letters may have to be sent again, at each step. Other sagas may then have waited for its
    /// locks.
    fn settle(config: &Config, settings: &Settings) -> Span {
        let delay = settings.network.longest_delay() + settings.costs.sync.to * 8;
        let each = match config.style {
            Style::Orchestrated => config.step_timeout + config.resend * 4,
            Style::Choreographed => config.watchdog + config.redelivery * 4,
        };
        let takeover = if config.fail_over { config.takeover * 8 } else { Span::ZERO };
        ((each + delay * 4) * 10 + takeover + Span::secs(2)).in_tenths()
    }

    fn shortest_timer(config: &Config) -> Span {
        config.resend.min(config.redelivery).min(config.heartbeat).min(config.watch_every())
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use checkers::model::orders::Orders;
    use common::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        let marks = Config { locks: Locks::Refuse, ..Config::default() };
        let promised = Saga::<Orders>::promises(&marks);
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }
}
