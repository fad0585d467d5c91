//! Which requests belong to a periodic job. A job shows as a kind that its sender has not sent before.

use sim_core::sorted::VecMap;
use sim_core::{NodeId, Span, Time};
use sockets::tcp::SocketId;

/// A usual kind, such as `COMMIT`, belongs to the job if it follows a new kind this soon.
const SEQUEL: Span = Span::millis(50);
/// After this pause, another job begins.
const PAUSE: Span = Span::secs(1);

#[derive(Default)]
pub struct LateWork {
    /// Kinds that first occur from this time on are new. None if no fault waits for them.
    pub from: Option<Time>,
    /// By sender: its last request of a new kind, and the writes of its job so far.
    jobs: VecMap<NodeId, (Time, u32)>,
    /// The number of the current request of each connection, if that belongs to a job.
    numbers: VecMap<SocketId, u32>,
}

impl LateWork {
    /// Before a service sends a request whose kind has first occurred at `first`.
    pub fn see_request(
        &mut self,
        (sender, connection): (NodeId, SocketId),
        (first, is_read): (Time, bool),
        at: Time,
    ) {
        self.numbers.remove(&connection);
        if self.from.is_some_and(|from| first >= from) {
            let (last, writes) = self.jobs.entry(sender).or_insert((at, 0));
            if at.since(*last) > PAUSE {
                *writes = 0;
            }
            *last = at;
        }
        if let Some((last, writes)) = self.jobs.get_mut(&sender)
            && at.since(*last) <= SEQUEL
        {
            *writes += u32::from(!is_read);
            self.numbers.insert(connection, if is_read { 0 } else { *writes });
        }
    }

    /// If the current request belongs to a job: its place among the job's writes, or 0 for a read.
    pub fn number(&self, connection: SocketId) -> Option<u32> {
        self.numbers.get(&connection).copied()
    }
}
