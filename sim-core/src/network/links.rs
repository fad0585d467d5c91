//! The messages that a fault affects, selected by link and kind, and what it does to them.

use super::Sent;
use crate::foreign::is_kind;
use crate::time::{Chance, SpanRange};

/// A set of addresses. Nodes come before clients.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AddressSet(Vec<u64>);

impl AddressSet {
    pub(crate) fn of(addresses: impl IntoIterator<Item = usize>) -> Self {
        let mut set = AddressSet::default();
        for address in addresses {
            if set.0.len() <= address / 64 {
                set.0.resize(address / 64 + 1, 0);
            }
            set.0[address / 64] |= 1 << (address % 64);
        }
        set
    }
    #[inline]
    pub(crate) fn has(&self, address: usize) -> bool {
        self.0.get(address / 64).is_some_and(|word| word >> (address % 64) & 1 == 1)
    }
}

/// The messages that a fault affects.
#[derive(Clone, Debug)]
pub(crate) struct Traffic {
    pub links: LinkSet,
    /// The kinds of message. None: all kinds, and messages from and to clients.
    pub kinds: Option<Vec<usize>>,
}

impl Traffic {
    pub(super) fn has(&self, sent: &Sent) -> bool {
        let is_of_kind = match (&self.kinds, sent.kind) {
            (None, _) => true,
            (Some(kinds), Some(kind)) => kinds.iter().any(|wanted| is_kind(*wanted, kind)),
            (Some(_), None) => false,
        };
        is_of_kind && self.links.has(sent.from, sent.to)
    }
}

impl From<LinkSet> for Traffic {
    fn from(links: LinkSet) -> Traffic {
        Traffic { links, kinds: None }
    }
}

/// The links that a fault affects.
#[derive(Clone, Debug)]
pub(crate) enum LinkSet {
    All,
    Of(AddressSet),
    Between { groups: Vec<AddressSet>, one_way: bool },
}

impl LinkSet {
    pub(super) fn has(&self, from: usize, to: usize) -> bool {
        match self {
            LinkSet::All => true,
            LinkSet::Of(nodes) => nodes.has(from) || nodes.has(to),
            LinkSet::Between { groups, .. }
                if groups.iter().any(|group| group.has(from) && group.has(to)) =>
            {
                false
            }
            LinkSet::Between { groups, one_way: true } => {
                groups[0].has(from) && groups[1..].iter().any(|group| group.has(to))
            }
            LinkSet::Between { groups, one_way: false } => {
                groups.iter().any(|group| group.has(from))
                    && groups.iter().any(|group| group.has(to))
            }
        }
    }
}

/// What a fault does to the messages on its links.
#[derive(Clone, Debug)]
pub(crate) enum LinkFault {
    Cut,
    Hold,
    Loss(Chance),
    Delay(SpanRange),
    Duplicate(Chance, Option<SpanRange>),
    Reorder(Chance, SpanRange),
    Corrupt(Chance),
}
