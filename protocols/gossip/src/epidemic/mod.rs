//! One piece of news that spreads from n1: the model of the formulas, small enough for a million nodes.
//!
//! There are no clients and no disks. A node that crashes forgets the news; n1 knows it whenever it starts.

mod invariant;
mod theory;

use crate::checks::{Calls, DamagedDisks, Spread};
use crate::node::{Gossip, Replica, Rules, Site, options};
use crate::protocol::{CALLS_MADE, convergence, gossips};
use checkers::model::parley::Parley;
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use serde::Serialize;
use sim_core::{NodeId, SettingWarning};
use std::fmt;
use std::ops::RangeInclusive;

options! {
    /// The options of `epidemic`.
    EpidemicOptions {}
}

/// Whether a node has heard the news.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Serialize)]
pub struct News(bool);

impl fmt::Debug for News {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.0 { "news = heard" } else { "no news" })
    }
}

impl Replica for News {
    type Digest = News;
    type Service = Parley;
    type Config = EpidemicOptions;
    type Policy = ();

    const DURABLE: bool = false;

    fn rules(config: &EpidemicOptions) -> (Rules, ()) {
        (config.rules(), ())
    }

    fn initial(node: NodeId) -> Option<News> {
        (node == NodeId(0)).then_some(News(true))
    }

    fn execute(&self, (): &(), _: &Site<()>) -> ((), Option<News>) {
        ((), None)
    }

    fn merge(&mut self, updates: &News, _: &Site<()>) -> Option<News> {
        let news = updates.missing_in(self, ());
        self.0 |= updates.0;
        news
    }

    fn digest(&self) -> News {
        *self
    }

    fn lacks(&self, digest: &News) -> bool {
        digest.0 && !self.0
    }

    fn missing_in(&self, digest: &News, (): ()) -> Option<News> {
        digest.lacks(self).then_some(*self)
    }

    fn size(&self) -> usize {
        32
    }

    fn digest_size(_: &News) -> usize {
        1
    }
}

impl Protocol for Gossip<News> {
    type Safety = (Spread<News>, invariant::Hearsay, Calls, DamagedDisks);

    gossips!();

    fn about() -> &'static str {
        "one piece of news spreads by gossip, among up to a million nodes (Demers et al., 1987)"
    }

    fn promises(config: &EpidemicOptions) -> Vec<Promise> {
        let always = [
            ("validity", "a node hears the news only from a node that has heard it"),
            ("monotonicity", "a node that has received the news knows it until it crashes"),
            CALLS_MADE,
        ];
        Promise::all_under(CRASH_RECOVERY, always.into_iter().chain(convergence(&config.rules())))
    }

    fn applies(_: &Setup<'_, Self>, property: &str) -> bool {
        !["catch-up", "live-again"].contains(&property)
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        setup.config.rules().warnings()
    }

    fn sizes() -> RangeInclusive<u32> {
        2..=1_000_000
    }

    fn complaint(config: &EpidemicOptions) -> Option<String> {
        config.rules().complaint()
    }
}
