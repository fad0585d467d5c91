//! Signed messages, SM(m): section 4 of the paper.

use super::bugs::{Bug, Bugs};
use super::{General, Order};
use serde::Serialize;
use sim_core::{Authentication, ByzantineNode, Context, NodeId, Seal, VecMap};
use smallvec::SmallVec;
use std::fmt;

/// An order with the signatures of the commander and of all generals that forwarded it (section 4).
///
/// Each signature covers the order and all earlier signatures, so no signature can be removed from the middle
/// of the chain.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Signed {
    battle: u64,
    order: Order,
    chain: SmallVec<[Seal; 4]>,
}

impl fmt::Debug for Signed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let chain: Vec<String> = self.chain.iter().map(|seal| seal.author().to_string()).collect();
        write!(f, "signed {} : {} in battle {}", self.order, chain.join(" : "), self.battle)
    }
}

impl Signed {
    /// A new order of the commander.
    pub(super) fn given(battle: u64, order: Order, ctx: &Context<General>) -> Signed {
        let seal = ctx.seal(&(battle, order, &[] as &[Seal]));
        Signed { battle, order, chain: [seal].into_iter().collect() }
    }

    /// This order with one more signature.
    pub(super) fn countersigned(&self, ctx: &Context<General>) -> Signed {
        let mut on = self.clone();
        on.chain.push(ctx.seal(&(self.battle, self.order, self.chain.as_slice())));
        on
    }

    /// The battle.
    pub fn battle(&self) -> u64 {
        self.battle
    }
    /// The order.
    pub fn order(&self) -> Order {
        self.order
    }
    /// The generals that have signed it, the commander first.
    pub fn authors(&self) -> Vec<NodeId> {
        self.chain.iter().map(Seal::author).collect()
    }
    /// Number of signatures.
    pub fn chain_len(&self) -> usize {
        self.chain.len()
    }
    /// Whether this general has signed it.
    pub fn passed(&self, general: NodeId) -> bool {
        self.chain.iter().any(|seal| seal.author() == general)
    }

    /// Whether all signatures are valid and from different generals, the first one is the commander's, and
    /// the reader has not signed it.
    pub fn is_valid(&self, reader: NodeId, commander: NodeId) -> bool {
        let by = Authentication::Signatures;
        let links = self.chain.iter().enumerate();
        let sealed = links.clone().all(|(index, seal)| {
            let content = (self.battle, self.order, &self.chain[..index]);
            seal.convinces(reader, by, seal.author(), &content)
        });
        let distinct = links.clone().all(|(index, seal)| {
            !self.chain[..index].iter().any(|before| before.author() == seal.author())
        });
        let first = self.chain.first().map(Seal::author);
        sealed && distinct && first == Some(commander) && !self.passed(reader)
    }

    /// A different order, signed by a traitorous commander. No other general can create one.
    pub(super) fn ordered_anew(&self, byzantine: &ByzantineNode<'_>) -> Option<Signed> {
        let is_own = self.chain.len() == 1 && self.chain[0].author() == byzantine.id();
        let battle = self.battle;
        let order = self.order.reversed();
        let seal = byzantine.seal(&(battle, order, &[] as &[Seal]));
        is_own.then(|| Signed { battle, order, chain: [seal].into_iter().collect() })
    }

    /// The order with a changed chain, in which the traitor's own signatures are valid.
    pub(super) fn rearranged(&self, byzantine: &mut ByzantineNode<'_>) -> Signed {
        let mut chain = SmallVec::<[Seal; 4]>::new();
        // Each signature covers all before it, so a long chain is slow.
        let longest = 2 * byzantine.nodes() as usize;
        for seal in ByzantineNode::change_list(&self.chain, byzantine.rng().bits())
            .into_iter()
            .take(longest)
        {
            let own = byzantine.seal(&(self.battle, self.order, chain.as_slice()));
            chain.push(if seal.author() == byzantine.id() { own } else { seal });
        }
        Signed { chain, ..*self }
    }

    /// The opposite order with the signatures of the other generals, which are then invalid, and a valid
    /// signature of the traitor at the end.
    pub(super) fn altered(&self, byzantine: &ByzantineNode<'_>) -> Signed {
        let mut forged = self.clone();
        forged.order = self.order.reversed();
        forged.chain.pop();
        forged.chain.push(byzantine.seal(&(forged.battle, forged.order, forged.chain.as_slice())));
        forged
    }
}

/// The paper's Vᵢ: the correctly signed orders that a general has received. Each is stored as it first
/// arrived, with its round.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Orders {
    known: VecMap<Order, (u32, Signed)>,
    first: Option<Order>,
}

impl Orders {
    /// Stores an order that arrived in a round. An order that is already known is ignored and not forwarded.
    pub(super) fn hear(&mut self, signed: Signed, round: u32) {
        self.first.get_or_insert(signed.order);
        self.known.entry(signed.order).or_insert((round, signed));
    }

    /// The orders that were new in a round.
    pub(super) fn new_in(&self, round: u32) -> Vec<Signed> {
        let known = self.known.values().filter(|(of, _)| *of == round);
        known.map(|(_, signed)| signed.clone()).collect()
    }

    /// All known orders (the paper's V).
    pub(super) fn all(&self) -> impl Iterator<Item = Order> + '_ {
        self.known.keys().copied()
    }

    /// The order to obey (the paper's choice(V)): the only known order, or "retreat" if there is none or
    /// several.
    pub(super) fn choice(&self, bugs: Bugs) -> Order {
        if bugs.on(Bug::SmChoiceByArrival) {
            return self.first.unwrap_or_default();
        }
        match self.known.len() {
            1 => self.first.unwrap_or_default(),
            _ => Order::Retreat,
        }
    }
}

impl fmt::Display for Orders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let heard: Vec<String> =
            self.known.values().map(|(_, signed)| format!("{signed:?}")).collect();
        f.write_str(if heard.is_empty() { "nothing" } else { "" })?;
        f.write_str(&heard.join(", "))
    }
}
