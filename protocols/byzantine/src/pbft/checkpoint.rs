//! Checkpoints and garbage collection (the paper, section 4.3), and state transfer (TOCS). A
//! state is sent in one piece.

use super::Pbft;
use super::bugs::Bug;
use super::message::{Message, Record, Seq, StateDigest, Vote};
use common::session::{Known, Sessions};
use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use sim_core::{Context, Fact, NodeId, Service, VecMap, narrate};
use std::sync::Arc;

/// The state after a sequence number.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Snapshot<S: Service> {
    /// The sequence number.
    pub seq: Seq,
    /// The state of the service.
    pub state: S,
    /// The last answers to clients. Without them, a request could be executed twice.
    pub sessions: Sessions<S::Reply>,
}

/// The digest of a state. It is never 0.
pub(super) fn digest_of<S: Service>(state: &S, sessions: &Sessions<S::Reply>) -> StateDigest {
    stable_hash(&(state, sessions)).max(1)
}

impl<S: Service> Snapshot<S> {
    /// The digest that CHECKPOINT messages contain.
    pub fn digest(&self) -> StateDigest {
        digest_of(&self.state, &self.sessions)
    }
    pub(super) fn size(&self) -> usize {
        1_024 + self.sessions.len() * 64
    }
}

/// A replica's own checkpoints, and those that others have reported.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Checkpoints<S: Service> {
    /// The last stable checkpoint; 0 for the initial state.
    pub(super) stable: Seq,
    pub(super) own: VecMap<Seq, (StateDigest, Arc<Snapshot<S>>)>,
    /// The newest reported checkpoints of each replica. The maximum number is that of the checkpoints that a
    /// replica can have.
    pub(super) said: VecMap<NodeId, VecMap<Seq, StateDigest>>,
}

impl<S: Service> Checkpoints<S> {
    pub(super) fn new() -> Self {
        let genesis = Snapshot { seq: 0, state: S::default(), sessions: Sessions::default() };
        let mut checkpoints = Checkpoints { stable: 0, own: VecMap::new(), said: VecMap::new() };
        checkpoints.keep(Arc::new(genesis));
        checkpoints
    }
    pub(super) fn keep(&mut self, snapshot: Arc<Snapshot<S>>) {
        self.own.insert(snapshot.seq, (snapshot.digest(), snapshot));
    }
    /// Stores a reported checkpoint, and at most `max` for each replica. This limit must not be lower: newer
    /// reports would replace one that a replica needs to catch up.
    pub(super) fn note(&mut self, replica: NodeId, seq: Seq, digest: StateDigest, max: u64) {
        let reported = self.said.entry(replica).or_default();
        reported.entry(seq).or_insert(digest);
        while reported.len() as u64 > max {
            reported.pop_first();
        }
    }
    /// Number of replicas that reported a matching digest for this sequence number.
    fn support(&self, seq: Seq, accepts: impl Fn(StateDigest) -> bool) -> usize {
        let digests = self.said.values().filter_map(|digests| digests.get(&seq));
        digests.filter(|digest| accepts(**digest)).count()
    }
    /// The highest checkpoint that at least `needed` replicas have reported.
    fn highest(&self, needed: usize, any: bool) -> Option<(Seq, StateDigest)> {
        let reported = self.said.values().flatten().map(|(seq, digest)| (*seq, *digest));
        let agree = |(seq, digest)| self.support(seq, |other| other == digest || any);
        reported.filter(|checkpoint| agree(*checkpoint) >= needed).max()
    }
}

impl<S: Service> Pbft<S> {
    /// Stores the current state as a checkpoint and reports its digest.
    pub(super) fn take_checkpoint(&mut self, digest: StateDigest, ctx: &mut Context<Self>) {
        let seq = self.executed;
        let forgets = self.bugs.on(Bug::CheckpointExcludesReplies);
        let sessions = if forgets { Sessions::default() } else { self.sessions.clone() };
        let snapshot = Arc::new(Snapshot { seq, state: self.service.clone(), sessions });
        let digest = if forgets { snapshot.digest() } else { digest };

        // The state is on disk before the others learn its digest.
        narrate!(
            ctx,
            Routine,
            "takes checkpoint {seq} (stored replies: {})",
            snapshot.sessions.answers().count()
        );
        ctx.append(Record::Checkpoint(snapshot.clone()));
        ctx.sync();
        self.checkpoints.keep(snapshot);

        // The replica's own report counts towards the quorum.
        self.checkpoints.note(self.id, seq, digest, self.config.checkpoints());
        ctx.broadcast(Message::Checkpoint { seq, digest });
        self.stabilise(seq, ctx);
    }

    /// Counts another replica's report of a checkpoint.
    pub(super) fn on_checkpoint(
        &mut self,
        from: NodeId,
        seq: Seq,
        digest: StateDigest,
        ctx: &mut Context<Self>,
    ) {
        if seq <= self.low() || !seq.is_multiple_of(self.config.checkpoint_every) {
            return;
        }

        self.checkpoints.note(from, seq, digest, self.config.checkpoints());
        self.stabilise(seq, ctx);

        // The others are above this replica's high water mark, so it cannot follow them and needs their
        // state.
        if let Some((seq, digest)) = self.reachable_state().filter(|(seq, _)| *seq > self.high()) {
            self.fetch_state((seq, digest), ctx);
        }
    }

    /// Makes a checkpoint stable when a quorum has reported it, including this replica.
    fn stabilise(&mut self, seq: Seq, ctx: &mut Context<Self>) {
        let Some((own, _)) = self.checkpoints.own.get(&seq) else { return };
        let any = self.bugs.on(Bug::CheckpointDigestIgnored);
        let support = self.checkpoints.support(seq, |digest| digest == *own || any);
        let needed = match self.bugs.on(Bug::CheckpointFPlusOne) {
            true => self.quorums.weak,
            false => self.quorums.quorum,
        };

        if seq > self.low() && support >= needed {
            narrate!(
                ctx,
                Routine,
                "counts {support} of {} replicas for checkpoint {seq}",
                self.quorums.replicas
            );
            self.make_stable(seq, ctx);
            self.propose_waiting(ctx);
        }
    }

    /// Makes a checkpoint stable and discards everything that it replaces.
    fn make_stable(&mut self, seq: Seq, ctx: &mut Context<Self>) {
        self.checkpoints.stable = seq;
        self.forget_below_stable();
        ctx.rewrite(self.journal());
        ctx.sync();
        ctx.claim(Fact::Compacts { slot: seq });
        self.accept_choice(ctx);
    }

    /// Discards the checkpoints, log entries and batches that the stable checkpoint replaces.
    pub(super) fn forget_below_stable(&mut self) {
        let stable = self.checkpoints.stable;
        self.checkpoints.own = self.checkpoints.own.split_off(&stable);
        for reported in self.checkpoints.said.values_mut() {
            *reported = reported.split_off(&stable);
        }

        self.log = self.log.split_off(&(stable + 1));
        self.prepared = self.prepared.split_off(&(stable + 1));
        self.pre_prepared.retain(|(seq, _), _| *seq > stable);

        // A batch stays while the set Q, a committed entry or the start of the view still names it.
        let pre_prepared = &self.pre_prepared;
        let log = &self.log;
        let began = self.began.as_ref();
        self.batches.retain(|digest, _| {
            pre_prepared.keys().any(|(_, other)| other == digest)
                || log.values().any(|slot| slot.committed.is_some_and(|(_, d)| d == *digest))
                || began.is_some_and(|new| {
                    new.chosen.iter().any(|(seq, other)| *seq > stable && other == digest)
                })
        });
    }

    /// Returns the complete content of the disk, without records that are no longer needed.
    fn journal(&self) -> Vec<Record<S>> {
        // Write the checkpoints, except the initial state, and how far the replica has executed beyond them.
        let mut records = vec![Record::Stable(self.checkpoints.stable)];
        for (_, snapshot) in self.checkpoints.own.values() {
            if snapshot.seq > 0 {
                records.push(Record::Checkpoint(snapshot.clone()));
            }
        }
        if self.reading_from > self.low() {
            records.push(Record::Executed(self.reading_from));
        }

        // Write how the replica has left the last view, and how the current one has started.
        if let Some(change) = &self.change {
            records.push(Record::ViewChange(change.clone()));
        }
        if self.active
            && let Some(new_view) = &self.began
        {
            records.push(Record::NewView(new_view.clone()));
        }

        // Write what it has pre-prepared (the set Q), with the batches that it has.
        for ((seq, digest), view) in &self.pre_prepared {
            let vote = Vote { view: *view, seq: *seq, digest: *digest };
            records.push(match self.batch(*digest) {
                Some(batch) => Record::PrePrepared { vote, batch },
                None => Record::Vouched(vote),
            });
        }

        // Write what it has prepared (the set P).
        for (seq, (view, digest)) in &self.prepared {
            records.push(Record::Prepared(Vote { view: *view, seq: *seq, digest: *digest }));
        }
        records
    }

    /// The newest state that this replica lacks and that an honest replica has: `f + 1` replicas reported it,
    /// or the view started with it.
    pub(super) fn reachable_state(&self) -> Option<(Seq, StateDigest)> {
        let began = self.began.as_ref().filter(|_| self.active).map(|new| new.start);
        let any = self.bugs.on(Bug::CheckpointDigestIgnored);
        let known = self.checkpoints.highest(self.quorums.weak, any).max(began);
        known.filter(|(seq, _)| *seq > self.executed)
    }

    /// Starts to fetch a state from one of the others.
    pub(super) fn fetch_state(&mut self, wanted: (Seq, StateDigest), ctx: &mut Context<Self>) {
        if self.transfer == Some(wanted) {
            return;
        }
        self.transfer = Some(wanted);
        self.ask_for_state(ctx);
    }

    /// Asks a random replica for the state. The last one may have been down or Byzantine.
    pub(super) fn ask_for_state(&mut self, ctx: &mut Context<Self>) {
        let Some((seq, _)) = self.transfer else { return };
        let peers: Vec<NodeId> = ctx.peers().collect();
        if !peers.is_empty() {
            let peer = peers[ctx.rng().below(peers.len() as u64) as usize];
            narrate!(ctx, Routine, "asks {peer} for the state after number {seq}");
            ctx.send(peer, Message::FetchState(seq));
        }
    }

    pub(super) fn on_fetch_state(&self, from: NodeId, seq: Seq, ctx: &mut Context<Self>) {
        match self.checkpoints.own.get(&seq) {
            Some((_, snapshot)) => ctx.send(from, Message::State(snapshot.clone())),
            None => self.report_checkpoints(from, ctx),
        }
    }

    /// Reports this replica's checkpoints to another one.
    pub(super) fn report_checkpoints(&self, to: NodeId, ctx: &mut Context<Self>) {
        for (seq, (digest, _)) in self.checkpoints.own.iter().filter(|(seq, _)| **seq > 0) {
            ctx.send(to, Message::Checkpoint { seq: *seq, digest: *digest });
        }
    }

    /// Installs a fetched state if its digest is the one that an honest replica has reported.
    pub(super) fn on_state(&mut self, snapshot: &Arc<Snapshot<S>>, ctx: &mut Context<Self>) {
        let Some((seq, digest)) = self.transfer else { return };
        let is_wanted = snapshot.seq == seq
            && (snapshot.digest() == digest || self.bugs.on(Bug::StateTransferUnverified));
        if !is_wanted || seq <= self.executed {
            narrate!(
                ctx,
                Refusal,
                "discards it, because it is not the state that this replica needs"
            );
            return;
        }

        // The state replaces the replica's own, including a tentative execution.
        self.transfer = None;
        self.undo = None;
        self.restore(snapshot);
        ctx.append(Record::Checkpoint(snapshot.clone()));
        ctx.sync();
        ctx.claim(Fact::Installs { slot: seq, state: snapshot.digest() });

        // An honest replica has this state, so it counts as stable here.
        self.make_stable(seq, ctx);
        self.next = self.next.max(seq + 1);

        // Stop waiting for the requests that the state already contains, and continue above it.
        let waiting = self.waiting.queue.values().map(|awaited| awaited.sealed.request.id);
        let answered = waiting.filter(|id| self.sessions.find(*id) != Known::New).collect();
        self.stop_waiting(answered, ctx);
        self.execute_committed(ctx);
    }
}
