//! Runs an exact [`Order`] of events. Each one takes a millisecond of true time, and sets the clock of its node.

use super::faults::Observed;
use super::{Event, World, copy};
use crate::clock::Clock;
use crate::drive::handlers::request;
use crate::drive::order::{Forgery, Happening, Order, Turn, time_after};
use crate::drive::stable::stable_hash;
use crate::fault::{Fault, FaultId, FaultKind, Target};
use crate::observe::{Cause, ClientCause, ClientStep, FaultPhase, Observer};
use crate::seal::{ByzantineNode, Spoiled};
use crate::service::{Answer, ClientEffect, Ending, Service};
use crate::{NodeId, Process, Rng, Time};

type Found<P> = Option<(u64, Event<P>)>;

/// Whether a client accepts an answer in some turn of the order. `returns` has one bit for each client.
fn has_returned(order: &Order, client: u32) -> bool {
    order
        .turns
        .iter()
        .any(|turn| turn.returns.checked_shr(client).is_some_and(|bits| bits & 1 == 1))
}

/// Whether a client sends its request in some turn of the order.
fn has_asked(order: &Order, client: u32) -> bool {
    order.turns.iter().any(|turn| turn.event == Happening::Request { client })
}

impl<P: Process> World<P> {
    /// Runs these events in a world that has not started, and in which handling an event takes no time. The world
    /// plays the clients. Returns false at the first event that cannot happen.
    #[doc(hidden)]
    pub fn follow(&mut self, order: &Order, observer: &mut dyn Observer<P>) -> bool {
        let count = self.env.settings.nodes;
        // The Byzantine nodes are known from the start.
        for byzantine in &order.byzantine_nodes {
            if byzantine.0 < count {
                Observed(self, observer).cluster().becomes_byzantine(*byzantine, FaultKind::Forge);
            }
        }

        for (index, turn) in order.turns.iter().enumerate() {
            // The index of a turn gives its time. A request that occurred before is a retry.
            let is_repeated =
                order.turns[..index].iter().any(|earlier| earlier.event == turn.event);
            self.env.now = time_after(index + 1, count);
            if turn.node.0 >= count {
                return false;
            }
            let Some(()) = self.take_turn(order, turn, is_repeated, observer) else { return false };

            if turn.syncs {
                self.finish_syncs(turn.node, observer);
            }
            self.answer_clients(turn.returns, observer);
        }

        true
    }

    /// Ends all syncs of a node, including those that start meanwhile.
    #[inline(always)]
    fn finish_syncs(&mut self, of: NodeId, observer: &mut dyn Observer<P>) {
        let is_own =
            |event: &Event<P>| matches!(event, Event::Synced { node, .. } if *node == of.0);
        let stays = false;
        while let Some((id, Event::Synced { node, sync })) = self.take_event(stays, &is_own) {
            self.synced(node, sync, id, observer);
        }
    }

    /// Lets the event of one turn happen. Returns none if it cannot happen.
    fn take_turn(
        &mut self,
        order: &Order,
        turn: &Turn,
        is_repeated: bool,
        observer: &mut dyn Observer<P>,
    ) -> Option<()> {
        // The turn fixes the random numbers and the clock that the node sees.
        let machine = turn.node.0;
        self.env.node_streams[machine as usize] = Rng::at(turn.draws);
        self.set_clock(machine, turn.clock);

        let node = &mut self.nodes.list[machine as usize];
        let (id, event) = match turn.event {
            // These turns have no event for the node to handle.
            Happening::Continue { .. } => {
                self.let_time_run(turn);
                return Some(());
            }
            Happening::Boot => {
                self.boot(machine, observer);
                return Some(());
            }
            Happening::Crash { keeps } => {
                let disk = node.extras().disk.keep_only(keeps);
                let crash = Fault::Crash { nodes: vec![Target::Node(turn.node)], disk };
                self.by_hand(&crash, vec![vec![turn.node]], observer);
                return Some(());
            }

            // Timers and messages are already in the queue, but a request is a new event.
            Happening::Timer { hash } => self.take_timer(machine, hash)?,
            Happening::Message { from, hash, stays, ref lie } => {
                self.take_message(from, turn.node, hash, stays, lie, observer)?
            }
            Happening::Request { client } => {
                let event = self.ask_once(order, client, turn.node, is_repeated, observer)?;
                self.env.event_id += 1;
                (self.env.event_id, event)
            }
        };

        let delivery = self.deliver(machine, id, &event, observer);
        (delivery == super::Delivery::Consumed).then_some(())
    }

    /// Lets the running timer with this hash expire, and takes its event from the queue.
    #[inline(always)]
    fn take_timer(&mut self, machine: u32, hash: u64) -> Found<P> {
        let has_hash = |timer: &P::Timer| stable_hash(timer) == hash;
        let alarm = self.nodes.list[machine as usize]
            .timers
            .iter_mut()
            .find(|alarm| alarm.deadline != Time::NEVER && has_hash(&alarm.timer))?;
        (alarm.deadline, alarm.queued, alarm.expired) = (Time::NEVER, Time::NEVER, true);

        self.take_event(false, &|event| match event {
            Event::Timer { node, timer } => *node == machine && has_hash(timer),
            _ => false,
        })
    }

    /// Takes the oldest message with this hash from the queue, and applies the sender's lie to it.
    #[inline(always)]
    fn take_message(
        &mut self,
        sender: NodeId,
        receiver: NodeId,
        hash: u64,
        stays: bool,
        lie: &Option<Forgery>,
        observer: &mut dyn Observer<P>,
    ) -> Found<P> {
        let (id, mut event) = self.take_event(stays, &|event| match event {
            Event::Message { from, to, message } => {
                (*from, *to) == (sender, receiver.0) && stable_hash(message) == hash
            }
            _ => false,
        })?;

        // A message that stays in the queue can arrive again. Observers see this as a fault.
        if stays {
            let words = format!("duplicate a message from {sender} to {receiver}");
            self.announce(FaultKind::Duplicate, sender, &words, observer);
        }

        // Forge the message with the random numbers that the order records.
        if const { !P::BYZANTINE.lies.is_empty() }
            && let (Some(Forgery { name, draws, part }), Event::Message { message, .. }) =
                (lie, &mut event)
        {
            let mut byzantine = ByzantineNode {
                id: sender,
                nodes: self.env.settings.nodes,
                rng: &mut Rng::at(*draws),
            };
            let forged = (P::BYZANTINE.lie)(name, message, receiver, &mut byzantine)?;
            *message = copy(forged.get(*part)?);
            let words = format!("make {sender} send a wrong message to {receiver}: {name}");
            self.announce(FaultKind::Forge, sender, &words, observer);
        }
        Some((id, event))
    }

    /// The step in which a client sends its request.
    fn ask_once(
        &mut self,
        order: &Order,
        client: u32,
        to: NodeId,
        is_repeated: bool,
        observer: &mut dyn Observer<P>,
    ) -> Option<Event<P>> {
        let request = request::<P::Service>(client, &order.requests)?;
        let effects = [
            ClientEffect::Invoke { id: request.id, op: copy(&request.op) },
            ClientEffect::Ask { to, request: copy(&request) },
        ];
        observer.client(&self.step_of_client(client, &effects[usize::from(is_repeated)..]));
        Some(Event::Request { to: to.0, request, spoiled: Spoiled::default() })
    }

    /// Sets the clock of a node to `local`. The timers of the node keep their ends on its clock.
    fn set_clock(&mut self, machine: u32, local: Time) {
        let node = &mut self.nodes.list[machine as usize];
        let now = self.env.now;
        let old = std::mem::replace(&mut node.extras().clock, Clock::showing(local, now));
        for alarm in node.timers.iter_mut().filter(|alarm| alarm.deadline != Time::NEVER) {
            alarm.deadline = now + old.now(alarm.deadline).since(local);
        }
    }

    /// See [`Happening::Continue`].
    fn let_time_run(&mut self, turn: &Turn) {
        // Empty the queue, and put only the running timers back.
        self.queue.retain(&mut |_, _| false);
        for node in 0..self.env.settings.nodes {
            self.env.node_streams[node as usize] = Rng::named(turn.draws, node.into());
            self.set_clock(node, turn.clock);
            for index in 0..self.nodes.list[node as usize].timers.len() {
                let alarm = &mut self.nodes.list[node as usize].timers[index];
                alarm.queued = alarm.deadline;
                let at = alarm.deadline;
                let timer = alarm.timer;
                if at != Time::NEVER {
                    self.push(at, Event::Timer { node, timer });
                }
            }
        }

        // The world still plays the clients, so their answers must stay in their inboxes.
        self.clients.iter_mut().for_each(|client| client.paused = 1);
    }

    /// After [`Happening::Continue`]: each client without an answer asks the next node. Returns the first such client.
    /// Without a `round`, the invariants see the nodes once more instead, because a stuck cluster may take no step.
    #[doc(hidden)]
    pub fn ask_again(
        &mut self,
        order: &Order,
        round: Option<u32>,
        observer: &mut dyn Observer<P>,
    ) -> Option<u32> {
        let now = self.env.now;
        let Some(round) = round else {
            // Show the observers an empty step of any running node.
            let (machine, _) = self.nodes.live().next()?;
            let no_event = 0;
            self.release(machine, no_event, Cause::Synced, now, &mut Vec::new(), observer);
            return None;
        };

        let mut first = None;
        for client in 0..self.clients.len() as u32 {
            // Skip a client that has its answer: a reply is in its inbox, or it accepted one during the order.
            let inbox = &mut self.clients[client as usize].inbox;
            inbox.retain(|(_, event)| match event {
                Event::Answer { answer: Answer::Done(_), id, .. } => id.number == 1,
                _ => false,
            });
            if !inbox.is_empty() || has_returned(order, client) {
                continue;
            }

            // Ask the node of this round. Observers see the call of an operation only with its first request.
            let is_repeated = round > 0 || has_asked(order, client);
            let to = NodeId(round % self.env.settings.nodes);
            let event = self.ask_once(order, client, to, is_repeated, observer)?;
            self.push(now, event);
            first = first.or(Some(client));
        }
        first
    }

    /// Passes their first reply to these clients. All other answers are lost.
    fn answer_clients(&mut self, mut clients: u32, observer: &mut dyn Observer<P>) {
        while let Some((event, Event::Answer { client, from, id, answer })) =
            self.take_event(false, &|event| matches!(event, Event::Answer { .. }))
        {
            let bit = 1_u32.checked_shl(client).unwrap_or(0);
            let (Answer::Done(reply), 1.., 1) = (&answer, clients & bit, id.number) else {
                continue;
            };
            clients &= !bit;

            // Observers see the operation end, as if the client had run.
            let ending =
                if P::Service::is_failure(reply) { Ending::Fail } else { Ending::Ok(copy(reply)) };
            let effects = [ClientEffect::Return { id, ending }];
            let answered = Some((from, id));
            let step = self.step_of_client(client, &effects);
            observer.client(&ClientStep {
                event,
                answered,
                cause: ClientCause::Answer(&answer),
                ..step
            });
        }
    }

    fn step_of_client<'a>(
        &mut self,
        client: u32,
        effects: &'a [ClientEffect<P::Service>],
    ) -> ClientStep<'a, P> {
        self.env.steps += 1;
        let at = self.env.now;
        let number = self.env.steps;
        let next_event = self.env.event_id + 1;
        let client = NodeId::client(client);
        let cause = ClientCause::Itself;
        ClientStep { at, number, event: 0, next_event, client, answered: None, cause, effects }
    }

    fn announce(
        &mut self,
        kind: FaultKind,
        node: NodeId,
        words: &str,
        observer: &mut dyn Observer<P>,
    ) {
        self.env.fault_counts.count(kind, self.env.now);
        Observed(self, observer).cluster().report(
            FaultId::default(),
            kind,
            FaultPhase::Starts,
            &[node],
            words,
        );
    }

    /// The oldest such event. It leaves the queue, unless it `stays`.
    #[inline(never)]
    fn take_event(&mut self, stays: bool, matches: &dyn Fn(&Event<P>) -> bool) -> Found<P> {
        let mut oldest: Found<P> = None;
        for (_, id, event) in self.queue.iter() {
            if oldest.as_ref().is_none_or(|(oldest, _)| id < *oldest) && matches(event) {
                oldest = Some((id, copy(event)));
            }
        }
        oldest.filter(|(id, _)| stays || self.discard(*id))
    }
}
