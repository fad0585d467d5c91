//! Snapshots: the state after a transaction, which replaces the history up to there.
//!
//! All servers take snapshots at the same positions, so that observers can compare the states there. ZooKeeper's
//! snapshots are fuzzy: it goes on executing transactions while it writes one. Here a snapshot is exact.

use super::Zab;
use super::bugs::Bug;
use super::log::{Index, Zxid};
use super::message::Record;
use common::session::Sessions;
use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use sim_core::{Context, Fact, Service};
use std::sync::Arc;

/// The state after a transaction.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Snapshot<S: Service> {
    /// The position of the transaction.
    pub index: Index,
    /// Its identifier.
    pub zxid: Zxid,
    /// Its hash.
    pub checksum: u64,
    /// The log's hash of the history up to there.
    pub chain: u64,
    /// The state of the service.
    pub state: S,
    /// The client sessions. Without them, a request could be executed twice.
    pub sessions: Sessions<S::Reply>,
}

impl<S: Service> Snapshot<S> {
    /// Approximate size in bytes.
    pub(super) fn size(&self) -> usize {
        1_024 + 64 * self.sessions.len()
    }
}

impl<S: Service> Zab<S> {
    #[inline]
    pub(super) fn snapshot_is_due(&self) -> bool {
        let every = self.config.snapshot_after;
        every > 0 && self.applied.is_multiple_of(every)
    }

    /// The state after the last transaction that this server has delivered.
    pub(super) fn current_state(&self) -> Option<Arc<Snapshot<S>>> {
        let index = self.applied;
        let zxid = self.log.zxid_at(index)?;
        let chain = self.log.chain_at(index)?;
        let checksum = self.log.get(index).map_or(self.last_checksum, |txn| txn.checksum);
        let forgets = self.bugs.on(Bug::SnapshotOmitsSessions);
        let sessions = if forgets { Sessions::default() } else { self.sessions.clone() };
        let state = self.service.clone();
        Some(Arc::new(Snapshot { index, zxid, checksum, chain, state, sessions }))
    }

    /// Stores the state and drops the log before it. A part of the log stays in memory for learners that are slightly
    /// behind, like ZooKeeper's list `committedLog`.
    pub(super) fn take_snapshot(&mut self, ctx: &mut Context<Self>) {
        let Some(snapshot) = self.current_state() else { return };
        let index = snapshot.index;
        self.snapshot = Some(snapshot);
        self.log.compact_to(index.saturating_sub(self.config.snapshot_after / 4));
        self.rewrite_journal(ctx);
        ctx.claim(Fact::Compacts { slot: index });
    }

    /// Writes a new journal. It replaces the old one atomically, so no message has to wait for it.
    fn rewrite_journal(&self, ctx: &mut Context<Self>) {
        let mut records = vec![
            Record::AcceptedEpoch(self.accepted_epoch),
            Record::CurrentEpoch(self.current_epoch),
        ];
        records.extend(self.snapshot.clone().map(Record::Snapshot));
        let covered = self.snapshot.as_ref().map_or(0, |snapshot| snapshot.index);
        let txns = self.log.after(covered);
        records.extend(txns.map(|(index, txn)| Record::Txn { index, txn: txn.clone() }));
        ctx.rewrite(records);
    }

    /// Adopts the state of a snapshot and drops the whole history.
    pub(super) fn restore(&mut self, snapshot: Arc<Snapshot<S>>) {
        self.log.reset(snapshot.index, snapshot.zxid, snapshot.chain);
        (self.committed, self.applied) = (snapshot.index, snapshot.index);
        self.last_checksum = snapshot.checksum;
        self.service = snapshot.state.clone();
        self.sessions = snapshot.sessions.clone();
        self.snapshot = Some(snapshot);
    }

    /// SNAP: the learner's history was too old, or too different. The next sync covers this write too.
    pub(super) fn on_snap(&mut self, snapshot: &Arc<Snapshot<S>>, ctx: &mut Context<Self>) {
        self.restore(snapshot.clone());
        self.rewrite_journal(ctx);
        ctx.claim(Fact::Installs { slot: snapshot.index, state: self.digest() });
    }

    /// A hash of the replicated state: the service and the sessions. It is never 0.
    pub(super) fn digest(&self) -> u64 {
        stable_hash(&(&self.service, &self.sessions)).max(1)
    }
}
