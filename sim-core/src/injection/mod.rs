//! Injects faults. This code reaches the nodes only through [`Cluster`], so it is compiled once for all protocols.
//!
//! A fault of the plan waits for its time, and perhaps for an event. It then finds its targets, changes the world, and
//! stays active until it heals. Read the first three modules in this order; the others are special cases.
//!
//! | module | contents |
//! |---|---|
//! | `schedule` | the faults of the plan, and the events that they wait for |
//! | `targets` | the nodes that a fault hits |
//! | `apply` | how a fault starts and heals |
//! | `power` | a crash that another node causes |
//! | `timeouts` | nodes that are the first to miss their leader |
//! | `liars` | which nodes are Byzantine, and which have a twin |
//! | `no_effect` | faults that have no effect, and why |
//! | `healthy` | the nodes that are well while some faults never heal |

mod apply;
mod byzantine_nodes;
mod healthy;
mod no_effect;
mod power;
mod schedule;
mod targets;
mod timeouts;

pub(crate) use byzantine_nodes::{Behaviour, ByzantineNodes};
pub use no_effect::never_acts;
pub(crate) use schedule::{Pattern, Schedule};
pub use schedule::{SENDS_UNSYNCED, STORES};

use crate::clock::Clock;
use crate::disk::{DiskFaults, System};
use crate::environment::Environment;
use crate::fault::{DiskLoss, FaultKind};
use crate::nodes::Roster;
use crate::observe::{FaultStep, Lost, Machine, Partition};
use crate::process::NodeId;
use crate::random::Rng;
use crate::seal::Spoiled;
use crate::time::{Span, Time};

/// The nodes that a fault hits, in groups.
pub(crate) type Hit = Vec<Vec<NodeId>>;

/// What faults read from a world.
pub(crate) struct View<'a> {
    pub env: &'a Environment,
    pub nodes: &'a dyn Roster,
}

/// The parts of a machine that faults change.
pub(crate) struct Hardware<'a> {
    /// How many times slower the node is.
    pub slow: &'a mut u32,
    pub disk: &'a mut DiskFaults,
    pub system: &'a mut System,
    pub clock: &'a mut Clock,
}

/// A world and its observers, without the protocol's types.
pub(crate) trait Cluster {
    fn env(&mut self) -> &mut Environment;
    fn view(&self) -> View<'_>;
    fn hardware(&mut self, node: NodeId) -> Hardware<'_>;
    /// The number of faults that pause a node or a client.
    fn pauses(&mut self, node: NodeId) -> &mut u16;
    /// Lets a node or a client handle the events that arrived during its pause.
    fn resume(&mut self, node: NodeId);
    /// Reports the messages that wait at a node as lost.
    fn lose_inbox(&mut self, node: NodeId);
    /// Lets the operating system close the connections of a process that it kills.
    fn kill(&mut self, node: NodeId);
    /// Starts a pause of a node or a client.
    fn pause(&mut self, node: NodeId);
    /// Ends a process. Its timers, its inbox and the effects that waited for a sync are lost.
    fn stop(&mut self, machine: Machine);
    /// Ends the process of a client. Its timers and its inbox are lost.
    fn stop_client(&mut self, client: NodeId);
    /// Whether the crash with this index must not hit these nodes, because the cluster could never recover.
    fn skips_crash(&mut self, index: u32, targets: &[NodeId]) -> bool;
    fn crash_disk(&mut self, node: NodeId, loss: DiskLoss, rng: &mut Rng);
    /// Starts a node or a client again.
    fn boot(&mut self, node: NodeId);
    fn rot(&mut self, node: NodeId, rng: &mut Rng);
    /// Starts a sync if one is needed. With `restart`, it replaces a running one.
    fn sync(&mut self, node: NodeId, restart: bool);
    /// Changes the deadlines of the running timers.
    fn move_timers(&mut self, node: NodeId, new: &dyn Fn(Time) -> Time);
    /// If a node can start an election: when its timer for this expires, and how long an election takes at most.
    fn election_timer(&self, node: NodeId) -> Option<(Time, Span)>;
    fn set_election_timer(&mut self, node: NodeId, at: Time);
    /// Removes messages by their sender, receiver and event. Those that wait for a cut to heal have no event.
    fn drop_messages(&mut self, is_lost: &mut dyn FnMut(NodeId, NodeId, Option<u64>) -> bool);
    /// Sends the messages that waited for a cut or a hold, in their old order, if no other one blocks their link.
    fn send_stalled(&mut self);
    fn spoil(&mut self, client: NodeId, readers: Spoiled);
    fn is_byzantine(&self, kind: FaultKind) -> bool;
    fn mark_byzantine(&mut self, node: NodeId);
    /// Adds a machine that runs a copy of this node.
    fn add_twin(&mut self, node: NodeId);
    fn schedule_heal(&mut self, at: Time, number: u64);
    fn observe_fault(&mut self, step: &FaultStep<'_>);
    fn observe_partition(&mut self, cut: &Partition<'_>);
    fn observe_loss(&mut self, lost: &Lost);
}
