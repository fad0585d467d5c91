//! The replicated database of Demers et al.: any node accepts writes, and the latest timestamp wins.
//!
//! A delete is a write of a *death certificate*, which spreads like a value. Certificates can expire. A few nodes then
//! keep a *dormant* copy, which they activate again when they meet the deleted value.

mod bugs;
mod entries;
mod invariant;
mod service;

pub use bugs::{Bug, Bugs};
pub use entries::Entries;

use crate::node::{Gossip, options};
use crate::protocol::{DURABILITY, LIVE_AGAIN, convergence, gossips};
use crate::spread::Spread;
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol};
use sim_core::Span;
use std::ops::RangeInclusive;

options! {
    /// The options of `gossip`.
    GossipOptions {
        /// Age at which nodes drop a death certificate. Default: never.
        keep_certificates: Option<Span>,
        /// Number of nodes that keep a dormant copy of each expired certificate.
        dormant: u32,
        /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
        bugs: Vec<Bug>,
    }
}

impl Protocol for Gossip<Entries> {
    type Safety = (Spread<Entries>, invariant::Versions);

    gossips!();
    common::plants!(Bug);

    fn about() -> &'static str {
        "a database whose writes and deletes spread by gossip (Demers et al., 1987)"
    }

    fn promises(config: &GossipOptions) -> Vec<Promise> {
        let mut promises = vec![
            ("validity", "every entry of a node was written by a client, with this timestamp"),
            ("monotonicity", "a node keeps the newest value that it has received"),
            LIVE_AGAIN,
        ];
        // A node can be away for longer than any certificate lasts. The delete is then undone.
        if config.keep_certificates.is_none() {
            let stays_deleted = "a node that has received a delete never has an older value again";
            promises.extend([("no-resurrection", stays_deleted), DURABILITY]);
            promises.extend(convergence(&config.rules()));
        }
        Promise::all_under(CRASH_RECOVERY, promises)
    }

    fn sizes() -> RangeInclusive<u32> {
        2..=10_000
    }

    fn complaint(config: &GossipOptions) -> Option<String> {
        let why = match config.keep_certificates {
            Some(Span::ZERO) => "keep-certificates must be longer than 0s",
            None if config.dormant > 0 => {
                "only expired certificates are dormant; set keep-certificates"
            }
            _ => return config.rules().complaint(),
        };
        Some(why.to_owned())
    }
}
