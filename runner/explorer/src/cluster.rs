//! The state of the cluster, and its successors.
//!
//! A state is a list of numbers: what is left of the bounds, what the checkers have seen, each node, and the messages
//! in flight, sorted by link. A message can stay in flight for ever, which stands for its loss.
//! In a timely search, no time passes while a message is in flight.

use crate::Reduction;
use crate::tables::{Event, Letter, Missing, Move, Tables, link};
use results::explored::Bounds;
use sim_core::{NodeId, Time};

pub(crate) const LEFT: usize = 0;
pub(crate) const SEEN: usize = 1;
pub(crate) const NODES: usize = 2;

/// One unit of each bound in the first number. The last one counts the nodes that have not started.
const OPERATION: u32 = 1;
const TIMEOUT: u32 = 1 << 4;
const CRASH: u32 = 1 << 8;
const DUPLICATE: u32 = 1 << 12;
const LIE: u32 = 1 << 16;
const START: u32 = 1 << 20;

fn has(state: &[u32], unit: u32) -> bool {
    state[LEFT] & (15 * unit) != 0
}

/// A move with the choices of the network.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Edge(u32);

impl Edge {
    /// Packs the number of a move, 1 if its answers are lost, and whether its message can arrive again.
    #[inline]
    fn new(number: u32, loses: u32, stays: bool) -> Edge {
        Edge(number << 2 | loses << 1 | u32::from(stays))
    }

    pub(crate) fn number(self) -> usize {
        (self.0 >> 2) as usize
    }

    /// Whether its message can arrive again.
    pub(crate) fn stays(self) -> bool {
        self.0 & 1 == 1
    }

    /// 1 if its answers are lost.
    pub(crate) fn loses(self) -> usize {
        (self.0 >> 1 & 1) as usize
    }
}

pub(crate) fn first(bounds: Bounds, nodes: u32) -> Vec<u32> {
    let left = bounds.all().into_iter().rfold(nodes, |left, bound| left << 4 | u32::from(bound));
    [left, 0].into_iter().chain(0..nodes).collect()
}

/// Whether a normal run can continue from this state, after the loss of its messages.
pub(crate) fn can_continue(tables: &Tables, state: &[u32]) -> bool {
    let Tables { model, scope, nodes: all, .. } = tables;
    let (nodes, flight) = state[NODES..].split_at(model.nodes as usize);
    let is_lossy = !model.has_streams && !scope.is_timely;
    flight.iter().all(|letter| is_lossy && link(*letter).0 != link(*letter).1)
        && nodes
            .iter()
            .all(|node| all[*node].process.is_some() || all[*node].is_down && scope.stays_down)
}

/// Finds the successors of one state.
pub(crate) struct Successors<'a, F> {
    pub tables: &'a Tables,
    pub state: &'a [u32],
    pub next: &'a mut Vec<u32>,
    pub found: F,
}

impl<F: FnMut(&[u32], Edge)> Successors<'_, F> {
    /// Reports each successor of the state. Fails if the tables lack an entry that this needs.
    pub(crate) fn all(mut self) -> Result<(), Missing> {
        let state = self.state;
        let model = &self.tables.model;

        // Starts cannot influence each other, so one order of them is enough.
        if has(state, START) {
            return self.event(model.nodes - state[LEFT] / START, Event::Start, START, None);
        }

        // Messages can always arrive. The other events need a bound that is not used up.
        self.messages()?;
        if has(state, OPERATION) || has(state, DUPLICATE) {
            self.requests()?;
        }
        for (event, unit) in [(Event::Timeout, TIMEOUT), (Event::Crash, CRASH)] {
            if has(state, unit) {
                (0..model.nodes).try_for_each(|node| self.event(node, event, unit, None))?;
            }
        }

        for node in 0..model.nodes {
            if self.is_down(node) && !self.tables.scope.stays_down {
                self.restart(node)?;
            }
        }
        Ok(())
    }

    /// The messages that were sent to a node just now arrive after its restart, or they are lost.
    fn restart(&mut self, node: u32) -> Result<(), Missing> {
        self.event(node, Event::Restart, 0, None)?;
        let (nodes, flight) = self.state.split_at(NODES + self.tables.model.nodes as usize);
        let others = flight.iter().filter(|letter| link(**letter).1 != node);
        let state = &Vec::from_iter(nodes.iter().chain(others).copied());
        let found: &mut dyn FnMut(&[u32], Edge) = &mut self.found;
        Successors { tables: self.tables, state, next: self.next, found }.event(
            node,
            Event::Restart,
            0,
            None,
        )
    }

    fn is_down(&self, node: u32) -> bool {
        !self.tables.scope.restarts_at_once()
            && self.tables.nodes[self.state[NODES + node as usize]].is_down
    }

    /// In a timely search: the latest time of the next timeout.
    fn horizon(&self) -> Time {
        let (nodes, flight) = self.state[NODES..].split_at(self.tables.model.nodes as usize);
        let is_quiet = flight.iter().all(|letter| self.is_down(link(*letter).1));
        let nodes = nodes.iter().map(|node| &self.tables.nodes[*node]);
        nodes
            .map(|node| if is_quiet { node.deadline() } else { node.clock })
            .fold(Time::NEVER, Time::min)
    }

    /// Lets each message in flight arrive: as it is or as a lie, and with or without a copy that stays in flight.
    fn messages(&mut self) -> Result<(), Missing> {
        let state = self.state;
        let model = &self.tables.model;
        let mut last = None;
        for (index, &letter) in state.iter().enumerate().skip(NODES + model.nodes as usize) {
            // Of the messages with the same rank, only the first can arrive.
            if last.replace(self.rank(letter)) == Some(self.rank(letter)) {
                continue;
            }

            let (from, to) = link(letter);
            let lies =
                has(state, LIE) && from != to && model.byzantine_nodes.contains(&NodeId(from));
            for &(event, cost) in
                &[(Event::Message(letter), 0), (Event::Lie(letter), LIE)][..=usize::from(lies)]
            {
                self.event(to, event, cost, Some(index))?;
                if has(state, DUPLICATE) && !self.is_ordered(letter) {
                    self.event(to, event, cost + DUPLICATE, None)?;
                }
            }
        }
        Ok(())
    }

    fn requests(&mut self) -> Result<(), Missing> {
        let state = self.state;
        let model = &self.tables.model;
        let called = self.tables.seen[state[SEEN]].called;
        for (client, (_, first)) in (0..).zip(&model.requests) {
            let cost = if called >> client & 1 == 1 { DUPLICATE } else { OPERATION };
            for node in (0..model.nodes).filter(|_| has(state, cost)) {
                if cost == DUPLICATE || first.contains(&NodeId(node)) {
                    self.event(node, Event::Request(client), cost, None)?;
                }
            }
        }
        Ok(())
    }

    /// The messages of a node to itself do not cross the network.
    fn is_ordered(&self, letter: Letter) -> bool {
        self.tables.model.has_streams || link(letter).0 == link(letter).1
    }

    /// Of the messages with the same rank, only the first can arrive.
    fn rank(&self, letter: Letter) -> u32 {
        if self.is_ordered(letter) { letter | 0xff_ffff } else { letter }
    }

    /// Reports the successors for each way in which a node can take an event. The event uses up `cost` of the bounds.
    /// `arrives` is the index of the message that leaves the network.
    fn event(
        &mut self,
        node: u32,
        event: Event,
        cost: u32,
        arrives: Option<usize>,
    ) -> Result<(), Missing> {
        let tables = self.tables;
        let state = self.state;
        let is_timely = tables.scope.is_timely;

        // Note whether the arrival lets other messages or time proceed, and whether the message can arrive again.
        let frees_link = arrives.is_some_and(|index| is_timely || self.is_ordered(state[index]));
        let stays = arrives.is_none() && matches!(event, Event::Message(_) | Event::Lie(_));

        for number in tables.moves_of(state[NODES + node as usize], event)? {
            let step = &tables.moves[number as usize];

            // Skip an event without an effect, because it only takes possibilities away.
            let may_repeat = cost == OPERATION && has(state, DUPLICATE);
            let is_useless = step.is_idle
                && !frees_link
                && !may_repeat
                && tables.model.uses(Reduction::IdleEvents);

            // Also skip a timer that is not due yet in a timely search, and a stop in a sync if no crash can follow.
            let is_early = is_timely
                && event == Event::Timeout
                && tables.nodes[step.next].clock > self.horizon();
            let is_stuck = step.stops && !has(&[state[LEFT] - cost], CRASH);
            if is_useless || is_early || is_stuck {
                continue;
            }

            self.build_next(node, event, step, cost, arrives)?;

            // Report the successor. Report a second one in which the answers are lost, if the client may ask again.
            let [with_answers, without_answers] = step.notes;
            let may_lose = with_answers != without_answers && has(self.next, DUPLICATE);
            for loses in 0..1 + u32::from(may_lose) {
                self.next[SEEN] = tables.seen_after(state[SEEN], step.notes[loses as usize])?;
                (self.found)(self.next, Edge::new(number, loses, stays));
            }
        }
        Ok(())
    }

    /// Writes the state after one move of a node into `next`, except for what the checkers have seen.
    #[inline]
    fn build_next(
        &mut self,
        node: u32,
        event: Event,
        step: &Move,
        cost: u32,
        arrives: Option<usize>,
    ) -> Result<(), Missing> {
        let tables = self.tables;
        let state = self.state;

        // A state lists the bounds that are left, what the checkers have seen, the nodes, and the messages in flight.
        let node_index = NODES + node as usize;
        let first_message = NODES + tables.model.nodes as usize;

        // The event uses up its bound, and changes one node.
        self.next.clear();
        self.next.extend_from_slice(state);
        self.next[LEFT] = state[LEFT] - cost;
        self.next[node_index] = step.next;

        // Remove the message that has arrived, and those that a crash loses.
        if let Some(index) = arrives {
            self.next.remove(index);
        }
        if event == Event::Crash {
            self.lose_messages_of(node);
        }

        // Drop all messages when time passes in a timely search. It passes only if they are for nodes that are down.
        if tables.scope.is_timely
            && event == Event::Timeout
            && tables.nodes[step.next].clock > tables.nodes[state[node_index]].clock
        {
            self.next.truncate(first_message);
        }

        // Add the sent messages, except those for a node that stays down. Keep them sorted, so that equal states are
        // equal lists.
        for &letter in &step.sent {
            let (_, receiver) = link(letter);
            let is_lost = tables.scope.stays_down && self.is_down(receiver);
            if !is_lost {
                let rank = self.rank(letter);
                let index = self.next[first_message..].partition_point(|other| *other <= rank);
                self.next.insert(first_message + index, letter);
            }
        }

        if matches!(event, Event::Timeout | Event::Crash | Event::Start | Event::Restart) {
            self.update_nodes(tables.nodes[step.next].clock, cost)?;
        }
        Ok(())
    }

    fn lose_messages_of(&mut self, crashed: u32) {
        let flight = NODES + self.tables.model.nodes as usize;
        self.next.truncate(flight);
        for &letter in &self.state[flight..] {
            let (from, to) = link(letter);
            let is_lost = self.is_ordered(letter) && [from, to].contains(&crashed)
                || to == crashed && !self.tables.scope.restarts_at_once();
            self.next.extend((!is_lost).then_some(letter));
        }
    }

    /// Lets the clocks of a timely search agree, and forgets what the remaining bounds cannot use.
    fn update_nodes(&mut self, clock: Time, cost: u32) -> Result<(), Missing> {
        let tables = self.tables;
        let unused = [TIMEOUT, CRASH].map(|unit| !has(self.next, unit));
        let reduces = !has(self.next, cost) && tables.model.uses(Reduction::UnusedParts);
        for node in &mut self.next[NODES..][..tables.model.nodes as usize] {
            if tables.scope.is_timely {
                *node = tables.later(*node, clock)?;
            }
            if reduces {
                *node = tables.reduced(*node, unused)?;
            }
        }
        Ok(())
    }
}
