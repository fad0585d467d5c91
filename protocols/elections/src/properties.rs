//! The properties that both elections promise in the same words.

use checkers::properties;
use sim_core::Property;

pub(crate) use checkers::properties::{CATCH_UP, LEADER_AGAIN, ONE_LEADER};

pub(crate) const LEADERS_AGREE: Property =
    properties::LEADERS_AGREE.means("after an election, all live nodes name the same leader");
pub(crate) const HIGHEST_LEADS: Property = properties::HIGHEST_LEADS
    .means("after an election, the live node with the highest number leads");
pub(crate) const NO_LOWER_LEADER: Property =
    properties::NO_LOWER_LEADER.means("a node never follows a leader with a lower number");
pub(crate) const LIVE_AGAIN: Property = properties::LIVE_AGAIN.means(
    "after all faults have healed, the cluster completes new requests within the time limit",
);
