//! Retransmission of lost messages (TOCS). A replica that is stuck sends its progress, and the
//! others repeat their messages about the next sequence numbers.

use super::Pbft;
use super::message::{Digest, Message, PrePrepare, Seq, Status, View, Vote};
use serde::Serialize;
use sim_core::{Context, NodeId, Service, VecSet};

/// The progress of a replica at its last status check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Pulse {
    progress: Option<(View, bool, Seq)>,
    checks: u32,
    /// The last executed sequence number, and for how many checks it has stayed the same without open work.
    executed: Seq,
    quiet: u32,
}

/// Number of status checks after which a replica sends its progress, even if it is not stuck.
const IDLE: u32 = 10;
/// Maximum number of sequence numbers for which messages are sent again at once.
const MAX: usize = 16;

impl<S: Service> Pbft<S> {
    /// Whether the replica waits for something.
    fn has_open_work(&self) -> bool {
        !self.active
            || self.waiting.first().is_some()
            || self.proposed.is_some()
            || self.transfer.is_some()
            || self.reachable_state().is_some()
            || self.log.range(self.executed + 1..).next().is_some()
            || self.prepared_to() < self.executed
    }

    /// The last executed sequence number up to which everything is also prepared in this view. Replicas that
    /// are behind may need the COMMIT messages of this view.
    fn prepared_to(&self) -> Seq {
        let mut unprepared =
            self.log.iter().filter(|(_, slot)| slot.accepted.is_some() && !slot.prepared);
        unprepared.next().map_or(self.executed, |(seq, _)| self.executed.min(seq.saturating_sub(1)))
    }

    /// Checks for progress. If something is open and has not progressed since the last check, the replica
    /// sends its progress to the others.
    pub(super) fn on_status_due(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(super::Timer::Status, self.config.status);

        // The replica is stuck if it waits for something and has not moved since the last check.
        let view = self.view;
        let active = self.active;
        let executed = self.executed;
        let open = self.has_open_work().then_some((view, active, executed));
        let is_stuck = open.is_some() && open == self.pulse.progress;

        // Count the checks for which it has had nothing to do.
        let is_quiet = open.is_none() && executed == self.pulse.executed;
        let quiet = if is_quiet { IDLE.min(self.pulse.quiet + 1) } else { 0 };
        self.pulse = Pulse { progress: open, checks: self.pulse.checks + 1, executed, quiet };

        // It also reports from time to time without being stuck, because it may not know that it is behind.
        if is_stuck || self.pulse.checks.is_multiple_of(IDLE) {
            let stable = self.low();
            let prepared = self.prepared_to();
            ctx.broadcast(Message::Status(Status { view, active, stable, executed, prepared }));
        }
        if is_stuck {
            self.ask_again(ctx);
        }
    }

    /// Repeats the requests of a replica that is stuck: for the view change, for batches and for a state.
    fn ask_again(&mut self, ctx: &mut Context<Self>) {
        if !self.active {
            self.change.iter().for_each(|own| ctx.broadcast(Message::ViewChange(own.clone())));
            self.acknowledge_all(ctx);
        }

        self.ask_about_doubted(ctx);
        let missing: VecSet<Digest> = self.missing_batches().collect();
        missing.into_iter().for_each(|digest| self.fetch_batch(digest, ctx));

        if let Some(state) = self.reachable_state() {
            self.transfer = Some(state);
            self.ask_for_state(ctx);
        } else {
            self.transfer = None;
        }
    }

    /// Another replica has sent its progress: sends it what it may lack.
    pub(super) fn on_status(&self, from: NodeId, status: Status, ctx: &mut Context<Self>) {
        // Also reports checkpoints that are not stable anywhere yet. If their messages were lost, they would
        // never become stable, and all replicas would stop at the high water mark.
        if self.checkpoints.own.last_key_value().is_some_and(|(seq, _)| *seq > status.stable) {
            self.report_checkpoints(from, ctx);
        }

        // A replica that has not entered this view needs the messages that started it.
        let is_behind = status.view < self.view || status.view == self.view && !status.active;
        if is_behind {
            self.change.iter().for_each(|own| ctx.send(from, Message::ViewChange(own.clone())));
            if self.leads() {
                self.began.iter().for_each(|new| ctx.send(from, Message::NewView(new.clone())));
            }
        }

        if self.active {
            self.repeat_votes(from, status, ctx);
        }
    }

    /// Repeats this replica's messages about the first sequence numbers that another one has not finished.
    fn repeat_votes(&self, to: NodeId, status: Status, ctx: &mut Context<Self>) {
        let is_elsewhere = status.view != self.view || !status.active;
        let finished = status.executed.min(status.prepared);

        for (seq, slot) in self.log.range(finished.saturating_add(1)..).take(MAX) {
            let Some(digest) = slot.accepted else { continue };
            let vote = Vote { view: self.view, seq: *seq, digest };
            self.repeat(to, vote, slot.prepared, ctx);

            // A replica that has left the view alone takes no part in it. A Byzantine replica may withhold the COMMIT
            // that it needs to learn the result. In the papers, it waits for the next checkpoint. But there may be no
            // further checkpoint while a client waits for this answer and sends nothing else. The same goes for a
            // replica that a Byzantine primary leaves out, once the clients have stopped.
            let may_wait_for_ever = is_elsewhere || self.pulse.quiet == IDLE;
            if *seq <= self.executed && *seq > status.executed && may_wait_for_ever {
                ctx.send(to, Message::Committed(vote));
            }
        }
    }

    /// Repeats its own messages about a sequence number in this view.
    fn repeat(&self, to: NodeId, vote: Vote, prepared: bool, ctx: &mut Context<Self>) {
        let Vote { view, seq, digest } = vote;
        if !self.leads() {
            ctx.send(to, Message::Prepare(vote));
        } else if let Some(batch) = self.batch(digest) {
            ctx.send(to, Message::PrePrepare(PrePrepare { view, seq, digest, batch }));
        }
        if prepared {
            ctx.send(to, Message::Commit(vote));
        }
    }
}
