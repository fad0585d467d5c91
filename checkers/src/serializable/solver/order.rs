//! A topological order that is kept while edges are added and removed (Pearce and Kelly, 2006).

use std::collections::VecDeque;

/// Where an event probably belongs, as a position in the history.
#[derive(Clone, Copy)]
pub(crate) enum Hint {
    /// As early as its predecessors allow, but not before this position.
    From(u64),
    /// As late as its successors allow, but not after this position.
    By(u64),
}

/// Calls its argument with each edge.
pub(crate) type Edges<'e> = &'e dyn Fn(&mut dyn FnMut(u32, u32));

/// For each node a list of numbers, all in one vector.
pub(crate) struct Lists {
    starts: Vec<u32>,
    items: Vec<u32>,
}

impl Lists {
    pub(crate) fn new(nodes: usize, edges: Edges<'_>) -> Lists {
        let mut starts = vec![0; nodes + 1];
        edges(&mut |node, _| starts[node as usize] += 1);
        (0..nodes).for_each(|node| starts[node + 1] += starts[node]);
        let mut items = vec![0; starts[nodes] as usize];
        edges(&mut |node, item| {
            starts[node as usize] -= 1;
            items[starts[node as usize] as usize] = item;
        });
        Lists { starts, items }
    }

    pub(crate) fn of(&self, node: u32) -> &[u32] {
        &self.items[self.starts[node as usize] as usize..self.starts[node as usize + 1] as usize]
    }
}

const NONE: u32 = u32::MAX;
const FORWARD: usize = 0;
const BACKWARD: usize = 1;

/// An edge that the search has added. The indices of the arrays are the directions.
struct Added {
    leads_to: [u32; 2],
    /// The next edge in the list of the same node.
    next: [u32; 2],
    label: u32,
}

/// The nodes on a path, and the labels of its added edges.
#[derive(Default)]
pub(crate) struct Path {
    pub nodes: Vec<u32>,
    pub labels: Vec<u32>,
}

pub(crate) struct Order {
    /// The position of each node.
    pub indices: Vec<u32>,
    /// How many edges the searches have followed.
    pub work: usize,
    /// The edges that cannot be removed, for each direction.
    fixed: Vec<Lists>,
    added: Vec<Added>,
    /// For each node and direction, its newest added edge.
    newest: Vec<[u32; 2]>,
    /// For each node: the last search that reached it, from which node, and by which label.
    reached: Vec<(u32, u32, u32)>,
    searches: u32,
}

/// Sorts the nodes topologically. Returns none if the edges have a cycle. `waits` has a zero for each node, and is used
/// to count its predecessors that are not sorted yet.
fn sort_topologically(after: &Lists, waits: &mut [u32]) -> Option<Vec<u32>> {
    for node in &after.items {
        waits[*node as usize] += 1;
    }

    let nodes = waits.len();
    let mut sorted: Vec<u32> =
        (0..nodes as u32).filter(|node| waits[*node as usize] == 0).collect();
    for index in 0..nodes {
        for next in after.of(*sorted.get(index)?) {
            waits[*next as usize] -= 1;
            if waits[*next as usize] == 0 {
                sorted.push(*next);
            }
        }
    }
    Some(sorted)
}

/// Gives each node a time near its hint, so that no edge leads back in time. `sorted` is a topological order.
fn assign_times(hints: Vec<Hint>, after: &Lists, sorted: &[u32]) -> Vec<u64> {
    // Backwards, give each node the latest time that its own deadline and those of its successors allow.
    let mut times = vec![u64::MAX; hints.len()];
    for &node in sorted.iter().rev() {
        let own = if let Hint::By(time) = hints[node as usize] { time } else { u64::MAX };
        times[node as usize] =
            after.of(node).iter().fold(own, |time, next| time.min(times[*next as usize]));
    }

    // Forwards, move a node with a start time as early as that time and its predecessors allow.
    let mut earliest = vec![0; hints.len()];
    for &node in sorted {
        let at = node as usize;
        if let Hint::From(own) = hints[at] {
            times[at] = times[at].min(earliest[at].max(own));
        }
        for &next in after.of(node) {
            earliest[next as usize] = times[at].max(earliest[next as usize]);
        }
    }
    times
}

impl Order {
    /// The order that is closest to the hints. None if the edges have a cycle.
    pub(crate) fn new(hints: Vec<Hint>, edges: Edges<'_>) -> Option<Order> {
        // `indices` serves as the counters of the sort first, to save memory.
        let after = Lists::new(hints.len(), edges);
        let mut indices = vec![0; hints.len()];
        let mut sorted = sort_topologically(&after, &mut indices)?;

        // No edge leads back in time, so a stable sort by time keeps the order topological.
        let times = assign_times(hints, &after, &sorted);
        sorted.sort_by_key(|node| times[*node as usize]);
        for (node, index) in sorted.iter().zip(0..) {
            indices[*node as usize] = index;
        }

        let (added, newest, reached) = Default::default();
        Some(Order { indices, work: 0, fixed: vec![after], added, newest, reached, searches: 0 })
    }

    pub(crate) fn index(&self, node: u32) -> u32 {
        self.indices[node as usize]
    }

    /// All nodes in their order.
    pub(crate) fn sorted(&self) -> Vec<u32> {
        let mut nodes = vec![0; self.indices.len()];
        self.indices.iter().zip(0..).for_each(|(index, node)| nodes[*index as usize] = node);
        nodes
    }

    /// The number of added edges.
    pub(crate) fn added(&self) -> usize {
        self.added.len()
    }

    /// Adds an edge, and returns the nodes that had to move. If it would close a cycle, returns the rest of that.
    pub(crate) fn add(&mut self, from: u32, to: u32, label: u32) -> Result<Vec<u32>, Path> {
        self.prepare();

        // If the edge leads backwards, the nodes that lead to `from` and those that follow `to` share out their places
        // again.
        let mut moved = Vec::new();
        if self.index(from) >= self.index(to) {
            let mut later = self.search(to, from, FORWARD, usize::MAX)?;
            moved = self.search(from, to, BACKWARD, usize::MAX)?;
            for nodes in [&mut moved, &mut later] {
                nodes.sort_unstable_by_key(|node| self.indices[*node as usize]);
            }
            moved.append(&mut later);
            let mut free: Vec<u32> = moved.iter().map(|node| self.index(*node)).collect();
            free.sort_unstable();
            moved
                .iter()
                .zip(free)
                .for_each(|(node, position)| self.indices[*node as usize] = position);
        }

        // Link the edge into the lists of both its ends.
        let index = self.added.len() as u32;
        let next = [(from, FORWARD), (to, BACKWARD)].map(|(node, direction)| {
            std::mem::replace(&mut self.newest[node as usize][direction], index)
        });
        self.added.push(Added { leads_to: [to, from], next, label });
        Ok(moved)
    }

    /// Removes all but this many added edges. The order stays valid.
    pub(crate) fn truncate(&mut self, added: usize) {
        for Added { leads_to: [to, from], next, .. } in self.added.drain(added..).rev() {
            self.newest[from as usize][FORWARD] = next[FORWARD];
            self.newest[to as usize][BACKWARD] = next[BACKWARD];
        }
    }

    /// A path between two nodes, if a search of at most `max` nodes finds one.
    pub(crate) fn path(&mut self, from: u32, to: u32, max: usize) -> Option<Path> {
        self.prepare();
        self.search(from, to, FORWARD, max).err()
    }

    /// Most large histories need no search, and so no memory for it.
    fn prepare(&mut self) {
        if let [after] = &self.fixed[..] {
            let nodes = self.indices.len();
            let edges = |add: &mut dyn FnMut(u32, u32)| {
                (0..nodes as u32)
                    .for_each(|from| after.of(from).iter().for_each(|to| add(*to, from)));
            };
            self.fixed.push(Lists::new(nodes, &edges));
            (self.newest, self.reached) = (vec![[NONE; 2]; nodes], vec![(0, NONE, NONE); nodes]);
        }
    }

    /// Finds about `max` nodes that `start` reaches before the position of `goal`. Fails with the path if it reaches
    /// the goal. Added edges are tried last, so that the path depends on few decisions.
    fn search(
        &mut self,
        start: u32,
        goal: u32,
        direction: usize,
        max: usize,
    ) -> Result<Vec<u32>, Path> {
        self.searches += 1;
        let bound = self.index(goal);
        let is_inside =
            |index: u32| if direction == FORWARD { index <= bound } else { index >= bound };

        // `visit` records a node, unless it is out of bounds or already visited, and says whether it is the goal.
        let mut found = Vec::new();
        let mut visit = |found: &mut Vec<u32>, node: u32, from: u32, label: u32| {
            let (last_search, ..) = self.reached[node as usize];
            let is_new = is_inside(self.indices[node as usize]) && last_search != self.searches;
            if is_new {
                self.reached[node as usize] = (self.searches, from, label);
                found.push(node);
            }
            self.work += 1;
            is_new && node == goal
        };

        let mut next = 0;
        let mut deferred = VecDeque::from([(start, NONE, NONE)]);
        while found.len() < max {
            // Follow an added edge only when the fixed edges of all found nodes are used up.
            let Some(&node) = found.get(next) else {
                let Some((node, from, label)) = deferred.pop_front() else { break };
                let is_goal = visit(&mut found, node, from, label);
                if is_goal {
                    return Err(self.path_to(goal));
                }
                continue;
            };
            next += 1;

            // Follow the fixed edges of the node, and put its added edges off until later.
            for &other in self.fixed[direction].of(node) {
                let is_goal = visit(&mut found, other, node, NONE);
                if is_goal {
                    return Err(self.path_to(goal));
                }
            }
            let mut edge = self.newest[node as usize][direction];
            while let Some(added) = self.added.get(edge as usize) {
                deferred.push_back((added.leads_to[direction], node, added.label));
                edge = added.next[direction];
            }
        }
        Ok(found)
    }

    fn path_to(&self, mut node: u32) -> Path {
        let mut path = Path::default();
        while node != NONE {
            let (_, from, label) = self.reached[node as usize];
            path.nodes.push(node);
            path.labels.extend((label != NONE).then_some(label));
            node = from;
        }
        path
    }
}
