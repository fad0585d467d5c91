//! Seals: simulated signatures and message authentication codes.
//!
//! The network always tells a receiver the true sender of a message. That is not enough if a node forwards what
//! another one said, for example a client's request or another node's vote. Therefore a process can put a [`Seal`]
//! on a value. Any node that has the value and the seal can check that this process sealed this value.
//!
//! **Seals cannot be forged.** Only the world creates a seal: in the name of the node that requests it
//! ([`Context::seal`](crate::Context::seal)), or of the client that sent a request
//! ([`Context::request_seal`](crate::Context::request_seal)). It has no public constructor, and cannot be read from
//! a file. A Byzantine node can copy seals and show them again, with the same value or with another one. It can put
//! its own seal on any value. It can do nothing else.
//!
//! **Two kinds.** A *signature* is valid for all nodes or for none. A *vector of codes* has one authentication code
//! for each reader. Its author may have made some of them wrong, so it can be valid for some readers only (Castro
//! and Liskov, "Practical Byzantine Fault Tolerance and Proactive Recovery", TOCS 2002; Clement et al.,
//! "Making Byzantine Fault Tolerant Systems Tolerate Byzantine Faults", NSDI 2009, the big MAC attack). A reader
//! that accepts such a vector therefore does not know whether another reader will accept it too.

use crate::drive::replay::hash_of;
use crate::process::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::hash::Hash;

/// How a protocol authenticates messages that nodes forward.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Authentication {
    /// With signatures: if one reader accepts a signature, all do.
    #[default]
    Signatures,
    /// With a vector of message authentication codes (MACs), one for each reader.
    Macs,
}

/// The readers for which the code of a seal is wrong: one bit for each of the first 64 nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Spoiled(pub(crate) u64);

/// Proof that a node or client said something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Seal {
    author: NodeId,
    /// The hash of the value.
    of: u64,
    spoiled: u64,
}

impl Seal {
    pub(crate) fn new(author: NodeId, content: &impl Hash, spoiled: Spoiled) -> Seal {
        Seal { author, of: hash_of(content), spoiled: spoiled.0 }
    }

    /// The claimed author. Use [`Seal::convinces`] to check the claim.
    pub fn author(&self) -> NodeId {
        self.author
    }

    /// Whether this seal proves to `reader` that `author` said `content`.
    pub fn convinces(
        &self,
        reader: NodeId,
        by: Authentication,
        author: NodeId,
        content: &impl Hash,
    ) -> bool {
        let spoiled = match by {
            Authentication::Signatures => self.spoiled != 0,
            Authentication::Macs => reader.index() < 64 && self.spoiled >> reader.index() & 1 == 1,
        };
        self.author == author && !spoiled && self.of == hash_of(content)
    }
}

fn changed_indices(length: usize, draw: u64) -> Vec<usize> {
    let mut indices = Vec::from_iter(0..length);
    let mut rng = crate::random::Rng::named(draw, 0);
    let first = rng.index(length);
    let second = rng.index(length);
    match rng.below(9) {
        _ if length == 0 => {}
        0 => indices.insert(second, first),
        1 => indices[second] = first,
        2 => indices = vec![first; length + rng.index(4)],
        3 => _ = indices.remove(first),
        4 => indices.truncate(first),
        5 => indices.swap(first, second),
        6 => indices.reverse(),
        // Several lies at the same time must not multiply the length without end.
        _ if length > 64 => indices.push(first),
        _ => indices = indices.repeat(2 + rng.index(4)),
    }
    indices
}

/// What a Byzantine node can use to create messages: its own identity, its random numbers and its own signature.
#[derive(Debug)]
pub struct ByzantineNode<'a> {
    pub(crate) id: NodeId,
    pub(crate) nodes: u32,
    pub(crate) rng: &'a mut crate::random::Rng,
}

impl ByzantineNode<'_> {
    /// Its own identity.
    pub fn id(&self) -> NodeId {
        self.id
    }
    /// The number of nodes in the cluster.
    pub fn nodes(&self) -> u32 {
        self.nodes
    }
    /// Its random numbers.
    pub fn rng(&mut self) -> &mut crate::random::Rng {
        self.rng
    }
    /// A list with some elements repeated, dropped or moved. The same `draw` gives the same change, so that several
    /// receivers can get the same false message.
    pub fn change_list<T: Clone>(list: &[T], draw: u64) -> Vec<T> {
        changed_indices(list.len(), draw).into_iter().map(|index| list[index].clone()).collect()
    }
    /// Its own signature on any value.
    pub fn seal(&self, content: &impl Hash) -> Seal {
        Seal::new(self.id, content, Spoiled::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const READER: NodeId = NodeId(2);

    #[test]
    fn a_seal_proves_only_its_own_author_and_content() {
        let seal = Seal::new(NodeId(1), &"yes", Spoiled::default());
        let by = Authentication::Signatures;
        assert!(seal.convinces(READER, by, NodeId(1), &"yes"));
        assert!(!seal.convinces(READER, by, NodeId(1), &"no"));
        assert!(!seal.convinces(READER, by, NodeId(0), &"yes"));
    }

    #[test]
    fn a_vector_of_codes_can_be_valid_for_some_readers_but_a_signature_is_not() {
        let seal = Seal::new(NodeId::client(0), &7, Spoiled(1 << 2));
        let convinces = |reader, by| seal.convinces(reader, by, NodeId::client(0), &7);
        assert!(convinces(NodeId(1), Authentication::Macs));
        assert!(!convinces(READER, Authentication::Macs));
        assert!(!convinces(NodeId(1), Authentication::Signatures));
    }
}
