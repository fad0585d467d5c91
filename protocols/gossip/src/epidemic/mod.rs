//! One piece of news that spreads from n1: the model of the formulas, small enough for a million nodes.
//!
//! There are no clients and no disks. A node that crashes forgets the news; n1 knows it whenever it starts.

mod invariant;
mod theory;

use crate::checks::{Calls, Spread};
use crate::node::{Gossip, Replica, Rules, Site, options};
use crate::properties::{CALLS_MADE, CONVERGENCE, LIVE_AGAIN, MONOTONICITY, VALIDITY};
use crate::protocol::gossips;
use checkers::model::parley::NoService;
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol};
use serde::Serialize;
use sim_core::NodeId;
use std::fmt;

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
    type Service = NoService;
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
    type Safety = (Spread<News>, invariant::Hearsay, Calls);

    fn about() -> &'static str {
        "one piece of news spreads by gossip, among up to a million nodes (Demers et al., 1987)"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let validity = VALIDITY.means("a node hears the news only from a node that has heard it");
        let monotonicity =
            MONOTONICITY.means("a node that has received the news knows it until it crashes");
        gossips::<Self>(options.rules())
            .promise(CRASH_RECOVERY, &[validity, monotonicity, CALLS_MADE])
            .promise_if(options.rules().converges(), CRASH_RECOVERY, &[CONVERGENCE])
            .deadline(CONVERGENCE, |(spread, ..), nodes, healed| spread.lagging(nodes, healed))
            .without(&[LIVE_AGAIN])
            .nodes(2..=1_000_000)
            .validate(|options| options.rules().validate())
            .warnings(|setup| setup.config.rules().warnings())
    }
}
