//! What gossip needs of the data that it spreads.

use super::Rules;
use checkers::Model;
use sim_core::{Config, Data, NodeId, Service, Time};

/// The data of one node. An update has the same type: it is a replica with only the part that changed.
///
/// `Debug` shows the keys as `x = 1; y = 2`, which pages draw as a map.
pub trait Replica: Data + Default {
    /// Names the updates that a replica has, without their values.
    type Digest: Data;
    /// What clients can ask.
    type Service: Model;
    /// The options of a scenario.
    type Config: Config;
    /// The part of the options that concerns the data.
    type Policy: Data + Copy;

    /// Whether nodes store their replica on disk.
    const DURABLE: bool = true;

    /// What each node keeps of the options.
    fn rules(config: &Self::Config) -> (Rules, Self::Policy);

    /// An update that a node makes whenever it starts.
    fn initial(_node: NodeId) -> Option<Self> {
        None
    }

    /// The reply to a client's operation, and the update that it causes.
    fn execute(
        &self,
        op: &<Self::Service as Service>::Op,
        site: &Site<Self::Policy>,
    ) -> (<Self::Service as Service>::Reply, Option<Self>);

    /// Adds updates, in any order and any number of times. Returns the part that changed.
    fn merge(&mut self, updates: &Self, site: &Site<Self::Policy>) -> Option<Self>;

    /// The digest of this replica.
    fn digest(&self) -> Self::Digest;

    /// Whether the digest names an update that this replica has neither received nor replaced.
    fn lacks(&self, digest: &Self::Digest) -> bool;

    /// The part of this replica that one with this digest lacks.
    fn missing_in(&self, digest: &Self::Digest, policy: Self::Policy) -> Option<Self>;

    /// Drops what is too old to keep.
    fn expire(&mut self, _site: &Site<Self::Policy>) {}

    /// Whether the replica is as it would be if it had received this update, and dropped it because of its age.
    fn may_have_dropped(&self, _update: &Self, _policy: Self::Policy) -> bool {
        false
    }

    /// The size on the network, in bytes.
    fn size(&self) -> usize;

    /// Whether a node that learns these updates replaces its log with its state.
    #[inline]
    fn compacts_log(&self) -> bool {
        false
    }

    /// The size of a digest on the network, in bytes.
    fn digest_size(digest: &Self::Digest) -> usize;
}

/// The node at which a replica is.
#[derive(Clone, Copy, Debug)]
pub struct Site<P> {
    /// Its address.
    pub id: NodeId,
    /// The number of nodes.
    pub nodes: u32,
    /// Its wall clock.
    pub wall: Time,
    /// The options that concern the data.
    pub policy: P,
}
