//! Lets the crate `inspect` follow a run, and reach its machines and disks between two steps.

use super::loops;
use crate::session::worker;
use native::{Job, Machine, Volumes};
use sim_core::files::FileSystem;
use sim_core::{NodeId, Nodes, Process, Time};
use std::rc::Rc;

/// Follows the executions of one run.
pub trait Watcher {
    /// An execution starts. Only the last one is the run itself.
    fn on_start(&self);

    /// A node or a client has a new machine, which has not run yet.
    fn on_machine(&self, node: NodeId, machine: &mut Machine);

    /// A step of a node or a fault has ended.
    fn on_moment(&self, at: Time, scene: &dyn Scene);

    /// The next event has this time.
    fn on_time(&self, _next: Time, _scene: &dyn Scene) {}

    /// An execution ends at this time.
    fn on_end(&self, _end: Time, _scene: &dyn Scene) {}
}

/// The nodes between two steps.
pub trait Scene {
    /// Their number.
    fn count(&self) -> u32;

    /// The wall clock at the time 0, and the shared volumes.
    fn surroundings(&self) -> (u64, Volumes);
    /// The disk of a node, also if it is down.
    fn disk(&self, node: NodeId) -> Option<&FileSystem>;

    /// The monotonic clock of a node at a true time.
    fn clock(&self, node: NodeId, at: Time) -> Time;

    /// Calls `work` with the machine of a node, unless it is down.
    fn with_machine(&self, node: NodeId, work: &mut dyn FnMut(&mut Machine));

    /// For a node that is down: a machine like its own, without programs. `disk` is a copy of its disk.
    ///
    /// # Errors
    ///
    /// If the host allows no further machine.
    fn spare_machine(&self, node: NodeId, disk: &mut FileSystem) -> Result<Machine, String>;

    /// Starts a program with the variables and the user of a node, on a copy of its machine.
    ///
    /// # Errors
    ///
    /// Why it cannot start.
    fn spawn(&self, node: NodeId, copy: &mut Machine, words: &[String]) -> Result<Job, String>;
}

/// The parts of a [`Scene`] that depend on the protocol.
pub trait HasMachine: Process {
    fn surroundings() -> (u64, Volumes);
    fn with_machine(&self, work: &mut dyn FnMut(&mut Machine));
    fn spare_machine(node: NodeId, nodes: u32, disk: &mut FileSystem) -> Result<Machine, String>;
    fn spawn(node: NodeId, copy: &mut Machine, words: &[String]) -> Result<Job, String>;
}

impl<P: HasMachine> Scene for Nodes<P> {
    fn surroundings(&self) -> (u64, Volumes) {
        P::surroundings()
    }

    fn count(&self) -> u32 {
        self.len() as u32
    }

    fn disk(&self, node: NodeId) -> Option<&FileSystem> {
        self.files(node.0)
    }

    fn clock(&self, node: NodeId, at: Time) -> Time {
        Nodes::clock(self, node.0, at)
    }

    fn with_machine(&self, node: NodeId, work: &mut dyn FnMut(&mut Machine)) {
        if !node.is_client()
            && let Some(process) = self.process(node.0)
        {
            process.with_machine(work);
        }
    }

    fn spare_machine(&self, node: NodeId, disk: &mut FileSystem) -> Result<Machine, String> {
        P::spare_machine(node, self.len() as u32, disk)
    }

    fn spawn(&self, node: NodeId, copy: &mut Machine, words: &[String]) -> Result<Job, String> {
        P::spawn(node, copy, words)
    }
}

/// Calls `run`, whose job must be recorded, so that no tape answers for its machines. A run that `repeats` the last one
/// of this thread needs only one execution.
pub fn watch(watcher: Rc<dyn Watcher>, repeats: bool, run: &mut dyn FnMut()) {
    if repeats {
        loops::keep_for_next_run();
    }
    worker().watcher.replace(Some(watcher));
    run();
    worker().watcher.take();
}

pub(crate) fn watcher() -> Option<Rc<dyn Watcher>> {
    worker().watcher.borrow().clone()
}
