//! What a replicated log does for a service beyond the log itself: it answers watches, and ends what has a timeout,
//! such as leases.
//!
//! Every replica has a [`WatchesAndTimeouts`] in memory. The log calls it in four places:
//!
//! | when | call |
//! |---|---|
//! | a request arrives | [`WatchesAndTimeouts::try_open`] |
//! | entries were applied | [`WatchesAndTimeouts::applied`] |
//! | the replica becomes the leader | [`WatchesAndTimeouts::leads`] |
//! | regularly, while it leads | [`WatchesAndTimeouts::due`], and append the requests that it returns to the log |

use serde::Serialize;
use sim_core::{Context, NodeId, Process, Request, RequestId, Service, Span, Time};

/// A replica drops a watch that its client has not opened again for this long.
const FORGOTTEN: Span = Span::secs(5);

/// The open watches, and on a leader the running timeouts. A crash loses both: clients open their watches again, and
/// the next leader starts all timeouts again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct WatchesAndTimeouts<S: Service> {
    /// Each with the time when it was opened.
    watches: Vec<(RequestId, Time, S::Op)>,
    /// What the leader will propose, each with the time since which it waits.
    timeouts: Vec<(S::Op, Time)>,
    proposed: u32,
}

#[doc(hidden)]
pub use WatchesAndTimeouts as Front;

impl<S: Service> Default for WatchesAndTimeouts<S> {
    fn default() -> Self {
        WatchesAndTimeouts { watches: Vec::new(), timeouts: Vec::new(), proposed: 0 }
    }
}

impl<S: Service> WatchesAndTimeouts<S> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `try_open`")]
    pub fn takes<P: Process<Service = S>>(
        &mut self,
        request: &Request<S>,
        service: &S,
        ctx: &mut Context<P>,
    ) -> bool {
        self.try_open(request, service, ctx)
    }

    /// Opens a watch, and answers it if there is news. Returns false for any other request, which is for the log.
    pub fn try_open<P: Process<Service = S>>(
        &mut self,
        request: &Request<S>,
        service: &S,
        ctx: &mut Context<P>,
    ) -> bool {
        let Request { id, oldest, op } = request;
        if !S::is_watch(op) {
            return false;
        }
        self.watches.retain(|(other, ..)| {
            let is_replaced = other.client == id.client && other.number < *oldest;
            other != id && !is_replaced
        });
        self.watches.push((*id, ctx.now(), op.clone()));
        self.applied(service, ctx);
        true
    }

    /// Answers the open watches for which there is news.
    #[inline]
    pub fn applied<P: Process<Service = S>>(&mut self, service: &S, ctx: &mut Context<P>) {
        if self.watches.is_empty() {
            return;
        }
        self.watches.retain(|(_, opened, _)| ctx.now() - *opened < FORGOTTEN);
        for (id, _, watch) in &mut self.watches {
            if let Some(reply) = service.news(watch) {
                ctx.reply(*id, reply);
            }
        }
    }

    /// This replica leads from now on. Every timeout starts again, because the last leader may have renewed it just
    /// before.
    pub fn leads(&mut self) {
        self.timeouts.clear();
    }

    /// The requests that the leader must append to the log now. Each waits for its time again, in case it gets lost.
    /// `epoch` is the number of the leadership, which no other leadership may have.
    pub fn due<P: Process<Service = S>>(
        &mut self,
        service: &S,
        epoch: u64,
        ctx: &mut Context<P>,
    ) -> Vec<Request<S>> {
        let running = service.timeouts();
        self.timeouts.retain(|(op, _)| running.iter().any(|(other, _)| other == op));
        let mut due = Vec::new();
        for (op, after) in running {
            match self.timeouts.iter_mut().find(|(known, _)| *known == op) {
                None => self.timeouts.push((op, ctx.now())),
                Some((_, since)) if ctx.now() - *since >= after => {
                    *since = ctx.now();
                    self.proposed += 1;
                    let id = RequestId { client: NodeId::leader_of(epoch), number: self.proposed };
                    ctx.propose(id, op.clone());
                    due.push(Request { id, oldest: 0, op });
                }
                Some(_) => {}
            }
        }
        due
    }
}
