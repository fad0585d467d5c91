//! Convergent replicated data types (CRDTs): any node accepts updates, and a merge keeps the effects of both sides.
//!
//! | module | contents |
//! |---|---|
//! | `counter`, `dotted`, `list` | the counter; the set and the register; the list |
//! | `objects` | the objects as gossip sees them |
//! | `service` | the operations of clients |
//! | `specification`, `invariants`, `bugs` | what the values must be, and the checks |

mod bugs;
mod counter;
mod dotted;
mod invariants;
mod list;
mod objects;
mod service;
mod specification;

pub use bugs::{Bug, Bugs};
pub use objects::Objects;

use crate::node::{Gossip, options};
use crate::protocol::{DURABILITY, LIVE_AGAIN, convergence, gossips};
use crate::spread::Spread;
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol};
use invariants::{NoLostUpdate, StrongConvergence};
use std::ops::RangeInclusive;

options! {
    /// The options of `crdt`.
    CrdtOptions {
        /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
        bugs: Vec<Bug>,
    }
}

impl Protocol for Gossip<Objects> {
    type Safety = (Spread<Objects>, StrongConvergence, NoLostUpdate);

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
            LIVE_AGAIN,
        ];
        Promise::all_under(CRASH_RECOVERY, always.into_iter().chain(convergence(&config.rules())))
    }

    fn sizes() -> RangeInclusive<u32> {
        2..=100
    }

    fn complaint(config: &CrdtOptions) -> Option<String> {
        config.rules().complaint()
    }
}
