//! The numbers of states and events, and the moves between them. Threads only read these tables. What they miss is
//! added later, in the order of the states, so the numbers are the same for any number of threads.

use crate::calls::{Called, Calls};
use crate::node::{Node, Timing};
use crate::seen::{Note, Seen};
use crate::{Model, Reduction, Scope};
use rustc_hash::FxHashMap;
use sim_core::context::Target;
use sim_core::drive::handlers::{Call, Input, Output, Sort};
use sim_core::drive::order::{Happening, Turn};
use sim_core::{NodeId, Span, Time};
use std::hash::Hash;
use std::ops::{Index, Range};
use std::sync::Arc;

/// With true time, a restart takes this long. Elections number their rounds by the clock.
const RESTART: Span = Span::millis(1);

/// Values with numbers.
pub(crate) struct Numbers<T>(Vec<Arc<T>>, FxHashMap<Arc<T>, u32>);

impl<T: Eq + Hash> Numbers<T> {
    fn starting_with(first: impl IntoIterator<Item = T>) -> Self {
        let mut all = Numbers(Vec::new(), FxHashMap::default());
        first.into_iter().for_each(|value| _ = all.of(value));
        all
    }

    fn of(&mut self, value: T) -> u32 {
        *self.1.entry(Arc::new(value)).or_insert_with_key(|value| {
            self.0.push(value.clone());
            self.0.len() as u32 - 1
        })
    }
}

impl<T> Index<u32> for Numbers<T> {
    type Output = T;
    fn index(&self, number: u32) -> &T {
        &self.0[number as usize]
    }
}

/// A message in flight: four bits each for the sender and the receiver, and its number.
pub(crate) type Letter = u32;

fn letter(from: u32, to: u32, message: u32) -> Letter {
    from << 28 | to << 24 | message
}

pub(crate) fn link(letter: Letter) -> (u32, u32) {
    (letter >> 28, letter >> 24 & 15)
}

/// What can happen at a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Event {
    Start,
    Message(Letter),
    /// A wrong message arrives in the place of this one.
    Lie(Letter),
    Request(u32),
    /// Any timer that can expire next.
    Timeout,
    Crash,
    Restart,
}

/// One way in which a node takes an event.
#[derive(Default)]
pub(crate) struct Move {
    pub next: u32,
    pub sent: Box<[Letter]>,
    /// What it shows to the checkers, and the same if its answers are lost. 0: nothing.
    pub notes: [u32; 2],
    /// Whether it changes nothing.
    pub is_idle: bool,
    /// Whether only a crash can follow.
    pub stops: bool,
    pub panics: bool,
    /// The sought facts that it claims: one bit for each.
    pub reaches: u32,
    /// See [`Called::number`].
    pub call: u32,
    pub turns: Box<[Turn]>,
}

/// An entry that a table lacks.
#[derive(Clone, Copy)]
pub(crate) enum Missing {
    Moves(u32, Event),
    Seen(u32, u32),
    Reduced(u32, Unused),
    Later(u32, Time),
}

/// Whether the timers and the disks make no difference any more.
pub(crate) type Unused = [bool; 2];

pub(crate) struct Tables {
    pub model: Model,
    pub scope: Scope,
    /// The first ones have not started.
    pub nodes: Numbers<Node>,
    pub seen: Numbers<Seen>,
    notes: Numbers<Vec<Note>>,
    pub moves: Vec<Move>,
    moves_of: FxHashMap<(u32, Event), Range<u32>>,
    seen_after: FxHashMap<(u32, u32), u32>,
    reduced: FxHashMap<(u32, Unused), u32>,
    later: FxHashMap<(u32, Time), u32>,
}

impl Tables {
    pub(crate) fn new(model: Model, scope: Scope) -> Tables {
        let timing = if scope.is_timely { Timing::Ends } else { Timing::Order };
        Tables {
            nodes: Numbers::starting_with((0..model.nodes).map(|id| Node::new(NodeId(id), timing))),
            seen: Numbers::starting_with([Seen::default()]),
            notes: Numbers::starting_with([Vec::new()]),
            moves: Vec::new(),
            moves_of: FxHashMap::default(),
            seen_after: FxHashMap::default(),
            reduced: FxHashMap::default(),
            later: FxHashMap::default(),
            model,
            scope,
        }
    }

    #[inline]
    pub(crate) fn moves_of(&self, node: u32, event: Event) -> Result<Range<u32>, Missing> {
        self.moves_of.get(&(node, event)).cloned().ok_or(Missing::Moves(node, event))
    }

    #[inline]
    pub(crate) fn seen_after(&self, seen: u32, notes: u32) -> Result<u32, Missing> {
        match notes {
            0 => Ok(seen),
            _ => self.seen_after.get(&(seen, notes)).copied().ok_or(Missing::Seen(seen, notes)),
        }
    }

    pub(crate) fn reduced(&self, node: u32, unused: Unused) -> Result<u32, Missing> {
        self.reduced.get(&(node, unused)).copied().ok_or(Missing::Reduced(node, unused))
    }

    /// A node whose clock shows this time.
    pub(crate) fn later(&self, node: u32, clock: Time) -> Result<u32, Missing> {
        self.later.get(&(node, clock)).copied().ok_or(Missing::Later(node, clock))
    }

    pub(crate) fn reduce(&mut self, number: u32, unused @ [timers, disk]: Unused) -> u32 {
        *self.reduced.entry((number, unused)).or_insert_with(|| {
            let mut node = self.nodes[number].clone();
            // A dead end can be a timer that was not set.
            node.timers.take_if(|_| timers && !self.scope.continues);
            node.time_by(if timers { Timing::Names } else { node.timing });
            node.disk.take_if(|_| disk && (!node.is_down || self.scope.stays_down));
            self.nodes.of(node)
        })
    }

    pub(crate) fn add(&mut self, missing: Missing, calls: &mut Calls) {
        match missing {
            Missing::Moves(node, event) => {
                let first = self.moves.len() as u32;
                self.add_moves(node, event, calls);
                self.moves_of.insert((node, event), first..self.moves.len() as u32);
            }
            Missing::Seen(before, notes) => {
                let mut seen = self.seen[before].clone();
                self.notes[notes].iter().for_each(|note| seen.add(*note, self.model.matching));
                self.seen_after.insert((before, notes), self.seen.of(seen));
            }
            Missing::Reduced(number, unused) => _ = self.reduce(number, unused),
            Missing::Later(number, clock) => {
                let node = Node { clock, ..self.nodes[number].clone() };
                self.later.insert((number, clock), self.nodes.of(node));
            }
        }
    }

    /// The ways in which a node can crash.
    fn crashes(&self, node: &Node) -> Vec<(Node, Happening)> {
        let writes = node.disk.as_ref().map_or(0, |disk| disk.buffer.len());
        let crash = |keeps| {
            let mut node = Node { process: None, is_down: true, ..node.clone() };
            node.timers.iter_mut().for_each(Vec::clear);
            node.disk.as_mut().expect("crashes are left").crash(keeps);
            (node, Happening::Crash { keeps })
        };
        let can_crash = !node.is_down && !self.scope.spared.contains(&node.id);
        (0..=writes)
            .filter(|keeps| can_crash && (self.model.tears || [0, writes].contains(keeps)))
            .map(crash)
            .collect()
    }

    /// Adds all ways in which the node with this number can take an event.
    fn add_moves(&mut self, number: u32, event: Event, calls: &mut Calls) {
        // If the restart is a separate event, a crash calls no handler.
        if event == Event::Crash && !self.scope.restarts_at_once() {
            return self.add_crashes(number);
        }

        // Otherwise each input calls a handler, which may have several results. At a start, the number of earlier
        // crashes stands in for the process.
        for (node, input, events) in self.inputs(&self.nodes[number], event, calls) {
            let is_boot = matches!(input, Input::Boot { .. });
            let process =
                if is_boot { node.disk.as_ref().map(|disk| disk.crashes) } else { node.process };
            let call =
                Call { node: node.id, process: process.unwrap_or(0), clock: node.clock, input };

            // Each result gives two moves: the node's syncs end, or the node stops in one.
            for called in calls.results(&call).iter() {
                for syncs in [true, false] {
                    let turn = |event: &Happening| {
                        let event = event.clone();
                        let draws = called.draws;
                        Turn { node: node.id, event, clock: node.clock, draws, syncs, returns: 0 }
                    };
                    let turns = events.iter().map(turn).collect();
                    self.add_move(number, &node, event, called, turns);
                }
            }
        }
    }

    /// Adds a move for each way in which the node with this number can crash and stay down.
    fn add_crashes(&mut self, number: u32) {
        for (node, event) in self.crashes(&self.nodes[number]) {
            let turn = Turn {
                node: node.id,
                event,
                clock: node.clock,
                draws: 0,
                syncs: false,
                returns: 0,
            };
            let next = self.nodes.of(node);
            self.moves.push(Move { next, turns: [turn].into(), ..Move::default() });
        }
    }

    /// Lists the inputs for which an event stands. Each comes with the node just before the call, and with the events
    /// that name it in an order.
    fn inputs(
        &self,
        node: &Node,
        event: Event,
        calls: &mut Calls,
    ) -> Vec<(Node, Input, Vec<Happening>)> {
        let single = |input, happening| (node.clone(), input, vec![happening]);
        let restart = |node: Node, crash: Option<Happening>| {
            let records = node.disk.as_ref().expect("it stays while a node is down").records();
            let happenings = crash.into_iter().chain([Happening::Boot]).collect();
            (Node { is_down: false, ..node }, Input::Boot { records }, happenings)
        };

        match event {
            // These events start the node. A crash that gets here includes its restart.
            Event::Start => vec![single(Input::Boot { records: Vec::new() }, Happening::Boot)],
            Event::Crash => self
                .crashes(node)
                .into_iter()
                .map(|(node, crash)| restart(node, Some(crash)))
                .collect(),
            Event::Restart => {
                vec![restart(Node { clock: node.clock + RESTART, ..node.clone() }, None)]
            }

            // The other events need a running process.
            _ if node.process.is_none() => Vec::new(),
            Event::Request(client) => {
                vec![single(Input::Request { client }, Happening::Request { client })]
            }
            Event::Timeout => {
                let mut inputs = Vec::new();
                for timer in node.next_timers() {
                    let hash = calls.handlers.hash(Sort::Timer, timer);
                    let mut expired = node.clone();
                    expired.expire(timer);
                    inputs.push((expired, Input::Timer { timer }, vec![Happening::Timer { hash }]));
                }
                inputs
            }
            Event::Message(letter) | Event::Lie(letter) => {
                let is_lie = matches!(event, Event::Lie(_));
                self.arrivals(node, letter, is_lie, calls)
            }
        }
    }

    /// Lists the inputs for a message that arrives. A lie stands for each message into which the true one can be
    /// forged.
    fn arrivals(
        &self,
        node: &Node,
        letter: Letter,
        is_lie: bool,
        calls: &mut Calls,
    ) -> Vec<(Node, Input, Vec<Happening>)> {
        let (from, _) = link(letter);
        let from = NodeId(from);
        let message = letter & 0xff_ffff;
        let hash = calls.handlers.hash(Sort::Message, message);
        let arrives = |message, lie| {
            let happening = Happening::Message { from, hash, stays: false, lie };
            (node.clone(), Input::Message { from, message }, vec![happening])
        };

        if !is_lie {
            return vec![arrives(message, None)];
        }
        let forged = calls.forgeries(&self.model.lies, message, (from, node.id));
        forged.into_iter().map(|(message, lie)| arrives(message, Some(lie))).collect()
    }

    /// Adds the move in which a call has the result `called`. `before` is the number of the node before the event.
    fn add_move(
        &mut self,
        before: u32,
        node: &Node,
        event: Event,
        called: &Called,
        turns: Box<[Turn]>,
    ) {
        // Carry out the effects on a copy of the node.
        let mut node = Node { process: called.process, ..node.clone() };
        let stops = !turns[0].syncs;
        let leaving = node.apply(called, !stops);

        // Find what the move shows to the outside: sought facts, messages, and notes for the checkers.
        let reaches = self.sought_facts(node.id, &leaving);
        let (sent, mut notes) = self.split_outputs(node.id, leaving);
        if stops && !self.is_stop_needed(&node, called, &sent) {
            return;
        }

        let next = self.nodes.of(node);
        let is_idle = next == before && sent.is_empty() && notes.is_empty() && reaches == 0;

        // The checkers get the notes in two forms: as they are, and with the answers lost.
        if let Event::Request(client) = event {
            notes.insert(0, Note::Call { client });
        }
        let unanswered =
            notes.iter().copied().filter(|note| !matches!(note, Note::Reply { .. })).collect();
        let notes = [notes, unanswered].map(|notes| self.notes.of(notes));

        let sent = sent.into();
        let panics = called.process.is_none();
        let call = called.number;
        self.moves.push(Move { next, sent, notes, is_idle, stops, panics, reaches, call, turns });
    }

    /// Returns the sought facts that these outputs claim, with one bit for each.
    fn sought_facts(&self, from: NodeId, outputs: &[&Output]) -> u32 {
        let is_claimed = |sought: &crate::Sought| {
            outputs
                .iter()
                .any(|output| matches!(output, Output::Claim(fact) if sought.is(from, fact)))
        };
        self.scope.sought.iter().rfold(0, |bits, sought| bits << 1 | u32::from(is_claimed(sought)))
    }

    /// Whether the search needs a move that stops in a sync: the node really stops, may crash, and the stop makes a
    /// difference. Otherwise a crash during the sync equals one before or after the step, with lost messages.
    fn is_stop_needed(&self, node: &Node, called: &Called, sent: &[Letter]) -> bool {
        let has_notes = || {
            let (_, notes) = self.split_outputs(node.id, called.outputs.iter().collect());
            !notes.is_empty()
        };
        let can_tear =
            self.model.tears && node.disk.as_ref().is_some_and(|disk| disk.buffer.len() > 1);
        let is_different = !sent.is_empty()
            || has_notes()
            || can_tear
            || !self.model.uses(Reduction::EqualCrashes);

        let has_stopped = node.process != called.process;
        let may_crash = !self.scope.spared.contains(&node.id);
        has_stopped && may_crash && is_different
    }

    /// Splits what leaves a node into messages and notes for the checkers.
    fn split_outputs(&self, from: NodeId, leaving: Vec<&Output>) -> (Vec<Letter>, Vec<Note>) {
        let mut sent = Vec::new();
        let mut notes = Vec::new();
        for output in leaving {
            match *output {
                // A broadcast becomes one message for each other node.
                Output::Send { to, message, .. } => {
                    assert!(message < 1 << 24, "too many different messages");
                    let is_receiver = |node: &u32| match to {
                        Target::One(receiver) => *node == receiver.0,
                        Target::Peers => *node != from.0,
                    };
                    let receivers = (0..self.model.nodes).filter(is_receiver);
                    sent.extend(receivers.map(|receiver| letter(from.0, receiver, message)));
                }

                // The checkers see replies to the clients of the search, the facts that they track, and proposals.
                Output::Reply { client, reply }
                    if (client as usize) < self.model.requests.len() =>
                {
                    notes.push(Note::Reply { client, reply, by: Some(from) });
                }
                Output::Claim(fact) if self.model.tracks(from, &fact) => {
                    notes.push(Note::of(from, fact))
                }
                Output::Propose { hash } => notes.push(Note::Proposal { hash }),
                _ => {}
            }
        }
        (sent, notes)
    }
}
