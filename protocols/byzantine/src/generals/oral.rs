//! Oral messages, OM(m): section 3 of the paper.
//!
//! This is the paper's recursion as a data structure. A tree stores every order that a general received under
//! the path by which it arrived, as in "exponential information gathering" (Bar-Noy, Dolev, Dwork and Strong,
//! 1987). The subtree below a path corresponds to the call OM(m − k) in which the last general of the path is
//! the commander.

use super::Order;
use super::bugs::{Bug, Bugs};
use serde::Serialize;
use sim_core::NodeId;
use smallvec::SmallVec;
use std::collections::BTreeMap;
use std::fmt;

/// The generals that an order has passed, the commander first.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Path(SmallVec<[NodeId; 4]>);

impl Path {
    /// The path of an order that comes directly from the commander.
    pub fn of(commander: NodeId) -> Path {
        Path([commander].into_iter().collect())
    }
    /// This path with another general at its end.
    #[must_use]
    pub fn then(&self, next: NodeId) -> Path {
        let mut path = self.clone();
        path.0.push(next);
        path
    }
    /// This path without its last general.
    #[must_use]
    pub fn without_last(&self) -> Path {
        Path(self.0[..self.0.len().saturating_sub(1)].into())
    }
    /// Number of generals on the path.
    pub fn len(&self) -> usize {
        self.0.len()
    }
    /// Whether the path is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
    /// Whether this general is on the path.
    pub fn contains(&self, node: NodeId) -> bool {
        self.0.contains(&node)
    }
    /// The last general on the path.
    pub fn last(&self) -> Option<NodeId> {
        self.0.last().copied()
    }
    /// The generals on the path, in order.
    pub fn generals(&self) -> &[NodeId] {
        &self.0
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, node) in self.0.iter().enumerate() {
            write!(f, "{}{node}", if index == 0 { "" } else { "-" })?;
        }
        Ok(())
    }
}

/// All paths of this length that start at the commander and do not contain `me`.
pub fn paths(length: usize, commander: NodeId, me: NodeId, generals: u32) -> Vec<Path> {
    let mut paths = vec![Path::of(commander)];
    for _ in 1..length {
        let on = |path: Path| {
            let next = (0..generals).map(NodeId);
            let next = next.filter(|next| *next != me && !path.contains(*next));
            next.map(|next| path.then(next)).collect::<Vec<Path>>()
        };
        paths = paths.into_iter().flat_map(on).collect();
    }
    paths
}

/// What a general needs to know for his decision.
#[derive(Clone, Copy, Debug)]
pub struct Council {
    /// The general that decides.
    pub me: NodeId,
    /// The commander of the battle.
    pub commander: NodeId,
    /// Number of generals.
    pub generals: u32,
    /// Length of the longest paths: m + 1.
    pub depth: usize,
    /// Planted bugs.
    pub bugs: Bugs,
}

/// The orders that a general received, by path.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Tree(BTreeMap<Path, Order>);

impl Tree {
    /// Stores an order that arrived by this path. Only the first one counts.
    pub fn hear(&mut self, path: Path, order: Order) {
        self.0.entry(path).or_insert(order);
    }

    /// The order that arrived by this path, if one did.
    pub fn heard(&self, path: &Path) -> Option<Order> {
        self.0.get(path).copied()
    }

    /// The order to obey.
    pub fn decide(&self, council: &Council) -> Order {
        if council.bugs.on(Bug::OmFlatVote) {
            // In the last round, all others report what they heard before. The general adds what he heard
            // himself.
            let of = |length| paths(length, council.commander, council.me, council.generals);
            let all = of(council.depth).into_iter().chain(of(council.depth - 1));
            return majority(all.map(|path| self.heard(&path).unwrap_or_default()));
        }
        self.resolve(&Path::of(council.commander), council).unwrap_or_default()
    }

    /// The result of OM with the last general of the path as its commander. It is the majority among the order that
    /// this lieutenant received himself and the results for the other lieutenants (step 3).
    fn resolve(&self, path: &Path, council: &Council) -> Option<Order> {
        let skips = council.bugs.on(Bug::OmMissingSkipped);
        let own = self.heard(path).or((!skips).then(Order::default));
        if path.len() == council.depth {
            return own;
        }
        let others = (0..council.generals).map(NodeId);
        let others = others.filter(|other| *other != council.me && !path.contains(*other));
        let mut values: SmallVec<[Order; 16]> =
            others.filter_map(|other| self.resolve(&path.then(other), council)).collect();
        if !council.bugs.on(Bug::OmMajorityWithoutOwn) {
            values.extend(own);
        }
        if path.len() > 1 && council.bugs.on(Bug::OmCommanderInSubmajority) {
            values.extend(self.heard(&Path::of(council.commander)));
        }
        Some(majority(values.into_iter()))
    }
}

impl fmt::Display for Tree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let heard: Vec<String> =
            self.0.iter().map(|(path, order)| format!("{order} by {path}")).collect();
        f.write_str(if heard.is_empty() { "nothing" } else { "" })?;
        f.write_str(&heard.join(", "))
    }
}

/// The order of more than half of the values; "retreat" if they are tied.
fn majority(values: impl Iterator<Item = Order>) -> Order {
    let mut attack = 0;
    let mut retreat = 0;
    for value in values {
        match value {
            Order::Attack => attack += 1,
            Order::Retreat => retreat += 1,
        }
    }
    if attack > retreat { Order::Attack } else { Order::Retreat }
}
