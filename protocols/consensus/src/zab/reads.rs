//! Reads without a transaction of their own: any server serves them from its own state, after a `sync` ("ZooKeeper:
//! Wait-free coordination for Internet-scale systems", 2010, section 4.4).
//!
//! A read that asks the leader must return everything that was committed before. A leader that was replaced does not
//! know the newest transactions. Therefore a read waits until a transaction is committed that the leader proposed
//! *after* the read had arrived: the quorum that has it still followed this leader. If no client writes, the leader
//! proposes a null transaction. One transaction serves all reads that arrived before it.
//!
//! ZooKeeper's servers do less (`Leader.processSync`): the leader only waits for its open proposals. This is
//! [`Reads::LeaderSync`].

use super::bugs::Bug;
use super::config::Reads;
use super::log::Index;
use super::message::Packet;
use super::{Phase, Role, Zab};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, ReadPath, Request, Service};
use std::collections::VecDeque;

/// Who reads.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Reader<S: Service> {
    Client(Request<S>),
    Learner { node: NodeId, ticket: u64 },
}

/// Reads that wait.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Pending<S: Service> {
    /// At the leader: reads that wait for the next proposal.
    early: Vec<Reader<S>>,
    /// At the leader: reads that wait until the transaction at this position is committed.
    waiting: VecDeque<(Index, Reader<S>)>,
    /// At a learner: the number of the last read.
    ticket: u64,
    /// At a learner: reads for which it has asked the leader.
    asked: Vec<(u64, Request<S>)>,
}

impl<S: Service> Pending<S> {
    /// The leader has proposed the transaction at this position.
    #[inline]
    pub(super) fn follow(&mut self, index: Index) {
        self.waiting.extend(self.early.drain(..).map(|reader| (index, reader)));
    }

    /// A learner has opened a new connection. It numbers its reads from 1 again, and would take the answer to an old
    /// read for that to a new one.
    pub(super) fn forget(&mut self, learner: NodeId) {
        let is_other = |reader: &Reader<S>| !matches!(reader, Reader::Learner { node, .. } if *node == learner);
        self.early.retain(is_other);
        self.waiting.retain(|(_, reader)| is_other(reader));
    }
}

impl<S: Service> Zab<S> {
    /// Serves a client's read after a sync.
    pub(super) fn on_read(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        if self.phase != Phase::Broadcast {
            return ctx.refuse(request.id, None);
        }
        if self.role == Role::Leading {
            return self.await_proposal(Reader::Client(request.clone()), ctx);
        }
        self.reads.ticket += 1;
        let ticket = self.reads.ticket;
        self.reads.asked.push((ticket, request.clone()));
        self.send_to_leader(Packet::Sync { ticket }, ctx);
    }

    /// SYNC: a learner has a read.
    pub(super) fn on_sync(&mut self, node: NodeId, ticket: u64, ctx: &mut Context<Self>) {
        self.await_proposal(Reader::Learner { node, ticket }, ctx);
    }

    fn await_proposal(&mut self, reader: Reader<S>, ctx: &mut Context<Self>) {
        let last = self.log.last_index();
        let is_idle = self.log.last_index() == self.committed;
        let trusts_itself = self.config.reads == Reads::LeaderSync;
        if is_idle && (trusts_itself || self.bugs.on(Bug::SyncWithoutProposal)) {
            return self.answer_read(reader, ReadPath::ReadIndex, ctx);
        }
        if !is_idle && (trusts_itself || self.bugs.on(Bug::SyncRidesOldProposal)) {
            return self.reads.waiting.push_back((last, reader));
        }
        self.reads.early.push(reader);
        if is_idle {
            self.propose(None, ctx);
        }
    }

    /// Answers the reads whose transaction is committed. Reads that arrived since then need another one.
    pub(super) fn serve_synced_reads(&mut self, ctx: &mut Context<Self>) {
        while let Some((index, _)) = self.reads.waiting.front()
            && *index <= self.committed
            && let Some((_, reader)) = self.reads.waiting.pop_front()
        {
            self.answer_read(reader, ReadPath::ReadIndex, ctx);
        }
        if !self.reads.early.is_empty() && self.log.last_index() == self.committed {
            self.propose(None, ctx);
        }
    }

    fn answer_read(&mut self, reader: Reader<S>, by: ReadPath, ctx: &mut Context<Self>) {
        match reader {
            Reader::Client(request) => self.serve(&request, by, ctx),
            Reader::Learner { node, ticket } => self.send(node, Packet::Synced { ticket }, ctx),
        }
    }

    /// The answer to SYNC. It follows the COMMIT of all transactions that the read must see.
    pub(super) fn on_synced(&mut self, ticket: u64, ctx: &mut Context<Self>) {
        let asked = &mut self.reads.asked;
        if let Some(index) = asked.iter().position(|(number, _)| *number == ticket) {
            let (_, request) = asked.remove(index);
            self.serve(&request, ReadPath::FollowerReadIndex, ctx);
        }
    }

    /// Answers a read from the own state.
    pub(super) fn serve(&mut self, request: &Request<S>, by: ReadPath, ctx: &mut Context<Self>) {
        let reply = self.service.apply(&request.op);
        ctx.claim(Fact::Reads { by });
        ctx.reply(request.id, reply);
    }

    /// Refuses all waiting reads, because this server has no leader any more.
    pub(super) fn refuse_reads(&mut self, ctx: &mut Context<Self>) {
        let reads = std::mem::take(&mut self.reads);
        let waiting = reads.waiting.into_iter().map(|(_, reader)| reader);
        let own = reads.early.into_iter().chain(waiting).filter_map(|reader| match reader {
            Reader::Client(request) => Some(request),
            Reader::Learner { .. } => None,
        });
        let asked = reads.asked.into_iter().map(|(_, request)| request);
        own.chain(asked).for_each(|request| ctx.refuse(request.id, None));
    }
}
