//! Fail-over: two orchestrators, of which one is active, and a store that keeps their log.
//!
//! An orchestrator that no longer hears from the other one asks the store for the next epoch and receives the
//! log with it. The store accepts an entry only from the orchestrator of the newest epoch, and only at the
//! position that this orchestrator names. An orchestrator that was replaced without noticing therefore fails
//! at its next entry and steps down. The commands that it sent before are safe: they follow from entries in
//! the log, and the fence rows of the services handle late ones.
//!
//! An epoch belongs to one orchestrator between two restarts. After a crash, the orchestrator asks for a new
//! epoch. This fences the messages that it sent before the crash.

use super::bugs::Bug;
use super::message::{Message, SagaId};
use super::record::{Entry, Record};
use super::steps::Sagas;
use super::{Saga, Timer, number, words};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, narrate};
use std::collections::BTreeMap;

/// The data of the store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Store<S: Sagas> {
    /// The newest epoch, and the orchestrator that holds it with the number of its start.
    pub epoch: u64,
    pub holder: Option<(NodeId, u32)>,
    pub log: BTreeMap<SagaId, Vec<Entry<S>>>,
}

impl<S: Sagas> Store<S> {
    /// The answer to an orchestrator that does not hold the newest epoch.
    fn fences(&self) -> Message<S> {
        Message::Fenced { epoch: self.epoch, holder: self.holder.map(|(node, _)| node) }
    }
}

impl<S: Sagas> Saga<S> {
    /// Asks the store to append an entry.
    pub(super) fn ask_store(&mut self, saga: SagaId, entry: Entry<S>, ctx: &mut Context<Self>) {
        let (Some(store), Some(orchestrator)) = (self.layout.store(), &mut self.orchestrator)
        else {
            return;
        };
        let epoch = orchestrator.epoch;
        let Some(progress) = orchestrator.sagas.get_mut(&saga) else { return };
        progress.pending = Some(entry.clone());
        progress.asked = ctx.now();
        narrate!(ctx, Routine, "asks {store} to log that {}", words::entry(saga, &entry));
        ctx.send(store, Message::Append { epoch, saga, at: progress.entries, entry });
    }

    /// The store has appended an entry.
    pub(super) fn on_appended(
        &mut self,
        epoch: u64,
        saga: SagaId,
        at: u32,
        ctx: &mut Context<Self>,
    ) {
        let Some(orchestrator) = &mut self.orchestrator else { return };
        if !orchestrator.is_active || orchestrator.epoch != epoch {
            return;
        }

        let Some(progress) = orchestrator.sagas.get_mut(&saga) else { return };
        if progress.entries == at
            && let Some(entry) = progress.pending.take()
        {
            self.on_logged(saga, &entry, ctx);
        }
    }

    /// Asks the store for the next epoch, to become the active orchestrator.
    pub(super) fn request_epoch(&mut self, ctx: &mut Context<Self>) {
        let (Some(store), Some(orchestrator)) = (self.layout.store(), &mut self.orchestrator)
        else {
            return;
        };
        if orchestrator.is_active {
            return;
        }

        let epoch = orchestrator.epoch + 1;
        let life = orchestrator.life;
        orchestrator.wanted = Some(epoch);
        ctx.claim(Fact::Campaigns { epoch });
        ctx.send(store, Message::Acquire { epoch, life });
        ctx.set_timer(Timer::Takeover, self.config.takeover);
    }

    /// The store has granted the requested epoch.
    pub(super) fn on_acquired(
        &mut self,
        epoch: u64,
        life: u32,
        log: &[(SagaId, Vec<Entry<S>>)],
        ctx: &mut Context<Self>,
    ) {
        let Some(orchestrator) = &mut self.orchestrator else { return };
        // A reply to a request from before a crash is ignored, because its log lacks newer entries.
        if orchestrator.wanted != Some(epoch) || orchestrator.life != life {
            return;
        }

        orchestrator.wanted = None;
        (orchestrator.is_active, orchestrator.epoch) = (true, epoch);

        // The store's log replaces what this orchestrator knew.
        orchestrator.sagas.clear();
        orchestrator.open.clear();
        self.freeing.clear();
        for (saga, entries) in log {
            entries.iter().for_each(|entry| self.take(*saga, entry, ctx.now()));
        }

        ctx.cancel_timer(Timer::Takeover);
        ctx.claim(Fact::Leads { epoch });
        self.continue_all(ctx);
        self.send_heartbeat(ctx);
    }

    /// Sends a heartbeat to the other orchestrator.
    pub(super) fn send_heartbeat(&mut self, ctx: &mut Context<Self>) {
        let Some(orchestrator) = self.orchestrator.as_ref().filter(|o| o.is_active) else {
            return;
        };
        ctx.send(self.layout.other(self.id), Message::Heartbeat { epoch: orchestrator.epoch });
        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
    }

    /// The store has refused an entry. If the newest epoch is this node's own, from before a restart, no
    /// orchestrator is active. The node then asks for a new epoch at once.
    pub(super) fn on_fenced(
        &mut self,
        epoch: u64,
        holder: Option<NodeId>,
        ctx: &mut Context<Self>,
    ) {
        self.on_epoch(epoch, false, ctx);
        let is_its_own =
            self.orchestrator.as_ref().is_some_and(|o| !o.is_active && o.epoch == epoch);
        if is_its_own && holder == Some(self.id) {
            self.request_epoch(ctx);
        }
    }

    /// Learns of an epoch. If it is newer than the node's own, another orchestrator is active, and this one
    /// becomes the standby.
    pub(super) fn on_epoch(&mut self, epoch: u64, is_active: bool, ctx: &mut Context<Self>) {
        let Some(orchestrator) = &mut self.orchestrator else { return };
        let fences =
            epoch > orchestrator.epoch || (epoch == orchestrator.epoch && !orchestrator.is_active);
        if !fences {
            return;
        }

        orchestrator.epoch = epoch;
        orchestrator.wanted = None;

        // An orchestrator that was active has been replaced, and drops its sagas.
        if std::mem::take(&mut orchestrator.is_active) {
            narrate!(ctx, Refusal, "gives up its sagas, because epoch {epoch} has replaced it");
            for saga in &orchestrator.open {
                ctx.claim(Fact::Ends { transaction: number(*saga) });
            }
            orchestrator.sagas.clear();
            orchestrator.open.clear();
            self.freeing.clear();
            ctx.cancel_timer(Timer::Heartbeat);
            ctx.claim(Fact::Follows { epoch });
            ctx.set_timer(Timer::Takeover, self.config.takeover);
        } else if is_active {
            // Only a heartbeat restarts the timer.
            ctx.set_timer(Timer::Takeover, self.config.takeover);
        }
    }

    /// Handles an orchestrator's request for an epoch.
    pub(super) fn on_acquire(
        &mut self,
        epoch: u64,
        from: NodeId,
        life: u32,
        ctx: &mut Context<Self>,
    ) {
        let Some(store) = &mut self.store else { return };

        // A new epoch is on disk before it is granted. The holder of the current one may ask again.
        if epoch > store.epoch {
            narrate!(ctx, Routine, "grants epoch {epoch} to {from}");
            (store.epoch, store.holder) = (epoch, Some((from, life)));
            ctx.append(Record::Epoch { epoch, holder: from, life });
            ctx.sync();
        } else if epoch < store.epoch || store.holder != Some((from, life)) {
            return ctx.send(from, store.fences());
        }

        let log = store.log.iter().map(|(saga, entries)| (*saga, entries.clone())).collect();
        ctx.send(from, Message::Acquired { epoch, life, log });
    }

    /// Handles an orchestrator's request to append an entry.
    pub(super) fn on_append(
        &mut self,
        from: NodeId,
        epoch: u64,
        saga: SagaId,
        at: u32,
        entry: &Entry<S>,
        ctx: &mut Context<Self>,
    ) {
        let unfenced = self.bugs.on(Bug::StandbyNotFenced);
        let Some(store) = &mut self.store else { return };
        if epoch != store.epoch && !unfenced {
            narrate!(
                ctx,
                Refusal,
                "refuses the entry, because it has granted epoch {}",
                store.epoch
            );
            return ctx.send(from, store.fences());
        }

        // A repeated request finds its entry, and is confirmed again.
        let entries = store.log.entry(saga).or_default();
        match entries.get(at as usize) {
            Some(known) if known == entry => {}
            None if entries.len() == at as usize => add(entries, saga, entry, ctx),
            _ if unfenced => add(entries, saga, entry, ctx),
            // Within an epoch, one orchestrator asks for one entry at each position, and for the next one
            // only after the store has this one.
            _ => return,
        }
        ctx.send(from, Message::Appended { epoch, saga, at });
    }
}

fn add<S: Sagas>(
    entries: &mut Vec<Entry<S>>,
    saga: SagaId,
    entry: &Entry<S>,
    ctx: &mut Context<Saga<S>>,
) {
    narrate!(ctx, Routine, "logs that {}", words::entry(saga, entry));
    entries.push(entry.clone());
    ctx.append(Record::Logged { saga, entry: entry.clone() });
    ctx.sync();
}
