//! Execution of batches, in order and once. Also tentative execution and unordered reads (TOCS).

use super::Pbft;
use super::bugs::Bug;
use super::message::{Batch, Digest, Record, Seq, Timer};
use common::session::{Known, Sessions};
use serde::Serialize;
use sim_core::fact::ReadPath;
use sim_core::{Context, Fact, Request, RequestId, Service, narrate};

/// The state before a tentative execution.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Undo<S: Service> {
    seq: Seq,
    digest: Digest,
    service: S,
    sessions: Sessions<S::Reply>,
}

impl<S: Service> Pbft<S> {
    /// Executes committed batches in order and answers the clients. If a committed batch has not arrived yet,
    /// it is probably on its way; the replica requests it only if it gets stuck.
    pub(super) fn execute_committed(&mut self, ctx: &mut Context<Self>) {
        let oldest_request = self.waiting.first();
        let before = self.executed;

        while let Some(slot) = self.log.get(&(self.executed + 1))
            && let Some((view, digest)) = slot.committed
        {
            // Stop at a batch of which only the digest is known, because it blocks all later ones.
            let Some(batch) = self.batch(digest) else { break };
            self.executed += 1;

            // Keep the next proposal above this number, in case the replica proposes again as the primary.
            self.next = self.next.max(self.executed + 1);
            self.remember_executed(digest, ctx);
            self.execute(&batch, digest, ctx);

            // Report the decision to the observers. At a checkpoint, the report includes the digest of the state.
            let is_checkpoint = self.executed.is_multiple_of(self.config.checkpoint_every);
            let state = if is_checkpoint { self.state_digest() } else { 0 };
            let slot = self.executed;
            let value = digest.hash();
            ctx.claim(Fact::Decides { slot, epoch: view, value, state });
            if is_checkpoint {
                self.take_checkpoint(state, ctx);
            }
        }

        // Progress restarts the timer, and may let the next batch run tentatively.
        if self.executed > before {
            self.on_progress(oldest_request, ctx);
            self.execute_tentatively(ctx);
        }
    }

    /// Records on disk how far the replica has executed. After a crash, it executes everything again, and
    /// must not answer reads from an earlier state. Prepared batches are already in the journal. This record
    /// covers batches that the replica knows only as committed.
    fn remember_executed(&mut self, digest: Digest, ctx: &mut Context<Self>) {
        let seq = self.executed;
        let is_known = self.prepared.get(&seq).is_some_and(|(_, known)| *known == digest);
        if self.config.read_only && !is_known {
            self.reading_from = self.reading_from.max(seq);
            ctx.append(Record::Executed(seq));
            ctx.sync();
        }
    }

    /// Batches were executed: the view timeout is short again, and the timer now runs for the request that
    /// has waited longest. The timer is not reset while the same request is the oldest. Otherwise, a primary
    /// could ignore one client without being replaced (TOCS, on fairness).
    fn on_progress(&mut self, head: Option<u64>, ctx: &mut Context<Self>) {
        if self.active {
            self.attempts = 0;
            match self.waiting.first() {
                None => ctx.cancel_timer(Timer::Request),
                first if first != head => ctx.set_timer(Timer::Request, self.patience()),
                _ => {}
            }
        }

        self.serve_reads(ctx);
        self.propose_waiting(ctx);
    }

    /// Executes a committed batch, unless it was already executed tentatively.
    fn execute(&mut self, batch: &Batch<S>, digest: Digest, ctx: &mut Context<Self>) {
        let seq = self.executed;
        let early = self.undo.take_if(|undo| undo.seq == seq && undo.digest == digest);
        if let Some(undo) = early {
            // The clients already have their answers. Observers learn only now that the execution is final.
            for sealed in batch.iter() {
                if undo.sessions.find(sealed.request.id) == Known::New {
                    claim_executed(seq, sealed.request.id, ctx);
                }
                self.waiting.remove(sealed.request.id);
            }
            return;
        }

        // A tentative execution of any other batch was wrong, and must not leave traces.
        self.undo_tentative(ctx);
        self.repeat_before_null(batch, seq, ctx);

        for sealed in batch.iter() {
            if self.apply(&sealed.request, seq, ctx) {
                claim_executed(seq, sealed.request.id, ctx);
            }
            self.waiting.remove(sealed.request.id);
        }
    }

    /// Executes a request and answers it, unless it was already executed.
    fn apply(&mut self, request: &Request<S>, slot: Seq, ctx: &mut Context<Self>) -> bool {
        let again = self.bugs.on(Bug::TimestampNotMonotone);
        if self.sessions.find(request.id) != Known::New && !again {
            return false;
        }

        let reply = self.service.apply(&request.op);
        ctx.reply(request.id, reply.clone());
        let max = self.config.sessions;
        self.sessions.record(request.id, request.oldest, reply, slot, max);
        true
    }

    /// Executes the next batch tentatively, if it is prepared and all batches before it are committed.
    pub(super) fn execute_tentatively(&mut self, ctx: &mut Context<Self>) {
        let seq = self.executed + 1;
        if !self.config.tentative || !self.active || self.undo.is_some() {
            return;
        }

        let Some(digest) = self.log.get(&seq).filter(|slot| slot.prepared).and_then(|s| s.accepted)
        else {
            return;
        };
        let Some(batch) = self.batch(digest) else { return };

        // Keep a copy of the state, because a view change may replace the batch.
        let service = self.service.clone();
        let sessions = self.sessions.clone();
        narrate!(ctx, Routine, "executes it tentatively");
        self.undo = Some(Undo { seq, digest, service, sessions });
        for sealed in batch.iter() {
            self.apply(&sealed.request, seq, ctx);
        }
    }

    /// Undoes a tentative execution, because the batch may be committed at another number or never. But
    /// clients may already have enough tentative answers, and then the batch will be executed again. Until
    /// this number is finally executed, the replica therefore answers no reads. The paper does not mention
    /// this.
    pub(super) fn undo_tentative(&mut self, ctx: &mut Context<Self>) {
        let Some(undo) = self.undo.take() else { return };
        if !self.bugs.on(Bug::ReadForgetsTentative) {
            self.reading_from = self.reading_from.max(undo.seq);
        }
        if !self.bugs.on(Bug::NoTentativeRollback) {
            narrate!(ctx, Routine, "undoes its tentative number {}", undo.seq);
            (self.service, self.sessions) = (undo.service, undo.sessions);
        }
        self.serve_reads(ctx);
    }

    /// The digest of the replicated state, which consists of the service and the last answers. It is never 0.
    pub(super) fn state_digest(&self) -> u64 {
        super::checkpoint::digest_of(&self.service, &self.sessions)
    }

    /// Whether a read is answered without ordering it. A client that repeats a read did not get enough equal
    /// answers, so the read is ordered like a write.
    pub(super) fn is_for_reading(&self, request: &Request<S>) -> bool {
        let RequestId { client, number } = request.id;
        self.config.read_only
            && S::is_read(&request.op)
            && self.read.get(&client).is_none_or(|last| *last < number)
    }

    /// Answers a read when the state contains no tentative results and everything that it contained before a
    /// crash.
    pub(super) fn on_read(&mut self, request: Request<S>, ctx: &mut Context<Self>) {
        self.read.insert(request.id.client, request.id.number);
        self.reads.push(request);
        self.serve_reads(ctx);
    }

    fn serve_reads(&mut self, ctx: &mut Context<Self>) {
        if self.undo.is_some() || self.executed < self.reading_from {
            return;
        }
        for request in std::mem::take(&mut self.reads) {
            let reply = self.service.apply(&request.op);
            ctx.claim(Fact::Reads { by: ReadPath::Local });
            ctx.reply(request.id, reply);
        }
    }
}

pub(super) fn claim_executed<S: Service>(slot: Seq, id: RequestId, ctx: &mut Context<Pbft<S>>) {
    let client = id.client.index() as u32;
    let number = id.number;
    ctx.claim(Fact::Executes { slot, client, number });
}
