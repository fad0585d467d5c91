//! What belongs to a periodic job. A job shows as a kind of request, or a change of a file, that is new.
//!
//! The requests and changes that can alter data are its *writes*. They are numbered from 1 by their names, so that a
//! loop counts once. A read has the number 0.

use sim_core::sorted::VecMap;
use sim_core::{NodeId, Span, Time};
use sockets::tcp::SocketId;

/// A usual kind, such as `COMMIT`, belongs to the job if it follows something new this soon.
const SEQUEL: Span = Span::millis(50);
/// After this pause, another job begins.
const PAUSE: Span = Span::secs(1);

#[derive(Default)]
pub(crate) struct LateWork {
    /// What first occurs from this time on is new. None if no fault waits for it.
    pub from: Option<Time>,
    jobs: VecMap<NodeId, Job>,
    /// When each node was last asked by a job.
    asked: VecMap<NodeId, Time>,
    /// The number of the current request of each connection, if that belongs to a job.
    numbers: VecMap<SocketId, u32>,
}

#[derive(Default)]
struct Job {
    last_new: Time,
    writes: Vec<u64>,
}

/// A request or a change.
#[derive(Clone, Copy)]
pub(crate) struct Work {
    pub node: NodeId,
    /// A hash of its name. None for a read.
    pub write: Option<u64>,
    /// When it has first occurred in the run.
    pub first: Time,
}

impl LateWork {
    /// Before a service sends a request.
    pub(crate) fn on_request(&mut self, work: Work, peer: NodeId, connection: SocketId, at: Time) {
        self.numbers.remove(&connection);
        if let Some(number) = self.observe(work, at) {
            self.numbers.insert(connection, number);
            self.asked.insert(peer, at);
        }
    }

    /// After a service has changed a file. Returns its number, unless it is usual, or the work of a job's database.
    pub(crate) fn on_change(&mut self, work: Work, at: Time) -> Option<u32> {
        let serves = self.asked.get(&work.node).is_some_and(|asked| at.since(*asked) < PAUSE);
        if serves || !self.is_new(work) { None } else { self.observe(work, at) }
    }

    /// The number of the current request, if it belongs to a job.
    pub(crate) fn number(&self, connection: SocketId) -> Option<u32> {
        self.numbers.get(&connection).copied()
    }

    fn is_new(&self, work: Work) -> bool {
        self.from.is_some_and(|from| work.first >= from)
    }

    fn observe(&mut self, work: Work, at: Time) -> Option<u32> {
        if self.is_new(work) {
            let job = self.jobs.entry(work.node).or_default();
            if at.since(job.last_new) > PAUSE {
                job.writes.clear();
            }
            job.last_new = at;
        }
        let job = self.jobs.get_mut(&work.node).filter(|job| at.since(job.last_new) <= SEQUEL)?;
        let Some(write) = work.write else { return Some(0) };
        if !job.writes.contains(&write) {
            job.writes.push(write);
        }
        job.writes.iter().position(|known| *known == write).map(|index| index as u32 + 1)
    }
}
