//! How a fault starts and heals.

use super::no_effect::{TOO_LATE, changes_nothing};
use super::schedule::Active;
use super::targets::{Miss, kinds_named};
use super::{Cluster, Hardware, Hit};
use crate::CompactSort;
use crate::environment::Environment;
use crate::fault::{
    DiskLoss, Disturbs, Fault, FaultId, FaultKind, Lasts, Links, Messages, PlannedFault, words,
};
use crate::marks::ActiveChoice;
use crate::network::{LinkFault, LinkSet, Traffic};
use crate::observe::{FaultPhase, FaultStep, Lost, LostTo, Partition};
use crate::outcome::Waited;
use crate::process::NodeId;
use crate::random::Rng;
use crate::seal::Spoiled;
use crate::settings::Transport;

/// The work that a fault has stopped, and that continues when it has healed.
enum Stopped {
    Nothing,
    /// Crashed nodes restart.
    Processes,
    /// Paused nodes continue.
    Steps,
    /// The disk syncs what it has refused. With `restart`, a running sync starts again, at normal speed.
    Syncs {
        restart: bool,
    },
    /// The network sends what it has held.
    Messages,
}

impl dyn Cluster + '_ {
    /// The time of a planned fault has come.
    pub(crate) fn start_or_wait(&mut self, index: u32) {
        let faults = &mut self.env().faults;
        if faults.get(index).on.is_some() && !faults.over {
            return faults.wait(index);
        }
        self.start_fault(index);
    }

    /// Starts a planned fault. If it has no target, it waits for one.
    pub(crate) fn start_fault(&mut self, index: u32) {
        // Cancel the fault in a time without faults, and after all faults have healed.
        let env = self.env();
        if env.now < env.faults.quiet_until {
            return self.cancel(index, "a test had asked for a time without faults");
        }
        let faults = &mut self.env().faults;
        if faults.over {
            return self.cancel(index, TOO_LATE);
        }

        // Give the fault its own random numbers, so that removing one fault leaves the others unchanged.
        let PlannedFault { id, at, fault, name, lasts, .. } = faults.get(index).clone();
        let mut rng = Rng::named(faults.key, u64::from(id.fault) << 32 | u64::from(id.nth));

        // Find the targets, in groups such as the sides of a cut. If one is absent, look again when a role changes.
        faults.trigger_node = faults.trigger_nodes.get(&index).copied();
        let mut hit = match self.view().find(&fault, &mut rng) {
            Ok(hit) => hit,
            Err(Miss::Absent) => return self.env().faults.untargeted.push(index),
            Err(Miss::Immune(why)) => return self.cancel(index, why),
        };

        // Keep only the nodes with an election timer, because the others cannot time out.
        if let Fault::Timeout { .. } = fault {
            hit[0].retain(|node| self.election_timer(*node).is_some());
            if hit[0].is_empty() {
                return self.cancel(index, super::timeouts::NO_TIMER);
            }
        }

        // List each target once, although it can be in several groups.
        let mut targets = hit.concat();
        targets.compact_sort_by(Ord::cmp);
        targets.dedup();

        if fault.kind().is_crash() && self.skips_crash(index, &targets) {
            return self.cancel(index, "the cluster could never have recovered from it");
        }

        // Remember the targets under the fault's name, for later faults. For a cut, the name means the first side.
        if let (Some(name), Some(first)) = (name, hit.first()) {
            self.env().faults.names.insert(name, first.clone());
        }

        // Inject the fault, unless it would change nothing.
        if let Some(why) = changes_nothing(&fault, Some(&hit)) {
            return self.cancel(index, why);
        }
        let Environment { now, faults, .. } = self.env();
        if *now > at || faults.trigger_node.is_some() {
            faults.waited.push(Waited { id, until: *now, doer: faults.trigger_node });
        }
        faults.started += 1;
        let number = faults.started;
        let words = self.inject(id, number, &fault, &hit, &targets, &mut rng);

        // Keep a lasting fault active until it heals. Note the life (the count of starts and crashes) of each target,
        // to see then whether it has crashed or restarted.
        if fault.kind().lasts() {
            let hit = targets.iter().map(|node| (*node, self.view().incarnation(*node))).collect();
            let is_permanent = lasts == Lasts::Forever;
            self.env().faults.active.push(Active { number, index, hit, words, is_permanent });
            if let Lasts::For(span) = lasts {
                self.schedule_heal(self.view().env.now + span, number);
            }
        }

        // Restart nodes last, so that observers see the fault before the first step of the node.
        if let Fault::Restart { .. } = fault {
            for node in &targets {
                self.restart(*node);
            }
        }
    }

    /// Applies a fault to its targets and reports it. Returns its description.
    pub(crate) fn inject(
        &mut self,
        id: FaultId,
        number: u64,
        fault: &Fault,
        hit: &Hit,
        targets: &[NodeId],
        rng: &mut Rng,
    ) -> String {
        let kind = fault.kind();
        let crashes = kind.is_crash();
        let servers = || targets.iter().filter(|node| !node.is_client());

        // Drop the messages that wait at a crashing node. If only the process ends, let its operating system close the
        // connections.
        if crashes {
            for node in servers() {
                self.lose_inbox(*node);
            }
        }
        if let Fault::Crash { disk: DiskLoss::Kept, .. } | Fault::Kill { .. } = fault {
            for node in targets {
                self.kill(*node);
            }
        }

        // Apply the fault. Some protocols count a node with a damaged disk as Byzantine.
        self.apply_fault(fault, number, hit, targets, rng);
        if kind.loses_synced_data() && self.is_byzantine(kind) {
            for node in servers() {
                self.becomes_byzantine(*node, kind);
            }
        }

        // Count the fault once. Faults on single messages are counted for each message instead.
        let is_per_message = matches!(kind.disturbs(), Disturbs::Messages | Disturbs::Honesty);
        if !is_per_message {
            let env = self.env();
            env.fault_counts.count(kind, env.now);
        }

        // Report the fault before breaking the streams, so that observers see it before the messages that it loses.
        if let Fault::Cut { sides } = fault {
            let at = self.env().now;
            self.observe_partition(&Partition { at, id, sides: hit, is_one_way: sides.one_way });
        }
        let words = words(fault, hit);
        self.report(id, kind, FaultPhase::Starts, targets, &words);
        if crashes && self.env().network.transport == Transport::Stream {
            self.break_streams(targets);
        }
        words
    }

    /// Changes the network, the machines or the nodes as the fault demands. `number` identifies the change when it
    /// heals.
    fn apply_fault(
        &mut self,
        fault: &Fault,
        number: u64,
        hit: &Hit,
        targets: &[NodeId],
        rng: &mut Rng,
    ) {
        let nodes = targets.iter().copied();
        let mut disturb = |of: &Messages, effect| self.env().disturb(of, effect, number, hit);

        match fault {
            // Faults of the network.
            Fault::Loss { of, rate } => disturb(of, LinkFault::Loss(*rate)),
            Fault::Delay { of, by } => disturb(of, LinkFault::Delay(*by)),
            Fault::Duplicate { of, rate, by } => disturb(of, LinkFault::Duplicate(*rate, *by)),
            Fault::Reorder { of, rate, by } => disturb(of, LinkFault::Reorder(*rate, *by)),
            Fault::Corrupt { of, rate } => disturb(of, LinkFault::Corrupt(*rate)),
            Fault::Hold { links } => disturb(&links.clone().into(), LinkFault::Hold),
            Fault::Cut { sides } => {
                let links = self.env().between(hit, sides.one_way);
                self.env().network.add_fault(number, links.into(), LinkFault::Cut);
            }

            // Faults of processes.
            Fault::Crash { disk, .. } => self.crash(targets, *disk, rng),
            Fault::Kill { .. } => self.crash(targets, DiskLoss::Kept, rng),
            // The adapter of real servers carries these out.
            Fault::Stop { .. }
            | Fault::Freeze { .. }
            | Fault::Reset { .. }
            | Fault::HoldConnection { .. }
            | Fault::Upgrade { .. }
            | Fault::Command { .. } => {}
            // `start_fault` restarts the nodes after it has reported the fault.
            Fault::Restart { .. } => {}
            Fault::Timeout { .. } => self.time_out(targets),
            Fault::Pause { .. } => nodes.for_each(|node| self.pause(node)),
            Fault::RareChoice { name, rate, .. } => self.env().marks.choices.push(ActiveChoice {
                number,
                nodes: targets.to_vec(),
                name: name.clone(),
                rate: *rate,
                rng: rng.clone(),
                was_taken: false,
            }),

            // Faults of machines and their disks.
            Fault::SlowNode { .. } | Fault::SlowDisk { .. } => self.slow_down(fault, targets),
            Fault::FullDisk { .. } => self.each(targets, |machine| machine.disk.full += 1),
            Fault::LyingSync { .. } => self.each(targets, |machine| machine.disk.lying += 1),
            Fault::BitRot { .. } => nodes.for_each(|node| self.rot(node, rng)),
            Fault::Damage { files, how, .. } => nodes.for_each(|node| {
                self.hardware(node).system.damage(files.as_deref(), how.as_deref(), rng)
            }),
            Fault::IoError { files, .. } => {
                self.each(targets, |machine| machine.system.io_errors.push((number, files.clone())))
            }

            // Faults of clocks.
            Fault::ClockJump { by, back, .. } => {
                let by = by.0.min(i64::MAX as u64) as i64;
                self.each(targets, |machine| machine.clock.jump(if *back { -by } else { by }));
            }
            Fault::ClockDrift { ppm, .. } => self.change_rates(targets, i64::from(*ppm)),

            // Byzantine faults.
            Fault::Lie { lie, about, .. } => {
                self.begin_lie(number, targets, fault.kind(), lie, about, rng)
            }
            Fault::BigMac { at, .. } => {
                nodes.for_each(|client| self.spoil(client, self.view().readers(at, rng)))
            }
            Fault::Twins { .. } => nodes.for_each(|node| self.begin_twins(number, node, rng)),
        }
    }

    /// Stops the processes of these nodes and clients. `disk` says what the disks of the nodes lose.
    fn crash(&mut self, targets: &[NodeId], disk: DiskLoss, rng: &mut Rng) {
        for &node in targets {
            if node.is_client() {
                self.env().turn_client(node, false);
                self.stop_client(node);
            } else {
                self.stop(node.0);
                self.crash_disk(node, disk, rng);
            }
        }
        self.env().faults.roles_changed = true;
    }

    /// Heals a fault, if it is still active.
    pub(crate) fn heal(&mut self, number: u64) {
        // Remove the fault from the active ones.
        let env = self.env();
        let Some(index) = env.faults.active.iter().position(|active| active.number == number)
        else {
            return;
        };
        let active = env.faults.active.remove(index);
        let PlannedFault { id, fault, .. } = env.faults.get(active.index).clone();

        // Report a fault that has affected no message.
        if let Some(why) = env.why_no_effect(number) {
            env.faults.had_no_effect(active.index, why);
        }

        // Find the targets that have not crashed or restarted since. For the others, a crash or a pause has ended.
        let targets: Vec<NodeId> = active.hit.iter().map(|(node, _)| *node).collect();
        let same_incarnation = active
            .hit
            .iter()
            .filter(|(node, incarnation)| self.view().incarnation(*node) == *incarnation);
        let same_incarnation: Vec<NodeId> = same_incarnation.map(|(node, _)| *node).collect();

        let stopped = self.undo_fault(&fault, number, &targets, &same_incarnation);
        let words = format!("healed: {}", active.words);
        self.report(id, fault.kind(), FaultPhase::Heals, &targets, &words);

        // After observers have seen the fault heal, continue the work that it had stopped.
        match stopped {
            Stopped::Nothing => {}
            Stopped::Processes => {
                for node in same_incarnation {
                    self.restart(node);
                }
            }
            Stopped::Steps => {
                for node in same_incarnation {
                    // Another fault may still pause the node.
                    if *self.pauses(node) == 0 {
                        self.resume(node);
                    }
                }
            }
            Stopped::Syncs { restart } => {
                for node in &targets {
                    self.sync(*node, restart);
                }
            }
            Stopped::Messages => self.send_stalled(),
        }
    }

    /// Reverts what `apply_fault` changed. `same_incarnation` has the targets that have not crashed or restarted since.
    fn undo_fault(
        &mut self,
        fault: &Fault,
        number: u64,
        targets: &[NodeId],
        same_incarnation: &[NodeId],
    ) -> Stopped {
        match fault {
            // Faults that have stopped some work.
            Fault::Crash { .. } | Fault::Kill { .. } => return Stopped::Processes,
            Fault::Pause { .. } => {
                for node in same_incarnation {
                    *self.pauses(*node) = self.pauses(*node).saturating_sub(1);
                }
                return Stopped::Steps;
            }
            Fault::Cut { .. } | Fault::Hold { .. } => {
                self.env().network.remove_fault(number);
                return Stopped::Messages;
            }
            Fault::FullDisk { .. } => {
                self.each(targets, |machine| machine.disk.full -= 1);
                return Stopped::Syncs { restart: false };
            }
            Fault::SlowDisk { .. } => {
                self.restore_speed(targets);
                return Stopped::Syncs { restart: true };
            }

            // Several faults can affect a machine or a clock at once, so take back only the share of this one.
            Fault::SlowNode { .. } => self.restore_speed(targets),
            Fault::LyingSync { .. } => self.each(targets, |machine| machine.disk.lying -= 1),
            Fault::IoError { .. } => self.each(targets, |machine| {
                machine.system.io_errors.retain(|(of_fault, _)| *of_fault != number)
            }),
            Fault::ClockDrift { ppm, .. } => self.change_rates(targets, -i64::from(*ppm)),

            // The network knows its faults by their numbers.
            Fault::Loss { .. }
            | Fault::Delay { .. }
            | Fault::Duplicate { .. }
            | Fault::Reorder { .. }
            | Fault::Corrupt { .. } => self.env().network.remove_fault(number),

            // These faults leave nothing to revert here.
            Fault::Stop { .. }
            | Fault::Freeze { .. }
            | Fault::Reset { .. }
            | Fault::HoldConnection { .. }
            | Fault::Upgrade { .. }
            | Fault::Command { .. }
            | Fault::Restart { .. }
            | Fault::BitRot { .. }
            | Fault::Damage { .. }
            | Fault::Timeout { .. }
            | Fault::ClockJump { .. } => {}

            // The targets behave as usual again.
            Fault::RareChoice { .. } => self.env().marks.choices.retain(|it| it.number != number),
            Fault::Lie { .. } | Fault::Twins { .. } => self.end_lies(number),
            Fault::BigMac { .. } => {
                targets.iter().for_each(|client| self.spoil(*client, Spoiled::default()))
            }
        }
        Stopped::Nothing
    }

    /// Returns these nodes to normal speed, as far as the remaining faults allow.
    fn restore_speed(&mut self, targets: &[NodeId]) {
        self.each(targets, |machine| {
            *machine.slow = 1;
            machine.disk.slow = 1;
        });
        for Active { index, hit, .. } in self.env().faults.active.clone() {
            let remaining = self.env().faults.get(index).fault.clone();
            let nodes: Vec<NodeId> = hit.iter().map(|(node, _)| *node).collect();
            self.slow_down(&remaining, &nodes);
        }
    }

    /// Heals all faults except those that last forever, and cancels all faults that still wait.
    pub(crate) fn heal_all(&mut self) {
        for (index, why) in self.env().faults.close() {
            self.cancel(index, why);
        }

        let active = self.env().faults.active.iter().filter(|active| !active.is_permanent);
        for number in active.map(|active| active.number).collect::<Vec<u64>>() {
            self.heal(number);
        }
    }

    fn restart(&mut self, node: NodeId) {
        if node.is_client() {
            self.env().turn_client(node, true);
        }
        self.boot(node);
    }

    /// Ends a fault that has no effect.
    pub(crate) fn cancel(&mut self, index: u32, why: &'static str) {
        let faults = &mut self.env().faults;
        faults.had_no_effect(index, why);
        let id = faults.get(index).id;
        let kind = faults.get(index).fault.kind();
        self.report(id, kind, FaultPhase::NoEffect, &[], &format!("{kind} has no effect: {why}"));
    }

    /// Shows a fault to the observers, as a step of its own.
    pub(crate) fn report(
        &mut self,
        id: FaultId,
        kind: FaultKind,
        phase: FaultPhase,
        hit: &[NodeId],
        words: &str,
    ) {
        let env = self.env();
        env.steps += 1;
        let at = env.now;
        let number = env.steps;
        let next_event = env.event_id + 1;
        self.observe_fault(&FaultStep { at, number, next_event, id, kind, phase, hit, words });
    }

    /// Changes the hardware of each target that is a node.
    fn each(&mut self, targets: &[NodeId], change: impl Fn(Hardware<'_>)) {
        for node in targets.iter().filter(|node| !node.is_client()) {
            change(self.hardware(*node));
        }
    }

    /// Applies a fault if it slows down nodes or disks. If several do that to the same node, the worst counts.
    fn slow_down(&mut self, fault: &Fault, targets: &[NodeId]) {
        if let Fault::SlowNode { factor, .. } = *fault {
            self.each(targets, |machine| *machine.slow = factor.max(*machine.slow));
        }
        if let Fault::SlowDisk { factor, .. } = *fault {
            self.each(targets, |machine| machine.disk.slow = factor.max(machine.disk.slow));
        }
    }

    /// Changes the drift of clocks by this many parts per million. Running timers continue at the new rate.
    fn change_rates(&mut self, targets: &[NodeId], ppm: i64) {
        let now = self.env().now;
        for node in targets {
            let clock = match node.is_client() {
                true => &mut self.env().clients[node.index()].clock,
                false => self.hardware(*node).clock,
            };
            let before = clock.clone();
            clock.set_rate(now, before.rate() + ppm);
            let after = clock.clone();

            // Remember the worst drift so far, and until when each earlier value was the worst.
            let until_now = self.env().worst_drift();
            let Environment { drift, client_drift, earlier_drifts, .. } = self.env();
            let worst = if node.is_client() { client_drift } else { drift };
            if after.rate().unsigned_abs() > *worst {
                *worst = after.rate().unsigned_abs();
                earlier_drifts.push((now, until_now));
            }

            // A timer keeps its remaining time on the local clock, so its end moves in true time.
            self.move_timers(*node, &|end| now + after.true_span(before.local_span(end - now)));
        }
    }

    /// A crash breaks the streams of a node, which loses the messages on them. `crashed` is sorted.
    fn break_streams(&mut self, crashed: &[NodeId]) {
        let Environment { network, now, .. } = self.env();
        network.reset(&network.addresses(crashed));

        // Search once for all nodes, because the search looks at every pending event.
        let at = *now;
        let mut lost = Vec::new();
        self.drop_messages(&mut |from, to, event| {
            let down = [from, to].into_iter().filter(|end| crashed.binary_search(end).is_ok());
            let Some(first) = down.min().filter(|_| from != to) else { return false };
            lost.extend(event.map(|event| (first, event, from, to)));
            true
        });

        // Observers learn of the losses node by node.
        lost.compact_sort_by(Ord::cmp);
        for (_, event, from, to) in lost {
            self.observe_loss(&Lost { at, event, from, to, why: LostTo::Crash });
        }
    }
}

impl Environment {
    /// Turns the machine of a client on or off.
    fn turn_client(&mut self, client: NodeId, on: bool) {
        let machine = &mut self.clients[client.index()];
        (machine.is_down, machine.incarnation) = (!on, machine.incarnation + 1);
    }

    /// Applies a fault to messages.
    fn disturb(&mut self, of: &Messages, effect: LinkFault, number: u64, hit: &Hit) {
        let links = match &of.links {
            Links::All => LinkSet::All,
            Links::Of(_) => LinkSet::Of(self.network.addresses(&hit[0])),
            Links::Between(sides) => self.between(hit, sides.one_way),
        };
        let kinds = kinds_named(self.kinds, &of.kinds);
        self.network.add_fault(number, Traffic { links, kinds }, effect);
    }

    fn between(&self, hit: &Hit, one_way: bool) -> LinkSet {
        let groups = hit.iter().map(|group| self.network.addresses(group)).collect();
        LinkSet::Between { groups, one_way }
    }
}
