//! View changes: VIEW-CHANGE, VIEW-CHANGE-ACK and NEW-VIEW (TOCS), and the timers that start
//! them (the paper, section 4.5.2).
//!
//! With signatures, the primary of a new view sends the VIEW-CHANGE messages that determine its start, and
//! every replica can check their authors. With message authentication codes, this is not possible. The
//! primary then uses a message only if a quorum has received the same one. A backup that has not received it
//! accepts it if `f + 1` others have.

use super::bugs::Bug;
use super::decision::Rules;
use super::message::{
    Ack, Digest, Message, NewView, Record, SealedViewChange, View, ViewChange, Vote,
};
use super::{Pbft, Timer, words};
use sim_core::drive::replay::stable_hash;
use sim_core::{Authentication, Context, Fact, NodeId, Service, Span, VecMap, VecSet, narrate};
use std::sync::Arc;

/// The last acknowledged VIEW-CHANGE message, by its author and the replica that acknowledged it.
pub(super) type Acks = VecMap<(NodeId, NodeId), (View, u64)>;

fn digest_of(change: &SealedViewChange) -> u64 {
    stable_hash(&change.content)
}

impl<S: Service> Pbft<S> {
    /// Time that the replica waits before it moves to the next view.
    pub(super) fn patience(&self) -> Span {
        let doubled = match self.bugs.on(Bug::TimerNotDoubled) {
            true => self.config.timeout,
            false => self.config.timeout * (1 << self.attempts.saturating_sub(1).min(20)),
        };
        doubled.min(self.config.longest_timeout)
    }

    /// Leaves the view and reports all prepared and pre-prepared batches.
    pub(super) fn start_view_change(&mut self, view: View, ctx: &mut Context<Self>) {
        self.undo_tentative(ctx);
        self.attempts += 1;

        // The message is on disk before it is sent, so that the replica never votes in the old view again.
        let change = Arc::new(self.view_change(view, ctx));
        ctx.append(Record::ViewChange(change.clone()));
        ctx.sync();
        self.note_view_change(change.clone());

        // The timer for the new view starts only when a quorum has left the old one.
        ctx.cancel_timer(Timer::Request);
        ctx.cancel_timer(Timer::ViewChange);
        ctx.claim(Fact::Campaigns { epoch: view });
        narrate!(ctx, Routine, "reports that it has {}", words::reported(&change.content));
        ctx.broadcast(Message::ViewChange(change));
        if self.bugs.on(Bug::TimerStartsOnVcSent) {
            ctx.set_timer(Timer::ViewChange, self.patience());
        }

        // The messages of the others may have arrived before this replica left.
        self.acknowledge_all(ctx);
        self.on_gathered(ctx);
    }

    /// Builds the replica's VIEW-CHANGE message: its checkpoints and its sets P and Q.
    fn view_change(&self, view: View, ctx: &Context<Self>) -> SealedViewChange {
        let entry = |seq, digest, view| super::message::Entry { seq, digest, view };
        let prepared = self.prepared.iter();
        let prepared = prepared.map(|(seq, (view, digest))| entry(*seq, *digest, *view));
        let pre_prepared = self.pre_prepared.iter();
        let pre_prepared = pre_prepared.map(|((seq, digest), view)| entry(*seq, *digest, *view));
        let own = self.checkpoints.own.iter().map(|(seq, (digest, _))| (*seq, *digest));

        let drops_p = Bug::VcDropsPrepared;
        let drops_q = Bug::QSetOmitted;
        let content = ViewChange {
            view,
            replica: self.id,
            stable: self.low(),
            checkpoints: own.collect(),
            prepared: prepared.filter(|_| !self.bugs.on(drops_p)).collect(),
            pre_prepared: pre_prepared.filter(|_| !self.bugs.on(drops_q)).collect(),
        };
        let seal = ctx.seal(&content);
        SealedViewChange { content, seal }
    }

    /// Records that the view was left, when it happens or is replayed from disk.
    pub(super) fn note_view_change(&mut self, change: Arc<SealedViewChange>) {
        self.view = change.content.view;
        self.active = false;
        self.proposed = None;
        self.waiting.proposed.clear();
        if !self.bugs.on(Bug::VcContinueOldView) {
            self.log.values_mut().for_each(super::normal::Slot::leave_view);
        }
        self.changes.insert(self.id, change.clone());
        self.change = Some(change);
    }

    /// Another replica has left its view.
    pub(super) fn on_view_change(
        &mut self,
        from: NodeId,
        change: &Arc<SealedViewChange>,
        ctx: &mut Context<Self>,
    ) {
        // Keep only the newest valid message of each replica, and only if it comes from its author.
        let ViewChange { view, replica, .. } = change.content;
        let known = self.changes.get(&from).is_some_and(|known| known.content.view >= view);
        if replica != from || known || view < self.view || !self.is_valid(change) {
            return;
        }
        self.changes.insert(from, change.clone());

        // The message may make this replica leave its view too. Otherwise, it counts towards the current change.
        if !self.joins(ctx) {
            self.acknowledge(from, ctx);
            self.on_gathered(ctx);
        }

        // A NEW-VIEW message may have waited for this message as proof.
        self.enter_if_convinced(ctx);
    }

    /// Whether a VIEW-CHANGE message is consistent. With signatures, its signature must also be valid.
    fn is_valid(&self, change: &SealedViewChange) -> bool {
        let ViewChange { view, replica, stable, checkpoints, prepared, pre_prepared } =
            &change.content;
        let end = stable.saturating_add(self.config.log_size);
        let entries = prepared.iter().chain(pre_prepared);

        // There is no upper limit for the numbers: a replica that is behind can enter a view that starts from a later
        // checkpoint than its own. The decision ignores numbers outside of its window.
        let mut in_window = entries.map(|entry| entry.view < *view && entry.seq > *stable);
        let numbers: VecSet<u64> = prepared.iter().map(|entry| entry.seq).collect();

        let by = self.config.authentication;
        in_window.all(|fits| fits)
            && numbers.len() == prepared.len()
            && checkpoints.iter().all(|(seq, _)| seq >= stable && *seq <= end)
            && (by == Authentication::Macs
                || self.bugs.on(Bug::NvChangesUnproven)
                || change.seal.convinces(self.id, by, *replica, &change.content))
    }

    /// Joins a view change without waiting for the timer, once `f + 1` other replicas have asked for later views,
    /// because one of them is correct. The replica moves to the earliest of their views (section 4.5.2).
    fn joins(&mut self, ctx: &mut Context<Self>) -> bool {
        let views = self.changes.values().map(|change| change.content.view);
        let later: Vec<View> = views.filter(|view| *view > self.view).collect();
        let joins = later.len() >= self.bugs.joins(self.quorums.weak);
        if let Some(&view) = later.iter().min().filter(|_| joins) {
            narrate!(
                ctx,
                Routine,
                "sees that {} of {} replicas want a later view",
                later.len(),
                self.quorums.replicas
            );
            self.start_view_change(view, ctx);
        }
        joins
    }

    /// Tells the primary of the new view that a VIEW-CHANGE message has arrived.
    fn acknowledge(&self, author: NodeId, ctx: &mut Context<Self>) {
        let primary = self.primary(self.view);
        let Some(change) = self.changes.get(&author) else { return };
        let by_codes = self.config.authentication == Authentication::Macs;
        let matters = !self.active && change.content.view == self.view;
        if by_codes && matters && primary != self.id && author != self.id && author != primary {
            ctx.send(primary, Message::ViewChangeAck(ack_of(change)));
        }
    }

    pub(super) fn acknowledge_all(&self, ctx: &mut Context<Self>) {
        self.changes.keys().for_each(|author| self.acknowledge(*author, ctx));
    }

    pub(super) fn on_view_change_ack(&mut self, from: NodeId, ack: Ack, ctx: &mut Context<Self>) {
        if ack.view >= self.view && ack.replica.0 < self.quorums.replicas {
            self.acks.insert((ack.replica, from), (ack.view, ack.digest));
            self.try_new_view(ctx);
            self.enter_if_convinced(ctx);
        }
    }

    /// Another replica asks whether this one has received a VIEW-CHANGE message.
    pub(super) fn on_ack_query(&self, from: NodeId, asked: Ack, ctx: &mut Context<Self>) {
        if self.changes.get(&asked.replica).is_some_and(|change| ack_of(change) == asked) {
            ctx.send(from, Message::ViewChangeAck(asked));
        }
    }

    /// Number of other replicas that have acknowledged this message. The author's own acknowledgement does
    /// not count.
    fn acknowledged(&self, change: &SealedViewChange) -> usize {
        let Ack { view, replica, digest } = ack_of(change);
        let acks = self.acks.range((replica, NodeId(0))..=(replica, NodeId(u32::MAX)));
        let ignores_digest = self.bugs.on(Bug::AckDigestIgnored);
        let same = acks
            .filter(|(_, acked)| **acked == (view, digest) || acked.0 == view && ignores_digest);
        same.filter(|((author, from), _)| author != from).count()
    }

    /// Starts the timer of a view change, but only when a quorum has asked for the new view (section 4.5.2). Here,
    /// replicas that have moved to a later view also count, because their message for this view may be lost.
    fn on_gathered(&mut self, ctx: &mut Context<Self>) {
        if self.active {
            return;
        }
        let gathered =
            self.changes.values().filter(|change| change.content.view >= self.view).count();
        if gathered >= self.quorums.quorum && self.timed < self.view {
            self.timed = self.view;
            if !self.bugs.on(Bug::TimerStartsOnVcSent) {
                ctx.set_timer(Timer::ViewChange, self.patience());
            }
        }
        self.try_new_view(ctx);
    }

    fn rules(&self) -> Rules {
        let quorums = self.quorums;
        let log_size = self.config.log_size;
        Rules { quorums, log_size, bugs: self.bugs }
    }

    /// The primary starts the new view when the VIEW-CHANGE messages determine its start and the primary has
    /// the batches.
    pub(super) fn try_new_view(&mut self, ctx: &mut Context<Self>) {
        if self.active || self.primary(self.view) != self.id {
            return;
        }

        // Use only messages that the backups will believe. They may not be enough for a decision yet.
        let changes = self.changes.values().filter(|change| change.content.view == self.view);
        let certified = changes.filter(|change| self.is_certified(change));
        let changes: Vec<Arc<SealedViewChange>> = certified.cloned().collect();
        let contents: Vec<&ViewChange> = changes.iter().map(|change| &change.content).collect();
        let Some(decision) = self.rules().decide(&contents) else { return };
        let view = self.view;
        let start = decision.start;
        let chosen = decision.chosen;
        let new = Arc::new(NewView { view, changes, start, chosen });
        self.proposed = Some(new.clone());

        // The decision names batches by their digests. Fetch those that this replica has never received.
        let missing: VecSet<Digest> = self.missing_batches().collect();
        if !missing.is_empty() {
            missing.into_iter().for_each(|digest| self.fetch_batch(digest, ctx));
            return;
        }

        self.enter(new, ctx);
    }

    /// Whether enough replicas have received the same message to convince honest backups: its author, the
    /// primary and `2f - 1` others.
    fn is_certified(&self, change: &SealedViewChange) -> bool {
        self.config.authentication == Authentication::Signatures
            || change.content.replica == self.id
            || self.acknowledged(change) + 2 >= self.quorums.quorum
    }

    /// A backup checks the start of a view that its primary announces, and enters the view if it believes the proof.
    pub(super) fn on_new_view(
        &mut self,
        from: NodeId,
        new: &Arc<NewView>,
        ctx: &mut Context<Self>,
    ) {
        let is_news = new.view > self.view || new.view == self.view && !self.active;
        let is_wanted = is_news || self.bugs.on(Bug::NvOldReplayed) && new.view > 0;
        if from == self.primary(new.view) && is_wanted && self.is_sound(new) {
            self.proposed = Some(new.clone());
            if !self.enter_if_convinced(ctx) {
                self.ask_about_doubted(ctx);
            }
        }
    }

    /// Whether a NEW-VIEW message follows from the VIEW-CHANGE messages that it contains.
    fn is_sound(&self, new: &NewView) -> bool {
        let contents: Vec<&ViewChange> = new.changes.iter().map(|change| &change.content).collect();
        let authors: VecSet<NodeId> = contents.iter().map(|change| change.replica).collect();
        let nodes = self.quorums.replicas;
        authors.len() == contents.len()
            && authors.iter().all(|author| author.0 < nodes)
            && contents.iter().all(|change| change.view == new.view)
            && new.changes.iter().all(|change| self.is_valid(change))
            && self.rules().decide(&contents).is_some_and(|decision| {
                (decision.start, &decision.chosen) == (new.start, &new.chosen)
            })
    }

    /// Enters a proposed view if the replica believes all messages in it. Returns false if it still doubts
    /// one. It must not ask others here: their answers lead to this function again, and would cause further
    /// questions.
    fn enter_if_convinced(&mut self, ctx: &mut Context<Self>) -> bool {
        let Some(new) = self.proposed.clone() else { return true };
        if self.primary(new.view) == self.id {
            return true;
        }
        if self.doubted(&new).next().is_some() {
            return false;
        }
        self.enter(new, ctx);
        true
    }

    /// Asks all others whether they have received the messages that this replica doubts.
    pub(super) fn ask_about_doubted(&self, ctx: &mut Context<Self>) {
        let shown = self.proposed.iter().filter(|new| self.primary(new.view) != self.id);
        for change in shown.flat_map(|new| self.doubted(new)) {
            ctx.broadcast(Message::AckQuery(ack_of(change)));
        }
    }

    /// The VIEW-CHANGE messages in a NEW-VIEW message whose authors this replica cannot confirm yet.
    fn doubted<'a>(&'a self, new: &'a NewView) -> impl Iterator<Item = &'a SealedViewChange> {
        let by_codes = self.config.authentication == Authentication::Macs
            && !self.bugs.on(Bug::NvChangesUnproven);
        let changes = new.changes.iter().map(AsRef::as_ref);
        changes.filter(move |change| by_codes && !self.believes(change))
    }

    /// Whether a message is really from its author: this replica has received it too, or `f + 1` others have.
    fn believes(&self, change: &SealedViewChange) -> bool {
        let own = self.changes.get(&change.content.replica);
        own.is_some_and(|own| own.content == change.content)
            || self.acknowledged(change) >= self.quorums.weak
    }

    /// Enters the view.
    fn enter(&mut self, new: Arc<NewView>, ctx: &mut Context<Self>) {
        self.undo_tentative(ctx);

        // The start of the view is on disk before the replica votes in it.
        ctx.append(Record::NewView(new.clone()));
        ctx.sync();
        self.note_new_view(new.clone());

        ctx.cancel_timer(Timer::ViewChange);
        self.claim_role(ctx);
        narrate!(ctx, Routine, "enters view {} ({})", new.view, words::choice(&new));
        if self.leads() {
            ctx.broadcast(Message::NewView(new.clone()));
        }

        // Run the three phases again for the batches that the view starts with.
        self.next = self.lowest_free();
        self.accept_choice(ctx);

        // Fetch the batches and the state that this replica lacks.
        let missing: VecSet<Digest> = self.missing_batches().collect();
        missing.into_iter().for_each(|digest| self.fetch_batch(digest, ctx));
        if new.start.0 > self.executed {
            self.fetch_state(new.start, ctx);
        }

        // The requests that the old primary did not order go to the new one.
        self.forward_waiting(ctx);
        self.propose_waiting(ctx);
    }

    /// Records the start of a view, when it happens or is replayed from disk.
    pub(super) fn note_new_view(&mut self, new: Arc<NewView>) {
        (self.view, self.active) = (new.view, true);
        self.log.values_mut().for_each(super::normal::Slot::leave_view);
        self.acks.retain(|_, (view, _)| *view > new.view);
        self.proposed = None;

        // The requests in the chosen batches already have sequence numbers, and must not be proposed again.
        self.waiting.proposed.clear();
        let ids = new.chosen.iter().filter_map(|(_, digest)| self.batches.get(digest));
        let ids: Vec<_> =
            ids.flat_map(|batch| batch.iter().map(|sealed| sealed.request.id)).collect();
        self.waiting.proposed.extend(ids);

        if self.primary(new.view) == self.id {
            // The primary's NEW-VIEW message replaces its PRE-PREPARE messages, so its batches belong to the
            // set Q as soon as the record is on disk, before the message is sent. A backup may prepare them
            // at once. If the primary lost them from Q in a crash, later views might be unable to decide.
            let low = self.low();
            for &(seq, digest) in new.chosen.iter().filter(|(seq, _)| *seq > low) {
                self.vouch(Vote { view: new.view, seq, digest });
            }
        }

        self.began = Some(new);
    }

    /// Forwards the waiting requests to the new primary. If `f + 1` primaries in a row have not executed a
    /// request, one of them was honest, so the client is at fault and the request is dropped.
    fn forward_waiting(&mut self, ctx: &mut Context<Self>) {
        let max = self.quorums.weak as u32;
        let mut given_up = Vec::new();
        for awaited in self.waiting.queue.values_mut() {
            awaited.views += 1;
            if awaited.views > max {
                narrate!(
                    ctx,
                    Refusal,
                    "gives up {}, because {max} primaries have not ordered it",
                    awaited.sealed.request.id
                );
                given_up.push(awaited.sealed.request.id);
            }
        }
        self.stop_waiting(given_up, ctx);

        if !self.leads() {
            let primary = self.primary(self.view);
            for awaited in self.waiting.queue.values() {
                ctx.send(primary, Message::Request(awaited.sealed.clone()));
            }
        }

        if self.waiting.first().is_some() {
            ctx.set_timer(Timer::Request, self.patience());
        }
    }
}

fn ack_of(change: &SealedViewChange) -> Ack {
    let ViewChange { view, replica, .. } = change.content;
    Ack { view, replica, digest: digest_of(change) }
}
