//! Finds a serial order with the graph, and checks it by executing the transactions in that order. This proves that a
//! history is serializable, even if the graph misses some dependencies.

use crate::serializable::graph::Graph;
use crate::serializable::known::Known;
use crate::serializable::transaction::{Micro, Status, Transaction};
use petgraph::Direction;
use petgraph::graph::NodeIndex;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

/// The search tries at most this many orders for each committed transaction whose reads are unknown.
const TRIES: usize = 64;

/// An assumption: all these transactions come before this one.
type Guess = (Vec<usize>, usize);

/// An order of the committed transactions in which each of them reads what it read in the history. None if the graph
/// has a cycle, or if the orders that were tried do not explain the reads.
///
/// For lists, every order that the graph allows explains the reads. For registers, only some do. So among the
/// transactions that can come next, those that overwrite no register come first, then those that replace what they
/// have read, and last those that write without reading.
///
/// A transaction without an answer does not show which values it replaced. If it is in the wrong place, the search
/// tries the other places.
pub fn serial_order(known: &Known<'_>, graph: &Graph) -> Option<Vec<usize>> {
    let all = known.transactions.iter().zip(&known.committed);
    let unanswered = all.filter(|(one, committed)| **committed && one.status != Status::Ok).count();
    // Each alternative has the number of guesses that it builds on.
    let (mut guesses, mut alternatives) = (Vec::new(), Vec::new());
    for _ in 0..=unanswered * TRIES {
        if let Some(order) = topological(known, graph, &guesses) {
            let mut state = State::default();
            let wrong = order.iter().find_map(|txn| state.wrong_read(&known.transactions[*txn]));
            let Some(wrong) = wrong else { return Some(order) };
            let ways = separate_chains(known, &order, wrong.key())?;
            alternatives.extend(ways.into_iter().map(|guess| (guesses.len(), guess)));
        }
        let (kept, guess) = alternatives.pop()?;
        guesses.truncate(kept);
        guesses.push(guess);
    }
    None
}

/// A *chain* starts with the initial state of a register or with a transaction without an answer. It includes all that
/// read one of its values. Returns the ways to put the first two chains that overlap one after the other. None if the
/// register has other writes without a read.
fn separate_chains(known: &Known<'_>, order: &[usize], key: &str) -> Option<Vec<Guess>> {
    let mut starts = BTreeMap::from([(None, None)]);
    let (mut members, mut current, mut overlap) = (Vec::new(), None, None);
    for &txn in order {
        let Transaction { micros, status, .. } = &known.transactions[txn];
        let steps = || micros.iter().filter(|micro| micro.key() == key);
        let start = match steps().find(|micro| *status == Status::Ok || micro.written().is_some()) {
            None => continue,
            Some(Micro::Register { seen, .. }) => *starts.get(seen)?,
            Some(_) if *status == Status::Ok => return None,
            Some(_) => Some(*current.insert(txn)),
        };
        overlap = overlap.or((start != current).then_some((start, current)));
        starts.extend(steps().filter_map(Micro::written).map(|value| (Some(value), start)));
        members.push((start, txn));
    }
    let guess = |(first, second): (Option<usize>, Option<usize>)| {
        let chain = members.iter().filter(|(start, _)| *start == first);
        Some((chain.map(|(_, txn)| *txn).collect(), second?))
    };
    let (older, newer) = overlap?;
    Some([(newer, older), (older, newer)].into_iter().filter_map(guess).collect())
}

fn topological(known: &Known<'_>, graph: &Graph, guesses: &[Guess]) -> Option<Vec<usize>> {
    let edges = &graph.edges;
    let incoming = |node| edges.edges_directed(node, Direction::Incoming).count();
    let mut before: Vec<usize> = edges.node_indices().map(incoming).collect();
    let mut guessed = BTreeMap::<usize, Vec<usize>>::new();
    for (earlier, later) in guesses {
        before[*later] += earlier.len();
        earlier.iter().for_each(|txn| guessed.entry(*txn).or_default().push(*later));
    }
    let leave = |node: usize, before: &mut [usize], free: &mut Vec<usize>| {
        let certain = edges.neighbors(NodeIndex::new(node)).map(NodeIndex::index);
        for next in certain.chain(guessed.get(&node).into_iter().flatten().copied()) {
            before[next] -= 1;
            if before[next] == 0 {
                free.push(next);
            }
        }
    };
    let mut free: Vec<usize> = (0..before.len()).filter(|node| before[*node] == 0).collect();
    let mut ready = BinaryHeap::new();
    let mut order = Vec::new();
    loop {
        while let Some(node) = free.pop() {
            match known.transactions.get(node) {
                Some(one) => ready.push(Reverse((rank(one), one.call, node))),
                None => leave(node, &mut before, &mut free),
            }
        }
        let Some(Reverse((_, _, node))) = ready.pop() else { break };
        if known.committed[node] {
            order.push(node);
        }
        leave(node, &mut before, &mut free);
    }
    before.iter().all(|left| *left == 0).then_some(order)
}

/// How much a transaction can disturb the reads of others: 0, 1 or 2.
fn rank(transaction: &Transaction) -> u8 {
    let mut read = BTreeSet::new();
    let mut rank = 0;
    for micro in &transaction.micros {
        match micro {
            Micro::Register { key, .. } => {
                read.insert(key);
            }
            Micro::Write { key, .. } => rank = rank.max(if read.contains(key) { 1 } else { 2 }),
            _ => {}
        }
    }
    rank
}

/// A database that executes one transaction after another.
#[derive(Default)]
struct State<'h> {
    lists: BTreeMap<&'h str, Vec<i64>>,
    registers: BTreeMap<&'h str, i64>,
}

impl<'h> State<'h> {
    /// Executes a transaction. Returns its first read that does not match.
    fn wrong_read(&mut self, transaction: &'h Transaction) -> Option<&'h Micro> {
        let told = transaction.status == Status::Ok;
        let mut matches = |micro: &'h Micro| match micro {
            Micro::Append { key, value } => {
                self.lists.entry(key).or_default().push(*value);
                true
            }
            Micro::Write { key, value } => {
                self.registers.insert(key, *value);
                true
            }
            Micro::List { key, seen } => {
                !told || self.lists.get(key.as_str()).map_or(&[][..], Vec::as_slice) == seen
            }
            Micro::Register { key, seen } => {
                !told || self.registers.get(key.as_str()).copied() == *seen
            }
        };
        transaction.micros.iter().find(|&micro| !matches(micro))
    }
}
