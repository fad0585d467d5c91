//! Goes through the steps of a run, and finds the cause of each step, message and sync.
//!
//! A step has the cause of the message that it receives, and passes it on to its own messages, unless the protocol
//! declares their purpose. A start or a timer begins new work.

use super::elections::Elections;
use super::links::{ANSWER, Links, Message};
use super::operations::Operations;
use super::{add_once, split_id};
use sim_core::fault::FaultPhase;
use sim_core::small::Cause;
use sim_core::trace::{Trace, TraceCause, TraceEffect};
use sim_core::{Fact, NodeId, Purpose, ScriptedOperation};
use std::collections::{BTreeMap, BTreeSet};

/// Where a step or a message stands.
#[derive(Clone, Copy)]
pub(super) struct Mark {
    /// A place in [`Walk::causes`]. All that follows from one timer shares it, because what the work is for can show
    /// only later.
    work: usize,
    /// The message delays since the start of the work.
    delays: u64,
}

pub(super) struct Walk<'a> {
    pub trace: &'a Trace,
    pub links: &'a Links<'a>,
    pub operations: Operations,
    pub elections: Elections,
    pub steps: Vec<Mark>,
    pub messages: Vec<Mark>,
    /// By step: the first message that waited for its sync. The sync has the same cause.
    pub awaited: BTreeMap<usize, Mark>,
    causes: Vec<Cause>,
    /// The work of timers that has turned out to be for operations.
    adopted: BTreeSet<usize>,
    /// The step that set each running timer.
    timers: BTreeMap<(NodeId, &'a str), usize>,
    /// The timers that run without any operation, such as that of heartbeats.
    periodic: BTreeSet<&'a str>,
    /// For a timeout that waited in an election: the step that set its timer.
    waited_in_election: BTreeMap<usize, usize>,
    /// The step that first receives each message, by its sender, receiver and text.
    arrivals: BTreeMap<(NodeId, NodeId, &'a str), usize>,
    last_fault: Option<usize>,
    declares_elections: bool,
    has_leaders: bool,
}

impl<'a> Walk<'a> {
    pub(crate) fn through(
        trace: &'a Trace,
        links: &'a Links<'a>,
        written: &[ScriptedOperation],
    ) -> Walk<'a> {
        let mut purposes = trace.details.causes.iter().flat_map(|causes| causes.purposes.values());
        let mut effects = trace.steps.iter().flat_map(|step| &step.effects);
        let mut walk = Walk {
            trace,
            links,
            operations: Operations::new(written),
            elections: Elections::default(),
            steps: Vec::new(),
            messages: Vec::new(),
            awaited: BTreeMap::new(),
            causes: Vec::new(),
            adopted: BTreeSet::new(),
            timers: BTreeMap::new(),
            periodic: BTreeSet::new(),
            waited_in_election: BTreeMap::new(),
            arrivals: BTreeMap::new(),
            last_fault: None,
            declares_elections: purposes.any(|purpose| *purpose == Purpose::Election),
            has_leaders: effects
                .any(|effect| matches!(effect, TraceEffect::Claim { fact: Fact::Leads { .. } })),
        };
        (0..trace.steps.len()).for_each(|index| walk.step(index));
        walk
    }

    pub(crate) fn cause(&self, mark: Mark) -> &Cause {
        &self.causes[mark.work]
    }

    fn begin(&mut self, cause: Cause) -> Mark {
        self.causes.push(cause);
        Mark { work: self.causes.len() - 1, delays: 0 }
    }

    fn served(&self, mark: Mark) -> Vec<usize> {
        if let Cause::Operations(all) = self.cause(mark) { all.clone() } else { Vec::new() }
    }

    fn election(&self, mark: Mark) -> Option<usize> {
        match self.cause(mark) {
            Cause::Election(election) | Cause::BesideElection(election) => Some(*election),
            _ => None,
        }
    }

    /// Whether a client waits for the work of a step.
    fn is_awaited(&self, step: usize) -> bool {
        self.served(self.steps[step]).iter().any(|operation| self.operations.is_open(*operation))
    }

    /// Finds the cause of one step and of the messages that it sends.
    fn step(&mut self, index: usize) {
        let trace = self.trace;
        let mark = self.trigger(index);
        self.steps.push(mark);
        let Some(node) = trace.steps[index].node else { return };

        // Let a client that calls or ends an operation work for that operation.
        let operation = if node.is_client() {
            self.operations.on_client(trace, index, mark.delays)
        } else {
            None
        };
        if let Some(operation) = operation {
            self.steps[index] = self.begin(Cause::Operations(vec![operation]));
        }

        // Claims come before messages, because they can change the cause of the step.
        for (effect, traced) in trace.steps[index].effects.iter().enumerate() {
            if let TraceEffect::Claim { fact } = traced {
                self.claim(index, self.links.origin(index, effect), node, fact);
            }
        }

        // Mark each message. If it waited for the sync of an earlier step, that sync gets the message's cause.
        for message in &self.links.messages[self.links.sent[index].clone()] {
            let origin = self.links.origin(index, message.effect);
            let mark = self.send(origin, message);
            self.messages.push(mark);
            if origin != index && !message.is_with_client() {
                self.awaited.entry(origin).or_insert(mark);
            }
        }

        // Count idle work that writes to the disk as a repair.
        let effects = &trace.steps[index].effects;
        let writes = effects.iter().any(|effect| matches!(effect, TraceEffect::Write { .. }));
        if writes && *self.cause(self.steps[index]) == Cause::Idle {
            self.causes[self.steps[index].work] = Cause::Repair;
        }

        self.set_timers(index, node);
    }

    /// Finds what made a node take a step, and returns the mark of the work that the step continues or begins.
    fn trigger(&mut self, index: usize) -> Mark {
        let step = &self.trace.steps[index];
        // A step continues the work of the message that it receives.
        if let Some(message) = self.links.received[index] {
            let mark = self.messages[message];
            for operation in self.served(mark) {
                self.operations.receive(operation, &self.links.messages[message], mark.delays);
            }
            return mark;
        }

        match &step.cause {
            TraceCause::Boot if self.last_fault.is_none() => self.begin(Cause::StartUp),
            TraceCause::Boot => self.begin(Cause::Repair),

            // The end of a sync continues the step whose effects have waited for it.
            TraceCause::Synced if self.links.origin(index, 0) < index => {
                self.steps[self.links.origin(index, 0)]
            }
            TraceCause::Timer { text } => {
                self.expire_timer(index, step.node.unwrap_or_default(), text)
            }

            // A crash ends the timers of its nodes.
            TraceCause::Fault { kind, hit, phase, .. } => {
                self.last_fault = Some(index);
                if *phase == FaultPhase::Starts && kind.is_crash() {
                    self.elections.on_crash(hit);
                    self.timers.retain(|(node, _), _| !hit.contains(node));
                }
                self.begin(Cause::Idle)
            }
            _ => self.begin(Cause::Idle),
        }
    }

    /// Returns the mark of a timeout. It continues an operation that still waits, and otherwise begins idle work.
    fn expire_timer(&mut self, index: usize, node: NodeId, timer: &'a str) -> Mark {
        let Some(set_at) = self.timers.remove(&(node, timer)) else {
            return self.begin(Cause::Idle);
        };
        if self.is_awaited(set_at) && !self.periodic.contains(timer) {
            return self.steps[set_at];
        }

        // Note a timer that was set in an election, unless a fault has occurred since then.
        if self.election(self.steps[set_at]).is_some() && self.last_fault < Some(set_at) {
            self.waited_in_election.insert(index, set_at);
        }
        self.begin(Cause::Idle)
    }

    fn set_timers(&mut self, index: usize, node: NodeId) {
        let mark = self.steps[index];
        for (_, name, length) in self.trace.details.timers_of(index) {
            let earlier = self.timers.remove(&(node, name));
            if length.is_none() {
                continue;
            }
            if *self.cause(mark) == Cause::StartUp || self.election(mark).is_some() {
                self.periodic.insert(name);
            }
            // A rival can delay the retry of an operation, but does not become its cause.
            self.timers
                .insert((node, name), earlier.filter(|set| self.is_awaited(*set)).unwrap_or(index));
        }
    }

    /// Takes note of a fact that a node claims. `origin` is the step that has caused the claim.
    fn claim(&mut self, index: usize, origin: usize, node: NodeId, fact: &Fact) {
        let served = self.served(self.steps[origin]);
        match fact {
            // Without leaders, a campaign is a ballot for one decision.
            Fact::Campaigns { .. } if self.declares_elections || self.has_leaders => {
                self.waited_in_election.remove(&origin);
                self.elect(origin, true);
            }
            Fact::Campaigns { .. } if *self.cause(self.steps[origin]) == Cause::Idle => {
                self.causes[self.steps[origin].work] = Cause::Repair;
            }
            // A rival's message can make a node start a new ballot for its own client. They share such a duel.
            Fact::Campaigns { .. } if !served.is_empty() => {
                if let Some(both) = self.operations.with_own(node, &served) {
                    self.steps[origin] = Mark {
                        delays: self.steps[origin].delays,
                        ..self.begin(Cause::Operations(both))
                    };
                }
            }
            Fact::Leads { .. } => {
                let election = self.elect(origin, false);
                self.elections.on_leader(election, self.trace.steps[index].at, node);
            }
            _ => self.operations.on_fact(node, fact, &served, &self.trace.details.wording),
        }
    }

    /// Makes a step a part of an election. None if there is none, and the step may not start one.
    fn elect(&mut self, index: usize, may_start: bool) -> Option<usize> {
        let step = &self.trace.steps[index];
        let before = self.steps[self.waited_in_election.get(&index).copied().unwrap_or(index)];
        let (election, delays) = match self.election(before) {
            Some(election) => (election, before.delays),
            None if may_start => (self.elections.start(index, step.at, step.node?), 0),
            None => (self.elections.current(index)?, 0),
        };
        self.steps[index] = Mark { delays, ..self.begin(Cause::Election(election)) };
        Some(election)
    }

    /// Whether a node repeats a message of an election that is won, without a new campaign.
    fn is_late_repeat(&self, origin: usize, message: &Message<'_>) -> bool {
        // On a ring, a timeout sends a message on to the next node, which may have had an equal one.
        let goes_on = self.waited_in_election.get(&origin).is_some_and(|set| {
            let before = &self.links.messages[self.links.sent[*set].clone()];
            before.iter().all(|sent| sent.to != message.to || sent.text != message.text)
        });

        !goes_on
            && self.elections.is_won()
            && self.election(self.steps[origin]).is_none()
            && self.arrivals.contains_key(&(message.from, message.to, message.text))
    }

    /// Notes when a message arrives. Returns whether an earlier copy arrives before it.
    fn is_spare(&mut self, message: &Message<'a>) -> bool {
        let arrival = message.received.unwrap_or(usize::MAX);
        let first =
            self.arrivals.entry((message.from, message.to, message.text)).or_insert(arrival);
        *first = arrival.min(*first);
        *first < arrival && !message.is_with_client()
    }

    /// Returns the mark of a message: its work, and the delays at its arrival. `origin` is the step that requested it.
    fn send(&mut self, origin: usize, message: &Message<'a>) -> Mark {
        let mut cause = self.purpose(origin, message);
        let step = self.steps[origin];

        // Count a needless copy as idle if it answers idle work: a heartbeat that crosses a request can make a node
        // repeat what was not lost.
        let has_earlier_copy = self.is_spare(message);
        let has_received = self.links.received[origin].is_some();
        if has_earlier_copy && has_received && *self.cause(step) == Cause::Idle {
            cause = Cause::Idle;
        }

        // Continue the work of the step, unless the message has another cause.
        let mut mark = if cause == *self.cause(step) { step } else { self.begin(cause) };

        // Note the message for each operation that it serves. A reaction between nodes is counted by protocol phase.
        let is_reaction = mark.work == step.work && has_received;
        let by_phase = is_reaction && !message.is_with_client();
        for operation in self.served(mark) {
            let delays = self.operations.send(operation, message, by_phase);
            mark.delays = mark.delays.max(delays);
        }

        // Start counting at a client's request, because the search for the right node does not count.
        if message.from.is_client() {
            mark.delays = 0;
        } else if message.to.is_client() && message.kind == ANSWER {
            self.adopt(step, mark);
            mark.delays = mark.delays.max(self.delays_before_answer(step));
        }

        // Add one delay for a message to another node, and note the arrival for an election.
        mark.delays += u64::from(message.from != message.to);
        if let (&Cause::Election(election), Some(received)) = (self.cause(mark), message.received) {
            let at = self.trace.steps[received].at;
            self.elections.on_message(election, received, at, mark.delays);
        }
        mark
    }

    /// Returns the delays that the work of a step adds to an answer, because other work can complete an operation.
    fn delays_before_answer(&self, step: Mark) -> u64 {
        // The work of a timer has not counted the request.
        if *self.cause(step) == Cause::Idle || self.adopted.contains(&step.work) {
            step.delays + 1
        } else if matches!(self.cause(step), Cause::Operations(_)) {
            step.delays
        } else {
            0
        }
    }

    /// If a node answers from the work of a timer, and sent nothing else for the operation, that work was for it.
    fn adopt(&mut self, step: Mark, answer: Mark) {
        let [operation] = self.served(answer)[..] else { return };
        let is_free = matches!(self.cause(step), Cause::Idle | Cause::Repair)
            || self.adopted.contains(&step.work);
        if is_free && !self.operations.has_messages(operation) {
            let mut served = self.served(step);
            add_once(&mut served, operation);
            served.sort_unstable();
            self.causes[step.work] = Cause::Operations(served);
            self.adopted.insert(step.work);
        } else if *self.cause(step) == Cause::Idle && !self.operations.is_open(operation) {
            // The node has caught up.
            self.causes[step.work] = Cause::Repair;
        }
    }

    /// Returns the cause of a message. `origin` is the step that has requested it.
    fn purpose(&mut self, origin: usize, message: &Message<'_>) -> Cause {
        if message.is_with_client() {
            let (id, _) = split_id(message.text);
            return match self.operations.named(id) {
                Some(operation) => Cause::Operations(vec![operation]),
                None => Cause::RandomOperations,
            };
        }

        // Use the purpose that the protocol has declared for the message, if any.
        let causes = self.trace.details.causes.as_ref();
        match causes.and_then(|causes| causes.purposes.get(&(message.sent, message.effect))) {
            Some(Purpose::Requests(ids)) => {
                let named = ids.iter().filter_map(|id| self.operations.named(&id.to_string()));
                self.cause_of_declared(origin, named.collect())
            }
            Some(Purpose::Transaction(number)) => self
                .cause_of_declared(origin, Vec::from_iter(self.operations.of_transaction(*number))),
            Some(Purpose::Election) => {
                let is_unasked = self.links.received[origin].is_none();
                if self.is_late_repeat(origin, message) {
                    return Cause::Repair;
                }
                self.elect(origin, is_unasked).map_or(Cause::Repair, Cause::Election)
            }
            Some(Purpose::Idle) => Cause::Idle,
            _ => self.inherited_cause(origin),
        }
    }

    /// Returns the cause that a step passes on to messages without a declared purpose.
    fn inherited_cause(&self, origin: usize) -> Cause {
        match self.cause(self.steps[origin]) {
            Cause::Election(election) if self.declares_elections => {
                Cause::BesideElection(*election)
            }
            same => same.clone(),
        }
    }

    /// Returns the cause of a message that is declared to be for these written operations.
    fn cause_of_declared(&self, origin: usize, mut operations: Vec<usize>) -> Cause {
        if operations.is_empty() {
            return Cause::RandomOperations;
        }

        // Keep only those that are still open, or that this step serves.
        let served = self.served(self.steps[origin]);
        operations
            .retain(|operation| self.operations.is_open(*operation) || served.contains(operation));
        operations.sort_unstable();
        operations.dedup();

        let inherited = self.inherited_cause(origin);
        if operations.is_empty() {
            let is_beside_election = matches!(inherited, Cause::BesideElection(_));
            return if is_beside_election { inherited } else { Cause::Repair };
        }

        // A vote on a batch can name only one of its requests.
        let are_served = operations.iter().all(|operation| served.contains(operation));
        if are_served { inherited } else { Cause::Operations(operations) }
    }
}
