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

pub use bugs::Bug;
#[doc(hidden)]
pub use bugs::Bugs;
pub use entries::Entries;

use crate::checks::{Calls, Replies, Spread};
use crate::node::{Gossip, options};
use crate::properties::*;
use crate::protocol::gossips;
use checkers::kit::DamagedDisks;
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol, Setup};
use sim_core::{SettingWarning, Span};

options! {
    /// The options of `gossip`.
    GossipOptions {
        /// The age at which nodes drop a death certificate, which is the tombstone of a deleted key. Default: never.
        keep_certificates: Option<Span>,
        /// The number of nodes that keep a dormant copy of each expired death certificate. They spread it again if they
        /// receive the deleted value.
        dormant: u32,
        /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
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

    fn about() -> &'static str {
        "a database whose writes and deletes spread by gossip (Demers et al., 1987)"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        // A node can be away for longer than any certificate lasts. The delete is then undone.
        let rules = options.rules();
        let expires = options.keep_certificates.is_some();
        gossips::<Self>(rules)
            .promise(
                CRASH_RECOVERY,
                &[VALIDITY, MONOTONICITY, TRUE_REPLIES, CALLS_MADE, LIVE_AGAIN],
            )
            .promise_if(!expires, CRASH_RECOVERY, &[NO_RESURRECTION, DURABILITY])
            .promise_if(!expires && rules.converges(), CRASH_RECOVERY, &[CONVERGENCE])
            .promise_if(expires, CRASH_RECOVERY, &[CERTIFICATES_EXPIRE])
            .deadline(CONVERGENCE, |(spread, ..), nodes, healed| spread.lagging(nodes, healed))
            .only_when(deletes, &[NO_RESURRECTION, CERTIFICATES_EXPIRE])
            .only_if(expires, &[CERTIFICATES_EXPIRE])
            .nodes(2..=10_000)
            .validate(|options| validate(options.config))
            .warnings(warnings)
            .bugs(|config| &mut config.bugs)
    }
}

fn deletes(setup: &Setup<'_, Gossip<Entries>>) -> bool {
    setup.clients.is_some_and(service::can_delete)
}

fn warnings(setup: &Setup<'_, Gossip<Entries>>) -> Vec<SettingWarning> {
    let mut all = setup.config.rules().warnings();
    let nodes = setup.settings.nodes;
    if !deletes(setup) {
        let ignored = |key| SettingWarning::ignored(key, "no client deletes a key");
        all.extend(["keep-certificates", "dormant"].map(ignored));
    } else if setup.config.dormant > nodes {
        let why = format!("the cluster has only {nodes} nodes");
        all.push(SettingWarning::changed("dormant", nodes, &why));
    }
    all
}

fn validate(config: &GossipOptions) -> Option<String> {
    let why = match config.keep_certificates {
        Some(Span::ZERO) => "keep-certificates must be longer than 0s",
        None if config.dormant > 0 => {
            "only expired certificates become dormant; set keep-certificates"
        }
        _ => return config.rules().validate(),
    };
    Some(why.to_owned())
}
