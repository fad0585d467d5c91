//! Changes that a script makes to a world at once, without a fault plan.

use super::faults::Observed;
use super::{Event, World};
use crate::fault::{About, DiskLoss, Fault, FaultId, FaultKind, Lie, Sides, Target};
use crate::network::LinkFault;
use crate::observe::{FaultPhase, Observer};
use crate::process::{NodeId, Process};
use crate::random::Rng;
use crate::seal::Spoiled;
use crate::service::Request;
use crate::time::{Chance, Span};

/// Faults of scripts have numbers from here on, so that they never collide with those of a plan.
const BY_HAND: u64 = 1 << 48;

impl<P: Process> World<P> {
    /// Puts these records on the disk of a node, before the run starts.
    #[doc(hidden)]
    pub fn fill_disk(&mut self, node: NodeId, records: Vec<P::Record>) {
        let disk = &mut self.nodes.list[node.index()].extras().disk;
        disk.rewrite(0, records);
        disk.begin_sync();
        disk.end_sync();
    }

    /// Passes a client's request to a node.
    pub fn request_now(
        &mut self,
        node: NodeId,
        request: Request<P::Service>,
        observer: &mut impl Observer<P>,
    ) {
        self.env.event_id += 1;
        let event_id = self.env.event_id;
        let event = Event::Request { to: node.0, request, spoiled: Spoiled::default() };
        self.arrive(node.0, event_id, event, observer);
    }

    /// Crashes a node, if it is up.
    pub fn crash_now(&mut self, node: NodeId, disk: DiskLoss, observer: &mut impl Observer<P>) {
        let fault = Fault::Crash { nodes: vec![Target::Node(node)], disk };
        self.by_hand(&fault, vec![vec![node]], observer);
    }

    /// Starts a node from its disk.
    pub fn boot_now(&mut self, node: NodeId, observer: &mut impl Observer<P>) {
        self.boot(node.0, observer);
    }

    /// Makes the wall clock of a node jump.
    pub fn clock_jump_now(
        &mut self,
        node: NodeId,
        by: Span,
        back: bool,
        observer: &mut impl Observer<P>,
    ) {
        let fault = Fault::ClockJump { nodes: vec![Target::Node(node)], by, back };
        self.by_hand(&fault, vec![vec![node]], observer);
    }

    /// Duplicates a message that is on its way. Returns false if there is no such event.
    pub fn double(&mut self, number: u64) -> bool {
        let found = self.queue.iter().find(|(_, event_id, _)| *event_id == number);
        let Some((at, event)) = found.map(|(at, _, event)| (at, event.clone())) else {
            return false;
        };
        self.push(at, event);
        true
    }

    /// Makes a node Byzantine from now on, in its messages to these nodes, or to all if the list is empty.
    pub fn lie_now(
        &mut self,
        node: NodeId,
        lie: Lie,
        to: &[NodeId],
        observer: &mut impl Observer<P>,
    ) {
        let to = to.iter().copied().map(Target::Node).collect();
        let about = About { to, kinds: Vec::new(), rate: Chance::ALWAYS };
        let fault = Fault::Lie { nodes: vec![Target::Node(node)], lie, about };
        self.by_hand(&fault, vec![vec![node]], observer);
    }

    /// Ends all Byzantine behaviour.
    pub fn honest_now(&mut self) {
        self.env.byzantine_nodes.behaviours.clear();
    }

    /// Cuts the links between groups of nodes. If `one_way`, only those from the first group to the others.
    pub fn cut_now(
        &mut self,
        groups: Vec<Vec<NodeId>>,
        one_way: bool,
        observer: &mut impl Observer<P>,
    ) {
        let fault = Fault::Cut { sides: Sides { groups: Vec::new(), one_way } };
        self.by_hand(&fault, groups, observer);
    }

    /// Heals all cuts.
    pub fn heal_every_cut(&mut self, observer: &mut impl Observer<P>) {
        self.env.network.remove_faults(|fault| matches!(fault, LinkFault::Cut));
        let mut world = Observed(self, observer);
        world.cluster().send_stalled();
        let id = FaultId::default();
        world.cluster().report(id, FaultKind::Cut, FaultPhase::Heals, &[], "healed: all cuts");
    }

    /// Whether an event belongs to a timer that is still set. Timers can leave old entries in the queue.
    pub fn is_live_timer(&self, number: u64) -> bool {
        self.queue.iter().any(|(at, event_id, event)| match event {
            Event::Timer { node, timer } if event_id == number => {
                let alarms = &self.nodes.list[*node as usize].timers;
                alarms.iter().any(|alarm| {
                    alarm.timer == *timer
                        && alarm.queued == at
                        && alarm.deadline != crate::time::Time::NEVER
                })
            }
            _ => false,
        })
    }

    /// Makes a timer expire now, whatever time it is set for.
    pub fn ring_now(&mut self, number: u64, observer: &mut impl Observer<P>) -> bool {
        let found = self.queue.iter().find_map(|(_, event_id, event)| match event {
            Event::Timer { node, timer } if event_id == number => Some((*node, *timer)),
            _ => None,
        });
        let Some((node, timer)) = found else { return false };

        let alarms = &mut self.nodes.list[node as usize].timers;
        let Some(alarm) = alarms.iter_mut().find(|alarm| alarm.timer == timer) else {
            return false;
        };
        alarm.deadline = crate::time::Time::NEVER;
        alarm.queued = crate::time::Time::NEVER;
        alarm.expired = true;

        self.queue.retain(&mut |event_id, _| event_id != number);
        self.arrive(node, number, Event::Timer { node, timer }, observer);
        true
    }

    /// Injects a fault into these groups of nodes at once. It does not heal on its own.
    pub(super) fn by_hand(
        &mut self,
        fault: &Fault,
        hit: Vec<Vec<NodeId>>,
        observer: &mut dyn Observer<P>,
    ) {
        let number = BY_HAND + self.env.steps;
        let mut rng = Rng::named(number, 0);
        Observed(self, observer).cluster().inject(
            FaultId::default(),
            number,
            fault,
            &hit,
            &hit.concat(),
            &mut rng,
        );
    }
}
