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
    pub fn of(node: NodeId, fact: Fact) -> Note {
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

impl Seen {
    /// Records a claim, a proposal, a call or a reply. `matching` nodes must give a client the same reply.
    pub fn add(&mut self, note: Note, matching: u32) {
        match note {
            Note::Claim(..) => _ = self.notes.insert((note, 0)),
            Note::Proposal { .. } => _ = self.notes.insert((note, self.returned)),

            // A call remembers which requests had returned before it. A repeated call adds nothing.
            Note::Call { client } if self.called >> client & 1 == 0 => {
                self.called |= 1 << client;
                self.notes.insert((note, self.returned));
            }

            // A request returns with enough equal replies. After that, it does not matter which nodes sent them.
            Note::Reply { client, reply, .. }
                if (self.called & !self.returned) >> client & 1 == 1 =>
            {
                self.notes.insert((note, 0));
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
            Note::Call { .. } | Note::Reply { .. } => {}
        }
    }
}
