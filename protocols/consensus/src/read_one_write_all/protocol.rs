//! Read-one-write-all as a `Protocol`: its promises, roles and time limits.

use super::ReadOneWriteAll;
use checkers::safety::{Agreement, ExactlyOnce};
use checkers::{Model, properties};
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol};
use sim_core::fault::{Role, Target};
use sim_core::{NodeId, Property, Span};

pub(super) use crate::properties::{EXACTLY_ONCE, LINEARIZABLE};

pub(super) const AGREEMENT: Property =
    properties::AGREEMENT.means("two copies never have different writes in the same slot");
pub(super) const LIVE_AGAIN: Property = properties::LIVE_AGAIN.means(
    "after all faults have healed and every node is up, the cluster completes new requests within the time limit",
);
pub(super) const CATCH_UP: Property = properties::CATCH_UP
    .means("once all faults have healed and all nodes are up, every copy catches up in time");

impl<S: Model> Protocol for ReadOneWriteAll<S> {
    type Safety = (Agreement, ExactlyOnce);

    fn about() -> &'static str {
        "a write goes to every copy, a read to one (Bernstein, Hadzilacos and Goodman, 1987)"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        Description::<Self>::new()
            .stores_any_key()
            .durable("its log", |a, b| a.log == b.log)
            .promise(CRASH_RECOVERY, &[AGREEMENT, EXACTLY_ONCE, LINEARIZABLE, LIVE_AGAIN, CATCH_UP])
            .implied_by(LINEARIZABLE, &[AGREEMENT, EXACTLY_ONCE])
            .nodes(1..=101)
            .roles(&[
                ("coordinator", Target::Node(NodeId(0))),
                ("a-follower", Target::A(Role::Follower)),
                ("followers", Target::Every(Role::Follower)),
            ])
            // The data survives as long as one copy does, but a write needs every node.
            .nodes_to_tolerate(|faults| faults.saturating_add(1))
            .can_make_progress(|nodes| nodes.live().count() == nodes.len())
            // A lost message is sent again, and a copy that is behind receives one batch at a time. With realistic
            // loss rates, ten rounds in a row never fail.
            .recovery_time(|settings| {
                let delay = settings.network.longest_delay();
                let round = config.retry + delay * 3 + settings.costs.sync.to * 2;
                round * 20 + Span::secs(2)
            })
            .timeouts(&[("retry", config.retry)])
            .shortest_timer(config.retry)
            .validate(|options| options.complaint())
            .bugs(|config| &mut config.bugs)
    }
}
