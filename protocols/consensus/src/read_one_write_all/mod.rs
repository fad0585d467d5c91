//! Read one, write all: a write must reach every copy before it succeeds, so a read needs only one copy.
//!
//! **Source.** The write-all approach of Bernstein, Hadzilacos and Goodman, "Concurrency Control and Recovery
//! in Database Systems", 1987, chapter 8, with a primary that orders the writes (Alsberg and Day, "A
//! Principle for Resilient Sharing of Distributed Resources", 1976). In terms of quorums, it reads from R = 1
//! copy and writes to W = N copies, where majority protocols use more than half of the copies for both.
//!
//! **Roles.** n1 is the *coordinator*: it orders the writes and sends each one to all nodes. The role is
//! fixed. There is no election, and no other node can replace n1. Every node is a *copy*, including n1.
//!
//! **Writes.** n1 stores a write in the next slot and sends `prepare` to all copies. It repeats this until
//! each copy has answered `prepared`, which a copy does when the write is on its disk. When all copies have
//! answered, the write is committed: n1 executes it, answers the client and sends `commit`, and the copies
//! execute it too. A stored write is never withdrawn. Once n1 has stored it, it will be committed, even after
//! crashes.
//!
//! **Reads.** A read asks one copy. The copy waits until all writes that it had prepared when the read
//! arrived are committed. This makes reads linearizable: if a client has seen a write or has the answer to
//! it, the write is prepared at *every* copy. This copy has then either executed the write or knows that it
//! must wait for it.
//!
//! **Recovery.** A copy replays its journal. If it lost a commit record, the write is only prepared again,
//! and the copy asks n1 (`behind`). n1 does not store which copies have answered. It sends `prepare` again
//! for every write that it does not know to be committed.
//!
//! **Promises** are listed in `protocol.rs`: reads and writes are linearizable under every crash, delay, loss
//! and cut, but the protocol makes progress only while every node is up. **Limits.** One node that is down
//! stops all writes, and all reads that wait for them. Majority protocols avoid this. The journal is never
//! compacted.

mod bugs;
mod config;
mod message;
mod protocol;

pub use bugs::{Bug, Bugs};
use common::quorum::{agreed, majority};
use common::session::{Known, Sessions};
pub use config::Config;
#[doc(hidden)]
pub use message::{Message, Record, Slot};
use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use sim_core::fact::ReadPath;
use sim_core::{Context, Fact, NodeId, Process, Request, Service};
use std::sync::Arc;

/// The node that orders the writes.
const COORDINATOR: NodeId = NodeId(0);
/// Number of slots after which a copy reports the hash of its state, so that observers can compare copies.
const STATE_HASH_EVERY: Slot = 64;

/// A copy of the data. The copy of n1 also acts as the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ReadOneWriteAll<S: Service> {
    id: NodeId,
    config: Arc<Config>,
    bugs: Bugs,
    /// Every write, by slot. A write is on disk before any other node hears of it.
    log: Vec<Request<S>>,
    /// All writes up to this slot are committed and executed.
    committed: Slot,
    service: S,
    sessions: Sessions<S::Reply>,
    /// The last slot on each node's disk, as far as the coordinator knows.
    prepared: Vec<Slot>,
    /// Reads that wait until a slot is committed.
    reads: Vec<(Slot, Request<S>)>,
}

/// The only timer: a message was not answered in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[doc(hidden)]
pub struct Retry;

impl<S: Service> Process for ReadOneWriteAll<S> {
    type Message = Message<S>;
    type Timer = Retry;
    type Record = Record<S>;
    type Service = S;
    type Config = Config;

    const KINDS: &'static [&'static str] = message::KINDS;

    fn boot(config: &Config, disk: &[Record<S>], ctx: &mut Context<Self>) -> Self {
        let mut node = ReadOneWriteAll {
            id: ctx.id(),
            config: Arc::new(config.clone()),
            bugs: Bugs::of(&config.bugs),
            log: Vec::new(),
            committed: 0,
            service: S::default(),
            sessions: Sessions::default(),
            prepared: vec![0; ctx.nodes() as usize],
            reads: Vec::new(),
        };
        let role =
            if node.coordinates() { Fact::Leads { epoch: 1 } } else { Fact::Follows { epoch: 1 } };
        ctx.claim(role);
        node.recover(disk, ctx);
        node
    }

    fn on_message(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        match message {
            Message::Prepare { first, writes } => self.on_prepare(*first, writes, ctx),
            Message::Prepared { slot } => self.on_prepared(from, *slot, ctx),
            Message::Commit { slot } => self.on_commit(*slot, ctx),
            Message::Behind { prepared } => self.on_behind(from, *prepared, ctx),
        }
    }

    fn on_timer(&mut self, Retry: Retry, ctx: &mut Context<Self>) {
        if self.coordinates() {
            let lagging = |node: &NodeId| self.prepared[node.index()] < self.last();
            for node in ctx.peers().filter(lagging).collect::<Vec<_>>() {
                self.prepare_from(node, self.prepared[node.index()], ctx);
            }
        } else if self.committed < self.last() {
            ctx.send(COORDINATOR, Message::Behind { prepared: self.last() });
        }
        self.retry_later(ctx);
    }

    fn on_request(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        if S::is_read(&request.op) {
            return self.on_read(request, ctx);
        }
        if !self.coordinates() {
            return ctx.refuse(request.id, Some(COORDINATOR));
        }
        let again = !self.bugs.on(Bug::RetryWrittenAgain);
        match self.sessions.find(request.id) {
            Known::Done(reply) if again => {
                ctx.claim(deduplicates(request));
                ctx.reply(request.id, reply.clone());
            }
            Known::Expired => ctx.expire(request.id),
            Known::Forgotten => {}
            Known::New if again && self.is_under_way(request) => ctx.claim(deduplicates(request)),
            Known::New | Known::Done(_) => self.write(request, ctx),
        }
    }

    fn kind(message: &Message<S>) -> usize {
        message.kind()
    }

    fn size(message: &Message<S>) -> u32 {
        message.size()
    }

    fn state_summary(&self) -> String {
        let role = if self.coordinates() { "coordinator" } else { "copy" };
        let (last, committed, reads) = (self.last(), self.committed, self.reads.len());
        format!("{role}, log up to {last}, committed up to {committed}, waiting reads: {reads}")
    }
}

/// The coordinator's part.
impl<S: Service> ReadOneWriteAll<S> {
    fn write(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        self.store(request, ctx);
        ctx.sync();
        ctx.broadcast(Message::Prepare { first: self.last(), writes: vec![request.clone()] });
        self.commit_complete_writes(ctx);
        self.retry_later(ctx);
    }

    /// Sends a copy the writes after a slot, at most one batch.
    fn prepare_from(&self, node: NodeId, slot: Slot, ctx: &mut Context<Self>) {
        let rest = self.log.get(slot as usize..).unwrap_or_default();
        let writes: Vec<Request<S>> =
            rest.iter().take(self.config.batch as usize).cloned().collect();
        if !writes.is_empty() {
            ctx.send(node, Message::Prepare { first: slot + 1, writes });
        }
    }

    fn on_prepared(&mut self, from: NodeId, slot: Slot, ctx: &mut Context<Self>) {
        let known = &mut self.prepared[from.index()];
        *known = slot.max(*known);
        self.commit_complete_writes(ctx);
    }

    /// A copy has crashed or missed messages: sends it the next writes and the last committed slot.
    fn on_behind(&mut self, from: NodeId, prepared: Slot, ctx: &mut Context<Self>) {
        self.prepare_from(from, prepared, ctx);
        ctx.send(from, Message::Commit { slot: self.committed });
        self.on_prepared(from, prepared, ctx);
    }

    fn commit_complete_writes(&mut self, ctx: &mut Context<Self>) {
        let last = self.last();
        self.prepared[self.id.index()] = last;
        let all = self.prepared.len();
        let enough = if self.bugs.on(Bug::CommitBeforeAll) { majority(all) } else { all };
        let slot = agreed(self.prepared.iter().copied(), enough).min(last);
        if slot > self.committed {
            self.commit(slot, ctx);
            ctx.broadcast(Message::Commit { slot });
        }
    }

    fn is_under_way(&self, request: &Request<S>) -> bool {
        self.log[self.committed as usize..].iter().any(|write| write.id == request.id)
    }
}

/// The part of every copy.
impl<S: Service> ReadOneWriteAll<S> {
    fn coordinates(&self) -> bool {
        self.id == COORDINATOR
    }

    /// The last slot that is prepared at this node.
    fn last(&self) -> Slot {
        self.log.len() as Slot
    }

    /// Replays the journal. A torn crash may keep a write but lose the one before it. Such a write is
    /// ignored: it was not synced, so no other node has heard of it.
    fn recover(&mut self, disk: &[Record<S>], ctx: &mut Context<Self>) {
        let mut committed = 0;
        for record in disk {
            match record {
                Record::Prepared { slot, write } if *slot == self.last() + 1 => {
                    self.log.push(write.clone());
                }
                Record::Prepared { .. } => {}
                Record::Committed(slot) => committed = committed.max(*slot),
            }
        }
        self.execute_to(committed.min(self.last()), false, ctx);
        if self.coordinates() {
            self.commit_complete_writes(ctx);
        }
        self.retry_later(ctx);
    }

    fn store(&mut self, write: &Request<S>, ctx: &mut Context<Self>) {
        self.log.push(write.clone());
        ctx.append(Record::Prepared { slot: self.last(), write: write.clone() });
    }

    fn on_prepare(&mut self, first: Slot, writes: &[Request<S>], ctx: &mut Context<Self>) {
        if first > self.last() + 1 {
            return ctx.send(COORDINATOR, Message::Behind { prepared: self.last() });
        }
        let known = (self.last() + 1 - first) as usize;
        for write in writes.iter().skip(known) {
            self.store(write, ctx);
        }
        if !self.bugs.on(Bug::AckBeforeSync) {
            ctx.sync();
        }
        ctx.send(COORDINATOR, Message::Prepared { slot: self.last() });
        self.retry_later(ctx);
    }

    fn on_commit(&mut self, slot: Slot, ctx: &mut Context<Self>) {
        let slot = slot.min(self.last());
        if slot > self.committed {
            self.commit(slot, ctx);
        }
    }

    fn commit(&mut self, slot: Slot, ctx: &mut Context<Self>) {
        ctx.append(Record::Committed(slot));
        self.execute_to(slot, self.coordinates(), ctx);
        let (due, wait) = self.reads.drain(..).partition(|(slot, _)| *slot <= self.committed);
        self.reads = wait;
        let due: Vec<(Slot, Request<S>)> = due;
        due.iter().for_each(|(_, read)| self.answer(read, ctx));
    }

    /// Executes all writes up to a slot. The coordinator answers the clients when it executes a write for the
    /// first time.
    fn execute_to(&mut self, last: Slot, answers: bool, ctx: &mut Context<Self>) {
        while self.committed < last {
            self.committed += 1;
            let slot = self.committed;
            let Some(write) = self.log.get(slot as usize - 1).cloned() else { return };

            // A client's retry can put the same write into a second slot. It is executed only once.
            let is_executed = match self.sessions.find(write.id) {
                Known::Done(_) if !self.bugs.on(Bug::RetryWrittenAgain) => true,
                Known::Forgotten | Known::Expired => true,
                Known::New | Known::Done(_) => false,
            };
            if !is_executed {
                let reply = self.execute(slot, &write, ctx);
                if answers {
                    ctx.reply(write.id, reply);
                }
            }

            // Report the slot to the checkers, from time to time with a hash of the state.
            let state = match slot % STATE_HASH_EVERY {
                0 => stable_hash(&(&self.service, &self.sessions)).max(1),
                _ => 0,
            };
            ctx.claim(Fact::Decides { slot, epoch: 1, value: stable_hash(&write), state });
        }
    }

    fn execute(&mut self, slot: Slot, write: &Request<S>, ctx: &mut Context<Self>) -> S::Reply {
        let reply = self.service.apply(&write.op);
        let max = self.config.sessions;
        let client = write.id.client.index() as u32;
        let number = write.id.number;
        ctx.claim(Fact::Executes { slot, client, number });
        self.sessions.record(write.id, write.oldest, reply.clone(), slot, max);
        reply
    }

    fn on_read(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        let hasty = [Bug::ReadDoesNotWait, Bug::ReadPrepared].iter().any(|bug| self.bugs.on(*bug));
        if self.committed == self.last() || hasty {
            return self.answer(request, ctx);
        }
        self.reads.retain(|(_, read)| read.id != request.id);
        self.reads.push((self.last(), request.clone()));
    }

    fn answer(&mut self, read: &Request<S>, ctx: &mut Context<Self>) {
        ctx.claim(Fact::Reads { by: ReadPath::Local });
        if !self.bugs.on(Bug::ReadPrepared) {
            return ctx.reply(read.id, self.service.apply(&read.op));
        }
        let mut service = self.service.clone();
        for write in &self.log[self.committed as usize..] {
            service.apply(&write.op);
        }
        ctx.reply(read.id, service.apply(&read.op));
    }

    /// Sets the timer while a write is not committed everywhere.
    fn retry_later(&self, ctx: &mut Context<Self>) {
        let waits = match self.coordinates() {
            true => self.prepared.iter().any(|slot| *slot < self.last()),
            false => self.committed < self.last(),
        };
        if waits {
            ctx.set_timer(Retry, self.config.retry);
        }
    }
}

fn deduplicates<S: Service>(request: &Request<S>) -> Fact {
    Fact::Deduplicates { client: request.id.client.index() as u32, number: request.id.number }
}

/// Read access for observers.
impl<S: Service> ReadOneWriteAll<S> {
    /// The last slot that this node knows to be committed.
    pub fn committed(&self) -> Slot {
        self.committed
    }
    /// This node's copy of the service.
    pub fn service(&self) -> &S {
        &self.service
    }
}
