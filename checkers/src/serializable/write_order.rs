//! Turns the dependencies and the open order of the writes into a problem for the solver.
//!
//! In a serial order, each transaction is one event. Under snapshot isolation it is two: it reads at its start, and
//! writes at its commit (as in PolySI: Huang and others, VLDB 2023). A chain of writes lasts from its first write to
//! the last read of its last value, and no two chains of a key may overlap.

use crate::serializable::anomaly::Level;
use crate::serializable::graph::{Basis, Graph, Kind};
use crate::serializable::known::{At, Known};
use crate::serializable::meter::Meter;
use crate::serializable::solver::{self, Hint, Order, Solution, Span};
use crate::serializable::transaction::Status;
use crate::serializable::witness::Event;
use petgraph::visit::EdgeRef;

/// Writes to one key that follow each other directly.
pub(crate) struct Chain {
    /// Whether it starts with the initial state. It may then have no writes.
    pub is_initial: bool,
    /// The last write of each transaction.
    pub writes: Vec<At>,
    /// The reads of its last value.
    pub readers: Vec<At>,
}

/// The events of a history at one level, and the dependencies between them.
pub(crate) struct Problem<'p> {
    known: &'p Known<'p>,
    graph: &'p Graph,
    level: Level,
    /// The number of events for each node of the graph.
    layers: u32,
    hints: Vec<Hint>,
    /// The edges of the events that only mark the ends of chains.
    marks: Vec<(u32, u32)>,
    spans: Vec<Span>,
    chains: Vec<&'p Chain>,
}

pub(crate) enum Outcome {
    /// An order of the committed transactions.
    Ordered(Vec<Event>),
    /// The known dependencies have a cycle that the level forbids.
    Cyclic,
    /// Every order of the writes of these transactions has such a cycle.
    Conflict(Vec<usize>),
}

impl<'p> Problem<'p> {
    /// Creates the problem for one level. `open` has, for each key, the chains of writes whose order is unknown.
    pub(crate) fn new(
        known: &'p Known<'p>,
        graph: &'p Graph,
        level: Level,
        open: &'p [Vec<Chain>],
    ) -> Self {
        // With snapshots, a transaction has two events: its start and its commit. Otherwise both are one.
        let layers = if level.has_snapshots() { 2 } else { 1 };
        let hints = vec![Hint::From(0); graph.edges.node_count() * layers as usize];
        let (marks, spans, chains) = Default::default();
        let mut problem = Problem { known, graph, level, layers, hints, marks, spans, chains };

        // Real time suggests where the events of each transaction belong.
        for (transaction, txn) in known.transactions.iter().zip(0..) {
            let writes = transaction.micros.iter().any(|micro| micro.written().is_some());
            let [start, commit] = problem.events(txn).map(|event| event as usize);
            // Without known reads, a transaction needs no time between its start and its commit.
            problem.hints[start] = if transaction.status == Status::Ok {
                Hint::From(transaction.call)
            } else {
                Hint::By(transaction.ret)
            };
            if writes {
                problem.hints[commit] = Hint::By(transaction.ret);
            }
        }

        // The weaker levels allow any order of the chains.
        if level >= Level::SnapshotIsolation {
            for (chains, group) in open.iter().zip(0..) {
                problem.add_key(chains, group);
            }
        }
        problem
    }

    /// The start and the commit of a transaction. A carrier has two events in the same way.
    fn events(&self, node: u32) -> [u32; 2] {
        [node * self.layers, node * self.layers + self.layers - 1]
    }

    fn mark(&mut self) -> u32 {
        self.hints.push(Hint::From(0));
        self.hints.len() as u32 - 1
    }

    fn add_key(&mut self, chains: &'p [Chain], group: u32) {
        let origin = self.mark();
        for chain in chains {
            let first = chain.writes.first().map(|write| self.events(write.txn));
            self.marks.extend(first.map(|[start, _]| (origin, start)));
            let written = chain.writes.last().map_or(origin, |write| self.events(write.txn)[1]);
            let mut read = written;
            if !chain.readers.is_empty() {
                read = self.mark();
                self.marks.push((written, read));
                for reader in &chain.readers {
                    self.marks.push((self.events(reader.txn)[0], read));
                }
            }
            // The next writer starts after the last commit, and commits after the last read.
            let ends = if self.layers == 2 { [written, read] } else { [read; 2] };
            let starts = first.filter(|_| !chain.is_initial).unwrap_or([origin; 2]);
            self.spans.push(Span { group, starts, ends });
            self.chains.push(chain);
        }
    }

    fn edges(&self, add: &mut dyn FnMut(u32, u32)) {
        for edge in self.graph.edges.edge_references() {
            let [from, to] =
                [edge.source(), edge.target()].map(|node| self.events(node.index() as u32));
            match edge.weight().kind {
                Kind::WriteRead if self.level < Level::ReadCommitted => {}
                Kind::ReadWrite if self.level < Level::SnapshotIsolation => {}
                kind if kind.stage() > self.level.stage() => {}
                Kind::ReadWrite => add(from[0], to[1]),
                Kind::Through => {
                    (0..self.layers as usize).for_each(|layer| add(from[layer], to[layer]))
                }
                _ => add(from[1], to[0]),
            }
        }
        for txn in (0..self.graph.transactions as u32).filter(|_| self.layers == 2) {
            let [start, commit] = self.events(txn);
            add(start, commit);
        }
        self.marks.iter().for_each(|(from, to)| add(*from, *to));
    }

    /// Finds an order of the transactions, or those that have none. None if the meter ended the search.
    pub(crate) fn solve(mut self, meter: &Meter<'_>) -> Option<Outcome> {
        // The solver starts from an order of the known dependencies, so these must have no cycle.
        meter.spend(self.graph.edges.edge_count())?;
        let hints = std::mem::take(&mut self.hints);
        let Some(order) = Order::new(hints, &|add| self.edges(add)) else {
            return Some(Outcome::Cyclic);
        };

        // Translate the events of the solution back into committed transactions.
        match solver::solve(order, &self.spans, meter)? {
            Solution::Order(events) => {
                let ordered = events.iter().filter_map(|event| self.describe_event(*event));
                Some(Outcome::Ordered(ordered.collect()))
            }
            Solution::Conflict { events, spans } => {
                let on_cycles = events.iter().filter_map(|event| self.transaction_of(*event));
                let writes = spans.iter().flat_map(|span| &self.chains[*span as usize].writes);
                let writers = writes.map(|write| write.txn as usize);
                Some(Outcome::Conflict(on_cycles.chain(writers).collect()))
            }
        }
    }

    /// The committed transaction to which an event of the solver belongs, if there is one.
    fn transaction_of(&self, event: u32) -> Option<usize> {
        let txn = (event / self.layers) as usize;
        self.known.committed.get(txn).is_some_and(|committed| *committed).then_some(txn)
    }

    /// Translates an event of the solver into the start or the commit of a committed transaction.
    fn describe_event(&self, event: u32) -> Option<Event> {
        let layer = event % self.layers;
        let txn = self.transaction_of(event)?;
        Some(Event { txn, starts: layer == 0, commits: layer + 1 == self.layers })
    }
}

/// Adds the dependencies that follow if the writes have this order.
pub(crate) fn assume(graph: &mut Graph, open: &[Vec<Chain>], order: &[Event]) {
    /// A chain gets edges to this many later ones, so that a short cycle can skip those between.
    const LATER: usize = 16;
    let mut indices = vec![0; graph.transactions];
    order.iter().enumerate().for_each(|(index, event)| indices[event.txn] = index);

    for chains in open {
        let mut chains: Vec<&Chain> = chains.iter().collect();
        chains.sort_by_key(|chain| {
            (!chain.is_initial).then(|| indices[chain.writes[0].txn as usize])
        });
        for (at, chain) in chains.iter().enumerate() {
            for next in chains[at + 1..].iter().take(LATER).map(|later| later.writes[0]) {
                if let Some(last) = chain.writes.last() {
                    graph.link(*last, next, Kind::WriteWrite, Basis::Assumed);
                }
                for read in &chain.readers {
                    graph.link(*read, next, Kind::ReadWrite, Basis::Assumed);
                }
            }
        }
    }
}
