//! The replicated database of Demers et al.: any node accepts writes, and the latest timestamp wins.
//!
//! A delete is a write of a *death certificate*, which spreads like a value. Certificates can expire. A few nodes then
//! keep a *dormant* copy, which they activate again when they meet the deleted value.

mod bugs;
mod entries;
mod inspect;
mod invariant;
mod lifetimes;
mod service;

pub use bugs::{Bug, Bugs};
pub use entries::Entries;

use crate::checks::{Calls, DamagedDisks, Replies, Spread};
use crate::node::{Gossip, options};
use crate::protocol::{CALLS_MADE, DURABILITY, LIVE_AGAIN, TRUE_REPLIES, convergence, gossips};
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use sim_core::{SettingWarning, Span};
use std::ops::RangeInclusive;

options! {
    /// The options of `gossip`.
    GossipOptions {
        /// Age at which nodes drop a death certificate. Default: never.
        keep_certificates: Option<Span>,
        /// Number of nodes that keep a dormant copy of each expired certificate, and spread it again when they meet the
        /// deleted value.
        dormant: u32,
        /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
        bugs: Vec<Bug>,
    }
}

impl Protocol for Gossip<Entries> {
    type Safety = (
        Spread<Entries>,
        invariant::Versions,
        lifetimes::Lifetimes,
        Replies<Entries>,
        Calls,
        DamagedDisks,
    );

    gossips!();
    common::plants!(Bug);

    fn about() -> &'static str {
        "a database whose writes and deletes spread by gossip (Demers et al., 1987)"
    }

    fn promises(config: &GossipOptions) -> Vec<Promise> {
        let mut promises = vec![
            ("validity", "every entry of a node was written by a client, with this timestamp"),
            ("monotonicity", "a node keeps the newest value that it has received"),
            TRUE_REPLIES,
            CALLS_MADE,
            LIVE_AGAIN,
        ];
        // A node can be away for longer than any certificate lasts. The delete is then undone.
        if config.keep_certificates.is_none() {
            let stays_deleted = "a node that has received a delete never has an older value again";
            promises.extend([("no-resurrection", stays_deleted), DURABILITY]);
            promises.extend(convergence(&config.rules()));
        } else {
            let words =
                "a certificate expires at its age, and the deleted value wakes a dormant one";
            promises.push(("certificates-expire", words));
        }
        Promise::all_under(CRASH_RECOVERY, promises)
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        let deletes = || setup.clients.is_some_and(service::can_delete);
        match property {
            "catch-up" => false,
            "no-resurrection" => deletes(),
            "certificates-expire" => setup.config.keep_certificates.is_some() && deletes(),
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        let (mut all, nodes) = (setup.config.rules().warnings(), setup.settings.nodes);
        if !setup.clients.is_some_and(service::can_delete) {
            all.extend(
                ["keep-certificates", "dormant"]
                    .map(|key| SettingWarning::ignored(key, "no client deletes a key")),
            );
        } else if setup.config.dormant > nodes {
            all.push(SettingWarning::changed(
                "dormant",
                nodes,
                &format!("the cluster has only {nodes} nodes"),
            ));
        }
        all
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
