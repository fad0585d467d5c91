//! The checks that all three protocols share.

mod calls;
mod interest;
mod replies;
mod spread;

pub(crate) use calls::Calls;
pub(crate) use replies::Replies;
pub(crate) use spread::Spread;
pub(crate) use spread::{brought, check_stored, own_update};

use crate::node::{Gossip, Replica};
use sim_core::{Op, Reply, VecMap};

pub(crate) type Nodes<R> = sim_core::Nodes<Gossip<R>>;
pub(crate) type Step<'a, R> = sim_core::Step<'a, Gossip<R>>;

/// A check remembers at most this many events for the counterexample of a run.
pub(crate) const MAX_HIGHLIGHTS: usize = 2_000;

/// For each part of the data, such as a key: the version that takes part in gossip. Higher versions are newer.
pub(crate) type Marks = VecMap<u32, [u64; 3]>;

/// Whether the first has each part of the second, in the same or a newer version.
fn includes(all: &Marks, some: &Marks) -> bool {
    some.iter().all(|(part, version)| all.get(part) >= Some(version))
}

/// How checks read a replica. They use none of its own digests, comparisons and merges.
pub trait Inspect: Replica {
    /// Whether it has this update, or one that replaces it.
    fn has(&self, update: &Self) -> bool;

    fn marks(&self) -> Marks;

    fn marks_of(digest: &Self::Digest) -> Marks;

    /// The reply to an operation after which the replica has this state.
    fn due_reply(&self, op: &Op<Gossip<Self>>) -> Reply<Gossip<Self>>;
}
