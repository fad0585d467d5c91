//! Log compaction: section 7 and Fig. 13.
//!
//! All servers take snapshots at the same indices, so that observers can compare the states there. A snapshot is sent
//! in [pieces](common::piece). A follower combines only pieces of the same snapshot from the same leader.

use super::bugs::Bug;
use super::log::{Index, Term};
use super::members::{Members, Membership};
use super::message::{AppendResult, Message, Record};
use super::session::Sessions;
use super::{Raft, Role};
use common::piece::Piece;
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, Service, narrate};
use std::sync::Arc;

/// The state after an entry. It replaces the log up to this entry.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Snapshot<S: Service> {
    /// `lastIncludedIndex`.
    pub index: Index,
    /// `lastIncludedTerm`.
    pub term: Term,
    /// The log's hash of its entries up to there.
    pub chain: u64,
    /// The configuration that is active there.
    pub members: Membership,
    /// The state of the service.
    pub state: S,
    /// The client sessions. Without them, a request could be executed twice after the snapshot is installed.
    pub sessions: Sessions<S::Reply>,
}

/// Identifies a snapshot by what it covers.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub struct SnapshotId {
    /// `lastIncludedIndex`.
    pub index: Index,
    /// `lastIncludedTerm`.
    pub term: Term,
    /// The log's hash of its entries up to there.
    pub chain: u64,
    /// The configuration that is active there.
    pub members: Membership,
}

/// A snapshot that is being sent to a follower, and the number of the last piece sent.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Shipment<S: Service> {
    pub(super) snapshot: Arc<Snapshot<S>>,
    pub(super) offset: u32,
}

/// The pieces received so far, in order, and the snapshot to which they belong.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Incoming<S: Service> {
    from: NodeId,
    term: Term,
    snapshot: SnapshotId,
    pieces: Vec<Arc<Piece<S>>>,
}

impl<S: Service> Snapshot<S> {
    fn id(&self) -> SnapshotId {
        let Snapshot { index, term, chain, members, .. } = *self;
        SnapshotId { index, term, chain, members }
    }

    fn piece(&self, offset: u32, count: u32) -> Piece<S> {
        Piece::cut(&self.state, &self.sessions, offset, count)
    }

    fn assemble(id: SnapshotId, pieces: &[Arc<Piece<S>>]) -> Snapshot<S> {
        let (state, sessions) = Piece::assemble(pieces);
        let SnapshotId { index, term, chain, members } = id;
        Snapshot { index, term, chain, members, state, sessions }
    }
}

impl<S: Service> Raft<S> {
    #[inline]
    pub(super) fn snapshot_is_due(&self) -> bool {
        let every = self.config.snapshot_after;
        every > 0 && self.last_applied.is_multiple_of(every)
    }

    /// Stores the state and drops the log before it. A few entries stay in memory for followers that are slightly
    /// behind.
    pub(super) fn take_snapshot(&mut self, ctx: &mut Context<Self>) {
        let index = self.last_applied;
        let (Some(term), Some(chain)) = (self.log.term_at(index), self.log.chain_at(index)) else {
            return;
        };

        // Capture everything that the dropped entries have produced: the sessions, the configuration and the state.
        let term = if self.bugs.on(Bug::SnapshotWrongTerm) { self.term } else { term };
        let forgets = self.bugs.on(Bug::SnapshotOmitsSessions);
        let sessions = if forgets { Sessions::default() } else { self.sessions.clone() };
        self.members.compact_to(index);
        if self.bugs.on(Bug::SnapshotLatestConfig) {
            self.members = Members::from(index, self.members.newest().1);
        }
        let members = self.members.at(index);
        let state = self.service.clone();
        self.snapshot = Some(Arc::new(Snapshot { index, term, chain, members, state, sessions }));

        // Shorten the log in memory, then on disk.
        self.log.compact_to(index.saturating_sub(self.config.snapshot_after / 4));
        self.rewrite_journal(ctx);
        ctx.claim(Fact::Compacts { slot: index });
    }

    /// Writes a new journal: the term, the snapshot, and the entries after it. It replaces the old journal
    /// atomically, so no message has to wait for it.
    fn rewrite_journal(&self, ctx: &mut Context<Self>) {
        let mut records = vec![Record::Hard { term: self.term, voted_for: self.voted_for }];
        records.extend(self.snapshot.clone().map(Record::Snapshot));
        let keeps_tail = !self.bugs.on(Bug::SnapshotJournalLosesTail);
        let entries = self.log.after(self.snapshot_index()).filter(|_| keeps_tail);
        records.extend(entries.map(|(index, entry)| Record::Entry { index, entry: entry.clone() }));
        ctx.rewrite(records);
    }

    /// Replaces the server's state with the one in the snapshot (Fig. 13, step 8).
    pub(super) fn restore(&mut self, snapshot: Arc<Snapshot<S>>) {
        self.log.reset(snapshot.index, snapshot.term, snapshot.chain);
        self.members = Members::from(snapshot.index, snapshot.members);
        (self.commit_index, self.last_applied) = (snapshot.index, snapshot.index);
        self.service = snapshot.state.clone();
        self.sessions = snapshot.sessions.clone();
        self.snapshot = Some(snapshot);
    }

    /// Starts to send the snapshot to a follower that needs entries which the leader has compacted.
    pub(super) fn ship_snapshot(&mut self, to: NodeId, ctx: &mut Context<Self>) {
        let Some(snapshot) = self.snapshot.clone() else { return };
        self.progress[to.index()].shipment = Some(Shipment { snapshot, offset: 0 });
        self.ship_piece(to, ctx);
    }

    /// Sends the current piece, for the first time or again.
    pub(super) fn ship_piece(&mut self, to: NodeId, ctx: &mut Context<Self>) {
        let progress = &mut self.progress[to.index()];
        progress.idle = 0;
        let Some(Shipment { snapshot, offset }) = &progress.shipment else { return };
        let offset = *offset;
        let count = self.config.snapshot_chunk;
        let message = Message::InstallSnapshot {
            term: self.term,
            round: self.reads.round,
            snapshot: snapshot.id(),
            offset,
            data: Arc::new(snapshot.piece(offset, count)),
            done: offset + 1 == count,
        };
        ctx.send(to, message);
    }

    /// Handles the answer of a follower: it has the whole snapshot, or needs another piece.
    pub(super) fn on_installed(
        &mut self,
        from: NodeId,
        term: Term,
        round: u64,
        last_index: Index,
        wanted: Option<u32>,
        ctx: &mut Context<Self>,
    ) {
        if self.role != Role::Leader || term != self.term || !self.peers.contains(from) {
            return;
        }
        self.on_answer(from, round, ctx);

        // Ignore an answer about a snapshot that is no longer being sent.
        let count = self.config.snapshot_chunk;
        let progress = &mut self.progress[from.index()];
        let Some(shipment) = &mut progress.shipment else { return };
        if shipment.snapshot.index != last_index {
            return;
        }

        match wanted {
            // The follower has the whole snapshot. Replication continues with the entries after it.
            None => {
                progress.shipment = None;
                progress.matched(last_index, self.reads.round);
                self.advance_commit(ctx);
                self.replicate(ctx);
                self.continue_change(ctx);
            }

            // The follower needs another piece. A lost piece is sent again at a heartbeat, not here.
            Some(offset) if offset != shipment.offset && offset < count => {
                shipment.offset = offset;
                self.ship_piece(from, ctx);
            }
            Some(_) => {}
        }
    }

    /// InstallSnapshot, receiver implementation (Fig. 13). The tuple contains the leader's term and round.
    #[allow(clippy::too_many_arguments)] // The paper defines them.
    pub(super) fn on_install_snapshot(
        &mut self,
        from: NodeId,
        (term, round): (Term, u64),
        id: &SnapshotId,
        offset: u32,
        data: &Arc<Piece<S>>,
        is_last: bool,
        ctx: &mut Context<Self>,
    ) {
        // 1. Reply immediately if term < currentTerm.
        if term < self.term {
            narrate!(ctx, Refusal, "refuses {from}, because its own term {} is higher", self.term);
            let term = self.term;
            let outcome = AppendResult::OldTerm;
            return ctx.send(from, Message::Appended { term, round, outcome });
        }
        self.hear(from, ctx);

        // A snapshot of entries that are committed here brings nothing new, so it counts as installed.
        let is_old = id.index <= self.commit_index && !self.bugs.on(Bug::InstallOlderRegresses);
        if is_old {
            narrate!(
                ctx,
                Refusal,
                "discards the snapshot, because it has committed entry {}",
                self.commit_index
            );
        }
        let wanted = if is_old { None } else { self.collect(from, id, offset, data, is_last, ctx) };
        let last_index = id.index;
        ctx.send(from, Message::Installed { term: self.term, round, last_index, wanted });
    }

    /// Adds a piece. Returns the number of the next piece, or none if the snapshot is complete.
    fn collect(
        &mut self,
        from: NodeId,
        id: &SnapshotId,
        offset: u32,
        data: &Arc<Piece<S>>,
        is_last: bool,
        ctx: &mut Context<Self>,
    ) -> Option<u32> {
        // 2. Create new snapshot file if first chunk. A chunk of another snapshot starts a new file.
        let term = self.term;
        let is_same = |incoming: &Incoming<S>| {
            (incoming.from, incoming.term, incoming.snapshot) == (from, term, *id)
        };
        let mut incoming = match self.incoming.take() {
            Some(incoming) if is_same(&incoming) || self.bugs.on(Bug::SnapshotChunkMix) => incoming,
            _ => Incoming { from, term, snapshot: *id, pieces: Vec::new() },
        };

        // 3. Write data into snapshot file at given offset.
        if offset as usize == incoming.pieces.len() {
            incoming.pieces.push(data.clone());
            // 5. Save snapshot file.
            if is_last {
                self.install(Snapshot::assemble(*id, &incoming.pieces), ctx);
                return None;
            }
        }

        // 4. Reply and wait for more data chunks if done is false.
        let wanted = incoming.pieces.len() as u32;
        self.incoming = Some(incoming);
        Some(wanted)
    }

    /// Installs a complete snapshot: steps 6 to 8 of Fig. 13.
    fn install(&mut self, snapshot: Snapshot<S>, ctx: &mut Context<Self>) {
        let index = snapshot.index;
        let term = snapshot.term;

        // 6. If existing log entry has same index and term as snapshot's last included entry, retain log entries
        //    following it. The entries before it are then here too, and only need to be applied.
        let has_last_entry = self.log.term_at(index) == Some(term);
        if index > self.commit_index
            && has_last_entry
            && !self.bugs.on(Bug::InstallDropsMatchingTail)
        {
            self.commit_index = index;
            return self.apply_committed(ctx);
        }

        // 7. Discard the entire log.
        // 8. Reset state machine using snapshot contents. `restore` does both; the other lines are for planted bugs.
        let old_members = self.members.clone();
        let tail = self.bugs.conflicting_tail(&self.log, index);
        self.restore(Arc::new(snapshot));
        if self.bugs.on(Bug::InstallKeepsConfig) {
            self.members = old_members;
        }
        for entry in tail {
            self.push(entry);
        }
        self.bugs.lower_term(&mut self.term, term);

        // The leader counts the answer as a durable copy, so the snapshot must reach the disk first.
        self.rewrite_journal(ctx);
        if !self.bugs.on(Bug::InstallBeforeSync) {
            ctx.sync();
        }

        ctx.claim(Fact::Installs { slot: index, state: self.digest() });
        self.serve_reads_at_hand(ctx);
    }
}
