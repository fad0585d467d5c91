//! The breadth-first search, and the order in which it raises the bounds.

use crate::calls::Calls;
use crate::cluster::{self, Edge, LEFT, NODES, SEEN, Successors};
use crate::tables::{Missing, Tables};
use crate::{Model, Reduction, Scope};
use rayon::prelude::*;
use results::explored::{Bounds, Stage};
use rustc_hash::FxHashSet;
use sim_core::drive::handlers::{Handlers, Sort};
use sim_core::drive::order::{Happening, Order, Turn};
use sim_core::{CompactSort, NodeId, Rng, Time};
use std::collections::VecDeque;

/// The states that one thread expands at a time, and the number of such chunks between two looks at the limits.
const CHUNK: usize = 256;
const BATCH: usize = 32;
/// The known states are in this many tables, so that memory grows in small steps.
const SHARDS: usize = 64;

/// All bounds up to these, the smallest first.
pub fn stages(max: Bounds) -> Vec<Bounds> {
    let mut all = vec![[0; 5]];
    for (index, max) in max.all().into_iter().enumerate() {
        let with = |value| {
            all.iter().map(move |known| {
                std::array::from_fn(|at| if at == index { value } else { known[at] })
            })
        };
        all = (0..=max).flat_map(with).collect();
    }
    // Two events of one kind usually give more states than one each of two kinds.
    all.compact_sort_by_key(|bounds| (bounds.iter().sum::<u8>(), bounds.iter().copied().max()));
    all.into_iter().map(Bounds::of).collect()
}

/// The caller of a search.
pub trait Watch {
    /// Runs these orders with the checkers. Returns the index of the first that fails.
    fn judge(&mut self, orders: &[Order]) -> Option<usize>;
    /// Called from time to time. Returns why the search must stop.
    fn stops(&mut self, stage: &Stage) -> Option<String>;
    /// This order is the first that claims the sought fact at this index.
    fn reaches(&mut self, _index: usize, _order: Order) {}
    /// For tests: gets the hashes of the processes in each state, if all nodes are up.
    fn visitor(&mut self) -> Option<&mut dyn FnMut(Vec<u64>)> {
        None
    }
}

/// Why a stage is not complete.
#[derive(Debug)]
pub enum Ended {
    /// This order fails.
    Fails(Order),
    /// It was stopped for this reason.
    Stopped(String),
}

/// A search. Its stages share the calls of handlers, and what was judged.
pub struct Search {
    calls: Calls,
    known: Known,
}

/// What threads read.
struct Known {
    tables: Tables,
    /// The hashes of the states of this stage.
    visited: [FxHashSet<u64>; SHARDS],
    judged_seen: Marks,
    judged_calls: Marks,
    judged_combinations: FxHashSet<u64>,
    /// Calls, each with a history.
    judged_steps: FxHashSet<(u32, u32)>,
    continued: FxHashSet<u64>,
    /// The sought facts that were claimed, and the bits of the bounds that an event has changed.
    reached: u32,
    spent: u32,
}

#[derive(Default)]
struct Marks(Vec<bool>);

impl Marks {
    fn has(&self, number: u32) -> bool {
        self.0.get(number as usize) == Some(&true)
    }

    fn set(&mut self, number: u32) {
        self.0.resize(self.0.len().max(number as usize + 1), false);
        self.0[number as usize] = true;
    }
}

/// States without an allocation for each.
struct States<T> {
    numbers: Vec<u32>,
    lengths: Vec<(u32, T)>,
}

impl<T: Copy> States<T> {
    const NONE: Self = States { numbers: Vec::new(), lengths: Vec::new() };

    fn push(&mut self, state: &[u32], about: T) {
        self.numbers.extend_from_slice(state);
        self.lengths.push((state.len() as u32, about));
    }

    fn iter(&self) -> impl Iterator<Item = (&[u32], T)> {
        let mut rest = &self.numbers[..];
        self.lengths
            .iter()
            .map_while(move |(length, about)| Some((rest.split_off(..*length as usize)?, *about)))
    }
}

/// The number of a state, and an edge from it.
type Origin = (u32, Edge);

/// The tree of one stage, and the states of its next level with their numbers.
#[derive(Default)]
struct Tree {
    /// The bounds in the first state.
    left: u32,
    origins: Vec<Origin>,
    next: VecDeque<States<u32>>,
}

impl Tree {
    fn add(&mut self, state: &[u32], origin: Origin) {
        if self.next.back().is_none_or(|chunk| chunk.lengths.len() == CHUNK) {
            self.next.back_mut().into_iter().for_each(|full| full.numbers.shrink_to_fit());
            self.next.push_back(States::NONE);
        }
        self.next.back_mut().expect("a chunk").push(state, self.origins.len() as u32);
        self.origins.push(origin);
    }
}

fn hash(state: &[u32]) -> u64 {
    let mix = |hash: u64, word: u64| {
        let product = u128::from(hash ^ word) * 0x9E37_79B9_7F4A_7C15;
        (product >> 64) as u64 ^ product as u64
    };
    let (pairs, rest) = state.as_chunks::<2>();
    let word = |[low, high]: [u32; 2]| u64::from(high) << 32 | u64::from(low);
    let hash = pairs.iter().fold(0x243F_6A88_85A3_08D3, |hash, pair| mix(hash, word(*pair)));
    mix(mix(hash, rest.first().map_or(0, |last| (*last).into())), state.len() as u64)
}

impl Known {
    /// Whether the checkers have not seen this call or this history yet.
    #[inline]
    fn is_unjudged(&self, state: &[u32], edge: Edge) -> bool {
        let step = &self.tables.moves[edge.number()];
        !self.judged_seen.has(state[SEEN])
            || (step.panics || self.tables.model.samples > 0) && !self.judged_calls.has(step.call)
            || self.tables.scope.judges_steps
                && !self.judged_steps.contains(&(step.call, state[SEEN]))
            || step.reaches & !self.reached != 0
    }

    /// Notes what the checkers see in this order, which ends with this edge.
    fn judged(&mut self, state: &[u32], order: Order, edge: Edge, watch: &mut dyn Watch) -> Order {
        let step = &self.tables.moves[edge.number()];
        let scope = &self.tables.scope;
        self.judged_seen.set(state[SEEN]);
        self.judged_calls.set(step.call);
        self.judged_steps.extend(scope.judges_steps.then_some((step.call, state[SEEN])));
        for index in
            (0..scope.sought.len()).filter(|index| (step.reaches & !self.reached) >> index & 1 == 1)
        {
            watch.reaches(index, order.clone());
        }
        self.reached |= step.reaches;
        order
    }

    /// The turn with which a normal run continues from this state, unless one has done so from an equal state.
    fn continuation(&mut self, state: &[u32], key: &mut Vec<u32>) -> Option<Turn> {
        let tables = &mut self.tables;
        if !tables.scope.continues || !cluster::can_continue(tables, state) {
            return None;
        }

        let nodes = &state[NODES..][..tables.model.nodes as usize];
        key.clear();
        key.extend(nodes.iter().map(|node| tables.reduce(*node, [true; 2])).chain([state[SEEN]]));
        let is_new = self.continued.insert(hash(key));
        if !is_new && tables.model.uses(Reduction::EqualContinuations) {
            return None;
        }

        // The run continues at the latest time that any node has reached.
        let clock = nodes.iter().map(|node| tables.nodes[*node].clock).fold(Time::ZERO, Time::max);
        Some(Turn {
            node: NodeId(0),
            event: Happening::Continue { ordered: tables.model.has_streams },
            clock,
            draws: 0,
            syncs: false,
            returns: 0,
        })
    }

    /// Whether the checkers must see these processes with this history, and have not yet.
    fn adds_combination(&mut self, state: &[u32]) -> bool {
        let Tables { model, nodes, .. } = &self.tables;
        let processes = state[NODES..][..model.nodes as usize]
            .iter()
            .map(|node| nodes[*node].process.unwrap_or(u32::MAX));
        model.judges_combinations
            && self
                .judged_combinations
                .insert(hash(&Vec::from_iter(processes.chain([state[SEEN]]))))
    }

    /// Adds the successors that are not known yet. After an error, it has added some of them.
    fn expand(
        &self,
        state: &[u32],
        number: u32,
        next: &mut Vec<u32>,
        new: &mut States<(u64, Origin)>,
    ) -> Result<(), Missing> {
        let found = |state: &[u32], edge| {
            let hash = hash(state);
            if !self.visited[hash as usize % SHARDS].contains(&hash)
                || self.is_unjudged(state, edge)
            {
                new.push(state, (hash, (number, edge)));
            }
        };
        Successors { tables: &self.tables, state, next, found }.all()
    }

    /// The order of events that leads from the first state of the tree through this last edge.
    fn order(&self, tree: &Tree, last: Origin) -> Order {
        let before = |(number, _): &Origin| (*number > 0).then(|| tree.origins[*number as usize]);
        let tables = &self.tables;
        let mut turns = Vec::new();
        let mut seen = 0;
        for (_, edge) in Vec::from_iter(std::iter::successors(Some(last), before)).into_iter().rev()
        {
            // Replay what the checkers see, to find the turn at which each request returns.
            let step = &tables.moves[edge.number()];
            let returned = tables.seen[seen].returned;
            seen = tables.seen_after(seen, step.notes[edge.loses()]).unwrap_or(seen);
            turns.extend_from_slice(&step.turns);
            let turn = turns.last_mut().expect("a move has a turn");
            turn.returns = tables.seen[seen].returned & !returned;
            if let Happening::Message { stays, .. } = &mut turn.event {
                *stays = edge.stays();
            }
        }

        let requests = tables.model.requests.iter().map(|(text, _)| text.clone()).collect();
        Order { requests, byzantine_nodes: tables.model.byzantine_nodes.clone(), turns }
    }
}

impl Search {
    /// Prepares the search of a cluster with this code.
    pub fn new(model: Model, handlers: Box<dyn Handlers>) -> Search {
        Search::within(Scope::default(), model, handlers)
    }

    /// A search with further assumptions and questions.
    pub fn within(scope: Scope, model: Model, handlers: Box<dyn Handlers>) -> Search {
        Search {
            calls: Calls::new(handlers, model.draws.max(1), scope.is_timely),
            known: Known {
                tables: Tables::new(model, scope),
                visited: std::array::from_fn(|_| FxHashSet::default()),
                judged_seen: Marks::default(),
                judged_calls: Marks::default(),
                judged_combinations: FxHashSet::default(),
                judged_steps: FxHashSet::default(),
                continued: FxHashSet::default(),
                reached: 0,
                spent: 0,
            },
        }
    }

    /// For each bound, whether an event of its kind has had an effect.
    pub fn has_used(&self) -> [bool; 5] {
        std::array::from_fn(|index| self.known.spent >> (4 * index) & 15 != 0)
    }

    /// For tests: a random order of at most `length` events. A normal run continues it, if one can.
    pub fn random_order(&mut self, bounds: Bounds, length: u32, rng: &mut Rng) -> Order {
        let Search { known, calls } = self;
        let mut tree = Tree::default();
        let mut state = cluster::first(bounds, known.tables.model.nodes);
        tree.add(&state, Origin::default());

        // Walk from state to state. The first steps only start the nodes, so they do not count.
        while tree.origins.len() as u32 <= length + known.tables.model.nodes {
            let mut options = Vec::new();
            let found = |state: &[u32], edge| options.push((state.to_vec(), edge));
            let successors =
                Successors { tables: &known.tables, state: &state, next: &mut Vec::new(), found };

            // If the tables lack an entry, add it and try the same state again.
            if let Err(missing) = successors.all() {
                known.tables.add(missing, calls);
                continue;
            }
            if options.is_empty() {
                break;
            }

            // Prefer events that cost nothing. Otherwise most orders would use up their bounds at once.
            let is_free = |(next, _): &(Vec<u32>, Edge)| next[LEFT] == state[LEFT];
            let prefers_free = rng.below(2) == 0;
            if prefers_free && options.iter().any(is_free) {
                options.retain(is_free);
            }
            let (next, edge) = options.swap_remove(rng.index(options.len()));
            let parent = tree.origins.len() as u32 - 1;
            tree.add(&next, (parent, edge));
            state = next;
        }

        let mut order = known.order(&tree, tree.origins[tree.origins.len() - 1]);
        order.turns.extend(known.continuation(&state, &mut Vec::new()));
        order
    }

    /// Whether a node or a lie has used random numbers.
    pub fn has_drawn(&self) -> bool {
        self.calls.has_drawn
    }

    /// Searches all states within these bounds. Returns the figures of the search, and why it ended early, if it did.
    pub fn stage(&mut self, bounds: Bounds, watch: &mut dyn Watch) -> (Stage, Option<Ended>) {
        let nodes = self.known.tables.model.nodes;
        let mut stage = Stage::default();
        stage.bounds = bounds;

        // Each stage starts again from the first state, and forgets which states were visited.
        self.known.visited.fill_with(FxHashSet::default);
        let first = cluster::first(bounds, nodes);
        let mut tree = Tree { left: first[LEFT], ..Tree::default() };
        tree.add(&first, Origin::default());

        // Search level by level, so that the first failure has a shortest order.
        for depth in 0_u32.. {
            let mut level = std::mem::take(&mut tree.next);
            if level.is_empty() {
                break;
            }

            // Do not count the first levels, because they only start the nodes.
            stage.depth = depth.saturating_sub(nodes);

            // After each batch, the caller judges the new orders and may stop the search.
            while !level.is_empty() {
                let batch = Vec::from_iter(level.drain(..level.len().min(BATCH)));
                self.show(&batch, watch);
                let orders = self.advance(&batch, &mut tree, watch);
                stage.states = (tree.origins.len() as u64).saturating_sub(nodes.into());

                if let Some(index) = watch.judge(&orders) {
                    return (stage, Some(Ended::Fails(orders[index].clone())));
                }
                if let Some(why) = watch.stops(&stage) {
                    return (stage, Some(Ended::Stopped(why)));
                }
                if stage.states > 4_000_000_000 {
                    let why = "it has reached 4 billion states".to_owned();
                    return (stage, Some(Ended::Stopped(why)));
                }
            }
        }

        stage.is_complete = true;
        (stage, None)
    }

    /// Adds the successors of these states to the tree. Returns the orders that the checkers must see.
    fn advance(
        &mut self,
        batch: &[States<u32>],
        tree: &mut Tree,
        watch: &mut dyn Watch,
    ) -> Vec<Order> {
        let Search { known, calls } = self;

        // Expand the chunks in parallel. Threads cannot add to the tables, so they return the states that need more.
        let expanded = batch.par_iter().map(|chunk| {
            let mut new = States::NONE;
            let mut next = Vec::new();
            let mut lacking = Vec::new();
            for (state, number) in chunk.iter() {
                let result = known.expand(state, number, &mut next, &mut new);
                if result.is_err() {
                    lacking.push((state, number));
                }
            }
            (new, lacking)
        });

        // Merge the results in the order of the chunks, so that they do not depend on the number of threads.
        let mut orders = Vec::new();
        let mut next = Vec::new();
        for (mut new, lacking) in expanded.collect::<Vec<_>>() {
            // Complete the tables for the states that the threads could not expand.
            for (state, number) in lacking {
                while let Err(missing) = known.expand(state, number, &mut next, &mut new) {
                    known.tables.add(missing, calls);
                }
            }

            for (state, (hash, origin)) in new.iter() {
                // Add a state that was not visited yet, and note which bounds the search has used.
                let is_new = known.visited[hash as usize % SHARDS].insert(hash);
                if is_new {
                    tree.add(state, origin);
                    known.spent |= state[LEFT] ^ tree.left;
                }

                // Pass an order to the checkers if it shows them something new, or is one of the first samples.
                let (_, edge) = origin;
                let is_early = tree.origins.len() as u64 <= known.tables.model.samples;
                let is_sample = is_new && (known.adds_combination(state) || is_early);
                if is_sample || known.is_unjudged(state, edge) {
                    orders.push(known.judged(state, known.order(tree, origin), edge, watch));
                }

                // Also pass an order that continues from the state as a normal run, to look for a dead end.
                if is_new && let Some(turn) = known.continuation(state, &mut next) {
                    let mut order = known.order(tree, origin);
                    order.turns.push(turn);
                    orders.push(order);
                }
            }
        }
        orders
    }

    fn show(&self, batch: &[States<u32>], watch: &mut dyn Watch) {
        let (Some(visit), tables) = (watch.visitor(), &self.known.tables) else { return };
        let hash = |node: &u32| {
            Some(self.calls.handlers.hash(Sort::Process, tables.nodes[*node].process?))
        };
        let nodes = batch
            .iter()
            .flat_map(States::iter)
            .map(|(state, _)| &state[NODES..][..tables.model.nodes as usize]);
        nodes.filter_map(|nodes| nodes.iter().map(hash).collect()).for_each(visit);
    }
}
