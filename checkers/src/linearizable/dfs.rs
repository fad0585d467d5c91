//! Depth-first search with dominance: the faster search when many operations crashed and an order exists.
//!
//! Wing and Gong, "Testing and verifying concurrent objects" (1993), with the linked list and the cache of
//! configurations of Lowe, "Testing for linearizability" (2017). There are three additions: crashed operations are
//! optional, equal crashed operations are only counted, and a configuration is dropped if an earlier one can do
//! everything that it can ([`Antichains`]).

use crate::linearizable::space::{START, Space};
use crate::linearizable::timeline::{Antichains, Bits, Point, Timeline, Used, set};

/// A node of the list of calls and returns. Point `i` of the timeline is node `i + 1`, and node 0 is the head.
type ListNode = u32;

/// A state of the service, by its number in the [`Space`].
type State = u32;

/// An operation that the search can execute next. With `n` required operations, a choice below `n` is the required
/// operation with this number. The choice `n + c` is the next unused optional operation of the class `c`. One number
/// encodes both, because the search stores millions of them.
type Choice = u32;

/// A search that can be interrupted and continued.
pub(crate) struct Dfs<'t> {
    timeline: &'t Timeline,
    /// A circular list of the remaining points.
    next: Vec<ListNode>,
    prev: Vec<ListNode>,
    /// The nodes of the call and the return of each required operation.
    nodes: Vec<(ListNode, ListNode)>,
    used: Used,
    state: State,
    frames: Vec<Frame>,
    /// The choices of all frames, one after another.
    choices: Vec<Choice>,
    seen: Antichains<(ListNode, State, Bits)>,
    deepest: Vec<Choice>,
    /// How many choices at the start of `deepest` are still on the current path.
    shared: usize,
    /// The number of required operations on the current path.
    ordered: u64,
    /// The most required operations that were on any path.
    pub max_ordered: u64,
    /// The position of the first return that no path has passed.
    pub front: u64,
    /// Whether to keep the longest path when the search turns back from it. This takes time.
    pub remember: bool,
    /// How many configurations it has visited, including redundant ones.
    pub spent: u64,
}

/// A configuration on the current path.
struct Frame {
    /// Where its choices start, and the next one to try.
    first: usize,
    at: usize,
    /// The choice that led here, and the state before it.
    made: Choice,
    before: State,
}

/// The choice that has led to the first configuration.
const NONE: Choice = Choice::MAX;

impl<'t> Dfs<'t> {
    /// Creates a search in which no operation is executed yet.
    pub(crate) fn new(timeline: &'t Timeline, space: &mut Space<'_>) -> Dfs<'t> {
        // Find the list nodes of the call and the return of each operation, so that executing it can remove both.
        let count = timeline.points.len() as u32;
        let mut nodes = vec![(0, 0); timeline.required.len()];
        for (node, (_, point)) in (1..).zip(&timeline.points) {
            let (Point::Call(number) | Point::Return(number)) = *point;
            let (call_node, return_node) = &mut nodes[number as usize];
            match point {
                Point::Call(_) => *call_node = node,
                Point::Return(_) => *return_node = node,
            }
        }

        // Link all points in order into a circular list, whose head is node 0.
        let mut dfs = Dfs {
            timeline,
            next: (1..=count).chain([0]).collect(),
            prev: [count].into_iter().chain(0..count).collect(),
            nodes,
            used: smallvec::smallvec![0; timeline.classes.len()],
            state: START,

            // The search has visited nothing yet.
            frames: Vec::new(),
            choices: Vec::new(),
            seen: Antichains::default(),
            deepest: Vec::new(),
            shared: 0,
            ordered: 0,
            max_ordered: 0,
            front: 0,
            remember: false,
            spent: 0,
        };
        dfs.enter(NONE, START, space);
        dfs
    }

    /// Continues until it is known whether an order exists, or until `limit` configurations were visited in total.
    pub(crate) fn run(&mut self, space: &mut Space<'_>, limit: u64) -> Option<bool> {
        // An order is found when no call or return is left in the list.
        while self.next[0] != 0 {
            if self.spent >= limit {
                return None;
            }

            // Try the next choice of the current configuration, or turn back if it has none left.
            let Some(frame) = self.frames.last_mut() else { return Some(false) };
            if frame.at == self.choices.len() {
                self.leave();
                continue;
            }
            let choice = self.choices[frame.at];
            frame.at += 1;
            self.take(choice, space);
        }
        Some(true)
    }

    /// Forgets the visited configurations. If the search turns back far, it visits them again.
    pub(crate) fn forget(&mut self) {
        self.seen.clear();
    }

    /// The operations on the longest path, in their order, as indices into the history.
    pub(crate) fn order(&self) -> Vec<usize> {
        let path: Vec<Choice> = self.path().collect();
        let longest = if path.len() > self.deepest.len() { &path } else { &self.deepest };
        let mut used = vec![0; self.timeline.classes.len()];
        let operation = |choice: &Choice| match self.timeline.required.get(*choice as usize) {
            Some(required) => required.index,
            None => {
                let class = *choice as usize - self.timeline.required.len();
                used[class] += 1;
                self.timeline.classes[class].calls[used[class] - 1].1
            }
        };
        longest.iter().map(operation).collect()
    }

    fn path(&self) -> impl Iterator<Item = Choice> {
        self.frames.iter().map(|frame| frame.made).filter(|made| *made != NONE)
    }

    /// Executes the chosen operation, unless it is impossible or changes nothing.
    fn take(&mut self, choice: Choice, space: &mut Space<'_>) {
        let before = self.state;
        match self.timeline.required.get(choice as usize) {
            Some(required) => {
                let Some(state) = space.step(before, required.act) else { return };
                self.state = state;
                self.lift(choice as usize);
            }
            None => {
                let class = choice as usize - self.timeline.required.len();
                let step = space.step(before, self.timeline.classes[class].act);
                let Some(state) = step.filter(|state| *state != before) else { return };
                self.state = state;
                self.used[class] += 1;
            }
        }

        self.enter(choice, before, space);
    }

    /// Enters the current configuration (a state and the executed operations) and lists its choices. `made` is the
    /// choice that led here from the state `before`. It is undone if an earlier configuration makes this one redundant.
    fn enter(&mut self, made: Choice, before: State, space: &mut Space<'_>) {
        self.spent += 1;

        // List the required operations that were called before the first remaining return. Node 0 is the list's head.
        let first = self.choices.len();
        let mut open_slots = self.timeline.no_bits();
        let mut node = self.next[0];
        let mut front = u64::MAX;
        let mut certain = None;
        while node != 0 {
            let (index, point) = self.timeline.points[node as usize - 1];
            let Point::Call(number) = point else {
                front = index;
                break;
            };

            let required = self.timeline.required[number as usize];
            set(&mut open_slots, required.slot);

            // Note the first operation that is possible now and changes nothing. It is a certain choice, because no
            // order needs it later.
            let may_be_certain = required.inert && certain.is_none();
            if may_be_certain && space.step(self.state, required.act).is_some() {
                certain = Some(number);
            }
            self.choices.push(number);
            node = self.next[node as usize];
        }
        self.front = self.front.max(front);

        // Turn back from a redundant configuration. The first remaining return, the state and the open operations
        // identify it.
        let is_new = self.seen.add((node, self.state, open_slots), &self.used);
        if !is_new {
            self.choices.truncate(first);
            self.undo(made, before);
            return;
        }

        // Try a certain choice alone. Otherwise try the required operations first, and then the optional ones.
        match certain {
            Some(number) => {
                self.choices.truncate(first);
                self.choices.push(number);
            }
            None => {
                self.first_returned_first(first);
                self.offer_optional(front);
            }
        }

        self.frames.push(Frame { first, at: first, made, before });
    }

    /// Sorts the choices from this one on by the return of their operations, which is the order of trying them.
    fn first_returned_first(&mut self, first: usize) {
        let nodes = &self.nodes;
        self.choices[first..].sort_unstable_by_key(|number| nodes[*number as usize].1);
    }

    /// Adds a choice for each class that has an unused operation which was called before `front`.
    fn offer_optional(&mut self, front: u64) {
        let required = self.timeline.required.len();
        for (class, (optional, used)) in self.timeline.classes.iter().zip(&self.used).enumerate() {
            if optional.calls.get(*used as usize).is_some_and(|(call, _)| *call < front) {
                self.choices.push((required + class) as Choice);
            }
        }
    }

    /// Returns to the previous configuration.
    fn leave(&mut self) {
        // Keep the path if it is the longest so far. Only the part that differs from the last such path is copied.
        if self.remember && self.frames.len() > self.deepest.len() + 1 {
            self.deepest.truncate(self.shared);
            self.deepest.extend(self.frames[self.shared + 1..].iter().map(|frame| frame.made));
            self.shared = self.deepest.len();
        }
        self.shared = self.shared.min(self.frames.len().saturating_sub(2));

        if let Some(frame) = self.frames.pop() {
            self.choices.truncate(frame.first);
            self.undo(frame.made, frame.before);
        }
    }

    /// Takes back a choice, and returns to the state before it.
    fn undo(&mut self, made: Choice, before: State) {
        self.state = before;
        match made as usize {
            _ if made == NONE => {}
            number if number < self.timeline.required.len() => self.unlift(number),
            optional => self.used[optional - self.timeline.required.len()] -= 1,
        }
    }

    /// Takes the call and the return of an operation out of the list.
    fn lift(&mut self, number: usize) {
        self.ordered += 1;
        self.max_ordered = self.max_ordered.max(self.ordered);
        let (call, ret) = self.nodes[number];
        for node in [call as usize, ret as usize] {
            let prev = self.prev[node];
            let next = self.next[node];
            self.next[prev as usize] = next;
            self.prev[next as usize] = prev;
        }
    }

    /// Puts them back, in reverse order. A lifted node still knows its neighbours.
    fn unlift(&mut self, number: usize) {
        self.ordered -= 1;
        let (call, ret) = self.nodes[number];
        for node in [ret as usize, call as usize] {
            let prev = self.prev[node];
            let next = self.next[node];
            self.next[prev as usize] = node as ListNode;
            self.prev[next as usize] = node as ListNode;
        }
    }
}
