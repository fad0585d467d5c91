//! Convergent replicated data types (CRDTs): any node accepts updates, and a merge keeps the effects of both sides.
//!
//! | module | contents |
//! |---|---|
//! | `counter`, `dotted`, `list` | the counter; the set and the register; the list |
//! | `objects` | the objects as gossip sees them |
//! | `service` | the operations of clients |
//! | `specification`, `inspect`, `invariants`, `bugs` | what the values must be, and the checks |

mod bugs;
mod counter;
mod dotted;
mod inspect;
mod invariants;
mod list;
mod objects;
mod service;
mod specification;

pub use bugs::{Bug, Bugs};
pub use objects::Objects;

use crate::checks::{Calls, DamagedDisks, Replies, Spread};
use crate::node::{Gossip, options};
use crate::protocol::{CALLS_MADE, DURABILITY, LIVE_AGAIN, TRUE_REPLIES, convergence, gossips};
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use invariants::{NoLostUpdate, StrongConvergence};
use sim_core::SettingWarning;
use std::ops::RangeInclusive;

options! {
    /// The options of `crdt`.
    CrdtOptions {
        /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
        bugs: Vec<Bug>,
    }
}

impl Protocol for Gossip<Objects> {
    type Safety =
        (Spread<Objects>, StrongConvergence, NoLostUpdate, Replies<Objects>, Calls, DamagedDisks);

    gossips!();
    common::plants!(Bug);

    fn about() -> &'static str {
        "a counter, a set, a register and a list that merge without conflicts, spread by gossip"
    }

    fn promises(config: &CrdtOptions) -> Vec<Promise> {
        let always = [
            ("strong-convergence", "replicas that have seen the same updates have the same value"),
            (
                "no-lost-update",
                "an object shows the effect of every update that has reached its node",
            ),
            DURABILITY,
            TRUE_REPLIES,
            CALLS_MADE,
            LIVE_AGAIN,
        ];
        Promise::all_under(CRASH_RECOVERY, always.into_iter().chain(convergence(&config.rules())))
    }

    fn applies(_: &Setup<'_, Self>, property: &str) -> bool {
        property != "catch-up"
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        setup.config.rules().warnings()
    }

    fn sizes() -> RangeInclusive<u32> {
        2..=100
    }

    fn complaint(config: &CrdtOptions) -> Option<String> {
        config.rules().complaint()
    }
}
