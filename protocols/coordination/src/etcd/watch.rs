//! A watch that loses nothing. Answers can be lost and replicas can crash, so the client opens the watch again every
//! second, at the next replica, from the last revision that it has seen.

use crate::services::site::{Site, SiteOp};
use crate::services::store::{Change, Keys, Outcome, StoreOp, StoreReply};
use serde::Serialize;
use sim_core::{ClientContext, NodeId, Request, RequestId, Span};

/// The timer of a watcher.
pub const LISTEN: u32 = u32::MAX - 1;

/// Watches are not part of the history. Their requests have numbers of their own, from here on.
const FIRST: u32 = 1 << 30;
const SILENCE: Span = Span::secs(1);

/// The watch of one client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Watcher {
    keys: Keys,
    /// The last revision that the client has seen. None: it does not watch.
    seen: Option<u64>,
    opened: u32,
}

/// What an answer means for the client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum News {
    /// These changes are new. The list may be empty.
    Changes(Vec<Change>),
    /// The store no longer has the changes that the client lacks, and the watch has ended.
    Compacted,
}

impl Watcher {
    /// A watcher of these keys, which does not watch yet.
    pub fn new(keys: Keys) -> Watcher {
        Watcher { keys, seen: None, opened: 0 }
    }

    /// The last revision that the client has seen, while it watches.
    pub fn seen(&self) -> Option<u64> {
        self.seen
    }

    /// Whether a request with this number opened a watch.
    pub fn owns(id: RequestId) -> bool {
        id.number > FIRST
    }

    /// Watches from a revision on.
    pub fn start(&mut self, after: u64, ctx: &mut ClientContext<Site>) {
        self.seen = Some(after);
        self.open(ctx);
    }

    /// Stops watching.
    pub fn stop(&mut self, ctx: &mut ClientContext<Site>) {
        self.seen = None;
        ctx.cancel_timer(LISTEN);
    }

    /// Opens the watch at the next replica. The client calls this when the timer [`LISTEN`] expires.
    pub fn open(&mut self, ctx: &mut ClientContext<Site>) {
        let Some(after) = self.seen else { return };
        self.opened += 1;
        let number = FIRST + self.opened;
        let id = RequestId { client: ctx.id(), number };
        let op = StoreOp::Watch { keys: self.keys.clone(), after, checked: after };
        let replica = NodeId(self.opened % ctx.nodes());
        ctx.ask(replica, Request { id, oldest: number, op: SiteOp::Store(op) });
        ctx.set_timer(LISTEN, SILENCE);
    }

    /// Handles the answer to a watch.
    pub fn on_answer(&mut self, reply: &StoreReply, ctx: &mut ClientContext<Site>) -> News {
        let Some(seen) = self.seen else { return News::Changes(Vec::new()) };
        match &reply.result {
            Outcome::Changes { after, changes } if *after <= seen => {
                self.seen = Some(seen.max(reply.revision));
                let new = changes.iter().filter(|change| change.revision > seen);
                News::Changes(new.cloned().collect())
            }
            // An old watch can end, too.
            Outcome::Compacted(revision) if *revision > seen => {
                self.stop(ctx);
                News::Compacted
            }
            Outcome::Changes { .. } => {
                // An answer before this one was lost.
                self.open(ctx);
                News::Changes(Vec::new())
            }
            _ => News::Changes(Vec::new()),
        }
    }
}
