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

pub use bugs::Bug;
#[doc(hidden)]
pub use bugs::Bugs;
pub use objects::Objects;

use crate::checks::{Calls, Replies, Spread};
use crate::node::{Gossip, options};
use crate::properties::*;
use crate::protocol::gossips;
use checkers::kit::DamagedDisks;
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol};
use invariants::{NoLostUpdate, StrongConvergence};

options! {
    /// The options of `crdt`.
    CrdtOptions {
        /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
        bugs: Vec<Bug>,
    }
}

impl Protocol for Gossip<Objects> {
    type Safety =
        (Spread<Objects>, StrongConvergence, NoLostUpdate, Replies<Objects>, Calls, DamagedDisks);

    fn about() -> &'static str {
        "CRDTs (a counter, a set, a register and a list) that are replicated by gossip"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        gossips::<Self>(options.rules())
            .promise(CRASH_RECOVERY, &[STRONG_CONVERGENCE, NO_LOST_UPDATE, DURABILITY])
            .promise(CRASH_RECOVERY, &[TRUE_REPLIES, CALLS_MADE, LIVE_AGAIN])
            .promise_if(options.rules().converges(), CRASH_RECOVERY, &[CONVERGENCE])
            .deadline(CONVERGENCE, |(spread, ..), nodes, healed| spread.lagging(nodes, healed))
            .nodes(2..=100)
            .validate(|options| options.rules().validate())
            .warnings(|setup| setup.config.rules().warnings())
            .bugs(|config| &mut config.bugs)
    }
}
