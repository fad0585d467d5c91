//! The graph of dependencies between transactions: Adya's direct serialization graph, with sessions and real time.
//!
//! Some rules create many dependencies at once. A transaction that read the end of a list came before all
//! transactions whose appends it did not see. A transaction that ended came before all that started later. To keep
//! the graph linear in the size of the history, extra nodes, called carriers, bundle these dependencies. An edge
//! enters a carrier, and edges of the kind [`Kind::Through`] lead on from it.

use crate::serializable::anomaly::Stage;
use crate::serializable::known::{At, Known};
use crate::serializable::transaction::Status;
use petgraph::graph::{DiGraph, NodeIndex};
use std::collections::BTreeMap;

/// Why one transaction came before another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The later one replaced a value that the earlier one wrote.
    WriteWrite,
    /// The later one read a value that the earlier one wrote.
    WriteRead,
    /// The later one replaced a value that the earlier one read: an anti-dependency.
    ReadWrite,
    /// The later one followed in the same session.
    Process,
    /// The earlier one had ended when the later one started.
    RealTime,
    /// The rest of a dependency that leads through a carrier.
    Through,
}

impl Kind {
    /// The first stage that uses this kind.
    pub(crate) fn stage(self) -> Stage {
        match self {
            Kind::Process => Stage::Process,
            Kind::RealTime => Stage::RealTime,
            _ => Stage::Data,
        }
    }
}

/// A dependency, and the steps of the two transactions that cause it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Edge {
    pub kind: Kind,
    pub basis: Basis,
    /// The read or write in the earlier transaction.
    pub before: u32,
    /// The read or write in the later transaction. [`NO_STEP`] until the edge reaches it.
    pub after: u32,
}

/// How a dependency is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Basis {
    Shown,
    /// The later append is missing from what was read.
    Unseen,
    /// It follows from one possible order of the writes.
    Assumed,
}

pub(crate) const NO_STEP: u32 = u32::MAX;

impl Edge {
    /// A dependency that starts at a step.
    pub(crate) fn from(step: At, kind: Kind, basis: Basis) -> Edge {
        Edge { kind, basis, before: step.micro, after: NO_STEP }
    }

    fn plain(kind: Kind) -> Edge {
        Edge { kind, basis: Basis::Shown, before: NO_STEP, after: NO_STEP }
    }
}

/// The graph. Its first nodes are the transactions, in the order of the history.
pub(crate) struct Graph {
    pub edges: DiGraph<(), Edge>,
    pub transactions: usize,
}

impl Graph {
    /// A graph without edges.
    pub(crate) fn new(transactions: usize) -> Graph {
        let mut edges = DiGraph::with_capacity(transactions, transactions);
        for _ in 0..transactions {
            edges.add_node(());
        }
        Graph { edges, transactions }
    }

    /// A step of one transaction came before a step of another.
    pub(crate) fn link(&mut self, from: At, to: At, kind: Kind, basis: Basis) {
        self.add(from.txn, to.txn, Edge { after: to.micro, ..Edge::from(from, kind, basis) });
    }

    /// A transaction never comes before itself.
    fn add(&mut self, from: u32, to: u32, edge: Edge) {
        if from != to {
            self.edges.add_edge(NodeIndex::new(from as usize), NodeIndex::new(to as usize), edge);
        }
    }

    fn carrier(&mut self) -> u32 {
        self.edges.add_node(()).index() as u32
    }

    /// Each source came before each target other than itself. The targets are sorted and unique.
    ///
    /// If a source is also a target, it must not reach itself. So the targets form two chains, one from each end.
    /// Such a source enters one chain below its own index, and the other chain above it.
    pub(crate) fn fan(&mut self, sources: &[(u32, Edge)], targets: &[At]) {
        // With few sources or few targets, direct edges are cheaper than carriers.
        if sources.len().min(targets.len()) <= 2 {
            for (source, edge) in sources {
                for target in targets {
                    self.add(*source, target.txn, Edge { after: target.micro, ..*edge });
                }
            }
            return;
        }

        let up = self.chain(targets.iter());
        let mut down = self.chain(targets.iter().rev());
        down.reverse();
        for (source, edge) in sources {
            match targets.binary_search_by_key(source, |target| target.txn) {
                Err(_) => self.add(*source, down[0], *edge),
                Ok(index) => {
                    if index > 0 {
                        self.add(*source, up[index - 1], *edge);
                    }
                    if let Some(above) = down.get(index + 1) {
                        self.add(*source, *above, *edge);
                    }
                }
            }
        }
    }

    /// Creates a carrier for each target. It leads to the target and to the previous carrier.
    fn chain<'t>(&mut self, targets: impl Iterator<Item = &'t At>) -> Vec<u32> {
        let mut chain: Vec<u32> = Vec::new();
        for target in targets {
            let carrier = self.carrier();
            let through = Edge::plain(Kind::Through);
            self.add(carrier, target.txn, Edge { after: target.micro, ..through });
            if let Some(last) = chain.last() {
                self.add(carrier, *last, through);
            }
            chain.push(carrier);
        }
        chain
    }

    /// Adds the order of each session. A transaction with an unknown end may have taken effect later, so it is left
    /// out.
    pub(crate) fn sessions(&mut self, known: &Known<'_>) {
        let mut last = BTreeMap::<u32, u32>::new();
        for txn in by_index(known, |txn| known.transactions[txn as usize].call) {
            let transaction = &known.transactions[txn as usize];
            if let Some(before) = last.get(&transaction.process) {
                let ended = known.transactions[*before as usize].ret < transaction.call;
                if ended {
                    self.add(*before, txn, Edge::plain(Kind::Process));
                }
            }
            if transaction.status == Status::Ok {
                last.insert(transaction.process, txn);
            }
        }
    }

    /// Transactions that had ended came before those that started later. This is a chain of instants, one after each
    /// group of returns. A transaction that returns leads to the next instant, and the last instant leads to the
    /// transactions that are called next.
    pub(crate) fn real_time(&mut self, known: &Known<'_>) {
        let returned = |txn: &u32| known.transactions[*txn as usize].status == Status::Ok;
        let ret = |txn: u32| known.transactions[txn as usize].ret;
        let mut returns = by_index(known, ret).into_iter().filter(returned).peekable();
        let mut instant: Option<u32> = None;

        for txn in by_index(known, |txn| known.transactions[txn as usize].call) {
            let call = known.transactions[txn as usize].call;
            if returns.peek().is_some_and(|next| ret(*next) < call) {
                let next = self.carrier();
                if let Some(before) = instant.replace(next) {
                    self.add(before, next, Edge::plain(Kind::Through));
                }
                while let Some(ended) = returns.next_if(|ended| ret(*ended) < call) {
                    self.add(ended, next, Edge::plain(Kind::RealTime));
                }
            }
            if let Some(instant) = instant {
                self.add(instant, txn, Edge::plain(Kind::Through));
            }
        }
    }
}

/// The committed transactions, sorted by a position.
fn by_index(known: &Known<'_>, index: impl Fn(u32) -> u64) -> Vec<u32> {
    let all = 0..known.transactions.len() as u32;
    let mut committed: Vec<u32> = all.filter(|txn| known.committed[*txn as usize]).collect();
    committed.sort_by_key(|txn| index(*txn));
    committed
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::Rng;
    use std::collections::BTreeSet;

    /// The transactions that a transaction precedes, by edges that may lead through carriers.
    fn after(graph: &Graph, from: u32) -> BTreeSet<u32> {
        let mut found = BTreeSet::new();
        let mut open = vec![NodeIndex::new(from as usize)];
        while let Some(node) = open.pop() {
            for next in graph.edges.neighbors(node) {
                match next.index() < graph.transactions {
                    true => drop(found.insert(next.index() as u32)),
                    false => open.push(next),
                }
            }
        }
        found
    }

    #[test]
    fn a_fan_leads_each_source_to_each_target_but_itself() {
        let edge = Edge::plain(Kind::ReadWrite);
        for seed in 0..2_000 {
            let mut rng = Rng::named(1, seed);
            let size = 1 + rng.below(12) as u32;
            let mut draw = || (0..size).filter(|_| rng.below(2) == 0).collect::<Vec<u32>>();
            let sources = draw();
            let targets = draw();
            let mut graph = Graph::new(size as usize);
            let from: Vec<_> = sources.iter().map(|source| (*source, edge)).collect();
            let to: Vec<_> = targets.iter().map(|target| At { txn: *target, micro: 0 }).collect();
            graph.fan(&from, &to);
            for source in sources {
                let mut expected = targets.iter().copied().collect::<BTreeSet<_>>();
                expected.remove(&source);
                assert_eq!(after(&graph, source), expected, "{source} of {from:?} to {to:?}");
            }
            assert!(graph.edges.node_count() <= 3 * size as usize);
        }
    }
}
