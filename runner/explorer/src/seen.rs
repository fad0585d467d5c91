//! What the checkers of facts and histories have seen. Two orders of events with the same value get the same verdict.

use sim_core::{Fact, NodeId};
use std::collections::BTreeSet;

/// Something that a step shows to the checkers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Note {
    Claim(Option<NodeId>, Fact),
    Call {
        client: u32,
    },
    Proposal {
        hash: u64,
    },
    /// Without a node after the client has accepted it.
    Reply {
        client: u32,
        reply: u32,
        by: Option<NodeId>,
    },
}

impl Note {
    /// A fact without the parts on which no verdict depends.
    pub(crate) fn of(node: NodeId, fact: Fact) -> Note {
        match fact {
            Fact::Decides { slot, value, state, .. } => {
                Note::Claim(None, Fact::Decides { slot, epoch: 0, value, state })
            }
            Fact::Installs { .. } | Fact::Executes { .. } => Note::Claim(None, fact),
            _ => Note::Claim(Some(node), fact),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Seen {
    /// The clients that have called their operation, and those that have its reply: one bit for each.
    pub called: u32,
    pub returned: u32,
    /// A call comes with the operations that had returned before it. A history has no other order.
    notes: BTreeSet<(Note, u32)>,
}

/// Whether a set with one bit for each client contains this client.
fn has_client(set: u32, client: u32) -> bool {
    set >> client & 1 == 1
}

impl Seen {
    /// Records a claim, a proposal, a call or a reply. `matching` nodes must give a client the same reply.
    pub(crate) fn add(&mut self, note: Note, matching: u32) {
        // Each note is stored with the set of requests that had returned before it, if that matters.
        match note {
            Note::Claim(..) => {
                self.notes.insert((note, 0));
            }
            Note::Proposal { .. } => {
                self.notes.insert((note, self.returned));
            }

            // A repeated call adds nothing, and neither does a reply that no client waits for.
            Note::Call { client } if !has_client(self.called, client) => {
                self.called |= 1 << client;
                self.notes.insert((note, self.returned));
            }
            Note::Reply { client, reply, .. }
                if has_client(self.called & !self.returned, client) =>
            {
                self.notes.insert((note, 0));
                self.return_if_matched(client, reply, matching);
            }
            Note::Call { .. } | Note::Reply { .. } => {}
        }
    }

    /// Lets a request return if it has enough equal replies. After that, it does not matter which nodes sent them.
    fn return_if_matched(&mut self, client: u32, reply: u32, matching: u32) {
        let reply_in = |(note, _): &(Note, u32)| match *note {
            Note::Reply { client: to, reply, .. } if to == client => Some(reply),
            _ => None,
        };
        let equal = self.notes.iter().filter(|seen| reply_in(seen) == Some(reply)).count();
        if equal as u32 >= matching {
            self.returned |= 1 << client;
            self.notes.retain(|seen| reply_in(seen).is_none());
            self.notes.insert((Note::Reply { client, reply, by: None }, 0));
        }
    }
}
