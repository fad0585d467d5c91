//! Read-one-write-all as a `Protocol`: its promises, roles and time limits.

use super::ReadOneWriteAll;
use super::bugs::Bug;
use super::config::Config;
use checkers::Model;
use checkers::safety::{Agreement, ExactlyOnce};
use common::plants;
use common::promise::{CRASH_RECOVERY, Promise};
use common::protocol::Protocol;
use sim_core::fault::{Role, Target};
use sim_core::{NodeId, Nodes, Settings, Span};
use std::ops::RangeInclusive;

const PROMISES: &[(&str, &str)] = &[
    ("agreement", "two copies never have different writes in the same slot"),
    ("exactly-once", "a request changes the state at most once, even if it is sent several times"),
    ("linearizable", "every operation takes effect at one instant between its call and its return"),
    (
        "live-again",
        "after all faults have healed and every node is up, the cluster completes new requests \
         within the time limit",
    ),
    (
        "catch-up",
        "after all faults have healed and every node is up, every copy learns all committed writes \
         within the time limit",
    ),
];

impl<S: Model> Protocol for ReadOneWriteAll<S> {
    type Safety = (Agreement, ExactlyOnce);

    fn about() -> &'static str {
        "a write goes to every copy, a read to one (Bernstein, Hadzilacos and Goodman, 1987)"
    }

    fn promises(_: &Config) -> Vec<Promise> {
        Promise::all_under(CRASH_RECOVERY, PROMISES.iter().copied())
    }

    plants!(Bug);

    fn implied_by(property: &str) -> &'static [&'static str] {
        match property {
            "linearizable" => &["agreement", "exactly-once"],
            _ => &[],
        }
    }

    fn roles() -> Vec<(&'static str, Target)> {
        vec![
            ("coordinator", Target::Node(NodeId(0))),
            ("a-follower", Target::A(Role::Follower)),
            ("followers", Target::Every(Role::Follower)),
        ]
    }

    fn sizes() -> RangeInclusive<u32> {
        1..=101
    }

    /// With `faults` + 1 copies, the data survives the loss of `faults` of them. Writes already stop when one
    /// is down.
    fn tolerating(faults: u32) -> u32 {
        faults.saturating_add(1)
    }

    /// A write needs every node.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.live().count() == nodes.len()
    }

    /// A lost message is sent again, and a copy that is behind receives one batch at a time. With realistic
    /// loss rates, ten rounds in a row never fail.
    fn settle(config: &Config, settings: &Settings) -> Span {
        let delay = settings.network.longest_delay();
        let round = config.retry + delay * 3 + settings.costs.sync.to * 2;
        round * 20 + Span::secs(2)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.retry
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }
}
