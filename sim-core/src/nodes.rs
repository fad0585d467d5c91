//! The nodes of a world: the process on each machine, and the state of the machine.
//!
//! A cluster can have a million nodes, most of them idle. `Node` therefore contains only what every node needs. The
//! rest is in a box that is created when a node needs it.
//!
//! A node's identity (`NodeId`) is separate from the computer that it runs on (`Machine`), because the fault `twins`
//! runs one identity on two machines.

mod intent;

use crate::clock::Clock;
use crate::context::Effect;
use crate::disk::{Disk, System};
use crate::fault::Role;
use crate::files::FileSystem;
use crate::observe::Machine;
use crate::process::{NodeId, Process};
use crate::time::{Span, Time};
use crate::trace::Action;
use crate::world::Event;
use smallvec::SmallVec;
use std::collections::VecDeque;
use std::sync::Arc;

/// A timer that is set, or was set.
///
/// Each timer has at most one valid entry in the queue. If it is replaced by a later one, the entry stays where it
/// is and is queued again when it is due. Timers that are replaced all the time therefore leave no dead entries
/// behind.
#[derive(Clone, Debug)]
pub(crate) struct Alarm<T> {
    pub timer: T,
    /// When it expires, in true time; `NEVER` if it was cancelled.
    pub deadline: Time,
    /// When its entry in the queue is due; `NEVER` if it has none.
    pub queued: Time,
    /// It has expired and waits in the inbox of a busy node. Replacing or cancelling the timer resets this.
    pub expired: bool,
}

/// The held effects from the index `first` on wait until this many writes are on disk.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Barrier {
    pub first: usize,
    pub written: u64,
    /// Before this time, only the first effect waits, because the sync runs in the background.
    pub blocks_from: Time,
}

/// The state that a node needs only if it writes to disk, queues events, or has a fault.
#[derive(Clone, Debug)]
pub(crate) struct NodeExtras<P: Process> {
    pub disk: Disk<P::Record>,
    pub clock: Clock,
    /// Effects that wait for a sync.
    pub held: Vec<Effect<P>>,
    /// The index in `held` of the first effect of the last step.
    pub newly_held: usize,
    pub barriers: Vec<Barrier>,
    pub inbox: VecDeque<(u64, Event<P>)>,
    /// Whether the queue contains an event that wakes the node for its inbox.
    pub waking: bool,
    /// How many times slower the node is.
    pub slow: u32,
}

impl<P: Process> NodeExtras<P> {
    #[cold]
    #[inline(never)]
    pub(crate) fn new() -> Box<Self> {
        Box::new(NodeExtras {
            disk: Disk::default(),
            clock: Clock::default(),
            held: Vec::new(),
            newly_held: 0,
            barriers: Vec::new(),
            inbox: VecDeque::new(),
            waking: false,
            slow: 1,
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Node<P: Process> {
    /// None while the node is down.
    pub process: Option<P>,
    pub timers: SmallVec<[Alarm<P::Timer>; 1]>,
    /// The node handles no event before this time.
    pub busy: Time,
    /// The epoch of the role that it claimed last.
    pub epoch: u64,
    pub role: Role,
    /// Whether it is or ever was Byzantine.
    pub lies: bool,
    /// The number of faults that currently pause it.
    pub paused: u16,
    /// The number of its starts and crashes. Events that belong to an earlier life are void.
    pub incarnation: u32,
    pub extras: Option<Box<NodeExtras<P>>>,
}

impl<P: Process> Node<P> {
    pub(crate) fn new() -> Self {
        Node {
            process: None,
            timers: SmallVec::new(),
            busy: Time::ZERO,
            epoch: 0,
            role: Role::Follower,
            lies: false,
            paused: 0,
            incarnation: 0,
            extras: None,
        }
    }
    /// A copy without timers and inbox.
    #[inline(never)]
    pub(crate) fn copy(&self, with_process: bool) -> Self {
        let process = if with_process { self.process.clone() } else { None };
        let extras = self.extras.as_deref().map(|extras| {
            Box::new(NodeExtras {
                disk: extras.disk.clone(),
                clock: extras.clock.clone(),
                held: extras.held.clone(),
                newly_held: 0,
                barriers: extras.barriers.clone(),
                inbox: VecDeque::new(),
                waking: false,
                slow: extras.slow,
            })
        });
        Node { process, timers: SmallVec::new(), extras, ..*self }
    }
    #[inline]
    pub(crate) fn extras(&mut self) -> &mut NodeExtras<P> {
        self.extras.get_or_insert_with(NodeExtras::new)
    }
    #[inline]
    pub(crate) fn is_holding(&self) -> bool {
        self.extras.as_ref().is_some_and(|extras| !extras.barriers.is_empty())
    }
}

/// The nodes of a world, as observers see them.
#[derive(Clone, Debug)]
pub struct Nodes<P: Process> {
    /// By machine: first the original machine of each identity, then the copies.
    pub(crate) list: Vec<Node<P>>,
    /// The identities of the copies.
    pub(crate) copies: Vec<NodeId>,
    /// What a correct wall clock shows at the start.
    pub(crate) epoch: Span,
    pub(crate) config: Arc<P::Config>,
    /// What the node of the current step has said about it. None unless a trace records it.
    pub(crate) actions: Option<Vec<Action>>,
}

impl<P: Process> Nodes<P> {
    pub(crate) fn new(count: u32, epoch: Span, config: P::Config) -> Self {
        let mut list = Vec::with_capacity(count as usize);
        for _ in 0..count {
            list.push(Node::new());
        }
        Nodes { list, copies: Vec::new(), epoch, config: Arc::new(config), actions: None }
    }

    /// The options with which all nodes start.
    pub fn config(&self) -> &P::Config {
        &self.config
    }

    /// The number of nodes, without copies.
    pub fn len(&self) -> usize {
        self.list.len() - self.copies.len()
    }
    /// Whether there are no nodes. This is never the case in a world.
    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }
    /// The process on a machine; none while it is down.
    #[inline]
    pub fn process(&self, machine: Machine) -> Option<&P> {
        self.list[machine as usize].process.as_ref()
    }
    /// All running processes that have never been Byzantine, with their machines.
    pub fn live(&self) -> impl Iterator<Item = (Machine, &P)> {
        let list = self.list.iter().enumerate().filter(|(_, node)| !node.lies);
        list.filter_map(|(i, node)| node.process.as_ref().map(|process| (i as Machine, process)))
    }
    /// Whether a machine is or ever was Byzantine. Its claims prove nothing.
    #[inline]
    pub fn is_byzantine(&self, machine: Machine) -> bool {
        self.list[machine as usize].lies
    }
    /// Whether a machine is paused.
    pub fn is_paused(&self, machine: Machine) -> bool {
        self.list[machine as usize].paused > 0
    }
    /// Whether any effect of a machine waits for a sync.
    #[inline]
    pub fn waits_for_disk(&self, machine: Machine) -> bool {
        self.list[machine as usize].is_holding()
    }
    /// The records that a machine's disk would still have after a crash, file by file.
    pub fn durable(&self, machine: Machine) -> impl DoubleEndedIterator<Item = &P::Record> + Clone {
        let extras = self.list[machine as usize].extras.as_ref();
        extras.into_iter().flat_map(|extras| extras.disk.readable())
    }
    /// The files of a machine that runs foreign code.
    pub fn files(&self, machine: Machine) -> Option<&FileSystem> {
        self.list[machine as usize].extras.as_ref()?.disk.system.files.as_deref()
    }
    /// The time of a machine's monotonic clock at a true time.
    #[inline]
    pub fn clock(&self, machine: Machine, at: Time) -> Time {
        let extras = self.list[machine as usize].extras.as_ref();
        extras.map_or(at, |extras| extras.clock.now(at))
    }
    /// The time of a machine's wall clock at a true time, with all jumps so far.
    pub fn wall_clock(&self, machine: Machine, at: Time) -> Time {
        let now = self.clock(machine, at) + self.epoch;
        let extras = self.list[machine as usize].extras.as_ref();
        extras.map_or(now, |extras| extras.clock.wall(now))
    }
    /// The role that a live machine claimed last, with its epoch.
    pub fn role(&self, machine: Machine) -> Option<(Role, u64)> {
        let node = &self.list[machine as usize];
        node.process.is_some().then_some((node.role, node.epoch))
    }
    /// The live node that claims this role. If there are several, the one with the highest epoch.
    pub fn the(&self, role: Role) -> Option<NodeId> {
        (self as &dyn Roster).the(role)
    }
    /// The live node that leads, according to the claims.
    pub fn leader(&self) -> Option<NodeId> {
        self.the(Role::Leader)
    }
    /// The identity of a machine.
    #[inline]
    pub fn identity(&self, machine: Machine) -> NodeId {
        match (machine as usize).checked_sub(self.len()) {
            None => NodeId(machine),
            Some(copy) => self.copies[copy],
        }
    }
}

/// The nodes without their protocol's type. Code that takes `&dyn Roster` is compiled once.
pub(crate) trait Roster {
    fn len(&self) -> usize;
    fn identity(&self, machine: Machine) -> NodeId;
    fn role(&self, machine: Machine) -> Option<(Role, u64)>;
    fn can_lead(&self, machine: Machine) -> bool;
    fn has_records(&self, machine: Machine) -> bool;
    fn system(&self, machine: Machine) -> Option<&System>;
    fn incarnation(&self, node: NodeId) -> u32;
}

impl dyn Roster + '_ {
    /// Whether a live machine has this role. Every node starts as a follower, also one that elections do not concern.
    pub(crate) fn has_role(&self, machine: Machine, role: Role) -> bool {
        self.role(machine).is_some_and(|(claimed, _)| claimed == role) && self.can_lead(machine)
    }

    /// See [`Nodes::the`].
    pub(crate) fn the(&self, role: Role) -> Option<NodeId> {
        let roles = (0..self.len() as Machine).filter_map(|node| Some((self.role(node)?, node)));
        let claimants = roles.filter(|((claimed, _), _)| *claimed == role);
        claimants.max_by_key(|((_, epoch), _)| *epoch).map(|(_, node)| NodeId(node))
    }
}

impl<P: Process> Roster for Nodes<P> {
    fn len(&self) -> usize {
        self.len()
    }
    fn identity(&self, machine: Machine) -> NodeId {
        self.identity(machine)
    }
    fn role(&self, machine: Machine) -> Option<(Role, u64)> {
        self.role(machine)
    }
    fn can_lead(&self, machine: Machine) -> bool {
        self.process(machine).is_some_and(P::ABILITIES.can_lead)
    }
    fn has_records(&self, machine: Machine) -> bool {
        let extras = self.list[machine as usize].extras.as_ref();
        extras.is_some_and(|extras| {
            !extras.disk.read().is_empty() || extras.disk.system.has_data(None)
        })
    }
    fn system(&self, machine: Machine) -> Option<&System> {
        Some(&self.list[machine as usize].extras.as_ref()?.disk.system)
    }
    fn incarnation(&self, node: NodeId) -> u32 {
        self.list[node.index()].incarnation
    }
}
