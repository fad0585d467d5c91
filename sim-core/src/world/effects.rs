//! Carries out the effects that nodes request: the sync barrier, timers and messages.

use super::clients::CLIENT_MESSAGE_SIZE;
use super::{Event, Stalled, World, copy};
use crate::context::{Context, Effect, Kinds, Target};
use crate::fact::Fact;
use crate::fault::Role;
use crate::foreign::{describes_later, hooks, is_foreign, is_local, kind_of};
use crate::injection::Pattern;
use crate::marks;
use crate::network::{Fate, Network, Sent};
use crate::nodes::{Alarm, Barrier, NodeExtras};
use crate::observe::{Cause, Detail, Lost, Machine, Observer, Step};
use crate::process::{NodeId, Process};
use crate::service::Service;
use crate::settings::Transport;
use crate::time::{Span, Time};
use std::ops::Range;

/// The first timers of a node keep their indices, because they are usually set again.
const LASTING_TIMERS: usize = 8;

impl<P: Process> World<P> {
    /// Takes the context back, shows the step to the observers, and carries out its effects in order.
    #[inline(always)]
    pub(super) fn end_step(
        &mut self,
        machine: Machine,
        mut ctx: Box<Context<P>>,
        event: u64,
        cause: Cause<'_, P>,
        leaves: Time,
        observer: &mut dyn Observer<P>,
    ) {
        self.env.node_streams[machine as usize] = ctx.rng.clone();
        if const { is_foreign::<P>() } {
            self.take_files(machine, &mut ctx);
        }
        let has_marks = marks::close();
        if has_marks {
            self.env.collect_marks(ctx.id, &mut ctx.actions);
        }
        if ctx.is_narrating() {
            self.take_actions(&mut ctx);
        }

        self.release(machine, event, cause, leaves, &mut ctx.effects, observer);
        if has_marks {
            self.env.faults.points.clear();
        }
        self.context = Some(ctx);
    }

    #[cold]
    #[inline(never)]
    fn take_actions(&mut self, ctx: &mut Context<P>) {
        self.nodes.actions = ctx.actions.replace(Vec::new());
    }

    /// Shows a step to the observers and carries out those of its effects that need not wait for a sync.
    #[inline(never)]
    pub(super) fn release(
        &mut self,
        machine: Machine,
        event: u64,
        cause: Cause<'_, P>,
        leaves: Time,
        effects: &mut Vec<Effect<P>>,
        observer: &mut dyn Observer<P>,
    ) {
        // Hold back what leaves the node after a sync was requested, until the disk has the earlier writes.
        let mut kinds = Kinds::of(effects);
        let waits = kinds.any_of(Kinds::SYNCS) || self.nodes.list[machine as usize].is_holding();
        if waits && !matches!(cause, Cause::Synced) {
            self.hold(machine, effects);
            kinds = Kinds::of(effects);
        }

        if self.env.learner.is_some() {
            self.learn(machine, &cause, effects);
        }

        // Find out which kinds of event in this step a fault waits for, as a set of bits.
        let faults = &self.env.faults;
        let awaited = if faults.is_waiting() { faults.awaited_in(&cause, effects) } else { 0 };
        let may_trigger = awaited != 0;
        let is_unsynced = awaited & Pattern::SendsUnsynced.bit() != 0
            && self.sends_unsynced(machine, &cause, effects);

        // Start the faults that must occur just before one of the effects, and drop the effects if the node crashes.
        // `handle` has already counted the receipt of the message.
        if may_trigger {
            let count = |pattern| match pattern {
                Pattern::Receives(_) => 0,
                Pattern::SendsUnsynced => is_unsynced.into(),
                _ => pattern.count(&cause, effects),
            };
            let has_started = self.start_faults_before(machine, awaited, &count, observer);
            if has_started && self.nodes.process(machine).is_none() {
                return effects.clear();
            }
        }

        // Show the step to the observers, with the roles that it claims but before its effects happen.
        self.env.steps += 1;
        if kinds.any_of(Kinds::CLAIMS) {
            self.update_roles(machine, effects);
        }
        let step = Step {
            at: self.env.now,
            number: self.env.steps,
            event,
            next_event: self.env.event_id + 1,
            node: self.nodes.identity(machine),
            machine,
            cause,
            effects,
            kinds,
        };
        observer.observe(&self.nodes, &step);

        // Schedule the faults that wait for an event of this step, or for a node to take a role.
        if (may_trigger || self.env.faults.roles_changed) && self.env.faults.is_waiting() {
            let count = |pattern| match pattern {
                Pattern::SendsUnsynced => is_unsynced.into(),
                _ => pattern.count(&step.cause, effects),
            };
            let before = false;
            let due =
                self.env.faults.triggered_by_node(&self.nodes, machine, before, awaited, &count);
            self.schedule_faults(due);
        }

        // Carry out the effects.
        if !effects.is_empty() {
            for effect in effects.drain(..) {
                self.apply(machine, effect, leaves, observer);
            }
        }
    }

    /// Sends a message to one node. The usual case is short: all nodes are honest, and only the delay is random.
    #[inline(never)]
    fn send(
        &mut self,
        machine: Machine,
        to: NodeId,
        message: P::Message,
        leaves: Time,
        observer: &mut dyn Observer<P>,
    ) {
        // Take the longer paths for a real program that answers a client, and for a cluster with Byzantine nodes.
        if const { is_foreign::<P>() } && to.is_client() {
            return self.send_foreign(NodeId(machine), to, message, leaves, observer);
        }
        if !self.env.byzantine_nodes.is_empty() {
            return self.send_among_byzantine(machine, to, message, leaves, observer);
        }

        // Foreign code can send messages that do not travel over the network.
        let from = self.nodes.identity(machine);
        if const { is_foreign::<P>() } && is_local::<P>(from, to) {
            let at = (hooks::<P>().local_arrival)(from, Some(&message), leaves);
            return self.push(at, Event::Message { from, to: to.0, message });
        }

        // Put the message straight into the queue if only its delay is random. Some protocols rule this shortcut out,
        // because it skips their `kind_of`, which must run equally often whatever the run records.
        let source = self.env.network.address(from);
        let target = self.env.network.address(to);
        if const { !describes_later::<P>() }
            && let Some(at) = self.env.network.arrival(source, target, leaves)
        {
            return self.push(at, Event::Message { from, to: to.0, message });
        }

        let size = P::size(&message);
        self.transmit(from, to, Event::Message { from, to: to.0, message }, size, leaves, observer);
    }

    /// Updates the roles from the claims of a step, before observers and faults read them.
    #[inline]
    fn update_roles(&mut self, machine: Machine, effects: &[Effect<P>]) {
        for effect in effects {
            let Effect::Claim(claim) = effect else { continue };
            let (role, epoch) = match claim.fact {
                Fact::Leads { epoch } => (Role::Leader, epoch),
                Fact::Campaigns { epoch } => (Role::Candidate, epoch),
                Fact::Follows { epoch } => (Role::Follower, epoch),
                _ => continue,
            };
            let node = &mut self.nodes.list[machine as usize];
            (node.role, node.epoch) = (role, epoch);
            self.env.faults.roles_changed = true;
        }
    }

    /// Separates effects that happen now from those that wait for a sync. Writes and timers never wait, because
    /// they stay inside the node. Everything that leaves the node waits.
    fn hold(&mut self, machine: Machine, effects: &mut Vec<Effect<P>>) {
        let (now, me) = (self.env.now, self.nodes.identity(machine));
        let node = &mut self.nodes.list[machine as usize];
        let process = &node.process;
        let extras = node.extras.get_or_insert_with(NodeExtras::new);
        extras.newly_held = extras.held.len();
        let background = |after_sync: Option<&Effect<P>>| match (process, after_sync) {
            (Some(process), Some(Effect::Send { to: Target::One(to), message })) if *to == me => {
                (P::ABILITIES.syncs_in_background)(process, message)
            }
            _ => None,
        };
        let goes_ahead = |message: &P::Message| {
            process
                .as_ref()
                .is_some_and(|process| (P::ABILITIES.goes_ahead_of_disk)(process, message))
        };

        // Filter the list in place, because effects are large and most of them need not move. `ready` counts those that
        // happen now, and `written` the writes to the disk so far.
        let mut written = extras.disk.written();
        let mut ready = 0;
        let mut is_blocked = extras.barriers.iter().any(|barrier| barrier.blocks_from <= now);
        for index in 0..effects.len() {
            let may_wait = match &effects[index] {
                // A sync becomes a barrier, unless the disk already has all writes.
                Effect::Sync => {
                    if written > extras.disk.acknowledged() {
                        let first = extras.held.len();
                        let blocks_from =
                            now + background(effects.get(index + 1)).unwrap_or_default();
                        extras.barriers.push(Barrier { first, written, blocks_from });
                        is_blocked |= blocks_from == now;
                    }
                    false
                }
                Effect::Append { .. } | Effect::Rewrite { .. } => {
                    written += 1;
                    false
                }
                Effect::SetTimer { .. } | Effect::CancelTimer { .. } | Effect::Foreign(_) => false,
                // The write of the operation may survive a crash before the sync ends.
                Effect::Propose { .. } => false,
                Effect::Send { message, .. } => !goes_ahead(message),
                Effect::Reply { .. } | Effect::Claim(_) => true,
            };

            // Behind a barrier, the effect moves to the held ones. `Effect::Sync` only fills its place until the list
            // is truncated.
            let is_first =
                extras.barriers.last().is_some_and(|last| last.first == extras.held.len());
            if may_wait && (is_blocked || is_first) {
                extras.held.push(std::mem::replace(&mut effects[index], Effect::Sync));
                continue;
            }

            if ready < index {
                effects.swap(ready, index);
            }
            ready += 1;
        }
        effects.truncate(ready);
    }

    /// Starts a sync of the disk if one is needed, and schedules its end.
    #[inline(never)]
    pub(super) fn start_sync(&mut self, machine: Machine) {
        let extras = self.nodes.list[machine as usize].extras();
        let Some(sync) = extras.disk.begin_sync() else { return };

        // A lying disk confirms the sync almost at once.
        let takes = if extras.disk.faults.lying > 0 {
            Span::micros(1)
        } else {
            let slow = extras.disk.faults.slow;
            self.env.time_sync(machine, self.nodes.identity(machine), slow)
        };
        let at = self.env.now + takes;
        self.push(at, Event::Synced { node: machine, sync });
    }

    /// A sync has ended. The effects that waited for it happen now, as a separate step.
    pub(super) fn synced(
        &mut self,
        machine: Machine,
        sync: u64,
        event: u64,
        observer: &mut dyn Observer<P>,
    ) {
        let node = &mut self.nodes.list[machine as usize];
        let incarnation = node.incarnation;
        let is_paused = node.paused > 0;

        // Ignore the end of a sync that was given up, for example in a crash.
        let extras = node.extras();
        if !extras.disk.is_under_way(sync) {
            return;
        }
        extras.disk.end_sync();
        observer.detail(&self.nodes, &Detail::Synced { at: self.env.now, machine });

        if is_paused {
            // The disk has finished, but the process notices this only when it continues.
            let extras = self.nodes.list[machine as usize].extras();
            extras.inbox.push_back((event, Event::Released { node: machine }));
            return;
        }
        self.release_held(machine, incarnation, event, observer);
    }

    /// Carries out the effects that waited for writes which are now on disk.
    pub(super) fn release_held(
        &mut self,
        machine: Machine,
        incarnation: u32,
        event: u64,
        observer: &mut dyn Observer<P>,
    ) {
        // Take the effects that no remaining barrier holds.
        let extras = self.nodes.list[machine as usize].extras();
        let mut ready = std::mem::take(&mut self.spare);
        let acknowledged = extras.disk.acknowledged();
        let waits = lift_barriers(&mut extras.barriers, acknowledged);
        if waits {
            for free in take_free(&mut extras.barriers, extras.held.len(), self.env.now) {
                extras.held.drain(free).for_each(|effect| ready.push(effect));
            }
        } else {
            std::mem::swap(&mut ready, &mut extras.held);
        }

        if !ready.is_empty() {
            self.release(machine, event, Cause::Synced, self.env.now, &mut ready, observer);
        }
        self.spare = ready;

        // The remaining barriers need another sync, unless a fault has just crashed the node.
        if waits && self.nodes.list[machine as usize].incarnation == incarnation {
            self.start_sync(machine);
        }
    }

    /// Carries out one effect of a node. `leaves` is the time at which the node has finished its step.
    #[inline(always)]
    fn apply(
        &mut self,
        machine: Machine,
        effect: Effect<P>,
        leaves: Time,
        observer: &mut dyn Observer<P>,
    ) {
        match effect {
            // Send the message. Also cut the power of its receiver, if the protocol declares that the message does so.
            Effect::Send { to: Target::One(to), message } => {
                let off = (P::ABILITIES.cuts_power)(&message);
                self.send(machine, to, message, leaves, observer);
                if let Some(off) = off
                    && to != self.nodes.identity(machine)
                {
                    super::Observed(self, observer).cluster().cut_power(to, off);
                }
            }
            Effect::Send { to: Target::Peers, message } => {
                self.broadcast(machine, message, leaves, observer);
            }

            // Drop the answer to a script's request, which has no client in the world. Send any other.
            Effect::Reply { id, .. } if id.client.index() >= self.clients.len() => {}
            Effect::Reply { id, mut answer } => {
                // A Byzantine node may change, delay or drop its answer.
                let mut leaves = leaves;
                if !self.env.byzantine_nodes.is_empty() {
                    let is_sent = self.alter_answer(machine, id, &mut answer, &mut leaves);
                    if !is_sent {
                        return;
                    }
                }
                let from = self.nodes.identity(machine);
                let event = Event::Answer { client: id.client.index() as u32, from, id, answer };
                self.transmit(from, id.client, event, CLIENT_MESSAGE_SIZE, leaves, observer);
            }

            // Convert the duration from the node's clock to true time, which the queue uses.
            Effect::SetTimer { timer, after } => {
                let extras = self.nodes.list[machine as usize].extras.as_ref();
                let after = extras.map_or(after, |extras| extras.clock.true_span(after));
                self.set_timer(machine, timer, leaves + after);
            }
            // The entry of a cancelled timer stays in the queue, and is ignored when it is due.
            Effect::CancelTimer { timer } => {
                let timers = &mut self.nodes.list[machine as usize].timers;
                if let Some(alarm) = timers.iter_mut().find(|alarm| alarm.timer == timer) {
                    alarm.deadline = Time::NEVER;
                    alarm.expired = false;
                }
            }

            // Writes become durable only with a sync.
            Effect::Append { file, record } => {
                self.nodes.list[machine as usize].extras().disk.append(file, record);
            }
            Effect::Rewrite { file, records } => {
                self.nodes.list[machine as usize].extras().disk.rewrite(file, records);
            }
            Effect::Sync => self.start_sync(machine),

            Effect::Foreign(effect) if const { is_foreign::<P>() } => {
                self.apply_foreign(machine, *effect);
            }
            // Only observers use claims and proposals.
            Effect::Claim(_) | Effect::Propose { .. } | Effect::Foreign(_) => {}
        }
    }

    /// Sets or replaces a timer of a node.
    #[inline]
    pub(super) fn set_timer(&mut self, node: Machine, timer: P::Timer, at: Time) {
        let timers = &mut self.nodes.list[node as usize].timers;
        match timers.iter_mut().find(|alarm| alarm.timer == timer) {
            Some(alarm) => {
                // If an earlier entry is in the queue, it will move the timer when it is due.
                if !alarm.set(at) {
                    return;
                }
            }
            None => {
                // Reuse the place of a finished timer. With a timer for each key or request, the list would otherwise
                // grow without end.
                let is_over = |alarm: &&mut Alarm<_>| {
                    alarm.queued == Time::NEVER && alarm.deadline == Time::NEVER && !alarm.expired
                };
                let new = Alarm { timer, deadline: at, queued: at, expired: false };
                match timers.iter_mut().skip(LASTING_TIMERS).find(is_over) {
                    Some(over) => *over = new,
                    None => timers.push(new),
                }
            }
        }

        self.push(at, Event::Timer { node, timer });
    }

    /// Whether a timer expires, now that its entry in the queue is due.
    #[inline]
    pub(super) fn expire_timer(&mut self, node: Machine, timer: P::Timer, at: Time) -> bool {
        let timers = &mut self.nodes.list[node as usize].timers;
        let Some(alarm) = timers.iter_mut().find(|alarm| alarm.timer == timer) else {
            return false;
        };
        match alarm.expire(at) {
            Expiry::Due => true,
            Expiry::Cancelled => false,
            Expiry::Later(later) => {
                self.push(later, Event::Timer { node, timer });
                false
            }
        }
    }

    /// Whether a timer that expired while its node was busy is still valid. Replacing or cancelling it makes it
    /// void.
    #[inline]
    pub(super) fn take_expired(&mut self, node: Machine, timer: P::Timer) -> bool {
        let timers = &mut self.nodes.list[node as usize].timers;
        let alarm = timers.iter_mut().find(|alarm| alarm.timer == timer);
        alarm.is_some_and(|alarm| std::mem::take(&mut alarm.expired))
    }

    /// Sends the same message to all other nodes, without building a list of them.
    fn broadcast(
        &mut self,
        machine: Machine,
        message: P::Message,
        leaves: Time,
        observer: &mut dyn Observer<P>,
    ) {
        let me = self.nodes.identity(machine);
        let count = self.env.settings.nodes;

        // The last receiver gets the message itself, which saves a copy.
        let last = if me.0 + 1 == count { count.wrapping_sub(2) } else { count - 1 };
        for to in 0..count {
            if to == last {
                return self.send(machine, NodeId(to), message, leaves, observer);
            }
            if to != me.0 {
                self.send(machine, NodeId(to), copy(&message), leaves, observer);
            }
        }
    }

    /// Puts a message on the network. It arrives, perhaps twice, or is lost.
    pub(super) fn transmit(
        &mut self,
        from: NodeId,
        to: NodeId,
        event: Event<P>,
        size: u32,
        leaves: Time,
        observer: &mut dyn Observer<P>,
    ) {
        // Foreign code can send messages that do not travel over the network.
        if const { is_foreign::<P>() } && is_local::<P>(from, to) {
            return self.push((hooks::<P>().local_arrival)(from, None, leaves), event);
        }

        // A stream loses nothing to a cut: the message waits at its sender until the cut heals.
        let source = self.env.network.address(from);
        let target = self.env.network.address(to);
        if self.env.network.transport == Transport::Stream
            && self.env.network.is_cut(source, target)
        {
            return self.stalled.push(Stalled {
                from,
                to,
                event,
                size,
                event_id: None,
                step: self.env.steps,
            });
        }

        // Let the network decide when the message arrives. Give a lost one a number too, by which observers know it.
        let kind = match &event {
            Event::Message { message, .. } => Some(kind_of::<P>(message)),
            _ => None,
        };
        let is_unique = self.env.are_writes_sent_once
            && matches!(&event, Event::Request { request, .. } if !P::Service::is_read(&request.op));
        let now = self.env.now;
        let sent = Sent { from: source, to: target, now, leaves, size, kind, is_unique };
        match self.env.network.fate(sent, &mut self.env.fault_counts) {
            Fate::Arrives { at, again } => {
                if let Some(again) = again {
                    self.push(again, copy(&event));
                }
                self.push(at, event);
            }
            Fate::Lost(why) => {
                self.env.event_id += 1;
                observer.lost(&Lost { at: self.env.now, event: self.env.event_id, from, to, why });
            }
        }

        // Tell the observers which faults have affected this message.
        let Network { troubles, is_listed, .. } = &mut self.env.network;
        if !troubles.is_empty() {
            let event = self.env.event_id;
            let detail = Detail::Disturbed { event, to, troubles, is_listed: *is_listed };
            observer.detail(&self.nodes, &detail);
            troubles.clear();
        }
    }
}

/// Removes the barriers whose writes are on disk. Returns whether any remains.
fn lift_barriers(barriers: &mut Vec<Barrier>, acknowledged: u64) -> bool {
    barriers.retain(|barrier| barrier.written > acknowledged);
    !barriers.is_empty()
}

/// The ranges of the `held` effects that are free: all before the first barrier that blocks, apart from the messages
/// that wait for a sync in the background. Each range, and each barrier afterwards, counts without the earlier ranges.
#[inline(never)]
fn take_free(barriers: &mut [Barrier], held: usize, now: Time) -> Vec<Range<usize>> {
    let mut free = Vec::new();
    let (mut taken, mut is_blocked) = (0, false);
    for (kept, barrier) in barriers.iter_mut().enumerate() {
        barrier.first -= taken;
        if !is_blocked {
            free.push(kept..barrier.first);
            taken += barrier.first - kept;
            barrier.first = kept;
            is_blocked = barrier.blocks_from <= now;
        }
    }

    if !is_blocked {
        free.push(barriers.len()..held - taken);
    }
    free
}

/// What to do when a timer's entry in the queue is due.
pub(super) enum Expiry {
    Due,
    /// The timer was replaced by a later one.
    Later(Time),
    /// The timer was cancelled, or another entry is valid.
    Cancelled,
}

impl<T> Alarm<T> {
    /// Replaces the timer. Returns true if it needs a new entry in the queue.
    #[inline]
    pub(super) fn set(&mut self, at: Time) -> bool {
        self.deadline = at;
        self.expired = false;
        if self.queued <= at {
            return false;
        }
        self.queued = at;
        true
    }

    #[inline]
    pub(super) fn expire(&mut self, at: Time) -> Expiry {
        if self.queued != at {
            return Expiry::Cancelled;
        }
        self.queued = Time::NEVER;
        if self.deadline == Time::NEVER {
            return Expiry::Cancelled;
        }
        if self.deadline > at {
            self.queued = self.deadline;
            return Expiry::Later(self.deadline);
        }
        self.deadline = Time::NEVER;
        self.expired = true;
        Expiry::Due
    }
}
