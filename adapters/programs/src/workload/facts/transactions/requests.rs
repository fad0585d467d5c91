//! Finds out when a participant first heard of a transaction.
//!
//! A node may print its vote long after it has sent it, for example if it is paused in between. So a late line alone
//! proves nothing. But a node cannot have voted before any message had named the transaction.

use sim_core::drive::replay::hash_of;
use sim_core::sorted::VecSet;
use sim_core::{NodeId, Time};
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct Requests {
    /// When each node first received each word, by the hash of that word.
    words: BTreeMap<(NodeId, u64), Time>,
    /// The nodes that have voted on a name which no message contained, as in a binary or encrypted protocol.
    opaque: VecSet<NodeId>,
}

fn words(bytes: &[u8]) -> impl Iterator<Item = u64> {
    let all = bytes.split(|byte| !byte.is_ascii_alphanumeric());
    all.filter(|word| !word.is_empty()).map(|word| hash_of(&word))
}

impl Requests {
    pub(crate) fn on_message(&mut self, to: NodeId, bytes: &[u8], now: Time) {
        if !self.opaque.contains(&to) {
            for word in words(bytes) {
                self.words.entry((to, word)).or_insert(now);
            }
        }
    }

    /// The earliest time at which a node that now votes can have received the request. None if its messages do not
    /// show the names of transactions.
    pub(crate) fn arrival(&mut self, node: NodeId, name: &str) -> Option<Time> {
        let mut arrival = Time::ZERO;
        for word in words(name.as_bytes()) {
            match self.words.get(&(node, word)) {
                Some(first) => arrival = arrival.max(*first),
                None => _ = self.opaque.insert(node),
            }
        }
        (!self.opaque.contains(&node)).then_some(arrival)
    }
}
