//! What the injection of faults needs from a world. Only this part of it is compiled for each protocol.

use super::{Event, Stalled, World, copy};
use crate::environment::Environment;
use crate::fault::{DiskLoss, FaultId, FaultKind, Role};
use crate::foreign::{hooks, is_foreign, is_local};
use crate::injection::{Cluster, Hardware, Pattern, View};
use crate::nodes::{NodeExtras, Nodes};
use crate::observe::{FaultStep, Lost, LostTo, Machine, Observer, Partition};
use crate::outcome::NoEffect;
use crate::process::{NodeId, Process};
use crate::random::Rng;
use crate::seal::Spoiled;
use crate::time::{Span, Time};

impl<P: Process> World<P> {
    /// Faults that had no effect.
    pub fn faults_without_effect(&self) -> &[FaultId] {
        &self.env.faults.no_effect
    }

    /// See [`Environment::without_effect`].
    pub fn without_effect(&self) -> Vec<NoEffect> {
        self.env.without_effect()
    }

    #[doc(hidden)]
    pub fn well(&self) -> Nodes<P> {
        self.healthy_nodes()
    }

    /// The cluster without the nodes that permanent faults affect. The rest can exchange messages with each other and
    /// with at least one client. If permanent faults divide the cluster, this is the largest part.
    pub fn healthy_nodes(&self) -> Nodes<P> {
        let view = View { env: &self.env, nodes: &self.nodes };
        let healthy = view.healthy(&|client| self.clients[client as usize].paused == 0);
        self.only_nodes(&healthy)
    }

    /// A copy of the nodes in which only those of this sorted list run.
    #[doc(hidden)]
    #[inline(never)]
    pub fn only_nodes(&self, healthy: &[NodeId]) -> Nodes<P> {
        let copies = self.nodes.copies.clone();
        let config = self.nodes.config.clone();
        let mut nodes = Nodes { list: Vec::new(), copies, config, actions: None, ..self.nodes };
        for node in &self.nodes.list {
            let identity = self.nodes.identity(nodes.list.len() as Machine);
            nodes.list.push(node.copy(healthy.binary_search(&identity).is_ok()));
        }
        nodes
    }

    /// Whether a cut loses a message that is about to arrive, or a hold keeps it.
    #[inline(never)]
    pub(super) fn is_stopped(
        &mut self,
        id: u64,
        event: &Event<P>,
        observer: &mut dyn Observer<P>,
    ) -> bool {
        let Some((from, to)) = event.link(&self.nodes) else { return false };
        let Environment { network, fault_counts: fired, now, .. } = &mut self.env;
        let source = network.address(from);
        let target = network.address(to);
        if const { is_foreign::<P>() } && is_local::<P>(from, to) {
            return false;
        }

        // A cut loses the message.
        if network.drops(source, target) {
            observer.lost(&Lost { at: *now, event: id, from, to, why: LostTo::Cut });
            return true;
        }

        // A hold keeps the message, with its number, until the hold heals.
        let is_held = network.holds(source, target);
        if is_held {
            fired.count(FaultKind::Delay, *now);
            self.stalled.push(Stalled {
                from,
                to,
                event: copy(event),
                size: 0,
                event_id: Some(id),
                step: 0,
            });
        }
        is_held
    }

    /// Starts the faults that must occur before the events that `count` finds. Returns true if any did.
    #[inline(never)]
    pub(super) fn start_faults_before(
        &mut self,
        machine: Machine,
        bits: u64,
        count: &dyn Fn(Pattern) -> u32,
        observer: &mut dyn Observer<P>,
    ) -> bool {
        let due = self.env.faults.triggered_by_node(&self.nodes, machine, true, bits, count);
        for (index, _) in &due {
            Observed(self, observer).cluster().start_fault(*index);
        }
        !due.is_empty()
    }

    /// Puts faults whose event has happened into the queue.
    #[inline(never)]
    pub(super) fn schedule_faults(&mut self, due: Vec<(u32, Span)>) {
        for &(index, after) in &due {
            self.push(self.env.now + after, Event::Moment { index });
        }
    }
}

/// A world with its observers.
pub(super) struct Observed<'a, P: Process>(pub &'a mut World<P>, pub &'a mut dyn Observer<P>);

impl<P: Process> Observed<'_, P> {
    pub(crate) fn cluster(&mut self) -> &mut dyn Cluster {
        self
    }

    fn extras(&mut self, node: NodeId) -> &mut NodeExtras<P> {
        self.0.nodes.list[node.index()].extras()
    }
}

impl<P: Process> Cluster for Observed<'_, P> {
    fn env(&mut self) -> &mut Environment {
        &mut self.0.env
    }

    fn view(&self) -> View<'_> {
        View { env: &self.0.env, nodes: &self.0.nodes }
    }

    fn hardware(&mut self, node: NodeId) -> Hardware<'_> {
        let NodeExtras { slow, disk, clock, .. } = self.extras(node);
        Hardware { slow, disk: &mut disk.faults, system: &mut disk.system, clock }
    }

    fn pauses(&mut self, node: NodeId) -> &mut u16 {
        match node.is_client() {
            true => &mut self.0.clients[node.index()].paused,
            false => &mut self.0.nodes.list[node.index()].paused,
        }
    }

    fn pause(&mut self, node: NodeId) {
        *self.pauses(node) += 1;
        if const { is_foreign::<P>() }
            && !node.is_client()
            && let Some(process) = &mut self.0.nodes.list[node.index()].process
        {
            (hooks::<P>().on_pause)(process);
        }
    }

    fn resume(&mut self, node: NodeId) {
        match node.is_client() {
            true => self.0.resume_client(node.index() as u32, self.1),
            false => self.0.wake_later(node.0, self.0.env.now),
        }
    }

    fn lose_inbox(&mut self, node: NodeId) {
        while let Some(extras) = &mut self.0.nodes.list[node.index()].extras
            && let Some((event_id, event)) = extras.inbox.pop_front()
        {
            self.0.lost_to_crash(event_id, &event, self.1);
        }
    }

    fn kill(&mut self, node: NodeId) {
        if const { is_foreign::<P>() } {
            self.0.kill(node, self.1);
        } else if P::ABILITIES.has_resets.is_some() && !node.is_client() {
            self.0.reset_connections(node, self.1);
        }
    }

    fn stop_client(&mut self, client: NodeId) {
        self.0.stop_client(client.index() as u32, self.1);
    }

    fn stop(&mut self, machine: Machine) {
        let node = &mut self.0.nodes.list[machine as usize];
        node.process = None;
        node.timers.clear();
        node.incarnation += 1;
        (node.busy, node.paused, node.role, node.epoch) = (Time::ZERO, 0, Role::Follower, 0);
        if let Some(extras) = &mut node.extras {
            extras.held.clear();
            extras.barriers.clear();
            (extras.inbox, extras.waking) = Default::default();
            extras.disk.give_up_sync();
        }
    }

    fn skips_crash(&mut self, index: u32, targets: &[NodeId]) -> bool {
        // Foreign code cannot be copied.
        if const { is_foreign::<P>() } { false } else { self.0.skips_crash(index, targets) }
    }

    fn crash_disk(&mut self, node: NodeId, loss: DiskLoss, rng: &mut Rng) {
        if let Some(extras) = &mut self.0.nodes.list[node.index()].extras {
            extras.disk.system.advance(self.0.env.now);
            extras.disk.crash(loss, rng);
        }
    }

    fn boot(&mut self, node: NodeId) {
        if const { is_foreign::<P>() } && node.is_client() {
            self.0.boot_library(node, self.1);
        }
        match node.is_client() {
            true => self.0.client_step(node.index() as u32, 0, None, self.1),
            false => self.0.boot(node.0, self.1),
        }
    }

    fn rot(&mut self, node: NodeId, rng: &mut Rng) {
        self.extras(node).disk.rot(rng);
    }

    fn sync(&mut self, node: NodeId, restart: bool) {
        if restart {
            self.extras(node).disk.give_up_sync();
            if const { is_foreign::<P>() } {
                self.0.restart_file_syncs(node.0);
            }
        }
        self.0.start_sync(node.0);
    }

    fn move_timers(&mut self, node: NodeId, new: &dyn Fn(Time) -> Time) {
        if node.is_client() {
            return self.0.move_client_timers(node.index() as u32, new);
        }

        for index in 0..self.0.nodes.list[node.index()].timers.len() {
            let alarm = &mut self.0.nodes.list[node.index()].timers[index];
            let runs = alarm.deadline != Time::NEVER && alarm.deadline > self.0.env.now;
            if runs && alarm.set(new(alarm.deadline)) {
                let at = alarm.deadline;
                let timer = alarm.timer;
                self.0.push(at, Event::Timer { node: node.0, timer });
            }
        }
    }

    fn election_timer(&self, node: NodeId) -> Option<(Time, Span)> {
        let (timer, wait) = P::ABILITIES.election_timer?(self.0.nodes.process(node.0)?)?;
        let alarm =
            self.0.nodes.list[node.index()].timers.iter().find(|alarm| alarm.timer == timer);
        Some((alarm.map_or(Time::NEVER, |alarm| alarm.deadline), wait))
    }

    fn set_election_timer(&mut self, node: NodeId, at: Time) {
        if let Some(timer_of) = P::ABILITIES.election_timer
            && let Some((timer, _)) = self.0.nodes.process(node.0).and_then(timer_of)
        {
            self.0.set_timer(node.0, timer, at);
        }
    }

    fn drop_messages(&mut self, is_lost: &mut dyn FnMut(NodeId, NodeId, Option<u64>) -> bool) {
        let World { nodes, stalled, queue, .. } = self.0;
        stalled.retain(|stalled| !is_lost(stalled.from, stalled.to, stalled.event_id));
        queue.retain(&mut |event_id, event| {
            event.link(nodes).is_none_or(|(from, to)| !is_lost(from, to, Some(event_id)))
        });
    }

    fn send_stalled(&mut self) {
        let now = self.0.env.now;
        for Stalled { from, to, event, size, event_id, step } in std::mem::take(&mut self.0.stalled)
        {
            match event_id {
                // A held message has already crossed the network, so it arrives now.
                Some(event_id) => self.0.queue.put_back(now, event_id, event),
                // The others leave their sender now. `transmit` stalls a message again if another cut blocks its link.
                None => {
                    let last = self.0.env.event_id;
                    let waiting = self.0.stalled.len();
                    self.0.transmit(from, to, event, size, now, self.1);
                    match self.0.stalled.get_mut(waiting) {
                        Some(still) => still.step = step,
                        None => self.1.sent_late(last + 1..self.0.env.event_id + 1, step),
                    }
                }
            }
        }
    }

    fn spoil(&mut self, client: NodeId, readers: Spoiled) {
        self.0.clients[client.index()].spoiled = readers;
    }

    fn is_byzantine(&self, kind: FaultKind) -> bool {
        World::<P>::is_byzantine(kind)
    }

    fn mark_byzantine(&mut self, node: NodeId) {
        self.0.nodes.list[node.index()].lies = true;
    }

    fn add_twin(&mut self, node: NodeId) {
        let machine = self.0.nodes.list.len() as Machine;
        let mut twin = self.0.nodes.list[node.index()].copy(true);

        // The twin gets the same timers, with its own entries in the queue. An expired timer that the node has not
        // handled yet is due at once.
        for index in 0..self.0.nodes.list[node.index()].timers.len() {
            let mut alarm = self.0.nodes.list[node.index()].timers[index].clone();
            if std::mem::take(&mut alarm.expired) {
                alarm.deadline = self.0.env.now;
            }
            alarm.queued = alarm.deadline;
            if alarm.deadline != Time::NEVER {
                self.0.push(alarm.deadline, Event::Timer { node: machine, timer: alarm.timer });
            }
            twin.timers.push(alarm);
        }

        self.0.nodes.list.push(twin);
        self.0.nodes.copies.push(node);
        self.sync(NodeId(machine), true);
    }

    fn schedule_heal(&mut self, at: Time, number: u64) {
        self.0.push(at, Event::Heal { active: number });
    }

    fn observe_fault(&mut self, step: &FaultStep<'_>) {
        self.1.fault(&self.0.nodes, step);

        // Foreign code can ask for a timer at the nodes that a fault hits.
        if const { is_foreign::<P>() }
            && let Some(timer) = (hooks::<P>().on_fault)(step)
        {
            for node in step.hit {
                if !node.is_client() && self.0.nodes.process(node.0).is_some() {
                    self.0.set_timer(node.0, timer, step.at);
                }
            }
        }
        if const { is_foreign::<P>() } {
            self.0.wake_sharers();
        }
    }

    fn observe_partition(&mut self, cut: &Partition<'_>) {
        self.1.partition(cut);
    }

    fn observe_loss(&mut self, lost: &Lost) {
        self.1.lost(lost);
    }
}
