//! The normal case: requests, PRE-PREPARE, PREPARE and COMMIT (the paper, sections 4.1 and 4.2).

use super::bugs::Bug;
use super::message::{Batch, Digest, Message, PrePrepare, Record, SealedRequest, Seq, View, Vote};
use super::{Pbft, Timer, words};
use common::session::Known;
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, Request, RequestId, Service, VecMap, narrate};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The last vote of each replica on a sequence number.
pub(super) type Votes = VecMap<NodeId, (View, Digest)>;

/// A sequence number above the stable checkpoint.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Debug, Default)]
pub(super) struct Slot<S: Service> {
    /// The batch that was pre-prepared here in the current view.
    pub accepted: Option<Digest>,
    /// Whether the batch is prepared in the current view.
    pub prepared: bool,
    /// The committed batch, with its view.
    pub committed: Option<(View, Digest)>,
    pub prepares: Votes,
    pub commits: Votes,
    /// Replicas that reported the batch as committed.
    pub vouched: Votes,
    /// A proposal of the current view with a request that this replica cannot authenticate.
    pub unproven: Option<PrePrepare<S>>,
}

impl<S: Service> Slot<S> {
    /// Clears what was accepted in the view that ends.
    pub(super) fn leave_view(&mut self) {
        (self.accepted, self.prepared, self.unproven) = (None, false, None);
    }
}

/// A known request that is not executed yet.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Debug)]
pub(super) struct Awaited<S: Service> {
    pub sealed: SealedRequest<S>,
    /// Number of views that have ended without its execution.
    pub views: u32,
}

/// The known requests that are not executed yet, in the order of their arrival.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Debug, Default)]
pub(super) struct Waiting<S: Service> {
    pub queue: BTreeMap<u64, Awaited<S>>,
    places: BTreeMap<RequestId, u64>,
    /// Requests to which the primary has assigned a sequence number in this view.
    pub proposed: BTreeSet<RequestId>,
    came: u64,
}

impl<S: Service> Waiting<S> {
    fn add(&mut self, sealed: &SealedRequest<S>) {
        if !self.places.contains_key(&sealed.request.id) {
            self.came += 1;
            self.places.insert(sealed.request.id, self.came);
            self.queue.insert(self.came, Awaited { sealed: sealed.clone(), views: 0 });
        }
    }
    pub(super) fn remove(&mut self, id: RequestId) {
        self.proposed.remove(&id);
        if let Some(place) = self.places.remove(&id) {
            self.queue.remove(&place);
        }
    }
    /// The request that has waited longest.
    pub(super) fn first(&self) -> Option<u64> {
        self.queue.keys().next().copied()
    }
    /// The first requests without a sequence number, at most `max`.
    fn next(&self, max: usize) -> Vec<SealedRequest<S>> {
        let sealed = self.queue.values().map(|awaited| &awaited.sealed);
        let free = sealed.filter(|sealed| !self.proposed.contains(&sealed.request.id));
        free.take(max).cloned().collect()
    }
}

impl<S: Service> Pbft<S> {
    /// Handles a client's request. A request that was already executed gets the same answer again. A backup
    /// forwards any other request to the primary, and then expects its execution in time (section 4.1).
    pub(super) fn on_client(&mut self, sealed: SealedRequest<S>, ctx: &mut Context<Self>) {
        if !self.is_authentic(&sealed) {
            narrate!(
                ctx,
                Refusal,
                "discards the request, because it cannot verify that the client sent it"
            );
            return;
        }

        // A read may skip the three phases.
        let id = sealed.request.id;
        if self.is_for_reading(&sealed.request) {
            return self.on_read(sealed.request, ctx);
        }

        if !self.is_new(&sealed.request, ctx) {
            return;
        }

        // A backup names the primary to the client, and forwards the request.
        if self.active && !self.leads() {
            let primary = self.primary(self.view);
            ctx.refuse(id, Some(primary));
            if self.bugs.on(Bug::BackupDoesNotForward) {
                return;
            }
            narrate!(ctx, Routine, "forwards it to the primary {primary}");
            ctx.send(primary, Message::Request(sealed.clone()));
        }

        self.await_request(&sealed, ctx);
        self.propose_waiting(ctx);
    }

    /// Handles a request that a backup has forwarded.
    pub(super) fn on_forwarded(&mut self, sealed: &SealedRequest<S>, ctx: &mut Context<Self>) {
        if self.leads() && self.is_authentic(sealed) && self.is_new(&sealed.request, ctx) {
            self.await_request(sealed, ctx);
            self.propose_waiting(ctx);
        }
    }

    /// Whether the request comes from the client and is consistent. A client never claims to have the answer
    /// to the request that it sends.
    fn is_authentic(&self, sealed: &SealedRequest<S>) -> bool {
        let SealedRequest { request, seal } = sealed;
        let by = self.config.authentication;
        let client = request.id.client;
        let convinced = seal.convinces(self.id, by, client, request);
        request.oldest <= request.id.number && (convinced || self.bugs.on(Bug::ClientAuthSkipped))
    }

    /// Whether a request was not executed yet. If it was, answers it again.
    fn is_new(&self, request: &Request<S>, ctx: &mut Context<Self>) -> bool {
        match self.sessions.find(request.id) {
            Known::New => return true,
            Known::Done(_) if self.bugs.on(Bug::TimestampNotMonotone) => return true,
            Known::Done(reply) => {
                let RequestId { client, number } = request.id;
                ctx.claim(Fact::Deduplicates { client: client.index() as u32, number });
                ctx.reply(request.id, reply.clone());
            }
            Known::Forgotten => {}
            Known::Expired => ctx.expire(request.id),
        }
        false
    }

    /// Waits for the execution of a request and sets the timer.
    fn await_request(&mut self, sealed: &SealedRequest<S>, ctx: &mut Context<Self>) {
        let idle = self.waiting.first().is_none();
        self.waiting.add(sealed);
        if idle && self.active {
            ctx.set_timer(Timer::Request, self.patience());
        }
    }

    /// Drops requests that wait. A timer without a request would start a needless view change.
    pub(super) fn stop_waiting(&mut self, requests: Vec<RequestId>, ctx: &mut Context<Self>) {
        requests.iter().for_each(|id| self.waiting.remove(*id));
        if !requests.is_empty() && self.waiting.first().is_none() {
            ctx.cancel_timer(Timer::Request);
        }
    }

    /// The primary proposes the requests that have no sequence number.
    pub(super) fn propose_waiting(&mut self, ctx: &mut Context<Self>) {
        // The next number must stay below the high water mark, and only a few batches may be in flight.
        while self.leads()
            && self.next <= self.high()
            && self.next <= self.executed + self.config.in_flight
        {
            let size = if ctx.rarely("small batch") { 1 } else { self.config.batch };
            let requests = self.waiting.next(size as usize);
            if requests.is_empty() {
                return;
            }

            // Put the requests into a batch, and assign the next sequence number to it.
            self.waiting.proposed.extend(requests.iter().map(|sealed| sealed.request.id));
            let batch: Batch<S> = requests.into();
            let view = self.view;
            let seq = self.next;
            let digest = Digest::of(&batch);
            self.next += 1;

            // The proposal is on disk before it is sent, so that a restarted primary cannot contradict it.
            narrate!(ctx, Routine, "proposes {}", Vote { view, seq, digest });
            self.save_pre_prepared(Vote { view, seq, digest }, batch.clone(), ctx);
            ctx.broadcast(Message::PrePrepare(PrePrepare { view, seq, digest, batch }));

            // The PREPARE messages that have already arrived may be enough.
            self.prepare_if_agreed(seq, ctx);

            // A later view may have committed the same batch, of which this replica knew only the digest.
            self.execute_committed(ctx);
        }
    }

    /// The lowest sequence number that the primary may use for new batches in this view.
    pub(super) fn lowest_free(&self) -> Seq {
        let began = self
            .began
            .as_ref()
            .map_or(0, |new| new.chosen.last().map_or(new.start.0, |(seq, _)| *seq));
        began.max(self.executed) + 1
    }

    /// Handles a proposal at a backup (section 4.2). The proposal must come from the primary of the current view, lie
    /// between the water marks, and carry the digest of its batch and authentic requests. The backup takes only one
    /// batch for each sequence number of a view. The proposal must also not contradict the batches that the view
    /// started with.
    pub(super) fn on_pre_prepare(
        &mut self,
        from: NodeId,
        proposal: &PrePrepare<S>,
        ctx: &mut Context<Self>,
    ) {
        let PrePrepare { view, seq, digest, batch } = proposal;

        // Only the primary of the current view may propose, and only between the water marks.
        let in_view = self.active && *view == self.view && from == self.primary(*view);
        let has_right_digest =
            Digest::of(batch) == *digest || self.bugs.on(Bug::PrePrepareDigestUnchecked);
        if !in_view || !self.is_in_window(*seq) || !has_right_digest {
            let why = match (in_view, has_right_digest) {
                (false, _) => "its sender is not the primary of a view in which this replica works",
                (true, false) => "its digest does not match the request",
                (true, true) => "its number is outside the water marks",
            };
            narrate!(ctx, Refusal, "discards it, because {why}");
            return;
        }

        // The NEW-VIEW message has fixed the lowest sequence numbers. The primary may only repeat its choice there.
        let choice = self.choice_at(*seq);
        let is_choice = choice == Some(*digest);
        let is_fixed = choice.is_some() || *seq < self.lowest_of_view();
        if is_fixed && !is_choice {
            narrate!(
                ctx,
                Refusal,
                "discards it, because the new view has fixed number {seq} otherwise"
            );
            return;
        }

        // A backup accepts one batch for each sequence number in a view.
        let slot = self.log.entry(*seq).or_default();
        if let Some(accepted) = slot.accepted {
            if accepted != *digest {
                narrate!(
                    ctx,
                    Refusal,
                    "discards it, because it has accepted {accepted} as number {seq}"
                );
            }
            return;
        }

        // Accept the batch if its requests are authentic. Honest replicas have already checked a choice of the view.
        let is_proven = is_choice || batch.iter().all(|sealed| self.is_authentic(sealed));
        if is_proven {
            self.accept(*seq, *digest, batch.clone(), ctx);
            // The commits may have overtaken the batch.
            self.execute_committed(ctx);
        } else {
            // Keep the proposal, because other backups may be able to authenticate its requests.
            narrate!(
                ctx,
                Refusal,
                "does not accept it yet, because it cannot verify the client's MAC"
            );
            let slot = self.log.entry(*seq).or_default();
            slot.unproven.get_or_insert_with(|| proposal.clone());
            self.accept_if_vouched_for(*seq, ctx);
        }
    }

    /// The batch that the view started with at a sequence number.
    fn choice_at(&self, seq: Seq) -> Option<Digest> {
        let chosen = &self.began.as_ref()?.chosen;
        chosen.iter().find(|(other, _)| *other == seq).map(|(_, digest)| *digest)
    }

    /// The lowest sequence number above the batches that the view started with.
    fn lowest_of_view(&self) -> Seq {
        let began = self.began.as_ref();
        began.map_or(1, |new| new.chosen.last().map_or(new.start.0, |(seq, _)| *seq) + 1)
    }

    /// Accepts a request whose code is wrong for this replica if `f + 1` others accept it, including the
    /// primary. One of them is honest and could check the code (TOCS, on client authentication).
    fn accept_if_vouched_for(&mut self, seq: Seq, ctx: &mut Context<Self>) {
        let Some(agree) = self.unproven_and_agreed(seq) else { return };
        if agree + 1 < self.quorums.weak {
            return;
        }

        if let Some(proposal) = self.log.get(&seq).and_then(|slot| slot.unproven.as_ref())
            && !self.bugs.on(Bug::BigMacNoFallback)
        {
            let PrePrepare { digest, batch, .. } = proposal.clone();
            self.accept(seq, digest, batch, ctx);
            self.execute_committed(ctx);
        }
    }

    /// Number of other backups that agree to a proposal of the primary which this replica could not
    /// authenticate.
    pub fn unproven_and_agreed(&self, seq: Seq) -> Option<usize> {
        let slot = self.log.get(&seq).filter(|slot| self.active && slot.accepted.is_none())?;
        let digest = slot.unproven.as_ref()?.digest;
        Some(slot.prepares.values().filter(|vote| **vote == (self.view, digest)).count())
    }

    /// Pre-prepares a batch. A backup also sends PREPARE.
    pub(super) fn accept(
        &mut self,
        seq: Seq,
        digest: Digest,
        batch: Batch<S>,
        ctx: &mut Context<Self>,
    ) {
        let vote = Vote { view: self.view, seq, digest };
        narrate!(ctx, Routine, "accepts {vote}");
        self.save_pre_prepared(vote, batch.clone(), ctx);

        // A backup agrees, and from here on expects the execution of the requests in time.
        if !self.leads() {
            ctx.broadcast(Message::Prepare(vote));
            for sealed in batch.iter() {
                if self.sessions.find(sealed.request.id) == Known::New {
                    self.await_request(sealed, ctx);
                }
            }
        }

        // The votes of the others may have arrived before the batch.
        self.prepare_if_agreed(seq, ctx);
        self.commit_if_agreed(vote, ctx);
    }

    /// Writes a pre-prepared batch to disk, so that the replica remembers its vote after a crash.
    fn save_pre_prepared(&mut self, vote: Vote, batch: Batch<S>, ctx: &mut Context<Self>) {
        ctx.append(Record::PrePrepared { vote, batch: batch.clone() });
        if !self.bugs.on(Bug::PrepareBeforeSync) {
            ctx.sync();
        }
        self.note_pre_prepared(vote, batch);
    }

    /// Adds a batch to the set Q of the next VIEW-CHANGE message.
    pub(super) fn vouch(&mut self, Vote { view, seq, digest }: Vote) {
        let last = self.pre_prepared.entry((seq, digest)).or_default();
        *last = view.max(*last);
    }

    /// Records a pre-prepared batch, when it is accepted or replayed from disk.
    pub(super) fn note_pre_prepared(&mut self, vote: Vote, batch: Batch<S>) {
        let Vote { view, seq, digest } = vote;
        self.batches.insert(digest, batch);
        self.vouch(vote);

        // The log holds only what was accepted in the current view.
        if view != self.view || !self.active {
            return;
        }

        let is_backup = self.primary(view) != self.id;
        let slot = self.log.entry(seq).or_default();
        (slot.accepted, slot.unproven) = (Some(digest), None);
        if is_backup {
            slot.prepares.insert(self.id, (view, digest));
        }
    }

    /// Records a prepared batch, when it is prepared or replayed from disk.
    pub(super) fn note_prepared(&mut self, vote: Vote) {
        let Vote { view, seq, digest } = vote;
        if self.prepared.get(&seq).is_none_or(|(before, _)| *before <= view) {
            self.prepared.insert(seq, (view, digest));
        }
        if view == self.view && self.active {
            let slot = self.log.entry(seq).or_default();
            slot.prepared = true;
            slot.commits.insert(self.id, (view, digest));
        }
    }

    /// Counts a backup's agreement to a proposal.
    pub(super) fn on_prepare(&mut self, from: NodeId, vote: Vote, ctx: &mut Context<Self>) {
        // The primary has already voted with its PRE-PREPARE, and must not count twice.
        let from_primary = from == self.primary(vote.view);
        if from_primary && !self.bugs.on(Bug::PrimaryPrepareCounted) {
            return;
        }

        if self.take_vote(from, vote, |slot| &mut slot.prepares) {
            self.accept_if_vouched_for(vote.seq, ctx);
            self.prepare_if_agreed(vote.seq, ctx);
        }
    }

    /// Counts a replica's report that a batch is prepared.
    pub(super) fn on_commit(&mut self, from: NodeId, vote: Vote, ctx: &mut Context<Self>) {
        if self.take_vote(from, vote, |slot| &mut slot.commits) {
            self.commit_if_agreed(vote, ctx);
        }
    }

    /// Another replica reports a committed batch. If `f + 1` replicas do, one of them is honest, so the batch
    /// is committed.
    pub(super) fn on_committed(&mut self, from: NodeId, vote: Vote, ctx: &mut Context<Self>) {
        if vote.seq <= self.executed || !self.take_vote(from, vote, |slot| &mut slot.vouched) {
            return;
        }

        let Some(slot) = self.log.get_mut(&vote.seq) else { return };
        let cast = (vote.view, vote.digest);
        let agree = slot.vouched.values().filter(|other| **other == cast).count();
        if slot.committed.is_none() && agree >= self.quorums.weak {
            slot.committed = Some(cast);
            self.execute_committed(ctx);
        }
    }

    /// Stores the newest vote of a replica. Of several votes in the same view, the first one counts.
    fn take_vote(
        &mut self,
        from: NodeId,
        vote: Vote,
        votes: impl Fn(&mut Slot<S>) -> &mut Votes,
    ) -> bool {
        if !self.is_in_window(vote.seq) {
            return false;
        }

        let votes = votes(self.log.entry(vote.seq).or_default());
        let is_news = votes.get(&from).is_none_or(|(view, _)| *view < vote.view);
        if is_news {
            votes.insert(from, (vote.view, vote.digest));
        }
        is_news
    }

    /// The paper's `prepared(m, v, n, i)`: the batch is pre-prepared here, and enough backups agree to form a
    /// quorum with the primary. The replica then sends COMMIT.
    fn prepare_if_agreed(&mut self, seq: Seq, ctx: &mut Context<Self>) {
        let Some(slot) = self.log.get(&seq).filter(|slot| !slot.prepared) else { return };
        let Some(view) = self.bugs.voting_view(self.view, self.active) else { return };
        let Some(digest) = slot.accepted else { return };

        // The primary sends no PREPARE, so one message fewer than a quorum is enough.
        let vote = Vote { view, seq, digest };
        let agrees = |cast| self.bugs.agrees(cast, vote);
        let agree = slot.prepares.values().filter(|cast| agrees(**cast)).count();
        if agree < self.bugs.prepares(self.quorums.quorum - 1) {
            return;
        }
        narrate!(
            ctx,
            Choice,
            "is prepared for {vote}, with prepares from {}",
            words::voters(&slot.prepares, vote, &agrees)
        );

        // The batch enters the set P on disk before the others learn of it.
        ctx.append(Record::Prepared(vote));
        if !self.bugs.on(Bug::CommitBeforeSync) {
            ctx.sync();
        }
        self.note_prepared(vote);

        ctx.broadcast(Message::Commit(vote));

        // The replica's own COMMIT may complete the quorum.
        self.execute_tentatively(ctx);
        self.commit_if_agreed(vote, ctx);
    }

    /// Commits a batch when a quorum has sent COMMIT for it. Some of them are honest, so this replica need
    /// not have prepared the batch or be in the same view.
    fn commit_if_agreed(&mut self, vote: Vote, ctx: &mut Context<Self>) {
        let Some(slot) = self.log.get_mut(&vote.seq) else { return };
        let cast = (vote.view, vote.digest);
        let agrees = |other| self.bugs.commits_to(other, vote);
        let agree = slot.commits.values().filter(|other| agrees(**other)).count();
        let needed = self.bugs.commits(self.quorums.quorum, self.quorums.weak);
        if slot.committed.is_none() && agree >= needed {
            narrate!(
                ctx,
                Routine,
                "commits {vote}, with commits from {}",
                words::voters(&slot.commits, vote, &agrees)
            );
            slot.committed = Some(cast);
        }

        self.execute_committed(ctx);
    }

    /// Asks for a batch of which only the digest is known.
    pub(super) fn fetch_batch(&self, digest: Digest, ctx: &mut Context<Self>) {
        narrate!(ctx, Routine, "asks for {digest}, which it lacks");
        ctx.broadcast(Message::FetchBatch(digest));
    }

    pub(super) fn on_fetch_batch(&self, from: NodeId, digest: Digest, ctx: &mut Context<Self>) {
        if let Some(batch) = self.batches.get(&digest) {
            ctx.send(from, Message::Batch(batch.clone()));
        }
    }

    /// Stores a requested batch, which is identified by its digest.
    pub(super) fn on_batch(&mut self, batch: &Batch<S>, ctx: &mut Context<Self>) {
        let is_this_batch = |missing: &Digest| {
            *missing == Digest::of(batch) || self.bugs.on(Bug::FetchedBatchUnverified)
        };
        let Some(digest) = self.missing_batches().find(is_this_batch) else { return };
        narrate!(ctx, Routine, "takes it as the missing {digest}");
        self.batches.insert(digest, batch.clone());

        // A view that has started, a view that is about to start, or the execution may have waited for the batch.
        self.accept_choice(ctx);
        self.try_new_view(ctx);
        self.execute_committed(ctx);
    }

    /// Pre-prepares the available batches that the view started with.
    pub(super) fn accept_choice(&mut self, ctx: &mut Context<Self>) {
        let Some(began) = self.began.clone().filter(|_| self.active) else { return };
        for (seq, digest) in &began.chosen {
            let accepted = self.log.get(seq).is_some_and(|slot| slot.accepted.is_some());
            if let Some(batch) = self.batch(*digest)
                && self.is_in_window(*seq)
                && !accepted
            {
                self.accept(*seq, *digest, batch, ctx);
            }
        }
    }

    /// A batch, if this replica has it.
    pub(super) fn batch(&self, digest: Digest) -> Option<Batch<S>> {
        match digest == Digest::null() {
            true => Some(Arc::from([])),
            false => self.batches.get(&digest).cloned(),
        }
    }

    /// The digests of batches that this replica needs but does not have.
    pub(super) fn missing_batches(&self) -> impl Iterator<Item = Digest> + '_ {
        let began = self.began.iter().filter(|_| self.active).flat_map(|new| &new.chosen);
        let began = began.filter(|(seq, _)| *seq > self.low()).map(|(_, digest)| *digest);
        let committed = self.log.values().filter_map(|slot| slot.committed);
        let planned = self.proposed.iter().flat_map(|new| &new.chosen).map(|(_, digest)| *digest);
        let needed = began.chain(committed.map(|(_, digest)| digest)).chain(planned);
        needed.filter(|digest| self.batch(*digest).is_none())
    }
}
